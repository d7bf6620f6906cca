//! Which open calls start on which node. Pure.
//!
//! A call is an auxiliary task that waits for an external service, perhaps for minutes. It takes neither a slot nor
//! transfer capacity. A node holds a few calls of each workspace for each service, and sends them in order of arrival, so
//! workspaces take turns.

use std::collections::{BTreeMap, BTreeSet};

use cluster::State;
use cluster::command::Grant;
use cluster::model::{LogTime, NodeId, RanTime, Stage};

use super::capacity::FreeSlots;
use super::failures::Failures;
use super::leases::Leases;
use super::locality::Locality;

/// Calls leased to a node per concurrent request, so that the next one is already queued when a response arrives.
const QUEUE_DEPTH: u32 = 2;

/// The calls of one workspace to one service.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Queue<'a> {
    workspace: &'a str,
    service: &'a str,
}

impl<'a> Queue<'a> {
    fn of(workspace: &'a str, stage: &'a Stage) -> Self {
        let requirement = stage.requirement.as_ref();
        let service = requirement.map_or("", |requirement| &requirement.capability);
        Self { workspace, service }
    }
}

/// Starts open calls, by priority and then by age of their jobs.
pub(super) fn select(
    state: &State,
    ran: RanTime,
    nodes: &[FreeSlots],
    leases: &Leases,
    locality: &Locality<'_>,
) -> Vec<Grant> {
    let mut open = Vec::new();
    for job in state.queues.begun().filter_map(|id| state.jobs.get(&id)) {
        open.extend(job.open_calls().map(|stage| (job, stage)));
    }
    open.sort_by_key(|(job, _)| (std::cmp::Reverse(job.priority), job.id));

    let mut held: BTreeMap<(Queue<'_>, NodeId), u32> = BTreeMap::new();
    for (job, stage) in &open {
        let queue = Queue::of(&job.workspace, &stage.stage);
        for ((task, epoch), facts) in leases.of_stage(job.id, stage) {
            // Its report may be in this round.
            let task = job.tasks.get(&task.kind);
            if task.is_some_and(|task| task.attempt(*epoch).is_some()) {
                *held.entry((queue, facts.node)).or_default() += 1;
            }
        }
    }

    let mut grants = Vec::new();
    let mut full = BTreeSet::new();
    for (job, stage) in open {
        let queue = Queue::of(&job.workspace, &stage.stage);
        if full.contains(&queue) {
            continue;
        }
        for kind in stage.kinds() {
            if !job
                .tasks
                .get(&kind)
                .is_some_and(|task| task.is_grantable(ran))
            {
                continue;
            }
            let load = |node: &FreeSlots| held.get(&(queue, node.node)).copied().unwrap_or(0);
            let has_capacity = |node: &FreeSlots| {
                let concurrency = locality.concurrency(node.node, queue.service).unwrap_or(1);
                load(node) < concurrency.saturating_mul(QUEUE_DEPTH)
            };
            let failures = Failures::of(job, std::iter::once(kind), LogTime(0), RanTime(0));
            let best = nodes
                .iter()
                .filter(|node| {
                    node.has_polled && locality.is_capable(job, kind, node) && has_capacity(node)
                })
                .min_by_key(|node| (failures.count(kind, node.node), load(node), node.node));
            let Some(node) = best else {
                full.insert(queue);
                break;
            };
            *held.entry((queue, node.node)).or_default() += 1;
            grants.push(node.grant(job, vec![kind], false));
        }
    }
    grants
}
