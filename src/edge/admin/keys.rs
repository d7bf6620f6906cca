//! `/admin/v1/keys`: API keys made, listed and revoked. A key is shown once, in the
//! answer that creates it.

use std::str::FromStr;
use std::sync::Arc;

use axum::Extension;
use axum::Json as JsonResponse;
use axum::extract::{Path, State};
use axum::http::StatusCode;
use cluster::model::{ApiKey, KeyId, KeyRestrictions, KeyScope, LogTime};
use serde::{Deserialize, Serialize};
use serde_json::Value;
use utoipa::ToSchema;

use crate::access::{Creator, ScopeName, Standing, draw_key};
use crate::composition::{Json, Violation, ViolationCode};
use crate::context::Edge;
use crate::error::{ApiError, ErrorBody};
use crate::extract::{JsonBody, OPERATORS};
use crate::openapi::errors;
use crate::params::Params;
use crate::request_log::LogFields;
use crate::timestamp::{parse_rfc3339, rfc3339};
use cluster::model::is_workspace_name;

const DEFAULT_WORKSPACE: &str = "default";

/// Longest name of a key, in characters.
const MAX_NAME: usize = 100;

/// An API key.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = Key)]
pub(crate) struct KeyBody {
    /// ID: `key_` and a ULID; not the key itself.
    id: String,
    /// The key's workspace; null for an admin key.
    workspace: Option<String>,
    /// Display name.
    name: String,
    /// Whether this is an admin key, valid for /admin only.
    admin: bool,
    /// First and last characters of the key.
    #[schema(example = "fl_…x7Qa")]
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
    /// The secret key. Returned only on creation.
    #[serde(skip_serializing_if = "Option::is_none")]
    key: Option<String>,
}

/// Every API key.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = KeyList)]
pub(crate) struct KeyListBody {
    /// The keys, oldest first.
    data: Vec<KeyBody>,
}

/// Request to create an API key.
#[derive(Debug, Deserialize, ToSchema)]
#[schema(as = NewKey)]
#[serde(deny_unknown_fields)]
pub(crate) struct NewKeyBody {
    /// The key's workspace; `default` if omitted. Not allowed for an admin key.
    #[serde(default)]
    #[schema(pattern = "^[a-z0-9][a-z0-9_-]{0,62}$")]
    workspace: Option<String>,
    /// Display name; empty if omitted.
    #[serde(default)]
    #[schema(max_length = 100)]
    name: Option<String>,
    /// Create an admin key instead of a workspace key.
    #[serde(default)]
    admin: Option<bool>,
    /// What the key may do; `full` if omitted. An admin key cannot have `write`.
    #[serde(default)]
    scope: Option<ScopeName>,
    /// Expiry time, in the future. If omitted, the key does not expire. An admin key expires no later than its creator.
    #[serde(default)]
    #[schema(value_type = Option<String>, format = DateTime)]
    expires_at: Option<LogTime>,
}

/// A revoked API key.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = RevokedKey)]
pub(crate) struct RevokedBody {
    /// Key ID.
    id: String,
    /// Always true.
    revoked: bool,
    /// The number of unexpired admin keys with the scope `full` that remain. Only those can create keys over HTTP.
    admin_keys_left: usize,
}

/// List API keys, without their secrets.
#[utoipa::path(get, path = "/admin/v1/keys", tag = "admin",
    operation_id = "list_keys",
    responses(
        (status = 200, body = KeyListBody, description = "Every key"),
        errors::BadQuery,
    ))]
pub(crate) async fn keys(
    State(edge): State<Edge>,
    params: Params,
) -> Result<JsonResponse<KeyListBody>, ApiError> {
    params.only(&[])?;
    let state = edge.state();
    let data = state
        .keys
        .values()
        .map(|key| {
            describe(
                key,
                state.key_restrictions(key.id),
                state.key_last_used(key.id),
            )
        })
        .collect();
    Ok(JsonResponse(KeyListBody { data }))
}

