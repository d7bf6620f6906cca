//! Failed deliveries to a destination: their event, their counts in a batch, their retry, and their outputs' retention.

use std::sync::Arc;
use std::sync::atomic::Ordering;

use actors::ports::{Coordinator as _, WebhookSender as _};
use cluster::command::Command;
use cluster::model::{EventKind, Failure, JobId, Level, Target};
use framelane::edge::{DestinationAccess, EdgeConfig};
use framelane::store::ObjectStore as _;
use serde_json::{Value, json};

use super::batches::{feed, path_of, request, unfinished};
use super::webhooks::{Receiver, deliveries, registered, sender};
use super::world::{START, World, composition, id_of};

fn configure(config: &mut EdgeConfig) {
    config.limits.composition.destinations = Some(vec!["films".into()]);
}

fn refuse(world: &World, render: JobId) {
    let failure = Failure {
        code: "storage_unavailable".to_owned(),
        message: "403 Forbidden".to_owned(),
        path: None,
        permanent: true,
    };
    world.deliver(render, Err(failure));
}

async fn undelivered(world: &World) -> JobId {
    let render = submit(world, "films", "a.mp4").await;
    world.complete(render, b"film").await;
    refuse(world, render);
    render
}

async fn retry(world: &World, render: JobId) -> (u16, Value) {
    let path = format!("/admin/v1/jobs/{render}/retry");
    let response = world.ask("POST", &path, None).await;
    (response.status.as_u16(), response.json())
}

#[tokio::test]
async fn a_failed_delivery_has_an_event_and_an_operator_delivers_it_again() {
    let world = World::with(configure);
    let receiver = Receiver::default();
    registered(&world, &receiver.start().await).await;
    let render = undelivered(&world).await;
    let delivery = deliveries(&world).pop().unwrap();
    sender(&world).send(delivery).await;
    let event: Value = serde_json::from_slice(&receiver.bodies()[0]).unwrap();
    assert_eq!(event["type"], "render.delivery_failed");
    let object = &event["data"]["object"];
    assert_eq!(object["status"], "completed");
    let error = &object["output"]["destination"]["error"];
    assert_eq!(error["message"], "403 Forbidden");
    let job = world.get(&format!("/admin/v1/jobs/{render}")).await.json();
    assert_eq!(&job["delivery_error"], error);

    let (status, job) = retry(&world, render).await;
    assert_eq!((status, id_of(&job)), (200, render));
    assert_eq!(retry(&world, render).await.0, 409, "it is pending");
    world.deliver(render, Ok(()));
    let after = world.get(&format!("/v1/renders/{render}")).await.json();
    assert_eq!(after["output"]["destination"]["status"], "delivered");
    assert_eq!(retry(&world, render).await.0, 409, "it is delivered");
    assert_eq!(world.coordinator.state().jobs.len(), 1);
}

#[tokio::test]
async fn an_output_that_is_lost_or_has_a_former_prefix_is_rendered_again() {
    let world = World::with(configure);
    let render = undelivered(&world).await;
    let withdrawn = world.beside(|config| {
        config.limits.composition.destinations = Some(Vec::new());
    });
    assert_eq!(retry(&withdrawn, render).await.0, 422);
    let moved = world.beside(|config| {
        configure(config);
        let access = DestinationAccess {
            prefix: "out/".into(),
            ..DestinationAccess::default()
        };
        config.destinations.insert("films".into(), access);
    });
    assert_eq!(retry(&moved, render).await.1["status"], "queued");
    lose_output(&world, render).await;
    assert_eq!(retry(&world, render).await.1["status"], "queued");
    let purge = format!("/v1/renders/{render}/purge");
    world.ask("POST", &purge, None).await;
    assert_eq!(retry(&world, render).await.0, 409);
}

