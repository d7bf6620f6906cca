//! What isolated boxes cut off or show.

use framelane_types::FrameIndex;
use serde_json::{Value, json};

use super::{resolve, square, with};

/// A card that fades in, with a badge around its top right corner.
fn card(fields: &Value, badge: &Value) -> Value {
    let badge = with(
        square(&json!({"position": "absolute", "x": "100%", "y": 0})),
        badge,
    );
    let card = json!({"type": "box", "width": 60, "height": 40, "background_color": "blue", "motion": [{"type": "fade"}],
        "elements": [badge]});
    json!({"elements": [with(card, fields)]})
}

fn track(name: &str, from: i32, to: i32) -> Value {
    json!({"keyframes": {name: [{"time": 0, "value": from}, {"time": 1, "value": to}]}})
}

#[test]
fn a_resting_child_that_is_cut_off_warns_unless_that_is_intended() {
    let none = json!({});
    let inside = |fields: Value| with(json!({"x": 50, "y": 10}), &fields);
    let plain = card(&json!({"motion": []}), &none);
    for mut body in [
        card(&none, &none),
        card(&json!({"motion": [], "opacity": 90}), &none),
        card(&json!({"motion": [], "z_rotation": 5}), &none),
        card(&json!({"y_rotation": 70}), &none),
        card(&plain, &none),
        card(&none, &track("scale", 0, 100)),
        card(&none, &json!({"duration": 1})),
        card(&none, &inside(json!({"z_rotation": 45}))),
        card(
            &none,
            &inside(json!({"shadow_color": "black", "shadow_blur": 10})),
        ),
        card(
            &json!({"elements": [square(&json!({"margin": -5}))]}),
            &none,
        ),
    ] {
        assert_eq!(resolve(&body, Vec::new()).1, ["box_clipped"], "{body}");
        body["elements"][0]["overflow"] = "visible".into();
        assert_eq!(resolve(&body, Vec::new()).1, [""; 0], "{body}");
        body["elements"][0]["clip"] = true.into();
        assert_eq!(
            resolve(&body, Vec::new()).1,
            ["field_without_effect"],
            "{body}"
        );
    }
    for body in [
        plain,
        card(&json!({"clip": true}), &none),
        card(&json!({"mask_shape": "circle"}), &none),
        card(&json!({"width": "100%", "height": "100%"}), &none),
        card(&track("width", 0, 60), &none),
        card(&none, &track("y", 40, 0)),
        card(&none, &inside(json!({"motion": [{"type": "slide_up"}]}))),
        card(
            &none,
            &inside(json!({"shape": "ellipse", "z_rotation": 45})),
        ),
        card(
            &none,
            &inside(json!({"shadow_color": "black", "shadow_y": 10})),
        ),
    ] {
        assert_eq!(resolve(&body, Vec::new()).1, [""; 0], "{body}");
    }
}

#[test]
fn the_nested_canvas_is_bounded_by_the_view() {
    let far = json!({"x": 30_000, "y": -30_000});
    let huge = json!({"width": 16_000, "height": 16_000});
    for fields in [
        json!({}),
        json!({"z_rotation": 45}),
        json!({"x_rotation": 80}),
        json!({"scale": 1, "blur": 10}),
    ] {
        for badge in [&far, &huge] {
            let body = card(&with(json!({"overflow": "visible"}), &fields), badge);
            let (timeline, _) = resolve(&body, Vec::new());
            for frame in [5, 50] {
                let outer = timeline.evaluate(FrameIndex(frame)).scene;
                let layer = outer.layers().next().unwrap();
                let scene = &layer.nested.as_ref().unwrap().scene;
                assert!(scene.width * scene.height < 5 * 200 * 100, "{body}");
            }
        }
    }
}

#[test]
fn the_frames_of_a_fade_share_a_nested_scene_that_depends_on_the_overflow() {
    let content = |fill: &str, frame| {
        // Only the badge is on the canvas.
        let body = card(
            &json!({"overflow": "visible", "x": -50}),
            &json!({"x": 120, "fill": fill}),
        );
        let (timeline, warnings) = resolve(&body, Vec::new());
        assert_eq!(warnings, [""; 0]);
        let scene = timeline.evaluate(FrameIndex(frame)).scene;
        scene.layers().next().unwrap().content
    };
    assert_eq!(content("red", 3), content("red", 6));
    assert_ne!(content("red", 3), content("lime", 3));
}
