//! `/admin/v1/workspaces`: listing, quotas, suspension and erasure.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use axum::extract::{Path, State};
use axum::http::StatusCode;
use axum::{Extension, Json};
use cluster::command::{Command, Outcome, Rejection};
use cluster::model::{Day, WorkspaceStatus, is_workspace_name};
use cluster::state::CPU_MILLIS;
use serde::Serialize;
use utoipa::ToSchema;

use super::keys::violation;
use super::workspace_change::{ChangeBody, OverridesBody, validate};
use crate::access::{QUOTA_DAYS, artifacts_before, first_day, minutes, spoken_characters};
use crate::composition::ViolationCode;
use crate::context::Edge;
use crate::error::{ApiError, Code, ErrorBody};
use crate::extract::{JsonBody, OPERATORS};
use crate::openapi::errors;
use crate::params::Params;
use crate::request_log::LogFields;

pub(super) const INVALID_NAME: &str = "A workspace name must be 1 to 63 characters of a-z, 0-9, _ and -, the first a letter or digit.";

/// A workspace, with its usage and quota.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = AdminWorkspace)]
pub(crate) struct WorkspaceBody {
    /// Workspace name.
    name: String,
    /// `active`, `suspended`, `erasing` or `erased`.
    status: &'static str,
    /// Number of API keys, including expired ones.
    keys: u64,
    /// Whether it has a key, a webhook endpoint or secret, a record or usage. A mistyped name has none.
    has_data: bool,
    /// Usage of the last 30 days.
    usage: UsageBody,
    /// The quotas that apply.
    quota: QuotaBody,
    /// The quotas that were set through this API.
    overrides: OverridesBody,
}

/// A workspace's usage in the last 30 days, including today (UTC).
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = AdminWorkspaceUsage)]
struct UsageBody {
    /// Number of completed renders.
    renders: u64,
    /// CPU time of its tasks in milliseconds.
    cpu_ms: u64,
    /// Minutes of video rendered.
    render_minutes: f64,
    /// Characters that speech providers have spoken.
    provider_characters: u64,
    /// Current size of its stored files in bytes.
    bytes_stored: u64,
}

/// The quotas that apply to a workspace.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = AdminWorkspaceQuota)]
struct QuotaBody {
    /// Minutes of video per 30 days; null if unlimited.
    render_minutes: Option<u64>,
    /// Storage in bytes; null if unlimited.
    bytes: Option<u64>,
    /// Characters of speech providers per 30 days; null if unlimited.
    provider_characters: Option<u64>,
}

/// Every workspace.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = AdminWorkspaceList)]
pub(crate) struct ListBody {
    /// The workspaces, by name.
    data: Vec<WorkspaceBody>,
}

/// List the workspaces that have a key, a record, usage, a status or an override.
#[utoipa::path(get, path = "/admin/v1/workspaces", tag = "admin", operation_id = "list_workspaces",
    responses(
        (status = 200, body = ListBody, description = "Every workspace"),
        errors::BadQuery,
    ))]
pub(crate) async fn list(
    State(edge): State<Edge>,
    params: Params,
) -> Result<Json<ListBody>, ApiError> {
    params.only(&[])?;
    let select = |edge: &Edge| {
        let state = edge.state();
        let totals = Totals::of(edge, &state);
        let names = known_names(edge, &state).into_iter();
        let data = names
            .map(|name| describe(edge, &state, &totals, name))
            .collect();
        ListBody { data }
    };
    edge.in_turn(OPERATORS, select).await.map(Json)
}

/// Get a workspace.
#[utoipa::path(get, path = "/admin/v1/workspaces/{name}", tag = "admin", operation_id = "get_any_workspace",
    params(("name" = String, Path, description = "Workspace name")),
    responses(
        (status = 200, body = WorkspaceBody, description = "The workspace"),
        errors::BadQuery, errors::NotFound,
    ))]
pub(crate) async fn read(
    State(edge): State<Edge>,
    Path(name): Path<String>,
    params: Params,
) -> Result<Json<WorkspaceBody>, ApiError> {
    params.only(&[])?;
    let wanted = name.clone();
    let exists = move |edge: &Edge| known_names(edge, &edge.state()).contains(wanted.as_str());
    if !edge.in_turn(OPERATORS, exists).await? {
        return Err(ApiError::not_found("workspace"));
    }
    respond(&edge, name).await
}

/// Suspend or resume a workspace, or override its quotas.
///
/// The workspace need not exist yet. `active` also reopens the name of an erased workspace.
#[utoipa::path(patch, path = "/admin/v1/workspaces/{name}", tag = "admin", operation_id = "update_workspace",
    params(("name" = String, Path, description = "Workspace name")),
    request_body = ChangeBody,
    responses(
        (status = 200, body = WorkspaceBody, description = "The updated workspace"),
        (status = 409, body = ErrorBody, description = "`invalid_state`: the workspace is being erased"),
        errors::JsonBody, errors::BadJson, errors::Invalid, errors::WriteOrStoreFailed,
    ))]
