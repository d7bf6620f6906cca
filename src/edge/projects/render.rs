//! Renders and previews of a project.

use axum::extract::{Path, Request, State};
use axum::response::Response;
use cluster::model::Origin;
use utoipa::ToSchema;

use crate::body::RenderBody;
use crate::composition::{Json, ViolationCode};
use crate::context::Edge;
use crate::creation::{Creation, Prologue};
use crate::error::{ApiError, ErrorBody};
use crate::extract::Accepts;
use crate::openapi::FileBytes;
use crate::openapi::errors;
use crate::preview::{self as previews, JsonResult, Options};
use crate::renders::respond;
use crate::template::{Fields, Values};

/// Request to render a project.
#[derive(Debug, ToSchema)]
#[schema(as = ProjectRenderRequest)]
pub(crate) struct RenderRequest {
    /// Values of the template's variables, by name.
    #[schema(value_type = Option<Object>)]
    values: Option<Values>,
    /// One of the last 20 versions; default: the newest.
    version: Option<u32>,
}

/// Request to preview a project.
#[derive(Debug, ToSchema)]
#[schema(as = ProjectPreviewRequest)]
pub(crate) struct PreviewRequest {
    /// Values of the template's variables, by name. Examples stand in for missing ones.
    #[schema(value_type = Option<Object>)]
    values: Option<Values>,
    /// One of the last 20 versions; default: the newest.
    version: Option<u32>,
    /// Reduces each frame to this width in pixels, down to a tenth of the canvas.
    #[schema(minimum = 16)]
    width: Option<u32>,
}

/// Render a project.
///
/// The body is optional. Repeating an `Idempotency-Key` returns the first render, even after an edit.
#[utoipa::path(post, path = "/v1/projects/{id}/renders", tag = "projects", operation_id = "render_project",
    params(
        ("id" = String, Path, description = "Project ID"),
        ("Idempotency-Key" = Option<String>, Header, nullable = false, min_length = 1, max_length = 255,
            description = "1 to 255 printable ASCII characters; valid for 24 hours"),
    ),
    request_body = RenderRequest,
    responses(
        (status = 202, body = RenderBody, description = "A new render, queued"),
        (status = 200, body = RenderBody, description = "Idempotent replay: the existing render"),
        (status = 422, body = ErrorBody, description = "`validation_failed`: invalid project or values"),
        errors::JsonBody, errors::BadCreation, errors::OverQuota, errors::NotFound, errors::KeyReused,
        errors::VersionLost, errors::QueueFull, errors::WriteOrStoreFailed,
    ))]
pub(crate) async fn render(
    State(edge): State<Edge>,
    Path(id): Path<String>,
    request: Request,
) -> Result<Response, ApiError> {
    let creation = Creation::read(&edge, request, Accepts::OptionalJson).await?;
    let (workspace, base) = (creation.workspace.clone(), creation.base.clone());
    let read = |json: Json| {
        let mut fields = Fields::of(json.value(), "");
        let request = RenderRequest {
            values: fields.optional("values"),
            version: fields.optional("version"),
        };
        fields
            .finish()
            .map(|()| request)
            .map_err(ApiError::validation)
    };
    let memory = edge
        .reserve_project(&workspace, &id, creation.body.size())
        .await;
    let (request, row) = match creation.begin(&edge, read).await? {
        Prologue::New(request, row) => (request, row),
        Prologue::Made(job) => {
            return respond(&edge, &workspace, Ok(Prologue::Made(job)), None).await;
        }
    };
    let project = edge.project(&workspace, &id)?;
    let (document, version) = edge.document(&project, request.version).await?;
    let (shared, owner) = (edge.clone(), workspace.clone());
    let check = move || {
        let _memory = memory;
        let template = document.template().map_err(ApiError::validation)?;
        let checked = shared.check_render(
            &owner,
            &template,
            &[&request.values.unwrap_or_default()],
            base,
        )?;
        Ok(Prologue::New(checked, row))
    };
    let origin = Origin {
        project: Some((project.id, version)),
        batch: None,
    };
    respond(
        &edge,
        &workspace,
        edge.pool.run(&workspace, check).await?,
        Some(origin),
    )
    .await
}

/// Preview or validate a project.
///
/// Responds like `POST /v1/preview`. The body is optional.
#[utoipa::path(post, path = "/v1/projects/{id}/preview", tag = "projects", operation_id = "preview_project",
    params(("id" = String, Path, description = "Project ID")),
    request_body = PreviewRequest,
    responses(
        (status = 200, description = "An image, or JSON",
            content((FileBytes = "image/png"), (FileBytes = "image/jpeg"), (JsonResult = "application/json"))),
        (status = 202, body = RenderBody, description = "The render of a `window`, queued"),
        (status = 409, body = ErrorBody, description = "`invalid_state`: an upload or import is not ready"),
        (status = 422, body = ErrorBody, description = "`validation_failed`: invalid project, values or source"),
        (status = 429, body = ErrorBody, description = "`queue_full`: the preview or render queue is full"),
        (status = 503, body = ErrorBody, description = "`not_ready`: no render node is reachable; for a `window` also `no_leader`, `commit_unknown`, `draining`, `storage_full`"),
        errors::JsonBody, errors::BadJson, errors::OverQuota, errors::NotFound, errors::VersionLost,
    ))]
pub(crate) async fn preview(
    State(edge): State<Edge>,
    Path(id): Path<String>,
    request: Request,
) -> Result<Response, ApiError> {
    let headers = request.headers().clone();
    let Creation {
        workspace,
        base,
        body,
        ..
    } = Creation::read(&edge, request, Accepts::OptionalJson).await?;
    let read = |mut json: Json| {
        let mut options = Options::take(&mut json)?;
        let window = json.take("window").filter(|window| !window.is_null());
        let mut fields = Fields::of(json.value(), "");
        let request = PreviewRequest {
            values: fields.optional("values"),
            version: fields.optional("version"),
            width: fields.optional("width"),
        };
        if request.width.is_some_and(|width| width < 16) {
            fields.reject("width", ViolationCode::Range, "must be at least 16");
        }
        if window.is_some() && options.at.is_some() {
            fields.reject("window", ViolationCode::Conflict, "`window` excludes `at`.");
        }
        options.width = request.width.or(options.width);
        fields
            .finish()
            .map(|()| (request, options, window))
            .map_err(ApiError::validation)
    };
    let memory = edge.reserve_project(&workspace, &id, body.size()).await;
    let (request, options, window) = body.judge(&edge, &workspace, read).await?;
    let project = edge.project(&workspace, &id)?;
    let (mut document, version) = edge.document(&project, request.version).await?;
    if let Some((fields, window)) = document.render_request.as_object_mut().zip(window) {
        fields.insert("window".to_owned(), window);
    }
    let origin = Origin {
        project: Some((project.id, version)),
        batch: None,
    };
    let (shared, owner) = (edge.clone(), workspace.clone());
    let judge = move || {
        let _memory = memory;
        previews::judge(
            &shared,
            &owner,
            || document.template(),
            &[&request.values.unwrap_or_default()],
            options,
            base,
        )
    };
    let judged = edge.pool.run(&workspace, judge).await??;
    previews::respond(&edge, workspace, &headers, judged, Some(origin)).await
}
