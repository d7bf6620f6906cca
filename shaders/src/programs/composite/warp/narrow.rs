//! The warp's tent in 8-bit integers, where it spans at most 4 × 4 texels.
//!
//! A `u32` holds two channels of 16 bits each, and a pixel loads the texels of one row together.

use wide::f32x4;

use super::{BATCH, Batch, Warp};
use crate::cpu::simd::{centre, max, min, prefetch, single, to_int};
use crate::simd;

const MAX_TAPS: usize = 4;
/// How far a tent may reach beyond its taps, in texels. The texel that it loses has at most 5.3 % of the weight, and
/// none in seven pixels of eight.
pub(super) const SLACK: f64 = 1.0 / 16.0;
/// Radii are interpolated along a batch. In its middle, they may be off by these texels.
const MAX_RADIUS_ERROR: f32 = 1.0 / 256.0;
/// Texels are prefetched for the target row that is this far below.
const PREFETCH_ROWS: f32 = 3.0;
/// The sum of a pixel's weights along one axis.
const UNIT: u32 = 256;
/// Red and blue, or after a shift green and alpha.
const EVEN_BYTES: u32 = 0x00ff_00ff;

/// The filters of one batch.
pub(super) struct Filter {
    axes: [Axis; 2],
    /// The homogeneous weight at the batch's left edge, and its change per pixel.
    depth: [f32; 2],
    /// Twice the widest radius, less the slack.
    width: f64,
    /// From a pixel's texels to those that are prefetched.
    ahead: [isize; 2],
}

/// The filters along one axis of the image. Pairs are the value at the batch's left edge, and its change per pixel.
struct Axis {
    /// The homogeneous texel coordinate.
    position: [f32; 2],
    radius: [f32; 2],
    /// First and last texel that may be read.
    limits: (i32, i32),
}

/// The texels of each pixel along one axis.
struct Taps {
    /// The first one, which may be outside the limits.
    first: [i32; BATCH],
    weights: [[u32; BATCH]; MAX_TAPS],
}

/// Working memory, which the batches of a row share.
#[repr(align(64))]
pub(super) struct Scratch {
    columns: Taps,
    rows: Taps,
    /// For each row of taps, those of one pixel after another.
    texels: [[[u8; 4]; BATCH * MAX_TAPS]; MAX_TAPS],
}

impl Scratch {
    pub(super) const EMPTY: Self = {
        const TAPS: Taps = Taps {
            first: [0; BATCH],
            weights: [[0; BATCH]; MAX_TAPS],
        };
        Self {
            columns: TAPS,
            rows: TAPS,
            texels: [[[0; 4]; BATCH * MAX_TAPS]; MAX_TAPS],
        }
    };
}

