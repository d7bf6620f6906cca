//! Which layers a frame shows, and which frame of its source each.

use framelane_types::FrameRate;
use proptest::prelude::*;
use serde_json::{Value, json};

use super::*;
use crate::plan::{CutSettings, cut};
use crate::scene::Homography;
use crate::scene::Node;
use crate::testing::{LINES, frames, picture, sound, timeline, try_resolve, video, with_sound};
use crate::{FrameTable, MediaInfo, Notice};

fn clip(fields: &Value) -> Value {
    let mut clip = json!({"type": "video", "source_url": "https://a.example/v.mp4"});
    for (name, value) in fields.as_object().expect("fields") {
        clip[name] = value.clone();
    }
    clip
}

/// The source frame that each output frame shows.
fn shown(body: &Value, source: MediaInfo) -> Vec<Option<u64>> {
    let (timeline, _) = try_resolve(body, vec![source]).expect("a test's source");
    (0..timeline.frames)
        .map(|frame| {
            let scene = timeline.evaluate(FrameIndex(frame)).scene;
            scene.layers().next().map(|layer| match layer.content {
                Content::Video { frame, .. } => frame,
                _ => panic!("{layer:?}"),
            })
        })
        .collect()
}

fn every(segment_frames: u32) -> CutSettings {
    CutSettings {
        segment_frames,
        segment_pixels: u64::MAX,
        encoder_threads: 0,
        parallel_audio: false,
    }
}

#[test]
fn the_last_frame_not_after_the_source_time_is_shown() {
    let body = |rate: i32, fields: Value| json!({"duration": 1, "frame_rate": rate, "elements": [clip(&fields)]});
    let source = |fps, count| video(64, 36, frames(0, fps, count));
    let all = |range: std::ops::Range<u64>| range.map(Some).collect::<Vec<_>>();
    assert_eq!(shown(&body(30, json!({})), source(30, 60)), all(0..30));
    assert_eq!(
        shown(&body(30, json!({"in_point": 0.5})), source(30, 60)),
        all(15..45)
    );
    // 1.234 s at 30 fps is frame 37.02.
    assert_eq!(
        shown(&body(30, json!({"in_point": 1.234})), source(30, 90)),
        all(37..67)
    );
    // Slower and faster sources repeat and skip.
    let slow = shown(&body(30, json!({})), source(15, 60));
    assert_eq!(
        slow[..6],
        [Some(0), Some(0), Some(1), Some(1), Some(2), Some(2)]
    );
    let fast = shown(&body(25, json!({})), source(50, 60));
    assert_eq!(fast[..4], [Some(0), Some(2), Some(4), Some(6)]);
    // 24 fps pts rounded down to whole milliseconds still count as not after.
    let mut coarse = source(24, 24);
    if let Some(video) = &mut coarse.video {
        let coarse: Vec<i64> = video
            .frames
            .times()
            .map(|time| (time + 400_000) / 1_000_000 * 1_000_000)
            .collect();
        video.frames = FrameTable::from_nanos(&coarse, video.frames.end());
    }
    assert_eq!(shown(&body(24, json!({})), coarse), all(0..24));
}

#[test]
fn an_element_is_there_from_its_time_until_its_end() {
    let body = json!({"duration": 2, "frame_rate": 10, "elements": [clip(&json!({
        "time": 0.5, "in_point": 1, "out_point": 1.7, "duration": 5, "hold": false
    }))]});
    let shown = shown(&body, video(64, 36, frames(0, 10, 50)));
    let expected: Vec<_> = (0..20)
        .map(|n| (5..12).contains(&n).then_some(n + 5))
        .collect();
    assert_eq!(shown, expected);
}

