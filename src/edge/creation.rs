//! What every request that makes something has in common, before anything is proposed: its
//! idempotency key may have made it before, else its body is checked. Routes differ in what they look up and check.

use axum::extract::{FromRequestParts, Request};
use axum::http::{HeaderMap, HeaderName, StatusCode};
use axum::response::{IntoResponse, Response};
use cluster::State;
use cluster::model::{AssetId, Digest, IdempotencyRow, JobId, LogTime};
use serde::Serialize;

use super::context::Edge;
use super::error::{ApiError, Code};
use super::extract::{Accepts, JsonBody, Workspace, idempotency_key, parse};
use super::params::Params;
use crate::composition::{Json, body_digest};

const REPLAYED: HeaderName = HeaderName::from_static("idempotent-replayed");

/// Where an idempotency key is kept: workspace, method and path, key.
type KeyPlace = (String, String, String);

/// What idempotency keys make: each kind has rows of its own.
pub(super) trait MadeByKey: Copy + Send + 'static {
    /// What the key at `place` made, of which body, and when.
    fn row<'a>(state: &'a State, place: &KeyPlace) -> Option<&'a (Self, Digest, LogTime)>;
}

impl MadeByKey for JobId {
    fn row<'a>(state: &'a State, place: &KeyPlace) -> Option<&'a (Self, Digest, LogTime)> {
        state.idempotency.get(place)
    }
}

impl MadeByKey for AssetId {
    fn row<'a>(state: &'a State, place: &KeyPlace) -> Option<&'a (Self, Digest, LogTime)> {
        state.asset_keys.get(place)
    }
}

/// The ULID of a project or batch.
impl MadeByKey for u128 {
    fn row<'a>(state: &'a State, place: &KeyPlace) -> Option<&'a (Self, Digest, LogTime)> {
        state.library.keys.get(place)
    }
}

/// A request that is to make something.
#[derive(Debug)]
pub(super) struct Creation {
    /// Whose it will be.
    pub(super) workspace: String,
    /// The base of its links.
    pub(super) base: String,
    pub(super) params: Params,
    /// Method and path: a key counts for these only.
    scope: String,
    key: Option<String>,
    pub(super) body: JsonBody,
}

/// Result of the request.
#[derive(Debug)]
pub(super) enum Prologue<T, Id> {
    /// It is new: its body, and the row to commit with what it makes.
    New(T, Option<IdempotencyRow>),
    /// Its key made this before.
    Made(Id),
}

impl Creation {
    /// Authenticates a request and receives its body. Only a table has query parameters, which the caller checks.
    pub(super) async fn read(
        edge: &Edge,
        request: Request,
        accepts: Accepts,
    ) -> Result<Self, ApiError> {
        let (mut parts, body) = request.into_parts();
        let Workspace(workspace) = Workspace::from_request_parts(&mut parts, edge).await?;
        let mut params = Params::from_request_parts(&mut parts, edge).await?;
        let body = JsonBody::read(edge, &parts, body, accepts).await?;
        let body = body.without_form(edge, &workspace, &mut params).await?;
        let body = body.with_sheets(edge, &workspace, &mut params).await?;
        Ok(Self {
            workspace,
            base: edge.lasting_url(&parts.headers, &parts.uri),
            params: if body.is_csv {
                params
            } else {
                params.only(&[])?
            },
            scope: format!("POST {}", parts.uri.path()),
            key: idempotency_key(&parts.headers)?,
            body,
        })
    }

    /// Looks the key up and, if it is new, has `check` judge the body.
    ///
    /// # Errors
    /// 400 for a body that cannot be read, 409 for a key that was used with another
    /// body, what `check` refuses, and 503 once this process is about to stop.
    pub(super) async fn begin<T: Send + 'static, Id: MadeByKey>(
        self,
        edge: &Edge,
        check: impl FnOnce(Json) -> Result<T, ApiError> + Send + 'static,
    ) -> Result<Prologue<T, Id>, ApiError> {
        self.begin_as(edge, |bytes| parse(&bytes), body_digest, check)
            .await
    }

    /// The same for a body that `read` parses and `digest` identifies.
    pub(super) async fn begin_as<B, T: Send + 'static, Id: MadeByKey>(
        self,
        edge: &Edge,
        read: impl FnOnce(Vec<u8>) -> Result<B, ApiError> + Send + 'static,
        digest: impl FnOnce(&B) -> Digest + Send + 'static,
        check: impl FnOnce(B) -> Result<T, ApiError> + Send + 'static,
    ) -> Result<Prologue<T, Id>, ApiError> {
        let (shared, workspace, scope, key) =
            (edge.clone(), self.workspace.clone(), self.scope, self.key);
        let judge = move |bytes| {
            let body = read(bytes)?;
            let row = key.map(|key| IdempotencyRow {
                key,
                scope,
                body: digest(&body),
            });
            if let Some(row) = &row
                && let Some(made) = made(&shared.state(), workspace, row)?
            {
                return Ok(Prologue::Made(made));
            }
            let checked = check(body)?;
            shared.refuse_if_draining()?;
            Ok(Prologue::New(checked, row))
        };
        self.body.judge_bytes(edge, &self.workspace, judge).await
    }
}

/// What the row's key has made of the same body.
fn made<Id: MadeByKey>(
    state: &State,
    workspace: String,
    row: &IdempotencyRow,
) -> Result<Option<Id>, ApiError> {
    let place = (workspace, row.scope.clone(), row.key.clone());
    match Id::row(state, &place) {
        Some((id, body, at)) if state.is_replayable(*at) => {
            if *body == row.body {
                Ok(Some(*id))
            } else {
                Err(conflict())
            }
        }
        _ => Ok(None),
    }
}

/// Whether the key at this place has made something that it still stands for.
pub(super) fn is_replayable(state: &State, place: &KeyPlace) -> bool {
    let job = JobId::row(state, place).map(|(_, _, at)| *at);
    let asset = || AssetId::row(state, place).map(|(_, _, at)| *at);
    let stored = || u128::row(state, place).map(|(_, _, at)| *at);
    job.or_else(asset)
        .or_else(stored)
        .is_some_and(|at| state.is_replayable(at))
}

/// The response for something new.
pub(super) fn created(status: StatusCode, body: impl Serialize) -> Response {
    (status, axum::Json(body)).into_response()
}

/// The response for something that the idempotency key created earlier.
pub(super) fn replayed(body: impl Serialize) -> Response {
    ([(REPLAYED, "true")], axum::Json(body)).into_response()
}

/// Whether an answer with these headers repeats an earlier one.
pub(super) fn is_replay(headers: &HeaderMap) -> bool {
    headers.contains_key(REPLAYED)
}

/// The key was used with another body.
pub(super) fn conflict() -> ApiError {
    ApiError::new(
        Code::IdempotencyConflict,
        "This Idempotency-Key was already used with a different body; use a new key.",
    )
}
