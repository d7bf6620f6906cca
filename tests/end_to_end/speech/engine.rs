//! The transcription engine by itself.

use std::fs;
use std::path::Path;
use std::time::Duration;

use anyhow::{Context as _, Result, ensure};
use serde_json::{Value, json};
use tokio::process::Command;

use super::{base_model, ffmpeg, models};
use crate::support::server::shared_turn;

/// Transcribes audio that just fits the reduced encoder, and audio that does not.
async fn transcribes_long_chunks_on_one_thread(model: &Path) -> Result<()> {
    let turn = shared_turn().await?;
    let bench = &turn.bench;
    ffmpeg(
        bench,
        "-ss 1 -i tests/media/speech.opus -ar 16000 -f s16le",
        "speech.pcm",
    )
    .await?;
    let pcm = fs::read(bench.file("speech.pcm"))?;
    let request = json!({"model": model, "sandbox": "auto", "prompt": ""});
    for samples in [471_039, 479_000] {
        fs::write(
            bench.file("input"),
            [format!("{request}\n").as_bytes(), &pcm[..2 * samples]].concat(),
        )?;
        let mut engine = Command::new(bench.binary().with_file_name("framelane-speech"))
            .stdin(fs::File::open(bench.file("input"))?)
            .stdout(fs::File::create(bench.file("output"))?)
            .kill_on_drop(true)
            .spawn()?;
        let threads = format!("/proc/{}/task", engine.id().context("no process ID")?);
        let status = loop {
            if let Some(status) = engine.try_wait()? {
                break status;
            }
            assert_eq!(fs::read_dir(&threads)?.count(), 1);
            tokio::time::sleep(Duration::from_millis(10)).await;
        };
        ensure!(status.success(), "{samples}: {status}");
        let result: Value = serde_json::from_slice(&fs::read(bench.file("output"))?)?;
        assert_eq!(result["language"], "en");
        let last = chaos::api::list(&result["tokens"]).last();
        let end = last.and_then(|token| token["end"].as_u64());
        assert!(end > Some(25_000), "{last:?}");
    }
    Ok(())
}

#[tokio::test]
async fn audio_on_both_sides_of_the_encoders_size_is_transcribed() -> Result<()> {
    transcribes_long_chunks_on_one_thread(&models().await?.join("tiny.bin")).await
}

#[tokio::test]
#[ignore = "needs the `base` model: `make test-long` runs it"]
async fn a_model_whose_encoder_is_reduced_does_the_same() -> Result<()> {
    transcribes_long_chunks_on_one_thread(&base_model().await?.join("base.bin")).await
}
