//! A follower is where its target is drawn: in groups, in transitions, and at the edges of lines and pictures.

use serde_json::{Value, json};

use super::path_following::centroid;
use super::{canvas, frame, shape, with};
use crate::support::golden::{against_reference, drawn, staged_at};

fn dot(target: &Value) -> Value {
    shape(
        &json!({"id": "dot", "x": target, "y": target, "width": 4, "height": 4, "fill": "#f00", "z_index": 2}),
    )
}

fn button(fields: &Value) -> Value {
    let button =
        json!({"id": "button", "x": 70, "y": 40, "width": 16, "height": 16, "fill": "#0f0"});
    shape(&with(button, fields))
}

/// The red dot is on the centre of the green button.
#[track_caller]
fn assert_on_button(composition: &Value, index: u64, tolerance: f64) {
    let (scene, pictures) = staged_at(composition, index);
    let pixels = drawn(&scene, &pictures);
    let dot = centroid(|x, y| pixels.at(x, y)[0]);
    let button = centroid(|x, y| pixels.at(x, y)[0].saturating_add(pixels.at(x, y)[1]));
    assert!(
        (dot.0 - button.0).hypot(dot.1 - button.1) <= tolerance,
        "{dot:?}, not {button:?}, in frame {index} of {composition}"
    );
    against_reference("graphics_aiming_drawn", &scene, &pictures, &pixels);
}

#[test]
fn a_dot_is_on_a_member_of_any_group() {
    let other =
        shape(&json!({"id": "other", "width": 50, "height": 20, "fill": "#00f", "z_index": -1}));
    let elements = canvas(&[dot(&json!({"of": "button"})), button(&json!({})), other]);
    let turned =
        json!({"translate": {"x": -0.1, "y": -0.05}, "scale": 1.5, "rotation_degrees": 20});
    let row = json!({"layout": {"direction": "row", "gap": 0.1}});
    let slide = json!({"animations": [{"type": "slide_up", "distance": 40, "duration": 1}]});
    let group = |id: &str, members: &[&str], fields: &Value| {
        with(json!({"id": id, "member_ids": members}), fields)
    };
    for groups in [
        vec![group("g", &["button", "other"], &turned)],
        vec![group("g", &["other", "button"], &row)],
        vec![group("g", &["button"], &slide)],
        vec![group("g", &["dot"], &turned)],
        vec![group(
            "g",
            &["dot", "button"],
            &with(turned.clone(), &slide),
        )],
        vec![group("g", &["dot", "other", "button"], &row)],
        vec![
            group("g", &["other", "button"], &row),
            group("all", &["dot", "g"], &with(turned.clone(), &slide)),
        ],
        vec![
            group("g", &["other", "button"], &row),
            group("h", &["dot"], &turned),
        ],
    ] {
        assert_on_button(&with(elements.clone(), &json!({"groups": groups})), 5, 0.3);
    }
}

#[test]
fn a_followers_group_grows_around_the_point_on_a_stack() {
    let other = shape(&json!({"id": "other", "width": 60, "height": 20, "fill": "#00f"}));
    let groups = json!([
        {"id": "row", "member_ids": ["other", "button"], "layout": {"direction": "row"}},
        {"id": "callout", "member_ids": ["dot"], "animations": [{"custom": "grow", "duration": 1}]},
    ]);
    let grow =
        json!({"name": "grow", "keyframes": [{"time": 0, "scale": 3}, {"time": 1, "scale": 1}]});
    let composition = with(
        canvas(&[dot(&json!({"of": "button"})), button(&json!({})), other]),
        &json!({"groups": groups, "custom_animations": {"element": [grow]}}),
    );
    assert_on_button(&composition, 5, 0.3);
}

/// Two scenes, with a transition in the frames 5 to 14.
fn joined(kind: &str, follower: Value, scenes: [(Value, Vec<Value>); 2]) -> Value {
    let [from, to] = scenes.map(|(fields, mut elements)| {
        elements.push(shape(&json!({"fill": "black"})));
        with(
            json!({"type": "scene", "duration": 1, "elements": elements}),
            &fields,
        )
    });
    let [from, to] =
        [(from, "from"), (to, "to")].map(|(scene, id)| with(scene, &json!({"id": id})));
    let transition = json!({"type": kind, "duration": 1, "from_id": "from", "to_id": "to"});
    with(
        canvas(&[follower, from, to]),
        &json!({"transitions": [transition]}),
    )
}

