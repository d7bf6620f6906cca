use anyhow::Result;
use chaos::api::list;
use chaos::measure::sound;
use serde_json::json;

use super::{ffmpeg, reference};
use crate::support::server::{node, shared_turn};

#[tokio::test]
async fn every_long_pause_is_removed_and_no_word() -> Result<()> {
    let turn = shared_turn().await?;
    let (bench, origin, server) = (
        &turn.bench,
        turn.bench.origin().await?,
        node().start().await?,
    );
    ffmpeg(bench, "-i tests/media/speech.opus", "clean.wav").await?;
    let mix = "-i tests/media/speech.opus -stream_loop 3 -i docs/examples/media/music.mp3 -filter_complex [1]volume=-17.8dB[m];[0][m]amix=duration=first:normalize=0";
    ffmpeg(bench, mix, "music.wav").await?;
    let words = reference();
    for name in ["clean.wav", "music.wav"] {
        let composition = json!({"output_format": "wav", "elements": [{"type": "audio", "source_url": origin.url(name), "remove_silence": {}}]});
        let render = bench
            .rendered(&server.api()?, &composition)
            .await?
            .render
            .clone();
        let removed = list(&render["cuts"][0]["removed"])
            .iter()
            .map(|range| ["start", "end"].map(|edge| range[edge].as_f64().unwrap()));
        let removed: Vec<_> = removed.collect();
        let overlaps = |from: i64, to: i64| {
            removed
                .iter()
                .any(|[start, end]| start * 1000.0 < to as f64 && end * 1000.0 > from as f64)
        };
        for [(word, start, end), (_, next, _)] in words.array_windows() {
            assert!(
                !overlaps(*start, *end),
                "{name}: {word} is cut: {removed:?}"
            );
            assert!(
                overlaps(*end, *next) || next - end <= 1000,
                "{name}: the pause after {word} is left: {removed:?}"
            );
        }
        let length = render["output"]["duration"].as_f64().unwrap()
            + removed.iter().map(|[start, end]| end - start).sum::<f64>();
        assert!(
            (length - sound::decode(&bench.file(name)).await?.len() as f64 / 48_000.0).abs() < 0.04,
            "{length}"
        );
    }
    Ok(())
}

#[tokio::test]
async fn audio_is_cut_to_the_sample_without_clicks() -> Result<()> {
    let turn = shared_turn().await?;
    let (bench, origin, server) = (
        &turn.bench,
        turn.bench.origin().await?,
        node().start().await?,
    );
    ffmpeg(
        bench,
        "-f lavfi -i aevalsrc=0.5*sin(300*t+20*t*t)|0.5*sin(300*t+20*t*t):d=9:s=44100",
        "sweep.wav",
    )
    .await?;
    let downmixed = 0.5 * std::f64::consts::SQRT_2;
    // A gap that is decoded, and one that is sought over.
    let starts = [0.513, 1.207, 7.031];
    let keep = starts.map(|start| json!({"start": start, "end": start + 0.3}));
    for (fields, rounds) in [(json!({}), 1), (json!({"loop": true, "duration": 1.8}), 2)] {
        let mut audio = fields;
        (audio["type"], audio["source_url"], audio["keep"]) =
            (json!("audio"), json!(origin.url("sweep.wav")), json!(keep));
        let made = bench
            .rendered(
                &server.api()?,
                &json!({"output_format": "wav", "elements": [audio]}),
            )
            .await?;
        let samples = sound::decode(&made.file).await?;
        assert_eq!(samples.len(), rounds * 3 * 14_400);
        for (piece, start) in samples.chunks(14_400).zip(starts.iter().cycle()) {
            for (index, sample) in piece.iter().enumerate().take(14_000).skip(400) {
                let time = start + index as f64 / 48_000.0;
                assert!(
                    (f64::from(*sample) - downmixed * (300.0 * time + 20.0 * time * time).sin())
                        .abs()
                        < 0.002,
                    "at {time}"
                );
            }
        }
        assert!(
            samples
                .array_windows()
                .all(|[one, next]| (next - one).abs() < 0.02)
        );
    }
    Ok(())
}
