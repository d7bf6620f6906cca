//! What changes from one element to the next look like: each at five moments of a second at 20 frames a second.

use framelane::composition::capabilities;
use serde_json::{Value, json};

use crate::support::golden::{drawn, golden_over_time, staged_at};

/// A second each of two squares of four colours, with a change of a second between them. Of the first one, red is at the
/// top left, green beside it, blue and white are below; the second one is the same upside down.
fn changing(kind: &str, fields: &Value) -> Value {
    let square = |id: &str, time: u32, is_turned: bool| {
        let mut element = json!({
            "type": "image", "id": id, "source_url": "http://media.test/quad.png", "time": time, "duration": 1,
            "fit": "fill", "flip_horizontal": is_turned, "flip_vertical": is_turned,
        });
        for (name, value) in fields.as_object().unwrap() {
            element[name] = value.clone();
        }
        element
    };
    json!({
        "width": 160, "height": 90, "frame_rate": 20, "background_color": "#202020",
        "elements": [square("a", 0, false), square("b", 1, true)],
        "transitions": [{ "type": kind, "duration": 1 }],
    })
}

/// The start, a quarter, the half, three quarters, and the last frame.
const FRAMES: [u64; 5] = [10, 15, 20, 25, 29];

const RED: [u8; 3] = [255, 0, 0];
const GREEN: [u8; 3] = [0, 255, 0];
const BLUE: [u8; 3] = [0, 0, 255];
const WHITE: [u8; 3] = [255; 3];
const BELOW: [u8; 3] = [32; 3];

macro_rules! transitions {
    ($($name:ident: $kind:literal, $fields:tt, $mutation:expr, $claim:expr;)*) => {
        $(
            #[test]
            fn $name() {
                let composition = changing($kind, &json!($fields));
                golden_over_time(stringify!($name), &composition, &FRAMES, $claim, $mutation);
            }
        )*
    };
}

