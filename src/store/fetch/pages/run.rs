//! One run of the program: its arguments, how it is watched, and what is taken from it.

use std::io;
use std::os::unix::process::ExitStatusExt as _;
use std::path::{Path, PathBuf};
use std::process::ExitStatus;
use std::time::Duration;

use tokio::io::{AsyncRead, AsyncReadExt};
use tokio::process::Command;
use tokio::time::{Instant, MissedTickBehavior, interval, timeout};
use url::Url;

use super::YtDlp;
use super::fence::{Fence, start};
use super::proxy::Proxy;
use super::stderr;
use crate::fetch::FetchLimits;
use crate::fetch::error::FetchError;
use crate::fetch::guard::Guard;
use crate::fetch::pace::Pace;
use crate::fetch::progress::Meter;

/// Pages, scripts and headers, beside the video.
const SLACK: u64 = 64 << 20;
/// Of memory, with whatever program it starts.
const MEMORY: u64 = 2 << 30;
/// For pages, scripts and the ads that yt-dlp waits out, until the first bytes of the video arrive.
const LOOK_FOR_VIDEO: Duration = Duration::from_secs(300);
/// Longer than a server that stops waits for its work.
const HANDED_BACK: Duration = Duration::from_secs(15);
/// Between two looks at it.
const TICK: Duration = Duration::from_millis(100);
/// Where it writes the title, in its home.
const TITLE: &str = "title";
/// Bytes kept of its output.
const TAIL: usize = 16 << 10;

/// A video that was downloaded.
#[derive(Debug)]
pub(in crate::fetch) struct Found {
    pub(in crate::fetch) file: PathBuf,
    pub(in crate::fetch) title: Option<String>,
    /// Holds the file; removed with this.
    _directory: Directory,
}

/// What one run needs.
pub(super) struct ProgramRun<'a> {
    pub(super) tool: &'a YtDlp,
    pub(super) guard: &'a Guard,
    pub(super) limits: &'a FetchLimits,
    pub(super) page: &'a Url,
}

/// What it left behind.
struct Ended {
    status: ExitStatus,
    stdout: String,
    stderr: String,
}

impl Ended {
    /// yt-dlp skips a stream above the size limit, downloads the other one and exits with 0.
    fn is_complete(&self) -> bool {
        self.status.success() && !self.stdout.contains("larger than max-filesize")
    }
}

