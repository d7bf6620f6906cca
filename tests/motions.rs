//! What motions look like: each at several moments of a second at 20 frames a second.

use serde_json::{Value, json};

use crate::support::golden::{Pixels, golden_over_time};

/// Half a second at rest, half a second of motion: a square of 40 px in the middle of a canvas of 160 × 90.
fn moving(kind: &str, fields: &Value) -> Value {
    let mut motion = json!({ "type": kind, "time": 0, "duration": 1, "easing": "linear" });
    for (name, value) in fields.as_object().unwrap() {
        motion[name] = value.clone();
    }
    json!({
        "width": 160, "height": 90, "frame_rate": 20, "duration": 2,
        "elements": [{
            "type": "image", "id": "a", "source_url": "http://media.test/quad.png", "duration": 2,
            "width": 40, "height": 40, "motion": [motion],
        }],
    })
}

/// Left, top, right and bottom of what can be seen at the start, at a quarter, at the half, and at the end.
const FRAMES: [u64; 4] = [0, 5, 10, 20];

macro_rules! motions {
    ($($name:ident: $kind:literal, $fields:tt, $mutation:expr, $claim:expr;)*) => {
        $(
            #[test]
            fn $name() {
                let composition = moving($kind, &json!($fields));
                golden_over_time(stringify!($name), &composition, &FRAMES, $claim, $mutation);
            }
        )*
    };
}

/// The square at rest.
const REST: [u32; 4] = [60, 25, 99, 64];
/// Nothing but black.
const NOTHING: [u32; 4] = [u32::MAX, u32::MAX, 0, 0];

