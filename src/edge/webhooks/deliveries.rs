//! The log of deliveries, of one endpoint and of the workspace, and trying one again.

use std::sync::Arc;

use axum::extract::State;
use axum::http::StatusCode;
use axum::response::Response;
use axum::{Extension, Json};
use cluster::command::{Command, Outcome, Rejection};
use cluster::model::{Delivery, DeliveryStatus, EndpointId};

use super::body::{DeliveryBody, DeliveryListBody, STATUSES, goes_to};
use super::{DeliveryOf, WebhookId, endpoint};
use crate::access::Standing;
use crate::context::Edge;
use crate::error::{ApiError, Code, ErrorBody};
use crate::extract::{Caller, OPERATORS, Workspace};
use crate::openapi::errors;
use crate::pages::PageRequest;
use crate::params::Params;

/// List an endpoint's deliveries, newest first.
#[utoipa::path(
    get,
    path = "/v1/webhooks/{id}/deliveries",
    tag = "webhooks",
    operation_id = "list_webhook_deliveries",
    params(
        ("id" = String, Path, description = "Endpoint ID"),
        ("limit" = Option<usize>, Query, minimum = 1, maximum = 100,
            description = "Page size; default 20"),
        ("cursor" = Option<String>, Query, description = "`next_cursor` of the previous page"),
        ("status" = Option<String>, Query, description = "Only deliveries with this status"),
    ),
    responses(
        (status = 200, body = DeliveryListBody, description = "A page of deliveries"),
        errors::BadPage, errors::NotFound,
    )
)]
pub(crate) async fn deliveries(
    State(edge): State<Edge>,
    Caller(client): Caller,
    WebhookId(id): WebhookId,
    params: Params,
) -> Result<Response, ApiError> {
    let (standing, workspace) = (client.standing(), client.workspace);
    let endpoint = endpoint(&edge.state(), &workspace, id)?;
    let list = format!("deliveries of {id}");
    page(
        edge,
        standing,
        &workspace,
        (&list, params),
        Some(endpoint.id),
    )
    .await
}

/// List the workspace's deliveries, newest first.
///
/// Includes deliveries to deleted endpoints and to a request's `webhook_url`.
#[utoipa::path(
    get,
    path = "/v1/webhooks/deliveries",
    tag = "webhooks",
    operation_id = "list_deliveries",
    params(
        ("limit" = Option<usize>, Query, minimum = 1, maximum = 100,
            description = "Page size; default 20"),
        ("cursor" = Option<String>, Query, description = "`next_cursor` of the previous page"),
        ("status" = Option<String>, Query, description = "Only deliveries with this status"),
    ),
    responses(
        (status = 200, body = DeliveryListBody, description = "A page of deliveries"),
        errors::BadPage,
    )
)]
pub(crate) async fn all_deliveries(
    State(edge): State<Edge>,
    Caller(client): Caller,
    params: Params,
) -> Result<Response, ApiError> {
    let (standing, workspace) = (client.standing(), client.workspace);
    page(edge, standing, &workspace, ("deliveries", params), None).await
}

/// List the webhook deliveries of every workspace, newest first.
#[utoipa::path(get, path = "/admin/v1/deliveries", tag = "admin", operation_id = "list_all_deliveries",
    params(
        ("limit" = Option<usize>, Query, minimum = 1, maximum = 100, description = "Page size; default 20"),
        ("cursor" = Option<String>, Query, description = "`next_cursor` of the previous page"),
        ("status" = Option<String>, Query, description = "Only deliveries with this status"),
    ),
    responses(
        (status = 200, body = DeliveryListBody, description = "A page of deliveries"),
        errors::BadPage,
    ))]
pub(crate) async fn admin_deliveries(
    State(edge): State<Edge>,
    Extension(standing): Extension<Standing>,
    params: Params,
) -> Result<Response, ApiError> {
    page(edge, standing, OPERATORS, ("deliveries", params), None).await
}

/// The page of a workspace's deliveries, or of those to one `endpoint`.
async fn page(
    edge: Edge,
    standing: Standing,
    workspace: &str,
    (list, params): (&str, Params),
    endpoint: Option<EndpointId>,
) -> Result<Response, ApiError> {
    let params = params.only(&["limit", "cursor", "status"])?;
    let page = PageRequest::read(list, workspace, &params, &["status"])?;
    let status = params.choice("status", &STATUSES)?;
    let owner = workspace.to_owned();
    let select = move |edge: &Edge| {
        let state = edge.state();
        let shown = state
            .list_deliveries(page.range(&owner), |group| {
                (endpoint.is_none() || group.endpoint == endpoint)
                    && status.is_none_or(|status| group.status == status)
            })
            .map(Arc::clone);
        page.of(shown, |delivery: &Arc<Delivery>| delivery.id.0)
    };
    let page = edge.in_turn(workspace, select).await?;
    let admitted = {
        let edge = edge.clone();
        move || standing.holds(&edge)
    };
    page.respond(admitted, move |delivery| {
        let state = edge.state();
        async move { Ok(Some(DeliveryBody::of(&delivery, &state))) }
    })
    .await
}

