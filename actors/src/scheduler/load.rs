//! What the renders of each workspace have under way, and how much of that there may be. Pure.

use std::collections::BTreeMap;

use cluster::State;
use cluster::model::{JobStatus, TaskKind};
use cluster::state::Job;

use super::capacity::Capacity;

/// Of all slots, the part that one workspace may take for reading the sources of renders and mixing
/// their sound. Both are done in one piece, which cannot be given back when another workspace waits.
const UNDIVIDED_PART: u32 = 2;

/// The renders of one workspace that have begun, counted.
#[derive(Debug, Clone, Copy, Default)]
struct Load {
    renders: u32,
    /// Those whose remote sources are here or on their way, and that are not prepared.
    unprepared: u32,
    /// Slots that read a render's sources to prepare it, or mix its sound.
    undivided: u32,
}

/// What each workspace may begin beside what it has begun.
#[derive(Debug)]
pub(super) struct Loads<'a> {
    state: &'a State,
    by_workspace: BTreeMap<&'a str, Load>,
    /// Renders of one workspace that go on at once; 0: as many as there are slots for.
    renders: u32,
    /// Renders of one workspace whose sources are fetched before they are prepared: one for each
    /// slot that could prepare it now, and one for each transfer that could bring the next. More
    /// would be prepared no sooner, and a render that has begun does not count as queued.
    unprepared: u32,
    undivided: u32,
}

impl<'a> Loads<'a> {
    pub(super) fn new(state: &'a State, capacity: Capacity, concurrent_per_workspace: u32) -> Self {
        let mut by_workspace: BTreeMap<&str, Load> = BTreeMap::new();
        let begun = state.queues.begun().filter_map(|id| state.jobs.get(&id));
        for job in begun.filter(|job| !state.is_paused(job)) {
            let load = by_workspace.entry(&job.workspace).or_default();
            load.renders += 1;
            let is_fetched = job.plan.is_none() && job.tasks.contains_key(&TaskKind::Fetch);
            // One that waits for a provider or a model must not hold up those that need none.
            let is_waiting = job.open_calls().next().is_some() || job.seeks_capable_node();
            load.unprepared += u32::from(is_fetched && !is_waiting);
            let undivided = [TaskKind::Prepare, TaskKind::Audio]
                .into_iter()
                .chain(job.stages.iter().filter_map(|stage| stage.kinds().next()));
            for kind in undivided.filter(|kind| is_undivided(job, *kind)) {
                let live = job.tasks.get(&kind).map_or(0, |task| task.live.len());
                load.undivided += u32::try_from(live).unwrap_or(u32::MAX);
            }
        }
        Self {
            state,
            by_workspace,
            renders: concurrent_per_workspace,
            unprepared: capacity.slots.saturating_add(capacity.transfers),
            undivided: (capacity.slots / UNDIVIDED_PART).max(1),
        }
    }

    /// Whether the job's workspace leaves room for this task of it.
    pub(super) fn admits(&self, job: &Job, kind: TaskKind) -> bool {
        let load = self.by_workspace.get(job.workspace.as_str());
        let load = load.copied().unwrap_or_default();
        if is_undivided(job, kind) && load.undivided >= self.undivided {
            return false;
        }
        let is_one_more = self.renders == 0 || load.renders < self.renders;
        let is_used_soon = kind != TaskKind::Fetch || load.unprepared < self.unprepared;
        !self.is_new(job) || (is_one_more && is_used_soon)
    }

    /// This task of the job begins.
    pub(super) fn add(&mut self, job: &'a Job, kind: TaskKind) {
        let is_new = self.is_new(job);
        let load = self.by_workspace.entry(&job.workspace).or_default();
        load.undivided += u32::from(is_undivided(job, kind));
        if is_new {
            load.renders += 1;
            load.unprepared += u32::from(kind == TaskKind::Fetch);
        }
    }

    /// Whether the job is a render that has not begun, or has given up its place to wait for an origin.
    fn is_new(&self, job: &Job) -> bool {
        !job.is_transfer() && (job.status == JobStatus::Queued || self.state.is_paused(job))
    }
}

/// Whether this task of the job may hold its slot for long. To prepare a render without sources
/// takes milliseconds: one after the other, such renders would leave slots idle.
fn is_undivided(job: &Job, kind: TaskKind) -> bool {
    let has_sources = job.tasks.contains_key(&TaskKind::Fetch) || !job.assets.is_empty();
    let is_whole_stage = job.parent_of(kind) == Some(TaskKind::Audio)
        && job
            .stage_of(kind)
            .is_some_and(|stage| stage.tasks == 1 && stage.takes_slot);
    is_whole_stage || kind == TaskKind::Audio || (kind == TaskKind::Prepare && has_sources)
}
