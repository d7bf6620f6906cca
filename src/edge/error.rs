//! The one error of the HTTP API: every 4xx and 5xx is an [`ApiError`], and every one is
//! written as the envelope of API.md §4 by [`super::envelope`], which has the request's id.

use actors::ports::ProposeError;
use axum::http::header::{self, HeaderName};
use axum::http::{HeaderValue, StatusCode};
use axum::response::{IntoResponse, Response};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::composition::Violation;
use crate::store::StoreError;
use crate::template::Refusal;

macro_rules! codes {
    ($($(#[$doc:meta])* $name:ident => $status:ident, $text:literal;)+) => {
        /// Every `error.code` there is.
        #[derive(Debug, Clone, Copy, PartialEq, Eq)]
        pub(crate) enum Code {
            $($(#[$doc])* $name,)+
        }

        impl Code {
            /// All codes.
            pub(super) const ALL: &[Self] = &[$(Self::$name,)+];

            /// The HTTP status it comes with.
            pub(crate) fn status(self) -> StatusCode {
                match self {
                    $(Self::$name => StatusCode::$status,)+
                }
            }

            /// Its spelling in the envelope.
            pub(crate) fn as_str(self) -> &'static str {
                match self {
                    $(Self::$name => $text,)+
                }
            }
        }
    };
}

codes! {
    /// The body is not JSON, or names a key twice.
    InvalidJson => BAD_REQUEST, "invalid_json";
    /// What was sent is no HTTP request.
    InvalidRequest => BAD_REQUEST, "invalid_request";
    /// A query value is unknown or out of range.
    InvalidParameter => BAD_REQUEST, "invalid_parameter";
    /// The cursor is not one this API handed out.
    InvalidCursor => BAD_REQUEST, "invalid_cursor";
    /// The idempotency key is not 1–255 printable ASCII characters.
    InvalidIdempotencyKey => BAD_REQUEST, "invalid_idempotency_key";
    /// A key is needed.
    Unauthorized => UNAUTHORIZED, "unauthorized";
    /// The workspace has had as much rendered as it may.
    QuotaExceeded => PAYMENT_REQUIRED, "quota_exceeded";
    /// What was presented does not allow this.
    Forbidden => FORBIDDEN, "forbidden";
    /// The workspace is suspended or erased.
    WorkspaceSuspended => FORBIDDEN, "workspace_suspended";
    /// There is no such thing.
    NotFound => NOT_FOUND, "not_found";
    /// The thing does not take this method.
    MethodNotAllowed => METHOD_NOT_ALLOWED, "method_not_allowed";
    /// The request, or its body, did not arrive in time.
    RequestTimeout => REQUEST_TIMEOUT, "request_timeout";
    /// The key was used with another body.
    IdempotencyConflict => CONFLICT, "idempotency_conflict";
    /// The render's state does not allow this.
    InvalidState => CONFLICT, "invalid_state";
    /// The file is no longer kept.
    ArtifactExpired => GONE, "artifact_expired";
    /// The body is larger than the limit.
    BodyTooLarge => PAYLOAD_TOO_LARGE, "body_too_large";
    /// The path with its query is longer than the limit.
    UriTooLong => URI_TOO_LONG, "uri_too_long";
    /// The head of the request is larger than the limit.
    HeadersTooLarge => REQUEST_HEADER_FIELDS_TOO_LARGE, "headers_too_large";
    /// The body is not declared as JSON.
    UnsupportedMediaType => UNSUPPORTED_MEDIA_TYPE, "unsupported_media_type";
    /// The file has no such bytes.
    RangeNotSatisfiable => RANGE_NOT_SATISFIABLE, "range_not_satisfiable";
    /// The body breaks the contract; every violation is in the details.
    ValidationFailed => UNPROCESSABLE_ENTITY, "validation_failed";
    /// Uploads cannot have the declared type.
    UnsupportedContentType => UNPROCESSABLE_ENTITY, "unsupported_content_type";
    /// The workspace has as many queued renders as it may.
    QueueFull => TOO_MANY_REQUESTS, "queue_full";
    /// The client asks too often.
    RateLimited => TOO_MANY_REQUESTS, "rate_limited";
    /// A fault of this server.
    Internal => INTERNAL_SERVER_ERROR, "internal";
    /// Nothing can be committed now.
    NoLeader => SERVICE_UNAVAILABLE, "no_leader";
    /// It may or may not be committed.
    CommitUnknown => SERVICE_UNAVAILABLE, "commit_unknown";
    /// This process is about to stop.
    Draining => SERVICE_UNAVAILABLE, "draining";
    /// No room is left in the store or on the disk.
    StorageFull => SERVICE_UNAVAILABLE, "storage_full";
    /// Something this process needs is not there; the details name it.
    NotReady => SERVICE_UNAVAILABLE, "not_ready";
}

impl Code {
    /// Its spelling in the hosted dialect.
    pub(super) fn as_hosted_str(self) -> &'static str {
        match self {
            Self::ValidationFailed => "invalid_request",
            Self::IdempotencyConflict | Self::InvalidState => "conflict",
            _ => self.as_str(),
        }
    }

    /// Seconds after which a retry makes sense, where one does.
    pub(super) fn retry_after(self) -> Option<u64> {
        match self {
            Self::QueueFull | Self::Draining => Some(5),
            Self::StorageFull => Some(60),
            Self::NoLeader | Self::CommitUnknown | Self::NotReady => Some(2),
            _ => None,
        }
    }
}

/// An error on its way to the client.
#[derive(Debug, Clone)]
pub(crate) struct ApiError {
    code: Code,
    /// Whether the code is spelled as in the hosted dialect.
    pub(super) is_hosted: bool,
    message: String,
    details: Vec<Detail>,
    headers: Vec<(HeaderName, HeaderValue)>,
}

/// One cause of an error.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[schema(as = ErrorDetail)]
pub(crate) struct Detail {
    /// Field path, such as `elements[1].text_color`, or a parameter name.
    pub(crate) path: String,
    /// Machine-readable code.
    pub(crate) code: String,
    /// Human-readable message.
    pub(crate) message: String,
    /// The nearest known name or value.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub(crate) suggestion: Option<String>,
    /// In a batch's dry run: the number, from 1, of a row that the message names and the path does not.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    #[schema(nullable = false)]
    pub(crate) other_row: Option<usize>,
}

/// Body of every 4xx and 5xx response. Any request can also fail before routing, with
/// `invalid_request` (400), `request_timeout` (408), `uri_too_long` (414) or `headers_too_large`
/// (431).
#[derive(Debug, Serialize, Deserialize, ToSchema)]
#[schema(as = Error)]
pub(crate) struct ErrorBody {
    /// The error.
    pub(crate) error: ErrorContent,
}

/// Error code, message and details.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub(crate) struct ErrorContent {
    /// Machine-readable code.
    pub(crate) code: String,
    /// Human-readable message.
    pub(crate) message: String,
    /// Individual causes, such as validation violations.
    pub(crate) details: Vec<Detail>,
    /// Request ID, as in the `X-Request-Id` header.
    pub(crate) request_id: String,
}

impl ApiError {
    /// An error with `code` and a sentence for the client.
    pub(crate) fn new(code: Code, message: impl Into<String>) -> Self {
        Self {
            code,
            is_hosted: false,
            message: message.into(),
            details: Vec::new(),
            headers: Vec::new(),
        }
    }

    /// Its code in the envelope.
    pub(crate) fn code(&self) -> Code {
        self.code
    }

    /// A fault of this server; what it was is in the log only.
    pub(crate) fn internal() -> Self {
        Self::new(Code::Internal, "The server failed to handle the request.")
    }

    /// Logs why an operation failed in a way that is no client's fault.
    pub(crate) fn unexpected(operation: &str, cause: impl std::fmt::Debug) -> Self {
        tracing::error!(?cause, "failed to {operation}");
        Self::internal()
    }

    /// The message, with the first detail.
    pub(crate) fn reason(&self) -> String {
        self.details.first().map_or_else(
            || self.message.clone(),
            |detail| format!("{}: {}", detail.path, detail.message),
        )
    }

    /// The key that the client was let in by is no more.
    pub(crate) fn revoked() -> Self {
        Self::new(Code::Unauthorized, "Invalid or revoked API key.")
    }

    /// The workspace is suspended or erased.
    pub(crate) fn suspended() -> Self {
        Self::new(
            Code::WorkspaceSuspended,
            "The workspace is suspended. Contact the operator of this server.",
        )
    }

    /// This server lags behind a commit that it has made.
    pub(crate) fn not_applied() -> Self {
        Self::new(
            Code::CommitUnknown,
            "The change is committed but has not reached this server yet.",
        )
    }

    /// The object store does not answer at the moment.
    pub(crate) fn store_unavailable() -> Self {
        let message = "The object store is unavailable. Retry the request.";
        Self::new(Code::NotReady, message).with_detail("store", "unavailable", message)
    }

    /// There is no such thing, or none this caller may know of.
    pub(crate) fn not_found(what: &str) -> Self {
        Self::new(Code::NotFound, format!("There is no such {what}."))
    }

    /// No route has this path.
    pub(crate) fn unknown_route(path: &str) -> Self {
        if path.len() > 1 && path.ends_with('/') {
            Self::new(
                Code::NotFound,
                "There is no such route; remove the slash at the end of the path.",
            )
        } else {
            Self::not_found("route")
        }
    }

    /// The path with its query is longer than the limit.
    pub(crate) fn uri_too_long() -> Self {
        Self::new(
            Code::UriTooLong,
            format!(
                "The URI is longer than the limit of {} bytes.",
                super::envelope::MAX_URI
            ),
        )
    }

    /// The head of the request is larger than the limit.
    pub(crate) fn headers_too_large() -> Self {
        Self::new(
            Code::HeadersTooLarge,
            format!(
                "The request headers exceed the limit of {} fields or {} bytes.",
                super::serve::FIELDS,
                super::serve::BUFFER
            ),
        )
    }

    /// A query parameter that cannot be used.
    pub(crate) fn parameter(name: &str, code: &str, message: impl Into<String>) -> Self {
        let message = message.into();
        Self::new(Code::InvalidParameter, message.clone()).with_detail(name, code, message)
    }

    /// A body that breaks the contract.
    pub(crate) fn validation(violations: Vec<Violation>) -> Self {
        let count = match violations.len() {
            1 => "The request has 1 violation.".to_owned(),
            count => format!("The request has {count} violations."),
        };
        // Some clients, such as n8n, show no details.
        let message = match violations.first() {
            Some(first) if first.path.is_empty() => format!("{count} {}", first.message),
            Some(first) => format!("{count} {}: {}", first.path, first.message),
            None => count,
        };
        Self {
            details: violations.into_iter().map(Detail::from).collect(),
            ..Self::new(Code::ValidationFailed, message)
        }
    }

    /// The same for a batch.
    pub(crate) fn refused_rows(refusal: Refusal) -> Self {
        let mut error = Self::validation(refusal.violations);
        error.message = refusal.summary.unwrap_or(error.message);
        error
    }

    /// The codes of its details.
    pub(crate) fn detail_codes(&self) -> Vec<&str> {
        self.details
            .iter()
            .map(|detail| detail.code.as_str())
            .collect()
    }

    /// A violation of a type that uploads cannot have.
    #[must_use]
    pub(crate) fn of_unsupported_type(self, message: &str) -> Self {
        Self {
            code: Code::UnsupportedContentType,
            message: message.to_owned(),
            ..self
        }
    }

    /// The same with its messages and paths changed by `reword`.
    #[must_use]
    pub(crate) fn reworded(mut self, reword: impl Fn(&mut String)) -> Self {
        let details = self
            .details
            .iter_mut()
            .flat_map(|detail| [&mut detail.path, &mut detail.message]);
        details.chain([&mut self.message]).for_each(reword);
        self
    }

    /// The same with one more reason.
    #[must_use]
    pub(crate) fn with_detail(
        mut self,
        path: &str,
        code: &str,
        message: impl Into<String>,
    ) -> Self {
        self.details.push(Detail {
            path: path.to_owned(),
            code: code.to_owned(),
            message: message.into(),
            suggestion: None,
            other_row: None,
        });
        self
    }

    /// Appends a sentence to the message.
    pub(crate) fn with_advice(mut self, advice: &str) -> Self {
        self.message = format!("{} {advice}", self.message);
        self
    }

    /// The same with a suggestion on its last reason.
    #[must_use]
    pub(crate) fn with_suggestion(mut self, suggestion: Option<String>) -> Self {
        if let Some(detail) = self.details.last_mut() {
            detail.suggestion = suggestion;
        }
        self
    }

    /// The same with a header.
    #[must_use]
    pub(crate) fn with_header(mut self, name: HeaderName, value: HeaderValue) -> Self {
        self.headers.push((name, value));
        self
    }

    /// The error for a status that a library chose, not one of our handlers.
    pub(super) fn from_status(status: StatusCode) -> Self {
        match status {
            StatusCode::NOT_FOUND => Self::not_found("route"),
            StatusCode::METHOD_NOT_ALLOWED => Self::new(
                Code::MethodNotAllowed,
                "Method not allowed; see the `Allow` header.",
            ),
            StatusCode::PAYLOAD_TOO_LARGE => {
                Self::new(Code::BodyTooLarge, "The body is too large.")
            }
            status if status.is_client_error() => {
                Self::new(Code::InvalidParameter, "Malformed request.")
            }
            _ => Self::internal(),
        }
    }

    /// The envelope, for the request called `request_id`.
    pub(super) fn into_envelope(self, request_id: &str) -> Response {
        let status = self.code.status();
        let code = if self.is_hosted {
            self.code.as_hosted_str()
        } else {
            self.code.as_str()
        };
        let body = ErrorBody {
            error: ErrorContent {
                code: code.to_owned(),
                message: self.message,
                details: self.details,
                request_id: request_id.to_owned(),
            },
        };
        let mut response = (status, axum::Json(body)).into_response();
        let headers = response.headers_mut();
        if let Some(seconds) = self.code.retry_after() {
            headers.insert(header::RETRY_AFTER, HeaderValue::from(seconds));
        }
        if status == StatusCode::UNAUTHORIZED {
            headers.insert(
                header::WWW_AUTHENTICATE,
                HeaderValue::from_static("Bearer realm=\"framelane\""),
            );
        }
        headers.extend(self.headers);
        response
    }
}

impl IntoResponse for ApiError {
    /// Carries the error to [`super::envelope`], which writes it.
    fn into_response(self) -> Response {
        let mut response = self.code.status().into_response();
        response.extensions_mut().insert(self);
        response
    }
}

impl From<Violation> for Detail {
    fn from(violation: Violation) -> Self {
        // The code's name is its serialised form: a plain string.
        let code = match serde_json::to_value(violation.code) {
            Ok(serde_json::Value::String(code)) => code,
            _ => "invalid".to_owned(),
        };
        Self {
            path: violation.path,
            code,
            message: violation.message,
            suggestion: violation.suggestion,
            other_row: None,
        }
    }
}

impl From<ProposeError> for ApiError {
    fn from(error: ProposeError) -> Self {
        match error {
            ProposeError::NoLeader => Self::new(
                Code::NoLeader,
                "The cluster has no leader; nothing was changed. Retry the request.",
            ),
            ProposeError::DiskFull => Self::new(
                Code::StorageFull,
                "The server's disk is full; nothing was changed.",
            ),
            ProposeError::Unknown => Self::new(
                Code::CommitUnknown,
                "The outcome of the request is unknown; retry with the same Idempotency-Key.",
            ),
            ProposeError::Stopped => Self::new(
                Code::Draining,
                "This server is shutting down; nothing was changed. Retry the request.",
            ),
        }
    }
}

impl From<StoreError> for ApiError {
    fn from(error: StoreError) -> Self {
        crate::telemetry::metrics::store_error("edge");
        match error {
            StoreError::Full => Self::new(Code::StorageFull, "The object store is full."),
            other => {
                tracing::error!(
                    error = &other as &dyn std::error::Error,
                    "object store request failed"
                );
                // A retry does not help if the object is missing or damaged.
                if !matches!(other, StoreError::Io(_)) {
                    return Self::internal();
                }
                Self::store_unavailable()
            }
        }
    }
}