/// Retry an endpoint's finished delivery.
///
/// Sends the same body and `webhook-id` immediately and restarts the retry schedule.
#[utoipa::path(
    post,
    path = "/v1/webhooks/{id}/deliveries/{delivery_id}/retry",
    tag = "webhooks",
    operation_id = "retry_webhook_delivery",
    params(
        ("id" = String, Path, description = "Endpoint ID"),
        ("delivery_id" = String, Path, description = "Delivery ID"),
    ),
    responses(
        (status = 202, body = DeliveryBody, description = "The delivery, pending again"),
        (status = 409, body = ErrorBody, description = "`invalid_state`: the delivery is pending, or its endpoint is disabled"),
        errors::BadQuery, errors::NotFound, errors::CommitOrStoreFailed,
    )
)]
pub(crate) async fn retry(
    State(edge): State<Edge>,
    Workspace(workspace): Workspace,
    WebhookId(id): WebhookId,
    DeliveryOf(delivery): DeliveryOf,
    params: Params,
) -> Result<(StatusCode, Json<DeliveryBody>), ApiError> {
    params.only(&[])?;
    let state = edge.state();
    let endpoint = endpoint(&state, &workspace, id)?;
    let known = state.deliveries.get(&delivery);
    let Some(before) = known.filter(|known| goes_to(known, &endpoint)) else {
        return Err(ApiError::not_found("delivery"));
    };
    try_again(&edge, workspace, before).await
}

/// Retry any finished delivery.
///
/// Like retrying an endpoint's delivery, but also covers deliveries to a request's `webhook_url`.
#[utoipa::path(
    post,
    path = "/v1/webhooks/deliveries/{delivery_id}/retry",
    tag = "webhooks",
    operation_id = "retry_delivery",
    params(
        ("delivery_id" = String, Path, description = "Delivery ID"),
    ),
    responses(
        (status = 202, body = DeliveryBody, description = "The delivery, pending again"),
        (status = 409, body = ErrorBody, description = "`invalid_state`: the delivery is pending, or its endpoint is disabled or deleted"),
        errors::BadQuery, errors::NotFound, errors::CommitFailed,
    )
)]
pub(crate) async fn retry_any(
    State(edge): State<Edge>,
    Workspace(workspace): Workspace,
    DeliveryOf(delivery): DeliveryOf,
    params: Params,
) -> Result<(StatusCode, Json<DeliveryBody>), ApiError> {
    params.only(&[])?;
    let state = edge.state();
    let known = state.deliveries.get(&delivery);
    let Some(before) = known.filter(|known| known.workspace == workspace) else {
        return Err(ApiError::not_found("delivery"));
    };
    try_again(&edge, workspace, before).await
}

async fn try_again(
    edge: &Edge,
    workspace: String,
    before: &Delivery,
) -> Result<(StatusCode, Json<DeliveryBody>), ApiError> {
    let delivery = before.id;
    let command = Command::RetryDelivery {
        delivery,
        workspace,
    };
    match edge.propose(command).await? {
        Outcome::Accepted => {}
        Outcome::Rejected(Rejection::DeliveryPending) => {
            return Err(ApiError::new(
                Code::InvalidState,
                "Cannot retry a delivery that is still pending.",
            ));
        }
        Outcome::Rejected(Rejection::UnknownEndpoint) => {
            return Err(ApiError::new(
                Code::InvalidState,
                "Cannot retry the delivery: its endpoint is disabled or deleted.",
            ));
        }
        Outcome::Rejected(Rejection::UnknownDelivery) => {
            return Err(ApiError::not_found("delivery"));
        }
        other => {
            tracing::error!(outcome = ?other, "unexpected outcome of a delivery retry");
            return Err(ApiError::internal());
        }
    }
    // What it is once the retry is seen here; a fast sender may have ended it by then.
    let tried = before.attempts.last().cloned();
    let after = edge
        .once(|state| {
            let delivery = state.deliveries.get(&delivery)?;
            let moved = delivery.status == DeliveryStatus::Pending
                || delivery.attempts.last() != tried.as_ref();
            moved.then(|| Arc::clone(delivery))
        })
        .await?;
    let body = DeliveryBody::of(&after, &edge.state());
    Ok((StatusCode::ACCEPTED, Json(body)))
}
