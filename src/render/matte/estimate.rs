//! Where the model sees people in one frame.

use std::ops::Range;

use framelane_media::{Frame, PixelFormat};
use shaders::cpu::Rows;
use shaders::cpu::simd::saturate;
use shaders::programs::planes::cpu::yuv_to_rgb;

use super::map::{Map, Part, Size, convolved, resized, stacked, stretch};
use super::{SIDE, readable};
use crate::RenderError;
use crate::cpu::frames::{Bitmap, sample_plane};
use crate::pixels::{index, plane_size};
use crate::yuv::rgb_matrix;

/// The longer side of the copy in which the matte is computed, and radii are measured.
const WORKING_SIDE: usize = 640;
/// The blur that keeps noise from counting as motion: a Gaussian with a sigma of 1.5.
const NOISE_BLUR: [f32; 9] = [0.029, 0.135, 0.411, 0.801, 1.0, 0.801, 0.411, 0.135, 0.029];
/// The margin around the people for the second inference: a fraction of their extent, and at least one of the frame.
const MARGIN: f64 = 0.15;
const MIN_MARGIN: f64 = 0.06;
/// The largest share of undecided values among those that may be people.
const MAX_UNDECIDED: f64 = 0.15;

/// The model's result for one frame, with a small copy of that frame.
#[derive(Debug, Clone)]
pub struct Estimate {
    pub(super) colors: [Map; 3],
    pub(super) denoised: [Map; 3],
    /// The probability of a person.
    pub(super) person: Map,
    verdict: Verdict,
}

/// What the model makes of a frame.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Verdict {
    /// People with a clear outline.
    Clear,
    /// People without one.
    Blurry,
    /// No person.
    Nobody,
}

impl Estimate {
    /// The memory of one, at most.
    pub const BYTES: u64 = (7 * size_of::<f32>() * WORKING_SIDE * WORKING_SIDE) as u64;

    /// Runs the model on the whole frame, and again on the mirrored part with the people, which it then sees in more
    /// detail. `infer` takes three planes of [`SIDE`]² values from 0 to 1, and returns one.
    ///
    /// # Errors
    /// Those of `infer`, or an incomplete frame.
    pub fn new<E: From<RenderError>>(
        frame: &Frame,
        mut infer: impl FnMut(Vec<f32>) -> Result<Vec<f32>, E>,
    ) -> Result<Self, E> {
        let colors: [Map; 3] = Map::collect(reduced(&readable(frame)?));
        let size = colors[0].size;
        let mut infer = |input: Vec<f32>| -> Result<Vec<f32>, E> {
            let mut output = infer(input)?;
            output.resize(SIDE * SIDE, 0.0);
            output
                .iter_mut()
                .for_each(|value| *value = saturate(*value));
            Ok(output)
        };
        let first = Map::new(
            (SIDE, SIDE),
            infer(tensor(&colors, &[0..size.0, 0..size.1]))?,
        );
        let mut person = vec![0.0; size.0 * size.1];
        if let Some(part) = around_people(&first, size) {
            let second = Map::new(
                (SIDE, SIDE),
                mirrored(infer(mirrored(tensor(&colors, &part)))?),
            );
            add_half(&mut person, size.0, second, part);
        }
        let undecided = count(&first, |value| value > 0.1 && value < 0.9);
        let is_blurry = undecided > MAX_UNDECIDED * count(&first, |value| value > 0.1);
        add_half(&mut person, size.0, first, [0..size.0, 0..size.1]);
        let person = Map::new(size, person);
        let verdict = if count(&person, |value| value > 0.5) == 0.0 {
            Verdict::Nobody
        } else if is_blurry {
            Verdict::Blurry
        } else {
            Verdict::Clear
        };
        Ok(Self {
            denoised: convolved(stacked(&colors), NOISE_BLUR),
            verdict,
            colors,
            person,
        })
    }

    /// Whether the model has found people, and their outline.
    #[must_use]
    pub fn verdict(&self) -> Verdict {
        self.verdict
    }
}

/// The frame over black, area-averaged to at most [`WORKING_SIDE`].
fn reduced(frame: &Frame) -> Rows {
    let (width, height) = (index(frame.width), index(frame.height));
    let longer = width.max(height).max(WORKING_SIDE);
    let side = |length: usize| ((length * WORKING_SIDE + longer / 2) / longer).max(1);
    let size = (side(width), side(height));
    let PixelFormat::I420(color) = frame.format else {
        return resized(Bitmap::opaque(frame.clone()).all_rows(), size);
    };
    let planes = [0, 1, 2].map(|plane| {
        let samples = plane_size(frame, plane);
        let subsampling = if plane == 0 { 1.0 } else { 2.0 };
        let axis = |pixels: usize, samples: u32, count| {
            stretch((0.0, pixels as f64 / subsampling), index(samples), count)
        };
        let axes = [
            axis(width, samples.0, size.0),
            axis(height, samples.1, size.1),
        ];
        sample_plane(&frame.planes[plane], axes)
    });
    yuv_to_rgb(planes, rgb_matrix(color))
}

/// The model's input for a part of the image.
fn tensor(colors: &[Map; 3], [columns, rows]: &Part) -> Vec<f32> {
    let (width, height) = colors[0].size;
    let axis =
        |part: &Range<usize>, length| stretch((part.start as f64, part.end as f64), length, SIDE);
    let planes: [Map; 3] =
        Map::collect(stacked(colors).resample(axis(columns, width), axis(rows, height)));
    planes.each_ref().map(|plane| &plane.values[..]).concat()
}

fn mirrored(mut planes: Vec<f32>) -> Vec<f32> {
    planes.chunks_exact_mut(SIDE).for_each(<[f32]>::reverse);
    planes
}

fn count(map: &Map, matches: impl Fn(f32) -> bool) -> f64 {
    map.values.iter().filter(|value| matches(**value)).count() as f64
}

/// The bounding box of the people in the model's `output`, with its margin, in an image of `size`.
#[expect(
    clippy::cast_possible_truncation,
    clippy::cast_sign_loss,
    reason = "the edges are within the image"
)]
fn around_people(output: &Map, size: Size) -> Option<Part> {
    let [columns, rows] = output.bounds(0.5)?;
    let widened = |people: Range<usize>, length: usize| {
        let [start, end] = [people.start, people.end].map(|edge| edge as f64 / SIDE as f64);
        let margin = (MARGIN * (end - start)).max(MIN_MARGIN);
        let edge = |fraction: f64| fraction.clamp(0.0, 1.0) * length as f64;
        edge(start - margin).floor() as usize..edge(end + margin).ceil() as usize
    };
    Some([widened(columns, size.0), widened(rows, size.1)])
}

/// Adds half of the model's `output` to a part of `sum`, whose rows have this `width`.
fn add_half(sum: &mut [f32], width: usize, output: Map, [columns, rows]: Part) {
    let [output] = Map::collect(resized(stacked(&[output]), (columns.len(), rows.len())));
    for (y, row) in sum
        .chunks_exact_mut(width)
        .skip(rows.start)
        .take(rows.len())
        .enumerate()
    {
        for (total, value) in row[columns.clone()].iter_mut().zip(output.row(y)) {
            *total += value / 2.0;
        }
    }
}
