//! What clips show and play at their edges: handles, holds, and cuts that several clips share.

use framelane_composition::{Json, Limits, validate};
use proptest::prelude::*;
use serde_json::{Value, json};

use super::scene_tests::{block, clip, layers, media, scene, span, with};
use crate::scene::Content;
use crate::testing::{sound, timeline, try_resolve};
use crate::{MixClip, Timeline};

fn ranges(list: &[(f64, f64)]) -> Value {
    list.iter()
        .map(|(start, end)| json!({"start": start, "end": end}))
        .collect()
}

/// The source frames that an output frame shows.
pub(crate) fn shown(timeline: &Timeline, frame: u64) -> Vec<u64> {
    let number = |content| match content {
        Content::Video { frame, .. } => Some(frame),
        _ => None,
    };
    layers(timeline, frame)
        .iter()
        .filter_map(|layer| number(layer.content))
        .collect()
}

/// The source samples that a clip at normal speed plays.
fn heard(clip: &MixClip) -> impl Iterator<Item = u64> {
    (clip.source_start..clip.source_start + clip.length).filter_map(|time| {
        match clip.splices.iter().rfind(|(at, _)| *at <= time) {
            Some((_, MixClip::SILENCE)) => None,
            Some((at, start)) => Some(start + time - at),
            None => Some(time),
        }
    })
}

/// A clip of 2 s, twice, with a dissolve of 1 s.
fn dissolved(fields: &Value, in_scenes: bool, handles: Option<bool>) -> Timeline {
    let elements = [0, 2].map(|time| {
        let video = media("video", fields.clone());
        with(
            if in_scenes {
                scene(json!({}), &[video])
            } else {
                video
            },
            json!({"time": time}),
        )
    });
    let transition =
        json!({"type": "cross_dissolve", "duration": 1, "audio": "crossfade", "handles": handles});
    timeline(
        &json!({"elements": elements, "transitions": [transition]}),
        vec![clip()],
    )
}

#[test]
fn handles_end_where_a_cut_starts() {
    for (fields, first, end) in [
        (json!({"remove": ranges(&[(2.0, 20.0)])}), 0, 60),
        (json!({"keep": ranges(&[(3.0, 5.0)])}), 90, 150),
        (
            json!({"remove": ranges(&[(2.9, 3.0), (5.0, 5.1)]), "in_point": 3, "out_point": 5}),
            90,
            150,
        ),
        (
            json!({"keep": ranges(&[(2.8, 5.2)]), "in_point": 3, "out_point": 5}),
            84,
            156,
        ),
        (
            json!({"remove": ranges(&[(9.0, 10.0)]), "in_point": 3, "out_point": 5}),
            75,
            165,
        ),
    ] {
        for in_scenes in [false, true] {
            let timeline = dissolved(&fields, in_scenes, Some(true));
            let frames = || (0..timeline.frames).flat_map(|frame| shown(&timeline, frame));
            assert_eq!(
                (frames().min(), frames().max()),
                (Some(first), Some(end - 1)),
                "{fields}"
            );
            let clips = timeline.mix().unwrap().clips;
            let samples = || clips.iter().flat_map(heard);
            assert_eq!(
                (samples().min(), samples().max()),
                (Some(first * 1600), Some(end * 1600 - 1)),
                "{fields}"
            );
        }
    }
}

#[test]
fn handles_choose_between_playing_on_and_holding() {
    let (plays, holds) = ([[140, 80], [160, 100]], [[140, 90], [149, 100]]);
    for (in_scenes, handles, expected) in [
        (false, None, plays),
        (false, Some(true), plays),
        (false, Some(false), holds),
        (true, None, holds),
        (true, Some(true), plays),
        (true, Some(false), holds),
    ] {
        let timeline = dissolved(&json!({"in_point": 3, "out_point": 5}), in_scenes, handles);
        assert_eq!(
            [50, 70].map(|frame| shown(&timeline, frame)),
            expected,
            "{in_scenes} {handles:?}"
        );
        let overruns = timeline.mix().unwrap().clips[0].length > 96_000;
        assert_eq!(overruns, handles != Some(false));
    }
}

#[test]
fn neither_rounding_nor_a_waveform_reveals_a_cut() {
    let audio = media(
        "audio",
        json!({"id": "a", "out_point": 4, "remove": ranges(&[(1.02, 2.0), (3.02, 3.03)])}),
    );
    let timeline = timeline(
        &json!({"elements": [audio, {"type": "waveform", "audio_source": "a"}]}),
        vec![sound(9)],
    );
    let kept = [0..48_960, 96_000..144_960, 145_440..192_000];
    assert!(heard(&timeline.mix().unwrap().clips[0]).eq(kept.clone().into_iter().flatten()));
    for frame in 0..timeline.frames {
        let (from, to) = layers(&timeline, frame)[0]
            .graphic
            .as_ref()
            .unwrap()
            .wave
            .unwrap()
            .range;
        assert!(
            kept.contains(&(from.unsigned_abs()..to.unsigned_abs())),
            "{frame}: {from} to {to}"
        );
    }
}

