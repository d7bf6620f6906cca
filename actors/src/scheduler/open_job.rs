//! The open tasks of one job, and which free slots suit them. Pure.
//!
//! Within a job: join, audio and auxiliary tasks (short, and the join needs them), then segments in runs. Which node:
//! one that [`Failures`] admit and that has its fonts, then the one that has most of its sources, then the one with
//! most free slots, then the one whose turn it is.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet, VecDeque};

use cluster::State;
use cluster::command::Grant;
use cluster::model::{Fingerprint, NodeId, RanTime, TaskKind};
use cluster::state::Job;

use super::capacity::FreeSlots;
use super::failures::Failures;
use super::isolation::Pace;
use super::load::Loads;
use super::locality::Locality;
use super::seen_jobs::SeenTasks;

/// Longest run, in segments. Each is an attempt in the state, in the leader's memory and in
/// answers to polls; beyond this, positioned decoders save nothing any more.
pub(super) const LONGEST_RUN: usize = 64;

/// A job's open tasks, and what it got in this round.
pub(super) struct OpenJob<'a> {
    pub(super) job: &'a Job,
    /// Prepare, join, audio or an auxiliary task: one task, one slot.
    single: VecDeque<TaskKind>,
    segments: VecDeque<u32>,
    failures: Failures,
    fingerprint: Option<Fingerprint>,
    /// Slots that got this job's audio or auxiliary tasks just now: they come back soon and count as free
    /// when the segments are split.
    single_slots: u32,
}

impl<'a> OpenJob<'a> {
    /// `tasks` are those of `job`, looked at.
    pub(super) fn new(state: &State, job: &'a Job, tasks: &SeenTasks, ran: RanTime) -> Self {
        let (mut single, mut segments) = (VecDeque::new(), VecDeque::new());
        let pace = Pace::of(state, job, tasks);
        let alone: BTreeSet<TaskKind> = tasks
            .failed()
            .filter(|kind| job.tasks.get(kind).is_some_and(|task| task.runs_alone()))
            .collect();
        let open = tasks
            .grantable(ran)
            .filter(|kind| !kind.is_transfer() && pace.admits(*kind) && !alone.contains(kind));
        for kind in open.take(if pace == Pace::Full { usize::MAX } else { 1 }) {
            match kind {
                TaskKind::Segment(index) => segments.push_back(index),
                _ => single.push_back(kind),
            }
        }
        Self {
            job,
            single,
            segments,
            failures: Failures::of(job, tasks.failed(), state.now, ran),
            fingerprint: job.fingerprint,
            single_slots: 0,
        }
    }

    pub(super) fn is_empty(&self) -> bool {
        self.single.is_empty() && self.segments.is_empty()
    }

    /// Slots that its open tasks could use at once.
    pub(super) fn slots(&self) -> u32 {
        u32::try_from(self.single.len() + self.segments.len()).unwrap_or(u32::MAX)
    }

    /// Drops tasks that wait for others of the same workspace rather than for a slot.
    pub(super) fn keep_admitted(&mut self, loads: &Loads<'_>) {
        self.single.retain(|kind| loads.admits(self.job, *kind));
    }

