//! The quota of minutes, for renders whose sources determine their duration.

use std::sync::atomic::Ordering;

use actors::ports::Coordinator as _;
use cluster::model::{JobId, JobStatus};
use serde_json::{Value, json};

use super::batches::{feed, path_of};
use super::projects::{assert_has, project};
use super::world::{World, id_of};

/// A server with a quota of one minute.
fn limited(is_strict: bool) -> World {
    World::with(|config| {
        config.quota.render_minutes = 1;
        config.quota.strict = is_strict;
    })
}

/// A pending upload.
pub(super) async fn upload(world: &World, key: Option<&str>) -> Value {
    let body = json!({"content_type": "video/mp4", "filename": "a.mp4", "size_bytes": 4});
    world
        .ask_with("POST", "/v1/uploads", key, &body)
        .await
        .json()
}

/// Makes an upload or import ready, as a video of `seconds`.
pub(super) async fn ingest(world: &World, asset: &Value, seconds: u64) {
    let color = json!({"matrix": "bt709", "range": "limited"});
    let probe =
        json!({"container": "mp4", "codecs": ["h264"], "duration": seconds, "color": color});
    let id = asset["id"].as_str().unwrap().parse().unwrap();
    world.ingest_as(id, "video/mp4", &probe.to_string()).await;
}

/// A composition that is as long as `asset`.
pub(super) fn playing(asset: &Value) -> Value {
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

async fn submit(world: &World, request: &Value) -> JobId {
    id_of(&world.post("/v1/renders", request).await.json())
}

/// A composition of `seconds`.
fn lasting(seconds: u64) -> Value {
    json!({"duration": seconds, "elements": []})
}

/// A composition as long as its speech.
fn spoken() -> Value {
    json!({"elements": [{"type": "audio", "speech": {"text": "Hello"}}]})
}

/// Plans `job` with 10 s.
async fn plan(world: &World, job: JobId) {
    world.begin(job).await;
    world.plan(job, 2).await;
}

/// The render or batch at `path`, once it has finished.
async fn finished(world: &World, path: &str) -> Value {
    world.get(&format!("{path}?wait=30")).await.json()
}

async fn assert_over_quota(world: &World, job: JobId, amounts: &str) {
    let render = finished(world, &format!("/v1/renders/{job}")).await;
    assert_eq!(render["error"]["code"], "quota_exceeded", "{render}");
    let message = render["error"]["message"].as_str().unwrap();
    assert!(message.contains(amounts), "{message}");
}

fn status(world: &World, job: JobId) -> JobStatus {
    world.coordinator.state().jobs[&job].status
}

#[tokio::test]
async fn a_strict_quota_fails_only_the_plans_that_do_not_fit() {
    let world = limited(true);
    submit(&world, &lasting(35)).await;
    let mut jobs = Vec::new();
    for _ in 0..4 {
        jobs.push(submit(&world, &spoken()).await);
    }
    for job in &jobs {
        plan(&world, *job).await;
    }
    feed(&world);
    for job in &jobs[2..] {
        assert_over_quota(&world, *job, "needs 10 seconds of video, and 5 seconds").await;
    }
    for job in &jobs[..2] {
        assert_eq!(status(&world, *job), JobStatus::Processing);
    }
}

#[tokio::test]
async fn an_upload_that_arrives_after_admission_is_checked_by_any_leader() {
    let world = limited(true);
    submit(&world, &lasting(55)).await;
    let asset = upload(&world, None).await;
    let job = submit(&world, &playing(&asset)).await;
    world.clock.0.fetch_add(1000, Ordering::SeqCst);
    ingest(&world, &asset, 10).await;
    let leader = world.beside(|config| {
        config.quota.render_minutes = 1;
        config.quota.strict = true;
    });
    leader.clock.0.fetch_add(1000, Ordering::SeqCst);
    feed(&leader);
    plan(&leader, job).await;
    assert_over_quota(&leader, job, "needs 10 seconds").await;
}

#[tokio::test]
async fn a_lower_quota_fails_no_render_of_known_length_and_none_in_progress() {
    let world = World::with(|config| config.quota.strict = true);
    submit(&world, &lasting(600)).await;
    let known = submit(&world, &lasting(10)).await;
    let rendering = submit(&world, &spoken()).await;
    let unknown = submit(&world, &spoken()).await;
    plan(&world, rendering).await;
    world.render(rendering, &[0]).await;
    let lower = json!({"overrides": {"render_minutes": 1}});
    world
        .ask_with("PATCH", "/admin/v1/workspaces/default", None, &lower)
        .await;
    feed(&world);
    plan(&world, known).await;
    plan(&world, unknown).await;
    assert_over_quota(&world, unknown, "and 0 seconds").await;
    for job in [known, rendering] {
        assert_eq!(status(&world, job), JobStatus::Processing);
    }
}

#[tokio::test]
async fn a_batch_submits_no_row_after_one_whose_plan_exceeds_the_quota() {
    let world = limited(true);
    let other = submit(&world, &lasting(55)).await;
    feed(&world);
    let mut template = spoken();
    template["variables"] = json!({});
    let batch = json!({"render_request": template, "rows": [{}, {}, {}]});
    let path = path_of(&world.post("/v1/batches", &batch).await);
    let mut applied = world.coordinator.applied();
    let row = loop {
        if let Some(row) = world
            .coordinator
            .state()
            .active
            .keys()
            .find(|job| **job != other)
        {
            break *row;
        }
        applied.changed().await.unwrap();
    };
    plan(&world, row).await;
    let batch = finished(&world, &path).await;
    assert_eq!(batch["error"]["code"], "quota_exceeded", "{batch}");
    assert_eq!(batch["rows"]["failed"], 1);
    assert_eq!(batch["rows"]["cancelled"], 2);
}
