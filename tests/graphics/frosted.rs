//! `backdrop_blur` on boxes and scenes.

use serde_json::{Value, json};

use super::{canvas, frame, on_all_backends, shape, with};

/// An element of 120 × 60 over white and black stripes. Equal widths would blur to a rounding tie.
fn over_stripes(kind: &Value, fields: &Value) -> Value {
    let glass = json!({"duration": 2, "width": 120, "height": 60, "backdrop_blur": 6});
    let stripes = json!({"type": "shape", "shape": "line", "duration": 2, "stroke": "white", "stroke_width": 100,
        "stroke_dash": [3, 4], "stroke_linecap": "butt"});
    canvas(&[with(with(glass, kind), fields), stripes])
}

fn motion(kind: &str) -> Value {
    json!({"motion": [{"type": kind, "duration": 2, "easing": "linear"}]})
}

#[test]
fn a_box_or_scene_blurs_what_a_rectangle_would() {
    let rectangle = json!({"type": "shape", "shape": "rectangle"});
    for fields in [
        json!({}),
        json!({"width": "100%", "height": "100%"}),
        json!({"border_radius": 24, "x": 70}),
        json!({"mask_shape": "star"}),
        json!({"opacity": 50, "scale": 140, "z_rotation": 20}),
        json!({"keyframes": {"width": [{"time": 0, "value": 40}, {"time": 2, "value": 120}]}}),
        motion("fade"),
        motion("slide_left"),
        motion("wipe_right"),
    ] {
        let expected = frame(&over_stripes(&rectangle, &fields), 10);
        for kind in [
            json!({"type": "box"}),
            json!({"type": "box", "overflow": "visible"}),
            json!({"type": "scene"}),
        ] {
            let mut body = over_stripes(&kind, &fields);
            let distance = frame(&body, 10).distance(&expected);
            assert!(distance < 0.05, "{distance}: {body}");
            body["elements"][0]["backdrop_blur"] = json!(0);
            assert!(frame(&body, 10).distance(&expected) > 1.0, "{body}");
        }
    }
}

#[test]
fn the_content_is_drawn_sharp_over_the_blur() {
    let child = shape(&json!({"fill": "red", "width": 20, "height": 20}));
    let card = json!({"type": "box", "padding": 20, "border_radius": 16, "background_color": "#0000ff40", "elements": [child]});
    let opaque = json!({"type": "scene", "background_color": "lime"});
    let cases = [
        over_stripes(&card, &json!({})),
        over_stripes(&card, &motion("fade")),
        over_stripes(&opaque, &json!({})),
    ];
    frame(&cases[0], 10).is(60, 40, [255, 0, 0]);
    // The background of a small scene does not become the canvas's.
    frame(&cases[2], 10).is(1, 50, [255, 255, 255]);
    on_all_backends("graphics_frosted", &cases);
}

#[test]
fn a_wipe_reveals_the_blur_together_with_the_box() {
    let badge = shape(&json!({"position": "absolute", "x": -20, "width": 30, "height": 10}));
    let card = with(
        json!({"type": "box", "background_color": "red"}),
        &motion("wipe_right"),
    );
    for fields in [
        json!({"shadow_color": "blue", "shadow_x": -30}),
        json!({"overflow": "visible", "elements": [badge]}),
    ] {
        // The opaque background hides the blur, unless that is ahead of it.
        let mut body = over_stripes(&card, &fields);
        let frosted = frame(&body, 8);
        body["elements"][0]["backdrop_blur"] = json!(0);
        let distance = frosted.distance(&frame(&body, 8));
        assert!(distance < 0.3, "{distance}: {body}");
    }
}
