//! Excel workbooks: `POST /v1/workbooks/csv`, and those in other requests, which become CSV before they are read.

mod embedded;

use axum::body::Body;
use axum::extract::{Request, State};
use axum::http::header;
use axum::response::{IntoResponse, Response};
use futures::future::BoxFuture;

use self::embedded::Embedded;
use crate::composition::{Violation, ViolationCode};
use crate::context::Edge;
use crate::error::{ApiError, Code, ErrorBody};
use crate::extract::{Accepts, JsonBody, Workspace};
use crate::memory::until_sent;
use crate::openapi::{FileBytes, errors};
use crate::params::Params;
use crate::template::{FilteredRows, SheetCsv, SheetOptions, WorkbookError, is_workbook};

const SHEET: &str = "sheet";
const FILTERED_ROWS: &str = "filtered_rows";

/// Converts workbooks outside this process: a file of a few KiB can take any amount of memory and time.
pub trait WorkbookConverter: Send + Sync + 'static {
    /// Converts one sheet. Dropping the future stops it.
    fn to_csv<'a>(
        &'a self,
        file: &'a [u8],
        options: &'a SheetOptions,
    ) -> BoxFuture<'a, Result<SheetCsv, WorkbookError>>;
}

/// Removes the parameters that say what to convert.
fn take_options(params: &mut Params, annotated: bool) -> Result<SheetOptions, ApiError> {
    let choices = [("skip", FilteredRows::Skip), ("read", FilteredRows::Read)];
    let filtered_rows = params.choice(FILTERED_ROWS, &choices)?;
    params.take(FILTERED_ROWS);
    Ok(SheetOptions {
        sheet: params.take(SHEET),
        filtered_rows,
        annotated,
    })
}

impl JsonBody {
    /// The body with CSV in place of its workbooks. One that is a workbook itself takes its options from `params`.
    pub(super) async fn with_sheets(
        self,
        edge: &Edge,
        workspace: &str,
        params: &mut Params,
    ) -> Result<Self, ApiError> {
        let is_file = self.is_csv && is_workbook(self.bytes());
        if !is_file && (self.is_csv || !embedded::may_have_workbook(self.bytes())) {
            return Ok(self);
        }
        // It also covers the result, until that has memory of its own.
        let _process = edge.memory.workbooks.take(workspace, 1).await;
        let (body, bytes) = if is_file {
            let options = take_options(params, true)?;
            let csv = edge.parts.workbooks.to_csv(self.bytes(), &options).await;
            let csv = csv.map_err(|error| rejection(&error, "", "body"))?;
            (self, csv.text.into_bytes())
        } else {
            let find = move || (Embedded::all(self.bytes()), self);
            let (found, body) = edge.pool.run(workspace, find).await?;
            let found = found.map_err(ApiError::validation)?;
            if found.is_empty() {
                return Ok(body);
            }
            let bytes = body.with_tables(edge, found).await?;
            (body, bytes)
        };
        let memory = edge.memory.sheets.take(workspace, bytes.len()).await;
        Ok(body.replaced(bytes, memory))
    }

    /// The JSON with a table for each of its `workbooks`.
    async fn with_tables(
        &self,
        edge: &Edge,
        workbooks: Vec<Embedded>,
    ) -> Result<Vec<u8>, ApiError> {
        let mut json = Vec::new();
        let mut end = 0;
        for workbook in workbooks {
            let rejected =
                |error: WorkbookError| rejection(&error, &workbook.path, embedded::FIELD);
            let conversion = edge
                .parts
                .workbooks
                .to_csv(&workbook.file, &workbook.options);
            let csv = conversion.await.map_err(rejected)?;
            json.extend(&self.bytes()[end..workbook.range.start]);
            json.extend(workbook.table(&csv.text).into_bytes());
            end = workbook.range.end;
            if json.len() + self.size() - end > self.limit {
                let limit = self.limit;
                let message = format!(
                    "with the sheet as CSV, the request exceeds the limit of {limit} bytes"
                );
                return Err(rejected(WorkbookError::TooLarge(message)));
            }
        }
        json.extend(&self.bytes()[end..]);
        Ok(json)
    }
}

/// Convert a sheet of an Excel workbook to CSV.
///
/// The cells have their stored values. A batch and a list take the workbook itself, and then also get what its cells show.
/// Nothing is stored.
#[utoipa::path(post, path = "/v1/workbooks/csv", tag = "batches", operation_id = "convert_workbook",
    params(
        ("sheet" = Option<String>, Query, description = "The sheet's name; default: the first visible one with data"),
        ("filtered_rows" = Option<String>, Query, description = "`skip` or `read` the rows that a filter hides; by default they are an error"),
        ("annotated" = Option<bool>, Query, description = "Precedes each value with what its cell shows, in a form that only batches and lists read"),
    ),
    request_body(content = FileBytes, content_type = "application/octet-stream", description = "An .xlsx file of up to 16 MiB"),
    responses(
        (status = 200, description = "The sheet", content_type = "text/csv", body = String),
        (status = 408, body = ErrorBody, description = "`request_timeout`"),
        (status = 413, body = ErrorBody, description = "`body_too_large`"),
        errors::BadQuery, errors::Violations, errors::NotReady,
    ))]
pub(crate) async fn to_csv(
    State(edge): State<Edge>,
    Workspace(workspace): Workspace,
    params: Params,
    request: Request,
) -> Result<Response, ApiError> {
    let mut params = params.only(&[SHEET, FILTERED_ROWS, "annotated"])?;
    let annotated = params.choice("annotated", &[("true", true), ("false", false)])?;
    let options = take_options(&mut params, annotated == Some(true))?;
    let (parts, body) = request.into_parts();
    let body = JsonBody::read(&edge, &parts, body, Accepts::Workbook).await?;
    // It also covers the result, until that has memory of its own.
    let _process = edge.memory.workbooks.take(&workspace, 1).await;
    let conversion = edge.parts.workbooks.to_csv(body.bytes(), &options);
    let csv = conversion
        .await
        .map_err(|error| rejection(&error, "", "body"))?
        .text;
    drop(body);
    let memory = edge.memory.new_rows.take(&workspace, csv.len()).await;
    let body = until_sent(memory, csv.len(), Body::from(csv));
    Ok(([(header::CONTENT_TYPE, "text/csv; charset=utf-8")], body).into_response())
}

/// The path of a field of the object at `owner`, which is empty for the body.
fn member(owner: &str, field: &str) -> String {
    match owner {
        "" => field.to_owned(),
        _ => format!("{owner}.{field:.64}"),
    }
}

/// `owner` is the path of the object that has the options, and the workbook as its field `file`.
fn rejection(error: &WorkbookError, owner: &str, file: &str) -> ApiError {
    let (field, code) = match error {
        WorkbookError::UnknownSheet { .. } => (SHEET, ViolationCode::UnknownReference),
        WorkbookError::Filtered { .. } => (FILTERED_ROWS, ViolationCode::Required),
        WorkbookError::TooLarge(_) => (file, ViolationCode::LimitExceeded),
        WorkbookError::Invalid(_) => (file, ViolationCode::Type),
        WorkbookError::Process(cause) => {
            tracing::error!(?cause, "failed to convert a workbook");
            let message = format!("The workbook converter failed: {cause}. Retry the request.");
            return ApiError::new(Code::NotReady, &message).with_detail(
                "workbook_converter",
                "unavailable",
                message,
            );
        }
    };
    ApiError::validation(vec![Violation {
        path: member(owner, field),
        code,
        message: error.to_string(),
        suggestion: None,
    }])
}
