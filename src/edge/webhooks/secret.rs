//! Secrets: a new one for an endpoint, and the workspace's own for per-request URLs.

use axum::Json;
use axum::extract::State;
use cluster::command::{Command, Outcome, Rejection, Resealed};
use cluster::model::{Endpoint, Sealed, Secret};

use super::body::{SecretBody, WebhookBody};
use super::endpoints::describe;
use super::{WebhookId, endpoint};
use crate::context::{Edge, Shared};
use crate::error::{ApiError, Code, ErrorBody};
use crate::extract::Workspace;
use crate::openapi::errors;
use crate::params::Params;
use crate::webhook::{fresh_secret, text_of};

/// How long the former secret signs beside the new one (API.md §7).
const OVERLAP_MILLIS: u64 = 24 * 3600 * 1000;

/// Rotate an endpoint's signing secret.
///
/// For 24 hours, deliveries are also signed with the previous secret. In the hosted dialect, this
/// replaces the workspace's one secret, without overlap.
#[utoipa::path(
    post,
    path = "/v1/webhooks/{id}/rotate-secret",
    tag = "webhooks",
    operation_id = "rotate_webhook_secret",
    params(("id" = String, Path, description = "Endpoint ID")),
    responses(
        (status = 200, body = WebhookBody, description = "The endpoint, with its new secret"),
        (status = 409, body = ErrorBody, description = "`invalid_state`: the workspace's secret was changed concurrently"),
        errors::BadQuery, errors::NotFound, errors::CommitOrStoreFailed,
    )
)]
pub(crate) async fn rotate(
    State(edge): State<Edge>,
    Workspace(workspace): Workspace,
    WebhookId(id): WebhookId,
    params: Params,
) -> Result<Json<WebhookBody>, ApiError> {
    params.only(&[])?;
    let secret = fresh_secret();
    let sealed = edge.parts.sealer.seal(&secret);
    if edge.config().is_hosted() {
        let endpoint = endpoint(&edge.state(), &workspace, id)?;
        let body = describe(&edge, &endpoint);
        replace_workspace_secret(&edge, &workspace, sealed).await?;
        return Ok(Json(body.with_secret(text_of(&secret))));
    }
    let command = Command::RotateSecret {
        endpoint: id,
        workspace: workspace.clone(),
        secret: sealed.clone(),
        overlap_millis: OVERLAP_MILLIS,
    };
    match edge.propose(command).await? {
        Outcome::Accepted => {}
        Outcome::Rejected(Rejection::UnknownEndpoint) => {
            return Err(ApiError::not_found("webhook"));
        }
        other => {
            tracing::error!(outcome = ?other, "unexpected outcome of a webhook secret rotation");
            return Err(ApiError::internal());
        }
    }
    let endpoint = edge
        .once(|state| {
            let endpoint = state.endpoint_of(id, &workspace)?;
            (endpoint.secret.current == sealed).then(|| endpoint.clone())
        })
        .await?;
    let body = describe(&edge, &endpoint);
    Ok(Json(body.with_secret(text_of(&secret))))
}

/// Rotate the signing secret for `webhook_url` deliveries.
///
/// For 24 hours, deliveries are also signed with the previous secret. In the hosted dialect, there is no overlap.
#[utoipa::path(
    post,
    path = "/v1/webhooks/secret/rotate",
    tag = "webhooks",
    operation_id = "rotate_workspace_secret",
    responses(
        (status = 200, body = SecretBody, description = "The new secret"),
        (status = 409, body = ErrorBody, description = "`invalid_state`: the secret was changed concurrently"),
        errors::BadQuery, errors::CommitOrStoreFailed,
    )
)]
pub(crate) async fn rotate_workspace(
    State(edge): State<Edge>,
    Workspace(workspace): Workspace,
    params: Params,
) -> Result<Json<SecretBody>, ApiError> {
    params.only(&[])?;
    let secret = fresh_secret();
    let sealed = edge.parts.sealer.seal(&secret);
    if edge.config().is_hosted() {
        replace_workspace_secret(&edge, &workspace, sealed).await?;
    } else {
        let command = Command::RotateWorkspaceSecret {
            workspace: workspace.clone(),
            secret: sealed.clone(),
            overlap_millis: OVERLAP_MILLIS,
        };
        edge.propose(command).await?;
        edge.once(|state| {
            state
                .secrets
                .get(&workspace)?
                .sealed()
                .any(|one| *one == sealed)
                .then_some(())
        })
        .await?;
    }
    Ok(Json(SecretBody {
        secret: text_of(&secret),
    }))
}

/// Rotates with `Reseal`, which is a compare-and-swap of stored secrets.
async fn replace_workspace_secret(
    edge: &Edge,
    workspace: &str,
    new: Sealed,
) -> Result<(), ApiError> {
    let old = edge.workspace_secret(workspace).await?.current;
    let command = Command::Reseal(vec![Resealed {
        from: old.clone(),
        to: new.clone(),
    }]);
    edge.propose(command).await?;
    let is_replaced = edge
        .once(|state| {
            let current = &state.secrets.get(workspace)?.current;
            (*current != old).then_some(*current == new)
        })
        .await?;
    if !is_replaced {
        let message = "Cannot rotate the secret: it was changed concurrently. Retry the request.";
        return Err(ApiError::new(Code::InvalidState, message));
    }
    Ok(())
}

/// Get the signing secret for `webhook_url` deliveries.
///
/// One secret per workspace, generated on first use. In the hosted dialect it signs all deliveries.
#[utoipa::path(
    get,
    path = "/v1/webhooks/secret",
    tag = "webhooks",
    operation_id = "get_webhook_secret",
    responses(
        (status = 200, body = SecretBody, description = "The secret"),
        (status = 500, body = ErrorBody, description = "`internal`: the secret was encrypted with a different `cluster.secret`"),
        errors::BadQuery, errors::CommitOrStoreFailed,
    )
)]
pub(crate) async fn secret(
    State(edge): State<Edge>,
    Workspace(workspace): Workspace,
    params: Params,
) -> Result<Json<SecretBody>, ApiError> {
    params.only(&[])?;
    let secret = edge.workspace_secret_text(&workspace).await?;
    Ok(Json(SecretBody { secret }))
}

impl Shared {
    /// The secret that signs deliveries to `endpoint`.
    pub(crate) async fn endpoint_secret(&self, endpoint: &Endpoint) -> Result<Secret, ApiError> {
        if self.config().is_hosted() {
            return self.workspace_secret(&endpoint.workspace).await;
        }
        Ok(endpoint.secret.clone())
    }

    /// The workspace's secret as it is issued to the client.
    pub(super) async fn workspace_secret_text(&self, workspace: &str) -> Result<String, ApiError> {
        let secret = self.workspace_secret(workspace).await?;
        let opened = self.parts.sealer.open(&secret.current).map_err(|error| {
            tracing::error!(%error, "failed to decrypt the workspace's webhook secret");
            ApiError::internal()
        })?;
        Ok(text_of(&opened))
    }

    /// The workspace's secret, drawn if it has none.
    pub(crate) async fn workspace_secret(&self, workspace: &str) -> Result<Secret, ApiError> {
        if let Some(secret) = self.state().secrets.get(workspace) {
            return Ok(secret.clone());
        }
        let command = Command::KeepSecret {
            workspace: workspace.to_owned(),
            secret: self.parts.sealer.seal(&fresh_secret()),
        };
        self.propose(command).await?;
        // Of two that race the first is kept, and both are answered with it.
        self.once(|state| state.secrets.get(workspace).cloned())
            .await
    }
}
