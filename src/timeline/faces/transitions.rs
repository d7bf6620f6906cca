//! Finds gradual transitions: dissolves, wipes and fades through a colour.
//!
//! Luma alone confuses them with motion, and a false one makes the camera jump. So there is one only where a face vanishes
//! or appears inside the frame, nobody stays, and the image changes directly into another. This runs on stored samples,
//! because a transition may cross sections.

use std::ops::Range;

use super::tracks::{self, LEAD, SECOND};
use super::{Face, Sample, Section};

/// Samples in the longest transition.
const MAX_LENGTH: usize = 3 * SECOND + 1;
/// Samples in the shortest shot.
const MIN_SHOT: usize = 3;
/// The mean deviation of luma, in code values, below which a frame without a face is blank.
const MIN_CONTRAST: f64 = 2.0;
/// The [`Image::distance`] between shots with different people, which may share a background; and between any others.
const MIN_DISTANCE: f64 = 0.35;
const UNRELATED_DISTANCE: f64 = 0.8;
/// The difference, in mean deviations, above which a pixel has changed.
const NOISE: f64 = 0.25;
/// The distance across a transition over the sum of its steps. A blend changes each pixel one way; motion, back and forth.
const MIN_DIRECTNESS: f64 = 0.6;
/// The mean step of a transition over the steps next to it.
const MIN_RATIO: f64 = 1.5;
/// The distance in face heights that takes a new framing.
const MIN_LEAP: f64 = 0.5;

/// The times of the samples that follow a cut or the middle of a gradual transition, in order.
pub(super) fn shot_starts(samples: &[&Sample], aspect: f64) -> Vec<i64> {
    let mut starts = Vec::new();
    let takes = samples.chunk_by(|one, next| {
        !next.is_cut && Section::at(next.time).0 <= Section::at(one.time).0 + 1
    });
    for take in takes {
        starts.extend(take[0].is_cut.then_some(take[0].time));
        // Without its blank frames, a fade of any length is one step.
        let images: Vec<Image<'_>> = take.iter().copied().filter_map(Image::of).collect();
        for index in transitions(&images, aspect) {
            let before =
                take.partition_point(|sample| sample.time <= images[index - 1].sample.time);
            let after = take.partition_point(|sample| sample.time < images[index].sample.time);
            starts.push(take[before.midpoint(after)].time);
        }
    }
    starts
}

/// The luma of a sample.
struct Image<'a> {
    sample: &'a Sample,
    luma: Vec<u8>,
    mean: f64,
    contrast: f64,
}

impl<'a> Image<'a> {
    /// `None`: the frame is blank, or its luma was not stored.
    fn of(sample: &'a Sample) -> Option<Self> {
        let luma = hex::decode(&sample.luma).ok()?;
        let count = luma.len().max(1) as f64;
        let values = luma.iter().copied().map(f64::from);
        let mean = values.clone().sum::<f64>() / count;
        let contrast = values.map(|value| (value - mean).abs()).sum::<f64>() / count;
        // A person hardly raises the contrast of a plain backdrop.
        let shows_face = contrast > 0.0 && sample.faces.iter().any(Face::is_certain);
        (shows_face || contrast >= MIN_CONTRAST).then_some(Self {
            sample,
            luma,
            mean,
            contrast,
        })
    }

    fn normalised(&self) -> impl Iterator<Item = f64> {
        self.luma
            .iter()
            .map(|value| (f64::from(*value) - self.mean) / self.contrast)
    }

    /// The mean difference, whatever the brightness and contrast: 0 to 2, and about 1.4 between random images.
    fn distance(&self, other: &Self) -> f64 {
        let pairs = self.normalised().zip(other.normalised());
        pairs.map(|(one, other)| (one - other).abs()).sum::<f64>() / self.luma.len() as f64
    }

    /// The sum of the differences in code values.
    fn difference(&self, other: &Self) -> f64 {
        let pairs = self.luma.iter().zip(&other.luma);
        pairs
            .map(|(one, other)| f64::from(one.abs_diff(*other)))
            .sum()
    }

    /// Whether the background differs too.
    fn is_unrelated_to(&self, other: &Self) -> bool {
        let pairs = self.normalised().zip(other.normalised());
        let changed = pairs.filter(|(one, other)| (one - other).abs() > NOISE);
        changed.count() * 3 > self.luma.len() * 2 && self.distance(other) > UNRELATED_DISTANCE
    }
}

/// An uninterrupted part of a track.
struct Appearance {
    samples: Range<usize>,
    /// Whether it starts inside the frame, rather than at an edge.
    emerges: bool,
    /// The same for its end.
    vanishes: bool,
}