#[tokio::test]
async fn a_batch_counts_failed_deliveries_and_its_retry_repeats_only_those() {
    let world = World::with(configure);
    feed(&world);
    let mut body = request(2);
    body["render_request"]["destination"] =
        json!({"s3": {"bucket": "films", "key": "{{name}}.mp4"}});
    let batch = path_of(&world.post("/v1/batches", &body).await);
    let counts = async |path: &str| {
        let deliveries = world.get(path).await.json()["deliveries"].take();
        ["pending", "failed"].map(|status| deliveries[status].as_u64().unwrap())
    };
    let first = unfinished(&world, 1).await[0];
    assert_eq!(counts(&batch).await, [0, 0]);
    world.complete(first, b"film").await;
    assert_eq!(counts(&batch).await, [1, 0]);
    world.deliver(first, Ok(()));
    let second = unfinished(&world, 1).await[0];
    world.complete(second, b"film").await;
    let pending = world.get(&batch).await.json();
    refuse(&world, second);

    let failed = world.get(&batch).await.json();
    assert_eq!(failed["status"], "completed");
    assert_eq!(failed["rows"], pending["rows"]);
    assert!(failed["sequence"].as_u64() > pending["sequence"].as_u64());
    assert_eq!(counts(&batch).await, [0, 1]);
    let event = deliveries(&world).pop().unwrap();
    assert_eq!(event.event.kind, EventKind::RenderDeliveryFailed);
    assert_eq!(event.target, Target::Url("https://a.example/".into()));
    let errors = async |path: &str| {
        let rows = world.get(&format!("{path}/manifest?format=json")).await;
        [0, 1].map(|row| rows.json()[row]["render_error"].take())
    };
    let error = json!("403 Forbidden [storage_unavailable]");
    assert_eq!(errors(&batch).await, [Value::Null, error]);

    let again = path_of(&world.ask("POST", &format!("{batch}/retry"), None).await);
    assert_eq!(counts(&again).await, [1, 0]);
    let pending = world.get(&again).await.json();
    world.deliver(second, Ok(()));
    let delivered = world.get(&again).await.json();
    assert!(delivered["sequence"].as_u64() > pending["sequence"].as_u64());
    for path in [&batch, &again] {
        assert_eq!(counts(path).await, [0, 0]);
        assert_eq!(errors(path).await, [Value::Null, Value::Null]);
    }
    assert_eq!(world.coordinator.state().jobs.len(), 2);
}

const DAY: u64 = 86_400_000;

async fn submit(world: &World, bucket: &str, key: &str) -> JobId {
    let mut body = composition();
    body["destination"] = json!({"s3": {"bucket": bucket, "key": key}});
    id_of(&world.post("/v1/renders", &body).await.json())
}

async fn delivered(world: &World, bucket: &str, key: &str) -> JobId {
    let render = submit(world, bucket, key).await;
    world.complete(render, b"corrected").await;
    world.deliver(render, Ok(()));
    render
}

async fn output_of(world: &World, render: JobId) -> Value {
    world.get(&format!("/v1/renders/{render}")).await.json()["output"].take()
}

async fn assert_superseded(world: &World, render: JobId, later: JobId) {
    let destination = output_of(world, render).await["destination"].take();
    assert_eq!(destination["status"], "delivered");
    assert_eq!(destination["superseded_by"], later.to_string());
    assert!(world.coordinator.state().active.is_empty(), "a transfer");
}

async fn lose_output(world: &World, render: JobId) {
    let output = world.coordinator.state().jobs[&render].artifact.clone();
    let key = output.unwrap().object.key;
    world.store.delete(&key).await.unwrap();
}

#[tokio::test]
async fn an_operators_retry_does_not_replace_a_later_render_even_if_that_is_purged() {
    for is_rendered_again in [false, true] {
        let world = World::with(configure);
        let old = undelivered(&world).await;
        let new = delivered(&world, "films", "a.mp4").await;
        let purge = format!("/v1/renders/{new}/purge");
        assert_eq!(world.ask("POST", &purge, None).await.status, 200);
        if is_rendered_again {
            lose_output(&world, old).await;
        }
        let retried = id_of(&retry(&world, old).await.1);
        assert_eq!(retried != old, is_rendered_again);
        if is_rendered_again {
            world.complete(retried, b"film").await;
        }
        assert_superseded(&world, retried, new).await;
    }
}

