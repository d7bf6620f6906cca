//! Loudness normalisation: find the gain from the mix's records, measure the encoded chunks, and correct.

use std::io;
use std::ops::Range;
use std::path::PathBuf;

use framelane_composition::output::SoundCodec;

use super::Encode;
use super::summary::Summaries;
use crate::sound::loudness::{BLOCK, Gain, Level, Millibels, integrated};
use crate::{Loudness, MixPlan};

/// The limiter's highest ceiling, by the number of a chunk's encodes that overshot. Its length limits the encodes.
const CEILINGS: [Millibels; 7] = [-200, -200, -250, -300, -350, -400, -600];
const CEILING_STEP: Millibels = 50;
/// Make-up gain that a ceiling below the highest may cost. More would flatten the audio just to save an encode.
const MAX_HEADROOM_COST: Millibels = 100;
/// Highest accepted true peak in dBTP: −1, less a margin for differences between meters.
const MAX_PEAK: f64 = -1.3;
/// Where a block that overshot is lowered to, in dBTP.
const CORRECTED_PEAK: f64 = -2.3;
/// Gain that may be added to make up for limiting.
const MAX_MAKEUP: Millibels = 2_400;
/// The gain is a multiple of this, so that a small edit seldom changes it and invalidates every chunk.
const GAIN_STEP: Millibels = 20;
/// Passes of one search for the gain.
const MAX_SEARCH_PASSES: u32 = 8;
/// Accepted error of the search, in LU.
const SEARCH_TOLERANCE: f64 = 0.02;
/// Accepted error after encoding, in LU.
const TOLERANCE: f64 = 0.3;

#[expect(
    clippy::cast_possible_truncation,
    reason = "levels of floats are within ±1,000 dB"
)]
fn millibels(db: f64) -> Millibels {
    (db.clamp(-1e3, 1e3) * 100.0).round() as Millibels
}

fn to_step(level: Millibels) -> Millibels {
    (level + GAIN_STEP / 2).div_euclid(GAIN_STEP) * GAIN_STEP
}

/// A ceiling that leaves headroom for the codec's noise, so that a second encode is rare.
fn safe_ceiling(mix: &MixPlan) -> Millibels {
    match (mix.codec, mix.kbps) {
        (SoundCodec::Pcm, _) => CEILINGS[0],
        (SoundCodec::Aac, ..128) | (_, ..96) => -450,
        (SoundCodec::Aac, ..192) => -400,
        _ => -300,
    }
}

pub(super) struct Normalizer<'a> {
    summaries: Summaries<'a>,
    target: f64,
    gain: Gain,
    /// `None`: the mix has no loudness, and is only limited.
    max_level: Option<Millibels>,
    /// For each chunk, its encodes that exceeded [`MAX_PEAK`].
    overshoots: Vec<usize>,
    rounds: usize,
}

impl<'a> Normalizer<'a> {
    pub(super) fn new(
        summaries: Summaries<'a>,
        ranges: &[Range<u64>],
        target: f64,
    ) -> io::Result<Self> {
        let plain = summaries
            .loudness(&Gain::default())?
            .map(|lufs| to_step(millibels(target - lufs)));
        let mut normalizer = Self {
            summaries,
            target,
            gain: Gain {
                level: plain.unwrap_or(0),
                ..Gain::default()
            },
            max_level: plain.map(|level| level + MAX_MAKEUP),
            overshoots: vec![0; ranges.len()],
            rounds: 0,
        };
        let everywhere = |ceiling| {
            ranges
                .iter()
                .map(|range| (range.start / BLOCK, ceiling))
                .collect()
        };
        normalizer.gain.ceilings = everywhere(CEILINGS[0]);
        normalizer.search(target)?;
        let least_limited = normalizer.gain.clone();
        let mut ceiling = safe_ceiling(summaries.mix);
        while ceiling < CEILINGS[0] {
            normalizer.gain.ceilings = everywhere(ceiling);
            normalizer.search(target)?;
            let level = normalizer.gain.level;
            if level - least_limited.level <= MAX_HEADROOM_COST
                && Some(level) != normalizer.max_level
            {
                return Ok(normalizer);
            }
            ceiling += CEILING_STEP;
        }
        normalizer.gain = least_limited;
        Ok(normalizer)
    }

