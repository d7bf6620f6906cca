//! `POST /v1/workbooks/csv`: a sheet of an Excel workbook, for a batch's rows or a list's table.

use axum::body::Body;
use axum::extract::{Request, State};
use axum::http::header;
use axum::response::{IntoResponse, Response};

use crate::composition::{Violation, ViolationCode};
use crate::context::Edge;
use crate::error::{ApiError, ErrorBody};
use crate::extract::{Accepts, JsonBody, Workspace};
use crate::memory::until_sent;
use crate::openapi::{FileBytes, errors};
use crate::params::Params;
use crate::template::{WorkbookError, workbook_to_csv};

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
    // The file's size does not tell what it inflates to, so it takes the workspace's whole share.
    let memory = edge.memory.new_rows.take(&workspace, usize::MAX).await;
    let convert = move || workbook_to_csv(&body.into_bytes(), sheet.as_deref());
    let csv = edge
        .pool
        .run(&workspace, convert)
        .await?
        .map_err(|error| rejection(&error))?
        .text;
    let body = until_sent(memory, csv.len(), Body::from(csv));
    Ok(([(header::CONTENT_TYPE, "text/csv; charset=utf-8")], body).into_response())
}

fn rejection(error: &WorkbookError) -> ApiError {
    let (path, code) = match error {
        WorkbookError::UnknownSheet { .. } => ("sheet", ViolationCode::UnknownReference),
        WorkbookError::TooLarge(_) => ("body", ViolationCode::LimitExceeded),
        _ => ("body", ViolationCode::Type),
    };
    ApiError::validation(vec![Violation {
        path: path.to_owned(),
        code,
        message: error.to_string(),
        suggestion: None,
    }])
}