impl ProgramRun<'_> {
    pub(super) async fn to_the_end(
        &self,
        scratch: &Path,
        meter: &dyn Meter,
    ) -> Result<Found, FetchError> {
        let directory = Directory::create(scratch).map_err(|e| FetchError::from_io(&e))?;
        let most = self.limits.bytes.saturating_add(SLACK);
        let proxy = Proxy::start(self.guard.clone(), self.limits.connect, most)
            .await
            .map_err(|error| FetchError::Storage(format!("failed to start the proxy: {error}")))?;
        let work = self.watched(&directory, &proxy, meter);
        let ended = timeout(self.limits.total, work)
            .await
            .map_err(|_| FetchError::TooLong(self.limits.total))??;
        let files = files_in(&directory.out()).map_err(|e| FetchError::from_io(&e))?;
        match files.as_slice() {
            [(file, size)] if ended.is_complete() => {
                if *size > self.limits.bytes {
                    return Err(FetchError::TooLarge(self.limits.bytes));
                }
                Ok(Found {
                    file: file.clone(),
                    title: title(&directory.home().join(TITLE)),
                    _directory: directory,
                })
            }
            _ => {
                if ended.status.signal() == Some(libc::SIGTERM) {
                    // A service manager stops all processes of the server at once. The server
                    // hands the import back within this time, which costs it no attempt.
                    tokio::time::sleep(HANDED_BACK).await;
                }
                Err(self.failure(&ended, &proxy, &directory))
            }
        }
    }

    /// Runs it until it ends by itself, or has to be ended.
    async fn watched(
        &self,
        directory: &Directory,
        proxy: &Proxy,
        meter: &dyn Meter,
    ) -> Result<Ended, FetchError> {
        let fence = Fence {
            port: Some(proxy.address().port()),
            directory: directory.0.clone(),
            file_bytes: self.limits.bytes.saturating_add(1),
            memory_bytes: MEMORY,
        };
        let started = start(self.command(directory, proxy), fence).await;
        // However this function is left, the group is killed.
        let (mut child, _group) = started.map_err(|error| {
            tracing::warn!(program = %self.tool.program.display(), %error, "failed to start yt-dlp");
            FetchError::Unsupported("failed to start yt-dlp on this node; check media.yt_dlp, or pip install 'yt-dlp[default,deno,curl-cffi]'".to_owned())
        })?;
        let (out, err) = (child.stdout.take(), child.stderr.take());
        let mut talk = std::pin::pin!(async { tokio::join!(tail(out), tail(err), child.wait()) });
        let mut ticks = interval(TICK);
        ticks.set_missed_tick_behavior(MissedTickBehavior::Delay);
        let begun = Instant::now();
        let (mut seen, mut since) = ((0, 0), begun);
        let mut pace: Option<Pace> = None;
        loop {
            let ended = tokio::select! {
                (stdout, stderr, status) = &mut talk => {
                    let status = status.map_err(|error| FetchError::from_io(&error))?;
                    Some(Ended { status, stdout, stderr })
                }
                _ = ticks.tick() => None,
            };
            // Also after its end: a short download arrives and ends between two looks.
            let now = (proxy.received(), size_of(&directory.out()));
            if now != seen {
                meter.arrived(now.0 - seen.0, now.0);
                (seen, since) = (now, Instant::now());
            }
            if let Some(ended) = ended {
                return Ok(ended);
            }
            if proxy.exceeded() || now.1 > self.limits.bytes.saturating_mul(2) {
                return Err(FetchError::TooLarge(self.limits.bytes));
            }
            // When it joins pictures and sound at the end, nothing comes but a file grows.
            let moved = now.0.max(now.1);
            match &mut pace {
                Some(_) if since.elapsed() > self.limits.idle => {
                    return Err(FetchError::Idle(self.limits.idle));
                }
                Some(pace) => pace.check(self.limits, moved, Instant::now())?,
                None if now.1 > 0 => pace = Some(Pace::begin(self.limits, moved)),
                None if begun.elapsed() > LOOK_FOR_VIDEO => {
                    return Err(FetchError::TooLong(LOOK_FOR_VIDEO));
                }
                None => {}
            }
        }
    }

    fn command(&self, directory: &Directory, proxy: &Proxy) -> Command {
        let mut command = self.tool.command(&directory.home());
        let seconds = self.limits.idle.as_secs().max(1).to_string();
        // What the site sends as one file over HTTP, or pictures and sound where there is
        // something to join them with. Nothing that another program would have to download.
        let allowed = "[protocol~='^(https?|m3u8_native|http_dash_segments)$']";
        // `b` takes a lone stream only if the page has no audio, or no video, at all.
        let formats = if self.tool.ffmpeg {
            format!("bv*{allowed}+ba{allowed}/b{allowed}")
        } else {
            // With --abort-on-error, the second choice reports the missing ffmpeg.
            format!("b{allowed}/bv*{allowed}+ba{allowed}")
        };
        command
            .args(["--abort-on-error", "--no-playlist"])
            .args(["--playlist-items", "1", "--match-filters", "!is_live"])
            .args(["--format", &formats])
            // What every build can decode comes before what is largest.
            .args(["--format-sort", "res:1080,vcodec:h264,acodec:aac"])
            .args(["--merge-output-format", "mp4/mkv"])
            .args(["--max-filesize", &self.limits.bytes.to_string()])
            .args(["--socket-timeout", &seconds])
            .args(["--retries", "3", "--fragment-retries", "3"])
            .args([
                "--abort-on-unavailable-fragment",
                "--no-part",
                "--no-continue",
            ])
            .args(["--no-mtime", "--no-progress"])
            .args(["--print-to-file", "after_move:%(title)j", TITLE])
            // It runs in its home: an absolute path could look like a template.
            .args(["--no-simulate", "--output", "../out/video.%(ext)s"])
            .args(["--", self.page.as_str()]);
        // By variables, because the option of that name leaves out ftp in older versions.
        for scheme in ["http", "https", "ftp", "all"] {
            command.env(format!("{scheme}_proxy"), proxy.url());
            command.env(format!("{}_PROXY", scheme.to_uppercase()), proxy.url());
        }
        command
    }

    fn failure(&self, ended: &Ended, proxy: &Proxy, directory: &Directory) -> FetchError {
        if let Some(forbidden) = proxy.refused() {
            return FetchError::Forbidden(forbidden);
        }
        let all = format!("{}\n{}", ended.stdout, ended.stderr);
        if all.contains("No space left on device") {
            return FetchError::StorageFull;
        }
        if proxy.exceeded() || all.contains("max-filesize") || all.contains("File too large") {
            return FetchError::TooLarge(self.limits.bytes);
        }
        if let Some(signal) = ended.status.signal() {
            return FetchError::Connection(format!("yt-dlp was killed by signal {signal}"));
        }
        let redacted = ended
            .stderr
            .replace(&proxy.url(), "the proxy")
            .replace(&proxy.address().to_string(), "the proxy")
            .replace(
                &format!("host='127.0.0.1', port={}", proxy.address().port()),
                "the proxy",
            )
            .replace(&*directory.0.to_string_lossy(), "the directory");
        tracing::debug!(status = %ended.status, stdout = %ended.stdout, stderr = %redacted, "yt-dlp produced no video");
        stderr::classify(&redacted)
    }
}

