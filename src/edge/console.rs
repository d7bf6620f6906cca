//! Serves the console and the playground, which `src/console/build.rs` has bundled. The files need no API key, and their
//! URLs are relative.

use std::time::Duration;

use axum::Router;
use axum::extract::{Path, State};
use axum::http::{HeaderMap, StatusCode, header};
use axum::response::{Html, IntoResponse, Redirect, Response};
use axum::routing::{MethodRouter, get};
use include_dir::{Dir, include_dir};

use super::context::Edge;
use super::error::ApiError;
use crate::store::{Presign, digest, keys};

macro_rules! page {
    ($name:literal, $title:literal) => {
        Page {
            name: $name,
            title: $title,
            script: include_str!(concat!(env!("OUT_DIR"), "/", $name, ".js")),
            style: include_str!(concat!(env!("OUT_DIR"), "/", $name, ".css")),
        }
    };
}

pub(super) const ADMIN: Page = page!("admin", "console");
pub(super) const PLAY: Page = page!("play", "playground");

const NOT_BUILT: &str = "<main><h1>This binary was built without the console and the playground</h1>\
    <p>Install Node.js 26 and build it again with <code>FRAMELANE_REQUIRE_CONSOLE=1</code>, or use the Debian \
    package or the container image. The API and the CLI are not affected.</p></main>";

/// A single-page application.
#[derive(Debug, Clone, Copy)]
pub(super) struct Page {
    name: &'static str,
    title: &'static str,
    /// Empty if the build could not run npm.
    script: &'static str,
    style: &'static str,
}

impl Page {
    pub(super) fn routes(self) -> Router<Edge> {
        let name = self.name;
        let index = move |State(edge): State<Edge>| async move {
            // A console on a listener of its own is usually not reachable for the playground's users.
            let config = edge.config();
            let other = match (name, config.admin_on_edge, &config.public_url) {
                ("play", true, _) => "admin".to_owned(),
                ("play", ..) => String::new(),
                (_, true, _) => "play".to_owned(),
                (_, _, url) => format!(
                    "{}/play",
                    url.as_ref()
                        .unwrap_or(&config.listen_url)
                        .trim_end_matches('/')
                ),
            };
            self.index(&bucket_origin(&edge).await.unwrap_or_default(), &other)
        };
        Router::new()
            .route(&format!("/{name}"), get(index))
            .route(
                &format!("/{name}/"),
                get(Redirect::temporary(&format!("../{name}"))),
            )
            .route(
                &format!("/{name}/app.js"),
                asset("text/javascript; charset=utf-8", self.script),
            )
            .route(
                &format!("/{name}/app.css"),
                asset("text/css; charset=utf-8", self.style),
            )
            .route(
                &format!("/{name}/icon.svg"),
                asset("image/svg+xml", include_str!("../console/icon.svg")),
            )
    }

    /// `other` is the URL of the other page, or empty.
    fn index(self, bucket: &str, other: &str) -> Response {
        let other = other.replace('"', "%22");
        let Self { name, title, .. } = self;
        // For the style sheet that the editor generates.
        let nonce = format!("{:032x}", rand::random::<u128>());
        let policy = format!(
            "default-src 'none'; script-src 'self'; style-src 'self' 'nonce-{nonce}'; \
             connect-src 'self' {bucket}; img-src 'self' blob: data: {bucket}; media-src 'self' {bucket}; \
             base-uri 'none'; form-action 'none'; frame-ancestors 'none'; require-trusted-types-for 'script'"
        );
        let body = if self.script.is_empty() {
            NOT_BUILT
        } else {
            "<noscript>This page needs JavaScript.</noscript>"
        };
        let html = format!(
            r#"<!doctype html>
<html lang="en">
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1, interactive-widget=resizes-content">
<title>framelane {title}</title>
<link rel="icon" href="{name}/icon.svg">
<link rel="stylesheet" href="{name}/app.css" nonce="{nonce}">
<script type="module" src="{name}/app.js"></script>
<body data-other-page="{other}">{body}</body>
</html>
"#
        );
        let headers = [
            (header::CONTENT_SECURITY_POLICY, &*policy),
            (header::CACHE_CONTROL, "no-store"),
        ];
        (headers, Html(html)).into_response()
    }
}

/// The manual's examples and catalogue strips, for the playground.
pub(super) fn samples() -> Router<Edge> {
    static STRIPS: Dir<'_> = include_dir!("$CARGO_MANIFEST_DIR/../../docs/pictures/catalogue");
    let files = |directory: &'static Dir<'static>| {
        get(async move |Path(path): Path<String>| {
            let file = directory
                .get_file(&path)
                .ok_or_else(|| ApiError::not_found("file"))?;
            let kind = if file.path().extension().is_some_and(|name| name == "jpg") {
                "image/jpeg"
            } else {
                "application/octet-stream"
            };
            Ok::<_, ApiError>((
                [
                    (header::CONTENT_TYPE, kind),
                    (header::CACHE_CONTROL, "max-age=3600"),
                ],
                file.contents(),
            ))
        })
    };
    Router::new()
        .route("/play/examples/{*path}", files(&framelane_mcp::EXAMPLES))
        .route("/play/catalogue/{path}", files(&STRIPS))
}

/// The origin of presigned URLs, if the store is a bucket.
async fn bucket_origin(edge: &Edge) -> Option<String> {
    let timeout = Duration::from_secs(2);
    let url = edge.parts.store.presign(&Presign::Get {
        key: keys::probe(),
        ttl: timeout,
    })?;
    let url = tokio::time::timeout(timeout, url).await.ok()?.ok()?;
    Some(url::Url::parse(&url).ok()?.origin().ascii_serialization())
}

fn asset(content_type: &'static str, content: &'static str) -> MethodRouter<Edge> {
    let etag = format!("\"{}\"", digest(content.as_bytes()));
    get(move |request: HeaderMap| async move {
        let headers = [
            (header::CONTENT_TYPE, content_type),
            (header::X_CONTENT_TYPE_OPTIONS, "nosniff"),
            (header::CACHE_CONTROL, "no-cache"),
            (header::ETAG, &etag),
        ];
        if request
            .get(header::IF_NONE_MATCH)
            .is_some_and(|cached| *cached == etag)
        {
            return (StatusCode::NOT_MODIFIED, headers).into_response();
        }
        (headers, content).into_response()
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn without_a_bundle_the_page_says_how_to_get_it() {
        for (script, explains) in [("", true), ("start()", false)] {
            let body = Page { script, ..ADMIN }.index("", "").into_body();
            let html = axum::body::to_bytes(body, usize::MAX).await.unwrap();
            assert_eq!(
                String::from_utf8_lossy(&html).contains("Install Node.js"),
                explains
            );
        }
    }
}
