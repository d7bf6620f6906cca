//! `/admin/v1/workspaces` and `/admin/v1/usage`.

use std::sync::Arc;
use std::time::Duration;

use actors::ports::Coordinator as _;
use axum::body::Body;
use cluster::State;
use cluster::model::Level;
use futures::channel::oneshot;
use serde_json::{Value, json};

use super::access::{PUBLIC, operations};
use super::batches::{feed, path_of, request, unfinished};
use super::hosted::set_time;
use super::projects::assert_has;
use super::world::{Answer, World, composition, id_of, post};

const DEFAULT: &str = "/admin/v1/workspaces/default";
const ERASE: &str = "/admin/v1/workspaces/default/erase";

async fn patch(world: &World, body: &Value) -> Answer {
    world.ask_with("PATCH", DEFAULT, None, body).await
}

async fn set_status(world: &World, status: &str) {
    let response = patch(world, &json!({"status": status})).await;
    assert_eq!(response.json()["status"], status);
}

#[tokio::test]
async fn workspaces_are_listed_by_name_with_their_usage() {
    let world = World::with(|config| config.quota.provider_characters = 900);
    assert_eq!(world.get(DEFAULT).await.status, 404);
    world.narrate(world.submit().await, 40).await;
    let own = world.get("/v1/workspace/usage").await.json();
    patch(&world, &json!({"overrides": {"render_minutes": 50}})).await;
    let expected = json!({
        "name": "default", "status": "active", "keys": 0, "has_data": true,
        "usage": {"renders": 1, "cpu_ms": 0, "render_minutes": 0.167, "provider_characters": 40, "bytes_stored": own["bytes_stored"]},
        "quota": {"render_minutes": 50, "bytes": null, "provider_characters": 900},
        "overrides": {"render_minutes": 50},
    });
    assert_eq!(world.get(DEFAULT).await.json(), expected);
    let admin = world.key(None);
    world.key(Some("ads"));
    world.key(Some("ads"));
    let list = world
        .ask("GET", "/admin/v1/workspaces", Some(&admin))
        .await
        .json();
    assert_eq!(list["data"][0]["keys"], 2);
    assert_eq!(list["data"].as_array().unwrap()[1..], [expected]);
}

#[tokio::test]
async fn a_workspace_with_only_a_configured_quota_is_listed() {
    let world = World::with(|config| {
        let quota = config.quota.workspaces.entry("default".into()).or_default();
        quota.render_minutes = Some(5);
    });
    let list = world.get("/admin/v1/workspaces").await.json();
    assert_eq!(list["data"][0]["quota"]["render_minutes"], 5);
    assert_eq!(list["data"][0]["has_data"], false);
    assert_eq!(world.get(DEFAULT).await.json(), list["data"][0]);
}

#[tokio::test]
async fn overrides_are_merged_and_take_precedence_over_the_settings() {
    let world = World::with(|config| config.quota.bytes = 1);
    world.complete(world.submit().await, b"video").await;
    let mut long = composition();
    long["duration"] = json!(60);
    for (overrides, status, text) in [
        (json!({}), 402, "bytes"),
        (json!({"bytes": 0}), 202, "queued"),
        (json!({"render_minutes": 1}), 402, "1 minutes"),
        (json!({"render_minutes": null}), 202, "queued"),
        (json!({"bytes": null}), 402, "bytes"),
    ] {
        let response = patch(&world, &json!({"overrides": overrides})).await;
        assert_eq!(response.status, 200);
        assert_has(&world.post("/v1/renders", &long).await, status, text);
    }
    patch(&world, &json!({"overrides": {"render_minutes": 1}})).await;
    let batch = json!({"render_request": long, "rows": [{}]});
    for (is_strict, text) in [(false, "the batch needs"), (true, "needs 60 seconds")] {
        let other = world.beside(|config| config.quota.strict = is_strict);
        assert_has(&other.post("/v1/batches", &batch).await, 402, text);
    }
}

