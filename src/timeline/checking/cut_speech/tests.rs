use framelane_composition::{Json, Limits, validate_request};
use framelane_types::Digest;
use serde_json::{Value, json};

use crate::speech::Speech;
use crate::testing::{Lines, sound};
use crate::tests::scene_tests::{block, clip, media, scene, with};
use crate::{Source, Tail, Timeline};

/// The code of the warning about cut audio, with `!` if it fails. Audio lasts 5 s and is audible until 4 s.
fn verdict(body: &Value, timing: &str) -> String {
    let limits = Limits::default();
    let validated = validate_request(&Json::new(body.clone()), &limits).unwrap();
    let (mut composition, mut warnings) = (validated.composition, validated.warnings);
    let is_video = body["elements"][0]["type"] == "video";
    let sources = vec![Source {
        digest: Digest([1; 32]),
        info: if is_video { clip() } else { sound(5) },
    }];
    let words = [(0, 1000), (3000, 4000)]
        .map(|(start, end)| json!({"text": "a", "start": start, "end": end}));
    let synthesised = json!({"timing": timing, "words": words, "unread": 0});
    let speech = [Speech {
        synthesised: serde_json::from_value(synthesised).unwrap(),
        ..Speech::default()
    }];
    if let Some(late) = &validated.late {
        let listen = |_: Tail| Some(4000);
        let decision =
            crate::decide_late_values(late, composition, &sources, &speech, &listen).unwrap();
        composition = late.validate(&decision.numbers, &limits).unwrap().0;
        warnings.extend(decision.warnings);
    }
    let (timeline, resolved) =
        Timeline::resolve(composition, sources, &speech, &Lines, &limits).unwrap();
    warnings.extend(resolved);
    timeline.judge(&mut warnings);
    if let Some(late) = &validated.late {
        crate::drop_expected_warnings(late, &timeline.composition, &mut warnings);
    }
    let cut = warnings.iter().filter(|one| one.code.ends_with("_cut_off"));
    let codes = cut.map(|one| format!("{}{}", one.code, if one.fails { "!" } else { "" }));
    Vec::from_iter(codes).join(" ")
}

const FAILS: &str = "speech_cut_off!";
const WARNS: &str = "audio_cut_off";

fn voice(fields: Value) -> Value {
    with(
        json!({"type": "audio", "speech": {"text": "Hello there"}}),
        fields,
    )
}

fn lasting(seconds: f64, element: Value) -> Value {
    let elements = Value::Array(vec![element]);
    json!({"duration": seconds, "elements": elements})
}

#[test]
fn a_stated_length_must_not_cut_words() {
    let plain = || voice(json!({}));
    let under_card =
        |voice| json!({"elements": [voice, block(json!({"id": "card", "duration": 2}))]});
    let in_scene =
        |seconds, voice| json!({"elements": [scene(json!({"duration": seconds}), &[voice])]});
    for (body, expected) in [
        (lasting(3.8, plain()), FAILS),
        (lasting(3.8, voice(json!({"fade_out_duration": 1}))), FAILS),
        (lasting(3.8, voice(json!({"volume": 5}))), FAILS),
        (lasting(4.5, voice(json!({"time": 1}))), FAILS),
        (in_scene(3.5, plain()), FAILS),
        (in_scene(2.0, voice(json!({"time": 3}))), FAILS),
        (under_card(voice(json!({"duration": "end"}))), FAILS),
        (
            with(under_card(plain()), json!({"duration": {"until": "card"}})),
            FAILS,
        ),
        // Only silence is lost.
        (lasting(3.95, plain()), WARNS),
        (in_scene(4.0, voice(json!({"duration": "end"}))), ""),
        (lasting(3.0, voice(json!({"speed": 2}))), ""),
        (lasting(2.0, voice(json!({"out_point": 2.1}))), ""),
        (under_card(voice(json!({"duration": 2}))), ""),
        (under_card(plain()), ""),
        (json!({"window": {"to": 2}, "elements": [plain()]}), ""),
        (lasting(2.0, media("video", json!({}))), ""),
        (
            with(lasting(2.0, plain()), json!({"dialect": "hosted"})),
            WARNS,
        ),
    ] {
        assert_eq!(verdict(&body, "Reported"), expected, "{body}");
    }
}

#[test]
fn speech_without_word_times_fails_only_where_that_is_certain() {
    for (timing, seconds, time, expected) in [
        ("Estimated", 3.0, 0, FAILS),
        ("Estimated", 4.2, 0, WARNS),
        ("Pending", 3.0, 0, WARNS),
        ("Unheard", 3.0, 3, FAILS),
    ] {
        let body = lasting(seconds, voice(json!({"time": time})));
        assert_eq!(verdict(&body, timing), expected, "{timing}: {body}");
    }
}

#[test]
fn the_highest_fitted_speed_must_not_cut_words() {
    let fit = || json!({"duration": "end", "fit_speed": {"max": 1.5}});
    let recording = |fields| with(media("audio", fit()), fields);
    for (seconds, element, expected) in [
        (2.0, voice(fit()), FAILS),
        (2.0, recording(json!({})), FAILS),
        (2.0, recording(json!({"volume": 10})), FAILS),
        (3.0, recording(json!({})), ""),
        (3.0, voice(fit()), ""),
        (2.0, recording(json!({"loop": true})), ""),
        (2.0, media("video", fit()), WARNS),
    ] {
        let body = lasting(seconds, element);
        assert_eq!(verdict(&body, "Reported"), expected, "{body}");
    }
    assert_eq!(verdict(&lasting(2.0, voice(fit())), "Pending"), WARNS);
}

#[test]
fn a_stated_length_must_not_cut_a_fitted_recording() {
    // At speed 1.25, it is audible until 3.2 s.
    let fit = || json!({"duration": 4, "fit_speed": {"max": 1.5}});
    let recording = |fields| with(media("audio", fit()), fields);
    let plain = || recording(json!({}));
    let in_scene = |seconds| json!({"elements": [scene(json!({"duration": seconds}), &[plain()])]});
    for (body, fails) in [
        (lasting(3.0, plain()), true),
        (lasting(3.0, recording(json!({"volume": 10}))), true),
        (lasting(4.0, recording(json!({"time": 1}))), true),
        (in_scene(3.0), true),
        (in_scene(3.3), false),
        (lasting(3.3, plain()), false),
        (lasting(3.0, recording(json!({"loop": true}))), false),
        (lasting(3.0, recording(json!({"muted": true}))), false),
        (lasting(3.0, media("video", fit())), false),
        (json!({"window": {"to": 2}, "elements": [plain()]}), false),
    ] {
        assert_eq!(verdict(&body, "Reported") == FAILS, fails, "{body}");
    }
}
