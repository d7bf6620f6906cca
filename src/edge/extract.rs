//! What handlers take from a request, each refusing with the API's own errors.

use std::str::FromStr;
use std::time::Duration;

use axum::body::Body;
use axum::extract::{FromRequest, FromRequestParts, Path, Request};
use axum::http::HeaderMap;
use axum::http::header::{self, HeaderName};
use axum::http::request::Parts;
use cluster::model::JobId;
use futures::StreamExt;
use tokio::time::{Instant, timeout, timeout_at};

use super::access;
use super::body_memory::{ReservedMemory, SMALL};
use super::context::Edge;
use super::error::{ApiError, Code};
use super::form::Form;
use super::params::Params;
use super::shares::Share;
use crate::composition::{Json, ParseError};

/// How long a client may take to send a whole body.
const BODY_DEADLINE: Duration = Duration::from_secs(60);
/// Before that, how long the body of a batch may wait for earlier ones to be validated.
const BATCH_WAIT: Duration = Duration::from_secs(600);

/// Whose the bodies of operators are, where those of clients are a workspace's. No workspace
/// can be called so.
pub(super) const OPERATORS: &str = "/admin";

/// The body of a batch, unless `limits.body_bytes` is higher.
const BATCH_BYTES: usize = 16 << 20;

const IDEMPOTENCY_KEY: HeaderName = HeaderName::from_static("idempotency-key");
const MAX_IDEMPOTENCY_KEY: usize = 255;

/// Who sent the request, and was charged for it. For answers that take long: they end once
/// their client is let in no more.
#[derive(Debug, Clone)]
pub(super) struct Caller(pub(super) access::Client);

impl FromRequestParts<Edge> for Caller {
    type Rejection = ApiError;

    async fn from_request_parts(parts: &mut Parts, edge: &Edge) -> Result<Self, ApiError> {
        let client = access::client(edge, parts)?;
        access::charge(edge, parts, &client).await?;
        Ok(Self(client))
    }
}

/// The workspace of the request: its sender is authenticated, and was charged for it.
#[derive(Debug, Clone)]
pub(super) struct Workspace(pub(super) String);

impl FromRequestParts<Edge> for Workspace {
    type Rejection = ApiError;

    async fn from_request_parts(parts: &mut Parts, edge: &Edge) -> Result<Self, ApiError> {
        let Caller(client) = Caller::from_request_parts(parts, edge).await?;
        Ok(Self(client.workspace))
    }
}

/// The render id of a path. Text that is not an id is a 404.
#[derive(Debug, Clone, Copy)]
pub(super) struct RenderId(pub(super) JobId);

impl FromRequestParts<Edge> for RenderId {
    type Rejection = ApiError;

    async fn from_request_parts(parts: &mut Parts, edge: &Edge) -> Result<Self, ApiError> {
        Path::<String>::from_request_parts(parts, edge)
            .await
            .ok()
            .and_then(|Path(text)| JobId::from_str(&text).ok())
            .map(Self)
            .ok_or_else(|| ApiError::not_found("render"))
    }
}

/// Whether a request's body is a multipart form.
pub(super) fn is_form(headers: &HeaderMap) -> bool {
    essence(headers.get(header::CONTENT_TYPE)) == "multipart/form-data"
}

/// Adds the remedy for a file or a form that was posted instead of JSON.
fn advised(error: ApiError, parts: &Parts, is_json: bool) -> ApiError {
    if parts.uri.path().ends_with("/uploads") && !is_json {
        error.with_advice(
            "An upload has two steps: POST JSON with its `content_type` here, then PUT the file's bytes to the `upload_url`.",
        )
    } else if is_form(&parts.headers) && parts.uri.path() != "/v1/batches" {
        error.with_advice("Send the fields as JSON, not as a form; files go to POST /v1/uploads.")
    } else {
        error
    }
}

/// The bodies that a route takes.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Accepts {
    Json,
    /// An empty body is `{}`.
    OptionalJson,
    /// JSON, CSV, a workbook or a form with one of the two, with a higher limit.
    Rows,
    /// Any bytes, with the same limit.
    Workbook,
}

/// A body that is declared as JSON, or as CSV where that is accepted, and not too large. Its syntax and meaning are checked by
/// [`JsonBody::judge`].
#[derive(Debug)]
pub(super) struct JsonBody {
    bytes: Vec<u8>,
    /// The memory it takes, if it is large.
    memory: Option<ReservedMemory>,
    /// That of the CSV that has replaced its workbooks.
    sheets: Option<Share>,
    /// The bytes that its route takes.
    pub(super) limit: usize,
    /// Whether it is a table: CSV, JSON Lines or a workbook.
    pub(super) is_csv: bool,
    /// The `charset` of its content type.
    pub(super) charset: Option<String>,
    /// That of a form, until [`Self::without_form`] has split it.
    boundary: Option<String>,
}

