//! Cuts, and captions that follow them.

use framelane_composition::{Json, Limits, validate};
use framelane_types::{Digest, FrameIndex};
use proptest::prelude::*;
use serde_json::{Value, json};

use crate::captioning::subtitles;
use crate::scene::Content;
use crate::speech::Speech;
use crate::testing::{Lines, frames, try_resolve, video, with_sound};
use crate::{MediaInfo, Resolved, Source, Timeline};

const VTT: &str = "WEBVTT\n\n00:01.000 --> 00:04.000\none <00:02.000>two <00:03.000>three\n\n00:06.000 --> 00:08.000\nfour five\n";

fn ranges(list: &[(f64, f64)]) -> Value {
    list.iter()
        .map(|(start, end)| json!({"start": start, "end": end}))
        .collect()
}

fn merged(mut base: Value, fields: &Value) -> Value {
    base.as_object_mut()
        .unwrap()
        .extend(fields.as_object().unwrap().clone());
    base
}

fn clip(fields: &Value) -> Value {
    merged(
        json!({"type": "video", "id": "a", "source_url": "http://host/a"}),
        fields,
    )
}

fn footage(rate: i64) -> MediaInfo {
    with_sound(video(64, 64, frames(0, rate, 10 * rate)), 10)
}

/// Of ten seconds in which 1 to 4 and 6 to 8 are speech.
fn resolved(elements: &[Value]) -> Resolved {
    let request = Json::parse(json!({"elements": elements}).to_string().as_bytes()).unwrap();
    let (composition, _) = validate(&request, &Limits::default()).unwrap();
    let infos = [footage(30), subtitles::probe(VTT.as_bytes()).unwrap()];
    let sources = infos.map(|info| Source {
        digest: Digest([1; 32]),
        info,
    });
    let speech = Speech {
        regions: [(1, vec![(1000, 2500), (3000, 4000), (6000, 8000)])].into(),
        ..Speech::default()
    };
    let resolved = Timeline::resolve(
        composition.clone(),
        sources.into(),
        &[speech],
        &Lines,
        &Limits::default(),
    )
    .unwrap();
    assert!(resolved.0.is_of(composition));
    resolved
}

fn shown(timeline: &Timeline) -> Vec<u64> {
    let frame = |index| match timeline
        .evaluate(FrameIndex(index))
        .scene
        .layers()
        .next()
        .map(|layer| layer.content)
    {
        Some(Content::Video { frame, .. }) => frame,
        other => panic!("frame {index} shows {other:?}"),
    };
    (0..timeline.frames).map(frame).collect()
}

#[test]
fn cuts_play_as_one_element() {
    let keep = ranges(&[(1.0, 1.1), (1.05, 1.2), (5.0, 5.1)]);
    for (fields, expected) in [
        (
            json!({"keep": keep}),
            vec![30, 31, 32, 33, 34, 35, 150, 151, 152],
        ),
        (
            json!({"keep": keep, "in_point": 1.133, "out_point": 5.067}),
            vec![34, 35, 150, 151],
        ),
        (json!({"keep": keep, "speed": 3}), vec![30, 33, 150]),
        (
            json!({"keep": keep, "in_point": 1.133, "loop": true, "duration": 0.267}),
            vec![34, 35, 150, 151, 152, 34, 35, 150],
        ),
        (
            json!({"keep": ranges(&[(2.0, 2.001), (9.95, 99.0)])}),
            vec![60, 298, 299],
        ),
        (
            json!({"remove": ranges(&[(5.0, 9.967), (0.067, 6.0)])}),
            vec![0, 1, 299],
        ),
    ] {
        let (timeline, warnings) = resolved(&[clip(&fields)]);
        assert_eq!((shown(&timeline), warnings), (expected, vec![]), "{fields}");
    }
}

