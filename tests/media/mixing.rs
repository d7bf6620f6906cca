//! Volume keyframes, gain, ducking and loudness, from the request to the file, judged by `ffmpeg`.
#![expect(clippy::print_stdout, reason = "--nocapture shows the figures")]

use std::path::Path;

use anyhow::{Result, ensure};
use framelane::media::{MediaEngine, MixPlan};
use framelane::output::SoundCodec;
use serde_json::json;

use super::engine;
use super::sound::whole;
use crate::support::clips::{decoded_sound, ffmpeg};
use crate::support::server::{node, shared_turn};

const MEDIA: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/docs/examples/media");

/// Writes four seconds of `left|right`, both expressions of `t`.
fn synthesize(channels: &str, file: &Path) {
    let source = format!("aevalsrc='{channels}':d=4:s=48000");
    ffmpeg(&["-f", "lavfi", "-i", &source], &[], file);
}

/// The number that `filter` logs last after each label.
fn measure<const N: usize>(file: &Path, filter: &str, labels: [&str; N]) -> [f64; N] {
    let output = chaos::measure::command("ffmpeg")
        .arg("-i")
        .arg(file)
        .args(["-vn", "-af", filter, "-f", "null", "-"])
        .output()
        .unwrap();
    let log = String::from_utf8_lossy(&output.stderr);
    assert!(output.status.success(), "{log}");
    labels.map(|label| {
        let (_, rest) = log.rsplit_once(label).unwrap();
        rest.split_whitespace().next().unwrap().parse().unwrap()
    })
}

/// Integrated loudness and true peak.
fn ebur128(file: &Path) -> [f64; 2] {
    measure(file, "ebur128=peak=true", [" I:", " Peak:"])
}

#[tokio::test]
async fn volume_keyframes_and_gain_apply_to_every_sample() -> Result<()> {
    let turn = shared_turn().await?;
    synthesize("0.0625|0.0625", &turn.bench.file("dc.wav"));
    let (origin, server) = (turn.bench.origin().await?, node().start().await?);
    let body = json!({"output_format": "wav", "duration": 1.5, "elements": [{
        "type": "audio", "source_url": origin.url("dc.wav"), "time": 0.25, "in_point": 1,
        "volume": 10, "gain_db": 20,
        "keyframes": {"volume": [
            {"time": 0.25, "value": 0}, {"time": 0.5, "value": 100},
            {"time": 1, "value": 50, "easing": "hold"},
        ]},
    }]});
    let rendered = turn.bench.rendered(&server.api()?, &body).await?;
    let samples = decoded_sound(&rendered.file);
    ensure!(samples.len() == 2 * 72_000);
    for (index, sample) in samples.iter().step_by(2).enumerate() {
        let progress = |from: f32, length: f32| ((index as f32 - from) / length).clamp(0.0, 1.0);
        let expected = 0.625 * (progress(24_000.0, 12_000.0) - 0.5 * progress(59_952.0, 48.0));
        // The output's end trims the clip.
        let expected = expected * (1.0 - progress(71_760.0, 240.0));
        ensure!(
            (sample - expected).abs() < 1e-4,
            "sample {index}: {sample}, expected {expected}"
        );
    }
    Ok(())
}

#[tokio::test]
async fn a_crossfade_has_equal_power() -> Result<()> {
    let turn = shared_turn().await?;
    synthesize("0.5|0", &turn.bench.file("left.wav"));
    synthesize("0|0.5", &turn.bench.file("right.wav"));
    let (origin, server) = (turn.bench.origin().await?, node().start().await?);
    let body = json!({"output_format": "wav", "elements": [
        {"type": "audio", "id": "a", "source_url": origin.url("left.wav"), "out_point": 1},
        {"type": "audio", "id": "b", "source_url": origin.url("right.wav"), "time": 1, "in_point": 3},
    ], "transitions": [{"type": "cut", "duration": 0.4, "from_id": "a", "to_id": "b"}]});
    let samples = decoded_sound(&turn.bench.rendered(&server.api()?, &body).await?.file);
    let (samples, _) = samples.as_chunks();
    ensure!(samples.len() == 96_000);
    for (index, [left, right]) in samples.iter().enumerate() {
        let angle =
            ((index as f32 - 38_400.0) / 19_200.0).clamp(0.0, 1.0) * std::f32::consts::FRAC_PI_2;
        let error = (left - 0.5 * angle.cos()).hypot(right - 0.5 * angle.sin());
        ensure!(error < 1e-3, "sample {index}: {left}, {right}");
    }
    Ok(())
}