#[tokio::test]
async fn a_batchs_retry_does_not_replace_a_later_render() {
    for is_rendered_again in [false, true] {
        let world = World::with(configure);
        feed(&world);
        let mut body = request(1);
        body["render_request"]["destination"] = json!({"s3": {"bucket": "films", "key": "a.mp4"}});
        let batch = path_of(&world.post("/v1/batches", &body).await);
        let mut row = unfinished(&world, 1).await[0];
        world.complete(row, b"film").await;
        refuse(&world, row);
        let new = delivered(&world, "films", "a.mp4").await;
        if is_rendered_again {
            lose_output(&world, row).await;
        }
        let again = path_of(&world.ask("POST", &format!("{batch}/retry"), None).await);
        if is_rendered_again {
            row = unfinished(&world, 1).await[0];
            world.complete(row, b"film").await;
        }
        assert_superseded(&world, row, new).await;
        let counts = world.get(&again).await.json()["deliveries"].take();
        assert_eq!(counts, json!({"pending": 0, "failed": 0}));
    }
}

#[tokio::test]
async fn only_the_same_bucket_and_the_same_key_with_its_prefix_supersede() {
    for (bucket, prefix, key, is_same) in [
        ("films", "out/", "a.mp4", true),
        ("films", "o", "ut/a.mp4", true),
        ("films", "", "out/A.mp4", false),
        ("films", "out/", "out/a.mp4", false),
        ("news", "", "out/a.mp4", false),
    ] {
        let world = World::with(configure);
        let old = submit(&world, "films", "out/a.mp4").await;
        let other = world.beside(|config| {
            config.limits.composition.destinations = Some(vec![bucket.into()]);
            let access = DestinationAccess {
                prefix: prefix.into(),
                ..DestinationAccess::default()
            };
            config.destinations.insert(bucket.into(), access);
        });
        delivered(&other, bucket, key).await;
        other.complete(old, b"film").await;
        let destination = output_of(&other, old).await["destination"].take();
        let status = if is_same { "delivered" } else { "pending" };
        assert_eq!(destination["status"], status, "{bucket}/{prefix}{key}");
    }
}

#[tokio::test]
async fn an_output_expires_thirty_days_after_its_delivery() {
    let world = World::with(configure);
    let render = undelivered(&world).await;
    let is_kept = async |day: u64| {
        world.clock.0.store(START + day * DAY, Ordering::SeqCst);
        output_of(&world, render).await["url"].is_string()
    };
    assert!(is_kept(50).await);
    assert_eq!(id_of(&retry(&world, render).await.1), render);
    world.deliver(render, Ok(()));
    assert!(is_kept(79).await);
    assert!(!is_kept(81).await);
}

#[tokio::test]
async fn renders_from_before_the_raise_are_ordered_and_retained_unless_they_have_expired() {
    let world = World::with(configure);
    let mut state = cluster::State::default();
    state.level = Level::READERS;
    world.coordinator.restore(&Arc::new(state));
    let set_day = |day: u64| world.clock.0.store(START + day * DAY, Ordering::SeqCst);
    let expired = undelivered(&world).await;
    set_day(20);
    let old = undelivered(&world).await;
    let new = delivered(&world, "films", "a.mp4").await;
    let batch = path_of(&world.post("/v1/batches", &request(1)).await);
    world.delete(&batch).await;
    let batch_retry = format!("{batch}/retry");

    set_day(40);
    let raise = Command::RaiseLevel(Level::DELIVERY_ORDER);
    world.coordinator.apply(raise);
    // The key of `new` is not known yet.
    assert_eq!(retry(&world, old).await.0, 503);
    assert_eq!(world.ask("POST", &batch_retry, None).await.status, 503);
    assert!(world.coordinator.state().active.is_empty(), "a transfer");
    let mut applied = world.coordinator.applied();
    feed(&world);
    while world.coordinator.state().unadopted().next().is_some() {
        applied.changed().await.unwrap();
    }
    set_day(60);
    assert!(output_of(&world, expired).await["url"].is_null());
    assert!(output_of(&world, old).await["url"].is_string());
    assert_eq!(id_of(&retry(&world, old).await.1), old);
    assert_superseded(&world, old, new).await;
    assert_eq!(world.ask("POST", &batch_retry, None).await.status, 202);
}
