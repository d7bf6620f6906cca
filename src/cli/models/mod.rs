//! `framelane models pull`: downloads a Whisper model from Hugging Face, and converts it for the engine.

mod ggml;

use std::fs::{self, File};
use std::io::Write as _;
use std::path::Path;
use std::process::ExitCode;
use std::time::Duration;

use anyhow::{Context as _, ensure};
use clap::Subcommand;
use reqwest::{Client, StatusCode, header};
use serde_json::Value;

use super::{ConfigFlags, progress};
use crate::store::hash_file;

const NAMES: [&str; 11] = [
    "tiny",
    "tiny.en",
    "base",
    "base.en",
    "small",
    "small.en",
    "medium",
    "medium.en",
    "large-v2",
    "large-v3",
    "large-v3-turbo",
];
const WEIGHTS: &str = "model.safetensors";
/// Of a download, in a row without progress.
const ATTEMPTS: u32 = 3;

#[derive(Debug, Subcommand)]
pub(super) enum Command {
    /// Download openai/whisper-NAME from huggingface.co. An interrupted download resumes.
    Pull {
        /// `base` suits clear English. Larger models are more accurate, above all in other languages, and slower.
        #[arg(value_parser = NAMES)]
        name: String,
        /// Base URL of the model hub.
        #[arg(long, env = "HF_ENDPOINT", default_value = "https://huggingface.co")]
        hub: String,
        #[command(flatten)]
        flags: ConfigFlags,
    },
}

pub(super) fn run(Command::Pull { name, hub, flags }: &Command) -> anyhow::Result<ExitCode> {
    let directory = flags
        .load()?
        .speech
        .directory()
        .context("no home directory to keep models in: set speech.directory")?;
    let [model, weights, converted] = ["bin", "safetensors.part", "part"]
        .map(|extension| directory.join(format!("{name}.{extension}")));
    let created = fs::create_dir_all(&directory).and_then(|()| File::open(&directory));
    // Held to the end: another pull would write the same files.
    let lock = created.with_context(|| format!("failed to create `{}`", directory.display()))?;
    lock.lock()?;
    if model.try_exists()? {
        outln!("{name} is already in {}", model.display());
        return Ok(ExitCode::SUCCESS);
    }
    let runtime = tokio::runtime::Builder::new_current_thread()
        .enable_all()
        .build()?;
    let downloaded = runtime.block_on(download(
        hub.trim_end_matches('/'),
        &format!("openai/whisper-{name}"),
        &weights,
    ));
    let (config, vocabulary) = downloaded
        .with_context(|| format!("failed to download openai/whisper-{name} from {hub}"))?;
    ggml::convert(&config, &vocabulary, &weights, &converted)
        .context("failed to convert the model")?;
    fs::rename(&converted, &model)?;
    fs::remove_file(&weights)?;
    outln!(
        "{name} is in {}; restart running render nodes to load it",
        model.display()
    );
    Ok(ExitCode::SUCCESS)
}

/// Downloads and verifies the weights. Returns `config.json` and `vocab.json`.
async fn download(hub: &str, repository: &str, weights: &Path) -> anyhow::Result<(Value, Value)> {
    let client = Client::builder()
        .connect_timeout(Duration::from_secs(20))
        .read_timeout(Duration::from_secs(120))
        .build()?;
    let json = async |url: String| {
        anyhow::Ok(serde_json::from_slice::<Value>(
            &client
                .get(url)
                .send()
                .await?
                .error_for_status()?
                .bytes()
                .await?,
        )?)
    };
    let url = |file: &str| format!("{hub}/{repository}/resolve/main/{file}");
    let files = json(format!("{hub}/api/models/{repository}/tree/main")).await?;
    let entry = files
        .as_array()
        .into_iter()
        .flatten()
        .find(|file| file["path"] == WEIGHTS);
    let (sha256, size) = entry
        .and_then(|file| file["lfs"]["oid"].as_str().zip(file["size"].as_u64()))
        .context("the hub lists no weights with a checksum")?;
    let mut file = File::options().create(true).append(true).open(weights)?;
    let (bar, mut failures) = (progress::transfer(repository, size, false), 0);
    while let Some(start) = Some(file.metadata()?.len()).filter(|start| *start < size) {
        let attempt = async {
            let request = client
                .get(url(WEIGHTS))
                .header(header::RANGE, format!("bytes={start}-"));
            let mut response = request.send().await?.error_for_status()?;
            if response.status() != StatusCode::PARTIAL_CONTENT {
                file.set_len(0)?;
            }
            bar.set_position(file.metadata()?.len());
            while let Some(chunk) = response.chunk().await? {
                file.write_all(&chunk)?;
                bar.inc(chunk.len() as u64);
            }
            anyhow::Ok(())
        };
        let result = attempt.await;
        failures = if file.metadata()?.len() > start {
            0
        } else {
            failures + 1
        };
        if failures == ATTEMPTS {
            return Err(result
                .err()
                .unwrap_or_else(|| anyhow::anyhow!("the response ended early"))
                .context("the download was interrupted; run the command again to resume it"));
        }
    }
    drop(bar);
    let is_intact = hash_file(weights)?.0.to_string() == sha256;
    if !is_intact {
        fs::remove_file(weights)?;
    }
    ensure!(
        is_intact,
        "the SHA-256 of the weights is wrong; run the command again"
    );
    Ok((
        json(url("config.json")).await?,
        json(url("vocab.json")).await?,
    ))
}
