//! `models pull` of voices and the models for faces and people, from a mock hub.

use std::fs;
use std::path::Path;

use anyhow::Result;
use serde_json::json;
use sha2::{Digest as _, Sha256};

use super::framelane;
use crate::support::server::shared_turn;

const PIPER: &str = "rhasspy/piper-voices";
const KOKORO: &str = "onnx-community/Kokoro-82M-v1.0-ONNX";
const WEIGHTS: &[u8] = b"the weights of a model";

fn write(path: &Path, bytes: impl AsRef<[u8]>) -> Result<()> {
    fs::create_dir_all(path.with_file_name(""))?;
    Ok(fs::write(path, bytes)?)
}

fn fill_hub(root: &Path) -> Result<()> {
    for (repository, folder, name) in [
        (PIPER, "en/en_US/amy/low", "en_US-amy-low.onnx"),
        (PIPER, "uk/uk_UA/ira/low", "uk_UA-ira-low.onnx"),
        (KOKORO, "onnx", "model.onnx"),
        (KOKORO, "voices", "af_heart.bin"),
    ] {
        let path = format!("{folder}/{name}");
        let listing = json!([{"path": path, "size": WEIGHTS.len(), "lfs": {"oid": hex::encode(Sha256::digest(WEIGHTS))}}]);
        write(
            &root.join(format!("api/models/{repository}/tree/main/{folder}")),
            listing.to_string(),
        )?;
        let file = root.join(format!("{repository}/resolve/main/{path}"));
        write(&file, WEIGHTS)?;
        if repository == PIPER {
            let kind = if name.starts_with("uk") {
                "text"
            } else {
                "espeak"
            };
            write(
                &file.with_added_extension("json"),
                json!({"phoneme_type": kind}).to_string(),
            )?;
        }
    }
    let people = "onnx-community/mediapipe_selfie_segmentation/resolve/be49485c8e027524be38591817fc5cd31bd9d00e/onnx/model.onnx";
    write(&root.join(people), vec![0_u8; 462_352])?;
    let yunet = "opencv/face_detection_yunet/resolve/main/face_detection_yunet_2023mar.onnx";
    write(&root.join(yunet), vec![0_u8; 232_589])
}

#[tokio::test]
async fn a_voice_appears_only_when_all_its_files_are_intact() -> Result<()> {
    let turn = shared_turn().await?;
    let origin = turn.bench.origin().await?;
    fill_hub(origin.root())?;
    for (name, files) in [
        (
            "en_US-amy-low",
            ["en_US-amy-low.onnx", "en_US-amy-low.onnx.json"],
        ),
        ("af_heart", ["kokoro/model.onnx", "kokoro/af_heart.bin"]),
    ] {
        let models = tempfile::tempdir()?;
        let [model, voice] = files.map(|file| models.path().join("voices").join(file));
        let part = model.with_added_extension("part");
        let mut pull = framelane(models.path());
        pull.args(["models", "pull", name, "--hub", &origin.url("")]);

        write(&part, "corrupt")?;
        assert!(String::from_utf8(pull.output().await?.stderr)?.contains("SHA-256"));
        assert!(!model.try_exists()? && !voice.try_exists()?);

        write(&part, &WEIGHTS[..7])?;
        for lost in [&model, &voice] {
            let output = pull.output().await?;
            assert!(output.status.success(), "{output:?}");
            assert_eq!(fs::read(&model)?, WEIGHTS);
            fs::remove_file(lost)?;
        }
        assert!(pull.output().await?.status.success() && voice.try_exists()?);
        assert!(String::from_utf8(pull.output().await?.stdout)?.contains("already"));
    }
    Ok(())
}

#[tokio::test]
async fn a_rejected_pull_says_why_and_leaves_nothing() -> Result<()> {
    let turn = shared_turn().await?;
    let origin = turn.bench.origin().await?;
    fill_hub(origin.root())?;
    let models = tempfile::tempdir()?;
    for (name, expected) in [
        ("huge", "large-v3-turbo"),
        ("af_../heart", "such as af_heart"),
        ("af_hart", "af_heart.bin"),
        ("en_US-nobody-low", "check the name"),
        ("jf_alpha", "not supported"),
        ("uk_UA-ira-low", "phoneme_type"),
        ("faces", "SHA-256"),
        ("people", "SHA-256"),
    ] {
        let output = framelane(models.path())
            .args(["models", "pull", name, "--hub", &origin.url("")])
            .output()
            .await?;
        let message = String::from_utf8(output.stderr)?;
        assert!(
            !output.status.success() && message.contains(expected),
            "{name}: {message}"
        );
        assert_eq!(fs::read_dir(&models)?.count(), 0, "{name}");
    }
    Ok(())
}
