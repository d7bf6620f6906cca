//! `GET /admin/v1/actors`: the supervision trees of all processes.

use axum::Json;
use axum::extract::State;
use cluster::model::{NodeId, NodeState};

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
    let state = edge.state();
    for process in &mut cluster.children {
        let id = process.state["node"].as_u64().map(NodeId);
        if let Some(node) = id.and_then(|id| state.nodes.get(&id)) {
            show_node_state(process, node.state);
        }
    }
    let Some(node) = node else {
        return Ok(Json(cluster));
    };
    let is_asked = |process: &ActorBody| process.state["node"] == node;
    let process = cluster.children.iter().position(is_asked);
    let process = process.ok_or_else(|| ApiError::not_found("node"))?;
    Ok(Json(cluster.children.swap_remove(process)))
}

/// The leader enforces a drain or a quarantine. The node's own actor knows only whether its process is stopping.
fn show_node_state(actor: &mut ActorBody, state: NodeState) {
    let flag = match state {
        NodeState::Ready => return,
        NodeState::Draining => "is_draining",
        NodeState::Quarantined => "is_quarantined",
    };
    if actor.kind == "NodeActor"
        && let Some(fields) = actor.state.as_object_mut()
    {
        fields.insert(flag.to_owned(), "true".into());
    }
    for child in &mut actor.children {
        show_node_state(child, state);
    }
}
