//! The `OpenAPI` document, made from the handlers themselves, with what holds for every
//! operation added once and the composition's schema put in its place.

pub(super) mod errors;
mod examples;
mod responses;
mod schemas;
pub(super) mod viewer;
mod webhooks;

use std::sync::{Arc, LazyLock};

use axum::extract::State;
use axum::http::{HeaderValue, header};
use axum::response::{IntoResponse, Response};
use axum::{Extension, Json};
use serde::Deserialize;
use serde_json::{Map, Value, json};
use utoipa::ToSchema;

use super::config::EdgeConfig;
use super::context::Edge;
use super::error::ApiError;
use super::params::Params;
use crate::composition::editor_schema;

/// Where the composition's schema is served, and so what it is called.
const COMPOSITION_ID: &str = "/schemas/composition.json";

/// What the way to show a key is called.
const BEARER: &str = "key";

/// Stands for the composition's schema in handlers' annotations; the document has the real one.
#[derive(Debug, Deserialize, ToSchema)]
pub(crate) struct Composition {}

/// Stands for the schema of an upload's request.
#[derive(Debug, Deserialize, ToSchema)]
pub(crate) struct UploadRequest {}

/// Stands for the schema of an import's request.
#[derive(Debug, Deserialize, ToSchema)]
pub(crate) struct ImportRequest {}

/// Stands for the schema of a probe's request.
#[derive(Debug, Deserialize, ToSchema)]
pub(crate) struct ProbeRequest {}

/// Stands for the schema of a transcription's request.
#[derive(Debug, Deserialize, ToSchema)]
pub(crate) struct TranscriptionRequest {}

/// Stands for the schema of a request for speech.
#[derive(Debug, Deserialize, ToSchema)]
pub(crate) struct SpeakRequest {}

/// Stands for the schema of a request to remove a background.
#[derive(Debug, Deserialize, ToSchema)]
pub(crate) struct BackgroundRemovalRequest {}

/// Stands for the schema of a webhook's request.
#[derive(Debug, Deserialize, ToSchema)]
#[schema(as = WebhookRequest)]
pub(crate) struct WebhookRequestBody {}

/// Stands for a composition with preview's own fields beside its own.
#[derive(Debug, Deserialize, ToSchema)]
pub(crate) struct PreviewRequest {}

/// Raw file contents.
#[derive(Debug, Deserialize, ToSchema)]
#[schema(value_type = String, format = Binary)]
pub(crate) struct FileBytes(#[expect(dead_code, reason = "it stands for a schema")] Vec<u8>);

/// The document a router serves, built at first use from the descriptions of its routes.
#[derive(Debug, Clone)]
pub(super) struct Document(Arc<LazyLock<Arc<Value>, Builder>>);

type Builder = Box<dyn FnOnce() -> Arc<Value> + Send>;

impl Document {
    /// The document of routes annotated as `described`.
    pub(super) fn new(described: utoipa::openapi::OpenApi, config: EdgeConfig) -> Self {
        let build: Builder = Box::new(move || Arc::new(Self::build(&described, &config)));
        Self(Arc::new(LazyLock::new(build)))
    }

    fn json(&self) -> Arc<Value> {
        Arc::clone(LazyLock::force(&*self.0))
    }

    fn build(described: &utoipa::openapi::OpenApi, config: &EdgeConfig) -> Value {
        // A document made of strings and maps serialises; an empty one would fail every test.
        let mut document = serde_json::to_value(described).unwrap_or_default();
        document["info"] = json!({
            "title": "framelane",
            "summary": "Renders videos from JSON compositions",
            "description": "Upload media with `POST /v1/uploads`, submit a composition to \
                `POST /v1/renders`, wait with `GET /v1/renders/{id}?wait=60`, then download \
                `output.url`.",
            "version": config.version,
            "license": {"name": "Apache-2.0 OR MIT", "identifier": "Apache-2.0 OR MIT"},
        });
        // Relative to the document, so that it holds under a proxy's sub-path and on every listener.
        document["servers"] = json!([{"url": "."}]);
        document["tags"] = json!([
            {"name": "renders", "description": "Submit compositions and follow their renders"},
            {"name": "tasks", "description": "Transcribe and synthesise speech"},
            {"name": "projects", "description": "Stored, versioned compositions and templates"},
            {"name": "batches", "description": "One render for each row of a table"},
            {"name": "media", "description": "Upload, import and probe media files"},
            {"name": "webhooks", "description": "Webhook endpoints and deliveries"},
            {"name": "workspace", "description": "The workspace, its usage and its quota"},
            {"name": "files", "description": "Downloads by signed URL"},
            {"name": "capabilities", "description": "Supported features and limits"},
            {"name": "documents", "description": "API reference and schemas"},
            {"name": "operations", "description": "Health checks and metrics"},
            {"name": "admin", "description": "Workspaces, API keys, jobs, nodes and Raft membership"},
        ]);
        // The admin listener has neither webhooks nor the schemas of their payloads.
        if document["paths"].get("/v1/webhooks").is_some() {
            webhooks::add(&mut document);
        }
        schemas::describe_event_stream(&mut document);
        schemas::complete(&mut document["components"]["schemas"]);
        responses::add_components(&mut document["components"]);
        document["components"]["securitySchemes"][BEARER] = json!({
            "type": "http",
            "scheme": "bearer",
            "description": "An API key: `fl_…` of a workspace for /v1, `fla_…` for /admin. \
                While no key exists, a server on loopback needs none.",
        });
        if let Some(paths) = document["paths"].as_object_mut() {
            for (path, item) in paths {
                for operation in item.as_object_mut().into_iter().flat_map(Map::values_mut) {
                    responses::complete(path, operation);
                    if config.is_hosted() && path.starts_with("/v1/") {
                        responses::use_hosted_codes(operation);
                    }
                    examples::add(operation);
                }
            }
        }
        document
    }
}

fn composition_schema() -> Value {
    let mut schema = editor_schema();
    schema["$id"] = json!(COMPOSITION_ID);
    schema
}

/// Get this API description.
#[utoipa::path(get, path = "/openapi.json", tag = "documents",
    operation_id = "get_openapi",
    responses(
        (status = 200, body = Object, description = "OpenAPI 3.1 document"),
        errors::BadQuery,
    ))]
pub(crate) async fn openapi(
    Extension(document): Extension<Document>,
    params: Params,
) -> Result<Json<Arc<Value>>, ApiError> {
    params.only(&[])?;
    Ok(Json(document.json()))
}

/// Get the standalone JSON Schema of a composition.
#[utoipa::path(get, path = "/schemas/composition.json", tag = "documents",
    operation_id = "get_composition_schema",
    responses(
        (status = 200, body = Object, content_type = "application/schema+json", description = "The schema"),
        errors::BadQuery,
    ))]
pub(crate) async fn schema(
    State(_edge): State<Edge>,
    params: Params,
) -> Result<Response, ApiError> {
    params.only(&[])?;
    let content_type = HeaderValue::from_static("application/schema+json");
    Ok((
        [(header::CONTENT_TYPE, content_type)],
        composition_schema().to_string(),
    )
        .into_response())
}
