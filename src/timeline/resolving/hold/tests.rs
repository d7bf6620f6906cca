use framelane_composition::time::MediaTime;
use framelane_composition::{Json, Limits, validate};
use framelane_types::FrameIndex;
use proptest::prelude::*;
use serde_json::{Value, json};

use crate::Timeline;
use crate::plan::placeholders;
use crate::testing::{frames, inked_timeline, sound, timeline, try_resolve, video, with_sound};
use crate::tests::handle_tests::shown;
use crate::tests::scene_tests::{block, clip, layers, media, scene, span, with};
use crate::tests::warning_tests::check;

/// One second of video that holds.
fn held(fields: Value) -> Value {
    with(
        media("video", json!({"id": "clip", "hold": true, "out_point": 1})),
        fields,
    )
}

fn draws(timeline: &Timeline, element: usize, frame: u64) -> bool {
    let evaluated = timeline.evaluate(FrameIndex(frame));
    let layers = evaluated.all_layers();
    layers.iter().any(|(_, own)| *own == Some(element))
}

#[test]
fn the_last_frame_of_the_trimmed_source_stays() {
    let ramp = json!({"speed": [{"time": 0, "value": 1}, {"time": 1, "value": 3}]});
    for (fields, last) in [
        (json!({}), 29),
        (json!({"duration": 5}), 29),
        (json!({"type": "media", "duration": "end"}), 29),
        (json!({"speed": 4}), 29),
        (json!({"keyframes": ramp}), 29),
        (json!({"remove": [{"start": 0.5, "end": 1.5}]}), 14),
        (
            json!({"out_point": null, "keep": [{"start": 0, "end": 0.2}, {"start": 1, "end": 1.5}]}),
            44,
        ),
        (json!({"out_point": null}), 59),
        (json!({"out_point": 4}), 59),
    ] {
        let body = json!({"duration": 5, "elements": [held(fields)]});
        let timeline = timeline(&body, vec![video(16, 9, frames(0, 30, 60))]);
        assert_eq!(shown(&timeline, 0), [0], "{body}");
        for frame in 60..150 {
            assert_eq!(shown(&timeline, frame), [last], "{frame}: {body}");
        }
        assert_eq!(timeline.layout_warnings(|_| true), [], "{body}");
    }
}

#[test]
fn a_scene_lasts_for_the_longer_of_clip_and_voice() {
    for (voice, end) in [(1, 2.0), (4, 4.0)] {
        let elements = [
            held(json!({"out_point": 2})),
            media("audio", json!({})),
            block(json!({"id": "label", "time": {"after": "clip", "offset": -1}})),
        ];
        let body = json!({"duration": 9, "elements": [scene(json!({}), &elements)]});
        let timeline = timeline(&body, vec![clip(), sound(voice)]);
        assert_eq!(span(&timeline, "clip"), (0.0, end));
        assert_eq!(span(&timeline, "label"), (1.0, end));
        assert_eq!(timeline.mix().unwrap().clips[0].length, 96_000);
    }
}

#[test]
fn a_voice_that_outlasts_a_top_level_hold_is_reported() {
    for (fields, expected) in [
        (json!({}), "audio_cut_off [1]"),
        (json!({"volume": 20}), ""),
        (json!({"out_point": 3}), ""),
    ] {
        check(
            &json!({"elements": [held(json!({})), media("audio", fields)]}),
            expected,
        );
    }
}

#[test]
fn an_animated_image_holds_instead_of_looping() {
    for (hold, expected) in [(true, 9), (false, 5)] {
        let mut gif = video(16, 9, frames(0, 10, 10));
        gif.container = "gif".into();
        let body = json!({"elements": [media("media", json!({"duration": 3, "hold": hold}))]});
        let timeline = timeline(&body, vec![gif]);
        assert_eq!(shown(&timeline, 16), [5]);
        assert_eq!(shown(&timeline, 76), [expected]);
        let (request, _) = validate(&Json::new(body), &Limits::default()).unwrap();
        assert!(timeline.is_of(request));
    }
}

#[test]
fn animations_span_the_hold() {
    let keys =
        json!([{"time": 0, "value": 0}, {"time": 2, "value": 50}, {"time": "100%", "value": 100}]);
    let exit = json!([{"type": "fade", "reversed": true}]);
    let mut body = json!({"duration": 4, "elements": [held(json!({"keyframes": {"x": keys}, "motion": exit}))]});
    let open = timeline(&body, vec![clip()]);
    let (request, _) = validate(&Json::new(body.clone()), &Limits::default()).unwrap();
    assert!(open.is_of(request));
    assert!((layers(&open, 105)[0].opacity - 0.5).abs() < 1e-3);
    body["elements"][0]["duration"] = json!(4);
    assert_eq!(open, timeline(&body, vec![clip()]));
}

