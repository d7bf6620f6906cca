//! The program that worker processes run: the file that this process itself was started from,
//! even after another file took its place.
//!
//! A package upgrade replaces the program's file while the server runs. Workers started from
//! its path would then be another program than the one whose render fingerprint this node
//! registered. The kernel holds the file of a running program and offers it as [`OWN`]: it leads to
//! the same inode after a rename over the path and after an unlink, it cannot be written to while
//! the program runs, and there is no moment between the server's start and its opening.

use std::os::unix::process::ExitStatusExt as _;
use std::path::Path;
use std::process::Stdio;
use std::time::Duration;

use serde::de::DeserializeOwned;
use tokio::io::{AsyncRead, AsyncReadExt as _};
use tokio::process::Command;

/// The file of the process that opens or executes it. Between `fork` and `exec` a child still has
/// its parent's, so that executing it starts the parent's program again.
pub const OWN: &str = "/proc/self/exe";

/// What process lists show; they would show the last part of [`OWN`] otherwise.
pub(super) const NAME: &str = "framelane";

/// Why a process that was to answer one question did not.
#[derive(Debug, thiserror::Error)]
pub enum AskError {
    /// It could not be started.
    #[error("failed to start a worker")]
    Start(#[source] std::io::Error),
    /// It did not answer.
    #[error("the worker timed out after {0:?}")]
    Late(Duration),
    /// It failed, or answered something else.
    #[error("the worker failed: {0}")]
    Failed(String),
}

/// `program worker FLAG`, with `environment` and nothing else of this process's. Dropping its child kills it.
pub fn command(program: &Path, flag: &str, environment: Vec<(String, String)>) -> Command {
    let mut command = Command::new(program);
    command
        .arg0(NAME)
        .args(["worker", flag])
        .env_clear()
        .envs(environment)
        .kill_on_drop(true);
    command
}

/// Reads at most `max` bytes of a child's output, and closes the pipe.
pub async fn bounded(pipe: Option<impl AsyncRead + Unpin>, max: u64) -> Vec<u8> {
    let mut bytes = Vec::new();
    if let Some(pipe) = pipe {
        // What came before an error is all there is.
        let _ = pipe.take(max).read_to_end(&mut bytes).await;
    }
    bytes
}

/// Starts a [`command`], and reads its stdout as JSON.
/// A process that has not ended within `patience` is killed.
///
/// # Errors
/// [`AskError`]; its words are the process's own where it gave some on stderr.
pub(super) async fn ask<T: DeserializeOwned>(
    program: &Path,
    flag: &str,
    environment: Vec<(String, String)>,
    patience: Duration,
) -> Result<T, AskError> {
    let answer = command(program, flag, environment)
        .stdin(Stdio::null())
        .output();
    let answer = tokio::time::timeout(patience, answer)
        .await
        .map_err(|_| AskError::Late(patience))?
        .map_err(AskError::Start)?;
    if !answer.status.success() {
        let words = String::from_utf8_lossy(&answer.stderr).trim().to_owned();
        let hint = if answer.status.signal() == Some(libc::SIGSEGV) {
            ", possibly in a driver that needs more than the sandbox's 2 MiB of stack per thread"
        } else {
            ""
        };
        return Err(AskError::Failed(format!(
            "{}{hint}: {words}",
            answer.status
        )));
    }
    serde_json::from_slice(&answer.stdout).map_err(|error| AskError::Failed(error.to_string()))
}

/// Gives this process the program's name in process lists; the kernel took it from [`OWN`].
pub fn set_process_name() {
    // Only for people; a kernel that refuses leaves `exe`.
    let _ = rustix::thread::set_name(c"framelane");
}

#[cfg(test)]
mod tests {
    use super::*;

    async fn asked(program: &str) -> Result<serde_json::Value, AskError> {
        ask(
            Path::new(program),
            "--none",
            Vec::new(),
            Duration::from_secs(20),
        )
        .await
    }

    #[tokio::test]
    async fn what_went_wrong_is_said() {
        let missing = asked("/nonexistent/program").await;
        assert!(matches!(missing, Err(AskError::Start(_))), "{missing:?}");
        for program in ["/bin/false", "/bin/true"] {
            let no_answer = asked(program).await;
            assert!(
                matches!(no_answer, Err(AskError::Failed(_))),
                "{program}: {no_answer:?}"
            );
        }
    }
}
