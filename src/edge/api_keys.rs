//! `/v1/api-keys` of the hosted dialect: a workspace manages its own keys.

use std::sync::Arc;

use axum::extract::{Path, State};
use axum::http::StatusCode;
use axum::{Extension, Json};
use cluster::model::{ApiKey, KeyId};
use cluster::state::MAX_WORKSPACE_KEYS;
use serde::Serialize;
use serde_json::Value;
use utoipa::ToSchema;

use super::access::{Creator, ScopeName, draw_key};
use super::admin::violation;
use super::context::Edge;
use super::error::{ApiError, Code, ErrorBody};
use super::extract::{Caller, JsonBody, Workspace};
use super::params::Params;
use super::request_log::LogFields;
use super::timestamp::rfc3339;
use crate::composition::{Violation, ViolationCode};
use crate::openapi::errors;

/// Maximum length of a key's name in characters.
const MAX_NAME: usize = 255;

/// An API key of the workspace.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = WorkspaceKey)]
pub(crate) struct KeyBody {
    /// ID: `key_` and a ULID; not the key itself.
    id: String,
    /// Display name.
    name: String,
    /// The stored start of the key: `fl_`. Use `hint` to distinguish keys.
    key_prefix: String,
    /// First and last characters of the key.
    hint: String,
    /// Creation time.
    #[schema(format = DateTime)]
    created_at: String,
    /// What the key may do.
    scope: ScopeName,
    /// Expiry time; null if the key does not expire.
    #[schema(format = DateTime)]
    expires_at: Option<String>,
    /// Time of the last use, to within an hour; null if none is recorded.
    #[schema(format = DateTime)]
    last_used_at: Option<String>,
    /// Always null: revoked keys are not listed.
    #[schema(format = DateTime)]
    revoked_at: Option<String>,
    /// The secret key. Returned only on creation.
    #[serde(skip_serializing_if = "Option::is_none")]
    key: Option<String>,
}

/// The workspace's API keys.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = WorkspaceKeyList)]
pub(crate) struct KeyListBody {
    /// The keys, oldest first.
    data: Vec<KeyBody>,
    /// Always false: this list is not paginated.
    has_more: bool,
    /// Always null.
    next_cursor: Option<String>,
}

/// Request to create an API key for the workspace.
#[derive(Debug, ToSchema)]
#[schema(as = NewWorkspaceKey)]
pub(crate) struct NewKeyBody {
    /// Display name.
    #[schema(min_length = 1, max_length = 255)]
    name: String,
}

/// List the workspace's API keys, without their secrets.
#[utoipa::path(get, path = "/v1/api-keys", tag = "workspace",
    operation_id = "list_workspace_keys",
    responses(
        (status = 200, body = KeyListBody, description = "The keys"),
        errors::BadQuery,
    ))]
pub(super) async fn list(
    State(edge): State<Edge>,
    Workspace(workspace): Workspace,
    params: Params,
) -> Result<Json<KeyListBody>, ApiError> {
    params.only(&[])?;
    let data = keys_of(&edge, &workspace).await?;
    Ok(Json(KeyListBody {
        data,
        has_more: false,
        next_cursor: None,
    }))
}

/// Create an API key for the workspace.
///
/// Only this response contains the secret. The request needs a key even on a server that requires none.
/// The new key shares that key's rate limit and expiry.
#[utoipa::path(post, path = "/v1/api-keys", tag = "workspace",
    operation_id = "create_workspace_key",
    request_body = NewKeyBody,
    responses(
        (status = 201, body = KeyBody, description = "The key, with its secret"),
        (status = 409, body = ErrorBody, description = "`invalid_state`: the workspace has 100 keys"),
        (status = 503, body = ErrorBody, description = "`no_leader`, `commit_unknown`, `draining`, `storage_full`"),
        errors::JsonBody, errors::BadJson, errors::Invalid,
    ))]
pub(super) async fn create(
    State(edge): State<Edge>,
    Caller(client): Caller,
    params: Params,
    Extension(log): Extension<Arc<LogFields>>,
    body: JsonBody,
) -> Result<(StatusCode, Json<KeyBody>), ApiError> {
    params.only(&[])?;
    // The first key turns on authentication, which would lock the operator out.
    let Some(creator) = client.key else {
        let message =
            "Creating an API key needs a key. Create the first with `framelane keys create`.";
        return Err(ApiError::new(Code::Unauthorized, message));
    };
    let judged = body.judge(&edge, &client.workspace, |json| {
        validate(json.value()).map_err(ApiError::validation)
    });
    let request = judged.await?;
    // Spares the Raft log.
    if keys_of(&edge, &client.workspace).await?.len() >= MAX_WORKSPACE_KEYS {
        return Err(too_many_keys());
    }
    // A key that was revoked while the body arrived must not create its own replacement.
    client.standing().check(&edge, &edge.state())?;
    let new = draw_key(Some(client.workspace), request.name);
    log.set_new_key(new.kept.id);
    let stored = edge.create_key(new.kept, Creator::Key(creator)).await?;
    let body = KeyBody {
        key: Some(new.text),
        ..describe(&edge.state(), &stored)
    };
    Ok((StatusCode::CREATED, Json(body)))
}

