//! `/v1/tasks`: transcription, synthesis and background removal. They are jobs like renders, and share their routes' logic.

use axum::Json;
use axum::body::Bytes;
use axum::extract::{FromRequestParts, Path, Request, State};
use axum::http::header;
use axum::http::request::Parts;
use axum::response::{IntoResponse, Response};
use cluster::model::{JobId, Label, TaskId};
use cluster::state::{Job, JobClass};
use framelane_composition::capability::REMOVE_BACKGROUND;
use framelane_timeline::speech::{SPEAK, TimedWord, Transcript};

use crate::body::{DownloadBody, RenderBody, RenderListBody};
use crate::composition::{
    self, Dialect, Violation, ViolationCode, validate_remove_background, validate_speak,
    validate_transcription,
};
use crate::context::Edge;
use crate::creation::Creation;
use crate::error::{ApiError, ErrorBody};
use crate::extract::{Accepts, Caller, Workspace};
use crate::openapi::errors;
use crate::pages::Listing;
use crate::params::Params;
use crate::template::Template;
use crate::{renders, status};

/// The task types, with those of the hosted API.
const TYPES: [&str; 5] = [
    "transcribe",
    "speak",
    "remove_background",
    "gaze_redirect",
    "super_resolution",
];

/// The workspace's task in the path.
pub(crate) struct OwnTask(std::sync::Arc<Job>);

impl FromRequestParts<Edge> for OwnTask {
    type Rejection = ApiError;

    async fn from_request_parts(parts: &mut Parts, edge: &Edge) -> Result<Self, ApiError> {
        let Workspace(workspace) = Workspace::from_request_parts(parts, edge).await?;
        let text = Path::<String>::from_request_parts(parts, edge).await.ok();
        let id = text.and_then(|Path(text)| text.parse::<TaskId>().ok());
        let job = id.and_then(|id| edge.state().jobs.get(&JobId(id.0)).cloned());
        let job = job.filter(|job| job.kind.task_type().is_some() && job.workspace == workspace);
        job.map(Self).ok_or_else(|| ApiError::not_found("task"))
    }
}

/// The responses to the creation of a task.
#[derive(utoipa::IntoResponses)]
#[expect(dead_code, reason = "it only describes them")]
enum Created {
    #[response(status = 202, description = "A new task, queued")]
    New(RenderBody),
    #[response(status = 200, description = "Idempotent replay: the existing task",
        headers(("Idempotent-Replayed" = String, description = "`true`")))]
    Replayed(RenderBody),
    #[response(
        status = 400,
        description = "`invalid_json`, `invalid_parameter`, `invalid_idempotency_key`"
    )]
    Malformed(ErrorBody),
    #[response(status = 402, description = "`quota_exceeded`")]
    OverQuota(ErrorBody),
    #[response(status = 408, description = "`request_timeout`")]
    TimedOut(ErrorBody),
    #[response(status = 409, description = "`idempotency_conflict`")]
    Conflict(ErrorBody),
    #[response(status = 413, description = "`body_too_large`")]
    TooLarge(ErrorBody),
    #[response(status = 415, description = "`unsupported_media_type`")]
    NotJson(ErrorBody),
    #[response(
        status = 422,
        description = "`validation_failed`, also if no node has the model, voice or provider"
    )]
    Invalid(ErrorBody),
    #[response(status = 429, description = "`queue_full`")]
    QueueFull(ErrorBody),
    #[response(
        status = 503,
        description = "`no_leader`, `commit_unknown`, `draining`, `storage_full`, `not_ready`"
    )]
    Unavailable(ErrorBody),
}

/// Transcribe speech.
///
/// Returns 202 with a task. Its result has the text, the language and each word's times in milliseconds.
#[utoipa::path(post, path = "/v1/tasks/transcribe", tag = "tasks", operation_id = "create_transcription",
    params(("Idempotency-Key" = Option<String>, Header, nullable = false, min_length = 1, max_length = 255,
        description = "1 to 255 printable ASCII characters; valid for 24 hours")),
    request_body(content = crate::openapi::TranscriptionRequest, content_type = "application/json"),
    responses(Created))]
