//! `GET /v1/sources/{id}`: what a composition names an upload or import by leads, for those
//! whose it is, to its bytes.

use axum::extract::{Path, State};
use axum::http::{HeaderValue, StatusCode, header};
use axum::response::{IntoResponse, Response};
use cluster::model::{AssetId, AssetKind, AssetStatus};

use super::assets::status_name;
use super::context::Edge;
use super::error::{ApiError, Code, ErrorBody};
use super::extract::Workspace;
use super::files::source_name;
use super::params::Params;
use crate::openapi::errors;
use crate::store::ObjectAbout;

/// Download an upload or import.
#[utoipa::path(
    get,
    path = "/v1/sources/{id}",
    tag = "media",
    operation_id = "download_source",
    params(("id" = String, Path, description = "Upload or import ID")),
    responses(
        (status = 302, description = "Redirect to the file", headers(("Location" = String))),
        (status = 409, body = ErrorBody, description = "`invalid_state`: not ready"),
        errors::BadQuery, errors::NotFound, errors::StoreFailed,
    )
)]
pub(crate) async fn source(
    State(edge): State<Edge>,
    Workspace(workspace): Workspace,
    Path(id): Path<String>,
    params: Params,
) -> Result<Response, ApiError> {
    params.only(&[])?;
    let id: AssetId = id.parse().map_err(|_| ApiError::not_found("source"))?;
    if id.kind == AssetKind::Probe {
        return Err(ApiError::not_found("source"));
    }
    let asset = edge.asset(&workspace, id)?;
    let Some(taken) = asset
        .ingested
        .as_ref()
        .filter(|_| asset.status == AssetStatus::Ready)
    else {
        let status = status_name(asset.status);
        return Err(ApiError::new(
            Code::InvalidState,
            format!("Cannot download the source: its status is {status}, not ready."),
        ));
    };
    let about = ObjectAbout {
        content_type: taken.content_type.clone(),
        filename: Some(source_name(&asset)),
    };
    let key = taken.object.key.clone();
    let presigned = edge
        .parts
        .store
        .presign_download(key, edge.config().url_ttl, about);
    let url = match presigned {
        Some(link) => link.await?,
        None => edge.source_link(&asset)?,
    };
    let location = HeaderValue::from_bytes(url.as_bytes()).map_err(|_| ApiError::internal())?;
    let no_store = HeaderValue::from_static("private, no-store");
    Ok((
        StatusCode::FOUND,
        [
            (header::CACHE_CONTROL, no_store),
            (header::LOCATION, location),
        ],
    )
        .into_response())
}