#[test]
fn a_source_that_is_a_little_short_is_held_and_one_much_shorter_is_transparent() {
    let body = |out_point: f64, in_point: f64| json!({"frame_rate": 10, "elements": [clip(&json!({"out_point": out_point, "in_point": in_point, "hold": false}))]});
    // Ten frames of 100 ms; two of them may be missing.
    let short = || video(64, 36, frames(0, 10, 10));
    let held = shown(&body(1.2, 0.0), short());
    assert_eq!((held.len(), held[9], held[11]), (12, Some(9), Some(9)));
    let gone = shown(&body(1.3, 0.0), short());
    assert_eq!(
        (gone.len(), gone[9], gone[10], gone[12]),
        (13, Some(9), None, None)
    );
    let (_, warnings) = try_resolve(&body(1.3, 0.0), vec![short()]).expect("valid");
    assert_eq!(warnings[0].code, "source_shorter_than_out_point");
    assert_eq!(warnings[0].path, "elements[0]");

    let late = |first| video(64, 36, frames(first, 10, 20));
    assert_eq!(shown(&body(1.0, 0.0), late(200_000_000))[..3], [Some(0); 3]);
    let gap = shown(&body(1.0, 0.0), late(300_000_000));
    assert_eq!(gap[..4], [None, None, None, Some(0)]);
    let (_, warnings) = try_resolve(&body(1.0, 0.0), vec![late(300_000_000)]).expect("valid");
    assert_eq!(warnings[0].code, "source_starts_late");
}

#[test]
fn sound_that_lasts_longer_than_the_pictures_is_heard_to_its_end() {
    let source = || with_sound(video(64, 36, frames(0, 10, 10)), 3);
    let body = |fields: Value| json!({"frame_rate": 10, "elements": [clip(&fields)]});
    let shown_whole = shown(&body(json!({})), source());
    assert_eq!(
        (shown_whole.len(), shown_whole[9], shown_whole[10]),
        (30, Some(9), Some(9))
    );
    for fields in [
        json!({}),
        json!({"muted": true, "duration": 3}),
        json!({"muted": true, "out_point": 3.1}),
        json!({"freeze_at": 2.5, "duration": 1}),
        json!({"in_point": 2}),
    ] {
        timeline(&body(fields.clone()), vec![source()]);
        assert_eq!(
            shown(&body(fields.clone()), source()).pop(),
            Some(Some(9)),
            "{fields}"
        );
    }
    let beyond = shown(&body(json!({"out_point": 4, "hold": false})), source());
    assert_eq!((beyond[29], beyond[30]), (Some(9), None));
    let (_, warnings) = try_resolve(
        &body(json!({"out_point": 4, "hold": false})),
        vec![source()],
    )
    .expect("valid");
    assert_eq!(warnings[0].code, "source_shorter_than_out_point");
    assert_eq!((warnings[0].from, warnings[0].to), (Some(3.0), Some(4.0)));
    // Sound that is not heard prolongs nothing.
    assert_eq!(shown(&body(json!({"volume": 0})), source()).len(), 10);
}

#[test]
fn what_is_missing_behind_the_end_concerns_whoever_plays_to_the_end() {
    let mut source = sound(2);
    source.notices.push(Notice {
        code: "source_damaged".into(),
        message: "another stream is left out".into(),
        span: Some((2_020_000_000, 2_020_000_000)),
    });
    let body = |out_point: Value| {
        json!({"width": 64, "height": 36, "elements": [{
            "type": "audio", "source_url": "http://a.example/a.ogg", "out_point": out_point,
        }]})
    };
    let codes = |out_point: Value| {
        let (_, warnings) = try_resolve(&body(out_point), vec![source.clone()]).expect("valid");
        warnings.into_iter().map(|one| one.code).collect::<Vec<_>>()
    };
    assert_eq!(codes(Value::Null), ["source_damaged"]);
    assert_eq!(codes(json!(1)), Vec::<String>::new());
}

#[test]
fn higher_lies_above_and_of_equals_the_earlier() {
    let image = |id: &str, z_index: i32| json!({"type": "image", "id": id, "duration": 1, "source_url": "http://a.example/i", "z_index": z_index});
    let text = json!({"type": "text", "text": "x", "duration": 1});
    let body =
        json!({"elements": [text, image("a", 0), image("b", -1), image("c", 1), image("d", 0)]});
    let timeline = timeline(&body, vec![picture(10, 10)]);
    assert_eq!(
        timeline.evaluate(FrameIndex(0)).elements,
        [2, 4, 1, 3, 0].map(Some)
    );
}