impl JsonBody {
    pub(super) fn size(&self) -> usize {
        self.bytes.len()
    }

    pub(super) fn bytes(&self) -> &[u8] {
        &self.bytes
    }

    pub(super) fn into_bytes(self) -> Vec<u8> {
        self.bytes
    }

    /// The body with other `bytes`, for which `memory` is reserved.
    pub(super) fn replaced(self, bytes: Vec<u8>, memory: Share) -> Self {
        Self {
            bytes,
            sheets: Some(memory),
            ..self
        }
    }

    /// The body with a form's file in place of the form, whose other parts are added to `params`.
    pub(super) async fn without_form(
        mut self,
        edge: &Edge,
        workspace: &str,
        params: &mut Params,
    ) -> Result<Self, ApiError> {
        let Some(boundary) = self.boundary.take() else {
            return Ok(self);
        };
        let split = move || {
            (
                Form::parse(std::mem::take(&mut self.bytes), &boundary),
                self,
            )
        };
        let (form, body) = edge.pool.run(workspace, split).await?;
        let form = form?;
        params.0.extend(form.fields);
        Ok(Self {
            bytes: form.rows,
            charset: form.charset,
            ..body
        })
    }

    /// What `judge` makes of the body: off the async threads, in its turn among
    /// the bodies of `workspace`.
    ///
    /// # Errors
    /// 400 when the body is no JSON, and what `judge` refuses.
    pub(super) async fn judge<T: Send + 'static>(
        self,
        edge: &Edge,
        workspace: &str,
        judge: impl FnOnce(Json) -> Result<T, ApiError> + Send + 'static,
    ) -> Result<T, ApiError> {
        let read = move |bytes: Vec<u8>| {
            let json = parse(&bytes)?;
            // The text is not needed beside its tree.
            drop(bytes);
            judge(json)
        };
        self.judge_bytes(edge, workspace, read).await
    }

    /// The same without parsing.
    pub(super) async fn judge_bytes<T: Send + 'static>(
        self,
        edge: &Edge,
        workspace: &str,
        judge: impl FnOnce(Vec<u8>) -> Result<T, ApiError> + Send + 'static,
    ) -> Result<T, ApiError> {
        let Self {
            bytes,
            memory,
            sheets,
            ..
        } = self;
        let read = move || {
            let _memory = (memory, sheets);
            judge(bytes)
        };
        edge.pool.run(workspace, read).await?
    }

    /// Receives a body.
    pub(super) async fn read(
        edge: &Edge,
        parts: &Parts,
        body: Body,
        accepts: Accepts,
    ) -> Result<Self, ApiError> {
        let limit = edge.config().limits.body_bytes;
        let is_table = matches!(accepts, Accepts::Rows | Accepts::Workbook);
        let limit = if is_table {
            limit.max(BATCH_BYTES)
        } else {
            limit
        };
        let essence = essence(parts.headers.get(header::CONTENT_TYPE));
        let is_csv = accepts == Accepts::Rows
            && matches!(
                essence.as_str(),
                "text/csv"
                    | "text/tab-separated-values"
                    | "application/x-ndjson"
                    | "application/jsonl"
                    | "multipart/form-data"
                    | "application/vnd.openxmlformats-officedocument.spreadsheetml.sheet"
            );
        let is_json = essence == "application/json"
            || essence.starts_with("application/") && essence.ends_with("+json");
        let is_accepted = is_json || is_csv || accepts == Accepts::Workbook;
        let declared = parts
            .headers
            .get(header::CONTENT_LENGTH)
            .and_then(|length| length.to_str().ok()?.parse::<usize>().ok());
        let unsupported = || {
            let or_csv = if accepts == Accepts::Rows {
                " or `text/csv`, or be a form"
            } else {
                ""
            };
            let error = ApiError::new(
                Code::UnsupportedMediaType,
                format!("The body must be declared as `Content-Type: application/json`{or_csv}."),
            );
            advised(error, parts, is_json)
        };
        if declared.is_some_and(|length| length > limit) {
            return Err(advised(too_large(limit), parts, is_json));
        }
        // A body of another type is refused without being read, unless its size alone is
        // reason enough.
        if declared.is_some_and(|length| length > 0) && !is_accepted {
            return Err(unsupported());
        }
        let workspace = match access::client(edge, parts) {
            Ok(client) => client.workspace,
            Err(_) => OPERATORS.to_owned(),
        };
        let timed_out =
            |_| ApiError::new(Code::RequestTimeout, "Timed out reading the request body.");
        let mut deadline = Instant::now() + BODY_DEADLINE;
        let reserving = edge.body_memory.take(&workspace, declared.unwrap_or(limit));
        let memory = if is_table {
            let memory = timeout(BATCH_WAIT, reserving).await;
            deadline = Instant::now() + BODY_DEADLINE;
            memory
        } else {
            timeout_at(deadline, reserving).await
        };
        let memory = memory.map_err(timed_out)?;
        let arrived = timeout_at(deadline, read(body, limit)).await;
        let mut bytes = arrived.map_err(timed_out)??;
        // A body without a declared length has reserved the limit.
        let memory = memory.filter(|_| bytes.len() > SMALL);
        if bytes.is_empty() && accepts == Accepts::OptionalJson {
            bytes.extend(b"{}");
        } else if !is_accepted {
            return Err(unsupported());
        }
        let parameter = |name| {
            let content_type = parts.headers.get(header::CONTENT_TYPE)?;
            content_type_parameter(content_type.as_bytes(), name)
        };
        let charset = parameter("charset").map(|name| name.to_ascii_lowercase());
        let boundary =
            (is_csv && is_form(&parts.headers)).then(|| parameter("boundary").unwrap_or_default());
        Ok(Self {
            bytes,
            memory,
            sheets: None,
            limit,
            charset,
            boundary,
            is_csv,
        })
    }
}

