//! Where the model sees people in one frame.

use std::ops::Range;

use framelane_media::{Frame, PixelFormat};
use shaders::programs::planes::cpu::yuv_to_rgb;

use super::map::{Map, Part, Size, convolved, stacked, stretch, stretched};
use super::search::{Finding, Infer};
use super::{View, readable};
use crate::RenderError;
use crate::cpu::frames::{Bitmap, sample_plane};
use crate::pixels::{index, plane_size};
use crate::yuv::rgb_matrix;

/// The longer side of the copy in which the matte is computed, and radii are measured.
const WORKING_SIDE: usize = 640;
/// A part of the frame is reduced like the whole, so that it costs no more, but not below this longer side.
const MIN_WORKING_SIDE: usize = 480;
/// The share of a person that the whole frame may lack against a view. If it lacks more, it has found someone else.
const MAX_LOST_IN_WHOLE: f64 = 0.5;
/// The same for tiles, which lose the shoulders of a person who is wider than one.
const MAX_LOST_IN_TILES: f64 = 0.1;
/// The blur that keeps noise from counting as motion: a Gaussian with a sigma of 1.5.
const NOISE_BLUR: [f32; 9] = [0.029, 0.135, 0.411, 0.801, 1.0, 0.801, 0.411, 0.135, 0.029];

/// The model's result for a view of one frame, with a small copy of that view.
#[derive(Debug, Clone)]
pub struct Estimate {
    /// The view's pixels in the frame.
    pub(super) part: Part,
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

    /// Finds the people in a `view` of the frame. `infer` takes three planes of [`SIDE`](super::SIDE)² values from 0 to 1,
    /// and returns one.
    ///
    /// # Errors
    /// Those of `infer`, or an incomplete frame.
    pub fn new<E: From<RenderError>>(
        frame: &Frame,
        view: View,
        mut infer: impl FnMut(Vec<f32>) -> Result<Vec<f32>, E>,
    ) -> Result<Self, E> {
        let frame = readable(frame)?;
        let part = view.pixels(size_of_frame(&frame));
        let colors = reduced(&frame, &part);
        let mut finding = Finding::of_image(&colors, &mut infer)?;
        if finding.verdict() != Verdict::Clear && view != View::WHOLE {
            let other = in_whole_frame(&frame, &part, colors[0].size, &mut infer)?;
            if other.verdict() == Verdict::Clear && other.improves(&finding, MAX_LOST_IN_WHOLE) {
                finding = other;
            }
        }
        if !finding.is_settled()
            && let Some(other) = Finding::of_tiles(&colors, &mut infer)?
            && other.improves(&finding, MAX_LOST_IN_TILES)
        {
            finding = other;
        }
        Ok(Self {
            denoised: convolved(stacked(&colors), NOISE_BLUR),
            verdict: finding.verdict(),
            person: finding.person,
            part,
            colors,
        })
    }

    /// Whether the model has found people, and their outline.
    #[must_use]
    pub fn verdict(&self) -> Verdict {
        self.verdict
    }
}

fn size_of_frame(frame: &Frame) -> Size {
    (index(frame.width), index(frame.height))
}

/// The people that the model finds in `part` when it sees the whole frame, at `size`. A part may show too little of a person.
fn in_whole_frame<E>(
    frame: &Frame,
    [columns, rows]: &Part,
    size: Size,
    infer: &mut impl Infer<E>,
) -> Result<Finding, E> {
    let (width, height) = size_of_frame(frame);
    let colors = reduced(frame, &[0..width, 0..height]);
    let copy = colors[0].size;
    let edges = [
        scaled(columns, copy.0 as f64 / width as f64),
        scaled(rows, copy.1 as f64 / height as f64),
    ];
    Ok(Finding::of_image(&colors, infer)?.cropped(edges, size))
}

fn scaled(span: &Range<usize>, scale: f64) -> (f64, f64) {
    (span.start as f64 * scale, span.end as f64 * scale)
}

/// A part of the frame over black, area-averaged to at most [`WORKING_SIDE`].
fn reduced(frame: &Frame, [columns, rows]: &Part) -> [Map; 3] {
    let longer = columns.len().max(rows.len());
    let like_whole = longer * WORKING_SIDE / index(frame.width.max(frame.height));
    let target = like_whole.max(MIN_WORKING_SIDE).min(longer);
    let side = |length: usize| ((length * target + longer / 2) / longer).max(1);
    let size = (side(columns.len()), side(rows.len()));
    let PixelFormat::I420(color) = frame.format else {
        let edges = [scaled(columns, 1.0), scaled(rows, 1.0)];
        let image = Bitmap::opaque(frame.clone()).all_rows();
        return Map::collect(stretched(image, edges, size));
    };
    let planes = [0, 1, 2].map(|plane| {
        let samples = plane_size(frame, plane);
        let scale = if plane == 0 { 1.0 } else { 0.5 };
        let axes = [
            stretch(scaled(columns, scale), index(samples.0), size.0),
            stretch(scaled(rows, scale), index(samples.1), size.1),
        ];
        sample_plane(&frame.planes[plane], axes)
    });
    Map::collect(yuv_to_rgb(planes, rgb_matrix(color)))
}
