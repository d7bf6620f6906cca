//! Text in a moving camera stays on the path that the camera's formula gives.

use serde_json::{Value, json};

use super::{canvas, frame, on_all_backends, with};
use crate::support::golden::Pixels;

/// The height of the centre of the red channel, from the middle of the frame.
fn centroid(pixels: &Pixels) -> f64 {
    let row = |y| {
        (0..pixels.width)
            .map(|x| f64::from(pixels.at(x, y)[0]))
            .sum::<f64>()
    };
    let mass: f64 = (0..pixels.height).map(row).sum();
    let moment: f64 = (0..pixels.height)
        .map(|y| row(y) * (f64::from(y) + 0.5))
        .sum();
    moment / mass - 50.0
}

/// A scene whose `field` goes from 100 to 130 % in 20 frames.
fn push_in(field: &str, text: &Value) -> Value {
    let text = with(
        json!({"type": "text", "text": "HEH\nTHE", "font_size": 21, "y": 41.3, "duration": 2}),
        text,
    );
    let track = json!([{"time": 0, "value": 100}, {"time": 2, "value": 130}]);
    canvas(&[json!({"type": "scene", "keyframes": {field: track}, "elements": [text]})])
}

fn plated() -> Value {
    json!({"background": true, "background_style": "line_hard", "background_color": "red", "text_color": "red"})
}

#[test]
fn text_and_its_background_do_not_jump_in_a_push_in() {
    for field in ["scale", "zoom"] {
        for text in [json!({}), plated()] {
            let composition = push_in(field, &text);
            let start = centroid(&frame(&composition, 0));
            for index in 1..20_u32 {
                let expected = start * (1.0 + 0.015 * f64::from(index));
                let error = centroid(&frame(&composition, index.into())) - expected;
                assert!(
                    error.abs() <= 0.25,
                    "{error} px in frame {index} of {composition}"
                );
            }
        }
    }
    on_all_backends(
        "graphics_steady_text",
        &[push_in("scale", &json!({})), push_in("zoom", &plated())],
    );
}

#[test]
fn a_push_in_starts_as_sharp_as_a_still_scene_and_shows_no_seam() {
    let moving = push_in("zoom", &json!({}));
    let mut still = moving.clone();
    still["elements"][0]["keyframes"] = Value::Null;
    assert!(frame(&moving, 0).distance(&frame(&still, 0)) < 0.01);
    for index in 0..20 {
        let pixels = frame(&push_in("zoom", &plated()), index);
        assert!(
            (25..55).all(|y| pixels.at(100, y)[0] == 255),
            "frame {index}"
        );
    }
}

#[test]
fn text_does_not_jump_where_a_height_or_a_reflow_moves_it() {
    let text = json!({"type": "text", "text": "HHHH", "font_size": 21, "duration": 2});
    let track = json!([{"time": 0, "value": 60}, {"time": 2, "value": 68}]);
    let at_top = with(text.clone(), &json!({"y": 0, "y_anchor": 0}));
    let growing = json!({"type": "scene", "keyframes": {"height": track}, "elements": [at_top]});
    let spacer = json!({"type": "shape", "shape": "rectangle", "fill": "none", "time": 0.1, "width": 8, "height": 4});
    let reflowing = |elements| json!({"type": "box", "duration": 2, "flex_direction": "column", "reflow": 1.8, "elements": elements});
    for moving in [
        growing,
        reflowing(json!([text, spacer])),
        with(
            reflowing(json!([spacer, text])),
            &json!({"y": 20, "y_anchor": 0}),
        ),
    ] {
        let composition = canvas(&[moving]);
        let heights = Vec::from_iter((0..20).map(|index| centroid(&frame(&composition, index))));
        assert!((heights[19] - heights[0]).abs() > 1.8, "{composition}");
        for pair in heights.windows(2) {
            assert!(
                (pair[1] - pair[0]).abs() < 0.8,
                "{heights:?} in {composition}"
            );
        }
    }
}
