//! Videos last 2 s and audio 5 s. A hold is compared with the request that states it.

mod covers;

use framelane_composition::time::MediaTime;
use framelane_composition::{Composition, Element, Json, Limits, SourceKind, validate};
use framelane_types::FrameIndex;
use serde_json::{Value, json};

use crate::captioning::subtitles;
use crate::plan::{placeholders, render_excerpt};
use crate::testing::{frames, picture, sound, try_resolve, video, with_sound};
use crate::tests::handle_tests::shown;
use crate::tests::scene_tests::{block, media, scene, with};
use crate::{MediaInfo, Timeline};

fn request(body: &Value) -> Composition {
    let validated = validate(&Json::new(body.clone()), &Limits::default());
    validated
        .unwrap_or_else(|found| panic!("{body}: {found:?}"))
        .0
}

fn sources(body: &Value) -> Vec<MediaInfo> {
    let uses = request(body).source_urls().into_iter();
    let source = |kind| match kind {
        SourceKind::Image => MediaInfo {
            container: "jpeg".into(),
            ..picture(1280, 720)
        },
        SourceKind::Audio => sound(5),
        SourceKind::Captions => {
            subtitles::probe(b"WEBVTT\n\n00:00.000 --> 00:05.000\nA\n").unwrap()
        }
        _ => with_sound(video(1280, 720, frames(0, 30, 60)), 2),
    };
    uses.map(|used| source(used.kind)).collect()
}

/// With the codes of its warnings.
fn resolved(body: &Value) -> (Timeline, String) {
    let (timeline, mut warnings) = try_resolve(body, sources(body)).unwrap();
    assert!(timeline.is_of(request(body)), "{body}");
    warnings.extend(timeline.layout_warnings(Element::is_footage));
    let codes = Vec::from_iter(warnings.into_iter().map(|warning| warning.code));
    (timeline, codes.join(" "))
}

/// Both requests give the same frames and audio, and the first no warning.
#[track_caller]
fn assert_same(body: &Value, stated: &Value) {
    let [(own, warnings), (expected, _)] = [body, stated].map(resolved);
    assert_eq!(warnings, "", "{body}");
    assert_eq!(own.frames, expected.frames, "{body}");
    assert_eq!(own.mix(), expected.mix(), "{body}");
    for frame in (0..own.frames).map(FrameIndex) {
        assert_eq!(
            own.evaluate(frame).scene,
            expected.evaluate(frame).scene,
            "{frame:?}: {body}"
        );
    }
}

fn draws(timeline: &Timeline, id: &str, frame: u64) -> bool {
    let index = timeline.composition.element(id).unwrap().index;
    let evaluated = timeline.evaluate(FrameIndex(frame));
    let layers = evaluated.all_layers();
    layers.iter().any(|(_, element)| *element == Some(index))
}

fn clip(fields: Value) -> Value {
    with(media("video", json!({"id": "clip"})), fields)
}

fn photo(fields: Value) -> Value {
    with(
        media("image", json!({"id": "photo", "duration": 2})),
        fields,
    )
}

fn title(fields: Value) -> Value {
    with(json!({"type": "text", "text": "A", "duration": 2}), fields)
}

fn speech(fields: Value) -> Value {
    with(
        json!({"type": "audio", "id": "voice", "speech": {"text": "Hello"}}),
        fields,
    )
}

fn recording() -> Value {
    media("audio", json!({"id": "voice"}))
}

fn music() -> Value {
    let duck = json!({"under": ["voice"]});
    media(
        "audio",
        json!({"source_url": "http://a/music", "loop": true, "duration": "end", "duck": duck}),
    )
}

fn music_bed() -> Value {
    media("audio", json!({"loop": true, "duration": "end"}))
}

fn fade_out() -> Value {
    json!({"motion": [{"type": "fade", "reversed": true}]})
}

#[test]
fn a_voice_over_lengthens_the_output_and_the_last_picture_holds() {
    let five = || json!({"duration": 5});
    let open_scene = scene(json!({"duration": "end"}), &[speech(json!({}))]);
    let fading = speech(json!({"fade_out_duration": 1}));
    for audio in [
        vec![speech(json!({}))],
        vec![fading],
        vec![speech(json!({})), music()],
        vec![open_scene],
    ] {
        for (picture, stated) in [
            (photo(json!({})), five()),
            (photo(fade_out()), five()),
            (photo(json!({"width": 300})), five()),
            (title(json!({})), five()),
            (clip(json!({})), json!({"duration": 5, "hold": true})),
            (clip(json!({"hold": true})), five()),
        ] {
            for background in [Value::Null, json!("navy")] {
                let body = |picture: Value| {
                    let elements = [&[picture][..], &audio].concat();
                    json!({"background_color": background, "elements": elements})
                };
                assert_same(
                    &body(picture.clone()),
                    &body(with(picture.clone(), stated.clone())),
                );
            }
        }
    }
}

