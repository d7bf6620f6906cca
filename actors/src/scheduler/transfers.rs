//! Which open transfers (fetches, ingests, deliveries) begin on which node. They take no slot;
//! a node reports how many more it takes. Pure.
//!
//! A transfer cannot be taken back from a slow network, so room is kept for workspaces that
//! come later: one that has as many transfers as there is room left begins no other. Of those
//! that may, the one with fewest is next; within a workspace, the oldest job.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet, VecDeque};

use cluster::State;
use cluster::command::Grant;
use cluster::model::{JobId, LogTime, RanTime, TaskKind};
use cluster::state::Job;

use super::capacity::FreeSlots;
use super::failures::Failures;
use super::load::Loads;

/// Begins open transfers in the room that `nodes` have for them, as far as `loads` admits them.
/// `busy`: transfers of each workspace that go on.
pub(super) fn select<'a>(
    state: &'a State,
    ran: RanTime,
    nodes: &mut [FreeSlots],
    mut busy: BTreeMap<String, u32>,
    loads: &mut Loads<'a>,
) -> Vec<Grant> {
    let mut grants = Vec::new();
    let room = |nodes: &[FreeSlots]| nodes.iter().map(|node| node.transfers).sum::<u32>();
    if room(nodes) == 0 {
        return grants;
    }
    let most = usize::try_from(room(nodes)).unwrap_or(usize::MAX);
    let mut open = open_transfers(state, ran, most);
    while let Some((workspace, load)) = next(&open, &busy, room(nodes)) {
        let Some((job, kind)) = open.get_mut(workspace).and_then(VecDeque::pop_front) else {
            break;
        };
        if !loads.admits(job, kind) {
            continue;
        }
        // None: it waits for a node that has not failed it.
        let Some(node) = choose(state, job, kind, nodes) else {
            continue;
        };
        node.transfers -= 1;
        busy.insert(workspace.to_owned(), load + 1);
        loads.add(job, kind);
        grants.push(node.grant(job, vec![kind], false));
    }
    grants
}

pub(super) type Open<'a> = BTreeMap<&'a str, VecDeque<(&'a Job, TaskKind)>>;

/// Transfers that can begin, by workspace, oldest first. Of jobs that have not begun, `most` of
/// each workspace and sort: the oldest transfer jobs, the renders of the highest priority.
pub(super) fn open_transfers(state: &State, ran: RanTime, most: usize) -> Open<'_> {
    let queues = &state.queues;
    let begun = queues.begun().chain(queues.transferring());
    let others = queues.to_transfer(most).chain(queues.to_fetch(most));
    let ids: BTreeSet<JobId> = begun.chain(others).collect();
    let mut open = Open::new();
    for job in ids.iter().filter_map(|id| state.jobs.get(id)) {
        let is_open = |kind: &TaskKind| {
            let task = job.tasks.get(kind);
            task.is_some_and(|task| task.is_grantable(ran))
        };
        let kinds = [TaskKind::Fetch, TaskKind::Ingest, TaskKind::Deliver];
        for kind in kinds.into_iter().filter(is_open) {
            open.entry(&job.workspace)
                .or_default()
                .push_back((job, kind));
        }
    }
    open
}

/// The workspace whose turn it is, and how many transfers it has.
fn next<'a>(open: &Open<'a>, busy: &BTreeMap<String, u32>, room: u32) -> Option<(&'a str, u32)> {
    open.iter()
        .filter_map(|(&workspace, jobs)| {
            let (oldest, _) = jobs.front()?;
            let load = busy.get(workspace).copied().unwrap_or(0);
            (load < room).then_some((load, oldest.id, workspace))
        })
        .min()
        .map(|(load, _, workspace)| (workspace, load))
}

/// Of the nodes with room the one that failed the task least, then one whose disk works, then the one with most room.
/// A task that a node's disk has failed waits for a node that it has not tried.
fn choose<'n>(
    state: &State,
    job: &Job,
    kind: TaskKind,
    nodes: &'n mut [FreeSlots],
) -> Option<&'n mut FreeSlots> {
    let failures = Failures::of(job, std::iter::once(kind), LogTime(0), RanTime(0));
    let setbacks = state.setbacks(job.id);
    let is_untried =
        |node: &FreeSlots| setbacks.is_none_or(|setbacks| !setbacks.is_faulty(kind, node.node));
    let has_untried = nodes
        .iter()
        .any(|node| node.can_transfer && is_untried(node));
    nodes
        .iter_mut()
        .filter(|node| node.transfers > 0 && (is_untried(node) || !has_untried))
        .min_by_key(|node| {
            (
                failures.count(kind, node.node),
                node.has_failed_download,
                Reverse(node.transfers),
            )
        })
}
