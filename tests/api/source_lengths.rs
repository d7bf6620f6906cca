//! The quota of minutes, for renders whose sources determine their duration.
#![expect(clippy::unwrap_used, reason = "a test may panic")]

use serde_json::{Value, json};

use super::projects::{assert_has, project};
use super::world::World;

/// A server with a quota of one minute.
fn limited(is_strict: bool) -> World {
    World::with(|config| {
        config.quota.render_minutes = 1;
        config.quota.strict = is_strict;
    })
}

/// A pending upload.
async fn upload(world: &World, key: Option<&str>) -> Value {
    let body = json!({"content_type": "video/mp4", "filename": "a.mp4", "size_bytes": 4});
    world
        .ask_with("POST", "/v1/uploads", key, &body)
        .await
        .json()
}

/// Makes an upload or import ready, as a video of `seconds`.
async fn ingest(world: &World, asset: &Value, seconds: u64) {
    let color = json!({"matrix": "bt709", "range": "limited"});
    let probe =
        json!({"container": "mp4", "codecs": ["h264"], "duration": seconds, "color": color});
    let id = asset["id"].as_str().unwrap().parse().unwrap();
    world.ingest_as(id, "video/mp4", &probe.to_string()).await;
}

/// A composition that is as long as `asset`.
fn playing(asset: &Value) -> Value {
    let url = format!(
        "http://localhost/v1/sources/{}",
        asset["id"].as_str().unwrap()
    );
    json!({"elements": [{"type": "video", "source_url": url}]})
}

#[tokio::test]
async fn a_strict_quota_knows_the_length_of_an_upload_or_import_on_every_route() {
    let world = limited(true);
    let import = json!({"url": "https://a.example/b.mp4"});
    let import = world.post("/v1/imports", &import).await.json();
    for asset in [upload(&world, None).await, import] {
        ingest(&world, &asset, 300).await;
        let render = playing(&asset);
        let mut dry_run = render.clone();
        dry_run["dry_run"] = true.into();
        let mut template = render.clone();
        template["variables"] = json!({});
        let batch = json!({"render_request": template, "rows": [{}]});
        let of_project = project(&world, &render).await + "/renders";
        for (path, body, status) in [
            ("/v1/renders", &render, 402),
            (&of_project, &json!({}), 402),
            ("/v1/batches", &batch, 402),
            ("/v1/preview", &dry_run, 200),
        ] {
            assert_has(&world.post(path, body).await, status, "needs 300 seconds");
        }
    }
}

#[tokio::test]
async fn a_queued_render_counts_with_the_length_of_its_upload_on_every_server() {
    let world = limited(false);
    let asset = upload(&world, None).await;
    ingest(&world, &asset, 300).await;
    assert_has(
        &world.post("/v1/renders", &playing(&asset)).await,
        202,
        "queued",
    );
    let other = world.beside(|config| config.quota.render_minutes = 1);
    for server in [&world, &other] {
        assert_has(
            &server.post("/v1/renders", &playing(&asset)).await,
            402,
            "quota_exceeded",
        );
    }
}

#[tokio::test]
async fn the_length_of_another_workspaces_upload_is_not_disclosed() {
    let world = limited(true);
    let ours = world.key(Some("ours"));
    let theirs = world.key(Some("theirs"));
    let asset = upload(&world, Some(&theirs)).await;
    ingest(&world, &asset, 300).await;
    let response = world
        .ask_with("POST", "/v1/renders", Some(&ours), &playing(&asset))
        .await;
    assert_has(&response, 202, "render_");
}
