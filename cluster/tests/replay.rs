//! Logs and snapshots of earlier levels replay to the same state. The files
//! were written once, by the last build of their level; `UPDATE_FIXTURES=1` adds one that is
//! not there yet and never touches one that is.

#[path = "support/deliveries.rs"]
mod deliveries;
#[path = "support/history.rs"]
mod history;
#[path = "support/level_9.rs"]
mod level_9;
#[path = "support/scans.rs"]
mod scans;

use std::fs;
use std::path::PathBuf;

use cluster::State;
use cluster::codec;
use cluster::command::{Command, Outcome, Rejection, Stamped};
use cluster::model::{Day, JobId, Level, LogIndex, WorkspaceStatus};
use cluster::state::{Deletion, Wait};
use proptest::strategy::{Strategy, ValueTree};
use proptest::test_runner::TestRunner;

/// A history as kept: its entries, and the snapshot of the state they lead to.
type Kept = (Vec<Vec<u8>>, Vec<u8>);

/// Histories in a file of a level.
fn count(level: Level) -> usize {
    if level == Level(0) { 24 } else { 8 }
}

/// Draws histories that reach `level`, with commands that came with it, and writes what this
/// build makes of them.
fn write(path: &PathBuf, level: Level) {
    let mut runner = TestRunner::deterministic();
    let mut kept: Vec<Kept> = Vec::new();
    while level == Level::DELIVERY_ORDER && kept.len() < count(level) {
        let tree = deliveries::any_history().new_tree(&mut runner);
        let (entries, state) = deliveries::run(&tree.expect("a history").current());
        let is_superseded = |id: &JobId| state.superseded_by(*id).is_some();
        if state.jobs.keys().any(is_superseded) && state.jobs.values().any(|job| job.is_transfer())
        {
            let snapshot = cluster::state::encode(&state).expect("a state encodes");
            kept.push((entries, snapshot));
        }
    }
    while kept.len() < count(level) {
        let steps = history::any_history()
            .new_tree(&mut runner)
            .expect("a history")
            .current();
        let mut state = State::default();
        let mut is_typical = false;
        let mut has_blocked_purge = false;
        let mut entries = Vec::new();
        for (index, step) in (1..).zip(&steps) {
            let mut stamped = step.command(&state);
            if let Command::RaiseLevel(raised) = &mut stamped.command {
                *raised = level.min(*raised);
            }
            // The later ones reach the level with work under way.
            if index == 1 + 4 * kept.len() as u64 {
                stamped.command = Command::RaiseLevel(level);
            }
            if level == Level(9) && state.level == level && index % 8 == 0 {
                let [(_, create), (_, rotate)] = level_9::commands();
                stamped.command = match state.keys.len() {
                    0 => Command::CreateKey(level_9::key(1)),
                    1 => create,
                    _ => rotate,
                };
            }
            if let Command::CreateBatch(new) = &mut stamped.command
                && level == Level::INVALID_ROWS
            {
                new.inherited.push((new.rows, JobId::NIL));
                new.rows += 1;
            }
            // The commands that came later are rare in these histories.
            is_typical |= stamped.command.first_level() == level.min(Level(2));
            entries.push(stamped.encode().expect("a command encodes"));
            let outcome = state.apply(LogIndex(index), stamped);
            has_blocked_purge |= matches!(outcome, Outcome::Rejected(Rejection::FileInUse { .. }));
        }
        if level == Level(8) {
            // Half of the snapshots hold each kind of deletion.
            let mut queued = state.deletions.queued.values();
            is_typical = queued.any(|deletion| match deletion {
                Deletion::Render { .. } => kept.len() < 4,
                Deletion::Asset { source, .. } => kept.len() >= 4 && source.is_some(),
                Deletion::Batch { .. } => false,
            });
        }
        if level == Level(9) {
            is_typical = !state.secrets.is_empty();
        }
        if level == Level(10) {
            let library = &state.library;
            let has_deletion = state
                .deletions
                .queued
                .values()
                .any(|deletion| matches!(deletion, Deletion::Batch { .. }));
            let has_all = !library.projects.is_empty()
                && !library.origins.is_empty()
                && !library.keys.is_empty();
            is_typical = if kept.len() < 6 {
                has_all
            } else {
                has_deletion
            };
        }
        if level == Level(11) {
            let has_chunks = state.jobs.values().any(|job| !job.transcribed().is_empty());
            is_typical = if kept.len() < 4 {
                has_chunks
            } else {
                state.tasks_since("acme", Day(0)) > 0
            };
        }
        if level == Level(12) {
            let mut purged = state
                .deletions
                .purged
                .keys()
                .filter_map(|id| state.jobs.get(id));
            is_typical = purged.any(|job| job.is_render() && job.artifact.is_some());
        }
        if level == Level::ERASURE {
            is_typical = state.jobs.keys().any(|job| state.is_erased(*job));
        } else if level >= Level(13) {
            let has_costs =
                |job: &cluster::state::Job| job.tasks.values().any(|task| !task.costs.is_empty());
            is_typical = state
                .jobs
                .values()
                .any(|job| !job.stages.is_empty() && has_costs(job))
                && !state.counters_since("acme", Day(0)).is_empty();
        }
        if level == Level::WORKSPACES {
            let status = state.workspace_status("acme");
            is_typical = match kept.len() {
                0 | 1 => {
                    status == WorkspaceStatus::Suspended
                        && state.quota_overrides("acme").render_minutes.is_some()
                }
                2 | 3 => status == WorkspaceStatus::Erasing && !state.jobs.is_empty(),
                4 | 5 => status == WorkspaceStatus::Erased,
                _ => state
                    .keys
                    .keys()
                    .any(|key| state.key_last_used(*key).is_some()),
            };
        }
        if level == Level::INVALID_ROWS {
            let mut batches = state.library.batches.values();
            is_typical = batches.any(|batch| batch.skips(batch.new.rows - 1) && batch.next_row > 0);
        }
        if level == Level::FAULTS {
            let waits = [Wait::Loss, Wait::Node, Wait::Store, Wait::Origin];
            let wanted = Some(waits[kept.len() % waits.len()]);
            is_typical = state.jobs.values().any(|job| state.wait_of(job) == wanted);
        }
        if level == Level::PINS {
            is_typical = state.jobs.values().any(|job| match kept.len() {
                0..6 => job.pin().is_some(),
                _ => job.kind.task_type().is_some() && job.frames.is_some(),
            });
        }
        if level == Level::CPU_USAGE {
            let counters = state.counters_since("acme", Day(0));
            is_typical = counters.contains_key(&cluster::state::CPU_MILLIS);
        }
        if level == Level::RENEWAL {
            is_typical = match kept.len() {
                0..4 => state.assets.values().any(|one| one.renewed_at.is_some()),
                _ => state
                    .jobs
                    .values()
                    .any(|job| job.delivery_error().is_some()),
            };
        }
        if level == Level::READERS {
            is_typical = has_blocked_purge;
        }
        if is_typical && state.level == level {
            let snapshot = cluster::state::encode(&state).expect("a state encodes");
            kept.push((entries, snapshot));
        }
    }
    let bytes = codec::encode(&kept).expect("histories encode");
    fs::write(path, bytes).expect("fixtures can be written");
}

