//! `GET` and `DELETE /v1/imports/{id}`.

use axum::Json;
use axum::extract::State;

use super::body::ImportBody;
use crate::assets::ImportId;
use crate::context::Edge;
use crate::error::{ApiError, ErrorBody};
use crate::extract::Workspace;
use crate::openapi::errors;
use crate::params::Params;

/// Get an import.
#[utoipa::path(
    get,
    path = "/v1/imports/{id}",
    tag = "media",
    operation_id = "get_import",
    params(("id" = String, Path, description = "Import ID")),
    responses(
        (status = 200, body = ImportBody, description = "The import"),
        errors::BadQuery, errors::NotFound,
    )
)]
pub(crate) async fn read(
    State(edge): State<Edge>,
    Workspace(workspace): Workspace,
    ImportId(id): ImportId,
    params: Params,
) -> Result<Json<ImportBody>, ApiError> {
    params.only(&[])?;
    let asset = edge.asset(&workspace, id)?;
    Ok(Json(edge.describe_import(&asset)))
}

/// Cancel an unfinished import.
///
/// Renders waiting for it fail.
#[utoipa::path(
    delete,
    path = "/v1/imports/{id}",
    tag = "media",
    operation_id = "cancel_import",
    params(("id" = String, Path, description = "Import ID")),
    responses(
        (status = 200, body = ImportBody, description = "The import, now failed"),
        (status = 409, body = ErrorBody, description = "`invalid_state`: ready or failed already"),
        errors::BadQuery, errors::NotFound, errors::WriteFailed,
    )
)]
pub(crate) async fn remove(
    State(edge): State<Edge>,
    Workspace(workspace): Workspace,
    ImportId(id): ImportId,
    params: Params,
) -> Result<Json<ImportBody>, ApiError> {
    params.only(&[])?;
    let asset = edge.abandon(&workspace, id).await?;
    Ok(Json(edge.describe_import(&asset)))
}
