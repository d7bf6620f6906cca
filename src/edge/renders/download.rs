//! `GET /v1/renders/{id}/download`: a fresh link to the finished file.

use axum::Json;
use axum::body::Bytes;
use axum::extract::State;
use axum::http::{HeaderValue, StatusCode, header};
use axum::response::{IntoResponse, Response};
use cluster::model::{Artifact, JobStatus, ObjectRef};
use cluster::state::Job;

use crate::body::DownloadBody;
use crate::context::Edge;
use crate::error::{ApiError, Code, ErrorBody};
use crate::extract::{RenderId, Workspace};
use crate::memory::until_sent;
use crate::openapi::errors;
use crate::params::Params;
use crate::projects::size_of_object;
use crate::signing::{FilePart, SignedLink};
use crate::store::{StoreError, digest, disposition, keys};
use crate::timeline::subtitle_file;
use crate::timestamp::rfc3339;

/// Bytes of memory for each byte of a file that is converted: the file, its parsed form and the result.
const CONVERSION_FACTOR: usize = 4;

/// Download a render's output.
///
/// Redirects to a signed URL that expires after `storage.url_ttl` (one hour by default). With
/// `redirect=false`, returns the URL as JSON. With `format`, returns the subtitle file of `captions_output` directly.
#[utoipa::path(
    get,
    path = "/v1/renders/{id}/download",
    tag = "renders",
    operation_id = "download_render",
    params(
        ("id" = String, Path, description = "Render ID"),
        ("format" = Option<String>, Query, pattern = "^(srt|vtt)$", description = "The captions as `srt` or `vtt`; default: the output"),
        ("redirect" = Option<bool>, Query, description = "`false` returns the URL as JSON instead of redirecting"),
    ),
    responses(
        (status = 302, description = "Redirect to the file", headers(("Location" = String))),
        (status = 200, description = "The captions, or with `redirect=false` the signed URL",
            content((DownloadBody = "application/json"), (String = "application/x-subrip"), (String = "text/vtt"))),
        (status = 404, body = ErrorBody, description = "`not_found`: no such render, or it has no subtitle file"),
        (status = 409, body = ErrorBody, description = "`invalid_state`: not completed"),
        errors::BadQuery, errors::Expired, errors::StoreFailed,
    )
)]
pub(crate) async fn download(
    State(edge): State<Edge>,
    Workspace(workspace): Workspace,
    RenderId(id): RenderId,
    params: Params,
) -> Result<Response, ApiError> {
    let params = params.only(&["format", "redirect"])?;
    let job = edge.job(&workspace, id)?;
    let Some(format) = params.choice("format", &[("srt", "srt"), ("vtt", "vtt")])? else {
        return download_job(&edge, &job, &params).await;
    };
    LinkForm::of(&params)?;
    download_captions(&edge, &job, format).await
}

async fn download_captions(
    edge: &Edge,
    job: &Job,
    format: &'static str,
) -> Result<Response, ApiError> {
    let artifact = retained_artifact(edge, job)?;
    let Some(captions) = keys::captions_of(&artifact.object) else {
        let message = "The render has no subtitle file: it needs a text whose captions_output is file or both, \
                       with a cue in the output.";
        return Err(ApiError::new(Code::NotFound, message));
    };
    let expected = captions.clone();
    let convert = move |srt: Bytes| {
        if digest(&srt) != expected.sha256 {
            return Err(StoreError::Damaged(expected.key).into());
        }
        Ok(match format {
            "vtt" => subtitle_file::to_vtt(&String::from_utf8_lossy(&srt)).into(),
            _ => srt,
        })
    };
    let text = converted(edge, job, &captions, convert).await?;
    let content_type = match format {
        "vtt" => subtitle_file::VTT_TYPE,
        _ => subtitle_file::SRT_TYPE,
    };
    let filename = subtitle_file::name_beside(&artifact.filename, format);
    let attachment = disposition("attachment", &filename);
    let headers = [
        (header::CONTENT_TYPE, content_type),
        (header::CONTENT_DISPOSITION, attachment.as_str()),
        (header::CACHE_CONTROL, "private, no-store"),
        (header::X_CONTENT_TYPE_OPTIONS, "nosniff"),
    ];
    Ok((headers, text).into_response())
}

