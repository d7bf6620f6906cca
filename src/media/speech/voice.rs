//! Tells a voice from music. Silero alone takes much singing for speech, so the level counts too: that of speech falls
//! between syllables, while an accompaniment holds it up.

use framelane_timeline::speech::Verdict;
use silero_vad_crs::{DEFAULT_CHUNK_SAMPLES as WINDOW, SileroVad, SileroVadError};

use super::detector::amplified;

/// Probabilities of speech.
const LIKELY: f32 = 0.5;
const SURE: f32 = 0.9;
/// Decibels below the reference level, which is the 90th percentile of the windows' levels.
const DIP: f32 = 8.0;
const PAUSE: f32 = 15.0;
const INAUDIBLE: f32 = 20.0;
/// Windows of 32 ms that a word takes, at least.
const WORD: usize = 4;
/// The share of the windows outside dips that must be sure speech.
const MIN_SURE: f32 = 0.8;
/// The shares of dips and of pauses that must lie between the first and the last speech.
const MIN_DIPS: f32 = 0.25;
const MIN_PAUSES: f32 = 0.12;

#[derive(Clone, Copy)]
struct Window {
    probability: f32,
    /// Decibels below the reference level.
    depth: f32,
}

/// What 16 kHz mono has from the sample `cut` on. Earlier samples are context.
pub(super) fn verdict(samples: &[f32], cut: usize) -> Result<Verdict, SileroVadError> {
    let windows = measure(samples)?;
    let is_speech = |window: &Window| window.probability >= LIKELY;
    let after_cut = windows.iter().skip(cut / WINDOW);
    let lost = after_cut.filter(|window| is_speech(window) && window.depth < INAUDIBLE);
    if lost.count() < WORD {
        return Ok(Verdict::NoSpeech);
    }
    let first = windows.iter().position(is_speech).unwrap_or(0);
    let last = windows.iter().rposition(is_speech).unwrap_or(first);
    let spoken = &windows[first..=last];
    let mut loud = windows.clone();
    loud.retain(|window| window.depth <= DIP);
    let sure = share(&loud, |window| window.probability >= SURE);
    let dips = share(spoken, |window| window.depth > DIP);
    let pauses = share(spoken, |window| window.depth > PAUSE);
    Ok(if sure < MIN_SURE {
        Verdict::NoSpeech
    } else if pauses >= MIN_PAUSES {
        Verdict::SpeechWithPauses
    } else if dips >= MIN_DIPS {
        Verdict::Speech
    } else {
        Verdict::NoSpeech
    })
}

fn measure(samples: &[f32]) -> Result<Vec<Window>, SileroVadError> {
    let probabilities = SileroVad::new()?.push(&amplified(samples))?;
    let levels = Vec::from_iter(samples.chunks_exact(WINDOW).map(level));
    let mut sorted = levels.clone();
    sorted.sort_unstable_by(f32::total_cmp);
    let reference = sorted.get(sorted.len() * 9 / 10).copied().unwrap_or(0.0);
    let window = |(probability, level): (f32, f32)| Window {
        probability,
        depth: reference - level,
    };
    Ok(probabilities.into_iter().zip(levels).map(window).collect())
}

/// In dBFS, without a DC offset.
fn level(window: &[f32]) -> f32 {
    const FLOOR: f32 = 1e-12;
    let length = window.len() as f32;
    let mean = window.iter().sum::<f32>() / length;
    let energy: f32 = window.iter().map(|sample| (sample - mean).powi(2)).sum();
    10.0 * libm::log10f(energy / length + FLOOR)
}

fn share(windows: &[Window], counts: impl Fn(&Window) -> bool) -> f32 {
    let count = windows.iter().filter(|window| counts(window)).count();
    count as f32 / windows.len().max(1) as f32
}
