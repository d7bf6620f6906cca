//! Checks of an output that may be too long to decode whole.

use std::ffi::OsStr;
use std::path::Path;

use anyhow::{Context as _, Result, ensure};
use serde_json::Value;

use crate::measure::{probe, run, sound};

/// The size at which frames are inspected.
const SIDE: usize = 16;

/// Checks the size, the frame count, a constant frame rate, and that the last second decodes to a non-black frame.
/// Returns the frame count.
pub(super) async fn check_frames(file: &Path, composition: &Value) -> Result<usize> {
    let streams = probe::probe(file).await?;
    let video = probe::stream(&streams, "video").context("no video stream")?;
    for side in ["width", "height"] {
        ensure!(
            video[side] == composition[side],
            "the {side} is {}",
            video[side]
        );
    }
    let packets = probe::packets(file, "v").await?;
    let frames = packets.pts.len();
    let expected = number(composition, "duration")? * number(composition, "frame_rate")?;
    ensure!(
        (frames as f64 - expected).abs() < 0.5,
        "{frames} frames, expected {expected}"
    );
    ensure!(
        packets.constant_step().is_some(),
        "the frame rate is not constant"
    );
    let luma = last_frames(file, composition).await?;
    ensure!(
        luma.iter().any(|sample| *sample > 8),
        "the last second is black"
    );
    Ok(frames)
}

/// Checks a composition that ends with the click clip: its flash and its click are half a second before the end.
pub(super) async fn check_sync_at_end(file: &Path, composition: &Value) -> Result<()> {
    let luma = last_frames(file, composition).await?;
    let flash = luma.chunks(SIDE * SIDE).position(|frame| frame[0] > 200);
    ensure!(
        flash == Some(15),
        "the last flash is in frame {flash:?} of its second, expected 15"
    );
    let bytes = last_second(file, composition, "-ac 1 -f f32le").await?;
    let samples: Vec<f32> = bytes
        .as_chunks()
        .0
        .iter()
        .copied()
        .map(f32::from_le_bytes)
        .collect();
    let error = sound::find_click(&samples, 0.5)? - 0.5;
    ensure!(error.abs() <= 0.001, "the last click is {error} s late");
    Ok(())
}

async fn last_frames(file: &Path, composition: &Value) -> Result<Vec<u8>> {
    let options =
        format!("-s {SIDE}x{SIDE} -sws_flags area -fps_mode passthrough -pix_fmt gray -f rawvideo");
    last_second(file, composition, &options).await
}

async fn last_second(file: &Path, composition: &Value, options: &str) -> Result<Vec<u8>> {
    let start = (number(composition, "duration")? - 1.0).max(0.0);
    let input = format!("-v error -xerror -ss {start} -i");
    let arguments = input
        .split(' ')
        .map(OsStr::new)
        .chain([file.as_os_str()])
        .chain(options.split(' ').chain(["-"]).map(OsStr::new));
    run("ffmpeg", arguments).await
}

fn number(composition: &Value, field: &str) -> Result<f64> {
    composition[field]
        .as_f64()
        .with_context(|| format!("the case has no `{field}`"))
}
