//! Loudness normalisation: find the gain, encode, measure the encoded file, and correct.
//!
//! Each pass decodes the sources again, so the mix is never stored.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::time::Duration;

use super::audio_decode::AudioReader;
use super::mixer::{BLOCK, Mixer};
use super::sound_writer::SoundWriter;
use crate::sound::loudness::{GainStage, Meter};
use crate::sound::{SoundStream as _, Stereo};
use crate::{Loudness, MediaError, MixPlan, MixReport};

/// The limiter's ceiling in dBTP, by the number of encodes that overshot. Its length limits the encodes.
const CEILINGS: [f64; 6] = [-2.0, -2.0, -2.5, -3.0, -4.0, -6.0];
/// Highest accepted true peak in dBTP: −1, less a margin for differences between meters.
const MAX_PEAK: f64 = -1.3;
/// Where a block that overshot is lowered to, in dBTP.
const CORRECTED_PEAK: f64 = -1.8;
/// Gain in dB that may be added to make up for limiting.
const MAX_MAKEUP: f64 = 24.0;
/// Passes of one search for the gain.
const MAX_SEARCH_PASSES: u32 = 8;
/// Accepted error before encoding, in LU. The meter's resolution is 0.1.
const SEARCH_TOLERANCE: f64 = 0.12;
/// Accepted error after encoding, in LU.
const TOLERANCE: f64 = 0.3;
/// Samples by which an encoder delays the audio, at most.
const MAX_PRIMING: u64 = 1_152;

/// Normalises one mix.
pub(super) struct Normalizer<'a> {
    plan: &'a MixPlan,
    files: &'a [PathBuf],
    stall: Duration,
    progress: &'a mut dyn FnMut(u64),
    /// Samples processed in all passes.
    work: u64,
    gain_db: f64,
    /// Encodes that exceeded [`MAX_PEAK`].
    overshoots: usize,
    /// Attenuation in dB of the blocks in which they did.
    cuts: BTreeMap<u64, f64>,
}

impl<'a> Normalizer<'a> {
    pub(super) fn new(
        plan: &'a MixPlan,
        files: &'a [PathBuf],
        stall: Duration,
        progress: &'a mut dyn FnMut(u64),
    ) -> Self {
        Self {
            plan,
            files,
            stall,
            progress,
            work: 0,
            gain_db: 0.0,
            overshoots: 0,
            cuts: BTreeMap::new(),
        }
    }

    /// Writes the mix to `out`, as close to `target` LUFS as the true peak allows.
    pub(super) fn write(mut self, target: f64, out: &Path) -> Result<MixReport, MediaError> {
        let input = self.measure_input()?;
        self.gain_db = input.map_or(0.0, |lufs| target - lufs);
        let max_gain = self.gain_db + MAX_MAKEUP;
        let (mut report, mut codec_loss) = (MixReport::default(), 0.0);
        for _ in 0..CEILINGS.len() {
            let limited = match input {
                Some(_) => self.search_gain(target + codec_loss, max_gain)?,
                None => None,
            };
            let mut writer = SoundWriter::create(self.plan, out, self.stall)?;
            report = self.pass(|samples| writer.push(samples))?;
            writer.finish()?;
            let encoded = self.verify(out)?;
            report.loudness = Some(encoded);
            let mut is_settled = true;
            if let (Some(before), Some(after)) = (limited, encoded.lufs) {
                let is_unreachable = after < target && self.gain_db >= max_gain;
                is_settled = is_unreachable || (after - target).abs() <= TOLERANCE;
                codec_loss = before - after;
            }
            if encoded.true_peak > MAX_PEAK {
                self.overshoots += 1;
            } else if is_settled {
                break;
            }
        }
        (self.progress)(self.plan.samples);
        Ok(report)
    }

    fn measure_input(&mut self) -> Result<Option<f64>, MediaError> {
        let mut mixer = Mixer::new(self.plan, self.files, self.stall)?;
        let mut meter = Meter::new()?;
        while let Some(block) = mixer.next_unlimited()? {
            meter.add(&block)?;
            self.advance();
        }
        Ok(meter.lufs())
    }

