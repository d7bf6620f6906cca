//! What a `window` renders, counts and reads.

use serde_json::{Value, json};

use crate::plan::render_excerpt;
use crate::testing::{frames, timeline, try_resolve, video, with_sound};
use crate::{MediaInfo, Timeline};

const SECOND: u64 = 48_000;

/// Ten minutes, with a cut in the middle.
fn body(window: &Value) -> Value {
    let clip = |time: u32| json!({"type": "video", "source_url": "https://a.example/v", "time": time, "in_point": time, "duration": 300});
    json!({"window": window, "thumbnail_time": 61, "elements": [clip(0), clip(300)]})
}

fn sources() -> Vec<MediaInfo> {
    vec![with_sound(video(1280, 720, frames(0, 30, 18_000)), 600)]
}

#[test]
fn both_ends_round_to_frames_within_the_composition() {
    for (window, first, count, thumbnail, seconds) in [
        (json!({}), 0, 18_000, 1_830, 600.0),
        (json!({"from": 59.99, "to": 66.01}), 1_800, 180, 30, 6.0),
        (json!({"from": 598, "to": 900}), 17_940, 60, 0, 2.0),
        (json!({"from": 599.999}), 17_999, 1, 0, 0.0),
        (json!({"to": 0.001}), 0, 1, 0, 0.0),
    ] {
        let part = timeline(&body(&window), sources());
        assert_eq!((part.first, part.frames), (first, count), "{window}");
        assert_eq!(part.thumbnail_frame(), Some(thumbnail), "{window}");
        let planned = crate::outline_of(&body(&window)).unwrap().planned_seconds;
        assert_eq!(planned.round(), seconds, "{window}");
    }
    let error = try_resolve(&body(&json!({"from": 600})), sources()).unwrap_err();
    assert_eq!(error.path, "window.from");
}

#[test]
fn shots_count_from_the_start_of_the_window() {
    let part = timeline(&body(&json!({"from": 298, "to": 303})), sources());
    let shots = part.shots();
    let edges = Vec::from_iter(shots.iter().map(|(frames, _)| (frames.start, frames.end)));
    assert_eq!(edges, [(0, 60), (60, 150)]);
    assert_eq!(part.source_frame_at(shots[0].1, 0), Some(298 * 30));
}

#[test]
fn only_the_seconds_around_it_are_read_unless_a_clip_cannot_seek() {
    let mixed = |part: &Timeline| {
        let window = part.audio_window().unwrap();
        let mixed = part.mix().unwrap().chunk_around(&window).mixed;
        (mixed.start / SECOND, mixed.end / SECOND)
    };
    let read = |part: &Timeline| {
        let (start, end) = render_excerpt(&part.composition, |_| true).unwrap()[0];
        (start / 1_000_000_000, end / 1_000_000_000)
    };
    let mut request = body(&json!({"from": 100.9, "to": 105}));
    let plain = timeline(&request, sources());
    assert_eq!(mixed(&plain), (98, 105));
    assert_eq!(read(&plain), (96, 109));
    let spans = render_excerpt(&plain.composition, |_| true).unwrap();
    assert_eq!(spans.len(), 1, "the second clip is not read");
    request["elements"][0]["speed"] = 1.5.into();
    let stretched = timeline(&request, sources());
    assert_eq!(mixed(&stretched), (16, 105));
    assert_eq!(read(&stretched).0, 0);
}
