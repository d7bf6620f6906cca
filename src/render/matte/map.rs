//! Planes of floats, and the filters that a matte is computed with.

use std::array;
use std::ops::Range;
use std::sync::Arc;

use shaders::cpu::{Axis, Channel, Rows};
use shaders::simd;

/// Values that are computed together.
const LANES: usize = 64;

/// Width and height.
pub(super) type Size = (usize, usize);

/// Columns and rows.
pub(super) type Part = [Range<usize>; 2];

/// One channel of a small image. Clones share the values.
#[derive(Debug, Clone)]
pub(super) struct Map {
    pub(super) size: Size,
    pub(super) values: Arc<Vec<f32>>,
}

impl Map {
    pub(super) fn new(size: Size, values: Vec<f32>) -> Self {
        Self {
            size,
            values: Arc::new(values),
        }
    }

    /// The first `N` channels of `rows`.
    pub(super) fn collect<const N: usize>(mut rows: Rows) -> [Self; N] {
        let mut planes: [Vec<f32>; N] =
            array::from_fn(|_| Vec::with_capacity(rows.width * rows.height));
        let mut row = rows.buffer();
        for y in 0..rows.height {
            rows.read(y, &mut row);
            for (plane, channel) in planes.iter_mut().zip(&row) {
                plane.extend_from_slice(channel);
            }
        }
        planes.map(|values| Self::new(rows.size(), values))
    }

    pub(super) fn cropped(&self, [columns, rows]: &Part) -> Self {
        let values: Vec<_> = rows
            .clone()
            .map(|y| &self.row(y)[columns.clone()])
            .collect();
        Self::new((columns.len(), rows.len()), values.concat())
    }

    /// The bounding box of the values above `threshold`.
    pub(super) fn bounds(&self, threshold: f32) -> Option<Part> {
        let (mut columns, mut rows) = (vec![false; self.size.0], vec![false; self.size.1]);
        for (y, row) in rows.iter_mut().enumerate() {
            for (column, value) in columns.iter_mut().zip(self.row(y)) {
                *column |= *value > threshold;
                *row |= *value > threshold;
            }
        }
        let range = |above: &[bool]| {
            Some(above.iter().position(|is| *is)?..above.iter().rposition(|is| *is)? + 1)
        };
        Some([range(&columns)?, range(&rows)?])
    }

    pub(super) fn row(&self, y: usize) -> &[f32] {
        &self.values[y * self.size.0..][..self.size.0]
    }
}

/// An image with up to four channels, which `formula` computes from the values of `inputs` at each pixel.
pub(super) fn combined<const N: usize, const M: usize>(
    inputs: [&Map; N],
    formula: impl Fn([f32; N]) -> [f32; M] + 'static,
) -> Rows {
    let inputs = inputs.map(Map::clone);
    Rows::new(inputs[0].size, M, move |y, row| {
        let mut channels = row.iter_mut();
        let outputs = array::from_fn(|_| {
            channels
                .next()
                .map_or(&mut [][..], |channel| &mut channel[..])
        });
        simd!(combine_row(
            inputs.each_ref().map(|input| input.row(y)),
            outputs,
            &formula
        ));
    })
}

#[inline(always)]
fn combine_row<const N: usize, const M: usize>(
    inputs: [&[f32]; N],
    mut outputs: [&mut [f32]; M],
    formula: &impl Fn([f32; N]) -> [f32; M],
) {
    // On the stack, the compiler sees that outputs do not overlap inputs.
    let width = inputs[0].len();
    let mut before = [[0.0; LANES]; N];
    let mut after = [[0.0; LANES]; M];
    for start in (0..width).step_by(LANES) {
        let length = LANES.min(width - start);
        for (block, input) in before.iter_mut().zip(inputs) {
            copy(&input[start..][..length], block);
        }
        for x in 0..LANES {
            let mut values = [0.0; N];
            for (value, block) in values.iter_mut().zip(&before) {
                *value = block[x];
            }
            for (block, value) in after.iter_mut().zip(formula(values)) {
                block[x] = value;
            }
        }
        for (output, block) in outputs.iter_mut().zip(&after) {
            copy(&block[..length], &mut output[start..]);
        }
    }
}

/// Copies `from` to the start of `to`; a whole block without a call.
#[inline(always)]
fn copy(from: &[f32], to: &mut [f32]) {
    match (from.first_chunk::<LANES>(), to.first_chunk_mut()) {
        (Some(from), Some(to)) => *to = *from,
        _ => to[..from.len()].copy_from_slice(from),
    }
}

