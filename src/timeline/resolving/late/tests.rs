//! Late values against sources whose facts are given.

use framelane_composition::capability::Capability;
use framelane_composition::{Json, Limits, Validated, validate, validate_request};
use framelane_types::Digest;
use serde_json::{Value, json};

use crate::captioning::subtitles;
use crate::testing::{Lines, frames, picture, sound, video};
use crate::tests::scene_tests::with;
use crate::{FrameTable, MediaInfo, Source, Timeline};

const URL: &str = "https://a.example/a";
/// One word per second.
const SPEECH: &str =
    "The first mistake is pride. The second mistake costs $5, or $5 million. Go now! Go now!";

pub(super) fn validated(body: &Value) -> Validated {
    validate_request(&Json::new(body.clone()), &Limits::default())
        .unwrap_or_else(|found| panic!("{body}: {found:?}"))
}

/// The final timeline and the warnings of late values, or the path and message of the failure.
pub(super) fn resolved(
    body: &Value,
    sources: Vec<MediaInfo>,
) -> Result<(Timeline, Vec<String>), String> {
    let Validated {
        composition, late, ..
    } = validated(body);
    let late = late.unwrap();
    let sources = Vec::from_iter(sources.into_iter().map(|info| Source {
        digest: Digest([0; 32]),
        info,
    }));
    let decision = crate::decide_late_values(&late, composition, &sources, &[], &|_| None)
        .map_err(|error| format!("{}: {error}", error.path))?;
    let limits = Limits::default();
    let (composition, _) = late
        .validate(&decision.numbers, &limits)
        .map_err(|found| format!("{}: {}", found[0].path, found[0].message))?;
    let (timeline, _) = Timeline::resolve(composition, sources, &[], &Lines, &limits).unwrap();
    let warnings = decision
        .warnings
        .iter()
        .map(|warning| format!("{}: {}", warning.code, warning.message));
    Ok((timeline, warnings.collect()))
}

pub(super) fn span(timeline: &Timeline, index: usize) -> [f64; 2] {
    let (start, end) = timeline
        .span(&timeline.composition.elements[index])
        .unwrap();
    [start, end].map(|time| (time.as_f64() * 1000.0).round() / 1000.0)
}

pub(super) fn clip(kind: &str, fields: Value) -> Value {
    with(
        json!({"type": kind, "id": "clip", "source_url": URL}),
        fields,
    )
}

pub(super) fn until(phrase: &str, fields: Value) -> Value {
    json!({"type": "scene", "duration": with(json!({"until": "clip", "phrase": phrase}), fields)})
}

pub(super) fn at(time: &Value) -> Value {
    json!({"type": "scene", "time": time, "duration": 1})
}

/// `elements` beside a voice of 20 s, whose caption file has one word of `speech` per second.
pub(super) fn narrated(
    speech: &str,
    voice: Value,
    elements: &[Value],
) -> Result<(Timeline, Vec<String>), String> {
    let cues = speech.split(' ').zip(0..).map(|(word, second)| {
        format!(
            "00:00:{second:02},000 --> 00:00:{:02},000\n{word}\n\n",
            second + 1
        )
    });
    let file = subtitles::probe(cues.collect::<String>().as_bytes()).unwrap();
    let own = [
        clip("audio", voice),
        json!({"type": "text", "captions_url": URL, "follow": "clip"}),
    ];
    let elements = [elements, &own].concat();
    resolved(&json!({"elements": elements}), vec![sound(20), file])
}

#[test]
fn a_source_gives_its_size_and_the_nearest_standard_rate() {
    for (rate, fields, expected) in [
        ((24_000, 1001), json!({}), "90x160 24000/1001"),
        ((2951, 100), json!({}), "90x160 30000/1001"),
        ((3040, 100), json!({}), "90x160 30/1"),
        ((2760, 100), json!({}), "90x160 28/1"),
        ((1, 10), json!({}), "90x160 1/1"),
        ((100, 1), json!({}), "90x160 50/1"),
        ((90, 1), json!({}), "90x160 60/1"),
        ((240, 1), json!({}), "90x160 60/1"),
        ((60, 1), json!({"output_format": "gif"}), "90x160 50/1"),
        (
            (24, 1),
            json!({"frame_rate": 10, "render_scale": 4}),
            "90x160 10/1",
        ),
        ((24, 1), json!({"width": 50}), "50x88 24/1"),
        ((24, 1), json!({"height": 64}), "36x64 24/1"),
        ((24, 1), json!({"width": 64, "height": 36}), "64x36 24/1"),
    ] {
        let body = with(
            json!({"format_source": "clip", "elements": [clip("video", json!({}))]}),
            fields,
        );
        let source = video(90, 160, FrameTable::constant(rate.0, rate.1, 100));
        let found = resolved(&body, vec![source]).unwrap().0.composition;
        let rate = found.frame_rate;
        assert_eq!(
            format!(
                "{}x{} {}/{}",
                found.width,
                found.height,
                rate.numerator(),
                rate.denominator()
            ),
            expected
        );
    }
    let still = json!({"format_source": "clip", "elements": [clip("media", json!({"duration": 1, "fit_speed": {}}))]});
    assert_eq!(
        resolved(&still, vec![picture(50, 70)]).unwrap().0.frames,
        30
    );
    let error = resolved(&still, vec![picture(9000, 70)]).unwrap_err();
    assert!(
        error.starts_with("format_source: the source's width"),
        "{error}"
    );
}

