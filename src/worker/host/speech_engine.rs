//! Runs `framelane-speech`. Workers cannot start programs, so the node does; the engine enters their sandbox by itself.

use std::path::PathBuf;
use std::process::Stdio;
use std::time::Duration;

use cluster::model::{Digest, process_cpu_time};
use framelane_model::speech::Recognized;
use tokio::io::{AsyncRead, AsyncReadExt as _, AsyncWriteExt as _};
use tokio::sync::OnceCell;

use super::engine_memory::EngineMemory;
use crate::sandbox::Mode;
use crate::store::hash_file;

/// For 30 s of audio: the largest model on a slow core takes some minutes.
const TIMEOUT: Duration = Duration::from_secs(1800);
const CHECK_TIMEOUT: Duration = Duration::from_secs(20);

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
    #[doc(hidden)]
    pub fn memory(&self) -> u64 {
        self.model.metadata().map_or(0, |model| model.len()) / 4 * 5 + (256 << 20)
    }

    /// Runs only as many engines concurrently as fit into the `share` of bytes that each of `slots` has.
    #[doc(hidden)]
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
        let mut command = tokio::process::Command::new(&self.program);
        command
            .env_clear()
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .stderr(Stdio::piped())
            .kill_on_drop(true);
        let mut child = command
            .spawn()
            .map_err(|error| format!("failed to start `{}`: {error}", self.program.display()))?;
        let (stdin, stdout, stderr) =
            (child.stdin.take(), child.stdout.take(), child.stderr.take());
        // If it stops reading, its exit status says why.
        let feed = async {
            stdin?
                .write_all(&[format!("{request}\n").as_bytes(), pcm].concat())
                .await
                .ok()
        };
        let all = async {
            let (_, output, message) =
                tokio::join!(feed, bounded(stdout, 1 << 20), bounded(stderr, 4096));
            let cpu = child.id().and_then(process_cpu_time);
            crate::store::traffic::meter().add_cpu(cpu.unwrap_or_default());
            (output, message, child.wait().await)
        };
        let timeout = if pcm.is_empty() {
            CHECK_TIMEOUT
        } else {
            TIMEOUT
        };
        let (output, message, status) = tokio::time::timeout(timeout, all)
            .await
            .map_err(|_| "the speech engine timed out")?;
        match status.map_err(|error| error.to_string())? {
            status if status.success() => serde_json::from_slice(&output)
                .map_err(|error| format!("invalid output of the speech engine: {error}")),
            status => Err(format!(
                "the speech engine failed ({status}): {}",
                String::from_utf8_lossy(&message).trim()
            )),
        }
    }
}

async fn bounded(pipe: Option<impl AsyncRead + Unpin>, max: u64) -> Vec<u8> {
    let mut bytes = Vec::new();
    if let Some(pipe) = pipe {
        // What came before an error is all there is.
        let _ = pipe.take(max).read_to_end(&mut bytes).await;
    }
    bytes
}
