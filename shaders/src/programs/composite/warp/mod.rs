//! Sampling of packed RGBA under rotation and perspective, on the CPU.

mod narrow;
#[cfg(test)]
mod tests;

use std::ops::Range;

use crate::cpu::Row;
use crate::cpu::simd::{centre, max, min, saturate, single, to_int};
use crate::homography::Homography;
use crate::simd;

/// Pixels that are sampled together, with the same number of taps.
const BATCH: usize = 64;
/// The widest filter radius of a tilted layer, in texels.
const MAX_TILTED_RADIUS: f32 = 32.0;

type Batch = [f32; BATCH];

/// A placement that is not separable.
#[derive(Debug, Clone, Copy)]
pub struct Warp {
    /// Target to texel coordinates.
    pub to_texel: Homography,
    /// Target to the coordinates of the drawn region.
    pub to_region: Homography,
    /// Size of the drawn region.
    pub region: (f64, f64),
    /// First and last texel that may be read.
    pub texels: [(i64, i64); 2],
    /// Filter radius in texels, unless the layer is tilted.
    pub radius: (f64, f64),
    /// If the image is already filtered horizontally: the target column of its first column.
    pub filtered_from: Option<u32>,
    /// Whether filters of up to 4 × 4 texels run in 8-bit integers.
    pub shortcuts: bool,
}

/// One coordinate of a batch under a homography, and its change per target pixel.
struct Projected {
    position: Batch,
    slope: Batch,
}

impl Warp {
    /// The widest filter radius that [`Self::shortcuts`] applies to.
    pub const MAX_NARROW_RADIUS: f64 = 2.0 + narrow::SLACK;

    /// Samples `image`, premultiplied RGBA with rows of `stride` texels, for the target row that starts at `origin`.
    pub fn sample_row(&self, image: &[[u8; 4]], stride: u32, origin: (u32, u32), out: &mut Row) {
        let (left, y) = (f64::from(origin.0), f64::from(origin.1) + 0.5);
        let [touched, covered] = self.spans((left, y), out[0].len());
        for channel in &mut *out {
            channel[..touched.start].fill(0.0);
            channel[touched.end..].fill(0.0);
        }
        let mut scratch = narrow::Scratch::EMPTY;
        for start in touched.clone().step_by(BATCH) {
            let end = touched.end.min(start + BATCH);
            let origin = (left + start as f64, y);
            let mut coverage = [1.0; BATCH];
            if start < covered.start || covered.end < start + BATCH {
                coverage[end - start..].fill(0.0);
                simd!(self.cover(origin, &mut coverage));
            }
            let out = out.each_mut().map(|channel| &mut channel[start..end]);
            match narrow::Filter::of(self, origin, end - start) {
                Some(filter) => filter.sample(image, stride, &coverage, &mut scratch, out),
                None => simd!(self.sample_batch(image, stride, origin, &coverage, out)),
            }
        }
    }

    /// Of `width` pixels right of `origin`: those that the region may touch, and some that it covers.
    fn spans(&self, (left, y): (f64, f64), width: usize) -> [Range<usize>; 2] {
        let map = &self.to_region;
        let horizon = [map.g, map.h, map.i];
        // The pixels that are at least `margin` on the positive side of all `lines`.
        let within = |lines: &[[f64; 3]], margin: f64| {
            let (mut start, mut end) = (0.0, width as f64);
            for [per_x, per_y, offset] in lines {
                let slope = (per_x * per_x + per_y * per_y).sqrt();
                let excess = per_x * (left + 0.5) + per_y * y + offset - margin * slope;
                if *per_x > 0.0 {
                    start = (-excess / per_x).ceil().max(start);
                } else if *per_x < 0.0 {
                    end = ((-excess / per_x).floor() + 1.0).min(end);
                } else if excess < 0.0 {
                    end = 0.0;
                }
            }
            if start < end {
                column(start)..column(end)
            } else {
                0..0
            }
        };
        // Within a pixel of the horizon, an edge fades over more than a pixel.
        if within(&[horizon], 1.0) != (0..width) {
            return [within(&[horizon], -1.0), 0..0];
        }
        let opposite =
            |edge: [f64; 3], extent: f64| [0, 1, 2].map(|n| extent * horizon[n] - edge[n]);
        let (first_column, first_row) = ([map.a, map.c, map.e], [map.b, map.d, map.f]);
        let edges = [
            first_column,
            first_row,
            opposite(first_column, self.region.0),
            opposite(first_row, self.region.1),
        ];
        [within(&edges, -1.0), within(&edges, 1.0)]
    }

