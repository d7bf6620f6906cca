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
    let Some((people, clips)) = directories() else {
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
            figures.push((name, iou(&own, &reference), halo(&own, &is_person)));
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

#[tokio::test]
#[ignore = "make test-long"]
async fn webcams_in_a_recording_and_people_side_by_side_stay() -> Result<()> {
    let Some((people, clips)) = directories() else {
        return Ok(());
    };
    let turn = shared_turn().await?;
    let (bench, origin) = (&turn.bench, turn.bench.origin().await?);
    let server = node()
        .with("SPEECH__DIRECTORY", &people.display())
        .start()
        .await?;
    let mut inputs = String::new();
    let mut references = Vec::new();
    for (name, frame) in &CLIPS[..2] {
        let still = format!("{name}.png");
        let options = format!(
            "-i {}/{name}.mkv -vf select=eq(n\\,{frame}) -frames:v 1",
            clips.display()
        );
        ffmpeg(bench, &options, &still).await?;
        inputs += &format!("-i {} ", bench.file(&still).display());
        references.push(rgba(&people.join(&still), "").await?);
    }
    let screen = "testsrc2=2560x1440[screen];[screen][0]overlay=1880:920";
    let crop = json!({"crop_left": 1880.0 / 2560.0, "crop_right": 40.0 / 2560.0, "crop_top": 920.0 / 1440.0, "crop_bottom": 40.0 / 1440.0});
    // The recording, its element's fields, the output's size, and the corner of each clip in the output.
    for (name, graph, mut element, size, corners) in [
        ("screen", screen, crop, SIZE, &[(0, 0)][..]),
        (
            "pair",
            "hstack",
            json!({}),
            (1280, 480),
            &[(0, 0), (640, 0)],
        ),
        (
            "call",
            "hstack,pad=1280:720:0:120",
            json!({}),
            (1280, 720),
            &[(0, 120), (640, 120)],
        ),
    ] {
        let file = format!("{name}.mp4");
        let options =
            format!("{inputs}-filter_complex {graph} -frames:v 1 -pix_fmt yuv420p -crf 12");
        ffmpeg(bench, &options, &file).await?;
        element["type"] = "video".into();
        element["source_url"] = origin.url(&file).into();
        element["remove_background"] = true.into();
        let composition = json!({"width": size.0, "height": size.1, "output_format": "png",
            "background_color": "transparent", "encoding": {"at": 0}, "elements": [element]});
        let own = rgba(
            &bench.rendered(&server.api()?, &composition).await?.file,
            "-f png_pipe",
        )
        .await?;
        for ((left, top), reference) in corners.iter().zip(&references) {
            let rows = own.chunks(size.0).skip(*top).take(SIZE.1);
            let part: Vec<_> = rows
                .flat_map(|row| &row[*left..][..SIZE.0])
                .copied()
                .collect();
            let iou = iou(&part, reference);
            ensure!(iou >= 0.97, "{name}, at {left}: {iou}");
        }
    }
    Ok(())
}

/// Those of the model and of the clips. `None` skips the test.
fn directories() -> Option<(PathBuf, PathBuf)> {
    let directory = |name| {
        std::env::var_os(name)
            .filter(|path| !path.is_empty())
            .map(PathBuf::from)
    };
    let both = directory("PEOPLE").zip(directory("FACES"));
    if both.is_none() {
        skip::report("PEOPLE and FACES name no directories");
    }
    both
}

/// The intersection over union of a cutout and a grey matte.
fn iou(cutout: &[[u8; 4]], matte: &[[u8; 4]]) -> f64 {
    let count = |rule: fn(bool, bool) -> bool| {
        let pairs = cutout.iter().zip(matte);
        pairs
            .filter(|(own, grey)| rule(own[3] > 127, grey[0] > 127))
            .count() as f64
    };
    count(|a, b| a && b) / count(|a, b| a || b)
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
