//! `denoise` and `audio_channel`, from the request to the samples. `make bench ONLY=denoise` measures intelligibility.

use std::ops::Range;
use std::path::Path;

use anyhow::{Result, ensure};
use serde_json::{Value, json};

use crate::support::clips::{decoded_sound, ffmpeg};
use crate::support::server::{node, shared_turn};

const SPEECH: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/media/speech.opus");
/// Samples of the recording: its first 9 s, and a pause and a sentence in them.
const LENGTH: usize = 9_000 * 48;
const PAUSE: Range<usize> = 3_900 * 48..4_900 * 48;
const SENTENCE: Range<usize> = 5_100 * 48..8_500 * 48;
/// A few steps of a 16-bit sample.
const ROUNDING: f32 = 2e-4;

type Channels = [Vec<f32>; 2];

fn read(file: &Path) -> Channels {
    let samples = decoded_sound(file);
    [0, 1].map(|side| {
        samples[side..2 * LENGTH]
            .iter()
            .step_by(2)
            .copied()
            .collect()
    })
}

fn write(left: &[f32], right: &[f32], file: &Path) {
    let samples = left
        .iter()
        .zip(right)
        .flat_map(|(left, right)| [*left, *right]);
    let bytes: Vec<u8> = samples.flat_map(f32::to_le_bytes).collect();
    let arguments: Vec<_> = "-f f32le -ar 48000 -ac 2 -i - -c:a pcm_f32le"
        .split(' ')
        .collect();
    ffmpeg(&arguments, &bytes, file);
}

fn dot(one: &[f32], other: &[f32]) -> f32 {
    one.iter().zip(other).map(|(a, b)| a * b).sum()
}

/// The RMS level in dB.
fn level(samples: &[f32]) -> f32 {
    10.0 * (dot(samples, samples) / samples.len() as f32).log10()
}

fn amplified(samples: &[f32], db: f32) -> Vec<f32> {
    let factor = 10.0_f32.powf(db / 20.0);
    samples.iter().map(|sample| sample * factor).collect()
}

fn average(one: &[f32], other: &[f32]) -> Vec<f32> {
    one.iter().zip(other).map(|(a, b)| a.midpoint(*b)).collect()
}

fn assert_close(found: &[f32], expected: &[f32], case: &str) {
    let errors = found.iter().zip(expected).map(|(a, b)| (a - b).abs());
    let error = errors.take(SENTENCE.end).fold(0.0, f32::max);
    assert!(error < ROUNDING, "{case}: {error}");
}

#[tokio::test]
async fn noise_is_removed_from_each_channel_without_changing_the_speech() -> Result<()> {
    let turn = shared_turn().await?;
    let bench = &turn.bench;
    ffmpeg(
        &["-f", "lavfi", "-i", "anoisesrc=d=10:c=pink:seed=1"],
        &[],
        &bench.file("pink.wav"),
    );
    let [pink, _] = read(&bench.file("pink.wav"));
    // Below the limiter's ceiling.
    let clean = amplified(&read(Path::new(SPEECH))[0], -3.0);
    let noisy: Channels = [5.0_f32, 15.0].map(|snr| {
        let noise = amplified(&pink, level(&clean[SENTENCE]) - level(&pink) - snr);
        clean.iter().zip(noise).map(|(a, b)| a + b).collect()
    });
    write(&noisy[0], &noisy[1], &bench.file("noisy.wav"));
    let quiet = amplified(&noisy[0], -24.0);
    write(&quiet, &quiet, &bench.file("quiet.wav"));

    let origin = bench.origin().await?;
    let server = node().start().await?;
    let render = async |name: &str, mut clips: Value| -> Result<Channels> {
        for clip in clips.as_array_mut().unwrap() {
            clip["type"] = "audio".into();
            clip["source_url"] = origin.url(name).into();
        }
        let body = json!({"output_format": "wav", "duration": 9, "elements": clips});
        Ok(read(&bench.rendered(&server.api()?, &body).await?.file))
    };

    let denoised = render("noisy.wav", json!([{"denoise": 100}])).await?;
    for (input, output) in noisy.iter().zip(&denoised) {
        let pause = level(&output[PAUSE]) - level(&input[PAUSE]);
        let speech = level(&output[SENTENCE]) - level(&clean[SENTENCE]);
        ensure!(
            pause <= -20.0 && speech.abs() <= 1.0,
            "{pause} dB, {speech} dB"
        );
        let correlation = |start: usize| dot(&clean[SENTENCE], &output[start..]);
        for lag in [2, 48, 480, 960] {
            let shifted = correlation(SENTENCE.start - lag).max(correlation(SENTENCE.start + lag));
            ensure!(correlation(SENTENCE.start) > shifted, "{lag} samples off");
        }
    }

    // Without the gain before the network, far more noise would remain.
    let [raised, _] = render("quiet.wav", json!([{"denoise": 100, "gain_db": 24}])).await?;
    ensure!((level(&raised[PAUSE]) - level(&denoised[0][PAUSE])).abs() < 3.0);

    let split = json!([
        {"denoise": 100, "audio_channel": "right", "out_point": 6},
        {"denoise": 100, "audio_channel": "right", "in_point": 6, "time": 6},
    ]);
    for (clips, expected) in [
        (
            json!([{"audio_channel": "mono"}]),
            &average(&noisy[0], &noisy[1]),
        ),
        (
            json!([{"audio_channel": "left", "denoise": 50}]),
            &average(&noisy[0], &denoised[0]),
        ),
        (split, &denoised[1]),
    ] {
        let case = clips.to_string();
        for side in render("noisy.wav", clips).await? {
            assert_close(&side, expected, &case);
        }
    }
    Ok(())
}
