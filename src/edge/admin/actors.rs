//! `GET /admin/v1/actors`: the supervision trees of all processes.

use axum::Json;
use axum::extract::State;

use crate::context::Edge;
use crate::error::{ApiError, ErrorBody};
use crate::openapi::errors;
use crate::params::Params;
use crate::ports::ActorBody;

/// Get the cluster's supervision trees.
///
/// Each child of the root is a process with a snapshot of its actors, at most a few seconds old. A
/// process disappears shortly after it exits.
#[utoipa::path(get, path = "/admin/v1/actors", tag = "admin",
    operation_id = "get_actors",
    params(("node" = Option<u64>, Query, description = "Filter by node ID")),
    responses(
        (status = 200, body = ActorBody, description = "The tree of the cluster, or of one node"),
        (status = 404, body = ErrorBody, description = "`not_found`: no such node"),
        errors::BadQuery,
    ))]
pub(crate) async fn actors(
    State(edge): State<Edge>,
    params: Params,
) -> Result<Json<ActorBody>, ApiError> {
    let params = params.only(&["node"])?;
    let node = params.integer("node", 0..=u64::MAX)?;
    let mut cluster = edge.parts.observer.actors().await;
    let Some(node) = node else {
        return Ok(Json(cluster));
    };
    let is_asked = |process: &ActorBody| process.state["node"] == node;
    let process = cluster.children.iter().position(is_asked);
    let process = process.ok_or_else(|| ApiError::not_found("node"))?;
    Ok(Json(cluster.children.swap_remove(process)))
}