#[test]
fn a_transition_ends_the_hold_and_plays_nothing_beyond_it() {
    for (next, cut) in [(1.2, 36), (3.0, 90)] {
        for ids in [json!({}), json!({"from_id": "clip", "to_id": "next"})] {
            let dissolve = json!({"type": "cross_dissolve", "duration": 1, "audio": "crossfade", "handles": true});
            let body = json!({"transitions": [with(dissolve, ids)], "elements": [
                held(json!({})),
                media("video", json!({"id": "next", "time": next, "in_point": 10, "duration": 2})),
            ]});
            let timeline = timeline(&body, vec![clip()]);
            assert_eq!(shown(&timeline, cut + 14), [29, 314], "{body}");
            assert_eq!(shown(&timeline, cut + 15), [315], "{body}");
            assert_eq!(timeline.mix().unwrap().clips[0].length, 48_000, "{body}");
        }
    }
}

#[test]
fn only_what_covers_the_last_frame_stays_with_it() {
    let bar = json!({"duration": 1, "width": 90, "height": 90});
    let card = json!({"type": "box", "backdrop_blur": 9, "elements": [block(json!({"width": 9}))]});
    for (fields, expected) in [
        (json!({}), true),
        (json!({"duration": 2}), true),
        (json!({"duration": {"until": "clip"}}), true),
        (json!({"duration": 0.9}), false),
        (json!({"time": 1}), false),
        (json!({"z_index": -1, "x": 440}), false),
        (json!({"x": 50}), false),
        (
            json!({"motion": [{"type": "fade", "reversed": true}]}),
            true,
        ),
        (
            json!({"motion": [{"type": "fade", "reversed": true, "time": 0.2, "duration": 0.5}]}),
            false,
        ),
    ] {
        let fields = with(bar.clone(), fields);
        // The card's child stays with it.
        for (cover, index) in [
            (block(json!({})), 0),
            (card.clone(), 1),
            (json!({"type": "box", "background_color": "black"}), 0),
            (json!({"type": "scene", "background_color": "black"}), 0),
            (json!({"type": "text", "text": "A", "background": true}), 0),
            (media("video", json!({})), 0),
        ] {
            let cover = with(cover, fields.clone());
            let body = json!({"duration": 4, "elements": [cover, held(json!({"width": 400}))]});
            let timeline = inked_timeline(&body, vec![clip()]);
            assert_eq!(draws(&timeline, index, 119), expected, "{body}");
        }
    }
}

#[test]
fn bare_text_keeps_its_end_and_a_short_source_its_cover() {
    let title = json!({"type": "text", "text": "A", "duration": 1});
    let body = json!({"duration": 4, "elements": [title, held(json!({}))]});
    let timeline = inked_timeline(&body, vec![clip()]);
    assert_eq!(
        [29, 30].map(|frame| draws(&timeline, 0, frame)),
        [true, false]
    );
    // It holds without `hold`, because it lacks under a quarter of a second.
    let short = media("video", json!({"out_point": 1, "duration": 1.2}));
    let timeline = inked_timeline(
        &json!({"elements": [block(json!({"duration": 1})), short]}),
        vec![clip()],
    );
    assert!(draws(&timeline, 0, 35));
}

#[test]
fn a_label_beside_the_clip_stays_with_its_background_but_captions_leave() {
    let label = json!({"type": "text", "text": "A", "duration": 1, "x": 50, "width": 90});
    let captions = json!({"type": "text", "captions_url": "http://a/cues", "duration": 1});
    let cues =
        crate::captioning::subtitles::probe(b"WEBVTT\n\n00:00.000 --> 00:15.000\nA\n").unwrap();
    let clip_below = held(json!({"width": 400, "z_index": -1}));
    let body = json!({"duration": 4, "elements": [clip_below, label, captions, block(json!({"duration": 1}))]});
    let timeline = inked_timeline(&body, vec![clip(), cues]);
    let drawn = |frame| [1, 2, 3].map(|element| draws(&timeline, element, frame));
    assert_eq!(drawn(29), [true; 3]);
    assert_eq!(drawn(119), [true, false, true]);
}

