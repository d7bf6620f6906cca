//! Property: any sequence of encoded, static and copied segments joins into the right frames, as a valid stream.
//! `FRAMELANE_CASES` sets the number of sequences.

use std::path::{Path, PathBuf};

use framelane::composition::time::FrameRate;
use framelane::media::{Conformance, EncodeMode, EncodeSettings, JoinSettings, MediaEngine};
use framelane::output::{Container, VideoCodec};
use framelane::plan::SegmentClass::{self, ColorShift, Graphics, Photos};
use framelane_types::FrameRange;
use proptest::prelude::*;

use super::engine;
use super::writing::{picture, settings};
use crate::support::clips::{decoded_numbers, ffmpeg, numbered_clip};

/// The source's keyframes and its end. The GOPs have 1, 1, 2, 9, 1 and 10 frames.
const GOPS: [u64; 7] = [0, 1, 2, 4, 13, 14, 24];

#[derive(Debug, Clone, Copy)]
enum Segment {
    Encoded {
        frames: u32,
    },
    Static {
        frames: u32,
    },
    /// Encoded for `rate_control: auto`, with each of its frames shown `hold` times.
    Auto {
        class: SegmentClass,
        frames: u32,
        hold: u32,
    },
    /// With one of these, the others are conformed to the source's SPS and PPS.
    Copied {
        gop: usize,
    },
    /// The previous segment's file again.
    Duplicate,
}

use Segment::{Auto, Copied, Duplicate, Encoded, Static};

fn source(directory: &Path) -> PathBuf {
    let keyframes = GOPS.map(|frame| format!("eq(n,{frame})")).join("+");
    let options =
        format!("-force_key_frames expr:{keyframes} -forced-idr 1 -sc_threshold 0 -b_strategy 0");
    let options: Vec<&str> = options.split(' ').collect();
    numbered_clip(directory, "source.mp4", "30", GOPS[6], &options)
}

/// Joins the segments, and returns the file with the numbers that its frames must show.
fn join(directory: &Path, segments: &[Segment], settings: &EncodeSettings) -> (PathBuf, Vec<u64>) {
    let engine = engine();
    let has_copies = segments
        .iter()
        .any(|segment| matches!(segment, Copied { .. }));
    let source = has_copies.then(|| source(directory));
    let avc_config = source.as_ref().map(|source| {
        let all = FrameRange::new(0, GOPS[6]).unwrap();
        engine.check_copy(source, all, settings.rate).unwrap()
    });
    let mut parts: Vec<(PathBuf, Vec<u64>)> = Vec::new();
    for (segment, first) in segments.iter().zip((100..).step_by(20)) {
        let file = directory.join(format!("{first}.mp4"));
        let encode = |numbers: Vec<u64>, holds| {
            let settings = EncodeSettings {
                frames: numbers.len() as u64,
                ..settings.clone()
            };
            let mode = match *segment {
                Auto { class, .. } => EncodeMode::Auto { class, holds },
                _ => EncodeMode::Conformed(Conformance {
                    avc_config: avc_config.clone(),
                    holds,
                }),
            };
            let mut sink = engine.encode(&settings, &mode, &file).unwrap();
            for number in &numbers {
                sink.push(&picture(*number)).unwrap();
            }
            sink.finish().unwrap();
            (file.clone(), numbers)
        };
        let part = match (*segment, parts.last()) {
            (
                Encoded { frames }
                | Auto {
                    frames, hold: 1, ..
                },
                _,
            ) => encode((first..first + u64::from(frames)).collect(), vec![]),
            (Static { frames }, _) => encode(vec![first; frames as usize], vec![frames]),
            (Auto { frames, hold, .. }, _) => {
                let numbers = (0..frames * hold).map(|frame| first + u64::from(frame / hold));
                encode(numbers.collect(), vec![hold; frames as usize])
            }
            (Copied { gop }, _) => {
                let frames = FrameRange::new(GOPS[gop], GOPS[gop + 1]).unwrap();
                engine
                    .copy(source.as_ref().unwrap(), frames, settings, &file)
                    .unwrap();
                (file.clone(), (frames.start..frames.end).collect())
            }
            (Duplicate, Some(previous)) => previous.clone(),
            (Duplicate, None) => encode(vec![first], vec![]),
        };
        parts.push(part);
    }
    let (files, numbers): (Vec<_>, Vec<_>) = parts.into_iter().unzip();
    let numbers = numbers.concat();
    let order = JoinSettings {
        container: Container::Mp4,
        coding: settings.coding,
        jpeg_quality: 85,
        frames: numbers.len() as u64,
        rate: settings.rate,
        samples: None,
    };
    let out = directory.join("joined.mp4");
    engine.join(&files, None, &order, &out).unwrap();
    (out, numbers)
}

