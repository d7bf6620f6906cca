//! Random sequences of scenes, cuts, speeds, loops and transitions, rendered and read back. `FRAMELANE_CASES` sets how many.
//!
//! Frame `n` of the source is grey with a white cell `n`. So a frame leaves its mark in any mix, and the background darkens it.

use std::collections::BTreeSet;

use anyhow::{Result, ensure};
use chaos::api::list;
use chaos::measure::run;
use rand::rngs::StdRng;
use rand::seq::IndexedRandom as _;
use rand::{RngExt as _, SeedableRng as _};
use serde_json::{Value, json};

use super::CACHE_BYTES;
use crate::support::clips::ffmpeg;
use crate::support::server::{node, shared_turn};

/// Of the source, at 10 fps: a row of cells for each clip of a sequence.
const CELLS: usize = 16;
const CLIPS: usize = 3;
const CELL: usize = 8;
const WIDTH: usize = CELLS * CELL;
const FRAME_BYTES: usize = WIDTH * CLIPS * CELL * 3 / 2;
const GREY: u8 = 100;

/// A composition, and the cells of the frames that it cuts.
fn sequence(seed: u64, url: impl Fn(usize) -> String) -> (Value, BTreeSet<usize>) {
    let rng = &mut StdRng::seed_from_u64(seed);
    let seconds = |frame: usize| frame as f64 / 10.0;
    let mut cut = BTreeSet::new();
    let mut elements = Vec::new();
    for row in 0..CLIPS {
        // The middle frames stay, so that something does.
        let first = rng.random_range(0..4);
        let second = rng.random_range(9..13);
        let holes = [
            first..rng.random_range(first + 1..7),
            second..rng.random_range(second + 1..=CELLS),
        ];
        cut.extend(
            holes
                .iter()
                .cloned()
                .flatten()
                .map(|frame| row * CELLS + frame),
        );
        let kept = [0..first, holes[0].end..second, holes[1].end..CELLS];
        let (field, ranges) = if rng.random() {
            ("keep", &kept[..])
        } else {
            ("remove", &holes[..])
        };
        let ranges = ranges
            .iter()
            .filter(|range| !range.is_empty())
            .map(|range| json!({"start": seconds(range.start), "end": seconds(range.end)}));
        let mut element = json!({"type": "video", "source_url": url(row), field: Value::from_iter(ranges),
            "in_point": seconds(rng.random_range(0..7)), "out_point": seconds(rng.random_range(9..=CELLS))});
        // The others leave gaps, which must be reported.
        element["hold"] = json!((row != 1).then_some(false));
        element["speed"] = json!([0.5, 1.0, 1.0, 1.25, 2.0].choose(rng));
        if rng.random_bool(0.25) {
            element["loop"] = true.into();
            element["duration"] = rng.random_range(0.4..1.2).into();
        }
        for _ in 0..rng.random_range(0..3) {
            element = json!({"type": "scene", "duration": rng.random_bool(0.4).then(|| rng.random_range(0.4..1.0)), "elements": [element]});
        }
        element["id"] = row.to_string().into();
        element["time"] = json!(
            row.checked_sub(1)
                .map(|previous| json!({"after": previous.to_string()}))
        );
        elements.push(element);
    }
    let transitions = (1..CLIPS).map(|row| {
        let kind = ["cross_dissolve", "cross_dissolve", "wipe_left", "cut"].choose(rng);
        let handles = [None, Some(true), Some(false)].choose(rng);
        json!({"type": kind, "handles": handles, "duration": rng.random_range(0.2..0.8), "from_id": (row - 1).to_string(), "to_id": row.to_string()})
    });
    let composition = json!({"width": WIDTH, "height": CLIPS * CELL, "frame_rate": 10, "encoding": {"crf": 1},
        "elements": elements, "transitions": Value::from_iter(transitions)});
    (composition, cut)
}

#[tokio::test]
#[expect(clippy::print_stdout, reason = "--nocapture shows the figures")]
async fn nothing_cut_shows_and_no_background_without_a_warning() -> Result<()> {
    let turn = shared_turn().await?;
    let bench = &turn.bench;
    for row in 0..CLIPS {
        let source = format!(
            "color=s={WIDTH}x{}:r=10:d=1.6,geq='if(eq(floor(X/{CELL}),N)*eq(floor(Y/{CELL}),{row}),235,{GREY})':128:128",
            CLIPS * CELL
        );
        ffmpeg(
            &[
                "-f",
                "lavfi",
                "-i",
                &source,
                "-crf",
                "1",
                "-colorspace",
                "bt709",
            ],
            &[],
            &bench.file(&format!("{row}.mp4")),
        );
    }
    let origin = bench.origin().await?;
    let options = || node().slots(1).segment_frames(8);
    let servers = (
        options().segment_cache(0).start().await?,
        options().segment_cache(CACHE_BYTES).start().await?,
    );
    let (uncached, cached) = (servers.0.api()?, servers.1.api()?);
    let check = async |seed: u64| -> Result<[u64; 3]> {
        // Every other case is the one before with other handles, so that it meets nearly equal segments in the cache.
        let (mut composition, cut) = sequence(seed / 2, |row| origin.url(&format!("{row}.mp4")));
        if seed % 2 == 1 {
            composition["transitions"][1]["handles"] =
                (composition["transitions"][1]["handles"] != true).into();
        }
        let (plain, reused) = tokio::try_join!(
            bench.rendered(&uncached, &composition),
            bench.rendered(&cached, &composition)
        )?;
        for field in ["/output/sha256", "/warnings"] {
            ensure!(
                plain.render.pointer(field) == reused.render.pointer(field),
                "the cache changes {field} of {composition}"
            );
        }
        let warnings = list(&plain.render["warnings"]);
        let raw = run(
            "ffmpeg",
            ["-i", &*plain.file.to_string_lossy(), "-f", "rawvideo", "-"],
        )
        .await?;
        let mut dark = 0;
        for (number, frame) in raw.chunks(FRAME_BYTES).enumerate() {
            let luma = |cell: usize| {
                frame[(cell / CELLS * CELL + CELL / 2) * WIDTH + cell % CELLS * CELL + CELL / 2]
            };
            let shown = cut.iter().find(|cell| luma(**cell) > GREY + 5);
            ensure!(
                shown.is_none(),
                "frame {number} shows cell {shown:?}: {composition}"
            );
            if (0..CLIPS * CELLS).any(|cell| luma(cell) < GREY - 5) {
                let time = Some((number as f64 + 0.5) / 10.0);
                let is_reported = warnings.iter().any(|one| {
                    one["code"] == "background_visible"
                        && (one["from"].as_f64()..one["to"].as_f64()).contains(&time)
                });
                ensure!(
                    is_reported,
                    "frame {number} is dark: {composition} {warnings:?}"
                );
                dark += 1;
            }
        }
        Ok([
            (raw.len() / FRAME_BYTES) as u64,
            dark,
            reused.render["timing"]["segments_from_cache"]
                .as_u64()
                .unwrap_or(0),
        ])
    };
    let cases = std::env::var("FRAMELANE_CASES")
        .ok()
        .and_then(|cases| cases.parse().ok())
        .unwrap_or(20);
    let mut counts = Vec::new();
    for seed in 0..cases {
        counts.push(check(seed).await?);
    }
    let [frames, dark, hits] =
        [0, 1, 2].map(|column| counts.iter().map(|count| count[column]).sum::<u64>());
    println!("{cases} cases: {frames} frames, {dark} dark with a warning, {hits} cached segments");
    ensure!(
        dark > 0 && hits > 0,
        "the cases miss the warning or the cache"
    );
    Ok(())
}
