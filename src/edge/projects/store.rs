//! Creates, edits, renames and deletes projects.

use std::collections::BTreeSet;
use std::sync::Arc;

use axum::Json;
use axum::extract::{Path, Request, State};
use axum::http::StatusCode;
use axum::response::Response;
use cluster::command::{Command, Outcome, Rejection};
use cluster::model::{IdempotencyRow, Project, ProjectId, ProjectVersion};
use serde::Serialize;
use serde_json::Value;
use utoipa::ToSchema;

use super::read::{ProjectBody, describe_whole, findings};
use super::{encode, named_assets};
use crate::access::within_bytes;
use crate::composition::{self, ViolationCode};
use crate::context::Edge;
use crate::creation::{Creation, Prologue, conflict, created, replayed};
use crate::error::{ApiError, Code, ErrorBody};
use crate::extract::{Accepts, JsonBody, Workspace};
use crate::memory::parsed_size;
use crate::openapi::errors;
use crate::params::Params;
use crate::passwords::Passwords;
use crate::preview::{JudgedBody, violation};
use crate::store::keys;
use crate::template::{Document, Fields, MAX_OPS, Values};

/// How often an edit without `if_version` is applied again after losing a race.
const RETRIES: usize = 50;

/// Request to create a project.
#[derive(Debug, ToSchema)]
#[schema(as = ProjectRequest)]
pub(crate) struct NewBody {
    /// Display name.
    #[schema(min_length = 1, max_length = 255)]
    name: Option<String>,
    /// A composition or template. It is stored even if it is invalid.
    #[schema(value_type = Option<Object>)]
    render_request: Option<Values>,
    /// ID of a project to copy instead.
    source_project_id: Option<String>,
}

/// Request to edit a project.
#[derive(Debug, Default, ToSchema)]
#[schema(as = EditRequest)]
pub(crate) struct EditBody {
    /// Up to 100 edits, applied in order, all or none. Each has an `op` and its fields: `set_fields` (`id`, `fields`),
    /// `set_request_fields` (`fields`), `add_element` (`element`, `scene_id`), `remove_element` (`id`), `trim_element`
    /// (`id`, `in_point`, `out_point`), `shift_element` (`id`, `by`), `swap_source` (`id`, `source_url`),
    /// `replace_request` (`render_request`) or `set_direction` (`style`, `notes`, `accepted_version`).
    #[schema(value_type = Vec<Object>, min_items = 1, max_items = 100)]
    ops: Vec<Value>,
    /// Fails with 409 unless this is the newest version.
    if_version: Option<u32>,
    /// Returns the result without storing it.
    dry_run: Option<bool>,
}

/// Request to rename a project.
#[derive(Debug, ToSchema)]
#[schema(as = RenameRequest)]
pub(crate) struct RenameBody {
    /// The new display name.
    #[schema(min_length = 1, max_length = 255)]
    name: String,
}

/// The result of an edit.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = EditResult)]
pub(crate) struct ResultBody {
    /// The new version; after a dry run, the current one.
    version: u32,
    /// Whether no violation is an error.
    ok: bool,
    /// IDs of the elements that were added, removed or changed.
    changed_ids: Vec<String>,
    /// Structural changes.
    diff: DiffBody,
    /// Errors and warnings. Errors block previews and renders.
    violations: Vec<JudgedBody>,
}

/// Structural changes of an edit.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = EditDiff)]
struct DiffBody {
    /// IDs of new elements.
    added_ids: Vec<String>,
    /// IDs of removed elements.
    removed_ids: Vec<String>,
    /// Whether any transition differs.
    transitions_changed: bool,
}

/// A version that is about to be stored.
struct Version<'a> {
    project: ProjectId,
    workspace: &'a str,
    name: Option<String>,
    version: u32,
}

fn check_name(fields: &mut Fields<'_>, name: Option<&str>) {
    if name.is_some_and(|name| !(1..=255).contains(&name.chars().count())) {
        fields.reject(
            "name",
            ViolationCode::Range,
            "must have 1 to 255 characters",
        );
    }
}

