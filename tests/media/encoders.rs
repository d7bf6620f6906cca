//! What the encoders of segments keep to: the quality beside joints, a rate, every frame.

use std::path::{Path, PathBuf};

use framelane::composition::time::FrameRate;
use framelane::media::{EncodeMode, EncodeSettings, Frame, JoinSettings, MediaEngine};
use framelane::output::{Coding, Container, VideoCodec};

use super::writing::{planes, settings};
use crate::media::engine;
use crate::support::clips::{ffmpeg, output_of};

const WIDTH: usize = 480;
const HEIGHT: usize = 270;
const FRAMES: usize = 90;
const JOINTS: [usize; 2] = [30, 60];
/// Bytes of a picture with chroma of half the resolution; the height of chroma is rounded up.
const SIZE: usize = WIDTH * HEIGHT + 2 * (WIDTH / 2 * HEIGHT.div_ceil(2));

/// A piece of a film without cuts, as raw pictures.
fn film(dir: &Path) -> (PathBuf, bytes::Bytes) {
    let out = dir.join("film.yuv");
    let source = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/media/bigbuckbunny.mp4");
    let frames = FRAMES.to_string();
    let scale = format!("scale={WIDTH}:{HEIGHT},format=yuv420p");
    let arguments = [
        "-i",
        source,
        "-vf",
        &scale,
        "-frames:v",
        &frames,
        "-f",
        "rawvideo",
    ];
    ffmpeg(&arguments, &[], &out);
    let bytes = std::fs::read(&out).unwrap();
    assert_eq!(bytes.len(), FRAMES * SIZE);
    (out, bytes.into())
}

fn picture(film: &bytes::Bytes, number: usize) -> Frame {
    planes(
        &film.slice(number * SIZE..(number + 1) * SIZE),
        WIDTH,
        HEIGHT,
    )
}

/// The structural similarity of each frame with the film's, from 0 to 1.
fn similarities(file: &Path, film: &Path) -> Vec<f64> {
    let (size, film) = (format!("{WIDTH}x{HEIGHT}"), film.to_str().unwrap());
    let arguments = [
        "-v",
        "error",
        "-f",
        "rawvideo",
        "-pix_fmt",
        "yuv420p",
        "-s",
        &size,
        "-r",
        "25",
        "-i",
        film,
        "-lavfi",
        "[1:v]format=yuv420p[made];[made][0:v]ssim=stats_file=-",
        "-f",
        "null",
        "-",
        "-i",
    ];
    let text = String::from_utf8(output_of("ffmpeg", &arguments, file)).unwrap();
    let all = text.lines().filter_map(|line| {
        let value = line.split("All:").nth(1)?;
        value.split(' ').next()?.parse().ok()
    });
    all.collect()
}

/// The parts of a film between `cuts`, each encoded by itself, as one file in `dir`.
fn made(
    dir: &Path,
    container: Container,
    settings: &EncodeSettings,
    film: &bytes::Bytes,
    cuts: &[usize],
) -> PathBuf {
    let segments = cuts.windows(2).enumerate().map(|(part, ends)| {
        let file = dir.join(format!("part{part}"));
        let mut sink = engine()
            .encode(settings, &EncodeMode::Plain, &file)
            .expect("begun");
        for number in ends[0]..ends[1] {
            sink.push(&picture(film, number)).expect("pushed");
        }
        sink.finish().expect("finished");
        file
    });
    let segments: Vec<PathBuf> = segments.collect();
    let out = dir.join("out");
    let join = JoinSettings {
        container,
        coding: settings.coding,
        jpeg_quality: 90,
        frames: cuts.last().copied().unwrap_or(0) as u64,
        rate: settings.rate,
        samples: None,
    };
    engine().join(&segments, None, &join, &out).expect("joined");
    out
}

fn settings_of(codec: VideoCodec) -> EncodeSettings {
    EncodeSettings {
        coding: Coding {
            codec: Some(codec),
            alpha: false,
            profile: None,
        },
        width: WIDTH as u32,
        height: HEIGHT as u32,
        frames: 30,
        ..settings(FrameRate::new(25, 1).unwrap())
    }
}

const CODECS: [(Container, VideoCodec); 4] = [
    (Container::Mp4, VideoCodec::H264),
    (Container::Mp4, VideoCodec::H265),
    (Container::Mp4, VideoCodec::Av1),
    (Container::Webm, VideoCodec::Vp9),
];

