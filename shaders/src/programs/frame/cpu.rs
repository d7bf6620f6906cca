//! Rounded corners, borders and drop shadows on the CPU.

use std::sync::Arc;

use super::{Border, MIN_FILLED, MaskShape, Shadow};
use crate::cpu::simd::{centre, max, min, saturate, single};
use crate::cpu::{Axis, Row, Rows};
use crate::simd;

impl Border {
    pub(crate) fn apply(self, input: Rows) -> Rows {
        let (mut outer, mut inner) = (vec![0.0; input.width], vec![0.0; input.width]);
        input.with_alpha().map(move |y, row| {
            if let Some(mask) = self.mask {
                simd!(self.mask_rows(mask, y, &mut outer, &mut inner));
            } else {
                simd!(self.coverage_row(y, 0.0, &mut outer));
                simd!(self.coverage_row(y, self.width, &mut inner));
            }
            simd!(self.paint(y, row, &mut outer, &mut inner));
        })
    }

    /// Coverage of the mask, with and without the border.
    #[inline(always)]
    fn mask_rows(self, mask: MaskShape, y: usize, outer: &mut [f32], inner: &mut [f32]) {
        let [centre_x, centre_y, half] = self.square().map(single);
        for (x, out) in outer.iter_mut().enumerate() {
            *out = (centre(x) - centre_x).abs() / half;
        }
        mask.distances(outer, (centre(y) - centre_y) / half);
        for (outer, inner) in outer.iter_mut().zip(inner) {
            let depth = 0.5 - *outer * half;
            (*outer, *inner) = (saturate(depth), saturate(depth - single(self.width)));
        }
    }

    /// Coverage of the box, shrunk by `inset`, from its signed distance.
    #[inline(always)]
    fn coverage_row(self, y: usize, inset: f64, out: &mut [f32]) {
        let [left, top, right, bottom] = self.edges;
        let radius = (self.radius - inset).max(0.0);
        let straight = |length: f64| single(length / 2.0 - inset - radius);
        let dy = (centre(y) - single((top + bottom) / 2.0)).abs() - straight(bottom - top);
        let (middle, half, radius) = (
            single((left + right) / 2.0),
            straight(right - left),
            single(radius),
        );
        for (x, out) in out.iter_mut().enumerate() {
            let dx = (centre(x) - middle).abs() - half;
            let corner = (max(dx, 0.0), max(dy, 0.0));
            let outside = (corner.0 * corner.0 + corner.1 * corner.1).sqrt();
            *out = saturate(0.5 - (outside + min(max(dx, dy), 0.0) - radius));
        }
    }

    /// Draws the border over row `y`, as [`Border::draw`] does. It overwrites both coverages.
    #[inline(always)]
    fn paint(self, y: usize, row: &mut Row, outer: &mut [f32], inner: &mut [f32]) {
        let [left, top, right, bottom] = self.edges.map(single);
        let opacity = single(self.color[3]);
        let row_depth = min(centre(y) - top, bottom - centre(y));
        let coverages = outer.iter_mut().zip(inner.iter_mut());
        for (x, ((outer, inner), alpha)) in coverages.zip(row[3].iter()).enumerate() {
            let ring = max(*outer - *inner, 0.0);
            let depth = min(row_depth, min(centre(x) - left, right - centre(x)));
            let outline = if self.clips {
                saturate(0.5 + depth)
            } else {
                0.0
            };
            let filled = max(max(outline, *outer), max(*alpha, single(MIN_FILLED)));
            let shown = if self.clips { *outer } else { filled };
            *outer = (shown - opacity * ring) / filled;
            *inner = ring;
        }
        let (kept, ring) = (&*outer, &*inner);
        for (channel, color) in row.iter_mut().zip(self.color) {
            for ((value, kept), ring) in channel.iter_mut().zip(kept).zip(ring) {
                *value = single(color) * ring + *value * kept;
            }
        }
    }
}

impl Shadow {
    /// The blurred and offset alpha of `caster`, row after row.
    #[must_use]
    pub fn matte(&self, caster: Rows) -> Vec<f32> {
        let (width, height) = caster.size();
        let mut caster = caster.with_alpha();
        let mut color = caster.buffer();
        let alpha = Rows::new((width, height), 1, move |y, row| {
            caster.read(y, &mut color);
            row[0].copy_from_slice(&color[3]);
        });
        let mut rows = alpha
            .blur(self.sigma)
            .resample(shift(width, self.offset.0), shift(height, self.offset.1));
        let (mut row, mut matte) = (rows.buffer(), Vec::with_capacity(width * height));
        for y in 0..height {
            rows.read(y, &mut row);
            matte.extend_from_slice(&row[0]);
        }
        matte
    }

    pub(crate) fn apply(self, input: Rows, matte: Arc<Vec<f32>>) -> Rows {
        let (width, color) = (input.width, self.color.map(single));
        input
            .with_alpha()
            .map(move |y, row| simd!(underlay(row, &matte[y * width..], color)))
    }
}

/// A bilinear shift that moves in zeros.
fn shift(length: usize, offset: f64) -> Axis {
    Axis::new(length, Axis::all(length), |output| {
        let position = output as f64 - offset;
        let first = position.floor();
        let weight = |input: f64| {
            if (0.0..length as f64).contains(&input) {
                1.0 - (input - position).abs()
            } else {
                0.0
            }
        };
        #[expect(clippy::cast_possible_truncation, reason = "near the image")]
        (first as i64, [weight(first), weight(first + 1.0)])
    })
}

#[inline(always)]
fn underlay([r, g, b, a]: &mut Row, matte: &[f32], color: [f32; 4]) {
    for ((((r, g), b), a), matte) in r.iter_mut().zip(g).zip(b).zip(a).zip(matte) {
        let visible = matte * (1.0 - *a);
        *r += color[0] * visible;
        *g += color[1] * visible;
        *b += color[2] * visible;
        *a += color[3] * visible;
    }
}
