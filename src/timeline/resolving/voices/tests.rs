//! Videos last 2 s, and a caption file 6 s. The length of audio is in its URL.

use framelane_composition::time::MediaTime;
use framelane_composition::{
    Composition, Json, Limits, SourceKind, SourceUse, Validated, validate_request,
};
use framelane_types::{Digest, FrameIndex};
use serde_json::{Value, json};

use super::unheard;
use crate::captioning::subtitles;
use crate::plan::{placeholders, render_excerpt};
use crate::speech::Verdict::{self, NoSpeech, Speech as OverMusic, SpeechWithPauses as Voice};
use crate::speech::{Remainder, Speech};
use crate::testing::{Lines, frames, picture, sound, video, with_sound};
use crate::tests::scene_tests::{block, media, scene, with};
use crate::{MediaInfo, Resolved, Source, Timeline, Unheard};

fn validated(body: &Value) -> Validated {
    validate_request(&Json::new(body.clone()), &Limits::default())
        .unwrap_or_else(|found| panic!("{body}: {found:?}"))
}

fn numbered(infos: Vec<MediaInfo>) -> Vec<Source> {
    let source = |(info, number)| Source {
        digest: Digest([number; 32]),
        info,
    };
    infos.into_iter().zip(1..).map(source).collect()
}

fn sources(composition: &Composition) -> Vec<MediaInfo> {
    let info = |used: SourceUse| match used.kind {
        SourceKind::Image => picture(1280, 720),
        SourceKind::Audio => sound(used.url.rsplit('/').next().unwrap().parse().unwrap()),
        SourceKind::Captions => {
            subtitles::probe(b"WEBVTT\n\n00:00.000 --> 00:06.000\nA\n").unwrap()
        }
        _ => with_sound(video(1280, 720, frames(0, 30, 60)), 2),
    };
    composition.source_urls().into_iter().map(info).collect()
}

/// Resolves as a worker does, whose detector is `hear`.
fn resolve_with(
    body: &Value,
    infos: Vec<MediaInfo>,
    hear: impl Fn(Remainder) -> Verdict,
) -> Resolved {
    let Validated {
        mut composition,
        late,
        ..
    } = validated(body);
    let sources = numbered(infos);
    let mut speech = vec![Speech::default(); sources.len()];
    let listen = |speech: &mut [Speech], unheard: Unheard| {
        for (source, remainder) in unheard {
            speech[source].verdicts.push((remainder, hear(remainder)));
        }
    };
    let limits = Limits::default();
    if let Some(late) = late {
        let decide = |speech: &[Speech]| {
            crate::decide_late_values(&late, composition.clone(), &sources, speech, &|_| None)
                .unwrap()
        };
        let first = decide(&speech);
        listen(&mut speech, first.unheard);
        let numbers = decide(&speech).numbers;
        composition = late.validate(&numbers, &limits).unwrap().0;
    }
    let remainders = unheard(&composition, &sources, &speech);
    listen(&mut speech, remainders);
    assert_eq!(unheard(&composition, &sources, &speech), Unheard::new());
    Timeline::resolve(composition, sources, &speech, &Lines, &limits).unwrap()
}

/// Resolves with one verdict about all audio.
pub(crate) fn resolve_heard(body: &Value, infos: Vec<MediaInfo>, verdict: Verdict) -> Resolved {
    resolve_with(body, infos, |_| verdict)
}

/// The output's seconds, then `voice` for each voice, and the codes of the warnings about cut audio.
fn outcome_with(body: &Value, hear: impl Fn(Remainder) -> Verdict) -> String {
    let infos = sources(&validated(body).composition);
    let (timeline, mut warnings) = resolve_with(body, infos, hear);
    timeline.judge(&mut warnings);
    let mut words = vec![timeline.derived_duration().as_f64().to_string()];
    words.extend(timeline.voices.iter().map(|_| "voice".to_owned()));
    let codes = warnings.into_iter().map(|warning| warning.code);
    words.extend(codes.filter(|code| code.ends_with("_cut_off")));
    words.join(" ")
}

