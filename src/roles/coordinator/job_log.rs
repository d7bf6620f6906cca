//! Log lines and metrics of renders and attempts. Only the leader emits them, so each event counts once in a cluster.

use std::time::Duration;

use cluster::Coordinator;
use cluster::model::{Attempt, TaskRef};
use cluster::state::{AttemptEnd, Job, JobEvent};

use crate::telemetry::metrics::operations as metrics;

/// Reports the events that are applied from this call on.
pub(crate) fn report_jobs(coordinator: Coordinator) -> impl Future<Output = ()> {
    let mut applied = coordinator.applied();
    let mut reported = coordinator.state().applied;
    async move {
        while applied.changed().await.is_ok() {
            let state = coordinator.state();
            if coordinator.leads() {
                state.events_after(reported).for_each(report);
            }
            reported = state.applied;
        }
    }
}

fn report(event: &JobEvent) {
    match event {
        JobEvent::Accepted { job, workspace } => tracing::info!(%job, workspace, "render accepted"),
        JobEvent::AttemptEnded {
            task,
            label,
            attempt,
            end,
        } => attempt_ended(*task, label.as_str(), attempt, end),
        JobEvent::Finished(job) => render_finished(job),
    }
}

fn attempt_ended(task: TaskRef, kind: &str, attempt: &Attempt, end: &AttemptEnd) {
    let (outcome, failure) = match end {
        AttemptEnd::Done(millis) => {
            metrics::task_duration(kind, Duration::from_millis(*millis));
            ("done", None)
        }
        AttemptEnd::Cached => ("cached", None),
        AttemptEnd::Failed(failure) => ("failed", Some((&*failure.code, &*failure.message))),
        AttemptEnd::LeaseExpired => {
            metrics::lease_expired();
            (
                "lost",
                Some(("lease_expired", "the node stopped sending heartbeats")),
            )
        }
        AttemptEnd::NodeRestarted => ("lost", Some(("node_restarted", "the node was restarted"))),
    };
    metrics::attempt_ended(kind, outcome);
    if let Some((code, cause)) = failure {
        let (node, attempt) = (attempt.node.0, attempt.number);
        tracing::warn!(job = %task.job, task = ?task.kind, kind, attempt, node, code, cause, "attempt failed");
    }
}

fn render_finished(render: &Job) {
    let (job, workspace, status) = (render.id, &render.workspace, render.status.name());
    let end = render.finished_at.unwrap_or(render.submitted_at);
    let queued_ms = render
        .started_at
        .unwrap_or(end)
        .millis_since(render.submitted_at);
    let duration_ms = render.started_at.map(|start| end.millis_since(start));
    let code = render.error.as_ref().map(|error| &*error.code);
    metrics::render_finished(
        status,
        code,
        Duration::from_millis(queued_ms),
        duration_ms.map(Duration::from_millis),
    );
    if let Some(cause) = render.error.as_ref().map(|error| &error.message) {
        tracing::warn!(%job, workspace, status, queued_ms, duration_ms, code, cause, "render finished");
    } else {
        let frames = render.video_frames_done();
        tracing::info!(%job, workspace, status, queued_ms, duration_ms, frames, "render finished");
    }
}
