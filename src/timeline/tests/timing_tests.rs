//! Timelines as clients write them: overlays among slides, rounded times, and tracks of unequal length.

use framelane_types::FrameIndex;
use serde_json::{Value, json};

use crate::scene::Content;
use crate::testing::{frames, picture, timeline, video, with_sound};
use crate::{MediaInfo, Timeline};

const URL: &str = "https://example.com/media";

fn images(spans: &[(f64, f64)]) -> Vec<Value> {
    let image = |(index, (time, duration)): (usize, &(f64, f64))| json!({"type": "image", "id": index.to_string(), "source_url": URL, "time": time, "duration": duration});
    spans.iter().enumerate().map(image).collect()
}

fn elements_in(timeline: &Timeline, frame: u64) -> Vec<usize> {
    timeline
        .evaluate(FrameIndex(frame))
        .elements
        .into_iter()
        .flatten()
        .collect()
}

fn source_frame(timeline: &Timeline, frame: u64) -> Option<u64> {
    match timeline
        .evaluate(FrameIndex(frame))
        .scene
        .layers()
        .next()?
        .content
    {
        Content::Video { frame, .. } => Some(frame),
        Content::Still { .. } | Content::Text { .. } | Content::Shape | Content::Scene { .. } => {
            None
        }
    }
}

#[test]
fn a_transition_without_ids_skips_overlays() {
    for overlay in [
        (0.0, 3.0),
        (0.0, 2.0),
        (1.0, 2.0),
        (0.5, 2.0),
        (1.2, 0.5),
        (1.0, 0.5),
        (2.5, 0.5),
    ] {
        let body = json!({
            "elements": images(&[overlay, (0.0, 1.0), (1.0, 1.0), (2.0, 1.0)]),
            "transitions": [{"type": "cross_dissolve", "duration": 0.4}],
        });
        let passages = timeline(&body, vec![picture(16, 9)]).passages;
        let found: Vec<_> = passages
            .iter()
            .map(|one| (one.from, one.to, one.frames.start, one.frames.end))
            .collect();
        assert_eq!(found, [(1, 2, 24, 36), (2, 3, 54, 66)], "{overlay:?}");
    }
}

/// The elements that a transition without IDs joins, if all have one `z_index`.
fn joined(mut elements: Vec<Value>) -> Vec<(usize, usize)> {
    for element in &mut elements {
        element["z_index"] = 0.into();
    }
    let body =
        json!({"elements": elements, "transitions": [{"type": "cross_dissolve", "duration": 0.2}]});
    let passages = timeline(&body, vec![picture(16, 9)]).passages;
    passages.iter().map(|one| (one.from, one.to)).collect()
}

#[test]
fn small_elements_and_texts_over_slides_are_overlays_whatever_their_times() {
    let slides = images(&[(0.0, 1.0), (1.0, 1.0), (2.0, 1.0)]);
    for mut overlay in [
        json!({"type": "image", "source_url": URL, "width": 30, "height": "auto"}),
        json!({"type": "image", "source_url": URL, "height": "20%"}),
        json!({"type": "text", "text": "Title"}),
    ] {
        overlay["id"] = "overlay".into();
        overlay["duration"] = 1.into();
        for time in [0.0, 0.5, 1.0, 2.0] {
            overlay["time"] = time.into();
            let elements = [std::slice::from_ref(&overlay), &slides].concat();
            assert_eq!(joined(elements), [(1, 2), (2, 3)], "{overlay}");
        }
    }
}

#[test]
fn title_cards_and_small_slides_on_a_background_are_shots() {
    let mut elements = images(&[(0.0, 1.0), (2.0, 1.0)]);
    elements.push(json!({"type": "text", "text": "Title", "time": 1, "duration": 1}));
    assert_eq!(joined(elements), [(0, 2), (2, 1)]);
    let mut elements = images(&[(0.0, 1.0), (1.0, 1.0), (2.0, 1.0), (0.0, 3.0)]);
    for slide in &mut elements[..3] {
        slide["width"] = "30%".into();
    }
    assert_eq!(joined(elements), [(0, 1), (1, 2)]);
}

#[test]
fn rounding_gaps_leave_no_empty_frame() {
    let body =
        json!({"elements": images(&[(0.001, 0.332), (0.334, 0.332), (0.667, 0.333), (1.01, 0.5)])});
    let slides = timeline(&body, vec![picture(16, 9)]);
    for (element, range) in [0..10, 10..20, 20..30].into_iter().enumerate() {
        for frame in range {
            assert_eq!(elements_in(&slides, frame), [element], "frame {frame}");
        }
    }
    assert!(elements_in(&slides, 30).is_empty(), "10 ms is a real gap");
}

#[test]
fn a_clip_after_a_rounding_gap_starts_at_its_in_point() {
    let body = json!({"elements": [
        {"type": "video", "source_url": URL, "out_point": 0.333},
        {"type": "video", "source_url": URL, "time": 0.334, "in_point": 1},
    ]});
    let clips = timeline(&body, vec![video(16, 9, frames(0, 30, 60))]);
    assert_eq!(
        [9, 10, 11].map(|frame| source_frame(&clips, frame)),
        [9, 30, 31].map(Some)
    );
}

#[test]
fn a_millisecond_between_cues_does_not_flicker() {
    let srt = b"1\n00:00:00,000 --> 00:00:01,000\nOne\n\n2\n00:00:01,001 --> 00:00:02,000\nTwo\n";
    let cues = crate::captioning::subtitles::read(srt).expect("valid SRT");
    let body = json!({"elements": [{"type": "text", "captions_url": URL, "duration": 3}]});
    let captions = timeline(&body, vec![MediaInfo::of_captions(cues)]);
    assert_eq!(elements_in(&captions, 30), [0]);
    assert!(elements_in(&captions, 60).is_empty());
}