pub(crate) async fn transcribe(
    State(edge): State<Edge>,
    request: Request,
) -> Result<Response, ApiError> {
    create(&edge, request, Label::TRANSCRIBE, validate_transcription).await
}

/// Synthesise speech.
///
/// Returns 202 with a task. Its output is a WAV file, and its download route has the words with their times.
#[utoipa::path(post, path = "/v1/tasks/speak", tag = "tasks", operation_id = "create_speech",
    params(("Idempotency-Key" = Option<String>, Header, nullable = false, min_length = 1, max_length = 255,
        description = "1 to 255 printable ASCII characters; valid for 24 hours")),
    request_body(content = crate::openapi::SpeakRequest, content_type = "application/json"),
    responses(Created))]
pub(crate) async fn speak(
    State(edge): State<Edge>,
    request: Request,
) -> Result<Response, ApiError> {
    create(&edge, request, SPEAK, validate_speak).await
}

/// Remove the background behind people.
///
/// Returns 202 with a task. Its output has the source's size: a PNG for a still image, and otherwise a WebM with alpha and
/// audio.
#[utoipa::path(post, path = "/v1/tasks/remove-background", tag = "tasks", operation_id = "create_background_removal",
    params(("Idempotency-Key" = Option<String>, Header, nullable = false, min_length = 1, max_length = 255,
        description = "1 to 255 printable ASCII characters; valid for 24 hours")),
    request_body(content = crate::openapi::BackgroundRemovalRequest, content_type = "application/json"),
    responses(Created))]
pub(crate) async fn remove_background(
    State(edge): State<Edge>,
    request: Request,
) -> Result<Response, ApiError> {
    create(
        &edge,
        request,
        REMOVE_BACKGROUND,
        validate_remove_background,
    )
    .await
}

/// Creates a task from the composition that `validate` makes of its request.
async fn create(
    edge: &Edge,
    request: Request,
    task_type: Label,
    validate: fn(&composition::Json) -> Result<serde_json::Value, Vec<Violation>>,
) -> Result<Response, ApiError> {
    let creation = Creation::read(edge, request, Accepts::Json).await?;
    let shared = edge.clone();
    let workspace = creation.workspace.clone();
    let owner = workspace.clone();
    let base = creation.base.clone();
    let check = move |json: composition::Json| {
        let template = validate(&json).and_then(|body| Template::new(body, Dialect::Native));
        shared.check_job(
            &owner,
            &template.map_err(ApiError::validation)?,
            &[],
            base,
            Some(task_type),
        )
    };
    let begun = creation.begin(edge, check).await;
    let response = renders::respond(edge, &workspace, begun, None).await;
    response.map_err(|error| error.reworded(as_of_task))
}

/// The other task types of the hosted API.
pub(crate) async fn unsupported(request: Request) -> ApiError {
    let name = request.uri().path().rsplit('/').next().unwrap_or_default();
    violation(
        "task_type",
        format!(
            "the task type {name} is not supported; use transcribe, speak or remove-background"
        ),
    )
}

fn violation(path: &str, message: String) -> ApiError {
    ApiError::validation(vec![Violation {
        path: path.to_owned(),
        code: ViolationCode::UnsupportedFeature,
        message,
        suggestion: None,
    }])
}

/// A path or message about a task's composition, in terms of its request.
fn as_of_task(text: &mut String) {
    let own = text.split("; use an element").next().unwrap_or_default();
    *text = own
        .trim_end_matches("; set width and height")
        .replace("format_source", "source_url")
        .replace("elements[0].remove_background", "task_type")
        .replace("elements[1].transcript_source", "source_url")
        .replace("elements[0].speech.", "")
        .replace("elements[0].speech", "provider")
        .replace("elements[0].", "")
        .replace("elements[0]", "source_url")
        .replace("elements[1].", "");
}

impl RenderBody {
    /// The same job as the task that it is.
    pub(crate) fn into_task(mut self, job: &Job) -> Self {
        let details = self.error.iter_mut().flat_map(|error| {
            as_of_task(&mut error.message);
            &mut error.details
        });
        details
            .flat_map(|detail| [&mut detail.path, &mut detail.message])
            .for_each(as_of_task);
        self.warnings
            .iter_mut()
            .for_each(|warning| as_of_task(&mut warning.path));
        Self {
            id: TaskId(job.id.0).to_string(),
            object: "task",
            kind: "task",
            task_type: job.kind.task_type().map(String::from),
            composition: None,
            ..self
        }
    }
}

