//! Checks a yt-dlp installation for `framelane doctor`, without network access.

use std::time::{Duration, SystemTime, UNIX_EPOCH};

use super::YtDlp;

/// yt-dlp publishes a stable release at least this often, and warns at the same age.
const MAX_AGE: Duration = Duration::from_secs(90 * 86_400);

impl YtDlp {
    /// Problems that make imports from some sites fail. `version` is from [`Self::version`].
    pub async fn problems(&self, version: &str, now: SystemTime) -> Vec<String> {
        let mut problems = Vec::new();
        if release_date(version).is_some_and(|date| date + MAX_AGE < now) {
            problems.push("over 90 days old, so sites that have changed since may fail".to_owned());
        }
        // Without a URL, yt-dlp lists its dependencies and exits with a usage error.
        let header = match self.query("--verbose").await {
            Ok(output) => String::from_utf8_lossy(&output.stderr).into_owned(),
            Err(error) => {
                problems.push(format!("failed to list its dependencies: {error}"));
                return problems;
            }
        };
        for (list, name, problem) in [
            (
                "[debug] exe versions: ",
                "ffmpeg",
                "ffmpeg is missing, so pages with separate video and audio streams fail",
            ),
            (
                "[debug] JS runtimes: ",
                "deno",
                "no supported JavaScript runtime (deno), which YouTube needs",
            ),
            (
                "[debug] Optional libraries: ",
                "yt_dlp_ejs",
                "yt-dlp-ejs is missing, which YouTube needs",
            ),
            (
                "[debug] Optional libraries: ",
                "curl_cffi",
                "no supported curl-cffi, which Vimeo, TikTok and Instagram need",
            ),
        ] {
            let line = header.lines().find_map(|line| line.strip_prefix(list));
            let mut entries = line.unwrap_or_default().split(", ");
            if !entries.any(|entry| entry.starts_with(name) && !entry.ends_with("(unsupported)")) {
                problems.push(problem.to_owned());
            }
        }
        problems
    }
}

/// The date in a version such as `2026.01.31`, to within a few days.
fn release_date(version: &str) -> Option<SystemTime> {
    const MEAN_MONTH_SECONDS: u64 = 2_629_746;
    let mut parts = version.split('.');
    let mut next = || parts.next()?.parse::<u16>().ok().map(u64::from);
    let (year, month, day) = (next()?, next()?, next()?);
    let months = (year * 12 + month).checked_sub(1970 * 12 + 1)?;
    Some(UNIX_EPOCH + Duration::from_secs(months * MEAN_MONTH_SECONDS + day * 86_400))
}
