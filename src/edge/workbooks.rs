//! `POST /v1/workbooks/csv`: a sheet of an Excel workbook, for a batch's rows or a list's table.

use axum::body::Body;
use axum::extract::{Request, State};
use axum::http::header;
use axum::response::{IntoResponse, Response};
use futures::future::BoxFuture;

use crate::composition::{Violation, ViolationCode};
use crate::context::Edge;
use crate::error::{ApiError, ErrorBody};
use crate::extract::{Accepts, JsonBody, Workspace};
use crate::memory::until_sent;
use crate::openapi::{FileBytes, errors};
use crate::params::Params;
use crate::template::{SheetCsv, WorkbookError};

/// Converts workbooks outside this process: a file of a few KiB can take any amount of memory and time.
pub trait WorkbookConverter: Send + Sync + 'static {
    /// Converts the sheet named `sheet`, or else the first visible one with data. Dropping the future stops it.
    fn to_csv<'a>(
        &'a self,
        file: &'a [u8],
        sheet: Option<&'a str>,
    ) -> BoxFuture<'a, Result<SheetCsv, WorkbookError>>;
}

/// Convert a sheet of an Excel workbook to CSV.
///
/// Send the result as the rows of a batch, or as a list's `csv`. Nothing is stored.
#[utoipa::path(post, path = "/v1/workbooks/csv", tag = "batches", operation_id = "convert_workbook",
    params(("sheet" = Option<String>, Query, description = "The sheet's name; default: the first visible one with data")),
    request_body(content = FileBytes, content_type = "application/octet-stream", description = "An .xlsx file of up to 16 MiB"),
    responses(
        (status = 200, description = "The sheet", content_type = "text/csv", body = String),
        (status = 408, body = ErrorBody, description = "`request_timeout`"),
        (status = 413, body = ErrorBody, description = "`body_too_large`"),
        errors::BadQuery, errors::Violations,
    ))]
pub(crate) async fn to_csv(
    State(edge): State<Edge>,
    Workspace(workspace): Workspace,
    params: Params,
    request: Request,
) -> Result<Response, ApiError> {
    let sheet = params.only(&["sheet"])?.text("sheet").map(str::to_owned);
    let (parts, body) = request.into_parts();
    let body = JsonBody::read(&edge, &parts, body, Accepts::Workbook).await?;
    // It also covers the result, until that has memory of its own.
    let _process = edge.memory.workbooks.take(&workspace, 1).await;
    let conversion = edge.parts.workbooks.to_csv(body.bytes(), sheet.as_deref());
    let csv = conversion.await.map_err(|error| rejection(&error))?.text;
    drop(body);
    let memory = edge.memory.new_rows.take(&workspace, csv.len()).await;
    let body = until_sent(memory, csv.len(), Body::from(csv));
    Ok(([(header::CONTENT_TYPE, "text/csv; charset=utf-8")], body).into_response())
}

fn rejection(error: &WorkbookError) -> ApiError {
    let (path, code) = match error {
        WorkbookError::UnknownSheet { .. } => ("sheet", ViolationCode::UnknownReference),
        WorkbookError::TooLarge(_) => ("body", ViolationCode::LimitExceeded),
        WorkbookError::Invalid(_) => ("body", ViolationCode::Type),
        WorkbookError::Process(cause) => return ApiError::unexpected("convert a workbook", cause),
    };
    ApiError::validation(vec![Violation {
        path: path.to_owned(),
        code,
        message: error.to_string(),
        suggestion: None,
    }])
}
