//! One pass over the frames of a section, which finds its cuts and chooses the frames to detect faces in.

use std::collections::VecDeque;

use super::{Analysis, Face, INTERVAL, Sample, Section};

/// The size of the luma images that are compared.
pub const THUMBNAIL: [u32; 2] = [64, 36];

/// The mean luma difference at a cut: in code values, and as a multiple of that of neighbouring frames.
const MIN_DIFFERENCE: f64 = 8.0;
const MIN_RATIO: f64 = 2.5;
const STARK_DIFFERENCE: f64 = 30.0;
/// Frames on each side of a cut that are compared.
const NEIGHBOURS: usize = 3;

/// Analyses `section`. `frames` yields the time, the thumbnail and the pixels of each frame that [`Section::reads`].
/// Faces are detected at a fixed interval, at both ends, and on both sides of each cut.
///
/// # Errors
/// Those of `detect`.
pub fn scan<F, E>(
    section: Section,
    frames: impl Iterator<Item = (i64, Vec<u8>, F)>,
    mut detect: impl FnMut(&F) -> Result<Vec<Face>, E>,
) -> Result<Analysis, E> {
    let mut frames = frames.fuse();
    let mut thumbnails = Vec::new();
    let mut waiting = VecDeque::new();
    let mut samples: Vec<Sample> = Vec::new();
    let mut is_cut = false;
    loop {
        for (time, thumbnail, pixels) in frames.by_ref().take(NEIGHBOURS + 2 - waiting.len()) {
            thumbnails.push(thumbnail);
            waiting.push_back((time, pixels));
        }
        let Some((time, pixels)) = waiting.pop_front() else {
            return Ok(Analysis { section, samples });
        };
        thumbnails.drain(..thumbnails.len().saturating_sub(2 * NEIGHBOURS + 2));
        let ends_shot =
            waiting.is_empty() || starts_shot(&thumbnails, thumbnails.len() - waiting.len());
        let is_due = samples
            .last()
            .is_none_or(|last| last.time / INTERVAL < time / INTERVAL);
        if Section::at(time) == section && (is_due || is_cut || ends_shot) {
            samples.push(Sample {
                time,
                is_cut,
                faces: detect(&pixels)?,
                luma: stored_luma(&thumbnails[thumbnails.len() - waiting.len() - 1]),
            });
        }
        is_cut = ends_shot;
    }
}

/// The [`Sample::luma`] of a thumbnail.
fn stored_luma(thumbnail: &[u8]) -> String {
    const BLOCK: usize = 4;
    const WIDTH: usize = THUMBNAIL[0] as usize;
    let mut means = Vec::new();
    for rows in thumbnail.chunks(BLOCK * WIDTH) {
        let mut sums = [0; WIDTH / BLOCK];
        for (index, value) in rows.iter().enumerate() {
            sums[index % WIDTH / BLOCK] += usize::from(*value);
        }
        means.extend(sums.map(|sum| u8::try_from(sum / (BLOCK * BLOCK)).unwrap_or(u8::MAX)));
    }
    hex::encode(means)
}

/// Whether there is a cut before frame `index`, which is not the first.
fn starts_shot(thumbnails: &[Vec<u8>], index: usize) -> bool {
    let difference = |one: usize, other: usize| {
        let pairs = thumbnails[one].iter().zip(&thumbnails[other]);
        let sum: u32 = pairs
            .map(|(one, other)| u32::from(one.abs_diff(*other)))
            .sum();
        f64::from(sum) / thumbnails[one].len() as f64
    };
    let before = index.saturating_sub(NEIGHBOURS)..index;
    let after = index..thumbnails.len().min(index + NEIGHBOURS);
    // After a flash, the earlier frames return.
    let is_lasting = before.clone().rev().all(|old| {
        after
            .clone()
            .all(|new| difference(old, new) > MIN_DIFFERENCE)
    });
    if !is_lasting {
        return false;
    }
    let others =
        (before.start.max(1)..thumbnails.len().min(after.end + 1)).filter(|other| *other != index);
    let mut steps: Vec<f64> = others.map(|other| difference(other - 1, other)).collect();
    steps.sort_by(|one, other| other.total_cmp(one));
    let step = difference(index - 1, index);
    // Not the median, which is 0 in footage that repeats frames. Beside a stark cut, the largest may be another cut.
    let motion = steps.get(usize::from(step > STARK_DIFFERENCE));
    step > MIN_RATIO * motion.unwrap_or(&0.0)
}
