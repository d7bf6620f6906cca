//! Classifies a failed yt-dlp run by its stderr: the exit code is 1 for every cause.

use crate::fetch::error::FetchError;

/// Maximum characters of one yt-dlp message in an error.
const MESSAGE_LEN: usize = 300;

/// Parts of messages about transient failures that have no HTTP status.
const TRANSIENT: [&str; 10] = [
    // The downloader has used up its own retries.
    "[download] Got error:",
    "timed out",
    // Our proxy failed to reach an HTTPS origin.
    "Tunnel connection failed: 502",
    "Connection reset",
    "Remote end closed connection",
    "EOF occurred in violation of protocol",
    "IncompleteRead",
    "TransportError",
    "Did not get any data blocks",
    "has been rate-limited",
];

pub(super) fn classify(stderr: &str) -> FetchError {
    let Some(error) = latest_first(stderr, "ERROR: ").next() else {
        return FetchError::Unsupported(
            "the URL returned a web page or playlist with no downloadable video".to_owned(),
        );
    };
    if error.contains("multiple formats but ffmpeg is not installed") {
        return FetchError::Unsupported(
            "the source has separate video and audio streams, and yt-dlp needs ffmpeg to mux them: \
             install ffmpeg on the render nodes, or upload the file"
                .to_owned(),
        );
    }
    let message = format!(
        "the URL returned a web page or playlist, and yt-dlp failed to download its video: {}",
        excerpt(error)
    );
    if is_transient(error) {
        return FetchError::Connection(message);
    }
    // An unavailable manifest is only a warning, followed by an error such as "Unsupported URL".
    if http_status(error).is_none()
        && let Some(cause) = latest_first(stderr, "WARNING: ").find(|line| is_transient(line))
    {
        return FetchError::Connection(format!("{message} (after: {})", excerpt(cause)));
    }
    if stderr.contains("No supported JavaScript runtime") || stderr.contains("solving failed") {
        return FetchError::Unsupported(format!(
            "{message} (this site needs a JavaScript runtime: install or update \
             yt-dlp[default,deno,curl-cffi] on the render nodes)"
        ));
    }
    if stderr.contains("no impersonate target is available")
        || stderr.contains("none of these impersonate targets are available")
    {
        return FetchError::Unsupported(format!(
            "{message} (this site needs browser impersonation: install yt-dlp[curl-cffi] on the render nodes)"
        ));
    }
    FetchError::Unsupported(message)
}

fn latest_first<'a>(stderr: &'a str, prefix: &'static str) -> impl Iterator<Item = &'a str> {
    let lines = stderr.lines().rev();
    lines.filter_map(move |line| line.trim().strip_prefix(prefix))
}

fn is_transient(message: &str) -> bool {
    match http_status(message) {
        Some(status) => matches!(status, 408 | 425 | 429 | 500..=599),
        None => TRANSIENT.iter().any(|&part| message.contains(part)),
    }
}

fn http_status(message: &str) -> Option<u16> {
    message.split_once("HTTP Error ")?.1.get(..3)?.parse().ok()
}

/// The start of a message, without yt-dlp's request for a bug report.
fn excerpt(message: &str) -> String {
    let parts = message.split_once("; please report this issue");
    let text = parts.map_or(message, |(text, _)| text);
    text.chars()
        .filter(|c| !c.is_control())
        .take(MESSAGE_LEN)
        .collect()
}
