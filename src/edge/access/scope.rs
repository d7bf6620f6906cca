//! The scope of API key that each route needs.

use axum::extract::{MatchedPath, Request, State};
use axum::http::request::Parts;
use axum::http::{Method, header};
use axum::middleware::Next;
use axum::response::Response;
use cluster::model::KeyScope;
use serde::{Deserialize, Serialize};
use serde_json::json;
use utoipa::ToSchema;

use super::caller::client;
use crate::context::Edge;
use crate::error::{ApiError, Code};

/// What an API key may do. `full`: everything. `write`: everything except purges, deleting projects, and the routes of
/// webhooks and keys. `read`: only the GET and HEAD requests of `write`, or of /admin.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[schema(as = KeyScope)]
#[serde(rename_all = "lowercase")]
pub(crate) enum ScopeName {
    Full,
    Write,
    Read,
}

impl From<KeyScope> for ScopeName {
    fn from(scope: KeyScope) -> Self {
        match scope {
            KeyScope::Full => Self::Full,
            KeyScope::Write => Self::Write,
            KeyScope::Read => Self::Read,
        }
    }
}

impl From<ScopeName> for KeyScope {
    fn from(name: ScopeName) -> Self {
        match name {
            ScopeName::Full => Self::Full,
            ScopeName::Write => Self::Write,
            ScopeName::Read => Self::Read,
        }
    }
}

/// The scope that a request needs, if its route takes a key. `route` is the router's pattern, so no spelling of a path
/// changes the result.
pub(crate) fn required_scope(method: &Method, route: &str) -> KeyScope {
    let is_read = method == Method::GET || method == Method::HEAD;
    let needs_full = route.starts_with("/v1/webhooks")
        || route.starts_with("/v1/api-keys")
        || route.ends_with("/purge")
        || (route == "/v1/projects/{id}" && method == Method::DELETE)
        || (route.starts_with("/admin/v1/") && !is_read);
    if needs_full {
        KeyScope::Full
    } else if is_read {
        KeyScope::Read
    } else {
        KeyScope::Write
    }
}

/// A 403 unless `scope` allows the request.
pub(super) fn check_scope(parts: &Parts, scope: KeyScope) -> Result<(), ApiError> {
    let route = parts.extensions.get::<MatchedPath>();
    let required = route.map_or(KeyScope::Full, |route| {
        required_scope(&parts.method, route.as_str())
    });
    if scope >= required {
        return Ok(());
    }
    let message = format!(
        "The request needs an API key with the scope {}; this key has {}.",
        json!(ScopeName::from(required)),
        json!(ScopeName::from(scope)),
    );
    Err(ApiError::new(Code::Forbidden, message))
}

/// Rejects a request to /v1 that its key does not allow. A key that is invalid here is rejected too: it could become valid
/// before the handler checks it.
pub(crate) async fn scoped(
    State(edge): State<Edge>,
    request: Request,
    next: Next,
) -> Result<Response, ApiError> {
    let (parts, body) = request.into_parts();
    if parts.headers.contains_key(header::AUTHORIZATION) {
        check_scope(&parts, client(&edge, &parts)?.scope)?;
    }
    Ok(next.run(Request::from_parts(parts, body)).await)
}
