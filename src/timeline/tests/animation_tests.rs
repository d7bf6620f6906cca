//! Keyframes, groups, relative times and the hosted dialect, against values computed by hand.

use framelane_composition::{Json, Limits, Rgba, ViolationCode, validate};
use framelane_types::FrameIndex;
use serde_json::{Value, json};

use crate::Timeline;
use crate::scene::Layer;
use crate::testing::{frames, picture, sound, timeline, try_resolve, video};

fn with(mut object: Value, fields: &Value) -> Value {
    object
        .as_object_mut()
        .unwrap()
        .extend(fields.as_object().unwrap().clone());
    object
}

/// A 100×50 box that lasts 4 s.
fn image(id: &str, fields: &Value) -> Value {
    with(
        json!({"type": "image", "id": id, "source_url": "https://example.com/a", "duration": 4, "width": 100, "height": 50}),
        fields,
    )
}

/// 1000×500 at 10 fps.
fn resolved(fields: &Value) -> Timeline {
    timeline(
        &with(
            json!({"width": 1000, "height": 500, "frame_rate": 10}),
            fields,
        ),
        vec![picture(8, 8)],
    )
}

fn layer(timeline: &Timeline, element: usize, frame: u64) -> Option<Layer> {
    let evaluated = timeline.evaluate(FrameIndex(frame));
    let position = evaluated
        .elements
        .iter()
        .position(|index| *index == Some(element))?;
    evaluated.scene.layers().nth(position).cloned()
}

#[track_caller]
fn assert_corner(timeline: &Timeline, element: usize, frame: u64, expected: (f64, f64)) {
    let (x, y) = layer(timeline, element, frame)
        .unwrap()
        .transform
        .apply((0.0, 0.0));
    assert!(
        (x - expected.0).hypot(y - expected.1) < 0.01,
        "frame {frame}: ({x}, {y})"
    );
}

#[test]
fn keyframes_mix_units_ease_and_hold_from_the_elements_start() {
    let x = json!([
        {"time": 0.5, "value": "10%"}, {"time": 1.5, "value": 300},
        {"time": 2, "value": 500, "easing": "hold"},
        {"time": 3, "value": 900, "easing": [0.5, 1, 0.5, 1]},
    ]);
    let timeline = resolved(
        &json!({"elements": [image("a", &json!({"time": 1, "x": -999, "keyframes": {"x": x}}))]}),
    );
    // Halfway, that Bézier curve is at 3/8 + 3/8 + 1/8.
    for (frame, centre) in [
        (10, 100.0),
        (18, 160.0),
        (29, 300.0),
        (30, 500.0),
        (35, 850.0),
        (49, 900.0),
    ] {
        assert_corner(&timeline, 0, frame, (centre - 50.0, 225.0));
    }
}

#[test]
fn a_keyframed_field_gives_the_layer_of_its_static_value() {
    let numbers = "x y width height x_scale y_scale x_rotation y_rotation z_rotation opacity border_radius exposure \
                   brightness contrast saturation hue_rotate temperature tint sharpness blur noise vignette";
    for (fields, values) in [
        (numbers, json!([0, 25, 50])),
        (
            "crop_top crop_bottom crop_left crop_right",
            json!([0, 0.25, 0.5]),
        ),
        (
            "color_overlay border_color shadow_color",
            json!(["#00000000", "#ff000040", "#ff000080"]),
        ),
    ] {
        for field in fields.split(' ') {
            let track = json!([{"time": 0, "value": values[0]}, {"time": 2, "value": values[2]}]);
            let [animated, fixed, plain] = [json!({"keyframes": {field: track}}), json!({field: values[1]}), json!({})].map(|fields| {
                let layer = layer(&resolved(&json!({"elements": [image("a", &with(json!({"border_width": 2}), &fields))]})), 0, 10);
                Layer { rest: None, ..layer.unwrap() }
            });
            assert_eq!(animated, fixed, "{field}");
            assert_ne!(animated, plain, "{field}");
        }
    }
}