pub(crate) async fn update(
    State(edge): State<Edge>,
    Path(name): Path<String>,
    Extension(log): Extension<Arc<LogFields>>,
    params: Params,
    body: JsonBody,
) -> Result<Json<WorkspaceBody>, ApiError> {
    params.only(&[])?;
    if !is_workspace_name(&name) {
        let invalid = violation("name", ViolationCode::Range, INVALID_NAME);
        return Err(ApiError::validation(vec![invalid]));
    }
    let judged = body.judge(&edge, OPERATORS, move |json| {
        let change = validate(json.value()).map_err(ApiError::validation)?;
        log.set_patch(json.value());
        Ok(change)
    });
    let change = judged.await?;
    let command = Command::UpdateWorkspace {
        workspace: name.clone(),
        change,
    };
    commit(&edge, "update the workspace", command).await?;
    respond(&edge, name).await
}

/// Erase a suspended workspace.
///
/// Revokes its keys, and deletes all of its data except its usage. The status is `erasing` until that has finished, and
/// then `erased`. The request can be repeated, but not undone.
#[utoipa::path(post, path = "/admin/v1/workspaces/{name}/erase", tag = "admin", operation_id = "erase_workspace",
    params(("name" = String, Path, description = "Workspace name")),
    responses(
        (status = 202, body = WorkspaceBody, description = "The workspace, erasing or erased"),
        (status = 409, body = ErrorBody, description = "`invalid_state`: the workspace is active"),
        errors::BadQuery, errors::NotFound, errors::WriteOrStoreFailed,
    ))]
pub(crate) async fn erase(
    State(edge): State<Edge>,
    Path(name): Path<String>,
    params: Params,
) -> Result<(StatusCode, Json<WorkspaceBody>), ApiError> {
    params.only(&[])?;
    if !is_workspace_name(&name) {
        return Err(ApiError::not_found("workspace"));
    }
    let command = Command::EraseWorkspace {
        workspace: name.clone(),
    };
    commit(&edge, "erase the workspace", command).await?;
    Ok((StatusCode::ACCEPTED, respond(&edge, name).await?))
}

/// The workspaces of the state, and those that have only a quota in the settings.
fn known_names<'a>(edge: &'a Edge, state: &'a cluster::State) -> BTreeSet<&'a str> {
    let mut names = state.workspace_names();
    names.extend(edge.config().quota.workspaces.keys().map(String::as_str));
    names
}

/// Commits `command`, and waits until this server has applied it.
async fn commit(edge: &Edge, operation: &str, command: Command) -> Result<(), ApiError> {
    let conflict =
        |reason: &str| ApiError::new(Code::InvalidState, format!("Cannot {operation}: {reason}"));
    match edge.propose(command).await {
        Ok(Outcome::Accepted) => edge.catch_up().await.map_err(|_| ApiError::not_applied()),
        Ok(Outcome::Rejected(Rejection::WorkspaceActive)) => {
            Err(conflict("it is active. Suspend it first."))
        }
        Ok(other) => Err(ApiError::unexpected(operation, other)),
        Err(error) if error.code() == Code::WorkspaceSuspended => Err(conflict(
            "it is being erased. Wait until its status is `erased`.",
        )),
        Err(error) => Err(error),
    }
}

async fn respond(edge: &Edge, name: String) -> Result<Json<WorkspaceBody>, ApiError> {
    let select = move |edge: &Edge| {
        let state = edge.state();
        let totals = Totals::of(edge, &state);
        describe(edge, &state, &totals, &name)
    };
    edge.in_turn(OPERATORS, select).await.map(Json)
}

/// The figures that are computed for all workspaces in one pass.
struct Totals<'a> {
    keys: BTreeMap<&'a str, u64>,
    bytes: BTreeMap<&'a str, u64>,
    with_data: BTreeSet<&'a str>,
}

impl<'a> Totals<'a> {
    fn of(edge: &Edge, state: &'a cluster::State) -> Self {
        let mut keys = BTreeMap::<&str, u64>::new();
        for key in state.keys.values().filter(|key| !key.is_admin) {
            *keys.entry(&key.workspace).or_default() += 1;
        }
        let bytes = state.stored_by_workspace(artifacts_before(edge));
        Self {
            keys,
            bytes,
            with_data: state.workspaces_with_data(),
        }
    }
}

fn describe(edge: &Edge, state: &cluster::State, totals: &Totals<'_>, name: &str) -> WorkspaceBody {
    let now = edge.now();
    let first = first_day(Day::of(now), QUOTA_DAYS);
    let used = state.usage_since(name, first);
    let counters = state.counters_since(name, first);
    let quota = edge.quota_of(name);
    let overrides = state.quota_overrides(name);
    WorkspaceBody {
        name: name.to_owned(),
        status: match state.workspace_status(name) {
            WorkspaceStatus::Active => "active",
            WorkspaceStatus::Suspended => "suspended",
            WorkspaceStatus::Erasing => "erasing",
            WorkspaceStatus::Erased => "erased",
        },
        keys: totals.keys.get(name).copied().unwrap_or(0),
        has_data: totals.with_data.contains(name),
        usage: UsageBody {
            renders: used.renders,
            cpu_ms: counters.get(&CPU_MILLIS).copied().unwrap_or(0),
            render_minutes: minutes(used.output_millis),
            provider_characters: spoken_characters(state, now, name),
            bytes_stored: totals.bytes.get(name).copied().unwrap_or(0),
        },
        quota: QuotaBody {
            render_minutes: quota.render_minutes,
            bytes: quota.bytes,
            provider_characters: quota.provider_characters,
        },
        overrides: OverridesBody {
            render_minutes: overrides.render_minutes,
            bytes: overrides.bytes,
            provider_characters: overrides.provider_characters,
        },
    }
}
