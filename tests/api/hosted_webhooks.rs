//! Webhook signatures, secrets and the delivery log in the hosted dialect.

use std::collections::BTreeMap;

use actors::ports::{Coordinator, WebhookSender};
use cluster::command::DeliveryVerdict;
use cluster::model::RanTime;
use hmac::{Hmac, KeyInit, Mac};
use serde_json::{Value, json};
use sha2::Sha256;

use super::hosted::{assert_fields, set_time};
use super::webhooks::{Receiver, deliveries, is_signed, registered, sender, settle};
use super::world::{START, World, composition};

/// The hosted product's check of each request: the key is the secret's text, and the last `v1` counts.
fn verify(receiver: &Receiver, secret: &Value) -> Vec<bool> {
    let key = secret.as_str().unwrap().as_bytes();
    let mut results = Vec::new();
    for (header, body) in receiver
        .headers("framelane-signature")
        .iter()
        .zip(receiver.bodies())
    {
        let fields: BTreeMap<_, _> = header
            .split(',')
            .filter_map(|field| field.split_once('='))
            .collect();
        let mut mac = Hmac::<Sha256>::new_from_slice(key).unwrap();
        mac.update(fields["t"].as_bytes());
        mac.update(b".");
        mac.update(&body);
        results.push(hex::encode(mac.finalize().into_bytes()) == fields["v1"]);
    }
    results
}

fn path_of(endpoint: &Value, rest: &str) -> String {
    format!("/v1/webhooks/{}{rest}", endpoint["id"].as_str().unwrap())
}

#[tokio::test]
async fn one_secret_signs_every_request_and_rotates_without_overlap() {
    let (world, receiver) = (World::hosted(), Receiver::default());
    let url = receiver.start().await;
    let first = registered(&world, &url).await;
    let second = registered(&world, &url).await;
    assert_eq!(first["secret"], second["secret"]);
    let job = world.submit().await;
    let mut body = composition();
    body["webhook_url"] = json!(url);
    world.post("/v1/renders", &body).await;

    // Two endpoints, a `webhook_url`, a progress event and a test event.
    let send_all = async || {
        for delivery in deliveries(&world) {
            sender(&world).send(delivery).await;
        }
        let state = world.coordinator.state();
        let endpoint = state.endpoints.values().next().unwrap().clone();
        sender(&world)
            .progress(endpoint, state.jobs[&job].clone())
            .await;
        world.ask("POST", &path_of(&first, "/test"), None).await;
    };
    send_all().await;
    let path = path_of(&second, "/rotate-secret");
    let rotated = world.ask("POST", &path, None).await.json();
    send_all().await;

    let (old, new) = (&first["secret"], &rotated["secret"]);
    assert_eq!(verify(&receiver, old), [[true; 5], [false; 5]].concat());
    assert_eq!(verify(&receiver, new), [[false; 5], [true; 5]].concat());
    assert!(is_signed(&receiver, 5, new) && !is_signed(&receiver, 5, old));
    assert_eq!(
        world.get("/v1/webhooks/secret").await.json()["secret"],
        *new
    );
    let key = world.key(Some("other"));
    assert_eq!(world.ask("POST", &path, Some(&key)).await.status, 404);
}

#[tokio::test]
async fn native_events_keep_their_signature_and_have_the_job_fields_of_their_time() {
    let (world, receiver) = (World::new(), Receiver::default());
    let endpoint = registered(&world, &receiver.start().await).await;
    let job = world.submit().await;
    set_time(&world, 1);
    world.complete(job, b"video").await;
    sender(&world).send(deliveries(&world).remove(0)).await;
    assert_eq!(verify(&receiver, &endpoint["secret"]), [false]);
    let event: Value = serde_json::from_slice(&receiver.bodies()[0]).unwrap();
    let expected = json!({
        "status": "queued", "updated_at": "2026-01-01T00:00:00.000Z", "completed_at": null,
        "progress_percent": 0, "progress_stage": null,
    });
    assert_fields(&event["data"]["object"], &expected);
}

#[tokio::test]
async fn the_log_has_a_row_per_attempt_and_pages_within_a_delivery() {
    let world = World::hosted();
    let endpoint = registered(&world, "https://app.invalid/hook").await;
    assert_fields(
        &endpoint,
        &json!({"enabled": true, "last_delivery_at": null}),
    );
    let mut jobs = Vec::new();
    for seconds in 0..3 {
        set_time(&world, seconds);
        jobs.push(world.submit().await.to_string());
    }
    let log = deliveries(&world);
    for (index, status) in [(0, 500), (1, 502), (1, 503)] {
        let retry = DeliveryVerdict::Retry(RanTime(START + 30_000));
        settle(&world, &log[index], Some(status), retry);
    }
    settle(&world, &log[0], Some(204), DeliveryVerdict::Delivered);

    let mut path = Some(path_of(&endpoint, "/deliveries?limit=1"));
    for expected in [
        json!({"job_id": jobs[2], "status": "pending", "attempted_at": null}),
        json!({"status_code": 503, "attempt_number": 2, "next_retry_at": "2026-01-01T00:00:30.000Z"}),
        json!({"status_code": 502, "attempt_number": 1, "next_retry_at": null}),
        json!({"status_code": 204, "status": "delivered", "delivery_id": log[0].id.to_string()}),
        json!({"status_code": 500, "status": "failed", "event_type": "render.queued"}),
    ] {
        let page = world.get(&path.unwrap()).await.json();
        assert_fields(&page["data"][0], &expected);
        let cursor = page["next_cursor"].as_str();
        path = cursor
            .map(|cursor| path_of(&endpoint, &format!("/deliveries?limit=1&cursor={cursor}")));
    }
    assert_eq!(path, None);

    let read = world.get(&path_of(&endpoint, "")).await.json();
    assert_eq!(read["last_delivery_at"], "2026-01-01T00:00:01.000Z");
    assert_eq!(world.get("/v1/webhooks").await.json()["data"][0], read);

    for _ in 0..46 {
        world.submit().await;
    }
    for (rest, count) in [("/deliveries", 50), ("/deliveries?status=failed", 3)] {
        let page = world.get(&path_of(&endpoint, rest)).await.json();
        assert_eq!(page["data"].as_array().unwrap().len(), count, "{rest}");
    }
}
