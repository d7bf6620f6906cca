//! Purging renders; listing uploads; deleting uploads and imports.

use std::sync::Arc;

use actors::ports::Coordinator as _;
use cluster::command::Command;
use cluster::model::{Digest, Endpoint, EndpointId, EventKind, Level, LogTime, Sealed, Secret};
use framelane::store::{ObjectStore as _, keys, segment_cache};
use serde_json::{Value, json};

use super::world::{Answer, World, id_of, post};

fn clip() -> Value {
    json!({"content_type": "video/mp4", "filename": "clip.mp4"})
}

fn import() -> Value {
    json!({"url": "https://example.com/clip.mp4"})
}

/// Creates a ready asset, always with the same idempotency key, and returns its path.
async fn ready(world: &World, route: &str, body: &Value) -> String {
    let request = post(route).header("idempotency-key", "same");
    let asset = world
        .send(request.body(body.to_string().into()).unwrap())
        .await
        .json();
    let id = asset["id"].as_str().unwrap();
    world.ingest(id.parse().unwrap()).await;
    format!("{route}/{id}")
}

async fn purge(world: &World, path: &str) -> Answer {
    world.ask("POST", &format!("{path}/purge"), None).await
}

fn stored_bytes(world: &World) -> u64 {
    world
        .coordinator
        .state()
        .stored_bytes("default", LogTime(0))
}

#[track_caller]
fn assert_error(response: &Answer, status: u16, text: &str) {
    let body = response.json().to_string();
    assert!(response.status == status && body.contains(text), "{body}");
}

#[tokio::test]
async fn a_purge_deletes_files_and_cache_entries_and_keeps_the_record() {
    let world = World::new();
    let job = world.submit().await;
    let path = format!("/v1/renders/{job}");
    let purge = format!("{path}/purge");
    assert_error(&world.ask("POST", &purge, None).await, 409, "queued");
    world.complete(job, b"film").await;
    let output = world.coordinator.state().jobs[&job]
        .artifact
        .clone()
        .unwrap();
    let key = Digest([1; 32]);
    let entry = segment_cache::Entry {
        workspace: "default",
        job,
        key,
        context: key,
    };
    entry
        .save(&*world.store, &output.object, false)
        .await
        .unwrap();
    let before = world.get(&path).await.json();
    let request = world.coordinator.state().jobs[&job].request.size;
    assert_eq!(stored_bytes(&world), request + 4);

    for _ in 0..2 {
        let after = world.ask("POST", &purge, None).await.json();
        assert_eq!(after["status"], "completed");
        assert_eq!(after["composition"], before["composition"]);
        assert!(after["output"]["url"].is_null());
        assert_eq!(world.store.keys(), [keys::composition(job).0]);
    }
    assert_eq!(stored_bytes(&world), 0);
    let url = before["output"]["url"].as_str().unwrap();
    for uri in [
        &url[url.find("/files").unwrap()..],
        &format!("{path}/download"),
    ] {
        assert_error(&world.get(uri).await, 410, "purged");
    }
}

#[tokio::test]
async fn an_asset_is_deleted_once_no_unfinished_render_uses_it() {
    for (route, body) in [("/v1/uploads", clip()), ("/v1/imports", import())] {
        let world = World::new();
        let path = ready(&world, route, &body).await;
        let asset = world.get(&path).await.json();
        let composition =
            json!({"elements": [{"type": "video", "source_url": asset["source_url"]}]});
        let job = id_of(&world.post("/v1/renders", &composition).await.json());
        assert_error(&purge(&world, &path).await, 409, &job.to_string());
        world.delete(&format!("/v1/renders/{job}")).await;
        let request = world.coordinator.state().jobs[&job].request.size;
        assert_eq!(stored_bytes(&world), request + 4);
        assert_error(&world.delete(&path).await, 409, "/purge");
        assert_eq!(purge(&world, &path).await.json(), asset);
        assert_eq!(stored_bytes(&world), request);
        assert_eq!(world.get(&path).await.status, 404);
        assert_eq!(purge(&world, &path).await.status, 404);
        assert_ne!(ready(&world, route, &body).await, path);
    }
}

