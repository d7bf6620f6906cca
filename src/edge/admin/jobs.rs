//! `/admin/v1/jobs`: every workspace's jobs with their tasks and attempts, and what an
//! operator can do to them.

use std::sync::Arc;

use axum::Extension;
use axum::Json as JsonResponse;
use axum::extract::State;
use axum::response::Response;
use cluster::command::{Command, Outcome, Rejection};
use cluster::model::{BatchId, JobId, JobKind, JobStatus, Label};
use cluster::state::{Job, ListRange};
use serde::{Deserialize, Serialize};
use serde_json::Value;
use utoipa::ToSchema;

use super::memory;
use super::tasks::{TaskBody, tasks};
use super::waiting;
use crate::access::Standing;
use crate::body::{BatchRefBody, RenderBody, RenderErrorBody, TimingBody};
use crate::composition::{Json, Violation, ViolationCode};
use crate::context::Edge;
use crate::describe::timing;
use crate::error::{ApiError, Code, ErrorBody};
use crate::extract::{JsonBody, OPERATORS, RenderId};
use crate::high_water::Reached;
use crate::openapi::errors;
use crate::pages::PageRequest;
use crate::params::Params;
use crate::renders::{end, redeliver, submit_again};
use crate::request_log::LogFields;
use crate::status;
use crate::timestamp::rfc3339;

/// A job: the operator's view of a render, ingest or delivery.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = Job)]
pub(crate) struct JobBody {
    /// Render ID.
    id: String,
    /// `render`, `transcription`, `ingest` (an upload, import or probe) or `delivery`.
    kind: &'static str,
    /// Progress from 0 to 1.
    progress: f64,
    /// Workspace name.
    workspace: String,
    /// The batch row that it renders, if any.
    batch: Option<BatchRefBody>,
    /// Status, as in the client API.
    status: &'static str,
    /// Priority from -10 to 10; higher runs first.
    priority: i8,
    /// Version number; increases with every change.
    sequence: u64,
    /// Creation time.
    created_at: String,
    /// Start time.
    started_at: Option<String>,
    /// Time at which the final status was reached.
    finished_at: Option<String>,
    /// Generation of the current plan; 0 before planning.
    generation: u32,
    /// Render fingerprint that nodes must match.
    fingerprint: Option<String>,
    /// Why no task is running: `no_quorum`, `upload_pending`, `retry_delay`, `source_unavailable`, `node_lost`,
    /// `nodes_quarantined`, `nodes_drained`, `no_node`, `fingerprint`, `quota`, `provider` or `no_slot`.
    waiting_reason: Option<&'static str>,
    /// Failure reason.
    error: Option<RenderErrorBody>,
    /// Why a completed render's delivery to `destination` has failed.
    delivery_error: Option<RenderErrorBody>,
    /// The job's tasks.
    tasks: Vec<TaskBody>,
    /// Time spent in each stage.
    timing: TimingBody,
    /// With `renders=true`: the render as its client sees it.
    #[serde(skip_serializing_if = "Option::is_none")]
    render: Option<RenderBody>,
}

/// A page of jobs, newest first.
#[derive(Debug, ToSchema)]
#[schema(as = JobList)]
#[expect(
    dead_code,
    reason = "describes the answer, which is written item by item"
)]
pub(crate) struct JobListBody {
    /// The jobs.
    data: Vec<JobBody>,
    /// Pass as `cursor` to get the next page.
    next_cursor: Option<String>,
    /// Whether there is a next page.
    has_more: bool,
}

/// Job fields to update.
#[derive(Debug, Deserialize, ToSchema)]
#[schema(as = JobChange)]
pub(crate) struct JobChangeBody {
    /// Priority from -10 to 10; higher runs first.
    #[schema(minimum = -10, maximum = 10)]
    #[expect(dead_code, reason = "describes the body; `priority_of` reads it")]
    priority: i8,
}

/// List the jobs of every workspace, newest first.
#[utoipa::path(get, path = "/admin/v1/jobs", tag = "admin",
    operation_id = "list_jobs",
    params(
        ("state" = Option<String>, Query, description = "Only jobs with this status"),
        ("workspace" = Option<String>, Query, description = "Only this workspace's jobs"),
        ("search" = Option<String>, Query, description = "Only jobs whose ID contains this text, in any case"),
        ("batch_id" = Option<String>, Query, description = "Only this batch's renders"),
        ("renders" = Option<bool>, Query, description = "`true` adds `render`; default `false`"),
        ("tasks" = Option<bool>, Query, description = "`false` leaves `tasks` empty; default `true`"),
        ("limit" = Option<usize>, Query, minimum = 1, maximum = 100, description = "Page size; default 20"),
        ("cursor" = Option<String>, Query, description = "`next_cursor` of the previous page"),
    ),
    responses(
        (status = 200, body = JobListBody, description = "A page of jobs"),
        errors::BadPage,
    ))]