/// In the order of their starts.
fn appearances(images: &[Image<'_>], aspect: f64) -> Vec<Appearance> {
    let is_inside = |face: Face| {
        (0..2).all(|axis| (face.centre[axis] - 0.5).abs() + face.size[axis] / 2.0 < 0.5)
    };
    let faces: Vec<Vec<Face>> = images
        .iter()
        .map(|image| image.sample.faces.clone())
        .collect();
    let mut appearances = Vec::new();
    for track in tracks::people(&faces, aspect) {
        let parts = track.chunk_by(|(last, from), (next, to)| {
            let is_replaced = tracks::distance(from, to, aspect) > MIN_LEAP
                && images[*last].is_unrelated_to(&images[*next]);
            next - last <= SECOND && !is_replaced
        });
        for part in parts {
            if let [first, _, later, ..] = part
                && let [.., earlier, _, last] = part
            {
                appearances.push(Appearance {
                    samples: first.0..last.0 + 1,
                    emerges: is_inside(tracks::extrapolated(later, first, first.0 as f64 - LEAD)),
                    vanishes: is_inside(tracks::extrapolated(earlier, last, last.0 as f64 + LEAD)),
                });
            }
        }
    }
    appearances.sort_by_key(|one| one.samples.start);
    appearances
}

/// The indices of the images that start a shot, in order.
fn transitions(images: &[Image<'_>], aspect: f64) -> Vec<usize> {
    let appearances = appearances(images, aspect);
    let take = Take::new(images, &appearances);
    let leaving = appearances
        .iter()
        .filter(|one| one.vanishes)
        .map(|one| &one.samples);
    let entering: Vec<_> = appearances
        .iter()
        .filter(|one| one.emerges)
        .map(|one| &one.samples)
        .collect();
    let mut found: Vec<Transition> = Vec::new();
    // From one person to another.
    for old in leaving.clone() {
        let first = entering.partition_point(|new| new.start + MAX_LENGTH < old.end);
        let end = entering.partition_point(|new| new.start < old.end + MAX_LENGTH);
        for new in &entering[first..end] {
            if old.start < new.start && old.end < new.end {
                let core = old.end.min(new.start)..old.end.max(new.start);
                found
                    .extend(take.transition(core, |one, other| one.distance(other) > MIN_DISTANCE));
            }
        }
    }
    found.sort_by_key(|transition| transition.steps.len());
    // To or from a shot without a face. A shorter absence is something that passes the lens.
    let is_empty = |range: Range<usize>| {
        range
            .filter_map(|index| images.get(index))
            .all(|image| !image.sample.faces.iter().any(Face::is_certain))
    };
    let ends = leaving
        .map(|old| old.end)
        .filter(|end| is_empty(*end..end + 2 * SECOND));
    let starts = entering
        .iter()
        .map(|new| new.start)
        .filter(|start| is_empty(start.saturating_sub(2 * SECOND)..*start));
    found.extend(
        ends.chain(starts)
            .filter_map(|index| take.transition(index..index, Image::is_unrelated_to)),
    );
    // Several people may each show the same transition.
    let mut is_taken = vec![false; images.len()];
    let mut middles = Vec::new();
    for Transition { steps, middle } in found {
        if !is_taken[steps.clone()].contains(&true) {
            is_taken[steps].fill(true);
            middles.push(middle);
        }
    }
    middles.sort_unstable();
    middles
}

struct Transition {
    /// Indices into [`Take::steps`].
    steps: Range<usize>,
    /// The first image of the next shot.
    middle: usize,
}

/// The images between two hard cuts.
struct Take<'a> {
    images: &'a [Image<'a>],
    /// The distance from each image to the next.
    steps: Vec<f64>,
    /// For each image, the index of the first in which all of its people are gone.
    gone: Vec<usize>,
}

impl<'a> Take<'a> {
    fn new(images: &'a [Image<'a>], appearances: &[Appearance]) -> Self {
        let steps = images
            .array_windows()
            .map(|[one, next]| one.distance(next))
            .collect();
        let mut gone = vec![0; images.len()];
        for Appearance { samples, .. } in appearances {
            for end in &mut gone[samples.clone()] {
                *end = samples.end.max(*end);
            }
        }
        Self {
            images,
            steps,
            gone,
        }
    }

    /// The shortest transition that includes the images of `core`, and whose ends `differ`.
    fn transition(
        &self,
        core: Range<usize>,
        differ: impl Fn(&Image<'a>, &Image<'a>) -> bool,
    ) -> Option<Transition> {
        let middle = core.start.midpoint(core.end);
        if middle < MIN_SHOT || middle + MIN_SHOT > self.images.len() {
            return None;
        }
        for length in core.len() + 1..=MAX_LENGTH {
            for from in core.end.saturating_sub(length)..core.start {
                let to = from + length;
                if to < self.images.len()
                    && self.gone[from] <= to
                    && differ(&self.images[from], &self.images[to])
                    && self.is_blend(from, to)
                {
                    let middle = self.turn_of_fade(from..to).unwrap_or(middle);
                    return Some(Transition {
                        steps: from..to,
                        middle,
                    });
                }
            }
        }
        None
    }

    /// The image after the one step that has most of the change.
    fn turn_of_fade(&self, mut steps: Range<usize>) -> Option<usize> {
        let travelled: f64 = self.steps[steps.clone()].iter().sum();
        Some(steps.find(|step| self.steps[*step] * 3.0 > travelled * 2.0)? + 1)
    }

    /// Whether the change between two images is direct, and faster than the motion around it.
    fn is_blend(&self, from: usize, to: usize) -> bool {
        let distance = self.images[from].distance(&self.images[to]);
        let is_direct = |measure: fn(&Image<'a>, &Image<'a>) -> f64| {
            let steps = self.images[from..=to]
                .array_windows()
                .map(|[one, next]| measure(one, next));
            measure(&self.images[from], &self.images[to]) >= MIN_DIRECTNESS * steps.sum::<f64>()
        };
        let before = self.steps[..from].iter().rev().take(2);
        let after = self.steps[to..].iter().take(2);
        let motion = before.chain(after).copied().fold(0.0, f64::max);
        // A fade is direct only after normalisation, and a wipe only before.
        distance > MIN_RATIO * motion * (to - from + 1) as f64
            && (is_direct(Image::distance) || is_direct(Image::difference))
    }
}
