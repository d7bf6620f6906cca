//! Failed deliveries to a destination: their event, their counts in a batch, and their retry.

use actors::ports::{Coordinator as _, WebhookSender as _};
use cluster::model::{EventKind, Failure, JobId, Target};
use framelane::edge::{DestinationAccess, EdgeConfig};
use framelane::store::ObjectStore as _;
use serde_json::{Value, json};

use super::batches::{feed, path_of, request, unfinished};
use super::webhooks::{Receiver, deliveries, registered, sender};
use super::world::{World, composition, id_of};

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
    let mut body = composition();
    body["destination"] = json!({"s3": {"bucket": "films", "key": "a.mp4"}});
    let render = id_of(&world.post("/v1/renders", &body).await.json());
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
    let output = world.coordinator.state().jobs[&render].artifact.clone();
    let key = output.unwrap().object.key;
    world.store.delete(&key).await.unwrap();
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
