//! The memory of subtitle files and transcripts, which are read whole.

use std::pin::pin;
use std::sync::atomic::Ordering;

use axum::body::{Body, to_bytes};
use axum::http::Request;
use cluster::model::{JobId, ObjectKey, ObjectRef, TaskId, TaskKind};
use framelane::store::{ObjectStore as _, keys};
use serde_json::json;
use tower::ServiceExt as _;

use super::world::World;

/// Converting a file of this size takes all of a workspace's memory for downloads.
const LARGE: usize = 24 << 20;

async fn store(world: &World, job: JobId, name: &str, text: String) -> ObjectRef {
    let key = ObjectKey(format!("{}{name}", keys::job_prefix(job)));
    world.store.put(key, text.into()).await.unwrap()
}

/// The download path of a render with a large subtitle file.
async fn captioned_render(world: &World) -> String {
    let job = world.submit().await;
    world.begin(job).await;
    world.plan(job, 1).await;
    world.render(job, &[0]).await;
    world.grant(job, TaskKind::Join);
    let srt = format!("1\n00:00:01,000 --> 00:00:02,000\n{}\n", "a".repeat(LARGE));
    let captions = store(world, job, "talk.srt", srt).await;
    let key = keys::output_with_captions(&captions, "mp4");
    let output = world.store.put(key, "video".into()).await.unwrap();
    world.publish(job, TaskKind::Join, "talk.mp4", output);
    format!("/v1/renders/{job}/download")
}

/// The download path of a large transcript.
async fn transcription(world: &World) -> String {
    let body = json!({"source_url": "https://a.example/talk.mp4"});
    let task = world.post("/v1/tasks/transcribe", &body).await.json();
    let id: TaskId = task["id"].as_str().unwrap().parse().unwrap();
    let job = JobId(id.0);
    world.fetch(job);
    world.begin(job).await;
    let word = json!({"text": "a".repeat(1 << 20), "start": 1, "end": 2});
    let transcript = json!({"words": [word]}).to_string() + &" ".repeat(LARGE);
    let output = store(world, job, "talk.json", transcript).await;
    world.publish(job, TaskKind::Prepare, "talk.json", output);
    format!("/v1/tasks/{id}/download")
}

/// Asserts that a second download of `path` reads nothing until the client has taken the first.
async fn assert_waits(world: &World, path: &str) {
    let download = || {
        let request = Request::get(path).header("host", "localhost");
        world
            .router
            .clone()
            .oneshot(request.body(Body::empty()).unwrap())
    };
    let unread = download().await.unwrap();
    assert_eq!(unread.status(), 200, "{path}");
    let bytes_read = world.store.bytes_read.load(Ordering::SeqCst);
    let mut second = pin!(download());
    // Only memory can hold it up before it reads: this store and this log need no other thread.
    for _ in 0..100 {
        assert!(futures::poll!(&mut second).is_pending(), "{path}");
        tokio::task::yield_now().await;
    }
    assert_eq!(
        world.store.bytes_read.load(Ordering::SeqCst),
        bytes_read,
        "{path}"
    );
    let length = unread.headers()["content-length"].clone();
    let body = to_bytes(unread.into_body(), usize::MAX).await.unwrap();
    assert_eq!(length, body.len().to_string());
    assert_eq!(second.await.unwrap().status(), 200, "{path}");
}

#[tokio::test]
async fn a_large_subtitle_file_waits_for_memory() {
    let world = World::new();
    let path = captioned_render(&world).await;
    for format in ["srt", "vtt"] {
        assert_waits(&world, &format!("{path}?format={format}")).await;
    }
}

#[tokio::test]
async fn a_large_transcript_waits_for_memory() {
    let world = World::new();
    let path = transcription(&world).await;
    assert_waits(&world, &format!("{path}?format=srt")).await;
}
