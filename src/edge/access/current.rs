//! A request sees what was committed before it, whichever server it comes to. Lists need not: each
//! answer gives the last entry of the log that this server had applied.

use axum::extract::{MatchedPath, Request, State};
use axum::http::{HeaderName, HeaderValue, Method, StatusCode};
use axum::middleware::Next;
use axum::response::{IntoResponse, Response};

use super::caller::is_known;
use crate::context::Edge;

/// The header with the last entry of the log that was applied here when the request came.
pub(crate) const APPLIED_INDEX: HeaderName = HeaderName::from_static("framelane-applied-index");

/// The path without an id that is not a list. A revoked key must not read the secret, so the request
/// waits for the latest state.
const SECRET: &str = "/v1/webhooks/secret";

/// Waits until applied state here is up to date, or refuses the request with 503. Lists are shown
/// as they are here, for a client whose key is known, also while no coordinator leads.
pub(crate) async fn current(State(edge): State<Edge>, request: Request, next: Next) -> Response {
    let path = request.extensions().get::<MatchedPath>();
    let is_list = request.method() == Method::GET
        && path.is_some_and(|path| !path.as_str().contains('{') && path.as_str() != SECRET);
    if !(is_list && is_known(&edge, request.headers()))
        && let Err(error) = edge.catch_up().await
    {
        return error.into_response();
    }
    with_applied_index(&edge, request, next).await
}

/// Passes a request on, and adds [`APPLIED_INDEX`] to its answer.
pub(crate) async fn with_applied_index(edge: &Edge, request: Request, next: Next) -> Response {
    // Read before the handler runs, so that the handler never uses an older state.
    let applied = edge.state().applied;
    let mut response = next.run(request).await;
    let headers = response.headers_mut();
    headers.insert(APPLIED_INDEX, HeaderValue::from(applied.0));
    response
}

/// Waits until applied state here is up to date, if a coordinator leads. For signed links, which work
/// without a leader as long as this server knows what they name. If it does not, the latest state may
/// have it: the client gets a 503 and can try again.
pub(crate) async fn latest(State(edge): State<Edge>, request: Request, next: Next) -> Response {
    let caught_up = edge.catch_up().await;
    let response = next.run(request).await;
    let is_missing = matches!(response.status(), StatusCode::NOT_FOUND | StatusCode::GONE);
    match caught_up {
        Err(error) if is_missing => error.into_response(),
        _ => response,
    }
}