#[test]
fn a_phrase_is_found_as_it_is_spoken() {
    for (speech, phrase, expected, is_exact) in [
        (SPEECH, "SECOND, mistake", [6.0, 8.0], true),
        (SPEECH, "costs five dollars", [8.0, 10.0], true),
        ("or $5 million", "$5", [1.0, 2.0], true),
        ("just twenty-five percent off", "25%", [1.0, 3.0], true),
        ("an ice cream van", "icecream", [1.0, 3.0], true),
        (
            "here is tip number one here’s tip number three",
            "Here is tip number three",
            [5.0, 9.0],
            true,
        ),
        ("Well, we'll", "we'll", [1.0, 2.0], true),
        ("I don't", "dont", [1.0, 2.0], true),
        ("in 100 days", "a hundred days", [1.0, 3.0], true),
        ("the Q&A", "Q and A", [1.0, 2.0], true),
        (
            "İstanbul IŞIK STRASSE",
            "istanbul ışık Straße",
            [0.0, 3.0],
            true,
        ),
        ("a party and art", "art", [3.0, 4.0], true),
        ("un cafe\u{301} noir", "Café", [1.0, 2.0], true),
        ("東京都 から 京都 へ 行きます。", "京都へ", [2.0, 4.0], true),
        ("สวัสดี ครับ ทุก คน", "ครับทุกคน", [1.0, 4.0], true),
        (
            "this is tip one this is tip two",
            "this is tip two",
            [4.0, 8.0],
            true,
        ),
        (SPEECH, "the first error is pride", [0.0, 5.0], false),
        (SPEECH, "the first mistake is price", [0.0, 5.0], false),
        (SPEECH, "a second mistake costs", [5.0, 9.0], false),
        (SPEECH, "the mistake is pride", [1.0, 5.0], false),
    ] {
        let scene = with(
            until(phrase, json!({})),
            json!({"time": {"with": "clip", "phrase": phrase}}),
        );
        let (timeline, warnings) = narrated(speech, json!({}), &[scene]).unwrap();
        assert_eq!(span(&timeline, 0), expected, "{phrase}");
        assert_eq!(warnings.is_empty(), is_exact, "{phrase}: {warnings:?}");
    }
}

#[test]
fn the_pause_after_a_word_timestamp_is_not_part_of_a_phrase() {
    let file =
        subtitles::probe(b"WEBVTT\n\n00:00.000 --> 00:09.000\nworkers <00:01.000>unite\n").unwrap();
    let body = json!({"elements": [until("unite", json!({})), clip("audio", json!({})),
        {"type": "text", "captions_url": URL, "follow": "clip"}]});
    assert_eq!(
        span(&resolved(&body, vec![sound(20), file]).unwrap().0, 0),
        [0.0, 1.7]
    );
}

#[test]
fn a_phrase_passes_through_trims_cuts_speeds_and_loops() {
    for (voice, occurrence, expected) in [
        (json!({}), 2, 8.0),
        (json!({"time": 10, "in_point": 4, "speed": 2}), 1, 12.0),
        (json!({"remove": [{"start": 1, "end": 4}]}), 1, 5.0),
        (
            json!({"loop": true, "out_point": 5, "duration": 60}),
            3,
            13.0,
        ),
        (json!({"fit_speed": {}, "duration": 16}), 2, 6.4),
        (json!({"duration": "end"}), 1, 3.0),
        (
            json!({"keyframes": {"speed": [{"time": 0, "value": 2}, {"time": 9, "value": 2}]}}),
            2,
            4.0,
        ),
    ] {
        let time = json!({"after": "clip", "phrase": "mistake", "occurrence": occurrence});
        let (timeline, _) = narrated(SPEECH, voice.clone(), &[at(&time)]).unwrap();
        assert_eq!(span(&timeline, 0)[0], expected, "{voice}");
    }
}

