//! The access and audit log. Queries, bodies and the paths of downloads hold signatures and names, and stay out of it.

use std::net::SocketAddr;
use std::sync::{Arc, OnceLock};
use std::time::Instant;

use axum::extract::{ConnectInfo, Request};
use axum::http::StatusCode;
use axum::http::request::Parts;
use cluster::model::{KeyId, KeyScope};
use serde_json::Value;
use tracing::Level;

use super::access::required_scope;
use crate::telemetry::metrics::Method;

/// Routes that monitoring polls.
const UNLOGGED: [&str; 3] = ["/healthz", "/readyz", "/metrics"];

/// The status that nginx logs if the client disconnects before the response.
const CLIENT_CLOSED: u16 = 499;

/// The most characters of a path that are logged. Valid paths are shorter.
const MAX_PATH: usize = 200;

/// What inner layers add to a request's lines. It is an extension of every request.
#[derive(Debug, Default)]
pub(crate) struct LogFields {
    workspace: OnceLock<Option<String>>,
    key: OnceLock<Option<KeyId>>,
    change: OnceLock<String>,
}

impl LogFields {
    pub(crate) fn set_caller(parts: &Parts, workspace: Option<&str>, key: Option<KeyId>) {
        if let Some(fields) = parts.extensions.get::<Arc<Self>>() {
            fields
                .workspace
                .get_or_init(|| workspace.map(str::to_owned));
            fields.key.get_or_init(|| key);
        }
    }

    /// Sets `change` to the validated body of a PATCH.
    pub(crate) fn set_patch(&self, fields: &Value) {
        self.change.get_or_init(|| fields.to_string());
    }

    /// Sets `change` to the ID of the key that the request creates.
    pub(crate) fn set_new_key(&self, key: KeyId) {
        self.change.get_or_init(|| key.to_string());
    }
}

/// Writes a request's lines when it is dropped, so that a client cannot avoid them by disconnecting.
#[derive(Debug)]
pub(super) struct RequestLog<'a> {
    request_id: &'a str,
    method: Method,
    route: &'a str,
    peer: Option<SocketAddr>,
    /// `None` unless the request is audited.
    path: Option<String>,
    started: Instant,
    status: u16,
    fields: Arc<LogFields>,
}

impl<'a> RequestLog<'a> {
    pub(super) fn start(request: &mut Request, request_id: &'a str, route: &'a str) -> Self {
        let fields = Arc::<LogFields>::default();
        request.extensions_mut().insert(Arc::clone(&fields));
        let method = Method::of(request.method());
        // Other methods, such as a CORS preflight, reach no handler.
        let is_audited =
            method != Method::Other && required_scope(request.method(), route) == KeyScope::Full;
        let peer = request.extensions().get::<ConnectInfo<SocketAddr>>();
        Self {
            request_id,
            method,
            route,
            peer: peer.map(|peer| peer.0),
            path: is_audited.then(|| audited_path(route, request.uri().path())),
            started: Instant::now(),
            status: CLIENT_CLOSED,
            fields,
        }
    }

    pub(super) fn set_status(&mut self, status: StatusCode) {
        self.status = status.as_u16();
    }
}

impl Drop for RequestLog<'_> {
    fn drop(&mut self) {
        let duration_ms = u64::try_from(self.started.elapsed().as_millis()).unwrap_or(u64::MAX);
        let workspace = self.fields.workspace.get().and_then(Option::as_deref);
        let key = self.fields.key.get().copied().flatten();
        // Clients' text is recorded as `str`, which both log formats escape.
        macro_rules! write_line {
            ($target:literal, $level:expr, $($extra:tt)*) => {
                tracing::event!(
                    target: $target,
                    $level,
                    request_id = self.request_id,
                    method = self.method.as_str(),
                    route = self.route,
                    status = self.status,
                    duration_ms = duration_ms,
                    peer = self.peer.map(tracing::field::display),
                    workspace = workspace,
                    key = key.map(tracing::field::display),
                    $($extra)*
                )
            };
        }
        if !UNLOGGED.contains(&self.route) {
            write_line!("access", Level::DEBUG, "request");
        }
        if let Some(path) = self.path.as_deref()
            && self.status != StatusCode::UNAUTHORIZED.as_u16()
        {
            let change = self.fields.change.get().map(String::as_str);
            write_line!(
                "audit",
                Level::INFO,
                path = path,
                change = change,
                "request"
            );
        }
    }
}

fn audited_path(route: &str, path: &str) -> String {
    let last = path.rsplit('/').next().unwrap_or_default();
    let last = percent_encoding::percent_decode_str(last).decode_utf8_lossy();
    // A caller may have mistaken the secret key for its ID.
    if route.ends_with("keys/{id}") && last.parse::<KeyId>().is_err() {
        return route.to_owned();
    }
    path.chars().take(MAX_PATH).collect()
}
