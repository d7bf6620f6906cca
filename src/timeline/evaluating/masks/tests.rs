use framelane_composition::ViolationCode::{
    Conflict, Enum, UnknownReference, UnsupportedCombination,
};
use framelane_composition::{Json, Limits, validate};
use proptest::prelude::*;
use serde_json::{Value, json};

use super::*;
use crate::layout_warnings;
use crate::scene::{Evaluated, Scene};
use crate::testing::{Lines, frames, try_resolve, video};
use crate::tests::warning_tests::check;

fn with(mut object: Value, fields: &Value) -> Value {
    for (name, value) in fields.as_object().unwrap() {
        object[name] = value.clone();
    }
    object
}

fn shape(fields: &Value) -> Value {
    with(
        json!({"type": "shape", "shape": "rectangle", "duration": 2}),
        fields,
    )
}

fn scene(fields: &Value) -> Value {
    with(
        json!({"type": "scene", "duration": 2, "background_color": "red"}),
        fields,
    )
}

fn clip(fields: &Value) -> Value {
    with(
        json!({"type": "video", "source_url": "https://example.com/a.mp4"}),
        fields,
    )
}

/// A masked shape and its mask, with further fields.
fn pair(element: &Value, mask: &Value) -> Value {
    json!({"elements": [
        with(shape(&json!({"id": "e", "mask": "m"})), element),
        with(shape(&json!({"id": "m"})), mask),
    ]})
}

fn beside(mut body: Value, element: Value) -> Value {
    body["elements"].as_array_mut().unwrap().push(element);
    body
}

fn parsed(body: &Value) -> Json {
    Json::parse(body.to_string().as_bytes()).unwrap()
}

fn resolved(body: &Value) -> Timeline {
    try_resolve(body, vec![video(16, 9, frames(0, 30, 90))])
        .unwrap()
        .0
}

fn drawn(timeline: &Timeline, frame: u64) -> Vec<usize> {
    let elements = timeline.evaluate(FrameIndex(frame)).elements;
    elements.into_iter().flatten().collect()
}

#[test]
fn invalid_masks_are_rejected_at_the_reference() {
    let none = json!({});
    let valid = pair(&none, &none);
    let names_other = pair(&json!({"mask": "o"}), &none);
    let other = shape(&json!({"id": "o"}));
    let joined = |from: &str, to: &str| {
        let transition = json!({"type": "iris", "duration": 1, "from_id": from, "to_id": to});
        with(
            beside(valid.clone(), other.clone()),
            &json!({"transitions": [transition]}),
        )
    };
    let violations = |body: &Value| {
        let violations = validate(&parsed(body), &Limits::default()).unwrap_err();
        Vec::from_iter(violations.into_iter().map(|one| (one.path, one.code)))
    };
    let blur = json!({"backdrop_blur": 4});
    for (body, code) in [
        (names_other.clone(), UnknownReference),
        (
            beside(
                names_other.clone(),
                clip(&json!({"type": "audio", "id": "o"})),
            ),
            Conflict,
        ),
        (
            beside(names_other.clone(), scene(&json!({"elements": [other]}))),
            Conflict,
        ),
        (
            beside(names_other, scene(&json!({"id": "o", "backdrop_blur": 4}))),
            UnsupportedCombination,
        ),
        (pair(&json!({"mask": "e"}), &none), UnsupportedCombination),
        (
            beside(pair(&none, &json!({"mask": "o"})), other.clone()),
            UnsupportedCombination,
        ),
        (
            pair(&none, &json!({"visible": false})),
            UnsupportedCombination,
        ),
        (pair(&blur, &none), UnsupportedCombination),
        (pair(&none, &blur), UnsupportedCombination),
        (joined("e", "o"), UnsupportedCombination),
        (joined("o", "m"), UnsupportedCombination),
    ] {
        assert_eq!(
            violations(&body),
            [("elements[0].mask".to_owned(), code)],
            "{body}"
        );
    }
    assert_eq!(
        violations(&beside(valid, shape(&json!({"mask": "m"})))),
        [("elements[2].mask".to_owned(), UnsupportedCombination)]
    );
    assert_eq!(
        violations(&json!({"transitions": [{"type": "alpha", "duration": 1}]})),
        [("transitions[0].type".to_owned(), Enum)]
    );
}

