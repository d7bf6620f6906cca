//! The [streak](super::streak) of a layer that only moves, on 8-bit RGBA.
//!
//! Every pixel has the same offsets and weights then, so a pass is a weighted sum of shifted rows, of which only the
//! visible spans are read.

use std::ops::Range;

use crate::cpu::simd::to_code;
use crate::filter::{Filter, Kernel, Kind};
use crate::programs::composite::cpu::visible_span;
use crate::simd;

/// The poses of one kernel.
const POSES: usize = 4;
/// The sum of their weights.
const UNIT: u16 = 256;
/// The bits that a kernel's sum gives up, so that 16 of them fit in 16 bits.
const DROPPED_BITS: u32 = 4;
/// A pose is a translation if it is within these pixels of one in the whole image.
const MAX_DEVIATION: f32 = 1.0 / 256.0;

type Pixel = [u8; 4];

/// The mean of shifted copies of an image.
#[derive(Debug)]
pub struct ShiftedMean {
    /// The taps of each kernel's poses.
    kernels: Vec<Vec<Tap>>,
    /// Otherwise the image is transparent outside.
    pub repeats_edges: bool,
}

#[derive(Debug)]
struct Tap {
    /// From a pixel of the result to the one that it reads.
    offset: [isize; 2],
    weight: u16,
}

impl Filter {
    /// The passes of a streak whose poses are translations, for an image of `size`. `None`: it is any other filter.
    #[must_use]
    pub fn as_shifts(&self, size: (usize, usize)) -> Option<Vec<ShiftedMean>> {
        let (source, operations) = self.operations.split_first()?;
        if source.kind != Kind::Input(0) || self.frame.is_some() {
            return None;
        }
        let mut passes: Vec<ShiftedMean> = Vec::new();
        for (previous, operation) in operations.iter().enumerate() {
            let Kind::Kernel(kernel, words) = &operation.kind else {
                return None;
            };
            match (Kernel::get(*kernel).entry, &operation.inputs[..]) {
                (entry @ ("fs_streak" | "fs_streak_poses"), [image]) if *image == previous => {
                    passes.push(ShiftedMean {
                        kernels: vec![taps(words, size)?],
                        repeats_edges: entry == "fs_streak",
                    });
                }
                ("fs_streak_more_poses", [mean, 0]) if *mean == previous => {
                    passes.last_mut()?.kernels.push(taps(words, size)?);
                }
                _ => return None,
            }
        }
        Some(passes)
    }
}

/// The bilinear taps of the poses in a kernel's parameters. `None`: one is no translation.
#[expect(
    clippy::cast_possible_truncation,
    clippy::cast_sign_loss,
    reason = "offsets near the image, and weights up to the unit"
)]
fn taps(words: &[u32], (width, height): (usize, usize)) -> Option<Vec<Tap>> {
    let side = width.max(height) as f32;
    let mut weights: Vec<([isize; 2], f32)> = Vec::new();
    for pose in words.as_chunks::<9>().0.first_chunk::<POSES>()? {
        let [a, c, x, b, d, y, g, h, i] = pose.map(f32::from_bits);
        let reach = side + x.abs() + y.abs();
        let linear: f32 = [a - 1.0, b, c, d - 1.0, i - 1.0].map(f32::abs).iter().sum();
        let deviation = (linear + (g.abs() + h.abs()) * side) * reach;
        if !(0.0..=MAX_DEVIATION).contains(&deviation) {
            return None;
        }
        let neighbours = |offset: f32| {
            let offset = offset.clamp(-side, side);
            let (first, fraction) = (offset.floor() as isize, offset - offset.floor());
            [(first, 1.0 - fraction), (first + 1, fraction)]
        };
        for (y, vertical) in neighbours(y) {
            for (x, horizontal) in neighbours(x) {
                match weights.iter_mut().find(|(offset, _)| *offset == [x, y]) {
                    Some((_, weight)) => *weight += horizontal * vertical,
                    None => weights.push(([x, y], horizontal * vertical)),
                }
            }
        }
    }
    // Rounding the running total keeps the sum exact.
    let (mut total, mut given) = (0.0, 0);
    let taps = weights.into_iter().map(|(offset, weight)| {
        total += weight;
        let weight = (total * f32::from(UNIT) / POSES as f32).round() as u16 - given;
        given += weight;
        Tap { offset, weight }
    });
    Some(taps.filter(|tap| tap.weight > 0).collect())
}

