//! Warnings about layout and timing, with sources and without.

use framelane_composition::{Json, Limits, validate};
use serde_json::{Value, json};

use crate::layout_warnings;
use crate::testing::{Lines, frames, picture, timeline, try_resolve, video};

/// The warnings about a 2 s clip with `fields`, listed before a logo.
fn codes(fields: &Value, is_opaque: bool) -> Vec<String> {
    let mut clip = fields.clone();
    clip["type"] = json!("video");
    clip["source_url"] = json!("https://example.com/clip");
    let logo = json!({"type": "image", "id": "logo", "source_url": "https://example.com/logo", "duration": 2,
            "x": 100, "width": 100, "height": "auto"});
    let sources = vec![video(400, 300, frames(0, 30, 60)), picture(8, 8)];
    let warnings = timeline(
        &json!({"elements": [clip, logo], "background_color": "black"}),
        sources,
    )
    .layout_warnings(|_| is_opaque);
    warnings
        .iter()
        .map(|warning| format!("{} {}", warning.path, warning.code))
        .collect()
}

#[test]
fn only_an_element_that_is_never_visible_is_hidden() {
    for (fields, code) in [
        (json!({}), "element_covered"),
        (json!({"x": "25%", "width": "50%"}), "element_covered"),
        (
            json!({"motion": [{"type": "ken_burns_in"}]}),
            "element_covered",
        ),
    ] {
        assert_eq!(
            codes(&fields, true),
            [format!("elements[1] {code}")],
            "{fields}"
        );
        assert!(codes(&fields, false).is_empty(), "{fields}");
    }
    for fields in [
        json!({"z_index": -1}),
        json!({"fit": "contain"}),
        json!({"opacity": 90}),
        json!({"duration": 1.5}),
        json!({"time": 0.5}),
        json!({"blend_mode": "screen"}),
        json!({"effects": [{"type": "chroma_key"}]}),
        json!({"motion": [{"type": "fade"}]}),
    ] {
        assert!(codes(&fields, true).is_empty(), "{fields}");
    }
}

#[test]
fn a_duration_beyond_the_probed_clip_is_reported() {
    for fields in [
        json!({"duration": 5}),
        json!({"duration": 2, "speed": 2}),
        json!({"duration": 2, "in_point": 1}),
    ] {
        assert_eq!(
            codes(&fields, false),
            ["elements[0].duration duration_exceeds_source"],
            "{fields}"
        );
    }
    for fields in [
        json!({"duration": 2.05}),
        json!({"duration": 5, "loop": true}),
    ] {
        assert!(codes(&fields, false).is_empty(), "{fields}");
    }
}

/// The warnings about a request, which must be the same with its sources and without.
fn warnings(body: &Value) -> Vec<String> {
    let (timeline, _) = try_resolve(body, vec![picture(16, 9)]).expect("valid");
    let (composition, _) = validate(
        &Json::parse(body.to_string().as_bytes()).expect("JSON"),
        &Limits::default(),
    )
    .expect("valid");
    let probed = timeline.layout_warnings(|_| true);
    assert_eq!(layout_warnings(&composition, &Lines), probed, "{body}");
    probed
        .iter()
        .map(|one| format!("{} {}", one.path, one.code))
        .collect()
}

fn element(base: &Value, fields: &Value) -> Value {
    let mut element = base.clone();
    element
        .as_object_mut()
        .expect("an object")
        .extend(fields.as_object().expect("fields").clone());
    element
}

fn shape(fields: &Value) -> Value {
    element(
        &json!({"type": "shape", "path": "M0 0H100V100H0Z", "duration": 4}),
        fields,
    )
}

