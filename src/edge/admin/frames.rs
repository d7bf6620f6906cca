//! The digests of a render's frames.

use axum::Json as JsonResponse;
use axum::extract::State;
use serde::Serialize;
use utoipa::ToSchema;

use super::jobs::found;
use crate::context::Edge;
use crate::error::ApiError;
use crate::extract::RenderId;
use crate::openapi::errors;
use crate::params::Params;

/// Digests of the frames passed to the encoder.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = FrameDigests)]
pub(crate) struct FramesBody {
    /// SHA-256 of each frame's planes, in hexadecimal digits. Empty where `render.frame_digests` was off.
    digests: Vec<String>,
}

/// Get a render's frame digests.
///
/// Equal digests mean identical frames before encoding. Render nodes compute them if
/// `render.frame_digests` is set.
#[utoipa::path(get, path = "/admin/v1/jobs/{id}/frames", tag = "admin",
    operation_id = "get_job_frames",
    params(("id" = String, Path, description = "Render ID")),
    responses(
        (status = 200, body = FramesBody, description = "The digests"),
        errors::BadQuery, errors::NotFound, errors::NotReady,
    ))]
pub(crate) async fn frames(
    State(edge): State<Edge>,
    RenderId(id): RenderId,
    params: Params,
) -> Result<JsonResponse<FramesBody>, ApiError> {
    params.only(&[])?;
    let job = found(&edge, id)?;
    let findings = edge.findings(&job).await?;
    let digests = findings.map(|findings| findings.frame_digests);
    Ok(JsonResponse(FramesBody {
        digests: digests.unwrap_or_default(),
    }))
}
