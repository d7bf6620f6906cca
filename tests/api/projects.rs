//! Templates in requests, and `/v1/projects`.

use actors::ports::Coordinator as _;
use cluster::command::{Command, Trim};
use cluster::model::{Day, LogTime};
use framelane::store::ObjectStore as _;
use serde_json::{Value, json};

use super::world::{Answer, World, post};

pub(crate) fn template() -> Value {
    json!({
        "variables": {"name": {"type": "text", "example": "Ana"}, "seconds": {"type": "number", "min": 1, "default": 2}},
        "metadata": {"to": "{{name}}"},
        "elements": [{"type": "text", "id": "title", "text": "Hi {{name}}", "duration": "{{seconds}}"}],
    })
}

/// Creates a project and returns its path.
pub(crate) async fn project(world: &World, request: &Value) -> String {
    let created = world
        .post("/v1/projects", &json!({"render_request": request}))
        .await;
    assert_eq!(created.status, 201, "{created:?}");
    format!("/v1/projects/{}", created.json()["id"].as_str().unwrap())
}

pub(crate) async fn keyed(world: &World, path: &str, body: &Value) -> Answer {
    let request = post(path).header("idempotency-key", "same");
    world
        .send(request.body(body.to_string().into()).unwrap())
        .await
}

#[track_caller]
pub(crate) fn assert_has(response: &Answer, status: u16, text: &str) {
    let body = String::from_utf8_lossy(&response.bytes);
    assert!(
        response.status == status && body.contains(text),
        "{} {body}",
        response.status
    );
}

fn set(fields: &Value) -> Value {
    json!({"ops": [{"op": "set_fields", "id": "title", "fields": fields}]})
}

#[tokio::test]
async fn an_inline_template_needs_values_to_render_and_previews_with_examples() {
    let (world, mut request) = (World::new(), template());
    assert_has(
        &world.post("/v1/renders", &request).await,
        422,
        "values.name",
    );
    request["dry_run"] = json!(true);
    let expanded = world.post("/v1/preview", &request).await.json()["expanded"].take();
    assert_eq!(expanded["elements"][0]["text"], "Hi Ana");
    request = template();
    request["values"] = json!({"name": "Bo"});
    let render = world.post("/v1/renders", &request).await.json();
    assert_eq!(
        (&render["metadata"]["to"], &render["project"]),
        (&json!("Bo"), &Value::Null)
    );
}

#[tokio::test]
async fn every_route_that_takes_a_composition_ignores_its_schema_field() {
    let world = World::new();
    let mut request = template();
    request["$schema"] = json!("{{unknown}}.json");
    request["values"] = json!({"name": "Bo"});
    assert_has(&world.post("/v1/renders", &request).await, 202, "queued");

    let path = project(&world, &request).await;
    let render = world.post(&format!("{path}/renders"), &json!({})).await;
    assert_has(&render, 202, "queued");

    let mut body = json!({"$schema": "body.json", "render_request": request});
    assert_eq!(world.post("/v1/projects", &body).await.status, 201);
    body["rows"] = json!([{"name": "Cy"}]);
    assert_has(&world.post("/v1/batches", &body).await, 202, "batch_");

    request["dry_run"] = json!(true);
    let preview = world.post("/v1/preview", &request).await.json();
    assert_eq!(preview["expanded"]["elements"][0]["text"], "Hi Bo");
    assert!(!preview.to_string().contains("$schema"), "{preview}");
}

