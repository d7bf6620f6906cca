//! What slots do that no open task suits: they take the tail halves of the longest runs, or one doubles
//! an attempt that straggles. Pure.

use std::collections::{BTreeMap, BTreeSet};
use std::time::{Duration, Instant};

use cluster::State;
use cluster::command::{Command, Grant, Release, ReleaseCause, Round, Stamped};
use cluster::model::{
    AttemptOutcome, FrameRange, LogIndex, LogTime, NodeId, RunNumber, TaskKind, TaskRef,
};
use cluster::state::{Job, Task};

use super::capacity::FreeSlots;
use super::facts::{Lease, LeaseFacts};
use super::failures::Failures;
use super::locality::Backlogged;
use super::seen_jobs::SeenJobs;
use crate::inventory::Inventories;
use crate::ports::Times;

/// A segment is not copied before it has taken this long: by the time a copy began, it would be over.
const WORTH_A_COPY: Duration = Duration::from_secs(1);

/// A part of a round that moves or doubles work.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct Moved {
    pub(super) releases: Vec<Release>,
    pub(super) grant: Grant,
}

/// Applied state as it will be once `round` is applied, so that the grants its reports
/// enable ride in the same commit. Only a forecast: `apply` decides on each grant.
pub(super) fn ahead(state: &State, times: Times, round: &Round) -> State {
    let mut ahead = state.clone();
    if *round != Round::default() {
        ahead.apply(
            LogIndex(state.applied.0 + 1),
            Stamped {
                at: times.now,
                ran: Some(times.ran),
                command: Command::Round(round.clone()),
            },
        );
    }
    ahead
}

/// One run, derived from its leases: those not begun, in order, behind the one being rendered.
pub(super) struct LeasedRun<'a> {
    pub(super) number: RunNumber,
    pub(super) job: &'a Job,
    /// Not begun, in order; empty in the last segment of a run, and for other tasks.
    pub(super) waiting: Vec<Lease>,
    current_units: u64,
    current_frames: u64,
}

/// Gives idle slots the tail halves of the longest runs that they may render, one of each run. `state` has the
/// leases that have `ended` no more.
pub(super) fn steal(
    state: &State,
    seen: &SeenJobs,
    slots: &mut [FreeSlots],
    leases: &BTreeMap<Lease, LeaseFacts>,
    ended: &BTreeSet<Lease>,
    backlogged: &Backlogged,
    inventories: &Inventories,
) -> Vec<Moved> {
    let mut runs = runs_of(state, leases, ended);
    runs.retain(|run| !run.waiting.is_empty() && !is_on_probation(state, run.job));
    runs.sort_by_key(|run| std::cmp::Reverse((run.waiting.len(), run.job.priority)));
    let mut failures = BTreeMap::new();
    let mut moved = Vec::new();
    for run in runs {
        if slots.iter().all(|node| node.free == 0) {
            break;
        }
        // The last one that waits is only worth moving while its slot will be busy for a
        // while yet; otherwise it would be begun before the order to stop arrives.
        if run.waiting.len() == 1 && run.current_units * 2 >= run.current_frames {
            continue;
        }
        let kept = run.waiting.len() / 2;
        let tail = &run.waiting[kept..];
        let of_job = failures.entry(run.job.id);
        let of_job = of_job.or_insert_with(|| failures_of(run.job, seen, state));
        let idle = find_idle(run.job, of_job, tail, slots, inventories, |node| {
            !backlogged.contains(&(node, run.job.id))
        });
        let Some(idle) = idle.and_then(|idle| slots.get_mut(idle)) else {
            continue;
        };
        idle.free -= 1;
        let releases = tail.iter().map(|&(task, epoch)| Release {
            task,
            epoch,
            cause: ReleaseCause::HandedBack,
        });
        let tasks = tail.iter().map(|(task, _)| task.kind).collect();
        moved.push(Moved {
            releases: releases.collect(),
            grant: idle.grant(run.job, tasks, false),
        });
    }
    moved
}

fn is_on_probation(state: &State, job: &Job) -> bool {
    let setbacks = state.setbacks(job.id);
    setbacks.is_some_and(|setbacks| setbacks.probation_from().is_some())
}

fn failures_of(job: &Job, seen: &SeenJobs, state: &State) -> Failures {
    Failures::of(job, seen.tasks(job).failed(), state.now, state.ran)
}

/// The first of the `meant` nodes that has an idle slot and may have these tasks, as a position in
/// `slots`.
fn find_idle(
    job: &Job,
    failures: &Failures,
    tasks: &[Lease],
    slots: &[FreeSlots],
    inventories: &Inventories,
    meant: impl Fn(NodeId) -> bool,
) -> Option<usize> {
    let fits =
        |node: &FreeSlots| node.fits(job.fingerprint) && inventories.meets_pin(node.node, job);
    let is_idle = |node: &FreeSlots| node.free > 0 && fits(node) && meant(node.node);
    let may_have = |node: &FreeSlots| {
        let mut kinds = tasks.iter().map(|(task, _)| task.kind);
        kinds.all(|kind| failures.admit(kind, node.node, fits, slots))
    };
    slots
        .iter()
        .position(|node| is_idle(node) && may_have(node))
}

