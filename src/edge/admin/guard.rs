//! Stands before every admin route, so that none can be added without it.

use axum::extract::{Request, State};
use axum::middleware::Next;
use axum::response::{IntoResponse, Response};

use crate::access;
use crate::context::Edge;

/// Passes operators on, answers others with 401 or 403. A request that changes something waits for
/// the latest state first, so that a key that was revoked through another server does not work here.
/// Other requests are answered from what is known here, also while no coordinator leads.
pub(crate) async fn guard(State(edge): State<Edge>, request: Request, next: Next) -> Response {
    if !request.method().is_safe()
        && let Err(error) = edge.catch_up().await
    {
        return error.into_response();
    }
    let (mut parts, body) = request.into_parts();
    match access::operator(&edge, &parts) {
        Ok((standing, scope)) => {
            parts.extensions.insert(standing);
            parts.extensions.insert(scope);
            let request = Request::from_parts(parts, body);
            access::with_applied_index(&edge, request, next).await
        }
        Err(error) => error.into_response(),
    }
}
