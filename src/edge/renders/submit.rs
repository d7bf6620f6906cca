//! `POST /v1/renders`: admits a composition for rendering.

use std::sync::Arc;

use actors::ports::ProposeError;
use axum::Json as JsonResponse;
use axum::body::Bytes;
use axum::extract::State;
use axum::http::{HeaderMap, StatusCode, Uri};
use axum::response::{IntoResponse, Response};
use cluster::command::{Command, Outcome, Rejection};
use cluster::model::{
    Admission, AssetUse, IdempotencyRow, JobId, JobStatus, Level, NewRender, Submission,
};
use cluster::state::Job;

use crate::accepted::AcceptedRequest;
use crate::access::{ComingRender, reserve};
use crate::body::RenderBody;
use crate::composition::{Composition, Json, Warning, canonical_bytes};
use crate::context::Edge;
use crate::creation::{Creation, Prologue, conflict, replayed};
use crate::error::{ApiError, Code, ErrorBody};
use crate::extract::{JsonBody, Workspace};
use crate::params::Params;
use crate::plan::RequestObject;
use crate::plan::{assets_used, has_remote_sources};
use crate::renders::as_of;
use crate::store::{StoreError, keys};
use crate::telemetry::metrics::{self, Submission as Submitted};
use crate::uploads::notice_arrival;

/// What a key's scope is called: it counts for this method and path only.
const SCOPE: &str = "POST /v1/renders";

