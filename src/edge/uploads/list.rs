//! `GET /v1/uploads`: the workspace's uploads, newest first.

use axum::extract::State;
use axum::response::Response;
use cluster::model::{AssetKind, AssetStatus};
use cluster::state::AssetGroup;

use super::body::UploadListBody;
use crate::asset_pages::asset_page;
use crate::context::Edge;
use crate::error::ApiError;
use crate::extract::Caller;
use crate::openapi::errors;
use crate::pages::Listing;
use crate::params::Params;

const STATUSES: [(&str, AssetStatus); 4] = [
    ("pending", AssetStatus::Pending),
    ("processing", AssetStatus::Processing),
    ("ready", AssetStatus::Ready),
    ("failed", AssetStatus::Failed),
];

/// List uploads, newest first.
///
/// A cursor stays valid while new uploads arrive. `parts` is null here; get the upload for them.
#[utoipa::path(
    get,
    path = "/v1/uploads",
    tag = "media",
    operation_id = "list_uploads",
    params(
        ("limit" = Option<u64>, Query, minimum = 1, maximum = 100, description = "Page size; default 20"),
        ("cursor" = Option<String>, Query, description = "`next_cursor` of the previous page"),
        ("status" = Option<String>, Query, description = "Only uploads with this status"),
    ),
    responses(
        (status = 200, body = UploadListBody, description = "A page of uploads"),
        errors::BadPage,
    )
)]
pub(crate) async fn list(
    State(edge): State<Edge>,
    Caller(client): Caller,
    params: Params,
) -> Result<Response, ApiError> {
    let scope = client.scope;
    let listing = Listing::new(edge, client, "uploads", params, &["status"])?;
    let status = listing.params.choice("status", &STATUSES)?;
    let filter = move |group: AssetGroup| status.is_none_or(|status| group.status == status);
    listing
        .respond(
            asset_page(AssetKind::Upload, filter),
            move |edge, asset| async move {
                let upload = edge.describe_upload_item(&asset).await?;
                Ok(Some(upload.for_scope(scope)))
            },
        )
        .await
}
