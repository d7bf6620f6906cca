//! Scripts that replay abridged output of yt-dlp 2023.03.04 and 2026.12.12.

use super::*;

async fn replay(directory: &Path, output: &str) -> YtDlp {
    script(
        directory,
        &format!("cat >&2 <<'END'\n{output}\nEND\nexit 1"),
    )
    .await
}

async fn failure(output: &str) -> FetchError {
    let directory = tempfile::tempdir().unwrap();
    let tool = replay(directory.path(), output).await;
    let result = download(&tool, &closed(), &limits(), "http://outside.test/").await;
    result.unwrap_err()
}

#[tokio::test]
async fn transient_failures_are_retryable() {
    for output in [
        "ERROR: unable to download video data: HTTP Error 429: Too Many Requests",
        "ERROR: \r[download] Got error: HTTP Error 503: Service Unavailable",
        "ERROR: \r[download] Got error: 10 bytes read, 99 more expected",
        "ERROR: [generic] None: Unable to download webpage: timed out",
        "ERROR: [generic] None: <urlopen error Tunnel connection failed: 502 Bad Gateway>",
        "ERROR: [generic] None: Remote end closed connection without response",
        "ERROR: [youtube] x: The current session has been rate-limited by YouTube",
    ] {
        let error = failure(output).await;
        assert_eq!(error.code(), "source_unreachable", "{output}");
        assert!(!error.is_permanent(), "{output}");
    }
}

#[tokio::test]
async fn other_failures_are_permanent() {
    for (output, expected) in [
        ("ERROR: \r[download] Got error: HTTP Error 404", "404"),
        ("WARNING: timed out\nERROR: HTTP Error 403", "403"),
        (
            "WARNING: Falling back\nERROR: Unsupported URL",
            "Unsupported URL",
        ),
        (
            "WARNING: No supported JavaScript runtime\nERROR: Requested format is not available",
            "yt-dlp[default,deno,curl-cffi]",
        ),
        (
            "WARNING: The extractor is attempting impersonation, but no impersonate target is available.\n\
             ERROR: HTTP Error 403",
            "yt-dlp[curl-cffi]",
        ),
    ] {
        let error = failure(output).await;
        assert_eq!(error.code(), "import_unsupported", "{output}");
        assert!(error.to_string().contains(expected), "{error}");
    }
}

#[tokio::test]
async fn a_pause_between_the_page_and_the_video_is_no_stall() {
    let directory = tempfile::tempdir().unwrap();
    let page = format!("http://127.0.0.1:{}/page", site(0).await);
    let lines = format!("curl -fs {page} && sleep 3 && printf video >../out/video.mp4");
    let tool = script(directory.path(), &lines).await;
    let impatient = FetchLimits {
        idle: Duration::from_secs(1),
        ..limits()
    };
    let video = download(&tool, &Guard::new(true), &impatient, &page).await;
    assert_eq!(video.unwrap(), "video");
}

#[tokio::test]
async fn a_download_gets_one_openblas_thread() {
    let directory = tempfile::tempdir().unwrap();
    let lines = "printf %s $OPENBLAS_NUM_THREADS >../out/video.mp4";
    let tool = script(directory.path(), lines).await;
    let video = download(&tool, &Guard::new(true), &limits(), "http://127.0.0.1/").await;
    assert_eq!(video.unwrap(), "1");
}

#[tokio::test]
async fn old_versions_and_missing_dependencies_are_reported() {
    let complete = "[debug] exe versions: ffmpeg 5.1.9-0 (setts), ffprobe 5.1.9-0\n\
                    [debug] Optional libraries: curl_cffi-0.13.0, websockets-17.4, yt_dlp_ejs-0.9.0\n\
                    [debug] JS runtimes: deno-2.9.8";
    let now = httpdate::parse_http_date("Fri, 25 Dec 2026 00:00:00 GMT").unwrap();
    for (version, from, to, expected) in [
        ("2026.10.01", "", "", None),
        ("2026.09.20.232815", "", "", Some("90 days")),
        ("2023.03.04", "", "", Some("90 days")),
        ("2026.12.12", "deno-2.9.8", "none", Some("JavaScript")),
        (
            "2026.12.12",
            "2.9.8",
            "1.0 (unsupported)",
            Some("JavaScript"),
        ),
        ("2026.12.12", ", yt_dlp_ejs-0.9.0", "", Some("yt-dlp-ejs")),
        ("2026.12.12", "curl_cffi-0.13.0, ", "", Some("curl-cffi")),
        ("2026.12.12", "ffmpeg 5.1.9-0 (setts), ", "", Some("ffmpeg")),
    ] {
        let directory = tempfile::tempdir().unwrap();
        let tool = replay(directory.path(), &complete.replace(from, to)).await;
        let problems = tool.problems(version, now).await;
        match (problems.as_slice(), expected) {
            ([], None) => {}
            ([problem], Some(part)) if problem.contains(part) => {}
            _ => panic!("{version}: expected {expected:?}, got {problems:?}"),
        }
    }
}