/// A response with a file of `job`, which is read whole and converted. Its memory is reserved until the client has it.
pub(crate) async fn converted(
    edge: &Edge,
    job: &Job,
    file: &ObjectRef,
    convert: impl FnOnce(Bytes) -> Result<Bytes, ApiError> + Send + 'static,
) -> Result<Response, ApiError> {
    let needed = size_of_object(file).saturating_mul(CONVERSION_FACTOR);
    let memory = edge.memory.downloads.take(&job.workspace, needed).await;
    let stored = match edge.parts.store.get(&file.key).await {
        Err(StoreError::NotFound(_)) => return Err(output_expired(job)),
        read => read?,
    };
    // The conversion outlives a client that disconnects, so it holds the reservation.
    let work = move || convert(stored).map(|text| (text, memory));
    let (text, memory) = edge.reads.run(&job.workspace, work).await??;
    let length = [(header::CONTENT_LENGTH, HeaderValue::from(text.len()))];
    Ok((length, until_sent(memory, text.len(), text.into())).into_response())
}

/// The link to the output of a render or a task.
pub(crate) async fn download_job(
    edge: &Edge,
    job: &Job,
    params: &Params,
) -> Result<Response, ApiError> {
    let form = LinkForm::of(params)?;
    let artifact = retained_artifact(edge, job)?;
    if edge.parts.store.head(&artifact.object.key).await?.is_none() {
        return Err(output_expired(job));
    }
    let details = edge.details(job).await.whole()?;
    let link = edge.link(job, artifact, FilePart::Output, &details).await?;
    form.respond(link)
}

/// The artifact of a completed job, unless it has expired or was purged.
fn retained_artifact<'a>(edge: &Edge, job: &'a Job) -> Result<&'a Artifact, ApiError> {
    let Some(artifact) = job
        .artifact
        .as_ref()
        .filter(|_| job.status == JobStatus::Completed)
    else {
        let status = job.status.name();
        return Err(ApiError::new(
            Code::InvalidState,
            format!(
                "Cannot download the output: the {} is {status}, not completed.",
                crate::tasks::noun(job)
            ),
        ));
    };
    if !edge.keeps_files_of(job) {
        return Err(output_expired(job));
    }
    Ok(artifact)
}

/// How a download route returns its signed URL.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum LinkForm {
    Redirect,
    Json,
}

impl LinkForm {
    /// The form that the `redirect` parameter selects.
    pub(crate) fn of(params: &Params) -> Result<Self, ApiError> {
        let choices = [("true", Self::Redirect), ("false", Self::Json)];
        Ok(params
            .choice("redirect", &choices)?
            .unwrap_or(Self::Redirect))
    }

    pub(crate) fn respond(self, link: SignedLink) -> Result<Response, ApiError> {
        let no_store = (
            header::CACHE_CONTROL,
            HeaderValue::from_static("private, no-store"),
        );
        if self == Self::Redirect {
            let location =
                HeaderValue::from_bytes(link.url.as_bytes()).map_err(|_| ApiError::internal())?;
            Ok((StatusCode::FOUND, [no_store, (header::LOCATION, location)]).into_response())
        } else {
            let body = DownloadBody {
                url: link.url,
                expires_at: rfc3339(link.expires_at),
            };
            Ok(([no_store], Json(body)).into_response())
        }
    }
}

/// The file's retention has ended, or it was purged.
pub(crate) fn expired() -> ApiError {
    ApiError::new(
        Code::ArtifactExpired,
        "The output has expired or was purged; render the composition again.",
    )
}

/// The same for the output of a render or task.
pub(crate) fn output_expired(job: &Job) -> ApiError {
    if job.is_render() {
        return expired();
    }
    ApiError::new(
        Code::ArtifactExpired,
        "The output has expired or was purged; submit the task again.",
    )
}
