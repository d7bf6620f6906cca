//! Thumbnails of real renders, and their purge.

use anyhow::{Context as _, Result};
use serde_json::json;

use crate::support::server::{node, shared_turn};

#[tokio::test]
async fn every_visual_format_has_a_reproducible_thumbnail_until_it_is_purged() -> Result<()> {
    let turn = shared_turn().await?;
    let server = node()
        .with("CACHE__SEGMENT_MAX_BYTES", &"1GiB")
        .start()
        .await?;
    let api = server.api()?;
    for (format, (width, height), expected) in [
        ("mp4", (1280, 96), (640, 48)),
        ("mov", (96, 960), (64, 640)),
        ("webm", (128, 72), (128, 72)),
        ("gif", (128, 72), (128, 72)),
        ("png", (1001, 101), (640, 65)),
        ("jpg", (128, 72), (128, 72)),
    ] {
        // A video starts with a black frame.
        let time = if matches!(format, "png" | "jpg") {
            0.0
        } else {
            0.2
        };
        let composition = json!({
            "output_format": format, "width": width, "height": height, "frame_rate": 5,
            "elements": [{"type": "text", "text": "I", "font_size": 400, "text_color": "#ff8000", "time": time, "duration": 1}],
        });
        let mut thumbnails = Vec::new();
        for _ in 0..2 {
            let render = &turn.bench.rendered(&api, &composition).await?.render;
            assert_eq!(render["timing"]["segments_from_cache"], 0, "{format}");
            let url = render["output"]["thumbnail_url"].as_str().context(format)?;
            thumbnails.push(api.bytes(url).await?);
            let purge = format!(
                "/v1/renders/{}/purge",
                render["id"].as_str().context("no ID")?
            );
            assert_eq!(api.request("POST", &purge, &[], None).await?.status, 200);
            assert_eq!(
                api.get(url.trim_start_matches(api.edge())).await?.status,
                410
            );
        }
        assert!(thumbnails[0] == thumbnails[1], "{format}");
        let image = image::load_from_memory_with_format(&thumbnails[0], image::ImageFormat::Jpeg)?
            .to_rgb8();
        assert_eq!(image.dimensions(), expected, "{format}");
        let has_text = image
            .pixels()
            .any(|pixel| matches!(pixel.0, [245..=255, 120..=136, 0..=10]));
        assert!(has_text, "{format}");
    }
    Ok(())
}

#[tokio::test]
async fn thumbnail_time_selects_its_frame() -> Result<()> {
    let turn = shared_turn().await?;
    let server = node().start().await?;
    let api = server.api()?;
    // Only the frame at `red` is red.
    for (format, time, red) in [
        ("mp4", 13.5, 13.4),
        ("gif", 13.4, 13.4),
        ("webm", 99.0, 19.8),
    ] {
        let composition = json!({
            "output_format": format, "width": 128, "height": 72, "frame_rate": 5, "duration": 20, "thumbnail_time": time,
            "elements": [{"type": "shape", "shape": "rectangle", "fill": "red", "time": red, "duration": 0.2}],
        });
        let render = &turn.bench.rendered(&api, &composition).await?.render;
        let url = render["output"]["thumbnail_url"].as_str().context(format)?;
        let image = image::load_from_memory(&api.bytes(url).await?)?.to_rgb8();
        assert!(image.get_pixel(64, 36).0[0] > 200, "{format}");
        let is_clamped = render["warnings"].to_string().contains("thumbnail_time");
        assert_eq!(is_clamped, time > 20.0, "{format}");
    }
    Ok(())
}
