//! The EBU R 128 meter, and the gain stage of loudness normalisation.

use std::collections::{BTreeMap, VecDeque};
use std::io::{self, Read, Write};
use std::ops::Range;

use ebur128::{EbuR128, Mode};
use framelane_timeline::SAMPLE_RATE;
use serde::{Deserialize, Serialize};

use super::Stereo;
use super::automation::{MILLISECOND, from_db, ramp};
use crate::MediaError;

/// Samples in a block: 100 ms, the step of loudness gating and of the mixer.
pub(crate) const BLOCK: u64 = 4_800;
/// Milliseconds that the limiter looks ahead.
const LOOK_AHEAD: usize = 6;
/// Fraction of the gain reduction that is released in a millisecond: a time constant of 50 ms.
const RELEASE: f64 = 0.02;
/// The loudness of a K-weighted mean square of 1, by ITU-R BS.1770.
const UNIT_LUFS: f64 = -0.691;

/// The record of a millisecond or a block.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Level {
    /// True peak, as an amplitude.
    pub(crate) peak: f32,
    /// K-weighted mean square, summed over the channels.
    pub(crate) energy: f32,
}

impl Level {
    pub(crate) const BYTES: u64 = 8;

    pub(crate) fn write(self, to: &mut dyn Write) -> io::Result<()> {
        to.write_all(
            [self.peak, self.energy]
                .map(f32::to_le_bytes)
                .as_flattened(),
        )
    }

    pub(crate) fn read(from: &mut impl Read) -> io::Result<Self> {
        let mut bytes = [[0; 4]; 2];
        from.read_exact(bytes.as_flattened_mut())?;
        let [peak, energy] = bytes.map(f32::from_le_bytes);
        Ok(Self { peak, energy })
    }
}

/// Measures a stream in constant memory.
#[derive(Debug)]
pub(crate) struct Meter(EbuR128);

impl Meter {
    pub(crate) fn new() -> Result<Self, MediaError> {
        EbuR128::new(2, SAMPLE_RATE, Mode::M | Mode::TRUE_PEAK)
            .map(Self)
            .map_err(meter_error)
    }

    /// The level of the next samples, at most a block of them.
    #[expect(
        clippy::cast_possible_truncation,
        reason = "records are single precision"
    )]
    pub(crate) fn measure(&mut self, samples: &[Stereo]) -> Result<Level, MediaError> {
        self.0
            .add_frames_f32(samples.as_flattened())
            .map_err(meter_error)?;
        let peak = |channel: u32| self.0.prev_true_peak(channel).map_err(meter_error);
        let milliseconds = samples.len().div_ceil(MILLISECOND) as u32;
        let lufs = self.0.loudness_window(milliseconds).map_err(meter_error)?;
        Ok(Level {
            peak: peak(0)?.max(peak(1)?) as f32,
            energy: energy_of(lufs) as f32,
        })
    }
}

fn meter_error(error: ebur128::Error) -> MediaError {
    MediaError::Engine(format!("failed to measure loudness: {error}"))
}

fn energy_of(lufs: f64) -> f64 {
    libm::exp10((lufs - UNIT_LUFS) / 10.0)
}

/// Integrated loudness from the energy of each block; `None` below −70 LUFS or for less than 400 ms. `ebur128` gates
/// only samples that it has filtered itself.
pub(crate) fn integrated(blocks: &[f64]) -> Option<f64> {
    let mean_above = |gate: f64| {
        let windows = blocks
            .windows(4)
            .map(|window| window.iter().sum::<f64>() / 4.0);
        let loud = windows.filter(|energy| *energy > gate);
        loud.clone().sum::<f64>() / loud.count() as f64
    };
    let absolute = energy_of(-70.0);
    let relative = mean_above(absolute) / 10.0;
    let lufs = UNIT_LUFS + 10.0 * libm::log10(mean_above(absolute.max(relative)));
    lufs.is_finite().then_some(lufs)
}

/// Hundredths of a dB. Integers survive JSON exactly, as cache keys need.
pub(crate) type Millibels = i32;

/// What normalisation does to a mix.
#[derive(Debug, Clone, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(crate) struct Gain {
    pub(crate) level: Millibels,
    /// The limiter's ceiling, by the block from which it applies.
    pub(crate) ceilings: BTreeMap<u64, Millibels>,
    /// Further attenuation of the blocks in which the codec overshot.
    pub(crate) cuts: BTreeMap<u64, Millibels>,
}

fn factor(level: Millibels) -> f64 {
    from_db(f64::from(level) / 100.0)
}

impl Gain {
    /// What applies to these samples.
    pub(crate) fn within(&self, samples: &Range<u64>) -> Self {
        let blocks = samples.start / BLOCK..samples.end.div_ceil(BLOCK);
        let copied = |(block, level): (&u64, &Millibels)| (*block, *level);
        let earlier = self.ceilings.range(..=blocks.start).next_back();
        Self {
            level: self.level,
            ceilings: self
                .ceilings
                .range(blocks.clone())
                .chain(earlier)
                .map(copied)
                .collect(),
            cuts: self.cuts.range(blocks).map(copied).collect(),
        }
    }

    /// The highest factor for a millisecond of `block`, by its peak.
    pub(crate) fn limit(&self, block: u64) -> impl Fn(f32) -> f64 + use<> {
        let gain = factor(self.level);
        let ceiling = self.ceilings.range(..=block).next_back();
        let ceiling = ceiling.map_or(f64::INFINITY, |(_, level)| factor(*level));
        let cut = self.cuts.get(&block).map_or(1.0, |cut| factor(-cut));
        move |peak| gain.min(ceiling / f64::from(peak)) * cut
    }
}

