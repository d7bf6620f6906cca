//! When a snapshot is taken, and how much of the log is kept behind it.

use std::sync::Arc;
use std::time::Duration;

use tokio::sync::watch;
use tokio::time::{Instant, sleep};

use super::log_store::LogVolume;
use super::snapshot::Covered;
use super::{Raft, RaftLogId, RaftMetrics, Reserve};
use crate::state::State;
use crate::state_size::{join_time, records};

/// Entries, and bytes of entries, after which a small state gets a snapshot.
const SNAPSHOT_ENTRIES: u64 = 20_000;
const SNAPSHOT_BYTES: u64 = 64 * 1024 * 1024;

/// A large state gets one in proportion to its size, so that snapshots cost the same per entry.
const RECORDS_PER_ENTRY: u64 = 10;
const SNAPSHOT_BYTES_PER_LOG_BYTE: u64 = 4;

/// Entries that are kept behind a snapshot: a follower that was away goes on from the log, and
/// needs no snapshot, unless it has missed more.
const KEPT_ENTRIES: u64 = 20_000;

/// Entries in one purge, during which the core sends no heartbeat, and the pause after it.
const PURGE_ENTRIES: u64 = 500;
const PURGE_PAUSE: Duration = Duration::from_millis(25);

/// The interval between two checks of the log.
const PERIOD: Duration = Duration::from_millis(250);

/// The interval between requests for a snapshot that remains due: it is in progress, or found no space.
const RETRY: Duration = Duration::from_secs(5);

/// A snapshot stays for at least this, however little is left of what it holds.
const KEPT_AT_LEAST: Duration = Duration::from_secs(300);

/// Takes a snapshot when the log has grown enough since the last one, the level has risen, or most of what that one holds
/// is gone, and purges the log. On a full disk it purges every entry that the snapshot covers, so that new entries reuse their space.
pub(super) async fn run(
    raft: Raft,
    states: watch::Receiver<Arc<State>>,
    volume: LogVolume,
    covered: watch::Receiver<Covered>,
    reserve: Option<Arc<Reserve>>,
) {
    let mut last = LastSnapshot::default();
    let mut next_request = Instant::now();
    while states.has_changed().is_ok() {
        let metrics = raft.metrics().borrow().clone();
        let snapshot = *covered.borrow();
        let records = records(&states.borrow());
        let join_time = join_time(&states.borrow());
        let is_outdated = last.is_outdated(metrics.snapshot, records);
        let log = Log {
            new_entries: length(metrics.last_applied).saturating_sub(length(snapshot.upto)),
            new_bytes: volume.bytes(),
            records,
            snapshot_bytes: snapshot.bytes,
            has_new_level: states.borrow().level > snapshot.level,
            is_disk_full: reserve.as_ref().is_some_and(|reserve| reserve.is_full()),
            waits_for_members: last.at.is_some_and(|at| at.elapsed() < join_time),
        };
        if is_outdated || (log.needs_snapshot() && Instant::now() >= next_request) {
            next_request = Instant::now() + RETRY;
            if raft.trigger().snapshot().await.is_err() {
                return;
            }
        }
        let Some(upto) = log.next_purge(&metrics) else {
            sleep(PERIOD).await;
            continue;
        };
        if raft.trigger().purge_log(upto).await.is_err() {
            return;
        }
        sleep(PURGE_PAUSE).await;
    }
}

/// The number of entries up to and including `last`.
fn length(last: Option<RaftLogId>) -> u64 {
    last.map_or(0, |last| last.index + 1)
}

/// What the compaction of a log depends on.
#[derive(Debug, Default)]
struct Log {
    /// Entries since the last snapshot.
    new_entries: u64,
    new_bytes: u64,
    records: u64,
    snapshot_bytes: u64,
    /// The level has risen since the last snapshot, so each start would replay entries by earlier rules.
    has_new_level: bool,
    is_disk_full: bool,
    /// A member may still be receiving the previous snapshot, and needs the entries after it.
    waits_for_members: bool,
}

impl Log {
    fn needs_snapshot(&self) -> bool {
        let mut entries = SNAPSHOT_ENTRIES;
        let mut bytes = SNAPSHOT_BYTES;
        if !self.is_disk_full {
            entries = entries.max(self.records / RECORDS_PER_ENTRY);
            bytes = bytes.max(self.snapshot_bytes / SNAPSHOT_BYTES_PER_LOG_BYTE);
        }
        self.has_new_level || self.new_entries >= entries || self.new_bytes >= bytes
    }

