//! Nothing that a mask hides shows in any frame of an output.

use std::path::Path;

use anyhow::Result;
use chaos::fixture;
use chaos::measure::run;
use rand::rngs::StdRng;
use rand::{RngExt as _, SeedableRng as _};
use serde_json::{Value, json};

use crate::support::server::{node, shared_turn};

/// Each structure with each mask. `FRAMELANE_CASES` asks for more.
const CASES: usize = 12;
const CHROMA_BYTES: usize = 80 * 48;
const TRANSITIONS: [&str; 5] = ["cross_dissolve", "push_left", "cube", "swirl", "wipe_up"];

/// Three seconds of a square in the left half, which jumps up or down every five frames.
async fn write_clip(file: &Path, background: &str, square: &str) -> Result<()> {
    let arguments = format!(
        "-v error -y -f lavfi -i color={background}:160x96:10:3 -f lavfi -i color={square}:10:3 \
         -filter_complex overlay=40-w/2:'24-h/2+48*mod(floor(2*t+0.01),2)' \
         -c:v libx264 -g 5 -sc_threshold 0 -pix_fmt yuv420p -colorspace bt709 -color_range tv"
    );
    fixture::write(arguments.split_whitespace().chain(file.to_str())).await?;
    Ok(())
}

/// The frames with a sample whose U and V both satisfy `is_color`.
async fn frames_with(file: &Path, is_color: fn(u8) -> bool) -> Result<Vec<usize>> {
    let arguments = format!("-v error -i {} -f rawvideo -", file.display());
    let raw = run("ffmpeg", arguments.split_whitespace()).await?;
    let frames = raw
        .chunks(6 * CHROMA_BYTES)
        .enumerate()
        .filter(|(_, frame)| {
            let (u, v) = frame[4 * CHROMA_BYTES..].split_at(CHROMA_BYTES);
            u.iter().zip(v).any(|(u, v)| is_color(*u) && is_color(*v))
        });
    Ok(frames.map(|(index, _)| index).collect())
}

/// A composition that shows the secret, and the same with a mask over it.
fn compositions(case: usize, secret: &str, matte: &str) -> [Value; 2] {
    let mut rng = StdRng::seed_from_u64(case as u64);
    let mut clip = json!({"type": "video", "id": "clip", "source_url": secret, "in_point": 0.5, "out_point": 2.5,
        "hold": rng.random::<bool>()});
    let half = |x: &str| json!({"type": "shape", "shape": "rectangle", "x": x, "width": "50%", "fill": "white", "duration": 2});
    let (mode, mut mask) = match case % 4 {
        0 => ("alpha", half("75%")),
        1 => (
            "alpha_inverted",
            json!({"type": "scene", "elements": [half("25%")]}),
        ),
        2 => ("luminance", half("75%")),
        _ => (
            "luminance_inverted",
            json!({"type": "video", "source_url": matte, "in_point": 0.5, "out_point": 2.5}),
        ),
    };
    if rng.random() {
        let start = rng.random_range(0.7..1.5);
        clip["remove"] = json!([{"start": start, "end": start + rng.random_range(0.1..0.6)}]);
        if mask["type"] == "video" {
            mask["follow"] = "clip".into();
        }
    }
    let mut masked = clip.clone();
    masked["mask"] = "mask".into();
    masked["mask_mode"] = mode.into();
    mask["id"] = "mask".into();
    let duration = rng.random_range(1.8..2.5);
    let handles = [None, Some(false), Some(true)][rng.random_range(0..3)];
    let transition = json!({"type": TRANSITIONS[rng.random_range(0..TRANSITIONS.len())], "duration": 0.6, "handles": handles});
    [json!([clip]), json!([masked, mask])].map(|elements| {
        let mut scene = json!({"type": "scene", "duration": duration, "elements": elements});
        let mut composition =
            json!({"width": 160, "height": 96, "frame_rate": 10, "encoding": {"smart_copy": true}});
        if case % 3 == 2 {
            scene = json!({"type": "scene", "scale": 80, "elements": [scene]});
        }
        if case.is_multiple_of(3) {
            composition["elements"] = elements;
            composition["duration"] = duration.into();
        } else {
            let card = json!({"type": "scene", "duration": 0.5, "background_color": "gray"});
            composition["elements"] = json!([card, scene, card]);
            composition["transitions"] = json!([transition]);
        }
        composition
    })
}

#[tokio::test]
async fn nothing_that_a_mask_hides_shows_in_any_frame() -> Result<()> {
    let turn = shared_turn().await?;
    let bench = &turn.bench;
    let origin = bench.origin().await?;
    let server = node()
        .segment_frames(5)
        .segment_cache(1 << 30)
        .start()
        .await?;
    write_clip(&bench.file("secret.mp4"), "0x609060", "magenta:24x24").await?;
    write_clip(&bench.file("matte.mp4"), "black", "white:40x40").await?;
    let is_magenta = |code| code > 140;
    let is_green = |code| code < 120;
    let mut copied = 0;
    let mut cached = 0;
    for case in
        0..std::env::var("FRAMELANE_CASES").map_or(CASES, |count| count.parse().unwrap_or(CASES))
    {
        let [plain, masked] =
            compositions(case, &origin.url("secret.mp4"), &origin.url("matte.mp4"));
        // This also fills the cache with segments that show the secret.
        let exposed = bench.rendered(&server.api()?, &plain).await?;
        assert!(
            frames_with(&exposed.file, is_magenta).await?.len() >= 10,
            "{plain}"
        );
        copied += exposed.render["timing"]["frames_copied"]
            .as_u64()
            .unwrap_or(0);
        for _ in 0..2 {
            let hidden = bench.rendered(&server.api()?, &masked).await?;
            let leaks = frames_with(&hidden.file, is_magenta).await?;
            assert!(leaks.is_empty(), "frames {leaks:?} of {masked}");
            assert!(
                frames_with(&hidden.file, is_green).await?.len() >= 10,
                "{masked}"
            );
            cached += hidden.render["timing"]["segments_from_cache"]
                .as_u64()
                .unwrap_or(0);
        }
    }
    assert!(
        copied > 0 && cached > 0,
        "{copied} frames copied, {cached} segments cached"
    );
    Ok(())
}
