//! One workspace's expensive requests leave threads and memory to the others, and to its own batches.

use std::sync::atomic::Ordering;
use std::time::Duration;

use actors::ports::Coordinator as _;
use axum::response::Response;
use futures::future::join_all;
use serde_json::{Value, json};
use tokio::task::JoinHandle;
use tokio::time::timeout;
use tower::ServiceExt as _;

use super::batches::{feed, path_of, request, unfinished};
use super::projects::assert_has;
use super::world::{World, post};

const LIMIT: Duration = Duration::from_secs(60);

/// Starts a POST with a new idempotency key. Nothing reads the response's body.
fn start(world: &World, key: &str, path: &str, body: &impl ToString) -> JoinHandle<Response> {
    let request = post(path)
        .header("host", "localhost")
        .header("authorization", format!("Bearer {key}"))
        .header("idempotency-key", rand::random::<u64>())
        .body(axum::body::Body::from(body.to_string()));
    let response = world.router.clone().oneshot(request.unwrap());
    tokio::spawn(async move { response.await.unwrap() })
}

async fn status(request: JoinHandle<Response>) -> u16 {
    let response = timeout(LIMIT, request).await.unwrap().unwrap();
    response.status().as_u16()
}

/// A batch of 400 kB.
fn wide_batch() -> Value {
    let mut batch = request(100);
    for row in batch["rows"].as_array_mut().unwrap() {
        row["note"] = "x".repeat(4000).into();
    }
    batch
}

#[test]
fn no_template_is_small_enough_for_an_async_thread() {
    let runtime = tokio::runtime::Builder::new_current_thread()
        .max_blocking_threads(1)
        .enable_all()
        .build();
    runtime.unwrap().block_on(async {
        let world = World::new();
        let key = world.key(Some("a"));
        let speech = json!({"text": "HOST: Hello. <break time=\"never\"/>", "markup": true});
        let copies = json!({"type": "audio", "speech": speech, "repeat": {"over": "range(n)", "as": "copy"}});
        let template = json!({"variables": {"n": {"type": "number", "default": 300}}, "elements": [copies]});
        let tool = json!({"jsonrpc": "2.0", "id": 1, "method": "tools/call", "params": {"name": "get_capabilities"}});
        let (release, held) = std::sync::mpsc::channel::<()>();
        tokio::task::spawn_blocking(move || held.recv());
        // None of them gets as far as a job that looks through applied state.
        let requests = [
            ("/v1/preview", &template, 422),
            ("/v1/renders", &template, 422),
            ("/v1/tasks/speak", &speech, 422),
            ("/v1/projects", &template, 422),
            ("/v1/batches", &template, 422),
            ("/mcp", &tool, 200),
        ]
        .map(|(path, body, expected)| (path, start(&world, &key, path, body), expected));
        for _ in 0..100 {
            assert_eq!(world.get("/healthz").await.status, 200);
            tokio::task::yield_now().await;
        }
        for (path, request, _) in &requests {
            assert!(!request.is_finished(), "{path}");
        }
        drop(release);
        for (path, request, expected) in requests {
            assert_eq!(status(request).await, expected, "{path}");
        }
    });
}

#[tokio::test]
async fn waiting_dry_runs_hold_up_no_batch_and_no_other_workspace() {
    let world = World::new();
    let [busy, other] = ["a", "b"].map(|name| world.key(Some(name)));
    let created = start(&world, &busy, "/v1/batches", &request(2));
    assert_eq!(status(created).await, 202);
    let endless = start(&world, &busy, "/v1/renders", &json!({}));
    let release = world.coordinator.block_next_job();
    let release = timeout(LIMIT, release).await.unwrap();
    let mut dry_run = request(1);
    dry_run["dry_run"] = true.into();
    let waiting = Vec::from_iter((0..30).map(|_| start(&world, &busy, "/v1/batches", &dry_run)));

    let created = start(&world, &other, "/v1/batches", &request(2));
    assert_eq!(status(created).await, 202);
    feed(&world);
    for _ in 0..2 {
        for job in unfinished(&world, 2).await {
            world.complete(job, b"video").await;
        }
    }
    assert!(world.coordinator.state().library.open_batches.is_empty());
    assert!(!waiting.iter().any(JoinHandle::is_finished));
    drop(release);
    assert_eq!(status(endless).await, 202);
    for request in waiting {
        assert_eq!(status(request).await, 200);
    }
}

