//! Web pages that show a video, by way of `yt-dlp`, a program that an operator may install.
//!
//! It is third-party code that connects to whatever a page names, so it is restricted: to the
//! network guard by our own proxy, which is the only thing it can connect to; to a
//! directory of its own; and to limits of time, bytes and memory.

mod fence;
mod installation;
mod proxy;
mod run;
mod stderr;
#[cfg(test)]
mod tests;

use std::ffi::OsStr;
use std::path::{Path, PathBuf};
use std::process::{Output, Stdio};
use std::time::Duration;

use tokio::process::Command;
use url::Url;

use super::error::FetchError;
use super::guard::Guard;
use super::limits::FetchLimits;
use super::progress::Meter;
pub(super) use fence::{Fence, start};
pub(super) use run::tail;
use run::{Found, ProgramRun};

/// For saying its version: it is a large Python program.
const START: Duration = Duration::from_secs(30);

/// The program, where it is installed.
#[derive(Debug, Clone)]
pub struct YtDlp {
    program: PathBuf,
    /// Joins separate pictures and sound, which most large sites send.
    ffmpeg: bool,
}

impl YtDlp {
    /// What the setting `media.yt_dlp` means here: `auto` is one on the path, if there is
    /// one; nothing is none; anything else is the program's own path.
    pub fn find(setting: &str) -> Option<Self> {
        let program = match setting {
            "" => return None,
            "auto" => on_path("yt-dlp")?,
            path => path.into(),
        };
        Some(Self {
            program,
            ffmpeg: on_path("ffmpeg").is_some(),
        })
    }

    /// Where it is.
    pub fn program(&self) -> &Path {
        &self.program
    }

    /// Its version, as it reports it.
    ///
    /// # Errors
    /// The reason, when it cannot be run.
    pub async fn version(&self) -> Result<String, String> {
        let output = self.query("--version").await?;
        let version = String::from_utf8_lossy(&output.stdout).trim().to_owned();
        if output.status.success() && !version.is_empty() {
            Ok(version)
        } else {
            Err(format!("failed with {}", output.status))
        }
    }

    /// Runs yt-dlp with one option and no URL, in the environment that downloads have.
    async fn query(&self, option: &str) -> Result<Output, String> {
        let home = tempfile::tempdir().map_err(|error| error.to_string())?;
        let mut command = self.command(home.path());
        tokio::time::timeout(START, command.arg(option).output())
            .await
            .map_err(|_| format!("timed out after {START:?} without output"))?
            .map_err(|error| error.to_string())
    }

    /// A command that runs in `home`, without the server's environment or any configuration.
    fn command(&self, home: &Path) -> Command {
        let mut command = Command::new(&self.program);
        command.args(["--ignore-config", "--no-cache-dir"]);
        command.env_clear();
        for kept in ["PATH", "SSL_CERT_FILE", "SSL_CERT_DIR"] {
            if let Some(value) = std::env::var_os(kept) {
                command.env(kept, value);
            }
        }
        command
            .env("LANG", "C.UTF-8")
            .env("PYTHONUTF8", "1")
            .env("PYTHONDONTWRITEBYTECODE", "1")
            .env("DENO_NO_UPDATE_CHECK", "1")
            .env("HOME", home)
            .env("XDG_CONFIG_HOME", home)
            .env("XDG_CACHE_HOME", home)
            .env("XDG_DATA_HOME", home)
            .env("TMPDIR", home)
            .current_dir(home)
            .stdin(Stdio::null())
            .stdout(Stdio::piped())
            .stderr(Stdio::piped())
            .kill_on_drop(true);
        command
    }

    /// Downloads the video that a page shows.
    pub(super) async fn download(
        &self,
        guard: &Guard,
        limits: &FetchLimits,
        page: &Url,
        scratch: &Path,
        meter: &dyn Meter,
    ) -> Result<Found, FetchError> {
        let run = ProgramRun {
            tool: self,
            guard,
            limits,
            page,
        };
        run.to_the_end(scratch, meter).await
    }
}

pub(super) fn on_path(name: &str) -> Option<PathBuf> {
    let directories = std::env::var_os("PATH")?;
    std::env::split_paths(&directories)
        .map(|directory| directory.join(OsStr::new(name)))
        .find(|program| is_executable(program))
}

fn is_executable(file: &Path) -> bool {
    use std::os::unix::fs::PermissionsExt as _;
    file.metadata()
        .is_ok_and(|about| about.is_file() && about.permissions().mode() & 0o111 != 0)
}
