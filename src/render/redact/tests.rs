use framelane_media::{Plane, WindowAxis};
use framelane_timeline::{Matrix, YuvColor};

use super::*;
use crate::pixels::{i420_frame, rgba_frame};
use crate::reference::rgba_from_i420;

/// Odd, so that the last chroma samples cover one pixel.
const WIDTH: u32 = 41;
const HEIGHT: u32 = 21;
const STYLES: [RedactStyle; 3] = [RedactStyle::Pixelate, RedactStyle::Blur, RedactStyle::Fill];
const COLOR: Rgba = Rgba {
    r: 200,
    g: 30,
    b: 90,
    a: 255,
};

/// The pixels from the left and top to the right and bottom of `edges`.
fn region(edges: [f64; 4], columns: u32, rows: u32, style: RedactStyle) -> HiddenRegion {
    let [left, top, right, bottom] = edges;
    HiddenRegion {
        area: Rect {
            x: left / f64::from(WIDTH),
            y: top / f64::from(HEIGHT),
            width: (right - left) / f64::from(WIDTH),
            height: (bottom - top) / f64::from(HEIGHT),
        },
        columns,
        rows,
        style,
        color: COLOR,
    }
}

/// A frame with padded rows. `sample` takes the pixel at which a sample starts.
fn frame(channels: &[usize], sample: impl Fn(u32, u32) -> u8) -> Frame {
    let planes = channels.iter().enumerate().map(|(number, channels)| {
        let step = if number == 0 { 1 } else { 2 };
        let stride = index(WIDTH) * channels + 3;
        let mut data = Vec::new();
        for y in (0..HEIGHT).step_by(step) {
            let end = data.len() + stride;
            for x in (0..WIDTH).step_by(step) {
                data.extend(std::iter::repeat_n(sample(x, y), *channels));
            }
            data.resize(end, 0);
        }
        Plane {
            data: data.into(),
            stride,
        }
    });
    Frame {
        width: WIDTH,
        height: HEIGHT,
        format: match channels {
            [4] => PixelFormat::Rgba,
            _ => PixelFormat::I420(YuvColor::OUTPUT),
        },
        planes: planes.collect(),
    }
}

/// Every channel of every plane at a pixel.
fn pixel(frame: &Frame, channels: &[usize], x: u32, y: u32) -> Vec<u8> {
    let mut samples = Vec::new();
    for (number, plane) in frame.planes.iter().enumerate() {
        let step = if number == 0 { 1 } else { 2 };
        let start = index(y / step) * plane.stride + index(x / step) * channels[number];
        samples.extend_from_slice(&plane.data[start..start + channels[number]]);
    }
    samples
}

fn pixels() -> impl Iterator<Item = (u32, u32)> {
    (0..HEIGHT).flat_map(|y| (0..WIDTH).map(move |x| (x, y)))
}

#[test]
fn a_region_covers_every_sample_that_it_touches_and_no_other() {
    // Cells of this pattern have a mean far from both of its values.
    let pattern = |x: u32, y: u32| {
        if (x / 2 + y / 2).is_multiple_of(2) {
            0
        } else {
            250
        }
    };
    let layouts: [&[usize]; 3] = [&[4], &[1, 1, 1], &[1, 2]];
    // The region, its margin, and what it covers in RGBA and in 4:2:0.
    for (edges, margin, in_rgba, in_yuv) in [
        ([4.0, 2.0, 20.0, 10.0], 0, [4, 2, 20, 10], [4, 2, 20, 10]),
        ([5.9, 3.5, 20.1, 11.0], 0, [5, 3, 21, 11], [4, 2, 22, 12]),
        ([23.0, 9.0, 41.0, 21.0], 0, [23, 9, 41, 21], [22, 8, 41, 21]),
        ([1.0, 6.0, 20.0, 12.0], 3, [0, 3, 23, 15], [0, 2, 24, 16]),
    ] {
        for channels in layouts {
            let [left, top, right, bottom] = if channels == [4] { in_rgba } else { in_yuv };
            let source = frame(channels, pattern);
            for style in STYLES {
                let hidden = redacted(&source, &[region(edges, 2, 1, style)], margin).unwrap();
                for (x, y) in pixels() {
                    let is_inside = (left..right).contains(&x) && (top..bottom).contains(&y);
                    let found = pixel(&hidden, channels, x, y);
                    let mut changes = found.iter().map(|sample| *sample != pattern(x, y));
                    assert!(
                        changes.all(|is_changed| is_changed == is_inside),
                        "{edges:?} in {channels:?} as {style:?}: ({x}, {y}) is {found:?}"
                    );
                }
            }
        }
    }
}