impl FromRequest<Edge> for JsonBody {
    type Rejection = ApiError;

    async fn from_request(request: Request, edge: &Edge) -> Result<Self, ApiError> {
        let (parts, body) = request.into_parts();
        Self::read(edge, &parts, body, Accepts::Json).await
    }
}

pub(super) fn parse(bytes: &[u8]) -> Result<Json, ApiError> {
    Json::parse(bytes).map_err(ApiError::from)
}

impl From<ParseError> for ApiError {
    fn from(error: ParseError) -> Self {
        Self::new(
            Code::InvalidJson,
            format!("The body is not valid JSON: {error}."),
        )
    }
}

async fn read(body: Body, limit: usize) -> Result<Vec<u8>, ApiError> {
    let mut stream = body.into_data_stream();
    let mut bytes = Vec::new();
    while let Some(chunk) = stream.next().await {
        let chunk = chunk
            .map_err(|_| ApiError::new(Code::InvalidJson, "The request body is truncated."))?;
        if bytes.len() + chunk.len() > limit {
            return Err(too_large(limit));
        }
        bytes.extend_from_slice(&chunk);
    }
    Ok(bytes)
}

fn too_large(limit: usize) -> ApiError {
    ApiError::new(
        Code::BodyTooLarge,
        format!("The body is larger than {limit} bytes."),
    )
}

/// A content type without its parameters, in lower case.
fn essence(content_type: Option<&axum::http::HeaderValue>) -> String {
    let text = content_type
        .and_then(|value| value.to_str().ok())
        .unwrap_or_default();
    text.split(';')
        .next()
        .unwrap_or_default()
        .trim()
        .to_ascii_lowercase()
}

/// The value of a content type's parameter, such as `charset`.
pub(super) fn content_type_parameter(content_type: &[u8], name: &str) -> Option<String> {
    let parameters = str::from_utf8(content_type).ok()?.split(';');
    let (_, value) = parameters
        .filter_map(|parameter| parameter.split_once('='))
        .find(|(found, _)| found.trim().eq_ignore_ascii_case(name))?;
    Some(value.trim_matches([' ', '"']).to_owned())
}

/// The `Idempotency-Key` header as sent, its format checked.
///
/// # Errors
/// A 400 for anything but one header of 1–255 printable ASCII characters.
pub(super) fn idempotency_key(headers: &HeaderMap) -> Result<Option<String>, ApiError> {
    let mut values = headers.get_all(IDEMPOTENCY_KEY).iter();
    let Some(value) = values.next() else {
        return Ok(None);
    };
    let is_printable = |bytes: &[u8]| bytes.iter().all(|byte| (0x20..=0x7e).contains(byte));
    let bytes = value.as_bytes();
    if values.next().is_some()
        || !(1..=MAX_IDEMPOTENCY_KEY).contains(&bytes.len())
        || !is_printable(bytes)
    {
        return Err(ApiError::new(
            Code::InvalidIdempotencyKey,
            "`Idempotency-Key` must be given once, as 1 to 255 printable ASCII characters.",
        ));
    }
    Ok(Some(String::from_utf8_lossy(bytes).into_owned()))
}
