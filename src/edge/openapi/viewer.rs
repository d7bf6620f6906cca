//! The landing page and Swagger UI. All assets are embedded in the binary, and all URLs are
//! relative, so both work offline.

use std::sync::Arc;

use axum::Extension;
use axum::extract::Path;
use axum::http::header;
use axum::response::{Html, IntoResponse, Response};
use utoipa_swagger_ui::Config;

use super::Document;
use crate::error::ApiError;
use crate::openapi::errors;

/// Users type API keys into the viewer, so it may neither load from nor send to another origin.
/// Swagger UI needs inline styles, `data:` icons and `blob:` URLs for image responses.
const POLICY: &str = "default-src 'none'; script-src 'self'; connect-src 'self'; \
    style-src 'self' 'unsafe-inline'; img-src 'self' data: blob:; base-uri 'none'; \
    form-action 'none'; frame-ancestors 'none'";

/// The files of Swagger UI that are served, in loading order.
const STYLESHEET: &str = "swagger-ui.css";
const SCRIPTS: [&str; 3] = [
    "swagger-ui-bundle.js",
    "swagger-ui-standalone-preset.js",
    "swagger-initializer.js",
];

/// Get the landing page.
#[utoipa::path(get, path = "/", tag = "documents", operation_id = "get_index",
    responses((status = 200, body = String, content_type = "text/html", description = "Links to the API reference and status endpoints")))]
pub(crate) async fn index(Extension(document): Extension<Document>) -> Response {
    let document = document.json();
    let links: String = [
        ("/play", "playground"),
        ("/admin", "operator console"),
        ("/docs", "interactive API reference"),
        ("/openapi.json", "OpenAPI document, for client generators"),
        ("/schemas/composition.json", "JSON Schema of a composition"),
        ("/v1/capabilities", "supported features and limits"),
        ("/readyz", "readiness check"),
        ("/metrics", "Prometheus metrics"),
    ]
    .into_iter()
    // The admin listener has fewer routes.
    .filter(|(path, _)| {
        let api = match *path {
            "/play" => "/v1/preview",
            "/admin" => "/admin/v1/raft",
            path => path,
        };
        document["paths"].get(api).is_some()
    })
    .map(|(path, text)| format!(r#"<li><a href=".{path}">{path}</a>: {text}</li>"#))
    .collect();
    page(&format!(
        "<style>body {{ font: 1rem/1.8 system-ui, sans-serif; max-width: 40rem; \
         margin: 3rem auto; padding: 0 1rem }}</style>\
         <h1>framelane</h1><p>Renders videos from JSON compositions.</p><ul>{links}</ul>"
    ))
}

/// Get the interactive API reference.
#[utoipa::path(get, path = "/docs", tag = "documents", operation_id = "get_docs",
    responses((status = 200, body = String, content_type = "text/html", description = "Swagger UI")))]
pub(crate) async fn docs() -> Response {
    let scripts = SCRIPTS.map(|file| format!(r#"<script src="./docs/{file}"></script>"#));
    page(&format!(
        r#"<link rel="stylesheet" href="./docs/{STYLESHEET}"><div id="swagger-ui"></div>{}"#,
        scripts.concat()
    ))
}

/// Get a script or stylesheet of the API reference.
#[utoipa::path(get, path = "/docs/{file}", tag = "documents", operation_id = "get_docs_asset",
    params(("file" = String, Path, description = "Filename", example = "swagger-ui.css")),
    responses(
        (status = 200, description = "The file", content((String = "text/css"), (String = "text/javascript"))),
        errors::BadQuery, errors::NotFound,
    ))]
pub(crate) async fn asset(Path(file): Path<String>) -> Result<Response, ApiError> {
    let content_type = match file.as_str() {
        STYLESHEET => "text/css; charset=utf-8",
        script if SCRIPTS.contains(&script) => "text/javascript; charset=utf-8",
        _ => return Err(ApiError::not_found("file")),
    };
    let config = Config::new(["./openapi.json"])
        .use_base_layout()
        .validator_url("none")
        .display_operation_id(true)
        .default_models_expand_depth(0);
    let Ok(Some(asset)) = utoipa_swagger_ui::serve(&file, Arc::new(config)) else {
        tracing::error!(file, "failed to load an embedded Swagger UI asset");
        return Err(ApiError::internal());
    };
    let headers = [
        (header::CONTENT_TYPE, content_type),
        (header::CACHE_CONTROL, "public, max-age=3600"),
    ];
    Ok((headers, asset.bytes).into_response())
}

fn page(content: &str) -> Response {
    let html = format!(
        r#"<!doctype html>
<html lang="en">
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<title>framelane API</title>
<link rel="icon" href="data:,">
{content}
</html>
"#
    );
    ([(header::CONTENT_SECURITY_POLICY, POLICY)], Html(html)).into_response()
}
