//! Identifies the caller. A key that is sent is always checked, in open mode too: a client
//! with a wrong key must not be served as the anonymous one.

use std::net::SocketAddr;

use axum::extract::ConnectInfo;
use axum::http::header;
use axum::http::request::Parts;
use axum::http::{HeaderMap, HeaderValue};
use cluster::State;
use cluster::model::{ApiKey, KeyId, KeyScope};
use cluster::state::OPEN_WORKSPACE;

use super::open::{check_names, is_direct, is_forwarded};
use super::scope::check_scope;
use super::standing::{Standing, ensure_active};
use super::token::digest;
use crate::context::Edge;
use crate::error::{ApiError, Code};
use crate::extract::OPERATORS;
use crate::request_log::LogFields;

/// A client of /v1.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Client {
    /// Whose things it reaches.
    pub(crate) workspace: String,
    /// The key it showed; none in open mode.
    pub(crate) key: Option<KeyId>,
    /// What it may do.
    pub(crate) scope: KeyScope,
}

impl Client {
    /// By what it was let in.
    pub(crate) fn standing(&self) -> Standing {
        match self.key {
            Some(key) => Standing::Key(key),
            None if self.workspace == OPERATORS => Standing::OpenOperator,
            None => Standing::OpenClient,
        }
    }
}

impl Standing {
    /// An operator as the reader of a list. Its workspace is no valid name.
    pub(crate) fn as_operator(self) -> Client {
        Client {
            workspace: OPERATORS.to_owned(),
            key: match self {
                Self::Key(key) => Some(key),
                Self::OpenClient | Self::OpenOperator => None,
            },
            scope: KeyScope::Read,
        }
    }
}

/// The client that sent a request to /v1.
///
/// # Errors
/// 401 without a good key where one is needed, 403 for an admin key, a suspended workspace and a
/// stranger on an open listener.
pub(crate) fn client(edge: &Edge, parts: &Parts) -> Result<Client, ApiError> {
    if let Some((key, scope)) = authenticate(edge, parts)? {
        if key.is_admin {
            return Err(ApiError::new(
                Code::Forbidden,
                "An admin key is valid for /admin only; /v1 requires a workspace key (`fl_…`).",
            ));
        }
        return Ok(Client {
            workspace: key.workspace,
            key: Some(key.id),
            scope,
        });
    }
    if !is_open(edge) {
        let message = "Missing API key: send `Authorization: Bearer fl_…`.";
        return Err(with_remedy(
            edge,
            ApiError::new(Code::Unauthorized, message),
        ));
    }
    if edge.config().access.required.is_none() && is_forwarded(&parts.headers) {
        return Err(ApiError::new(
            Code::Unauthorized,
            "Missing API key: a request through a proxy (with `Forwarded` or `X-Forwarded-*`) needs one. \
             Create it with `framelane keys create`, or set `auth.required = false`.",
        ));
    }
    check_names(edge.config(), &parts.headers, &parts.uri)?;
    LogFields::set_caller(parts, Some(OPEN_WORKSPACE), None);
    ensure_active(&edge.state(), OPEN_WORKSPACE)?;
    Ok(Client {
        workspace: OPEN_WORKSPACE.to_owned(),
        key: None,
        scope: KeyScope::Full,
    })
}

/// By what an operator may pass: an admin key, or a direct connection from this machine while
/// the server is open and on loopback. With its scope.
///
/// # Errors
/// 401 without a good key, 403 for a workspace's key, an insufficient scope and strangers.
pub(crate) fn operator(edge: &Edge, parts: &Parts) -> Result<(Standing, KeyScope), ApiError> {
    if let Some((key, scope)) = authenticate(edge, parts)? {
        if key.is_admin {
            check_scope(parts, scope)?;
            return Ok((Standing::Key(key.id), scope));
        }
        return Err(ApiError::new(
            Code::Forbidden,
            "A workspace key is valid for /v1 only; /admin requires an admin key (`fla_…`).",
        ));
    }
    let peer = parts
        .extensions
        .get::<ConnectInfo<SocketAddr>>()
        .map(|ConnectInfo(peer)| *peer);
    let is_here = edge.config().access.is_on_loopback && is_direct(peer, &parts.headers);
    if !is_here || !is_open(edge) {
        let error = ApiError::new(
            Code::Unauthorized,
            "The admin API needs an admin key (`Authorization: Bearer fla_…`) or, until the first \
             key is created, a direct connection from this machine.",
        );
        return Err(with_remedy(edge, error));
    }
    check_names(edge.config(), &parts.headers, &parts.uri)?;
    Ok((Standing::OpenOperator, KeyScope::Full))
}

/// Adds to a 401 how to get a key, if the server is closed and has none.
fn with_remedy(edge: &Edge, error: ApiError) -> ApiError {
    if is_open(edge) || !edge.state().keys.is_empty() {
        return error;
    }
    error.with_advice("This server has no key: stop it, and run `framelane keys create`.")
}

/// Whether /v1 needs no key now.
pub(super) fn is_open(edge: &Edge) -> bool {
    edge.config().access.is_open(&edge.state())
}

/// The request's key and its scope, if it has a key. Notes the key's use.
fn authenticate(edge: &Edge, parts: &Parts) -> Result<Option<(ApiKey, KeyScope)>, ApiError> {
    // One state for all lookups: a key that is revoked between two of them would have no restrictions.
    let state = edge.state();
    let key = shown(&state, &parts.headers).map_err(|error| with_remedy(edge, error))?;
    let Some(key) = key else {
        return Ok(None);
    };
    let workspace = (!key.is_admin).then_some(key.workspace.as_str());
    LogFields::set_caller(parts, workspace, Some(key.id));
    Standing::Key(key.id).check(edge, &state)?;
    edge.used_keys.note(&state, key.id, edge.now());
    let scope = state.key_restrictions(key.id).scope;
    Ok(Some((key, scope)))
}

/// The key that was sent, if one was.
fn shown(state: &State, headers: &HeaderMap) -> Result<Option<ApiKey>, ApiError> {
    let mut values = headers.get_all(header::AUTHORIZATION).iter();
    let Some(value) = values.next() else {
        return Ok(None);
    };
    let refused = |message: &str| Err(ApiError::new(Code::Unauthorized, message));
    let (Some(token), None) = (bearer(value), values.next()) else {
        return refused("`Authorization` must be given once, as `Bearer` and an API key.");
    };
    match state.key_of(&digest(token)) {
        Some(key) => Ok(Some(key.clone())),
        None => Err(ApiError::revoked()),
    }
}

/// Whether the request shows a key that is known here, or no key at all.
pub(super) fn is_known(edge: &Edge, headers: &HeaderMap) -> bool {
    shown(&edge.state(), headers).is_ok()
}

fn bearer(value: &HeaderValue) -> Option<&str> {
    let (scheme, token) = value.to_str().ok()?.split_once(' ')?;
    let token = token.trim();
    (scheme.eq_ignore_ascii_case("bearer") && !token.is_empty()).then_some(token)
}
