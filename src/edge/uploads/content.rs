//! `PUT /v1/uploads/{id}/content` and `…/parts/{number}`: the bytes of an upload, where the
//! store cannot be reached by clients itself. The signed link is the only authority.

use std::sync::Arc;

use axum::Json;
use axum::body::Body;
use axum::extract::{Path, State};
use axum::http::{HeaderMap, header};
use cluster::command::{Command, Outcome, Rejection};
use cluster::model::{Arrival, Asset, AssetId, AssetKind, ObjectKey};

use super::super::openapi::FileBytes;
use super::arrival::part_length;
use super::body::UploadBody;
use super::links::Piece;
use super::read::{is_pending, settled, unexpected};
use super::receive::{BodyLength, announced, receive, unwrapping_advice};
use crate::access::{ensure_active, reserve_body};
use crate::composition::ContentType;
use crate::context::Edge;
use crate::error::{ApiError, Code, ErrorBody};
use crate::openapi::errors;
use crate::params::Params;
use crate::signing::Claim;
use crate::store::keys;

/// Why a body is refused while others of its workspace arrive.
const NO_PLACE: &str =
    "The workspace has too many concurrent uploads; retry when some have finished.";

/// Send an upload's file.
///
/// Use the upload's `upload_url`, which requires no API key. A body that does not match the
/// declared `Content-Type` and size is discarded. `application/octet-stream` matches any type.
#[utoipa::path(
    put,
    path = "/v1/uploads/{id}/content",
    security(()),
    tag = "media",
    operation_id = "put_upload_content",
    params(
        ("id" = String, Path, description = "Upload ID"),
        ("expires" = u64, Query, description = "Expiry time in Unix seconds"),
        ("key" = String, Query, description = "Signing key ID"),
        ("signature" = String, Query, description = "HMAC-SHA256 in hexadecimal"),
    ),
    request_body(content = FileBytes, content_type = "application/octet-stream"),
    responses(
        (status = 200, body = UploadBody, description = "The upload, now processing"),
        (status = 400, body = ErrorBody, description = "`invalid_parameter`: invalid query or truncated body"),
        (status = 402, body = ErrorBody, description = "`quota_exceeded`: an upload without a declared size exceeds the storage quota"),
        (status = 408, body = ErrorBody, description = "`request_timeout`: the transfer rate was too low for 30 seconds"),
        (status = 409, body = ErrorBody, description = "`invalid_state`: the file was already received, or the upload failed"),
        (status = 413, body = ErrorBody, description = "`body_too_large`: longer than declared or allowed"),
        (status = 415, body = ErrorBody, description = "`unsupported_media_type`: not the declared Content-Type"),
        (status = 422, body = ErrorBody, description = "`validation_failed`: shorter than declared, or empty"),
        (status = 429, body = ErrorBody, description = "`rate_limited`: too many concurrent uploads in the workspace"),
        errors::BadSignature, errors::NotFound, errors::WriteOrStoreFailed,
    )
)]
pub(crate) async fn content(
    State(edge): State<Edge>,
    Path(id): Path<String>,
    params: Params,
    headers: HeaderMap,
    body: Body,
) -> Result<Json<UploadBody>, ApiError> {
    let (id, asset) = admitted(&edge, &id, Piece::Whole, params)?;
    let declared = asset.new.content_type.as_deref().unwrap_or_default();
    let given = headers
        .get(header::CONTENT_TYPE)
        .and_then(|value| value.to_str().ok())
        .unwrap_or_default();
    let content_type = ContentType::parse(declared).unwrap_or(ContentType::Unknown);
    // Many clients send any file as this type. It is probed in any case.
    let essence = given.split(';').next().unwrap_or_default().trim();
    let is_generic = essence.eq_ignore_ascii_case("application/octet-stream");
    if !is_generic
        && content_type != ContentType::Unknown
        && ContentType::parse(given) != Some(content_type)
    {
        let error = ApiError::new(
            Code::UnsupportedMediaType,
            format!(
                "Send the file with `Content-Type: {declared}`, as declared when the upload was \
             created."
            ),
        );
        return Err(if essence.eq_ignore_ascii_case("multipart/form-data") {
            error.with_advice(&unwrapping_advice("as a form"))
        } else {
            error
        });
    }
    let _place = edge.places.uploads.admit(&asset.new.workspace, NO_PLACE)?;
    // One of declared length was counted when it was made.
    let counted = match asset.new.size {
        Some(_) => None,
        None => reserve_body(&edge, &asset, announced(&headers)).await?,
    };
    let limit = edge.config().limits.source_bytes;
    let of_kind = content_type.size_limit(asset.new.filename.as_deref().unwrap_or_default());
    let limit = of_kind.map_or(limit, |of_kind| limit.min(of_kind.bytes));
    let expected = BodyLength {
        exactly: asset.new.size,
        at_most: counted.as_ref().map_or(limit, |(_, most)| limit.min(*most)),
    };
    let key = keys::upload_whole(id);
    let size = receive(&edge, id, key.clone(), expected, &headers, body).await?;
    let arrival = Arrival::Whole {
        key: key.clone(),
        size,
    };
    let command = Command::AssetArrived { asset: id, arrival };
    match edge.propose(command).await {
        Ok(Outcome::Accepted) => {
            let asset = edge.asset_caught_up(id, |asset| !is_pending(asset)).await?;
            // From here on applied state counts it.
            drop(counted);
            Ok(Json(edge.describe_upload(&asset).await?))
        }
        Ok(Outcome::Rejected(Rejection::AssetNotPending)) => {
            discard(&edge, &key).await;
            let asset = edge.asset_caught_up(id, |asset| !is_pending(asset)).await?;
            Err(settled(&asset, "sent again"))
        }
        Ok(Outcome::Rejected(Rejection::UnknownAsset)) => {
            discard(&edge, &key).await;
            Err(ApiError::not_found("upload"))
        }
        Ok(other) => Err(unexpected(id, &other)),
        Err(error) if error.code() == Code::WorkspaceSuspended => {
            discard(&edge, &key).await;
            Err(error)
        }
        // It may be committed yet, whatever the error: then these bytes are the upload's.
        Err(error) => Err(error),
    }
}

