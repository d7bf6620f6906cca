//! The demand for render slots, which autoscalers read as `framelane_slots_wanted`.

use std::collections::BTreeMap;

use cluster::model::{JobStatus, RanTime};
use cluster::state::Job;

use crate::batches::rows_awaiting_capacity;
use crate::context::Edge;

/// The renders and standalone tasks of one workspace.
#[derive(Debug, Default)]
struct Backlog {
    started: usize,
    /// Jobs and batch rows that could start, but for the concurrency limit.
    startable: usize,
    /// Whether a batch row runs or could start. Otherwise the rows behind it wait for uploads, not for slots.
    has_runnable_row: bool,
}

/// The slots that the cluster's work could use now.
pub(crate) async fn slots_wanted(edge: &Edge) -> usize {
    let slots = of_jobs(edge);
    // Previews need a node, but none of its slots.
    if slots == 0 && edge.config().scale_to_zero {
        return usize::from(edge.parts.previewer.wants_node().await);
    }
    slots
}

fn of_jobs(edge: &Edge) -> usize {
    let state = edge.state();
    let ran = edge.parts.clock.ran().max(state.ran);
    let mut slots = 0;
    let mut has_paused = false;
    let mut backlogs = BTreeMap::<&str, Backlog>::new();
    let active = state.active.keys().filter_map(|id| state.jobs.get(id));
    for job in active.filter(|job| job.waits_on.is_empty()) {
        if state.is_paused(job) {
            has_paused = true;
            continue;
        }
        if job.is_transfer() {
            slots += 1;
            continue;
        }
        let backlog = backlogs.entry(&job.workspace).or_default();
        let origin = state.library.origins.get(&job.id);
        backlog.has_runnable_row |= origin.is_some_and(|origin| origin.batch.is_some());
        if job.status == JobStatus::Queued {
            backlog.startable += 1;
        } else {
            backlog.started += 1;
            slots += of_started(job, ran);
        }
    }
    for batch in state.library.unfinished() {
        if let Some(backlog) = backlogs.get_mut(batch.new.workspace.as_str())
            && backlog.has_runnable_row
        {
            backlog.startable += rows_awaiting_capacity(edge, &state, batch);
        }
    }
    let limit = match edge.config().limits.concurrent_per_workspace {
        0 => usize::MAX,
        limit => limit as usize,
    };
    for backlog in backlogs.values() {
        slots += backlog.startable.min(limit.saturating_sub(backlog.started));
    }
    // More nodes do not end a wait for an origin, but one must retry.
    slots.max(has_paused.into())
}

/// A job's running and runnable tasks; at least one, so that it keeps a node during a download or a retry delay.
fn of_started(job: &Job, ran: RanTime) -> usize {
    job.tasks
        .iter()
        .filter(|(kind, _)| !kind.is_transfer())
        .filter(|(_, task)| !task.live.is_empty() || task.is_grantable(ran))
        .count()
        .max(1)
}
