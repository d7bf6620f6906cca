//! Probable mistakes are warnings, on the 202 and in a dry run alike.

use serde_json::{Value, json};

use super::world::World;

fn one(mut element: Value, fields: &Value) -> Value {
    for (name, value) in fields.as_object().expect("an object") {
        element[name] = value.clone();
    }
    json!({"width": 320, "height": 180, "elements": [element]})
}

fn text(fields: &Value) -> Value {
    one(
        json!({"type": "text", "text": "Hello", "font_size": 40, "duration": 3}),
        fields,
    )
}

fn video(fields: &Value) -> Value {
    one(
        json!({"type": "video", "source_url": "https://example.com/a.mp4?v=1", "duration": 3}),
        fields,
    )
}

/// Each warning as `code path: message`.
async fn warnings(world: &World, mut body: Value) -> Vec<String> {
    let lines = |list: &Value| -> Vec<String> {
        let line = |one: &Value| {
            format!("{} {}: {}", one["code"], one["path"], one["message"]).replace('"', "")
        };
        list.as_array().expect("a list").iter().map(line).collect()
    };
    let accepted = lines(&world.post("/v1/renders", &body).await.json()["warnings"]);
    body["dry_run"] = json!(true);
    assert_eq!(
        lines(&world.post("/v1/preview", &body).await.json()["violations"]),
        accepted
    );
    accepted
}

async fn assert_warns(cases: &[(Value, &str, &str)]) {
    let world = World::new();
    for (body, start, remedy) in cases {
        let found = warnings(&world, body.clone()).await;
        assert!(
            matches!(&found[..], [only] if only.starts_with(start) && only.contains(remedy)),
            "{body}: {found:?}"
        );
    }
}

#[tokio::test]
async fn wrong_units_are_reported_with_the_intended_value() {
    let effects = json!({"effects": [{"type": "sepia", "intensity": 0.5}]});
    assert_warns(&[
        (
            text(&json!({"background": true, "background_opacity": 0.5})),
            "suspicious_unit elements[0].background_opacity",
            "50?",
        ),
        (
            text(&json!({"leading": 48})),
            "suspicious_unit elements[0].leading",
            "1.2",
        ),
        (
            one(
                json!({"type": "shape", "shape": "rectangle", "duration": 3}),
                &json!({"width": 0.5}),
            ),
            "suspicious_unit elements[0].width",
            "50%",
        ),
        (
            video(&effects),
            "suspicious_unit elements[0].effects[0].intensity",
            "50?",
        ),
    ])
    .await;
}

#[tokio::test]
async fn fields_without_their_companion_are_reported() {
    for (field, value, companion) in [
        ("shadow_color", json!("#ff0000"), "without shadow_blur"),
        ("shadow_x", json!(4), "without shadow_color"),
        ("border_width", json!(4), "without border_color"),
    ] {
        let start = format!("field_without_effect elements[0].{field}");
        assert_warns(&[(text(&json!({field: value})), &start, companion)]).await;
    }
}

#[tokio::test]
async fn content_that_would_be_lost_is_reported() {
    let clip = |time: u8| json!({"type": "video", "source_url": "https://example.com/a.mp4", "time": time, "duration": 2});
    let logo = json!({"type": "image", "id": "logo", "source_url": "https://example.com/a.png", "duration": 4});
    let label = |id: &str| json!({"type": "text", "id": id, "text": id, "text_align": "left", "duration": 1});
    let row = json!({"elements": [label("a"), label("b")], "groups": [{"id": "g", "member_ids": ["a", "b"], "layout": {"direction": "row"}}]});
    let mut transparent = text(&json!({}));
    transparent["background_color"] = json!("#00000000");
    assert_warns(&[
        (
            text(&json!({"text": "Wide ".repeat(9), "text_wrap": "nowrap", "text_fit": "none"})),
            "text_off_canvas elements[0]",
            "font_size",
        ),
        (
            text(&json!({"y": "100%"})),
            "text_off_canvas elements[0]",
            "bottom",
        ),
        (
            text(&json!({"background": true, "x_padding": 130, "text_fit": "none"})),
            "text_off_canvas elements[0]",
            "padding",
        ),
        (row, "element_off_canvas elements[0]", "auto"),
        (
            json!({"elements": [clip(0), clip(2), logo]}),
            "element_hidden elements[2]",
            "z_index",
        ),
        (
            video(&json!({"out_point": 1, "hold": false})),
            "duration_exceeds_source elements[0].duration",
            "loop",
        ),
        (transparent, "alpha_dropped background_color", "webm"),
    ])
    .await;
}

#[tokio::test]
async fn deliberate_values_are_not_reported() {
    let mut png = text(&json!({}));
    png["background_color"] = json!("#00000000");
    png["output_format"] = json!("png");
    let ticker = json!([{"type": "slide_left", "reversed": true, "duration": 3}]);
    let world = World::new();
    for body in [
        png,
        text(&json!({"opacity": 80, "x_scale": "2%"})),
        text(&json!({"text": "Wide Wide Wide Wide", "text_wrap": "nowrap"})),
        text(&json!({"stroke_color": "#ff0000", "background_color": "navy"})),
        text(
            &json!({"x": 0, "y": 0, "x_anchor": 0, "y_anchor": 0, "text_align": "left", "leading": 1}),
        ),
        text(&json!({"stroke": true, "stroke_color": "#ff0000"})),
        text(&json!({"text": "Wide ".repeat(9), "text_wrap": "nowrap", "motion": ticker})),
        video(&json!({"volume": 0, "out_point": 1, "loop": true})),
    ] {
        assert_eq!(warnings(&world, body.clone()).await, [""; 0], "{body}");
    }
}