#[test]
fn frames_beside_joints_are_as_good_as_others() {
    let scratch = tempfile::tempdir().unwrap();
    let (film_file, film) = film(scratch.path());
    let cuts = [0, JOINTS[0], JOINTS[1], FRAMES];
    let mut worse = Vec::new();
    for (container, codec) in CODECS {
        let dir = tempfile::tempdir().unwrap();
        let out = made(dir.path(), container, &settings_of(codec), &film, &cuts);
        let each = similarities(&out, &film_file);
        assert_eq!(each.len(), FRAMES, "{codec:?}");
        let mut sorted = each.clone();
        sorted.sort_by(f64::total_cmp);
        let median = sorted[FRAMES / 2];
        assert!(median > 0.9, "{codec:?}: another film, {median}");
        let beside = JOINTS.iter().flat_map(|joint| joint - 2..joint + 2);
        let worst = beside.map(|frame| each[frame]).fold(1.0, f64::min);
        if worst < median - 0.005 {
            worse.push(format!(
                "{codec:?}: {worst:.4} beside a joint, the median is {median:.4}"
            ));
        }
    }
    assert!(worse.is_empty(), "{worse:#?}");
}

#[test]
fn a_rate_that_is_asked_for_is_kept() {
    const KBPS: u32 = 300;
    let scratch = tempfile::tempdir().unwrap();
    let (_, film) = film(scratch.path());
    for (container, codec) in CODECS {
        let dir = tempfile::tempdir().unwrap();
        let settings = EncodeSettings {
            kbps: Some(KBPS),
            frames: FRAMES as u64,
            ..settings_of(codec)
        };
        let out = made(dir.path(), container, &settings, &film, &[0, FRAMES]);
        let bits = std::fs::metadata(out).unwrap().len() * 8;
        let kbps = bits * 25 / FRAMES as u64 / 1000;
        assert!((150..=450).contains(&kbps), "{codec:?}: {kbps} kbit/s");
    }
}

#[test]
fn no_frame_of_a_picture_full_of_detail_is_lost() {
    let mut state = 1_u32;
    let noise = std::iter::repeat_with(|| {
        state = state.wrapping_mul(1_664_525).wrapping_add(1_013_904_223);
        state.to_be_bytes()[0]
    });
    let film: bytes::Bytes = noise.take(SIZE * 30).collect::<Vec<u8>>().into();
    for (container, codec) in CODECS {
        let dir = tempfile::tempdir().unwrap();
        let settings = EncodeSettings {
            crf: 16,
            ..settings_of(codec)
        };
        // The join refuses a file with fewer.
        made(dir.path(), container, &settings, &film, &[0, 30]);
    }
}

#[test]
fn x265_encodes_narrow_and_short_frames() {
    let dir = tempfile::tempdir().unwrap();
    let file = dir.path().join("segment.mp4");
    for (width, height, preset, kbps) in [
        (16_usize, 16_usize, "veryfast", None),
        (32, 32, "veryfast", None),
        (40, 40, "veryfast", None),
        (48, 48, "veryfast", None),
        (48, 200, "veryfast", None),
        (64, 64, "veryfast", None),
        (200, 16, "placebo", None),
        (200, 16, "veryfast", Some(200_000)),
        (4216, 16, "ultrafast", None),
        (8192, 32, "ultrafast", None),
    ] {
        let settings = EncodeSettings {
            width: width as u32,
            height: height as u32,
            preset: preset.into(),
            kbps,
            frames: 10,
            ..settings_of(VideoCodec::H265)
        };
        let mut sink = engine()
            .encode(&settings, &EncodeMode::Plain, &file)
            .unwrap();
        for frame in 0..10 {
            let samples = (0..width * height * 3 / 2).map(|at| (at % width + frame) as u8);
            sink.push(&planes(&samples.collect(), width, height))
                .unwrap();
        }
        sink.finish().unwrap();
        let arguments =
            "-v error -count_frames -show_entries stream=width,height,nb_read_frames -of csv=p=0";
        let arguments: Vec<&str> = arguments.split(' ').collect();
        let found = String::from_utf8(output_of("ffprobe", &arguments, &file)).unwrap();
        assert!(
            found.starts_with(&format!("{width},{height},10")),
            "{found}"
        );
    }
}
