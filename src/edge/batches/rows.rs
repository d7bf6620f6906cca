//! The rows of a batch with their results: as pages, and as one manifest.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use axum::body::Body;
use axum::extract::{Path, State};
use axum::http::{HeaderMap, header};
use axum::response::{IntoResponse, Response};
use cluster::state::RenderBatch;
use serde::Serialize;
use serde_json::Value;
use serde_json::value::{RawValue, to_raw_value};
use utoipa::ToSchema;
use utoipa::openapi::schema::{ObjectBuilder, Schema, Type};

use super::INVALID;
use super::inputs::Reader;
use super::manifest::{Format, Manifest, secret_variables};
use super::read::{latest_status, row_of, status_name};
use super::stored::Part;
use crate::body::RenderBody;
use crate::context::Edge;
use crate::error::{ApiError, Detail, ErrorBody};
use crate::extract::Caller;
use crate::memory::until_sent;
use crate::openapi::errors;
use crate::pages::PageRequest;
use crate::params::Params;
use crate::passwords::Passwords;
use crate::shares::Share;
use crate::status;
use crate::store::disposition;
use crate::template::Row;

/// The longest validity of a batch's URLs, which is also S3's.
pub(crate) const MAX_LINK_TTL: Duration = Duration::from_secs(7 * 24 * 3600);

fn status_names() -> impl Iterator<Item = &'static str> {
    status::NAMES
        .into_iter()
        .map(|(name, _)| name)
        .chain([INVALID])
}

fn status_schema() -> Schema {
    ObjectBuilder::new()
        .schema_type(Type::String)
        .enum_values(Some(status_names()))
        .build()
        .into()
}

/// A row of a batch.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = BatchRow)]
struct RowBody {
    /// Row number, from 1, without the header, blank rows and those that `where` excludes.
    row: u32,
    /// From CSV or a workbook: its row as a spreadsheet shows it, or the first row of its group. It is deleted with the values.
    #[serde(skip_serializing_if = "Option::is_none")]
    file_row: Option<usize>,
    /// Status of its render, or `invalid` if `skip_invalid` has left it out.
    #[schema(schema_with = status_schema)]
    status: &'static str,
    /// The row's own values; null after a purge of the batch or an erasure, or if they cannot be read.
    #[schema(value_type = Option<Object>)]
    values: Option<Box<RawValue>>,
    /// Whether `erase_row` has removed its values.
    erased: bool,
    /// Why it is `invalid`, until the batch is purged.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<Vec<Detail>>)]
    errors: Option<Box<RawValue>>,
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
        errors::BadPage, errors::NotFound, errors::ReadFailed,
    ))]
pub(crate) async fn rows(
    State(edge): State<Edge>,
    Caller(client): Caller,
    Path(id): Path<String>,
    params: Params,
) -> Result<Response, ApiError> {
    let params = params.only(&["limit", "cursor", "status"])?;
    let request = PageRequest::read(&id, &client.workspace, &params, &["status"])?;
    let wanted = params.choice(
        "status",
        &Vec::from_iter(status_names().map(|name| (name, name))),
    )?;
    let batch = edge.batch(&client.workspace, &id)?;
    let listed = Arc::clone(&batch);
    let select = move |_: &Edge| {
        let rows = (0..listed.new.rows)
            .filter(|index| request.after.is_none_or(|after| u128::from(*index) > after))
            .filter(|index| {
                wanted.is_none_or(|wanted| {
                    status_name(&listed, *index, row_of(&listed, *index).1) == wanted
                })
            });
        request.of(rows, |index| u128::from(*index))
    };
    let page = edge.in_turn(&client.workspace, select).await?;
    let (values, memory) = values_of(&edge, &batch, page.items().to_vec(), client.scope.into())
        .await
        .ok()
        .unzip();
    let (values, file_rows) = values.unwrap_or_default();
    let bytes: usize = values.values().flatten().map(|text| text.get().len()).sum();
    let standing = client.standing();
    let shared = edge.clone();
    let describe = move |index: u32| {
        let edge = edge.clone();
        let errors = values.get(&Part::Errors(index)).cloned().flatten();
        let values = values.get(&Part::Row(index)).cloned();
        let file_row = file_rows.get(&index).copied();
        let batch = Arc::clone(&batch);
        let (job, status) = row_of(&batch, index);
        async move {
            let (render, status) = match job.and_then(|id| edge.state().jobs.get(&id).cloned()) {
                Some(job) => (
                    Some(edge.describe_item(&job).await?),
                    latest_status(status, &job),
                ),
                None => (None, status),
            };
            Ok::<_, ApiError>(Some(RowBody {
                row: index + 1,
                file_row,
                status: status_name(&batch, index, status),
                errors,
                erased: matches!(values, Some(None)),
                values: values.flatten(),
                render,
            }))
        }
    };
    let response = page
        .respond(move || standing.holds(&shared), describe)
        .await?;
    Ok(match memory {
        Some(memory) => response.map(|body| until_sent(memory, bytes, body)),
        None => response,
    })
}

