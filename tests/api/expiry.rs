//! Files and links that clients still use when they expire.

use std::sync::atomic::Ordering;

use actors::ports::{Coordinator as _, WebhookSender as _};
use chaos::timestamp::unix_millis;
use cluster::command::{Command, Retention};
use cluster::model::EventKind;
use serde_json::{Value, json};

use super::projects::project;
use super::source_lengths::{ingest, playing, upload};
use super::webhooks::{Receiver, deliveries, is_signed, registered, sender};
use super::world::{START, World};

const HOUR: u64 = 3_600_000;
const DAY: u64 = 24 * HOUR;

/// Applies the default retention of assets on `day`.
fn expire(world: &World, day: u64) {
    world.clock.0.store(START + day * DAY + 1, Ordering::SeqCst);
    world.coordinator.apply(Command::Retain(Retention {
        assets: 30 * DAY,
        ..Retention::NONE
    }));
}

#[tokio::test]
async fn a_file_is_retained_from_the_last_render_of_its_workspace_that_uses_it() {
    for kind in ["uploads", "imports"] {
        let world = World::new();
        let import = json!({"url": "https://a.example/b.mp4"});
        let asset = match kind {
            "uploads" => upload(&world, None).await,
            _ => world.post("/v1/imports", &import).await.json(),
        };
        assert_eq!(asset.get("retained_until"), Some(&json!(null)));
        ingest(&world, &asset, 1).await;
        let path = format!("/v1/{kind}/{}", asset["id"].as_str().unwrap());
        let last_day = async || {
            let ready = world.get(&path).await.json();
            assert_eq!(ready["expires_at"], asset["expires_at"]);
            let until = unix_millis(ready["retained_until"].as_str().unwrap()).unwrap();
            (u64::try_from(until).unwrap() - START) / DAY
        };
        assert_eq!(last_day().await, 30);

        for day in 1..=40 {
            expire(&world, day);
            let render = world.post("/v1/renders", &playing(&asset)).await.json();
            assert_eq!(render["status"], "queued", "day {day}: {render}");
            assert_eq!(render["warnings"], json!([]));
            let id = render["id"].as_str().unwrap();
            world.delete(&format!("/v1/renders/{id}")).await;
            assert_eq!(last_day().await, day + 30);
        }

        expire(&world, 69);
        assert_eq!(last_day().await, 70);
        let other = world.key(Some("other"));
        world
            .ask_with("POST", "/v1/renders", Some(&other), &playing(&asset))
            .await;
        expire(&world, 71);
        assert!(world.coordinator.state().assets.is_empty());
    }
}

#[tokio::test]
async fn a_project_keeps_the_uploads_in_its_tables() {
    for table in [
        "clip\nURL",
        "name,clip,price\nA,URL,5\n",
        "clip;name\r\nURL;A\r\n",
        "name\tclip\nA\t\"URL\"\n",
        "name|clip\n{{A}}| URL \n",
    ] {
        let world = World::new();
        let asset = upload(&world, None).await;
        ingest(&world, &asset, 1).await;
        let csv = table.replace("URL", asset["source_url"].as_str().unwrap());
        project(
            &world,
            &json!({"values": {"clips": {"csv": csv}}, "elements": []}),
        )
        .await;
        assert_eq!(
            world.coordinator.state().assets_in_use().len(),
            1,
            "{table}"
        );
    }
}

#[tokio::test]
async fn a_retry_renews_only_expired_links_that_the_workspace_may_have() {
    let world = World::new();
    let receiver = Receiver::default();
    let endpoint = registered(&world, &receiver.start().await).await;
    let id = world.submit().await;
    world.complete(id, b"video").await;
    let mut deliveries = deliveries(&world).into_iter();
    let delivery = deliveries
        .find(|delivery| delivery.event.kind == EventKind::RenderCompleted)
        .unwrap();
    let send = async |delay: u64| {
        world.clock.0.store(START + delay, Ordering::SeqCst);
        assert_eq!(
            sender(&world).send(delivery.clone()).await.status,
            Some(204)
        );
        receiver.bodies().pop().unwrap()
    };
    let first = send(0).await;
    assert_eq!(send(HOUR / 2).await, first);

    let mut payloads = [first.clone(), send(2 * HOUR).await]
        .map(|body| serde_json::from_slice::<Value>(&body).unwrap());
    assert!(is_signed(&receiver, 2, &endpoint["secret"]));
    for (payload, is_valid) in payloads.iter_mut().zip([false, true]) {
        let output = &mut payload["data"]["object"]["output"];
        let [url, ..] = ["url", "thumbnail_url", "expires_at"].map(|name| output[name].take());
        let path = url
            .as_str()
            .unwrap()
            .strip_prefix("http://127.0.0.1:8080")
            .unwrap();
        assert_eq!(world.get(path).await.status.is_success(), is_valid);
    }
    assert_eq!(payloads[0], payloads[1]);

    for (status, is_renewed) in [("suspended", false), ("active", true)] {
        let change = json!({"status": status});
        world
            .ask_with("PATCH", "/admin/v1/workspaces/default", None, &change)
            .await;
        assert_eq!(send(3 * HOUR).await != first, is_renewed, "{status}");
    }
    world
        .ask("POST", &format!("/v1/renders/{id}/purge"), None)
        .await;
    assert_eq!(send(4 * HOUR).await, first);
}
