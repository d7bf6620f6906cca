//! The request and the result of any workspace's render.

use std::sync::Arc;

use axum::extract::State;
use axum::response::{IntoResponse as _, Response};
use axum::{Extension, Json};
use cluster::model::{JobId, KeyScope};
use cluster::state::Job;

use super::jobs::found;
use crate::body::RenderBody;
use crate::context::Edge;
use crate::error::ApiError;
use crate::extract::{OPERATORS, RenderId};
use crate::openapi::errors;
use crate::params::Params;
use crate::passwords::Passwords;
use crate::plan::RequestObject;
use crate::store::StoreError;

/// Get a render as its client sees it.
#[utoipa::path(get, path = "/admin/v1/jobs/{id}/render", tag = "admin",
    operation_id = "get_job_render",
    params(("id" = String, Path, description = "Render ID")),
    responses(
        (status = 200, body = RenderBody, description = "The render, with warnings and output URLs"),
        errors::BadQuery, errors::NotFound, errors::NotReady,
    ))]
pub(crate) async fn render(
    State(edge): State<Edge>,
    RenderId(id): RenderId,
    params: Params,
) -> Result<Json<RenderBody>, ApiError> {
    params.only(&[])?;
    Ok(Json(edge.describe(&find_render(&edge, id)?).await?))
}

/// Get a render's composition.
///
/// For a `read` key, the passwords in URLs are masked.
#[utoipa::path(get, path = "/admin/v1/jobs/{id}/composition", tag = "admin",
    operation_id = "get_job_composition",
    params(("id" = String, Path, description = "Render ID")),
    responses(
        (status = 200, body = Object, description = "The request body in canonical form"),
        errors::BadQuery, errors::NotFound, errors::NotReady,
    ))]
pub(crate) async fn composition(
    State(edge): State<Edge>,
    Extension(scope): Extension<KeyScope>,
    RenderId(id): RenderId,
    params: Params,
) -> Result<Response, ApiError> {
    params.only(&[])?;
    let job = find_render(&edge, id)?;
    let mut composition = stored_request(&edge, &job).await?.composition;
    let respond = move || {
        Passwords::from(scope).apply(&mut composition);
        Json(composition).into_response()
    };
    edge.reads.run(OPERATORS, respond).await
}

/// The request of a render or task, or a 404 if it was purged or has expired.
pub(super) async fn stored_request(edge: &Edge, job: &Job) -> Result<RequestObject, ApiError> {
    let id = job.id;
    if edge.state().is_purged(id) {
        return Err(ApiError::not_found("composition"));
    }
    let bytes = match edge.parts.store.get(&job.request.key).await {
        Err(StoreError::NotFound(_)) => return Err(ApiError::not_found("composition")),
        result => result?,
    };
    let parse = move || {
        RequestObject::from_bytes(&bytes)
            .map_err(|error| ApiError::unexpected("read a stored request", (id, error)))
    };
    edge.reads.run(OPERATORS, parse).await?
}

fn find_render(edge: &Edge, id: JobId) -> Result<Arc<Job>, ApiError> {
    let job = found(edge, id)?;
    job.is_render()
        .then_some(job)
        .ok_or_else(|| ApiError::not_found("render"))
}
