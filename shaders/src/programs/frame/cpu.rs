//! Rounded corners, borders and drop shadows on the CPU.

use std::ops::Range;
use std::sync::Arc;

use super::{Border, MIN_FILLED, MaskShape, Matte, Shadow};
use crate::cpu::simd::{centre, max, min, saturate, single};
use crate::cpu::{Channel, Row, Rows};
use crate::simd;

impl Border {
    /// Applies it to RGB, to RGBA, or to alpha as a single channel.
    #[must_use]
    pub fn apply(self, input: Rows) -> Rows {
        let input = if input.channels == 1 {
            input
        } else {
            input.with_alpha()
        };
        let (width, channels) = (input.width, input.channels);
        let (mut outer, mut inner) = (vec![0.0; width], vec![0.0; width]);
        input.map(move |y, row| {
            let row = &mut row[..channels];
            if let Some(mask) = self.mask {
                simd!(self.mask_rows(mask, y, &mut outer, &mut inner));
                return simd!(self.paint((0, y), row, &mut outer, &mut inner));
            }
            let [left, right] = self.edge_columns(y, width);
            if self.clips {
                for channel in &mut *row {
                    channel[..left.start].fill(0.0);
                    channel[right.end..].fill(0.0);
                }
            }
            for columns in [left, right] {
                let at = (columns.start, y);
                let (outer, inner) = (&mut outer[columns.clone()], &mut inner[columns]);
                simd!(self.coverage_row(at, 0.0, outer));
                simd!(self.coverage_row(at, self.width, inner));
                simd!(self.paint(at, row, outer, inner));
            }
        })
    }

    /// The two ranges of row `y` that an edge, a corner or the border may touch. The pixels between them do not change, and
    /// all others are outside the box.
    #[expect(
        clippy::cast_possible_truncation,
        clippy::cast_sign_loss,
        reason = "the cast saturates"
    )]
    fn edge_columns(self, y: usize, width: usize) -> [Range<usize>; 2] {
        let [left, top, right, bottom] = self.edges;
        let depth = (y as f64 + 0.5 - top).min(bottom - y as f64 - 0.5);
        if depth < -1.0 {
            return [0..0, 0..0];
        }
        let corner = self.radius.max(self.width);
        let inset = if depth >= corner + 1.0 {
            self.width
        } else if depth >= self.width + 1.0 {
            corner
        } else {
            f64::INFINITY
        };
        let column = |x: f64| (x as usize).min(width);
        let start = column(left - 1.0);
        let end = column(right + 2.0).max(start);
        let inner_start = column(left + inset + 2.0).clamp(start, end);
        let inner_end = column(right - inset - 1.0).clamp(inner_start, end);
        [start..inner_start, inner_end..end]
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

    /// Coverage of the box, shrunk by `inset`, from its signed distance. `out` starts at column `first`.
    #[inline(always)]
    fn coverage_row(self, (first, y): (usize, usize), inset: f64, out: &mut [f32]) {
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
            let dx = (centre(first + x) - middle).abs() - half;
            let corner = (max(dx, 0.0), max(dy, 0.0));
            let outside = (corner.0 * corner.0 + corner.1 * corner.1).sqrt();
            *out = saturate(0.5 - (outside + min(max(dx, dy), 0.0) - radius));
        }
    }

    /// Draws the border over row `y` from column `first` on, as [`Border::draw`] does. The last channel is alpha. It
    /// overwrites both coverages.
    #[inline(always)]
    fn paint(
        self,
        (first, y): (usize, usize),
        row: &mut [Channel],
        outer: &mut [f32],
        inner: &mut [f32],
    ) {
        let [left, top, right, bottom] = self.edges.map(single);
        let opacity = single(self.color[3]);
        let row_depth = min(centre(y) - top, bottom - centre(y));
        let coverages = outer.iter_mut().zip(inner.iter_mut());
        let alpha = &row[row.len() - 1][first..];
        for (x, ((outer, inner), alpha)) in coverages.zip(alpha).enumerate() {
            let x = first + x;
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
        for (channel, color) in row.iter_mut().rev().zip(self.color.into_iter().rev()) {
            for ((value, kept), ring) in channel[first..].iter_mut().zip(kept).zip(ring) {
                *value = single(color) * ring + *value * kept;
            }
        }
    }
}

impl Shadow {
    pub(crate) fn apply(self, input: Rows, matte: Arc<Matte>) -> Rows {
        let color = self.color.map(single);
        let to_sample = matte.to_sample(self.offset);
        let mut matte = matte.enlarged(&to_sample, input.size());
        let mut coverage = matte.buffer();
        input.with_alpha().map(move |y, row| {
            matte.read(y, &mut coverage);
            simd!(underlay(row, &coverage[0], color));
        })
    }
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

#[cfg(test)]
mod tests {
    use super::*;
    use crate::raster::Raster;

    #[test]
    fn skipping_the_inside_and_the_outside_of_a_box_changes_nothing() {
        const CONTENT: [f64; 4] = [0.1, 0.3, 0.5, 0.8];
        let raster = Raster {
            width: 40,
            height: 30,
            pixels: vec![CONTENT; 40 * 30],
        };
        for (edges, radius, width, clips) in [
            ([4.0, 3.0, 36.0, 27.0], 0.0, 0.0, true),
            ([4.3, 3.6, 35.7, 26.2], 8.0, 2.5, true),
            ([4.3, 3.6, 35.7, 26.2], 2.0, 6.0, false),
            ([-9.5, -20.0, 21.9, 50.0], 15.7, 1.0, true),
            ([20.2, 3.0, 20.9, 27.0], 0.3, 0.3, true),
            ([50.0, 3.0, 90.0, 27.0], 5.0, 1.0, true),
        ] {
            let border = Border {
                edges,
                radius,
                width,
                color: [0.6, 0.0, 0.2, 0.7],
                clips,
                mask: None,
            };
            let expected = border.draw(&raster);
            for channels in [1, 4] {
                let first = 4 - channels;
                let mut rows = border.apply(Rows::new((40, 30), channels, move |_, row| {
                    for (channel, value) in row.iter_mut().zip(&CONTENT[first..]) {
                        channel.fill(single(*value));
                    }
                }));
                let mut row = rows.buffer();
                for (y, pixels) in expected.pixels.chunks(40).enumerate() {
                    rows.read(y, &mut row);
                    for (x, pixel) in pixels.iter().enumerate() {
                        for (channel, value) in row.iter().zip(&pixel[first..]) {
                            let error = (f64::from(channel[x]) - value).abs();
                            assert!(error < 1e-4, "{edges:?} at {x}, {y}");
                        }
                    }
                }
            }
        }
    }
}
