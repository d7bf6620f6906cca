//! Which way each frame goes.

mod decoding;
#[cfg(feature = "gst")]
mod hdr;
#[cfg(feature = "gst")]
mod redact;

use std::sync::Arc;

use cluster::model::{Digest, Failure, FrameIndex, FrameRate};
use serde_json::json;

use super::decoders::{Decoders, Use};
use super::painter::Painter;
use crate::composition::{Json, Limits, validate};
use crate::media::synthetic::{SyntheticEngine, SyntheticSource, index_of};
use crate::media::{Frame, MediaEngine, PixelFormat, stills};
use crate::render::Stage;
use crate::render::path::PathCounts;
use crate::settings::WorkerSettings;
use crate::timeline::{Source, Timeline};
use crate::tools::Tools;

/// How many frames went each way.
type Ways = Vec<(&'static str, u64)>;

/// Paints two seconds at 30 frames a second over a source of 15: the ways, and which frame of the source each shows.
fn paint(elements: &serde_json::Value) -> (Ways, Vec<u64>) {
    let (paths, painted) = paint_as("mp4", 0, elements).unwrap();
    let indices = painted.iter().map(|frame| index_of(frame).unwrap());
    (paths, indices.collect())
}

/// The same for a file of `format`, by a worker that may have so many bytes of memory: the ways, and the frames.
fn paint_as(
    format: &str,
    memory: u64,
    elements: &serde_json::Value,
) -> Result<(Ways, Vec<Frame>), Failure> {
    paint_with(Arc::new(SyntheticEngine), format, memory, elements)
}

fn paint_with(
    engine: Arc<dyn MediaEngine>,
    format: &str,
    memory: u64,
    elements: &serde_json::Value,
) -> Result<(Ways, Vec<Frame>), Failure> {
    let directory = tempfile::tempdir().unwrap();
    let file = directory.path().join("source");
    let source = SyntheticSource {
        width: 64,
        height: 64,
        rate: FrameRate::new(15, 1).unwrap(),
        frames: 60,
        samples: 0,
    };
    source.write(&file).unwrap();
    let composition = json!({
        "width": 64, "height": 64, "duration": 2, "frame_rate": 30, "output_format": format,
        "elements": elements,
    });
    let json = Json::parse(composition.to_string().as_bytes()).unwrap();
    let (composition, _) = validate(&json, &Limits::default()).unwrap();
    let settings = WorkerSettings {
        memory,
        ..WorkerSettings::default()
    };
    let mut tools = Tools::with_engine(&settings, Ok(Arc::clone(&engine)));
    let text = tools.text(&[]).unwrap();
    let source = Source {
        digest: Digest([1; 32]),
        info: engine.probe(&file).unwrap(),
    };
    let limits = Limits::default();
    let (timeline, _) =
        Timeline::resolve(composition, vec![source], &[], text.as_ref(), &limits).unwrap();
    let stage = Stage::new(text, &timeline, std::slice::from_ref(&file), 1 << 20);
    let decoders = Decoders::new(engine, vec![file], 1 << 20);
    let mut painter = Painter::new(&mut tools, stage, &timeline, decoders);
    let painted = (0..timeline.frames)
        .map(|frame| {
            let begun = painter.begin(FrameIndex(frame))?;
            painter.finish(begun)
        })
        .collect::<Result<_, Failure>>()?;
    Ok((frames(painter.take_paths()), painted))
}

/// How many frames went each way that any went.
fn frames(paths: PathCounts) -> Ways {
    let used = paths.iter().filter(|(_, frames)| *frames > 0);
    used.map(|(path, frames)| (path.name(), frames)).collect()
}

#[test]
fn every_frame_goes_the_cheapest_way_that_gives_its_pixels() {
    let clip = json!({"type": "video", "source_url": "http://host/a.mp4"});
    let title = json!({"type": "text", "text": "Hi", "duration": 1, "font_size": 12,
        "y": "100%", "y_anchor": "100%"});
    let unseen = json!({"type": "text", "text": "Hi", "duration": 1, "x": "900%"});
    let cases = [
        (
            "a clip alone",
            json!([clip]),
            vec![("same", 30), ("copy", 30)],
        ),
        (
            "text for the first half",
            json!([clip, title]),
            vec![("same", 30), ("copy", 15), ("planes", 15)],
        ),
        (
            "text beyond the canvas",
            json!([clip, unseen]),
            vec![("same", 30), ("copy", 30)],
        ),
        (
            "a clip that a clip hides",
            json!([clip, clip]),
            vec![("same", 30), ("copy", 30)],
        ),
    ];
    let want: Vec<u64> = (0..60).map(|frame| frame / 2).collect();
    for (case, elements, ways) in cases {
        let (got, indices) = paint(&elements);
        assert_eq!(got, ways, "{case}");
        assert_eq!(indices, want, "{case}");
    }
}

#[test]
fn encoders_that_take_rgba_get_the_same_pictures() {
    let clip = json!({"type": "video", "source_url": "http://host/a.mp4"});
    let title = json!({"type": "text", "text": "Hi", "duration": 1, "font_size": 24});
    let elements = json!([clip, title]);
    let (_, planes) = paint_as("mp4", 0, &elements).unwrap();
    let (ways, painted) = paint_as("gif", 0, &elements).unwrap();
    assert_eq!(ways, [("same", 30), ("composite", 30)]);
    assert_eq!(painted.len(), planes.len());
    // The source is grey, the title white.
    let is_white = |texel: &[u8; 4]| texel.iter().all(|channel| *channel > 200);
    let shows_title = |frame: &Frame| frame.planes[0].data.as_chunks().0.iter().any(is_white);
    assert!(shows_title(&painted[0]) && !shows_title(&painted[45]));
    for (frame, planes) in painted.iter().zip(&planes) {
        let want = stills::rgba(planes).unwrap();
        assert_eq!(frame.format, PixelFormat::Rgba);
        let pairs = frame.planes[0].data.iter().zip(&want.planes[0].data[..]);
        let apart = pairs.map(|(got, want)| got.abs_diff(*want)).max();
        // Where a title's edge is blended: colour differences lie on two by two pixels in planes.
        assert!(apart <= Some(5), "{apart:?}");
    }
}

#[test]
fn frames_that_need_too_much_memory_are_refused_by_name() {
    let clip = json!({"type": "video", "source_url": "http://host/a.mp4"});
    let beside = json!({"type": "video", "source_url": "http://host/a.mp4", "width": "50%"});
    let title = json!({"type": "text", "text": "Hi", "duration": 1, "font_size": 12});
    let soft = json!({"type": "text", "text": "Hi", "duration": 1, "font_size": 12,
        "shadow_color": "#000000", "shadow_blur": 9});
    // Two decoders of 64 × 64 pixels take 192 KiB, a title with a shadow more than 4.
    let cases = [
        (json!([beside, clip]), 383, Some("elements[0], elements[1]")),
        (json!([title, clip, clip]), 383, None),
        (json!([title, clip]), 16, None),
        (json!([soft, clip]), 16, Some("elements[0]")),
    ];
    for (elements, kib, named) in cases {
        let refused = paint_as("mp4", kib << 10, &elements).err();
        let refused = refused.map(|failure| (failure.code, failure.permanent, failure.message));
        let Some(named) = named else {
            assert_eq!(refused, None, "{elements}");
            continue;
        };
        let (code, is_permanent, message) =
            refused.unwrap_or_else(|| panic!("{elements} is drawn"));
        assert_eq!((&*code, is_permanent), ("limit_exceeded", true));
        assert!(message.ends_with(&format!(": {named}")), "{message}");
    }
}

#[test]
fn frames_that_effects_look_back_to_are_right_across_the_end_of_a_loop() {
    let directory = tempfile::tempdir().unwrap();
    let file = directory.path().join("source");
    let source = SyntheticSource {
        width: 64,
        height: 64,
        rate: FrameRate::new(30, 1).unwrap(),
        frames: 60,
        samples: 0,
    };
    source.write(&file).unwrap();
    let engine: Arc<dyn MediaEngine> = Arc::new(SyntheticEngine);
    let info = engine.probe(&file).unwrap();
    let mut decoders = Decoders::new(engine, vec![file], 1 << 20);
    // Frames 10 to 29 over and over, each with what was shown three, six and nine frames before.
    for moment in 9_u64..70 {
        let wanted = [9, 6, 3, 0].map(|age| 10 + (moment - age) % 20);
        let now = wanted[3];
        for index in wanted {
            let round = wanted.iter().filter(|one| (**one > now) == (index > now));
            let at = Use {
                element: Some(0),
                is_round_before: index > now,
            };
            let oldest = round.min().copied();
            let frame = decoders.frame(at, 0, index, oldest, &info).unwrap();
            assert_eq!(index_of(&frame), Some(index), "at {moment}");
        }
    }
}