fn outcome(body: &Value, verdict: Verdict) -> String {
    outcome_with(body, |_| verdict)
}

fn of(elements: &[Value]) -> Value {
    json!({"elements": elements})
}

fn clip() -> Value {
    media("video", json!({}))
}

fn recording(seconds: u32, fields: Value) -> Value {
    let url = format!("http://a/{seconds}");
    let audio = json!({"type": "audio", "id": "voice", "source_url": url});
    with(audio, fields)
}

fn ducking_clip() -> Value {
    with(clip(), json!({"duck": {"under": ["voice"]}}))
}

fn captions(fields: Value) -> Value {
    let text = json!({"type": "text", "captions_url": "http://a/cues"});
    with(text, fields)
}

#[test]
fn the_verdict_decides_whether_a_recording_plays_on() {
    let plain = || recording(8, json!({}));
    let open_scene = scene(json!({"duration": "end"}), &[plain()]);
    let scene_of = |fields| of(&[scene(fields, &[clip(), plain()])]);
    let lasting = |elements| with(elements, json!({"duration": 3}));
    for (body, expected) in [
        (of(&[clip(), plain()]), ["2", "2 audio_cut_off", "8 voice"]),
        (of(&[ducking_clip(), plain()]), ["2", "8 voice", "8 voice"]),
        (
            of(&[clip(), open_scene]),
            ["2", "2 audio_cut_off", "8 voice"],
        ),
        // Any audio lengthens a scene.
        (scene_of(json!({})), ["8", "8", "8 voice"]),
        (
            scene_of(json!({"duration": 3})),
            ["3", "3 audio_cut_off", "3 voice speech_cut_off"],
        ),
        (
            lasting(of(&[clip(), plain()])),
            ["3", "3 audio_cut_off", "3 voice speech_cut_off"],
        ),
        (
            lasting(of(&[ducking_clip(), plain()])),
            ["3", "3 voice speech_cut_off", "3 voice speech_cut_off"],
        ),
        (
            of(&[clip(), plain(), captions(json!({"follow": "voice"}))]),
            ["8", "8", "8 voice"],
        ),
    ] {
        let found = [NoSpeech, OverMusic, Voice].map(|verdict| outcome(&body, verdict));
        assert_eq!(found, expected, "{body}");
    }
}

#[test]
fn a_sign_of_music_or_an_end_of_its_own_rules_a_voice_out() {
    let fading = |to| json!({"volume": [{"time": 0, "value": 100}, {"time": 1, "value": to}]});
    for (fields, as_foreground, as_trigger) in [
        (json!({"volume": 50}), true, true),
        (json!({"volume": 49}), false, true),
        (json!({"volume": 30, "gain_db": 6}), true, true),
        (json!({"fade_in_duration": 1}), true, true),
        (json!({"fade_out_duration": 1}), false, true),
        (json!({"keyframes": fading(80)}), true, true),
        (json!({"keyframes": fading(0)}), false, true),
        (json!({"in_point": 1}), true, true),
        (json!({"muted": true}), false, false),
        (json!({"duration": 5}), false, false),
        (json!({"duration": "end"}), false, false),
        (json!({"duration": "end", "loop": true}), false, false),
        (json!({"out_point": 5}), false, false),
    ] {
        for (clip, is_voice) in [(clip(), as_foreground), (ducking_clip(), as_trigger)] {
            let body = of(&[clip, recording(8, fields.clone())]);
            assert_eq!(outcome(&body, Voice).contains("voice"), is_voice, "{body}");
        }
    }
    let plain = || recording(8, json!({}));
    let talk = with(clip(), json!({"id": "talk"}));
    let ducking = recording(8, json!({"duck": {"under": ["talk"]}}));
    let excerpt = captions(json!({"follow": "voice", "duration": 2}));
    for body in [
        of(&[talk, ducking]),
        of(&[clip(), plain(), excerpt]),
        with(of(&[clip(), plain()]), json!({"dialect": "hosted"})),
        with(of(&[clip(), plain()]), json!({"output_format": "gif"})),
    ] {
        assert_eq!(outcome_with(&body, |_| panic!("{body}")), "2", "{body}");
    }
}