/// Up to four maps as the channels of an image.
pub(super) fn stacked<const N: usize>(maps: &[Map; N]) -> Rows {
    let maps = maps.clone();
    Rows::new(maps[0].size, N, move |y, row| {
        for (channel, map) in row.iter_mut().zip(&maps) {
            channel.copy_from_slice(map.row(y));
        }
    })
}

/// The filter that stretches the inputs from `start` to `end`, of `length`, to `count` outputs. It averages areas where it
/// reduces, and is bilinear where it enlarges.
#[expect(
    clippy::cast_possible_truncation,
    reason = "coordinates are within the image"
)]
pub(super) fn stretch((start, end): (f64, f64), length: usize, count: usize) -> Axis {
    let step = (end - start) / count as f64;
    let width = step.max(1.0);
    Axis::new(count, (0, length as i64 - 1), |output| {
        let from = start + (output as f64 + 0.5) * step - width / 2.0;
        let to = from + width;
        let inputs = from.floor() as i64..to.ceil() as i64;
        let overlap =
            move |input: i64| (to.min(input as f64 + 1.0) - from.max(input as f64)) / width;
        (inputs.start, inputs.map(overlap))
    })
}

/// The whole image at another size.
pub(super) fn resized(rows: Rows, size: Size) -> Rows {
    let edges = [(0.0, rows.width as f64), (0.0, rows.height as f64)];
    stretched(rows, edges, size)
}

/// The part of an image between two columns and two rows, at another size.
pub(super) fn stretched(rows: Rows, [across, down]: [(f64, f64); 2], size: Size) -> Rows {
    let horizontal = stretch(across, rows.width, size.0);
    let vertical = stretch(down, rows.height, size.1);
    rows.resample(horizontal, vertical)
}

/// The first `N` channels of `rows`, convolved along both axes with a centred kernel. Edges repeat.
pub(super) fn convolved<const N: usize, const TAPS: usize>(
    mut rows: Rows,
    kernel: [f32; TAPS],
) -> [Map; N] {
    let (width, height) = rows.size();
    let radius = TAPS / 2;
    let total: f32 = kernel.iter().sum();
    let kernel = kernel.map(|weight| weight / total);
    let mut row = rows.buffer();
    let stride = width.next_multiple_of(LANES);
    let mut padded = vec![0.0; stride + 2 * radius];
    let mut filtered = Channel::new(stride);
    // The latest rows after the horizontal pass.
    let mut rings: [[Channel; TAPS]; N] =
        array::from_fn(|_| array::from_fn(|_| Channel::new(stride)));
    let mut planes: [Vec<f32>; N] = array::from_fn(|_| Vec::with_capacity(width * height));
    for next in 0..height + radius {
        if next < height {
            rows.read(next, &mut row);
            for (ring, channel) in rings.iter_mut().zip(&row) {
                padded[..radius].fill(channel[0]);
                padded[radius..][..width].copy_from_slice(channel);
                padded[radius + width..].fill(channel[width - 1]);
                let shifted = array::from_fn(|tap| &padded[tap..]);
                simd!(weighted_sum(shifted, kernel, &mut ring[next % TAPS]));
            }
        }
        let Some(y) = next.checked_sub(radius) else {
            continue;
        };
        for (plane, ring) in planes.iter_mut().zip(&rings) {
            let around = array::from_fn(|tap| {
                &ring[(y + tap).saturating_sub(radius).min(height - 1) % TAPS][..]
            });
            simd!(weighted_sum(around, kernel, &mut filtered));
            plane.extend_from_slice(&filtered[..width]);
        }
    }
    planes.map(|values| Map::new((width, height), values))
}

/// The length of `out` is a multiple of [`LANES`].
#[inline(always)]
fn weighted_sum<const TAPS: usize>(rows: [&[f32]; TAPS], kernel: [f32; TAPS], out: &mut [f32]) {
    for (block, out) in out.as_chunks_mut::<LANES>().0.iter_mut().enumerate() {
        let mut sums = [0.0; LANES];
        // Indexed, because release builds do not inline nested `zip`s here, and then do not vectorise.
        for tap in 0..TAPS {
            let (values, weight) = (&rows[tap].as_chunks::<LANES>().0[block], kernel[tap]);
            for lane in 0..LANES {
                sums[lane] += values[lane] * weight;
            }
        }
        *out = sums;
    }
}
