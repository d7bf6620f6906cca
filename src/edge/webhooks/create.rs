//! `POST /v1/webhooks`: registers an endpoint.

use axum::Json;
use axum::extract::State;
use axum::http::StatusCode;
use cluster::command::{Command, Outcome, Rejection};
use cluster::model::{Endpoint, EndpointId, EventKind, LogTime, Secret};

use super::body::WebhookBody;
use crate::composition::{Chosen, Named, validate_webhook};
use crate::context::Edge;
use crate::error::{ApiError, Code, ErrorBody};
use crate::extract::{JsonBody, Workspace};
use crate::openapi::errors;
use crate::params::Params;
use crate::webhook::{fresh_secret, text_of};

/// Create a webhook endpoint.
///
/// The endpoint receives the workspace's future events. Only this response contains its signing
/// secret. In the hosted dialect, that is the workspace's one secret.
#[utoipa::path(
    post,
    path = "/v1/webhooks",
    tag = "webhooks",
    operation_id = "create_webhook",
    request_body(content = crate::openapi::WebhookRequestBody, content_type = "application/json"),
    responses(
        (status = 201, body = WebhookBody, description = "The endpoint, with its secret"),
        (status = 409, body = ErrorBody, description = "`invalid_state`: the workspace has 50 endpoints"),
        errors::JsonBody, errors::BadJson, errors::Violations, errors::WriteOrStoreFailed,
    )
)]
pub(crate) async fn create(
    State(edge): State<Edge>,
    Workspace(workspace): Workspace,
    params: Params,
    body: JsonBody,
) -> Result<(StatusCode, Json<WebhookBody>), ApiError> {
    params.only(&[])?;
    let judged = body.judge(&edge, &workspace, |json| {
        validate_webhook(&json).map_err(ApiError::validation)
    });
    let wanted = judged.await?;
    edge.refuse_if_draining()?;
    let events = match wanted.events {
        Some(Chosen(wanted)) => EventKind::ALL
            .into_iter()
            .chain(EventKind::OF_BATCHES)
            .chain(EventKind::OF_TASKS)
            .chain([EventKind::RenderDeliveryFailed])
            .filter(|kind| wanted.iter().any(|event| event.name() == kind.name()))
            .collect(),
        None => EventKind::defaults(edge.state().level),
    };
    let secret = fresh_secret();
    let issued = if edge.config().is_hosted() {
        edge.workspace_secret_text(&workspace).await?
    } else {
        text_of(&secret)
    };
    let id = EndpointId(edge.fresh_ulid().0);
    let endpoint = Endpoint {
        id,
        workspace: workspace.clone(),
        url: wanted.url,
        events,
        secret: Secret {
            current: edge.parts.sealer.seal(&secret),
            previous: None,
        },
        disabled: None,
        // Stamped by the log.
        created_at: LogTime(0),
    };
    match edge.propose(Command::CreateEndpoint(endpoint)).await? {
        Outcome::Accepted => {}
        Outcome::Rejected(Rejection::EnoughEndpoints) => {
            return Err(ApiError::new(
                Code::InvalidState,
                format!(
                    "The workspace has reached its limit of {} webhook endpoints; delete one first.",
                    cluster::state::MAX_ENDPOINTS
                ),
            ));
        }
        other => {
            tracing::error!(outcome = ?other, "unexpected outcome of a webhook endpoint creation");
            return Err(ApiError::internal());
        }
    }
    let made = edge
        .once(|state| state.endpoint_of(id, &workspace).cloned())
        .await?;
    let body = WebhookBody::of(&made, None).with_secret(issued);
    Ok((StatusCode::CREATED, Json(body)))
}
