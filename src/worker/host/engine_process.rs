//! Runs `framelane-speech`. Workers cannot start programs, so the node does; the engine enters their sandbox by itself.

use std::path::Path;
use std::process::Stdio;
use std::time::Duration;

use cluster::model::process_cpu_time;
use tokio::io::{AsyncBufReadExt as _, AsyncReadExt as _, AsyncWriteExt as _, BufReader};
use tokio::process::Child;
use tokio::task::JoinHandle;

use crate::program::bounded;
use crate::settings::NO_TELEMETRY;

/// For one chunk: the largest model on a slow core takes some minutes.
pub(super) const TIMEOUT: Duration = Duration::from_secs(1800);
pub(super) const CHECK_TIMEOUT: Duration = Duration::from_secs(20);
const TIMED_OUT: &str = "the speech engine timed out";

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
    let mut engine = Engine::start(program).await?;
    let stdin = engine.child.stdin.take();
    let stdout = bounded(engine.child.stdout.take(), MAX_OUTPUT);
    // If it stops reading, its exit status says why.
    let feed = async {
        stdin?
            .write_all(&[format!("{request}\n").as_bytes(), input].concat())
            .await
            .ok()
    };
    let all = async {
        let (_, output) = tokio::join!(feed, stdout);
        engine.finish(output).await
    };
    tokio::time::timeout(timeout, all)
        .await
        .map_err(|_| TIMED_OUT)?
}

/// Has glibc ask for transparent huge pages, which saves page faults and TLB misses on a model's weights.
const HUGE_PAGES: (&str, &str) = ("GLIBC_TUNABLES", "glibc.malloc.hugetlb=1");

/// A running engine. Dropping it kills the process.
#[derive(Debug)]
pub(super) struct Engine {
    child: Child,
    messages: JoinHandle<Vec<u8>>,
    /// Its CPU time that tasks have been charged.
    metered: Duration,
}

impl Engine {
    pub(super) async fn start(program: &Path) -> Result<Self, String> {
        let mut command = tokio::process::Command::new(program);
        command
            .env_clear()
            .envs([NO_TELEMETRY, HUGE_PAGES])
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .stderr(Stdio::piped())
            .kill_on_drop(true);
        // The kernel kills the engine when the thread that started it exits, which an idle blocking thread does.
        let mut child = tokio::spawn(async move { command.spawn() })
            .await
            .unwrap_or_else(|error| Err(std::io::Error::other(error)))
            .map_err(|error| format!("failed to start `{}`: {error}", program.display()))?;
        Ok(Self {
            messages: tokio::spawn(bounded(child.stderr.take(), MAX_MESSAGES)),
            child,
            metered: Duration::ZERO,
        })
    }

    /// The output for a synthesis request, and the engine if it takes another one.
    pub(super) async fn speak(
        mut self,
        request: &serde_json::Value,
    ) -> Result<(Vec<u8>, Option<Self>), String> {
        let all = async {
            let mut output = Vec::new();
            if self.exchange(request, &mut output).await.is_none() {
                return Ok((self.finish(output).await?, None));
            }
            self.meter();
            Ok((output, Some(self)))
        };
        tokio::time::timeout(TIMEOUT, all)
            .await
            .map_err(|_| TIMED_OUT)?
    }

    /// `None`: the engine has ended, or its output is too long.
    async fn exchange(&mut self, request: &serde_json::Value, output: &mut Vec<u8>) -> Option<()> {
        self.child
            .stdin
            .as_mut()?
            .write_all(format!("{request}\n").as_bytes())
            .await
            .ok()?;
        let mut stdout = BufReader::new(self.child.stdout.as_mut()?.take(MAX_OUTPUT));
        stdout.read_until(b'\n', output).await.ok()?;
        let header: serde_json::Value = serde_json::from_slice(output).ok()?;
        // An older engine states no length, and exits.
        let length = header["bytes"].as_u64().unwrap_or(u64::MAX);
        let read = stdout.take(length).read_to_end(output).await.ok()?;
        (read as u64 == length).then_some(())
    }

    fn meter(&mut self) {
        let total = self
            .child
            .id()
            .and_then(process_cpu_time)
            .unwrap_or(self.metered);
        crate::store::traffic::meter().add_cpu(total.saturating_sub(self.metered));
        self.metered = total;
    }

    /// Waits for its exit, and returns its `output` if that is a success.
    async fn finish(mut self, output: Vec<u8>) -> Result<Vec<u8>, String> {
        self.child.stdin = None;
        self.child.stdout = None;
        let messages = (&mut self.messages).await.unwrap_or_default();
        self.meter();
        match self.child.wait().await.map_err(|error| error.to_string())? {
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
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The node's own environment can hold credentials.
    #[tokio::test]
    async fn the_engine_gets_huge_pages_and_none_of_the_node_s_environment() {
        let request = serde_json::Value::Null;
        let output = run(Path::new("/usr/bin/env"), &request, &[], TIMEOUT).await;
        let output = String::from_utf8(output.unwrap()).unwrap();
        let mut variables: Vec<_> = output.lines().collect();
        variables.sort_unstable();
        assert_eq!(
            variables,
            [
                "GLIBC_TUNABLES=glibc.malloc.hugetlb=1",
                "ORT_DISABLE_TELEMETRY=1"
            ]
        );
    }
}
