//! `POST /v1/renders`: admits a composition for rendering.

use std::sync::Arc;

use axum::extract::{Request, State};
use axum::http::StatusCode;
use axum::response::Response;
use cluster::model::{JobId, JobStatus, Origin};
use cluster::state::Job;

use super::admit::{Admitted, Checked, Original, admit};
use crate::body::RenderBody;
use crate::composition::{Json, WarningCode};
use crate::context::Edge;
use crate::creation::{Creation, Prologue, created, replayed};
use crate::error::{ApiError, Code};
use crate::extract::Accepts;
use crate::openapi::errors;
use crate::plan::RequestObject;
use crate::renders::as_of;
use crate::store::StoreError;
use crate::telemetry::metrics::{self, Submission as Submitted};
use crate::template::{Expanded, Template};

/// Submit a composition for rendering.
///
/// Returns 202 once the render is durably committed. Repeating an `Idempotency-Key` with the same
/// body returns the existing render. A composition with `variables` is a template, and takes `values`.
#[utoipa::path(
    post,
    path = "/v1/renders",
    tag = "renders",
    operation_id = "create_render",
    params(
        ("Idempotency-Key" = Option<String>, Header, nullable = false, min_length = 1, max_length = 255,
            description = "1 to 255 printable ASCII characters; valid for 24 hours"),
    ),
    request_body(content = crate::openapi::Composition, content_type = "application/json"),
    responses(
        (status = 202, body = RenderBody, description = "A new render, queued"),
        (status = 200, body = RenderBody, description = "Idempotent replay: the existing render",
            headers(("Idempotent-Replayed" = String, description = "`true`"))),
        errors::JsonBody, errors::BadCreation, errors::OverQuota, errors::KeyReused, errors::Violations,
        errors::QueueFull, errors::WriteOrStoreFailed,
    )
)]
pub(crate) async fn submit(
    State(edge): State<Edge>,
    request: Request,
) -> Result<Response, ApiError> {
    let creation = Creation::read(&edge, request, Accepts::Json).await?;
    let (shared, workspace, base) = (
        edge.clone(),
        creation.workspace.clone(),
        creation.base.clone(),
    );
    let owner = workspace.clone();
    // The stored request has the dialect, so that a later change of the setting cannot affect it.
    let check = move |json: Json| {
        let template = Template::new(json.into_value(), shared.config().dialect)
            .map_err(ApiError::validation)?;
        shared.check_render(&owner, &template, &[], base)
    };
    respond(&edge, &workspace, creation.begin(&edge, check).await, None).await
}

/// Admits a checked request, or finds the render that its key made.
pub(crate) async fn respond(
    edge: &Edge,
    workspace: &str,
    begun: Result<Prologue<Checked, JobId>, ApiError>,
    origin: Option<Origin>,
) -> Result<Response, ApiError> {
    let admitted = match begun.inspect_err(count_refusal)? {
        Prologue::New(request, row) => admit(edge, workspace, request, row, origin)
            .await
            .inspect_err(count_refusal)?,
        Prologue::Made(job) => Admitted::Before(job),
    };
    match admitted {
        Admitted::New(job) => {
            let mut body = edge.describe(&job).await?;
            // A fast cluster may have started already; the response is always the render as it was admitted.
            if job.status != JobStatus::Queued {
                as_of(&mut body, JobStatus::Queued);
            }
            Ok(created(StatusCode::ACCEPTED, body))
        }
        Admitted::Before(id) => {
            metrics::submission(Submitted::Replayed);
            let job = edge.caught_up(id, |job| job.workspace == workspace).await?;
            Ok(replayed(edge.describe(&job).await?))
        }
    }
}

/// Submits the request of a render once more, as a new render of the same workspace.
///
/// # Errors
/// 409 if the request is not kept any more; else those of a submission.
pub(crate) async fn submit_again(edge: &Edge, job: &Job) -> Result<Arc<Job>, ApiError> {
    if edge.state().is_purged(job.id) {
        let message = "Cannot retry the render: it was purged. Submit the composition again.";
        return Err(ApiError::new(Code::InvalidState, message));
    }
    let kept = edge.parts.store.get(&job.request.key).await;
    let kept = kept.map_err(|error| match error {
        StoreError::NotFound(_) => ApiError::new(
            Code::InvalidState,
            "Cannot retry the render: its stored request has expired. Submit the composition \
             again.",
        ),
        error => error.into(),
    })?;
    let id = job.id;
    let submitted_at = job.submitted_at;
    edge.refuse_if_draining()?;
    let (shared, owner) = (edge.clone(), job.workspace.clone());
    let check = move || {
        let request = RequestObject::from_bytes(&kept)
            .map_err(|error| ApiError::unexpected("read a stored request", (id, error)))?;
        // The stored request is expanded, so its values look like literals, and an empty one no longer shows.
        let mut empty = request.warnings;
        empty.retain(|warning| warning.code == WarningCode::TextEmpty.as_str());
        let json = Json::parse(request.composition.to_string().as_bytes())
            .map_err(|error| ApiError::unexpected("parse a stored request", (id, error)))?;
        let expanded = Expanded::verbatim(json, empty);
        let mut checked = shared.check_accepted(&owner, &expanded, request.public_url)?;
        checked.original = Some(Original {
            render: id,
            submitted_at,
            valid_links: request.own_files.into_keys().collect(),
        });
        if request.is_preview {
            checked.into_preview(request.preview_width)
        } else {
            Ok(checked)
        }
    };
    let request = edge.pool.run_accepted(&job.workspace, check).await??;
    match admit(edge, &job.workspace, request, None, None)
        .await
        .inspect_err(count_refusal)?
    {
        Admitted::New(job) => Ok(job),
        // Only an idempotency key finds an earlier one.
        Admitted::Before(_) => Err(ApiError::internal()),
    }
}

fn count_refusal(error: &ApiError) {
    match error.code() {
        Code::ValidationFailed => {
            metrics::submission(Submitted::Invalid);
            metrics::operations::rejection(&error.detail_codes());
        }
        Code::IdempotencyConflict => metrics::submission(Submitted::Conflict),
        Code::QuotaExceeded => metrics::submission(Submitted::OverQuota),
        Code::QueueFull => metrics::submission(Submitted::QueueFull),
        _ => {}
    }
}

#[cfg(test)]
mod tests {
    use crate::composition::{WarningCode, WarningSeverity};
    use crate::telemetry::metrics::operations::WRONG_OUTPUT_CODES;

    #[test]
    fn the_metrics_know_every_code_of_a_wrong_output() {
        let codes = WarningCode::ALL.iter();
        let failures = codes.filter(|code| code.severity() == WarningSeverity::Failure);
        let failures: Vec<_> = failures.map(|code| code.as_str()).collect();
        assert_eq!(failures, WRONG_OUTPUT_CODES);
    }
}