pub(crate) async fn jobs(
    State(edge): State<Edge>,
    Extension(standing): Extension<Standing>,
    params: Params,
) -> Result<Response, ApiError> {
    let params = params.only(&[
        "state",
        "workspace",
        "search",
        "batch_id",
        "renders",
        "tasks",
        "limit",
        "cursor",
    ])?;
    let search = params
        .text("search")
        .unwrap_or_default()
        .to_ascii_uppercase();
    let with_tasks = params.choice("tasks", &[("true", true), ("false", false)])? != Some(false);
    let page = PageRequest::read(
        "jobs",
        &search,
        &params,
        &["state", "workspace", "batch_id"],
    )?;
    let with_renders = params.choice("renders", &[("true", true), ("false", false)])? == Some(true);
    let batch = params.text("batch_id").map(|id| id.parse::<BatchId>().ok());
    let status = params.choice("state", &status::NAMES)?;
    let workspace = params.text("workspace").map(str::to_owned);
    let select = move |edge: &Edge| {
        let state = edge.state();
        let range = ListRange {
            workspace: workspace.as_deref(),
            before: page.after,
        };
        let batch_of = |id: &JobId| Some(state.library.origins.get(id)?.batch?.0);
        let ids: Box<dyn Iterator<Item = JobId> + '_> = match batch {
            None => Box::new(state.list_jobs(range, status, |_| true)),
            Some(None) => Box::new(std::iter::empty()),
            Some(Some(batch)) => {
                // Rows that a retry inherited belong to the earlier batch.
                let rows = state.list_batch_jobs(range, status, batch);
                Box::new(rows.filter(move |id| batch_of(id) == Some(batch)))
            }
        };
        let found = ids.filter(|id| {
            search.is_empty() || id.to_string().to_ascii_uppercase().contains(&search)
        });
        page.of(found, |id| id.0)
    };
    let page = edge.in_turn(OPERATORS, select).await?;
    let admitted = {
        let edge = edge.clone();
        move || standing.holds(&edge)
    };
    page.respond(admitted, move |id| {
        let state = edge.state();
        // Retention may have removed it, and its status may be another by now.
        let job = state.jobs.get(&id);
        let job = job.filter(|job| status.is_none_or(|status| job.status == status));
        let body = job.map(|job| {
            if with_tasks {
                describe(&edge, &state, job)
            } else {
                summarise(&edge, &state, job)
            }
        });
        let (edge, render) = (
            edge.clone(),
            job.filter(|job| with_renders && job.is_render()).cloned(),
        );
        async move {
            let render = match render {
                Some(job) => Some(edge.describe_item(&job).await?),
                None => None,
            };
            Ok(body.map(|body| JobBody { render, ..body }))
        }
    })
    .await
}

/// Get a job with its tasks and attempts.
#[utoipa::path(get, path = "/admin/v1/jobs/{id}", tag = "admin",
    operation_id = "get_job",
    params(("id" = String, Path, description = "Render ID")),
    responses(
        (status = 200, body = JobBody, description = "The job"),
        errors::BadQuery, errors::NotFound,
    ))]
pub(crate) async fn job(
    State(edge): State<Edge>,
    RenderId(id): RenderId,
    params: Params,
) -> Result<JsonResponse<JobBody>, ApiError> {
    params.only(&[])?;
    let job = found(&edge, id)?;
    Ok(JsonResponse(describe(&edge, &edge.state(), &job)))
}

/// Cancel a job of any workspace.
///
/// Cancelling an ingest job fails its upload or import, and the renders waiting for it.
#[utoipa::path(post, path = "/admin/v1/jobs/{id}/cancel", tag = "admin",
    operation_id = "cancel_job",
    params(("id" = String, Path, description = "Render ID")),
    responses(
        (status = 200, body = JobBody, description = "The job, now (or already) cancelled"),
        (status = 409, body = ErrorBody, description = "`invalid_state`: the job has completed or failed, or is a delivery"),
        errors::BadQuery, errors::NotFound, errors::WriteFailed,
    ))]
