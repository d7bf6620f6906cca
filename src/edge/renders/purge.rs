//! `POST /v1/renders/{id}/purge`: deletes the files of a finished render.

use axum::Json;
use axum::extract::State;
use cluster::command::{Command, Outcome, Rejection};
use cluster::model::JobId;
use cluster::state::Job;

use crate::batches::erase_row;
use crate::body::RenderBody;
use crate::context::Edge;
use crate::error::{ApiError, Code, ErrorBody};
use crate::extract::{RenderId, Workspace};
use crate::openapi::errors;
use crate::params::Params;
use crate::plan::RequestObject;
use crate::store::{self, ObjectStore, StoreError, keys};

/// Purge a finished render.
///
/// Deletes its composition, output, thumbnail, subtitle file, working files and downloads, and the cached segments and speech that it wrote or used.
/// The render record remains. Idempotent.
#[utoipa::path(
    post,
    path = "/v1/renders/{id}/purge",
    tag = "renders",
    operation_id = "purge_render",
    params(
        ("id" = String, Path, description = "Render ID"),
        ("erase_row" = Option<bool>, Query, description = "`true` also erases the render's row from its finished batch"),
    ),
    responses(
        (status = 200, body = RenderBody, description = "The render, now without output URLs"),
        (status = 409, body = ErrorBody, description = "`invalid_state`: the render or its delivery to `destination` is unfinished, or unfinished work has its file as a source; with `erase_row`, it has no finished batch"),
        (status = 410, body = ErrorBody, description = "`artifact_expired`: with `erase_row`, the batch's input is lost"),
        errors::BadQuery, errors::NotFound, errors::WriteOrStoreFailed,
    )
)]
pub(crate) async fn purge(
    State(edge): State<Edge>,
    Workspace(workspace): Workspace,
    RenderId(id): RenderId,
    params: Params,
) -> Result<Json<RenderBody>, ApiError> {
    let params = params.only(&["erase_row"])?;
    let erases_row = params.choice("erase_row", &[("true", true), ("false", false)])?;
    let job = edge.job(&workspace, id)?;
    if erases_row != Some(true) {
        return purge_job(&edge, &job).await;
    }
    erase_row(&edge, &job).await?;
    describe_purged(&edge, id).await
}

/// The same for a render or a task.
pub(crate) async fn purge_job(edge: &Edge, job: &Job) -> Result<Json<RenderBody>, ApiError> {
    let command = Command::PurgeRender {
        job: job.id,
        workspace: job.workspace.clone(),
    };
    let outcome = edge.propose(command).await?;
    finish_purge(edge, job, outcome).await?;
    describe_purged(edge, job.id).await
}

/// Deletes the job's files, if its purge was accepted.
pub(crate) async fn finish_purge(edge: &Edge, job: &Job, outcome: Outcome) -> Result<(), ApiError> {
    let (id, workspace, status) = (job.id, &job.workspace, job.status.name());
    let noun = crate::tasks::noun(job);
    match outcome {
        Outcome::Accepted => {}
        Outcome::Rejected(Rejection::UnknownJob) => return Err(ApiError::not_found(noun)),
        Outcome::Rejected(Rejection::Unfinished) => {
            let message = format!(
                "Cannot purge the {noun}: it is {status}. Cancel it or wait for it to finish."
            );
            return Err(ApiError::new(Code::InvalidState, message));
        }
        Outcome::Rejected(Rejection::DestinationPending) => {
            let message = "Cannot purge the render: `output.destination.status` is pending. \
                           Retry once it is delivered or failed.";
            return Err(ApiError::new(Code::InvalidState, message));
        }
        Outcome::Rejected(Rejection::FileInUse { render, reader }) => {
            return Err(edge.file_in_use(noun, render, reader));
        }
        other => {
            tracing::error!(job = %id, outcome = ?other, "unexpected outcome of a purge");
            return Err(ApiError::internal());
        }
    }
    // If this fails or is interrupted, the leader completes the queued deletion.
    match purge_render(edge.parts.store.as_ref(), workspace, id).await {
        // The files are gone, and the outline is stored once there is space.
        Ok(()) | Err(StoreError::Full) => Ok(()),
        Err(error) => Err(error.into()),
    }
}

async fn describe_purged(edge: &Edge, id: JobId) -> Result<Json<RenderBody>, ApiError> {
    edge.once(|state| state.is_purged(id).then_some(())).await?;
    Ok(Json(
        edge.describe(&edge.caught_up(id, |_| true).await?).await?,
    ))
}

/// Deletes a render's files, and replaces its request with an outline. Safe to repeat.
///
/// # Errors
/// The store's first error, after every step has been attempted.
pub async fn purge_render(
    store: &dyn ObjectStore,
    workspace: &str,
    job: JobId,
) -> Result<(), StoreError> {
    let deleted = store::purge::render(store, workspace, job).await;
    let replaced = replace_request(store, job).await;
    deleted.and(replaced)
}

async fn replace_request(store: &dyn ObjectStore, job: JobId) -> Result<(), StoreError> {
    let key = keys::composition(job);
    let bytes = match store.get(&key).await {
        Err(StoreError::NotFound(_)) => return Ok(()),
        Err(StoreError::Damaged(_)) => return store.delete(&key).await,
        bytes => bytes?,
    };
    let outline = move || {
        let request = RequestObject::from_bytes_or_purged(&bytes).ok()?;
        let is_purged = request.version == RequestObject::PURGED;
        Some((!is_purged).then(|| request.purged().to_bytes()))
    };
    match tokio::task::spawn_blocking(outline)
        .await
        .map_err(std::io::Error::from)?
    {
        Some(Some(purged)) => store.put(key, purged).await.map(drop),
        Some(None) => Ok(()),
        None => store.delete(&key).await,
    }
}
