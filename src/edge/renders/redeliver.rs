//! Delivers a completed render to its destination again, without rendering it.

use std::sync::Arc;

use cluster::command::{Command, Outcome, Rejection};
use cluster::model::JobId;
use cluster::state::Job;

use super::submit_again;
use crate::context::Edge;
use crate::error::{ApiError, Code};

impl Edge {
    /// Whether a retry can reuse the render's output. It cannot if the output is gone, or if its delivery has failed and
    /// the operator has since withdrawn that bucket or changed its prefix.
    pub(crate) async fn can_reuse(self, id: JobId) -> Result<bool, ApiError> {
        let Some(job) = self.clone().render_with_output(id).await? else {
            return Ok(false);
        };
        if job.delivery_error().is_none() {
            return Ok(true);
        }
        let request = self.accepted_request(&job).await?;
        let destination = request
            .as_ref()
            .and_then(|request| request.composition.destination.as_ref());
        Ok(destination.is_some_and(|(bucket, key)| self.may_write(&job.workspace, bucket, key)))
    }
}

/// Restarts the failed delivery of `job`, and returns that render. If its output cannot be reused, returns a new one.
pub(crate) async fn redeliver(edge: &Edge, job: &Job) -> Result<Arc<Job>, ApiError> {
    if !edge.clone().can_reuse(job.id).await? {
        return submit_again(edge, job).await;
    }
    let command = Command::Redeliver {
        job: job.id,
        workspace: job.workspace.clone(),
    };
    match edge.propose(command).await? {
        Outcome::Accepted => {
            edge.caught_up(job.id, |now| now.sequence > job.sequence)
                .await
        }
        Outcome::Rejected(Rejection::UnknownJob) => Err(ApiError::not_found("job")),
        Outcome::Rejected(Rejection::NothingToRedeliver) => Err(ApiError::new(
            Code::InvalidState,
            "Cannot retry the delivery: another request has just retried it, or purged the render.",
        )),
        other => Err(ApiError::unexpected("retry a delivery", other)),
    }
}