#[test]
fn nested_groups_apply_from_the_member_outwards() {
    let timeline = resolved(
        &json!({"elements": [image("a", &json!({"x": 150, "y": 125}))], "groups": [
            {"id": "outer", "member_ids": ["inner"], "pivot": {"x": 0.5, "y": 0.5}, "rotation_degrees": 90, "opacity": 0.5},
            {"id": "inner", "member_ids": ["a"], "scale": 2, "translate": {"x": 0.3}, "opacity": 0.5},
        ]}),
    );
    // (100, 100) is scaled to (50, 75), moved to (350, 75), and rotated about (500, 250).
    assert_corner(&timeline, 0, 0, (675.0, 100.0));
    assert_eq!(layer(&timeline, 0, 0).unwrap().opacity, 0.25);
}

#[test]
fn a_stack_lines_up_its_members_and_slides_as_one() {
    let stack = |layout| {
        resolved(&json!({
            "elements": [image("a", &json!({})), image("b", &json!({"x": -900, "width": 300, "height": 100}))],
            "groups": [{"id": "g", "member_ids": ["a", "b"], "layout": layout, "animations": [{"type": "slide_right", "easing": "linear"}]}],
        }))
    };
    let row = stack(json!({"direction": "row", "gap": 0.02}));
    // The row spans 290 to 710, so it enters from 710 px further left.
    for (frame, shift) in [(20, 0.0), (8, -142.0)] {
        assert_corner(&row, 0, frame, (290.0 + shift, 225.0));
        assert_corner(&row, 1, frame, (410.0 + shift, 200.0));
    }
    let column = stack(json!({"gap": 0.02, "align": "end", "origin": {"x": 0.9, "y": 0.2}}));
    assert_corner(&column, 0, 20, (800.0, 20.0));
    assert_corner(&column, 1, 20, (600.0, 80.0));
}

#[test]
fn a_custom_animation_loops_and_a_preset_follows_its_motion() {
    let keyframes = json!([{"time": 0, "opacity": 1, "x": 0}, {"time": 0.5, "opacity": 0, "easing": "hold"}, {"time": 1, "x": 0.1}]);
    let timeline = resolved(
        &json!({"custom_animations": {"element": [{"name": "blink", "keyframes": keyframes}]}, "elements": [
            image("a", &json!({"motion": [{"custom": "blink", "loop": true}]})),
            {"type": "text", "text": "Typed text", "duration": 4, "motion": [{"preset": "typewriter", "time": 1, "duration": 2}]},
        ]}),
    );
    assert_corner(&timeline, 0, 24, (490.0, 225.0));
    assert_eq!(layer(&timeline, 0, 25), None);
    let is_typing = [9, 10, 29, 30]
        .map(|frame| layer(&timeline, 1, frame).map(|layer| !layer.units.is_empty()));
    assert_eq!(is_typing, [None, Some(true), Some(true), Some(false)]);
}

#[test]
fn relative_times_follow_probed_durations() {
    let text = |fields| with(json!({"type": "text", "text": "a"}), &fields);
    let mut body = json!({"elements": [
        text(json!({"id": "outro", "time": {"after": "clip", "offset": -0.5}, "duration": {"of": "voice", "factor": 0.25},
            "motion": [{"type": "fade", "time": 1}]})),
        {"type": "video", "id": "clip", "source_url": "https://example.com/a", "speed": 2, "time": {"with": "voice"}},
        {"type": "audio", "id": "voice", "source_url": "https://example.com/b", "time": 1},
        text(json!({"id": "logo", "time": {"with": "voice", "offset": -3}, "duration": "end"})),
        text(json!({"time": {"after": "logo", "offset": -1}, "duration": "end"})),
    ]});
    for (duration, end) in [
        (Value::Null, 5.5),
        (json!({"until": "voice", "offset": 1}), 10.0),
        (json!(7), 7.0),
    ] {
        body["duration"] = duration;
        let (timeline, warnings) =
            try_resolve(&body, vec![video(16, 9, frames(0, 30, 180)), sound(8)]).unwrap();
        let elements = &timeline.composition.elements;
        let spans: Vec<_> = elements
            .iter()
            .filter_map(|element| timeline.span(element))
            .map(|(from, to)| (from.as_f64(), to.as_f64()))
            .collect();
        assert_eq!(
            spans,
            [
                (3.5, 5.5),
                (1.0, 4.0),
                (1.0, 9.0),
                (0.0, end),
                (end - 1.0, end)
            ]
        );
        assert_eq!(timeline.frames as f64, end * 30.0);
        assert_eq!(
            elements[0].visual().unwrap().motion[0]
                .time
                .unwrap()
                .as_f64(),
            4.5
        );
        assert!(
            warnings
                .iter()
                .any(|warning| warning.code == "clamped" && warning.path == "elements[3].time")
        );
    }
}

