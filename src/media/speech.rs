//! Audio for speech recognition, and voice activity detection by Silero.

mod detector;
mod voice;

use std::fmt::Display;
use std::path::Path;

use framelane_timeline::speech::{MAX_REGION, Remainder, SAMPLE_RATE, Span, Verdict};
use silero_vad_crs::{TimestampConfig, get_timestamps_from_probs_with_config};

use self::detector::Detector;
use crate::sound::SoundStream;
use crate::{MediaEngine, MediaError};

const SAMPLES_PER_MILLI: usize = SAMPLE_RATE as usize / 1000;
/// Of the low-pass filter for 48 kHz to 16 kHz.
const TAPS: usize = 48;

/// Passes `span` of an audio track to `take` as 16 kHz mono, a second at a time.
///
/// # Errors
/// When it cannot be decoded, or `take` fails.
pub fn read(
    engine: &dyn MediaEngine,
    file: &Path,
    track: usize,
    span: Span,
    mut take: impl FnMut(&[f32]) -> Result<(), MediaError>,
) -> Result<(), MediaError> {
    // A Hann-windowed sinc with its cutoff at 7.5 kHz.
    let filter: [f32; TAPS] = std::array::from_fn(|tap| {
        let angle = std::f32::consts::PI * (tap as f32 - (TAPS - 1) as f32 / 2.0);
        libm::sinf(angle * 7.5 / 24.0) / angle * libm::cosf(angle / TAPS as f32).powi(2)
    });
    let mut source = engine.open_audio(file, track, span.0.unsigned_abs() * 48)?;
    let (mut stereo, mut mono) = (Vec::new(), vec![0.0; TAPS - 3]);
    for start in (span.0..span.1).step_by(1000) {
        stereo.resize(
            usize::try_from((span.1 - start).min(1000)).unwrap_or(0) * 48,
            [0.0; 2],
        );
        source.read(&mut stereo)?;
        source.take_lost();
        mono.extend(crate::sound::mono(&stereo));
        let filtered = mono.windows(TAPS).step_by(3).map(|window| {
            window
                .iter()
                .zip(filter)
                .map(|(sample, weight)| sample * weight)
                .sum()
        });
        take(&filtered.collect::<Vec<f32>>())?;
        mono.drain(..stereo.len());
    }
    Ok(())
}

/// The speech regions in the first `length` milliseconds of an audio track. `progress` is called for each second.
///
/// # Errors
/// When it cannot be decoded.
pub fn regions(
    engine: &dyn MediaEngine,
    file: &Path,
    track: usize,
    length: i64,
    progress: impl Fn(),
) -> Result<Vec<Span>, MediaError> {
    regions_in(engine, file, track, (0, length), progress)
}

/// The millisecond at which the speech in `span` ends, if it has any.
///
/// # Errors
/// When it cannot be decoded.
pub fn speech_end(
    engine: &dyn MediaEngine,
    file: &Path,
    track: usize,
    span: Span,
) -> Result<Option<i64>, MediaError> {
    let regions = regions_in(engine, file, track, span, || {})?;
    Ok(regions.last().map(|(_, end)| span.0 + end))
}

/// Whether the audio after a cut is a voice.
///
/// # Errors
/// When it cannot be decoded.
pub fn verdict(
    engine: &dyn MediaEngine,
    file: &Path,
    remainder: Remainder,
) -> Result<Verdict, MediaError> {
    let mut samples = Vec::new();
    read(engine, file, remainder.track, remainder.span, |block| {
        samples.extend_from_slice(block);
        Ok(())
    })?;
    let context = usize::try_from(remainder.cut - remainder.span.0).unwrap_or(0);
    voice::verdict(&samples, context * SAMPLES_PER_MILLI).map_err(failed)
}

/// The millisecond from which `span` stays 35 dB below its highest level, unless all of it is silent.
///
/// # Errors
/// When it cannot be decoded.
pub fn audible_end(
    engine: &dyn MediaEngine,
    file: &Path,
    track: usize,
    span: Span,
) -> Result<Option<i64>, MediaError> {
    const WINDOW_MILLIS: usize = 10;
    /// Milliseconds in which a last consonant fades.
    const DECAY: usize = 50;
    const SILENCE: f32 = 0.000_316;
    let mut energies: Vec<f32> = Vec::new();
    read(engine, file, track, span, |block| {
        let windows = block.chunks(WINDOW_MILLIS * SAMPLES_PER_MILLI);
        energies
            .extend(windows.map(|window| window.iter().map(|sample| sample * sample).sum::<f32>()));
        Ok(())
    })?;
    let floor = SILENCE * energies.iter().copied().fold(0.0, f32::max);
    let last = energies.iter().rposition(|energy| *energy > floor);
    Ok(
        last.and_then(|last| {
            Some(span.0 + i64::try_from((last + 1) * WINDOW_MILLIS + DECAY).ok()?)
        }),
    )
}

fn failed(error: impl Display) -> MediaError {
    MediaError::Engine(format!("voice activity detection failed: {error}"))
}

/// Their times count from the start of `span`.
fn regions_in(
    engine: &dyn MediaEngine,
    file: &Path,
    track: usize,
    span: Span,
    progress: impl Fn(),
) -> Result<Vec<Span>, MediaError> {
    let mut detector = Detector::new().map_err(failed)?;
    let mut samples = 0;
    read(engine, file, track, span, |block| {
        progress();
        samples += block.len();
        detector.push(block).map_err(failed)
    })?;
    let probabilities = detector.finish().map_err(failed)?;
    let config = TimestampConfig {
        // Short words count: they must not be cut.
        min_speech_duration_ms: 100,
        max_speech_duration_s: MAX_REGION as f32 / 1000.0,
        ..TimestampConfig::default()
    };
    let millis = |sample: usize| i64::try_from(sample / SAMPLES_PER_MILLI).unwrap_or(i64::MAX);
    let regions = get_timestamps_from_probs_with_config(&probabilities, samples, config);
    Ok(regions
        .iter()
        .map(|region| (millis(region.start), millis(region.end)))
        .collect())
}
