//! Gains that change over time: volume keyframes and ducking.

use std::collections::BTreeMap;

use framelane_composition::Keyframe;
use framelane_timeline::{MixDuck, SAMPLE_RATE};
use serde::{Deserialize, Serialize};

use super::Stereo;
use crate::StuckDuck;

/// Samples in a millisecond.
pub(crate) const MILLISECOND: usize = 48;
/// Samples over which a trigger's level is measured.
pub(crate) const WINDOW: usize = 10 * MILLISECOND;
/// The lowest level that is told apart, in dBFS.
const FLOOR: u8 = 120;
/// Quiet windows before the release starts, so that the level does not pump between words.
const HOLD: u32 = 15;
/// The dB around the threshold within which room noise flickers, and the windows for which no voice stays there.
const NOISE: std::ops::Range<f64> = -12.0..8.0;
const STEADY: u32 = 50;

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

/// The level of each window of a block in dBFS, that of a sine of equal power in the louder channel. The mean is taken
/// out, because a DC offset is inaudible.
pub(crate) fn levels(block: &[Stereo]) -> Vec<f32> {
    let level = |window: &[Stereo]| {
        let count = window.len() as f32;
        let power = |channel: usize| {
            let samples = window.iter().map(|sample| sample[channel]);
            let mean = samples.clone().sum::<f32>() / count;
            samples.map(|sample| (sample - mean).powi(2)).sum::<f32>() / count
        };
        10.0 * libm::log10f(2.0 * power(0).max(power(1)))
    };
    block.chunks(WINDOW).map(level).collect()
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
    /// Consecutive windows near the threshold.
    steady: u32,
    pub(crate) levels: TriggerLevels,
}

/// Statistics of a ducked clip's triggers.
#[derive(Debug, Default, Serialize, Deserialize)]
pub(crate) struct TriggerLevels {
    /// The windows in which a trigger played, counted by their level in dB below full scale.
    histogram: BTreeMap<u8, u64>,
    /// Those of them above the threshold.
    audible: u64,
    /// The windows in which a steady level near the threshold delayed the release.
    noisy: u64,
}

impl Ducker {
    /// Advances by `length` samples and attenuates `block`. That is empty while the clip does not play, so a clip that
    /// starts during speech is already ducked. `playing` has the [`levels`] of the clips that play in the block, each with
    /// its index; a level is NaN where its clip does not play.
    pub(crate) fn process(
        &mut self,
        duck: &MixDuck,
        playing: &[(usize, Vec<f32>)],
        length: usize,
        block: &mut [Stereo],
    ) {
        if self.triggers.is_empty() {
            self.triggers = vec![false; duck.under.iter().max().map_or(1, |last| last + 1)];
            for &clip in &duck.under {
                self.triggers[clip] = true;
            }
        }
        let triggers = playing
            .iter()
            .filter(|(clip, _)| self.triggers.get(*clip) == Some(&true));
        let triggers: Vec<&[f32]> = triggers.map(|(_, levels)| &levels[..]).collect();
        let seconds = WINDOW as f64 / f64::from(SAMPLE_RATE);
        let mut windows = block.chunks_mut(WINDOW);
        for index in 0..length.div_ceil(WINDOW) {
            let level = triggers
                .iter()
                .filter_map(|levels| levels.get(index).copied())
                .fold(f32::NAN, f32::max);
            let is_audible = f64::from(level) > duck.threshold;
            if !level.is_nan() {
                #[expect(
                    clippy::cast_possible_truncation,
                    clippy::cast_sign_loss,
                    reason = "the cast saturates"
                )]
                let below = (-level).round() as u8;
                *self.levels.histogram.entry(below.min(FLOOR)).or_default() += 1;
                self.levels.audible += u64::from(is_audible);
            }
            self.hold = if is_audible {
                HOLD + 1
            } else {
                self.hold.saturating_sub(1)
            };
            self.steady = if NOISE.contains(&(f64::from(level) - duck.threshold)) {
                self.steady.saturating_add(1)
            } else {
                0
            };
            self.levels.noisy += u64::from(self.steady > STEADY && self.hold > 0);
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

impl TriggerLevels {
    /// Adds those of another part of the mix.
    pub(crate) fn merge(&mut self, other: Self) {
        for (level, windows) in other.histogram {
            *self.histogram.entry(level).or_default() += windows;
        }
        self.audible += other.audible;
        self.noisy += other.noisy;
    }

    /// Whether the triggers were never audible, or for a second and more all but always, or their noise was.
    pub(crate) fn stuck(&self, clip: usize, duck: &MixDuck) -> Option<StuckDuck> {
        let windows: u64 = self.histogram.values().sum();
        let mut quieter = 0;
        let floor = self.histogram.iter().rev().find(|(_, count)| {
            quieter += **count;
            quieter * 10 > windows
        });
        let is_noisy = self.noisy > u64::from(HOLD)
            && floor.is_some_and(|(below, _)| -f64::from(*below) > duck.threshold + NOISE.start);
        let is_always = is_noisy || windows >= 100 && self.audible * 50 >= windows * 49;
        let level = if is_always {
            floor
        } else {
            self.histogram.first_key_value()
        };
        let level = level
            .filter(|(below, _)| **below < FLOOR)
            .map(|(below, _)| -f64::from(*below));
        (is_always || self.audible == 0).then(|| StuckDuck {
            clip,
            is_always,
            level: level.map(|level| {
                if is_always {
                    level.max(duck.threshold)
                } else {
                    level
                }
            }),
        })
    }
}

#[cfg(test)]
mod tests {
    use super::super::testing::tone;
    use super::*;

    /// The gain after a second of `trigger` as clip 7, and the report.
    fn ducked(
        under: usize,
        threshold: f64,
        trigger: &[Stereo],
    ) -> (f32, Option<(bool, Option<f64>)>) {
        let duck = MixDuck {
            under: vec![under],
            db: 20.0,
            attack: 0.0,
            release: 0.0,
            threshold,
        };
        let (mut ducker, mut block) = (Ducker::default(), vec![[1.0; 2]; trigger.len()]);
        ducker.process(&duck, &[(7, levels(trigger))], block.len(), &mut block);
        (
            block[block.len() - 1][0],
            ducker
                .levels
                .stuck(0, &duck)
                .map(|stuck| (stuck.is_always, stuck.level)),
        )
    }

    #[test]
    fn the_threshold_decides_and_a_trigger_that_never_crosses_it_is_reported() {
        // Half a second at -30 dBFS, then at -10.
        let voice = [tone(300.0, 0.0316, 24_000), tone(300.0, 0.316, 24_000)].concat();
        assert_eq!(ducked(7, -20.0, &voice), (0.1, None));
        assert_eq!(ducked(7, -5.0, &voice), (1.0, Some((false, Some(-10.0)))));
        assert_eq!(ducked(7, -40.0, &voice), (0.1, Some((true, Some(-30.0)))));
        assert_eq!(ducked(8, -40.0, &voice), (1.0, Some((false, None))));
        assert_eq!(
            ducked(7, -40.0, &vec![[0.25; 2]; 48_000]),
            (1.0, Some((false, None)))
        );
    }
}