#[test]
fn a_mask_is_transparent_outside_its_time_and_never_drawn_alone() {
    let late = json!({"time": 1});
    for (fields, expected) in [
        (json!({}), [vec![], vec![0, 1], vec![]]),
        (
            json!({"mask_mode": "luminance_inverted"}),
            [vec![0], vec![0, 1], vec![]],
        ),
        (json!({"visible": false}), [vec![], vec![], vec![]]),
    ] {
        let timeline = resolved(&pair(&fields, &late));
        assert_eq!(
            [29, 30, 60].map(|frame| drawn(&timeline, frame)),
            expected,
            "{fields}"
        );
    }
}

#[test]
fn static_masked_frames_are_equal_and_can_be_stored() {
    let timeline = resolved(&pair(&json!({"mask_mode": "luminance"}), &json!({})));
    let stored = json!(timeline.evaluate(FrameIndex(0)).scene);
    let read: Scene = serde_json::from_value(stored).unwrap();
    assert_eq!(read, timeline.evaluate(FrameIndex(40)).scene);
}

#[test]
fn sequences_skip_masks_and_transitions_skip_both() {
    let plain = scene(&json!({}));
    let body = json!({"transitions": [{"type": "iris", "duration": 1}],
        "elements": [scene(&json!({"mask": "m"})), scene(&json!({"id": "m"})), plain, plain]});
    let timeline = resolved(&body);
    let elements = timeline.composition.elements.iter();
    let starts = Vec::from_iter(elements.map(|element| element.common().time.as_f64()));
    assert_eq!(starts, [0.0, 0.0, 2.0, 4.0]);
    assert_eq!(crate::outline_of(&body).unwrap().planned_seconds, 6.0);
    let joined = Vec::from_iter(timeline.passages.iter().map(|one| (one.from, one.to)));
    assert_eq!(joined, [(2, 3)]);
}

#[test]
fn a_holding_mask_retains_nothing_and_a_mask_is_no_cover() {
    let holding = clip(&json!({"out_point": 1, "hold": true}));
    let body = json!({"duration": 4, "elements": [shape(&json!({"mask": "m"})), with(holding.clone(), &json!({"id": "m"}))]});
    let timeline = resolved(&body);
    assert_eq!(
        [59, 60].map(|frame| drawn(&timeline, frame)),
        [vec![0, 1], vec![]]
    );
    let body = beside(pair(&json!({"duration": 4}), &json!({})), holding);
    assert_eq!(drawn(&resolved(&body), 60), [2]);
}

#[test]
fn warnings_know_what_a_mask_shows() {
    let none = json!({});
    let left = json!({"x": 100, "width": 100});
    let right = json!({"x": 300, "width": 100});
    let inverted = json!({"mask_mode": "alpha_inverted"});
    let hidden = "elements[0] element_hidden";
    let masked = shape(&json!({"mask": "m", "width": 100, "duration": 5}));
    let short_mask = clip(&json!({"id": "m", "out_point": 1}));
    for (body, expected) in [
        (beside(pair(&inverted, &none), shape(&left)), ""),
        (
            beside(pair(&none, &none), shape(&json!({"z_index": 1}))),
            hidden,
        ),
        (pair(&left, &right), hidden),
        (pair(&with(left, &inverted), &right), ""),
        (pair(&none, &json!({"time": 2})), hidden),
        (pair(&none, &json!({"time": 1.9})), ""),
        (
            pair(&inverted, &json!({"x": -900})),
            "elements[1] element_off_canvas",
        ),
        (
            json!({"elements": [masked, short_mask]}),
            "elements[0].mask mask_ends_early",
        ),
        (
            json!({"elements": [shape(&inverted)]}),
            "elements[0].mask_mode field_without_effect",
        ),
        (
            pair(&none, &json!({"blend_mode": "add"})),
            "elements[1].blend_mode field_without_effect",
        ),
    ] {
        let (composition, mut warnings) = validate(&parsed(&body), &Limits::default()).unwrap();
        warnings.extend(layout_warnings(&composition, &Lines));
        let found = Vec::from_iter(
            warnings
                .iter()
                .map(|one| format!("{} {}", one.path, one.code)),
        );
        assert_eq!(found.join(", "), expected, "{body}");
    }
}