/// Submit a composition for rendering.
///
/// Returns 202 once the render is durably committed. Repeating an `Idempotency-Key` with the same
/// body returns the existing render.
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
        (status = 400, body = ErrorBody, description = "`invalid_json`, `invalid_parameter`, `invalid_idempotency_key`"),
        (status = 402, body = ErrorBody, description = "`quota_exceeded`"),
        (status = 408, body = ErrorBody, description = "`request_timeout`"),
        (status = 409, body = ErrorBody, description = "`idempotency_conflict`"),
        (status = 413, body = ErrorBody, description = "`body_too_large`"),
        (status = 415, body = ErrorBody, description = "`unsupported_media_type`"),
        (status = 422, body = ErrorBody, description = "`validation_failed`, with every violation"),
        (status = 429, body = ErrorBody, description = "`queue_full`"),
        (status = 503, body = ErrorBody, description = "`no_leader`, `commit_unknown`, `draining`, `storage_full`, `not_ready`"),
    )
)]
pub(crate) async fn submit(
    State(edge): State<Edge>,
    Workspace(workspace): Workspace,
    params: Params,
    uri: Uri,
    headers: HeaderMap,
    body: JsonBody,
) -> Result<Response, ApiError> {
    params.only(&[])?;
    let creation = Creation {
        workspace: &workspace,
        scope: SCOPE,
        headers: &headers,
        body,
    };
    let (shared, base) = (edge.clone(), edge.lasting_url(&headers, &uri));
    let owner = workspace.clone();
    // The stored request has the dialect, so that a later change of the setting cannot affect it.
    let check = move |json: &Json| {
        let json = json.with_default_dialect(shared.config().dialect);
        checked(&json, &owner, base, &shared)
    };
    let begun = creation.begin(&edge, check).await;
    match begun.inspect_err(count_refusal)? {
        Prologue::New(request, row) => match admit(&edge, &workspace, request, row).await? {
            Admitted::New(job) => answer_new(&edge, &job).await,
            Admitted::Before(job) => answer_replay(&edge, &workspace, job).await,
        },
        Prologue::Made(job) => answer_replay(&edge, &workspace, job).await,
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
    let unreadable = move |error: &dyn std::fmt::Display| {
        tracing::error!(job = %id, %error, "failed to read a stored request");
        ApiError::internal()
    };
    let request = RequestObject::from_bytes(&kept).map_err(|error| unreadable(&error))?;
    edge.refuse_if_draining()?;
    let (shared, owner) = (edge.clone(), job.workspace.clone());
    let check = move || {
        let composition = request.composition.to_string();
        let json = Json::parse(composition.as_bytes()).map_err(|error| unreadable(&error))?;
        checked(&json, &owner, request.public_url, &shared)
    };
    let request = edge.pool.run(&job.workspace, check).await??;
    match admit(edge, &job.workspace, request, None).await? {
        Admitted::New(job) => Ok(job),
        // Only an idempotency key finds an earlier one.
        Admitted::Before(_) => Err(ApiError::internal()),
    }
}

/// What became of a submission.
enum Admitted {
    New(Arc<Job>),
    /// Its idempotency key had made this render.
    Before(JobId),
}

/// A request that passed validation.
#[derive(Debug)]
struct Checked {
    composition: Composition,
    /// The request object to store.
    bytes: Bytes,
    /// What answers show of it.
    accepted: AcceptedRequest,
}

fn checked(json: &Json, workspace: &str, base: String, edge: &Edge) -> Result<Checked, ApiError> {
    let (composition, warnings) = edge
        .validate(workspace, json)
        .map_err(ApiError::validation)?;
    let prefix = edge.destination_prefix(workspace, &composition);
    let request = RequestObject {
        destination_prefix: prefix.map_err(|violation| ApiError::validation(vec![violation]))?,
        ..request_object(json, warnings, base)?
    };
    let bytes = request.to_bytes();
    Ok(Checked {
        composition,
        bytes,
        accepted: AcceptedRequest::of(request).ok_or_else(ApiError::internal)?,
    })
}

fn count_refusal(error: &ApiError) {
    match error.code() {
        Code::ValidationFailed => metrics::submission(Submitted::Invalid),
        Code::IdempotencyConflict => metrics::submission(Submitted::Conflict),
        Code::QuotaExceeded => metrics::submission(Submitted::OverQuota),
        Code::QueueFull => metrics::submission(Submitted::QueueFull),
        _ => {}
    }
}

fn request_object(
    json: &Json,
    warnings: Vec<Warning>,
    public_url: String,
) -> Result<RequestObject, ApiError> {
    let composition = serde_json::from_slice(&canonical_bytes(json)).map_err(|error| {
        let error = &error as &dyn std::error::Error;
        tracing::error!(error, "failed to parse a canonicalised request body");
        ApiError::internal()
    })?;
    Ok(RequestObject {
        version: RequestObject::VERSION,
        composition,
        warnings,
        public_url,
        destination_prefix: String::new(),
    })
}

/// Makes the request durable, then proposes the job. What an applied command does not name is
/// removed again. Without an outcome it stays, for it may be named: an entry that this process
/// gave up, or that a former leader appended, can still be committed. What is reserved of the
/// workspace's quotas meanwhile is given back with every outcome but the render.
async fn admit(
    edge: &Edge,
    workspace: &str,
    request: Checked,
    idempotency: Option<IdempotencyRow>,
) -> Result<Admitted, ApiError> {
    let Checked {
        composition,
        bytes,
        accepted,
    } = request;
    let id = edge.fresh_job_id();
    let wanted = ComingRender {
        job: id,
        workspace: workspace.to_owned(),
        millis: accepted.planned_millis(),
        key: idempotency.clone(),
    };
    let reserved = reserve(edge, wanted).await.inspect_err(count_refusal)?;
    let object = edge.parts.store.put(keys::composition(id), bytes).await?;
    let key = object.key.clone();
    let submission = Submission {
        job: id,
        workspace: workspace.to_owned(),
        priority: composition.priority,
        request: object,
        idempotency,
    };
    let admission = Admission {
        submission,
        assets: assets_of(edge, &composition).await,
        webhook_url: composition.webhook_url.clone(),
        has_destination: composition.destination.is_some(),
    };
    // A cluster that is not upgraded as a whole fetches sources when it prepares.
    let command = if has_remote_sources(&composition) && edge.state().level >= Level(1) {
        Command::AdmitRender(NewRender {
            admission,
            has_remote_sources: true,
        })
    } else {
        Command::Admit(admission)
    };
    let outcome = edge.propose(command).await;
    let is_unused = match &outcome {
        Ok(outcome) => !matches!(outcome, Outcome::Submitted(_)),
        // It was refused before it was proposed.
        Err(error) => matches!(error, ProposeError::DiskFull),
    };
    if is_unused && let Err(error) = edge.parts.store.delete(&key).await {
        let error = &error as &dyn std::error::Error;
        tracing::warn!(job = %id, error, "failed to delete an unused stored request");
    }
    match outcome? {
        Outcome::Submitted(_) => {
            metrics::submission(Submitted::Accepted);
            edge.details.remember(id, Arc::new(accepted));
            let job = edge.caught_up(id, |_| true).await?;
            // From here on applied state counts it.
            drop(reserved);
            Ok(Admitted::New(job))
        }
        Outcome::Replayed(job) => Ok(Admitted::Before(job)),
        Outcome::Rejected(Rejection::IdempotencyConflict) => {
            Err(conflict()).inspect_err(count_refusal)
        }
        other => {
            tracing::error!(job = %id, outcome = ?other, "unexpected outcome of a render submission");
            Err(ApiError::internal())
        }
    }
}

/// The uploads and imports that the composition uses. Whose they are, and whether they are
/// there, the log decides; those that went straight to the store are looked for first.
async fn assets_of(edge: &Edge, composition: &Composition) -> Vec<AssetUse> {
    let used = assets_used(composition);
    let state = edge.state();
    for asset in used.iter().filter_map(|(id, _)| state.assets.get(id)) {
        let (store, coordinator) = (&edge.parts.store, &edge.parts.coordinator);
        // The render waits for what is not seen now, and it is looked for again.
        if let Err(error) = notice_arrival(store.as_ref(), coordinator.as_ref(), asset).await {
            tracing::warn!(id = %asset.id(), %error, "failed to check whether an upload has arrived");
        }
    }
    used.into_iter()
        .map(|(asset, path)| AssetUse { asset, path })
        .collect()
}

async fn answer_new(edge: &Edge, job: &Arc<Job>) -> Result<Response, ApiError> {
    let mut body = edge.describe(job).await?;
    // A fast cluster may be at work already; the answer to a submission is always the render as it
    // was admitted.
    if job.status != JobStatus::Queued {
        as_of(&mut body, JobStatus::Queued);
    }
    Ok((StatusCode::ACCEPTED, JsonResponse(body)).into_response())
}

async fn answer_replay(edge: &Edge, workspace: &str, id: JobId) -> Result<Response, ApiError> {
    metrics::submission(Submitted::Replayed);
    let job = edge.caught_up(id, |job| job.workspace == workspace).await?;
    let body = edge.describe(&job).await?;
    Ok((StatusCode::OK, replayed(), JsonResponse(body)).into_response())
}