/// The gain curve of a true-peak limiter, over milliseconds that are samples or records. Unlike [`super::Limiter`] it
/// also acts below full scale.
#[derive(Debug)]
pub(crate) struct Envelope<T> {
    gain: f64,
    /// Delayed milliseconds, each with the highest factor that it allows.
    pending: VecDeque<(T, f64)>,
    /// The factor at the start of `pending`; `None` before the first output.
    current: Option<f64>,
    has_ended: bool,
}

impl<T> Envelope<T> {
    pub(crate) fn new(gain: &Gain) -> Self {
        Self {
            gain: factor(gain.level),
            pending: VecDeque::new(),
            current: None,
            has_ended: false,
        }
    }

    pub(crate) fn push(&mut self, millisecond: T, allowed: f64) {
        self.pending.push_back((millisecond, allowed));
    }

    /// Lets [`Self::pop`] return the delayed milliseconds too.
    pub(crate) fn end(&mut self) {
        self.has_ended = true;
    }

    /// The next millisecond whose gain is settled, with the factors at its start and end.
    pub(crate) fn pop(&mut self) -> Option<(T, f64, f64)> {
        if self.pending.len() <= LOOK_AHEAD && !self.has_ended {
            return None;
        }
        let ahead = self
            .pending
            .iter()
            .take(LOOK_AHEAD + 1)
            .map(|pending| pending.1);
        let from = self
            .current
            .unwrap_or_else(|| ahead.clone().fold(self.gain, f64::min));
        // Each limit is reached a millisecond early: the meter reports inter-sample peaks a few samples late.
        let to = ahead
            .zip(-1_i32..)
            .map(|(allowed, steps)| from + (allowed - from) / f64::from(steps.max(1)))
            .fold(from + (self.gain - from) * RELEASE, f64::min);
        self.current = Some(to);
        Some((self.pending.pop_front()?.0, from, to))
    }
}

/// Applies a [`Gain`] to samples.
#[derive(Debug)]
pub(crate) struct GainStage<'a> {
    gain: &'a Gain,
    meter: Meter,
    envelope: Envelope<Vec<Stereo>>,
    block: u64,
}

impl<'a> GainStage<'a> {
    /// For samples from `position` on.
    pub(crate) fn new(gain: &'a Gain, position: u64) -> Result<Self, MediaError> {
        Ok(Self {
            gain,
            meter: Meter::new()?,
            envelope: Envelope::new(gain),
            block: position / BLOCK,
        })
    }

    /// Takes the next block, and returns the samples whose gain is settled.
    pub(crate) fn process(&mut self, block: &[Stereo]) -> Result<Vec<Stereo>, MediaError> {
        let limit = self.gain.limit(self.block);
        self.block += 1;
        for samples in block.chunks(MILLISECOND) {
            self.envelope
                .push(samples.to_vec(), limit(self.meter.measure(samples)?.peak));
        }
        Ok(self.drain())
    }

    /// Returns the delayed samples.
    pub(crate) fn finish(mut self) -> Vec<Stereo> {
        self.envelope.end();
        self.drain()
    }

    fn drain(&mut self) -> Vec<Stereo> {
        let mut out = Vec::new();
        while let Some((mut samples, from, to)) = self.envelope.pop() {
            ramp(&mut samples, from, to);
            out.append(&mut samples);
        }
        out
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn peaks_are_limited_in_place_and_the_rest_gets_the_gain() {
        let mut input = vec![[0.01_f32; 2]; 48_007];
        let peaks = [0, 4_799, 9_600, 48_006];
        for at in peaks {
            input[at] = [0.0, -1.0];
        }
        let gain = Gain {
            level: 2_000,
            ceilings: [(0, -600)].into(),
            ..Gain::default()
        };
        let mut stage = GainStage::new(&gain, 0).unwrap();
        let mut out: Vec<Stereo> = Vec::new();
        for block in input.chunks(4_800) {
            out.extend(stage.process(block).unwrap());
        }
        out.extend(stage.finish());
        assert_eq!(out.len(), input.len());
        for at in peaks {
            assert!((out[at][1] + 0.501).abs() < 0.01, "{at}: {:?}", out[at]);
        }
        assert!((out[40_000][0] - 0.1).abs() < 1e-4);
    }

    #[test]
    fn gating_agrees_with_the_library() {
        let mut reference = EbuR128::new(2, SAMPLE_RATE, Mode::I).unwrap();
        let mut meter = Meter::new().unwrap();
        let mut blocks = Vec::new();
        for amplitude in [0.5, 0.0, 0.02, 0.2, 1e-5]
            .into_iter()
            .flat_map(|amplitude| [amplitude; 10])
        {
            let block: Vec<Stereo> = (0..4_800_u16)
                .map(|n| [amplitude * libm::sinf(f32::from(n) * 0.13); 2])
                .collect();
            reference.add_frames_f32(block.as_flattened()).unwrap();
            blocks.push(f64::from(meter.measure(&block).unwrap().energy));
        }
        assert!(
            (integrated(&blocks).unwrap() - reference.loudness_global().unwrap()).abs() < 0.001
        );
        assert_eq!(integrated(&blocks[..3]), None);
        assert_eq!(integrated(&blocks[45..]), None);
    }
}
