//! An endpoint's delivery log in the hosted dialect: one row per attempt.

use std::sync::Arc;

use axum::extract::State;
use axum::response::Response;
use cluster::model::{Delivery, DeliveryStatus, EndpointId, Subject};
use cluster::state::{DeliveryGroup, ListRange};
use serde::Serialize;
use utoipa::ToSchema;

use super::body::{STATUSES, next_attempt, status_name};
use super::{WebhookId, endpoint};
use crate::context::Edge;
use crate::error::ApiError;
use crate::extract::Caller;
use crate::openapi::errors;
use crate::pages::PageRequest;
use crate::params::Params;
use crate::timestamp::rfc3339;

const DEFAULT_LIMIT: usize = 50;

/// A delivery attempt. A delivery without a finished attempt has one row with a null `attempted_at`.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = WebhookDeliveryAttempt)]
pub(crate) struct RowBody {
    /// ID: `delivery_id`, an underscore and `attempt_number`.
    id: String,
    /// Delivery ID.
    delivery_id: String,
    /// Endpoint ID.
    webhook_id: String,
    /// Event type, such as `render.completed`.
    event_type: &'static str,
    /// Position among the delivery's logged attempts (the last 10), from 1.
    attempt_number: usize,
    /// `delivered` or `failed`; without an attempt, `pending`, `failed` or `dropped`.
    status: &'static str,
    /// When the event happened.
    #[schema(format = DateTime)]
    created_at: String,
    /// Render ID; null for an event of an upload or import.
    job_id: Option<String>,
    /// HTTP status of the receiver's response, if any.
    status_code: Option<u16>,
    /// Always null: response bodies are not stored.
    response_body: Option<String>,
    /// Failure reason.
    error: Option<String>,
    /// Start time of the attempt.
    #[schema(format = DateTime)]
    attempted_at: Option<String>,
    /// Time of the next attempt, on the latest row of a pending delivery.
    #[schema(format = DateTime)]
    next_retry_at: Option<String>,
}

/// A page of delivery attempts.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = WebhookDeliveryAttemptList)]
pub(crate) struct RowListBody {
    /// The attempts, by delivery and newest first.
    data: Vec<RowBody>,
    /// Pass as `cursor` to get the next page.
    next_cursor: Option<String>,
    /// Whether there is a next page.
    has_more: bool,
}

/// List an endpoint's delivery attempts, newest delivery first.
#[utoipa::path(
    get,
    path = "/v1/webhooks/{id}/deliveries",
    tag = "webhooks",
    operation_id = "list_webhook_deliveries",
    params(
        ("id" = String, Path, description = "Endpoint ID"),
        ("limit" = Option<usize>, Query, minimum = 1, maximum = 100,
            description = "Page size; default 50"),
        ("cursor" = Option<String>, Query, description = "`next_cursor` of the previous page"),
        ("status" = Option<String>, Query, description = "Only attempts with this status"),
    ),
    responses(
        (status = 200, body = RowListBody, description = "A page of attempts"),
        errors::BadPage, errors::NotFound,
    )
)]
pub(crate) async fn attempts(
    State(edge): State<Edge>,
    Caller(client): Caller,
    WebhookId(id): WebhookId,
    params: Params,
) -> Result<Response, ApiError> {
    let (standing, workspace) = (client.standing(), client.workspace);
    let endpoint = endpoint(&edge.state(), &workspace, id)?;
    let params = params.only(&["limit", "cursor", "status"])?;
    let list = format!("attempts of {id}");
    let page = PageRequest::read(&list, &workspace, &params, &["status"])?
        .with_default_limit(&params, DEFAULT_LIMIT);
    let status = params.choice("status", &STATUSES)?;
    let select = move |edge: &Edge| {
        let state = edge.state();
        let range = ListRange {
            workspace: Some(endpoint.workspace.as_str()),
            // The cursor's own delivery may have rows left.
            before: page.after.map(|position| (position >> 4) + 1),
        };
        let rows = state
            .list_deliveries(range, |group| {
                group.endpoint == Some(id) && status.is_none_or(|status| has_row(group, status))
            })
            .flat_map(Row::all)
            .filter(|row| page.after.is_none_or(|after| row.position() < after))
            .filter(|row| status.is_none_or(|status| row.status() == status));
        page.of(rows, Row::position)
    };
    let page = edge.in_turn(&workspace, select).await?;
    let admitted = {
        let edge = edge.clone();
        move || standing.holds(&edge)
    };
    page.respond(admitted, move |row: Row| {
        let body = row.body(id, &edge.state());
        async move { Ok(Some(body)) }
    })
    .await
}

/// Whether each delivery of `group` has a row with this [`Row::status`].
fn has_row(group: DeliveryGroup, status: DeliveryStatus) -> bool {
    match status {
        _ if !group.has_success && !group.has_failure => group.status == status,
        DeliveryStatus::Delivered => group.has_success,
        DeliveryStatus::Failed => group.has_failure,
        DeliveryStatus::Pending | DeliveryStatus::Dropped => false,
    }
}

/// A delivery and an index into its attempts.
struct Row {
    delivery: Arc<Delivery>,
    index: usize,
}

impl Row {
    /// The rows of a delivery, newest first.
    fn all(delivery: &Arc<Delivery>) -> impl Iterator<Item = Self> {
        let indices = 0..delivery.attempts.len().max(1);
        indices.rev().map(move |index| Self {
            delivery: Arc::clone(delivery),
            index,
        })
    }

    /// Sort key for cursors. A delivery logs 10 attempts, which fit in the four bits that a ULID's
    /// timestamp leaves unused until the year 2527.
    fn position(&self) -> u128 {
        (self.delivery.id.0 << 4) | self.index as u128
    }

    fn status(&self) -> DeliveryStatus {
        match self.delivery.attempts.get(self.index) {
            Some(attempt) if matches!(attempt.status, Some(200..=299)) => DeliveryStatus::Delivered,
            Some(_) => DeliveryStatus::Failed,
            None => self.delivery.status,
        }
    }

    fn body(&self, endpoint: EndpointId, state: &cluster::State) -> RowBody {
        let delivery = &self.delivery;
        let attempt = delivery.attempts.get(self.index);
        let number = self.index + 1;
        let is_latest = number >= delivery.attempts.len();
        RowBody {
            id: format!("{}_{number}", delivery.id),
            delivery_id: delivery.id.to_string(),
            webhook_id: endpoint.to_string(),
            event_type: delivery.event.kind.name(),
            attempt_number: number,
            status: status_name(self.status()),
            created_at: rfc3339(delivery.event.at),
            job_id: match delivery.event.subject {
                Subject::Job(job) => Some(delivery.event.kind.job_id(job)),
                Subject::Asset(_) | Subject::Batch(_) => None,
            },
            status_code: attempt.and_then(|attempt| attempt.status),
            response_body: None,
            error: attempt.and_then(|attempt| attempt.error.clone()),
            attempted_at: attempt.map(|attempt| rfc3339(attempt.at)),
            next_retry_at: next_attempt(delivery, state)
                .filter(|_| is_latest)
                .map(rfc3339),
        }
    }
}