/// Revoke one of the workspace's API keys.
#[utoipa::path(delete, path = "/v1/api-keys/{id}", tag = "workspace",
    operation_id = "revoke_workspace_key",
    params(("id" = String, Path, description = "Key ID")),
    responses(
        (status = 204, description = "The key is revoked"),
        (status = 409, body = ErrorBody, description = "`invalid_state`: the server has neither an admin key nor `auth.required = true`"),
        errors::BadQuery, errors::NotFound, errors::WriteFailed,
    ))]
pub(super) async fn revoke(
    State(edge): State<Edge>,
    Workspace(workspace): Workspace,
    Path(id): Path<String>,
    params: Params,
) -> Result<StatusCode, ApiError> {
    params.only(&[])?;
    let id: KeyId = id.parse().map_err(|_| ApiError::not_found("key"))?;
    let state = edge.state();
    if !state
        .keys
        .get(&id)
        .is_some_and(|key| belongs_to(key, &workspace))
    {
        return Err(ApiError::not_found("key"));
    }
    // A server without keys can be open to anyone, or unable to start. Counting the remaining keys would
    // race with other revocations, but no workspace can revoke an admin key.
    if edge.config().access.required != Some(true) && !state.keys.values().any(|key| key.is_admin) {
        let message = "Cannot revoke the key: that could leave the server without any key. \
            The operator must first create an admin key or set `auth.required = true`.";
        return Err(ApiError::new(Code::InvalidState, message));
    }
    edge.revoke_key(id).await?;
    Ok(StatusCode::NO_CONTENT)
}

pub(super) fn too_many_keys() -> ApiError {
    let message = format!(
        "The workspace has reached its limit of {MAX_WORKSPACE_KEYS} API keys; revoke one first."
    );
    ApiError::new(Code::InvalidState, message)
}

fn belongs_to(key: &ApiKey, workspace: &str) -> bool {
    !key.is_admin && key.workspace == workspace
}

async fn keys_of(edge: &Edge, workspace: &str) -> Result<Vec<KeyBody>, ApiError> {
    let owner = workspace.to_owned();
    let scan = move |edge: &Edge| {
        let state = edge.state();
        let keys = state.keys.values().filter(|key| belongs_to(key, &owner));
        keys.map(|key| describe(&state, key)).collect::<Vec<_>>()
    };
    edge.in_turn(workspace, scan).await
}

fn describe(state: &cluster::State, key: &ApiKey) -> KeyBody {
    let restrictions = state.key_restrictions(key.id);
    let (prefix, _) = key.hint.split_once('…').unwrap_or_default();
    KeyBody {
        id: key.id.to_string(),
        name: key.name.clone(),
        key_prefix: prefix.to_owned(),
        hint: key.hint.clone(),
        created_at: rfc3339(key.created_at),
        scope: restrictions.scope.into(),
        expires_at: restrictions.expires_at.map(rfc3339),
        last_used_at: state.key_last_used(key.id).map(rfc3339),
        revoked_at: None,
        key: None,
    }
}

fn validate(body: &Value) -> Result<NewKeyBody, Vec<Violation>> {
    let Value::Object(fields) = body else {
        let message = "The body must be an object.";
        return Err(vec![violation("", ViolationCode::Type, message)]);
    };
    if let Some(field) = fields.keys().find(|field| *field != "name") {
        let message = "Unknown field; expected `name`.";
        return Err(vec![violation(field, ViolationCode::UnknownField, message)]);
    }
    let is_valid = |name: &str| {
        (1..=MAX_NAME).contains(&name.chars().count()) && !name.chars().any(char::is_control)
    };
    let code = match &body["name"] {
        Value::String(name) if is_valid(name) => return Ok(NewKeyBody { name: name.clone() }),
        Value::String(_) => ViolationCode::Range,
        Value::Null => ViolationCode::Required,
        _ => ViolationCode::Type,
    };
    let message =
        format!("`name` must be 1 to {MAX_NAME} characters, none of them a control character.");
    Err(vec![violation("name", code, &message)])
}
