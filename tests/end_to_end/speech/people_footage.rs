//! The real model on real clips, against the mattes of an independent model. `PEOPLE` names a directory with the model
//! and the mattes, and `FACES` one with the clips.

use std::io::Write as _;
use std::path::PathBuf;

use anyhow::{Result, ensure};
use serde_json::json;

use super::ffmpeg;
use super::people::rgba;
use crate::support::server::{node, shared_turn};
use crate::support::skip;

const SIZE: (usize, usize) = (640, 480);
/// Each clip with the frame that its reference matte is of.
const CLIPS: [(&str, usize); 3] = [("book", 45), ("sister", 40), ("thanks", 25)];

#[tokio::test]
#[ignore = "make test-long"]
async fn mattes_match_an_independent_model() -> Result<()> {
    let directory = |name| {
        std::env::var_os(name)
            .filter(|path| !path.is_empty())
            .map(PathBuf::from)
    };
    let (Some(people), Some(clips)) = (directory("PEOPLE"), directory("FACES")) else {
        skip::report("PEOPLE and FACES name no directories");
        return Ok(());
    };
    let turn = shared_turn().await?;
    let (bench, origin) = (&turn.bench, turn.bench.origin().await?);
    for (name, _) in CLIPS {
        ffmpeg(
            bench,
            &format!("-i {}/{name}.mkv -c copy", clips.display()),
            &format!("{name}.mkv"),
        )
        .await?;
    }
    for backend in ["cpu", "gpu"] {
        let options = node().with("SPEECH__DIRECTORY", &people.display());
        let server = options.with("RENDER__BACKEND", &backend).start().await?;
        let mut figures = Vec::new();
        for (name, frame) in CLIPS {
            let composition = json!({"format_source": "a", "output_format": "png", "background_color": "transparent",
                "encoding": {"at": (frame as f64 + 0.25) / 30.0},
                "elements": [{"type": "video", "id": "a", "source_url": origin.url(&format!("{name}.mkv")), "remove_background": true}]});
            let rendered = bench.rendered(&server.api()?, &composition).await?;
            let own = rgba(&rendered.file, "-f png_pipe").await?;
            let reference = rgba(&people.join(format!("{name}.png")), "").await?;
            ensure!(own.len() == SIZE.0 * SIZE.1 && reference.len() == own.len());
            let is_person: Vec<bool> = reference.iter().map(|[grey, ..]| *grey > 127).collect();
            let count = |rule: fn(bool, bool) -> bool| {
                own.iter()
                    .zip(&is_person)
                    .filter(|(own, is_person)| rule(own[3] > 127, **is_person))
                    .count() as f64
            };
            let iou = count(|a, b| a && b) / count(|a, b| a || b);
            figures.push((name, iou, halo(&own, &is_person)));
        }
        let report = format!("clip, IoU and halo on the {backend}: {figures:.4?}\n");
        std::io::stderr().write_all(report.as_bytes())?;
        let mean_halo = figures.iter().map(|(.., halo)| halo).sum::<f64>() / figures.len() as f64;
        ensure!(
            figures.iter().all(|(_, iou, _)| *iou >= 0.98) && mean_halo <= 10.0,
            "{report}"
        );
    }
    Ok(())
}

/// The mean level over black of the three pixels outside the outline.
fn halo(pixels: &[[u8; 4]], is_person: &[bool]) -> f64 {
    let is_near = |at: usize| {
        let (x, y) = (at % SIZE.0, at / SIZE.0);
        let mut around = (y.saturating_sub(3)..SIZE.1.min(y + 4)).flat_map(|row| {
            (x.saturating_sub(3)..SIZE.0.min(x + 4)).map(move |column| row * SIZE.0 + column)
        });
        around.any(|other| is_person[other])
    };
    let ring = (0..pixels.len()).filter(|at| !is_person[*at] && is_near(*at));
    let levels: Vec<f64> = ring
        .map(|at| {
            let [r, g, b, alpha] = pixels[at].map(f64::from);
            (r + g + b) / 3.0 * alpha / 255.0
        })
        .collect();
    levels.iter().sum::<f64>() / levels.len() as f64
}
