//! Cancels and purges batches.

use axum::Json;
use axum::extract::{Path, State};
use cluster::command::{Command, Outcome, Rejection};
use cluster::model::NewBatch;

use super::delete_erased;
use super::read::BatchBody;
use crate::context::Edge;
use crate::error::{ApiError, Code, ErrorBody};
use crate::extract::Workspace;
use crate::openapi::errors;
use crate::params::Params;

async fn commit(edge: &Edge, operation: &str, command: Command) -> Result<(), ApiError> {
    let reason = match edge.propose(command).await? {
        Outcome::Accepted => return Ok(()),
        Outcome::Rejected(Rejection::JobEnded) => "it has finished",
        Outcome::Rejected(Rejection::Unfinished) => {
            "it is unfinished. Cancel it or wait for it to finish"
        }
        Outcome::Rejected(Rejection::DestinationPending) => {
            "an output is still being delivered to its destination"
        }
        Outcome::Rejected(Rejection::FileInUse { render, reader }) => {
            return Err(edge.file_in_use("batch", render, reader));
        }
        _ => return Err(ApiError::not_found("batch")),
    };
    Err(ApiError::new(
        Code::InvalidState,
        format!("Cannot {operation} the batch: {reason}."),
    ))
}

/// Cancel a batch's unfinished rows.
///
/// Finished outputs remain.
#[utoipa::path(delete, path = "/v1/batches/{id}", tag = "batches", operation_id = "cancel_batch",
    params(("id" = String, Path, description = "Batch ID")),
    responses(
        (status = 200, body = BatchBody, description = "The batch, now (or already) cancelled"),
        errors::BadQuery, errors::NotFound, errors::Finished, errors::WriteOrReadFailed,
    ))]
pub(crate) async fn cancel(
    State(edge): State<Edge>,
    Workspace(workspace): Workspace,
    Path(id): Path<String>,
    params: Params,
) -> Result<Json<BatchBody>, ApiError> {
    params.only(&[])?;
    let batch = edge.batch(&workspace, &id)?;
    cancel_batch(&edge, &batch.new).await
}

/// Cancel a batch of any workspace.
///
/// Finished outputs remain. The workspace may be suspended.
#[utoipa::path(post, path = "/admin/v1/batches/{id}/cancel", tag = "admin", operation_id = "cancel_any_batch",
    params(("id" = String, Path, description = "Batch ID")),
    responses(
        (status = 200, body = BatchBody, description = "The batch, now (or already) cancelled"),
        errors::BadQuery, errors::NotFound, errors::Finished, errors::WriteOrReadFailed,
    ))]
pub(crate) async fn cancel_any(
    State(edge): State<Edge>,
    Path(id): Path<String>,
    params: Params,
) -> Result<Json<BatchBody>, ApiError> {
    params.only(&[])?;
    let batch = edge.any_batch(&id)?;
    cancel_batch(&edge, &batch.new).await
}

async fn cancel_batch(edge: &Edge, batch: &NewBatch) -> Result<Json<BatchBody>, ApiError> {
    let command = Command::StopBatch {
        batch: batch.id,
        workspace: batch.workspace.clone(),
        error: None,
    };
    commit(edge, "cancel", command).await?;
    let batch = edge
        .batch_caught_up(batch.id, |batch| batch.status.is_terminal())
        .await?;
    Ok(Json(edge.describe_batch(&batch).await?))
}

/// Purge a finished batch.
///
/// Deletes its template and rows, and purges its renders. Their URLs stop working immediately, and their files are
/// deleted in the background. Idempotent.
#[utoipa::path(post, path = "/v1/batches/{id}/purge", tag = "batches", operation_id = "purge_batch",
    params(("id" = String, Path, description = "Batch ID")),
    responses(
        (status = 200, body = BatchBody, description = "The batch, now purged"),
        (status = 409, body = ErrorBody, description = "`invalid_state`: the batch or a delivery to `destination` is unfinished, or unfinished work has one of its outputs as a source"),
        errors::BadQuery, errors::NotFound, errors::WriteOrReadFailed,
    ))]
pub(crate) async fn purge(
    State(edge): State<Edge>,
    Workspace(workspace): Workspace,
    Path(id): Path<String>,
    params: Params,
) -> Result<Json<BatchBody>, ApiError> {
    params.only(&[])?;
    let batch = edge.batch(&workspace, &id)?.new.id;
    commit(&edge, "purge", Command::PurgeBatch { batch, workspace }).await?;
    let batch = edge.batch_caught_up(batch, |batch| batch.is_purged).await?;
    delete_erased(&*edge.parts.store, &edge.state(), batch.new.id, &[]).await?;
    Ok(Json(edge.describe_batch(&batch).await?))
}
