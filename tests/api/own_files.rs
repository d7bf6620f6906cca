//! Links to a render's output as the sources of later work: their expiry, retries and purges.

use std::sync::atomic::Ordering;

use actors::ports::Coordinator as _;
use cluster::command::{Command, Retention};
use cluster::model::JobId;
use framelane::plan::RequestObject;
use framelane::store::{ObjectStore as _, keys};
use serde_json::{Value, json};

use super::batches::{fail, feed, path_of, request, unfinished};
use super::projects::assert_has;
use super::world::{Answer, World, id_of};

/// Lets every link expire.
fn an_hour_later(world: &World) {
    world.clock.0.fetch_add(3_700_000, Ordering::SeqCst);
}

/// The completed row of a batch: the batch's path, the render and its link.
async fn step_one(world: &World) -> (String, JobId, String) {
    feed(world);
    let batch = path_of(&world.post("/v1/batches", &request(1)).await);
    let job = unfinished(world, 1).await[0];
    world.complete(job, b"video").await;
    let render = world.get(&format!("/v1/renders/{job}")).await.json();
    let url = render["output"]["url"].as_str().unwrap().to_owned();
    (batch, job, url)
}

fn playing(url: &str) -> Value {
    json!({"elements": [{"type": "video", "source_url": url}]})
}

/// A batch with a row for each of `urls`.
fn batch_playing(urls: &[&str]) -> Value {
    let mut template = playing("{{clip}}");
    template["variables"] = json!({"clip": {"type": "url"}});
    let rows = Vec::from_iter(urls.iter().map(|url| json!({"clip": url})));
    json!({"render_request": template, "rows": rows})
}

/// Each kind of work that reads `url`: its route, its request and the path of the link in that.
fn readers(url: &str) -> [(&'static str, Value, &'static str); 4] {
    let batch = batch_playing(&["https://a.example/a.mp4", url]);
    [
        ("/v1/renders", playing(url), "elements[0].source_url"),
        (
            "/v1/tasks/transcribe",
            json!({"source_url": url}),
            "source_url",
        ),
        ("/v1/imports", json!({"url": url}), "url"),
        ("/v1/batches", batch, "rows[1].clip"),
    ]
}

async fn post(world: &World, path: &str) -> Answer {
    world.ask("POST", path, None).await
}

/// `None`: the render downloads its source. Otherwise, whether the file that it copies exists.
async fn copies(world: &World, job: JobId) -> Option<bool> {
    let bytes = world.store.get(&keys::composition(job)).await.unwrap();
    let files = RequestObject::from_bytes(&bytes).unwrap().own_files;
    files.values().next().map(|file| file.object.is_some())
}

/// Fails a render, and retries it after its links have expired.
async fn retry(world: &World, job: JobId) -> JobId {
    fail(world, job);
    an_hour_later(world);
    let retried = post(world, &format!("/admin/v1/jobs/{job}/retry")).await;
    assert_has(&retried, 200, "queued");
    id_of(&retried.json())
}

#[tokio::test]
async fn retries_have_the_links_of_the_first_submission() {
    let world = World::new();
    let (_, first, url) = step_one(&world).await;
    let mut job = id_of(&world.post("/v1/renders", &playing(&url)).await.json());
    for _ in 0..2 {
        job = retry(&world, job).await;
        assert_eq!(copies(&world, job).await, Some(true));
    }
    fail(&world, job);

    let rotated = world.beside(|config| config.signing_keys[0].secret = vec![1; 32]);
    let unverified = retry(&rotated, job).await;
    assert_eq!(copies(&rotated, unverified).await, None);

    let purge = format!("/v1/renders/{first}/purge");
    assert_has(&post(&world, &purge).await, 200, "completed");
    job = retry(&world, job).await;
    assert_eq!(copies(&world, job).await, Some(false));

    world.coordinator.apply(Command::Retain(Retention {
        jobs: 1000,
        ..Retention::NONE
    }));
    assert!(!world.coordinator.state().jobs.contains_key(&first));
    job = retry(&world, job).await;
    assert_eq!(copies(&world, job).await, Some(false));
}

#[tokio::test]
async fn so_have_the_retries_of_a_batch_and_of_its_row() {
    let world = World::new();
    let (_, _, url) = step_one(&world).await;
    let mut batch = path_of(&world.post("/v1/batches", &batch_playing(&[&url])).await);
    let mut row = unfinished(&world, 1).await[0];
    for _ in 0..2 {
        fail(&world, row);
        an_hour_later(&world);
        batch = path_of(&post(&world, &format!("{batch}/retry")).await);
        row = unfinished(&world, 1).await[0];
        assert_eq!(copies(&world, row).await, Some(true));
    }
    let single = retry(&world, row).await;
    assert_eq!(copies(&world, single).await, Some(true));
}

#[tokio::test]
async fn only_a_workspace_s_own_valid_link_is_said_to_have_expired() {
    let world = World::new();
    let (_, first, url) = step_one(&world).await;
    an_hour_later(&world);
    for (route, request, path) in readers(&url) {
        let response = world.post(route, &request).await;
        assert_has(
            &response,
            422,
            &format!("{first} expired at 2026-01-01T01:"),
        );
        assert_eq!(response.json()["error"]["details"][0]["path"], path);
    }
    let probe = world.post("/v1/probe", &json!({"source_url": url})).await;
    assert_has(&probe, 422, "expired at");

    let forged = url.replace("expires=1", "expires=");
    for (route, request, _) in readers(&forged) {
        assert_has(&world.post(route, &request).await, 202, "_");
    }
    let key = world.key(Some("other"));
    for (route, request, _) in readers(&url) {
        let response = world.ask_with("POST", route, Some(&key), &request).await;
        assert_has(&response, 202, "_");
    }
}

#[tokio::test]
async fn a_purge_waits_for_the_work_that_reads_its_output() {
    for kind in 0..4 {
        let world = World::new();
        let (batch, first, url) = step_one(&world).await;
        let (route, request, _) = &readers(&url)[kind];
        let reader = world.post(route, request).await.json();
        let id = reader["id"].as_str().unwrap();
        let purges = [
            format!("/v1/renders/{first}/purge"),
            format!("{batch}/purge"),
        ];
        for purge in &purges {
            let message = format!("{id} uses a file of {first}");
            assert_has(&post(&world, purge).await, 409, &message);
        }
        let collection = route.trim_end_matches("/transcribe");
        assert_has(&world.delete(&format!("{collection}/{id}")).await, 200, id);
        for purge in &purges {
            assert_has(&post(&world, purge).await, 200, "completed");
        }
    }
}

#[tokio::test]
async fn an_erasure_does_not_wait() {
    let world = World::new();
    let (_, first, url) = step_one(&world).await;
    let reader = world.post("/v1/renders", &playing(&url)).await;
    assert_has(&reader, 202, "queued");
    let purge = format!("/v1/renders/{first}/purge?erase_row=true");
    assert_has(&post(&world, &purge).await, 200, "completed");
    assert!(world.coordinator.state().is_purged(first));
}
