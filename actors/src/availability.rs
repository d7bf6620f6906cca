//! Which nodes take rendering work, and why the others do not.

use std::time::Instant;

use cluster::State;
use cluster::model::{Fingerprint, NodeId, NodeInfo, NodeState};

use crate::config::Timings;
use crate::live::LiveFacts;

/// The render nodes of the cluster by whether they take work.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct Availability {
    /// The fingerprints of those that do.
    pub(crate) ready: Vec<Fingerprint>,
    /// Their IDs.
    pub(crate) ready_ids: Vec<NodeId>,
    pub(crate) drained: usize,
    pub(crate) quarantined: usize,
    /// They have not polled lately.
    pub(crate) silent: usize,
    /// They poll, and none of their workers has come up.
    pub(crate) without_worker: usize,
}

impl Availability {
    pub(crate) fn new(applied: &State, live: &LiveFacts, now: Instant, timings: &Timings) -> Self {
        let mut all = Self::default();
        for info in applied.nodes.values().filter(|info| info.roles.render) {
            all.add(info, live, now, timings);
        }
        all
    }

    fn add(&mut self, info: &NodeInfo, live: &LiveFacts, now: Instant, timings: &Timings) {
        let polled = live.nodes.get(&info.id);
        let polled = polled.filter(|node| {
            let quiet = now.saturating_duration_since(node.last_poll);
            node.incarnation == info.incarnation && quiet <= timings.suspect
        });
        match (info.state, polled) {
            (NodeState::Quarantined, _) => self.quarantined += 1,
            (NodeState::Draining, _) => self.drained += 1,
            (NodeState::Ready, None) => self.silent += 1,
            (NodeState::Ready, Some(node)) if node.is_draining => self.drained += 1,
            (NodeState::Ready, Some(node)) if !node.can_render => self.without_worker += 1,
            (NodeState::Ready, Some(_)) => {
                self.ready.push(info.fingerprint);
                self.ready_ids.push(info.id);
            }
        }
    }

    /// Why none takes work, such as `2 drained, 1 silent`.
    pub(crate) fn reason(&self) -> String {
        let counts = [
            (self.drained, "drained"),
            (self.quarantined, "quarantined"),
            (self.silent, "silent"),
            (self.without_worker, "without a healthy worker"),
        ];
        let counts = counts.iter().filter(|(count, _)| *count > 0);
        let parts: Vec<String> = counts
            .map(|(count, what)| format!("{count} {what}"))
            .collect();
        if parts.is_empty() {
            return "none is registered".to_owned();
        }
        parts.join(", ")
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use cluster::command::{Command, Stamped};
    use cluster::model::{Incarnation, LogIndex, LogTime, NodeId};

    use super::*;
    use crate::live::LiveNode;
    use crate::testkit::{newest, node};

    #[test]
    fn nodes_are_counted_by_why_they_take_no_work() {
        let timings = Timings::default();
        let start = Instant::now();
        let now = start + timings.suspect * 2;
        let polled = LiveNode {
            incarnation: Incarnation(1),
            last_poll: now,
            free_slots: 0,
            held: 0,
            is_draining: false,
            can_render: true,

            first_expiry: None,
        };
        let silent = LiveNode {
            last_poll: now - timings.suspect - Duration::from_millis(1),
            ..polled
        };
        let stopping = LiveNode {
            is_draining: true,
            ..polled
        };
        let broken = LiveNode {
            can_render: false,
            ..polled
        };
        let restarted = LiveNode {
            incarnation: Incarnation(9),
            ..polled
        };
        let cases = [
            (NodeState::Ready, Some(polled), "none is registered"),
            (NodeState::Ready, Some(silent), "1 silent"),
            (NodeState::Ready, Some(restarted), "1 silent"),
            (NodeState::Ready, None, "1 silent"),
            (NodeState::Ready, Some(stopping), "1 drained"),
            (NodeState::Ready, Some(broken), "1 without a healthy worker"),
            (NodeState::Draining, Some(polled), "1 drained"),
            (NodeState::Quarantined, Some(polled), "1 quarantined"),
        ];
        for (state, seen, want) in cases {
            let mut applied = newest();
            let mut info = node(1, 1, 1);
            info.state = state;
            let stamped = Stamped {
                at: LogTime(1),
                ran: None,
                command: Command::RegisterNode(info),
            };
            applied.apply(LogIndex(1), stamped);
            let live = LiveFacts {
                nodes: seen.map(|seen| (NodeId(1), seen)).into_iter().collect(),
                ..LiveFacts::default()
            };
            let all = Availability::new(&applied, &live, now, &timings);
            assert_eq!(all.reason(), want);
            assert_eq!(all.ready.len(), usize::from(want == "none is registered"));
        }
    }
}
