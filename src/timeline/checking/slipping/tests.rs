use serde_json::{Value, json};

use crate::tests::scene_tests::{block, media, scene, with};
use crate::tests::warning_tests::check;

fn blur(fields: Value) -> Value {
    with(
        block(json!({"width": 200, "height": 60, "backdrop_blur": 9})),
        fields,
    )
}

fn clip(fields: Value) -> Value {
    with(media("video", json!({"duration": 4})), fields)
}

fn motion(name: &str) -> Value {
    json!({"motion": [{"type": name}]})
}

#[test]
fn a_redaction_fails_while_it_rests_and_its_footage_moves() {
    let none = || json!({});
    let zoom =
        || json!({"keyframes": {"zoom": [{"time": 1, "value": 100}, {"time": 2, "value": 200}]}});
    let drift =
        || json!({"keyframes": {"x": [{"time": 0, "value": 600}, {"time": 4, "value": 700}]}});
    let moving = || clip(motion("ken_burns_in"));
    let label = json!({"type": "text", "text": "A", "width": 100, "duration": 4});
    let inset = clip(json!({"width": 400, "height": 300}));
    for (elements, expected) in [
        (json!([blur(none()), moving()]), "0..120"),
        (json!([blur(none()), clip(motion("slide_left"))]), "0..31"),
        (json!([blur(none()), clip(zoom())]), "30..61"),
        (
            json!([
                blur(json!({"x": 200})),
                clip(json!({"motion": [{"type": "slide_left", "duration": 4}]}))
            ]),
            "0..120",
        ),
        (
            json!([
                blur(none()),
                clip(
                    json!({"keyframes": {"x": [{"time": 0, "value": "150%"}, {"time": 4, "value": "50%"}]}})
                )
            ]),
            "0..120",
        ),
        (
            json!([
                blur(none()),
                clip(json!({"motion": [{"type": "slide_left", "duration": 4}]}))
            ]),
            "0..120",
        ),
        (json!([blur(none()), clip(drift())]), "0..120"),
        (
            json!([blur(none()), scene(motion("ken_burns_in"), &[clip(none())])]),
            "0..120",
        ),
        (json!([blur(json!({"time": 2})), clip(zoom())]), ""),
        (json!([blur(none()), clip(motion("fade"))]), ""),
        (json!([blur(none()), clip(json!({"zoom": 200}))]), ""),
        (json!([blur(drift()), clip(drift())]), ""),
        (
            json!([blur(json!({"width": null, "height": null})), moving()]),
            "",
        ),
        (json!([blur(json!({"fill": "#ffffff40"})), moving()]), ""),
        (json!([blur(none()), moving(), label]), ""),
        (json!([blur(none()), inset, moving()]), ""),
        (
            json!([scene(motion("ken_burns_in"), &[blur(none()), clip(none())])]),
            "",
        ),
    ] {
        let failure = format!("redaction_uncovered [0] {expected}");
        check(
            &json!({"elements": elements}),
            if expected.is_empty() { "" } else { &failure },
        );
    }
    check(
        &json!({"dialect": "hosted", "elements": [moving(), blur(none())]}),
        "",
    );
}
