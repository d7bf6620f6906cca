//! What the leader does for the state itself, whatever is in it: keeps its log time true to
//! the voters' wall clocks, and raises its level once every voter supports the next.

use std::sync::Arc;
use std::time::Duration;

use serde::{Deserialize, Serialize};

use super::clock::agreed;
use super::{Leadership, Proposer};
use crate::command::Command;
use crate::model::{Level, LogTime};

/// Between two looks at the voters' clocks.
const PERIOD: Duration = Duration::from_secs(10);
/// The same while all work waits for the level.
const WAITING_PERIOD: Duration = Duration::from_secs(1);

/// Looks after the state, and publishes whether this process leads, until the member ends.
pub(crate) async fn run(proposer: Arc<Proposer>) {
    let mut by_raft = proposer.member.leadership();
    loop {
        let now = *by_raft.borrow_and_update();
        let work = async {
            match now {
                Leadership::Leader { term } => lead(&proposer, term).await,
                Leadership::Other => {
                    proposer.publish(now);
                    std::future::pending::<()>().await;
                }
            }
        };
        tokio::select! {
            biased;
            changed = by_raft.changed() => if changed.is_err() {
                proposer.publish(Leadership::Other);
                return;
            },
            () = work => {}
        }
    }
}

async fn lead(proposer: &Proposer, term: u64) {
    if *proposer.leadership().borrow() != (Leadership::Leader { term }) {
        proposer.publish(Leadership::Other);
        begin(proposer, term).await;
    }
    loop {
        look(proposer, term).await;
        let period = if proposer.is_serving() {
            PERIOD
        } else {
            WAITING_PERIOD
        };
        tokio::time::sleep(period).await;
    }
}

/// Takes the time that a majority of the voters agrees on, if one does in time, and leads.
pub(super) async fn begin(proposer: &Proposer, term: u64) {
    let state = proposer.member.state();
    if proposer.member.is_only_voter() && state.now == LogTime(0) {
        // The log of a group that was founded just now has no time yet.
        proposer.clocks.start_alone(term, &state, None);
    }
    ask(proposer, term, |voters| agreed(&walls(voters)).is_some()).await;
    proposer.publish(Leadership::Leader { term });
}

/// One look at all voters.
pub(super) async fn look(proposer: &Proposer, term: u64) {
    if let Err(error) = proposer.member.complete_change().await {
        tracing::warn!(%error, "membership change is not complete yet");
    }
    if let Err(error) = proposer.member.keep_address().await {
        tracing::warn!(%error, "this member's address is not registered with the cluster yet");
    }
    let voters = ask(proposer, term, |_| false).await;
    let level = proposer.member.state().level;
    if let Some(known) = supported_by_all(&voters)
        && known > level
    {
        match proposer.propose(Command::RaiseLevel(known)).await {
            Ok(_) => tracing::info!(from = level.0, to = known.0, "feature level raised"),
            // It is tried again with the next look.
            Err(error) => tracing::warn!(%error, "failed to raise the feature level"),
        }
    }
    // Also after a raise whose outcome was unknown.
    let leadership = *proposer.leadership().borrow();
    proposer.publish(leadership);
}

/// Asks the voters until `is_enough` of what they say, and sets log time by their wall clocks.
/// That of the only voter counts at its start alone, which is not here.
async fn ask(proposer: &Proposer, term: u64, is_enough: impl Fn(&[Voter]) -> bool) -> Vec<Voter> {
    let voters = proposer.member.voters(is_enough).await;
    if voters.len() > 1 {
        let state = proposer.member.state();
        proposer.clocks.follow(term, &state, &walls(&voters));
    }
    voters
}

fn walls(voters: &[Voter]) -> Vec<Option<LogTime>> {
    voters.iter().map(|voter| voter.wall).collect()
}

/// The newest level that every voter supports; `None` while one of them does not answer.
fn supported_by_all(voters: &[Voter]) -> Option<Level> {
    voters.iter().map(|voter| voter.level).min().flatten()
}

/// What the leader has read from a voter.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Voter {
    /// Its wall clock; `None`: it does not answer.
    pub(crate) wall: Option<LogTime>,
    /// The newest level that its build supports; `None`: it does not answer.
    pub(crate) level: Option<Level>,
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_level_is_raised_to_what_every_voter_supports() {
        let cases: [(&[Option<u32>], Option<u32>); 4] = [
            (&[Some(3), Some(3), Some(3)], Some(3)),
            (&[Some(3), Some(2), Some(3)], Some(2)),
            (&[Some(3), None, Some(3)], None),
            (&[], None),
        ];
        for (levels, want) in cases {
            let voters = levels.iter().map(|level| Voter {
                wall: None,
                level: level.map(Level),
            });
            let voters: Vec<Voter> = voters.collect();
            assert_eq!(supported_by_all(&voters), want.map(Level), "{levels:?}");
        }
    }
}
