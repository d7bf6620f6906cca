//! The probability of speech, from two passes of Silero.
//!
//! Its state adapts to what it has heard: after music or a near voice, it misses the first words or a quiet speaker. So a
//! second instance restarts in every pause, and hears quiet audio amplified. Without context it mistakes more music for
//! speech, so only what it is sure of counts.

use silero_vad_crs::{DEFAULT_CHUNK_SAMPLES as WINDOW, SileroVad, SileroVadError};

/// Windows of 32 ms between restarts, and before them that a restart hears again.
const BLOCK: usize = 32;
const CONTEXT: usize = 16;
/// The peak that a block is amplified to, by at most 20 dB.
const PEAK: f32 = 0.3;
const MAX_GAIN: f32 = 10.0;
/// Probabilities: below the first is a pause. A run from the second on is speech if enough windows reach the third.
const PAUSE: f32 = 0.35;
const POSSIBLE: f32 = 0.2;
const SURE: f32 = 0.85;
const SURE_WINDOWS: usize = 3;
/// The first instance has missed speech if it stays below this probability for so many windows. Otherwise its edges stand.
const SPEECH: f32 = 0.5;
const MISSED_WINDOWS: usize = 3;

/// Silero misses quiet speech.
pub(super) fn amplified(samples: &[f32]) -> Vec<f32> {
    let peak = samples
        .iter()
        .map(|sample| sample.abs())
        .fold(0.0, f32::max);
    let gain = (PEAK / peak).clamp(1.0, MAX_GAIN);
    samples.iter().map(|sample| sample * gain).collect()
}

pub(super) struct Detector {
    continuous: SileroVad,
    restarted: SileroVad,
    /// The context, followed by the samples that are not analysed yet.
    samples: Vec<f32>,
    /// The results of both instances, for each window.
    probabilities: Vec<(f32, f32)>,
}

impl Detector {
    pub(super) fn new() -> Result<Self, SileroVadError> {
        Ok(Self {
            continuous: SileroVad::new()?,
            restarted: SileroVad::new()?,
            samples: vec![0.0; CONTEXT * WINDOW],
            probabilities: Vec::new(),
        })
    }

    /// Takes 16 kHz mono.
    pub(super) fn push(&mut self, samples: &[f32]) -> Result<(), SileroVadError> {
        self.samples.extend_from_slice(samples);
        while self.samples.len() >= (CONTEXT + BLOCK) * WINDOW {
            self.analyse(BLOCK)?;
        }
        Ok(())
    }

    fn analyse(&mut self, windows: usize) -> Result<(), SileroVadError> {
        let heard = &self.samples[..(CONTEXT + windows) * WINDOW];
        let amplified = amplified(heard);
        let (context, block) = amplified.split_at(CONTEXT * WINDOW);
        let recent = self.probabilities.last_chunk::<CONTEXT>();
        if recent.is_some_and(|recent| recent.iter().all(|(_, restarted)| *restarted < PAUSE)) {
            self.restarted.reset();
            self.restarted.push(context)?;
        }
        let continuous = self.continuous.push(&heard[context.len()..])?;
        self.probabilities
            .extend(continuous.into_iter().zip(self.restarted.push(block)?));
        self.samples.drain(..block.len());
        Ok(())
    }

    /// The probability of each whole window.
    pub(super) fn finish(mut self) -> Result<Vec<f32>, SileroVadError> {
        self.analyse(self.samples.len() / WINDOW - CONTEXT)?;
        let runs = self
            .probabilities
            .chunk_by(|(_, one), (_, next)| one.min(*next) >= POSSIBLE);
        let combined = runs.flat_map(|run| {
            let is_sure = run
                .iter()
                .filter(|(_, restarted)| *restarted >= SURE)
                .count()
                >= SURE_WINDOWS;
            let parts = run.chunk_by(|(one, _), (next, _)| one.max(*next) < SPEECH);
            parts.flat_map(move |part| {
                let is_missed = is_sure && part.len() >= MISSED_WINDOWS;
                part.iter()
                    .map(move |(continuous, _)| if is_missed { 1.0 } else { *continuous })
            })
        });
        Ok(combined.collect())
    }
}