#[tokio::test]
async fn a_replay_after_an_edit_returns_the_first_render() {
    let world = World::new();
    let (path, other) = (
        project(&world, &template()).await,
        project(&world, &template()).await,
    );
    let (renders, values) = (format!("{path}/renders"), json!({"values": {"name": "Bo"}}));
    let first = keyed(&world, &renders, &values).await.json();
    let edited = world
        .post(&format!("{path}/ops"), &set(&json!({"opacity": 900})))
        .await
        .json();
    assert_eq!(
        (&edited["version"], &edited["ok"]),
        (&json!(2), &json!(false))
    );
    let replay = keyed(&world, &renders, &values).await;
    assert_has(&replay, 200, first["id"].as_str().unwrap());
    assert_has(
        &world.post(&renders, &values).await,
        422,
        "elements[0].opacity",
    );
    assert_has(
        &world
            .post(&renders, &json!({"version": 1, "values": {"name": "Bo"}}))
            .await,
        202,
        r#""version":1"#,
    );
    assert_has(
        &keyed(&world, &format!("{other}/renders"), &values).await,
        202,
        "queued",
    );
    let id = first["project"]["id"].as_str().unwrap();
    let listed = world
        .get(&format!("/v1/renders?project_id={id}"))
        .await
        .json();
    assert_eq!(listed["data"].as_array().unwrap().len(), 2);
    assert_eq!(world.delete(&path).await.status, 204);
    assert_eq!(world.get(&path).await.status, 404);
    assert!(!world.store.keys().iter().any(|key| key.contains(id)));
}

#[tokio::test]
async fn concurrent_edits_conflict_only_with_if_version() {
    for (world, code) in [
        (World::new(), "invalid_state"),
        (World::hosted(), "conflict"),
    ] {
        let path = project(&world, &template()).await;
        let (ops, [mut x, mut y]) = (
            format!("{path}/ops"),
            [json!({"x": 1}), json!({"y": 2})].map(|fields| set(&fields)),
        );
        let (first, second) = tokio::join!(world.post(&ops, &x), world.post(&ops, &y));
        assert!(first.status == 200 && second.status == 200);
        let stored = world.get(&format!("{path}?view=full")).await.json();
        let title = &stored["render_request"]["elements"][0];
        assert_eq!([&title["x"], &title["y"], &stored["version"]], [1, 2, 3]);
        (x["if_version"], y["if_version"]) = (json!(3), json!(3));
        let (first, second) = tokio::join!(world.post(&ops, &x), world.post(&ops, &y));
        assert_eq!(first.status.min(second.status), 200);
        assert_has(
            if first.status == 200 { &second } else { &first },
            409,
            code,
        );
        assert_eq!(world.store.keys().len(), 4);
    }
}

#[tokio::test]
async fn uploads_outlive_retention_while_a_retained_version_uses_them() {
    let world = World::new();
    let upload = world
        .post(
            "/v1/uploads",
            &json!({"content_type": "video/mp4", "filename": "a.mp4"}),
        )
        .await
        .json();
    let id = upload["id"].as_str().unwrap();
    world.ingest(id.parse().unwrap()).await;
    let mut request = template();
    request["variables"]["clip"] = json!({"type": "url", "default": upload["source_url"]});
    let path = project(&world, &request).await;
    assert_has(
        &world
            .ask("POST", &format!("/v1/uploads/{id}/purge"), None)
            .await,
        409,
        "proj_",
    );
    let all = LogTime(u64::MAX);
    for version in 1..=21 {
        world.coordinator.apply(Command::Trim(Trim {
            deliveries_before: all,
            assets_before: all,
            failed_assets_before: all,
            usage_before: Day(0),
        }));
        let status = if version <= 20 { 200 } else { 404 };
        assert_eq!(
            world.get(&format!("/v1/uploads/{id}")).await.status,
            status,
            "{version}"
        );
        assert_eq!(world.get(&format!("{path}?version=1")).await.status, status);
        let replace = json!({"ops": [{"op": "replace_request", "render_request": template()}]});
        world.post(&format!("{path}/ops"), &replace).await;
    }
}

#[tokio::test]
async fn a_replay_succeeds_at_the_limit_of_projects() {
    let world = World::with(|config| config.limits.projects_per_workspace = 1);
    let created = keyed(&world, "/v1/projects", &json!({"name": "A"}))
        .await
        .json();
    let id = created["id"].as_str().unwrap();
    assert_has(
        &keyed(&world, "/v1/projects", &json!({"name": "A"})).await,
        200,
        id,
    );
    assert_has(
        &keyed(&world, "/v1/projects", &json!({"name": "B"})).await,
        409,
        "idempotency_conflict",
    );
    assert_has(
        &world.post("/v1/projects", &json!({})).await,
        409,
        "limit of 1",
    );
    assert_has(&world.get("/v1/projects").await, 200, id);
}

