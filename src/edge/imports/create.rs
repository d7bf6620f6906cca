//! `POST /v1/imports`: a file that is to be fetched.

use axum::extract::{Request, State};
use axum::http::StatusCode;
use axum::response::Response;
use cluster::model::{AssetKind, NewAsset};

use super::body::ImportBody;
use crate::assets::Created;
use crate::composition::{Json, validate_import};
use crate::context::Edge;
use crate::creation::{Creation, Prologue};
use crate::error::{ApiError, ErrorBody};
use crate::extract::Accepts;

/// Import a file from a URL.
///
/// Accepts direct URLs, HLS playlists, Google Drive and Dropbox share links and, if yt-dlp is
/// installed on the server, video pages. `source_url` is set once the import is ready.
#[utoipa::path(
    post,
    path = "/v1/imports",
    tag = "media",
    operation_id = "create_import",
    params(
        ("Idempotency-Key" = Option<String>, Header, nullable = false, min_length = 1, max_length = 255,
            description = "1 to 255 printable ASCII characters; valid for 24 hours"),
    ),
    request_body(content = crate::openapi::ImportRequest, content_type = "application/json"),
    responses(
        (status = 202, body = ImportBody, description = "A new import, processing"),
        (status = 200, body = ImportBody, description = "Idempotent replay: the existing import",
            headers(("Idempotent-Replayed" = String, description = "`true`"))),
        (status = 400, body = ErrorBody, description = "`invalid_json`, `invalid_parameter`, `invalid_idempotency_key`"),
        (status = 402, body = ErrorBody, description = "`quota_exceeded`"),
        (status = 408, body = ErrorBody, description = "`request_timeout`"),
        (status = 409, body = ErrorBody, description = "`idempotency_conflict`"),
        (status = 413, body = ErrorBody, description = "`body_too_large`"),
        (status = 415, body = ErrorBody, description = "`unsupported_media_type`"),
        (status = 422, body = ErrorBody, description = "`validation_failed`, with every violation"),
        (status = 429, body = ErrorBody, description = "`queue_full`"),
        (status = 503, body = ErrorBody, description = "`no_leader`, `commit_unknown`, `draining`, `storage_full`, `not_ready`"),
    )
)]
pub(crate) async fn create(
    State(edge): State<Edge>,
    request: Request,
) -> Result<Response, ApiError> {
    let creation = Creation::read(&edge, request, Accepts::Json).await?;
    let (workspace, base) = (creation.workspace.clone(), creation.base.clone());
    let check = |json: Json| validate_import(&json).map_err(ApiError::validation);
    let (request, row) = match creation.begin(&edge, check).await? {
        Prologue::New(request, row) => (request, row),
        Prologue::Made(id) => {
            let made = Created::Replayed(edge.asset(&workspace, id)?);
            return Ok(answer(&edge, &made));
        }
    };
    let new = NewAsset {
        asset: edge.fresh_asset_id(AssetKind::Import),
        workspace,
        content_type: None,
        filename: request.filename,
        size: None,
        parts: None,
        url: Some(request.url),
        base,
        valid_for_millis: 0,
        idempotency: row,
    };
    Ok(answer(&edge, &edge.create_asset(new).await?))
}

fn answer(edge: &Edge, created: &Created) -> Response {
    let body = edge.describe_import(created.asset());
    created.respond(StatusCode::ACCEPTED, body)
}
