//! Separable resampling.

use std::ops::Range;

use super::simd::single;
use super::{Channel, RowCache, Rows};
use crate::homography::Homography;
use crate::simd;

/// Outputs that the horizontal filter computes together.
const LANES: usize = 8;

/// A filter along one axis: for each output sample, the weights of consecutive input samples.
#[derive(Debug, Clone)]
pub struct Axis {
    /// For each output: its first input, and its part of `weights`.
    windows: Vec<(usize, Range<usize>)>,
    weights: Vec<f32>,
}

impl Axis {
    /// A filter with `count` outputs. `taps` gives an output's first input and the weights from there on. Inputs
    /// outside `first..=last` repeat the edge.
    pub fn new<W: IntoIterator<Item = f64>>(
        count: usize,
        (first, last): (i64, i64),
        taps: impl Fn(usize) -> (i64, W),
    ) -> Self {
        let clamp = |input: i64| usize::try_from(input.min(last).max(first)).unwrap_or(0);
        let mut windows = Vec::with_capacity(count);
        let mut weights: Vec<f32> = Vec::with_capacity(2 * count);
        for output in 0..count {
            let (start, taps) = taps(output);
            let offset = weights.len();
            for (input, weight) in (start..).zip(taps) {
                match weights.get_mut(offset + clamp(input) - clamp(start)) {
                    Some(edge) => *edge += single(weight),
                    None => weights.push(single(weight)),
                }
            }
            windows.push((clamp(start), offset..weights.len()));
        }
        Self { windows, weights }
    }

