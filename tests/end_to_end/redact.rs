//! `redact` in finished files, thumbnails and previews, with the segment cache and smart copy.

use std::path::Path;

use anyhow::{Context as _, Result};
use chaos::measure;
use serde_json::{Value, json};

use crate::support::clips::ffmpeg;
use crate::support::server::{node, shared_turn};

const WIDTH: usize = 320;
const HEIGHT: usize = 180;

/// Three grey seconds in GOPs of one. The second has a marker, whose halves have a grey mean.
fn write_source(file: &Path) {
    let half = |y, color| format!("drawbox=80:{y}:160:32:{color}:fill:enable='between(n,10,19)'");
    let graph = format!(
        "color=gray:{WIDTH}x{HEIGHT}:10:3,format=yuv420p,{},{}",
        half(64, "0xd65ce5"),
        half(96, "0x2aa41b")
    );
    let options = "-c:v libx264 -crf 4 -g 10 -sc_threshold 0 -colorspace bt709 -color_range tv";
    let mut arguments = vec!["-f", "lavfi", "-i", graph.as_str()];
    arguments.extend(options.split(' '));
    ffmpeg(&arguments, &[], file);
}

/// The frames of a video or image that have a pixel of colour.
async fn marked_frames(file: &Path) -> Result<Vec<usize>> {
    let arguments = format!(
        "-v error -i {} -fps_mode passthrough -s {WIDTH}x{HEIGHT} -f rawvideo -pix_fmt rgb24 -",
        file.display()
    );
    let bytes = measure::run("ffmpeg", arguments.split_whitespace()).await?;
    assert!(!bytes.is_empty());
    let is_marked = |frame: &[u8]| {
        let mut pixels = frame.as_chunks::<3>().0.iter();
        pixels.any(|[red, green, _]| red.abs_diff(*green) > 24)
    };
    let frames = bytes.chunks(3 * WIDTH * HEIGHT).enumerate();
    let marked = frames.filter(|(_, frame)| is_marked(frame));
    Ok(marked.map(|(index, _)| index).collect())
}

fn request(url: &str, redact: &Value) -> Value {
    json!({"width": WIDTH, "height": HEIGHT, "frame_rate": 10, "thumbnail_time": 1.5,
        "elements": [{"type": "video", "source_url": url, "redact": redact}]})
}

fn regions(style: &str) -> Value {
    json!([{"x": "25%", "y": "35.56%", "width": "50%", "height": "35.55%", "start": 1, "end": 2, "style": style}])
}

#[tokio::test]
async fn no_file_thumbnail_or_preview_shows_a_region_on_either_backend() -> Result<()> {
    let turn = shared_turn().await?;
    let bench = &turn.bench;
    write_source(&bench.file("marked.mp4"));
    let origin = bench.origin().await?;
    let url = origin.url("marked.mp4");
    let image = bench.file("image");
    let client = reqwest::Client::builder().no_proxy().build()?;
    for (backend, formats) in [
        ("cpu", &["mp4", "webm", "gif", "jpg"][..]),
        ("gpu", &["mp4", "mov", "png"]),
    ] {
        let server = node()
            .slots(1)
            .segment_frames(10)
            .with("RENDER__BACKEND", &backend)
            .with("CACHE__SEGMENT_MAX_BYTES", &"1GiB")
            .start()
            .await?;
        let api = server.api()?;
        let styles = ["pixelate", "blur", "fill"].into_iter().cycle();
        for (format, style) in formats.iter().zip(styles) {
            // The plain render comes first, and fills the caches.
            for (redact, is_shown) in [(json!([]), true), (regions(style), false)] {
                let mut body = request(&url, &redact);
                // The GPU leaves upright video to the CPU.
                body["elements"][0]["z_rotation"] = json!(if backend == "gpu" { 5 } else { 0 });
                let mut preview = body.clone();
                preview["at"] = json!(1.5);
                body["output_format"] = json!(format);
                if ["jpg", "png"].contains(format) {
                    body["thumbnail_time"] = Value::Null;
                    body["encoding"] = json!({"at": 1.5});
                }
                let made = bench.rendered(&api, &body).await?;
                let marked = marked_frames(&made.file).await?;
                assert_eq!(!marked.is_empty(), is_shown, "{body}: {marked:?}");
                let thumbnail = made.render["output"]["thumbnail_url"].as_str();
                std::fs::write(&image, api.bytes(thumbnail.context("no thumbnail")?).await?)?;
                assert_eq!(
                    marked_frames(&image).await? == [0],
                    is_shown,
                    "thumbnail of {body}"
                );
                let response = client
                    .post(format!("{}/v1/preview", api.edge()))
                    .header("content-type", "application/json")
                    .body(preview.to_string())
                    .send()
                    .await?;
                std::fs::write(&image, response.error_for_status()?.bytes().await?)?;
                assert_eq!(
                    marked_frames(&image).await? == [0],
                    is_shown,
                    "preview of {body}"
                );
            }
        }
    }
    Ok(())
}

#[tokio::test]
async fn smart_copy_takes_only_the_gops_without_a_region() -> Result<()> {
    let turn = shared_turn().await?;
    let bench = &turn.bench;
    write_source(&bench.file("marked.mp4"));
    let origin = bench.origin().await?;
    let server = node().start().await?;
    for (redact, copied, marked) in [(json!([]), 30, 10..20), (regions("pixelate"), 20, 0..0)] {
        let mut body = request(&origin.url("marked.mp4"), &redact);
        body["encoding"] = json!({"smart_copy": true});
        let made = bench.rendered(&server.api()?, &body).await?;
        assert_eq!(
            made.render["timing"]["frames_copied"], copied,
            "{}",
            made.render
        );
        assert_eq!(marked_frames(&made.file).await?, Vec::from_iter(marked));
    }
    Ok(())
}