#[test]
fn the_hosted_dialect_changes_order_fit_anchors_adjustments_and_background() {
    let [native, hosted] = ["native", "hosted"].map(|dialect| resolved(&json!({
        "dialect": dialect, "output_format": "webm", "alpha": true, "background_color": "black", "elements": [
            image("", &json!({"x_anchor": 0, "saturation": -100, "effects": [{"type": "box_blur"}]})), image("", &json!({})),
        ],
    })));
    for (timeline, top, width, left, background) in [
        (&native, 0, 50.0, 500.0, Rgba::BLACK),
        (&hosted, 1, 100.0, 450.0, Rgba::NOTHING),
    ] {
        let evaluated = timeline.evaluate(FrameIndex(0));
        assert_eq!(
            (evaluated.elements[1], evaluated.scene.background),
            (Some(top), background)
        );
        assert_eq!(layer(timeline, 0, 0).unwrap().area.width, width);
        assert_corner(timeline, 0, 0, (left, 225.0));
    }
    let [first, last] = [&native, &hosted].map(|timeline| layer(timeline, 0, 0).unwrap().passes);
    assert!(first.len() > 1 && first.first() == last.last());
}

#[track_caller]
fn assert_rejected(element: &Value, fields: &Value, path: &str, code: ViolationCode) {
    let body = with(
        json!({"elements": [image("a", element), image("b", &json!({}))]}),
        fields,
    );
    let violations = validate(
        &Json::parse(body.to_string().as_bytes()).unwrap(),
        &Limits::default(),
    )
    .unwrap_err();
    assert_eq!(
        (&*violations[0].path, violations[0].code),
        (path, code),
        "{violations:?}"
    );
}

#[test]
fn bad_keyframes_motions_and_times_name_their_field() {
    use ViolationCode::*;
    let key = |time| json!({"time": time, "value": 1});
    let many: Vec<_> = (0..5001).map(key).collect();
    for (fields, path, code) in [
        (
            json!({"keyframes": {"x": [key(1), key(1)]}}),
            "keyframes.x[1].time",
            Range,
        ),
        (json!({"keyframes": {"x": []}}), "keyframes.x", Range),
        (
            json!({"keyframes": {"x": many, "y": many}}),
            "keyframes.y",
            LimitExceeded,
        ),
        (
            json!({"keyframes": {"volume": [key(0)]}}),
            "keyframes.volume",
            UnsupportedCombination,
        ),
        (
            json!({"keyframes": {"opacity": [{"time": 0, "value": 101}]}}),
            "keyframes.opacity[0].value",
            Range,
        ),
        (
            json!({"keyframes": {"x": [{"time": 0, "value": 1, "easing": [2, 0, 1, 1]}]}}),
            "keyframes.x[0].easing",
            Range,
        ),
        (
            json!({"time": {"after": "z"}}),
            "time.after",
            UnknownReference,
        ),
        (json!({"time": {"after": "a"}}), "time", Conflict),
        (json!({"time": {}}), "time", Conflict),
        (json!({"duration": {"of": "a"}}), "duration", Conflict),
        (
            json!({"motion": [{"custom": "z"}]}),
            "motion[0].custom",
            UnknownReference,
        ),
        (
            json!({"motion": [{"preset": "z"}]}),
            "motion[0].preset",
            Enum,
        ),
        (
            json!({"motion": [{"type": "fade", "preset": "fade"}]}),
            "motion[0].preset",
            Conflict,
        ),
        (
            json!({"motion_blur": {"samples": 257}}),
            "motion_blur.samples",
            Range,
        ),
        (json!({"identity": "z"}), "identity", UnknownField),
    ] {
        assert_rejected(&fields, &json!({}), &format!("elements[0].{path}"), code);
    }
    assert_rejected(
        &json!({"duration": "end"}),
        &json!({"duration": {"until": "a"}}),
        "elements[0].duration",
        Conflict,
    );
    assert_rejected(
        &json!({"id": "b"}),
        &json!({"dialect": "hosted", "duration": {"until": "b"}}),
        "duration.until",
        DuplicateId,
    );
}