/// List tasks, newest first.
#[utoipa::path(get, path = "/v1/tasks", tag = "tasks", operation_id = "list_tasks",
    params(
        ("limit" = Option<usize>, Query, minimum = 1, maximum = 100, description = "Page size; default 20"),
        ("cursor" = Option<String>, Query, description = "`next_cursor` of the previous page"),
        ("status" = Option<String>, Query, description = "Only tasks with this status; `ingesting` is accepted and matches none"),
        ("type" = Option<String>, Query, description = "Only tasks of this type: `transcribe`, `speak` or `remove_background`"),
    ),
    responses(
        (status = 200, body = RenderListBody, description = "A page of tasks"),
        errors::BadPage,
    ))]
pub(crate) async fn list(
    State(edge): State<Edge>,
    Caller(client): Caller,
    params: Params,
) -> Result<Response, ApiError> {
    let params = params.only(&["limit", "cursor", "status", "type"])?;
    let listing = Listing::new(edge, client, "tasks", params, &["status", "type"])?;
    // A status of the hosted API that no task has here.
    let is_ingesting = listing.params.text("status") == Some("ingesting");
    let status = if is_ingesting {
        None
    } else {
        listing.params.choice("status", &status::NAMES)?
    };
    let wanted = listing
        .params
        .choice("type", &TYPES.map(|name| (name, name)))?;
    let is_wanted = move |class: JobClass| match class {
        JobClass::Task(own) => !is_ingesting && wanted.is_none_or(|wanted| wanted == own.as_str()),
        JobClass::Render | JobClass::Transfer => false,
    };
    listing
        .respond(
            move |state, workspace, page| {
                page.of(
                    state.list_jobs(page.range(workspace), status, is_wanted),
                    |id| id.0,
                )
            },
            move |edge, id| async move {
                match edge
                    .state()
                    .jobs
                    .get(&id)
                    .filter(|job| status.is_none_or(|status| job.status == status))
                    .cloned()
                {
                    Some(job) => edge.describe_item(&job).await.map(Some),
                    None => Ok(None),
                }
            },
        )
        .await
}

/// Get a task, optionally waiting for it to finish.
#[utoipa::path(get, path = "/v1/tasks/{id}", tag = "tasks", operation_id = "get_task",
    params(
        ("id" = String, Path, description = "Task ID"),
        ("wait" = Option<u64>, Query, minimum = 0, maximum = 60, description = "Seconds to wait for a final status"),
    ),
    responses(
        (status = 200, body = RenderBody, description = "The task"),
        errors::BadQuery, errors::NotFound, errors::ReadFailed,
    ))]
pub(crate) async fn read(
    State(edge): State<Edge>,
    Caller(client): Caller,
    OwnTask(job): OwnTask,
    params: Params,
) -> Result<Json<RenderBody>, ApiError> {
    renders::read_job(&edge, &client, job, params).await
}

/// Cancel a task.
#[utoipa::path(delete, path = "/v1/tasks/{id}", tag = "tasks", operation_id = "cancel_task",
    params(("id" = String, Path, description = "Task ID")),
    responses(
        (status = 200, body = RenderBody, description = "The task, now (or already) cancelled"),
        errors::BadQuery, errors::NotFound, errors::Finished, errors::WriteFailed,
    ))]
pub(crate) async fn cancel(
    State(edge): State<Edge>,
    OwnTask(job): OwnTask,
    params: Params,
) -> Result<Json<RenderBody>, ApiError> {
    params.only(&[])?;
    renders::end(&edge, job.workspace.clone(), job.id).await?;
    let job = edge
        .caught_up(job.id, |job| job.status.is_terminal())
        .await?;
    Ok(Json(edge.describe(&job).await?))
}

/// Purge a finished task.
///
/// Deletes its request, its results and the cached speech that it wrote or used. The task record remains. Idempotent.
#[utoipa::path(post, path = "/v1/tasks/{id}/purge", tag = "tasks", operation_id = "purge_task",
    params(("id" = String, Path, description = "Task ID")),
    responses(
        (status = 200, body = RenderBody, description = "The task, now without an output URL"),
        (status = 409, body = ErrorBody, description = "`invalid_state`: unfinished"),
        errors::BadQuery, errors::NotFound, errors::WriteOrStoreFailed,
    ))]
