//! Background removal. The result depends only on a view, a frame and its predecessors, and is computed on the CPU for both
//! backends. The caller runs the model.

mod estimate;
mod map;
mod refine;
mod search;
#[cfg(test)]
mod tests;
mod view;

use std::ops::Range;

use framelane_media::{Frame, PlaneBuffer};
use shaders::cpu::simd::{lerp, saturate};
use shaders::cpu::{Axis, Row};
use shaders::programs::composite::cpu::pack;
use shaders::simd;

pub use self::estimate::{Estimate, Verdict};
use self::map::{Map, stacked, stretch};
pub use self::view::View;
use crate::RenderError;
use crate::cpu::frames::{Bitmap, rgba};
use crate::pixels::{index, is_whole};

/// The width and height of the model's input and output.
pub const SIDE: usize = 256;

/// The people in a view of `frame`, as premultiplied RGBA of the frame's size. `estimate` is its own, and `previous` are
/// those of the same view in the source frames before it, the oldest first.
///
/// # Errors
/// When the frame is incomplete.
pub fn cut_out(
    frame: &Frame,
    estimate: &Estimate,
    previous: &[&Estimate],
) -> Result<Frame, RenderError> {
    let image = Bitmap::new(readable(frame)?);
    let size = (index(frame.width), index(frame.height));
    let mut pixels = PlaneBuffer::new(4 * size.0, size.1);
    (0..size.1).for_each(|y| pixels.row(y).fill(0));
    let person = refine::steadied(estimate, previous);
    if let Some(region) = refine::region(&person) {
        let colors = estimate
            .colors
            .each_ref()
            .map(|channel| channel.cropped(&region));
        let coefficients = refine::guided(&colors, &person.cropped(&region));
        let surroundings = refine::surroundings(&colors, &coefficients);
        let [columns, rows] = region;
        let across = Scale::new(columns, person.size.0, &estimate.part[0]);
        let down = Scale::new(rows, person.size.1, &estimate.part[1]);
        let mut coefficients = stacked(&coefficients).resample(across.filter(), down.filter());
        let mut image = image.rows(across.part.clone()).with_alpha();
        let (mut row, mut factors) = (image.buffer(), coefficients.buffer());
        let mut matte = vec![0.0; image.width];
        for (line, y) in down.part.clone().enumerate() {
            image.read(y, &mut row);
            coefficients.read(line, &mut factors);
            simd!(alpha_row(&row, &factors, &mut matte));
            remove_spill(
                &mut row,
                &matte,
                &surroundings,
                &across,
                &down.neighbours(line),
            );
            for channel in &mut row {
                simd!(multiply(channel, &matte));
            }
            pack(&row, &mut pixels.row(y)[4 * across.part.start..]);
        }
    }
    Ok(rgba(size, pixels))
}

/// The frame as complete I420 or RGBA.
fn readable(frame: &Frame) -> Result<Frame, RenderError> {
    let planar = frame.deinterleaved().ok();
    planar
        .filter(|frame| is_whole(frame) && frame.width > 0 && frame.height > 0)
        .ok_or_else(|| RenderError::Picture("incomplete frame".to_owned()))
}

#[inline(always)]
fn alpha_row(row: &Row, factors: &Row, matte: &mut [f32]) {
    let [r, g, b, _] = row.each_ref().map(|channel| &channel[..matte.len()]);
    let [red, green, blue, offset] = factors.each_ref().map(|channel| &channel[..matte.len()]);
    for (x, alpha) in matte.iter_mut().enumerate() {
        *alpha = refine::alpha([r[x], g[x], b[x]], [red[x], green[x], blue[x], offset[x]]);
    }
}

#[inline(always)]
fn multiply(values: &mut [f32], factors: &[f32]) {
    for (value, factor) in values.iter_mut().zip(factors) {
        *value *= factor;
    }
}

/// Takes the background's colour out of the partly transparent pixels of a row, as in Forte and Pitié's estimator
/// (<https://doi.org/10.1109/ICIP42928.2021.9506164>).
fn remove_spill(
    row: &mut Row,
    matte: &[f32],
    surroundings: &[[Map; 4]; 2],
    across: &Scale,
    rows: &Neighbours,
) {
    /// Pixels that are tested together, because few are partly transparent.
    const BLOCK: usize = 16;
    /// The weight of a pixel's own colour, which decides only where nothing else does.
    const OWN_WEIGHT: f32 = 1e-6;
    let is_partial = |alpha: f32| (alpha > 0.0) & (alpha < 1.0);
    for (block, alphas) in matte.chunks(BLOCK).enumerate() {
        if !alphas
            .iter()
            .fold(false, |any, alpha| any | is_partial(*alpha))
        {
            continue;
        }
        for (x, &alpha) in (block * BLOCK..).zip(alphas) {
            // The source's own transparency has no background behind it.
            if !is_partial(alpha) || row[3][x] < 1.0 {
                continue;
            }
            let columns = across.neighbours(x);
            let sample = |map: &Map| {
                let across = |y: usize| {
                    lerp(
                        map.row(y)[columns.before],
                        map.row(y)[columns.after],
                        columns.fraction,
                    )
                };
                lerp(across(rows.before), across(rows.after), rows.fraction)
            };
            let [people, background] = surroundings
                .each_ref()
                .map(|sums| sums.each_ref().map(sample));
            for (channel, values) in row[..3].iter_mut().enumerate() {
                let mixed = values[x];
                let mean =
                    |sums: [f32; 4]| (sums[channel] + OWN_WEIGHT * mixed) / (sums[3] + OWN_WEIGHT);
                let (front, back) = (mean(people), mean(background));
                values[x] = saturate(front + alpha * (mixed - lerp(back, front, alpha)));
            }
        }
    }
}

/// The two samples around a position, and how far it is from the first to the second.
struct Neighbours {
    before: usize,
    after: usize,
    fraction: f32,
}

/// One axis of a region of the small copy, and the pixels of the frame that lie within it.
struct Scale {
    region: Range<usize>,
    part: Range<usize>,
    /// The first pixel of the copy.
    origin: usize,
    /// Samples of the copy per pixel.
    step: f64,
}

impl Scale {
    fn new(region: Range<usize>, samples: usize, view: &Range<usize>) -> Self {
        let (origin, pixels) = (view.start, view.len());
        Self {
            part: origin + (region.start * pixels).div_ceil(samples)
                ..origin + region.end * pixels / samples,
            origin,
            step: samples as f64 / pixels as f64,
            region,
        }
    }

    /// The position in the region of a position in the part.
    fn position(&self, pixels: f64) -> f64 {
        ((self.part.start - self.origin) as f64 + pixels) * self.step - self.region.start as f64
    }

    fn filter(&self) -> Axis {
        let edges = (self.position(0.0), self.position(self.part.len() as f64));
        stretch(edges, self.region.len(), self.part.len())
    }

    #[expect(
        clippy::cast_possible_truncation,
        clippy::cast_sign_loss,
        reason = "it is within the region"
    )]
    fn neighbours(&self, pixel: usize) -> Neighbours {
        let position = (self.position(pixel as f64 + 0.5) - 0.5).max(0.0);
        let before = position as usize;
        Neighbours {
            before,
            after: (before + 1).min(self.region.len() - 1),
            fraction: (position - before as f64) as f32,
        }
    }
}