#[test]
fn each_scene_ends_with_the_next_match_on_a_frame() {
    for (offset, expected) in [
        (0.0, [5.0, 15.0, 17.0]),
        (0.15, [5.167, 15.167, 17.167]),
        (-0.5, [4.5, 14.5, 16.5]),
    ] {
        let scenes = ["is pride", "Go now!", "Go now!"]
            .map(|phrase| until(phrase, json!({"offset": offset})));
        let (timeline, warnings) = narrated(SPEECH, json!({"duration": "end"}), &scenes).unwrap();
        assert_eq!([0, 1, 2].map(|index| span(&timeline, index)[1]), expected);
        assert!(warnings.is_empty(), "{warnings:?}");
    }
    let own = json!({"duration": {"until": "clip", "phrase": "pride", "offset": -2}});
    assert_eq!(narrated(SPEECH, own, &[]).unwrap().0.frames, 90);
}

#[test]
fn a_phrase_that_is_not_played_fails_without_quoting_speech() {
    for (voice, occurrence, expected) in [
        (
            json!({"remove": [{"start": 6, "end": 7}]}),
            1,
            "nearest partial match is at 1.000s",
        ),
        (json!({"duration": 2}), 1, "none of its words"),
        (json!({"in_point": 18}), 1, "plays no speech"),
        (json!({}), 2, "1 time(s), last at 6.000s"),
        (
            json!({"duration": {"of": "scene"}}),
            1,
            "would be spoken at 6.000s",
        ),
    ] {
        let time = json!({"with": "clip", "phrase": "second mistake", "occurrence": occurrence});
        let scene = with(at(&time), json!({"id": "scene"}));
        let error = narrated(SPEECH, voice, &[scene]).unwrap_err();
        assert!(
            error.starts_with("elements[0].time.phrase: ") && error.contains(expected),
            "{error}"
        );
        assert!(!error.contains("mistake"), "{error}");
    }
    let hidden = with(until("never said", json!({})), json!({"visible": false}));
    assert_eq!(
        narrated(SPEECH, json!({}), &[hidden]).unwrap().0.frames,
        600
    );
}

#[test]
fn a_phrase_without_captions_needs_a_transcript_and_is_estimated_meanwhile() {
    let body = json!({"elements": [until("abcde", json!({})), clip("audio", json!({}))]});
    let needed = validated(&body).composition.capabilities();
    assert_eq!(
        needed[&Capability::Transcription],
        "elements[0].duration.phrase"
    );
    let (timeline, warnings) = resolved(&body, vec![sound(20)]).unwrap();
    assert_eq!(span(&timeline, 0), [0.0, 0.4]);
    assert!(
        warnings[0].starts_with("transcript_pending"),
        "{warnings:?}"
    );
}

#[test]
fn a_fitted_speed_is_rounded_up_within_its_bounds() {
    for (kind, seconds, fields, expected) in [
        ("video", 3, json!({"duration": 5}), 0.6),
        ("video", 3, json!({"duration": 9}), 0.5),
        ("video", 3, json!({"duration": 1}), 2.0),
        ("video", 3, json!({"duration": 3.02}), 1.0),
        (
            "video",
            9,
            json!({"duration": 3, "in_point": 1, "out_point": 5}),
            1.334,
        ),
        // Rounding would leave a gap, or restart the loop.
        ("video", 100, json!({"duration": 100.9}), 0.992),
        ("video", 1000, json!({"duration": 999}), 1.001_001),
        ("media", 100, json!({"duration": 99}), 1.010_101),
        ("audio", 3, json!({"duration": 5}), 1.0),
        ("audio", 3, json!({"duration": "end", "time": 1998}), 1.5),
    ] {
        let body = json!({"duration": 2000, "elements": [with(clip(kind, fields), json!({"fit_speed": {}}))]});
        let source = if kind == "audio" {
            sound(seconds)
        } else {
            video(16, 16, frames(0, 1, seconds))
        };
        let (timeline, warnings) = resolved(&body, vec![source]).unwrap();
        assert_eq!(
            timeline.composition.elements[0].clip().unwrap().speed,
            expected,
            "{body}"
        );
        assert!(warnings.is_empty(), "{warnings:?}");
    }
    let voice = clip(
        "audio",
        json!({"duration": "end", "fit_speed": {"max": 1.2}}),
    );
    let (_, warnings) =
        resolved(&json!({"duration": 2, "elements": [voice]}), vec![sound(3)]).unwrap();
    assert!(
        warnings[0].starts_with("audio_cut_off: the audio needs speed 1.5 "),
        "{warnings:?}"
    );
}

