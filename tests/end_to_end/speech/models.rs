use std::fs;
use std::time::{Duration, Instant};

use anyhow::Result;
use serde_json::json;
use sha2::{Digest as _, Sha256};
use tokio::io::{AsyncBufReadExt as _, AsyncWriteExt as _, BufReader};
use tokio::net::TcpListener;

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

#[tokio::test]
async fn a_pull_backs_off_and_gives_its_token_only_to_the_hub() -> Result<()> {
    let hub = TcpListener::bind("127.0.0.1:0").await?;
    let cdn = TcpListener::bind("127.0.0.1:0").await?;
    let hub_url = format!("http://{}", hub.local_addr()?);
    let cdn_url = format!("http://{}/first", cdn.local_addr()?);
    // The server, the response's status and header, and the least seconds since the previous response.
    let script = [
        (&hub, 429, "Retry-After: 2".to_owned(), 0),
        (&hub, 200, "A: b".to_owned(), 2),
        (&hub, 503, "A: b".to_owned(), 0),
        (&hub, 302, format!("Location: {cdn_url}"), 1),
        (&cdn, 302, "Location: /second".to_owned(), 0),
        (
            &cdn,
            429,
            "Retry-After: Fri, 01 Jan 2100 00:00:00 GMT".to_owned(),
            0,
        ),
    ];
    let listing = json!([{"path": "model.safetensors", "size": 9, "lfs": {"oid": "0"}}]);
    let serve = async {
        let mut previous = Instant::now();
        for (server, status, header, delay) in script {
            let mut stream = BufReader::new(server.accept().await?.0);
            let mut request = String::new();
            while stream.read_line(&mut request).await? > 2 {}
            assert!(previous.elapsed().as_secs() >= delay, "{request}");
            assert_eq!(
                request.contains("Bearer secret"),
                std::ptr::eq(server, &hub),
                "{request}"
            );
            previous = Instant::now();
            let response =
                format!("HTTP/1.1 {status} -\r\nConnection: close\r\n{header}\r\n\r\n{listing}");
            stream.write_all(response.as_bytes()).await?;
        }
        anyhow::Ok(())
    };
    let models = tempfile::tempdir()?;
    let mut pull = framelane(models.path());
    pull.args(["models", "pull", "base", "--hub", &hub_url])
        .env("HF_TOKEN", "secret")
        .kill_on_drop(true);
    let both = async { tokio::join!(serve, pull.output()) };
    let (served, output) = tokio::time::timeout(Duration::from_secs(120), both).await?;
    let message = String::from_utf8(output?.stderr)?;
    assert!(
        message.contains("retry in ") && !message.contains("secret"),
        "{message}"
    );
    served
}