transitions! {
    transition_cross_dissolve: "cross_dissolve", {}, ("/transitions/0/duration", json!(0.5)),
        |p| { p[0].is(20, 20, RED); p[1].is(20, 20, [255, 64, 64]); p[2].is(20, 20, [255, 128, 128]); p[4].is(20, 20, [255, 242, 242]); };
    transition_dip_to_black: "dip_to_black", {}, ("/transitions/0/type", json!("cross_dissolve")),
        |p| { p[0].is(20, 20, RED); p[1].is(20, 20, [128, 0, 0]); p[2].is(20, 20, [0; 3]); p[3].is(20, 20, [128; 3]); };
    transition_dip_to_white: "dip_to_white", {}, ("/transitions/0/type", json!("dip_to_black")),
        |p| { p[0].is(20, 20, RED); p[1].is(20, 20, [255, 128, 128]); p[2].is(20, 20, WHITE); p[3].is(20, 70, [128, 255, 128]); };
    transition_wipe_left: "wipe_left", {}, ("/transitions/0/type", json!("wipe_right")),
        |p| { p[0].is(150, 20, GREEN); p[2].is(60, 20, RED); p[2].is(100, 20, BLUE); p[3].is(50, 20, WHITE); p[3].is(30, 20, RED); };
    transition_wipe_right: "wipe_right", {}, ("/transitions/0/type", json!("wipe_up")),
        |p| { p[0].is(2, 20, RED); p[2].is(60, 20, WHITE); p[2].is(100, 20, GREEN); p[3].is(110, 20, BLUE); p[3].is(130, 20, GREEN); };
    transition_wipe_up: "wipe_up", {}, ("/transitions/0/type", json!("wipe_down")),
        |p| { p[0].is(20, 80, BLUE); p[2].is(40, 60, GREEN); p[2].is(40, 30, RED); };
    transition_wipe_down: "wipe_down", {}, ("/transitions/0/type", json!("iris")),
        |p| { p[0].is(20, 10, RED); p[2].is(40, 30, WHITE); p[2].is(40, 60, BLUE); };
    // The edge goes through all points of which the sum of both parts of the way is the same.
    transition_diagonal_wipe: "diagonal_wipe", {}, ("/transitions/0/type", json!("wipe_right")),
        |p| { p[0].is(40, 20, RED); p[2].is(100, 20, BLUE); p[2].is(120, 35, GREEN); p[2].is(60, 60, BLUE); p[2].is(40, 60, GREEN); p[3].is(100, 60, RED); p[3].is(150, 85, WHITE); };
    // The second of four rings begins a quarter of the way from the middle to a corner, which is 92 px long.
    transition_iris: "iris", {}, ("/transitions/0/type", json!("cube")),
        |p| { p[0].is(82, 40, GREEN); p[2].is(88, 40, BLUE); p[2].is(101, 40, GREEN); p[2].is(105, 40, BLUE); };
    // Half way both sides are seen at 45 degrees, darker by half of the sine of that; the edge between them is in the middle.
    transition_cube: "cube", {}, ("/transitions/0/type", json!("wipe_left")),
        |p| { p[0].is(20, 20, RED); p[0].is(158, 20, GREEN); p[2].is(70, 30, [0, 165, 0]); p[2].is(90, 30, [165; 3]); p[2].is(10, 45, BELOW); p[2].is(79, 1, BELOW); };
    // Two pictures in a corner change within it.
    transition_within_its_elements: "wipe_left",
        { "x": 10, "y": 10, "x_anchor": 0, "y_anchor": 0, "width": 60, "height": 40 },
        ("/elements/1/x", json!(20)),
        |p| { p[2].is(25, 20, RED); p[2].is(55, 20, BLUE); p[2].is(80, 20, BELOW); p[3].is(35, 20, WHITE); };
    transition_cube_within_its_elements: "cube",
        { "x": 10, "y": 10, "x_anchor": 0, "y_anchor": 0, "width": 60, "height": 40, "opacity": 50 },
        ("/elements/1/opacity", json!(80)),
        |p| { p[0].is(20, 20, [144, 16, 16]); p[2].is(37, 24, [16, 98, 16]); p[2].is(100, 20, BELOW); };
    // Over dark grey, the mean of red and white multiplied.
    transition_with_a_blend_mode: "cross_dissolve", { "blend_mode": "multiply" }, ("/elements/0/blend_mode", json!("none")),
        |p| { p[0].is(20, 20, [32, 0, 0]); p[2].is(20, 20, [32, 16, 16]); };
    // A motion's state is held beyond the element's own time: the first square has gone half of its way.
    transition_holds_motions: "cross_dissolve",
        { "motion": [{ "type": "ken_burns_in", "duration": 2, "easing": "linear" }] },
        ("/elements/0/motion/0/easing", json!("ease_in")),
        |p| { p[0].is(20, 20, RED); };
}

/// Texts with plates and shadows, which reach out of their boxes: what lies round them does not jump.
#[test]
fn every_transition_begins_with_the_first_element_as_it_was() {
    let title = |id: &str, time: f64, color: &str| {
        json!({
            "type": "text", "id": id, "text": "Ab", "time": time, "duration": 1, "font_size": 20, "background": true,
            "background_color": color, "x_padding": 12, "y_padding": 12, "shadow_color": "#404040", "shadow_x": 6,
        })
    };
    let mut composition = json!({
        "width": 160, "height": 90, "frame_rate": 10,
        "elements": [title("a", 0.0, "#ffcc00"), title("b", 1.0, "#ff0000")],
    });
    let drawn = |composition: &Value| {
        let (scene, pictures) = staged_at(composition, 5);
        drawn(&scene, &pictures)
    };
    let before = drawn(&composition);
    for kind in capabilities().transitions.supported {
        composition["transitions"] = json!([{ "type": kind, "duration": 1 }]);
        let distance = drawn(&composition).distance(&before);
        assert!(distance < 0.02, "{kind}: {distance} codes");
    }
}
