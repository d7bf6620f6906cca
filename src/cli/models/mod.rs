//! `framelane models pull`: downloads a Whisper model from Hugging Face, and converts it for the engine.

mod ggml;
mod hub;

use std::fs::{self, File};
use std::io::Write as _;
use std::path::Path;
use std::process::ExitCode;

use anyhow::{Context as _, ensure};
use clap::Subcommand;
use reqwest::StatusCode;
use serde_json::Value;

use self::hub::{Backoff, Hub};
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

#[derive(Debug, Subcommand)]
pub(super) enum Command {
    /// Download openai/whisper-NAME from huggingface.co. An interrupted download resumes.
    Pull {
        /// `base` suits clear English. Larger models are more accurate, above all in other languages, and slower.
        #[arg(value_parser = NAMES)]
        name: String,
        /// Base URL of the model hub. It gets the access token in `HF_TOKEN`, if that is set.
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
    let hub = Hub::new(hub)?;
    let path = |file: &str| format!("{repository}/resolve/main/{file}");
    let files = hub
        .json(&format!("api/models/{repository}/tree/main"))
        .await?;
    let entry = files
        .as_array()
        .into_iter()
        .flatten()
        .find(|file| file["path"] == WEIGHTS);
    let (sha256, size) = entry
        .and_then(|file| file["lfs"]["oid"].as_str().zip(file["size"].as_u64()))
        .context("the hub lists no weights with a checksum")?;
    let mut file = File::options().create(true).append(true).open(weights)?;
    let bar = progress::transfer(repository, size, false);
    let mut backoff = Backoff::default();
    let mut reached = file.metadata()?.len();
    while let Some(start) = Some(file.metadata()?.len()).filter(|start| *start < size) {
        let attempt = async {
            let mut response = hub.get(&path(WEIGHTS), start).await?;
            if response.status() != StatusCode::PARTIAL_CONTENT {
                file.set_len(0)?;
            }
            bar.set_position(file.metadata()?.len());
            while let Some(chunk) = response.chunk().await? {
                file.write_all(&chunk)?;
                bar.inc(chunk.len() as u64);
            }
            ensure!(file.metadata()?.len() >= size, "the response ended early");
            anyhow::Ok(())
        };
        if let Err(error) = attempt.await {
            if file.metadata()?.len() > reached {
                reached = file.metadata()?.len();
                backoff = Backoff::default();
            }
            backoff
                .wait(error)
                .await
                .context("the download was interrupted; run the command again to resume it")?;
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
        hub.json(&path("config.json")).await?,
        hub.json(&path("vocab.json")).await?,
    ))
}
