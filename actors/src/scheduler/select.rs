//! Which open tasks go to which free slots. Pure.
//!
//! Order: the workspace with fewest busy slots, then the one that has waited longest for a
//! slot, then priority, then age. [`OpenJob`] chooses the tasks of a run and its node.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use cluster::State;
use cluster::command::Grant;
use cluster::model::{JobId, NodeId, RanTime, TaskRef};

use super::capacity::{Capacity, FreeSlots};
use super::fair::Waiting;
use super::load::Loads;
use super::locality::Locality;
use super::open_job::{LONGEST_RUN, OpenJob};
use super::seen_jobs::SeenJobs;
use super::transfers;
use crate::served::Served;

/// How slots are shared.
pub(super) struct Shares<'a> {
    /// Slots each workspace keeps busy.
    pub(super) busy: BTreeMap<String, u32>,
    /// Transfers of each workspace that go on.
    pub(super) transferring: BTreeMap<String, u32>,
    pub(super) capacity: Capacity,
    pub(super) served: &'a mut Served,
    /// The same nodes with their free overflow slots.
    pub(super) overflow: &'a dyn Fn(&[FreeSlots]) -> Vec<FreeSlots>,
    /// Renders of one workspace that go on at once; 0: as many as there are slots for.
    pub(super) concurrent_per_workspace: u32,
}

/// Result of a selection.
#[derive(Debug, Default)]
pub(super) struct Selection {
    pub(super) grants: Vec<Grant>,
    /// The grants that are for overflow slots.
    pub(super) overflow: Vec<(NodeId, TaskRef)>,
    /// Work that found no slot, by workspace, in order of service.
    pub(super) waiting: Vec<Waiting>,
}

/// The open renders of one workspace, in order of service: priority, then age.
#[derive(Default)]
struct Queue<'a> {
    jobs: Vec<OpenJob<'a>>,
    /// Those before it have got all they can in this round, in which slots only become fewer.
    next: usize,
}

/// Where a workspace stands among those that wait: busy slots, its last turn, and priority and
/// id of its job that is next.
type Place<'a> = (u32, u64, Reverse<i8>, JobId, &'a str);

/// Fills free slots with runs; what remains in `slots` is idle.
pub(super) fn select(
    state: &State,
    seen: &SeenJobs,
    ran: RanTime,
    slots: &mut [FreeSlots],
    locality: &Locality<'_>,
    shares: Shares<'_>,
) -> Selection {
    let Shares {
        mut busy,
        transferring,
        capacity,
        served,
        overflow,
        concurrent_per_workspace,
    } = shares;
    let mut loads = Loads::new(state, capacity, concurrent_per_workspace);
    let mut grants = transfers::select(state, ran, slots, transferring, &mut loads);
    let mut room: u32 = slots.iter().map(|node| node.free).sum();
    let mut queues = open_jobs(
        state,
        seen,
        ran,
        usize::try_from(room).unwrap_or(usize::MAX),
    );
    served.retain(|workspace| queues.contains_key(workspace));
    let first = queues.values().filter_map(|queue| queue.jobs.first());
    let mut order: BTreeSet<Place<'_>> = first.map(|open| place(open, &busy, served)).collect();
    while room > 0
        && let Some((.., workspace)) = order.pop_first()
        && let Some(queue) = queues.get_mut(workspace)
        && let Some(open) = queue.jobs.get_mut(queue.next)
    {
        let run = open.take_run(slots, LONGEST_RUN, &loads, locality);
        queue.next += usize::from(run.is_none() || open.is_empty());
        if let Some(run) = run {
            room -= 1;
            *busy.entry(workspace.to_owned()).or_default() += 1;
            served.note(workspace);
            if let Some(&kind) = run.tasks.first() {
                loads.add(open.job, kind);
            }
            grants.push(run);
        }
        let next = queue.jobs.get(queue.next);
        order.extend(next.map(|open| place(open, &busy, served)));
    }
    let mut starved: Vec<_> = queues
        .iter_mut()
        .filter(|(workspace, _)| !busy.contains_key(**workspace))
        .collect();
    starved.sort_by_key(|(workspace, _)| served.rank(workspace));
    let mut spare = if starved.is_empty() {
        Vec::new()
    } else {
        overflow(slots)
    };
    let mut overflow = Vec::new();
    for (workspace, queue) in starved {
        if spare.iter().all(|node| node.free == 0) {
            break;
        }
        let taken = queue
            .jobs
            .iter_mut()
            .find_map(|open| Some((open.job, open.take_run(&mut spare, 1, &loads, locality)?)));
        if let Some((job, run)) = taken
            && let [kind] = run.tasks[..]
        {
            busy.insert((*workspace).to_owned(), 1);
            served.note(workspace);
            loads.add(job, kind);
            overflow.push((run.node, TaskRef { job: job.id, kind }));
            grants.push(run);
        }
    }
    let mut waiting: Vec<(Place<'_>, Waiting)> = queues
        .into_values()
        .filter_map(|queue| {
            let left = left(queue, &loads);
            let first = left.first()?;
            let need = Waiting {
                workspace: first.job.workspace.clone(),
                priority: first.job.priority,
                slots: left.iter().map(OpenJob::slots).fold(0, u32::saturating_add),
            };
            Some((place(first, &busy, served), need))
        })
        .collect();
    waiting.sort_unstable_by_key(|(place, _)| *place);
    Selection {
        grants,
        overflow,
        waiting: waiting.into_iter().map(|(_, need)| need).collect(),
    }
}

/// Renders with something to be granted, by workspace: those that have begun, and of each
/// workspace's others as many as could begin in this round, and one more that shows that it
/// waits.
fn open_jobs<'a>(
    state: &'a State,
    seen: &SeenJobs,
    ran: RanTime,
    room: usize,
) -> BTreeMap<&'a str, Queue<'a>> {
    let find = |id| state.jobs.get(&id);
    let begun = state.queues.begun().filter_map(find);
    let others = state.queues.ready(room.saturating_add(1)).filter_map(find);
    let mut queues: BTreeMap<&str, Queue<'_>> = BTreeMap::new();
    for job in begun.chain(others) {
        let open = OpenJob::new(state, job, &seen.tasks(job), ran);
        if !open.is_empty() {
            queues.entry(&job.workspace).or_default().jobs.push(open);
        }
    }
    for queue in queues.values_mut() {
        let order = |open: &OpenJob<'_>| (Reverse(open.job.priority), open.job.id);
        queue.jobs.sort_unstable_by_key(order);
    }
    queues
}

fn place<'a>(open: &OpenJob<'a>, busy: &BTreeMap<String, u32>, served: &Served) -> Place<'a> {
    let job = open.job;
    let load = busy.get(&job.workspace).copied().unwrap_or(0);
    let rank = served.rank(&job.workspace);
    (load, rank, Reverse(job.priority), job.id, &job.workspace)
}

/// The renders of a workspace that wait for a slot.
fn left<'a>(queue: Queue<'a>, loads: &Loads<'_>) -> Vec<OpenJob<'a>> {
    let mut jobs = queue.jobs;
    for open in &mut jobs {
        open.keep_admitted(loads);
    }
    jobs.retain(|open| !open.is_empty());
    jobs
}