/// The values and errors of rows. The values of an erased row are `None`.
type RowValues = BTreeMap<Part, Option<Box<RawValue>>>;
/// The row that a spreadsheet shows, by index.
type FileRows = BTreeMap<u32, usize>;

async fn values_of(
    edge: &Edge,
    batch: &RenderBatch,
    rows: Vec<u32>,
    passwords: Passwords,
) -> Result<((RowValues, FileRows), Share), ApiError> {
    let parts = Vec::from_iter(
        rows.iter()
            .flat_map(|&row| [Part::Row(row), Part::Errors(row)]),
    );
    let secrets = secret_variables(edge, &batch.new, passwords).await?;
    let input = edge.excerpt(batch.new.id, Reader::Request, parts).await?;
    let extract = move || {
        let mut values = RowValues::new();
        let mut file_rows = FileRows::new();
        let serialise = |mut value: Value| {
            passwords.apply(&mut value);
            to_raw_value(&value).map_err(|error| ApiError::unexpected("serialise a row", error))
        };
        for index in rows {
            let mut row: Option<Row> = input.parse(Part::Row(index))?;
            if let Some(row) = &mut row {
                secrets.mask_values(&mut row.values);
            }
            file_rows.extend(
                row.as_ref()
                    .and_then(Row::file_row)
                    .map(|number| (index, number)),
            );
            let text = row.map(|row| serialise(row.values.into())).transpose()?;
            values.insert(Part::Row(index), text);
            let mut errors: Option<Value> = input.parse(Part::Errors(index))?;
            for error in errors.iter_mut().filter_map(Value::as_array_mut).flatten() {
                secrets.mask_finding(error);
            }
            values.insert(Part::Errors(index), errors.map(serialise).transpose()?);
        }
        Ok::<_, ApiError>(((values, file_rows), input.memory))
    };
    edge.reads.run(&batch.new.workspace, extract).await?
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
        (status = 410, body = ErrorBody, description = "`artifact_expired`: the batch was purged, or its input is lost"),
        errors::BadQuery, errors::NotFound, errors::ReadFailed,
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
    let (format, kind, extension) = if is_json {
        (Format::Json, "application/json", "json")
    } else {
        (Format::Csv, "text/csv; charset=utf-8", "csv")
    };
    let name = disposition("attachment", &format!("{}.{extension}", batch.new.id));
    let standing = client.standing();
    let manifest = Manifest {
        edge: edge.clone(),
        batch,
        format,
        passwords: client.scope.into(),
        ttl: Some(ttl),
        adjust: Box::new(move |_, _| {
            standing
                .holds(&edge)
                .then_some(())
                .ok_or_else(ApiError::revoked)
        }),
    };
    let body = Body::from_stream(manifest.open().await?);
    Ok((
        [
            (header::CONTENT_TYPE, kind.to_owned()),
            (header::CONTENT_DISPOSITION, name),
        ],
        body,
    )
        .into_response())
}
