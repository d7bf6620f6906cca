//! The rows of a batch with their results: as pages, and as one manifest.

use std::io;
use std::sync::Arc;
use std::time::Duration;

use axum::body::Body;
use axum::extract::{Path, State};
use axum::http::{HeaderMap, header};
use axum::response::{IntoResponse, Response};
use cluster::state::RenderBatch;
use futures::{StreamExt, TryStreamExt, stream};
use serde::Serialize;
use serde_json::{Value, json};
use utoipa::ToSchema;

use super::read::row_of;
use crate::body::{RenderBody, status_schema};
use crate::context::Edge;
use crate::describe::warnings;
use crate::error::{ApiError, ErrorBody};
use crate::extract::Caller;
use crate::pages::Listing;
use crate::params::Params;
use crate::signing::FilePart;
use crate::status;
use crate::store::disposition;
use crate::template::{Row, Table, Values, manifest_line};

/// The longest validity of a batch's URLs, which is also S3's.
pub(crate) const MAX_LINK_TTL: Duration = Duration::from_secs(7 * 24 * 3600);

/// A row of a batch.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = BatchRow)]
struct RowBody {
    /// Row number, from 1, without the header and blank rows.
    row: u32,
    /// Status of its render.
    #[schema(schema_with = status_schema)]
    status: &'static str,
    /// The row's own values; null after a purge, or if they cannot be read.
    #[schema(value_type = Option<Object>)]
    values: Option<Values>,
    /// Its render; null until it is submitted, and after it has expired.
    render: Option<RenderBody>,
}

/// A page of rows, in input order.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = BatchRowList)]
struct ListBody {
    /// The rows.
    data: Vec<RowBody>,
    /// Pass as `cursor` to get the next page.
    next_cursor: Option<String>,
    /// Whether there is a next page.
    has_more: bool,
}

/// List a batch's rows, in input order.
#[utoipa::path(get, path = "/v1/batches/{id}/rows", tag = "batches", operation_id = "list_batch_rows",
    params(
        ("id" = String, Path, description = "Batch ID"),
        ("limit" = Option<usize>, Query, minimum = 1, maximum = 100, description = "Page size; default 20"),
        ("cursor" = Option<String>, Query, description = "`next_cursor` of the previous page"),
        ("status" = Option<String>, Query, description = "Only rows with this status"),
    ),
    responses(
        (status = 200, body = ListBody, description = "A page of rows"),
        (status = 400, body = ErrorBody, description = "`invalid_parameter`, `invalid_cursor`"),
        (status = 404, body = ErrorBody, description = "`not_found`"),
        (status = 503, body = ErrorBody, description = "`no_leader`, `not_ready`"),
    ))]
pub(crate) async fn rows(
    State(edge): State<Edge>,
    Caller(client): Caller,
    Path(id): Path<String>,
    params: Params,
) -> Result<Response, ApiError> {
    let workspace = client.workspace.clone();
    let listing = Listing::new(edge.clone(), client, &id, params, &["status"])?;
    let wanted = listing.params.choice("status", &status::NAMES)?;
    let batch = edge.batch(&workspace, &id)?;
    // Rows take turns, so that the input is read once. After a failure it is not read again.
    let readable = Arc::new(tokio::sync::Mutex::new(Some(Arc::clone(&batch))));
    listing
        .respond(
            move |_, _, page| {
                let later = (0..batch.new.rows)
                    .filter(|index| page.after.is_none_or(|after| u128::from(*index) > after));
                let rows = later.map(|index| (index, row_of(&batch, index)));
                page.of(
                    rows.filter(|(_, (_, status))| wanted.is_none_or(|wanted| *status == wanted)),
                    |(index, _)| (*index).into(),
                )
            },
            move |edge, (index, (job, status))| {
                let readable = Arc::clone(&readable);
                async move {
                    let values = values_of(&edge, &mut *readable.lock().await, index).await;
                    let (render, status) =
                        match job.and_then(|id| edge.state().jobs.get(&id).cloned()) {
                            Some(job) => (Some(edge.describe_item(&job).await?), job.status),
                            None => (None, status),
                        };
                    Ok(Some(RowBody {
                        row: index + 1,
                        status: status.name(),
                        values,
                        render,
                    }))
                }
            },
        )
        .await
}

/// A row's values. If the input cannot be read, `batch` becomes `None`.
async fn values_of(
    edge: &Edge,
    batch: &mut Option<Arc<RenderBatch>>,
    index: u32,
) -> Option<Values> {
    let readable = batch.take()?;
    let window = edge.window(&readable, index).await.ok()?;
    *batch = Some(readable);
    window.row(index).cloned()
}

/// A row of the JSON manifest. Of columns with the same name, the earlier one gets the prefix `input_`.
fn manifest_object(cells: impl Iterator<Item = (String, Value)>) -> Value {
    let mut object = Values::new();
    for (name, cell) in cells {
        if let Some(earlier) = object.insert(name.clone(), cell)
            && !name.is_empty()
        {
            object.entry(format!("input_{name}")).or_insert(earlier);
        }
    }
    object.into()
}

/// The BOM and the header line of a CSV manifest.
pub(super) fn csv_header(table: &Table) -> Vec<u8> {
    let names = table
        .cells(&Row::default())
        .into_iter()
        .map(|(name, _)| name.into());
    let header = manifest_line(names.chain(Table::MANIFEST_COLUMNS.map(Value::from)));
    ["\u{feff}".as_bytes(), &header].concat()
}

