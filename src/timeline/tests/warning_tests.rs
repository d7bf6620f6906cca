//! Compositions with the warnings that they get, and near misses with none.

use framelane_composition::{Json, Limits, SourceKind, Warning, WarningCode, validate};
use serde_json::{Value, json};

use super::scene_tests::{block, clip, media, scene, with};
use crate::captioning::subtitles;
use crate::testing::{picture, sound, try_resolve};
use crate::{MediaInfo, Notice, Timeline};

/// Videos and audio last 20 s.
pub(crate) fn resolved(body: &Value) -> (Timeline, Vec<Warning>) {
    let (composition, accepted) = validate(&Json::new(body.clone()), &Limits::default()).unwrap();
    let sources = composition
        .source_urls()
        .into_iter()
        .map(|used| match used.kind {
            SourceKind::Image => picture(1280, 720),
            SourceKind::Audio => sound(20),
            SourceKind::Captions => {
                subtitles::probe(b"WEBVTT\n\n00:00.000 --> 00:15.000\nA\n").unwrap()
            }
            _ => clip(),
        });
    let (timeline, probed) = try_resolve(body, sources.collect()).unwrap();
    let layout = timeline.layout_warnings(|element| element.clip().is_some());
    (timeline, [accepted, probed, layout].concat())
}

/// `expected` has each warning's code, path and frames, separated by commas.
#[track_caller]
pub(crate) fn check(body: &Value, expected: &str) {
    let describe = |warning: &Warning| {
        let frames = warning
            .from
            .zip(warning.to)
            .map(|(from, to)| format!(" {:.0}..{:.0}", from * 30.0, to * 30.0));
        format!(
            "{} {}{}",
            warning.code,
            warning.path.replace("elements", ""),
            frames.unwrap_or_default()
        )
    };
    let (_, warnings) = resolved(body);
    assert_eq!(
        Vec::from_iter(warnings.iter().map(describe)).join(", "),
        expected,
        "{body}\n{warnings:#?}"
    );
}

/// Two seconds of video.
fn shot(time: f64) -> Value {
    media("video", json!({"time": time, "in_point": 5, "duration": 2}))
}

fn joined(kind: &str, elements: &[Value]) -> Value {
    json!({"elements": elements, "transitions": [{"type": kind, "duration": 1}]})
}

fn logo() -> Value {
    block(json!({"width": 90, "height": 40}))
}

#[test]
fn a_single_slide_is_not_joined_to_its_overlay() {
    for slide in [shot(0.0), scene(json!({}), &[shot(0.0)])] {
        for (overlay, count) in [
            (logo(), 0),
            (media("image", json!({"duration": "end"})), 0),
            (with(logo(), json!({"time": 0.5, "duration": 1})), 0),
            (with(logo(), json!({"time": 2, "duration": 2})), 1),
        ] {
            let body = joined("fade", &[overlay, slide.clone()]);
            assert_eq!(resolved(&body).0.passages.len(), count, "{body}");
        }
    }
}

#[test]
fn a_transition_with_a_single_scene_is_not_reported() {
    let only = scene(json!({}), &[shot(0.0)]);
    let music = media("audio", json!({"duration": "end"}));
    check(&joined("fade", &[only.clone(), music]), "");
    let raised = with(shot(2.0), json!({"z_index": 1}));
    check(
        &joined("fade", &[only, raised]),
        "transition_ignored transitions[0]",
    );
}

#[test]
fn name_cards_that_take_the_transition_of_clips_are_reported() {
    let card = scene(
        json!({"duration": 2, "height": 99, "z_index": 1}),
        &[logo()],
    );
    check(
        &joined("fade", &[card.clone(), card.clone(), shot(0.0), shot(2.0)]),
        "transition_ignored transitions[0]",
    );
    check(&joined("fade", &[card.clone(), shot(0.0), shot(2.0)]), "");
    check(
        &joined("fade", &[card.clone(), card, media("video", json!({}))]),
        "",
    );
}

fn mask(time: f64, duration: f64) -> Value {
    with(
        logo(),
        json!({"time": time, "duration": duration, "backdrop_pixelate": 20, "z_index": 1}),
    )
}

