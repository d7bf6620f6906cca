//! Requests to the leader of the group, from members that follow it and from replicas.

use std::time::Duration;

use serde::{Deserialize, Serialize};
use tokio::sync::watch;
use tokio::time::{Instant, sleep, timeout_at};

use super::group::Change;
use super::link::{LinkError, MemberCall, MemberLink, ask};
use super::{ChangeError, ProposeError, ReadError, Timing};
use crate::command::{Command, Outcome};
use crate::model::{LogIndex, LogTime, RanTime};

/// A request waits this long for a leader, and for what it has to see in applied state here.
pub(crate) const LEADER_LIMIT: Duration = Duration::from_secs(2);
/// Between two tries to find the leader.
pub(crate) const PAUSE: Duration = Duration::from_millis(50);
/// A leader that does not answer a read within this is asked again, or its successor is.
const READ_TRY: Duration = Duration::from_millis(500);
/// The leader gives up waiting for a commit after three seconds.
pub(super) const PROPOSE_LIMIT: Duration = Duration::from_millis(3_500);
/// A command whose outcome is unknown is repeated for this long after it was first proposed.
const REPEAT_LIMIT: Duration = Duration::from_secs(5);
/// A new member needs a while for the log.
const CHANGE_LIMIT: Duration = Duration::from_secs(90);

/// How far the leader's log had come, and what its clocks showed.
#[derive(Debug, Clone, Copy, Serialize, Deserialize)]
pub(crate) struct ReadPoint {
    pub(crate) applied: LogIndex,
    pub(crate) times: (LogTime, RanTime),
}

/// An outcome, and the index of the entry that it is of.
pub(crate) type Applied = (Outcome, LogIndex);

/// The attempts to have one command committed, whoever leads meanwhile.
#[derive(Debug)]
pub(crate) struct Attempts {
    begun: Instant,
    timing: Timing,
    is_repeatable: bool,
    /// An attempt may have been committed.
    may_be_committed: bool,
}

impl Attempts {
    pub(crate) fn of(command: &Command, timing: Timing) -> Self {
        Self {
            begun: Instant::now(),
            timing,
            is_repeatable: command.is_repeatable(),
            may_be_committed: false,
        }
    }

    /// When the client is answered whatever came of them.
    pub(crate) fn end(&self) -> Instant {
        self.begun + self.timing.scale(REPEAT_LIMIT)
    }

    /// Waits until the next attempt, after one that ended with `error`.
    ///
    /// # Errors
    /// Why there is none.
    pub(crate) async fn next(&mut self, error: ProposeError) -> Result<(), ProposeError> {
        self.may_be_committed |= error == ProposeError::Unknown;
        let limit = match error {
            ProposeError::NoLeader if !self.may_be_committed => LEADER_LIMIT,
            ProposeError::NoLeader | ProposeError::Unknown if self.is_repeatable => REPEAT_LIMIT,
            _ => Duration::ZERO,
        };
        if self.begun.elapsed() + PAUSE < self.timing.scale(limit) {
            sleep(PAUSE).await;
            return Ok(());
        }
        if self.may_be_committed {
            return Err(ProposeError::Unknown);
        }
        Err(error)
    }
}

/// Has the leader at `address` commit `command`. [`ProposeError::NoLeader`] also if it has certainly
/// not been proposed: another leader may be asked then.
pub(crate) async fn propose_at(
    link: &dyn MemberLink,
    address: &str,
    command: &Command,
) -> Result<Applied, ProposeError> {
    let call = MemberCall::Propose;
    let limit = link.timing().scale(PROPOSE_LIMIT);
    let proposed: Result<Result<Applied, ProposeError>, LinkError> =
        ask(link, address, call, command, limit).await;
    match proposed {
        // It was about to stop, and has proposed nothing.
        Ok(Err(ProposeError::Stopped)) | Err(LinkError::NotSent(_)) => Err(ProposeError::NoLeader),
        Ok(proposed) => proposed,
        Err(LinkError::Unknown(reason)) => {
            tracing::warn!(reason, "the outcome of a command is unknown");
            Err(ProposeError::Unknown)
        }
    }
}