#[tokio::test]
async fn a_deleted_upload_keeps_its_undelivered_event() {
    let world = World::new();
    let upload = world.post("/v1/uploads", &clip()).await.json();
    let path = format!("/v1/uploads/{}", upload["id"].as_str().unwrap());
    world.coordinator.apply(Command::CreateEndpoint(Endpoint {
        id: EndpointId(1),
        workspace: "default".into(),
        url: String::new(),
        events: vec![EventKind::AssetFailed],
        secret: Secret {
            current: Sealed(Vec::new()),
            previous: None,
        },
        disabled: None,
        created_at: LogTime(0),
    }));
    assert_error(&purge(&world, &path).await, 409, "unfinished");
    world.delete(&path).await;
    assert_eq!(purge(&world, &path).await.json()["status"], "failed");
    let state = world.coordinator.state();
    let event = state.deliveries.values().next().unwrap().event.id;
    assert_eq!(world.store.keys(), [keys::event_body(event).0]);
}

#[tokio::test]
async fn deleting_needs_the_level_and_the_owning_workspace() {
    let world = World::new();
    let job = world.submit().await;
    world.complete(job, b"film").await;
    let upload = ready(&world, "/v1/uploads", &clip()).await;
    let (own, other) = (world.key(Some("default")), world.key(Some("other")));
    let mut state = world.coordinator.state();
    Arc::make_mut(&mut state).level = Level(7);
    world.coordinator.restore(&state);
    for path in [
        format!("/v1/renders/{job}/purge"),
        format!("{upload}/purge"),
    ] {
        assert_eq!(world.ask("POST", &path, Some(&other)).await.status, 404);
        assert_error(
            &world.ask("POST", &path, Some(&own)).await,
            503,
            "needs level 25",
        );
    }
    assert_eq!(world.coordinator.state(), state, "nothing was proposed");
    assert_eq!(
        world.ask("GET", "/v1/uploads", Some(&other)).await.json()["data"],
        json!([])
    );
}

#[tokio::test]
async fn uploads_are_listed_newest_first_and_a_cursor_survives_a_deletion() {
    let world = World::new();
    let older = world.post("/v1/uploads", &clip()).await.json();
    let path = ready(&world, "/v1/uploads", &clip()).await;
    ready(&world, "/v1/imports", &import()).await;
    assert_eq!(
        world.get("/v1/uploads?status=pending").await.json()["data"],
        json!([older])
    );
    let first = world.get("/v1/uploads?limit=1").await.json();
    assert_eq!(first["data"], json!([purge(&world, &path).await.json()]));
    let next = format!(
        "/v1/uploads?cursor={}",
        first["next_cursor"].as_str().unwrap()
    );
    assert_eq!(
        world.get(&next).await.json(),
        json!({"data": [older], "has_more": false, "next_cursor": null})
    );
}

#[tokio::test]
async fn a_purge_leaves_nothing_of_the_composition_but_its_outline() {
    let world = World::new();
    let job = world.submit().await;
    let path = format!("/v1/renders/{job}");
    let before = world.delete(&path).await.json();
    assert_eq!(purge(&world, &path).await.status, 200);
    let stored = world.store.get(&keys::composition(job)).await.unwrap();
    assert!(!String::from_utf8_lossy(&stored).contains("Hello"));
    let after = world.beside(|_| {}).get(&path).await.json();
    for field in ["composition", "metadata", "warnings"] {
        assert_eq!(after[field], before[field], "{field}");
    }
    let admin = format!("/admin/v1/jobs/{job}");
    assert_eq!(world.get(&format!("{admin}/composition")).await.status, 404);
    assert_error(
        &world.ask("POST", &format!("{admin}/retry"), None).await,
        409,
        "purged",
    );
}