fn read(level: Level) -> Vec<Kept> {
    let name = format!("histories_level{level}.bin");
    let path = PathBuf::from(env!("CARGO_MANIFEST_DIR"))
        .join("tests/fixtures")
        .join(&name);
    let is_there = path.try_exists().expect("fixtures can be looked at");
    if std::env::var_os("UPDATE_FIXTURES").is_some() && !is_there {
        write(&path, level);
    }
    let bytes = fs::read(&path).unwrap_or_else(|error| panic!("{name}: {error}"));
    codec::decode(&bytes).unwrap_or_else(|error| panic!("{name}: {error}"))
}

#[test]
fn a_log_of_an_earlier_level_replays_to_the_snapshot_of_its_time() {
    for level in (0..=Level::NEWEST.0).map(Level) {
        let kept = read(level);
        assert_eq!(kept.len(), count(level));
        for (number, (entries, snapshot)) in kept.into_iter().enumerate() {
            let what = format!("history {number} of level {level}");
            assert!(!entries.is_empty(), "{what}");
            let mut state = State::default();
            for (index, bytes) in (1u64..).zip(&entries) {
                let stamped = Stamped::decode(bytes).expect("an old entry decodes");
                state.apply(LogIndex(index), stamped);
                if index.is_multiple_of(32) {
                    scans::compare(&state);
                }
            }
            let restored = cluster::state::decode(&snapshot).expect("an old snapshot decodes");
            assert!(state == restored, "{what}");
            scans::compare(&restored);
            let again = cluster::state::encode(&state).expect("a state encodes");
            assert!(level < Level::FAULTS || again == snapshot, "{what}");
            assert!(
                state == cluster::state::decode(&again).expect("a snapshot decodes"),
                "{what}"
            );
            assert!(level == Level(0) || state.level == level, "{what}");
        }
    }
}
