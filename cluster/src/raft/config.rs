//! Times and sizes that openraft works with.

use std::ops::Range;
use std::time::Duration;

use openraft::raft::InstallSnapshotRequest;
use openraft::{Config, SnapshotPolicy};

use super::TypeConfig;
use crate::coordinator::Timing;
use crate::state_size::install_time;

/// Each process draws a time from this once, in milliseconds. The end of the range is also the
/// lease of a leader: a follower that gets no heartbeat stands after the lease and its draw, so
/// after 1.6 to 2 seconds of silence.
pub(super) const ELECTION: Range<u64> = 600..1_000;

/// The timeout for sending a chunk of a snapshot.
const SNAPSHOT_CHUNK: Duration = Duration::from_secs(10);

/// openraft has one timeout for all chunks, in milliseconds. It must not end before any [`chunk_timeout`].
const ANY_CHUNK: u64 = 86_400_000;

/// The timeout of a chunk. The response to the last one follows the installation of the whole snapshot.
pub(super) fn chunk_timeout(
    chunk: &InstallSnapshotRequest<TypeConfig>,
    timing: Timing,
) -> Duration {
    let transfer = timing.scale(SNAPSHOT_CHUNK);
    if chunk.done {
        transfer + install_time(chunk.offset + chunk.data.len() as u64)
    } else {
        transfer
    }
}

/// The configuration of a member, with all times scaled by `timing`. It is to be validated.
pub(super) fn configuration(cluster: &str, election: Range<u64>, timing: Timing) -> Config {
    let scaled = |time| u64::try_from(timing.scale(time).as_millis()).unwrap_or(u64::MAX);
    Config {
        cluster_name: cluster.to_owned(),
        // openraft checks its timers every one and a half intervals.
        heartbeat_interval: scaled(Timing::MIN_HEARTBEAT),
        election_timeout_min: scaled(Duration::from_millis(election.start)),
        election_timeout_max: scaled(Duration::from_millis(election.end)),
        install_snapshot_timeout: ANY_CHUNK,
        // `election` enables the timer.
        enable_elect: false,
        // `compaction` triggers snapshots and purges.
        snapshot_policy: SnapshotPolicy::Never,
        max_in_snapshot_log_to_keep: u64::MAX,
        ..Config::default()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::raft::{RaftSnapshotMeta, RaftVote};

    fn last_chunk(offset: u64) -> InstallSnapshotRequest<TypeConfig> {
        InstallSnapshotRequest {
            vote: RaftVote::default(),
            meta: RaftSnapshotMeta::default(),
            offset,
            data: Vec::new(),
            done: true,
        }
    }

    #[test]
    fn only_the_last_chunk_waits_for_the_installation() {
        let timing = Timing::default();
        let outer = configuration("c", ELECTION, timing).install_snapshot_timeout();
        for (mebibytes, seconds) in [(1, 10), (552, 148), (1_656, 424)] {
            let mut chunk = last_chunk(mebibytes << 20);
            assert_eq!(chunk_timeout(&chunk, timing).as_secs(), seconds);
            assert!(chunk_timeout(&chunk, timing) < outer);
            chunk.done = false;
            assert_eq!(chunk_timeout(&chunk, timing), SNAPSHOT_CHUNK);
        }
    }

    #[test]
    fn timeouts_are_proportional_to_the_heartbeat() {
        for (timing, expected) in [
            (Timing::default(), [150, 600, 1_000, 10_000]),
            (
                Timing::new(Timing::MAX_HEARTBEAT),
                [1_000, 4_000, 6_666, 66_666],
            ),
        ] {
            let config = configuration("c", ELECTION, timing).validate().unwrap();
            let times = [
                config.heartbeat_interval,
                config.election_timeout_min,
                config.election_timeout_max,
                u64::try_from(chunk_timeout(&last_chunk(0), timing).as_millis()).unwrap(),
            ];
            assert_eq!(times, expected);
        }
    }
}
