//! A slow validation stops at the limit of steps, and when its result is no longer wanted.

use std::time::Duration;

use actors::ports::Coordinator as _;
use framelane::edge::{MAX_STEPS, ServeLimits, serve};
use serde_json::{Value, json};
use tokio::io::AsyncWriteExt as _;
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::oneshot::error::TryRecvError;
use tokio::time::timeout;
use tokio_util::sync::CancellationToken;

use super::batches::{feed, path_of, request, unfinished};
use super::projects::{assert_has, keyed, project, template};
use super::source_lengths::{ingest, playing, upload};
use super::world::{World, composition, id_of};

const LIMIT: Duration = Duration::from_secs(60);
/// Enough for a request's other fields, but not for [`many_shapes`].
const FEW_STEPS: u64 = 2000;
const EXCEEDED: &str = "validation exceeds the limit of 2000 steps";

fn many_shapes() -> Value {
    let shape =
        json!({"type": "shape", "shape": "rectangle", "width": 9, "height": 9, "duration": 1});
    json!({"variables": {}, "elements": vec![shape; 200]})
}

fn with(mut request: Value, field: &str, value: Value) -> Value {
    request[field] = value;
    request
}

fn batch_of(template: &Value) -> Value {
    json!({"render_request": template, "rows": [{}, {}]})
}

fn render_by_mcp(project: &str) -> Value {
    let arguments =
        json!({"project_id": project["/v1/projects/".len()..], "idempotency_key": "tool"});
    json!({"jsonrpc": "2.0", "id": 1, "method": "tools/call", "params": {"name": "render_project", "arguments": arguments}})
}

#[tokio::test]
async fn every_route_names_the_limit() {
    let world = World::with(|config| config.limits.steps = FEW_STEPS);
    let slow = many_shapes();
    let stored = project(&world, &slow).await;
    let dry_run = |request| with(request, "dry_run", true.into());
    let window = with(slow.clone(), "window", json!({"to": 1}));
    let edit = json!({"ops": [{"op": "set_direction", "notes": "Calm"}]});
    for (path, body, status) in [
        ("/v1/renders", slow.clone(), 422),
        ("/v1/preview", slow.clone(), 422),
        ("/v1/preview", window, 422),
        ("/v1/preview", dry_run(slow.clone()), 200),
        ("/v1/batches", batch_of(&slow), 422),
        ("/v1/batches", dry_run(batch_of(&slow)), 200),
        (format!("{stored}/renders").as_str(), json!({}), 422),
        (format!("{stored}/preview").as_str(), json!({}), 422),
        (format!("{stored}/ops").as_str(), edit, 200),
    ] {
        let response = world.post(path, &body).await;
        assert_has(&response, status, EXCEEDED);
        assert_has(&response, status, "limit_exceeded");
    }
    assert_has(&world.get(&stored).await, 200, EXCEEDED);

    let world = World::with(|config| config.limits.steps = 0);
    let task = json!({"source_url": "https://a.example/a.mp4"});
    let response = world.post("/v1/tasks/transcribe", &task).await;
    assert_has(&response, 422, "the limit of 0 steps");
}

#[tokio::test]
async fn the_limit_is_for_each_row_of_a_batch() {
    let world = World::with(|config| config.limits.steps = 20_000);
    let mut shape = many_shapes()["elements"][0].take();
    shape["repeat"] = json!({"over": "range(n)", "as": "copy"});
    let template = json!({"variables": {"n": {"type": "number"}}, "elements": [shape]});
    let batch =
        json!({"render_request": template, "rows": [{"n": 1}, {"n": 200}], "skip_invalid": true});
    let response = world.post("/v1/batches", &batch).await;
    assert_has(&response, 422, "the limit of 20000 steps");
    assert_eq!(response.json()["error"]["details"][0]["path"], "rows[1]");
    assert_has(
        &world.post("/v1/batches", &request(2000)).await,
        202,
        "batch_",
    );
}

