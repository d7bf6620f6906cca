//! What an operator needs in an incident: the file that failed, a batch's retry, and why nothing runs.

use std::sync::atomic::Ordering;

use serde_json::{Value, json};

use super::batches::{fail, feed, path_of, request, unfinished};
use super::projects::assert_has;
use super::world::{World, id_of};
use crate::support::zip::Archive;

#[tokio::test]
async fn files_are_listed_by_path_without_credentials() {
    let world = World::new();
    let upload = json!({"content_type": "image/png", "filename": "Zoé.png"});
    let upload = world.post("/v1/uploads", &upload).await.json();
    let composition = json!({
        "background_image_url": "https://token@a.example:8443/sky.png#secret",
        "webhook_url": "https://hooks.example/secret",
        "metadata": {"page_url": "https://shop.example/"},
        "elements": [{"type": "scene", "elements": [
            {"type": "video", "source_url": "https://ana:secret@b.example/a%20b.mp4?signature=secret"},
            {"type": "image", "source_url": upload["source_url"], "duration": 1},
        ]}],
    });
    let job = id_of(&world.post("/v1/renders", &composition).await.json());
    let path = format!("/admin/v1/jobs/{job}/files");
    let expected = json!([
        {"path": "background_image_url", "url": "https://a.example:8443/sky.png", "filename": null},
        {"path": "elements[0].elements[0].source_url", "url": "https://b.example/a%20b.mp4", "filename": null},
        {"path": "elements[0].elements[1].source_url", "url": upload["source_url"], "filename": "Zoé.png"},
    ]);
    assert_eq!(world.get(&path).await.json()["data"], expected);

    fail(&world, job);
    let purge = format!("/v1/renders/{job}/purge");
    assert_has(&world.ask("POST", &purge, None).await, 200, "");
    assert_has(&world.get(&path).await, 404, "not_found");
}

#[tokio::test]
async fn an_operator_retries_a_batch_once_and_its_archive_has_every_row() {
    let world = World::new();
    feed(&world);
    let batch = path_of(&world.post("/v1/batches", &request(2)).await);
    let retry = async || {
        let path = format!("/admin{batch}/retry");
        world.ask("POST", &path, None).await
    };
    let first = unfinished(&world, 1).await[0];
    world.complete(first, b"first").await;
    let second = unfinished(&world, 1).await[0];
    assert_has(&retry().await, 409, "unfinished");
    fail(&world, second);
    let job = world.get(&format!("/admin/v1/jobs/{second}")).await.json();
    let shown = world.get(&format!("/admin{batch}")).await.json();
    assert_eq!(job["batch"], json!({"id": shown["id"], "row": 2}));
    assert_eq!(shown["rows"]["failed"], 1);

    let created = retry().await;
    let again = path_of(&created);
    let repeated = retry().await;
    assert_eq!(repeated.status, 200);
    assert_eq!(repeated.json()["id"], created.json()["id"]);
    let row = unfinished(&world, 1).await[0];
    world.complete(row, b"second").await;

    let manifest = world.get(&format!("{again}/manifest?format=json")).await;
    let renders = [0, 1].map(|row| manifest.json()[row]["render_id"].take());
    assert_eq!(renders, [first, row].map(|id| json!(id.to_string())));
    let download = world.get(&format!("{again}/download")).await;
    let url = download.header("location").unwrap();
    let zip = world
        .get(url.strip_prefix("http://localhost").unwrap())
        .await;
    let archive = Archive::from_bytes(&zip.bytes).unwrap();
    assert_eq!(archive.names().len(), 2);
    for (method, path) in [("GET", ""), ("POST", "/retry")] {
        let path = format!("/admin/v1/batches/batch_1{path}");
        assert_has(&world.ask(method, &path, None).await, 404, "not_found");
    }
}

#[tokio::test]
async fn without_a_quorum_every_unfinished_job_waits_for_it() {
    let world = World::new();
    let finished = world.submit().await;
    world.complete(finished, b"video").await;
    let running = world.submit().await;
    world.begin(running).await;
    let queued = world.submit().await;
    world.observer.is_leaderless.store(true, Ordering::SeqCst);
    for (job, reason) in [
        (finished, Value::Null),
        (running, json!("no_quorum")),
        (queued, json!("no_quorum")),
    ] {
        let job = world.get(&format!("/admin/v1/jobs/{job}")).await.json();
        assert_eq!(job["waiting_reason"], reason);
    }
}

#[tokio::test]
async fn a_revocation_counts_the_admin_keys_that_can_still_create_keys() {
    let world = World::new();
    let admin = world.key(None);
    let create = async |body: Value| {
        let created = world.ask_with("POST", "/admin/v1/keys", Some(&admin), &body);
        created.await.json()["id"].take()
    };
    let revoke = async |id: &Value| {
        let path = format!("/admin/v1/keys/{}", id.as_str().unwrap());
        world.ask("DELETE", &path, Some(&admin)).await.json()["admin_keys_left"].take()
    };
    let own = world.ask("GET", "/admin/v1/keys", Some(&admin)).await;
    let spare = create(json!({"admin": true})).await;
    create(json!({"admin": true, "scope": "read"})).await;
    create(json!({"workspace": "films"})).await;
    assert_eq!(revoke(&spare).await, 1);
    assert_eq!(revoke(&own.json()["data"][0]["id"]).await, 0);
}
