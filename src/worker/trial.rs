//! A one-off worker process for a self-test or benchmark. It has the environment, limits and sandbox of a slot's worker, and a
//! temporary directory in place of the slot's.

use std::path::{Path, PathBuf};
use std::time::Duration;

use anyhow::Context as _;
use serde::Serialize;
use serde::de::DeserializeOwned;

use super::program::{self, OWN};
use super::sandbox::{self, Policy};
use super::settings::WorkerSettings;
use super::tools::Tools;

const DIRECTORY_VARIABLE: &str = "FRAMELANE_TRIAL_DIRECTORY";

/// Runs `framelane worker FLAG` as a trial with one more `variable`, and returns the value that it passes to [`respond`].
pub(super) fn run<T: DeserializeOwned>(
    flag: &str,
    settings: &WorkerSettings,
    variable: (String, String),
    timeout: Duration,
) -> anyhow::Result<T> {
    let directory =
        super::golden::directory(settings).map_err(|failure| anyhow::anyhow!(failure.message))?;
    run_in(directory.path(), flag, settings, variable, timeout)
}

/// [`run`], in the caller's `directory`.
pub(super) fn run_in<T: DeserializeOwned>(
    directory: &Path,
    flag: &str,
    settings: &WorkerSettings,
    variable: (String, String),
    timeout: Duration,
) -> anyhow::Result<T> {
    let mut environment = settings.segment_environment();
    environment.push(variable);
    environment.push((
        DIRECTORY_VARIABLE.to_owned(),
        directory.display().to_string(),
    ));
    let runtime = tokio::runtime::Builder::new_current_thread()
        .enable_all()
        .build()?;
    let response: Result<T, String> =
        runtime.block_on(program::ask(Path::new(OWN), flag, environment, timeout))?;
    response.map_err(anyhow::Error::msg)
}

/// The writable directory of this process, if it is a trial.
pub(super) fn directory() -> Option<PathBuf> {
    std::env::var_os(DIRECTORY_VARIABLE).map(PathBuf::from)
}

/// Enters the sandbox in the same steps as a slot's worker, prints the result of `work` and exits.
pub(super) fn respond<T: Serialize>(
    work: impl FnOnce(Tools, PathBuf) -> anyhow::Result<T>,
) -> anyhow::Result<()> {
    let directory = directory().context("this command is internal; run `framelane doctor`")?;
    let output = super::child::take_stdout()?;
    let settings = super::child::set_up()?;
    let confined = sandbox::confine(&Policy {
        // The fingerprint hashes a binary that has no build ID.
        input: Some(OWN.into()),
        output: Some(directory.clone()),
        ..settings.policy(None)
    })?;
    let tools = Tools::new(&settings);
    confined.seal()?;
    let response = work(tools, directory).map_err(|error| format!("{error:#}"));
    serde_json::to_writer(&output, &response)?;
    #[expect(unsafe_code, reason = "the standard library has no such call")]
    // SAFETY: it does not return. It skips the exit handlers of drivers, which may wait for a hung thread.
    unsafe {
        libc::_exit(0)
    }
}