#[test]
fn shapes_groups_and_transitions_hide_elements() {
    let logo = shape(&json!({"id": "logo", "x": 100, "width": 50, "height": 50, "z_index": -1}));
    let slide = |id: &str, time: u8| json!({"type": "image", "id": id, "source_url": "https://example.com/a.jpg", "fit": "cover", "time": time, "duration": 2});
    let slides = |kind: &str| {
        json!({"elements": [logo, slide("a", 0), slide("b", 2)],
        "transitions": [{"type": kind, "duration": 1, "from_id": "a", "to_id": "b"}]})
    };
    let behind = |fields: Value| json!({"elements": [logo, shape(&fields)]});
    let grouped = |group: Value| {
        element(
            &behind(json!({"id": "a", "width": 200})),
            &json!({"groups": [element(&json!({"id": "g", "member_ids": ["a"]}), &group)]}),
        )
    };
    for hidden in [
        slides("wipe_left"),
        slides("swirl"),
        behind(json!({})),
        behind(
            json!({"fill": "linear-gradient(red, blue)", "corner_radius": 0.1, "duration": "end"}),
        ),
        grouped(json!({"scale": 7})),
    ] {
        assert_eq!(
            warnings(&hidden),
            ["elements[0] element_hidden"],
            "{hidden}"
        );
    }
    for visible in [
        slides("cube"),
        behind(json!({"fill": "#ffffffee"})),
        behind(json!({"fill": "none"})),
        behind(json!({"path": "M0 0H100V100Z"})),
        behind(json!({"path": "M0 0H100V100H0Z M1 1H99V99H1Z", "fill_rule": "evenodd"})),
        behind(json!({"mask_shape": "circle"})),
        behind(json!({"motion": [{"type": "fade", "duration": 0.05}]})),
        behind(
            json!({"keyframes": {"opacity": [{"time": 1, "value": 100}, {"time": 1.01, "value": 0}, {"time": 1.1, "value": 100}]}}),
        ),
        grouped(json!({"scale": 7, "opacity": 0.5})),
        grouped(json!({})),
    ] {
        assert_eq!(warnings(&visible), [""; 0], "{visible}");
    }
}

#[test]
fn an_element_is_off_the_canvas_only_if_no_frame_shows_it() {
    let fly = json!({"x": [{"time": 1, "value": -900}, {"time": 1.1, "value": 3000}]});
    for (fields, is_off) in [
        (json!({"x": "200%"}), true),
        (json!({"x": -800, "z_rotation": 45}), true),
        (json!({"x": "200%", "motion": [{"type": "fade"}]}), true),
        (json!({"x": -700, "z_rotation": 45}), false),
        (json!({"x": -700, "x_scale": "300%"}), false),
        (
            json!({"x": "160%", "shadow_color": "#000000", "shadow_x": "-50%"}),
            false,
        ),
        (json!({"keyframes": fly}), false),
    ] {
        let image = json!({"type": "image", "id": "a", "source_url": "https://example.com/a.jpg", "fit": "cover", "duration": 4});
        for base in [image, shape(&json!({}))] {
            let found = warnings(&json!({"elements": [element(&base, &fields)]}));
            assert_eq!(
                found,
                Vec::from_iter(is_off.then_some("elements[0] element_off_canvas")),
                "{base} {fields}"
            );
        }
    }
    let tiles = ["a", "b"].map(|id| shape(&json!({"id": id, "height": 50})));
    let stack = json!({"elements": tiles, "groups": [{"id": "g", "member_ids": ["a", "b"], "layout": {"gap": 8}}]});
    assert_eq!(
        warnings(&stack),
        [
            "elements[0] element_off_canvas",
            "elements[1] element_off_canvas"
        ]
    );
}

#[test]
fn motions_outside_their_element_and_stretched_strokes_are_reported() {
    let at_zero = json!([{"type": "fade", "time": 0}]);
    for (fields, expected) in [
        (
            json!({"time": 5, "motion": at_zero}),
            Some("motion[0].time field_without_effect"),
        ),
        (
            json!({"motion": [{"type": "fade", "time": 9}]}),
            Some("motion[0].time field_without_effect"),
        ),
        (json!({"time": 0.5, "motion": at_zero}), None),
        (json!({"stroke": "red"}), Some("stroke_width uneven_stroke")),
        (json!({"stroke": "red", "height": "auto"}), None),
        (json!({"stroke": "red", "path": "M0 10H100M0 90H100"}), None),
    ] {
        let expected = expected.map(|warning| format!("elements[0].{warning}"));
        assert_eq!(
            warnings(&json!({"elements": [shape(&fields)]})),
            Vec::from_iter(expected),
            "{fields}"
        );
    }
    let group = json!({"elements": [shape(&json!({"id": "a", "time": 5}))], "groups": [{"id": "g", "member_ids": ["a"], "animations": at_zero}]});
    assert_eq!(
        warnings(&group),
        ["groups[0].animations[0].time field_without_effect"]
    );
}
