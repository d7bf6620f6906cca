//! `GET /v1/projects` and `GET /v1/projects/{id}`.

use std::sync::Arc;

use axum::Json;
use axum::extract::{Path, State};
use axum::response::Response;
use cluster::model::{Project, ProjectId};
use serde::Serialize;
use serde_json::value::{RawValue, to_raw_value};
use serde_json::{Value, json};
use utoipa::ToSchema;

use crate::context::Edge;
use crate::error::ApiError;
use crate::extract::Caller;
use crate::openapi::errors;
use crate::pages::Listing;
use crate::params::Params;
use crate::passwords::Passwords;
use crate::pool::detached;
use crate::preview::JudgedBody;
use crate::template::{Document, Missing, Values};
use crate::timestamp::rfc3339;

/// A stored composition or template.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = Project)]
pub(crate) struct ProjectBody {
    /// ID: `proj_` and a ULID.
    id: String,
    /// Always `project`.
    object: &'static str,
    /// Display name.
    name: Option<String>,
    /// Version number, from 1.
    version: u32,
    /// Workspace name.
    workspace_id: String,
    /// Creation time.
    #[schema(format = DateTime)]
    created_at: String,
    /// Time of the newest version.
    #[schema(format = DateTime)]
    updated_at: String,
    /// Overview of the composition.
    summary: SummaryBody,
    /// The template's declarations; null for a plain composition.
    #[schema(value_type = Option<Object>)]
    variables: Option<Values>,
    /// What `set_direction` recorded.
    #[schema(value_type = Option<Object>)]
    direction: Option<Values>,
    /// Whether no violation is an error. Absent in lists, unless the project cannot be read.
    #[serde(skip_serializing_if = "Option::is_none")]
    ok: Option<bool>,
    /// Errors and warnings, with the variables' examples. Absent in lists, unless the project cannot be read.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<Vec<JudgedBody>>)]
    violations: Option<Vec<Value>>,
    /// The composition or template. Only on creation and with `view=full`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<Object>)]
    render_request: Option<Value>,
}

/// Overview of a project. Fields that are unset, relative or placeholders are null.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = ProjectSummary)]
struct SummaryBody {
    /// Canvas width in pixels.
    width: Option<u64>,
    /// Canvas height in pixels.
    height: Option<u64>,
    /// Duration in seconds.
    duration: Option<f64>,
    /// Frames per second.
    frame_rate: Option<f64>,
    /// Output format.
    output_format: Option<String>,
    /// Number of elements, those in scenes and boxes included.
    element_count: usize,
    /// Number of transitions, those in scenes included.
    transition_count: usize,
    /// The elements, each scene or box before those in it.
    elements: Vec<ElementBody>,
}

/// Overview of an element.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = ElementSummary)]
struct ElementBody {
    /// Element ID.
    id: Option<String>,
    /// Element type.
    r#type: Option<String>,
    /// Start time in seconds.
    time: Option<f64>,
    /// Duration in seconds.
    duration: Option<f64>,
    /// Its `name`, or the start of its `text`.
    label: Option<String>,
    /// Its `source_url`.
    source: Option<String>,
}

/// A page of projects, newest first.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = ProjectList)]
struct ListBody {
    /// The projects.
    data: Vec<ProjectBody>,
    /// Pass as `cursor` to get the next page.
    next_cursor: Option<String>,
    /// Whether there is a next page.
    has_more: bool,
}

/// The start of an element's text or spans.
fn text_label(element: &Value) -> Option<String> {
    let spans = element["spans"].as_array().into_iter().flatten();
    let mut texts = spans
        .chain([element])
        .filter_map(|part| part["text"].as_str())
        .peekable();
    texts.peek()?;
    Some(texts.flat_map(str::chars).take(80).collect())
}

fn describe(project: &Project, document: &Document, version: u32) -> ProjectBody {
    let (request, elements) = (&document.render_request, document.elements());
    let text = |value: &Value| value.as_str().map(str::to_owned);
    let element = |element: &&Value| ElementBody {
        id: text(&element["id"]),
        r#type: text(&element["type"]),
        time: element["time"].as_f64(),
        duration: element["duration"].as_f64(),
        label: text(&element["name"]).or_else(|| text_label(element)),
        source: text(&element["source_url"]),
    };
    let summary = SummaryBody {
        width: request["width"].as_u64(),
        height: request["height"].as_u64(),
        duration: request["duration"].as_f64(),
        frame_rate: request["frame_rate"].as_f64(),
        output_format: text(&request["output_format"]),
        element_count: elements.len(),
        transition_count: elements
            .iter()
            .chain([&request])
            .filter_map(|one| one["transitions"].as_array())
            .map(Vec::len)
            .sum(),
        elements: elements.iter().map(element).collect(),
    };
    ProjectBody {
        id: project.id.to_string(),
        object: "project",
        name: project.name.clone(),
        version,
        workspace_id: project.workspace.clone(),
        created_at: rfc3339(project.created_at),
        updated_at: rfc3339(project.updated_at),
        summary,
        variables: request["variables"].as_object().cloned(),
        direction: document.direction.clone(),
        ok: None,
        violations: None,
        render_request: None,
    }
}

fn describe_unreadable(project: &Project) -> ProjectBody {
    let empty = Document {
        render_request: Values::new().into(),
        is_hosted: false,
        direction: None,
    };
    ProjectBody {
        ok: Some(false),
        violations: Some(vec![json!(JudgedBody::error(super::unreadable(
            "render_request"
        )))]),
        ..describe(project, &empty, project.version)
    }
}

