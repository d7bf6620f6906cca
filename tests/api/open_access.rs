//! When a server without keys is open.

use std::sync::Arc;

use actors::ports::Coordinator as _;
use axum::body::Body;
use axum::http::Request;
use cluster::State;
use cluster::command::Command;
use cluster::model::Level;
use serde_json::json;
use tower::ServiceExt as _;

use super::projects::assert_has;
use super::world::{World, composition, post};

const REMEDY: &str = "stop it, and run `framelane keys create`";

fn revoke_all(world: &World) {
    for key in world.coordinator.state().keys.keys() {
        world.coordinator.apply(Command::RevokeKey { key: *key });
    }
}

fn erase(world: &World, workspace: &str) {
    let mut state = State::clone(&world.coordinator.state());
    let act = cluster::state::Act::parse(&format!("0.0.erase.{workspace}"));
    state.repeat(&act.unwrap()).unwrap();
    world.coordinator.restore(&Arc::new(state));
}

/// Sets the level without the migrations of a raise.
fn set_level(world: &World, level: Level) {
    let mut state = State::clone(&world.coordinator.state());
    state.level = level;
    world.coordinator.restore(&Arc::new(state));
}

/// Loads the state from its snapshot.
fn restart(world: &World) {
    let snapshot = cluster::state::encode(&world.coordinator.state()).unwrap();
    let state = cluster::state::decode(&snapshot).unwrap();
    world.coordinator.restore(&Arc::new(state));
}

#[tokio::test]
async fn a_server_that_has_had_a_key_stays_closed() {
    let removals: [fn(&World); 2] = [revoke_all, |world| erase(world, "films")];
    for remove in removals {
        let world = World::new();
        let key = world.key(Some("films"));
        remove(&world);
        restart(&world);
        assert!(world.coordinator.state().keys.is_empty());
        for path in ["/v1/renders", "/admin/v1/keys"] {
            for key in [None, Some(key.as_str())] {
                assert_has(&world.ask("GET", path, key).await, 401, REMEDY);
            }
        }
        assert_has(&world.post("/mcp", &json!({})).await, 401, REMEDY);
        let opened = world.beside(|config| config.access.required = Some(false));
        assert_eq!(opened.get("/v1/renders").await.status, 200);

        let key = world.key(Some("news"));
        let response = world.ask("GET", "/v1/renders", Some(&key)).await;
        assert_eq!(response.status, 200);
        let response = world.get("/v1/renders").await;
        assert!(!response.json().to_string().contains(REMEDY));
    }
}

#[tokio::test]
async fn an_upgrade_closes_a_server_whose_state_shows_a_former_key() {
    for (workspace, is_erased, expected) in [
        ("default", false, 200),
        ("films", false, 401),
        ("films", true, 401),
    ] {
        let world = World::new();
        set_level(&world, Level(22));
        let key = world.key(Some(workspace));
        if is_erased {
            erase(&world, workspace);
        } else {
            // Version 0.1.5 accepted renders at that level.
            set_level(&world, Level::SERVING);
            let body = composition();
            let render = world.ask_with("POST", "/v1/renders", Some(&key), &body);
            assert_eq!(render.await.status, 202);
            set_level(&world, Level(22));
            revoke_all(&world);
        }
        assert_eq!(world.get("/v1/renders").await.status, 200);
        restart(&world);
        world.coordinator.apply(Command::RaiseLevel(Level::NEWEST));
        let status = world.get("/v1/renders").await.status;
        assert_eq!(status, expected, "{workspace}");
    }
}

#[tokio::test]
async fn a_proxied_request_needs_a_key_unless_the_operator_says_otherwise() {
    let world = World::new();
    let id = world.submit().await;
    world.complete(id, b"film").await;
    let render = world.get(&format!("/v1/renders/{id}")).await.json();
    let signed = render["output"]["url"].as_str().unwrap();
    let opened = world.beside(|config| config.access.required = Some(false));
    let keyed = world.beside(|_| {});
    let bearer = format!("Bearer {}", keyed.key(Some("default")));
    let ping = json!({"jsonrpc": "2.0", "id": 1, "method": "ping"}).to_string();
    for (header, status) in [
        ("forwarded", 401),
        ("x-forwarded-for", 401),
        ("x-forwarded-proto", 401),
        ("via", 200),
    ] {
        for (server, path, expected) in [
            (&world, "/v1/renders", status),
            (&world, "/mcp", status),
            (&world, "/v1/capabilities", 200),
            (&world, signed, 200),
            (&opened, "/v1/renders", 200),
            (&opened, "/mcp", 200),
            (&keyed, "/v1/renders", 200),
        ] {
            let (mut request, body) = match path {
                "/mcp" => (post(path), Body::from(ping.clone())),
                _ => (Request::get(path), Body::empty()),
            };
            if std::ptr::eq(server, &raw const keyed) {
                request = request.header("authorization", &bearer);
            }
            let request = request.header("host", "localhost").header(header, "a");
            let response = server.router.clone().oneshot(request.body(body).unwrap());
            let actual = response.await.unwrap().status();
            assert_eq!(actual, expected, "{header}: {path}");
        }
    }
}