#[test]
fn bad_groups_name_their_field() {
    use ViolationCode::*;
    let group = |id: &str, member: &str| json!({"id": id, "member_ids": [member]});
    let nested = |depth| {
        (1..=depth)
            .map(|level| group(&"a".repeat(level + 1), &"a".repeat(level)))
            .collect()
    };
    for (groups, path, code) in [
        (
            vec![group("g", "z")],
            "groups[0].member_ids[0]",
            UnknownReference,
        ),
        (
            vec![group("g", "h"), group("h", "g")],
            "groups[0].member_ids",
            Conflict,
        ),
        (
            vec![group("g", "a"), group("h", "a")],
            "groups[1].member_ids[0]",
            Conflict,
        ),
        (vec![group("a", "b")], "groups[0].id", DuplicateId),
        (nested(17), "groups[0].member_ids", LimitExceeded),
        (nested(201), "groups", LimitExceeded),
    ] {
        assert_rejected(&json!({}), &json!({"groups": groups}), path, code);
    }
}

#[test]
fn a_stack_counts_text_padding_and_centres_an_omitted_coordinate() {
    // The test font has no width, so the background reaches 30 px beyond the left edge.
    let text = json!({"type": "text", "id": "b", "text": "b", "duration": 4, "width": 100, "background": true, "x_padding": 30});
    let layout = json!({"direction": "row", "gap": 0, "origin": {"y": 0.8}});
    let timeline = resolved(
        &json!({"elements": [image("a", &json!({})), text], "groups": [{"id": "g", "member_ids": ["a", "b"], "layout": layout}]}),
    );
    assert_corner(&timeline, 0, 0, (385.0, 375.0));
}

#[test]
fn a_start_after_a_relative_end_is_one_warning() {
    for (duration, time) in [
        (json!(4), json!({"after": "a"})),
        (json!({"until": "a"}), json!(5)),
    ] {
        let body = json!({"duration": duration, "elements": [image("a", &json!({})), image("b", &json!({"time": time}))]});
        let (_, warnings) = try_resolve(&body, vec![picture(8, 8)]).unwrap();
        let found: Vec<_> = warnings
            .iter()
            .map(|warning| (&*warning.path, &*warning.code))
            .collect();
        assert_eq!(found, [("elements[1]", "element_after_end")]);
    }
}

#[test]
fn text_shapes_and_svgs_are_rasterised_at_their_displayed_size() {
    let mut svg = picture(100, 100);
    svg.container = "svg".into();
    let grow = json!([{"custom": "grow", "duration": 0.5}]);
    for mut element in [
        json!({"type": "text", "text": "a"}),
        json!({"type": "shape", "path": "M0 0H9V9"}),
        json!({"type": "image", "source_url": "https://example.com/a.svg"}),
    ] {
        (element["id"], element["duration"]) = (json!("a"), json!(1));
        (element["width"], element["height"]) = (json!(100), json!(100));
        for (own, group) in [
            (json!({"motion": grow}), json!({})),
            (json!({"x_scale": 500, "y_scale": 500}), json!({})),
            (json!({}), json!({"scale": 5})),
            (json!({}), json!({"animations": grow})),
        ] {
            let mut body = json!({"elements": [element], "groups": [group], "custom_animations": {"element": [
                {"name": "grow", "keyframes": [{"time": 0, "scale": 1}, {"time": 1, "scale": 5}]},
            ]}});
            (body["groups"][0]["id"], body["groups"][0]["member_ids"]) = (json!("g"), json!(["a"]));
            body["elements"][0]
                .as_object_mut()
                .unwrap()
                .extend(own.as_object().unwrap().clone());
            let timeline = timeline(&body, vec![svg.clone()]);
            let scene = timeline.evaluate(FrameIndex(29)).scene;
            assert_eq!(scene.layers().next().unwrap().detail, 5.0, "{body}");
        }
    }
}
