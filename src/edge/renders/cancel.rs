//! `DELETE /v1/renders/{id}`: ends a render that has no file yet.

use axum::Json;
use axum::extract::State;
use cluster::command::{Command, Outcome, Rejection};
use cluster::model::JobId;

use crate::body::RenderBody;
use crate::context::Edge;
use crate::error::{ApiError, Code};
use crate::extract::{RenderId, Workspace};
use crate::openapi::errors;
use crate::params::Params;

/// Cancel a render.
///
/// Returns 409 if the render completed or failed before the cancellation was committed.
#[utoipa::path(
    delete,
    path = "/v1/renders/{id}",
    tag = "renders",
    operation_id = "cancel_render",
    params(("id" = String, Path, description = "Render ID")),
    responses(
        (status = 200, body = RenderBody, description = "The render, now (or already) cancelled"),
        errors::BadQuery, errors::NotFound, errors::Finished, errors::WriteFailed,
    )
)]
pub(crate) async fn cancel(
    State(edge): State<Edge>,
    Workspace(workspace): Workspace,
    RenderId(id): RenderId,
    params: Params,
) -> Result<Json<RenderBody>, ApiError> {
    params.only(&[])?;
    edge.job(&workspace, id)?;
    end(&edge, workspace, id).await?;
    let job = edge.caught_up(id, |job| job.status.is_terminal()).await?;
    Ok(Json(edge.describe(&job).await?))
}

/// Commits the cancel.
///
/// # Errors
/// 409 when the job has ended otherwise, 404 when the workspace has no such job.
pub(crate) async fn end(edge: &Edge, workspace: String, id: JobId) -> Result<(), ApiError> {
    let command = Command::CancelJob { job: id, workspace };
    match edge.propose(command).await? {
        Outcome::Accepted => Ok(()),
        Outcome::Rejected(Rejection::UnknownJob) => Err(ApiError::not_found("render")),
        Outcome::Rejected(Rejection::JobEnded) => {
            let job = edge.caught_up(id, |job| job.status.is_terminal()).await?;
            let status = job.status.name();
            Err(ApiError::new(
                Code::InvalidState,
                format!(
                    "The {} is {status} and cannot be cancelled.",
                    crate::tasks::noun(&job)
                ),
            ))
        }
        other => {
            tracing::error!(job = %id, outcome = ?other, "unexpected outcome of a render cancellation");
            Err(ApiError::internal())
        }
    }
}
