//! Gains that change over time: volume keyframes and ducking.

use framelane_model::composition::Keyframe;
use framelane_model::timeline::{MixDuck, SAMPLE_RATE};

use super::Stereo;

/// Samples in a millisecond.
pub(super) const MILLISECOND: usize = 48;
/// Samples over which a trigger's level is measured.
const WINDOW: usize = 10 * MILLISECOND;
/// Mean square of a sine at −40 dBFS.
const THRESHOLD: f32 = 0.5e-4;
/// Quiet windows before the release starts, so that the level does not pump between words.
const HOLD: u32 = 15;

/// The amplitude factor of a gain in dB.
pub(super) fn from_db(db: f64) -> f64 {
    libm::exp10(db / 20.0)
}

/// Multiplies `samples` by a factor that moves linearly, and reaches `to` just after the last one.
#[expect(
    clippy::cast_possible_truncation,
    reason = "samples are single precision"
)]
pub(super) fn ramp(samples: &mut [Stereo], from: f64, to: f64) {
    let step = (to - from) / samples.len() as f64;
    let mut factor = from;
    for [left, right] in samples {
        *left *= factor as f32;
        *right *= factor as f32;
        factor += step;
    }
}

/// Applies volume keyframes to a clip's samples from `position` on. The curve is evaluated every millisecond and
/// interpolated in between, which also smooths the jump of a `hold`.
pub(crate) fn apply_volume(keyframes: &[Keyframe<f64>], mut position: u64, samples: &mut [Stereo]) {
    let volume = |position: u64| {
        let seconds = position as f64 / f64::from(SAMPLE_RATE);
        Keyframe::interpolate(keyframes, seconds, |value| value).map(|value| value.clamp(0.0, 1.0))
    };
    let Some(mut from) = volume(position) else {
        return;
    };
    for chunk in samples.chunks_mut(MILLISECOND) {
        position += chunk.len() as u64;
        let to = volume(position).unwrap_or(from);
        ramp(chunk, from, to);
        from = to;
    }
}

/// The clips that are above the ducking threshold somewhere in a block of up to 64 windows, each with a bit per window.
pub(crate) fn audible_clips(blocks: &[Vec<Stereo>]) -> Vec<(usize, u64)> {
    let clips = blocks
        .iter()
        .map(|block| audible_windows(block))
        .enumerate();
    clips.filter(|(_, windows)| *windows != 0).collect()
}

fn audible_windows(block: &[Stereo]) -> u64 {
    let is_audible = |window: &[Stereo]| {
        let energy = |channel: usize| {
            window
                .iter()
                .map(|sample| sample[channel] * sample[channel])
                .sum::<f32>()
        };
        energy(0).max(energy(1)) > THRESHOLD * window.len() as f32
    };
    block
        .chunks(WINDOW)
        .rev()
        .fold(0, |bits, window| bits << 1 | u64::from(is_audible(window)))
}

/// The state of one clip's ducking. Its ramps are linear in dB.
#[derive(Debug, Default)]
pub(crate) struct Ducker {
    /// Fraction of the attenuation that applies, 0–1.
    depth: f64,
    /// Windows until the release starts.
    hold: u32,
    /// For each clip, whether it is a trigger. Filled on first use.
    triggers: Vec<bool>,
}

impl Ducker {
    /// Advances by `length` samples and attenuates `block`. That is empty while the clip does not play, so a clip that
    /// starts during speech is already ducked. `audible` is from [`audible_clips`].
    pub(crate) fn process(
        &mut self,
        duck: &MixDuck,
        audible: &[(usize, u64)],
        length: usize,
        block: &mut [Stereo],
    ) {
        if self.triggers.is_empty() {
            self.triggers = vec![false; duck.under.iter().max().map_or(1, |last| last + 1)];
            for &clip in &duck.under {
                self.triggers[clip] = true;
            }
        }
        let triggers = audible
            .iter()
            .filter(|(clip, _)| self.triggers.get(*clip) == Some(&true));
        let triggered = triggers.fold(0, |all, (_, windows)| all | windows);
        let seconds = WINDOW as f64 / f64::from(SAMPLE_RATE);
        let mut windows = block.chunks_mut(WINDOW);
        for index in 0..length.div_ceil(WINDOW) {
            self.hold = if triggered >> index & 1 == 1 {
                HOLD + 1
            } else {
                self.hold.saturating_sub(1)
            };
            let previous = self.depth;
            self.depth = if self.hold > 0 {
                (previous + seconds / duck.attack.max(seconds)).min(1.0)
            } else {
                (previous - seconds / duck.release.max(seconds)).max(0.0)
            };
            if let Some(window) = windows.next() {
                ramp(
                    window,
                    from_db(-duck.db * previous),
                    from_db(-duck.db * self.depth),
                );
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn ducking_looks_only_at_the_clips_that_are_audible() {
        let mut blocks = vec![Vec::new(); 250];
        blocks[7] = [vec![[0.0; 2]; WINDOW], vec![[0.5; 2]; WINDOW]].concat();
        let audible = audible_clips(&blocks);
        assert_eq!(audible, [(7, 0b10)]);
        for (under, is_ducked) in [((0..250).collect(), true), (vec![6, 8], false)] {
            let duck = MixDuck {
                under,
                db: 12.0,
                attack: 0.0,
                release: 0.0,
            };
            let mut block = vec![[1.0; 2]; 2 * WINDOW];
            Ducker::default().process(&duck, &audible, block.len(), &mut block);
            assert_eq!(
                (block[WINDOW - 1][0] < 1.0, block[2 * WINDOW - 1][0] < 0.3),
                (false, is_ducked)
            );
        }
    }
}
