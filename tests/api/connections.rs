//! Requests that hold a connection for long: however many one workspace opens, others are served.

use std::time::Duration;

use axum::body::Body;
use axum::http::{Request, StatusCode};
use axum::response::Response;
use cluster::model::JobId;
use serde_json::json;
use tokio::net::TcpListener;
use tokio::task::JoinHandle;
use tower::ServiceExt;

use super::world::{Answer, World, composition, get_with, id_of, post};

/// Nothing a test waits for takes longer.
const LIMIT: Duration = Duration::from_secs(20);

/// A listener of 16 connections with two workspaces. One may hold 8 of them with requests, 4 with
/// waits, 2 with uploads and one with a test call.
struct Small {
    world: World,
    ours: String,
    theirs: String,
}

impl Small {
    fn new() -> Self {
        let world = World::with(|config| config.connections = 16);
        let (ours, theirs) = (world.key(Some("ours")), world.key(Some("theirs")));
        Self {
            world,
            ours,
            theirs,
        }
    }

    async fn send(&self, uri: &str, key: &str, body: &serde_json::Value) -> Answer {
        let request = post(uri).header("authorization", format!("Bearer {key}"));
        let request = request.body(Body::from(body.to_string())).unwrap();
        let answer = tokio::time::timeout(LIMIT, self.world.send(request)).await;
        answer.expect("it is answered at once")
    }

    async fn get(&self, uri: &str, key: &str) -> Answer {
        let answer = tokio::time::timeout(LIMIT, self.world.send(get_with(uri, key))).await;
        answer.expect("it is answered at once")
    }

    async fn submit(&self, key: &str) -> JobId {
        id_of(&self.send("/v1/renders", key, &composition()).await.json())
    }

    /// An answer whose body nobody reads.
    async fn open(&self, uri: &str, key: &str) -> Response {
        let answer = self.world.router.clone().oneshot(get_with(uri, key));
        answer.await.unwrap()
    }

    /// Sends a request that is not answered soon.
    async fn begin(&self, request: Request<Body>) -> JoinHandle<Answer> {
        let world = self.world.clone();
        let task = tokio::spawn(async move { world.send(request).await });
        // Until it waits: a thread of its own may do some of its work.
        tokio::time::sleep(Duration::from_millis(50)).await;
        assert!(!task.is_finished());
        task
    }
}

fn assert_refused(answer: &Answer) {
    assert_eq!(answer.status, StatusCode::TOO_MANY_REQUESTS, "{answer:?}");
    assert_eq!(answer.code(), "rate_limited");
    for header in ["retry-after", "ratelimit", "ratelimit-policy"] {
        assert!(answer.header(header).is_some(), "{header}");
    }
}

/// A body that never comes.
fn silent() -> Body {
    Body::from_stream(futures::stream::pending::<
        Result<bytes::Bytes, std::io::Error>,
    >())
}

#[tokio::test]
async fn event_streams_long_polls_and_waits_for_probes_share_places() {
    let small = Small::new();
    let (our, their) = (
        small.submit(&small.ours).await,
        small.submit(&small.theirs).await,
    );
    let events = |id| format!("/v1/renders/{id}/events");
    let mut streams = Vec::new();
    for _ in 0..4 {
        let stream = small.open(&events(our), &small.ours).await;
        assert_eq!(stream.status(), StatusCode::OK);
        streams.push(stream);
    }
    assert_refused(&small.get(&events(our), &small.ours).await);
    // What may answer early does.
    let poll = format!("/v1/renders/{our}?wait=60");
    assert_eq!(
        small.get(&poll, &small.ours).await.json()["status"],
        "queued"
    );
    let file = json!({"source_url": "https://a.example/b.mp4"});
    let probe = small.send("/v1/probe?wait=30", &small.ours, &file).await;
    assert_eq!(probe.status, StatusCode::ACCEPTED, "{}", probe.json());
    // Others have places of their own.
    let other = small.open(&events(their), &small.theirs).await;
    assert_eq!(other.status(), StatusCode::OK);
    let poll = get_with(&format!("/v1/renders/{their}?wait=60"), &small.theirs);
    let waiting = small.begin(poll).await;
    waiting.abort();
    assert!(waiting.await.is_err());
    drop(other);
    // And there is one again once a stream has ended.
    drop(streams.pop());
    let stream = small.open(&events(our), &small.ours).await;
    assert_eq!(stream.status(), StatusCode::OK);
}