#[test]
fn a_scene_that_isolates_a_filter_or_a_blend_mode_from_footage_is_reported() {
    let tinted = json!({"background_color": "#00000040"});
    let blended = with(logo(), json!({"blend_mode": "screen", "duration": 2}));
    for (fields, elements, expected) in [
        (
            tinted.clone(),
            vec![mask(0.0, 2.0)],
            "redaction_uncovered [0].[0] 45..75",
        ),
        (
            json!({}),
            vec![mask(0.0, 2.0), with(logo(), json!({"x": 50}))],
            "redaction_uncovered [0].[0] 45..75",
        ),
        (
            with(tinted.clone(), json!({"opacity": 90})),
            vec![mask(0.0, 2.0)],
            "redaction_uncovered [0].[0] 0..75",
        ),
        (
            json!({}),
            vec![blended.clone()],
            "transition_blend_ignored [0].[0] 45..75",
        ),
        (tinted, vec![mask(0.0, 2.0), shot(0.0)], ""),
        (json!({"background_color": "navy"}), vec![blended], ""),
    ] {
        let next = scene(json!({"duration": 2}), &[]);
        check(
            &joined(
                "fade",
                &[scene(fields, &elements), next, media("video", json!({}))],
            ),
            expected,
        );
    }
}

#[test]
fn a_span_that_shots_leave_empty_is_reported() {
    let captions = json!({"type": "text", "captions_url": "http://a/captions"});
    let title = |time| json!({"type": "text", "text": "End", "time": time, "duration": 2});
    let card = scene(json!({"duration": 3, "background_color": "navy"}), &[]);
    let narration = scene(
        json!({"time": 1, "z_index": 1}),
        std::slice::from_ref(&captions),
    );
    let unheld = with(shot(0.0), json!({"hold": false}));
    let faded = with(
        shot(2.0),
        json!({"motion": [{"type": "fade"}, {"type": "fade", "reversed": true}]}),
    );
    for (elements, expected) in [
        (
            json!([card, card, card, card, captions]),
            "background_visible [3] 360..450",
        ),
        (
            json!([logo(), shot(0.0), shot(2.1)]),
            "background_visible [1] 60..63",
        ),
        (
            json!([media("image", json!({"duration": 3})), shot(0.0)]),
            "background_visible [1] 60..90",
        ),
        (
            json!([
                scene(json!({"duration": 3}), std::slice::from_ref(&unheld)),
                card
            ]),
            "background_visible [0].[0] 60..90",
        ),
        (
            json!([shot(0.0), title(5.0)]),
            "background_visible [0] 60..150",
        ),
        (
            json!([shot(0.0), narration]),
            "background_visible [0] 60..480",
        ),
        (json!([shot(0.0), title(2.0), shot(4.0)]), ""),
        (json!([shot(0.0), faded, shot(4.0)]), ""),
        (json!([shot(1.0)]), ""),
        (json!([shot(0.0), shot(3.0), block(json!({}))]), ""),
    ] {
        check(&json!({"elements": elements}), expected);
        check(
            &json!({"elements": elements, "background_color": "black"}),
            "",
        );
    }
    check(
        &joined(
            "fade",
            &[scene(json!({"duration": 2.1}), &[unheld]), card.clone()],
        ),
        "background_visible [0].[0] 60..78",
    );
    check(
        &joined("fade", &[card, scene(json!({}), &[shot(0.1)])]),
        "background_visible [0] 75..93",
    );
}

#[test]
fn a_scene_that_cuts_its_voice_is_reported() {
    for (fields, expected) in [
        (json!({}), "audio_cut_off [0].[0]"),
        (json!({"volume": 20}), ""),
        (json!({"duration": "end"}), ""),
        (json!({"out_point": 3.1}), ""),
    ] {
        check(
            &json!({"elements": [scene(json!({"duration": 3}), &[media("audio", fields)])]}),
            expected,
        );
    }
}

#[test]
fn clips_and_captions_that_cuts_take_out_of_sync_are_reported() {
    let cut = |end| json!([{"start": 1, "end": end}]);
    let captions = json!({"type": "text", "captions_url": "http://a/captions"});
    for (other, expected) in [
        (
            media("audio", json!({"remove": cut(2.1)})),
            "cuts_differ [1]",
        ),
        (media("audio", json!({})), "cuts_differ [1]"),
        (captions.clone(), "cuts_differ [1].captions_url"),
        (with(captions, json!({"follow": "camera"})), ""),
        (
            media("audio", json!({"follow": "camera", "in_point": 4})),
            "",
        ),
        (media("audio", json!({"remove": cut(2.0)})), ""),
        (media("audio", json!({"remove": cut(3.0), "time": 5})), ""),
        (media("audio", json!({"volume": 20})), ""),
    ] {
        let camera = media(
            "video",
            json!({"id": "camera", "muted": true, "remove": cut(2.0)}),
        );
        check(&json!({"elements": [camera, other]}), expected);
    }
}

