//! Joins utterances at one level and with even pauses, whatever the model's own are.

use serde::Deserialize;

use super::phonemes::Utterance;
use super::text::ends_sentence;
use super::voice::Audio;

/// RMS of speech without its pauses: -20 dBFS.
const LEVEL: f32 = 0.1;
const MAX_PEAK: f32 = 0.95;
/// The power of silence, relative to the loudest frame: -40 dB.
const SILENCE: f32 = 1e-4;
const FRAME_MS: usize = 10;
/// Kept before and after speech, for weak consonants.
const MARGIN_MS: usize = 50;
/// Both models sound a phoneme about this long before their durations say so.
const LEAD_MS: usize = 50;
const SENTENCE_PAUSE_MS: f32 = 300.0;
const CLAUSE_PAUSE_MS: f32 = 120.0;

/// Silence that a script asks for. The rate does not change it.
#[derive(Clone, Deserialize)]
pub(super) struct Pause {
    /// The index of the next item, or the number of items.
    pub(super) before: usize,
    millis: u32,
}

pub(super) struct Track {
    sample_rate: usize,
    rate: f32,
    /// Those that are still to come.
    pub(super) pauses: Vec<Pause>,
    /// The sample at which the last utterance ends.
    speech_end: usize,
    /// s16le.
    pub(super) samples: Vec<[u8; 2]>,
    /// The start and end of each item that is spoken, in milliseconds.
    pub(super) times: Vec<Option<[usize; 2]>>,
}

impl Track {
    pub(super) fn new(sample_rate: u32, rate: f32, items: usize) -> Self {
        Self {
            sample_rate: sample_rate as usize,
            rate,
            pauses: Vec::new(),
            speech_end: 0,
            samples: Vec::new(),
            times: vec![None; items],
        }
    }

    #[expect(
        clippy::cast_possible_truncation,
        clippy::cast_sign_loss,
        reason = "samples and pauses are bounded"
    )]
    pub(super) fn append(&mut self, utterance: &Utterance, audio: &Audio) {
        if let Some((item, _)) = utterance.words.first() {
            self.pause_before(*item);
        }
        let frame = self.count(FRAME_MS);
        let power = |samples: &[f32]| {
            samples.iter().map(|sample| sample * sample).sum::<f32>() / frame as f32
        };
        let mut frames: Vec<_> = audio.samples.chunks(frame).map(power).enumerate().collect();
        let loudest = frames.iter().map(|(_, power)| *power).fold(0.0, f32::max);
        frames.retain(|(_, power)| *power >= loudest * SILENCE);
        let Some(((first, _), (last, _))) = frames.first().zip(frames.last()) else {
            return;
        };
        let start = (first * frame).saturating_sub(self.count(MARGIN_MS));
        let end = audio
            .samples
            .len()
            .min((last + 1) * frame + self.count(MARGIN_MS));

        for (item, symbols) in &utterance.words {
            let [from, to] = [symbols.start, symbols.end].map(|symbol| {
                let sample = audio.boundaries[symbol].saturating_sub(self.count(LEAD_MS));
                (self.samples.len() + sample.clamp(start, end) - start) * 1000 / self.sample_rate
            });
            self.times[*item].get_or_insert([from, to])[1] = to;
        }

        let speech = &audio.samples[start..end];
        let rms = (frames.iter().map(|(_, power)| power).sum::<f32>() / frames.len() as f32).sqrt();
        let peak = speech.iter().copied().map(f32::abs).fold(0.0, f32::max);
        let gain = (LEVEL / rms).min(MAX_PEAK / peak) * f32::from(i16::MAX);
        self.samples.extend(
            speech
                .iter()
                .map(|sample| ((sample * gain).round() as i16).to_le_bytes()),
        );
        self.speech_end = self.samples.len();
        let pause = match utterance.mark {
            Some(mark) if ends_sentence(mark) => SENTENCE_PAUSE_MS,
            Some(_) => CLAUSE_PAUSE_MS,
            None => 0.0,
        };
        let length = self.samples.len() + self.count((pause / self.rate) as usize);
        self.samples.resize(length, [0; 2]);
    }

    /// Lengthens the silence at the end to the sum of the pauses up to `item`.
    pub(super) fn pause_before(&mut self, item: usize) {
        let due = self.pauses.extract_if(.., |pause| pause.before <= item);
        let millis = due.map(|pause| pause.millis as usize).sum();
        let length = self.samples.len().max(self.speech_end + self.count(millis));
        self.samples.resize(length, [0; 2]);
    }

    fn count(&self, milliseconds: usize) -> usize {
        milliseconds * self.sample_rate / 1000
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_models_level_and_silence_do_not_matter() {
        let mut track = Track::new(1000, 1.0, 4);
        for (silence, level, items) in [(300, 0.5, [0, 2]), (60, 0.02, [2, 3])] {
            let utterance = Utterance {
                symbols: vec!['a', 'b'],
                words: vec![(items[0], 0..1), (items[1], 1..2)],
                mark: Some('.'),
            };
            let audio = Audio {
                samples: [vec![0.0; silence], vec![level; 600], vec![0.0; silence]].concat(),
                boundaries: vec![silence + 50, silence + 250, silence + 650],
            };
            track.append(&utterance, &audio);
        }
        assert_eq!(
            track.times,
            [Some([50, 250]), None, Some([250, 1250]), Some([1250, 1650])]
        );
        assert_eq!(track.samples[..1000], track.samples[1000..]);
        assert_eq!(i16::from_le_bytes(track.samples[50]), 3277);
    }
}
