//! Holds clients to their rate, and reports their level in each answer. A request pays when its
//! client is known; one whose idempotency key already made something pays afterwards, and only
//! if it was no replay: replays are free, and are never refused for their number.

use std::sync::{Arc, Mutex, PoisonError};

use axum::extract::{Request, State};
use axum::http::request::Parts;
use axum::http::{HeaderName, HeaderValue, Method};
use axum::middleware::Next;
use axum::response::{IntoResponse, Response};

use super::bucket::{Holder, Level, Rate};
use super::caller::Client;
use crate::context::Edge;
use crate::creation;
use crate::error::{ApiError, Code};
use crate::extract::idempotency_key;

const RATE_LIMIT: HeaderName = HeaderName::from_static("ratelimit");
const RATE_LIMIT_POLICY: HeaderName = HeaderName::from_static("ratelimit-policy");

/// What a request was charged, for [`meter`] to settle once it is answered.
#[derive(Debug, Clone, Default)]
struct Slip(Arc<Mutex<Option<Charge>>>);

#[derive(Debug)]
struct Charge {
    holder: Holder,
    is_paid: bool,
}

/// Charges a request that `client` sent.
///
/// # Errors
/// 429 when the client asked too often.
pub(crate) async fn charge(edge: &Edge, parts: &Parts, client: &Client) -> Result<(), ApiError> {
    let Some(limiter) = &edge.limiter else {
        return Ok(());
    };
    let holder = client
        .key
        .map(|key| edge.state().rate_limit_key(key))
        .map_or_else(|| Holder::Workspace(client.workspace.clone()), Holder::Key);
    let is_paid = !is_repeated(edge, parts, &client.workspace);
    if is_paid && let Err(level) = limiter.take(&holder, edge.parts.clock.now()).await {
        return Err(rate_limited(limiter.rate(), level));
    }
    if let Some(Slip(slip)) = parts.extensions.get::<Slip>() {
        let mut slip = slip.lock().unwrap_or_else(PoisonError::into_inner);
        *slip = Some(Charge { holder, is_paid });
    }
    Ok(())
}

/// Whether the request's idempotency key has made something already.
fn is_repeated(edge: &Edge, parts: &Parts, workspace: &str) -> bool {
    if parts.method != Method::POST {
        return false;
    }
    let Ok(Some(key)) = idempotency_key(&parts.headers) else {
        return false;
    };
    let scope = format!("{} {}", parts.method, parts.uri.path());
    let place = (workspace.to_owned(), scope, key);
    creation::is_replayable(&edge.state(), &place)
}

/// Settles what requests were charged, and reports in each answer what is left.
pub(crate) async fn meter(State(edge): State<Edge>, mut request: Request, next: Next) -> Response {
    let Some(limiter) = &edge.limiter else {
        return next.run(request).await;
    };
    let slip = Slip::default();
    request.extensions_mut().insert(slip.clone());
    let response = next.run(request).await;
    let charge = slip.0.lock().unwrap_or_else(PoisonError::into_inner).take();
    let Some(Charge { holder, is_paid }) = charge else {
        return response;
    };
    let is_replay = creation::is_replay(response.headers());
    let now = edge.parts.clock.now();
    let level = match (is_paid, is_replay) {
        (true, true) => limiter.put_back(&holder, now).await,
        (true, false) | (false, true) => limiter.look(&holder, now).await,
        (false, false) => match limiter.take(&holder, now).await {
            // What was refused anyway may as well be refused for this.
            Err(level) if response.status().is_client_error() => {
                return rate_limited(limiter.rate(), level).into_response();
            }
            Ok(level) | Err(level) => level,
        },
    };
    with_level(response, limiter.rate(), level)
}

fn rate_limited(rate: Rate, level: Level) -> ApiError {
    let seconds = level.more_in.max(1);
    let message = format!("Rate limit exceeded for this API key ({rate}); retry in {seconds} s.");
    let mut error = ApiError::new(Code::RateLimited, message)
        .with_header(axum::http::header::RETRY_AFTER, HeaderValue::from(seconds));
    for (name, value) in headers(rate, level) {
        error = error.with_header(name, value);
    }
    error
}

/// The same answer with the client's level in it. Those of errors are written later, from
/// what they carry.
fn with_level(mut response: Response, rate: Rate, level: Level) -> Response {
    let mut error = response.extensions_mut().remove::<ApiError>();
    for (name, value) in headers(rate, level) {
        error = match error {
            Some(error) => Some(error.with_header(name, value)),
            None => {
                response.headers_mut().append(name, value);
                None
            }
        };
    }
    if let Some(error) = error {
        response.extensions_mut().insert(error);
    }
    response
}

fn headers(rate: Rate, level: Level) -> impl Iterator<Item = (HeaderName, HeaderValue)> {
    let policy = format!("\"requests\";q={};w={}", rate.capacity(), rate.window());
    let now = format!("\"requests\";r={};t={}", level.left, level.more_in);
    [(RATE_LIMIT_POLICY, policy), (RATE_LIMIT, now)]
        .into_iter()
        .filter_map(|(name, text)| Some((name, HeaderValue::from_str(&text).ok()?)))
}