#[test]
fn a_clip_just_short_of_its_scene_holds_its_last_frame_and_its_mask() {
    let video = media("video", json!({"out_point": 1}));
    let mask = block(json!({"duration": 1, "backdrop_pixelate": 20}));
    let masked = vec![mask, video.clone()];
    for (mut elements, voice, expected) in [
        (masked.clone(), 1.02, vec![29]),
        (masked.clone(), 1.25, vec![29]),
        (vec![scene(json!({}), &masked)], 1.2, vec![29]),
        (masked, 1.3, vec![29]),
        (
            vec![with(video.clone(), json!({"hold": false}))],
            1.3,
            vec![],
        ),
        (
            vec![with(video, json!({"duration": 1, "hold": false}))],
            1.2,
            vec![],
        ),
    ] {
        elements.push(media("audio", json!({"out_point": voice})));
        let body = json!({"elements": [scene(json!({}), &elements), scene(json!({"duration": 2}), &[])],
            "transitions": [{"type": "cross_dissolve", "duration": 1}]});
        let timeline = timeline(&body, vec![clip(), sound(9)]);
        for frame in 30..45 {
            assert_eq!(shown(&timeline, frame), expected, "{body}");
            let masks = layers(&timeline, frame)
                .iter()
                .filter(|layer| layer.backdrop.is_some())
                .count();
            assert_eq!(masks, expected.len(), "{body}");
        }
    }
}

#[test]
fn a_follower_takes_the_cuts_from_its_own_in_point() {
    let camera = media(
        "video",
        json!({"id": "camera", "in_point": 3, "follow": "mic", "muted": true}),
    );
    let mic = media(
        "audio",
        json!({"id": "mic", "in_point": 1, "remove": ranges(&[(0.0, 2.0), (3.0, 5.0), (6.0, 9.0)])}),
    );
    let timeline = timeline(&json!({"elements": [camera, mic]}), vec![clip(), sound(9)]);
    assert_eq!(
        [0, 29, 30, 59].map(|frame| shown(&timeline, frame)[0]),
        [120, 149, 210, 239]
    );
    assert_eq!(span(&timeline, "camera"), span(&timeline, "mic"));
}

#[test]
fn follow_names_a_visible_clip_with_cuts_of_its_own() {
    for (own, leader, message) in [
        (
            json!({"remove_silence": {}}),
            json!({}),
            "cannot be combined with remove_silence",
        ),
        (
            json!({"freeze_at": 1, "duration": 1}),
            json!({}),
            "cannot be combined with freeze_at",
        ),
        (json!({}), json!({"follow": "a"}), "has follow too"),
        (json!({}), json!({"visible": false}), "visible: false"),
        (
            json!({}),
            json!({"type": "image", "duration": 1}),
            "video or audio",
        ),
        (json!({}), json!({"id": "c"}), "no element"),
    ] {
        let body = json!({"elements": [media("video", with(json!({"id": "a", "follow": "b"}), own)), media("audio", with(json!({"id": "b"}), leader))]});
        let found = validate(&Json::new(body), &Limits::default()).unwrap_err();
        assert!(
            found[0].path == "elements[0].follow" && found[0].message.contains(message),
            "{found:?}"
        );
    }
}

proptest! {
    #[test]
    fn equal_lists_cut_video_and_audio_alike(edges in prop::collection::btree_set(0..19_000, 2..80), speed in prop::sample::select(vec![1.0, 1.25, 0.5])) {
        let edges: Vec<f64> = edges.into_iter().map(|millis| f64::from(millis) / 1000.0).collect();
        let keep = ranges(&Vec::from_iter(edges.chunks_exact(2).map(|pair| (pair[0], pair[1]))));
        let elements = ["video", "audio"].map(|kind| media(kind, json!({"id": kind, "keep": keep, "speed": speed})));
        let (timeline, warnings) = try_resolve(&json!({"elements": elements}), vec![clip(), sound(20)]).unwrap();
        prop_assert_eq!(span(&timeline, "video"), span(&timeline, "audio"));
        prop_assert_eq!(warnings, []);
    }
}

#[test]
fn continuous_pieces_at_another_speed_play_as_the_whole_clip_does() {
    for speed in [0.5, 1.25, 3.0] {
        let piece = |from: f64, to: f64| {
            media(
                "audio",
                json!({"in_point": from, "out_point": to, "time": from / speed, "speed": speed}),
            )
        };
        let mixed = |elements: &[Value]| {
            let mut clips = timeline(&json!({"elements": elements}), vec![sound(9)])
                .mix()
                .unwrap()
                .clips;
            clips.retain(|clip| clip.length > 0);
            clips
        };
        assert_eq!(
            mixed(&[piece(0.0, 1.0), piece(1.0, 2.37), piece(2.37, 3.0)]),
            mixed(&[piece(0.0, 3.0)])
        );
        assert_eq!(mixed(&[piece(0.0, 1.0), piece(1.1, 3.0)]).len(), 2);
    }
}
