//! Gaussian blur and unsharp mask on the CPU.

use super::{WEAKEST, weights};
use crate::cpu::simd::{max, min, single};
use crate::cpu::{Axis, Row, RowCache, Rows, weighted_sum};
use crate::simd;

/// A wide blur runs on an image that is reduced until this standard deviation remains. Bilinear enlargement of a
/// full-contrast edge is then within one code.
const REDUCED_SIGMA: f64 = 3.0;
/// Variance that the tents of reduction and enlargement add, in reduced pixels.
const RESAMPLING_VARIANCE: f64 = 1.0 / 3.0;
/// The samples of a reduced image before its first pixel. The outermost ones hold the true edge for the blur to repeat.
pub(crate) const REDUCED_MARGIN: f64 = 1.5;

impl Rows {
    /// A Gaussian blur with a standard deviation of `sigma` pixels. Edges repeat.
    #[must_use]
    pub fn blur(self, sigma: f64) -> Self {
        let size = self.size();
        let (blurred, factor) = self.blur_reduced(sigma);
        let Some(factor) = factor else {
            return blurred;
        };
        let enlarge = |length: usize, reduced: usize| {
            let line = (REDUCED_MARGIN + 0.5 / factor, 1.0 / factor);
            Axis::tent(length, line, 1.0, Axis::all(reduced))
        };
        let horizontal = enlarge(size.0, blurred.width);
        let vertical = enlarge(size.1, blurred.height);
        blurred.resample(horizontal, vertical)
    }

    /// [`Rows::blur`] before it is enlarged again, and the factor by which it is reduced, if it is.
    pub(crate) fn blur_reduced(self, sigma: f64) -> (Self, Option<f64>) {
        if sigma < WEAKEST {
            return (self, None);
        }
        let factor = (sigma / REDUCED_SIGMA).floor();
        if factor < 2.0 {
            return (gaussian(self, sigma, |_, _| {}), None);
        }
        #[expect(
            clippy::cast_possible_truncation,
            clippy::cast_sign_loss,
            reason = "a small positive integer"
        )]
        let reduce = |length: usize| {
            let count = length.div_ceil(factor as usize) + 3;
            Axis::tent(count, (-factor, factor), factor, Axis::all(length))
        };
        let (width, height) = self.size();
        let small = self.resample(reduce(width), reduce(height));
        let sigma = (sigma * sigma / (factor * factor) - RESAMPLING_VARIANCE).sqrt();
        (gaussian(small, sigma, |_, _| {}), Some(factor))
    }
}

pub(crate) fn sharpen(input: Rows, sigma: f64, amount: f64) -> Rows {
    if sigma < WEAKEST {
        return input;
    }
    let (has_alpha, opaque) = (input.has_alpha(), vec![1.0; input.width]);
    gaussian(input, sigma, move |blurred, original| {
        let alpha: &[f32] = if has_alpha { &original[3] } else { &opaque };
        for (blurred, original) in blurred[..3].iter_mut().zip(original) {
            simd!(unsharp(blurred, original, alpha, single(amount)));
        }
        if has_alpha {
            blurred[3].copy_from_slice(alpha);
        }
    })
}

#[inline(always)]
fn unsharp(blurred: &mut [f32], original: &[f32], alpha: &[f32], amount: f32) {
    for ((out, original), alpha) in blurred.iter_mut().zip(original).zip(alpha) {
        *out = min(max(original + amount * (original - *out), 0.0), *alpha);
    }
}

/// Blurs at full size. `finish` gets each blurred row and the original one.
fn gaussian(input: Rows, sigma: f64, finish: impl Fn(&mut Row, &Row) + 'static) -> Rows {
    let weights: Vec<f64> = weights(sigma).iter().map(|(_, weight)| *weight).collect();
    let radius = weights.len() / 2;
    let ((width, height), channels) = (input.size(), input.channels);
    let vertical = Axis::new(height, Axis::all(height), |y| {
        (y as i64 - radius as i64, weights.iter().copied())
    });
    let mut input = RowCache::new(input, weights.len());
    let mut padded = vec![0.0; width + 2 * radius];
    Rows::new((width, height), channels, move |y, row| {
        for (channel, out) in row[..channels].iter_mut().enumerate() {
            let (left, rest) = padded.split_at_mut(radius);
            let (middle, right) = rest.split_at_mut(width);
            vertical.filter_rows(&mut input, channel, (0, y), middle);
            left.fill(middle[0]);
            right.fill(middle[width - 1]);
            weighted_sum(
                out,
                padded
                    .windows(width)
                    .zip(weights.iter().copied().map(single)),
            );
        }
        finish(row, input.get(y));
    })
}