    /// The renderer's tent filter. Output `n` is centred on input coordinate `start + n × step`, with sample centres
    /// at halves. `radius` is at least 1; `limits` are the first and last input that may be read.
    #[must_use]
    #[expect(
        clippy::cast_possible_truncation,
        reason = "coordinates are clamped to the image"
    )]
    pub fn tent(count: usize, (start, step): (f64, f64), radius: f64, limits: (i64, i64)) -> Self {
        if step == 1.0 && radius == 1.0 && start.fract() == 0.5 {
            return Self::new(count, limits, |output| {
                (start as i64 + output as i64, [1.0])
            });
        }
        Self::varying_tent(count, limits, |output| {
            (start + output as f64 * step, radius)
        })
    }

    /// Like [`Axis::tent`], with a centre and a radius for each output.
    #[expect(
        clippy::cast_possible_truncation,
        reason = "coordinates are clamped to the image"
    )]
    pub fn varying_tent(
        count: usize,
        limits: (i64, i64),
        tent: impl Fn(usize) -> (f64, f64),
    ) -> Self {
        /// Taps closer than this to the end of the tent have no weight.
        const EPSILON: f64 = 1e-6;
        Self::new(count, limits, |output| {
            let (centre, radius) = tent(output);
            let centre = centre - 0.5;
            let centre = centre
                .max(limits.0 as f64 - radius)
                .min(limits.1 as f64 + radius);
            let first = (centre - radius + EPSILON).ceil() as i64;
            let last = (centre + radius - EPSILON).floor() as i64;
            let tent = move |input: i64| radius - (input as f64 - centre).abs();
            let total: f64 = (first..=last).map(tent).sum();
            (first, (first..=last).map(move |input| tent(input) / total))
        })
    }

    /// A Lanczos filter with three lobes that reduces `inputs` samples to `outputs`.
    #[must_use]
    #[expect(
        clippy::cast_possible_truncation,
        reason = "coordinates are near the image"
    )]
    pub fn lanczos(inputs: usize, outputs: usize) -> Self {
        const LOBES: f64 = 3.0;
        let sinc = |x: f64| if x == 0.0 { 1.0 } else { libm::sin(x) / x };
        let step = inputs as f64 / outputs as f64;
        Self::new(outputs, Self::all(inputs), |output| {
            let centre = (output as f64 + 0.5) * step - 0.5;
            let first = (centre - LOBES * step).ceil() as i64;
            let last = (centre + LOBES * step).floor() as i64;
            let angles =
                (first..=last).map(|input| std::f64::consts::PI * (input as f64 - centre) / step);
            let weights: Vec<f64> = angles.map(|x| sinc(x) * sinc(x / LOBES)).collect();
            let total: f64 = weights.iter().sum();
            (first, weights.into_iter().map(move |weight| weight / total))
        })
    }

    /// Multiplies the outputs from `first` on by `factors`, and all others by zero.
    pub fn mask(&mut self, first: usize, factors: &[f32]) {
        for (output, (_, taps)) in self.windows.iter().enumerate() {
            let factor = output.checked_sub(first).and_then(|n| factors.get(n));
            for weight in &mut self.weights[taps.clone()] {
                *weight *= factor.unwrap_or(&0.0);
            }
        }
    }

    /// The single filter that applies `next` to the outputs of this one.
    #[must_use]
    pub fn followed_by(&self, next: &Self) -> Self {
        let mut windows = Vec::with_capacity(next.windows.len());
        let mut weights = Vec::new();
        for (start, factors) in &next.windows {
            let inner = &self.windows[*start..][..factors.len()];
            let first = inner.iter().map(|(start, _)| *start).min().unwrap_or(0);
            let offset = weights.len();
            for ((start, taps), factor) in inner.iter().zip(&next.weights[factors.clone()]) {
                let at = offset + start - first;
                weights.resize(weights.len().max(at + taps.len()), 0.0);
                for (sum, weight) in weights[at..].iter_mut().zip(&self.weights[taps.clone()]) {
                    *sum += weight * factor;
                }
            }
            windows.push((first, offset..weights.len()));
        }
        Self { windows, weights }
    }

    /// The sum of each output's weights.
    #[must_use]
    pub fn gains(&self) -> Vec<f32> {
        self.windows
            .iter()
            .map(|(_, taps)| self.weights[taps.clone()].iter().sum())
            .collect()
    }

    /// Each output's first input, and its weights from there on.
    pub fn taps(&self) -> impl ExactSizeIterator<Item = (usize, &[f32])> {
        self.windows
            .iter()
            .map(|(start, taps)| (*start, &self.weights[taps.clone()]))
    }

    /// The limits that allow all of `length` inputs.
    pub(crate) fn all(length: usize) -> (i64, i64) {
        (0, length as i64 - 1)
    }

    /// The inputs that it reads.
    #[must_use]
    pub fn span(&self) -> Range<usize> {
        let start = self.windows.iter().map(|(start, _)| *start).min();
        let end = self
            .windows
            .iter()
            .map(|(start, taps)| start + taps.len())
            .max();
        start.unwrap_or(0)..end.unwrap_or(0)
    }

    /// Makes it read an input that is cropped to [`Axis::span`], and returns that span.
    pub fn crop(&mut self) -> Range<usize> {
        let span = self.span();
        for (start, _) in &mut self.windows {
            *start -= span.start;
        }
        span
    }

    /// Whether it copies its span unchanged.
    #[must_use]
    pub fn is_copy(&self) -> bool {
        self.weights.len() == self.windows.len()
            && self.weights.iter().all(|weight| *weight == 1.0)
            && self
                .windows
                .windows(2)
                .all(|pair| pair[0].0 + 1 == pair[1].0)
    }

    pub(crate) fn max_taps(&self) -> usize {
        self.windows
            .iter()
            .map(|(_, taps)| taps.len())
            .max()
            .unwrap_or(1)
    }

    /// Filters one channel of `input` vertically into output row `y`, from column `left` on.
    pub(crate) fn filter_rows(
        &self,
        input: &mut RowCache,
        channel: usize,
        (left, y): (usize, usize),
        out: &mut [f32],
    ) {
        let (start, taps) = self.windows[y].clone();
        input.load(start..start + taps.len());
        let rows = (start..).map(|y| &input.get(y)[channel][left..]);
        weighted_sum(out, rows.zip(self.weights[taps].iter().copied()));
    }
}

