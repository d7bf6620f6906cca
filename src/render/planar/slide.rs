//! Layers that only slide, such as a photo with its corners and shadow. The last stage is converted to 4:4:4 with alpha
//! once. Each frame shifts those planes in integers, and the same filter subsamples the chroma.

use std::sync::Arc;

use framelane_media::{Plane, PlaneBuffer};
use framelane_timeline::scene::Homography;
use shaders::cpu::Rows;
use shaders::programs::planes::cpu::{RGB_TO_BT709, store_component};
use shaders::simd;

use super::PlanarCompositor;
use crate::cache::{FrameCache, PictureKey};
use crate::graph::{Draw, Source};
use crate::occlusion::is_opaque;
use crate::offscreen::Offscreen;
use crate::overlay::{Overlay, PreparedOverlay};
use crate::pixels::{index, whole};
use crate::{Picture, PixelRect, damage};

/// The largest stage, in canvases. All of it is converted, however little of it shows.
const MAX_CANVASES: usize = 2;
/// Transparent samples on each side: the rectangle of an overlay is rounded outwards, and the chroma filter reads beyond it.
const MARGIN: usize = 6;
/// A position is rounded to this many steps per pixel.
const STEPS: u16 = 128;
const ALPHA: [f32; 4] = [0.0, 0.0, 0.0, 255.0];

/// Premultiplied Y, U and V, and alpha, of pictures after their stages.
pub(super) type Slides = FrameCache<(PictureKey, Vec<Offscreen>), Arc<[Plane; 4]>>;

impl PlanarCompositor {
    /// The overlay of `draw`. `None`: it does not qualify.
    pub(super) fn slide_overlay(
        &mut self,
        draw: &Draw,
        pictures: &[Picture],
        canvas: PixelRect,
    ) -> Option<Overlay> {
        let Source::Picture(index) = draw.source else {
            return None;
        };
        let picture = &pictures[index];
        let stage = draw.stages.last()?;
        let placement = &draw.placement;
        let Homography { e, f, .. } = placement.to_texel;
        let shift = Homography {
            e,
            f,
            ..Homography::IDENTITY
        };
        let pixels = |(width, height): (usize, usize)| width * height;
        // The filter gives the edges their coverage only if they are those of the stage.
        let is_whole = [
            placement.to_region.e - e,
            placement.to_region.f - f,
            placement.region.0 - f64::from(stage.width),
            placement.region.1 - f64::from(stage.height),
        ];
        let qualifies = draw.is_moving
            && placement.to_texel == shift
            && is_whole.iter().all(|difference| difference.abs() < 1e-6)
            && !stage.passes.is_empty()
            && !is_opaque(&picture.frame)
            && pixels(stage.rect().size()) <= MAX_CANVASES * pixels(canvas.size());
        if !qualifies {
            return None;
        }
        let at = damage::grown(draw.bounds, canvas.width, canvas.height);
        let columns = Position::new(f64::from(at.x) + e)?;
        let rows = Position::new(f64::from(at.y) + f)?;
        let key = (PictureKey::of(picture), draw.stages.clone());
        let source = self.slides.get(&key).unwrap_or_else(|| {
            let planes = to_planes(self.cpu.rows_after(picture, &draw.stages));
            let bytes = planes.iter().map(|plane| plane.data.len()).sum();
            self.slides.insert(key, bytes, Arc::new(planes))
        });
        let [y, u, v, alpha] = &*source;
        let luma = |plane: &Plane| shifted(plane, columns, rows, at);
        let chroma = |plane: &Plane| subsampled(plane, columns, rows, at);
        let planes = [luma(y), chroma(u), chroma(v)];
        let alpha = [luma(alpha), chroma(alpha)];
        Some(PreparedOverlay::from_planes(at, planes, Some(alpha)).into())
    }
}

fn to_planes(rows: Rows) -> [Plane; 4] {
    let mut rows = rows.with_alpha();
    let mut row = rows.buffer();
    let mut planes: [_; 4] = std::array::from_fn(|_| {
        let mut plane = PlaneBuffer::new(rows.width + 2 * MARGIN, rows.height + 2 * MARGIN);
        plane.fill(0);
        plane
    });
    for y in 0..rows.height {
        rows.read(y, &mut row);
        for (plane, weights) in planes
            .iter_mut()
            .zip(RGB_TO_BT709.into_iter().chain([ALPHA]))
        {
            store_component(
                &row,
                weights,
                &mut plane.row(MARGIN + y)[MARGIN..][..rows.width],
            );
        }
    }
    planes.map(PlaneBuffer::freeze)
}