#[test]
fn a_photo_holds_in_its_scene_and_under_the_captions_of_a_voice() {
    let captions = json!({"type": "text", "captions_url": "http://a/cues", "follow": "voice"});
    let in_scene = |photo| json!({"elements": [scene(json!({}), &[photo, speech(json!({}))])]});
    assert_same(
        &in_scene(photo(json!({}))),
        &in_scene(photo(json!({"duration": 5}))),
    );
    let captioned = |photo| json!({"elements": [photo, speech(json!({})), captions]});
    assert_same(
        &captioned(photo(json!({}))),
        &captioned(photo(json!({"duration": 5}))),
    );
}

#[test]
fn a_title_keeps_its_duration_over_footage_that_continues() {
    let footage = clip(json!({"loop": true, "duration": "end"}));
    let elements = [title(json!({"id": "title"})), footage, speech(json!({}))];
    let (timeline, _) = resolved(&json!({"elements": elements}));
    assert_eq!(timeline.frames, 150);
    assert_eq!(
        [59, 60].map(|frame| draws(&timeline, "title", frame)),
        [true, false]
    );
}

#[test]
fn other_audio_does_not_lengthen_the_output() {
    let excerpt =
        json!({"type": "text", "captions_url": "http://a/cues", "follow": "voice", "duration": 2});
    let plain = || vec![speech(json!({}))];
    for (fields, audio, seconds) in [
        (json!({}), vec![recording()], 2),
        (json!({}), vec![recording(), music(), excerpt], 2),
        (json!({}), vec![speech(json!({"out_point": 3}))], 3),
        (json!({}), vec![speech(json!({"duration": 4}))], 2),
        (
            json!({}),
            vec![speech(json!({"duration": 9, "loop": true}))],
            2,
        ),
        (json!({}), vec![speech(json!({"muted": true}))], 2),
        (json!({"duration": 3}), plain(), 3),
        (json!({"output_format": "gif"}), plain(), 2),
        (json!({"dialect": "hosted"}), plain(), 2),
    ] {
        let body = with(
            json!({"elements": ([vec![photo(json!({}))], audio].concat())}),
            fields,
        );
        assert_eq!(resolved(&body).0.frames, 30 * seconds, "{body}");
    }
}

#[test]
fn a_clip_holds_over_bare_background() {
    let next = |time| {
        media(
            "video",
            json!({"source_url": "http://a/next", "time": time}),
        )
    };
    let dissolve = json!([{"type": "cross_dissolve", "duration": 1}]);
    let cutaway = with(next(1), json!({"z_index": 1}));
    let top = |clip: Value, others: &[Value]| json!({"elements": ([&[clip], others].concat())});
    let cases: [(Value, &dyn Fn(Value) -> Value); 15] = [
        (json!({"duration": 5}), &|clip| {
            top(clip, &[title(json!({"duration": 5}))])
        }),
        (json!({"duration": 5}), &|clip| top(clip, &[next(5)])),
        (json!({"out_point": 5}), &|clip| top(clip, &[next(5)])),
        (json!({"duration": 5}), &|clip| {
            with(top(clip, &[next(5)]), json!({"transitions": dissolve}))
        }),
        (json!({"duration": 5}), &|clip| {
            with(
                top(clip, std::slice::from_ref(&cutaway)),
                json!({"duration": 5}),
            )
        }),
        (
            with(fade_out(), json!({"duration": "end"})),
            &|clip| json!({"duration": 5, "elements": [clip]}),
        ),
        (
            json!({}),
            &|clip| json!({"duration": 5, "elements": [clip]}),
        ),
        (
            json!({}),
            &|clip| json!({"elements": [scene(json!({"duration": 5}), &[clip])]}),
        ),
        (
            json!({"out_point": 1}),
            &|clip| json!({"elements": [scene(json!({}), &[clip, recording()])]}),
        ),
        (json!({"duration": 5}), &|clip| top(clip, &[])),
        (json!({"duration": 5, "mask_shape": "circle"}), &|clip| {
            top(clip, &[])
        }),
        (json!({"duration": 5, "width": 300}), &|clip| {
            top(clip, &[title(json!({"duration": 3}))])
        }),
        (
            json!({"duration": 5, "width": "50%", "x": "25%"}),
            &|clip| {
                top(
                    clip,
                    &[photo(json!({"duration": 5, "width": "50%", "x": "75%"}))],
                )
            },
        ),
        (
            json!({}),
            &|clip| json!({"duration": 5, "background_color": "navy", "elements": [clip]}),
        ),
        (
            json!({}),
            &|clip| json!({"elements": [scene(json!({"duration": 5, "background_color": "navy"}), &[clip])]}),
        ),
    ];
    for (fields, body) in cases {
        let own = clip(fields);
        let out_point = own["out_point"].as_u64().map(|seconds| seconds.min(2));
        let stated = with(
            own.clone(),
            json!({"duration": 5, "hold": true, "out_point": out_point}),
        );
        assert_same(&body(own), &body(stated));
    }
}

