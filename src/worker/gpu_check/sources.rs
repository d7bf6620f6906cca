//! The sources of the cases, which need no decoder.

use std::f64::consts::TAU;

use cluster::model::Digest;

use super::cases::{Format, HEIGHT, WIDTH};
use crate::composition::SourceKind;
use crate::media::{Frame, FrameTable, MediaError, MediaInfo, VideoInfo, YuvColor};
use crate::render::rgba_frame;
use crate::render::yuv::i420_from_rgba;
use crate::timeline::Source;

/// A LUT that rotates the channels.
pub(super) const LUT: &str =
    "LUT_3D_SIZE 2\n0 0 0\n0 1 0\n0 0 1\n0 1 1\n1 0 0\n1 1 0\n1 0 1\n1 1 1\n";

/// Source `number` of a case: a video of three seconds, or else the LUT.
pub(super) fn describe(number: u8, kind: SourceKind) -> Source {
    let mut info = MediaInfo::of_table();
    if kind == SourceKind::Video {
        info.container = "mp4".to_owned();
        info.video = Some(VideoInfo {
            track: 0,
            codec: "h264".to_owned(),
            width: WIDTH,
            height: HEIGHT,
            coded_width: WIDTH,
            coded_height: HEIGHT,
            rotation: 0,
            mirrored: false,
            plain: false,
            color: YuvColor::OUTPUT,
            frames: FrameTable::constant(30, 1, 90),
        });
    }
    Source {
        digest: Digest([number; 32]),
        info,
    }
}

/// Frame `index` of a video: every hue, under a soft checkerboard that moves.
#[expect(
    clippy::cast_possible_truncation,
    clippy::cast_sign_loss,
    reason = "the levels are within 0 to 255"
)]
pub(super) fn frame(source: usize, index: u64, format: Format) -> Result<Frame, MediaError> {
    let wave = |cycles: f64| (cycles * TAU).sin();
    let phase = source as f64 * 0.4;
    let mut pixels: Vec<u8> = Vec::new();
    for y in (0..HEIGHT).map(f64::from) {
        for x in (0..WIDTH).map(f64::from) {
            let checker = wave((x + index as f64) / 23.0) * wave(y / 29.0 + phase);
            let hue = (x + y / 2.0) / f64::from(WIDTH) + phase;
            let level = |offset: f64| (128.0 + 65.0 * wave(hue + offset) + 55.0 * checker) as u8;
            pixels.extend([level(0.0), level(1.0 / 3.0), level(2.0 / 3.0), u8::MAX]);
        }
    }
    let rgba = rgba_frame(WIDTH, HEIGHT, pixels);
    match format {
        Format::Rgba => Ok(rgba),
        Format::I420 => Ok(i420_from_rgba(&rgba)),
        Format::Nv12 => i420_from_rgba(&rgba).to_nv12(),
    }
}
