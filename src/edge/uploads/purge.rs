//! `POST /v1/uploads/{id}/purge`: deletes a ready or failed upload.

use axum::Json;
use axum::extract::State;

use super::body::UploadBody;
use crate::assets::UploadId;
use crate::context::Edge;
use crate::error::{ApiError, ErrorBody};
use crate::extract::Workspace;
use crate::openapi::errors;
use crate::params::Params;

/// Delete a ready or failed upload, with its file.
#[utoipa::path(
    post,
    path = "/v1/uploads/{id}/purge",
    tag = "media",
    operation_id = "purge_upload",
    params(("id" = String, Path, description = "Upload ID")),
    responses(
        (status = 200, body = UploadBody, description = "Its last state"),
        (status = 409, body = ErrorBody, description = "`invalid_state`: it is unfinished, or a project or an unfinished render or batch uses it"),
        errors::BadQuery, errors::NotFound, errors::WriteOrStoreFailed,
    )
)]
pub(crate) async fn purge(
    State(edge): State<Edge>,
    Workspace(workspace): Workspace,
    UploadId(id): UploadId,
    params: Params,
) -> Result<Json<UploadBody>, ApiError> {
    params.only(&[])?;
    let asset = edge.purge_asset(&workspace, id).await?;
    Ok(Json(edge.describe_upload(&asset).await?))
}
