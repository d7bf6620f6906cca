//! The jobs that count against `limits.queued_per_workspace`. Slots bound the number of jobs that run, but not of those
//! that have started and now wait.

use cluster::State;
use cluster::state::Job;

use crate::context::Edge;

/// The workspace's renders and tasks that are queued, or wait for speech or an origin.
pub(super) fn backlog(edge: &Edge, state: &State, workspace: &str) -> usize {
    let started = state.queues.begun().filter_map(|id| state.jobs.get(&id));
    let waiting = started
        .filter(|job| job.workspace == workspace)
        .filter(|job| awaits_stage(job) || will_call_provider(edge, job) || state.is_paused(job));
    state.queued_of(workspace) + waiting.count()
}

/// Whether the job has an open stage that takes no slot.
pub(crate) fn awaits_provider(job: &Job) -> bool {
    job.open_calls().next().is_some()
}

/// Whether the job waits for a provider, or for a node with the voice or model that its plan needs.
pub(crate) fn awaits_stage(job: &Job) -> bool {
    let is_deferred =
        job.plan.is_none() && (job.seeks_capable_node() || job.open_stages().next().is_some());
    let is_idle = || job.auxiliary_tasks().all(|(_, task)| task.live.is_empty());
    awaits_provider(job) || (is_deferred && is_idle())
}

/// Whether the job's provider stage is still to come. `false` if its request is not cached on this server.
pub(crate) fn will_call_provider(edge: &Edge, job: &Job) -> bool {
    job.plan.is_none()
        && job.stages.iter().all(|own| own.stage.tasks == 0)
        && edge.details.provider_characters(job.id).unwrap_or(0) > 0
}
