//! `GET /v1/renders/{id}`: the render, at once or when it has ended.

use std::sync::Arc;
use std::time::Duration;

use axum::Json;
use axum::extract::State;
use cluster::model::JobId;
use cluster::state::Job;

use crate::access::Client;
use crate::body::RenderBody;
use crate::context::Edge;
use crate::error::ApiError;
use crate::extract::{Caller, RenderId};
use crate::openapi::errors;
use crate::params::Params;
use crate::telemetry::metrics::Waiting;

/// Longest wait a request may ask for, in seconds.
const MAX_WAIT: u64 = 60;

/// Get a render, optionally waiting for it to finish.
///
/// With `wait`, this is a long poll: it returns when the render finishes or the timeout expires. It
/// returns immediately if the workspace has too many long polls and event streams open.
#[utoipa::path(
    get,
    path = "/v1/renders/{id}",
    tag = "renders",
    operation_id = "get_render",
    params(
        ("id" = String, Path, description = "Render ID"),
        ("wait" = Option<u64>, Query, minimum = 0, maximum = 60,
            description = "Seconds to wait for a final status"),
    ),
    responses(
        (status = 200, body = RenderBody, description = "The render"),
        errors::BadQuery, errors::NotFound, errors::ReadFailed,
    )
)]
pub(crate) async fn read(
    State(edge): State<Edge>,
    Caller(client): Caller,
    RenderId(id): RenderId,
    params: Params,
) -> Result<Json<RenderBody>, ApiError> {
    read_job(&edge, &client, edge.job(&client.workspace, id)?, params).await
}

/// The same for a render or a task.
pub(crate) async fn read_job(
    edge: &Edge,
    client: &Client,
    mut job: Arc<Job>,
    params: Params,
) -> Result<Json<RenderBody>, ApiError> {
    let wait = params
        .only(&["wait"])?
        .integer("wait", 0..=MAX_WAIT)?
        .unwrap_or(0);
    if wait > 0
        && !job.status.is_terminal()
        && let Some(_place) = edge.places.waits.take(&client.workspace)
    {
        job = ended(edge, client, job.id, Duration::from_secs(wait)).await?;
    }
    Ok(Json(edge.describe_whole(&job).await?))
}

/// The job once it has ended, the time is over or this process drains.
///
/// # Errors
/// 401 once the client's key is revoked or expires, 403 once its workspace is suspended.
async fn ended(
    edge: &Edge,
    client: &Client,
    id: JobId,
    wait: Duration,
) -> Result<Arc<Job>, ApiError> {
    let _waiting = Waiting::on_long_poll();
    let mut watch = edge.watch(id);
    let has_ended = watch.job.wait_for(|job| {
        // One that retention removed has no end to wait for.
        job.as_ref().is_none_or(|job| job.status.is_terminal())
    });
    tokio::select! {
        _ = has_ended => {}
        () = tokio::time::sleep(wait) => {}
        () = edge.parts.draining.cancelled() => {}
        error = client.standing().ended(edge.clone()) => return Err(error),
    }
    edge.state()
        .jobs
        .get(&id)
        .cloned()
        .ok_or_else(|| ApiError::not_found("render"))
}