#[test]
fn only_the_means_of_the_cells_remain() {
    // Four cells of 8 × 8 pixels with means of 40, 80, 120 and 160.
    let mean = |x: u32, y: u32| 40 + 40 * u8::from(x >= 12) + 80 * u8::from(y >= 10);
    let striped = |x: u32, y: u32| mean(x, y) - 30 + 60 * u8::from(x % 4 < 2);
    let layouts: [&[usize]; 3] = [&[4], &[1, 1, 1], &[1, 2]];
    for channels in layouts {
        let hide = |source: &Frame, style| {
            redacted(source, &[region([4.0, 2.0, 20.0, 18.0], 2, 2, style)], 0).unwrap()
        };
        let flat = frame(channels, mean);
        let detailed = frame(channels, striped);
        let pixelated = hide(&detailed, RedactStyle::Pixelate);
        let [blurred, blurred_flat] = [&detailed, &flat].map(|one| hide(one, RedactStyle::Blur));
        for (x, y) in pixels().filter(|(x, y)| (4..20).contains(x) && (2..18).contains(y)) {
            let at = |frame: &Frame| pixel(frame, channels, x, y);
            assert_eq!(at(&pixelated), at(&flat), "({x}, {y})");
            assert_eq!(at(&blurred), at(&blurred_flat), "({x}, {y})");
        }
        // From one cell's centre to the next: 40 + 40 × (x + ½ − 8) / 8.
        let ramp = [7, 9, 11, 15, 16].map(|x| pixel(&blurred, channels, x, 2)[0]);
        assert_eq!(ramp, [40, 48, 58, 78, 80]);
        assert_eq!(pixel(&blurred, channels, 4, 10)[0], 85);
    }
}

#[test]
fn a_fill_has_its_colour_in_every_colour_space() {
    for matrix in [Matrix::Bt601, Matrix::Bt709] {
        for full_range in [false, true] {
            let space = YuvColor {
                matrix,
                full_range,
                ..YuvColor::OUTPUT
            };
            let source = i420_frame(2, 2, space, [vec![0; 4], vec![0], vec![0]]);
            let all = region([0.0, 0.0, 41.0, 21.0], 1, 1, RedactStyle::Fill);
            for source in [source.to_nv12().unwrap(), source] {
                let filled = redacted(&source, &[all], 0).unwrap();
                let rgba = rgba_from_i420(&filled.deinterleaved().unwrap(), space);
                for (found, expected) in rgba.planes[0].data.iter().zip([200, 30, 90, 255]) {
                    assert!(found.abs_diff(expected) <= 2, "{space:?}: {found}");
                }
            }
        }
    }
}

#[test]
fn a_window_shows_the_mean_of_a_whole_cell() {
    let overview = frame(&[4], |x, _| if x < 10 { 0 } else { 200 });
    let cell = region([0.0, 0.0, 20.0, 21.0], 1, 1, RedactStyle::Pixelate);
    // Ten pixels of the bright half of that cell, and ten beyond it.
    let axis = |pixels, edges| WindowAxis {
        pixels,
        edges,
        crop: [0.0, 1.0],
    };
    let window = Window {
        columns: axis(20, [18.0 / 41.0, 22.0 / 41.0]),
        rows: axis(1, [0.4, 0.5]),
    };
    let magnified = rgba_frame(20, 1, vec![200; 80]);
    let hidden = redacted_window(&magnified, &window, &overview, &[cell]).unwrap();
    assert_eq!(
        hidden.planes[0].data.to_vec(),
        [[100_u8; 40], [200; 40]].concat()
    );
}

#[test]
fn a_truncated_frame_is_an_error() {
    let mut truncated = frame(&[1, 1, 1], |_, _| 0);
    truncated.planes[2].data.truncate(9);
    let all = region([0.0, 0.0, 41.0, 21.0], 1, 1, RedactStyle::Blur);
    assert!(redacted(&truncated, &[all], 0).is_err());
}
