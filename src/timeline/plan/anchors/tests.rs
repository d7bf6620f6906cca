use std::collections::BTreeSet;

use framelane_types::{ObjectKey, ObjectRef};
use proptest::prelude::*;
use serde_json::{Value, json};

use super::*;
use crate::plan::{ContentHasher, Plan, Reuse};
use crate::testing::{frames, timeline, video};

const SETTINGS: CutSettings = CutSettings {
    segment_frames: 0,
    segment_pixels: 375_000_000,
    encoder_threads: 0,
    parallel_audio: false,
};

/// Clips of one ten-minute source, one after another, each as its first source frame and its length.
fn sequence(clips: &[(u64, u64)]) -> Value {
    let mut end = 0;
    let elements = clips.iter().map(|&(first, count)| {
        end += count;
        let [time, in_point, duration] = [end - count, first, count].map(|frames| frames as f64 / 30.0);
        json!({"type": "video", "source_url": "http://host/a", "time": time, "in_point": in_point, "duration": duration})
    });
    json!({"elements": elements.collect::<Vec<_>>()})
}

fn plan(body: &Value, gop: usize, settings: CutSettings) -> Plan {
    let timeline = timeline(body, vec![video(1280, 720, frames(0, 30, 18_000))]);
    let whole = FrameRange::new(0, timeline.frames).unwrap();
    let segments =
        Boundaries::new(&timeline, &[(0..18_000).step_by(gop).collect()], settings).segments(whole);
    let object = ObjectRef {
        key: ObjectKey(String::new()),
        sha256: timeline.sources[0].digest,
        size: 1,
    };
    Plan {
        timeline,
        sources: vec![object],
        fonts: Vec::new(),
        segments,
        encoder_threads: 0,
        parallel_audio: false,
        reuse: Reuse::default(),
    }
}

fn starts(body: &Value, gop: usize) -> Vec<u64> {
    plan(body, gop, SETTINGS)
        .segments
        .iter()
        .map(|segment| segment.start)
        .collect()
}

/// The frames of `after` whose segments `before` does not have.
fn rendered_again(before: &Value, after: &Value) -> u64 {
    let [before, after] =
        [before, after].map(|body| ContentHasher::new(plan(body, 50, SETTINGS)).unwrap());
    let key = |hasher: &ContentHasher, segment: &FrameRange| {
        hasher.segment(*segment, &(), || true).unwrap().content
    };
    let cached: BTreeSet<_> = before
        .plan()
        .segments
        .iter()
        .map(|segment| key(&before, segment))
        .collect();
    let missed = after
        .plan()
        .segments
        .iter()
        .filter(|segment| !cached.contains(&key(&after, segment)));
    missed.map(|segment| segment.count()).sum()
}

#[test]
fn edits_that_shift_time_change_only_their_neighbourhood() {
    let clips = [(17, 431), (2000, 97), (4011, 250), (6000, 333)];
    let [a, b, c, d] = clips;
    for (edit, after, expected) in [
        ("append", vec![a, b, c, d, (9000, 30)], 30),
        ("insert", vec![(9000, 30), a, b, c, d], 30),
        ("delete", vec![a, c, d], 0),
        ("swap", vec![c, b, a, d], 0),
        ("trim a head", vec![(30, 418), b, c, d], 70),
        ("trim the end", vec![a, b, c, (6000, 330)], 80),
        ("insert a flash", vec![a, b, (9000, 5), c, d], 52),
    ] {
        assert_eq!(
            rendered_again(&sequence(&clips), &sequence(&after)),
            expected,
            "{edit}"
        );
    }
}

#[test]
fn boundaries_snap_to_nearby_source_keyframes() {
    let body = sequence(&[(10, 900)]);
    assert_eq!(starts(&body, 60), [0, 110, 230, 350, 470, 590, 710, 830]);
    assert_eq!(starts(&body, 250), [0, 110, 240, 350, 490, 590, 740, 830]);
}

#[test]
fn short_outputs_have_equal_parts_within_each_shot() {
    assert_eq!(starts(&sequence(&[(10, 300)]), 60), [0, 75, 150, 225]);
    assert_eq!(
        starts(&sequence(&[(10, 130), (900, 45), (500, 100)]), 60),
        [0, 65, 130, 175]
    );
}

#[test]
fn scenes_and_transitions_move_boundaries_and_overlays_without_footage_do_not() {
    let scene = |time, duration| json!({"type": "scene", "time": time, "duration": duration, "elements": [{"type": "text", "text": "a", "duration": 1}]});
    let logo = json!({"type": "video", "source_url": "http://host/a", "time": 2.5, "duration": 9, "width": "30%", "height": "30%", "z_index": 1});
    let mut body = json!({"elements": [scene(0, 5), scene(5, 17), logo]});
    assert_eq!(starts(&body, 60), [0, 150, 270, 390, 510]);
    body["transitions"] = json!([{"type": "cross_dissolve", "duration": 1}]);
    assert_eq!(starts(&body, 60), [0, 165, 285, 405, 525]);
    body["encoding"] = json!({"keyframe_interval": 60});
    assert_eq!(starts(&body, 60), [0, 120, 240, 360, 480, 600]);
}

