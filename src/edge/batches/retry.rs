//! Creates a batch from the unfinished rows of another.

use std::sync::Arc;

use axum::extract::{Path, Request, State};
use axum::response::Response;
use cluster::command::{Command, Outcome, Rejection};
use cluster::model::{BatchId, Digest, IdempotencyRow, JobId, NewBatch};
use cluster::state::RenderBatch;
use futures::{StreamExt as _, TryStreamExt as _, stream};

use super::create::{keys_of, respond, store};
use super::erase::remove_cells;
use super::read::{BatchBody, completed_rows};
use super::stored::subject;
use super::{CONCURRENT_ROWS, OVERHEAD_BYTES};
use crate::composition::Json;
use crate::context::Edge;
use crate::creation::{Creation, Prologue};
use crate::error::{ApiError, Code, ErrorBody};
use crate::extract::Accepts;
use crate::openapi::errors;
use crate::params::Params;
use crate::projects::{lost, size_of_object};
use crate::template::Fields;

/// Retry a finished batch.
///
/// Creates a batch that inherits the completed rows whose outputs still exist, and renders the others, except erased and invalid ones.
/// An inherited row whose delivery to `destination` has failed is delivered again.
#[utoipa::path(post, path = "/v1/batches/{id}/retry", tag = "batches", operation_id = "retry_batch",
    params(
        ("id" = String, Path, description = "Batch ID"),
        ("Idempotency-Key" = Option<String>, Header, nullable = false, min_length = 1, max_length = 255,
            description = "1 to 255 printable ASCII characters; valid for 24 hours"),
    ),
    responses(
        (status = 202, body = BatchBody, description = "A new batch"),
        (status = 200, body = BatchBody, description = "Idempotent replay: the existing batch"),
        (status = 409, body = ErrorBody, description = "`invalid_state`: the batch is unfinished"),
        (status = 410, body = ErrorBody, description = "`artifact_expired`: the batch was purged, or its input is lost"),
        (status = 422, body = ErrorBody, description = "`validation_failed`: the server no longer accepts a row's `destination`"),
        (status = 429, body = ErrorBody, description = "`queue_full`: the workspace has 100 unfinished batches"),
        errors::BadCreation, errors::OverQuota, errors::NotFound, errors::WriteOrStoreFailed,
    ))]
pub(crate) async fn retry(
    State(edge): State<Edge>,
    Path(id): Path<String>,
    request: Request,
) -> Result<Response, ApiError> {
    let creation = Creation::read(&edge, request, Accepts::OptionalJson).await?;
    let workspace = creation.workspace.clone();
    let check = |json: Json| {
        Fields::of(json.value(), "")
            .finish()
            .map_err(ApiError::validation)
    };
    let idempotency = match creation.begin(&edge, check).await? {
        Prologue::New((), row) => row,
        Prologue::Made(ulid) => return respond(&edge, None, Outcome::Exists(ulid)).await,
    };
    let batch = edge.batch(&workspace, &id)?;
    retry_batch(&edge, &batch, idempotency).await
}

/// Retry a finished batch of any workspace.
///
/// Works like the client's retry. For 24 hours, repeating the request returns the same new batch.
#[utoipa::path(post, path = "/admin/v1/batches/{id}/retry", tag = "admin", operation_id = "retry_any_batch",
    params(("id" = String, Path, description = "Batch ID")),
    responses(
        (status = 202, body = BatchBody, description = "A new batch"),
        (status = 200, body = BatchBody, description = "The batch that an earlier request created"),
        (status = 409, body = ErrorBody, description = "`invalid_state`: the batch is unfinished"),
        (status = 410, body = ErrorBody, description = "`artifact_expired`: the batch was purged, or its input is lost"),
        (status = 422, body = ErrorBody, description = "`validation_failed`: the server no longer accepts a row's `destination`"),
        (status = 429, body = ErrorBody, description = "`queue_full`: the workspace has 100 unfinished batches"),
        errors::BadQuery, errors::OverQuota, errors::NotFound, errors::WriteOrStoreFailed,
    ))]
