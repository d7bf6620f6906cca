//! Which pages in browsers may use what. Signed links are their own authority and carry no
//! credentials: every page may. The rest of /v1 is for the origins of the settings.

use std::time::Duration;

use axum::http::{HeaderName, HeaderValue, Method, header};
use tower_http::cors::{AllowOrigin, Any, CorsLayer};

use super::access::APPLIED_INDEX;

/// How long a browser may cache the answer to a preflight request.
const MAX_AGE: Duration = Duration::from_secs(3600);

const IDEMPOTENCY_KEY: HeaderName = HeaderName::from_static("idempotency-key");
const REPLAYED: HeaderName = HeaderName::from_static("idempotent-replayed");
const REQUEST_ID: HeaderName = HeaderName::from_static("x-request-id");
const LAST_EVENT_ID: HeaderName = HeaderName::from_static("last-event-id");
const RATE_LIMIT: HeaderName = HeaderName::from_static("ratelimit");
const RATE_LIMIT_POLICY: HeaderName = HeaderName::from_static("ratelimit-policy");

/// For signed links.
pub(super) fn everyone() -> CorsLayer {
    CorsLayer::new()
        .allow_origin(Any)
        .allow_methods([Method::GET, Method::HEAD, Method::PUT])
        .allow_headers(Any)
        .expose_headers([header::ETAG, header::CONTENT_RANGE, REQUEST_ID])
        .max_age(MAX_AGE)
}

/// For the rest; `None` when no origin is allowed.
pub(super) fn of(origins: &[String]) -> Option<CorsLayer> {
    if origins.is_empty() {
        return None;
    }
    let allowed = if origins.iter().any(|origin| origin == "*") {
        AllowOrigin::any()
    } else {
        AllowOrigin::list(
            origins
                .iter()
                .filter_map(|origin| HeaderValue::from_str(origin).ok()),
        )
    };
    Some(
        CorsLayer::new()
            .allow_origin(allowed)
            .allow_methods([Method::GET, Method::POST, Method::PATCH, Method::DELETE])
            .allow_headers([
                header::AUTHORIZATION,
                header::CONTENT_TYPE,
                IDEMPOTENCY_KEY,
                REQUEST_ID,
                LAST_EVENT_ID,
            ])
            .expose_headers([
                header::LOCATION,
                header::RETRY_AFTER,
                REPLAYED,
                REQUEST_ID,
                APPLIED_INDEX,
                RATE_LIMIT,
                RATE_LIMIT_POLICY,
                crate::preview::WARNINGS,
                crate::preview::WARNINGS_OMITTED,
            ])
            .max_age(MAX_AGE),
    )
}
