//! `framelane models pull`: downloads a Whisper model, a voice, or a model for faces or people from Hugging Face.
//!
//! Files get their names only when complete, and a voice only after the files that it needs.

mod download;
mod ggml;
mod hub;
mod name;

use std::fs::{self, File};
use std::path::Path;
use std::process::ExitCode;

use anyhow::{Context as _, ensure};
use clap::Subcommand;

use self::download::{MAIN, Remote, resolve};
use self::hub::Hub;
use self::name::{Kind, Name};
use super::ConfigFlags;

const PIPER: &str = "rhasspy/piper-voices";
const KOKORO: &str = "onnx-community/Kokoro-82M-v1.0-ONNX";
const YUNET: &str = crate::worker::OnnxModel::FACES;
pub(super) const YUNET_SHA256: &str =
    "8f2383e4dd3cfbb4553ea8718107fc0423210dc964f9f4280604804ed2552fa4";

#[derive(Debug, Subcommand)]
pub(super) enum Command {
    /// Download a Whisper model, a voice, the face detector or the model that removes backgrounds from huggingface.co. An interrupted download resumes.
    Pull {
        /// A Whisper model (tiny, base, small, medium, each also with .en; large-v2, large-v3, large-v3-turbo), a Kokoro
        /// voice such as `af_heart`, a Piper voice such as `en_US-ljspeech-medium`, `faces` or `people`.
        ///
        /// `base` suits clear English. Larger models are more accurate, above all in other languages, and slower.
        #[arg(value_parser = name::parse)]
        name: Name,
        /// Base URL of the model hub. It gets the access token in `HF_TOKEN`, if that is set.
        #[arg(long, env = "HF_ENDPOINT", default_value = "https://huggingface.co")]
        hub: String,
        #[command(flatten)]
        flags: ConfigFlags,
    },
}

pub(super) fn run(Command::Pull { name, hub, flags }: &Command) -> anyhow::Result<ExitCode> {
    let settings = flags.load()?;
    let _handover = super::Handover::of(&settings);
    let directory = settings
        .speech
        .directory()
        .context("no home directory to keep models in: set speech.directory")?;
    let created = fs::create_dir_all(&directory).and_then(|()| File::open(&directory));
    // Held to the end: another pull would write the same files.
    let lock = created.with_context(|| format!("failed to create `{}`", directory.display()))?;
    lock.lock()?;
    let Name { text: name, kind } = name;
    let model = directory.join(match kind {
        Kind::Whisper => format!("{name}.bin"),
        Kind::Piper(_) => format!("voices/{name}.onnx"),
        Kind::Kokoro => format!("voices/kokoro/{name}.bin"),
        Kind::Faces => YUNET.to_owned(),
        Kind::People => crate::worker::OnnxModel::PEOPLE.to_owned(),
    });
    let companion = match kind {
        Kind::Piper(_) => model.with_added_extension("json"),
        Kind::Kokoro => model.with_file_name("model.onnx"),
        Kind::Whisper | Kind::Faces | Kind::People => model.clone(),
    };
    if model.try_exists()? && companion.try_exists()? {
        outln!("{name} is already in {}", model.display());
        return Ok(ExitCode::SUCCESS);
    }
    let runtime = tokio::runtime::Builder::new_current_thread()
        .enable_all()
        .build()?;
    let pulled = runtime.block_on(async {
        let hub = Hub::new(hub.trim_end_matches('/'))?;
        match kind {
            Kind::Whisper => whisper(&hub, name, &model).await,
            Kind::Piper(folder) => {
                piper(&hub, &format!("{folder}/{name}.onnx"), &model, &companion).await
            }
            Kind::Kokoro => kokoro(&hub, name, &model, &companion).await,
            Kind::Faces => pinned(&hub, &faces(), &model).await,
            Kind::People => pinned(&hub, &people(), &model).await,
        }
    });
    pulled.with_context(|| format!("failed to pull {name} from {hub}"))?;
    outln!(
        "{name} is in {}; restart running render nodes to load it",
        model.display()
    );
    Ok(ExitCode::SUCCESS)
}

async fn whisper(hub: &Hub, name: &str, model: &Path) -> anyhow::Result<()> {
    let repository = format!("openai/whisper-{name}");
    let remote = Remote::find(hub, &repository, "model.safetensors").await?;
    let weights = remote
        .download(hub, &model.with_extension("safetensors"))
        .await?;
    let config = hub.json(&resolve(&repository, "config.json")).await?;
    let vocabulary = hub.json(&resolve(&repository, "vocab.json")).await?;
    let converted = model.with_extension("part");
    ggml::convert(&config, &vocabulary, &weights, &converted)
        .context("failed to convert the model")?;
    fs::rename(converted, model)?;
    Ok(fs::remove_file(weights)?)
}

