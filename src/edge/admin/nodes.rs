//! `/admin/v1/nodes`: the registered nodes, how their polls make them look, and whether they are
//! given work.

use axum::Json;
use axum::extract::{Path, State};
use cluster::command::{Command, Outcome, Rejection};
use cluster::model::{NodeId, NodeInfo, NodeState};
use serde::Serialize;
use utoipa::ToSchema;

use crate::context::Edge;
use crate::error::{ApiError, Code, ErrorBody};
use crate::openapi::errors;
use crate::params::Params;
use crate::ports::{NodeDetails, NodeHealth, NodeSight};

/// The nodes of the cluster.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = NodeList)]
pub(crate) struct NodeListBody {
    data: Vec<NodeBody>,
    /// Without a quorum no leader hears from nodes, so running ones are listed as `dead` too.
    has_quorum: bool,
}

/// A node.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = Node)]
pub(crate) struct NodeBody {
    /// Node ID.
    id: u64,
    /// Hostname; null until the node has announced it to the current leader.
    name: Option<String>,
    /// Compositing backend, `cpu` or `gpu`; null like `name`.
    backend: Option<String>,
    /// Name of its speech model; null if it cannot transcribe.
    speech_model: Option<String>,
    /// Font families that another live node has and this one lacks.
    missing_fonts: Vec<String>,
    /// What the node announces, such as its voices, or `missing-encoder:h264`.
    capabilities: Vec<String>,
    /// Problems such as an unusable GPU, a failed golden render or a setting that differs from other nodes.
    warnings: Vec<String>,
    /// Roles: any of `edge`, `coordinator` and `render`.
    roles: Vec<&'static str>,
    /// Listen address, or the hostname of a render-only node.
    address: String,
    /// Build version.
    version: String,
    /// `ready`, `suspect`, `draining`, `quarantined` or `dead`.
    state: &'static str,
    /// Rendering slots.
    slots: SlotsBody,
    /// GPU description.
    gpu: String,
    /// Fingerprints of everything that affects the node's output.
    render_fingerprints: Vec<String>,
    /// Milliseconds until the node's leases expire without a heartbeat.
    lease_expires_in_ms: Option<u64>,
    /// Cache size in bytes.
    cache_bytes: u64,
}

/// Rendering slots of a node.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = Slots)]
struct SlotsBody {
    /// Total slots.
    total: u32,
    /// Slots in use.
    busy: u32,
}

/// List the nodes of the cluster.
#[utoipa::path(get, path = "/admin/v1/nodes", tag = "admin",
    operation_id = "list_nodes",
    responses(
        (status = 200, body = NodeListBody, description = "Every registered node"),
        errors::BadQuery,
    ))]
pub(crate) async fn nodes(
    State(edge): State<Edge>,
    params: Params,
) -> Result<Json<NodeListBody>, ApiError> {
    params.only(&[])?;
    let details = edge.parts.observer.node_details().await;
    let sights = edge.parts.observer.nodes();
    let state = edge.state();
    let data = state
        .nodes
        .values()
        .map(|node| describe(node, sights.get(&node.id).copied(), details.get(&node.id.0)))
        .collect();
    Ok(Json(NodeListBody {
        data,
        has_quorum: edge.parts.observer.raft().has_quorum,
    }))
}

/// Drain a node.
///
/// The node finishes its running tasks and gets no new ones until it is undrained or restarted.
/// Draining a quarantined node prevents its automatic readmission.
#[utoipa::path(post, path = "/admin/v1/nodes/{id}/drain", tag = "admin",
    operation_id = "drain_node",
    params(("id" = u64, Path, description = "Node ID")),
    responses(
        (status = 200, body = NodeBody, description = "The node"),
        errors::BadQuery, errors::NotFound, errors::WriteFailed,
    ))]
pub(crate) async fn drain(
    State(edge): State<Edge>,
    Path(id): Path<String>,
    params: Params,
) -> Result<Json<NodeBody>, ApiError> {
    change(
        &edge,
        &id,
        params,
        &[NodeState::Ready, NodeState::Quarantined],
        NodeState::Draining,
    )
    .await
}

/// Undrain a node.
///
/// Has no effect on a node that is not drained.
#[utoipa::path(post, path = "/admin/v1/nodes/{id}/undrain", tag = "admin",
    operation_id = "undrain_node",
    params(("id" = u64, Path, description = "Node ID")),
    responses(
        (status = 200, body = NodeBody, description = "The node"),
        (status = 409, body = ErrorBody, description = "`invalid_state`: the node is quarantined"),
        errors::BadQuery, errors::NotFound, errors::WriteFailed,
    ))]
pub(crate) async fn undrain(
    State(edge): State<Edge>,
    Path(id): Path<String>,
    params: Params,
) -> Result<Json<NodeBody>, ApiError> {
    change(&edge, &id, params, &[NodeState::Draining], NodeState::Ready).await
}

/// Readmit a quarantined node.
///
/// Has no effect on a node that is not quarantined.
#[utoipa::path(post, path = "/admin/v1/nodes/{id}/readmit", tag = "admin",
    operation_id = "readmit_node",
    params(("id" = u64, Path, description = "Node ID")),
    responses(
        (status = 200, body = NodeBody, description = "The node"),
        (status = 409, body = ErrorBody, description = "`invalid_state`: the node is draining"),
        errors::BadQuery, errors::NotFound, errors::WriteFailed,
    ))]
