//! Reading, listing, removing and trying endpoints.

use std::time::Instant;

use axum::Json;
use axum::extract::State;
use axum::http::StatusCode;
use cluster::command::{Command, Outcome, Rejection};
use cluster::model::Endpoint;

use super::body::{TestBody, WebhookBody, WebhookListBody};
use super::{WebhookId, endpoint};
use crate::context::Edge;
use crate::error::{ApiError, ErrorBody};
use crate::extract::Workspace;
use crate::openapi::errors;
use crate::params::Params;

/// List the workspace's webhook endpoints.
#[utoipa::path(
    get,
    path = "/v1/webhooks",
    tag = "webhooks",
    operation_id = "list_webhooks",
    responses(
        (status = 200, body = WebhookListBody, description = "The endpoints"),
        errors::BadQuery,
    )
)]
pub(crate) async fn list(
    State(edge): State<Edge>,
    Workspace(workspace): Workspace,
    params: Params,
) -> Result<Json<WebhookListBody>, ApiError> {
    params.only(&[])?;
    let owner = workspace.clone();
    let list = move |edge: &Edge| {
        let state = edge.state();
        let endpoints = state.endpoints.values();
        let own = endpoints.filter(|endpoint| endpoint.workspace == owner);
        own.map(|endpoint| WebhookBody::of(endpoint, state.last_attempt(endpoint)))
            .collect()
    };
    let data = edge.in_turn(&workspace, list).await?;
    Ok(Json(WebhookListBody {
        data,
        has_more: false,
        next_cursor: None,
    }))
}

/// Get a webhook endpoint.
#[utoipa::path(
    get,
    path = "/v1/webhooks/{id}",
    tag = "webhooks",
    operation_id = "get_webhook",
    params(("id" = String, Path, description = "Endpoint ID")),
    responses(
        (status = 200, body = WebhookBody, description = "The endpoint"),
        errors::BadQuery, errors::NotFound,
    )
)]
pub(crate) async fn read(
    State(edge): State<Edge>,
    Workspace(workspace): Workspace,
    WebhookId(id): WebhookId,
    params: Params,
) -> Result<Json<WebhookBody>, ApiError> {
    params.only(&[])?;
    let endpoint = endpoint(&edge.state(), &workspace, id)?;
    Ok(Json(describe(&edge, &endpoint)))
}

/// An endpoint with the time of its latest attempt.
pub(super) fn describe(edge: &Edge, endpoint: &Endpoint) -> WebhookBody {
    WebhookBody::of(endpoint, edge.state().last_attempt(endpoint))
}

/// Delete a webhook endpoint.
///
/// Its pending deliveries are dropped.
#[utoipa::path(
    delete,
    path = "/v1/webhooks/{id}",
    tag = "webhooks",
    operation_id = "delete_webhook",
    params(("id" = String, Path, description = "Endpoint ID")),
    responses(
        (status = 204, description = "The endpoint is deleted"),
        errors::BadQuery, errors::NotFound, errors::CommitFailed,
    )
)]
pub(crate) async fn delete(
    State(edge): State<Edge>,
    Workspace(workspace): Workspace,
    WebhookId(id): WebhookId,
    params: Params,
) -> Result<StatusCode, ApiError> {
    params.only(&[])?;
    let command = Command::DeleteEndpoint {
        endpoint: id,
        workspace,
    };
    match edge.propose(command).await? {
        Outcome::Accepted => {}
        Outcome::Rejected(Rejection::UnknownEndpoint) => {
            return Err(ApiError::not_found("webhook"));
        }
        other => {
            tracing::error!(outcome = ?other, "unexpected outcome of a webhook endpoint deletion");
            return Err(ApiError::internal());
        }
    }
    edge.once(|state| (!state.endpoints.contains_key(&id)).then_some(()))
        .await?;
    Ok(StatusCode::NO_CONTENT)
}

/// Send a test event to an endpoint.
///
/// Sends a signed `webhook.test` event and returns the result. The event is neither retried nor
/// listed among the deliveries.
#[utoipa::path(
    post,
    path = "/v1/webhooks/{id}/test",
    tag = "webhooks",
    operation_id = "test_webhook",
    params(("id" = String, Path, description = "Endpoint ID")),
    responses(
        (status = 200, body = TestBody, description = "The test result"),
        (status = 429, body = ErrorBody, description = "`rate_limited`: too many requests or concurrent tests"),
        (status = 503, body = ErrorBody, description = "`draining`"),
        errors::BadQuery, errors::NotFound,
    )
)]
pub(crate) async fn test(
    State(edge): State<Edge>,
    Workspace(workspace): Workspace,
    WebhookId(id): WebhookId,
    params: Params,
) -> Result<Json<TestBody>, ApiError> {
    params.only(&[])?;
    let endpoint = endpoint(&edge.state(), &workspace, id)?;
    edge.refuse_if_draining()?;
    let message = "Too many webhook tests are in progress; retry when they have finished.";
    let _place = edge.places.test_calls.admit(&workspace, message)?;
    let begun = Instant::now();
    let outcome = edge.test_call(&endpoint).await?;
    let duration_ms = u64::try_from(begun.elapsed().as_millis()).unwrap_or(u64::MAX);
    let (status, error) = match outcome {
        Ok(reply) => (Some(reply.status), reply.error),
        Err(reason) => (None, Some(reason)),
    };
    Ok(Json(TestBody {
        delivered: error.is_none(),
        status,
        error,
        duration_ms,
    }))
}
