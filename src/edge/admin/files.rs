//! `GET /admin/v1/jobs/{id}/files`: the files behind the field paths in a job's errors and warnings.

use axum::Json;
use axum::extract::State;
use cluster::model::JobKind;
use serde::Serialize;
use serde_json::Value;
use url::Url;
use utoipa::ToSchema;

use super::jobs::found;
use super::renders::stored_request;
use crate::context::Edge;
use crate::error::ApiError;
use crate::extract::{OPERATORS, RenderId};
use crate::openapi::errors;
use crate::params::Params;
use crate::plan::asset_of;

/// The files that a job's request names.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = JobFileList)]
pub(crate) struct FileListBody {
    /// One item for each field with a file's URL.
    data: Vec<FileBody>,
}

/// A file that a job's request names.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = JobFile)]
struct FileBody {
    /// Field path, such as `elements[1].source_url`.
    path: String,
    /// The URL without its username, password, query and fragment, which may hold credentials.
    url: String,
    /// The name of an upload or import, if it has one and has not expired.
    filename: Option<String>,
}

/// List the files of a render or task.
#[utoipa::path(get, path = "/admin/v1/jobs/{id}/files", tag = "admin",
    operation_id = "list_job_files",
    params(("id" = String, Path, description = "Render ID")),
    responses(
        (status = 200, body = FileListBody, description = "The files, by the field that names them"),
        errors::BadQuery, errors::NotFound, errors::NotReady,
    ))]
pub(crate) async fn files(
    State(edge): State<Edge>,
    RenderId(id): RenderId,
    params: Params,
) -> Result<Json<FileListBody>, ApiError> {
    params.only(&[])?;
    let job = found(&edge, id)?;
    if matches!(job.kind, JobKind::Ingest(_) | JobKind::Deliver(_)) {
        return Ok(Json(FileListBody { data: Vec::new() }));
    }
    let composition = stored_request(&edge, &job).await?.composition;
    let shared = edge.clone();
    let list = move || {
        let mut urls = Vec::new();
        collect_urls(&composition, "", &mut urls);
        let data = urls
            .into_iter()
            .filter_map(|(path, url)| describe(&shared, &job.workspace, path, url))
            .collect();
        Json(FileListBody { data })
    };
    edge.reads.run(OPERATORS, list).await
}

/// Appends the path and value of each file field in `value`, which is at `path`.
fn collect_urls<'a>(value: &'a Value, path: &str, urls: &mut Vec<(String, &'a str)>) {
    match value {
        Value::Array(items) => {
            for (index, item) in items.iter().enumerate() {
                collect_urls(item, &format!("{path}[{index}]"), urls);
            }
        }
        Value::Object(fields) => {
            let separator = if path.is_empty() { "" } else { "." };
            for (name, field) in fields {
                let path = || format!("{path}{separator}{name}");
                match field {
                    _ if name == "metadata" || name == "webhook_url" => {}
                    Value::String(url) if name.ends_with("_url") => urls.push((path(), url)),
                    Value::Array(_) | Value::Object(_) => collect_urls(field, &path(), urls),
                    _ => {}
                }
            }
        }
        _ => {}
    }
}

fn describe(edge: &Edge, workspace: &str, path: String, url: &str) -> Option<FileBody> {
    let asset = asset_of(url).and_then(|id| edge.asset(workspace, id).ok());
    let filename = asset.and_then(|asset| {
        let detected = || asset.ingested.as_ref()?.filename.clone();
        asset.new.filename.clone().or_else(detected)
    });
    let url = Url::parse(url).ok().filter(Url::has_host)?;
    Some(FileBody {
        path,
        url: url.origin().ascii_serialization() + url.path(),
        filename,
    })
}