impl Filter {
    /// The filters of `count` pixels right of `origin`. `None`: they need the general kernel.
    #[inline]
    #[expect(
        clippy::cast_possible_truncation,
        reason = "only a prefetch depends on it"
    )]
    pub(super) fn of(warp: &Warp, (x, y): (f64, f64), count: usize) -> Option<Self> {
        if !warp.shortcuts || warp.filtered_from.is_some() {
            return None;
        }
        let map = &warp.to_texel;
        // The batch's left edge, its middle and its right edge.
        let columns = f32x4::from([0.0, 0.5, 1.0, 1.0]) * count as f32;
        let depth = [single(map.weight((x, y))), single(map.g)];
        let depths = columns * depth[1] + depth[0];
        if !depths.simd_gt(f32x4::ZERO).all() {
            return None;
        }
        let scales = 1.0 / (depths * depths);
        let [(left, top), (right, bottom)] = warp.texels;
        let mut widest = 1.0;
        let mut axis =
            |[per_x, per_y, offset]: [f64; 3], flat_radius: f64, (first, last): (i64, i64)| {
                let position = [single(per_x * x + per_y * y + offset), single(per_x)];
                let [start, middle, end, _] = if map.is_affine() {
                    [single(flat_radius); 4]
                } else {
                    let positions = columns * position[1] + position[0];
                    let dx = depths * single(per_x) - positions * single(map.g);
                    let dy = depths * single(per_y) - positions * single(map.h);
                    ((dx * dx + dy * dy).sqrt() * scales).to_array()
                };
                let is_linear = (middle - (start + end) / 2.0).abs() <= MAX_RADIUS_ERROR;
                widest = max(max(start, end), widest);
                let limits = (i32::try_from(first).ok()?, i32::try_from(last).ok()?);
                // The longest load has to fit.
                (is_linear && last - first >= 3).then_some(Axis {
                    position,
                    radius: [start, (end - start) / count as f32],
                    limits,
                })
            };
        let axes = [
            axis([map.a, map.c, map.e], warp.radius.0, (left, right))?,
            axis([map.b, map.d, map.f], warp.radius.1, (top, bottom))?,
        ];
        let ahead = |per_y: f64| isize::from((PREFETCH_ROWS * single(per_y) / depth[0]) as i16);
        (f64::from(widest) <= Warp::MAX_NARROW_RADIUS).then_some(Self {
            axes,
            depth,
            width: 2.0 * (f64::from(widest) - SLACK),
            ahead: [ahead(map.c), ahead(map.d)],
        })
    }

    /// Writes the filtered texels times `coverage`.
    pub(super) fn sample(
        &self,
        image: &[[u8; 4]],
        stride: u32,
        coverage: &Batch,
        scratch: &mut Scratch,
        out: [&mut [f32]; 4],
    ) {
        if self.width <= 2.0 {
            simd!(self.sample_taps::<2>(image, stride, coverage, scratch, out));
        } else if self.width <= 3.0 {
            simd!(self.sample_taps::<3>(image, stride, coverage, scratch, out));
        } else {
            simd!(self.sample_taps::<4>(image, stride, coverage, scratch, out));
        }
    }

    /// With `N` × `N` taps.
    #[inline(always)]
    fn sample_taps<const N: usize>(
        &self,
        image: &[[u8; 4]],
        stride: u32,
        coverage: &Batch,
        scratch: &mut Scratch,
        out: [&mut [f32]; 4],
    ) {
        let mut scales = [0.0; BATCH];
        for (n, scale) in scales.iter_mut().enumerate() {
            *scale = 1.0 / along(self.depth, n);
        }
        self.axes[0].taps::<N>(&scales, &mut scratch.columns);
        self.axes[1].taps::<N>(&scales, &mut scratch.rows);
        self.gather::<N>(image, stride, out[0].len(), scratch);
        let Scratch {
            columns,
            rows,
            texels,
        } = scratch;
        let mut sums = [[0; BATCH]; 2];
        for n in 0..BATCH {
            let (mut red_blue, mut green_alpha) = (0, 0);
            for (texels, row_weights) in texels[..N].iter().zip(&rows.weights) {
                // Half a unit rounds both channels.
                let (mut even, mut odd) = (0x0080_0080, 0x0080_0080);
                for (texel, weights) in texels.as_chunks::<N>().0[n].iter().zip(&columns.weights) {
                    let texel = u32::from_le_bytes(*texel);
                    even += (texel & EVEN_BYTES) * weights[n];
                    odd += (texel >> 8 & EVEN_BYTES) * weights[n];
                }
                red_blue += (even >> 8 & EVEN_BYTES) * row_weights[n];
                green_alpha += (odd >> 8 & EVEN_BYTES) * row_weights[n];
            }
            (sums[0][n], sums[1][n]) = (red_blue, green_alpha);
        }
        let [red, green, blue, alpha] = out;
        for ((low, high), sums) in [(red, blue), (green, alpha)].into_iter().zip(&sums) {
            for (((low, high), sum), coverage) in low.iter_mut().zip(high).zip(sums).zip(coverage) {
                let scale = coverage * (1.0 / (255 * UNIT) as f32);
                (*low, *high) = ((sum & 0xffff) as f32 * scale, (sum >> 16) as f32 * scale);
            }
        }
    }

    /// Loads the texels of the first `count` pixels.
    #[inline(always)]
    #[expect(clippy::cast_possible_truncation, reason = "at most four taps")]
    fn gather<const N: usize>(
        &self,
        image: &[[u8; 4]],
        stride: u32,
        count: usize,
        scratch: &mut Scratch,
    ) {
        let (columns, rows) = (&scratch.columns.first, &scratch.rows.first);
        let [(left, right), (top, bottom)] = [self.axes[0].limits, self.axes[1].limits];
        let index = |x: i32, y: i32| y.cast_unsigned() * stride + x.cast_unsigned();
        // Every pixel loads a block within the limits, and those at an edge then replace theirs.
        let (mut starts, mut moved) = ([0; BATCH], [0; BATCH]);
        for n in 0..BATCH {
            let x = columns[n].max(left).min(right + 1 - N as i32);
            let y = rows[n].max(top).min(bottom + 1 - N as i32);
            starts[n] = index(x, y);
            moved[n] = (x ^ columns[n]) | (y ^ rows[n]);
        }
        // The hardware does not foresee a slanted path through the rows.
        let ahead = self.ahead[0] + (self.ahead[1] + N as isize / 2) * stride as isize;
        for start in starts.iter().step_by(8) {
            prefetch(
                image
                    .as_ptr()
                    .wrapping_add(*start as usize)
                    .wrapping_offset(ahead),
            );
        }
        // Slices of one length share a bounds check.
        let length = image.len() - (N - 1) * stride as usize;
        let lines: [_; N] = std::array::from_fn(|row| &image[row * stride as usize..][..length]);
        for (n, start) in starts.iter().enumerate() {
            let start = *start as usize;
            for (texels, line) in scratch.texels.iter_mut().zip(lines) {
                texels[n * N..][..N].copy_from_slice(&line[start..start + N]);
            }
        }
        if moved.iter().fold(0, |any, moved| any | moved) != 0 {
            for n in (0..count.min(BATCH)).filter(|n| moved[*n] != 0) {
                for (y, texels) in (rows[n]..).zip(&mut scratch.texels[..N]) {
                    for (x, texel) in (columns[n]..).zip(&mut texels[n * N..][..N]) {
                        *texel =
                            image[index(x.max(left).min(right), y.max(top).min(bottom)) as usize];
                    }
                }
            }
        }
    }
}

