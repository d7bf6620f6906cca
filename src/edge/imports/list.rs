//! `GET /v1/imports`: the workspace's imports, newest first.

use axum::extract::State;
use axum::response::Response;
use cluster::model::{AssetKind, AssetStatus};
use cluster::state::AssetGroup;

use super::body::ImportListBody;
use crate::asset_pages::asset_page;
use crate::context::Edge;
use crate::error::ApiError;
use crate::extract::Caller;
use crate::openapi::errors;
use crate::pages::Listing;
use crate::params::Params;

const STATUSES: [(&str, AssetStatus); 3] = [
    ("processing", AssetStatus::Processing),
    ("ready", AssetStatus::Ready),
    ("failed", AssetStatus::Failed),
];

/// List imports, newest first.
///
/// A cursor stays valid while new imports arrive.
#[utoipa::path(
    get,
    path = "/v1/imports",
    tag = "media",
    operation_id = "list_imports",
    params(
        ("limit" = Option<u64>, Query, minimum = 1, maximum = 100, description = "Page size; default 20"),
        ("cursor" = Option<String>, Query, description = "`next_cursor` of the previous page"),
        ("status" = Option<String>, Query, description = "Only imports with this status"),
    ),
    responses(
        (status = 200, body = ImportListBody, description = "A page of imports"),
        errors::BadPage,
    )
)]
pub(crate) async fn list(
    State(edge): State<Edge>,
    Caller(client): Caller,
    params: Params,
) -> Result<Response, ApiError> {
    let listing = Listing::new(edge, client, "imports", params, &["status"])?;
    let status = listing.params.choice("status", &STATUSES)?;
    let filter = move |group: AssetGroup| status.is_none_or(|status| group.status == status);
    listing
        .respond(
            asset_page(AssetKind::Import, filter),
            |edge, asset| async move { Ok(Some(edge.describe_import(&asset))) },
        )
        .await
}
