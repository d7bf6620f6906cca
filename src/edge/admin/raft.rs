//! `/admin/v1/raft`: the coordinators as this process sees them, and which processes they are.

use std::collections::BTreeMap;

use axum::Json;
use axum::extract::{Path, State};
use cluster::coordinator::ChangeError;
use cluster::model::NodeId;

use crate::context::Edge;
use crate::error::{ApiError, Code, ErrorBody};
use crate::openapi::errors;
use crate::params::Params;
use crate::ports::{DifferingSetting, FormerSecretBody, RaftBody};
use crate::timestamp::rfc3339;
use crate::uploads::UPLOAD_TTL;
use crate::webhook::{SEALING_KEY_FILE, stored_secrets};

/// Get the Raft group's state.
#[utoipa::path(get, path = "/admin/v1/raft", tag = "admin",
    operation_id = "get_raft",
    responses(
        (status = 200, body = RaftBody, description = "The group as this node sees it"),
        errors::BadQuery,
    ))]
pub(crate) async fn raft(
    State(edge): State<Edge>,
    params: Params,
) -> Result<Json<RaftBody>, ApiError> {
    params.only(&[])?;
    Ok(Json(group(&edge)))
}

/// Add a coordinator to the Raft group.
///
/// The coordinator must be running with this cluster's certificates or secret, and with a current
/// member in `cluster.peers`. Responds once it has replicated the log and become a voter. For an
/// existing member, updates the address.
#[utoipa::path(post, path = "/admin/v1/raft/members", tag = "admin",
    operation_id = "add_raft_member",
    params(("address" = String, Query, description = "The coordinator's `cluster.advertise`, as host:port")),
    responses(
        (status = 200, body = RaftBody, description = "The updated Raft group"),
        (status = 409, body = ErrorBody, description = "`invalid_state`: the membership change was rejected"),
        errors::BadQuery, errors::CommitFailed,
    ))]
pub(crate) async fn add_member(
    State(edge): State<Edge>,
    params: Params,
) -> Result<Json<RaftBody>, ApiError> {
    let params = params.only(&["address"])?;
    let address = params.text("address").filter(|address| is_address(address));
    let address = address.ok_or_else(|| {
        let message =
            "`address` must be the host and port of a coordinator, such as `b.example:7900`.";
        ApiError::new(Code::InvalidParameter, message)
    })?;
    edge.parts.observer.add_member(address.to_owned()).await?;
    tracing::info!(address, "a coordinator was added");
    Ok(changed_group(&edge).await)
}

/// Remove a coordinator from the Raft group.
///
/// The coordinator exits when it detects its removal. The request is rejected if the reachable voters would be no
/// majority afterwards.
#[utoipa::path(delete, path = "/admin/v1/raft/members/{id}", tag = "admin",
    operation_id = "remove_raft_member",
    params(("id" = u64, Path, description = "Node ID")),
    responses(
        (status = 200, body = RaftBody, description = "The updated Raft group"),
        (status = 409, body = ErrorBody, description = "`invalid_state`: the membership change was rejected"),
        errors::BadQuery, errors::NotFound, errors::CommitFailed,
    ))]
pub(crate) async fn remove_member(
    State(edge): State<Edge>,
    Path(id): Path<String>,
    params: Params,
) -> Result<Json<RaftBody>, ApiError> {
    params.only(&[])?;
    edge.catch_up().await?;
    let id = id.parse().map(NodeId).ok().filter(|id| {
        let group = edge.parts.observer.raft();
        let mut members = group.voters.iter().chain(&group.learners);
        members.any(|member| member.id == id.0)
    });
    let id = id.ok_or_else(|| ApiError::not_found("coordinator"))?;
    edge.parts.observer.remove_member(id).await?;
    tracing::info!(%id, "a coordinator was removed");
    Ok(changed_group(&edge).await)
}

/// The group after a committed change. That has succeeded even if it leaves no leader for a while, as a leader's removal does.
async fn changed_group(edge: &Edge) -> Json<RaftBody> {
    let _ = edge.catch_up().await;
    Json(group(edge))
}

/// The group as this process sees it, with what is known of former secrets and of the settings.
fn group(edge: &Edge) -> RaftBody {
    let state = edge.state();
    let sealer = &edge.parts.sealer;
    let mut sealed = BTreeMap::<&str, usize>::new();
    for secret in stored_secrets(&state) {
        if let Some(former) = sealer.former_of(secret) {
            *sealed.entry(former).or_default() += 1;
        }
    }
    // Each server signs with the present secret from its start on.
    let of_manifests = if state.library.batches.is_empty() {
        UPLOAD_TTL
    } else {
        crate::batches::rows::MAX_LINK_TTL
    };
    let longest = edge.config().url_ttl.max(of_manifests);
    let left = longest.saturating_sub(edge.begun.elapsed());
    let left = u64::try_from(left.as_millis()).unwrap_or(u64::MAX);
    let links_until = (left > 0).then(|| rfc3339(edge.now().plus_millis(left)));
    let former = sealer.former().map(|id| FormerSecretBody {
        id: id.to_owned(),
        sealed_secrets: sealed.get(id).copied().unwrap_or(0),
        // Links are signed with the cluster's secrets alone.
        links_until: links_until.clone().filter(|_| id != SEALING_KEY_FILE),
    });
    let observer = &edge.parts.observer;
    let differing = observer.differing_settings().into_iter();
    let differing = differing.map(|(name, values)| DifferingSetting::new(name, values));
    RaftBody {
        former_secrets: former.collect(),
        differing_settings: differing.collect(),
        ..observer.raft()
    }
}

fn is_address(text: &str) -> bool {
    text.rsplit_once(':').is_some_and(|(host, port)| {
        !host.is_empty() && port.parse::<u16>().is_ok_and(|port| port > 0)
    })
}

impl From<ChangeError> for ApiError {
    fn from(error: ChangeError) -> Self {
        match error {
            ChangeError::NoLeader => Self::new(
                Code::NoLeader,
                "The cluster has no leader; nothing was changed. Retry the request.",
            ),
            ChangeError::Refused(reason) => Self::new(Code::InvalidState, format!("{reason}.")),
            ChangeError::Unknown => Self::new(
                Code::CommitUnknown,
                "The outcome of the membership change is unknown; check `/admin/v1/raft`.",
            ),
        }
    }
}