impl Rows {
    /// Filters the image along both axes.
    #[must_use]
    pub fn resample(mut self, mut horizontal: Axis, vertical: Axis) -> Self {
        let size = (horizontal.windows.len(), vertical.windows.len());
        let (channels, columns) = (self.channels, horizontal.crop());
        if horizontal.is_copy() && vertical.is_copy() && size.0 == self.width {
            let top = vertical.span().start;
            return Self::new(size, channels, move |y, row| self.read(top + y, row));
        }
        if !horizontal.is_copy() && 3 * vertical.span().len() <= 2 * size.1 {
            // The horizontal filter is the expensive one: run it before the rows multiply.
            let copy = |length: usize| Axis::tent(length, (0.5, 1.0), 1.0, Axis::all(length));
            let all_rows = copy(self.height);
            return self
                .filter(&horizontal, columns, all_rows)
                .resample(copy(size.0), vertical);
        }
        self.filter(&horizontal, columns, vertical)
    }

    /// An image of `size`, whose pixels `to_sample` maps into this one without rotation or reduction. Edges repeat.
    pub(crate) fn bilinear(self, to_sample: &Homography, size: (usize, usize)) -> Self {
        let (x, y) = to_sample.apply((0.5, 0.5));
        let horizontal = Axis::tent(size.0, (x, to_sample.a), 1.0, Axis::all(self.width));
        let vertical = Axis::tent(size.1, (y, to_sample.d), 1.0, Axis::all(self.height));
        self.resample(horizontal, vertical)
    }

    /// Filters `columns` vertically, then horizontally.
    fn filter(self, horizontal: &Axis, columns: Range<usize>, vertical: Axis) -> Self {
        let (size, channels) = (
            (horizontal.windows.len(), vertical.windows.len()),
            self.channels,
        );
        let mut input = RowCache::new(self, vertical.max_taps());
        let mut filter = (!horizontal.is_copy()).then(|| HorizontalFilter::new(horizontal));
        Self::new(size, channels, move |y, row| {
            for (channel, out) in row[..channels].iter_mut().enumerate() {
                let origin = (columns.start, y);
                if let Some(filter) = &mut filter {
                    vertical.filter_rows(
                        &mut input,
                        channel,
                        origin,
                        &mut filter.input[..columns.len()],
                    );
                    filter.apply(out);
                } else {
                    vertical.filter_rows(&mut input, channel, origin, out);
                }
            }
        })
    }
}

/// Sets `out` to the sum of rows times their weights. The rows are at least as long as `out`.
pub(crate) fn weighted_sum<'a>(out: &mut [f32], mut taps: impl Iterator<Item = (&'a [f32], f32)>) {
    let mut is_first = true;
    // Four rows per pass over `out`.
    while let Some(a) = taps.next() {
        match (taps.next(), taps.next(), taps.next()) {
            (None, ..) => simd!(accumulate(out, [a], is_first)),
            (Some(b), None, _) => simd!(accumulate(out, [a, b], is_first)),
            (Some(b), Some(c), None) => simd!(accumulate(out, [a, b, c], is_first)),
            (Some(b), Some(c), Some(d)) => simd!(accumulate(out, [a, b, c, d], is_first)),
        }
        is_first = false;
    }
}

#[inline(always)]
fn accumulate<const N: usize>(out: &mut [f32], mut taps: [(&[f32], f32); N], is_first: bool) {
    for (row, _) in &mut taps {
        *row = &row[..out.len()];
    }
    for x in 0..out.len() {
        let mut sum = taps[0].0[x] * taps[0].1;
        for (row, weight) in &taps[1..] {
            sum += row[x] * weight;
        }
        out[x] = if is_first { sum } else { out[x] + sum };
    }
}

/// An [`Axis`] laid out for vectors: blocks of outputs that all have the same number of taps.
struct HorizontalFilter {
    /// The row to filter, padded so that every block can load whole vectors.
    input: Channel,
    /// For each block: its lowest input, each lane's offset from there, and its [`uniform_step`].
    blocks: Vec<(usize, [u32; LANES], Option<u32>)>,
    /// For each block, for each tap.
    weights: Vec<[f32; LANES]>,
    taps: usize,
    /// Vectors that the offsets of a block span at most.
    vectors: usize,
}