#[tokio::test]
async fn invalid_changes_and_periods_name_their_field() {
    let world = World::new();
    for (body, field) in [
        (json!([]), ""),
        (json!({"status": "erased"}), "status"),
        (json!({"status": "suspended", "quota": {}}), "quota"),
        (json!({"overrides": null}), "overrides"),
        (json!({"overrides": {"bytes": -1}}), "overrides.bytes"),
        (json!({"overrides": {"minutes": 1}}), "overrides.minutes"),
    ] {
        let response = patch(&world, &body).await;
        assert_eq!(response.status, 422, "{body}");
        assert_eq!(response.json()["error"]["details"][0]["path"], field);
    }
    let response = world.ask("PATCH", "/admin/v1/workspaces/a%2Fb", None).await;
    assert_has(&response, 422, "workspace name");
    assert_eq!(world.coordinator.state().applied.0, 0);
    for (query, field) in [
        ("from=2026-01-02&to=2026-01-01", "from"),
        ("from=2025-01-01&to=2026-02-05", "from"),
        ("from=1969-12-31", "from"),
        ("to=2026-02-29", "to"),
        ("workspace=A", "workspace"),
        ("format=xml", "format"),
    ] {
        let response = world.get(&format!("/admin/v1/usage?{query}")).await;
        assert_eq!(response.status, 400, "{query}");
        assert_eq!(response.json()["error"]["details"][0]["path"], field);
    }
}

#[tokio::test]
async fn usage_has_a_row_for_each_busy_day_and_workspace() {
    let world = World::new();
    world.narrate(world.submit().await, 40).await;
    set_time(&world, 2 * 86_400);
    let key = world.key(Some("ads"));
    let render = world
        .ask_with("POST", "/v1/renders", Some(&key), &composition())
        .await;
    world.complete(id_of(&render.json()), b"ad").await;
    let admin = world.key(None);
    let header = "date,workspace,renders,output_ms,bytes_out,tasks,transcribed_ms,voice_characters,provider_characters";
    let first = "2026-01-01,default,1,10000,5,0,0,0,40";
    let second = "2026-01-03,ads,1,10000,2,0,0,0,0";
    for (query, lines) in [
        ("from=2025-01-01&to=2026-02-04", vec![header, first, second]),
        ("from=2026-01-01&to=2026-01-01", vec![header, first]),
        ("from=2026-01-02&to=2026-01-02", vec![header]),
        ("workspace=ads", vec![header, second]),
    ] {
        let path = format!("/admin/v1/usage?format=csv&{query}");
        let csv = world.ask("GET", &path, Some(&admin)).await;
        assert_eq!(csv.bytes, lines.join("\r\n") + "\r\n", "{query}");
    }
    let usage = world.ask("GET", "/admin/v1/usage", Some(&admin)).await;
    let expected = json!({
        "date": "2026-01-01", "workspace": "default", "renders": 1, "output_ms": 10_000, "bytes_out": 5, "tasks": 0,
        "counters": {"provider_characters": 40},
    });
    assert_eq!(usage.json()["data"][0], expected);
}

#[tokio::test]
async fn suspension_closes_every_route_with_and_without_keys() {
    let open = World::new();
    let job = open.submit().await;
    let path = format!("/v1/renders/{job}?wait=60");
    let mut waiting = Box::pin(open.get(&path));
    assert!(futures::poll!(&mut waiting).is_pending());
    set_status(&open, "suspended").await;
    assert_has(&waiting.await, 403, "workspace_suspended");

    let keyed = open.beside(|_| {});
    let key = keyed.key(Some("default"));
    let mut routes = operations(&open, "/v1/");
    routes.retain(|(_, path)| !PUBLIC.contains(&path.as_str()));
    routes.push(("POST".to_owned(), "/mcp".to_owned()));
    for (method, path) in routes {
        for (world, key) in [(&open, None), (&keyed, Some(key.as_str()))] {
            let response = world.ask(&method, &path, key).await;
            assert_eq!(response.code(), "workspace_suspended", "{method} {path}");
        }
    }
    let other = keyed.key(Some("default2"));
    assert_eq!(
        keyed.ask("GET", "/v1/renders", Some(&other)).await.status,
        200
    );
    assert_has(&open.get("/admin/v1/jobs").await, 200, &job.to_string());
}

