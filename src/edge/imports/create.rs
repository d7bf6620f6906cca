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
use crate::error::ApiError;
use crate::extract::Accepts;
use crate::openapi::errors;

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
        errors::JsonBody, errors::BadCreation, errors::OverQuota, errors::KeyReused, errors::Violations,
        errors::QueueFull, errors::WriteOrStoreFailed,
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