pub(crate) async fn readmit(
    State(edge): State<Edge>,
    Path(id): Path<String>,
    params: Params,
) -> Result<Json<NodeBody>, ApiError> {
    change(
        &edge,
        &id,
        params,
        &[NodeState::Quarantined],
        NodeState::Ready,
    )
    .await
}

/// Changes a node from one of some states to another. One that is in the other state already stays so.
async fn change(
    edge: &Edge,
    id: &str,
    params: Params,
    from: &[NodeState],
    to: NodeState,
) -> Result<Json<NodeBody>, ApiError> {
    params.only(&[])?;
    let unknown = || ApiError::not_found("node");
    let id = id.parse().map(NodeId).map_err(|_| unknown())?;
    edge.catch_up().await?;
    let current = edge.state().nodes.get(&id).ok_or_else(unknown)?.state;
    if current != to {
        if !from.contains(&current) {
            let message = format!(
                "The node is {}.",
                state_name(current, Some(NodeHealth::Live))
            );
            return Err(ApiError::new(Code::InvalidState, message));
        }
        let command = Command::SetNodeState {
            node: id,
            state: to,
        };
        match edge.propose(command).await? {
            Outcome::Accepted => {}
            Outcome::Rejected(Rejection::UnknownNode) => return Err(unknown()),
            other => {
                tracing::error!(node = %id, outcome = ?other, "unexpected outcome of a node state change");
                return Err(ApiError::internal());
            }
        }
        tracing::info!(node = %id, state = ?to, "node state changed by an operator");
    }
    let node = edge
        .once(|state| {
            state
                .nodes
                .get(&id)
                .filter(|node| node.state == to)
                .cloned()
        })
        .await?;
    let sight = edge.parts.observer.nodes().get(&id).copied();
    let details = edge.parts.observer.node_details().await;
    Ok(Json(describe(&node, sight, details.get(&id.0))))
}

fn describe(node: &NodeInfo, sight: Option<NodeSight>, details: Option<&NodeDetails>) -> NodeBody {
    let roles = [
        ("edge", node.roles.edge),
        ("coordinator", node.roles.coordinator),
        ("render", node.roles.render),
    ];
    NodeBody {
        id: node.id.0,
        name: details.map(|node| node.name.clone()),
        backend: details.map(|node| node.backend.clone()),
        speech_model: details
            .map(|node| node.speech_model.clone())
            .filter(|name| !name.is_empty()),
        missing_fonts: details.map_or_else(Vec::new, |node| node.missing_fonts.clone()),
        capabilities: details.map_or_else(Vec::new, |node| node.capabilities.clone()),
        warnings: details.map_or_else(Vec::new, |node| node.warnings.clone()),
        roles: roles
            .into_iter()
            .filter_map(|(role, is_run)| is_run.then_some(role))
            .collect(),
        address: node.address.clone(),
        version: node.version.clone(),
        state: state_name(node.state, sight.map(|sight| sight.health)),
        slots: SlotsBody {
            total: node.slots,
            busy: busy_slots(sight),
        },
        gpu: node.gpu.clone(),
        render_fingerprints: vec![node.fingerprint.0.to_string()],
        lease_expires_in_ms: sight.map(|sight| sight.lease_expires_in_ms),
        cache_bytes: sight.map_or(0, |sight| sight.cache_bytes),
    }
}

/// A dead node offers no free slot, but runs nothing either.
fn busy_slots(sight: Option<NodeSight>) -> u32 {
    let alive = sight.filter(|sight| sight.health != NodeHealth::Dead);
    alive.map_or(0, |sight| sight.busy_slots)
}

/// A node that does not poll is `dead`, whatever its state in the log.
fn state_name(state: NodeState, health: Option<NodeHealth>) -> &'static str {
    match (health, state) {
        (Some(NodeHealth::Dead) | None, _) => "dead",
        (Some(_), NodeState::Quarantined) => "quarantined",
        (Some(_), NodeState::Draining) => "draining",
        (Some(NodeHealth::Suspect), NodeState::Ready) => "suspect",
        (Some(NodeHealth::Live), NodeState::Ready) => "ready",
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_dead_node_has_no_busy_slots() {
        for (health, busy) in [(NodeHealth::Suspect, 1), (NodeHealth::Dead, 0)] {
            let sight = NodeSight {
                health,
                busy_slots: 1,
                lease_expires_in_ms: 0,
                cache_bytes: 0,
            };
            assert_eq!(busy_slots(Some(sight)), busy);
        }
    }

    #[test]
    fn a_node_has_one_state_name_from_its_log_state_and_its_health() {
        use NodeHealth::{Dead, Live, Suspect};
        for (state, health, name) in [
            (NodeState::Ready, Some(Live), "ready"),
            (NodeState::Ready, Some(Suspect), "suspect"),
            (NodeState::Draining, Some(Suspect), "draining"),
            (NodeState::Quarantined, Some(Live), "quarantined"),
            (NodeState::Quarantined, Some(Dead), "dead"),
            (NodeState::Ready, None, "dead"),
        ] {
            assert_eq!(state_name(state, health), name);
        }
    }
}
