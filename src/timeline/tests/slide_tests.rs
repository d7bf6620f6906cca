//! The `distance` of slide motions.

use framelane_composition::{Json, Limits, ViolationCode, validate};
use serde_json::{Value, json};

use super::scene_tests::{block, layers, with};
use crate::testing::timeline;

/// How far the only layer of a 3 s composition is from its position in the middle.
fn shift(body: &Value, frame: u64) -> [f64; 2] {
    let timeline = timeline(body, Vec::new());
    let [moved, rest] = [frame, 45].map(|frame| layers(&timeline, frame)[0].transform);
    [moved.e - rest.e, moved.f - rest.f].map(f64::round)
}

#[test]
fn an_element_or_a_group_slides_by_its_distance() {
    let card = block(json!({"id": "card", "duration": 3, "x": 300, "width": 200, "height": 80}));
    for (kind, distance, start) in [
        ("slide_up", json!(30), [0.0, 30.0]),
        ("slide_down", json!("50%"), [0.0, -40.0]),
        ("slide_left", json!("50%"), [100.0, 0.0]),
        ("slide_right", json!("10vh"), [-72.0, 0.0]),
        ("slide_left", json!(0), [0.0, 0.0]),
    ] {
        let entrance = json!({"type": kind, "distance": distance, "easing": "linear"});
        let exit = with(entrance.clone(), json!({"reversed": true}));
        let motions = json!([entrance, exit]);
        let group = json!({"id": "group", "member_ids": ["card"], "animations": motions});
        for body in [
            json!({"elements": [with(card.clone(), json!({"motion": motions}))]}),
            json!({"elements": [card], "groups": [group]}),
        ] {
            assert_eq!(shift(&body, 0), start, "{body}");
            assert_eq!(shift(&body, 15), start.map(|way| way / 2.0), "{body}");
            assert_eq!(shift(&body, 75), start.map(|way| -way / 2.0), "{body}");
        }
    }
}

#[test]
fn distance_requires_a_slide_of_the_whole_element() {
    for motion in [
        json!({"type": "fade"}),
        json!({"type": "slide_up", "scope": "character"}),
        json!({"preset": "slide_up"}),
    ] {
        let motion = with(motion, json!({"distance": 9}));
        let text = json!({"type": "text", "text": "a", "duration": 1, "motion": [motion]});
        let body = Json::new(json!({"elements": [text]}));
        let violations = validate(&body, &Limits::default()).unwrap_err();
        assert_eq!(violations[0].path, "elements[0].motion[0].distance");
        assert_eq!(violations[0].code, ViolationCode::UnsupportedCombination);
    }
}