/// Asks the leader at `address` how far its log has come. `None`: it has no answer, or does not
/// lead. A read changes nothing, so another one may be asked whatever became of it.
pub(crate) async fn read_at(
    link: &dyn MemberLink,
    address: &str,
    deadline: Instant,
) -> Option<ReadPoint> {
    let left = deadline.saturating_duration_since(Instant::now());
    // It may have died: there is time to ask its successor.
    let limit = left.min(link.timing().scale(READ_TRY));
    let point: Result<Result<ReadPoint, ReadError>, LinkError> =
        ask(link, address, MemberCall::Read, &(), limit).await;
    point.ok()?.ok()
}

/// Has the leader at `address` change who the members are. A new member may take `join_time` for the state.
pub(crate) async fn change_at(
    link: &dyn MemberLink,
    address: &str,
    change: &Change,
    join_time: Duration,
) -> Result<(), ChangeError> {
    let changed: Result<Result<(), ChangeError>, LinkError> = ask(
        link,
        address,
        MemberCall::Change,
        change,
        CHANGE_LIMIT + join_time,
    )
    .await;
    changed.unwrap_or_else(|error| match error {
        LinkError::NotSent(_) => Err(ChangeError::NoLeader),
        LinkError::Unknown(_) => Err(ChangeError::Unknown),
    })
}

/// Waits until an entry is applied here. Whether it is by `deadline`.
pub(crate) async fn wait_for(
    mut applied: watch::Receiver<LogIndex>,
    index: LogIndex,
    deadline: Instant,
) -> bool {
    let is_applied = applied.wait_for(|applied| *applied >= index);
    matches!(timeout_at(deadline, is_applied).await, Ok(Ok(_)))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::coordinator::test_link::submit;
    use crate::model::JobId;

    #[tokio::test(start_paused = true)]
    async fn a_command_is_repeated_unless_that_could_do_it_twice() {
        use ProposeError::{DiskFull, NoLeader, Unknown};
        let cancel = Command::CancelJob {
            job: JobId(1),
            workspace: "w".to_owned(),
        };
        // The error of the first attempt and of those that follow; what is reported, and when.
        for (command, first, then, reported, after) in [
            (submit(1), NoLeader, NoLeader, NoLeader, 2),
            (submit(1), Unknown, NoLeader, Unknown, 5),
            (submit(1), Unknown, Unknown, Unknown, 5),
            (submit(1), DiskFull, DiskFull, DiskFull, 0),
            (submit(1), Unknown, DiskFull, Unknown, 1),
            (cancel.clone(), NoLeader, NoLeader, NoLeader, 2),
            (cancel, Unknown, NoLeader, Unknown, 0),
        ] {
            let mut attempts = Attempts::of(&command, Timing::default());
            let mut error = first;
            let last = loop {
                if let Err(last) = attempts.next(error).await {
                    break last;
                }
                error = then;
            };
            assert_eq!(last, reported, "{command:?}");
            let took = attempts.begun.elapsed();
            assert_eq!(took.as_millis().div_ceil(1000), after, "{first} {then}");
        }
    }

    #[tokio::test(start_paused = true)]
    async fn retries_last_longer_with_a_longer_heartbeat() {
        let timing = Timing::new(Timing::MIN_HEARTBEAT * 4);
        for (error, seconds) in [(ProposeError::NoLeader, 8), (ProposeError::Unknown, 20)] {
            let mut attempts = Attempts::of(&submit(1), timing);
            while attempts.next(error).await.is_ok() {}
            assert_eq!(attempts.begun.elapsed().as_millis().div_ceil(1000), seconds);
            assert!(Instant::now() <= attempts.end());
        }
    }
}
