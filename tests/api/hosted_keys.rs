//! `/v1/api-keys` of the hosted dialect.

use axum::body::Body;
use serde_json::{Value, json};

use super::hosted::assert_fields;
use super::world::{Answer, World, post};

const KEYS: &str = "/v1/api-keys";

async fn create(world: &World, key: &str, body: &Value) -> Answer {
    let request = post(KEYS).header("authorization", format!("Bearer {key}"));
    let request = request.body(Body::from(body.to_string())).unwrap();
    world.send(request).await
}

fn path_of(key: &Value) -> String {
    format!("{KEYS}/{}", key["id"].as_str().unwrap())
}

#[tokio::test]
async fn a_workspace_manages_only_its_own_keys() {
    let world = World::hosted();
    let (ours, admin) = (world.key(Some("ours")), world.key(None));
    world.key(Some("theirs"));
    let new = create(&world, &ours, &json!({"name": "site"})).await.json();
    let expected = json!({
        "name": "site", "key_prefix": "fl_", "created_at": "2026-01-01T00:00:00.000Z",
        "last_used_at": null, "revoked_at": null,
    });
    assert_fields(&new, &expected);
    let secret = new["key"].as_str().unwrap();
    let list = world.ask("GET", KEYS, Some(secret)).await.json();
    assert_eq!(list["data"].as_array().unwrap().len(), 2);
    assert!(!list.to_string().contains(secret));

    let all = world
        .ask("GET", "/admin/v1/keys", Some(&admin))
        .await
        .json();
    for key in all["data"].as_array().unwrap() {
        if key["workspace"] != "ours" {
            let response = world.ask("DELETE", &path_of(key), Some(&ours)).await;
            assert_eq!(response.status, 404, "{key}");
        }
    }
    let revoked = world.ask("DELETE", &path_of(&new), Some(&ours)).await;
    assert_eq!(revoked.status, 204);
    assert_eq!(world.ask("GET", KEYS, Some(secret)).await.status, 401);
    assert_eq!(World::new().get(KEYS).await.status, 404);
}

#[tokio::test]
async fn a_workspace_cannot_turn_authentication_on_or_off() {
    let world = World::hosted();
    assert_eq!(world.post(KEYS, &json!({"name": "a"})).await.status, 401);
    let key = world.key(Some("ours"));
    let path = path_of(&world.ask("GET", KEYS, Some(&key)).await.json()["data"][0]);
    assert_eq!(world.ask("DELETE", &path, Some(&key)).await.status, 409);
}

#[tokio::test]
async fn key_names_and_counts_are_limited() {
    let world = World::hosted();
    let key = world.key(Some("ours"));
    for (body, path, code) in [
        (json!({}), "name", "required"),
        (json!({"name": 1}), "name", "type"),
        (json!({"name": ""}), "name", "range"),
        (json!({"name": "é".repeat(256)}), "name", "range"),
        (
            json!({"name": "a", "admin": true}),
            "admin",
            "unknown_field",
        ),
    ] {
        let response = create(&world, &key, &body).await.json();
        assert_fields(
            &response["error"]["details"][0],
            &json!({"path": path, "code": code}),
        );
    }
    for _ in 0..98 {
        world.key(Some("ours"));
    }
    let body = json!({"name": "é".repeat(255)});
    assert_eq!(create(&world, &key, &body).await.status, 201);
    assert_eq!(create(&world, &key, &body).await.code(), "conflict");
}

#[tokio::test]
async fn new_keys_bring_no_new_rate_limit() {
    let world = World::with(|config| {
        config.dialect = framelane::composition::Dialect::Hosted;
        (config.limits.requests_per_minute, config.limits.burst) = (1, 5);
    });
    let mut key = world.key(Some("ours"));
    for _ in 0..5 {
        let created = create(&world, &key, &json!({"name": "next"})).await;
        key = created.json()["key"].as_str().unwrap().to_owned();
    }
    assert_eq!(world.ask("GET", KEYS, Some(&key)).await.status, 429);
    let of_operator = world.key(Some("ours"));
    assert_eq!(world.ask("GET", KEYS, Some(&of_operator)).await.status, 200);
}