/// The runs that nodes have listed, without what has `ended` since.
pub(super) fn runs_of<'a>(
    state: &'a State,
    leases: &BTreeMap<Lease, LeaseFacts>,
    ended: &BTreeSet<Lease>,
) -> Vec<LeasedRun<'a>> {
    // Leases are in order of task, so those of a run are in order of frames.
    let listed: Vec<(&Lease, &LeaseFacts)> = leases
        .iter()
        .filter(|(lease, facts)| facts.is_listed && !lease.0.kind.is_transfer())
        .collect();
    let mut by_run: BTreeMap<RunNumber, Vec<(&Lease, &LeaseFacts)>> = BTreeMap::new();
    for adjacent in listed.chunk_by(|(_, one), (_, next)| one.run == next.run) {
        let run = adjacent[0].1.run;
        by_run.entry(run).or_default().extend(adjacent);
    }
    for lease in ended {
        let run = leases.get(lease).map(|facts| facts.run);
        if let Some(members) = run.and_then(|run| by_run.get_mut(&run)) {
            members.retain(|(member, _)| *member != lease);
        }
    }
    by_run
        .into_iter()
        .filter_map(|(number, members)| {
            // The last begun one is current; before the first sign of life, the first.
            let current = members
                .iter()
                .rposition(|(_, facts)| facts.units > 0)
                .unwrap_or(0);
            let (lease, facts) = members.get(current)?;
            let job = state.jobs.get(&lease.0.job)?;
            let waiting: Vec<Lease> = members[current + 1..]
                .iter()
                .map(|(lease, _)| **lease)
                .collect();
            (!job.status.is_terminal()).then(|| LeasedRun {
                number,
                job,
                waiting,
                current_units: facts.units,
                current_frames: frames_of(job, lease.0),
            })
        })
        .collect()
}

fn frames_of(job: &Job, task: TaskRef) -> u64 {
    match task.kind {
        TaskKind::Segment(segment) => job.segment_frames(segment).map_or(0, FrameRange::count),
        _ => 0,
    }
}

/// Starts a second attempt beside one that takes over twice the median, on another node,
/// when three quarters of its job's segments are done. A segment's time counts from when work on it
/// began: those of a run are granted together. `total`: slots of the nodes that take work, free or not.
pub(super) fn copy_straggler(
    state: &State,
    seen: &SeenJobs,
    slots: &[FreeSlots],
    total: u32,
    leases: &BTreeMap<Lease, LeaseFacts>,
    inventories: &Inventories,
    now: Instant,
) -> Option<Moved> {
    // Leases are in order of task, and a task has two at most.
    let tasks = || leases.keys().map(|(task, _)| task);
    let pairs = tasks().zip(tasks().skip(1));
    let extras = pairs.filter(|(task, next)| task == next).count();
    // At most one slot in twenty, but one in a small cluster.
    if extras >= usize::try_from(total / 20).unwrap_or(usize::MAX).max(1) {
        return None;
    }
    let mut medians = BTreeMap::new();
    leases.iter().find_map(|(&lease, facts)| {
        let took = now.saturating_duration_since(facts.began?);
        let (task, _) = lease;
        if took < WORTH_A_COPY || !matches!(task.kind, TaskKind::Segment(_)) {
            return None;
        }
        let job = state.jobs.get(&task.job)?;
        let applied = job.tasks.get(&task.kind)?;
        if applied.live.len() != 1 || applied.runs_alone() || is_on_probation(state, job) {
            return None;
        }
        // It looks at every segment of the job.
        let median = *medians.entry(job.id).or_insert_with(|| median_millis(job));
        if took.as_millis() <= u128::from(median?) * 2 {
            return None;
        }
        let failures = failures_of(job, seen, state);
        let idle = find_idle(job, &failures, &[lease], slots, inventories, |node| {
            node != facts.node
        })?;
        Some(Moved {
            releases: Vec::new(),
            grant: slots.get(idle)?.grant(job, vec![task.kind], true),
        })
    })
}

/// The median duration of a job's rendered segments, once three quarters are done.
fn median_millis(job: &Job) -> Option<u64> {
    let (mut all, mut done, mut rendered) = (0usize, 0usize, Vec::new());
    // Of the segment before.
    let mut before: Option<(RunNumber, LogTime)> = None;
    for (_, task) in job.segments() {
        all += 1;
        let ended = ended(task);
        if let Some((run, granted, end)) = ended {
            done += 1;
            let began = before
                .filter(|(of_before, _)| *of_before == run)
                .map_or(granted, |(_, end)| end.max(granted));
            if task.mark().is_some_and(|mark| !mark.from_cache) {
                rendered.push(end.millis_since(began));
            }
        }
        before = ended.map(|(run, _, end)| (run, end));
    }
    if all == 0 || done * 4 < all * 3 {
        return None;
    }
    rendered.sort_unstable();
    rendered.get(rendered.len() / 2).copied()
}

/// Of a segment that is done, the run that made it, when that was granted, and when it was done.
fn ended(task: &Task) -> Option<(RunNumber, LogTime, LogTime)> {
    let mut history = task.history.iter().rev().filter(|_| task.is_done());
    let (attempt, end, _) = history.find(|(.., outcome)| *outcome == AttemptOutcome::Done)?;
    Some((attempt.run, attempt.granted_at, *end))
}
