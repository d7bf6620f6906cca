//! The installed yt-dlp against DASH manifests on loopback.

use axum::http::StatusCode;

use super::*;

fn manifest(streams: &[(&str, &str)]) -> String {
    let sets: Vec<_> = streams
        .iter()
        .map(|(kind, codec)| {
            format!(
                "<AdaptationSet mimeType='{kind}/mp4'><Representation id='{kind}' codecs='{codec}'>\
             <BaseURL>{kind}.mp4</BaseURL></Representation></AdaptationSet>"
            )
        })
        .collect();
    format!(
        "<MPD xmlns='urn:mpeg:dash:schema:mpd:2011'><Period>{}</Period></MPD>",
        sets.concat()
    )
}

/// Downloads a page that embeds `source`.
async fn embed(tool: &YtDlp, limits: &FetchLimits, source: &str) -> Result<Bytes, FetchError> {
    const VIDEO: (&str, &str) = ("video", "avc1.4d401f");
    const AUDIO: (&str, &str) = ("audio", "mp4a.40.2");
    let html = format!("<!doctype html><title>Clip</title><video src=\"{source}\"></video>");
    let app = Router::new()
        .route("/page", get(move || async move { Html(html) }))
        .route("/both.mpd", get(|| async { manifest(&[VIDEO, AUDIO]) }))
        .route("/video.mpd", get(|| async { manifest(&[VIDEO]) }))
        .route(
            "/busy.mpd",
            get(|| async { StatusCode::SERVICE_UNAVAILABLE }),
        )
        .route("/video.mp4", get(|| async { clip() }))
        .route("/audio.mp4", get(|| async { clip().slice(..1000) }));
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let url = format!("http://{}/page", listener.local_addr().unwrap());
    tokio::spawn(async move { axum::serve(listener, app).await });
    download(tool, &Guard::new(true), limits, &url).await
}

#[tokio::test]
async fn audio_is_not_dropped_without_ffmpeg() {
    let Some(tool) = real() else { return };
    let directory = tempfile::tempdir().unwrap();
    let program = tool.program.display();
    // yt-dlp 2025.04 takes any --ffmpeg-location for a working ffmpeg.
    std::os::unix::fs::symlink("/bin/false", directory.path().join("ffmpeg")).unwrap();
    let shadow = directory.path().display();
    let lines = format!("PATH='{shadow}':$PATH exec '{program}' \"$@\"");
    let tool = script(directory.path(), &lines).await;
    let error = embed(&tool, &limits(), "/both.mpd").await.unwrap_err();
    assert_eq!(error.code(), "import_unsupported", "{error}");
    assert!(error.to_string().contains("install ffmpeg"), "{error}");
    let video_only = embed(&tool, &limits(), "/video.mpd").await;
    assert_eq!(video_only.unwrap(), clip());
}

#[tokio::test]
async fn an_oversized_video_is_not_imported_as_audio() {
    let Some(tool) = real() else { return };
    let small = FetchLimits {
        bytes: 100_000,
        ..limits()
    };
    let error = embed(&tool, &small, "/both.mpd").await.unwrap_err();
    assert_eq!(error.code(), "source_too_large", "{error}");
}

#[tokio::test]
async fn an_unavailable_manifest_is_retryable() {
    let Some(tool) = real() else { return };
    let error = embed(&tool, &limits(), "/busy.mpd").await.unwrap_err();
    assert!(!error.is_permanent(), "{error}");
    assert!(error.to_string().contains("HTTP Error 503"), "{error}");
}