/// Create an API key.
///
/// Only this response contains the secret. Creating the first key turns on authentication.
#[utoipa::path(post, path = "/admin/v1/keys", tag = "admin",
    operation_id = "create_key",
    request_body = NewKeyBody,
    responses(
        (status = 201, body = KeyBody, description = "The key, shown this once"),
        (status = 409, body = ErrorBody, description = "`invalid_state`: the workspace is erasing or erased"),
        errors::JsonBody, errors::BadJson, errors::Invalid, errors::WriteOrReadFailed,
    ))]
pub(crate) async fn create_key(
    State(edge): State<Edge>,
    Extension(standing): Extension<Standing>,
    Extension(log): Extension<Arc<LogFields>>,
    params: Params,
    body: JsonBody,
) -> Result<(StatusCode, JsonResponse<KeyBody>), ApiError> {
    params.only(&[])?;
    let now = edge.key_time();
    let judged = body.judge(&edge, OPERATORS, move |json| {
        wanted(&json, now).map_err(ApiError::validation)
    });
    let wanted = judged.await?;
    let is_admin = wanted.admin.unwrap_or(false);
    let workspace = wanted.workspace;
    let workspace = (!is_admin).then(|| workspace.unwrap_or_else(|| DEFAULT_WORKSPACE.to_owned()));
    let drawn = draw_key(workspace, wanted.name.unwrap_or_default());
    // One state for both: a key that was revoked while the body arrived would have no expiry.
    let state = edge.state();
    standing.check(&edge, &state)?;
    let latest = match standing {
        Standing::Key(creator) if is_admin => state.key_restrictions(creator).expires_at,
        _ => None,
    };
    let restrictions = KeyRestrictions {
        scope: wanted.scope.map_or(KeyScope::Full, KeyScope::from),
        expires_at: wanted.expires_at.into_iter().chain(latest).min(),
    };
    log.set_new_key(drawn.kept.id);
    let kept = edge
        .create_key(drawn.kept, Creator::Operator(restrictions))
        .await?;
    let body = KeyBody {
        key: Some(drawn.text),
        ..describe(&kept, restrictions, None)
    };
    Ok((StatusCode::CREATED, JsonResponse(body)))
}

/// Revoke an API key.
///
/// Every edge rejects the key within one second.
#[utoipa::path(delete, path = "/admin/v1/keys/{id}", tag = "admin",
    operation_id = "revoke_key",
    params(("id" = String, Path, description = "Key ID")),
    responses(
        (status = 200, body = RevokedBody, description = "The key is revoked"),
        errors::BadQuery, errors::NotFound, errors::WriteFailed,
    ))]
pub(crate) async fn revoke_key(
    State(edge): State<Edge>,
    Path(id): Path<String>,
    params: Params,
) -> Result<JsonResponse<RevokedBody>, ApiError> {
    params.only(&[])?;
    let id = KeyId::from_str(&id).map_err(|_| ApiError::not_found("key"))?;
    edge.revoke_key(id).await?;
    let state = edge.state();
    let can_create_keys = |key: &&KeyId| {
        state.keys[*key].is_admin
            && state.key_restrictions(**key).scope == KeyScope::Full
            && Standing::Key(**key).check(&edge, &state).is_ok()
    };
    Ok(JsonResponse(RevokedBody {
        id: id.to_string(),
        revoked: true,
        admin_keys_left: state.keys.keys().filter(can_create_keys).count(),
    }))
}

fn describe(key: &ApiKey, restrictions: KeyRestrictions, last_used: Option<LogTime>) -> KeyBody {
    KeyBody {
        id: key.id.to_string(),
        workspace: (!key.is_admin).then(|| key.workspace.clone()),
        name: key.name.clone(),
        admin: key.is_admin,
        hint: key.hint.clone(),
        created_at: rfc3339(key.created_at),
        scope: restrictions.scope.into(),
        expires_at: restrictions.expires_at.map(rfc3339),
        last_used_at: last_used.map(rfc3339),
        key: None,
    }
}