    pub(super) fn gain(&self) -> &Gain {
        &self.gain
    }

    /// Sets the gain by the secant method, since limiting takes back part of it.
    fn search(&mut self, target: f64) -> io::Result<()> {
        let mut previous: Option<(Millibels, f64)> = None;
        for _ in 0..MAX_SEARCH_PASSES {
            let Some((lufs, max_level)) = self.summaries.loudness(&self.gain)?.zip(self.max_level)
            else {
                break;
            };
            let level = self.gain.level;
            let slope = previous.map_or(1.0, |(earlier, before)| {
                100.0 * (lufs - before) / f64::from(level - earlier)
            });
            previous = Some((level, lufs));
            self.gain.level =
                max_level.min(level + millibels((target - lufs) / slope.clamp(0.1, 1.0)));
            if (lufs - target).abs() <= SEARCH_TOLERANCE || self.gain.level == level {
                break;
            }
        }
        self.gain.level = to_step(self.gain.level);
        Ok(())
    }

    /// The loudness of the encoded `chunks` if they are final. Otherwise the gain has changed.
    pub(super) fn accept_or_correct(
        &mut self,
        chunks: &[(Encode, PathBuf)],
    ) -> io::Result<Option<Loudness>> {
        let used = self.gain.clone();
        let mut energies = Vec::new();
        let mut true_peak = f64::NEG_INFINITY;
        for (index, (encode, file)) in chunks.iter().enumerate() {
            let levels = encode.read_levels(file)?;
            let blocks = encode.range.start / BLOCK..encode.range.end / BLOCK;
            true_peak = true_peak.max(self.cut_overshoots(index, blocks.start, &levels));
            energies.extend(
                blocks
                    .zip(&levels)
                    .map(|(_, level)| f64::from(level.energy)),
            );
        }
        let lufs = integrated(&energies);
        let is_on_target = lufs.is_none_or(|lufs| (lufs - self.target).abs() <= TOLERANCE);
        self.rounds += 1;
        if self.rounds == CEILINGS.len() || is_on_target && true_peak <= MAX_PEAK {
            return Ok(Some(Loudness { lufs, true_peak }));
        }
        if let Some((before, after)) = self.summaries.loudness(&used)?.zip(lufs) {
            let wanted = self.target + (before - after);
            // Another gain changes every chunk, so it is avoided while the cuts leave enough.
            let expected = self.summaries.loudness(&self.gain)?;
            if expected.is_none_or(|expected| (expected - wanted).abs() > TOLERANCE - 0.1) {
                self.search(wanted)?;
            }
        }
        Ok((self.gain == used).then_some(Loudness { lufs, true_peak }))
    }

    /// Adds cuts where a chunk that starts at block `first` overshoots, and returns its true peak. AAC does so by up to
    /// 6 dB at isolated onsets, and that much headroom everywhere would put loud targets out of reach.
    fn cut_overshoots(&mut self, chunk: usize, first: u64, levels: &[Level]) -> f64 {
        let mut true_peak = f64::NEG_INFINITY;
        let mut previous_cut = 0;
        for (block, level) in (first..).zip(levels) {
            let peak = 20.0 * libm::log10(level.peak.into());
            true_peak = true_peak.max(peak);
            let cut = if peak > MAX_PEAK {
                millibels(peak - CORRECTED_PEAK)
            } else {
                0
            };
            if cut > 0 {
                *self.gain.cuts.entry(block).or_default() += cut;
            }
            // Priming may delay the file, so the peak may belong to the previous block.
            if block > 0 && cut > previous_cut {
                *self.gain.cuts.entry(block - 1).or_default() += cut - previous_cut;
            }
            previous_cut = cut;
        }
        self.overshoots[chunk] += usize::from(true_peak > MAX_PEAK);
        if let Some(highest) = CEILINGS.get(self.overshoots[chunk])
            && true_peak > MAX_PEAK
            && self.overshoots[chunk] > 1
        {
            let ceiling = self.gain.ceilings.entry(first).or_default();
            *ceiling = (*ceiling - CEILING_STEP).min(*highest);
        }
        true_peak
    }
}