/// Stores a document and proposes it.
async fn put(
    edge: &Edge,
    at: Version<'_>,
    document: Document,
    idempotency: Option<IdempotencyRow>,
) -> Result<Outcome, ApiError> {
    let Version {
        project,
        workspace,
        name,
        version,
    } = at;
    let owner = workspace.to_owned();
    let prepare = move |edge: &Edge| {
        within_bytes(edge, &owner, None)?;
        let (bytes, mut assets) = (encode(&document)?, BTreeSet::new());
        let limit = edge.config().limits.body_bytes;
        if bytes.len() > limit {
            return Err(violation(
                "render_request",
                ViolationCode::LimitExceeded,
                format!("the project exceeds the limit of {limit} bytes"),
            ));
        }
        named_assets(&document.render_request, &mut assets);
        Ok((bytes, Vec::from_iter(assets)))
    };
    let (bytes, assets) = edge.in_turn(workspace, prepare).await??;
    let key = keys::project_version(project, version, edge.fresh_ulid().0);
    let document = edge.parts.store.put(key.clone(), bytes).await?;
    let limit = edge.config().limits.projects_per_workspace;
    let new = ProjectVersion {
        project,
        workspace: workspace.to_owned(),
        name,
        version,
        document,
        assets,
        idempotency,
        limit,
    };
    edge.propose_with(Command::PutProject(new), &[key]).await
}

/// Deletes the versions of `before` that its project no longer retains. They have left the quota, and the orphan sweep
/// would leave them for `retention.orphans`.
async fn delete_expired(edge: &Edge, before: &Project) {
    let Some(project) = edge.state().library.projects.get(&before.id).cloned() else {
        return;
    };
    for (version, object) in &before.documents {
        if !project.documents.contains_key(version)
            && let Err(error) = edge.parts.store.delete(&object.key).await
        {
            tracing::warn!(key = %object.key, %error, "failed to delete an expired project version");
        }
    }
}

/// Create a project.
///
/// Projects never expire, and neither do the uploads that their last 20 versions use.
#[utoipa::path(post, path = "/v1/projects", tag = "projects", operation_id = "create_project",
    params(("Idempotency-Key" = Option<String>, Header, nullable = false, min_length = 1, max_length = 255,
        description = "1 to 255 printable ASCII characters; valid for 24 hours")),
    request_body = NewBody,
    responses(
        (status = 201, body = ProjectBody, description = "The project at version 1, with its violations"),
        (status = 200, body = ProjectBody, description = "Idempotent replay: the existing project"),
        (status = 404, body = ErrorBody, description = "`not_found`: unknown `source_project_id`"),
        (status = 409, body = ErrorBody, description = "`idempotency_conflict`; `invalid_state`: too many projects"),
        errors::JsonBody, errors::BadCreation, errors::OverQuota, errors::VersionLost, errors::Invalid,
        errors::WriteOrStoreFailed,
    ))]
pub(crate) async fn create(
    State(edge): State<Edge>,
    request: Request,
) -> Result<Response, ApiError> {
    let creation = Creation::read(&edge, request, Accepts::OptionalJson).await?;
    let workspace = creation.workspace.clone();
    let check = |json: composition::Json| {
        let mut fields = Fields::of(json.value(), "");
        let new = NewBody {
            name: fields.optional("name"),
            render_request: fields.optional("render_request"),
            source_project_id: fields.optional("source_project_id"),
        };
        fields.raw("author");
        check_name(&mut fields, new.name.as_deref());
        if new.render_request.is_some() && new.source_project_id.is_some() {
            fields.reject(
                "source_project_id",
                ViolationCode::Conflict,
                "excludes render_request",
            );
        }
        fields.finish().map(|()| new).map_err(ApiError::validation)
    };
    let bytes = parsed_size(creation.body.size());
    let mut memory = edge.memory.projects.take(&workspace, bytes).await;
    let project = ProjectId(edge.fresh_ulid().0);
    let outcome = match creation.begin(&edge, check).await? {
        Prologue::Made(ulid) => Outcome::Exists(ulid),
        Prologue::New(new, row) => {
            let document = match new.source_project_id {
                Some(id) => {
                    drop(memory);
                    memory = edge.reserve_project(&workspace, &id, 0).await;
                    edge.document(&*edge.project(&workspace, &id)?, None)
                        .await?
                        .0
                }
                None => Document {
                    render_request: new.render_request.unwrap_or_default().into(),
                    is_hosted: edge.config().is_hosted(),
                    direction: None,
                },
            };
            put(
                &edge,
                Version {
                    project,
                    workspace: &workspace,
                    name: new.name,
                    version: 1,
                },
                document,
                row,
            )
            .await?
        }
    };
    let id = match outcome {
        Outcome::Accepted => project,
        Outcome::Exists(ulid) => ProjectId(ulid),
        Outcome::Rejected(Rejection::IdempotencyConflict) => return Err(conflict()),
        Outcome::Rejected(Rejection::WorkspaceFull) => {
            let limit = edge.config().limits.projects_per_workspace;
            return Err(ApiError::new(
                Code::InvalidState,
                format!(
                    "The workspace has reached its limit of {limit} projects; delete one first."
                ),
            ));
        }
        other => return Err(ApiError::unexpected("create a project", other)),
    };
    let stored = edge
        .once(|state| state.library.projects.get(&id).cloned())
        .await?;
    // A replay shows the newest version, which may be larger.
    drop(memory);
    let _memory = edge.reserve_project(&workspace, &id.to_string(), 0).await;
    let body = describe_whole(&edge, stored, None, true, Passwords::Whole).await?;
    Ok(if id == project {
        created(StatusCode::CREATED, body)
    } else {
        replayed(body)
    })
}

