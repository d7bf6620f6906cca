//! `POST /v1/uploads`: a place for a file that a client is about to send.

use std::time::Duration;

use axum::extract::{Request, State};
use axum::http::StatusCode;
use axum::response::{IntoResponse, Response};
use cluster::model::{AssetKind, NewAsset, PartLayout};

use super::body::UploadBody;
use crate::assets::Created;
use crate::composition::{Json, Named, UploadRequest, Violation, ViolationCode, validate_upload};
use crate::context::Edge;
use crate::creation::{Creation, Prologue};
use crate::error::{ApiError, ErrorBody};
use crate::extract::Accepts;
use crate::openapi::errors;

/// How long the links of an upload work (API.md §2).
pub(crate) const UPLOAD_TTL: Duration = Duration::from_secs(3600);

/// No file is larger, whatever the settings say (API.md §2).
const MOST_BYTES: u64 = 5 << 30;

/// Longer files are offered in parts unless the client asks otherwise.
const WHOLE_UP_TO: u64 = 100 << 20;

const LEAST_PART: u64 = 16 << 20;
const MOST_PARTS: u64 = 1000;

/// Create an upload.
///
/// Send the file to `upload_url`. `source_url` can be used in compositions immediately: the render
/// waits for the file. Multipart upload is offered for files above 100 MiB, and for others on
/// request.
#[utoipa::path(
    post,
    path = "/v1/uploads",
    tag = "media",
    operation_id = "create_upload",
    params(
        ("Idempotency-Key" = Option<String>, Header, nullable = false, min_length = 1, max_length = 255,
            description = "1 to 255 printable ASCII characters; valid for 24 hours"),
    ),
    request_body(content = crate::openapi::UploadRequest, content_type = "application/json"),
    responses(
        (status = 201, body = UploadBody, description = "A new upload, pending"),
        (status = 200, body = UploadBody, description = "Idempotent replay: the existing upload",
            headers(("Idempotent-Replayed" = String, description = "`true`"))),
        (status = 422, body = ErrorBody, description = "`unsupported_content_type`; `validation_failed`, with every violation"),
        errors::JsonBody, errors::BadCreation, errors::OverQuota, errors::KeyReused, errors::QueueFull,
        errors::WriteOrStoreFailed,
    )
)]
pub(crate) async fn create(
    State(edge): State<Edge>,
    request: Request,
) -> Result<Response, ApiError> {
    let most = edge.config().limits.source_bytes.min(MOST_BYTES);
    let creation = Creation::read(&edge, request, Accepts::Json).await?;
    let (workspace, base) = (creation.workspace.clone(), creation.base.clone());
    let check = move |json: Json| {
        let request = validate_upload(&json, most).map_err(refused)?;
        // A presigned S3 URL accepts only the signed spelling, so sign the one that the client will send.
        let declared = json.value()["content_type"]
            .as_str()
            .map(str::trim)
            .filter(|text| !text.is_empty());
        let declared = declared.unwrap_or(request.content_type.name()).to_owned();
        Ok((request, declared))
    };
    let ((request, declared), row) = match creation.begin(&edge, check).await? {
        Prologue::New(request, row) => (request, row),
        Prologue::Made(id) => {
            let made = Created::Replayed(edge.asset(&workspace, id)?);
            return answer(&edge, made).await;
        }
    };
    let new = NewAsset {
        asset: edge.fresh_asset_id(AssetKind::Upload),
        workspace,
        parts: layout(&request),
        content_type: Some(declared),
        filename: Some(request.filename),
        size: request.size_bytes,
        url: None,
        base,
        valid_for_millis: u64::try_from(UPLOAD_TTL.as_millis()).unwrap_or(u64::MAX),
        idempotency: row,
    };
    let created = edge.create_asset(new).await?;
    answer(&edge, created).await
}

async fn answer(edge: &Edge, created: Created) -> Result<Response, ApiError> {
    let body = edge.describe_upload(created.asset()).await?;
    Ok(created.respond(StatusCode::CREATED, body).into_response())
}

/// How the file is cut, if it may come in parts.
fn layout(request: &UploadRequest) -> Option<PartLayout> {
    let size = request.size_bytes?;
    if !request.multipart.unwrap_or(size > WHOLE_UP_TO) {
        return None;
    }
    let part_size = size.div_ceil(MOST_PARTS).max(LEAST_PART);
    let count = u32::try_from(size.div_ceil(part_size)).ok()?;
    Some(PartLayout { part_size, count })
}

/// A type that uploads cannot have has a code of its own, if it is all that is wrong.
fn refused(violations: Vec<Violation>) -> ApiError {
    let is_type = |violation: &Violation| {
        violation.path == "content_type" && violation.code == ViolationCode::Enum
    };
    let is_all = violations.iter().all(is_type);
    let error = ApiError::validation(violations);
    if is_all {
        error.of_unsupported_type("Unsupported `content_type` for an upload.")
    } else {
        error
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::composition::ContentType;

    #[test]
    fn parts_are_at_least_16_mib_and_at_most_a_thousand() {
        let request = |size_bytes, multipart| UploadRequest {
            content_type: ContentType::Mp4,
            filename: "a.mp4".to_owned(),
            size_bytes,
            multipart,
            duration: None,
            width: None,
            height: None,
        };
        let of = |size, multipart| {
            let layout = layout(&request(size, multipart))?;
            Some((layout.part_size, layout.count))
        };
        assert_eq!(of(None, None), None);
        assert_eq!(of(Some(WHOLE_UP_TO), None), None);
        assert_eq!(of(Some(WHOLE_UP_TO + 1), None), Some((LEAST_PART, 7)));
        assert_eq!(of(Some(WHOLE_UP_TO + 1), Some(false)), None);
        assert_eq!(of(Some(1), Some(true)), Some((LEAST_PART, 1)));
        assert_eq!(of(Some(5 << 30), None), Some((LEAST_PART, 320)));
        assert_eq!(of(Some(40_000_000_000), None), Some((40_000_000, 1000)));
    }
}