    #[inline(always)]
    fn sample_batch(
        &self,
        image: &[[u8; 4]],
        stride: u32,
        origin: (f64, f64),
        coverage: &Batch,
        out: [&mut [f32]; 4],
    ) {
        if coverage.iter().fold(0, |any, value| any | value.to_bits()) == 0 {
            return out.into_iter().for_each(|channel| channel.fill(0.0));
        }
        let map = &self.to_texel;
        let mut u = project(map, [map.a, map.c, map.e], origin, self.radius.0);
        let mut v = project(map, [map.b, map.d, map.f], origin, self.radius.1);
        let max_radius = if self.to_texel.is_affine() {
            f32::MAX
        } else {
            MAX_TILTED_RADIUS
        };
        let mut taps = (
            u.limit_radius(coverage, max_radius),
            v.limit_radius(coverage, max_radius),
        );
        if let Some(first) = self.filtered_from {
            u = project(
                &Homography::IDENTITY,
                [1.0, 0.0, -f64::from(first)],
                origin,
                1.0,
            );
            taps.0 = 1;
        }
        let [(left, top), (right, bottom)] = self.texels;
        let mut sum = [[0.0; BATCH]; 4];
        let mut total = [0.0; BATCH];
        for j in 0..taps.1 {
            let (rows, row_weights) = v.tap(j, (top, bottom));
            for i in 0..taps.0 {
                let (mut texels, column_weights) = u.tap(i, (left, right));
                for n in 0..BATCH {
                    texels[n] += rows[n] * stride;
                }
                for texel in &mut texels {
                    *texel = u32::from_le_bytes(image[*texel as usize]);
                }
                for n in 0..BATCH {
                    let weight = row_weights[n] * column_weights[n];
                    total[n] += weight;
                    sum[0][n] += weight * (texels[n] & 255) as f32;
                    sum[1][n] += weight * (texels[n] >> 8 & 255) as f32;
                    sum[2][n] += weight * (texels[n] >> 16 & 255) as f32;
                    sum[3][n] += weight * (texels[n] >> 24) as f32;
                }
            }
        }
        let mut scales = *coverage;
        for (scale, total) in scales.iter_mut().zip(&total) {
            *scale /= max(*total, 1e-6) * 255.0;
        }
        for (out, sum) in out.into_iter().zip(&sum) {
            for ((out, sum), scale) in out.iter_mut().zip(sum).zip(&scales) {
                *out = sum * scale;
            }
        }
    }

    /// Multiplies `coverage` by that of the pixels right of `origin`.
    #[inline(always)]
    fn cover(&self, origin: (f64, f64), coverage: &mut Batch) {
        let map = &self.to_region;
        for (axis, extent) in [
            ([map.a, map.c, map.e], self.region.0),
            ([map.b, map.d, map.f], self.region.1),
        ] {
            let axis = project(map, axis, origin, 1.0);
            for ((coverage, position), slope) in
                coverage.iter_mut().zip(&axis.position).zip(&axis.slope)
            {
                let pixels = 1.0 / slope;
                let overlap =
                    min(position * pixels, 0.5) + min((single(extent) - position) * pixels, 0.5);
                // Behind the camera the slope is negative; at the horizon it is not finite.
                *coverage *= if pixels > 0.0 { saturate(overlap) } else { 0.0 };
            }
        }
    }
}

#[expect(
    clippy::cast_possible_truncation,
    clippy::cast_sign_loss,
    reason = "an integer within a row"
)]
fn column(x: f64) -> usize {
    x as usize
}

/// Applies one row of `map` to the pixel centres right of `origin`. An affine map has the constant `slope`.
#[inline(always)]
fn project(
    map: &Homography,
    [per_x, per_y, offset]: [f64; 3],
    (x, y): (f64, f64),
    slope: f64,
) -> Projected {
    // Double precision up to the start of the batch keeps large canvases accurate.
    let start = single(per_x * x + per_y * y + offset);
    let mut out = Projected {
        position: [0.0; BATCH],
        slope: [single(slope); BATCH],
    };
    for (n, position) in out.position.iter_mut().enumerate() {
        *position = start + single(per_x) * centre(n);
    }
    if !map.is_affine() {
        let (g, h, weight) = (single(map.g), single(map.h), single(map.weight((x, y))));
        for n in 0..BATCH {
            let scale = 1.0 / (weight + g * centre(n));
            out.position[n] *= scale;
            let (dx, dy) = (
                single(per_x) - out.position[n] * g,
                single(per_y) - out.position[n] * h,
            );
            out.slope[n] = (dx * dx + dy * dy).sqrt() * scale;
        }
    }
    out
}

impl Projected {
    /// Turns slopes into filter radii, and returns the number of taps that the covered pixels need.
    #[inline(always)]
    fn limit_radius(&mut self, coverage: &Batch, max_radius: f32) -> u32 {
        let mut taps = 0;
        for (radius, coverage) in self.slope.iter_mut().zip(coverage) {
            *radius = if *coverage > 0.0 {
                min(max(*radius, 1.0), max_radius)
            } else {
                1.0
            };
            taps = taps.max(to_int((2.0 * *radius - 1e-4).ceil()));
        }
        taps
    }

    /// The texel and the unnormalised tent weight of each pixel's tap number `tap`.
    #[inline(always)]
    fn tap(&self, tap: u32, (first, last): (i64, i64)) -> ([u32; BATCH], Batch) {
        let (mut texels, mut weights) = ([0; BATCH], [0.0; BATCH]);
        for n in 0..BATCH {
            let (position, radius) = (self.position[n] - 0.5, self.slope[n]);
            let texel = (position - radius).floor() + (tap + 1) as f32;
            weights[n] = max(radius - (texel - position).abs(), 0.0);
            texels[n] = to_int(min(max(texel, first as f32), last as f32));
        }
        (texels, weights)
    }
}