#[test]
fn opaque_mattes_and_short_reveals_are_reported() {
    let opaque = "field_without_effect [0].mask";
    let early = "mask_ends_early [0].mask 30..60";
    let exit = json!([{"type": "fade", "reversed": true}]);
    let short = json!({"duration": 1});
    for (mode, mask, expected) in [
        ("alpha", clip(&json!({"duration": 2})), opaque),
        ("alpha_inverted", clip(&json!({"duration": 2})), opaque),
        ("alpha", clip(&json!({"type": "image", "duration": 2})), ""),
        (
            "alpha",
            shape(&json!({"fill": "linear-gradient(black, white)"})),
            opaque,
        ),
        (
            "alpha",
            shape(&json!({"fill": "linear-gradient(transparent, white)"})),
            "",
        ),
        (
            "luminance",
            json!({"type": "text", "text": "A", "duration": 2, "text_color": "black"}),
            opaque,
        ),
        (
            "luminance",
            json!({"type": "text", "text": "A", "duration": 2}),
            "",
        ),
        (
            "luminance_inverted",
            shape(&json!({"fill": "#111"})),
            opaque,
        ),
        (
            "luminance",
            shape(&json!({"fill": "black", "stroke": "white"})),
            "",
        ),
        ("luminance", clip(&short), early),
        (
            "luminance",
            clip(&json!({"out_point": 1, "hold": true})),
            "",
        ),
        ("luminance_inverted", clip(&short), ""),
        ("alpha", shape(&short), early),
        ("alpha", shape(&json!({"duration": 1, "motion": exit})), ""),
    ] {
        let element = shape(&json!({"mask": "m", "mask_mode": mode}));
        check(
            &json!({"elements": [element, with(mask, &json!({"id": "m"}))]}),
            expected,
        );
    }
}

/// How many layers of a frame are of the element `id`.
fn count(timeline: &Timeline, frame: &Evaluated, id: &str) -> usize {
    let index = timeline
        .composition
        .element(id)
        .map(|element| element.index);
    frame
        .all_layers()
        .iter()
        .filter(|(_, element)| *element == index)
        .count()
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(192))]

    /// Holds, handles and rounding show a clip beyond its own time.
    #[test]
    fn no_frame_shows_a_clip_without_the_mask_that_lasts_as_long(
        frame_rate in prop::sample::select(vec![10.0, 24.0, 29.97]),
        start_ms in prop_oneof![Just(0), 0..300],
        length_ms in 300..900,
        rest_ms in -100..500,
        kind in 0..4_usize,
        hold in any::<bool>(),
        has_cut in any::<bool>(),
        handles in any::<Option<bool>>(),
        opacity in 99..=100,
    ) {
        let seconds = |ms: i32| f64::from(ms) / 1000.0;
        let timing = json!({"time": seconds(start_ms), "duration": seconds(length_ms)});
        let mut secret = clip(&json!({"id": "secret", "mask": "m", "mask_mode": "alpha_inverted", "hold": hold,
            "time": seconds(start_ms), "out_point": seconds(length_ms)}));
        if has_cut {
            secret["remove"] = json!([{"start": 0.1, "end": 0.2}]);
        }
        let text = json!({"type": "text", "id": "ink", "text": "a", "duration": "end"});
        let kinds = [shape(&json!({})), clip(&json!({})), text.clone(), json!({"type": "scene", "elements": [text]})];
        let mask = with(with(kinds[kind].clone(), &timing), &json!({"id": "m"}));
        let ink = if mask["type"] == "scene" { "ink" } else { "m" };
        let outer = scene(&json!({"duration": 0.5}));
        let middle = scene(&json!({"duration": seconds(start_ms + length_ms + rest_ms), "opacity": opacity,
            "elements": [secret, mask]}));
        let timeline = resolved(&json!({"frame_rate": frame_rate, "elements": [outer, middle, outer],
            "transitions": [{"type": "push_left", "duration": 0.4, "handles": handles}]}));
        let mut shown = 0;
        for frame in 0..timeline.frames {
            let evaluated = timeline.evaluate(FrameIndex(frame));
            let secrets = count(&timeline, &evaluated, "secret");
            prop_assert_eq!(secrets, count(&timeline, &evaluated, ink), "frame {}", frame);
            shown += secrets;
        }
        prop_assert!(shown > 0);
    }
}
