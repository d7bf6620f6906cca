//! Stereo to mono, for analysis.

use super::Stereo;

/// Samples that share a polarity: one second.
const WINDOW: usize = 48_000;

/// The mean of both channels. Where they are in opposite phase and would cancel, the right one is inverted first.
pub fn mono(samples: &[Stereo]) -> impl Iterator<Item = f32> {
    samples.chunks(WINDOW).flat_map(|window| {
        let energy = |sign: f32| {
            window
                .iter()
                .map(|[left, right]| (left + sign * right).powi(2))
                .sum::<f32>()
        };
        let sign = if energy(-1.0) > 2.0 * energy(1.0) {
            -1.0
        } else {
            1.0
        };
        window
            .iter()
            .map(move |[left, right]| left.midpoint(sign * right))
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn opposite_phase_is_as_loud_as_equal_phase() {
        for (right, expected) in [(0.5, 0.5), (-0.5, 0.5), (-0.25, 0.375), (0.0, 0.25)] {
            assert!(
                mono(&[[0.5, right], [-0.5, -right]]).eq([expected, -expected]),
                "{right}"
            );
        }
    }
}
