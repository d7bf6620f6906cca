//! A wall clock that differs from log time.

use std::sync::atomic::Ordering;

use actors::ports::WebhookSender as _;
use serde_json::json;

use super::projects::assert_has;
use super::webhooks::{Receiver, deliveries, is_signed, registered, sender};
use super::world::{START, World};

const HOUR: u64 = 3_600_000;
const DAY: u64 = 24 * HOUR;
const KEYS: &str = "/admin/v1/keys";

/// A key that expires a day after [`START`].
async fn expiring_key(world: &World, admin: &str) -> String {
    let body = json!({"expires_at": "2026-01-02T00:00:00Z"});
    let created = world.ask_with("POST", KEYS, Some(admin), &body).await;
    created.json()["key"].as_str().unwrap().to_owned()
}

#[tokio::test]
async fn webhooks_are_signed_with_wall_time_and_rotate_by_log_time() {
    for wall in [START - 2 * HOUR, START + 31 * DAY] {
        let world = World::new();
        world.clock.set_wall(wall);
        let receiver = Receiver::default();
        let endpoint = registered(&world, &receiver.start().await).await;
        let path = format!("/v1/webhooks/{}", endpoint["id"].as_str().unwrap());
        world
            .post(&format!("{path}/rotate-secret"), &json!({}))
            .await;
        world.submit().await;
        sender(&world).send(deliveries(&world).remove(0)).await;
        world.post(&format!("{path}/test"), &json!({})).await;
        let seconds = (wall / 1000).to_string();
        assert_eq!(receiver.headers("webhook-timestamp"), [seconds.as_str(); 2]);
        for (index, signature) in receiver.headers("framelane-signature").iter().enumerate() {
            assert!(
                signature.starts_with(&format!("t={seconds},")),
                "{signature}"
            );
            assert!(is_signed(&receiver, index, &endpoint["secret"]));
        }
    }
}

#[tokio::test]
async fn a_key_expires_by_the_later_clock() {
    for (log, wall, status) in [
        (START, START + DAY - 1, 200),
        (START, START + 31 * DAY, 401),
        (START + DAY, START, 401),
    ] {
        let world = World::new();
        let key = expiring_key(&world, &world.key(None)).await;
        world.clock.0.store(log, Ordering::SeqCst);
        world.clock.set_wall(wall);
        let response = world.ask("GET", "/v1/renders", Some(&key)).await;
        assert_eq!(response.status, status, "log {log}, wall {wall}");
    }
}

#[tokio::test]
async fn no_key_is_created_that_the_wall_clock_has_expired() {
    let world = World::new();
    world.clock.set_wall(START + 31 * DAY);
    let body = json!({"expires_at": "2026-01-02T00:00:00Z"});
    assert_has(&world.post(KEYS, &body).await, 422, "expires_at");
}

#[tokio::test]
async fn retention_ignores_the_wall_clock() {
    let world = World::new();
    let job = world.submit().await;
    world.complete(job, b"video").await;
    world.clock.set_wall(START + 31 * DAY);
    let download = world.get(&format!("/v1/renders/{job}/download")).await;
    assert_eq!(download.status, 302);
}