pub(crate) async fn cancel_job(
    State(edge): State<Edge>,
    RenderId(id): RenderId,
    params: Params,
) -> Result<JsonResponse<JobBody>, ApiError> {
    params.only(&[])?;
    let job = found(&edge, id)?;
    let cancelled = match job.kind {
        JobKind::Render | JobKind::Transcription | JobKind::Task(_) => {
            end(&edge, job.workspace.clone(), id).await?;
            edge.caught_up(id, |job| job.status.is_terminal()).await?
        }
        JobKind::Ingest(asset) => {
            let abandoned = edge.abandon(&job.workspace, asset).await?;
            // The log has no record of it any more.
            let mut ended = Job::clone(&job);
            ended.status = JobStatus::Cancelled;
            ended.finished_at = abandoned.settled_at;
            ended.tasks.clear();
            Arc::new(ended)
        }
        JobKind::Deliver(render) => {
            let message = format!("The job delivers the file of {render} and cannot be cancelled.");
            return Err(ApiError::new(Code::InvalidState, message));
        }
    };
    Ok(JsonResponse(describe(&edge, &edge.state(), &cancelled)))
}

/// Retry a failed or cancelled job, or a failed delivery.
///
/// Submits the same request as a new job. The original job is unchanged. A completed render whose delivery to
/// `destination` has failed is delivered again instead, as long as its output is stored.
/// The new job belongs to no batch: to fill a row of a batch, retry the batch.
#[utoipa::path(post, path = "/admin/v1/jobs/{id}/retry", tag = "admin",
    operation_id = "retry_job",
    params(("id" = String, Path, description = "Render ID")),
    responses(
        (status = 200, body = JobBody, description = "The new job, or the render that is delivered again"),
        (status = 409, body = ErrorBody, description = "`invalid_state`: the job is active, is completed without a failed delivery, or its request has expired"),
        (status = 422, body = ErrorBody, description = "`validation_failed`: the request is no longer valid on this server"),
        errors::BadQuery, errors::OverQuota, errors::NotFound, errors::QueueFull, errors::WriteOrStoreFailed,
    ))]
pub(crate) async fn retry_job(
    State(edge): State<Edge>,
    RenderId(id): RenderId,
    params: Params,
) -> Result<JsonResponse<JobBody>, ApiError> {
    params.only(&[])?;
    edge.catch_up().await?;
    let job = found(&edge, id)?;
    if job.destination.is_some() {
        edge.ensure_adopted()?;
    }
    let job = if job.delivery_error().is_some() {
        redeliver(&edge, &job).await?
    } else if job.is_render() && matches!(job.status, JobStatus::Failed | JobStatus::Cancelled) {
        submit_again(&edge, &job).await?
    } else {
        let message = "Only a failed or cancelled render, or a failed delivery, can be retried.";
        return Err(ApiError::new(Code::InvalidState, message));
    };
    Ok(JsonResponse(describe(&edge, &edge.state(), &job)))
}

/// Change a job's priority.
#[utoipa::path(patch, path = "/admin/v1/jobs/{id}", tag = "admin",
    operation_id = "update_job",
    params(("id" = String, Path, description = "Render ID")),
    request_body = JobChangeBody,
    responses(
        (status = 200, body = JobBody, description = "The job"),
        (status = 409, body = ErrorBody, description = "`invalid_state`: the job has finished"),
        errors::JsonBody, errors::BadJson, errors::NotFound, errors::Invalid, errors::WriteOrStoreFailed,
    ))]
pub(crate) async fn change_job(
    State(edge): State<Edge>,
    RenderId(id): RenderId,
    params: Params,
    Extension(log): Extension<Arc<LogFields>>,
    body: JsonBody,
) -> Result<JsonResponse<JobBody>, ApiError> {
    params.only(&[])?;
    found(&edge, id)?;
    let judged = body.judge(&edge, OPERATORS, |json| {
        priority_of(&json).map_err(ApiError::validation)
    });
    let priority = judged.await?;
    log.set_patch(&serde_json::json!({"priority": priority}));
    match edge
        .propose(Command::SetPriority { job: id, priority })
        .await?
    {
        Outcome::Accepted => {}
        Outcome::Rejected(Rejection::UnknownJob) => return Err(ApiError::not_found("job")),
        Outcome::Rejected(Rejection::JobEnded) => {
            return Err(ApiError::new(
                Code::InvalidState,
                "Cannot change the priority of a finished job.",
            ));
        }
        other => {
            tracing::error!(job = %id, outcome = ?other, "unexpected outcome of a priority change");
            return Err(ApiError::internal());
        }
    }
    let job = edge
        .caught_up(id, |job| {
            job.priority == priority || job.status.is_terminal()
        })
        .await?;
    Ok(JsonResponse(describe(&edge, &edge.state(), &job)))
}