/// Checks with ffmpeg's parser that each access unit starts with a delimiter, and consecutive IDR frames differ in ID.
fn assert_valid_headers(file: &Path, frames: usize) {
    let traced = chaos::measure::command("ffmpeg")
        .args(["-nostats", "-i"])
        .arg(file)
        .args("-c copy -bsf:v trace_headers -f null -".split(' '))
        .output()
        .unwrap();
    let trace = String::from_utf8(traced.stderr).unwrap();
    let packets: Vec<&str> = trace.split("] Packet: ").skip(1).collect();
    assert_eq!(packets.len(), frames, "{trace}");
    let mut previous = Vec::new();
    for (index, packet) in packets.into_iter().enumerate() {
        let values = |field: &str| -> Vec<&str> {
            let lines = packet.lines().filter(|line| line.contains(field));
            lines.filter_map(|line| line.rsplit(' ').next()).collect()
        };
        assert_eq!(values(" nal_unit_type ")[0], "9", "packet {index}");
        let mut ids = values(" idr_pic_id ");
        ids.dedup();
        assert!(
            ids.len() <= 1,
            "the slices of packet {index} have the IDs {ids:?}"
        );
        assert!(
            ids.is_empty() || ids != previous,
            "packet {index} repeats the ID {ids:?}"
        );
        previous = ids;
    }
}

fn assert_joins(segments: &[Segment], settings: &EncodeSettings) {
    let directory = tempfile::tempdir().unwrap();
    let (file, numbers) = join(directory.path(), segments, settings);
    assert_eq!(decoded_numbers(&file), numbers, "{segments:?}");
    if settings.coding.codec == Some(VideoCodec::H264) {
        assert_valid_headers(&file, numbers.len());
        let annex_b = file.with_extension("264");
        ffmpeg(&["-i", file.to_str().unwrap(), "-c", "copy"], &[], &annex_b);
        assert_eq!(
            decoded_numbers(&annex_b),
            numbers,
            "Annex B of {segments:?}"
        );
    }
}

#[test]
fn one_frame_segments_join_before_b_frames_and_each_other() {
    let one = Encoded { frames: 1 };
    let many = Encoded { frames: 12 };
    let mut settings = settings(FrameRate::new(30, 1).unwrap());
    assert_joins(&[one, Copied { gop: 3 }, one, one], &settings);
    assert_joins(
        &[Static { frames: 1 }, many, Static { frames: 5 }],
        &settings,
    );
    for codec in [VideoCodec::H264, VideoCodec::H265] {
        settings.coding.codec = Some(codec);
        assert_joins(&[one, many, one, Duplicate, one, many], &settings);
    }
}

#[test]
fn constant_qp_segments_join_with_crf_and_skip_frames_in_any_order() {
    let auto = |class, frames, hold| Auto {
        class,
        frames,
        hold,
    };
    let kinds = [
        auto(Photos, 19, 1),
        auto(ColorShift, 8, 1),
        auto(Graphics, 10, 1),
        auto(Graphics, 1, 1),
        auto(Graphics, 3, 2),
        Encoded { frames: 9 },
    ];
    let pairs = kinds.map(|first| kinds.map(|second| [first, second]).concat());
    let settings = EncodeSettings {
        keyframe_interval: 250,
        ..settings(FrameRate::new(30_000, 1001).unwrap())
    };
    assert_joins(&pairs.concat(), &settings);
}

fn sequences() -> impl Strategy<Value = Vec<Segment>> {
    let frames = || prop_oneof![Just(1), 1..4_u32, 4..14_u32];
    let rendered = move || {
        prop_oneof![
            3 => frames().prop_map(|frames| Encoded { frames }),
            2 => frames().prop_map(|frames| Static { frames }),
            1 => Just(Duplicate),
        ]
    };
    let copied = (0..GOPS.len() - 1).prop_map(|gop| Copied { gop });
    prop_oneof![
        prop::collection::vec(rendered(), 1..9),
        prop::collection::vec(prop_oneof![rendered(), copied], 1..9),
    ]
}

fn cases() -> u32 {
    std::env::var("FRAMELANE_CASES").map_or(32, |cases| cases.parse().unwrap())
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(cases()))]

    #[test]
    fn any_sequence_of_segments_joins_into_its_frames(
        segments in sequences(),
        rate in prop::sample::select(vec![(1, 1), (30, 1), (30_000, 1001), (240, 1)]),
        preset in prop::sample::select(vec!["ultrafast", "veryfast", "medium"]),
        keyframe_interval in prop::sample::select(vec![1, 2, 250, 250]),
    ) {
        // A keyframe interval turns skip frames and smart copy off.
        let has_static = segments.iter().any(|segment| matches!(segment, Static { .. }));
        let has_copies = segments.iter().any(|segment| matches!(segment, Copied { .. }));
        let settings = EncodeSettings {
            preset: preset.to_owned(),
            keyframe_interval: if has_static || has_copies { 250 } else { keyframe_interval },
            ..settings(FrameRate::new(rate.0, rate.1).unwrap())
        };
        assert_joins(&segments, &settings);
    }
}
