//! Judging finished files with `ffprobe` and `ffmpeg`, never with the product's own code.

pub mod boxes;
pub mod pictures;
pub mod probe;
pub mod sound;

use std::ffi::OsStr;
use std::path::Path;
use std::process::Stdio;
use std::time::Duration;

use anyhow::{Context as _, Result, bail};
use tokio::process::Command;

/// No single look at a file takes longer than this.
const TOOL_LIMIT: Duration = Duration::from_secs(300);

/// A command for `program`. Under `make test`, ffmpeg and ffprobe run through the cache in `tests/ffmpeg_cache`.
pub fn command(program: impl AsRef<Path>) -> std::process::Command {
    let program = program.as_ref();
    if (program.ends_with("ffmpeg") || program.ends_with("ffprobe"))
        && let Some(wrapper) = std::env::var_os("FFMPEG_CACHE_PROGRAM")
        && let Some(directory) = std::env::var_os("FFMPEG_CACHE_DIRECTORY")
    {
        let mut command = std::process::Command::new(wrapper);
        command.arg(directory).arg(program);
        return command;
    }
    std::process::Command::new(program)
}

/// Runs a tool and returns what it printed; what it complained of is in the error.
///
/// # Errors
/// When it is not there, fails or does not end.
pub async fn run<I, S>(program: &str, arguments: I) -> Result<Vec<u8>>
where
    I: IntoIterator<Item = S>,
    S: AsRef<OsStr>,
{
    let running = Command::from(command(program))
        .args(arguments)
        .stdin(Stdio::null())
        .kill_on_drop(true)
        .output();
    let output = tokio::time::timeout(TOOL_LIMIT, running)
        .await
        .with_context(|| format!("{program} did not end in time"))?
        .with_context(|| format!("failed to run {program}"))?;
    if !output.status.success() {
        bail!(
            "{program}: {}",
            String::from_utf8_lossy(&output.stderr).trim()
        );
    }
    Ok(output.stdout)
}