/// Clips with a text for each start and duration.
fn titled(clips: &[(u64, u64)], titles: &[(f64, f64)], text: &str) -> Value {
    let mut body = sequence(clips);
    let titles = titles.iter().map(|(time, duration)| json!({"type": "text", "text": text, "time": time, "duration": duration}));
    body["elements"].as_array_mut().unwrap().extend(titles);
    body
}

#[test]
fn another_name_renders_only_the_frames_that_show_it() {
    for (frames, titles, expected) in [
        (420, &[(3.0, 2.0)][..], 60),
        (1800, &[(13.0, 2.0)], 60),
        // With a staggered second line, and a flash.
        (1800, &[(13.0, 2.0), (13.2, 2.0), (40.0, 0.2)], 66 + 30),
    ] {
        let [before, after] = ["Ana", "Ben"].map(|name| {
            let mut body = titled(&[(0, frames)], titles, name);
            let logo = json!({"type": "shape", "shape": "ellipse", "width": 40, "height": 40, "time": 1, "duration": 60});
            body["elements"].as_array_mut().unwrap().push(logo);
            body["duration"] = (frames / 30).into();
            body
        });
        assert_eq!(rendered_again(&before, &after), expected, "{titles:?}");
    }
}

#[test]
fn overlays_displace_no_shot_and_make_few_boundaries() {
    let clips = [(0, 200), (900, 220)];
    let near_the_cut = starts(&titled(&clips, &[(6.0, 1.2)], "a"), 60);
    assert!(
        near_the_cut.contains(&200) && !near_the_cut.contains(&180),
        "{near_the_cut:?}"
    );
    let plain = starts(&sequence(&[(0, 3600)]), 60).len();
    for (period, duration) in [(0.5, 0.5), (2.5, 2.4), (2.0, 1.0), (4.0, 0.1)] {
        let times = (0..).map(|n| (f64::from(n) * period, duration));
        let titles: Vec<_> = times.take_while(|(time, _)| *time < 115.0).collect();
        let count = starts(&titled(&[(0, 3600)], &titles, "a"), 60).len();
        assert!(
            count <= plain + 1,
            "{count} segments with a period of {period} s"
        );
    }
}

#[test]
fn the_rounds_of_a_loop_and_a_frozen_frame_are_duplicates() {
    let duplicates = |field: &str, value: Value| {
        let mut body = sequence(&[(0, 750)]);
        body["elements"][0]["out_point"] = 5.into();
        body["elements"][0][field] = value;
        Vec::from_iter(plan(&body, 60, SETTINGS).find_duplicates(|| ()))
    };
    assert_eq!(
        duplicates("loop", true.into()),
        (2..10).map(|index| (index, index % 2)).collect::<Vec<_>>()
    );
    assert_eq!(
        duplicates("freeze_at", 1.into()),
        [(1, 0), (2, 0), (3, 0), (4, 0)]
    );
    assert!(
        plan(&sequence(&[(0, 750)]), 60, SETTINGS)
            .find_duplicates(|| ())
            .is_empty()
    );
}

#[test]
fn threads_follow_the_frame_size_unless_they_are_set() {
    for (width, height, setting, expected) in [
        (640, 360, 0, 1),
        (1280, 720, 0, 2),
        (1080, 1920, 0, 4),
        (3840, 2160, 0, 8),
        (4096, 200, 0, 1),
        (640, 360, 3, 3),
    ] {
        let mut body = sequence(&[(0, 30)]);
        (body["width"], body["height"]) = (width.into(), height.into());
        assert_eq!(
            Plan {
                encoder_threads: setting,
                ..plan(&body, 60, SETTINGS)
            }
            .encoder_threads(),
            expected,
            "{width}×{height}"
        );
    }
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(32))]
    #[test]
    fn segments_cover_every_frame_and_hold_the_bound(
        clips in proptest::collection::vec((0_u64..9000, 1_u64..400), 1..8),
        gop in 1_usize..300,
        max in 1_u64..400,
    ) {
        let plan = plan(&sequence(&clips), gop, CutSettings { segment_pixels: max * 1280 * 720, ..SETTINGS });
        let mut next = 0;
        for segment in plan.segments {
            prop_assert!(segment.start == next && (1..=max).contains(&segment.count()), "{segment:?}");
            next = segment.end;
        }
        prop_assert_eq!(next, plan.timeline.frames);
    }
}