#[test]
fn pauses_are_removed_with_padding_and_reported() {
    let (timeline, _) = resolved(&[clip(
        &json!({"remove_silence": {"padding": 0.1}, "fade_in_duration": 4}),
    )]);
    let removed = timeline.removed().remove(0);
    assert_eq!(removed.ranges, [(0.0, 0.9), (4.1, 5.9), (8.1, 10.0)]);
    let [audio] = &timeline.mix().unwrap().clips[..] else {
        panic!("several clips")
    };
    assert_eq!(
        (
            audio.source_start,
            &audio.splices[..],
            audio.length,
            audio.fade_in
        ),
        (43_200, &[(196_800, 283_200)][..], 259_200, 192_000)
    );
    assert!(audio.fade_out > 0);
    assert_eq!(
        shown(&resolved(&[clip(&json!({"remove": ranges(&removed.ranges)}))]).0),
        shown(&timeline)
    );
    let (uncut, warnings) = resolved(&[clip(&json!({"remove_silence": {}, "in_point": 9}))]);
    assert_eq!((uncut.frames, &*warnings[0].code), (30, "no_speech"));
}

/// Each word with its start.
fn spoken(timeline: &Timeline) -> String {
    let words = timeline.captions.iter().flat_map(|caption| {
        assert!(caption.style.caption().is_own_text);
        &caption.style.word_animation.as_ref().unwrap().words
    });
    words
        .map(|word| format!("{} {:.2}", word.text, word.start.as_f64()))
        .collect::<Vec<_>>()
        .join(", ")
}

#[test]
fn captions_follow_position_trim_cuts_speed_and_loops() {
    let words = ["one", "two", "three", "four", "five"]
        .into_iter()
        .zip([1, 2, 3, 6, 7]);
    let words: Value = words
        .map(|(text, start)| json!({"text": text, "start": start, "end": start + 1}))
        .collect();
    let ramp =
        json!({"speed": [{"time": 0, "value": 1}, {"time": 2, "value": 2, "easing": "hold"}]});
    for (fields, expected) in [
        (
            json!({"time": 5}),
            "one 6.00, two 7.00, three 8.00, four 11.00, five 12.00",
        ),
        (
            json!({"in_point": 2.2, "out_point": 7.2}),
            "two 0.00, three 0.80, four 3.80",
        ),
        (
            json!({"remove": ranges(&[(2.0, 3.0), (5.0, 7.0)]), "speed": 2}),
            "one 0.50, three 1.00, five 2.00",
        ),
        (
            json!({"remove_silence": {"padding": 0}}),
            "one 0.00, two 1.00, three 2.00, four 3.00, five 4.00",
        ),
        (
            json!({"in_point": 6, "out_point": 8, "loop": true, "duration": 3}),
            "four 0.00, five 1.00, four 2.00",
        ),
        (
            json!({"keyframes": ramp}),
            "one 1.00, two 2.00, three 2.50, four 4.00, five 4.50",
        ),
    ] {
        let from_file =
            json!({"captions_url": "http://host/b", "word_animation": {"style": "color"}});
        let inline = json!({"text": "one two three four five", "word_animation": {"style": "color", "words": words}});
        for (text, max_words) in [
            (&from_file, json!(2)),
            (&from_file, json!(null)),
            (&inline, json!(2)),
            (&inline, json!(null)),
        ] {
            let text = merged(
                json!({"type": "text", "follow": "a", "max_words": max_words}),
                text,
            );
            assert_eq!(
                spoken(&resolved(&[clip(&fields), text.clone()]).0),
                expected,
                "{fields} {text}"
            );
            // The first scene is too short for "five".
            let scenes = [
                json!({"type": "scene", "duration": 2, "elements": []}),
                json!({"type": "scene", "duration": 3, "elements": [clip(&json!({"in_point": 4})), text]}),
            ];
            assert_eq!(spoken(&resolved(&scenes).0), "four 4.00");
        }
    }
}

