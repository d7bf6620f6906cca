//! Repeated frames in VP9, `ProRes` and GIF, as other decoders show them.

use std::path::Path;

use anyhow::Result;
use chaos::measure::pictures::mean_distance;
use chaos::measure::probe::packets;
use chaos::measure::run;
use serde_json::{Value, json};

use crate::support::server::{node, shared_turn};

const FRAME_BYTES: usize = 160 * 96 * 4;

/// Two segments of 25 frames. The square rests, moves in frames 11 to 15 and 31 to 35, and rests again.
fn composition(format: &str, has_alpha: bool) -> Value {
    let keyframes = [(0.4, 20), (0.6, 60), (1.2, 60), (1.4, 140)]
        .map(|(time, x)| json!({"time": time, "value": x, "easing": "linear"}));
    json!({"width": 160, "height": 96, "render_scale": 4, "frame_rate": 25, "output_format": format, "alpha": has_alpha, "elements": [
        {"type": "shape", "shape": "rectangle", "fill": "linear-gradient(#f80, #08f)", "opacity": 75, "width": 32,
            "height": 32, "duration": 2, "keyframes": {"x": keyframes}}]})
}

/// Premultiplied RGBA of 160×96.
async fn decoded(file: &Path, input_options: &str) -> Result<Vec<Vec<u8>>> {
    let line = format!(
        "-v error -xerror {input_options} -i {} -fps_mode passthrough -vf format=gbrap,premultiply=inplace=1,scale=160:96 -pix_fmt rgba -f rawvideo -",
        file.display()
    );
    let bytes = run("ffmpeg", line.split_whitespace()).await?;
    Ok(bytes.chunks(FRAME_BYTES).map(<[u8]>::to_vec).collect())
}

#[tokio::test]
async fn repeats_keep_every_frame_in_its_place() -> Result<()> {
    let turn = shared_turn().await?;
    let server = node().segment_frames(25).start().await?;
    let api = server.api()?;
    for (format, has_alpha, decoder) in [
        ("webm", false, "-c:v vp9"),
        ("webm", true, "-c:v libvpx-vp9"),
        ("mov", true, ""),
        ("gif", false, ""),
    ] {
        let mut request = composition(format, has_alpha);
        let made = turn.bench.rendered(&api, &request).await?;
        let file = made.file.clone();
        let frames = decoded(&file, decoder).await?;
        assert_eq!(frames.len(), 50, "{format}");
        assert!(packets(&file, "v").await?.constant_step().is_some());
        // A segment's keyframe is encoded on its own.
        let changes = (1..50).filter(|index| *index != 25 && frames[*index] != frames[index - 1]);
        assert_eq!(
            Vec::from_iter(changes),
            Vec::from_iter((11..=15).chain(31..=35)),
            "{format}"
        );
        let alpha_at = |x: usize| frames[49][(48 * 160 + x) * 4 + 3];
        assert_eq!(
            alpha_at(20) < 4 && alpha_at(140).abs_diff(191) < 4,
            has_alpha,
            "{format}"
        );
        if format == "webm" {
            assert!(decoded(&file, &format!("{decoder} -ss 1.6")).await? == frames[40..]);
            // The default CRF, but with every frame encoded.
            request["encoding"] = json!({"crf": 20});
            let made = turn.bench.rendered(&api, &request).await?;
            let plain = made.file.clone();
            assert!(std::fs::read(&file)? != std::fs::read(&plain)?);
            assert!(file.metadata()?.len() * 10 <= plain.metadata()?.len() * 11);
            for (own, expected) in frames.iter().zip(decoded(&plain, decoder).await?) {
                assert!(mean_distance(own, &expected) < 0.5);
            }
        }
    }
    Ok(())
}

#[tokio::test]
async fn vp9_skip_frames_decode_at_any_size() -> Result<()> {
    let turn = shared_turn().await?;
    let server = node().start().await?;
    // Superblocks that are cut on either side, a choice of tiles, and two tiles.
    for (width, height) in [(448, 576), (450, 514), (66, 3500), (4100, 60)] {
        let request = json!({"width": width, "height": height, "duration": 0.1, "output_format": "webm",
            "background_gradient": "linear-gradient(30deg, red, blue)", "elements": []});
        let made = turn.bench.rendered(&server.api()?, &request).await?;
        let file = made.file.clone();
        for decoder in ["-c:v vp9", "-c:v libvpx-vp9"] {
            let pixels = decoded(&file, decoder).await?.concat();
            assert!(
                pixels == pixels[..FRAME_BYTES].repeat(3),
                "{width} with {decoder}"
            );
        }
    }
    Ok(())
}
