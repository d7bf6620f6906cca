//! Transcription by `framelane-speech`.

use std::path::PathBuf;

use cluster::model::Digest;
use framelane_timeline::speech::Recognized;
use tokio::sync::OnceCell;

use super::engine_memory::EngineMemory;
use super::engine_process::{self, CHECK_TIMEOUT, TIMEOUT};
use crate::sandbox::Mode;
use crate::store::hash_file;

/// The engine and the model of a node.
#[derive(Debug)]
pub struct SpeechEngine {
    program: PathBuf,
    model: PathBuf,
    sandbox: Mode,
    digest: OnceCell<Option<Digest>>,
    memory: EngineMemory,
}

impl SpeechEngine {
    /// Checks that `program` runs on this CPU and accepts `model`.
    ///
    /// # Errors
    /// Why it does not.
    pub async fn check(program: PathBuf, model: PathBuf, sandbox: Mode) -> Result<Self, String> {
        let engine = Self {
            program,
            model,
            sandbox,
            digest: OnceCell::new(),
            // Unlimited.
            memory: EngineMemory::new(0, 0, 0),
        };
        engine.run(None, "", &[]).await?;
        Ok(engine)
    }

    /// The estimated peak memory of one engine, in bytes.
    pub fn memory(&self) -> u64 {
        self.model.metadata().map_or(0, |model| model.len()) / 4 * 5 + (256 << 20)
    }

    /// Runs only as many engines concurrently as fit into the `share` of bytes that each of `slots` has.
    #[must_use]
    pub fn within(mut self, share: u64, slots: u32) -> Self {
        self.memory = EngineMemory::new(self.memory(), share, slots);
        self
    }

    /// The model's file name, without its extension.
    pub fn name(&self) -> String {
        self.model
            .file_stem()
            .unwrap_or_default()
            .to_string_lossy()
            .into_owned()
    }

    /// That of the model, computed at first use.
    pub(super) async fn digest(&self) -> Option<Digest> {
        let model = self.model.clone();
        let hash = move || hash_file(&model).ok().map(|(digest, _)| digest);
        *self
            .digest
            .get_or_init(async || tokio::task::spawn_blocking(hash).await.ok()?)
            .await
    }

    /// Transcribes s16le audio. Dropping the future kills the process.
    pub(super) async fn run(
        &self,
        language: Option<&str>,
        prompt: &str,
        pcm: &[u8],
    ) -> Result<Recognized, String> {
        let _permit = self.memory.acquire().await;
        let model = self.model.to_string_lossy();
        let request = serde_json::json!({"model": model, "sandbox": self.sandbox, "language": language, "prompt": prompt});
        let timeout = if pcm.is_empty() {
            CHECK_TIMEOUT
        } else {
            TIMEOUT
        };
        let output = engine_process::run(&self.program, &request, pcm, timeout).await?;
        serde_json::from_slice(&output)
            .map_err(|error| format!("invalid output of the speech engine: {error}"))
    }
}