/// Send one part of a multipart upload.
///
/// A part can be resent until the upload is completed.
#[utoipa::path(
    put,
    path = "/v1/uploads/{id}/parts/{number}",
    security(()),
    tag = "media",
    operation_id = "put_upload_part",
    params(
        ("id" = String, Path, description = "Upload ID"),
        ("number" = u32, Path, description = "Part number, from 1"),
        ("expires" = u64, Query, description = "Expiry time in Unix seconds"),
        ("key" = String, Query, description = "Signing key ID"),
        ("signature" = String, Query, description = "HMAC-SHA256 in hexadecimal"),
    ),
    request_body(content = FileBytes, content_type = "application/octet-stream"),
    responses(
        (status = 204, description = "The part is stored"),
        (status = 400, body = ErrorBody, description = "`invalid_parameter`: invalid query or truncated body"),
        (status = 408, body = ErrorBody, description = "`request_timeout`: the transfer rate was too low for 30 seconds"),
        (status = 409, body = ErrorBody, description = "`invalid_state`: the upload is complete or failed"),
        (status = 413, body = ErrorBody, description = "`body_too_large`: longer than the part"),
        (status = 422, body = ErrorBody, description = "`validation_failed`: shorter than the part"),
        (status = 429, body = ErrorBody, description = "`rate_limited`: too many concurrent uploads in the workspace"),
        (status = 503, body = ErrorBody, description = "`no_leader`, `draining`, `storage_full`, `not_ready`"),
        errors::BadSignature, errors::NotFound,
    )
)]
pub(crate) async fn part(
    State(edge): State<Edge>,
    Path((id, number)): Path<(String, String)>,
    params: Params,
    headers: HeaderMap,
    body: Body,
) -> Result<axum::http::StatusCode, ApiError> {
    let number: u32 = number.parse().map_err(|_| ApiError::not_found("part"))?;
    let (id, asset) = admitted(&edge, &id, Piece::Part(number), params)?;
    let size = part_length(&asset, number).ok_or_else(|| ApiError::not_found("part"))?;
    let _place = edge.places.uploads.admit(&asset.new.workspace, NO_PLACE)?;
    let expected = BodyLength {
        exactly: Some(size),
        at_most: size,
    };
    receive(
        &edge,
        id,
        keys::upload_part(id, number),
        expected,
        &headers,
        body,
    )
    .await?;
    Ok(axum::http::StatusCode::NO_CONTENT)
}

/// The upload that a genuine link names, while it can still be sent.
fn admitted(
    edge: &Edge,
    id: &str,
    piece: Piece,
    params: Params,
) -> Result<(AssetId, Arc<Asset>), ApiError> {
    let params = params.only(&["expires", "key", "signature"])?;
    let id: AssetId = id
        .parse()
        .ok()
        .filter(|id: &AssetId| id.kind == AssetKind::Upload)
        .ok_or_else(|| ApiError::not_found("upload"))?;
    let claim = Claim {
        expires: params.integer("expires", 0..=u64::MAX)?.unwrap_or(0),
        key: params.text("key").unwrap_or_default(),
        signature: params.text("signature").unwrap_or_default(),
    };
    edge.check_put(id, piece, claim)?;
    edge.refuse_if_draining()?;
    let asset = edge.state().assets.get(&id).cloned();
    let asset = asset.ok_or_else(|| ApiError::not_found("upload"))?;
    ensure_active(&edge.state(), &asset.new.workspace)?;
    if !is_pending(&asset) {
        return Err(settled(&asset, "sent again"));
    }
    Ok((id, asset))
}

/// Removes what the log did not come to name.
async fn discard(edge: &Edge, key: &ObjectKey) {
    if let Err(error) = edge.parts.store.delete(key).await {
        tracing::warn!(%key, %error, "failed to delete unreferenced upload data");
    }
}
