//! Placement of tasks that may kill their node. Pure.
//!
//! A job on probation starts one task at a time, the one that was lost most often. A task that was lost twice gets a
//! node of its own: that node takes nothing new, and the task starts once it is empty. The state counts the losses.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use cluster::State;
use cluster::command::Grant;
use cluster::model::{NodeId, RanTime, RunNumber, TaskKind};
use cluster::state::{Job, Setbacks, Task, TaskPhase};

use super::capacity::FreeSlots;
use super::facts::Lease;
use super::failures::Failures;
use super::leases::Leases;
use super::locality::Locality;
use super::seen_jobs::{SeenJobs, SeenTasks};

/// At most this part of the nodes is reserved, but one in any cluster.
const RESERVED_PART: usize = 2;

/// Which of a job's open tasks may start.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Pace {
    /// All, in runs.
    Full,
    /// Any one.
    AnyOne,
    /// This one.
    Only(TaskKind),
    /// None, until a task has ended.
    Held,
}

impl Pace {
    pub(super) fn of(state: &State, job: &Job, tasks: &SeenTasks) -> Self {
        let Some(first) = state.setbacks(job.id).and_then(Setbacks::probation_from) else {
            return Self::Full;
        };
        let mut in_slots = job.tasks.iter().filter(|(kind, _)| !kind.is_transfer());
        if in_slots.any(|(_, task)| task.live.iter().any(|attempt| attempt.epoch >= first)) {
            return Self::Held;
        }
        lost_tasks(job, tasks)
            .filter(|(_, task)| task.live.is_empty())
            .min_by_key(|(_, task)| Reverse(task.losses))
            .map_or(Self::AnyOne, |(kind, _)| Self::Only(kind))
    }

    pub(super) fn admits(self, kind: TaskKind) -> bool {
        match self {
            Self::Full | Self::AnyOne => true,
            Self::Only(only) => kind == only,
            Self::Held => false,
        }
    }
}

/// The unfinished tasks that were lost in a slot.
fn lost_tasks<'a>(job: &'a Job, tasks: &SeenTasks) -> impl Iterator<Item = (TaskKind, &'a Task)> {
    tasks
        .failed()
        .filter(|kind| !kind.is_transfer())
        .filter_map(|kind| Some((kind, &**job.tasks.get(&kind)?)))
        .filter(|(_, task)| task.losses > 0 && task.phase == TaskPhase::Open)
}

/// What isolation adds to a round.
#[derive(Debug, Default)]
pub(super) struct Isolation {
    pub(super) grants: Vec<Grant>,
    /// The runs of nodes that are being emptied.
    pub(super) wanted_back: BTreeSet<RunNumber>,
}

/// Reserves nodes in `slots` for the tasks that run alone, one for each job, and starts those whose node is empty.
/// `state` has the leases that have `ended` no more.
pub(super) fn isolate(
    state: &State,
    seen: &SeenJobs,
    ran: RanTime,
    slots: &mut [FreeSlots],
    locality: &Locality<'_>,
    (leases, ended): (&Leases, &BTreeSet<Lease>),
) -> Isolation {
    let mut isolation = Isolation::default();
    let mut waiting = Vec::new();
    for job in state.lost_jobs() {
        let tasks = seen.tasks(job);
        let alone: Vec<_> = lost_tasks(job, &tasks)
            .filter(|(_, task)| task.runs_alone())
            .collect();
        let attempts = alone.iter().flat_map(|(_, task)| &task.live);
        let occupied: BTreeSet<NodeId> = attempts.map(|attempt| attempt.node).collect();
        if !occupied.is_empty() {
            let nodes = slots
                .iter_mut()
                .filter(|node| occupied.contains(&node.node));
            nodes.for_each(FreeSlots::reserve);
            continue;
        }
        if alone.is_empty() {
            continue;
        }
        let pace = Pace::of(state, job, &tasks);
        let next = alone
            .iter()
            .find(|(kind, task)| pace.admits(*kind) && task.is_grantable(ran));
        waiting.extend(next.map(|(kind, _)| (job, *kind)));
    }
    if waiting.is_empty() {
        return isolation;
    }
    let runs_of = |node: NodeId| -> BTreeSet<RunNumber> {
        let own = leases.of_node(node);
        let live = own.filter(|(lease, _)| !lease.0.kind.is_transfer() && !ended.contains(lease));
        live.map(|(_, facts)| facts.run).collect()
    };
    let runs: BTreeMap<NodeId, _> = slots
        .iter()
        .map(|node| (node.node, runs_of(node.node)))
        .collect();
    let most = (slots.iter().filter(|node| node.can_render).count() / RESERVED_PART).max(1);
    for (job, kind) in waiting {
        if slots.iter().filter(|node| node.is_reserved).count() >= most {
            break;
        }
        let failures = Failures::of(job, std::iter::once(kind), state.now, ran);
        let suits = locality.suits(job, kind, job.fingerprint, &failures, slots);
        // Another node may have more memory, or not be about to vanish.
        let best = slots
            .iter()
            .filter(|node| node.can_render && node.has_polled && !node.is_reserved && suits(node))
            .min_by_key(|node| (failures.count(kind, node.node), runs[&node.node].len()))
            .map(|node| node.node);
        let Some(node) = slots.iter_mut().find(|node| Some(node.node) == best) else {
            continue;
        };
        let runs = &runs[&node.node];
        if runs.is_empty() && node.free > 0 {
            isolation.grants.push(node.grant(job, vec![kind], false));
        }
        isolation.wanted_back.extend(runs);
        node.reserve();
    }
    isolation
}