#[test]
fn a_recording_adds_at_most_a_minute_unless_others_duck_under_it() {
    let lasting = |seconds| recording(seconds, json!({}));
    let until = json!({"duration": {"until": "voice"}});
    for (body, expected) in [
        (of(&[clip(), lasting(62)]), "62 voice"),
        (of(&[clip(), lasting(63)]), "2 speech_cut_off"),
        (of(&[ducking_clip(), lasting(63)]), "63 voice"),
        (with(of(&[clip(), lasting(63)]), until), "63 voice"),
        (of(&[scene(json!({}), &[clip(), lasting(63)])]), "63 voice"),
    ] {
        assert_eq!(outcome(&body, Voice), expected, "{body}");
    }
}

#[test]
fn a_stated_length_may_cut_the_silence_after_a_voice() {
    let speaks_until_five = |heard: Remainder| if heard.cut < 5000 { Voice } else { NoSpeech };
    for (duration, expected) in [(4, "4 voice speech_cut_off"), (5, "5 voice")] {
        let elements = [clip(), recording(8, json!({}))];
        let body = json!({"duration": duration, "elements": elements});
        assert_eq!(outcome_with(&body, speaks_until_five), expected);
    }
}

#[test]
fn only_the_audio_after_the_cut_is_heard() {
    let kept = json!({"keep": [{"start": 1, "end": 2}, {"start": 30, "end": 40}]});
    let speech = json!({"type": "audio", "speech": {"text": "Hello"}, "time": 1});
    for (audio, expected) in [
        (recording(100, json!({})), vec![(2000, (2000, 17_000))]),
        (
            recording(100, json!({"time": 1, "in_point": 10, "speed": 2})),
            vec![(12_000, (12_000, 27_000))],
        ),
        (recording(100, json!({"time": 5})), vec![(0, (0, 15_000))]),
        (recording(100, kept), vec![(31_000, (31_000, 40_000))]),
        // A short remainder gets context, but none that is trimmed off.
        (
            recording(14, json!({"in_point": 9})),
            vec![(11_000, (9000, 14_000))],
        ),
        (
            recording(10, json!({"speed": 4})),
            vec![(8000, (4000, 10_000))],
        ),
        (recording(2, json!({"time": 0.1})), vec![]),
        (speech, vec![]),
    ] {
        let composition = validated(&of(&[clip(), audio.clone()])).composition;
        let infos = match audio.get("speech") {
            Some(_) => vec![video(1280, 720, frames(0, 30, 60)), sound(5)],
            None => sources(&composition),
        };
        let found = unheard(&composition, &numbered(infos), &[]).into_iter();
        let found = Vec::from_iter(found.map(|(_, heard)| (heard.cut, heard.span)));
        assert_eq!(found, expected, "{audio}");
    }
}

#[test]
fn a_fitted_speed_depends_on_the_verdict() {
    let fitted = media("video", json!({"duration": "end", "fit_speed": {}}));
    let title = block(json!({"duration": 2, "width": 9}));
    let body = of(&[fitted, title, recording(4, json!({}))]);
    for (verdict, speed, frames) in [(Voice, 0.5, 120), (NoSpeech, 1.0, 60)] {
        let (timeline, _) = resolve_heard(&body, sources(&validated(&body).composition), verdict);
        let clip = timeline.composition.elements[0].clip().unwrap();
        assert_eq!((clip.speed, timeline.frames), (speed, frames));
    }
}