#[tokio::test]
async fn replays_of_projects_and_batches_are_not_rate_limited() {
    let batch = json!({"render_request": {"variables": {}, "duration": 1}, "rows": [{}]});
    for (path, body) in [("/v1/projects", json!({})), ("/v1/batches", batch)] {
        let world =
            World::with(|config| (config.limits.requests_per_minute, config.limits.burst) = (1, 1));
        let created = keyed(&world, path, &body).await.json();
        assert_has(&world.post(path, &body).await, 429, "rate_limited");
        assert_has(
            &keyed(&world, path, &body).await,
            200,
            created["id"].as_str().unwrap(),
        );
    }
}

#[tokio::test]
async fn a_stored_version_of_format_1_opens() {
    let world = World::new();
    let path = project(&world, &json!({})).await;
    let state = world.coordinator.state();
    let (_, object) = state.library.objects().next().unwrap();
    let fixture =
        r#"[1,{"render_request":{"width":640},"is_hosted":true,"direction":{"style":"calm"}}]"#;
    world.store.delete(&object.key).await.unwrap();
    world
        .store
        .put(object.key.clone(), fixture.into())
        .await
        .unwrap();
    let read = world.get(&path).await.json();
    assert_eq!(
        (&read["summary"]["width"], &read["direction"]["style"]),
        (&json!(640), &json!("calm"))
    );
}

#[tokio::test]
async fn a_project_retains_an_upload_that_an_expression_names() {
    let world = World::new();
    for element in [
        json!({"type": "video", "source_url": "{{ \"URL\" if name }}"}),
        json!({"type": "video", "source_url": "{{clip}}", "let": {"clip": "'URL'"}}),
        json!({"type": "video", "source_url": "{{clip}}", "repeat": {"over": "['URL']", "as": "clip"}}),
    ] {
        let upload = world
            .post(
                "/v1/uploads",
                &json!({"content_type": "video/mp4", "filename": "a.mp4"}),
            )
            .await
            .json();
        let id = upload["id"].as_str().unwrap();
        world.ingest(id.parse().unwrap()).await;
        let mut request = template();
        let url = upload["source_url"].as_str().unwrap();
        request["elements"] =
            serde_json::from_str(&json!([element]).to_string().replace("URL", url)).unwrap();
        project(&world, &request).await;
        assert_has(
            &world
                .ask("POST", &format!("/v1/uploads/{id}/purge"), None)
                .await,
            409,
            "proj_",
        );
    }
}

#[tokio::test]
async fn an_unknown_field_s_error_lists_each_known_field_once() {
    let batch = json!({"render_request": template(), "rows": [{"name": "Cy"}], "colour": 1});
    let error = World::new().post("/v1/batches", &batch).await.json();
    let message = error["error"]["details"][0]["message"].as_str().unwrap();
    assert_eq!(message.matches("project_id").count(), 1, "{message}");
}

#[tokio::test]
async fn a_renamed_project_keeps_its_composition_and_its_name_through_edits() {
    let world = World::new();
    let path = project(&world, &template()).await;
    let rename = async |body: Value| world.ask_with("PATCH", &path, None, &body).await;
    for name in [json!(null), json!(""), json!(7), json!("é".repeat(256))] {
        assert_has(&rename(json!({"name": name})).await, 422, r#""name""#);
    }
    let name = "é".repeat(255);
    assert_has(&rename(json!({"name": name})).await, 200, &name);
    let renamed = world.get(&format!("{path}?view=full")).await.json();
    assert_eq!(renamed["version"], 2);
    assert_eq!(renamed["render_request"], template());

    let edit = set(&json!({"text": "Bye"}));
    assert_eq!(world.post(&format!("{path}/ops"), &edit).await.status, 200);
    assert_eq!(world.get(&path).await.json()["name"], name);
    let stranger = world.key(Some("other"));
    let body = json!({"name": "Mine"});
    let response = world.ask_with("PATCH", &path, Some(&stranger), &body).await;
    assert_eq!(response.status, 404);
}