#[tokio::test]
async fn a_row_that_hangs_holds_up_no_other_workspace() {
    let world = World::new();
    let [stuck, other] = ["a", "b"].map(|name| world.key(Some(name)));
    status(start(&world, &stuck, "/v1/batches", &request(1))).await;
    feed(&world);
    let _stalled = world.store.stall_next_read().await;
    status(start(&world, &other, "/v1/batches", &request(3))).await;
    let first = unfinished(&world, 1).await[0];
    assert_eq!(world.coordinator.state().jobs[&first].workspace, "b");
    world.complete(first, b"video").await;
    unfinished(&world, 2).await;
}

#[tokio::test]
async fn a_large_dry_run_waits_while_an_earlier_one_holds_its_rows() {
    let world = World::new();
    let [busy, other] = ["a", "b"].map(|name| world.key(Some(name)));
    let mut first = wide_batch();
    first["dry_run"] = true.into();
    first["include_rows"] = true.into();
    first["render_request"]["variables"]["note"] = json!({"type": "text"});
    let unread = start(&world, &busy, "/v1/batches", &first).await.unwrap();
    let mut large = request(1);
    large["dry_run"] = true.into();
    let large = large.to_string() + &" ".repeat(3 << 20);
    let second = start(&world, &busy, "/v1/batches", &large);
    for _ in 0..3 {
        assert_eq!(
            status(start(&world, &other, "/v1/batches", &large)).await,
            200
        );
    }
    assert!(!second.is_finished());
    let body = axum::body::to_bytes(unread.into_body(), usize::MAX).await;
    let result: Value = serde_json::from_slice(&body.unwrap()).unwrap();
    assert_eq!(result["rows"][99]["values"], first["rows"][99]);
    assert_eq!(status(second).await, 200);
}

#[tokio::test]
async fn readers_share_one_copy_of_the_rows_after_a_restart() {
    let world = World::new();
    let batch = path_of(&world.post("/v1/batches", &wide_batch()).await);
    world.delete(&batch).await;
    let link = world.get(&format!("{batch}/download")).await;
    let archive = link
        .header("location")
        .unwrap()
        .replace("http://localhost", "");
    let paths = [
        vec![format!("{batch}/manifest"); 30],
        vec![format!("{batch}/rows?limit=100"); 2],
        vec![archive; 8],
    ];
    let world = world.beside(|_| {});
    for response in join_all(paths.iter().flatten().map(|path| world.get(path))).await {
        assert_has(&response, 200, "N100");
    }
    let state = world.coordinator.state();
    let size = state
        .library
        .batches
        .values()
        .next()
        .unwrap()
        .new
        .input
        .size;
    for bytes in [&world.store.bytes_read, &world.store.bytes_streamed] {
        assert_eq!(bytes.load(Ordering::SeqCst) as u64, size);
    }
    let json = world
        .get(&format!("{batch}/manifest?format=json"))
        .await
        .json();
    assert_eq!(json.as_array().unwrap().len(), 100);
}

#[tokio::test]
async fn waiting_mcp_messages_leave_body_memory_to_the_running_one() {
    let world = World::with(|config| config.limits.body_bytes = 2 << 20);
    let key = world.key(Some("a"));
    let params = json!({"name": "create_project", "arguments": {"name": "padded"}});
    let call = json!({"jsonrpc": "2.0", "id": 1, "method": "tools/call", "params": params});
    // One of these runs at a time, and 16 fill the workspace's body memory.
    let large = call.to_string() + &" ".repeat(1300 << 10);
    let requests = Vec::from_iter((0..20).map(|_| start(&world, &key, "/mcp", &large)));
    for request in requests {
        assert_eq!(status(request).await, 200);
    }
    assert_eq!(world.coordinator.state().library.projects.len(), 20);
}
