//! Many requests at once get no more than one after the other: places of uploads, imports and
//! probes, and bytes of a quota.

use std::collections::BTreeSet;
use std::sync::atomic::Ordering;

use axum::body::Body;
use axum::http::StatusCode;
use cluster::command::{Command, Retention};
use framelane::edge::EdgeConfig;
use framelane::store::{ObjectStore as _, keys};
use futures::future::join_all;
use serde_json::{Value, json};

use super::batches::fail;
use super::world::{Answer, World, composition, id_of, post};

fn upload(size: u64) -> Value {
    json!({"content_type": "video/mp4", "filename": "a.mp4", "size_bytes": size})
}

fn import() -> Value {
    json!({"url": "https://a.example/b.mp4"})
}

/// A server on which many requests are checked before the first of them is committed.
pub(super) fn slow(adjust: impl FnOnce(&mut EdgeConfig)) -> World {
    let world = World::with(adjust);
    world.coordinator.delay.store(50, Ordering::SeqCst);
    world
}

/// Sends all of `requests` at the same time.
pub(super) async fn race(world: &World, requests: Vec<(&'static str, Value)>) -> Vec<Answer> {
    let racing = requests.into_iter().map(|(uri, body)| {
        let world = world.clone();
        tokio::spawn(async move { world.post(uri, &body).await })
    });
    join_all(racing)
        .await
        .into_iter()
        .map(Result::unwrap)
        .collect()
}

pub(super) fn with_status(answers: &[Answer], status: StatusCode) -> usize {
    answers
        .iter()
        .filter(|answer| answer.status == status)
        .count()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
async fn uploads_announced_at_once_stay_within_the_quota() {
    let world = slow(|config| config.quota.bytes = 5 << 20);
    let answers = race(&world, vec![("/v1/uploads", upload(1 << 20)); 50]).await;
    assert_eq!(with_status(&answers, StatusCode::CREATED), 5);
    assert_eq!(with_status(&answers, StatusCode::PAYMENT_REQUIRED), 45);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
async fn a_stored_request_counts_until_its_render_is_purged_or_its_record_expires() {
    let world = slow(|config| {
        config.quota.bytes = 1_000_000;
        config.limits.body_bytes = 2 << 20;
    });
    let text = json!({"type": "text", "text": "Hello ".repeat(1500), "duration": 1});
    let large = json!({"elements": vec![text; 200]});
    let usage = async || world.get("/v1/workspace/usage").await.json()["bytes_stored"].take();
    for is_purged in [true, false] {
        let answers = race(&world, vec![("/v1/renders", large.clone()); 6]).await;
        assert_eq!(with_status(&answers, StatusCode::PAYMENT_REQUIRED), 5);
        let accepted = answers.iter().find(|answer| answer.status.is_success());
        let job = id_of(&accepted.unwrap().json());
        fail(&world, job);
        let stored = world.store.get(&keys::composition(job)).await.unwrap();
        assert!(stored.len() > 1_800_000);
        assert_eq!(usage().await, stored.len());
        let refused = world.post("/v1/renders", &composition()).await;
        assert_eq!(refused.code(), "quota_exceeded");
        if is_purged {
            let path = format!("/v1/renders/{job}/purge");
            world.ask("POST", &path, None).await;
        } else {
            world.clock.0.fetch_add(2, Ordering::SeqCst);
            world.coordinator.apply(Command::Retain(Retention {
                jobs: 1,
                ..Retention::NONE
            }));
        }
        assert_eq!(usage().await, 0);
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
async fn renders_with_one_key_are_one_request_to_the_storage_quota() {
    let world = slow(|config| config.quota.bytes = 1);
    let racing = (0..20).map(|_| {
        let world = world.clone();
        tokio::spawn(async move { world.submit_keyed("once", composition().to_string()).await })
    });
    let answers = Vec::from_iter(join_all(racing).await.into_iter().map(Result::unwrap));
    assert_eq!(with_status(&answers, StatusCode::ACCEPTED), 1);
    assert_eq!(with_status(&answers, StatusCode::OK), 19);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
async fn imports_count_before_anybody_knows_their_length() {
    let world = slow(|config| config.quota.bytes = 1000);
    let answers = race(&world, vec![("/v1/imports", import()); 50]).await;
    assert_eq!(with_status(&answers, StatusCode::ACCEPTED), 10);
    assert_eq!(with_status(&answers, StatusCode::PAYMENT_REQUIRED), 40);
    // Renders are not refused for what may turn out to be small.
    world.submit().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
async fn a_workspace_has_so_many_uploads_imports_and_probes_open() {
    let world = slow(|config| config.limits.queued_per_workspace = 5);
    let probe = json!({"source_url": "https://a.example/b.mp4"});
    let probe = async || world.post("/v1/probe?wait=0", &probe).await;
    assert_eq!(probe().await.status, StatusCode::ACCEPTED);
    let kinds = [("/v1/uploads", upload(1)), ("/v1/imports", import())];
    let requests = kinds.iter().cycle().take(60).cloned().collect();
    let (accepted, refused): (Vec<Answer>, Vec<Answer>) = race(&world, requests)
        .await
        .into_iter()
        .partition(|answer| answer.status.is_success());
    assert_eq!(accepted.len(), 4);
    for refused in refused.iter().chain([&probe().await]) {
        assert_eq!(refused.code(), "queue_full");
        assert!(refused.header("retry-after").is_some());
    }
    // Queued renders are counted by themselves, and what is settled makes room.
    world.submit().await;
    let first = accepted[0].json();
    let path = match first["object"].as_str() {
        Some("import") => "/v1/imports",
        _ => "/v1/uploads",
    };
    let ended = format!("{path}/{}", first["id"].as_str().unwrap());
    assert!(world.delete(&ended).await.status.is_success());
    let again = race(&world, vec![("/v1/uploads", upload(1)); 10]).await;
    assert_eq!(with_status(&again, StatusCode::CREATED), 1);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
async fn requests_with_one_key_are_one_upload_to_every_limit() {
    let world = slow(|config| {
        config.limits.queued_per_workspace = 1;
        config.quota.bytes = 100;
    });
    let racing = (0..20).map(|_| {
        let request = post("/v1/uploads").header("idempotency-key", "once");
        let request = request.body(Body::from(upload(100).to_string())).unwrap();
        let world = world.clone();
        tokio::spawn(async move { world.send(request).await })
    });
    let answers: Vec<Answer> = join_all(racing)
        .await
        .into_iter()
        .map(Result::unwrap)
        .collect();
    assert_eq!(with_status(&answers, StatusCode::CREATED), 1);
    assert_eq!(with_status(&answers, StatusCode::OK), 19);
    let ids: BTreeSet<String> = answers
        .iter()
        .map(|answer| answer.json()["id"].to_string())
        .collect();
    assert_eq!(ids.len(), 1);
}
