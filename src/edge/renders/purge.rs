//! `POST /v1/renders/{id}/purge`: deletes the files of a finished render.

use axum::Json;
use axum::extract::State;
use cluster::command::{Command, Outcome, Rejection};

use crate::body::RenderBody;
use crate::context::Edge;
use crate::error::{ApiError, Code, ErrorBody};
use crate::extract::{RenderId, Workspace};
use crate::params::Params;
use crate::store;

/// Purge a finished render.
///
/// Deletes its output, thumbnail and working files, and the cached segments that it wrote or used.
/// The render record and its composition remain. Idempotent.
#[utoipa::path(
    post,
    path = "/v1/renders/{id}/purge",
    tag = "renders",
    operation_id = "purge_render",
    params(("id" = String, Path, description = "Render ID")),
    responses(
        (status = 200, body = RenderBody, description = "The render, now without output URLs"),
        (status = 400, body = ErrorBody, description = "`invalid_parameter`"),
        (status = 404, body = ErrorBody, description = "`not_found`"),
        (status = 409, body = ErrorBody, description = "`invalid_state`: the render or its delivery to `destination` is unfinished"),
        (status = 503, body = ErrorBody, description = "`no_leader`, `commit_unknown`, `draining`, `storage_full`, `not_ready`"),
    )
)]
pub(crate) async fn purge(
    State(edge): State<Edge>,
    Workspace(workspace): Workspace,
    RenderId(id): RenderId,
    params: Params,
) -> Result<Json<RenderBody>, ApiError> {
    params.only(&[])?;
    let status = edge.job(&workspace, id)?.status.name();
    let command = Command::PurgeRender {
        job: id,
        workspace: workspace.clone(),
    };
    match edge
        .propose_if_supported("purge the render", command)
        .await?
    {
        Outcome::Accepted => {}
        Outcome::Rejected(Rejection::UnknownJob) => return Err(ApiError::not_found("render")),
        Outcome::Rejected(Rejection::Unfinished) => {
            let message = format!(
                "Cannot purge the render: it is {status}. Cancel it or wait for it to finish."
            );
            return Err(ApiError::new(Code::InvalidState, message));
        }
        Outcome::Rejected(Rejection::DestinationPending) => {
            let message = "Cannot purge the render: `output.destination.status` is pending. \
                           Retry once it is delivered or failed.";
            return Err(ApiError::new(Code::InvalidState, message));
        }
        other => {
            tracing::error!(job = %id, outcome = ?other, "unexpected outcome of a purge");
            return Err(ApiError::internal());
        }
    }
    // If this fails or is interrupted, the leader completes the queued deletion.
    store::purge::render(edge.parts.store.as_ref(), &workspace, id).await?;
    edge.once(|state| state.is_purged(id).then_some(())).await?;
    Ok(Json(edge.describe(&edge.job(&workspace, id)?).await?))
}
