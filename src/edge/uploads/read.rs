//! `GET`, `DELETE` and `POST …/complete` of an upload.

use axum::Json;
use axum::extract::State;
use cluster::command::{Command, Outcome, Rejection};
use cluster::model::{Arrival, Asset, AssetStatus};

use super::arrival::{notice_arrival, part_length, parts_there};
use super::body::UploadBody;
use crate::assets::{UploadId, status_name};
use crate::context::Edge;
use crate::error::{ApiError, Code, ErrorBody};
use crate::extract::{Caller, Workspace};
use crate::openapi::errors;
use crate::params::Params;
use crate::store::keys;

/// Get an upload.
///
/// A pending upload has renewed signed URLs and lists the parts received, so an interrupted upload
/// can resume.
#[utoipa::path(
    get,
    path = "/v1/uploads/{id}",
    tag = "media",
    operation_id = "get_upload",
    params(("id" = String, Path, description = "Upload ID")),
    responses(
        (status = 200, body = UploadBody, description = "The upload"),
        errors::BadQuery, errors::NotFound, errors::StoreFailed,
    )
)]
pub(crate) async fn read(
    State(edge): State<Edge>,
    Caller(client): Caller,
    UploadId(id): UploadId,
    params: Params,
) -> Result<Json<UploadBody>, ApiError> {
    params.only(&[])?;
    let mut asset = edge.asset(&client.workspace, id)?;
    let (store, coordinator) = (&edge.parts.store, &edge.parts.coordinator);
    match notice_arrival(store.as_ref(), coordinator.as_ref(), &asset).await {
        Ok(true) => asset = edge.asset_caught_up(id, |asset| !is_pending(asset)).await?,
        Ok(false) => {}
        // The next request looks again; the upload is as it was.
        Err(error) => tracing::warn!(%id, %error, "failed to check whether an upload has arrived"),
    }
    let upload = edge.describe_upload(&asset).await?;
    Ok(Json(upload.for_scope(client.scope)))
}

/// Complete a multipart upload.
///
/// Idempotent.
#[utoipa::path(
    post,
    path = "/v1/uploads/{id}/complete",
    tag = "media",
    operation_id = "complete_upload",
    params(("id" = String, Path, description = "Upload ID")),
    responses(
        (status = 200, body = UploadBody, description = "The upload, processing or ready"),
        (status = 409, body = ErrorBody, description = "`invalid_state`: parts are missing (listed in `details`), or the upload failed"),
        errors::BadQuery, errors::NotFound, errors::WriteOrStoreFailed,
    )
)]
pub(crate) async fn complete(
    State(edge): State<Edge>,
    Workspace(workspace): Workspace,
    UploadId(id): UploadId,
    params: Params,
) -> Result<Json<UploadBody>, ApiError> {
    params.only(&[])?;
    let asset = edge.asset(&workspace, id)?;
    match asset.status {
        AssetStatus::Pending => {}
        AssetStatus::Processing | AssetStatus::Ready => {
            return Ok(Json(edge.describe_upload(&asset).await?));
        }
        AssetStatus::Failed => return Err(settled(&asset, "completed")),
    }
    let arrival = whole_of_parts(&edge, &asset).await?;
    let command = Command::AssetArrived { asset: id, arrival };
    match edge.propose(command).await? {
        // Another request was first: the result is in the state.
        Outcome::Accepted | Outcome::Rejected(Rejection::AssetNotPending) => {
            let asset = edge.asset_caught_up(id, |asset| !is_pending(asset)).await?;
            if asset.status == AssetStatus::Failed && asset.arrival.is_none() {
                return Err(settled(&asset, "completed"));
            }
            Ok(Json(edge.describe_upload(&asset).await?))
        }
        Outcome::Rejected(Rejection::UnknownAsset) => Err(ApiError::not_found("upload")),
        other => Err(unexpected(id, &other)),
    }
}

/// Every part with the length it must have, or which are not there.
async fn whole_of_parts(edge: &Edge, asset: &Asset) -> Result<Arrival, ApiError> {
    let (Some(layout), Some(size)) = (asset.new.parts, asset.new.size) else {
        return Err(ApiError::new(
            Code::InvalidState,
            "Cannot complete the upload: no file was received. Send it to `upload_url`.",
        ));
    };
    let there = parts_there(edge.parts.store.as_ref(), asset).await?;
    let missing: Vec<u32> = (1..=layout.count)
        .filter(|number| there.get(number).copied() != part_length(asset, *number))
        .collect();
    if missing.is_empty() {
        return Ok(Arrival::Parts { size });
    }
    let message = match missing.as_slice() {
        [number] => format!("Part {number} is missing or has a wrong length."),
        numbers => format!(
            "{} parts are missing or have a wrong length.",
            numbers.len()
        ),
    };
    Err(missing.into_iter().fold(
        ApiError::new(Code::InvalidState, message),
        |error, number| {
            let message = format!("part {number} is missing");
            error.with_detail(&format!("parts[{number}]"), "required", message)
        },
    ))
}

/// Cancel an unfinished upload.
///
/// Renders waiting for it fail.
#[utoipa::path(
    delete,
    path = "/v1/uploads/{id}",
    tag = "media",
    operation_id = "cancel_upload",
    params(("id" = String, Path, description = "Upload ID")),
    responses(
        (status = 200, body = UploadBody, description = "The upload, now failed"),
        (status = 409, body = ErrorBody, description = "`invalid_state`: ready or failed already"),
        errors::BadQuery, errors::NotFound, errors::WriteOrStoreFailed,
    )
)]
pub(crate) async fn remove(
    State(edge): State<Edge>,
    Workspace(workspace): Workspace,
    UploadId(id): UploadId,
    params: Params,
) -> Result<Json<UploadBody>, ApiError> {
    params.only(&[])?;
    let asset = edge.abandon(&workspace, id).await?;
    // What is left, and what a link that still works may yet bring, goes with the clean-up.
    if let Err(error) = edge
        .parts
        .store
        .delete_prefix(&keys::upload_prefix(id))
        .await
    {
        tracing::warn!(%id, %error, "failed to delete a cancelled upload's data");
    }
    Ok(Json(edge.describe_upload(&asset).await?))
}

pub(super) fn is_pending(asset: &Asset) -> bool {
    asset.status == AssetStatus::Pending
}

/// The upload's state does not allow it any more.
pub(super) fn settled(asset: &Asset, verb: &str) -> ApiError {
    ApiError::new(
        Code::InvalidState,
        format!(
            "The upload is {} and cannot be {verb}.",
            status_name(asset.status)
        ),
    )
}

pub(super) fn unexpected(id: cluster::model::AssetId, outcome: &Outcome) -> ApiError {
    tracing::error!(%id, ?outcome, "unexpected outcome of an upload update");
    ApiError::internal()
}
