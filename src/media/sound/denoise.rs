//! Removes noise from speech with `nnnoiseless`, a port of Xiph's recurrent network.

use std::collections::VecDeque;

use framelane_timeline::MixDenoise;
use nnnoiseless::DenoiseState;

use super::{SoundStream, Stereo};
use crate::MediaError;

/// Samples that the network takes at a time, and by which it delays them: 10 ms.
const FRAME: usize = DenoiseState::FRAME_SIZE;
/// The network expects the range of 16-bit samples.
const FULL_SCALE: f32 = 32_768.0;
/// Full scale at the largest `gain_db`. Floating-point sources can hold values that would overflow the network's state.
const MAX_INPUT: f32 = 16.0 * FULL_SCALE;

/// A denoised source, without delay. It cannot seek, because the network's state depends on all earlier samples.
pub(crate) struct Denoised<S> {
    source: S,
    /// The factor from the source's samples to the network's.
    scale: f32,
    share: f32,
    left: Box<DenoiseState<'static>>,
    /// `None` while both channels have been equal, which halves the cost of mono.
    right: Option<Box<DenoiseState<'static>>>,
    /// The frame that the network returns next, unprocessed. Empty at the start.
    delayed: Vec<Stereo>,
    ready: VecDeque<Stereo>,
}

impl<S: SoundStream> Denoised<S> {
    #[expect(
        clippy::cast_possible_truncation,
        reason = "samples are single precision"
    )]
    pub(crate) fn new(source: S, settings: MixDenoise) -> Self {
        Self {
            source,
            scale: FULL_SCALE * settings.input_gain as f32,
            share: settings.share as f32,
            left: DenoiseState::new(),
            right: None,
            delayed: Vec::new(),
            ready: VecDeque::new(),
        }
    }

    /// Reads a frame, which makes the previous one ready.
    fn advance(&mut self) -> Result<(), MediaError> {
        let mut frame: Vec<Stereo> = vec![[0.0; 2]; FRAME];
        self.source.read(&mut frame)?;
        if self.right.is_none() && frame.iter().any(|[left, right]| left != right) {
            self.right = Some(self.left.clone());
        }
        let left = process(&mut self.left, &frame, 0, self.scale);
        let right = match &mut self.right {
            Some(state) => process(state, &frame, 1, self.scale),
            None => left,
        };
        let share = self.share;
        let blend = |dry: f32, wet: f32| dry * (1.0 - share) + wet * share;
        for ((dry, left), right) in self.delayed.iter().zip(left).zip(right) {
            self.ready
                .push_back([blend(dry[0], left), blend(dry[1], right)]);
        }
        self.delayed = frame;
        Ok(())
    }
}

/// Feeds one channel of `frame` to the network, and returns that channel of the previous frame.
fn process(
    state: &mut DenoiseState<'_>,
    frame: &[Stereo],
    channel: usize,
    scale: f32,
) -> [f32; FRAME] {
    let mut input = [0.0_f32; FRAME];
    for (slot, sample) in input.iter_mut().zip(frame) {
        if sample[channel].is_finite() {
            *slot = (sample[channel] * scale).clamp(-MAX_INPUT, MAX_INPUT);
        }
    }
    let mut output = [0.0_f32; FRAME];
    state.process_frame(&mut output, &input);
    output.map(|sample| sample / scale)
}

/// The network's output for a fixed signal. Its FFT selects instructions by the CPU, which changes the rounding.
pub fn reference_output() -> Vec<f32> {
    const FRAMES: usize = 4;
    let sawtooth = (-100_i8..=100)
        .cycle()
        .map(|step| [f32::from(step) / 200.0; 2]);
    let signal: Vec<Stereo> = sawtooth.take(FRAMES * FRAME).collect();
    let mut state = DenoiseState::new();
    signal
        .chunks(FRAME)
        .flat_map(|frame| process(&mut state, frame, 0, FULL_SCALE))
        .collect()
}

impl<S: SoundStream> SoundStream for Denoised<S> {
    fn read(&mut self, out: &mut [Stereo]) -> Result<(), MediaError> {
        let length = out.len();
        while self.ready.len() < length {
            self.advance()?;
        }
        for (slot, sample) in out.iter_mut().zip(self.ready.drain(..length)) {
            *slot = sample;
        }
        Ok(())
    }

    fn take_lost(&mut self) -> Vec<(u64, u64)> {
        self.source.take_lost()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Silence would be equal on every CPU.
    #[test]
    fn the_reference_output_is_audible_and_repeatable() {
        let output = reference_output();
        assert!(output.iter().any(|sample| sample.abs() > 0.001));
        assert_eq!(output, reference_output());
    }
}