    /// Sets the gain by the secant method, since limiting takes back part of it. Returns the loudness reached.
    fn search_gain(&mut self, target: f64, max_gain: f64) -> Result<Option<f64>, MediaError> {
        let mut previous: Option<(f64, f64)> = None;
        for pass in 1..=MAX_SEARCH_PASSES {
            let mut meter = Meter::new()?;
            self.pass(|samples| meter.add(samples))?;
            let Some(lufs) = meter.lufs() else {
                return Ok(None);
            };
            let slope = previous.map_or(1.0, |(gain, before)| {
                (lufs - before) / (self.gain_db - gain)
            });
            previous = Some((self.gain_db, lufs));
            let is_unreachable = lufs < target && self.gain_db >= max_gain;
            if (lufs - target).abs() <= SEARCH_TOLERANCE
                || is_unreachable
                || pass == MAX_SEARCH_PASSES
            {
                break;
            }
            self.gain_db = max_gain.min(self.gain_db + (target - lufs) / slope.clamp(0.1, 1.0));
        }
        Ok(previous.map(|(_, lufs)| lufs))
    }

    /// Mixes, amplifies and limits the whole plan into `sink`.
    fn pass(
        &mut self,
        mut sink: impl FnMut(&[Stereo]) -> Result<(), MediaError>,
    ) -> Result<MixReport, MediaError> {
        let mut mixer = Mixer::new(self.plan, self.files, self.stall)?;
        let mut stage = GainStage::new(self.gain_db, CEILINGS[self.overshoots])?;
        while let Some(block) = mixer.next_unlimited()? {
            let index = (mixer.done() - 1) / BLOCK;
            let cut = self.cuts.get(&index).copied().unwrap_or(0.0);
            let samples = stage.process(&block, cut)?;
            sink(&samples)?;
            self.advance();
        }
        sink(&stage.finish())?;
        Ok(mixer.report())
    }

    /// Measures the encoded file, and adds cuts where it overshoots. AAC does so by up to 3 dB at isolated onsets, and
    /// that much headroom everywhere would put loud targets out of reach.
    fn verify(&mut self, file: &Path) -> Result<Loudness, MediaError> {
        let mut reader = AudioReader::open(file, 0, 0, self.stall)?;
        let mut meter = Meter::with_true_peak()?;
        let (mut true_peak, mut previous_cut) = (f64::NEG_INFINITY, 0.0);
        let total = self.plan.samples + MAX_PRIMING;
        for index in 0..total.div_ceil(BLOCK) {
            let length = BLOCK.min(total - index * BLOCK);
            let mut block = vec![[0.0_f32; 2]; usize::try_from(length).unwrap_or(0)];
            reader.read(&mut block)?;
            meter.add(&block)?;
            let peak = 20.0 * libm::log10(meter.last_peak()?);
            true_peak = true_peak.max(peak);
            let cut = if peak > MAX_PEAK {
                peak - CORRECTED_PEAK
            } else {
                0.0
            };
            if cut > 0.0 {
                *self.cuts.entry(index).or_insert(0.0) += cut;
            }
            // Priming delays the file, so the peak may belong to the previous block.
            if index > 0 && cut > previous_cut {
                *self.cuts.entry(index - 1).or_insert(0.0) += cut - previous_cut;
            }
            previous_cut = cut;
            self.advance();
        }
        Ok(Loudness {
            lufs: meter.lufs(),
            true_peak,
        })
    }

    /// Reports a block. The number of passes is unknown, so progress approaches the total without stalling.
    fn advance(&mut self) {
        self.work += BLOCK;
        let (work, total) = (u128::from(self.work), u128::from(self.plan.samples));
        (self.progress)(u64::try_from(total * work / (work + 2 * total)).unwrap_or(0));
    }
}