#[test]
fn mistakes_name_their_field() {
    let follow = json!({"captions_url": "http://host/b", "follow": "a"});
    let transcribed = |fields: Value| merged(json!({"transcript_source": "a"}), &fields);
    for (video, text, path) in [
        (
            json!({"keep": ranges(&[(2.0, 1.0)])}),
            follow.clone(),
            "[0].keep[0].end",
        ),
        (
            json!({"keep": ranges(&[(5.0, 6.0), (1.0, 2.0)])}),
            follow.clone(),
            "[0].keep[1].start",
        ),
        (
            json!({"keep": ranges(&[(1.0, 2.0)]), "remove": ranges(&[(1.0, 2.0)])}),
            follow.clone(),
            "[0].remove",
        ),
        (
            json!({"keep": ranges(&[(11.0, 12.0)])}),
            follow.clone(),
            "[0].keep",
        ),
        (
            json!({"remove": ranges(&[(0.0, 10.0)])}),
            follow.clone(),
            "[0].remove",
        ),
        (
            json!({"freeze_at": 1, "duration": 1}),
            follow.clone(),
            "[1].follow",
        ),
        (json!({"visible": false}), follow.clone(), "[1].follow"),
        (
            json!({"id": "b"}),
            transcribed(json!({})),
            "[1].transcript_source",
        ),
        (json!({}), json!({"text": "a", "follow": "a"}), "[1].follow"),
        (
            json!({}),
            transcribed(json!({"text": "a"})),
            "[1].transcript_source",
        ),
        (
            json!({}),
            transcribed(json!({"language": "English"})),
            "[1].language",
        ),
        (
            json!({}),
            transcribed(json!({"language": "zu"})),
            "[1].language",
        ),
        (
            json!({}),
            json!({"text": "a", "duration": 1, "language": "jp"}),
            "[1].language",
        ),
        (
            json!({}),
            merged(follow.clone(), &json!({"word_boost": ["a"]})),
            "[1].word_boost",
        ),
        (
            json!({"loop": true, "out_point": 0.034, "duration": 3000}),
            follow.clone(),
            "[1]",
        ),
    ] {
        let body = json!({"elements": [clip(&video), merged(json!({"type": "text"}), &text)]});
        let paths = match validate(
            &Json::parse(body.to_string().as_bytes()).unwrap(),
            &Limits::default(),
        ) {
            Ok(_) => vec![
                try_resolve(
                    &body,
                    vec![footage(30), subtitles::probe(VTT.as_bytes()).unwrap()],
                )
                .unwrap_err()
                .path,
            ],
            Err(violations) => violations
                .into_iter()
                .map(|violation| violation.path)
                .collect(),
        };
        assert_eq!(paths, [format!("elements{path}")], "{body}");
    }
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(32))]
    #[test]
    fn no_removed_frame_is_shown_and_audio_stays_in_sync(edges in proptest::collection::btree_set(0_u32..230, 2..30), rate in prop_oneof![Just(24_u32), Just(25)]) {
        let edges = Vec::from_iter(edges);
        let removed = || edges.as_chunks().0.iter().map(|[start, end]| *start..*end);
        let seconds = |frame| (f64::from(frame) / f64::from(rate) * 1000.0).round() / 1000.0;
        let remove = ranges(&Vec::from_iter(removed().map(|range| (seconds(range.start), seconds(range.end)))));
        let (timeline, _) = try_resolve(&json!({"elements": [clip(&json!({"remove": remove}))]}), vec![footage(rate.into())]).unwrap();
        let audio = timeline.mix().unwrap().clips.remove(0);
        for (index, frame) in (0..).zip(shown(&timeline)) {
            prop_assert!(removed().all(|range| !range.contains(&u32::try_from(frame).unwrap())), "frame {index} shows {frame}");
            let at = audio.source_start + index * 1600;
            let heard = audio.splices.iter().rfind(|splice| splice.0 <= at).map_or(at, |splice| splice.1 + at - splice.0);
            prop_assert_eq!((heard + 1) * u64::from(rate) / 48_000, frame);
        }
    }
}

