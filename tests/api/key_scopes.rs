//! The scope, expiry and last use of API keys.

use std::time::Duration;

use actors::ports::Coordinator as _;
use axum::body::{Body, to_bytes};
use cluster::command::Command;
use framelane::edge::record_key_use;
use serde_json::{Value, json};
use tokio_util::sync::CancellationToken;
use tower::ServiceExt as _;

use super::access::{PUBLIC, operations};
use super::hosted::{assert_fields, set_time};
use super::projects::assert_has;
use super::world::{World, get_with, post};

const KEYS: &str = "/admin/v1/keys";

/// The scopes, each of which allows what the earlier ones do.
const SCOPES: [&str; 3] = ["read", "write", "full"];

/// The scope that `scopes.txt` states for an operation of /v1.
fn stated_scope(operation: &str) -> &'static str {
    let mut rows = include_str!("scopes.txt").lines();
    let scope = rows.find_map(|row| row.strip_prefix(operation)?.strip_prefix(' '));
    scope.map(str::trim).unwrap_or_else(|| {
        panic!("state the scope of `{operation}` in tests/api/scopes.txt: `full` if it destroys data or reveals a secret")
    })
}

/// Creates a key through the admin API, and returns its secret.
pub(super) async fn create(world: &World, body: &Value) -> String {
    let admin = world.key(None);
    let created = world
        .ask_with("POST", KEYS, Some(&admin), body)
        .await
        .json();
    assert_fields(&created, body);
    created["key"].as_str().unwrap().to_owned()
}

#[tokio::test]
async fn every_route_enforces_every_scope() {
    for world in [World::new(), World::hosted()] {
        for (prefix, scope) in [
            ("/v1/", "full"),
            ("/v1/", "write"),
            ("/v1/", "read"),
            ("/admin/", "full"),
            ("/admin/", "read"),
        ] {
            let key = create(
                &world,
                &json!({"scope": scope, "admin": prefix == "/admin/"}),
            )
            .await;
            let mut routes = operations(&world, prefix);
            routes.retain(|(_, path)| !PUBLIC.contains(&path.as_str()));
            assert!(routes.len() > 20, "{routes:?}");
            for (method, path) in routes {
                let operation = format!("{method} {path}");
                let needed = match (prefix, method.as_str()) {
                    ("/v1/", _) => stated_scope(&operation),
                    (_, "GET") => "read",
                    _ => "full",
                };
                let rank = |name| SCOPES.iter().position(|scope| *scope == name).unwrap();
                let is_allowed = rank(scope) >= rank(needed);
                let response = world.ask(&method, &path, Some(&key)).await;
                if is_allowed {
                    assert!(
                        !matches!(response.status.as_u16(), 401 | 403),
                        "{scope}: {operation}"
                    );
                } else {
                    assert_eq!(response.code(), "forbidden", "{scope}: {operation}");
                }
                if method == "GET" {
                    let head = world.ask("HEAD", &path, Some(&key)).await;
                    assert_eq!(head.status, response.status, "{scope}: HEAD {path}");
                }
            }
        }
    }
}

#[tokio::test]
async fn mcp_tools_need_the_scope_of_their_routes() {
    let world = World::new();
    let job = world.submit().await;
    let params = json!({"name": "cancel_render", "arguments": {"render_id": job.to_string()}});
    let call = json!({"jsonrpc": "2.0", "id": 1, "method": "tools/call", "params": params});
    for (scope, expected) in [("read", "forbidden"), ("write", "cancelled")] {
        let key = create(&world, &json!({"scope": scope})).await;
        let request = post("/mcp")
            .header("host", "localhost")
            .header("authorization", format!("Bearer {key}"));
        let request = request.body(Body::from(call.to_string())).unwrap();
        let response = world.router.clone().oneshot(request).await.unwrap();
        assert_eq!(response.status(), 200);
        let body = to_bytes(response.into_body(), usize::MAX).await.unwrap();
        assert!(
            String::from_utf8_lossy(&body).contains(expected),
            "{body:?}"
        );
    }
}

#[tokio::test]
async fn a_read_key_sees_no_writable_url() {
    let world = World::new();
    let body = json!({"filename": "a.mp4", "content_type": "video/mp4", "size_bytes": 50_000_000, "multipart": true});
    let upload = world.post("/v1/uploads", &body).await.json();
    let own = format!("/v1/uploads/{}", upload["id"].as_str().unwrap());
    for scope in ["read", "write"] {
        let key = create(&world, &json!({"scope": scope})).await;
        for path in ["/v1/uploads", own.as_str()] {
            let response = world.ask("GET", path, Some(&key)).await;
            assert_has(&response, 200, "pending");
            let has_url = response.json().to_string().contains("signature=");
            assert_eq!(has_url, scope == "write", "{scope}: {path}");
        }
    }
}

