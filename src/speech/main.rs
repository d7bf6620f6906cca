//! `framelane-speech`: transcribes one chunk or synthesises several, in the workers' sandbox.
//!
//! A render node starts it, and writes the request to stdin as a line of JSON. An error is the last line of stderr.

mod ggml;
mod speak;
mod threads;
mod transcribe;

use std::io::{self, Write as _};
use std::path::Path;
use std::process::ExitCode;

use anyhow::{Context as _, ensure};
use serde_json::Value;

fn main() -> ExitCode {
    let Err(error) = run() else {
        return ExitCode::SUCCESS;
    };
    let message = format!("{error:#}").replace('\n', " ");
    let _ = writeln!(io::stderr(), "{message}");
    ExitCode::FAILURE
}

fn run() -> anyhow::Result<()> {
    ensure!(
        std::env::args_os().len() == 1,
        "framelane-speech takes no arguments: render nodes start it. Use `framelane transcribe` or `framelane speak`."
    );
    framelane_sandbox::close_inherited();
    framelane_sandbox::ignore_requests_to_stop();
    let mut line = String::new();
    io::stdin().read_line(&mut line)?;
    let request: Value = serde_json::from_str(&line).context("invalid request")?;
    if request.get("speak").is_none() {
        return transcribe::run(&serde_json::from_value(request).context("invalid request")?);
    }
    // Serde's message could quote the text.
    let request = serde_json::from_value(request).ok();
    speak::run(
        &request.context(
            "invalid request; install framelane and framelane-speech of the same version",
        )?,
    )
}

/// The error of a model file, with its remedy.
fn unusable(path: &Path) -> String {
    format!(
        "failed to use `{}` (remove it, and run `framelane models pull` again)",
        path.display()
    )
}
