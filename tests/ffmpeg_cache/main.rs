//! Runs ffmpeg or ffprobe, or replays an equal earlier run: `ffmpeg-cache DIRECTORY PROGRAM ARGUMENT…`.
//!
//! The tests start these programs thousands of times, and loading their libraries often takes longer than their work.
//! Two runs are equal if the program, the options and the bytes of all inputs are. Only successful runs are stored.

mod invocation;

use std::fs::{self, File};
use std::io::{self, Read as _, Seek as _, Write as _};
use std::os::unix::process::CommandExt as _;
use std::path::Path;
use std::process::{Command, ExitCode, Stdio};
use std::time::SystemTime;

use anyhow::{Context as _, Result, bail};

use self::invocation::Invocation;

/// A run that writes more, to stdout or to its file, is not stored.
const MAX_BYTES: u64 = 64 << 20;

fn main() -> Result<ExitCode> {
    let words: Vec<String> = std::env::args().collect();
    let [_, directory, program, arguments @ ..] = words.as_slice() else {
        bail!("usage: ffmpeg-cache DIRECTORY PROGRAM ARGUMENT…");
    };
    let mut command = Command::new(program);
    command.args(arguments);
    let Some(invocation) = Invocation::parse(program, arguments) else {
        return Err(command.exec()).with_context(|| format!("failed to run {program}"));
    };
    let mut stdin = tempfile::tempfile()?;
    if invocation.reads_stdin {
        io::copy(&mut io::stdin(), &mut stdin)?;
        stdin.rewind()?;
    }
    let entry = Path::new(directory).join(invocation.key(&stdin)?);
    if entry.is_dir() {
        if let Ok((stdout, stderr)) = restore(&entry, invocation.output) {
            io::stdout().write_all(&stdout)?;
            io::stderr().write_all(&stderr)?;
            return Ok(ExitCode::SUCCESS);
        }
        // A concurrent test may have removed the incomplete entry.
        let _ = fs::remove_dir_all(&entry);
    }
    stdin.rewind()?;
    let staging = tempfile::tempdir_in(directory)?;
    record(
        command.stdin(stdin),
        invocation.output,
        staging.path(),
        &entry,
    )
}

/// Writes the output file of `entry`, and returns its stdout and stderr.
fn restore(entry: &Path, output: Option<&Path>) -> io::Result<(Vec<u8>, Vec<u8>)> {
    // The test runner deletes the entries that a whole run has not used.
    File::open(entry)?.set_modified(SystemTime::now())?;
    let stdout = fs::read(entry.join("stdout"))?;
    let stderr = fs::read(entry.join("stderr"))?;
    if let Some(output) = output {
        fs::copy(entry.join("output"), output)?;
    }
    Ok((stdout, stderr))
}

fn record(
    command: &mut Command,
    output: Option<&Path>,
    staging: &Path,
    entry: &Path,
) -> Result<ExitCode> {
    let log = staging.join("stderr");
    let mut child = command
        .stdout(Stdio::piped())
        .stderr(File::create(&log)?)
        .spawn()?;
    let mut stdout = child.stdout.take().context("the child has no stdout")?;
    let mut printed: Vec<u8> = Vec::new();
    stdout.by_ref().take(MAX_BYTES).read_to_end(&mut printed)?;
    io::stdout().write_all(&printed)?;
    io::stdout().flush()?;
    let excess = io::copy(&mut stdout, &mut io::stdout())?;
    let status = child.wait()?;
    io::stderr().write_all(&fs::read(log)?)?;
    if !status.success() {
        return Ok(ExitCode::FAILURE);
    }
    let is_small = |file: &Path| {
        file.metadata()
            .is_ok_and(|about| about.is_file() && about.len() <= MAX_BYTES)
    };
    if excess == 0 && output.is_none_or(is_small) {
        fs::write(staging.join("stdout"), printed)?;
        if let Some(output) = output {
            fs::copy(output, staging.join("output"))?;
        }
        // This fails if a concurrent test has stored the same run.
        let _ = fs::rename(staging, entry);
    }
    Ok(ExitCode::SUCCESS)
}