#[test]
fn gaps_insets_end_cards_and_refusals_stay() {
    let next = media("video", json!({"source_url": "http://a/next", "time": 3}));
    let five = || json!({"duration": 5});
    for (fields, elements, warnings) in [
        (json!({}), vec![clip(json!({})), next], "background_visible"),
        (
            five(),
            vec![clip(json!({"duration": 2}))],
            "background_visible",
        ),
        (
            five(),
            vec![clip(json!({"hold": false}))],
            "background_visible",
        ),
        (
            five(),
            vec![clip(json!({"hold": false, "duration": 5}))],
            "duration_exceeds_source",
        ),
        (
            five(),
            vec![clip(json!({"width": 300, "duration": 5})), photo(five())],
            "duration_exceeds_source",
        ),
        (five(), vec![clip(json!({"width": 300}))], ""),
        (five(), vec![clip(fade_out())], "background_visible"),
        (
            json!({}),
            vec![
                clip(json!({})),
                block(json!({"duration": 5, "width": 90, "height": 90})),
            ],
            "background_visible",
        ),
        (
            json!({}),
            vec![clip(json!({})), title(json!({"time": 2}))],
            "",
        ),
        (
            json!({"duration": 5, "alpha": true, "output_format": "mov"}),
            vec![clip(json!({}))],
            "",
        ),
        (
            json!({"duration": 5, "dialect": "hosted"}),
            vec![clip(json!({}))],
            "background_visible",
        ),
    ] {
        let body = with(json!({"elements": elements}), fields);
        let (timeline, found) = resolved(&body);
        assert_eq!(
            [59, 60].map(|frame| draws(&timeline, "clip", frame)),
            [true, false],
            "{body}"
        );
        assert_eq!(found, warnings, "{body}");
    }
}

#[test]
fn only_a_lone_clip_lengthens_the_output_to_its_duration() {
    let long = || clip(json!({"duration": 5}));
    let next = media("video", json!({"time": {"after": "clip"}, "duration": 5}));
    for (elements, frames) in [
        (json!([long()]), 150),
        (json!([scene(json!({}), &[long()])]), 150),
        (json!([title(json!({})), long(), music_bed()]), 150),
        (json!([clip(json!({"out_point": 5}))]), 60),
        (json!([clip(json!({"duration": 5, "hold": false}))]), 60),
        (json!([long(), photo(json!({}))]), 60),
        (json!([long(), next]), 120),
    ] {
        let (timeline, _) = resolved(&json!({"elements": elements}));
        assert_eq!(timeline.frames, frames, "{elements}");
        assert!(!shown(&timeline, frames - 1).is_empty(), "{elements}");
    }
}

#[test]
fn a_voice_holds_the_last_shot_and_no_bare_title() {
    let voice = || speech(json!({}));
    let named = |fields| title(with(json!({"id": "title"}), fields));
    let navy = json!({"background_color": "navy"});
    let card = block(json!({"id": "card", "time": 2, "duration": 1}));
    let on_card = named(json!({"time": 2, "duration": 1}));
    let waveform =
        json!({"type": "waveform", "id": "wave", "audio_source": "voice", "duration": "end"});
    // What the last frame has.
    for (elements, expected) in [
        (
            json!([named(json!({})), clip(json!({"out_point": 1})), voice()]),
            "clip",
        ),
        (json!([named(json!({})), clip(json!({})), voice()]), "clip"),
        (
            json!([
                named(json!({"time": 2, "duration": 1})),
                clip(json!({})),
                voice()
            ]),
            "clip",
        ),
        (
            json!([scene(navy.clone(), &[photo(json!({})), voice()])]),
            "photo",
        ),
        (json!([scene(navy, &[named(json!({})), voice()])]), "title"),
        (
            json!([on_card, card, clip(json!({})), voice()]),
            "title card",
        ),
        (
            json!([named(json!({})), block(json!({"id": "card"})), voice()]),
            "title card",
        ),
        (json!([clip(json!({})), waveform, voice()]), "wave"),
        // The end card outlasts the voice.
        (
            json!([
                named(json!({"time": 2, "duration": 4})),
                clip(json!({})),
                voice()
            ]),
            "title",
        ),
    ] {
        let (timeline, _) = resolved(&json!({"elements": elements}));
        let mut ids = vec!["clip", "photo", "title", "card", "wave"];
        ids.retain(|id| {
            timeline.composition.element(id).is_some() && draws(&timeline, id, timeline.frames - 1)
        });
        assert_eq!(ids.join(" "), expected, "{elements}");
    }
}

