//! Real footage, and the bounds on a shortcut's error in it.

use std::collections::BTreeMap;
use std::sync::Mutex;

use framelane::media::{Frame, Matrix, YuvColor};
use framelane::render::i420_frame;

/// The lowest PSNR of Y, U and V, in dB.
pub const MIN_PSNR: [f64; 3] = [45.0, 40.0, 40.0];
/// Codes by which the mean of 16×16 samples may move.
pub const MAX_BLOCK_SHIFT: f64 = 2.0;

/// A 720p frame of the vendored clip. `footage-jpeg.mp4` is full-range BT.601 with centred chroma.
pub fn footage(name: &str) -> Frame {
    static FRAMES: Mutex<BTreeMap<String, Frame>> = Mutex::new(BTreeMap::new());
    let decode = || {
        let jpeg = YuvColor {
            matrix: Matrix::Bt601,
            full_range: true,
            centered_chroma: true,
        };
        let (filter, color) = match name {
            "footage-jpeg.mp4" => ("colormatrix=bt709:bt601,format=yuvj420p", jpeg),
            _ => ("null", YuvColor::OUTPUT),
        };
        let clip = format!("{}/tests/media/bigbuckbunny.mp4", super::ROOT);
        let arguments = [
            "-ss",
            "2",
            "-i",
            &clip,
            "-vf",
            filter,
            "-frames:v",
            "1",
            "-f",
            "rawvideo",
            "-",
        ];
        let raw = chaos::measure::command("ffmpeg")
            .args(arguments)
            .output()
            .unwrap()
            .stdout;
        let (y, chroma) = raw.split_at(1280 * 720);
        let (u, v) = chroma.split_at(640 * 360);
        i420_frame(1280, 720, color, [y, u, v].map(<[u8]>::to_vec))
    };
    FRAMES
        .lock()
        .unwrap()
        .entry(name.to_owned())
        .or_insert_with(decode)
        .clone()
}

/// The planes of an I420 frame without padding.
pub fn samples(frame: &Frame) -> [Vec<u8>; 3] {
    [0, 1, 2].map(|n| {
        let [width, height] = [frame.width, frame.height].map(|side| side as usize >> n.min(1));
        let rows = frame.planes[n]
            .data
            .chunks(frame.planes[n].stride)
            .take(height);
        rows.map(|row| &row[..width]).collect::<Vec<_>>().concat()
    })
}

/// PSNR, the largest shift of a block's mean, and the largest error of a sample.
pub fn errors(actual: &[u8], expected: &[u8], width: usize) -> (f64, f64, f64) {
    let columns = width.div_ceil(16);
    let mut blocks = vec![0.0; columns * (actual.len() / width).div_ceil(16)];
    let (mut squares, mut largest) = (0.0, 0.0_f64);
    for (at, (actual, expected)) in actual.iter().zip(expected).enumerate() {
        let error = f64::from(*actual) - f64::from(*expected);
        squares += error * error;
        largest = largest.max(error.abs());
        blocks[at / width / 16 * columns + at % width / 16] += error / 256.0;
    }
    let psnr = 10.0 * (255.0 * 255.0 * actual.len() as f64 / squares).log10();
    (
        psnr,
        blocks.into_iter().map(f64::abs).fold(0.0, f64::max),
        largest,
    )
}