#[tokio::test]
async fn ducking_is_within_half_a_decibel() -> Result<()> {
    let turn = shared_turn().await?;
    // Music on the left at −9.03 dB RMS. The voice on the right: −37 dBFS from 1 s to 2 s, otherwise −43 dBFS.
    synthesize("0.5*sin(2*PI*1000*t)|0", &turn.bench.file("music.wav"));
    synthesize(
        "0|0.007*(1+between(t,1,2))*sin(2*PI*300*t)",
        &turn.bench.file("voice.wav"),
    );
    let (origin, server) = (turn.bench.origin().await?, node().start().await?);
    let under = ["muted", "voice"];
    for (start, duck, expected) in [
        // The attack is halfway at 1.075 s; the release, after a hold of 0.15 s, at 2.4 s.
        (
            0.0,
            json!({"under": under}),
            vec![
                (0.9, 0.0),
                (1.075, 6.0),
                (1.5, 12.0),
                (2.4, 6.0),
                (2.7, 0.0),
            ],
        ),
        // Music that starts during the voice is already ducked.
        (
            1.5,
            json!({"under": under, "db": 30, "attack": 0.4, "release": 0}),
            vec![(1.51, 30.0), (2.1, 30.0), (2.2, 0.0)],
        ),
    ] {
        let body = json!({"output_format": "wav", "duration": 3, "elements": [
            {"type": "audio", "id": "muted", "source_url": origin.url("music.wav"), "muted": true},
            {"type": "audio", "source_url": origin.url("music.wav"), "time": start, "duck": duck},
            {"type": "audio", "id": "voice", "source_url": origin.url("voice.wav")},
        ]});
        let rendered = turn.bench.rendered(&server.api()?, &body).await?;
        for (time, db) in expected {
            let filter = format!(
                "pan=mono|c0=c0,atrim=start={:.3}:duration=0.02,astats",
                time - 0.01_f64
            );
            let [rms] = measure(&rendered.file, &filter, ["RMS level dB:"]);
            let measured = -9.03_f64 - rms;
            println!("ducking at {time} s: {measured:.2} dB, expected {db}");
            ensure!(
                f64::abs(measured - db) <= 0.5,
                "{duck} at {time} s: {measured} dB"
            );
        }
    }
    Ok(())
}

#[tokio::test]
async fn loudness_is_within_half_a_unit_after_limiting_and_encoding() -> Result<()> {
    let turn = shared_turn().await?;
    for (source, name) in [("clip.mp4", "bunny.wav"), ("voice-over.mp3", "speech.wav")] {
        let source = format!("{MEDIA}/{source}");
        ffmpeg(
            &["-i", &source, "-t", "3", "-ac", "2", "-ar", "48000"],
            &[],
            &turn.bench.file(name),
        );
    }
    let (origin, server) = (turn.bench.origin().await?, node().start().await?);
    // The last column: how far a plain gain would exceed −1 dBTP, at least.
    for (name, format, kbps, target, min_excess) in [
        ("bunny.wav", "mp4", 192, -9.0_f64, 10.0_f64),
        ("speech.wav", "m4a", 64, -12.0, 3.0),
        ("speech.wav", "webm", 96, -14.0, 1.0),
        ("bunny.wav", "mp3", 128, -36.0, f64::MIN),
    ] {
        let [input, input_peak] = ebur128(&turn.bench.file(name));
        let excess = input_peak + (target - input) + 1.0;
        let body = json!({
            "output_format": format, "width": 64, "height": 64, "frame_rate": 5,
            "encoding": {"loudness": target, "audio_bitrate": kbps},
            "elements": [{"type": "audio", "source_url": origin.url(name)}],
        });
        let rendered = turn.bench.rendered(&server.api()?, &body).await?;
        let [lufs, peak] = ebur128(&rendered.file);
        let figures = format!(
            "{name} as {format} at {target} LUFS (peaks {excess:+.1} dB): {lufs} LUFS, {peak} dBTP"
        );
        println!("{figures}");
        ensure!(
            excess >= min_excess && (lufs - target).abs() <= 0.5 && peak <= -1.0,
            "{figures}"
        );
        ensure!(
            rendered.render["warnings"] == json!([]),
            "{}",
            rendered.render
        );
    }
    Ok(())
}

#[tokio::test]
async fn silence_and_unreachable_loudness_are_warnings() -> Result<()> {
    let turn = shared_turn().await?;
    synthesize("0|0", &turn.bench.file("silence.wav"));
    synthesize("0.5*eq(mod(n,4800),100)|0", &turn.bench.file("clicks.wav"));
    let (origin, server) = (turn.bench.origin().await?, node().start().await?);
    for (name, format, duration, muted, cause) in [
        ("silence.wav", "m4a", 1.0, false, "silent"),
        ("clicks.wav", "wav", 0.2, false, "shorter"),
        ("clicks.wav", "wav", 1.0, false, "instead of -9.0"),
        ("clicks.wav", "mp4", 0.2, true, "no audio"),
    ] {
        let body = json!({
            "output_format": format, "width": 64, "height": 64, "duration": duration,
            "encoding": {"loudness": -9},
            "elements": [{"type": "audio", "source_url": origin.url(name), "muted": muted}],
        });
        let rendered = turn.bench.rendered(&server.api()?, &body).await?;
        let warnings = rendered.render["warnings"].as_array().unwrap();
        let is_reported = warnings.iter().any(|warning| {
            warning["code"] == "loudness_not_reached"
                && warning["path"] == "encoding.loudness"
                && warning["message"].as_str().unwrap().contains(cause)
        });
        ensure!(is_reported, "{cause}: {warnings:?}");
        ensure!(muted || ebur128(&rendered.file)[1] <= -1.0, "{cause}");
    }
    Ok(())
}

#[test]
fn normalisation_is_deterministic_and_reports_progress_in_every_pass() {
    let dir = tempfile::tempdir().unwrap();
    let files = [Path::new(MEDIA).join("voice-over.mp3")];
    let plan = MixPlan {
        samples: 48_000,
        clips: vec![whole(0, 48_000)],
        codec: SoundCodec::Aac,
        kbps: 192,
        loudness: Some(-14.0),
    };
    let [first, second] = ["a.m4a", "b.m4a"].map(|name| {
        let (file, mut reports) = (dir.path().join(name), Vec::<u64>::new());
        engine()
            .mix(&plan, None, &files, &file, &mut |done| reports.push(done))
            .unwrap();
        // At least four passes of ten blocks.
        assert!(
            reports.len() > 40 && reports.is_sorted_by(|a, b| a < b),
            "{reports:?}"
        );
        assert_eq!(reports.last(), Some(&48_000));
        std::fs::read(file).unwrap()
    });
    assert!(first == second);
}
