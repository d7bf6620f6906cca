//! Which nodes have failed a job's tasks, and which nodes these tasks should therefore go to. Pure.
//!
//! A node that has lately failed several tasks of the job gets no more of it while another one could do them. A
//! task that failed on a node waits for another one, even if that is busy: for a while, or, where one more
//! failure ends the job, for as long as there is one. Beyond that, nodes that failed less are only preferred:
//! no slot stays idle for it.

use std::cmp::Ordering;
use std::collections::BTreeMap;

use cluster::model::fault::Fault;
use cluster::model::{AttemptOutcome, Failure, LogTime, NodeId, RanTime, TaskKind};
use cluster::state::{Job, MAX_FAILURES};

use super::capacity::FreeSlots;

/// Failures of a job's tasks on one node after which the job avoids that node.
const TOO_MANY: u32 = 3;

/// How long such a failure counts. One bad moment of a node must not cost a long render its slots.
const WINDOW_MILLIS: u64 = 10 * 60 * 1000;

/// How long a task that could be granted waits for a node that has not failed it.
const PATIENCE_MILLIS: u64 = 30_000;

/// The failures of one job's tasks by node, under its current plan.
#[derive(Debug, Default)]
pub(super) struct Failures {
    of_tasks: BTreeMap<TaskKind, OfTask>,
    of_nodes: BTreeMap<NodeId, u32>,
}

#[derive(Debug, Default)]
struct OfTask {
    nodes: BTreeMap<NodeId, Count>,
    /// It waits for a node that has not failed it: it has not waited for long, or one more failure ends
    /// the job.
    may_wait: bool,
    /// An attempt has failed, rather than been lost.
    has_reported: bool,
}

#[derive(Debug, Clone, Copy, Default)]
struct Count {
    /// Attempts that failed or were lost.
    all: u32,
    /// Those that another node might have ended well.
    charged: u32,
}

impl Failures {
    /// Those of these tasks of `job` at this moment, by both clocks.
    pub(super) fn of(
        job: &Job,
        kinds: impl Iterator<Item = TaskKind>,
        now: LogTime,
        ran: RanTime,
    ) -> Self {
        let mut failures = Self::default();
        for (kind, task) in kinds.filter_map(|kind| Some((kind, job.tasks.get(&kind)?))) {
            for (attempt, at, outcome) in &task.history {
                let is_before_plan = matches!(kind, TaskKind::Fetch | TaskKind::Prepare);
                let is_current = is_before_plan || attempt.generation == job.generation;
                let is_ended_well =
                    matches!(outcome, AttemptOutcome::Done | AttemptOutcome::Released);
                if is_ended_well || !is_current {
                    continue;
                }
                let is_charged =
                    matches!(outcome, AttemptOutcome::Failed(failure) if is_of_node(failure, kind));
                let waited = ran.millis_since(task.not_before);
                let of_task = failures.of_tasks.entry(kind).or_default();
                of_task.may_wait = waited < PATIENCE_MILLIS || task.failures + 1 >= MAX_FAILURES;
                of_task.has_reported |= matches!(outcome, AttemptOutcome::Failed(_));
                let count = of_task.nodes.entry(attempt.node).or_default();
                count.all += 1;
                count.charged += u32::from(is_charged);
                let is_recent = now.millis_since(*at) < WINDOW_MILLIS;
                // Where transfers fail it was rather the server elsewhere.
                if is_charged && is_recent && !kind.is_transfer() {
                    *failures.of_nodes.entry(attempt.node).or_default() += 1;
                }
            }
        }
        failures
    }

    /// Whether the task has ever failed or been lost.
    pub(super) fn has_any(&self, kind: TaskKind) -> bool {
        self.of_tasks.contains_key(&kind)
    }

    /// Whether a node has reported a failure of the task.
    pub(super) fn has_reported(&self, kind: TaskKind) -> bool {
        self.of_tasks
            .get(&kind)
            .is_some_and(|task| task.has_reported)
    }

    /// How often the task failed or was lost on a node.
    pub(super) fn count(&self, kind: TaskKind, node: NodeId) -> u32 {
        self.find(kind, node).all
    }

    /// Whether the job has failed on `node` so often that it avoids the node.
    pub(super) fn is_avoided(&self, node: NodeId) -> bool {
        self.of_nodes.get(&node).copied().unwrap_or(0) >= TOO_MANY
    }

    /// Whether the task may go to `node` now: none of `nodes`, which take work, is a better one that it
    /// waits for. Only those count that it `suits`.
    pub(super) fn admit(
        &self,
        kind: TaskKind,
        node: NodeId,
        suits: impl Fn(&FreeSlots) -> bool,
        nodes: &[FreeSlots],
    ) -> bool {
        let is_avoided = self.is_avoided(node);
        let may_wait = self.of_tasks.get(&kind).is_some_and(|task| task.may_wait);
        let waits = may_wait && self.has_failed(kind, node);
        if !is_avoided && !waits {
            return true;
        }
        // Avoided nodes come after all others, so that no two nodes are refused for each other's sake.
        let is_better = |other: NodeId| match self.is_avoided(other).cmp(&is_avoided) {
            Ordering::Less => true,
            Ordering::Equal => waits && !self.has_failed(kind, other),
            Ordering::Greater => false,
        };
        !nodes.iter().any(|other| {
            let seen = self.find(kind, other.node);
            other.can_do(kind)
                && suits(other)
                // One that has no space or no store fails the task again and again, uncharged.
                && seen.all - seen.charged < TOO_MANY
                && is_better(other.node)
        })
    }

    /// Whether the task failed on the node, and might have ended well on another one.
    fn has_failed(&self, kind: TaskKind, node: NodeId) -> bool {
        self.find(kind, node).charged > 0
    }

    fn find(&self, kind: TaskKind, node: NodeId) -> Count {
        let of_task = self.of_tasks.get(&kind);
        let count = of_task.and_then(|task| task.nodes.get(&node)).copied();
        count.unwrap_or_default()
    }
}

/// Whether another node might not have met this failure.
pub(super) fn is_of_node(failure: &Failure, kind: TaskKind) -> bool {
    matches!(failure.fault(kind), Fault::Render | Fault::Node)
}