#[tokio::test]
async fn expiry_ends_a_key_its_children_and_its_streams() {
    let world = World::hosted();
    let job = world.submit().await;
    let body = json!({"expires_at": "2026-01-01T01:01:00+01:00"});
    let parent = world.post(KEYS, &body).await.json();
    let key = parent["key"].as_str();
    let child = world
        .ask_with("POST", "/v1/api-keys", key, &json!({"name": "child"}))
        .await
        .json();
    assert_eq!(child["expires_at"], "2026-01-01T00:01:00.000Z");
    set_time(&world, 59);
    let request = get_with(&format!("/v1/renders/{job}/events"), key.unwrap());
    let stream = world.router.clone().oneshot(request).await.unwrap();
    assert_eq!(stream.status(), 200);
    let reading = to_bytes(stream.into_body(), usize::MAX);
    let mut reading = Box::pin(tokio::time::timeout(Duration::from_secs(30), reading));
    assert!(futures::poll!(&mut reading).is_pending());

    set_time(&world, 60);
    reading.await.unwrap().unwrap();
    for key in [key, child["key"].as_str()] {
        assert_has(&world.ask("GET", "/v1/renders", key).await, 401, "expired");
    }
    assert_eq!(world.get("/v1/renders").await.status, 401);
    let admin = world.key(None);
    assert_has(&world.ask("GET", KEYS, Some(&admin)).await, 200, "child");
}

#[tokio::test]
async fn an_admin_key_creates_no_admin_key_that_outlives_it() {
    const EARLIER: &str = "2026-01-01T00:30:00.000Z";
    const HOUR: &str = "2026-01-01T01:00:00.000Z";
    const LATER: &str = "2027-01-01T00:00:00.000Z";
    let world = World::new();
    let key = create(&world, &json!({"admin": true, "expires_at": HOUR})).await;
    for (is_admin, wanted, expected) in [
        (true, None, Some(HOUR)),
        (true, Some(LATER), Some(HOUR)),
        (true, Some(EARLIER), Some(EARLIER)),
        (false, None, None),
        (false, Some(LATER), Some(LATER)),
    ] {
        let body = json!({"admin": is_admin, "expires_at": wanted});
        let child = world.ask_with("POST", KEYS, Some(&key), &body).await.json();
        assert_eq!(child["expires_at"], json!(expected), "{body}");
        set_time(&world, 3600);
        let path = if is_admin { KEYS } else { "/v1/renders" };
        let response = world.ask("GET", path, child["key"].as_str()).await;
        assert_eq!(response.status, if is_admin { 401 } else { 200 }, "{body}");
        set_time(&world, 0);
    }

    // A revoked key has no expiry to pass on.
    let state = world.coordinator.state();
    let log = world.coordinator.clone();
    let body = futures::stream::once(async move {
        for key in state.keys.keys() {
            log.apply(Command::RevokeKey { key: *key });
        }
        Ok::<_, std::io::Error>(r#"{"admin": true}"#)
    });
    let request = post(KEYS).header("authorization", format!("Bearer {key}"));
    let response = world.send(request.body(Body::from_stream(body)).unwrap());
    assert_eq!(response.await.status, 401);
}

#[tokio::test]
async fn invalid_restrictions_name_their_field() {
    let world = World::new();
    for (body, field) in [
        (json!({"scope": "all"}), "scope"),
        (json!({"scope": 1}), "scope"),
        (json!({"scope": "write", "admin": true}), "scope"),
        (json!({"expires_at": "2026-01-01T00:00:00Z"}), "expires_at"),
        (json!({"expires_at": "2030-02-30T00:00:00Z"}), "expires_at"),
        (json!({"expires_at": "2030-01-01"}), "expires_at"),
    ] {
        let response = world.post(KEYS, &body).await;
        assert_eq!(response.status, 422, "{body}");
        assert_eq!(response.json()["error"]["details"][0]["path"], field);
    }
}

#[tokio::test(start_paused = true)]
async fn the_use_of_all_keys_takes_one_entry_an_hour() {
    let world = World::new();
    let admin = world.key(None);
    let used = world.key(Some("used"));
    world.key(Some("idle"));
    tokio::spawn(record_key_use(world.edge.clone(), CancellationToken::new()));
    let before = world.coordinator.state().applied.0;
    for (seconds, entries, hour) in [(0, 1, "00"), (3599, 1, "00"), (3600, 2, "01")] {
        set_time(&world, seconds);
        world.ask("GET", "/v1/workspace", Some(&used)).await;
        world.ask("GET", KEYS, Some(&admin)).await;
        tokio::time::sleep(Duration::from_secs(21)).await;
        assert_eq!(world.coordinator.state().applied.0 - before, entries);
        let list = world.ask("GET", KEYS, Some(&admin)).await.json();
        for key in list["data"].as_array().unwrap() {
            let expected =
                (key["workspace"] != "idle").then(|| format!("2026-01-01T{hour}:00:00.000Z"));
            assert_eq!(key["last_used_at"], json!(expected), "{key}");
        }
    }
}
