//! `POST /v1/imports/{id}/purge`: deletes a ready or failed import.

use axum::Json;
use axum::extract::State;

use super::body::ImportBody;
use crate::assets::ImportId;
use crate::context::Edge;
use crate::error::{ApiError, ErrorBody};
use crate::extract::Workspace;
use crate::openapi::errors;
use crate::params::Params;

/// Delete a ready or failed import, with its file.
#[utoipa::path(
    post,
    path = "/v1/imports/{id}/purge",
    tag = "media",
    operation_id = "purge_import",
    params(("id" = String, Path, description = "Import ID")),
    responses(
        (status = 200, body = ImportBody, description = "Its last state"),
        (status = 409, body = ErrorBody, description = "`invalid_state`: it is unfinished, or a project or an unfinished render or batch uses it"),
        errors::BadQuery, errors::NotFound, errors::WriteOrStoreFailed,
    )
)]
pub(crate) async fn purge(
    State(edge): State<Edge>,
    Workspace(workspace): Workspace,
    ImportId(id): ImportId,
    params: Params,
) -> Result<Json<ImportBody>, ApiError> {
    params.only(&[])?;
    let asset = edge.purge_asset(&workspace, id).await?;
    Ok(Json(edge.describe_import(&asset)))
}