pub(crate) async fn retry_any(
    State(edge): State<Edge>,
    Path(id): Path<String>,
    params: Params,
) -> Result<Response, ApiError> {
    params.only(&[])?;
    let batch = edge.any_batch(&id)?;
    edge.refuse_if_draining()?;
    // Every failed row leads an operator here, and one retry renders them all.
    let idempotency = IdempotencyRow {
        key: batch.new.id.to_string(),
        scope: "POST /admin/v1/batches/{id}/retry".to_owned(),
        body: Digest([0; 32]),
    };
    retry_batch(&edge, &batch, Some(idempotency)).await
}

async fn retry_batch(
    edge: &Edge,
    batch: &RenderBatch,
    idempotency: Option<IdempotencyRow>,
) -> Result<Response, ApiError> {
    if !batch.status.is_terminal() {
        return Err(ApiError::new(
            Code::InvalidState,
            "Cannot retry the batch: it is unfinished. Cancel it or wait for it to finish.",
        ));
    }
    edge.ensure_adopted()?;
    edge.ensure_rows_isolated(batch).await?;
    let attempt = |batch| propose_copy(edge, batch, idempotency.clone());
    let (id, outcome) = edge.with_input(batch.new.id, attempt).await?;
    respond(edge, Some(id), outcome).await
}

async fn propose_copy(
    edge: &Edge,
    batch: Arc<RenderBatch>,
    idempotency: Option<IdempotencyRow>,
) -> Result<(BatchId, Outcome), ApiError> {
    let workspace = &batch.new.workspace;
    let bytes = size_of_object(&batch.new.input) + OVERHEAD_BYTES;
    let _memory = edge.memory.new_rows.take(workspace, bytes).await;
    let (mut input, index) = edge.whole_input(&batch.new).await?;
    let mut details = edge.batch_details(&batch).await?;
    let mut inherited = reusable_rows(edge, &batch).await?;
    // An output may be missing because another edge has just erased its row.
    edge.catch_up().await?;
    let state = edge.state();
    // The input knows erased rows also after their renders have expired, but not those erased after it inherited them.
    let is_erased = |&(row, job): &(u32, JobId)| index.is_erased(row) || state.is_erased(job);
    inherited.retain(|row| !is_erased(row));
    inherited.extend(
        (0..batch.new.rows)
            .filter(|row| batch.skips(*row))
            .map(|row| (row, JobId::NIL)),
    );
    let mut erased = Vec::from_iter(batch.rows.iter().map(|(row, (job, _))| (*row, *job)));
    erased.retain(is_erased);
    let mut with_cells = Vec::from_iter(erased.iter().map(|(row, _)| *row));
    with_cells.retain(|row| !index.is_erased(*row));
    if !with_cells.is_empty() {
        let _turn = edge.memory.erasures.take(workspace, 1).await;
        input = remove_cells(edge, &batch.new, input, &mut details, with_cells).await?;
    }
    let id = BatchId(edge.fresh_ulid().0);
    let (input, details) = store(edge, workspace, id, input, &details).await?;
    let keys = keys_of(&input, details.as_ref());
    let new = NewBatch {
        id,
        input,
        details,
        inherited,
        idempotency,
        ..NewBatch::clone(&batch.new)
    };
    let source = (batch.new.id, batch.new.input.key.clone());
    let command = Command::RetryBatch {
        new,
        source,
        erased,
    };
    match edge.propose_with(command, &keys).await? {
        Outcome::Rejected(Rejection::StaleVersion) => Err(lost(&subject(&batch.new))),
        outcome => Ok((id, outcome)),
    }
}

async fn reusable_rows(edge: &Edge, batch: &RenderBatch) -> Result<Vec<(u32, JobId)>, ApiError> {
    let completed = completed_rows(batch);
    let mut renders = stream::iter(completed.clone())
        .map(|(_, id)| edge.clone().can_reuse(id))
        .buffered(CONCURRENT_ROWS);
    let mut rows = Vec::new();
    for row in completed {
        if renders.try_next().await? == Some(true) {
            rows.push(row);
        }
    }
    Ok(rows)
}
