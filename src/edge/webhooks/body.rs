//! Endpoints and deliveries as clients read them.

use cluster::State;
use cluster::model::{Delivery, DeliveryStatus, Endpoint, LogTime, Subject, Target};
use serde::Serialize;
use utoipa::ToSchema;

use crate::passwords::without_password;
use crate::timestamp::rfc3339;

/// The statuses of deliveries with their names.
pub(super) const STATUSES: [(&str, DeliveryStatus); 4] = [
    ("pending", DeliveryStatus::Pending),
    ("delivered", DeliveryStatus::Delivered),
    ("failed", DeliveryStatus::Failed),
    ("dropped", DeliveryStatus::Dropped),
];

/// A webhook endpoint.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, ToSchema)]
#[schema(as = Webhook)]
pub(crate) struct WebhookBody {
    /// ID: `webhook_` and a ULID.
    id: String,
    /// Always `webhook`.
    #[schema(example = "webhook")]
    object: &'static str,
    /// URL that receives the events.
    #[schema(format = "uri")]
    url: String,
    /// Subscribed event types.
    events: Vec<&'static str>,
    /// `enabled`, or `disabled` after a 410 response.
    #[schema(example = "enabled")]
    status: &'static str,
    /// Whether `status` is `enabled`.
    enabled: bool,
    /// Start time of the latest attempt in the delivery log, successful or not.
    #[schema(format = DateTime)]
    last_delivery_at: Option<String>,
    /// Time at which the endpoint was disabled.
    #[schema(format = DateTime)]
    disabled_at: Option<String>,
    /// Creation time.
    #[schema(format = DateTime)]
    created_at: String,
    /// Signing secret. Returned only on creation and rotation.
    #[serde(skip_serializing_if = "Option::is_none")]
    secret: Option<String>,
}

impl WebhookBody {
    /// An endpoint without its secret.
    pub(super) fn of(endpoint: &Endpoint, last_attempt: Option<LogTime>) -> Self {
        Self {
            id: endpoint.id.to_string(),
            object: "webhook",
            url: without_password(&endpoint.url),
            events: endpoint.events.iter().map(|kind| kind.name()).collect(),
            status: if endpoint.disabled.is_some() {
                "disabled"
            } else {
                "enabled"
            },
            enabled: endpoint.disabled.is_none(),
            last_delivery_at: last_attempt.map(rfc3339),
            disabled_at: endpoint.disabled.map(|(_, at)| rfc3339(at)),
            created_at: rfc3339(endpoint.created_at),
            secret: None,
        }
    }

    /// The same with its secret.
    pub(super) fn with_secret(self, secret: String) -> Self {
        Self {
            secret: Some(secret),
            ..self
        }
    }
}

/// The workspace's endpoints.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, ToSchema)]
#[schema(as = WebhookList)]
pub(crate) struct WebhookListBody {
    /// The endpoints, oldest first.
    pub(super) data: Vec<WebhookBody>,
    /// Always false: this list is not paginated.
    pub(super) has_more: bool,
    /// Always null.
    pub(super) next_cursor: Option<String>,
}

/// The workspace's webhook signing secret.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, ToSchema)]
#[schema(as = WebhookSecret)]
pub(crate) struct SecretBody {
    /// Signs deliveries to a request's `webhook_url`.
    #[schema(example = "whsec_…")]
    pub(super) secret: String,
}

/// Result of a test delivery.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, ToSchema)]
#[schema(as = WebhookTest)]
pub(crate) struct TestBody {
    /// Whether the receiver returned 2xx.
    pub(super) delivered: bool,
    /// HTTP status of the receiver's response, if any.
    pub(super) status: Option<u16>,
    /// Failure reason.
    pub(super) error: Option<String>,
    /// Duration in milliseconds.
    pub(super) duration_ms: u64,
}

