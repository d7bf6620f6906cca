//! Files and links that clients still use when they expire.

use std::sync::atomic::Ordering;

use actors::ports::Coordinator as _;
use chaos::timestamp::unix_millis;
use serde_json::json;

use super::projects::project;
use super::source_lengths::{ingest, playing, upload};
use super::world::{START, World};

const HOUR: u64 = 3_600_000;
const DAY: u64 = 24 * HOUR;

#[tokio::test]
async fn a_render_warns_of_a_file_in_the_last_quarter_of_its_retention() {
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
        let ready = world.get(&path).await.json();
        assert_eq!(ready["expires_at"], asset["expires_at"]);
        let until = ready["retained_until"].as_str().unwrap();
        assert_eq!(unix_millis(until), i64::try_from(START + 30 * DAY).ok());

        let warnings = async |day: u64, key: Option<&str>| {
            world.clock.0.store(START + day * DAY, Ordering::SeqCst);
            let response = world
                .ask_with("POST", "/v1/renders", key, &playing(&asset))
                .await;
            response.json()["warnings"].take()
        };
        assert_eq!(warnings(22, None).await, json!([]));
        let warning = warnings(23, None).await[0].take();
        assert_eq!(warning["code"], "source_expiring");
        assert_eq!(warning["path"], "elements[0].source_url");
        assert!(warning["message"].as_str().unwrap().contains(until));

        let keeper = project(&world, &playing(&asset)).await;
        assert_eq!(warnings(23, None).await, json!([]));
        world.delete(&keeper).await;
        assert_eq!(
            warnings(23, Some(&world.key(Some("other")))).await,
            json!([])
        );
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