#[test]
fn captions_end_with_the_scene_that_cuts_off_their_clip() {
    let scene = json!({"type": "scene", "duration": 2.5, "elements": [clip(&json!({}))]});
    let captions = json!({"type": "text", "captions_url": "http://host/a.vtt", "follow": "a"});
    assert_eq!(resolved(&[scene, captions]).0.frames, 75);
}

#[test]
fn a_page_between_two_frames_is_shown() {
    let times = [0.0, 0.51, 0.511, 0.512, 0.998, 0.999, 1.0];
    let spoken = || "abcdef".chars().zip(times.array_windows());
    let words = Value::from_iter(
        spoken().map(|(text, [start, end])| json!({"text": text, "start": start, "end": end})),
    );
    let cues: String = spoken()
        .map(|(text, [start, end])| format!("\n00:0{start:.3} --> 00:0{end:.3}\n{text}\n"))
        .collect();
    let file = subtitles::probe(format!("WEBVTT\n{cues}").as_bytes()).unwrap();
    for origin in [
        json!({"text": "a b c d e f", "word_animation": {"style": "color", "words": words}}),
        json!({"captions_url": "http://a/a"}),
    ] {
        for rate in [10, 30] {
            let text = merged(
                json!({"type": "text", "duration": 1, "max_words": 1}),
                &origin,
            );
            let (timeline, _) = try_resolve(
                &json!({"frame_rate": rate, "elements": [text]}),
                vec![file.clone()],
            )
            .unwrap();
            let written = |frame| {
                timeline
                    .written(&timeline.composition.elements[0], timeline.time_of(frame))
                    .unwrap()
                    .style
                    .text
                    .clone()
                    .unwrap()
            };
            let mut shown: Vec<String> = (0..rate).map(written).collect();
            shown.dedup();
            assert_eq!(shown.concat(), "abcdef", "{rate} fps, {origin}");
        }
    }
}

#[test]
fn detected_speech_without_words_is_reported_in_output_time() {
    let speech = json!({"regions": {"1": [[1000, 2500], [6000, 8000]]}, "chunks": [{
        "chunk": {"track": 1, "span": [800, 8300], "regions": [], "prompt": ""},
        "language": "en", "words": [{"text": "A", "start": 1000, "end": 2000}],
    }]});
    let speech: [Speech; 1] = [serde_json::from_value(speech).unwrap()];
    for (trim, expected) in [
        (
            json!({"in_point": 1}),
            json!([["speech_without_words", 5.0, 7.0]]),
        ),
        (json!({"out_point": 5}), json!([])),
    ] {
        let request =
            json!({"elements": [clip(&trim), {"type": "text", "transcript_source": "a"}]});
        let (composition, _) = validate(&Json::new(request), &Limits::default()).unwrap();
        let source = Source {
            digest: Digest([1; 32]),
            info: footage(30),
        };
        let (_, warnings) = Timeline::resolve(
            composition,
            vec![source],
            &speech,
            &Lines,
            &Limits::default(),
        )
        .unwrap();
        assert_eq!(
            Value::from_iter(
                warnings
                    .iter()
                    .map(|one| json!([one.code, one.from, one.to]))
            ),
            expected
        );
    }
}

#[test]
fn a_caption_file_over_removed_pauses_is_timed_as_with_follow() {
    let talk = clip(&json!({"remove_silence": {}}));
    let captions = json!({"type": "text", "captions_url": "http://host/a.vtt"});
    let (stated, _) = resolved(&[
        talk.clone(),
        merged(captions.clone(), &json!({"follow": "a"})),
    ]);
    let (implied, _) = resolved(&[merged(talk.clone(), &json!({"id": null})), captions.clone()]);
    assert_eq!(
        (implied.frames, &implied.captions),
        (stated.frames, &stated.captions)
    );
    let (refused, _) = resolved(&[talk, merged(captions, &json!({"follow": ""}))]);
    assert_eq!(refused.frames, stated.frames);
    assert_ne!(refused.captions, stated.captions);
}
