//! While the store does not answer, nothing is shown as if it were not there, and what was committed
//! is answered as such.

use std::sync::atomic::Ordering;

use actors::ports::{Coordinator, WebhookSender};
use axum::http::StatusCode;
use cluster::model::JobId;
use framelane::roles::coordinator::HttpWebhooks;
use serde_json::{Value, json};

use super::world::{World, composition, id_of};

/// A server that remembers no render and cannot read any, and one of its renders.
async fn cut_off(adjust: impl FnOnce(&mut framelane::edge::EdgeConfig)) -> (World, JobId) {
    let first = World::new();
    let render = first.submit_keyed("once", composition().to_string()).await;
    let world = first.beside(adjust);
    set_readable(&world, false);
    (world, id_of(&render.json()))
}

fn set_readable(world: &World, is_readable: bool) {
    *world.store.unreadable.lock().unwrap() = (!is_readable).then_some("jobs/");
}

#[tokio::test]
async fn a_render_is_read_whole_or_not_at_all() {
    let (world, id) = cut_off(|_| {}).await;
    let uri = format!("/v1/renders/{id}");
    let refused = world.get(&uri).await;
    assert_eq!(
        (refused.status, refused.code().as_str()),
        (StatusCode::SERVICE_UNAVAILABLE, "not_ready")
    );
    set_readable(&world, true);
    let render = world.get(&uri).await.json();
    assert_eq!(render["metadata"], json!({"order": "42"}));
}

#[tokio::test]
async fn what_was_committed_is_answered_without_the_store() {
    let (world, id) = cut_off(|_| {}).await;
    let body = composition().to_string();
    let replay = world.submit_keyed("once", body).await;
    assert_eq!(replay.status, StatusCode::OK);
    assert_eq!(replay.json()["id"], id.to_string());
    let new = world.post("/v1/renders", &composition()).await;
    assert_eq!(new.status, StatusCode::ACCEPTED);
    let cancelled = world.delete(&format!("/v1/renders/{id}")).await;
    assert_eq!(cancelled.json()["status"], "cancelled");
    let events = world.get(&format!("/v1/renders/{id}/events")).await;
    let events = String::from_utf8(events.bytes.to_vec()).unwrap();
    assert!(events.contains("\"status\":\"cancelled\""), "{events}");
}

#[tokio::test]
async fn a_list_marks_what_could_not_be_read_and_does_not_wait_for_each_item() {
    let first = World::new();
    for _ in 0..40 {
        first.submit().await;
    }
    let world = first.beside(|_| {});
    set_readable(&world, false);
    let page = world.get("/v1/renders?limit=40").await;
    assert_eq!(page.status, StatusCode::OK);
    let page = page.json();
    let renders = page["data"].as_array().unwrap();
    assert_eq!(renders.len(), 40);
    assert!(renders.iter().all(|one| one["composition"] == Value::Null));
    let reads = world.store.failed_reads.load(Ordering::SeqCst);
    assert!(reads < 10, "{reads} of 40 were tried");
}

#[tokio::test]
async fn minutes_that_are_not_known_are_not_counted_as_none() {
    let (world, _) = cut_off(|config| config.quota.render_minutes = 1).await;
    let refused = world.post("/v1/renders", &composition()).await;
    assert_eq!(refused.code(), "not_ready");
    set_readable(&world, true);
    let admitted = world.post("/v1/renders", &composition()).await;
    assert_eq!(admitted.status, StatusCode::ACCEPTED);
}

#[tokio::test]
async fn an_event_waits_until_its_render_can_be_read() {
    let first = World::new();
    let endpoint = json!({"url": "http://127.0.0.1:1/hook"});
    first.post("/v1/webhooks", &endpoint).await;
    first.submit().await;
    let world = first.beside(|_| {});
    set_readable(&world, false);
    let state = world.coordinator.state();
    let delivery = state.deliveries.values().next().unwrap().as_ref().clone();
    let sender = HttpWebhooks::default();
    sender.attach(&world.edge);
    let body = || {
        let objects = world.store.objects.lock().unwrap();
        let mut bodies = objects
            .iter()
            .filter(|(key, _)| key.0.starts_with("webhooks/"));
        bodies.next().map(|(_, body)| body.clone())
    };
    let answered = sender.send(delivery.clone()).await;
    assert_eq!(answered.status, None);
    assert_eq!(body(), None, "it would be sent ever after");
    set_readable(&world, true);
    // Nobody listens there, but the body is made.
    sender.send(delivery).await;
    let body: Value = serde_json::from_slice(&body().unwrap()).unwrap();
    assert_eq!(body["data"]["object"]["metadata"], json!({"order": "42"}));
}