#[test]
fn a_loop_has_the_length_of_the_video_track() {
    for out_point in [Value::Null, json!(2)] {
        let body = json!({"elements": [
            {"type": "video", "source_url": URL, "loop": true, "duration": 5, "out_point": out_point},
        ]});
        let looped = timeline(&body, vec![with_sound(video(16, 9, frames(0, 30, 54)), 2)]);
        for frame in 0..150 {
            assert_eq!(source_frame(&looped, frame), Some(frame % 54));
        }
        let audio = looped.mix().expect("audio").clips[0]
            .course
            .expect("a loop");
        assert_eq!(audio.length.round_to(1000), 1800);
    }
}

#[test]
fn an_element_longer_than_the_output_exits_at_its_end() {
    // Output duration, exit duration, and the frame at which the exit is half done.
    for (output, exit, middle) in [
        (2.0, None, 45),
        (1.0, None, 15),
        (0.4, None, 6),
        (0.4, Some(0.4), 6),
        (0.8, Some(1.0), 9),
    ] {
        let mut motion = json!({"type": "fade", "reversed": true, "easing": "linear"});
        if let Some(exit) = exit {
            motion["duration"] = json!(exit);
        }
        let body = json!({"duration": output, "elements": [
            {"type": "video", "source_url": URL, "motion": [motion]},
        ]});
        let cut = timeline(&body, vec![video(16, 9, frames(0, 30, 300))]);
        let scene = cut.evaluate(FrameIndex(middle)).scene;
        let opacity = scene.layers().next().map(|layer| layer.opacity);
        assert_eq!(opacity, Some(0.5), "{body}");
    }
}

#[test]
fn a_counter_ends_on_its_final_value_or_warns() {
    for (output, duration, counter, last) in [
        (None, 1.21, json!({}), "987"),
        (None, 1.2, json!({"length": 1.2}), "987"),
        (
            None,
            1.21,
            json!({"length": 1.21, "prefix": "€", "from_value": -9}),
            "€987",
        ),
        (Some(1), 5.0, json!({}), "987"),
        (None, 1.0, json!({"length": 2}), "987"),
        (Some(1), 5.0, json!({"length": 2}), "987"),
        (None, 1.0, json!({"length": 2, "stepped": true}), "477"),
        (None, 1.0, json!({"length": 2, "format": "mm:ss"}), "07:57"),
        (Some(1), 5.0, json!({"start_time": 2}), "0"),
    ] {
        let mut text = json!({"type": "text", "duration": duration, "counter": counter});
        text["counter"]["to_value"] = json!(987);
        let body = json!({"duration": output, "elements": [text]});
        let (timeline, warnings) = crate::testing::try_resolve(&body, Vec::new()).expect("valid");
        let scene = timeline.evaluate(FrameIndex(timeline.frames - 1)).scene;
        let shown = scene
            .layers()
            .next()
            .and_then(|layer| layer.text_overrides.clone()?.text);
        assert_eq!(shown.as_deref(), Some(last), "{body}");
        let is_reported = warnings.iter().any(|one| one.code == "counter_unfinished");
        assert_eq!(is_reported, !last.ends_with("987"), "{body}");
    }
}

#[test]
fn the_hosted_dialect_does_not_shorten_a_count() {
    let text = json!({"type": "text", "duration": 1, "counter": {"to_value": 987, "length": 2}});
    let body = json!({"dialect": "hosted", "elements": [text]});
    let (_, warnings) = crate::testing::try_resolve(&body, Vec::new()).expect("valid");
    assert_eq!(warnings[0].code, "counter_unfinished");
}

#[test]
fn a_stepped_counter_shows_each_value_equally_long() {
    let countdown = vec![("3", 30), ("2", 30), ("1", 30)];
    for (rate, time, mut counter, expected) in [
        (
            30.0,
            0.0,
            json!({"from_value": 3, "to_value": 1}),
            countdown.clone(),
        ),
        (
            30.0,
            0.71,
            json!({"from_value": 3, "to_value": 1}),
            countdown.clone(),
        ),
        (
            29.97,
            0.0,
            json!({"from_value": 3, "to_value": 1, "length": 3}),
            countdown,
        ),
        (
            10.0,
            0.0,
            json!({"from_value": -0.1, "to_value": 0.1, "decimals": 1, "start_time": 1, "length": 0.9}),
            vec![("-0.1", 13), ("0.0", 3), ("0.1", 14)],
        ),
        (10.0, 0.0, json!({"to_value": 0}), vec![("0", 30)]),
        (
            1.0,
            0.0,
            json!({"to_value": 899}),
            vec![("0", 1), ("300", 1), ("899", 1)],
        ),
    ] {
        counter["stepped"] = json!(true);
        let text = json!({"type": "text", "time": time, "duration": 3, "counter": counter});
        let body = json!({"frame_rate": rate, "duration": 4, "elements": [text]});
        let timeline = timeline(&body, Vec::new());
        let shown = (0..timeline.frames).filter_map(|frame| {
            let scene = timeline.evaluate(FrameIndex(frame)).scene;
            scene.layers().next()?.text_overrides.clone()?.text
        });
        let shown: Vec<String> = shown.collect();
        let runs = shown.chunk_by(|a, b| a == b);
        let runs: Vec<_> = runs.map(|run| (run[0].as_str(), run.len())).collect();
        assert_eq!(runs, expected, "{body}");
    }
}