#[test]
fn what_cannot_touch_a_pixel_is_left_out() {
    let image = |fields: Value| {
        let mut image = json!({"type": "image", "id": "i", "duration": 1, "source_url": "http://a.example/i", "width": 100, "height": 100});
        for (name, value) in fields.as_object().expect("fields") {
            image[name] = value.clone();
        }
        let timeline = timeline(&json!({"elements": [image]}), vec![picture(10, 10)]);
        timeline.evaluate(FrameIndex(0)).scene.layers().count()
    };
    assert_eq!(image(json!({})), 1);
    assert_eq!(image(json!({"opacity": 0})), 0);
    assert_eq!(image(json!({"visible": false})), 0);
    assert_eq!(image(json!({"x": -50})), 0);
    assert_eq!(image(json!({"x": -49})), 1);
    assert_eq!(image(json!({"x": -60, "z_rotation": 45})), 1);
    assert_eq!(image(json!({"y": 770})), 0);
}

#[test]
fn a_full_frame_clip_lies_exactly_on_the_canvas() {
    let body = json!({"width": 1920, "height": 1080, "elements": [clip(&json!({}))]});
    let timeline = timeline(&body, vec![video(1920, 1080, frames(0, 30, 30))]);
    let scene = timeline.evaluate(FrameIndex(0)).scene;
    let layer = scene.layers().next().unwrap();
    assert_eq!(layer.transform, Homography::IDENTITY);
    assert_eq!(layer.size, (1920.0, 1080.0));
    assert_eq!((layer.area.width, layer.area.height), (1920.0, 1080.0));
    assert!(layer.is_clipped);
}

#[test]
fn a_text_box_grows_with_its_lines() {
    let body = json!({"width": 400, "height": 200, "elements": [
        {"type": "text", "text": "x", "duration": 1, "width": "50%"}]});
    let timeline = timeline(&body, vec![]);
    let scene = timeline.evaluate(FrameIndex(0)).scene;
    let layer = scene.layers().next().unwrap();
    assert_eq!(layer.size, (200.0, LINES));
    assert_eq!(layer.transform.f, 80.0);
    assert!(!layer.is_clipped);
}

/// The source frame of the element that leaves and of the one that comes, frame by frame, while one follows the other.
fn changing(body: &Value, source: MediaInfo) -> Vec<(u64, [Option<u64>; 2], f64)> {
    let (timeline, _) = try_resolve(body, vec![source]).expect("a test's source");
    let frames = (0..timeline.frames).filter_map(|frame| {
        let mut nodes = timeline.evaluate(FrameIndex(frame)).scene.nodes.into_iter();
        let Some(Node::Change(change)) = nodes.next() else {
            return None;
        };
        assert_eq!(nodes.next(), None, "nothing else is there");
        let shown = [&change.from, &change.to].map(|layer| match layer.as_ref()?.content {
            Content::Video { frame, .. } => Some(frame),
            _ => None,
        });
        Some((frame, shown, change.progress))
    });
    frames.collect()
}

#[test]
fn a_change_takes_its_frames_around_the_cut_and_shows_the_media_beyond_it() {
    let clips = |second: f64| {
        json!({"frame_rate": 10, "elements": [
            clip(&json!({"id": "a", "in_point": 1, "out_point": 2})),
            clip(&json!({"id": "b", "time": second, "in_point": 0.1, "out_point": 2.1})),
        ], "transitions": [{"type": "cross_dissolve", "duration": 0.4}]})
    };
    let source = || video(64, 36, frames(0, 10, 30));
    let got = changing(&clips(1.0), source());
    // A goes on after its out point; before the source's first frame, that one is held.
    let want = [
        (8, [Some(18), Some(0)], 0.0),
        (9, [Some(19), Some(0)], 0.25),
        (10, [Some(20), Some(1)], 0.5),
        (11, [Some(21), Some(2)], 0.75),
    ];
    assert_eq!(got, want);
    // Elements that overlap change at the end of that.
    let got = changing(&clips(0.5), source());
    let frames: Vec<u64> = got.iter().map(|one| one.0).collect();
    assert_eq!(frames, [6, 7, 8, 9]);
    assert_eq!(got[3].1, [Some(19), Some(5)]);
}

