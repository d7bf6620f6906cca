//! What the leader commits, dated. Raft elects a leader; for everybody else it leads once it has
//! asked the other voters for the time. After an outage of all machines the last time in the log
//! is as old as the outage, and an idempotency key dated by it would end as much too early.

use std::sync::Arc;

use tokio::sync::watch;

use super::clock::Clocks;
use super::{Leadership, MachineClock, ProposeError};
use crate::command::{Command, Outcome, Stamped};
use crate::model::{Level, LogIndex, LogTime, RanTime};
use crate::raft::Member;

/// Proposes commands while this process leads. `upkeep` keeps it up to date.
#[derive(Debug)]
pub(crate) struct Proposer {
    pub(super) member: Arc<Member>,
    pub(super) clocks: Clocks,
    leadership: watch::Sender<Leadership>,
    /// The same, but only from [`Level::SERVING`] on.
    work: watch::Sender<Leadership>,
}

impl Proposer {
    pub(crate) fn new(member: Arc<Member>, clock: Arc<dyn MachineClock>) -> Self {
        Self {
            member,
            clocks: Clocks::new(clock),
            leadership: watch::Sender::new(Leadership::Other),
            work: watch::Sender::new(Leadership::Other),
        }
    }

    /// Receives whether this process leads, whenever that changes.
    pub(crate) fn leadership(&self) -> watch::Receiver<Leadership> {
        self.leadership.subscribe()
    }

    /// Receives whether this process is to do the leader's work, whenever that changes.
    pub(super) fn work(&self) -> watch::Receiver<Leadership> {
        self.work.subscribe()
    }

    pub(super) fn publish(&self, now: Leadership) {
        let work = if self.is_serving() {
            now
        } else {
            Leadership::Other
        };
        for (sender, value) in [(&self.leadership, now), (&self.work, work)] {
            sender.send_if_modified(|known| std::mem::replace(known, value) != value);
        }
    }

    pub(super) fn is_serving(&self) -> bool {
        self.member.state().level >= Level::SERVING
    }

    /// Whether this process leads.
    pub(super) fn leads(&self) -> bool {
        self.term().is_some()
    }

    /// The term that this process leads in, if it does.
    pub(super) fn term(&self) -> Option<u64> {
        let (known, by_raft) = (
            *self.leadership.borrow(),
            *self.member.leadership().borrow(),
        );
        match known {
            Leadership::Leader { term } if known == by_raft => Some(term),
            Leadership::Leader { .. } | Leadership::Other => None,
        }
    }

    /// Log time and running time now: as this process would stamp them if it leads, else
    /// what it knows of the leader's.
    pub(super) fn times(&self) -> (LogTime, RanTime) {
        let state = self.member.state();
        let Some(term) = self.term() else {
            return self.clocks.followed_times(&state);
        };
        let (now, ran) = self.clocks.stamp(term, &state);
        (now, ran.unwrap_or(RanTime(now.0)).max(state.ran))
    }

    /// `command` with the cluster's clocks, if this process leads.
    pub(crate) fn stamp(&self, command: Command) -> Result<Stamped, ProposeError> {
        if self.member.has_stopped() {
            return Err(ProposeError::Stopped);
        }
        let term = self.term().ok_or(ProposeError::NoLeader)?;
        let (at, ran) = self.clocks.stamp(term, &self.member.state());
        Ok(Stamped { at, ran, command })
    }

    /// Commits `command`, if this process leads, and returns the outcome of applying it with the
    /// index of its entry.
    pub(crate) async fn propose(
        &self,
        command: Command,
    ) -> Result<(Outcome, LogIndex), ProposeError> {
        self.member.propose(self.stamp(command)?).await
    }
}
