//! Cut lists show exactly the frames that are meant.

use framelane_types::FrameIndex;
use proptest::prelude::*;
use serde_json::{Value, json};

use crate::scene::Content;
use crate::testing::{frames, picture, sound, timeline, try_resolve, video, with_sound};
use crate::{FrameTable, Timeline};

const URL: &str = "https://example.com/media";

/// The source frames of every layer, frame by frame. An empty frame is `u64::MAX`.
fn shown(timeline: &Timeline) -> Vec<u64> {
    let of_frame = |frame| {
        let scene = timeline.evaluate(FrameIndex(frame)).scene;
        let frames = scene.layers().filter_map(|layer| match layer.content {
            Content::Video { frame, .. } => Some(frame),
            _ => None,
        });
        Some(frames.collect::<Vec<_>>()).filter(|frames| !frames.is_empty())
    };
    let frames = (0..timeline.frames).map(|frame| of_frame(frame).unwrap_or(vec![u64::MAX]));
    frames.flatten().collect()
}

fn at_30_fps(elements: &Value, count: i64) -> Timeline {
    let source = with_sound(video(16, 9, frames(0, 30, count)), count / 30);
    try_resolve(&json!({"elements": elements}), vec![source])
        .expect("valid")
        .0
}

#[test]
fn no_frame_beyond_the_out_point_shows() {
    let cut = at_30_fps(
        &json!([
            {"type": "video", "source_url": URL, "id": "a", "out_point": 0.233_333_333_333_333_34},
            {"type": "video", "source_url": URL, "time": {"after": "a"}, "in_point": 1},
        ]),
        60,
    );
    assert_eq!(shown(&cut)[6..9], [6, 30, 31]);
    // The last output frame is 0.3 ms before the out point, within the tolerance of the next source frame.
    let late = at_30_fps(
        &json!([{"type": "video", "source_url": URL, "time": 0.017, "out_point": 0.2, "speed": 0.925}]),
        60,
    );
    assert!(!shown(&late).contains(&6));
}

#[test]
fn a_rounded_loop_does_not_drift() {
    for out_point in [0.233, 0.233_333_4, 0.234] {
        let looped = at_30_fps(
            &json!([{"type": "video", "source_url": URL, "out_point": out_point, "loop": true, "duration": 70}]),
            60,
        );
        assert_eq!(
            shown(&looped),
            (0..2100).map(|frame| frame % 7).collect::<Vec<_>>()
        );
    }
}

#[test]
fn a_clip_slightly_short_of_its_duration_holds_its_last_frame() {
    for (out_point, time) in [
        (Value::Null, json!(1.45)),
        (json!(1.3), json!({"after": "a"})),
    ] {
        let last = if out_point.is_null() { 42 } else { 38 };
        let held = at_30_fps(
            &json!([
                {"type": "video", "source_url": URL, "id": "a", "duration": 1.45, "out_point": out_point},
                {"type": "video", "source_url": URL, "time": time, "duration": 1.68},
            ]),
            43,
        );
        assert_eq!(shown(&held)[42..45], [last, last, 0]);
        assert_eq!((held.frames, shown(&held)[93]), (94, 42));
    }
    let held = at_30_fps(
        &json!([{"type": "video", "source_url": URL, "out_point": 1, "duration": 1.25}]),
        60,
    );
    assert_eq!(held.mix().expect("audio").clips[0].length, 48_000);
    let short = at_30_fps(
        &json!([{"type": "video", "source_url": URL, "out_point": 1, "duration": 1.26, "hold": false}]),
        60,
    );
    assert_eq!((held.frames, short.frames), (38, 30));
}

#[test]
fn a_transition_around_a_rounded_cut_keeps_its_frames() {
    let slide = |id: &str, time: f64| json!({"type": "image", "id": id, "source_url": URL, "time": time, "duration": 0.667});
    let body = json!({"elements": [slide("a", 0.0), slide("b", 0.667)], "transitions": [{"type": "iris", "duration": 0.2}]});
    let window = timeline(&body, vec![picture(16, 9)]).passages[0].frames;
    assert_eq!((window.start, window.end), (17, 23));
}