impl ShiftedMean {
    /// Writes the mean of the premultiplied `rows` to `out`, whose rows have no padding.
    pub fn apply(&self, rows: &[&[Pixel]], out: &mut [Pixel]) {
        let Some(width) = rows.first().map(|row| row.len()).filter(|width| *width > 0) else {
            return;
        };
        let spans = Vec::from_iter(rows.iter().map(|row| visible_span(row)));
        let image = Image {
            rows,
            spans: &spans,
        };
        let [mut sums, mut totals] = [(); 2].map(|()| vec![[0; 4]; width]);
        for (y, out) in out.chunks_exact_mut(width).enumerate() {
            simd!(self.mean_row(&image, y, [&mut sums, &mut totals], out));
        }
    }

    /// `sums` and `totals` are zero before and after.
    #[inline(always)]
    fn mean_row(
        &self,
        image: &Image<'_>,
        y: usize,
        [sums, totals]: [&mut [[u16; 4]]; 2],
        out: &mut [Pixel],
    ) {
        let mut span = 0..0;
        for taps in &self.kernels {
            for tap in taps {
                span = union(span, image.add(tap, y, self.repeats_edges, sums));
            }
            if self.kernels.len() > 1 {
                let sums = sums[span.clone()].as_flattened_mut();
                for (total, sum) in totals[span.clone()].as_flattened_mut().iter_mut().zip(sums) {
                    *total += std::mem::take(sum) >> DROPPED_BITS;
                }
            }
        }
        out[..span.start].fill([0; 4]);
        out[span.end..].fill([0; 4]);
        let out = out[span.clone()].as_flattened_mut();
        if self.kernels.len() > 1 {
            let scale = 1.0 / (f32::from(UNIT >> DROPPED_BITS) * self.kernels.len() as f32);
            for (out, total) in out.iter_mut().zip(totals[span].as_flattened_mut()) {
                *out = to_code(f32::from(std::mem::take(total)) * scale);
            }
        } else {
            for (out, sum) in out.iter_mut().zip(sums[span].as_flattened_mut()) {
                *out = ((std::mem::take(sum) + UNIT / 2) >> 8) as u8;
            }
        }
    }
}

/// Rows, and the [`visible_span`] of each.
struct Image<'a> {
    rows: &'a [&'a [Pixel]],
    spans: &'a [Range<usize>],
}

impl Image<'_> {
    /// Adds one tap of row `y` to `sums`, and returns the columns that changed.
    #[inline(always)]
    fn add(&self, tap: &Tap, y: usize, repeats_edges: bool, sums: &mut [[u16; 4]]) -> Range<usize> {
        let [right, down] = tap.offset;
        let read = y.saturating_add_signed(down).min(self.rows.len() - 1);
        if !repeats_edges && y.checked_add_signed(down) != Some(read) {
            return 0..0;
        }
        let (row, span) = (self.rows[read], &self.spans[read]);
        let shifted = |x: usize| x.saturating_add_signed(-right).min(row.len());
        let mut changed = shifted(span.start)..shifted(span.end);
        if !changed.is_empty() {
            let pixels = row[changed.start.wrapping_add_signed(right)..].as_flattened();
            for (sum, code) in sums[changed.clone()]
                .as_flattened_mut()
                .iter_mut()
                .zip(pixels)
            {
                *sum += u16::from(*code) * tap.weight;
            }
        }
        let (beyond, edge) = if right < 0 {
            (0..shifted(0), row[0])
        } else {
            (shifted(row.len())..row.len(), row[row.len() - 1])
        };
        if repeats_edges && edge != [0; 4] {
            for sum in &mut sums[beyond.clone()] {
                for (sum, code) in sum.iter_mut().zip(edge) {
                    *sum += u16::from(code) * tap.weight;
                }
            }
            changed = union(changed, beyond);
        }
        changed
    }
}