pub(crate) async fn purge(
    State(edge): State<Edge>,
    OwnTask(job): OwnTask,
    params: Params,
) -> Result<Json<RenderBody>, ApiError> {
    params.only(&[])?;
    renders::purge_job(&edge, &job).await
}

/// A line with the start, the end and the text of each word.
fn word_lines(transcript: &Transcript) -> String {
    let seconds = |millis: i64| format!("{}.{:03}", millis / 1000, millis % 1000);
    let line = |word: &TimedWord| {
        format!(
            "{} {} {}\n",
            seconds(word.start),
            seconds(word.end),
            word.text
        )
    };
    transcript.words.iter().map(line).collect()
}

/// Download a task's result.
///
/// The output, which is the JSON of a transcription, the WAV file of speech or the cutout, is a redirect to a signed URL. The
/// words in other formats are returned directly.
#[utoipa::path(get, path = "/v1/tasks/{id}/download", tag = "tasks", operation_id = "download_task",
    params(
        ("id" = String, Path, description = "Task ID"),
        ("format" = Option<String>, Query, pattern = "^(json|srt|vtt|words)$", description = "The words as `json`, `srt`, `vtt` with word times, or `words`: a line for each, after its start and end in seconds; default: the output"),
        ("redirect" = Option<bool>, Query, description = "`false` returns the URL of the output instead of redirecting"),
    ),
    responses(
        (status = 302, description = "Redirect to the output", headers(("Location" = String))),
        (status = 200, description = "The words, or with `redirect=false` the signed URL",
            content((DownloadBody = "application/json"), (Object = "application/vnd.framelane.transcript+json"), (String = "application/x-subrip"), (String = "text/vtt"), (String = "text/plain"))),
        (status = 409, body = ErrorBody, description = "`invalid_state`: not completed"),
        errors::BadQuery, errors::NotFound, errors::Expired, errors::StoreFailed,
    ))]
pub(crate) async fn download(
    State(edge): State<Edge>,
    OwnTask(job): OwnTask,
    params: Params,
) -> Result<Response, ApiError> {
    let params = match job.kind.task_type() {
        Some(REMOVE_BACKGROUND) => params.only(&["redirect"])?,
        _ => params.only(&["format", "redirect"])?,
    };
    let format = params.choice(
        "format",
        &["json", "srt", "vtt", "words"].map(|name| (name, name)),
    )?;
    let converted =
        format.filter(|format| *format != "json" || job.kind.task_type() == Some(SPEAK));
    let redirect = renders::download_job(&edge, &job, &params).await?;
    let (Some(extension), Some(artifact)) = (converted, &job.artifact) else {
        return Ok(redirect);
    };
    // Beside audio, the words are the artifact's second file.
    let words = artifact.thumbnail.as_ref().unwrap_or(&artifact.object);
    let convert = move |bytes: Bytes| {
        let transcript = serde_json::from_slice::<Transcript>(&bytes)
            .map_err(|error| ApiError::unexpected("read a transcript", error))?;
        Ok(match extension {
            "json" => bytes,
            "srt" => transcript.to_srt().into(),
            "words" => word_lines(&transcript).into(),
            _ => transcript.to_vtt().into(),
        })
    };
    let text = renders::converted(&edge, &job, words, convert).await?;
    let content_type = match extension {
        "json" => "application/vnd.framelane.transcript+json",
        "srt" => "application/x-subrip; charset=utf-8",
        "words" => "text/plain; charset=utf-8",
        _ => "text/vtt; charset=utf-8",
    };
    let disposition = format!("attachment; filename=\"{}.{extension}\"", TaskId(job.id.0));
    let headers = [
        (header::CONTENT_TYPE, content_type),
        (header::CONTENT_DISPOSITION, &disposition),
        (header::CACHE_CONTROL, "private, no-store"),
    ];
    Ok((headers, text).into_response())
}

/// What messages call a client's job.
pub(crate) fn noun(job: &Job) -> &'static str {
    if job.is_render() { "render" } else { "task" }
}