#[test]
fn a_caption_file_that_outlasts_its_clip_lengthens_nothing() {
    let file = || captions(json!({}));
    let title = || block(json!({"duration": 1}));
    let looped = media("video", json!({"loop": true, "duration": "end"}));
    let music = recording(9, json!({"volume": 20}));
    for (body, seconds) in [
        (of(&[file(), clip()]), "2"),
        (of(&[file(), clip(), music]), "2"),
        (of(&[scene(json!({}), &[file(), clip()])]), "2"),
        (of(&[file(), scene(json!({}), &[clip()])]), "2"),
        (of(&[file(), title(), recording(4, json!({}))]), "4"),
        // The lyrics of a song.
        (of(&[file(), clip(), recording(9, json!({}))]), "6"),
        (of(&[file(), title()]), "6"),
        (of(&[file(), clip(), looped]), "6"),
        (of(&[captions(json!({"duration": 5})), clip()]), "5"),
        (of(&[captions(json!({"time": 2})), clip()]), "8"),
        (
            with(of(&[file(), clip()]), json!({"dialect": "hosted"})),
            "6",
        ),
    ] {
        assert_eq!(outcome(&body, NoSpeech), seconds, "{body}");
    }
}

#[test]
fn a_preview_without_some_sources_agrees_with_the_render() {
    let shot = |time: u32| {
        let url = format!("http://a/shot{time}");
        json!({"type": "video", "source_url": url, "time": time, "duration": 2})
    };
    let logo = |motion: Value| block(json!({"duration": 6, "width": 9, "motion": motion}));
    let exit = json!([{"type": "fade", "reversed": true, "duration": 4}]);
    for (logo, skips_at_first) in [(logo(json!([])), true), (logo(exit), false)] {
        let body = of(&[logo, shot(0), shot(2), shot(4), recording(9, json!({}))]);
        let composition = validated(&body).composition;
        let (whole, _) = resolve_heard(&body, sources(&composition), Voice);
        assert_eq!(whole.frames, 270);
        for frame in (0..whole.frames).step_by(7) {
            let skipped = placeholders(&composition, &[whole.time_of(frame)], |_| None);
            assert!(frame > 0 || skipped.is_empty() != skips_at_first, "{body}");
            let mut infos = sources(&composition);
            for placeholder in skipped {
                infos[placeholder.index] =
                    placeholder.stand_in(&mut composition.clone()).unwrap().info;
            }
            let (partial, _) = resolve_heard(&body, infos, Voice);
            let [expected, found] = [&whole, &partial].map(|one| one.evaluate(FrameIndex(frame)));
            assert_eq!(found, expected, "frame {frame}: {body}");
        }
    }
}

#[test]
fn an_excerpt_has_what_the_detector_hears() {
    let elements = [clip(), recording(600, json!({"in_point": 100}))];
    for window in [Value::Null, json!({"from": 20, "to": 21})] {
        let body = json!({"duration": 50, "window": window, "elements": elements});
        let composition = validated(&body).composition;
        let spans = render_excerpt(&composition, |url| url.ends_with("600")).unwrap();
        let remainders = unheard(&composition, &numbered(sources(&composition)), &[]);
        assert_eq!(remainders.len(), 2);
        for (_, Remainder { span, .. }) in remainders {
            let has =
                |(from, to): &(i64, i64)| from / 1_000_000 <= span.0 && span.1 <= to / 1_000_000;
            assert!(spans.iter().any(has), "{span:?} is not in {spans:?}");
        }
    }
}

#[test]
fn the_planned_duration_never_exceeds_the_render_for_a_possible_voice() {
    let body = of(&[ducking_clip(), recording(8, json!({}))]);
    let length = |_: &str, kind| Some(if kind == SourceKind::Audio { 8.0 } else { 2.0 });
    let planned = crate::resolving::planned::outline_with_lengths(&body, &length).unwrap();
    let (song, _) = resolve_heard(&body, sources(&validated(&body).composition), NoSpeech);
    assert_eq!(
        MediaTime::from_f64(planned.planned_seconds),
        song.derived_duration()
    );
}

#[test]
fn speech_that_a_possible_voice_may_reach_is_synthesised() {
    let late = json!({"type": "audio", "speech": {"text": "Hi"}, "time": 5, "duration": 1});
    let title = block(json!({"duration": 2}));
    for (volume, unheard) in [(100, 0), (20, 1)] {
        let audio = recording(8, json!({"volume": volume}));
        let body = of(&[title.clone(), late.clone(), audio]);
        let composition = validated(&body).composition;
        assert_eq!(composition.unheard_speech().len(), unheard);
    }
}
