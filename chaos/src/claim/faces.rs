//! `"focus": "face"` keeps a whole face in a 9:16 crop, holds still where it can, and costs little.
//!
//! The crop's position is found by matching each output frame against its source frame. `faces.json` has the left and right
//! edge of each face in each source frame, model-labelled by `YuNet` in `OpenCV`.

use std::collections::BTreeMap;
use std::path::Path;

use anyhow::{Context as _, Result, ensure};
use serde_json::{Value, json};

use super::{Bench, Figure, Figures, RENDER_LIMIT};
use crate::api::{Api, list};
use crate::measure::pictures::{Region, each_luma};
use crate::origin::Origin;

const TWO_PEOPLE: &str = "head-pose-face-detection-female-and-male.gif";
/// Pixels between two frames. The fastest pan has 10.
const JUMP: usize = 20;
const MAX_COST: f64 = 0.25;

/// Reframes the clips in `directory`, which also has the model.
///
/// # Errors
/// When a face is cut off, the camera jumps or moves without need, or the analysis is costly, repeated or not reproducible.
pub async fn check(bench: &Bench, directory: Option<&Path>) -> Result<Figures> {
    let directory = directory
        .context("this claim needs --faces DIRECTORY")?
        .canonicalize()?;
    let labels: BTreeMap<String, Vec<Vec<[usize; 2]>>> =
        serde_json::from_str(include_str!("faces.json"))?;
    let origin = Origin::start(&directory).await?;
    let options = bench.node().with("SPEECH__DIRECTORY", &directory.display());
    let node = options.clone().slots(1).start().await?;
    let api = node.api()?;
    let mut figures = Vec::new();
    for (name, (width, height), rate, cuts) in [
        ("move.mp4", (640, 360), 30, &[86, 195][..]),
        ("book.mkv", (640, 480), 30, &[]),
        (TWO_PEOPLE, (480, 270), 12, &[]),
    ] {
        let window = height * 9 / 32 * 2;
        let seconds = labels[name].len() as f64 / f64::from(rate);
        let composition = json!({"width": window, "height": height, "frame_rate": rate, "elements": [
            {"type": "media", "source_url": origin.url(name), "focus": "face", "duration": seconds},
        ]});
        let made = bench.rendered(&api, &composition).await?;
        let source = profiles(&directory.join(name), width, height).await?;
        let output = profiles(&made.file, window, height).await?;
        let lefts: Vec<usize> = source
            .iter()
            .zip(&output)
            .map(|(source, crop)| position(source, crop))
            .collect();
        let frames = lefts.iter().zip(&labels[name]);
        let whole = frames.filter(|(left, faces)| {
            faces
                .iter()
                .any(|face| **left <= face[0] && face[1] <= *left + window)
        });
        let share = whole.count() as f64 / labels[name].len() as f64;
        let jumps: Vec<usize> = (1..lefts.len())
            .filter(|frame| lefts[*frame].abs_diff(lefts[frame - 1]) > JUMP)
            .collect();
        let travel = lefts
            .iter()
            .map(|left| left.abs_diff(lefts[0]))
            .max()
            .unwrap_or(0);
        let found = format!(
            "whole face in {:.1} %, jumps at {jumps:?}, travel {travel} px",
            share * 100.0
        );
        let holds = match name {
            // A position between two pixels is found at either.
            "book.mkv" => share == 1.0 && travel <= 1,
            TWO_PEOPLE => share == 1.0,
            _ => share >= 0.98,
        };
        ensure!(
            holds && jumps == cuts,
            "{name}: {found}; left edges {lefts:?}"
        );
        figures.push(Figure::new(name, found));
    }
    let vertical = json!({"width": 1080, "height": 1920, "elements": [
        {"type": "video", "source_url": origin.url("move.mp4"), "focus": "face"},
    ]});
    let cached = options.slots(3).segment_cache(1 << 30).start().await?;
    let first = Cost::of(&api, &vertical).await?;
    let cold = Cost::of(&cached.api()?, &vertical).await?;
    let warm = Cost::of(&cached.api()?, &vertical).await?;
    ensure!(
        first.sha256 == cold.sha256 && first.sha256 == warm.sha256,
        "slots or the cache change the output"
    );
    ensure!(
        cold.analysed > 0 && warm.analysed == 0,
        "a second render analysed {} sections",
        warm.analysed
    );
    let ratio = first.analysis_seconds / first.other_seconds;
    let cost = format!(
        "{:.2} / {:.2} = {ratio:.2}",
        first.analysis_seconds, first.other_seconds
    );
    ensure!(ratio <= MAX_COST, "the analysis costs too much: {cost}");
    figures.push(Figure::new(
        "CPU s of the analysis / the rest, at 1080×1920",
        cost,
    ));
    Ok(figures)
}

#[derive(Default)]
struct Cost {
    sha256: String,
    /// Sections that were not cached.
    analysed: usize,
    analysis_seconds: f64,
    other_seconds: f64,
}

impl Cost {
    async fn of(api: &Api, composition: &Value) -> Result<Self> {
        let id = api.submit(composition).await?;
        let render = api.completed(&id, RENDER_LIMIT).await?;
        let mut cost = Self {
            sha256: render["output"]["sha256"]
                .as_str()
                .context("the output has no digest")?
                .to_owned(),
            ..Self::default()
        };
        for task in list(&api.job(&id).await?.0["tasks"]) {
            let millis: f64 = list(&task["attempts"])
                .iter()
                .filter_map(|attempt| attempt["cpu_ms"].as_f64())
                .sum();
            if task["kind"] == "faces" {
                cost.analysed += usize::from(task["from_cache"] == false);
                cost.analysis_seconds += millis / 1000.0;
            } else {
                cost.other_seconds += millis / 1000.0;
            }
        }
        Ok(cost)
    }
}

/// For each frame, the sum of each column's luma in every fourth row.
async fn profiles(file: &Path, width: usize, height: usize) -> Result<Vec<Vec<u32>>> {
    let mut profiles = Vec::new();
    let add = |_, luma: &[u8]| {
        let column = |x: usize| {
            luma[x..]
                .iter()
                .step_by(4 * width)
                .map(|value| u32::from(*value))
                .sum()
        };
        profiles.push((0..width).map(column).collect());
        Ok(())
    };
    each_luma(
        file,
        Region {
            x: 0,
            y: 0,
            width,
            height,
        },
        add,
    )
    .await?;
    Ok(profiles)
}

/// The column of `source` at which `crop` fits best.
fn position(source: &[u32], crop: &[u32]) -> usize {
    let error = |left: &usize| {
        source[*left..]
            .iter()
            .zip(crop)
            .map(|(one, other)| one.abs_diff(*other))
            .sum::<u32>()
    };
    (0..=source.len() - crop.len())
        .min_by_key(error)
        .unwrap_or(0)
}