#[tokio::test]
async fn a_server_with_a_lower_limit_rejects_nothing_that_was_accepted() {
    let before = World::new();
    let slow = many_shapes();
    let job = id_of(&keyed(&before, "/v1/renders", &slow).await.json());
    before.delete(&format!("/v1/renders/{job}")).await;
    let batch = path_of(&before.post("/v1/batches", &batch_of(&slow)).await);

    let after = before.beside(|config| config.limits.steps = FEW_STEPS);
    assert_has(&after.post("/v1/renders", &slow).await, 422, EXCEEDED);
    let replay = keyed(&after, "/v1/renders", &slow).await;
    assert_has(&replay, 200, &job.to_string());
    assert_has(&after.get(&batch).await, 200, r#""waiting_reason":null"#);
    feed(&after);
    for _ in 0..2 {
        after
            .complete(unfinished(&after, 1).await[0], b"video")
            .await;
    }
    assert_eq!(after.get(&batch).await.json()["status"], "completed");
    let retry = format!("/admin/v1/jobs/{job}/retry");
    assert_ne!(id_of(&after.ask("POST", &retry, None).await.json()), job);
}

#[tokio::test]
async fn a_row_leaves_a_slow_layout_to_its_render() {
    let text = json!({"type": "text", "text": "word ".repeat(600), "x": -5000, "duration": 1});
    let template = json!({"variables": {}, "elements": [text]});
    for (steps, is_laid_out) in [(MAX_STEPS, true), (100_000, false)] {
        let world = World::with(|config| config.limits.steps = steps);
        path_of(&world.post("/v1/batches", &batch_of(&template)).await);
        feed(&world);
        let job = unfinished(&world, 1).await[0];
        let render = world.get(&format!("/v1/renders/{job}")).await.json();
        let warnings = render["warnings"].to_string();
        assert_eq!(warnings.contains("off_canvas"), is_laid_out, "{warnings}");
    }
}

#[tokio::test]
async fn a_slow_pass_holds_up_no_other_workspace_and_stops_when_its_client_hangs_up() {
    let world = World::with(|config| config.limits.steps = u64::MAX);
    let [slow, other] = ["a", "b"].map(|name| world.key(Some(name)));
    let post = async |path: &str, key: &str, body: &Value| {
        let response = world.ask_with("POST", path, Some(key), body);
        timeout(LIMIT, response).await.unwrap()
    };
    let created = post(
        "/v1/projects",
        &slow,
        &json!({"render_request": composition()}),
    )
    .await;
    let stored = format!("/v1/projects/{}", created.json()["id"].as_str().unwrap());
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = listener.local_addr().unwrap();
    let limits = ServeLimits {
        connections: 64,
        connections_per_peer: 0,
        header_timeout: LIMIT,
        send_timeout: LIMIT,
    };
    tokio::spawn(serve(
        listener,
        world.router.clone(),
        limits,
        CancellationToken::new(),
    ));
    for (path, body) in [
        ("/v1/renders", composition()),
        ("/v1/preview", with(template(), "dry_run", true.into())),
        ("/v1/batches", request(1)),
        ("/v1/tasks/speak", json!({"text": "Hello"})),
        (format!("{stored}/renders").as_str(), json!({})),
        (
            format!("{stored}/preview").as_str(),
            json!({"dry_run": true}),
        ),
        ("/mcp", render_by_mcp(&stored)),
    ] {
        let start = world.coordinator.slow_down_next_job();
        let body = body.to_string();
        let message = format!(
            "POST {path} HTTP/1.1\r\nhost: localhost\r\nauthorization: Bearer {slow}\r\nidempotency-key: slow\r\n\
             content-type: application/json\r\ncontent-length: {}\r\n\r\n{body}",
            body.len()
        );
        let mut client = TcpStream::connect(address).await.unwrap();
        client.write_all(message.as_bytes()).await.unwrap();
        let mut pass = timeout(LIMIT, start).await.expect(path).unwrap();
        assert_has(
            &post("/v1/renders", &other, &composition()).await,
            202,
            "queued",
        );
        assert_eq!(pass.try_recv(), Err(TryRecvError::Empty), "{path}");
        drop(client);
        timeout(LIMIT, pass).await.expect(path).unwrap_err();
    }
    let state = world.coordinator.state();
    assert!(state.jobs.values().all(|job| job.workspace == "b"));
    assert_has(
        &post("/v1/renders", &slow, &composition()).await,
        202,
        "queued",
    );
}

#[tokio::test]
async fn a_slow_pass_stops_at_the_limit() {
    let world = World::with(|config| config.limits.steps = 1_000_000);
    let _start = world.coordinator.slow_down_next_job();
    let response = timeout(LIMIT, keyed(&world, "/v1/renders", &composition())).await;
    assert_has(&response.unwrap(), 422, "the limit of 1000000 steps");
    assert_has(
        &keyed(&world, "/v1/renders", &composition()).await,
        202,
        "queued",
    );
}

#[tokio::test]
async fn a_slow_row_stops_when_its_batch_is_cancelled() {
    let world = World::with(|config| config.quota.strict = false);
    // The feed reads its length from applied state.
    let asset = upload(&world, None).await;
    ingest(&world, &asset, 3).await;
    let template = with(playing(&asset), "variables", json!({}));
    let batch = path_of(&world.post("/v1/batches", &batch_of(&template)).await);
    let next = path_of(&world.post("/v1/batches", &request(1)).await);
    let start = world.coordinator.slow_down_next_job();
    feed(&world);
    let pass = timeout(LIMIT, start).await.unwrap().unwrap();
    assert_has(&world.delete(&batch).await, 200, "cancelled");
    timeout(LIMIT, pass).await.unwrap().unwrap_err();
    world
        .complete(unfinished(&world, 1).await[0], b"video")
        .await;
    assert_eq!(world.get(&next).await.json()["status"], "completed");
    assert_eq!(world.get(&batch).await.json()["status"], "cancelled");
}

/// Replaces the names of local files with URLs.
fn link_files(value: &mut Value) {
    const MEDIA: [&str; 9] = [
        "mp4", "mp3", "srt", "webp", "jpg", "png", "svg", "cube", "vtt",
    ];
    match value {
        Value::Array(items) => items.iter_mut().for_each(link_files),
        Value::Object(fields) => fields.values_mut().for_each(link_files),
        Value::String(name) if !name.contains("://") => {
            let extension = name.rsplit_once('.').map(|(_, extension)| extension);
            if extension.is_some_and(|extension| MEDIA.contains(&extension)) {
                name.insert_str(0, "https://a.example/");
            }
        }
        _ => {}
    }
}

#[tokio::test]
async fn the_examples_need_less_than_a_hundredth_of_the_limit() {
    let world = World::with(|config| {
        config.limits.body_bytes = 2 << 20;
        config.limits.steps = MAX_STEPS / 100;
    });
    let mut valid = 0;
    for entry in std::fs::read_dir(concat!(env!("CARGO_MANIFEST_DIR"), "/docs/examples")).unwrap() {
        let path = entry.unwrap().path();
        if path.extension().is_none_or(|extension| extension != "json") {
            continue;
        }
        let mut example = serde_json::from_slice(&std::fs::read(&path).unwrap()).unwrap();
        link_files(&mut example);
        let response = world
            .post("/v1/preview", &with(example, "dry_run", true.into()))
            .await;
        let findings = response.json();
        assert!(!findings.to_string().contains("limit_exceeded"), "{path:?}");
        valid += usize::from(findings["valid"] == true);
    }
    assert!(valid >= 25, "{valid}");
}