impl Axis {
    /// The `N` nearest texels of each pixel. `scales` are the reciprocals of the homogeneous weights.
    #[inline(always)]
    fn taps<const N: usize>(&self, scales: &Batch, taps: &mut Taps) {
        /// Adding 1.5 × 2²³ rounds a number of either sign to an integer, which is then in the low mantissa bits.
        const BIAS: f32 = 12_582_912.0;
        // Farther out, every tap is the edge.
        let (lowest, highest) = ((self.limits.0 - 4) as f32, (self.limits.1 + 4) as f32);
        let mut offsets = [0.0; BATCH];
        for (n, scale) in scales.iter().enumerate() {
            let position = min(max(along(self.position, n) * scale - 0.5, lowest), highest);
            let first = position - (N - 1) as f32 / 2.0 + BIAS;
            taps.first[n] = first.to_bits().cast_signed() - BIAS.to_bits().cast_signed();
            offsets[n] = first - BIAS - position;
        }
        for (n, offset) in offsets.iter().enumerate() {
            let radius = max(along(self.radius, n), 1.0);
            // Rounding the running totals keeps the sum exact.
            let (mut totals, mut total) = ([0.0; N], -0.0);
            for (tap, so_far) in totals.iter_mut().enumerate() {
                total += max(radius - (offset + tap as f32).abs(), 0.0);
                *so_far = total;
            }
            let (scale, mut given) = (UNIT as f32 / total, 0);
            for (weights, total) in taps.weights[..N - 1].iter_mut().zip(totals) {
                let so_far = to_int(total * scale);
                (weights[n], given) = (so_far - given, so_far);
            }
            taps.weights[N - 1][n] = UNIT - given;
        }
    }
}

/// A linear function at the centre of pixel `n`.
#[inline(always)]
fn along([start, step]: [f32; 2], n: usize) -> f32 {
    start + step * centre(n)
}