/// Where an overlay starts along one axis of the planes.
#[derive(Clone, Copy)]
struct Position {
    sample: usize,
    /// The way to the next sample, in [`STEPS`].
    fraction: u16,
}

impl Position {
    fn new(texel: f64) -> Option<Self> {
        let steps = whole(((texel + MARGIN as f64) * f64::from(STEPS)).round());
        let steps = u32::try_from(steps).ok()?;
        Some(Self {
            sample: index(steps / u32::from(STEPS)),
            fraction: u16::try_from(steps % u32::from(STEPS)).ok()?,
        })
    }

    /// The bilinear weights, whose sum is [`STEPS`].
    fn weights(self) -> [u16; 2] {
        [STEPS - self.fraction, self.fraction]
    }
}

/// `plane` in the pixels of `at`.
fn shifted(plane: &Plane, columns: Position, rows: Position, at: PixelRect) -> Plane {
    let (width, height) = at.size();
    let vertical = rows.weights().map(|weight| 2 * weight);
    let [left, right] = columns.weights().map(|weight| fixed(weight, STEPS));
    let mut out = PlaneBuffer::new(width, height);
    let mut sums = vec![0; width + 1];
    for y in 0..height {
        simd!({
            sum_rows(
                plane,
                (columns.sample, rows.sample + y),
                vertical,
                &mut sums,
            );
            for ((out, a), b) in out.row(y).iter_mut().zip(&sums).zip(&sums[1..]) {
                *out = code(times(*a, left).wrapping_add(times(*b, right)));
            }
        });
    }
    out.freeze()
}

/// `plane` in the left-sited chroma samples of `at`: the bilinear filter, followed by [1 2 1] across and [1 1] down.
fn subsampled(plane: &Plane, columns: Position, rows: Position, at: PixelRect) -> Plane {
    let (width, height) = at.size();
    let [above, below] = rows.weights();
    let vertical = [above, STEPS, below];
    let [left, right] = columns.weights();
    let weights = [left, 2 * left + right, left + 2 * right, right];
    let weights = weights.map(|weight| fixed(weight, 4 * STEPS));
    let mut out = PlaneBuffer::new(width / 2, height / 2);
    let mut sums = vec![0; width + 2];
    for y in 0..height / 2 {
        simd!({
            sum_rows(
                plane,
                (columns.sample - 1, rows.sample + 2 * y),
                vertical,
                &mut sums,
            );
            let pairs = sums.as_chunks().0.iter().zip(sums[2..].as_chunks().0);
            for (out, ([a, b], [c, d])) in out.row(y).iter_mut().zip(pairs) {
                let first = times(*a, weights[0]).wrapping_add(times(*b, weights[1]));
                let second = times(*c, weights[2]).wrapping_add(times(*d, weights[3]));
                *out = code(first.wrapping_add(second));
            }
        });
    }
    out.freeze()
}

/// Sums consecutive rows of `plane` from column `x` on, with `weights` that add up to 256.
#[inline(always)]
fn sum_rows<const N: usize>(
    plane: &Plane,
    (x, y): (usize, usize),
    weights: [u16; N],
    sums: &mut [u16],
) {
    let mut rows: [&[u8]; N] = [&[]; N];
    for (n, row) in rows.iter_mut().enumerate() {
        *row = &plane.data[(y + n) * plane.stride + x..][..sums.len()];
    }
    for x in 0..sums.len() {
        let mut sum = 0_u16;
        for (row, weight) in rows.iter().zip(weights) {
            sum = sum.wrapping_add(u16::from(row[x]).wrapping_mul(weight));
        }
        sums[x] = sum;
    }
}

/// `weight` / `total` with 16 fractional bits.
fn fixed(weight: u16, total: u16) -> u16 {
    u16::try_from((u32::from(weight) << 16) / u32::from(total)).unwrap_or(u16::MAX)
}

#[inline(always)]
fn times(sum: u16, weight: u16) -> u16 {
    (u32::from(sum).wrapping_mul(weight.into()) >> 16) as u16
}

/// Rounds a sum with 8 fractional bits.
#[inline(always)]
fn code(sum: u16) -> u8 {
    (sum.wrapping_add(128) >> 8) as u8
}
