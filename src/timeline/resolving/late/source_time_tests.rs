//! `source_time`, against worked examples and against the frames that a clip shows.

use framelane_composition::ElementKind;
use framelane_composition::time::MediaTime;
use framelane_types::FrameIndex;
use proptest::prelude::*;
use serde_json::{Value, json};

use super::tests::{clip, resolved, span, validated};
use crate::Timeline;
use crate::testing::{frames, picture, sound, video};
use crate::tests::scene_tests::with;

const FPS: i64 = 25;

/// A text that starts at `source_time`, over 20 s of footage that starts at 1 s.
fn over(footage: Value, source_time: f64, fields: Value) -> (Timeline, Vec<String>) {
    let time = json!({"with": "clip", "source_time": source_time});
    let text = with(
        json!({"type": "text", "text": "Goal", "time": time, "duration": 1}),
        fields,
    );
    let footage = clip("video", with(json!({"time": 1}), footage));
    let body = json!({"frame_rate": FPS, "duration": 100, "elements": [text, footage]});
    resolved(&body, vec![video(64, 36, frames(0, FPS, 20 * FPS))]).unwrap()
}

#[test]
fn a_source_time_passes_through_trims_cuts_and_speed() {
    let hole = || json!({"remove": [{"start": 2, "end": 6}]});
    let until = |seconds| json!({"duration": {"until": "clip", "source_time": seconds}});
    let none = || json!({});
    for (footage, source_time, fields, expected, warns) in [
        (none(), 8.0, none(), [9.0, 10.0], false),
        (json!({"in_point": 5}), 8.0, none(), [4.0, 5.0], false),
        (json!({"in_point": "25%"}), 8.0, none(), [4.0, 5.0], false),
        (
            json!({"in_point": 4, "speed": 0.5}),
            8.0,
            until(11),
            [9.0, 15.0],
            false,
        ),
        (
            json!({"duration": 10, "fit_speed": {}}),
            8.0,
            until(12),
            [5.0, 7.0],
            false,
        ),
        (
            json!({"out_point": 10, "loop": true, "duration": 30}),
            8.0,
            none(),
            [9.0, 10.0],
            false,
        ),
        (hole(), 8.0, none(), [5.0, 6.0], false),
        (hole(), 1.0, until(4), [2.0, 3.0], false),
        (
            none(),
            0.0,
            json!({"time": {"after": "clip", "source_time": 8, "offset": -1}}),
            [8.0, 9.0],
            false,
        ),
        // Some of what it would cover still plays.
        (json!({"in_point": 5}), 4.5, none(), [1.0, 2.0], false),
        (json!({"in_point": 5}), 0.0, until(7), [1.0, 3.0], false),
        (json!({"out_point": 10}), 8.0, until(15), [9.0, 11.0], false),
        (json!({"out_point": 10}), 10.0, none(), [11.0, 12.0], false),
        // None of it does.
        (json!({"in_point": 5}), 2.0, none(), [1.0, 2.0], true),
        (hole(), 3.0, none(), [3.0, 4.0], true),
        (json!({"out_point": 10}), 12.0, none(), [11.0, 12.0], true),
        (json!({"duration": 10}), 12.0, none(), [11.0, 12.0], true),
        (none(), 30.0, none(), [21.0, 22.0], true),
    ] {
        let (timeline, warnings) = over(footage.clone(), source_time, fields);
        let context = format!("{source_time} in {footage}: {warnings:?}");
        assert_eq!(
            span(&timeline, 0).map(f64::to_bits),
            expected.map(f64::to_bits),
            "{context}"
        );
        let is_reported =
            |warning: &String| warning.starts_with("clamped: elements[1] does not play");
        assert_eq!(
            Vec::from_iter(warnings.iter().map(is_reported)),
            vec![true; usize::from(warns)],
            "{context}"
        );
    }
}

#[test]
fn source_times_may_decide_the_end_of_their_clip_and_need_no_model() {
    let scene =
        |seconds| json!({"type": "scene", "duration": {"until": "clip", "source_time": seconds}});
    let voice = clip("audio", json!({"in_point": 1, "duration": "end"}));
    let body = json!({"frame_rate": 10, "elements": [scene(3.05), scene(6.0), voice]});
    assert!(validated(&body).composition.capabilities().is_empty());
    let (timeline, _) = resolved(&body, vec![sound(20)]).unwrap();
    assert_eq!(
        Vec::from_iter((0..3).map(|index| span(&timeline, index))),
        [[0.0, 2.1], [2.1, 5.0], [0.0, 5.0]]
    );
}

#[test]
fn a_source_time_counts_from_the_start_of_media_that_is_an_image() {
    let text = json!({"type": "text", "text": "Goal", "time": {"with": "clip", "source_time": 2}, "duration": 1});
    let body = json!({"elements": [text, clip("media", json!({"time": 1, "duration": 5}))]});
    let (timeline, _) = resolved(&body, vec![picture(64, 36)]).unwrap();
    assert_eq!(vec![span(&timeline, 0)], [[3.0, 4.0]]);
}

fn footage() -> impl Strategy<Value = Value> {
    let ramp =
        json!({"keyframes": {"speed": [{"time": 0, "value": 0.5}, {"time": 4, "value": 2}]}});
    let speed = prop_oneof![
        (1..9_u8).prop_map(|quarters| json!({"speed": f64::from(quarters) / 4.0})),
        Just(ramp)
    ];
    (0..5_u8, speed, any::<bool>()).prop_map(|(in_point, speed, has_cuts)| {
        let holes = json!([{"start": 6, "end": 7.2}, {"start": 9, "end": 13}]);
        let cuts = has_cuts && speed["keyframes"].is_null();
        with(
            json!({"in_point": in_point, "remove": cuts.then_some(holes)}),
            speed,
        )
    })
}

proptest! {
    #[test]
    fn an_element_starts_on_the_source_frame_that_the_layout_gives(footage in footage(), share in 0.0..0.9) {
        let (timeline, _) = over(footage.clone(), 0.0, json!({}));
        let element = &timeline.composition.elements[1];
        let ElementKind::Video(video) = &element.kind else {
            panic!("the footage is a video");
        };
        let (start, end) = timeline.own_span(element).unwrap();
        let frame = (start + (end - start).times(share)).frame_count(timeline.composition.frame_rate);
        let time = MediaTime::of_frame(FrameIndex(frame), timeline.composition.frame_rate);
        let shown = timeline.source_frame(element, video, time).unwrap() as f64 / FPS as f64;

        let parts = timeline.played_parts(element).unwrap();
        let [from, to, source_from, source_to] = *parts.iter().rfind(|part| part[0] <= time.as_f64()).unwrap();
        let source_time = source_from + (time.as_f64() - from) / (to - from) * (source_to - source_from);
        prop_assert!((source_time - shown).abs() < 1.0 / FPS as f64, "{source_time} for {shown}");

        let (tied, warnings) = over(footage, source_time, json!({}));
        prop_assert!((span(&tied, 0)[0] - time.as_f64()).abs() < 0.002, "{:?} for {time}", span(&tied, 0));
        prop_assert!(warnings.is_empty(), "{warnings:?}");
    }
}
