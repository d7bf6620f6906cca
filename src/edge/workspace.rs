//! `GET /v1/workspace` and `/v1/workspace/assets`.

use axum::Json;
use axum::extract::State;
use axum::response::Response;
use cluster::model::{Asset, AssetKind};
use serde::Serialize;
use utoipa::ToSchema;

use super::asset_pages::asset_page;
use super::assets::ProbeBody;
use super::context::Edge;
use super::error::ApiError;
use super::extract::{Caller, Workspace};
use super::pages::Listing;
use super::params::Params;
use super::timestamp::rfc3339;
use crate::openapi::errors;

/// A workspace. It has no account, so the hosted API's account fields are null.
#[derive(Debug, Default, Serialize, ToSchema)]
#[schema(as = Workspace)]
pub(crate) struct WorkspaceBody {
    /// Same as `name`.
    id: String,
    /// Workspace name.
    name: String,
    /// Always null.
    #[schema(format = DateTime)]
    created_at: Option<String>,
    /// Always null.
    email: Option<String>,
    /// Always null.
    email_verified: Option<bool>,
    /// Always null.
    plan: Option<String>,
    /// Always null.
    plan_status: Option<String>,
}

/// A ready video or audio upload.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = WorkspaceAsset)]
pub(crate) struct AssetBody {
    /// Upload ID.
    id: String,
    /// URL to use in compositions.
    #[schema(format = "uri")]
    source_url: String,
    /// `video`, or `audio` for a file without a video track.
    kind: &'static str,
    /// Duration in seconds.
    duration: Option<f64>,
    /// Display width in pixels.
    width: Option<u32>,
    /// Display height in pixels.
    height: Option<u32>,
    /// Creation time.
    #[schema(format = DateTime)]
    created_at: String,
}

/// A page of ready uploads, newest first.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = WorkspaceAssetList)]
pub(crate) struct AssetListBody {
    /// The uploads.
    data: Vec<AssetBody>,
    /// Pass as `cursor` to get the next page.
    next_cursor: Option<String>,
    /// Whether there is a next page.
    has_more: bool,
}

/// Get the workspace of the API key.
#[utoipa::path(get, path = "/v1/workspace", tag = "workspace",
    operation_id = "get_workspace",
    responses(
        (status = 200, body = WorkspaceBody, description = "The workspace"),
        errors::BadQuery,
    ))]
pub(super) async fn read(
    Workspace(workspace): Workspace,
    params: Params,
) -> Result<Json<WorkspaceBody>, ApiError> {
    params.only(&[])?;
    Ok(Json(WorkspaceBody {
        id: workspace.clone(),
        name: workspace,
        ..WorkspaceBody::default()
    }))
}

/// List the ready video and audio uploads, newest first.
#[utoipa::path(get, path = "/v1/workspace/assets", tag = "workspace",
    operation_id = "list_workspace_assets",
    params(
        ("limit" = Option<usize>, Query, minimum = 1, maximum = 100, description = "Page size; default 20"),
        ("cursor" = Option<String>, Query, description = "`next_cursor` of the previous page"),
    ),
    responses(
        (status = 200, body = AssetListBody, description = "A page of uploads"),
        errors::BadPage,
    ))]
pub(super) async fn assets(
    State(edge): State<Edge>,
    Caller(client): Caller,
    params: Params,
) -> Result<Response, ApiError> {
    let listing = Listing::new(edge, client, "assets", params, &[])?;
    listing
        .respond(
            asset_page(AssetKind::Upload, |group| group.is_playable),
            |edge, asset| async move { Ok(Some(describe(&edge, &asset))) },
        )
        .await
}

/// Whether the detected MIME type starts with `prefix`.
fn has_type(asset: &Asset, prefix: &str) -> bool {
    let file = asset.ingested.as_ref();
    file.is_some_and(|file| file.content_type.starts_with(prefix))
}

fn describe(edge: &Edge, asset: &Asset) -> AssetBody {
    let probe = ProbeBody::of(asset);
    let probe = probe.as_ref();
    // A video container can hold audio alone.
    let is_video = has_type(asset, "video/") && probe.is_none_or(|probe| probe.width.is_some());
    AssetBody {
        id: asset.id().to_string(),
        source_url: edge.source_url(asset),
        kind: if is_video { "video" } else { "audio" },
        duration: probe.and_then(|probe| probe.duration),
        width: probe.and_then(|probe| probe.width),
        height: probe.and_then(|probe| probe.height),
        created_at: rfc3339(asset.created_at),
    }
}