#[test]
fn changes_of_one_element_share_the_time_between_them() {
    let image = |id: &str, time: f64| {
        json!({"type": "image", "id": id, "time": time, "duration": 1,
            "source_url": "http://a.example/i"})
    };
    let body = json!({"frame_rate": 10, "elements": [image("a", 0.0), image("b", 1.0), image("c", 2.0)],
        "transitions": [{"type": "iris", "duration": 3}]});
    let timeline = timeline(&body, vec![picture(10, 10)]);
    let frames = timeline
        .passages
        .iter()
        .map(|one| (one.frames.start, one.frames.end));
    assert_eq!(frames.collect::<Vec<_>>(), [(0, 15), (15, 30)]);
}

#[test]
fn a_source_plays_faster_slower_again_and_not_at_all() {
    let body =
        |fields: Value| json!({"duration": 1, "frame_rate": 10, "elements": [clip(&fields)]});
    let source = || video(64, 36, frames(0, 10, 40));
    let plays = |fields: Value, want: [u64; 10]| {
        let got: Vec<_> = shown(&body(fields.clone()), source());
        assert_eq!(got, want.map(Some), "{fields}");
    };
    plays(
        json!({"speed": 2, "volume": 0}),
        [0, 2, 4, 6, 8, 10, 12, 14, 16, 18],
    );
    plays(
        json!({"speed": 0.5, "volume": 0, "in_point": 1}),
        [10, 10, 11, 11, 12, 12, 13, 13, 14, 14],
    );
    plays(
        json!({"loop": true, "volume": 0, "duration": 1, "in_point": 1, "out_point": 1.4}),
        [10, 11, 12, 13, 10, 11, 12, 13, 10, 11],
    );
    plays(json!({"freeze_at": 2.55, "duration": 1}), [25; 10]);
    // The length follows the speed.
    let fast = json!({"frame_rate": 10, "elements": [clip(&json!({"speed": 4, "volume": 0}))]});
    assert_eq!(shown(&fast, source()).len(), 10);
}

fn any_timeline() -> impl Strategy<Value = Timeline> {
    (
        prop::sample::select(vec![json!(10), json!(24), json!(29.97), json!("50/3")]),
        prop::sample::select(vec![10_i64, 24, 30, 60]),
        prop::collection::vec((0_u32..3000, 0_u32..1500, 1_u32..3000), 1..4),
    )
        .prop_map(|(rate, fps, placements)| {
            let millis = |n: u32| f64::from(n) / 1000.0;
            let elements: Vec<Value> = placements
                .into_iter()
                .map(|(time, in_point, length)| {
                    clip(&json!({
                        "time": millis(time),
                        "in_point": millis(in_point),
                        "out_point": millis(in_point + length),
                    }))
                })
                .collect();
            let source = with_sound(video(64, 36, frames(0, fps, fps * 3)), 3);
            let body = json!({"frame_rate": rate, "elements": elements});
            try_resolve(&body, vec![source]).expect("a test's source").0
        })
}

proptest! {
    #[test]
    fn cutting_never_shows(timeline in any_timeline(), step in 1_u32..60) {
        let rate: FrameRate = timeline.composition.frame_rate;
        let whole: Vec<_> = (0..timeline.frames).map(|n| timeline.evaluate(FrameIndex(n))).collect();
        let mut pieces = Vec::new();
        for range in cut(timeline.frames, 1, rate, None, every(step)) {
            // Each segment works from the plan as it was stored.
            let stored = serde_json::to_vec(&timeline).expect("a plan serialises");
            let reread: Timeline = serde_json::from_slice(&stored).expect("a plan is read back");
            pieces.extend(range.iter().map(|frame| reread.evaluate(frame)));
        }
        prop_assert_eq!(whole, pieces);
    }
}