/// The distance between the inputs of a block's lanes, if it is constant and they all have the same weights.
fn uniform_step(offsets: [u32; LANES], weights: &[[f32; LANES]]) -> Option<u32> {
    let step = offsets[1];
    let is_even = offsets[0] == 0
        && offsets
            .windows(2)
            .all(|pair| pair[1].checked_sub(pair[0]) == Some(step));
    let is_shared = |tap: &[f32; LANES]| {
        tap.iter()
            .all(|weight| weight.to_bits() == tap[0].to_bits())
    };
    (is_even && weights.iter().all(is_shared)).then_some(step)
}

impl HorizontalFilter {
    fn new(axis: &Axis) -> Self {
        let taps = axis.max_taps();
        let mut weights = vec![[0.0; LANES]; axis.windows.len().div_ceil(LANES) * taps];
        let mut blocks = Vec::new();
        let mut vectors = 1;
        for (windows, weights) in axis.windows.chunks(LANES).zip(weights.chunks_mut(taps)) {
            let base = windows.iter().map(|(start, _)| *start).min().unwrap_or(0);
            let mut offsets = [0; LANES];
            for (lane, (start, range)) in windows.iter().enumerate() {
                offsets[lane] = u32::try_from(start - base).unwrap_or(0);
                vectors = vectors.max((start - base) / LANES + 1);
                for (tap, weight) in weights.iter_mut().zip(&axis.weights[range.clone()]) {
                    tap[lane] = *weight;
                }
            }
            blocks.push((base, offsets, uniform_step(offsets, weights)));
        }
        let input = Channel::new(axis.span().end + taps + vectors * LANES);
        Self {
            input,
            blocks,
            weights,
            taps,
            vectors,
        }
    }

    fn apply(&self, out: &mut [f32]) {
        let done = self.apply_avx2(out.as_chunks_mut().0);
        let blocks = self.blocks.iter().zip(self.weights.chunks_exact(self.taps));
        for (out, ((base, offsets, _), weights)) in out.chunks_mut(LANES).zip(blocks).skip(done) {
            let input = &self.input[*base..][..self.taps + self.vectors * LANES];
            for (lane, (out, offset)) in out.iter_mut().zip(offsets).enumerate() {
                let taps = input[*offset as usize..].iter().zip(weights);
                *out = taps.fold(0.0, |sum, (value, weights)| sum + value * weights[lane]);
            }
        }
    }

    /// Returns how many blocks it has computed.
    #[cfg(target_arch = "x86_64")]
    fn apply_avx2(&self, out: &mut [[f32; LANES]]) -> usize {
        if !super::simd::uses_avx2() {
            return 0;
        }
        #[expect(unsafe_code, reason = "calls functions with a target feature")]
        // SAFETY: the CPU supports AVX2.
        unsafe {
            match (self.vectors, self.taps) {
                (1, 2) => self.permute::<1, 2>(out),
                (1, 3) => self.permute::<1, 3>(out),
                (1, _) => self.permute::<1, 0>(out),
                (2, 3) => self.permute::<2, 3>(out),
                (2, 4) => self.permute::<2, 4>(out),
                (2, _) => self.permute::<2, 0>(out),
                (3, _) => self.permute::<3, 0>(out),
                (4, _) => self.permute::<4, 0>(out),
                _ => return 0,
            }
        }
        out.len()
    }

    #[cfg(not(target_arch = "x86_64"))]
    fn apply_avx2(&self, _: &mut [[f32; LANES]]) -> usize {
        0
    }

