//! Sources are judged by their content, and problems name the field that uses them.

use anyhow::Result;
use serde_json::json;

use super::observe::TIMEOUT;
use crate::support::clips::ffmpeg;
use crate::support::server::{node, shared_turn};

#[tokio::test]
async fn sources_are_judged_by_content_and_problems_name_their_field() -> Result<()> {
    let turn = shared_turn().await?;
    let bench = &turn.bench;
    for (name, format) in [
        ("download.php", "mp4"),
        ("Recording-10.15.32", "mp4"),
        ("a.gif", "gif"),
    ] {
        let arguments = format!("-f lavfi -i color=s=64x64:r=5:d=1 -f {format}");
        ffmpeg(
            &arguments.split(' ').collect::<Vec<_>>(),
            &[],
            &bench.file(name),
        );
    }
    for (name, text) in [
        ("list", "#EXTM3U\n#EXT-X-VERSION:3\n"),
        ("page", "<!DOCTYPE html><title>404</title>"),
        ("empty.srt", ""),
        ("early.srt", "1\n-00:00:00,100 --> 00:00:01,000\na\n"),
        ("a.cube", "LUT_1D_SIZE 2\n0 0 0\n1000 1000 1000\n"),
    ] {
        tokio::fs::write(bench.file(name), text).await?;
    }
    tokio::fs::File::create(bench.file("large"))
        .await?
        .set_len((64 << 20) + 1)
        .await?;
    let origin = bench.origin().await?;
    let server = node().start().await?;
    let api = server.api()?;

    let composition = json!({"frame_rate": 5, "width": 320, "height": 180, "allow": ["cues_missing"], "elements": [
        {"type": "video", "source_url": origin.url("download.php?id=7"), "lut_url": origin.url("a.cube")},
        {"type": "video", "source_url": origin.url("Recording-10.15.32"), "time": 1},
        {"type": "text", "captions_url": origin.url("empty.srt"), "duration": 1},
        {"type": "text", "captions_url": origin.url("early.srt"), "duration": 1},
    ]});
    let render = &bench.rendered(&api, &composition).await?.render;
    let warnings = render["warnings"].as_array().into_iter().flatten();
    let warnings: Vec<_> = warnings.map(|one| [&one["path"], &one["code"]]).collect();
    assert_eq!(
        warnings,
        [
            ["elements[0].lut_url", "format_assumed"],
            ["elements[2].captions_url", "cues_missing"],
            ["elements[3].captions_url", "source_damaged"]
        ]
    );

    let invalid = "invalid_source";
    for (kind, field, name, code, message) in [
        ("video", "source_url", "list", invalid, "HLS playlist; use"),
        (
            "video",
            "source_url",
            "a.gif",
            invalid,
            "(GIF); use it in an `image`",
        ),
        (
            "image",
            "source_url",
            "download.php",
            invalid,
            "(MP4); use it in a `video`",
        ),
        ("text", "captions_url", "page", invalid, "web page"),
        ("text", "captions_url", "large", invalid, "16 MiB"),
        ("video", "lut_url", "large", "limit_exceeded", "32 MiB"),
        ("text", "font_url", "large", "font_unavailable", "64 MiB"),
    ] {
        let mut element = json!({"type": kind, "id": "a", "duration": 1, field: origin.url(name)});
        match field {
            "lut_url" => element["source_url"] = json!(origin.url("download.php")),
            "font_url" => element["text"] = json!("a"),
            _ => {}
        }
        let id = api.submit(&json!({"elements": [element]})).await?;
        let error = &api.terminal(&id, TIMEOUT).await?["error"];
        assert_eq!(error["code"], code, "{error}");
        assert_eq!(error["details"][0]["path"], format!("elements[0].{field}"));
        assert!(error.to_string().contains(message), "{error}");
        assert_eq!(
            error.to_string().contains("failed to fetch"),
            name == "large"
        );
    }
    Ok(())
}