    /// The index of the last entry to purge now.
    fn next_purge(&self, metrics: &RaftMetrics) -> Option<u64> {
        let mut end = length(metrics.snapshot);
        if !self.is_disk_full {
            end = end.saturating_sub(KEPT_ENTRIES);
            if self.waits_for_members {
                let members = metrics.replication.iter().flatten();
                end = members
                    .map(|(_, matched)| length(*matched))
                    .fold(end, u64::min);
            }
        }
        let start = length(metrics.purged);
        (start < end).then(|| end.min(start + PURGE_ENTRIES) - 1)
    }
}

/// The last snapshot, as far as it is known what it holds.
#[derive(Debug, Default)]
struct LastSnapshot {
    upto: Option<RaftLogId>,
    /// Jobs, assets and deliveries in it.
    rows: u64,
    /// When it was seen first, or last tried to be replaced.
    at: Option<Instant>,
}

impl LastSnapshot {
    /// Whether less than half is left of what it holds, and it has been there for a while. `taken` is the last one now,
    /// and the state has so many `rows`.
    fn is_outdated(&mut self, taken: Option<RaftLogId>, rows: u64) -> bool {
        let now = Instant::now();
        if self.upto != taken {
            *self = Self {
                upto: taken,
                rows,
                at: Some(now),
            };
        }
        let is_outdated = rows < self.rows.div_ceil(2)
            && self
                .at
                .is_some_and(|at| now.duration_since(at) >= KEPT_AT_LEAST);
        if is_outdated {
            self.at = Some(now);
        }
        is_outdated
    }
}

#[cfg(test)]
mod tests {
    use openraft::CommittedLeaderId;

    use super::*;

    #[test]
    fn snapshots_are_due_in_proportion_to_the_state_unless_the_disk_is_full() {
        for (records, snapshot_bytes, is_disk_full, entries, bytes) in [
            (0, 0, false, 20_000, 64 << 20),
            (200_000, 110 << 20, false, 20_000, 64 << 20),
            (1_000_000, 552 << 20, false, 100_000, 138 << 20),
            (1_000_000, 552 << 20, true, 20_000, 64 << 20),
        ] {
            let is_due = |new_entries, new_bytes| {
                let log = Log {
                    new_entries,
                    new_bytes,
                    records,
                    snapshot_bytes,
                    is_disk_full,
                    ..Log::default()
                };
                log.needs_snapshot()
            };
            assert!(!is_due(entries - 1, bytes - 1), "{records}");
            assert!(is_due(entries, 0) && is_due(0, bytes), "{records}");
        }
    }

    #[test]
    fn the_log_is_purged_in_steps_and_kept_for_a_joining_member() {
        let log_id = |index| RaftLogId::new(CommittedLeaderId::new(1, 1), index);
        for (matched, waits_for_members, is_disk_full, purged) in [
            (Some(100_000), true, false, Some(80_000)),
            (Some(700), true, false, Some(700)),
            (None, true, false, None),
            (None, false, false, Some(80_000)),
            (None, true, true, Some(100_000)),
        ] {
            let log = Log {
                is_disk_full,
                waits_for_members,
                ..Log::default()
            };
            let mut metrics = RaftMetrics::new_initial(1);
            metrics.snapshot = Some(log_id(100_000));
            metrics.replication = Some([(2, matched.map(log_id))].into());
            while let Some(upto) = log.next_purge(&metrics) {
                let step = upto + 1 - length(metrics.purged);
                assert!((1..=PURGE_ENTRIES).contains(&step), "{step}");
                metrics.purged = Some(log_id(upto));
            }
            assert_eq!(metrics.purged, purged.map(log_id), "{log:?}");
        }
    }

    #[tokio::test(start_paused = true)]
    async fn a_snapshot_of_what_is_gone_is_replaced_after_a_while() {
        let upto = |index| Some(RaftLogId::new(CommittedLeaderId::new(1, 1), index));
        let mut last = LastSnapshot::default();
        assert!(!last.is_outdated(upto(9), 100));
        tokio::time::advance(KEPT_AT_LEAST / 2).await;
        assert!(!last.is_outdated(upto(9), 0), "it was just taken");
        tokio::time::advance(KEPT_AT_LEAST / 2).await;
        assert!(!last.is_outdated(upto(9), 50), "half of it is there");
        assert!(last.is_outdated(upto(9), 49));
        assert!(!last.is_outdated(upto(9), 49), "another one is being taken");
        assert!(!last.is_outdated(upto(12), 1));
        tokio::time::advance(KEPT_AT_LEAST).await;
        assert!(!last.is_outdated(upto(12), 1));
        assert!(last.is_outdated(upto(12), 0));
    }
}