#[test]
fn a_scene_that_holds_without_a_voice_keeps_the_stated_ends_in_it() {
    let bar = block(json!({"id": "bar", "duration": 2, "width": 90, "height": 90, "y": 60}));
    let elements = [
        title(json!({"id": "title"})),
        title(json!({"id": "open", "duration": "end"})),
        bar,
        clip(json!({})),
    ];
    let (timeline, _) =
        resolved(&json!({"duration": 5, "elements": [scene(json!({}), &elements)]}));
    let drawn = ["title", "open", "bar", "clip"].map(|id| draws(&timeline, id, 149));
    assert_eq!(drawn, [false, true, true, true]);
}

#[test]
fn a_time_past_the_end_of_a_source_is_that_end() {
    let body = |fields| json!({"elements": [clip(fields)]});
    assert_same(&body(json!({"out_point": 9})), &body(json!({})));
    let frozen = |at: f64| body(json!({"freeze_at": at, "duration": 1}));
    assert_same(&frozen(9.0), &frozen(1.99));
    let audio = |fields| json!({"elements": [media("audio", fields)]});
    let (timeline, warnings) = resolved(&audio(json!({"out_point": 9})));
    assert_eq!((timeline.frames, &*warnings), (150, ""));
    for body in [
        body(json!({"out_point": 9, "hold": false})),
        with(body(json!({"out_point": 9})), json!({"dialect": "hosted"})),
        with(audio(json!({"out_point": 9})), json!({"dialect": "hosted"})),
    ] {
        let (timeline, warnings) = resolved(&body);
        assert_eq!(timeline.frames, 270, "{body}");
        assert!(
            warnings.starts_with("source_shorter_than_out_point"),
            "{body}"
        );
    }
}

#[test]
fn a_held_scene_shows_and_plays_nothing_beyond_its_duration() {
    let cut = scene(json!({"duration": 1}), &[clip(json!({}))]);
    let (timeline, warnings) = resolved(&json!({"elements": [cut, speech(json!({}))]}));
    assert_eq!((timeline.frames, &*warnings), (150, ""));
    assert_eq!([30, 149].map(|frame| shown(&timeline, frame)), [[29]; 2]);
    assert_eq!(timeline.mix().unwrap().clips[0].length, 48_000);
}

#[test]
fn the_exit_of_a_held_scene_moves_to_the_end_of_the_hold() {
    let body = |seconds: u32| {
        let length = json!({"duration": seconds});
        let inner = [photo(length.clone()), title(length.clone())];
        json!({"elements": [scene(with(fade_out(), length), &inner), speech(json!({}))]})
    };
    assert_same(&body(2), &body(5));
}

#[test]
fn previews_and_windows_read_what_a_hold_shows() {
    let inset = media(
        "video",
        json!({"source_url": "http://a/inset", "duration": 2, "width": 90}),
    );
    let later = media(
        "video",
        json!({"source_url": "http://a/later", "time": 30, "duration": 2}),
    );
    for elements in [
        json!([inset, clip(json!({"duration": 30})), later]),
        json!([inset, clip(json!({"out_point": 30})), later]),
        json!([
            inset,
            clip(json!({"out_point": 2})),
            title(json!({"duration": 30}))
        ]),
        json!([
            inset,
            clip(json!({"duration": 2})),
            speech(json!({"time": 25}))
        ]),
    ] {
        let mut body = json!({"elements": elements});
        let (whole, _) = resolved(&body);
        assert_eq!(shown(&whole, 600), [59, 59], "{body}");
        let skipped = placeholders(&request(&body), &[MediaTime::new(20, 1)], |_| None);
        assert!(skipped.iter().all(|one| one.index == 2), "{body}");
        // With a user of the same source within the window, the others are left out unless they may show.
        let again = with(inset.clone(), json!({"time": 20, "in_point": 100}));
        body["elements"].as_array_mut().unwrap().push(again);
        body["window"] = json!({"from": 20, "to": 21});
        let spans = render_excerpt(&request(&body), |url| url.ends_with("inset")).unwrap();
        assert!(spans[0].0 < 2_000_000_000, "{body}: {spans:?}");
    }
}
