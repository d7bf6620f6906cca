//! The last forward jump of log time that corrected it. Records from before such a jump seem older than they are. It is
//! stored beside the identity before any entry has the new time.

use std::fs;
use std::io;
use std::ops::Range;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use super::clock::WallClock;
use super::{Leadership, Proposer};
use crate::model::LogTime;
use crate::raft::write_durably;

/// The log times before and after the jump, in milliseconds.
const JUMP: &str = "clock-jump-v1";
/// An empty file: log time has continued without the wall clock, so it may lag.
const DOUBTED: &str = "clock-doubted";

/// The interval of [`watch_lag`].
const PERIOD: Duration = Duration::from_secs(1);

/// Warns when the only voter's log time falls behind its wall clock, and has the next start record the correction. The
/// boot clock stops while a VM is paused.
pub(super) async fn watch_lag(proposer: Arc<Proposer>, directory: PathBuf) {
    let doubted = directory.join(DOUBTED);
    let mut is_recorded = true;
    let mut lags = false;
    loop {
        tokio::time::sleep(PERIOD).await;
        if *proposer.leadership().borrow() == Leadership::Other {
            continue;
        }
        // Larger clusters follow their voters' wall clocks.
        let now = if proposer.member.is_only_voter() {
            proposer.times().0
        } else {
            proposer.clocks.wall()
        };
        if let Some(changed) = proposer.clocks.measure_lag(now) {
            lags = changed;
            is_recorded = false;
            if let Some(note) = proposer.clocks.note() {
                tracing::warn!("{note}");
            }
        }
        if !is_recorded {
            // An empty file needs no space, and a failure is retried.
            let recorded = if lags {
                write_durably(&doubted, b"")
            } else {
                fs::remove_file(&doubted)
            };
            is_recorded = recorded.is_ok() || !lags;
        }
    }
}

/// Records a start in `directory` at which log time moved over `skipped`. A full disk must not prevent a start.
pub(super) fn record(directory: &Path, start: WallClock, skipped: &Range<LogTime>) {
    if let Err(error) = write(directory, start, skipped) {
        tracing::error!(%error, "failed to record the state of the clock");
    }
}

fn write(directory: &Path, start: WallClock, skipped: &Range<LogTime>) -> io::Result<()> {
    let doubted = directory.join(DOUBTED);
    if start == WallClock::Doubted {
        return write_durably(&doubted, b"");
    }
    let was_doubted = doubted.try_exists()?;
    if (was_doubted || start == WallClock::Accepted) && !skipped.is_empty() {
        let text = format!("{} {}\n", skipped.start, skipped.end);
        write_durably(&directory.join(JUMP), text.as_bytes())?;
    }
    if was_doubted {
        fs::remove_file(doubted)?;
    }
    Ok(())
}

pub(super) fn read(directory: &Path) -> Option<Range<LogTime>> {
    let text = fs::read_to_string(directory.join(JUMP)).ok()?;
    let (start, end) = text.trim().split_once(' ')?;
    Some(LogTime(start.parse().ok()?)..LogTime(end.parse().ok()?))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn corrections_are_recorded_and_downtime_is_not() {
        let directory = tempfile::tempdir().unwrap();
        // A stored format.
        fs::write(directory.path().join("clock-jump-v1"), "1 2\n").unwrap();
        for (start, from, to, last) in [
            (WallClock::Believed, 10, 20, 1..2),
            (WallClock::Accepted, 20, 90, 20..90),
            (WallClock::Accepted, 100, 100, 20..90),
            (WallClock::Doubted, 100, 100, 20..90),
            (WallClock::Believed, 110, 130, 110..130),
            (WallClock::Believed, 140, 150, 110..130),
        ] {
            record(directory.path(), start, &(LogTime(from)..LogTime(to)));
            assert_eq!(
                read(directory.path()),
                Some(LogTime(last.start)..LogTime(last.end))
            );
        }
    }
}