/// Edit a project.
///
/// Stores a new version, even if it has violations. Without `if_version`, the ops apply to the newest version.
#[utoipa::path(post, path = "/v1/projects/{id}/ops", tag = "projects", operation_id = "edit_project",
    params(("id" = String, Path, description = "Project ID")),
    request_body = EditBody,
    responses(
        (status = 200, body = ResultBody, description = "The result"),
        (status = 409, body = ErrorBody, description = "`invalid_state`: `if_version` is not the newest version"),
        (status = 422, body = ErrorBody, description = "`validation_failed`: an op cannot be applied"),
        errors::JsonBody, errors::BadJson, errors::OverQuota, errors::NotFound, errors::VersionLost,
        errors::WriteOrStoreFailed,
    ))]
pub(crate) async fn edit(
    State(edge): State<Edge>,
    Workspace(workspace): Workspace,
    Path(id): Path<String>,
    params: Params,
    body: JsonBody,
) -> Result<Json<ResultBody>, ApiError> {
    params.only(&[])?;
    edge.project(&workspace, &id)?;
    let check = |json: composition::Json| {
        let mut fields = Fields::of(json.value(), "");
        let edit = EditBody {
            ops: fields.optional("ops").unwrap_or_default(),
            if_version: fields.optional("if_version"),
            dry_run: fields.optional("dry_run"),
        };
        let _ = (fields.raw("author"), fields.raw("run_id"));
        if !(1..=MAX_OPS).contains(&edit.ops.len()) {
            fields.reject(
                "ops",
                ViolationCode::Range,
                format!("must be an array of 1 to {MAX_OPS} ops"),
            );
        }
        fields.finish().map(|()| edit).map_err(ApiError::validation)
    };
    let _memory = edge.reserve_project(&workspace, &id, body.size()).await;
    let edit = body.judge(&edge, &workspace, check).await?;
    revise(&edge, &workspace, &id, edit, None).await.map(Json)
}

/// Rename a project.
///
/// Stores a new version with the same composition.
#[utoipa::path(patch, path = "/v1/projects/{id}", tag = "projects", operation_id = "rename_project",
    params(("id" = String, Path, description = "Project ID")),
    request_body = RenameBody,
    responses(
        (status = 200, body = ProjectBody, description = "The project"),
        (status = 409, body = ErrorBody, description = "`invalid_state`: too many concurrent edits"),
        errors::JsonBody, errors::BadJson, errors::OverQuota, errors::NotFound, errors::VersionLost, errors::Invalid,
        errors::WriteOrStoreFailed,
    ))]