motions! {
    motion_fade_in: "fade", {}, ("/elements/0/motion/0/reversed", json!(true)),
        |p| { assert_eq!(p[0].ink(), NOTHING); p[1].is(70, 35, [64, 0, 0]); p[2].is(70, 35, [128, 0, 0]); p[3].is(70, 35, [255, 0, 0]); };
    motion_fade_out: "fade", { "reversed": true }, ("/elements/0/motion/0/reversed", json!(false)),
        |p| { p[0].is(70, 35, [255, 0, 0]); p[1].is(70, 35, [191, 0, 0]); p[2].is(70, 35, [128, 0, 0]); assert_eq!(p[3].ink(), NOTHING); };
    motion_easing_is_slow_at_both_ends: "fade", { "easing": "ease_in_out" }, ("/elements/0/motion/0/easing", json!("ease_in")),
        |p| { p[1].is(70, 35, [33, 0, 0]); p[2].is(70, 35, [128, 0, 0]); };
    motion_easing_in: "fade", { "easing": "ease_in" }, ("/elements/0/motion/0/easing", json!("ease_out")),
        |p| { p[1].is(70, 35, [24, 0, 0]); p[2].is(70, 35, [80, 0, 0]); };
    motion_easing_out: "fade", { "easing": "ease_out" }, ("/elements/0/motion/0/easing", json!("linear")),
        |p| { p[1].is(70, 35, [96, 0, 0]); p[2].is(70, 35, [175, 0, 0]); };
    motion_delayed: "fade", { "delay": 0.25 }, ("/elements/0/motion/0/delay", json!(0)),
        |p| { assert_eq!(p[1].ink(), NOTHING); p[2].is(70, 35, [64, 0, 0]); p[3].is(70, 35, [191, 0, 0]); };
    motion_repeated: "fade", { "duration": 0.5, "loop": true }, ("/elements/0/motion/0/loop", json!(false)),
        |p| { p[1].is(70, 35, [128, 0, 0]); assert_eq!(p[2].ink(), NOTHING); assert_eq!(p[3].ink(), NOTHING); };
    // From below the canvas, which ends 65 px under the square's top edge; out over its upper edge, 65 px above its bottom.
    motion_slide_up_in: "slide_up", {}, ("/elements/0/motion/0/type", json!("slide_down")),
        |p| { assert_eq!(p[0].ink(), NOTHING); assert_eq!(p[2].ink()[1], 57); assert_eq!(p[3].ink(), REST); };
    motion_slide_up_out: "slide_up", { "reversed": true }, ("/elements/0/motion/0/reversed", json!(false)),
        |p| { assert_eq!(p[0].ink(), REST); assert_eq!(p[2].ink()[3], 32); assert_eq!(p[3].ink(), NOTHING); };
    motion_slide_down_in: "slide_down", {}, ("/elements/0/motion/0/type", json!("slide_left")),
        |p| { assert_eq!(p[0].ink(), NOTHING); assert_eq!(p[2].ink()[3], 32); assert_eq!(p[3].ink(), REST); };
    motion_slide_down_out: "slide_down", { "reversed": true }, ("/elements/0/motion/0/reversed", json!(false)),
        |p| { assert_eq!(p[2].ink()[1], 57); assert_eq!(p[3].ink(), NOTHING); };
    // The right edge of the canvas is 100 px from the square's left one, the left edge as far from its right one.
    motion_slide_left_in: "slide_left", {}, ("/elements/0/motion/0/type", json!("slide_right")),
        |p| { assert_eq!(p[0].ink(), NOTHING); assert_eq!(p[2].ink(), [110, 25, 149, 64]); assert_eq!(p[3].ink(), REST); };
    motion_slide_left_out: "slide_left", { "reversed": true }, ("/elements/0/motion/0/reversed", json!(false)),
        |p| { assert_eq!(p[2].ink(), [10, 25, 49, 64]); assert_eq!(p[3].ink(), NOTHING); };
    motion_slide_right_in: "slide_right", {}, ("/elements/0/motion/0/type", json!("slide_up")),
        |p| { assert_eq!(p[0].ink(), NOTHING); assert_eq!(p[2].ink(), [10, 25, 49, 64]); assert_eq!(p[3].ink(), REST); };
    motion_slide_right_out: "slide_right", { "reversed": true }, ("/elements/0/motion/0/reversed", json!(false)),
        |p| { assert_eq!(p[2].ink(), [110, 25, 149, 64]); assert_eq!(p[3].ink(), NOTHING); };
    motion_zoom_in: "zoom_in", {}, ("/elements/0/motion/0/type", json!("fade")),
        |p| { assert_eq!(p[0].ink(), NOTHING); assert_eq!(p[1].ink(), [75, 40, 84, 49]); assert_eq!(p[2].ink(), [70, 35, 89, 54]); assert_eq!(p[3].ink(), REST); };
    motion_zoom_out: "zoom_out", {}, ("/elements/0/motion/0/type", json!("zoom_in")),
        |p| { assert_eq!(p[0].ink(), REST); assert_eq!(p[2].ink(), [70, 35, 89, 54]); assert_eq!(p[3].ink(), NOTHING); };
    // A quarter turn before rest at the half, three quarters as large: what is to be on top lies at the left.
    motion_rotate_cw_in: "rotate_cw", {}, ("/elements/0/motion/0/type", json!("rotate_ccw")),
        |p| { assert_eq!(p[0].ink(), NOTHING); assert_eq!(p[2].ink(), [65, 30, 94, 59]); p[2].is(70, 55, [255, 0, 0]); p[2].is(70, 35, [0, 255, 0]); assert_eq!(p[3].ink(), REST); };
    motion_rotate_cw_out: "rotate_cw", { "reversed": true }, ("/elements/0/motion/0/reversed", json!(false)),
        |p| { assert_eq!(p[0].ink(), REST); p[2].is(90, 35, [255, 0, 0]); assert_eq!(p[3].ink(), NOTHING); };
    motion_rotate_ccw_in: "rotate_ccw", {}, ("/elements/0/motion/0/type", json!("rotate_cw")),
        |p| { p[2].is(90, 35, [255, 0, 0]); assert_eq!(p[3].ink(), REST); };
    motion_rotate_ccw_out: "rotate_ccw", { "reversed": true }, ("/elements/0/motion/0/reversed", json!(false)),
        |p| { p[2].is(70, 55, [255, 0, 0]); assert_eq!(p[3].ink(), NOTHING); };
    // A quarter of the way it is about a fifth larger than at rest.
    motion_bounce_in: "bounce", {}, ("/elements/0/motion/0/type", json!("zoom_in")),
        |p| { assert_eq!(p[0].ink(), NOTHING); let [left, _, right, _] = p[1].ink(); assert!((47..=49).contains(&(right - left + 1)), "{left} {right}"); assert_eq!(p[3].ink(), REST); };
    motion_bounce_out: "bounce", { "reversed": true }, ("/elements/0/motion/0/reversed", json!(false)),
        |p| { assert_eq!(p[0].ink(), REST); assert_eq!(p[3].ink(), NOTHING); };
    motion_wipe_left_in: "wipe_left", {}, ("/elements/0/motion/0/type", json!("wipe_right")),
        |p| { assert_eq!(p[0].ink(), NOTHING); p[2].is(82, 35, [0, 255, 0]); p[2].is(77, 35, [0; 3]); assert_eq!(p[3].ink(), REST); };
    motion_wipe_left_out: "wipe_left", { "reversed": true }, ("/elements/0/motion/0/reversed", json!(false)),
        |p| { assert_eq!(p[0].ink(), REST); p[2].is(82, 35, [0; 3]); p[2].is(76, 35, [255, 0, 0]); assert_eq!(p[3].ink(), NOTHING); };
    motion_wipe_right_in: "wipe_right", {}, ("/elements/0/motion/0/type", json!("wipe_up")),
        |p| { p[2].is(77, 35, [255, 0, 0]); p[2].is(83, 35, [0; 3]); assert_eq!(p[3].ink(), REST); };
    motion_wipe_right_out: "wipe_right", { "reversed": true }, ("/elements/0/motion/0/reversed", json!(false)),
        |p| { p[2].is(77, 35, [0; 3]); p[2].is(83, 35, [0, 255, 0]); assert_eq!(p[3].ink(), NOTHING); };
    motion_wipe_up_in: "wipe_up", {}, ("/elements/0/motion/0/type", json!("wipe_down")),
        |p| { p[2].is(70, 48, [0, 0, 255]); p[2].is(70, 42, [0; 3]); assert_eq!(p[3].ink(), REST); };
    motion_wipe_up_out: "wipe_up", { "reversed": true }, ("/elements/0/motion/0/reversed", json!(false)),
        |p| { p[2].is(70, 48, [0; 3]); p[2].is(70, 41, [255, 0, 0]); assert_eq!(p[3].ink(), NOTHING); };
    motion_wipe_down_in: "wipe_down", {}, ("/elements/0/motion/0/type", json!("wipe_left")),
        |p| { p[2].is(70, 42, [255, 0, 0]); p[2].is(70, 48, [0; 3]); assert_eq!(p[3].ink(), REST); };
    motion_wipe_down_out: "wipe_down", { "reversed": true }, ("/elements/0/motion/0/reversed", json!(false)),
        |p| { p[2].is(70, 42, [0; 3]); p[2].is(70, 48, [0, 0, 255]); assert_eq!(p[3].ink(), NOTHING); };
    // The box stays; what was in its middle moves by 1.2 times a fiftieth of the box to the right.
    motion_ken_burns_in: "ken_burns_in", {}, ("/elements/0/motion/0/type", json!("ken_burns_out")),
        |p| { for p in p { assert_eq!(p.ink(), REST); } p[0].is(79, 30, [255, 0, 0]); assert!(p[3].at(80, 30)[0] > 200); p[3].is(82, 30, [0, 255, 0]); };
    motion_ken_burns_out: "ken_burns_out", {}, ("/elements/0/motion/0/type", json!("ken_burns_in_out")),
        |p| { for p in p { assert_eq!(p.ink(), REST); } p[0].is(77, 30, [255, 0, 0]); p[0].is(80, 30, [0, 255, 0]); p[3].is(79, 30, [255, 0, 0]); p[3].is(80, 30, [0, 255, 0]); };
    motion_ken_burns_in_out: "ken_burns_in_out", {}, ("/elements/0/motion/0/type", json!("ken_burns_in")),
        |p| { for p in p { assert_eq!(p.ink(), REST); } assert!(p[2].at(80, 30)[0] > 200); p[2].is(82, 30, [0, 255, 0]); p[3].is(80, 30, [0, 255, 0]); };
}

/// What lies round letters moves with them, and nothing of it is there before it comes.
#[test]
fn motion_of_a_text_with_its_plate() {
    let composition = json!({
        "width": 160, "height": 90, "frame_rate": 20, "duration": 2,
        "elements": [{
            "type": "text", "text": "Hi", "duration": 2, "font_size": 20, "background": true, "background_color": "#ffcc00",
            "y_padding": 15, "stroke_color": "#ff0000", "stroke_width": 0.1,
            "motion": [{ "type": "slide_up", "duration": 1, "easing": "linear" }],
        }],
    });
    let claim = |p: &[Pixels]| {
        assert_eq!(p[0].ink(), NOTHING);
        let [_, top, _, bottom] = p[3].ink();
        // A line of 24 px with its padding.
        assert_eq!((top, bottom), (18, 71));
        assert!(p[2].ink()[1] < 89, "{:?}", p[2].ink());
    };
    let mutation = ("/elements/0/y_padding", json!(0));
    golden_over_time(
        "motion_of_a_text_with_its_plate",
        &composition,
        &FRAMES,
        claim,
        mutation,
    );
}