    /// The next run of this job, of at most `longest` segments, and the slot it takes; `None` if
    /// there is none that `loads` admits and a free slot suits.
    pub(super) fn take_run(
        &mut self,
        slots: &mut [FreeSlots],
        longest: usize,
        loads: &Loads<'_>,
        locality: &Locality<'_>,
    ) -> Option<Grant> {
        let is_admitted = |kind: &TaskKind| loads.admits(self.job, *kind);
        if let Some(kind) = self.single.front().copied().filter(is_admitted)
            && let Some(node) = self.choose(kind, self.fingerprint, slots, locality)
        {
            slots[node].free -= 1;
            self.single.pop_front();
            self.single_slots += 1;
            return Some(slots[node].grant(self.job, vec![kind], false));
        }
        if self.segments.is_empty() {
            return None;
        }
        let fingerprint = self.fingerprint.or_else(|| self.best_fingerprint(slots))?;
        let (at, node) = self.next_segment(fingerprint, slots, locality)?;
        let job = self.job;
        let fits = |node: &FreeSlots| {
            node.fingerprint == fingerprint && locality.meets_pin(job, node.node)
        };
        let sharing: u32 = slots
            .iter()
            .filter(|node| fits(node))
            .map(|node| node.free)
            .sum::<u32>()
            + self.single_slots;
        let share = self
            .segments
            .len()
            .div_ceil(usize::try_from(sharing.max(1)).unwrap_or(1))
            .min(longest);
        slots[node].free -= 1;
        self.fingerprint = Some(fingerprint);
        let mut tasks = Vec::new();
        let mut next = self.segments.get(at).copied();
        while let Some(segment) = next.filter(|_| tasks.len() < share) {
            self.segments.remove(at);
            tasks.push(TaskKind::Segment(segment));
            next = self.segments.get(at).copied().filter(|&following| {
                let kind = TaskKind::Segment(following);
                let id = slots[node].node;
                following == segment + 1 && self.failures.admit(kind, id, fits, slots)
            });
        }
        Some(slots[node].grant(self.job, tasks, false))
    }

    /// The first open segment that some free slot may take, and the slot's node, as positions.
    fn next_segment(
        &self,
        fingerprint: Fingerprint,
        slots: &[FreeSlots],
        locality: &Locality<'_>,
    ) -> Option<(usize, usize)> {
        let mut is_any_new = false;
        self.segments.iter().enumerate().find_map(|(at, &segment)| {
            let kind = TaskKind::Segment(segment);
            // Those that never failed all have the same choice.
            let is_new = !self.failures.has_any(kind);
            if is_new && std::mem::replace(&mut is_any_new, true) {
                return None;
            }
            let node = self.choose(kind, Some(fingerprint), slots, locality)?;
            Some((at, node))
        })
    }

    /// The best node with a free slot for this task, as a position in `slots`.
    fn choose(
        &self,
        kind: TaskKind,
        fingerprint: Option<Fingerprint>,
        slots: &[FreeSlots],
        locality: &Locality<'_>,
    ) -> Option<usize> {
        let suits = locality.suits(self.job, kind, fingerprint, &self.failures, slots);
        slots
            .iter()
            .enumerate()
            .filter(|(_, node)| node.free > 0 && !locality.is_backlogged(self.job, node.node))
            .filter(|(_, node)| suits(node) && self.failures.admit(kind, node.node, &suits, slots))
            .min_by_key(|(_, node)| {
                (
                    self.failures.count(kind, node.node),
                    self.failures.is_avoided(node.node),
                    Reverse(locality.pool(node)),
                    locality.missing_bytes(self.job, node.node),
                    !is_home(self.job, node.node),
                    Reverse(node.free),
                )
            })
            .map(|(index, _)| index)
    }

    /// The fingerprint with most free slots; at a tie the preparing node's.
    fn best_fingerprint(&self, slots: &[FreeSlots]) -> Option<Fingerprint> {
        let mut free: BTreeMap<Fingerprint, (u32, bool)> = BTreeMap::new();
        for node in slots {
            let entry = free.entry(node.fingerprint).or_default();
            entry.0 += node.free;
            entry.1 |= is_home(self.job, node.node);
        }
        free.into_iter()
            .filter(|(_, (count, _))| *count > 0)
            .max_by_key(|&(fingerprint, (count, is_home))| (count, is_home, Reverse(fingerprint)))
            .map(|(fingerprint, _)| fingerprint)
    }
}

/// Whether `node` prepared the job or, before that, fetched its sources. Other nodes have to read
/// them from the store first.
fn is_home(job: &Job, node: NodeId) -> bool {
    match &job.plan {
        Some(plan) => plan.prepared_by == node,
        None => job.fetched_by().is_some_and(|fetch| fetch.node == node),
    }
}