/// The title from the file that the program writes, in JSON: it may contain any characters.
fn title(file: &Path) -> Option<String> {
    use std::io::Read as _;
    let mut text = String::new();
    let file = std::fs::File::open(file).ok()?;
    file.take(TAIL as u64).read_to_string(&mut text).ok()?;
    serde_json::from_str(text.lines().next()?).ok()
}

/// Reads to the end and keeps the last of it.
pub(in crate::fetch) async fn tail(stream: Option<impl AsyncRead + Unpin>) -> String {
    let mut kept = Vec::new();
    if let Some(mut stream) = stream {
        let mut buffer = [0; 4096];
        while let Ok(read @ 1..) = stream.read(&mut buffer).await {
            kept.extend_from_slice(&buffer[..read]);
            kept.drain(..kept.len().saturating_sub(TAIL));
        }
    }
    String::from_utf8_lossy(&kept).into_owned()
}

/// Every regular file in a directory, with its size.
fn files_in(directory: &Path) -> io::Result<Vec<(PathBuf, u64)>> {
    let mut files = Vec::new();
    for entry in std::fs::read_dir(directory)? {
        let entry = entry?;
        // Links are not followed: one that was put there could lead anywhere.
        let about = entry.metadata()?;
        if about.is_file() {
            files.push((entry.path(), about.len()));
        }
    }
    Ok(files)
}

/// Bytes in a directory's files. One that is being moved counts when it has arrived.
fn size_of(directory: &Path) -> u64 {
    let entries = std::fs::read_dir(directory).into_iter().flatten().flatten();
    let sizes = entries.filter_map(|entry| Some(entry.metadata().ok()?.len()));
    sizes.sum()
}

/// The directory of one run; removed when it is over.
#[derive(Debug)]
struct Directory(PathBuf);

impl Directory {
    fn create(scratch: &Path) -> io::Result<Self> {
        // The program runs elsewhere: the path must hold from there.
        let scratch = std::path::absolute(scratch)?;
        let directory = Self(scratch.join(format!("page-{:016x}", rand::random::<u64>())));
        std::fs::create_dir(&directory.0)?;
        std::fs::create_dir(directory.out())?;
        std::fs::create_dir(directory.home())?;
        Ok(directory)
    }

    fn out(&self) -> PathBuf {
        self.0.join("out")
    }

    fn home(&self) -> PathBuf {
        self.0.join("home")
    }
}

impl Drop for Directory {
    fn drop(&mut self) {
        // What was killed a moment ago may have made one more file while the first try went on.
        let removed =
            std::fs::remove_dir_all(&self.0).or_else(|_| std::fs::remove_dir_all(&self.0));
        if let Err(error) = removed {
            tracing::warn!(%error, "failed to remove a working directory");
        }
    }
}