#[inline(always)]
fn union(a: Range<usize>, b: Range<usize>) -> Range<usize> {
    match (a.is_empty(), b.is_empty()) {
        (_, true) => a,
        (true, false) => b,
        (false, false) => a.start.min(b.start)..a.end.max(b.end),
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;
    use crate::cpu::simd::with_baseline;
    use crate::homography::Homography;
    use crate::pose::Streak;
    use crate::raster::Raster;

    /// The steady and the sampled streak of a movement.
    fn streaks(pose: impl Fn(f64) -> Homography, length: f64) -> [Filter; 2] {
        let poses = Vec::from_iter((0..=8).map(|index| pose(f64::from(index) / 8.0)));
        let steady = Streak::steady(&poses, length);
        let sampled = Streak::sampled(|time| Some(pose(time)), length);
        [steady, sampled].map(|streak| streak.unwrap().filter((-300.0, 500.0)))
    }

    fn shifted(filter: &Filter, mut pixels: Vec<Pixel>, size: (usize, usize)) -> Vec<Pixel> {
        for pass in filter.as_shifts(size).unwrap() {
            let mut out = vec![[99; 4]; pixels.len()];
            pass.apply(&Vec::from_iter(pixels.chunks(size.0)), &mut out);
            pixels = out;
        }
        pixels
    }

    proptest! {
        #[test]
        fn shifted_rows_match_the_projective_kernels(
            (width, height) in (1_u32..90, 1_u32..40),
            (left, top) in (0_u32..30, 0_u32..12),
            (right, bottom) in (0_u32..120, 0_u32..50),
            x in prop_oneof![Just(0.0), -3.0..3.0, -150.0..150.0],
            y in prop_oneof![Just(0.0), -3.0..3.0, -70.0..70.0],
            touches_edges: bool,
        ) {
            let pose = |time: f64| Homography { e: x * (time - 0.5), f: y * (time - 0.5), ..Homography::IDENTITY };
            let size = (width as usize, height as usize);
            let [steady, sampled] = streaks(pose, libm::hypot(x, y));
            // Outside the image, the sampled kernels cut off a pose where these cut off a texel.
            for (filter, margin) in [(steady, u32::from(!touches_edges)), (sampled, 1)] {
                let columns = left.saturating_sub(10).max(margin)..right.min(width - margin);
                let rows = top.saturating_sub(4).max(margin)..bottom.min(height - margin);
                let pixels = Vec::from_iter((0..width * height).map(|n| {
                    let is_inside = columns.contains(&(n % width)) && rows.contains(&(n / width));
                    let [r, g, b, _] = crate::noise::pcg3d([n, 0, 0])[0].to_le_bytes();
                    if is_inside { [r, g, b, 255] } else { [0; 4] }
                }));
                let fast = shifted(&filter, pixels.clone(), size);
                prop_assert_eq!(&fast, &with_baseline(|| shifted(&filter, pixels.clone(), size)));
                let pixels = pixels.iter().map(|pixel| pixel.map(|code| f64::from(code) / 255.0));
                let plain = filter.draw(vec![Raster { width, height, pixels: pixels.collect() }]);
                for (code, exact) in fast.as_flattened().iter().zip(plain.pixels.as_flattened()) {
                    prop_assert!((f64::from(*code) - exact * 255.0).abs() <= 3.0, "{code} for {}", exact * 255.0);
                }
            }
        }
    }

    #[test]
    fn other_movements_are_not_shifts() {
        let rest = Homography::IDENTITY;
        let movements: [&dyn Fn(f64) -> Homography; 3] = [
            &|time| Homography {
                a: 1.0 + 1e-4 * time,
                ..rest
            },
            &|time| Homography {
                b: 1e-4 * time,
                c: -1e-4 * time,
                ..rest
            },
            &|time| Homography {
                h: 1e-7 * time,
                ..rest
            },
        ];
        for movement in movements {
            for filter in streaks(movement, 20.0) {
                assert!(filter.as_shifts((1000, 500)).is_none());
            }
        }
    }
}