#[test]
fn what_is_not_seen_leaves_no_mark_in_a_scene() {
    let text =
        |text: &str, time: u32| json!({"type": "text", "text": text, "time": time, "duration": 1});
    let noisy = clip(&json!({"noise": 20, "duration": 1, "effects": [{"type": "echo"}]}));
    let scenes = |elements: Value| {
        let body = json!({"duration": 3, "frame_rate": 10, "elements": elements});
        let source = video(64, 36, frames(0, 10, 50));
        let (timeline, _) = try_resolve(&body, vec![source]).expect("a test's source");
        let scenes = (0..10).map(|frame| timeline.evaluate(FrameIndex(frame)).scene);
        serde_json::to_vec(&scenes.collect::<Vec<_>>()).expect("scenes serialise")
    };
    let plain = scenes(json!([text("a", 0), noisy]));
    for others in [
        json!([text("later", 2), text("a", 0), noisy]),
        json!([text("a", 0), text("later", 1), noisy, text("last", 2)]),
        json!([text("a", 0), {"type": "text", "text": "b", "duration": 1, "visible": false}, noisy]),
    ] {
        assert!(scenes(others.clone()) == plain, "{others}");
    }
    assert!(scenes(json!([noisy])) != plain);
}

#[test]
fn the_picture_under_everything_is_counted_and_reported_on() {
    let image =
        json!({"type": "image", "id": "i", "duration": 1, "source_url": "http://a.example/i"});
    let body = json!({"elements": [image], "background_image_url": "http://a.example/b"});
    let mut under = picture(100, 50);
    under.notices.push(Notice {
        code: "frames_skipped".into(),
        message: "it is animated".into(),
        span: None,
    });
    let resolved = try_resolve(&body, vec![picture(10, 10), under]).expect("valid");
    let (timeline, warnings) = resolved;
    assert_eq!(warnings[0].path, "background_image_url");
    // Four bytes for each pixel of both.
    assert_eq!(timeline.stills_beyond(20_400), None);
    let beyond = timeline.stills_beyond(20_399).expect("too much");
    assert_eq!(beyond.bytes, 20_400);
}

#[test]
fn sums_of_decimals_leave_no_gap_between_elements() {
    let text = |time: f64, duration: f64| json!({"type": "text", "text": "a", "time": time, "duration": duration});
    // 1.1 + 2.2, and five thirds.
    for (end, begin) in [
        (3.3, 3.300_000_000_000_000_3),
        (1.666_666_7, 1.666_666_666_666_666_7),
    ] {
        let body = json!({"duration": 4, "elements": [text(0.0, end), text(begin, 0.7)]});
        let (timeline, _) = try_resolve(&body, Vec::new()).expect("valid");
        let counts = (0..timeline.frames).map(|frame| {
            let scene = timeline.evaluate(FrameIndex(frame)).scene;
            (frame, scene.layers().count())
        });
        let last = MediaTime::from_json_number(begin + 0.7).expect("a time");
        let last = last.frame_count(timeline.composition.frame_rate);
        for (frame, count) in counts.take_while(|(frame, _)| *frame < last) {
            assert_eq!(count, 1, "frame {frame} of {end}");
        }
    }
}

#[test]
fn motions_that_repeat_begin_again_at_every_round() {
    let fade = json!({"type": "fade", "duration": 0.1, "loop": true, "easing": "linear"});
    let body =
        json!({"elements": [{"type": "text", "text": "a", "duration": 2, "motion": [fade]}]});
    let (timeline, _) = try_resolve(&body, Vec::new()).expect("valid");
    for frame in 0..60 {
        let scene = timeline.evaluate(FrameIndex(frame)).scene;
        // The first of three frames shows nothing of it.
        assert_eq!(
            scene.layers().count(),
            usize::from(frame % 3 != 0),
            "{frame}"
        );
    }
}