    /// Picks each lane's input out of `VECTORS` contiguous loads, which is several times faster than a gather and
    /// which the compiler does not find by itself. `TAPS` is 0, or `self.taps` to unroll the loop.
    #[cfg(target_arch = "x86_64")]
    #[target_feature(enable = "avx2")]
    fn permute<const VECTORS: usize, const TAPS: usize>(&self, out: &mut [[f32; LANES]]) {
        use std::arch::x86_64::{
            _mm256_add_ps, _mm256_blendv_ps, _mm256_cmpgt_epi32, _mm256_mul_ps,
            _mm256_permute4x64_pd, _mm256_permutevar8x32_ps, _mm256_set1_epi32, _mm256_setzero_ps,
            _mm256_shuffle_ps,
        };

        use bytemuck::cast;

        let input = &self.input[..];
        let taps = if TAPS == 0 { self.taps } else { TAPS };
        let blocks = self.blocks.iter().zip(self.weights.chunks_exact(taps));
        for (out, ((base, offsets, step), weights)) in out.iter_mut().zip(blocks) {
            let offsets = cast(*offsets);
            let input = &input[*base..*base + taps + VECTORS * LANES];
            let mut sum = _mm256_setzero_ps();
            // Steps of 1 and 2, as from 4K to 1080p, need no permutation for each tap.
            if matches!((VECTORS, step), (1, Some(1)) | (2, Some(2))) {
                for (inputs, weights) in input.windows(VECTORS * LANES).zip(weights) {
                    let vectors = inputs.as_chunks::<LANES>().0;
                    let mut values = cast(vectors[0]);
                    if let Some(second) = vectors.get(1) {
                        values = _mm256_shuffle_ps::<0b10_00_10_00>(values, cast(*second));
                    }
                    sum = _mm256_add_ps(sum, _mm256_mul_ps(values, cast(*weights)));
                }
                if VECTORS == 2 {
                    // The shuffle has swapped the two middle pairs of lanes.
                    sum = cast(_mm256_permute4x64_pd::<0b11_01_10_00>(cast(sum)));
                }
                *out = cast(sum);
                continue;
            }
            for (tap, weights) in weights.iter().enumerate() {
                let vectors = input[tap..tap + VECTORS * LANES].as_chunks::<LANES>().0;
                let mut values = _mm256_permutevar8x32_ps(cast(vectors[0]), offsets);
                for (vector, last_before) in vectors[1..].iter().zip([7, 15, 23]) {
                    let is_here = _mm256_cmpgt_epi32(offsets, _mm256_set1_epi32(last_before));
                    let picked = _mm256_permutevar8x32_ps(cast(*vector), offsets);
                    values = _mm256_blendv_ps(values, picked, cast(is_here));
                }
                sum = _mm256_add_ps(sum, _mm256_mul_ps(values, cast(*weights)));
            }
            *out = cast(sum);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::cpu::simd::with_baseline;

    fn filtered(values: &[f32], count: usize, line: (f64, f64)) -> Vec<f32> {
        let axis = Axis::tent(count, line, line.1.abs().max(1.0), Axis::all(values.len()));
        let values = values.to_vec();
        let input = Rows::new((values.len(), 1), 1, move |_, row| {
            row[0].copy_from_slice(&values);
        });
        let mut output = input.resample(axis, Axis::tent(1, (0.5, 1.0), 1.0, (0, 0)));
        let mut row = output.buffer();
        output.read(0, &mut row);
        row[0].to_vec()
    }

    #[test]
    fn the_tent_enlarges_reduces_and_mirrors_with_repeated_edges() {
        assert_eq!(filtered(&[0.0, 8.0], 4, (0.25, 0.5)), [0.0, 2.0, 6.0, 8.0]);
        assert_eq!(filtered(&[8.0, 0.0, 16.0, 0.0], 2, (1.0, 2.0)), [6.0, 6.0]);
        assert_eq!(filtered(&[1.0, 2.0, 3.0], 3, (2.5, -1.0)), [3.0, 2.0, 1.0]);
    }

    #[test]
    fn every_scale_gives_the_same_bits_without_avx2() {
        let values: Vec<f32> = (0..300_u16)
            .map(|n| f32::from(n * 97 % 251) / 7.0)
            .collect();
        for tenths in -60..=60 {
            let run = || filtered(&values, 43, (150.3, f64::from(tenths) / 10.0));
            assert_eq!(run(), with_baseline(run), "{tenths}");
        }
    }
}