#[test]
fn a_caption_file_follows_only_the_detected_cuts_of_one_clip() {
    let captions = |fields| {
        with(
            json!({"type": "text", "id": "cues", "captions_url": "http://a/captions"}),
            fields,
        )
    };
    let detected = |fields| with(media("video", json!({"remove_silence": {}})), fields);
    let cut = json!([{"start": 1, "end": 2}]);
    let camera = media("video", json!({"muted": true, "follow": "mic"}));
    let microphone = media("audio", json!({"id": "mic", "remove_silence": {}}));
    let plain = || captions(json!({}));
    for (dialect, elements, followed, warns) in [
        (
            None,
            json!([plain(), detected(json!({}))]),
            Some("elements[1]"),
            false,
        ),
        (
            None,
            json!([plain(), camera, microphone]),
            Some("mic"),
            false,
        ),
        (
            None,
            json!([captions(json!({"follow": ""})), detected(json!({}))]),
            None,
            false,
        ),
        (
            None,
            json!([plain(), media("video", json!({"remove": cut}))]),
            None,
            true,
        ),
        (
            None,
            json!([plain(), detected(json!({"remove": cut}))]),
            None,
            true,
        ),
        (
            None,
            json!([plain(), detected(json!({})), microphone]),
            None,
            true,
        ),
        (
            None,
            json!([captions(json!({"in_point": 1})), detected(json!({}))]),
            None,
            true,
        ),
        (
            None,
            json!([
                plain(),
                detected(json!({"time": {"after": "cues", "offset": -9}}))
            ]),
            None,
            true,
        ),
        (
            Some("hosted"),
            json!([plain(), detected(json!({}))]),
            None,
            true,
        ),
    ] {
        let body = Json::new(json!({"dialect": dialect, "elements": elements}));
        let (composition, warnings) = validate(&body, &Limits::default()).unwrap();
        assert_eq!(composition.elements[0].followed(), followed, "{elements}");
        assert_eq!(
            warnings.iter().any(|one| one.code == "cuts_differ"),
            warns,
            "{elements}"
        );
    }
}

#[test]
fn cuts_that_all_start_after_the_source_fail() {
    for (field, starts, expected) in [
        ("remove", [1000, 2000], "cuts_after_end [0].remove"),
        ("remove", [1, 2000], "clamped [0].remove"),
        ("keep", [1, 2000], "clamped [0].keep"),
        ("remove", [1, 19], ""),
    ] {
        let ranges = starts.map(|start| json!({"start": start, "end": start + 5}));
        check(
            &json!({"elements": [media("video", json!({field: ranges}))]}),
            expected,
        );
    }
}

#[test]
fn keyframes_that_cannot_take_effect_are_reported() {
    let track = |times: &[f64]| {
        Value::from_iter(times.iter().map(|time| json!({"time": time, "value": 50})))
    };
    let keyed = |name: &str, times: &[f64]| {
        media(
            "video",
            json!({"out_point": 2, "keyframes": {name: track(times)}}),
        )
    };
    let ring = |time| {
        block(
            json!({"time": time, "duration": 2, "stroke": "red", "trim_keyframes": [{"time": 0, "end": 0}, {"time": 1, "end": 1}]}),
        )
    };
    for (element, field) in [
        (keyed("opacity", &[3.0, 4.0]), "keyframes.opacity"),
        (keyed("volume", &[0.0, 1.0, 9.0, 10.0]), "keyframes.volume"),
        (keyed("blur", &[0.0, 500.0]), "keyframes.blur"),
        (
            keyed("lut_intensity", &[0.0, 1.0]),
            "keyframes.lut_intensity",
        ),
        (
            with(keyed("volume", &[0.0, 1.0]), json!({"muted": true})),
            "keyframes.volume",
        ),
        (
            scene(json!({"duration": 1}), &[keyed("blur", &[1.5, 2.0])]),
            "[0].keyframes.blur",
        ),
        (ring(5), "trim_keyframes"),
    ] {
        check(
            &json!({"elements": [element]}),
            &format!("field_without_effect [0].{field}"),
        );
    }
    for element in [
        keyed("blur", &[0.0, 2.0]),
        keyed("blur", &[1.0, 3.0]),
        ring(0),
    ] {
        check(&json!({"elements": [element]}), "");
    }
}

#[test]
fn keyframes_change_the_background_of_a_scene() {
    let keys =
        json!({"background_color": [{"time": 0, "value": "black"}, {"time": 1, "value": "red"}]});
    let (timeline, _) =
        resolved(&json!({"elements": [scene(json!({"duration": 2, "keyframes": keys}), &[])]}));
    let red = |frame| {
        super::scene_tests::layers(&timeline, frame)[0]
            .nested
            .as_ref()
            .unwrap()
            .scene
            .background
            .r
    };
    assert_eq!([0, 15, 30].map(red), [0, 128, 255]);
}

