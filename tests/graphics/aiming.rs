//! A follower is drawn on its target, also through perspective.

use serde_json::json;

use super::path_following::centroid;
use super::{canvas, frame, on_all_backends, shape};

#[test]
fn a_dot_lands_on_a_button_in_a_tilted_box() {
    let dot = shape(
        &json!({"x": {"of": "button"}, "y": {"of": "button"}, "width": 6, "height": 6, "fill": "red", "z_index": 2}),
    );
    let cell = shape(&json!({"width": 40, "height": 30, "fill": "navy"}));
    let button = shape(&json!({"id": "button", "width": 40, "height": 30, "fill": "green"}));
    let turn = json!([{"time": 0, "value": 0}, {"time": 2, "value": 60}]);
    let window = json!({"type": "box", "gap": 20, "duration": 2, "z_rotation": 20, "keyframes": {"y_rotation": turn},
        "elements": [cell, button]});
    let composition = canvas(&[dot, window]);
    for index in [0_u32, 10, 19] {
        // The button is 30 px right of the box's centre, and the camera is 1.5 canvas heights away.
        let (down, across) = 20_f64.to_radians().sin_cos();
        let (sin, cos) = (3.0 * f64::from(index)).to_radians().sin_cos();
        let distance = 1.0 + 30.0 * across * sin / 150.0;
        let expected = (
            99.5 + 30.0 * across * cos / distance,
            49.5 + 30.0 * down / distance,
        );
        let pixels = frame(&composition, index.into());
        let (x, y) = centroid(|x, y| pixels.at(x, y)[0]);
        assert!(
            (x - expected.0).hypot(y - expected.1) <= 0.3,
            "({x}, {y}), not {expected:?}"
        );
    }
    on_all_backends("graphics_aiming", &[composition]);
}