#[test]
fn the_next_title_or_slide_replaces_one_that_stays() {
    let title = json!({"type": "text", "text": "A", "background": true});
    let card = json!({"type": "box", "background_color": "navy", "width": 600, "height": 300, "elements": [{"type": "text", "text": "A"}]});
    let bar = block(json!({"width": 90}));
    for (first, changes, is_replaced) in [
        (&title, json!({"text": "Longer"}), true),
        (&title, json!({"y": 50}), false),
        (&card, json!({"height": 120}), true),
        (&card, json!({"height": 90}), false),
        (
            &json!({"type": "scene", "background_color": "#0008"}),
            json!({}),
            true,
        ),
        (&bar, json!({}), true),
        (&bar, json!({"width": 80}), false),
        (&bar, json!({"fill": "#00000020"}), false),
        (&bar, json!({"width": 900}), false),
    ] {
        let first = with(first.clone(), json!({"duration": 1}));
        let next = with(with(first.clone(), changes), json!({"time": 2}));
        let body = json!({"duration": 4, "elements": [first, next, held(json!({}))]});
        let timeline = inked_timeline(&body, vec![clip()]);
        assert!(draws(&timeline, 0, 59), "{body}");
        assert_eq!(draws(&timeline, 0, 60), !is_replaced, "{body}");
        let next = timeline.composition.children(None).nth(1).unwrap().index;
        assert_eq!(draws(&timeline, next, 119), is_replaced, "{body}");
    }
}

#[test]
fn a_bar_stays_as_it_is_until_the_next_has_entered() {
    let keys = json!({"opacity": [{"time": 1, "value": 100}, {"time": 2, "value": 0}]});
    let first = block(json!({"width": 90, "duration": 1, "keyframes": keys}));
    let next = block(json!({"width": 90, "time": 2, "duration": 2, "motion": [{"type": "fade"}]}));
    let body = json!({"duration": 4, "elements": [first, next, held(json!({}))]});
    let timeline = inked_timeline(&body, vec![clip()]);
    assert_eq!(
        [89, 90].map(|frame| draws(&timeline, 0, frame)),
        [true, false]
    );
    assert_eq!(layers(&timeline, 59)[1], layers(&timeline, 31)[1]);
}

#[test]
fn a_video_that_stays_is_frozen_silent_and_fetched_by_previews() {
    let inset = media(
        "video",
        json!({"source_url": "http://a/inset", "in_point": 10, "width": 90}),
    );
    let second = json!({"duration": 1});
    for cover in [with(inset.clone(), second.clone()), scene(second, &[inset])] {
        let body = json!({"duration": 9, "elements": [cover, held(json!({}))]});
        let timeline = timeline(&body, vec![clip(), clip()]);
        assert_eq!(shown(&timeline, 240), [29, 329], "{body}");
        assert_eq!(timeline.mix().unwrap().clips[0].length, 48_000, "{body}");
        let (request, _) = validate(&Json::new(body), &Limits::default()).unwrap();
        assert!(placeholders(&request, &[MediaTime::new(8, 1)], |_| Some(20.0)).is_empty());
    }
}

#[test]
fn a_preview_of_the_hold_fetches_the_clip() {
    let body = json!({"duration": 9, "elements": [held(json!({}))]});
    let (request, _) = validate(&Json::new(body), &Limits::default()).unwrap();
    assert!(placeholders(&request, &[MediaTime::new(8, 1)], |_| Some(2.0)).is_empty());
}

#[test]
fn invalid_holds_are_rejected() {
    for (fields, path) in [
        (json!({"loop": true, "duration": 3}), "elements[0].hold"),
        (
            json!({"type": "media", "loop": true, "duration": 3}),
            "elements[0].hold",
        ),
        (json!({"type": "audio"}), "elements[0].hold"),
        (json!({"type": "media"}), "elements[0].duration"),
        (json!({"duration": 999_999}), "elements[0].duration"),
    ] {
        let body = Json::new(json!({"elements": [held(fields)]}));
        assert_eq!(
            validate(&body, &Limits::default()).unwrap_err()[0].path,
            path
        );
    }
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(64))]

    #[test]
    fn a_redaction_until_the_end_of_a_clip_covers_all_of_its_hold(
        millis in 0..900_u32,
        count in 4..40_i64,
        fps in prop::sample::select(vec![24, 25, 30, 60]),
        speed in prop::sample::select(vec![0.7, 1.0, 1.5]),
        is_in_scene: bool,
    ) {
        let mut elements = vec![
            block(json!({"id": "bar", "duration": {"until": "clip"}})),
            held(json!({"time": f64::from(millis) / 1000.0, "out_point": null, "speed": speed})),
        ];
        if is_in_scene {
            elements = vec![scene(json!({"duration": "end"}), &elements)];
        }
        let source = with_sound(video(16, 9, frames(0, fps, count)), 1);
        let (timeline, _) = try_resolve(&json!({"duration": 4, "elements": elements}), vec![source]).unwrap();
        let bar = timeline.composition.element("bar").unwrap().index;
        prop_assert_eq!(shown(&timeline, 119), [count.unsigned_abs() - 1]);
        prop_assert!((0..120).all(|frame| draws(&timeline, bar, frame)));
    }
}
