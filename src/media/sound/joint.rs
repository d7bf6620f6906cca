//! Removes the click where two pieces of audio meet.

use super::Stereo;

/// Samples on each side of a joint over which the waveform's slope is measured.
pub(super) const NEAR: usize = 32;
/// Samples over which a step at a joint decays: 5 ms at 48 kHz.
pub(super) const WEAR: usize = 240;

/// A step that is steeper than the waveform around it is added to the new piece, and decays. Audio that was cut to fit is
/// joined as it is.
#[derive(Debug, Default)]
pub(crate) struct Joint {
    /// The last samples that passed.
    tail: Vec<Stereo>,
    step: Stereo,
    /// Samples since the joint.
    age: usize,
}

impl Joint {
    /// Starts a piece whose first samples are `head`.
    pub(crate) fn start(&mut self, head: &[Stereo]) {
        let head = &head[..head.len().min(NEAR)];
        self.step = [0, 1].map(|side| step(&self.tail, head, side));
        self.age = 0;
    }

    /// Passes the next samples.
    pub(crate) fn smooth(&mut self, samples: &mut [Stereo]) {
        // Adding nothing keeps a copy bit by bit.
        if self.step != [0.0; 2] {
            for (sample, place) in samples.iter_mut().zip(self.age..WEAR) {
                *sample = [0, 1].map(|side| sample[side] + self.step[side] * worn(place));
            }
        }
        self.age = self.age.saturating_add(samples.len());
        self.tail
            .extend_from_slice(&samples[samples.len().saturating_sub(NEAR)..]);
        self.tail.drain(..self.tail.len().saturating_sub(NEAR));
    }

    pub(crate) fn last(&self) -> Stereo {
        self.tail.last().copied().unwrap_or_default()
    }
}

/// The step from `head` to the end of `tail` in one channel; 0 if the nearby waveform is as steep.
fn step(tail: &[Stereo], head: &[Stereo], side: usize) -> f32 {
    let (Some(last), Some(first)) = (tail.last(), head.first()) else {
        return 0.0;
    };
    let steepness = |samples: &[Stereo]| {
        let steps = samples
            .windows(2)
            .map(|two| (two[1][side] - two[0][side]).abs());
        steps.fold(0.0, f32::max)
    };
    let step = last[side] - first[side];
    if step.abs() > steepness(tail).max(steepness(head)) {
        step
    } else {
        0.0
    }
}

/// The remainder of a step after `place` samples: a raised cosine.
fn worn(place: usize) -> f32 {
    let part = |count: usize| u16::try_from(count).map_or(1.0, f64::from);
    let turn = std::f64::consts::PI * part(place) / part(WEAR);
    #[expect(
        clippy::cast_possible_truncation,
        reason = "samples are single precision"
    )]
    let left = (0.5 + 0.5 * libm::cos(turn)) as f32;
    left
}
