//! Indexes of more records than fit in one node of a tree.

use super::world::*;
use crate::command::{Command, Retention, Stamped};
use crate::model::{Day, DayUsage, Digest, EventKind, IdempotencyRow, JobId, LogIndex, LogTime};
use crate::state::{ListRange, State, invariants};

/// Unlike [`World::apply`], it does not check every record after every command.
fn apply(state: &mut State, command: Command) {
    let stamped = Stamped {
        at: state.now.plus_millis(10_000),
        ran: None,
        command,
    };
    state.apply(LogIndex(state.applied.0 + 1), stamped);
}

#[test]
fn a_large_index_follows_its_records_until_all_have_expired() {
    const JOBS: u128 = 900;
    let mut state = World::new().state;
    apply(
        &mut state,
        Command::CreateEndpoint(endpoint(1, &EventKind::ALL)),
    );
    let workspace_of = |id: u128| {
        if id.is_multiple_of(3) {
            "other"
        } else {
            "acme"
        }
    };
    let scattered = (0..JOBS).map(|number| JobId(number * 7 % JOBS));
    for job in scattered.clone() {
        let mut submission = submission(job);
        submission.workspace = workspace_of(job.0).to_owned();
        submission.idempotency = Some(IdempotencyRow {
            key: job.to_string(),
            scope: "POST /v1/renders".to_owned(),
            body: Digest([0; 32]),
        });
        apply(&mut state, Command::SubmitJob(submission));
    }
    for (count, job) in scattered.enumerate() {
        let workspace = workspace_of(job.0).to_owned();
        apply(&mut state, Command::CancelJob { job, workspace });
        if count.is_multiple_of(200) {
            let everything = ListRange {
                workspace: None,
                before: None,
            };
            let listed: Vec<_> = state.list_jobs(everything, None, |_| true).collect();
            assert_eq!(listed, Vec::from_iter(state.jobs.keys().rev().copied()));
            assert_eq!(invariants::check(&state), Ok(()));
        }
    }
    apply(
        &mut state,
        Command::DeleteEndpoint {
            endpoint: endpoint(1, &[]).id,
            workspace: "acme".to_owned(),
        },
    );
    assert_eq!(
        Vec::from_iter(state.workspaces_with_records()),
        ["acme", "other"]
    );

    apply(
        &mut state,
        Command::Retain(Retention {
            jobs: 0,
            deliveries: 0,
            ..Retention::NONE
        }),
    );
    assert!(state.idempotency.is_empty());
    assert_eq!(state.index, State::default().index);
}

#[test]
fn old_usage_of_every_workspace_expires() {
    let mut state = World::new().state;
    for (name, day) in [("a", 1), ("a", 2), ("a", 3), ("b", 4), ("c", 1), ("d", 2)] {
        state
            .usage
            .insert((name.to_owned(), Day(day)), DayUsage::default());
    }
    let mut trim = Retention::NONE.trim_at(LogTime(0));
    trim.usage_before = Day(3);
    assert!(state.needs_trim(&trim));
    state.trim(trim);
    assert!(!state.needs_trim(&trim));
    let left = state.usage.keys().map(|(name, day)| (name.as_str(), day.0));
    assert_eq!(Vec::from_iter(left), [("a", 3), ("b", 4)]);
}
