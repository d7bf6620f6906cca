//! A render as it was at a status that it has left since.

use cluster::model::JobStatus;

use crate::body::RenderBody;
use crate::status::FIRST_STAGE;

/// Takes back what came after `status`, one that is not final.
pub(crate) fn as_of(body: &mut RenderBody, status: JobStatus) {
    body.status = status.name();
    body.finished_at = None;
    body.completed_at = None;
    body.progress = 0.0;
    body.progress_percent = 0;
    body.progress_stage = (status == JobStatus::Processing).then_some(FIRST_STAGE);
    body.waiting_reason = None;
    body.eta_seconds = None;
    body.frames.done = 0;
    body.output = None;
    body.error = None;
    body.timing.render_ms = None;
    body.timing.join_ms = None;
    if status == JobStatus::Queued {
        body.started_at = None;
        body.timing.queued_ms = None;
    }
    body.updated_at = body.started_at.as_ref().unwrap_or(&body.created_at).clone();
}