#[test]
fn bad_late_values_are_rejected_by_field() {
    let fitted = |fields| with(json!({"duration": 1, "fit_speed": {}}), fields);
    let plain = || at(&json!(0));
    let phrase = || until("a", json!({}));
    for (voice, other, expected) in [
        (json!({"fit_speed": {}}), plain(), "elements[0].duration"),
        (
            fitted(json!({"fit_speed": true})),
            plain(),
            "elements[0].fit_speed",
        ),
        (
            fitted(json!({"fit_speed": {"max": 5}})),
            plain(),
            "elements[0].fit_speed.max",
        ),
        (
            fitted(json!({"fit_speed": {"min": 3}})),
            plain(),
            "elements[0].fit_speed.min",
        ),
        (
            fitted(json!({"speed": 1})),
            plain(),
            "elements[0].fit_speed",
        ),
        (
            fitted(json!({"remove_silence": {}})),
            plain(),
            "elements[0].fit_speed",
        ),
        (
            json!({}),
            until(" ?", json!({})),
            "elements[1].duration.phrase",
        ),
        (
            json!({}),
            until("a", json!({"occurrence": 0})),
            "elements[1].duration.occurrence",
        ),
        (
            json!({}),
            at(&json!({"with": "clip", "occurrence": 1})),
            "elements[1].time.occurrence",
        ),
        (json!({}), at(&json!({"phrase": "a"})), "elements[1].time"),
        (
            json!({"id": "other"}),
            phrase(),
            "elements[1].duration.until",
        ),
        (
            json!({"visible": false}),
            phrase(),
            "elements[1].duration.phrase",
        ),
        (
            json!({"id": null}),
            with(phrase(), json!({"id": "clip"})),
            "elements[1].duration.phrase",
        ),
        (
            json!({}),
            at(&json!({"with": "clip", "source_time": -1})),
            "elements[1].time.source_time",
        ),
        (
            json!({}),
            until("a", json!({"source_time": 1})),
            "elements[1].duration.source_time",
        ),
        (
            json!({"visible": false}),
            at(&json!({"with": "clip", "source_time": 1})),
            "elements[1].time.source_time",
        ),
        (
            json!({"time": {"with": "clip", "source_time": 1}}),
            plain(),
            "elements[0].time",
        ),
        (json!({"in_point": "101%"}), plain(), "elements[0].in_point"),
        (
            json!({"in_point": "50%", "out_point": "50%"}),
            plain(),
            "elements[0].in_point",
        ),
        // Cycles.
        (
            json!({"time": {"with": "clip", "phrase": "a"}}),
            plain(),
            "elements[0].time",
        ),
        (
            fitted(json!({"duration": "end"})),
            phrase(),
            "elements[0].duration",
        ),
    ] {
        let body = Json::new(json!({"elements": [clip("audio", voice), other]}));
        let found = validate_request(&body, &Limits::default()).unwrap_err();
        assert_eq!(found[0].path, expected, "{found:?}");
    }
    for element in [
        clip("audio", json!({})),
        clip("video", json!({"visible": false})),
        plain(),
    ] {
        let body = Json::new(json!({"format_source": "clip", "elements": [element]}));
        assert_eq!(
            validate_request(&body, &Limits::default()).unwrap_err()[0].path,
            "format_source"
        );
    }
    let late = Json::new(json!({"format_source": "clip", "elements": [clip("video", json!({}))]}));
    assert_eq!(
        validate(&late, &Limits::default()).unwrap_err()[0].path,
        "format_source"
    );
}

#[test]
fn quotas_count_a_fitted_clip_as_its_duration_and_a_phrase_as_zero() {
    let planned = |elements: Value| {
        crate::outline_of(&json!({"elements": elements}))
            .unwrap()
            .planned_seconds
    };
    assert_eq!(
        planned(json!([clip(
            "video",
            json!({"out_point": 3, "duration": 5, "fit_speed": {}})
        )])),
        5.0
    );
    let scene = at(&json!({"after": "clip", "phrase": "a"}));
    assert_eq!(
        planned(json!([clip("audio", json!({"duration": 60})), scene])),
        1.0
    );
}
