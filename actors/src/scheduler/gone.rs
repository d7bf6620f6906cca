//! Which nodes the cluster forgets: those that have been silent for so long that they will not come back. Pure.
//!
//! A container that is replaced registers as a new node. If nobody removed the rows of its predecessors, the
//! state, every snapshot and the list of nodes would grow without end. A forgotten node that polls all the same is
//! told that it is not registered, and registers again.

use std::collections::BTreeSet;
use std::time::{Duration, Instant};

use cluster::State;
use cluster::model::{Incarnation, LogTime, NodeId, NodeInfo, NodeState};

use super::core::SchedulerCore;

/// Time between two looks.
const INTERVAL: Duration = Duration::from_secs(60);

/// Nodes that one command removes, at most.
const AT_ONCE: usize = 100;

/// A node that has been silent for longer is forgotten.
const SILENCE: Duration = Duration::from_secs(3600);

/// The same for a drained or quarantined node: if it came back after that, it would be given work.
const SILENCE_WITHOUT_WORK: Duration = Duration::from_secs(24 * 3600);

impl SchedulerCore {
    /// Whether it is time to look for such nodes again. A proposal to forget some has ended by then.
    pub(super) fn looks_for_gone(&mut self, now: Instant) -> bool {
        let interval = INTERVAL.max(self.timings.propose);
        let is_due = now.saturating_duration_since(self.looked_for_gone) >= interval;
        if is_due {
            self.looked_for_gone = now;
        }
        is_due
    }

    /// The nodes to forget now, those with the lowest ids first. Drops what this leader knows of nodes
    /// that the cluster has forgotten.
    pub(super) fn gone(
        &mut self,
        state: &State,
        now: Instant,
        log_time: LogTime,
    ) -> Vec<(NodeId, Incarnation)> {
        // A poll that still waits is answered first.
        self.nodes
            .retain(|id, facts| facts.ticket.is_some() || state.nodes.contains_key(id));
        let is_gone = |info: &&NodeInfo| {
            // One that has just registered may not have polled yet.
            let age = Duration::from_millis(log_time.millis_since(info.registered_at));
            let silence = now.saturating_duration_since(self.last_heard(info));
            silence.min(age) > longest_silence(info.state)
        };
        let mut gone = state.nodes.values().filter(is_gone).peekable();
        if gone.peek().is_none() {
            return Vec::new();
        }
        // The command passes over nodes that hold a lease: proposed every time, they would keep others out.
        let tasks = state.leasing().flat_map(|job| job.tasks.values());
        let attempts = tasks.flat_map(|task| task.live.iter().chain(&task.lingering));
        let holders: BTreeSet<NodeId> = attempts.map(|attempt| attempt.node).collect();
        gone.filter(|info| !holders.contains(&info.id))
            .take(AT_ONCE)
            .map(|info| (info.id, info.incarnation))
            .collect()
    }
}

fn longest_silence(state: NodeState) -> Duration {
    match state {
        NodeState::Ready => SILENCE,
        NodeState::Draining | NodeState::Quarantined => SILENCE_WITHOUT_WORK,
    }
}
