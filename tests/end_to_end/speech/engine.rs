//! The transcription engine by itself.

use std::fs;

use anyhow::{Result, ensure};
use serde_json::{Value, json};
use tokio::process::Command;

use super::{ffmpeg, models};
use crate::support::server::shared_turn;

#[tokio::test]
async fn audio_on_both_sides_of_the_encoders_size_is_transcribed() -> Result<()> {
    let turn = shared_turn().await?;
    let bench = &turn.bench;
    ffmpeg(
        bench,
        "-ss 1 -i tests/media/speech.opus -ar 16000 -f s16le",
        "speech.pcm",
    )
    .await?;
    let pcm = fs::read(bench.file("speech.pcm"))?;
    let request =
        json!({"model": models().await?.join("tiny.bin"), "sandbox": "auto", "prompt": ""});
    for samples in [471_039, 479_000] {
        fs::write(
            bench.file("input"),
            [format!("{request}\n").as_bytes(), &pcm[..2 * samples]].concat(),
        )?;
        let done = Command::new(bench.binary().with_file_name("framelane-speech"))
            .stdin(fs::File::open(bench.file("input"))?)
            .output()
            .await?;
        ensure!(done.status.success(), "{samples}: {done:?}");
        let result: Value = serde_json::from_slice(&done.stdout)?;
        assert_eq!(result["language"], "en");
        let last = chaos::api::list(&result["tokens"]).last().unwrap();
        assert!(last["end"].as_u64() > Some(25_000), "{last}");
    }
    Ok(())
}