#[test]
fn text_and_paths_that_leave_their_box_are_reported() {
    let text = |height| json!({"type": "text", "text": "A", "duration": 1, "font_size": 16, "height": height});
    let path = json!({"type": "shape", "path": "M0 0H512V512Z", "duration": 1});
    for (element, expected) in [
        (text(20), "text_overflow [0]"),
        (text(36), ""),
        (
            with(text(2), json!({"text_fit": "shrink"})),
            "text_overflow [0].min_font_size",
        ),
        (
            with(text(2), json!({"text_fit": "shrink", "text": " "})),
            "",
        ),
        (path.clone(), "path_outside_view_box [0].path"),
        (with(path, json!({"view_box": [0, 0, 500, 500]})), ""),
    ] {
        check(&json!({"elements": [element]}), expected);
    }
}

#[test]
fn a_transition_reports_the_masked_or_frosted_shot_that_it_skips() {
    let slide = json!({"type": "scene", "duration": 2, "background_color": "#f008"});
    let mask = block(json!({"id": "m", "width": 90}));
    let masked = |element| with(element, json!({"mask": "m"}));
    let frosted = with(slide.clone(), json!({"backdrop_blur": 9}));
    let title = masked(block(json!({"duration": 2})));
    let wrapped = scene(json!({}), &[masked(slide.clone()), mask.clone()]);
    for (elements, expected) in [
        (
            json!([slide, slide, masked(slide.clone()), mask]),
            Some("[2], which has a mask"),
        ),
        (
            json!([slide, masked(slide.clone()), mask]),
            Some("[1], which has a mask"),
        ),
        (
            json!([masked(shot(0.0)), shot(2.0), shot(4.0), mask]),
            Some("[0], which has a mask"),
        ),
        (
            json!([slide, slide, frosted]),
            Some("[2], which has backdrop_blur"),
        ),
        (json!([title, mask, shot(0.0), shot(2.0)]), None),
        (json!([slide, slide, wrapped]), None),
    ] {
        let (_, mut warnings) = resolved(&joined("iris", elements.as_array().unwrap()));
        warnings.retain(|warning| warning.code == "transition_ignored");
        assert_eq!(
            warnings.len(),
            usize::from(expected.is_some()),
            "{elements}"
        );
        assert!(
            expected.is_none_or(|part| warnings[0].message.contains(part)),
            "{warnings:?}"
        );
    }
}

#[test]
fn cues_after_the_end_of_their_element_are_reported() {
    let captions = subtitles::probe(b"WEBVTT\n\n00:02.000 --> 00:03.000\nA\n").unwrap();
    for (duration, expected) in [(2, true), (3, false)] {
        let text = json!({"type": "text", "captions_url": "http://a/a.vtt", "duration": duration});
        let codes = source_codes(&text, &captions);
        let is_reported = codes.iter().any(|code| code == "caption_outside_element");
        assert_eq!(is_reported, expected, "{text}: {codes:?}");
    }
}

/// The warning codes of a composition whose only element has this source.
fn source_codes(element: &Value, source: &MediaInfo) -> Vec<String> {
    let body = json!({"elements": [element]});
    let (_, warnings) = try_resolve(&body, vec![source.clone()]).unwrap();
    warnings.into_iter().map(|warning| warning.code).collect()
}

#[test]
fn late_audio_is_reported_unless_the_gap_is_trimmed() {
    let mut source = clip();
    source.sounds[0].start = 2_000_000_000;
    let whole = media("video", json!({}));
    assert_eq!(source_codes(&whole, &source), ["audio_starts_late"]);
    assert!(source_codes(&shot(0.0), &source).is_empty());
}

#[test]
fn muting_drops_only_the_notice_about_audio_tracks() {
    let mut source = clip();
    source.sounds.extend(clip().sounds);
    source.notices = vec![Notice::unused_audio_tracks(2)];
    let muted = media("video", json!({"muted": true}));
    assert_eq!(source_codes(&shot(0.0), &source), ["tracks_ignored"]);
    assert!(source_codes(&muted, &source).is_empty());
    source.notices = vec![Notice::of(WarningCode::TracksIgnored, "not `audio_track`")];
    assert_eq!(source_codes(&muted, &source), ["tracks_ignored"]);
}

#[test]
fn an_unknown_code_of_a_source_passes_through() {
    for span in [None, Some((0, 6_000_000_000))] {
        let mut source = clip();
        source.notices.push(Notice {
            code: "from_a_newer_build".to_owned(),
            message: String::new(),
            span,
        });
        assert_eq!(source_codes(&shot(0.0), &source), ["from_a_newer_build"]);
    }
}
