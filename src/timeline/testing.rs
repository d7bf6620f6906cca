//! Timelines and sources for the tests of this module.

use framelane_composition::{Json, Limits, TextStyle, validate};
use framelane_types::Digest;
use serde_json::Value;

use super::{AudioInfo, FrameTable, MediaInfo, ResolveError, Resolved, Source, TextBlock};
use super::{FakeMeasure, TextMeasure, Timeline, VideoInfo, YuvColor};

/// Every text is this many pixels high.
pub(crate) const LINES: f64 = 40.0;

pub(crate) struct Lines;

impl FakeMeasure for Lines {
    fn block(&self, _: &TextStyle, _: f64) -> TextBlock {
        TextBlock {
            digest: Digest([0; 32]),
            height: LINES,
            ink: [0.0, 0.0, 0.0, LINES],
            units: 4,
        }
    }
}

/// A video of `count` frames, frame `n` at `first + n / fps`, in nanoseconds.
pub(crate) fn frames(first: i64, fps: i64, count: i64) -> FrameTable {
    let at = |n: i64| first + n * 1_000_000_000 / fps;
    let times: Vec<i64> = (0..count).map(at).collect();
    FrameTable::from_nanos(&times, at(count))
}

/// A silent video source of `width` by `height` pixels.
pub(crate) fn video(width: u32, height: u32, frames: FrameTable) -> MediaInfo {
    MediaInfo {
        container: "mp4".into(),
        video: Some(VideoInfo {
            track: 0,
            codec: "h264".into(),
            width,
            height,
            coded_width: width,
            coded_height: height,
            rotation: 0,
            mirrored: false,
            plain: true,
            color: YuvColor::OUTPUT,
            frames,
        }),
        sounds: Vec::new(),
        notices: Vec::new(),
        refusal: None,
        cues: Vec::new(),
    }
}

/// The same source with `seconds` of sound.
pub(crate) fn with_sound(mut info: MediaInfo, seconds: i64) -> MediaInfo {
    info.sounds.push(AudioInfo {
        track: 1,
        codec: "aac".into(),
        sample_rate: 44_100,
        channels: 2,
        start: 0,
        end: seconds * 1_000_000_000,
        language: None,
        is_default: true,
    });
    info
}

/// A source of sound alone.
pub(crate) fn sound(seconds: i64) -> MediaInfo {
    let mut info = video(2, 2, frames(0, 1, 1));
    info.container = "mp3".into();
    info.video = None;
    with_sound(info, seconds)
}

/// A picture source.
pub(crate) fn picture(width: u32, height: u32) -> MediaInfo {
    let mut info = video(width, height, frames(0, 1, 1));
    info.container = "png".into();
    info
}

/// Validates and resolves.
pub(crate) fn try_resolve(body: &Value, sources: Vec<MediaInfo>) -> Result<Resolved, ResolveError> {
    resolve_with(body, sources, &Lines)
}

/// A timeline without warnings, whose texts are as wide as their boxes.
pub(crate) fn inked_timeline(body: &Value, sources: Vec<MediaInfo>) -> Timeline {
    struct FullLines;
    impl FakeMeasure for FullLines {
        fn block(&self, style: &TextStyle, width: f64) -> TextBlock {
            TextBlock {
                ink: [0.0, 0.0, width, LINES],
                ..Lines.block(style, width)
            }
        }
    }
    let (timeline, warnings) = resolve_with(body, sources, &FullLines).expect("a test's sources");
    assert_eq!(warnings, [], "{body}");
    timeline
}

fn resolve_with(
    body: &Value,
    sources: Vec<MediaInfo>,
    measure: &dyn TextMeasure,
) -> Result<Resolved, ResolveError> {
    let limits = Limits::default();
    let json = Json::parse(body.to_string().as_bytes()).expect("a test's JSON");
    let (composition, _) =
        validate(&json, &limits).unwrap_or_else(|v| panic!("{body} is wrong: {v:#?}"));
    let sources = sources.into_iter().zip(1..).map(|(info, number)| Source {
        digest: Digest([number; 32]),
        info,
    });
    Timeline::resolve(composition, sources.collect(), &[], measure, &limits)
}

/// A timeline without warnings.
pub(crate) fn timeline(body: &Value, sources: Vec<MediaInfo>) -> Timeline {
    let (timeline, warnings) = try_resolve(body, sources).expect("a test's sources");
    assert_eq!(warnings, [], "{body}");
    timeline
}