async fn piper(hub: &Hub, path: &str, model: &Path, config: &Path) -> anyhow::Result<()> {
    let remote = Remote::find(hub, PIPER, path).await?;
    let settings = hub.json(&resolve(PIPER, &format!("{path}.json"))).await?;
    let kind = settings["phoneme_type"].as_str().unwrap_or("espeak");
    ensure!(
        kind.to_lowercase().ends_with("espeak"),
        "the voice is not supported: its phoneme_type is `{kind}`, not `espeak`"
    );
    let model_part = remote.download(hub, model).await?;
    let config_part = config.with_added_extension("part");
    fs::write(&config_part, settings.to_string())?;
    fs::rename(config_part, config)?;
    Ok(fs::rename(model_part, model)?)
}

async fn kokoro(hub: &Hub, name: &str, voice: &Path, model: &Path) -> anyhow::Result<()> {
    // Both are looked up first, so that a wrong name costs no download.
    let mut missing = Vec::new();
    for (path, target) in [
        (format!("voices/{name}.bin"), voice),
        ("onnx/model.onnx".to_owned(), model),
    ] {
        if !target.try_exists()? {
            missing.push((Remote::find(hub, KOKORO, &path).await?, target));
        }
    }
    for (remote, target) in missing.into_iter().rev() {
        fs::rename(remote.download(hub, target).await?, target)?;
    }
    Ok(())
}

/// Downloads a file whose checksum this build knows.
async fn pinned(hub: &Hub, remote: &Remote, model: &Path) -> anyhow::Result<()> {
    Ok(fs::rename(remote.download(hub, model).await?, model)?)
}

fn faces() -> Remote {
    Remote {
        repository: "opencv/face_detection_yunet".to_owned(),
        revision: MAIN,
        path: YUNET.to_owned(),
        sha256: YUNET_SHA256.to_owned(),
        size: 232_589,
    }
}

fn people() -> Remote {
    Remote {
        repository: "onnx-community/mediapipe_selfie_segmentation".to_owned(),
        revision: "be49485c8e027524be38591817fc5cd31bd9d00e",
        path: "onnx/model.onnx".to_owned(),
        sha256: "3241ac4ad8aa35bdaf33946776db29f7c283a413aa0b0dacb9483594b4531aad".to_owned(),
        size: 462_352,
    }
}

#[cfg(test)]
mod tests {
    use axum::Router;
    use axum::routing::get;

    use super::*;

    /// No test has a file with the pinned checksum, so this one replaces it.
    #[tokio::test]
    async fn people_is_pulled_from_its_revision() {
        const WEIGHTS: &str = "the weights of a model";
        let path = "/onnx-community/mediapipe_selfie_segmentation/resolve/be49485c8e027524be38591817fc5cd31bd9d00e/onnx/model.onnx";
        let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
        let hub = Hub::new(&format!("http://{}", listener.local_addr().unwrap())).unwrap();
        tokio::spawn(axum::serve(listener, Router::new().route(path, get(WEIGHTS))).into_future());
        let remote = Remote {
            sha256: crate::store::digest(WEIGHTS.as_bytes()).to_string(),
            size: WEIGHTS.len() as u64,
            ..people()
        };
        let directory = tempfile::tempdir().unwrap();
        let model = directory.path().join("people.onnx");
        pinned(&hub, &remote, &model).await.unwrap();
        assert_eq!(fs::read_to_string(model).unwrap(), WEIGHTS);
    }

    #[tokio::test]
    async fn a_refusal_is_not_called_an_interruption() {
        let directory = tempfile::tempdir().unwrap();
        for (status, advice) in [(401, "HF_TOKEN"), (403, "has access"), (404, "the name")] {
            let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
            let hub = Hub::new(&format!("http://{}", listener.local_addr().unwrap())).unwrap();
            let status = axum::http::StatusCode::from_u16(status).unwrap();
            let router = Router::new().fallback(async move || status);
            tokio::spawn(axum::serve(listener, router).into_future());
            let pulled = pinned(&hub, &people(), &directory.path().join("people.onnx")).await;
            let message = format!("{:#}", pulled.unwrap_err());
            let start = format!("the hub refused onnx/model.onnx: the hub responded with {status}");
            assert!(
                message.starts_with(&start) && message.contains(advice),
                "{message}"
            );
        }
    }
}
