use std::fs;

use anyhow::Result;
use serde_json::json;
use sha2::{Digest as _, Sha256};

use super::framelane;
use crate::support::server::shared_turn;

#[tokio::test]
async fn a_pull_resumes_and_checks_the_weights() -> Result<()> {
    let turn = shared_turn().await?;
    let (origin, models) = (turn.bench.origin().await?, tempfile::tempdir()?);
    let header = json!({"model.decoder.fc1.weight": {"dtype": "F32", "shape": [1, 2], "data_offsets": [0, 8]}}).to_string();
    let weights = [
        &(header.len() as u64).to_le_bytes(),
        header.as_bytes(),
        &1_f32.to_le_bytes(),
        &(-2_f32).to_le_bytes(),
    ]
    .concat();
    let sizes = "vocab_size max_source_positions d_model encoder_attention_heads encoder_layers max_target_positions decoder_attention_heads decoder_layers num_mel_bins";
    let listing = json!([{"path": "model.safetensors", "size": weights.len(), "lfs": {"oid": hex::encode(Sha256::digest(&weights))}}]);
    for (name, bytes) in [
        (
            "api/models/openai/whisper-base/tree/main",
            listing.to_string().into_bytes(),
        ),
        (
            "openai/whisper-base/resolve/main/config.json",
            serde_json::Value::from_iter(sizes.split(' ').map(|name| (name, 1)))
                .to_string()
                .into(),
        ),
        (
            "openai/whisper-base/resolve/main/vocab.json",
            r#"{"Ġa": 0}"#.into(),
        ),
        (
            "openai/whisper-base/resolve/main/model.safetensors",
            weights.clone(),
        ),
    ] {
        fs::create_dir_all(origin.root().join(name).with_file_name(""))?;
        fs::write(origin.root().join(name), bytes)?;
    }
    let pull = async |earlier: &[u8]| {
        fs::write(models.path().join("base.safetensors.part"), earlier)?;
        framelane(models.path())
            .args(["models", "pull", "base", "--hub", &origin.url("")])
            .output()
            .await
    };
    let corrupt = pull(b"earlier bytes").await?;
    assert!(
        String::from_utf8_lossy(&corrupt.stderr).contains("SHA-256")
            && fs::read_dir(&models)?.count() == 0,
        "{corrupt:?}"
    );
    assert!(pull(&weights[..20]).await?.status.success());
    assert!(
        fs::read(models.path().join("base.bin"))?.ends_with(b"decoder.mlp.0.weight\0\x3c\0\xc0")
    );
    Ok(())
}
