//! API.md §9: what operators see, and who counts as one while no key exists.

use std::net::SocketAddr;

use axum::body::Body;
use axum::extract::ConnectInfo;
use axum::http::{Request, StatusCode};
use cluster::command::Command;
use cluster::model::{Admission, Digest, JobId, ObjectKey, ObjectRef, Submission};
use serde_json::{Value, json};

use super::batches::{feed, path_of, request, unfinished};
use super::projects::assert_has;
use super::world::{World, post};

#[tokio::test]
async fn an_operator_cancels_the_batch_of_a_suspended_workspace() {
    let world = World::new();
    feed(&world);
    let admin = world.key(None);
    let tenant = world.key(Some("films"));
    let create = async |rows| {
        let body = request(rows);
        let created = world
            .ask_with("POST", "/v1/batches", Some(&tenant), &body)
            .await;
        format!("/admin{}/cancel", path_of(&created))
    };
    let finished = create(1).await;
    world
        .complete(unfinished(&world, 1).await[0], b"video")
        .await;
    let running = create(3).await;
    let row = unfinished(&world, 1).await[0];
    assert_eq!(world.ask("POST", &running, Some(&tenant)).await.status, 403);
    let suspend = json!({"status": "suspended"});
    world
        .ask_with(
            "PATCH",
            "/admin/v1/workspaces/films",
            Some(&admin),
            &suspend,
        )
        .await;
    for (path, status, text) in [
        (running.as_str(), 200, r#""cancelled":3"#),
        (running.as_str(), 200, r#""status":"cancelled""#),
        (finished.as_str(), 409, "it has finished"),
        ("/admin/v1/batches/batch_1/cancel", 404, "not_found"),
    ] {
        assert_has(&world.ask("POST", path, Some(&admin)).await, status, text);
    }
    let job = world
        .ask("GET", &format!("/admin/v1/jobs/{row}"), Some(&admin))
        .await;
    assert_eq!(job.json()["status"], "cancelled");
}

#[tokio::test]
async fn open_admin_is_for_direct_peers_on_loopback_only() {
    let open = World::new();
    let closed = World::with(|config| config.access.is_on_loopback = false);
    for (world, peer, header, status) in [
        (&open, "127.0.0.1:1", None, 200),
        (&open, "[::1]:1", None, 200),
        (&open, "[::ffff:127.0.0.1]:1", None, 200),
        (&open, "192.0.2.1:1", None, 401),
        (
            &open,
            "127.0.0.1:1",
            Some(("forwarded", "for=192.0.2.1")),
            401,
        ),
        (
            &open,
            "127.0.0.1:1",
            Some(("x-forwarded-for", "192.0.2.1")),
            401,
        ),
        (
            &open,
            "127.0.0.1:1",
            Some(("x-forwarded-proto", "https")),
            401,
        ),
        (
            &open,
            "192.0.2.1:1",
            Some(("authorization", "Bearer fla_x")),
            401,
        ),
        (&closed, "127.0.0.1:1", None, 401),
    ] {
        let mut request = Request::get("/admin/v1/raft")
            .body(Body::empty())
            .expect("a request");
        let peer: SocketAddr = peer.parse().expect("an address");
        request.extensions_mut().insert(ConnectInfo(peer));
        if let Some((name, value)) = header {
            request
                .headers_mut()
                .insert(name, value.parse().expect("a value"));
        }
        let answer = world.send(request).await;
        assert_eq!(answer.status.as_u16(), status, "{peer} {header:?}");
    }
}

#[tokio::test]
async fn a_job_is_shown_with_its_tasks_and_attempts() {
    let world = World::new();
    let id = world.submit().await;
    let uri = format!("/admin/v1/jobs/{id}");
    assert_eq!(world.get(&uri).await.json()["waiting_reason"], "no_node");
    world.begin(id).await;
    let job = world.get(&uri).await.json();
    assert_eq!(job["waiting_reason"], json!(null));
    assert_eq!(job["tasks"][0]["kind"], "prepare");
    assert_eq!(job["tasks"][0]["state"], "running");
    assert_eq!(job["tasks"][0]["attempts"][0]["attempt"], 1);
    assert_eq!(job["tasks"][0]["attempts"][0]["outcome"], json!(null));
    let listed = world
        .get("/admin/v1/jobs?state=processing&workspace=default")
        .await
        .json();
    assert_eq!(listed["data"][0], job);
    let none = world.get("/admin/v1/jobs?workspace=other").await.json();
    assert_eq!(none["data"], json!([]));
    let node = world.get("/admin/v1/nodes").await.json()["data"][0].clone();
    assert_eq!(node["state"], "ready");
    assert_eq!(node["slots"], json!({"total": 2, "busy": 1}));
    let cluster = world.get("/admin/v1/actors").await.json();
    let process = cluster["children"][0].clone();
    assert_eq!(process["kind"], "process");
    let path = format!("/admin/v1/actors?node={}", process["state"]["node"]);
    assert_eq!(world.get(&path).await.json(), process);
    assert_eq!(
        world.get("/admin/v1/actors?node=9").await.status,
        StatusCode::NOT_FOUND
    );
}

#[tokio::test]
async fn an_operator_changes_priority_and_cancels() {
    let world = World::new();
    let id = world.submit().await;
    let uri = format!("/admin/v1/jobs/{id}");
    for (body, status) in [
        (json!({"priority": 7}), 200),
        (json!({"priority": 11}), 422),
        (json!({"priority": "7"}), 422),
        (json!({"priority": 1, "status": "queued"}), 422),
        (json!({}), 422),
    ] {
        let mut request = post(&uri)
            .body(Body::from(body.to_string()))
            .expect("a request");
        *request.method_mut() = axum::http::Method::PATCH;
        assert_eq!(world.send(request).await.status.as_u16(), status, "{body}");
    }
    assert_eq!(world.get(&uri).await.json()["priority"], 7);
    let cancelled = world.post(&format!("{uri}/cancel"), &json!({})).await;
    assert_eq!(cancelled.json()["status"], "cancelled");
}

#[tokio::test]
async fn jobs_that_are_no_renders_are_cancelled_with_their_file_or_not_at_all() {
    let world = World::new();
    let import = json!({"url": "https://example.com/a.mp4"});
    let import = world.post("/v1/imports", &import).await.json();
    let job = world.get("/admin/v1/jobs").await.json()["data"][0].clone();
    assert_eq!(job["tasks"][0]["kind"], "ingest");
    let cancel = |job: &Value| format!("/admin/v1/jobs/{}/cancel", job["id"].as_str().unwrap());
    let cancelled = world.post(&cancel(&job), &json!({})).await;
    assert_eq!(cancelled.status, StatusCode::OK, "{cancelled:?}");
    assert_eq!(cancelled.json()["status"], "cancelled");
    let uri = format!("/v1/imports/{}", import["id"].as_str().unwrap());
    assert_eq!(world.get(&uri).await.json()["status"], "failed");

    let render = JobId(1 << 100);
    let submission = Submission {
        job: render,
        workspace: "default".to_owned(),
        priority: 0,
        request: ObjectRef {
            key: ObjectKey("request".to_owned()),
            sha256: Digest([0; 32]),
            size: 1,
        },
        idempotency: None,
    };
    world.coordinator.apply(Command::Admit(Admission {
        submission,
        assets: Vec::new(),
        webhook_url: None,
        has_destination: true,
    }));
    world.complete(render, b"film").await;
    let jobs = world.get("/admin/v1/jobs").await.json()["data"].clone();
    let jobs = jobs.as_array().unwrap();
    let delivery = jobs.iter().find(|job| job["tasks"][0]["kind"] == "deliver");
    let refused = world.post(&cancel(delivery.unwrap()), &json!({})).await;
    assert_eq!(refused.code(), "invalid_state");
    let message = refused.json()["error"]["message"].to_string();
    assert!(message.contains(&render.to_string()), "{message}");
}

#[tokio::test]
async fn a_node_is_drained_and_given_work_again() {
    let world = World::new();
    world.begin(world.submit().await).await;
    let node = world.get("/admin/v1/nodes").await.json()["data"][0].clone();
    let path = |change: &str| format!("/admin/v1/nodes/{}/{change}", node["id"]);
    for (change, status, state) in [
        ("readmit", 200, "ready"),
        ("drain", 200, "draining"),
        ("drain", 200, "draining"),
        ("readmit", 409, "draining"),
        ("undrain", 200, "ready"),
    ] {
        let answer = world.ask("POST", &path(change), None).await;
        assert_eq!(answer.status.as_u16(), status, "{change}");
        let shown = world.get("/admin/v1/nodes").await.json()["data"][0].clone();
        assert_eq!(shown["state"], state, "{change}");
        if status == 200 {
            assert_eq!(answer.json(), shown);
        }
    }
    let unknown = world.ask("POST", "/admin/v1/nodes/999/drain", None).await;
    let not_a_number = world.ask("POST", "/admin/v1/nodes/x/drain", None).await;
    assert_eq!(
        (unknown.status, not_a_number.status),
        (StatusCode::NOT_FOUND, StatusCode::NOT_FOUND)
    );
}

#[tokio::test]
async fn coordinators_are_added_by_address_and_removed_by_id() {
    let world = World::new();
    for (method, path, status, code) in [
        ("POST", "/admin/v1/raft/members", 400, "invalid_parameter"),
        (
            "POST",
            "/admin/v1/raft/members?address=b",
            400,
            "invalid_parameter",
        ),
        (
            "POST",
            "/admin/v1/raft/members?address=b:7900",
            409,
            "invalid_state",
        ),
        ("DELETE", "/admin/v1/raft/members/9", 404, "not_found"),
    ] {
        let answer = world.ask(method, path, None).await;
        assert_eq!(answer.status.as_u16(), status, "{method} {path}");
        assert_eq!(answer.json()["error"]["code"], code);
    }
}