/// Delivery of one event to one receiver.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, ToSchema)]
#[schema(as = WebhookDelivery)]
pub(crate) struct DeliveryBody {
    /// ID: `delivery_` and a ULID.
    id: String,
    /// Always `delivery`.
    #[schema(example = "delivery")]
    object: &'static str,
    /// Workspace name.
    workspace_id: String,
    /// Endpoint ID; null for a delivery to a request's `webhook_url`.
    webhook_id: Option<String>,
    /// Target URL; null if the endpoint was deleted.
    #[schema(format = "uri")]
    url: Option<String>,
    /// The event that is sent.
    event: DeliveredEventBody,
    /// `pending`, `delivered`, `failed` or `dropped`.
    #[schema(example = "delivered")]
    status: &'static str,
    /// Finished attempts, oldest first.
    attempts: Vec<AttemptBody>,
    /// Time of the next attempt, while pending.
    #[schema(format = DateTime)]
    next_attempt_at: Option<String>,
    /// When the event happened.
    #[schema(format = DateTime)]
    created_at: String,
}

/// The event of a delivery.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, ToSchema)]
#[schema(as = WebhookDeliveryEvent)]
pub(crate) struct DeliveredEventBody {
    /// Event ID, sent as `webhook-id` in every attempt.
    id: String,
    /// Event type, such as `render.completed`.
    r#type: &'static str,
    /// ID of the render, batch, upload or import.
    object_id: String,
}

/// A finished delivery attempt.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, ToSchema)]
#[schema(as = WebhookAttempt)]
pub(crate) struct AttemptBody {
    /// Start time.
    #[schema(format = DateTime)]
    at: String,
    /// HTTP status of the receiver's response, if any.
    status: Option<u16>,
    /// Failure reason.
    error: Option<String>,
    /// Duration in milliseconds.
    duration_ms: u32,
}

impl DeliveryBody {
    /// A delivery, with where it goes by this state.
    pub(super) fn of(delivery: &Delivery, state: &State) -> Self {
        let (webhook_id, url) = match &delivery.target {
            Target::Url(url) => (None, Some(without_password(url))),
            Target::Endpoint(id) => {
                let endpoint = state.endpoints.get(id);
                let url = endpoint.map(|endpoint| without_password(&endpoint.url));
                (Some(id.to_string()), url)
            }
        };
        let attempts = delivery.attempts.iter().map(|attempt| AttemptBody {
            at: rfc3339(attempt.at),
            status: attempt.status,
            error: attempt.error.clone(),
            duration_ms: attempt.duration_millis,
        });
        Self {
            id: delivery.id.to_string(),
            object: "delivery",
            workspace_id: delivery.workspace.clone(),
            webhook_id,
            url,
            event: DeliveredEventBody {
                id: delivery.event.id.to_string(),
                r#type: delivery.event.kind.name(),
                object_id: match delivery.event.subject {
                    Subject::Job(job) => delivery.event.kind.job_id(job),
                    Subject::Asset(asset) => asset.to_string(),
                    Subject::Batch(batch) => batch.to_string(),
                },
            },
            status: status_name(delivery.status),
            attempts: attempts.collect(),
            next_attempt_at: next_attempt(delivery, state).map(rfc3339),
            created_at: rfc3339(delivery.event.at),
        }
    }
}

/// A page of deliveries.
#[derive(Debug, ToSchema)]
#[schema(as = WebhookDeliveryList)]
#[expect(
    dead_code,
    reason = "describes the answer, which is written item by item"
)]
pub(crate) struct DeliveryListBody {
    /// The deliveries, newest first.
    pub(super) data: Vec<DeliveryBody>,
    /// Pass as `cursor` to get the next page.
    pub(super) next_cursor: Option<String>,
    /// Whether there is a next page.
    pub(super) has_more: bool,
}

/// Whether a delivery goes to this endpoint.
pub(super) fn goes_to(delivery: &Delivery, endpoint: &Endpoint) -> bool {
    delivery.target == Target::Endpoint(endpoint.id)
}

/// Name of a delivery status in the API.
pub(super) fn status_name(status: DeliveryStatus) -> &'static str {
    let found = STATUSES.into_iter().find(|(_, one)| *one == status);
    found.unwrap_or(STATUSES[0]).0
}

/// When a pending delivery is due.
pub(super) fn next_attempt(delivery: &Delivery, state: &State) -> Option<LogTime> {
    let is_pending = delivery.status == DeliveryStatus::Pending;
    is_pending.then(|| state.now.plus_millis(delivery.due.millis_since(state.ran)))
}
