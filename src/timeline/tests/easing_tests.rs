//! Named easings against `d3-ease`, and the limits of those that overshoot.

use framelane_composition::{ElementKind, Json, Limits, ViolationCode, validate};
use framelane_types::FrameIndex;
use serde_json::{Value, json};

use crate::scene::Layer;
use crate::testing::{picture, timeline};

/// Halfway, these are at 2 and at −1.
const OVERSHOOT: [f64; 4] = [0.5, 2.5, 0.5, 2.5];
const UNDERSHOOT: [f64; 4] = [0.5, -1.5, 0.5, -1.5];

/// The layer of an image with `fields` in frames 0 to 30, which span one second.
fn layers(mut fields: Value) -> Vec<Option<Layer>> {
    fields["type"] = json!("image");
    fields["source_url"] = json!("https://example.com/a");
    fields["duration"] = json!(2);
    fields["width"] = json!(100);
    fields["height"] = json!(50);
    let body = json!({"width": 3000, "height": 500, "frame_rate": 30, "elements": [fields]});
    let timeline = timeline(&body, vec![picture(8, 8)]);
    let layer = |frame| {
        let evaluated = timeline.evaluate(FrameIndex(frame));
        let position = evaluated.elements.iter().position(Option::is_some)?;
        evaluated.scene.layers().nth(position).cloned()
    };
    (0..=30).map(layer).collect()
}

fn keyframed(field: &str, [from, to]: [Value; 2], easing: &Value) -> Value {
    json!({"keyframes": {field: [{"time": 0, "value": from}, {"time": 1, "value": to, "easing": easing}]}})
}

#[test]
fn keyframes_and_motions_follow_d3_ease_on_every_frame() {
    let rows = include_str!("easings.tsv").lines();
    assert_eq!(rows.clone().count(), 30);
    for row in rows {
        let (name, distances) = row.split_once('\t').unwrap();
        for fields in [
            keyframed("x", [json!(1050), json!(2050)], &json!(name)),
            json!({"x": 2050, "motion": [{"type": "slide_right", "distance": 1000, "easing": name}]}),
        ] {
            for (layer, distance) in layers(fields).into_iter().zip(distances.split('\t')) {
                let (left, _) = layer.unwrap().transform.apply((0.0, 0.0));
                let expected = 1000.0 + distance.parse::<f64>().unwrap();
                assert!(
                    (left - expected).abs() < 1.0,
                    "{name}: {left} is not {expected}"
                );
            }
        }
    }
}

#[test]
fn a_position_overshoots_but_bounded_values_stop_at_their_ends() {
    let moved = |kind: &str, easing: [f64; 4]| {
        layers(json!({"motion": [{"type": kind, "duration": 1, "easing": easing}]}))
    };
    let slide = json!({"x": 150, "motion": [{"type": "slide_right", "distance": 100, "easing": OVERSHOOT}]});
    let halfway = layers(slide).remove(15).unwrap();
    assert!((halfway.transform.apply((0.0, 0.0)).0 - 200.0).abs() < 0.01);
    for kind in ["fade", "ken_burns_in", "ken_burns_out"] {
        let frames = moved(kind, OVERSHOOT);
        assert_eq!(frames[15], frames[30], "{kind}");
    }
    for kind in ["fade", "zoom_in", "wipe_left", "ken_burns_in"] {
        let frames = moved(kind, UNDERSHOOT);
        assert_eq!(frames[15], frames[0], "{kind}");
    }
    for (field, values) in [
        ("scale", [json!("0%"), json!("100%")]),
        ("opacity", [json!(0), json!(100)]),
        ("width", [json!(0), json!(100)]),
        ("crop_left", [json!(0), json!(0.5)]),
    ] {
        let frames = layers(keyframed(field, values, &json!(UNDERSHOOT)));
        assert_eq!(frames[15], frames[0], "{field}");
    }
}

fn request(element: &Value) -> Json {
    Json::parse(json!({"elements": [element]}).to_string().as_bytes()).unwrap()
}

#[test]
fn a_counter_stays_between_its_values() {
    let text = json!({"type": "text", "duration": 1, "counter": {"to_value": 100, "easing": "back_in_out"}});
    let (composition, _) = validate(&request(&text), &Limits::default()).unwrap();
    let ElementKind::Text(text) = &composition.elements[0].kind else {
        panic!("not a text");
    };
    let counter = text.style.counter.as_ref().unwrap();
    assert_eq!(
        [0.2, 0.5, 0.8].map(|progress| counter.text(progress)),
        ["0", "50", "100"]
    );
}

#[test]
fn a_bad_easing_is_one_violation_that_names_its_field() {
    use ViolationCode::{Enum, Range, Type, UnsupportedCombination};
    let speed = |easing: &str| keyframed("speed", [json!(1), json!(2)], &json!(easing));
    let motion = |easing: Value| json!({"motion": [{"type": "fade", "easing": easing}]});
    for (mut video, path, code) in [
        (
            speed("back_out"),
            "keyframes.speed[1]",
            UnsupportedCombination,
        ),
        (
            speed("elastic_in"),
            "keyframes.speed[1]",
            UnsupportedCombination,
        ),
        (motion(json!("expo")), "motion[0]", Enum),
        (motion(json!(3)), "motion[0]", Type),
        (motion(json!([2, 0, 1, 1])), "motion[0]", Range),
    ] {
        video["type"] = json!("video");
        video["source_url"] = json!("https://example.com/a");
        let violations = validate(&request(&video), &Limits::default()).unwrap_err();
        assert_eq!(violations.len(), 1, "{violations:?}");
        assert_eq!(violations[0].path, format!("elements[0].{path}.easing"));
        assert_eq!(violations[0].code, code);
    }
}
