//! An easing on a keyframe that nothing leads to.

use super::*;

fn warned_paths(body: &Value) -> Vec<String> {
    let (_, warnings) = check(body).unwrap();
    warnings
        .into_iter()
        .filter(|warning| warning.code == "field_without_effect")
        .map(|warning| warning.path)
        .collect()
}

fn custom(keyframes: &Value) -> Value {
    json!({"custom_animations": {"element": [{"name": "a", "keyframes": keyframes}]}})
}

#[test]
fn an_easing_on_the_first_keyframe_warns_in_every_kind_of_track() {
    for (easings, warns) in [
        (json!(["ease_out", null]), true),
        (json!([[0.2, 1, 0.3, 1], "linear"]), true),
        (json!(["hold", "hold", null]), true),
        (json!(["ease_out", "ease_out", "ease_out"]), false),
        (json!(["linear", "ease_out"]), false),
        (json!([null, "ease_out", null]), false),
    ] {
        let track = |property: &str| -> Value {
            let keys = easings.as_array().unwrap().iter().zip([0.0, 0.5, 1.0]);
            keys.map(|(easing, time)| json!({"time": time, property: 1, "easing": easing}))
                .collect()
        };
        let media = json!({"type": "media", "keyframes": {"x": track("value")}});
        let audio = json!({"keyframes": {"speed": track("value")}});
        let line = json!({"type": "shape", "shape": "line", "duration": 1, "trim_keyframes": track("end")});
        for (body, path) in [
            (with("image", &media), "elements[0].keyframes.x"),
            (with("audio", &audio), "elements[0].keyframes.speed"),
            (json!({"elements": [line]}), "elements[0].trim_keyframes"),
            (
                custom(&track("x")),
                "custom_animations.element[0].keyframes",
            ),
        ] {
            let expected = warns.then(|| format!("{path}[0].easing"));
            assert_eq!(warned_paths(&body), expected.as_slice(), "{body}");
        }
    }
}

#[test]
fn each_property_has_its_own_first_keyframe() {
    let mut keys = json!([{"time": 0, "x": 1}, {"time": 0.5, "y": 1, "easing": "ease_in"}, {"time": 1, "x": 0, "y": 0}]);
    let path = "custom_animations.element[0].keyframes[1].easing";
    assert_eq!(warned_paths(&custom(&keys)), [path]);
    keys[1]["x"] = json!(0.5);
    assert!(warned_paths(&custom(&keys)).is_empty());
}
