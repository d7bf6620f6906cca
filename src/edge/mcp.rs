//! `POST /mcp`. Its tools call `/v1` in this process with the caller's headers, so that authentication, quotas and
//! validation exist once.

use axum::Router;
use axum::body::Body;
use axum::extract::{Request, State};
use axum::http::request::Parts;
use axum::http::{HeaderValue, Uri, header};
use axum::middleware::from_fn_with_state;
use axum::response::Response;
use axum::routing::post;
use framelane_mcp::{ACCEPT, Backend, Call};
use serde_json::Value;
use tower::ServiceExt as _;

use super::access;
use super::body_memory::SMALL;
use super::context::Edge;
use super::envelope::Verbatim;
use super::error::{ApiError, Code};
use super::extract::{Accepts, JsonBody};
use super::memory::parsed_size;
use super::pool::offload;
use super::shares::Share;

pub(super) fn routes(edge: Edge, api: Router) -> Router {
    let serve = async move |State(edge): State<Edge>, request: Request| {
        let (parts, body) = request.into_parts();
        check_origin(&edge, &parts)?;
        let workspace = access::client(&edge, &parts)?.workspace;
        let mut memory = reserve(&edge, &workspace, &parts).await;
        let body = JsonBody::read(&edge, &parts, body, Accepts::Json).await?;
        memory = memory.filter(|_| body.size() > SMALL);
        if let Some(memory) = &mut memory {
            memory.shrink_to(parsed_size(body.size()));
        }
        let body = Body::from(body.into_bytes());
        let backend = InProcess {
            edge,
            workspace,
            api,
            caller: parts.clone(),
        };
        let mut response =
            framelane_mcp::serve_http(backend, Request::from_parts(parts, body)).await;
        response.extensions_mut().insert(Verbatim);
        Ok::<Response, ApiError>(response)
    };
    Router::new()
        .route("/mcp", post(serve))
        .route_layer(from_fn_with_state(edge.clone(), offload))
        .route_layer(from_fn_with_state(edge.clone(), access::hold))
        .route_layer(from_fn_with_state(edge.clone(), access::latest))
        .with_state(edge)
}

/// Reserves a large message's memory before its body is read. Otherwise, waiting messages would hold the body memory that
/// the running ones need for their calls to `/v1`.
async fn reserve(edge: &Edge, workspace: &str, parts: &Parts) -> Option<Share> {
    let limit = edge.config().limits.body_bytes;
    let declared = parts.headers.get(header::CONTENT_LENGTH);
    let size = declared
        .and_then(|length| length.to_str().ok()?.parse::<usize>().ok())
        .unwrap_or(limit);
    if size <= SMALL || size > limit {
        return None;
    }
    let messages = &edge.memory.messages;
    Some(messages.take(workspace, parsed_size(size)).await)
}

/// Rejects the pages of other sites, with or without a key.
fn check_origin(edge: &Edge, parts: &Parts) -> Result<(), ApiError> {
    let authority = |text: &[u8]| Uri::try_from(text).ok()?.into_parts().authority;
    let own = [
        parts.uri.authority().cloned(),
        parts
            .headers
            .get(header::HOST)
            .and_then(|host| authority(host.as_bytes())),
        edge.config()
            .public_url
            .as_ref()
            .and_then(|url| authority(url.as_bytes())),
    ];
    let is_own = |origin: &HeaderValue| {
        authority(origin.as_bytes()).is_some_and(|origin| own.contains(&Some(origin)))
    };
    if parts.headers.get_all(header::ORIGIN).iter().all(is_own) {
        return Ok(());
    }
    Err(ApiError::new(
        Code::Forbidden,
        "Origin not allowed: /mcp rejects cross-origin requests.",
    ))
}

struct InProcess {
    edge: Edge,
    workspace: String,
    api: Router,
    caller: Parts,
}

impl Backend for InProcess {
    async fn run_tool<T: Send + 'static>(
        &self,
        tool: impl Future<Output = anyhow::Result<T>> + Send + 'static,
    ) -> anyhow::Result<T> {
        let result = self.edge.reads.drive(&self.workspace, Box::pin(tool)).await;
        result.map_err(|error| anyhow::Error::msg(error.reason()))?
    }

    async fn call(&self, call: Call) -> anyhow::Result<Value> {
        let mut uri = self.caller.uri.clone().into_parts();
        uri.path_and_query = Some(call.path.parse()?);
        let mut request = Request::builder()
            .method(call.method)
            .uri(Uri::from_parts(uri)?)
            .header(header::ACCEPT, ACCEPT)
            .header(header::CONTENT_TYPE, "application/json");
        for (name, value) in &self.caller.headers {
            if matches!(name.as_str(), "authorization" | "host" | "x-request-id") {
                request = request.header(name, value);
            }
        }
        if let Some(key) = call.idempotency_key {
            request = request.header("idempotency-key", key);
        }
        let response = self
            .api
            .clone()
            .oneshot(request.body(Body::from(call.body))?)
            .await?;
        let is_success = response.status().is_success();
        let is_file = response.headers().contains_key(header::CONTENT_DISPOSITION);
        let body = axum::body::to_bytes(response.into_body(), usize::MAX).await?;
        let body = if is_file {
            String::from_utf8_lossy(&body).into()
        } else {
            serde_json::from_slice(&body)?
        };
        anyhow::ensure!(is_success, framelane_mcp::ApiError(body));
        Ok(body)
    }
}