pub(crate) async fn rename(
    State(edge): State<Edge>,
    Workspace(workspace): Workspace,
    Path(id): Path<String>,
    params: Params,
    body: JsonBody,
) -> Result<Json<ProjectBody>, ApiError> {
    params.only(&[])?;
    edge.project(&workspace, &id)?;
    let check = |json: composition::Json| {
        let mut fields = Fields::of(json.value(), "");
        let name = fields.required("name");
        check_name(&mut fields, json.value()["name"].as_str());
        fields
            .finish()
            .map(|()| RenameBody { name })
            .map_err(ApiError::validation)
    };
    let _memory = edge.reserve_project(&workspace, &id, body.size()).await;
    let RenameBody { name } = body.judge(&edge, &workspace, check).await?;
    revise(&edge, &workspace, &id, EditBody::default(), Some(name)).await?;
    let project = edge.project(&workspace, &id)?;
    describe_whole(&edge, project, None, false, Passwords::Whole)
        .await
        .map(Json)
}

/// Stores the version that `edit` makes of the newest one. The caller has reserved its memory.
async fn revise(
    edge: &Edge,
    workspace: &str,
    id: &str,
    edit: EditBody,
    new_name: Option<String>,
) -> Result<ResultBody, ApiError> {
    edge.refuse_if_draining()?;
    let edit = Arc::new(edit);
    for _ in 0..RETRIES {
        let project = edge.project(workspace, id)?;
        let (document, version) = match edge.document(&project, None).await {
            // Concurrent edits have expired this version.
            Err(error) if error.code() == Code::NotFound => continue,
            newest => newest?,
        };
        if let Some(expected) = edit.if_version.filter(|expected| *expected != version) {
            let message = format!(
                "The project is at version {version}, not {expected}. Get it again, and repeat the edit."
            );
            return Err(ApiError::new(Code::InvalidState, message));
        }
        let (shared, owner, request) = (edge.clone(), workspace.to_owned(), Arc::clone(&edit));
        let apply = move || {
            let (next, changes) = document.edited(&request.ops)?;
            Ok((findings(&shared, &owner, &next), next, changes))
        };
        let ((ok, violations), next, changes) = edge
            .pool
            .run(workspace, apply)
            .await?
            .map_err(ApiError::validation)?;
        let diff = DiffBody {
            added_ids: changes.added_ids,
            removed_ids: changes.removed_ids,
            transitions_changed: changes.transitions_changed,
        };
        let result = ResultBody {
            version,
            ok,
            changed_ids: changes.changed_ids,
            diff,
            violations,
        };
        if edit.dry_run == Some(true) {
            return Ok(result);
        }
        let at = Version {
            project: project.id,
            workspace,
            name: new_name.clone().or_else(|| project.name.clone()),
            version: version + 1,
        };
        let outcome = put(edge, at, next, None).await?;
        edge.once(|state| {
            state
                .library
                .projects
                .get(&project.id)
                .is_none_or(|now| now.version > version)
                .then_some(())
        })
        .await?;
        if outcome == Outcome::Accepted {
            delete_expired(edge, &project).await;
            return Ok(ResultBody {
                version: version + 1,
                ..result
            });
        }
    }
    Err(ApiError::new(
        Code::InvalidState,
        "The project is being edited concurrently. Retry the request.",
    ))
}

/// Delete a project with all its versions.
///
/// Its renders and batches remain.
#[utoipa::path(delete, path = "/v1/projects/{id}", tag = "projects", operation_id = "delete_project",
    params(("id" = String, Path, description = "Project ID")),
    responses(
        (status = 204, description = "Deleted"),
        errors::BadQuery, errors::NotFound, errors::WriteFailed,
    ))]
pub(crate) async fn delete(
    State(edge): State<Edge>,
    Workspace(workspace): Workspace,
    Path(id): Path<String>,
    params: Params,
) -> Result<StatusCode, ApiError> {
    params.only(&[])?;
    let project = edge.project(&workspace, &id)?.id;
    if edge
        .propose(Command::DeleteProject { project, workspace })
        .await?
        != Outcome::Accepted
    {
        return Err(ApiError::not_found("project"));
    }
    // The orphan sweep removes what this misses.
    if let Err(error) = edge
        .parts
        .store
        .delete_prefix(&keys::project_prefix(project))
        .await
    {
        tracing::warn!(%project, %error, "failed to delete a project's versions");
    }
    edge.once(|state| {
        (!state.library.projects.contains_key(&project)).then_some(StatusCode::NO_CONTENT)
    })
    .await
}
