//! The pairs of a morph, and the warnings about those that only dissolve.

use framelane_composition::{Json, Limits, validate};
use serde_json::{Value, json};

use super::scene_tests::{block, media, scene, with};
use super::warning_tests::{check, resolved};

/// A named clip in the left half.
fn clip(fields: Value) -> Value {
    let place =
        json!({"morph_name": "a", "duration": "end", "x": 300, "width": 320, "height": 180});
    media("video", with(place, fields))
}

/// A shape over that clip.
fn cover(fields: Value) -> Value {
    block(with(json!({"x": 300, "width": 40, "height": 40}), fields))
}

/// A morph from `elements` to the clip in the right half.
fn morph(elements: &[Value]) -> Value {
    let side =
        |elements: &[Value]| scene(json!({"duration": 2, "background_color": "gray"}), elements);
    json!({"transitions": [{"type": "morph", "duration": 1}],
        "elements": [side(elements), side(&[clip(json!({"x": 900}))])]})
}

#[test]
fn a_morph_warns_of_what_it_cannot_move() {
    const UNPAIRED: &str = "field_without_effect transitions[0]";
    const SECOND: &str = "field_without_effect [0].[1].morph_name";
    let plain = || clip(json!({}));
    let label = json!({"type": "box", "x": 300, "background_color": "navy", "elements": [
        {"type": "shape", "shape": "ellipse", "width": 20, "height": 20}, {"type": "text", "text": "A"}]});
    let holder = json!({"type": "box", "morph_name": "a", "x": 300, "elements": [
        cover(json!({"position": "absolute", "x": 90})), clip(json!({"morph_name": null, "x": null}))]});
    let exit = json!({"motion": [{"type": "fade", "reversed": true}]});
    for (elements, pairs, expected) in [
        (vec![plain()], 1, ""),
        (vec![clip(json!({"x": -300}))], 1, ""),
        (vec![clip(json!({"morph_name": ""}))], 0, UNPAIRED),
        (vec![clip(json!({"duration": 1.8}))], 0, UNPAIRED),
        (vec![clip(json!({"visible": false}))], 0, UNPAIRED),
        (
            vec![clip(json!({"x_rotation": 20}))],
            0,
            "field_without_effect [0].[0].morph_name",
        ),
        (vec![cover(json!({})), plain()], 0, SECOND),
        (vec![cover(json!({"backdrop_blur": 9})), plain()], 0, SECOND),
        (
            vec![cover(json!({"id": "m"})), clip(json!({"mask": "m"}))],
            0,
            SECOND,
        ),
        // It would not have moved.
        (
            vec![cover(json!({"x": 900})), clip(json!({"x": 900}))],
            0,
            "",
        ),
        (vec![cover(json!({"x": 480})), plain()], 1, ""),
        (vec![cover(json!({"duration": 1.2})), plain()], 1, ""),
        (vec![cover(exit), plain()], 1, ""),
        (vec![plain(), cover(json!({"width": 400}))], 1, ""),
        (vec![label.clone(), plain()], 0, SECOND),
        // It only touches the clip's edge.
        (vec![with(label, json!({"y": 462})), plain()], 1, ""),
        (vec![holder], 1, ""),
    ] {
        let body = morph(&elements);
        check(&body, expected);
        assert_eq!(resolved(&body).0.morphs[0].pairs.len(), pairs, "{body}");
    }
}

#[test]
fn a_name_has_at_most_255_characters() {
    let paths = |length: usize| {
        let body = morph(&[clip(json!({"morph_name": "é".repeat(length)}))]);
        let violations = validate(&Json::new(body), &Limits::default()).err();
        Vec::from_iter(
            violations
                .into_iter()
                .flatten()
                .map(|violation| violation.path),
        )
    };
    assert_eq!(paths(255), [""; 0]);
    assert_eq!(paths(256), ["elements[0].elements[0].morph_name"]);
}

#[test]
fn the_pixels_of_a_frame_count_the_moved_boxes() {
    let mut body = morph(&[clip(json!({"x": -300}))]);
    // Two decoded frames, and the scenes, which are plain.
    assert_eq!(resolved(&body).0.most_pixels_shown(), 2 * 1280 * 720);
    body["transitions"][0]["type"] = json!("cross_dissolve");
    assert_eq!(resolved(&body).0.most_pixels_shown(), 1280 * 720);
}