/// The cells of [`Table::MANIFEST_COLUMNS`]. Without `ttl`, the URLs are empty.
pub(super) async fn results(
    edge: &Edge,
    batch: &RenderBatch,
    index: u32,
    ttl: Option<Duration>,
) -> Result<[Value; 8], ApiError> {
    let (id, status) = row_of(batch, index);
    let mut cells: [Value; 8] = Default::default();
    let [row, render, state, url, thumbnail, sha256, notes, error] = &mut cells;
    (*row, *render, *state) = (
        json!(index + 1),
        json!(id.map(|id| id.to_string())),
        json!(status.name()),
    );
    if let Some(job) = id.and_then(|id| edge.state().jobs.get(&id).cloned()) {
        let details = edge.details(&job).await.whole()?;
        let lines: Vec<_> = warnings(&details)
            .iter()
            .map(|warning| format!("{} [{}]", warning.message, warning.code))
            .collect();
        (*state, *notes) = (
            json!(job.status.name()),
            json!((!lines.is_empty()).then(|| lines.join("; "))),
        );
        *error = json!(
            job.error
                .as_ref()
                .map(|error| format!("{} [{}]", error.message, error.code))
        );
        if let Some(artifact) = &job.artifact {
            *sha256 = artifact.object.sha256.to_string().into();
            let Some(ttl) = ttl else {
                return Ok(cells);
            };
            let files = [(url, FilePart::Output), (thumbnail, FilePart::Thumbnail)];
            let kept = if edge.keeps_files_of(&job) {
                1 + usize::from(artifact.thumbnail.is_some())
            } else {
                0
            };
            for (cell, part) in files.into_iter().take(kept) {
                *cell = edge
                    .link_for(ttl, &job, artifact, part, &details)
                    .await?
                    .url
                    .into();
            }
        }
    }
    Ok(cells)
}

/// Get a batch's manifest.
///
/// The input's columns, then `render_row`, `render_id`, `render_status`, `render_url`, `render_thumbnail_url`,
/// `render_sha256`, `render_warnings` and `render_error`. In CSV, cells that a spreadsheet would run as formulas start
/// with an apostrophe.
#[utoipa::path(get, path = "/v1/batches/{id}/manifest", tag = "batches", operation_id = "get_batch_manifest",
    params(
        ("id" = String, Path, description = "Batch ID"),
        ("format" = Option<String>, Query, description = "`csv` or `json`; default: `csv`, unless `Accept` starts with `application/json`"),
        ("expires_in" = Option<u64>, Query, minimum = 1, maximum = 604_800, description = "Validity of the URLs in seconds; default: `storage.url_ttl`"),
    ),
    responses(
        (status = 200, description = "One line or object for each row, in input order",
            content((String = "text/csv"), (Vec<Object> = "application/json"))),
        (status = 400, body = ErrorBody, description = "`invalid_parameter`"),
        (status = 404, body = ErrorBody, description = "`not_found`"),
        (status = 410, body = ErrorBody, description = "`artifact_expired`: the batch was purged"),
        (status = 503, body = ErrorBody, description = "`no_leader`, `not_ready`"),
    ))]
pub(crate) async fn manifest(
    State(edge): State<Edge>,
    Caller(client): Caller,
    Path(id): Path<String>,
    params: Params,
    headers: HeaderMap,
) -> Result<Response, ApiError> {
    let params = params.only(&["format", "expires_in"])?;
    let accepts_json = headers
        .get(header::ACCEPT)
        .is_some_and(|accept| accept.as_bytes().starts_with(b"application/json"));
    let is_json = params
        .choice("format", &[("csv", false), ("json", true)])?
        .unwrap_or(accepts_json);
    let ttl = params
        .integer("expires_in", 1..=MAX_LINK_TTL.as_secs())?
        .map_or(edge.config().url_ttl, Duration::from_secs);
    let batch = edge.batch(&client.workspace, &id)?;
    let (loaded, standing) = (edge.input(&batch).await?, client.standing());
    let (start, end, kind, extension) = if is_json {
        (b"[".to_vec(), "]", "application/json", "json")
    } else {
        (
            csv_header(&loaded.input.table),
            "",
            "text/csv; charset=utf-8",
            "csv",
        )
    };
    let name = disposition("attachment", &format!("{}.{extension}", batch.new.id));
    let lines = stream::iter(0..batch.new.rows).map(move |index| {
        let (edge, batch, loaded) = (edge.clone(), Arc::clone(&batch), Arc::clone(&loaded));
        async move {
            let table = &loaded.input.table;
            let row = table
                .rows
                .get(index as usize)
                .filter(|_| standing.holds(&edge))
                .ok_or_else(ApiError::revoked)?;
            let results = Table::MANIFEST_COLUMNS
                .map(str::to_owned)
                .into_iter()
                .zip(results(&edge, &batch, index, Some(ttl)).await?);
            let cells = table.cells(row).into_iter().chain(results);
            Ok::<_, ApiError>(if is_json {
                format!(
                    "{}{}",
                    if index == 0 { "" } else { ",\n" },
                    manifest_object(cells)
                )
                .into_bytes()
            } else {
                manifest_line(cells.map(|(_, cell)| cell))
            })
        }
    });
    // An error breaks the connection, so that a partial manifest does not look complete.
    let lines = lines
        .buffered(8)
        .map_err(|error| io::Error::other(error.reason()));
    let body = Body::from_stream(
        stream::iter([Ok(start)])
            .chain(lines)
            .chain(stream::iter([Ok(end.into())])),
    );
    Ok((
        [
            (header::CONTENT_TYPE, kind.to_owned()),
            (header::CONTENT_DISPOSITION, name),
        ],
        body,
    )
        .into_response())
}
