//! Each request of a workspace takes one of the listener's connections, from its beginning until
//! its answer was read, however slowly its client sends or reads. One workspace never takes more of
//! them than it leaves free.

use axum::extract::{Request, State};
use axum::middleware::Next;
use axum::response::{IntoResponse, Response};

use super::caller::client;
use crate::context::Edge;

/// Why a workspace's request is refused for want of a connection.
pub(crate) const NO_CONNECTION: &str = "The workspace has too many concurrent requests, including long polls, uploads and downloads. \
 Retry when some have finished.";

/// Counts the request among its workspace's, or refuses it with 429.
pub(crate) async fn hold(State(edge): State<Edge>, request: Request, next: Next) -> Response {
    let (parts, body) = request.into_parts();
    let client = client(&edge, &parts);
    let request = Request::from_parts(parts, body);
    // Handlers refuse those who have no workspace.
    let Ok(client) = client else {
        return next.run(request).await;
    };
    match edge.places.requests.admit(&client.workspace, NO_CONNECTION) {
        Ok(place) => place.until_read(next.run(request).await),
        Err(refusal) => refusal.into_response(),
    }
}
