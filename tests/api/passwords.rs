//! Which keys see the password in a webhook's URL.

use std::collections::BTreeSet;

use axum::body::{Body, to_bytes};
use serde_json::{Value, json};
use tower::ServiceExt as _;

use super::access::operations;
use super::batches::{feed, path_of, post_csv, unfinished};
use super::key_scopes::create;
use super::projects::{assert_has, project};
use super::world::{World, composition, post};
use crate::support::zip::Archive;

const PASSWORD: &str = "hunter2";
const URL: &str = "https://ops:hunter2@hooks.example/in";
const MASKED: &str = "https://ops:***@hooks.example/in";

#[tokio::test]
async fn no_route_shows_a_read_key_the_password() {
    for (webhook_url, valid, invalid) in [
        ("{{hook}}", URL, "https://ops:hunter2@other.example/"),
        (
            "{{hook}}",
            "http:/ops:hunter2@hooks.example/in",
            "http:ops:hunter2@other.example",
        ),
        (
            "https://ops:{{hook}}@hooks.example/in",
            PASSWORD,
            "hunter22",
        ),
        (
            "https://{{hook}}/in",
            "ops:hunter2@hooks.example",
            "ops:hunter2@other.example",
        ),
    ] {
        only_a_full_key_sees_the_password(webhook_url, valid, invalid).await;
    }
}

/// A template whose `webhook_url` reads the variable `hook`, of which `option` is the only value.
fn template(webhook_url: &str, option: &str) -> Value {
    let mut template = composition();
    template["variables"] =
        json!({"hook": {"type": "enum", "options": [option], "default": option}});
    template["webhook_url"] = json!(webhook_url);
    template
}

async fn only_a_full_key_sees_the_password(webhook_url: &str, valid: &str, invalid: &str) {
    let world = World::new();
    let template = template(webhook_url, valid);
    let project = project(&world, &template).await;
    world.post("/v1/webhooks", &json!({"url": URL})).await;
    let request = json!({
        "render_request": template, "webhook_url": URL, "skip_invalid": true,
        "rows": [{"hook": valid}, {"hook": invalid}],
    });
    let batch = path_of(&world.post("/v1/batches", &request).await);
    feed(&world);
    let job = unfinished(&world, 1).await[0];
    world.complete(job, b"film").await;

    let mut paths = vec![
        format!("{project}?view=full"),
        format!("{batch}/manifest?format=json"),
        "/admin/v1/jobs?renders=true".to_owned(),
    ];
    let routes = operations(&world, "/v1/").into_iter();
    for (_, route) in routes
        .chain(operations(&world, "/admin/"))
        .filter(|(method, route)| method == "GET" && !route.starts_with("/v1/webhooks"))
    {
        let route = route.replace("/v1/projects/{id}", &project);
        let route = route.replace("/v1/batches/{id}", &batch);
        paths.push(route.replace("{id}", &job.to_string()));
    }
    let mut leaks = Vec::new();
    for scope in ["read", "full"] {
        let client = create(&world, &json!({"scope": scope})).await;
        let admin = create(&world, &json!({"scope": scope, "admin": true})).await;
        let mut showing = BTreeSet::new();
        for path in &paths {
            let key = if path.starts_with("/v1/") {
                &client
            } else {
                &admin
            };
            let mut response = world.ask("GET", path, Some(key)).await;
            if let Some(location) = response.header("location").map(str::to_owned) {
                response = world.get(&location).await;
                assert_eq!(response.status, 200, "{path}");
            }
            if String::from_utf8_lossy(&response.bytes).contains(PASSWORD) {
                showing.insert(path.clone());
            }
        }
        leaks.push(showing);
    }
    let whole = BTreeSet::from([
        format!("/admin/v1/jobs/{job}/composition"),
        "/v1/projects".to_owned(),
        format!("{project}?view=full"),
        project,
        format!("{batch}/rows"),
        format!("{batch}/manifest"),
        format!("{batch}/manifest?format=json"),
    ]);
    assert_eq!(leaks, [BTreeSet::new(), whole], "{valid} in {webhook_url}");
}

#[tokio::test]
async fn the_archive_masks_the_column_that_fills_a_password_and_the_project_stays_valid() {
    let world = World::new();
    let template = template("https://ops:{{hook}}@hooks.example/in", PASSWORD);
    let project = project(&world, &template).await;
    let id = project.trim_start_matches("/v1/projects/");
    let csv = format!("Customer,Hook\nAna,{PASSWORD}\n");
    let batch = path_of(&post_csv(&world, &format!("project_id={id}"), csv).await);
    feed(&world);
    let job = unfinished(&world, 1).await[0];
    world.complete(job, b"video").await;

    let redirect = world.get(&format!("{batch}/download")).await;
    let response = world.get(redirect.header("location").unwrap()).await;
    let archive = Archive::from_bytes(&response.bytes).unwrap();
    assert_eq!(archive.rows[0]["Customer"], "Ana");
    assert_eq!(archive.rows[0]["Hook"], "***");

    let key = create(&world, &json!({"scope": "read"})).await;
    let shown = world.ask("GET", &project, Some(&key)).await;
    assert_has(&shown, 200, r#""ok":true"#);
    assert_eq!(shown.json()["variables"]["hook"]["default"], "***");
}

#[tokio::test]
async fn a_key_that_can_save_a_project_gets_the_password() {
    let world = World::new();
    let mut request = composition();
    request["webhook_url"] = json!(URL);
    let path = project(&world, &request).await;
    let id = path.trim_start_matches("/v1/projects/");
    let params = json!({"name": "get_project", "arguments": {"project_id": id}});
    let call = json!({"jsonrpc": "2.0", "id": 1, "method": "tools/call", "params": params});
    for (scope, expected) in [("read", MASKED), ("write", URL), ("full", URL)] {
        let key = create(&world, &json!({"scope": scope})).await;
        let full = format!("{path}?view=full");
        let body = world.ask("GET", &full, Some(&key)).await.json();
        request["webhook_url"] = json!(expected);
        assert_eq!(body["render_request"], request, "{scope}");
        assert_eq!(body["ok"], true);

        let mcp = post("/mcp")
            .header("host", "localhost")
            .header("authorization", format!("Bearer {key}"));
        let mcp = mcp.body(Body::from(call.to_string())).unwrap();
        let response = world.router.clone().oneshot(mcp).await.unwrap();
        let body = to_bytes(response.into_body(), usize::MAX).await.unwrap();
        let text = String::from_utf8_lossy(&body);
        assert!(text.contains(expected), "{scope}: {text}");
        assert_eq!(text.contains(PASSWORD), scope != "read");
    }
}