/// Whether a document has no errors, and its errors and warnings.
pub(super) fn findings(
    edge: &Edge,
    workspace: &str,
    document: &Document,
) -> (bool, Vec<JudgedBody>) {
    let judged = edge.within_steps(|| {
        let template = document.template()?;
        let expanded = edge.expand(&template, &[], Missing::Sample)?;
        match edge
            .validate(workspace, &expanded.json)
            .and_then(|validated| edge.if_isolated(validated))
            .map_err(|violations| expanded.blame(violations))
        {
            Ok(validated) => Ok(expanded
                .all_warnings(&validated.composition, validated.warnings)
                .into_iter()
                .map(JudgedBody::from)
                .collect()),
            // Other values may be valid.
            Err(violations)
                if violations
                    .iter()
                    .all(|violation| violation.path.starts_with("values.")) =>
            {
                let warning = |violation| {
                    let mut body = JudgedBody::from(violation);
                    body.severity = "warning";
                    body
                };
                Ok(violations.into_iter().map(warning).collect())
            }
            Err(violations) => Err(violations),
        }
    });
    (
        judged.is_ok(),
        judged.unwrap_or_else(|violations| violations.into_iter().map(JudgedBody::from).collect()),
    )
}

/// A version with its findings.
pub(super) async fn describe_whole(
    edge: &Edge,
    project: Arc<Project>,
    version: Option<u32>,
    is_full: bool,
    passwords: Passwords,
) -> Result<ProjectBody, ApiError> {
    let (mut document, version) = edge.document(&project, version).await?;
    let (shared, workspace) = (edge.clone(), project.workspace.clone());
    let work = move || {
        let secrets = passwords.apply_to_document(&mut document);
        let (ok, found) = findings(&shared, &project.workspace, &document);
        secrets.mask_template(&mut document.render_request);
        let mut violations = Vec::from_iter(found.iter().map(|finding| json!(finding)));
        for violation in &mut violations {
            secrets.mask_finding(violation);
            passwords.apply(violation);
        }
        let body = describe(&project, &document, version);
        ProjectBody {
            ok: Some(ok),
            violations: Some(violations),
            render_request: is_full.then_some(document.render_request),
            ..body
        }
    };
    edge.pool.run(&workspace, work).await
}

/// Get a project.
///
/// For a `read` key, the passwords in URLs are masked.
#[utoipa::path(get, path = "/v1/projects/{id}", tag = "projects", operation_id = "get_project",
    params(
        ("id" = String, Path, description = "Project ID"),
        ("view" = Option<String>, Query, description = "`summary` (default), or `full` to include `render_request`"),
        ("version" = Option<u32>, Query, minimum = 1, description = "One of the last 20 versions; default: the newest"),
    ),
    responses(
        (status = 200, body = ProjectBody, description = "The project"),
        errors::BadQuery, errors::NotFound, errors::VersionLost, errors::ReadFailed,
    ))]
pub(crate) async fn read(
    State(edge): State<Edge>,
    Caller(client): Caller,
    Path(id): Path<String>,
    params: Params,
) -> Result<Json<ProjectBody>, ApiError> {
    let params = params.only(&["view", "version"])?;
    let is_full = params
        .choice("view", &[("summary", false), ("full", true)])?
        .unwrap_or(false);
    let version = params.integer("version", 1..=u32::MAX)?;
    let _memory = edge.reserve_project(&client.workspace, &id, 0).await;
    let project = edge.project(&client.workspace, &id)?;
    describe_whole(&edge, project, version, is_full, client.scope.into())
        .await
        .map(Json)
}

/// List projects, newest first.
#[utoipa::path(get, path = "/v1/projects", tag = "projects", operation_id = "list_projects",
    params(
        ("limit" = Option<usize>, Query, minimum = 1, maximum = 100, description = "Page size; default 20"),
        ("cursor" = Option<String>, Query, description = "`next_cursor` of the previous page"),
    ),
    responses(
        (status = 200, body = ListBody, description = "A page of projects"),
        errors::BadPage, errors::ReadFailed,
    ))]
pub(crate) async fn list(
    State(edge): State<Edge>,
    Caller(client): Caller,
    params: Params,
) -> Result<Response, ApiError> {
    let passwords = Passwords::from(client.scope);
    Listing::new(edge, client, "projects", params, &[])?
        .respond(
            |state, workspace, page| page.of(state.list_projects(page.range(workspace)), |id| id.0),
            move |edge, id| detached(list_item(edge, id, passwords)),
        )
        .await
}

/// A project as the text of a list item; `None` if it was deleted.
async fn list_item(
    edge: Edge,
    id: ProjectId,
    passwords: Passwords,
) -> Result<Option<Box<RawValue>>, ApiError> {
    let Some(project) = edge.state().library.projects.get(&id).cloned() else {
        return Ok(None);
    };
    let workspace = project.workspace.clone();
    let _memory = edge.reserve_project(&workspace, &id.to_string(), 0).await;
    let document = edge.document(&project, None).await;
    let serialise = move || {
        to_raw_value(&match document {
            Ok((mut document, version)) => {
                let secrets = passwords.apply_to_document(&mut document);
                secrets.mask_template(&mut document.render_request);
                describe(&project, &document, version)
            }
            Err(_) => describe_unreadable(&project),
        })
    };
    let item = edge.reads.run(&workspace, serialise).await?;
    item.map(Some)
        .map_err(|error| ApiError::unexpected("serialise a project", error))
}
