//! Fields that another field implies.

use framelane_composition::{Composition, Json, Limits, validate};
use serde_json::{Value, json};

use super::outline_tests::with;

/// The composition, and how many warnings it has.
fn validated(body: &Value) -> (Composition, usize) {
    let (composition, warnings) = validate(&Json::new(body.clone()), &Limits::default())
        .unwrap_or_else(|violations| panic!("{body}: {violations:?}"));
    (composition, warnings.len())
}

#[test]
fn a_missing_companion_is_implied_unless_it_is_stated() {
    let clip = json!({"type": "video", "id": "a", "source_url": "https://example.com/a.mp4"});
    let plain = json!({"type": "text", "text": "a", "duration": 1});
    let text = |fields: Value| json!({"elements": [with(plain.clone(), &fields)]});
    let captions = |fields: Value| json!({"elements": [with(json!({"type": "text", "transcript_source": "a"}), &fields), clip]});
    let video = |fields: Value| json!({"elements": [with(clip.clone(), &fields)]});
    let webm = |fields: Value| {
        with(
            text(json!({})),
            &with(json!({"output_format": "webm"}), &fields),
        )
    };
    let fades =
        json!({"background_color": [{"time": 0, "value": "red"}, {"time": 1, "value": "blue"}]});
    // The field, what it implies, and the companion that keeps it without effect.
    let cases: [(&dyn Fn(Value) -> Value, Value); 10] = [
        (
            &text,
            json!([{"border_color": "red"}, {"border_width": 3}, {"border_width": 0}]),
        ),
        (
            &video,
            json!([{"border_color": "red"}, {"border_width": 3}, {"border_width": 0}]),
        ),
        (
            &webm,
            json!([{"background_color": "transparent", "output_format": "mov"}, {"alpha": true}, {"alpha": false}]),
        ),
        (
            &text,
            json!([{"background_color": "red"}, {"background": true}, {"background": false}]),
        ),
        (
            &text,
            json!([{"keyframes": fades}, {"background": true}, {"background": false}]),
        ),
        (
            &text,
            json!([{"stroke_color": "red"}, {"stroke_width": 0.05}, {"stroke_width": 0}]),
        ),
        (
            &captions,
            json!([{"background_color": "red"}, {"background": true}, {"background": false}]),
        ),
        (
            &captions,
            json!([{"stroke_color": "red"}, {"stroke_width": 0.08}, {"stroke_width": 0}]),
        ),
        (
            &video,
            json!([{"letterbox": "blur"}, {"fit": "contain"}, {"fit": "cover"}]),
        ),
        (
            &webm,
            json!([{"background_color": "transparent"}, {"alpha": true}, {"alpha": false}]),
        ),
    ];
    for (request, case) in cases {
        let alone = request(case[0].clone());
        let [implied, opposed] = [1, 2].map(|index| request(with(case[0].clone(), &case[index])));
        assert_eq!(validated(&alone), (validated(&implied).0, 0), "{alone}");
        assert_eq!(validated(&opposed).1, 1, "{opposed}");
        assert_eq!(
            validated(&with(alone, &json!({"dialect": "hosted"}))).1,
            1,
            "{case}"
        );
    }
    for outlined in [&text as &dyn Fn(Value) -> Value, &captions] {
        let stated = outlined(json!({"stroke_width": 0.1, "stroke_color": "black"}));
        assert_eq!(
            validated(&outlined(json!({"stroke_width": 0.1}))),
            (validated(&stated).0, 0)
        );
    }
    for field in ["font_family", "animation_preset"] {
        let inheriting =
            |value: Value| with(text(json!({field: value})), &json!({"font_family": "Lato"}));
        for blank in ["", " "] {
            assert_eq!(
                validated(&inheriting(blank.into())),
                validated(&inheriting(Value::Null))
            );
        }
    }
    let words = json!({"style": "fly_in", "words": [{"text": "a", "start": 0, "end": 1}]});
    for body in [
        text(json!({"background_color": "red", "word_animation": words})),
        text(json!({"stroke_color": "red", "word_animation": words})),
        text(json!({"background_color": "red", "stroke": true})),
        webm(json!({"background_color": "transparent", "encoding": {"video_codec": "av1"}})),
        webm(
            json!({"background_color": "transparent", "output_format": "mov", "encoding": {"video_codec": "h264"}}),
        ),
        text(json!({"stroke_width": 0.1, "word_animation": words})),
    ] {
        assert_eq!(validated(&body).1, 1, "{body}");
    }
}