fn priority_of(json: &Json) -> Result<i8, Vec<Violation>> {
    let violation = |path: &str, code, message: &str| Violation {
        path: path.to_owned(),
        code,
        message: message.to_owned(),
        suggestion: None,
    };
    let Value::Object(fields) = json.value() else {
        let message = "The body must be an object.";
        return Err(vec![violation("", ViolationCode::Type, message)]);
    };
    let mut violations: Vec<Violation> = fields
        .keys()
        .filter(|name| *name != "priority")
        .map(|name| {
            violation(
                name,
                ViolationCode::UnknownField,
                "Only `priority` can be changed.",
            )
        })
        .collect();
    let range = "`priority` must be an integer from -10 to 10.";
    let priority = match fields.get("priority") {
        None | Some(Value::Null) => Err((ViolationCode::Required, "`priority` is required.")),
        Some(Value::Number(number)) => number
            .as_i64()
            .and_then(|number| i8::try_from(number).ok())
            .filter(|number| (-10..=10).contains(number))
            .ok_or((ViolationCode::Range, range)),
        Some(_) => Err((ViolationCode::Type, range)),
    };
    match priority {
        Ok(priority) if violations.is_empty() => Ok(priority),
        Ok(_) => Err(violations),
        Err((code, message)) => {
            violations.push(violation("priority", code, message));
            Err(violations)
        }
    }
}

pub(super) fn found(edge: &Edge, id: JobId) -> Result<Arc<Job>, ApiError> {
    let state = edge.state();
    state
        .jobs
        .get(&id)
        .cloned()
        .ok_or_else(|| ApiError::not_found("job"))
}

fn describe(edge: &Edge, state: &cluster::State, job: &Arc<Job>) -> JobBody {
    JobBody {
        tasks: tasks(&memory::with_tasks(&edge.jobs, state, job)),
        ..summarise(edge, state, job)
    }
}

fn summarise(edge: &Edge, state: &cluster::State, job: &Arc<Job>) -> JobBody {
    let observed = edge.parts.observer.progress(job.id).unwrap_or_default();
    let origin = state.library.origins.get(&job.id);
    let row = origin.and_then(|origin| origin.batch);
    // No leader hears from the nodes then, so the other reasons would blame them.
    let waiting_reason = if !job.status.is_terminal() && !edge.parts.observer.raft().has_quorum {
        Some("no_quorum")
    } else {
        waiting::reason(
            state,
            job,
            edge.config().limits.concurrent_per_workspace,
            &edge.parts.observer.nodes(),
        )
    };
    JobBody {
        kind: match job.kind {
            JobKind::Render => "render",
            JobKind::Transcription | JobKind::Task(Label::TRANSCRIBE) => "transcription",
            JobKind::Task(_) => "task",
            JobKind::Ingest(_) => "ingest",
            JobKind::Deliver(_) => "delivery",
        },
        progress: edge
            .reached(
                job,
                Reached {
                    frames: observed.frames_done,
                    fraction: observed.fraction,
                },
            )
            .fraction,
        id: job.id.to_string(),
        workspace: job.workspace.clone(),
        batch: row.map(|(id, index)| BatchRefBody {
            id: id.to_string(),
            row: index + 1,
        }),
        status: job.status.name(),
        priority: job.priority,
        sequence: job.sequence.0,
        created_at: rfc3339(job.submitted_at),
        started_at: job.started_at.map(rfc3339),
        finished_at: job.finished_at.map(rfc3339),
        generation: job.generation.0,
        fingerprint: job.fingerprint.map(|fingerprint| fingerprint.0.to_string()),
        waiting_reason,
        error: job.error.as_ref().map(RenderErrorBody::from),
        delivery_error: job.delivery_error().map(RenderErrorBody::from),
        tasks: Vec::new(),
        timing: timing(job),
        render: None,
    }
}