#[test]
fn a_voice_that_the_output_cuts_is_reported() {
    let codes = |mut voice: Value, duration: Value| {
        (voice["type"], voice["id"], voice["source_url"]) =
            (json!("audio"), json!("voice"), json!(URL));
        let body = json!({"duration": duration, "elements": [voice,
            {"type": "image", "id": "cover", "source_url": "https://example.com/cover", "duration": "end"},
            {"type": "text", "text": "Title", "duration": 0.4},
        ]});
        let (_, warnings) = try_resolve(&body, vec![sound(5), picture(16, 9)]).expect("valid");
        assert!(
            warnings
                .iter()
                .all(|one| one.message.ends_with(r#"{"until": "voice"}"#))
        );
        warnings.into_iter().map(|one| one.code).collect::<Vec<_>>()
    };
    assert_eq!(codes(json!({}), Value::Null), ["audio_cut_off"]);
    assert_eq!(
        codes(json!({"duration": 3}), Value::Null),
        ["audio_cut_off"]
    );
    for duration in [json!(1), json!({"until": "voice"})] {
        assert!(codes(json!({}), duration).is_empty());
    }
    for music in [
        json!({"volume": 20}),
        json!({"fade_out_duration": 0.2}),
        json!({"out_point": 5}),
    ] {
        assert!(codes(music, Value::Null).is_empty());
    }
}

/// A source of 2,000 frames whose timestamps are exact, rounded to milliseconds as in Matroska, or of the decimal rate.
fn table(clock: u8, (frames, seconds): (u32, u32), decimal: f64) -> FrameTable {
    #[expect(clippy::cast_possible_truncation, reason = "small numbers")]
    let rounded = |ticks: f64, rate: f64| -> Vec<i64> {
        (0..=2000)
            .map(|n| (f64::from(n) * ticks / rate).round() as i64)
            .collect()
    };
    let (ticks, times) = match clock {
        0 => return FrameTable::constant(frames.into(), seconds.into(), 2000),
        1 => (1000, rounded(1e3, f64::from(frames) / f64::from(seconds))),
        _ => (1_000_000, rounded(1e6, decimal)),
    };
    FrameTable::new(ticks, 1, &times[..2000], times[2000])
}

proptest! {
    #[test]
    fn random_cut_lists_show_exactly_the_frames_meant(
        (decimal, rate) in prop::sample::select(vec![
            (23.976, (24_000, 1001)), (25.0, (25, 1)), (29.97, (30_000, 1001)), (30.0, (30, 1)), (59.94, (60_000, 1001)),
        ]),
        places in prop::sample::select(vec![None, Some(3), Some(6)]),
        divides_by_decimal: bool,
        clock in 0_u8..3,
        cuts in prop::collection::vec((0_u32..1990, 1_u32..10, any::<bool>(), 0_u8..3), 1..30),
    ) {
        let fps = if divides_by_decimal { decimal } else { f64::from(rate.0) / f64::from(rate.1) };
        let seconds = |frames: u32| {
            let exact = f64::from(frames) / fps;
            places.map_or(exact, |places| (exact * 10_f64.powi(places)).round() / 10_f64.powi(places))
        };
        let (mut elements, mut meant) = (Vec::new(), Vec::new());
        for (index, &(first, count, is_chained, ending)) in cuts.iter().enumerate() {
            let time = if is_chained && index > 0 {
                json!({"after": (index - 1).to_string()})
            } else {
                json!(seconds(u32::try_from(meant.len())?))
            };
            elements.push(json!({
                "type": "video", "id": index.to_string(), "source_url": URL, "time": time, "in_point": seconds(first),
                "out_point": (ending != 0).then(|| seconds(first + count)), "duration": (ending != 1).then(|| seconds(count)),
            }));
            meant.extend((first..first + count).map(u64::from));
        }
        let body = json!({"frame_rate": decimal, "elements": elements});
        let cut = timeline(&body, vec![video(16, 9, table(clock, rate, decimal))]);
        prop_assert_eq!(shown(&cut), meant, "{}", body);
    }
}