/// A key as the API shows it, without the secret.
pub fn key_description(
    key: &ApiKey,
    restrictions: KeyRestrictions,
    last_used: Option<LogTime>,
) -> Value {
    // A body of strings and flags serialises.
    serde_json::to_value(describe(key, restrictions, last_used)).unwrap_or_default()
}

/// What the body asks for, or everything that is wrong with it.
fn wanted(json: &Json, now: LogTime) -> Result<NewKeyBody, Vec<Violation>> {
    let Value::Object(fields) = json.value() else {
        let message = "The body must be an object.";
        return Err(vec![violation("", ViolationCode::Type, message)]);
    };
    let mut violations = Vec::new();
    let mut wanted = NewKeyBody {
        workspace: None,
        name: None,
        admin: None,
        scope: None,
        expires_at: None,
    };
    for (field, value) in fields {
        let problem = match (field.as_str(), value) {
            ("workspace" | "name" | "admin" | "scope" | "expires_at", Value::Null) => None,
            ("workspace", Value::String(name)) if is_workspace_name(name) => {
                wanted.workspace = Some(name.clone());
                None
            }
            ("workspace", Value::String(_)) => Some((
                ViolationCode::Range,
                "`workspace` must be 1 to 63 characters of a-z, 0-9, _ and -, the first a letter or digit.",
            )),
            ("name", Value::String(name)) if is_key_name(name) => {
                wanted.name = Some(name.clone());
                None
            }
            ("name", Value::String(_)) => Some((
                ViolationCode::Range,
                "`name` must be at most 100 characters, none of them a control character.",
            )),
            ("admin", Value::Bool(admin)) => {
                wanted.admin = Some(*admin);
                None
            }
            ("scope", Value::String(_)) => {
                wanted.scope = ScopeName::deserialize(value).ok();
                let message = "`scope` must be `full`, `write` or `read`.";
                wanted
                    .scope
                    .is_none()
                    .then_some((ViolationCode::Enum, message))
            }
            ("expires_at", Value::String(text)) => {
                wanted.expires_at = parse_rfc3339(text).filter(|expiry| *expiry > now);
                let message =
                    "`expires_at` must be a future RFC 3339 time, like `2040-01-31T12:00:00Z`.";
                wanted
                    .expires_at
                    .is_none()
                    .then_some((ViolationCode::Range, message))
            }
            ("workspace" | "name" | "scope" | "expires_at", _) => {
                Some((ViolationCode::Type, "Expected a string."))
            }
            ("admin", _) => Some((ViolationCode::Type, "`admin` must be true or false.")),
            _ => Some((
                ViolationCode::UnknownField,
                "Unknown field; expected `workspace`, `name`, `admin`, `scope` or `expires_at`.",
            )),
        };
        violations.extend(problem.map(|(code, message)| violation(field, code, message)));
    }
    if wanted.admin == Some(true) && wanted.workspace.is_some() {
        let message = "`workspace` is not allowed for an admin key.";
        violations.push(violation("workspace", ViolationCode::Conflict, message));
    }
    if wanted.admin == Some(true) && wanted.scope == Some(ScopeName::Write) {
        let message = "`scope` must be `full` or `read` for an admin key.";
        violations.push(violation("scope", ViolationCode::Conflict, message));
    }
    if violations.is_empty() {
        Ok(wanted)
    } else {
        Err(violations)
    }
}

fn is_key_name(name: &str) -> bool {
    name.chars().count() <= MAX_NAME && !name.chars().any(char::is_control)
}

/// A violation in a request about a key or a workspace.
pub(crate) fn violation(path: &str, code: ViolationCode, message: &str) -> Violation {
    Violation {
        path: path.to_owned(),
        code,
        message: message.to_owned(),
        suggestion: None,
    }
}
