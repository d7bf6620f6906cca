//! Runs `framelane-speech`. Workers cannot start programs, so the node does; the engine enters their sandbox by itself.

use std::path::Path;
use std::process::Stdio;
use std::time::Duration;

use cluster::model::process_cpu_time;
use tokio::io::{AsyncRead, AsyncReadExt as _, AsyncWriteExt as _};

use crate::settings::NO_TELEMETRY;

/// For one chunk: the largest model on a slow core takes some minutes.
pub(super) const TIMEOUT: Duration = Duration::from_secs(1800);
pub(super) const CHECK_TIMEOUT: Duration = Duration::from_secs(20);

/// Bytes of stdout: 20 minutes of speech.
const MAX_OUTPUT: u64 = 64 << 20;
/// Bytes of stderr. Debian's ONNX Runtime starts with 116 kB of harmless messages.
const MAX_MESSAGES: u64 = 4 << 20;

/// The engine's output for a `request` and its `input`. Dropping the future kills the process.
pub(super) async fn run(
    program: &Path,
    request: &serde_json::Value,
    input: &[u8],
    timeout: Duration,
) -> Result<Vec<u8>, String> {
    let mut command = tokio::process::Command::new(program);
    command
        .env_clear()
        .envs([NO_TELEMETRY])
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .stderr(Stdio::piped())
        .kill_on_drop(true);
    // The kernel kills the engine when the thread that started it exits, which an idle blocking thread does.
    let mut child = tokio::spawn(async move { command.spawn() })
        .await
        .unwrap_or_else(|error| Err(std::io::Error::other(error)))
        .map_err(|error| format!("failed to start `{}`: {error}", program.display()))?;
    let stdin = child.stdin.take();
    let stdout = bounded(child.stdout.take(), MAX_OUTPUT);
    let stderr = bounded(child.stderr.take(), MAX_MESSAGES);
    // If it stops reading, its exit status says why.
    let feed = async {
        stdin?
            .write_all(&[format!("{request}\n").as_bytes(), input].concat())
            .await
            .ok()
    };
    let all = async {
        let (_, output, messages) = tokio::join!(feed, stdout, stderr);
        let cpu = child.id().and_then(process_cpu_time);
        crate::store::traffic::meter().add_cpu(cpu.unwrap_or_default());
        (output, messages, child.wait().await)
    };
    let (output, messages, status) = tokio::time::timeout(timeout, all)
        .await
        .map_err(|_| "the speech engine timed out")?;
    match status.map_err(|error| error.to_string())? {
        _ if output.len() as u64 == MAX_OUTPUT => {
            Err("the speech engine's output is too long".to_owned())
        }
        status if status.success() => Ok(output),
        status => {
            let messages = String::from_utf8_lossy(&messages);
            let last = messages.trim().lines().next_back().unwrap_or_default();
            Err(format!("the speech engine failed ({status}): {last:.1000}"))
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