#[tokio::test]
async fn a_workspace_has_one_test_call_on_its_way_and_others_theirs() {
    let small = Small::new();
    let receiver = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let url = format!("http://{}/hook", receiver.local_addr().unwrap());
    let mut calls = Vec::new();
    for key in [&small.ours, &small.theirs] {
        let made = small.send("/v1/webhooks", key, &json!({"url": url})).await;
        let path = format!("/v1/webhooks/{}/test", made.json()["id"].as_str().unwrap());
        let request = post(&path).header("authorization", format!("Bearer {key}"));
        let call = small.begin(request.body(Body::empty()).unwrap()).await;
        // It takes the call and does not answer.
        let taken = tokio::time::timeout(LIMIT, receiver.accept()).await;
        calls.push((call, taken.unwrap().unwrap()));
        assert_refused(&small.send(&path, key, &json!({})).await);
    }
    for (call, _) in calls {
        call.abort();
    }
}

#[tokio::test]
async fn slow_bodies_of_one_workspace_leave_connections_to_others() {
    let small = Small::new();
    let mut slow = Vec::new();
    for _ in 0..8 {
        let request = post("/v1/renders")
            .header("authorization", format!("Bearer {}", small.ours))
            .header("content-length", 100);
        slow.push(small.begin(request.body(silent()).unwrap()).await);
    }
    assert_refused(&small.get("/v1/renders", &small.ours).await);
    let others = small.get("/v1/renders", &small.theirs).await;
    assert_eq!(others.status, StatusCode::OK);
    for request in slow {
        request.abort();
        // It has ended once its task has.
        assert!(request.await.is_err());
    }
    let again = small.get("/v1/renders", &small.ours).await;
    assert_eq!(again.status, StatusCode::OK);
}

#[tokio::test]
async fn a_download_holds_a_place_until_it_is_read() {
    let world = World::with(|config| config.connections = 16);
    let id = world.submit().await;
    world.complete(id, b"film").await;
    let link = format!("/v1/renders/{id}/download?redirect=false");
    let link = world.get(&link).await.json()["url"].clone();
    let (_, path) = link.as_str().unwrap().split_once("/files/").unwrap();
    let path = format!("/files/{path}");
    let mut unread = Vec::new();
    for _ in 0..8 {
        let request = Request::get(&path).body(Body::empty()).unwrap();
        unread.push(world.router.clone().oneshot(request).await.unwrap());
    }
    assert!(
        unread
            .iter()
            .all(|answer| answer.status() == StatusCode::OK)
    );
    assert_refused(&world.get(&path).await);
    assert_refused(&world.get("/v1/renders").await);
    let read = axum::body::to_bytes(unread.remove(0).into_body(), usize::MAX).await;
    assert_eq!(read.unwrap(), "film");
    assert_eq!(world.get(&path).await.bytes, "film");
}

#[tokio::test]
async fn bodies_of_uploads_have_places_of_their_own() {
    let small = Small::new();
    let put = async |key: &str, body: Body| {
        let file = json!({"content_type": "video/mp4", "filename": "a.mp4"});
        let upload = small.send("/v1/uploads", key, &file).await.json();
        let link = upload["upload_url"].as_str().unwrap().to_owned();
        let (_, path) = link.split_once("/v1/").unwrap();
        let request = Request::put(format!("/v1/{path}")).header("content-type", "video/mp4");
        request.body(body).unwrap()
    };
    let mut slow = Vec::new();
    for _ in 0..2 {
        let request = put(&small.ours, silent()).await;
        slow.push(small.begin(request).await);
    }
    let third = put(&small.ours, Body::from("film")).await;
    assert_refused(&small.world.send(third).await);
    let other = put(&small.theirs, Body::from("film")).await;
    assert_eq!(small.world.send(other).await.status, StatusCode::OK);
    for request in slow {
        request.abort();
    }
}
