//! `window` in renders and previews.

use serde_json::json;

use super::projects::{assert_has, project, template};
use super::world::World;

#[tokio::test]
async fn an_invalid_window_names_its_field() {
    let world = World::new();
    for (body, field) in [
        (json!({"window": [1, 2]}), "window"),
        (json!({"window": {"from": -1}}), "window.from"),
        (json!({"window": {"from": 2, "to": 2}}), "window.to"),
        (json!({"window": {"from": 5}, "duration": 5}), "window.from"),
        (json!({"window": {}, "output_format": "png"}), "window"),
        (json!({"window": {"to": 1}, "duration": 99_999}), "duration"),
        (json!({"preview_width": 15}), "preview_width"),
        (json!({"max_cells": 4}), "max_cells"),
        (json!({"max_cells": 37, "contact_sheet": true}), "max_cells"),
    ] {
        let response = world.post("/v1/preview", &body).await;
        assert_eq!(response.status, 422, "{body}");
        assert_eq!(
            response.json()["error"]["details"][0]["path"],
            field,
            "{body}"
        );
    }
}

#[tokio::test]
async fn the_quota_counts_the_window_on_every_route() {
    for route in ["/v1/renders", "/v1/preview", "project"] {
        let world = World::with(|config| {
            config.quota.render_minutes = 1;
            config.quota.strict = true;
        });
        let mut body = json!({"duration": 600});
        let mut path = route.to_owned();
        if route == "project" {
            path = project(&world, &template()).await + "/preview";
            body = json!({"values": {"seconds": 600}, "width": 320});
        }
        body["window"] = json!({"from": 300, "to": 340});
        assert_has(&world.post(&path, &body).await, 202, "queued");
        assert_has(&world.post(&path, &body).await, 402, "quota_exceeded");
    }
}

#[tokio::test]
async fn a_preview_starts_no_render_if_it_asks_for_an_image_or_a_dry_run() {
    let world = World::new();
    for option in ["contact_sheet", "layout", "proof", "dry_run"] {
        let mut body = json!({"window": {"to": 1}});
        body[option] = true.into();
        world.post("/v1/preview", &body).await;
    }
    let path = project(&world, &json!({"window": {"to": 1}})).await + "/preview";
    world.post(&path, &json!({})).await;
    let both = json!({"window": {"to": 1}, "at": 0});
    assert_has(&world.post(&path, &both).await, 422, "excludes");
    assert_eq!(world.get("/v1/renders").await.json()["data"], json!([]));
}