#[tokio::test]
async fn signed_urls_work_again_after_a_suspension() {
    let world = World::new();
    feed(&world);
    let batch = path_of(&world.post("/v1/batches", &request(1)).await);
    let job = unfinished(&world, 1).await[0];
    world.complete(job, b"video").await;
    let mut urls = Vec::new();
    for path in [batch, format!("/v1/renders/{job}")] {
        let response = world.get(&format!("{path}/download")).await;
        urls.push(("GET", response.header("location").unwrap().to_owned()));
    }
    let body = json!({"filename": "a.mp4", "content_type": "video/mp4", "size_bytes": 2, "multipart": true});
    let upload = world.post("/v1/uploads", &body).await.json();
    urls.push((
        "PUT",
        upload["parts"][0]["url"].as_str().unwrap().to_owned(),
    ));
    for (method, url) in urls {
        set_status(&world, "suspended").await;
        assert_has(
            &world.ask(method, &url, None).await,
            403,
            "workspace_suspended",
        );
        set_status(&world, "active").await;
        let response = world.ask(method, &url, None).await;
        assert!(response.status.is_success(), "{url}: {response:?}");
    }
}

#[tokio::test]
async fn a_batch_submits_no_row_while_its_workspace_is_suspended() {
    let world = World::new();
    feed(&world);
    path_of(&world.post("/v1/batches", &request(2)).await);
    let first = unfinished(&world, 1).await[0];
    set_status(&world, "suspended").await;
    world.complete(first, b"video").await;
    let next = tokio::time::timeout(Duration::from_millis(200), unfinished(&world, 1));
    assert!(next.await.is_err());
    let batches = world.get("/admin/v1/batches").await.json();
    assert_eq!(batches["data"][0]["waiting_reason"], "suspended");
    assert_eq!(batches["data"][0]["rows"]["completed"], 1);
    set_status(&world, "active").await;
    unfinished(&world, 1).await;
}

#[tokio::test]
async fn erasure_needs_a_suspension_and_rejects_requests_in_flight() {
    let world = World::new();
    let (sender, body) = oneshot::channel::<String>();
    let body = Body::from_stream(futures::stream::once(body));
    let mut in_flight = Box::pin(world.send(post("/v1/renders").body(body).unwrap()));
    assert!(futures::poll!(&mut in_flight).is_pending());

    assert_has(&world.ask("POST", ERASE, None).await, 409, "Suspend it");
    set_status(&world, "suspended").await;
    for _ in 0..2 {
        assert_has(&world.ask("POST", ERASE, None).await, 202, "erasing");
    }
    assert_has(
        &patch(&world, &json!({"status": "active"})).await,
        409,
        "being erased",
    );
    assert_has(
        &world.ask("POST", "/admin/v1/keys", None).await,
        409,
        "erasing",
    );
    sender.send(composition().to_string()).unwrap();
    assert_has(&in_flight.await, 403, "workspace_suspended");
    assert!(
        world
            .store
            .keys()
            .iter()
            .all(|key| key.starts_with("acts-v1/"))
    );
}

#[tokio::test]
async fn below_the_level_only_reads_and_plain_keys_work() {
    let world = World::new();
    let mut state = State::default();
    state.level = Level::LATE_USAGE;
    world.coordinator.restore(&Arc::new(state));
    let keys = "/admin/v1/keys";
    for (method, path, body) in [
        ("PATCH", DEFAULT, json!({"status": "suspended"})),
        ("POST", ERASE, json!({})),
        (
            "POST",
            "/v1/renders",
            json!({"elements": [{"type": "text", "text": "a", "duration": 1}]}),
        ),
        (
            "POST",
            "/v1/projects",
            json!({"name": "a", "render_request": {"elements": [{"type": "text", "text": "a", "duration": 1}]}}),
        ),
        ("POST", keys, json!({"scope": "read"})),
        ("POST", keys, json!({"expires_at": "2030-01-01T00:00:00Z"})),
    ] {
        assert_has(
            &world.ask_with(method, path, None, &body).await,
            503,
            "not_ready",
        );
    }
    assert_eq!(world.coordinator.state().applied.0, 0);
    assert_eq!(world.store.keys(), [""; 0]);
    assert_has(
        &world.get("/readyz").await,
        503,
        "at level 14, and needs level 25",
    );
    *world.observer.voters.lock().unwrap() = vec![framelane::edge::MemberBody {
        id: 3,
        address: "10.0.0.3:7900".to_owned(),
        reachable: false,
        lag: None,
    }];
    assert_has(
        &world.get("/readyz").await,
        503,
        "remove coordinator 3 at 10.0.0.3:7900",
    );
    assert_eq!(world.get("/admin/v1/workspaces").await.status, 200);
    assert_eq!(
        world.post(keys, &json!({"scope": "full"})).await.status,
        201
    );
}