#[test]
fn a_dot_goes_through_a_transition_with_its_target() {
    let aiming = dot(&json!({"of": "button"}));
    let empty = |fields: &Value| (fields.clone(), Vec::new());
    let showing = |fields: &Value, own: &Value| (fields.clone(), vec![button(own)]);
    let none = json!({});
    for (kind, index) in [
        ("push_left", 10),
        ("slide_down", 12),
        ("push_up", 11),
        ("cube", 11),
    ] {
        let scenes = [empty(&none), showing(&none, &none)];
        assert_on_button(&joined(kind, aiming.clone(), scenes), index, 0.4);
    }
    // The scene that leaves holds its last frame, although its button would move on.
    let moving =
        json!({"keyframes": {"y": [{"time": 0, "value": 20}, {"time": 2, "value": 80}]}, "x": 20});
    let scenes = [showing(&none, &moving), empty(&none)];
    assert_on_button(&joined("push_right", aiming.clone(), scenes), 11, 0.3);
    // A transition between insets moves them by their own size.
    let inset = json!({"width": 120, "height": 60});
    let scenes = [empty(&inset), showing(&inset, &json!({"x": 20}))];
    assert_on_button(&joined("push_left", aiming.clone(), scenes), 10, 0.3);
    // A zoom shortens the way to what it shows.
    let scenes = [empty(&none), showing(&none, &none)];
    let inner = joined("push_left", shape(&json!({"visible": false})), scenes);
    let camera = json!({"type": "scene", "duration": 2, "zoom": 150, "elements": inner["elements"],
        "transitions": inner["transitions"]});
    assert_on_button(&canvas(&[aiming.clone(), camera]), 10, 0.5);
    // A shape that starts with footage is carried by the transition already.
    let cover = with(aiming, &json!({"time": 1, "duration": 1}));
    let footage = json!({"type": "image", "source_url": "http://host/quad.png", "duration": 1, "color_overlay": "#00f", "fit": "fill"});
    let scenes = [
        empty(&none),
        (none.clone(), vec![button(&json!({"x": 30})), footage]),
    ];
    let composition = joined("push_left", cover, scenes);
    for index in [9, 11] {
        assert_on_button(&composition, index, 0.3);
    }
}

#[test]
fn a_dot_leaves_with_its_target_and_does_not_return() {
    let scenes = [
        (json!({}), vec![button(&json!({}))]),
        (json!({}), Vec::new()),
    ];
    let composition = joined("push_left", dot(&json!({"of": "button"})), scenes);
    assert_on_button(&composition, 2, 0.3);
    assert_eq!(frame(&composition, 17).mean(0), 0.0);
}

/// The centre of a dot that aims at these anchors of a transparent `target`.
fn aimed_at(target: &Value, x_anchor: &Value, y_anchor: &Value) -> (f64, f64) {
    let target = with(
        target.clone(),
        &json!({"id": "target", "duration": 2, "opacity": 0}),
    );
    let aim = json!({"of": "target", "x_anchor": x_anchor, "y_anchor": y_anchor});
    let pixels = frame(&canvas(&[dot(&aim), target]), 10);
    let (x, y) = centroid(|x, y| pixels.at(x, y)[0]);
    (x + 0.5, y + 0.5)
}

#[test]
fn anchors_refer_to_a_contained_picture_unless_its_box_is_stated() {
    // The box is at (50, 25) to (150, 75).
    let image = json!({"type": "image", "source_url": "http://host/quad.png", "scale": 50});
    let video = json!({"type": "video", "source_url": "http://host/dot.mp4", "width": 64, "scale": 100, "fit": "contain"});
    let growing = json!({"width": [{"time": 0, "value": 100}, {"time": 2, "value": 300}]});
    for (fields, expected) in [
        (json!({}), (125.0, 25.0)),
        (json!({"flip_horizontal": true}), (125.0, 25.0)),
        (json!({"crop_left": 0.5}), (112.5, 25.0)),
        (json!({"zoom": 150}), (137.5, 25.0)),
        (json!({"width": 40}), (110.0, 40.0)),
        (json!({"width": "100%"}), (150.0, 25.0)),
        (json!({"width": 40, "height": 80}), (110.0, 30.0)),
        (json!({"keyframes": growing}), (150.0, 25.0)),
        (json!({"fit": "cover"}), (150.0, 25.0)),
        (json!({"letterbox": "blur"}), (150.0, 25.0)),
        (
            json!({"border_width": 2, "border_color": "red"}),
            (150.0, 25.0),
        ),
        (video, (132.0, 32.0)),
    ] {
        let (x, y) = aimed_at(&with(image.clone(), &fields), &json!("100%"), &json!(0));
        assert!(
            (x - expected.0).hypot(y - expected.1) <= 0.3,
            "({x}, {y}) for {fields}"
        );
    }
}

#[test]
fn anchors_refer_to_the_lines_of_a_text_unless_its_box_is_stated() {
    // A background without padding shows the lines.
    let text =
        json!({"type": "text", "text": "HEH\nHE", "font_size": 20, "duration": 2, "scale": 80});
    let bare =
        json!({"background": true, "background_color": "white", "x_padding": 0, "y_padding": 0});
    for fields in [
        json!({}),
        json!({"text_align": "left", "vertical_align": "top"}),
        json!({"text_align": "right", "flip_horizontal": true}),
        with(bare.clone(), &json!({"x_padding": 12, "y_padding": 6})),
    ] {
        let target = with(text.clone(), &fields);
        let shown = with(with(text.clone(), &bare), &fields);
        let [left, top, right, bottom] = frame(&canvas(&[shown]), 10).ink().map(f64::from);
        for (anchor, expected) in [("0%", (left, top)), ("100%", (right + 1.0, bottom + 1.0))] {
            let (x, y) = aimed_at(&target, &json!(anchor), &json!(anchor));
            let error = (x - expected.0).abs().max((y - expected.1).abs());
            assert!(error <= 1.0, "({x}, {y}), not {expected:?}, for {fields}");
        }
    }
    let boxed = with(text, &json!({"width": 150, "height": 80}));
    let (x, y) = aimed_at(&boxed, &json!("100%"), &json!("100%"));
    assert!((x - 160.0).hypot(y - 82.0) <= 0.3, "({x}, {y})");
}
