//! The difference between two frames.

use anyhow::ensure;
use serde::{Deserialize, Serialize};

use crate::frames::rows;
use crate::media::Frame;

/// Rounding and filtering stay far below these: a mean error, and a share of samples with a visible error.
const GROSS_MEAN: f64 = 6.0;
const GROSS_SHARE: f64 = 0.02;
const VISIBLE_ERROR: usize = 48;

/// The tolerance of the test suite: a mean error, and a share of samples beyond rounding.
const TOLERATED_MEAN: f64 = 0.5;
const TOLERATED_SHARE: f64 = 0.001;
const ROUNDING_ERROR: usize = 4;

/// Absolute errors of all samples, in 8-bit codes.
#[derive(Debug, Clone, Copy, Serialize, Deserialize)]
pub struct Difference {
    mean: f64,
    max: usize,
    share_over_4: f64,
    share_over_48: f64,
}

impl Difference {
    pub(crate) fn of(actual: &Frame, expected: &Frame) -> anyhow::Result<Self> {
        let shape = |frame: &Frame| (frame.width, frame.height, frame.format);
        ensure!(
            shape(actual) == shape(expected),
            "the frame is {:?} instead of {:?}",
            shape(actual),
            shape(expected)
        );
        let mut histogram = [0_u64; 256];
        for (actual, expected) in rows(actual).zip(rows(expected)) {
            for (actual, expected) in actual.iter().zip(expected) {
                histogram[usize::from(actual.abs_diff(*expected))] += 1;
            }
        }
        let samples = histogram.iter().sum::<u64>() as f64;
        let total: u64 = (0_u64..)
            .zip(histogram)
            .map(|(error, count)| error * count)
            .sum();
        let share_over = |error: usize| histogram[error + 1..].iter().sum::<u64>() as f64 / samples;
        Ok(Self {
            mean: total as f64 / samples,
            max: histogram.iter().rposition(|count| *count > 0).unwrap_or(0),
            share_over_4: share_over(ROUNDING_ERROR),
            share_over_48: share_over(VISIBLE_ERROR),
        })
    }

    /// Whether a viewer would see another frame.
    pub fn is_gross(self) -> bool {
        self.mean > GROSS_MEAN || self.share_over_48 > GROSS_SHARE
    }

    /// Whether it is as small as between the backends in the test suite.
    pub fn is_within_tolerance(self) -> bool {
        self.mean <= TOLERATED_MEAN && self.share_over_4 <= TOLERATED_SHARE
    }
}

impl std::fmt::Display for Difference {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(
            f,
            "{:.1} of 255 on average, and up to {}",
            self.mean, self.max
        )
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::render::rgba_frame;

    #[test]
    fn imprecision_is_not_gross_but_a_tint_or_a_hole_is() {
        let grey = rgba_frame(50, 50, vec![100; 10_000]);
        for (samples, level, is_tolerated, is_gross) in [
            (3_000, 101, true, false),
            (10_000, 103, false, false),
            (50, 0, false, false),
            (10_000, 110, false, true),
            (300, 0, false, true),
        ] {
            let mut pixels = vec![100; 10_000];
            pixels[..samples].fill(level);
            let difference = Difference::of(&rgba_frame(50, 50, pixels), &grey).unwrap();
            assert_eq!(
                difference.is_within_tolerance(),
                is_tolerated,
                "{difference:?}"
            );
            assert_eq!(difference.is_gross(), is_gross, "{difference:?}");
        }
    }
}
