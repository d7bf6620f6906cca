//! Packed RGBA on the CPU: loads, stores, and sampling under rotation and perspective.

use crate::cpu::simd::{centre, max, min, quantize, saturate, single, to_int};
use crate::cpu::{Channel, Row, Rows};
use crate::homography::Homography;
use crate::simd;

/// Pixels that are sampled together, with the same number of taps.
const BATCH: usize = 64;
/// The widest filter radius of a tilted layer, in texels.
const MAX_TILTED_RADIUS: f32 = 32.0;

type Batch = [f32; BATCH];

/// Converts 8-bit RGBA to the first three or all four channels of a row.
pub fn unpack(bytes: &[u8], channels: &mut [Channel]) {
    for (out, shift) in channels.iter_mut().zip([0, 8, 16, 24]) {
        simd!(unpack_channel(bytes, shift, out));
    }
}

#[inline(always)]
fn unpack_channel(bytes: &[u8], shift: u32, out: &mut [f32]) {
    for (out, pixel) in out.iter_mut().zip(bytes.as_chunks().0) {
        *out = (u32::from_le_bytes(*pixel) >> shift & 255) as f32 * (1.0 / 255.0);
    }
}

/// Converts a row with alpha to 8-bit RGBA.
pub fn pack(row: &Row, bytes: &mut [u8]) {
    simd!(pack_row(row, bytes));
}

#[inline(always)]
fn pack_row([r, g, b, a]: &Row, bytes: &mut [u8]) {
    // The bias sends ties up, as in the reference.
    let code = |value: &f32| to_int(saturate(*value) * 255.0 + 0.002);
    for ((((out, r), g), b), a) in bytes
        .as_chunks_mut()
        .0
        .iter_mut()
        .zip(r)
        .zip(g)
        .zip(b)
        .zip(a)
    {
        *out = (code(r) | code(g) << 8 | code(b) << 16 | code(a) << 24).to_le_bytes();
    }
}

/// Whether every pixel of 8-bit RGBA has full alpha.
#[must_use]
pub fn is_opaque(bytes: &[u8]) -> bool {
    let pixels = bytes.as_chunks().0.iter();
    pixels.fold(u32::MAX, |all, pixel| all & u32::from_le_bytes(*pixel)) >> 24 == 255
}

impl Rows {
    /// Adds a smaller image at an offset, with its colour scaled by `light`.
    #[must_use]
    pub fn plus(self, other: Self, (left, top): (usize, usize), light: f32) -> Self {
        let mut other = other.with_alpha();
        let mut added = other.buffer();
        self.with_alpha().map(move |y, row| {
            if !(top..top + other.height).contains(&y) {
                return;
            }
            other.read(y - top, &mut added);
            simd!(for ((channel, added), gain) in
                row.iter_mut().zip(&added).zip([light, light, light, 1.0])
            {
                for (value, added) in channel[left..].iter_mut().zip(added) {
                    *value = min(*value + added * gain, 1.0);
                }
            });
        })
    }

    /// Rounds every channel to 8-bit precision.
    #[must_use]
    pub fn quantized(self) -> Self {
        let channels = self.channels;
        self.map(move |_, row| {
            simd!(for channel in &mut row[..channels] {
                for value in channel {
                    *value = quantize(*value);
                }
            });
        })
    }
}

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
}

/// One coordinate of a batch under a homography, and its change per target pixel.
struct Projected {
    position: Batch,
    slope: Batch,
}

impl Warp {
    /// Samples `image`, premultiplied RGBA with rows of `stride` texels, for the target row that starts at `origin`.
    pub fn sample_row(&self, image: &[[u8; 4]], stride: u32, origin: (u32, u32), out: &mut Row) {
        let width = out[0].len();
        for start in (0..width).step_by(BATCH) {
            let origin = (
                f64::from(origin.0) + start as f64,
                f64::from(origin.1) + 0.5,
            );
            let mut batch = [[0.0; BATCH]; 4];
            simd!(self.sample_batch(image, stride, origin, &mut batch));
            let count = BATCH.min(width - start);
            for (channel, batch) in out.iter_mut().zip(&batch) {
                channel[start..start + count].copy_from_slice(&batch[..count]);
            }
        }
    }

    #[inline(always)]
    fn sample_batch(
        &self,
        image: &[[u8; 4]],
        stride: u32,
        origin: (f64, f64),
        sum: &mut [Batch; 4],
    ) {
        let coverage = self.coverage(origin);
        if coverage.iter().fold(0, |any, value| any | value.to_bits()) == 0 {
            return;
        }
        let [mut u, mut v] = project(&self.to_texel, origin, self.radius);
        let max_radius = if self.to_texel.is_affine() {
            f32::MAX
        } else {
            MAX_TILTED_RADIUS
        };
        let mut taps = (
            u.limit_radius(&coverage, max_radius),
            v.limit_radius(&coverage, max_radius),
        );
        if let Some(first) = self.filtered_from {
            u = project_axis(
                &Homography::IDENTITY,
                [1.0, 0.0, -f64::from(first)],
                origin,
                1.0,
            );
            taps.0 = 1;
        }
        let [(left, top), (right, bottom)] = self.texels;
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
        for n in 0..BATCH {
            let scale = coverage[n] / (max(total[n], 1e-6) * 255.0);
            for channel in &mut *sum {
                channel[n] *= scale;
            }
        }
    }

    #[inline(always)]
    fn coverage(&self, origin: (f64, f64)) -> Batch {
        let mut coverage = [1.0; BATCH];
        for (axis, extent) in project(&self.to_region, origin, (1.0, 1.0))
            .iter()
            .zip([self.region.0, self.region.1])
        {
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
        coverage
    }
}

/// Applies `map` to the pixel centres right of `origin`. An affine map has the constant `slopes`.
#[inline(always)]
fn project(map: &Homography, origin: (f64, f64), slopes: (f64, f64)) -> [Projected; 2] {
    [
        project_axis(map, [map.a, map.c, map.e], origin, slopes.0),
        project_axis(map, [map.b, map.d, map.f], origin, slopes.1),
    ]
}

#[inline(always)]
fn project_axis(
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
