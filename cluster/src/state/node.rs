//! Nodes: registering, restarting, and whether they may be given work.

use std::collections::BTreeSet;

use super::job::task_mut;
use super::losses::suspects;
use super::{AttemptEnd, State, losses};
use crate::command::{Outcome, Rejection};
use crate::model::{
    Attempt, AttemptOutcome, Boot, Incarnation, JobId, Level, NodeId, NodeInfo, NodeState,
    TaskKind, TaskRef,
};

impl State {
    pub(super) fn register_node(&mut self, mut info: NodeInfo, boot: Boot) -> Outcome {
        let known = self.boots.get(&info.id).copied().unwrap_or_default();
        if boot < known {
            return Outcome::Rejected(Rejection::StaleIncarnation);
        }
        info.registered_at = self.now;
        if let Some(known) = self.nodes.get(&info.id) {
            if known.incarnation == info.incarnation {
                // The same start registers again: its state is kept.
                info.state = known.state;
                info.registered_at = known.registered_at;
            } else if known.state == NodeState::Quarantined {
                // A restart is no proof of health.
                info.state = NodeState::Quarantined;
            }
        }
        let (id, incarnation) = (info.id, info.incarnation);
        self.nodes.insert(id, info);
        if boot > Boot(0) {
            self.boots.insert(id, boot);
        }
        self.release_former(id, incarnation);
        Outcome::Accepted
    }

    pub(super) fn set_node_state(&mut self, node: NodeId, state: NodeState) -> Outcome {
        match self.nodes.get_mut(&node) {
            // An operator's drain counts more than what the leader found out meanwhile.
            Some(info)
                if self.level >= Level::DRAIN_FIRST
                    && state == NodeState::Quarantined
                    && info.state == NodeState::Draining =>
            {
                Outcome::Rejected(Rejection::NodeNotReady)
            }
            Some(info) => {
                info.state = state;
                Outcome::Accepted
            }
            None => Outcome::Rejected(Rejection::UnknownNode),
        }
    }

    /// Removes nodes that hold no lease and have not registered anew since they were chosen.
    pub(super) fn forget_nodes(&mut self, nodes: &[(NodeId, Incarnation)]) -> Outcome {
        let holders: BTreeSet<NodeId> = self
            .leasing()
            .flat_map(|job| job.tasks.values())
            .flat_map(|task| task.live.iter().chain(&task.lingering))
            .map(|attempt| attempt.node)
            .collect();
        for (id, incarnation) in nodes {
            let node = self.nodes.get(id);
            let is_same = node.is_some_and(|node| node.incarnation == *incarnation);
            if is_same && !holders.contains(id) {
                self.nodes.remove(id);
                self.boots.remove(id);
            }
        }
        Outcome::Accepted
    }

    /// Ends everything that `node` held before its current incarnation. The process that
    /// held it is gone, so nothing lingers.
    ///
    /// From level 19 on the [`suspects`] count as losses. At level 0 the first open segment of
    /// each job did, and every other task; in between, nothing.
    fn release_former(&mut self, node: NodeId, current: Incarnation) {
        let is_former = |attempt: &Attempt| attempt.node == node && attempt.incarnation != current;
        let affected: Vec<(JobId, TaskKind)> = self
            .leasing()
            .flat_map(|job| {
                job.tasks
                    .iter()
                    .filter(|(_, task)| task.live.iter().chain(&task.lingering).any(is_former))
                    .map(|(kind, _)| (job.id, *kind))
            })
            .collect();
        let held = affected.iter().flat_map(|(id, kind)| {
            let live = &self.jobs[id].tasks[kind].live;
            let former = live.iter().filter(|attempt| is_former(attempt));
            former.map(|attempt| (*kind, attempt.run, attempt.epoch))
        });
        let suspects = suspects(held);
        let mut blamed: Option<JobId> = None;
        for (id, kind) in affected {
            let Some((job, mut editor)) = self.open_job(id) else {
                continue;
            };
            let Some(task) = task_mut(&mut job.tasks, kind) else {
                // An earlier loss in this loop ended the job.
                continue;
            };
            task.lingering.take_if(|attempt| is_former(attempt));
            let (former, kept) = std::mem::take(&mut task.live)
                .into_iter()
                .partition(is_former);
            task.live = kept;
            let former: Vec<Attempt> = former;
            let is_blamed = editor.level < Level::FREE_RESTARTS
                && match kind {
                    TaskKind::Segment(_) => blamed.replace(id) != Some(id),
                    _ => true,
                };
            for attempt in former {
                editor.log_attempt(
                    TaskRef { job: id, kind },
                    job.label(kind),
                    &attempt,
                    AttemptEnd::NodeRestarted,
                );
                let is_suspect = editor.level >= Level::FAULTS && suspects.contains(&attempt.epoch);
                if is_blamed || is_suspect {
                    losses::count(job, &mut editor, kind, attempt);
                } else if let Some(task) = task_mut(&mut job.tasks, kind) {
                    task.record(attempt, editor.now, AttemptOutcome::Lost);
                }
            }
        }
    }
}
