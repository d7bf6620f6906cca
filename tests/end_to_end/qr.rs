//! QR codes in an encoded video, read by an independent decoder.

use anyhow::{Context as _, Result, ensure};
use serde_json::json;
use tokio::process::Command;

use crate::support::server::{cli, shared_turn};

const WIDTH: usize = 640;
const HEIGHT: usize = 480;
/// The format bits of error correction level M.
const LEVEL_M: u16 = 0;

#[tokio::test]
async fn qr_codes_from_text_variables_survive_encoding() -> Result<()> {
    let turn = shared_turn().await?;
    let longest = "0123456789abcdefghij".repeat(25);
    let texts = [
        "https://example.com/a?b=1&c=%20#d",
        "007",
        "Grüße 🎂\n{{x}} M0 0H9",
        &longest,
    ];
    let template = json!({
        "variables": {"codes": {"type": "list", "fields": {"text": {"type": "text"}}}},
        "values": {"codes": texts.map(|text| json!({"text": text}))},
        // The decoder can miss a dense code on a black canvas.
        "width": WIDTH, "height": HEIGHT, "frame_rate": 1, "background_color": "white",
        "elements": [{"type": "shape", "repeat": {"over": "codes", "as": "code"}, "qr": "{{code.text}}",
            "time": "{{loop.index0}}", "duration": 1, "height": 380}],
    });
    std::fs::write(turn.bench.file("c.json"), template.to_string())?;
    let render = Command::from(cli())
        .args(["render", "c.json", "-o", "out.mp4"])
        .current_dir(turn.bench.file("."))
        .output()
        .await?;
    ensure!(render.status.success(), "{render:?}");
    let video = Command::new("ffmpeg")
        .args("-v error -i out.mp4 -pix_fmt gray -f rawvideo -".split(' '))
        .current_dir(turn.bench.file("."))
        .output()
        .await?;
    let mut decoded = Vec::new();
    for frame in video.stdout.chunks(WIDTH * HEIGHT) {
        let mut image =
            rqrr::PreparedImage::prepare_from_greyscale(WIDTH, HEIGHT, |x, y| frame[y * WIDTH + x]);
        let (format, text) = image
            .detect_grids()
            .first()
            .context("no QR code")?
            .decode()?;
        assert_eq!(format.ecc_level, LEVEL_M);
        decoded.push(text);
    }
    assert_eq!(decoded, texts);
    Ok(())
}
