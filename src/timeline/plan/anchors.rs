//! Segment boundaries that move with the content. Every rule is local, so an edit that shifts time changes only the
//! segments next to it, and the segment cache hits for the others.

use framelane_composition::Element;
use framelane_types::FrameRange;

use super::segments::{
    CutSettings, cut, equal, frame_pixels, grid, grid_step, is_short, max_frames,
};
use crate::Timeline;

/// The longest overlay that gets boundaries, in segments of the usual length.
const MAX_OVERLAY_STEPS: u64 = 4;

/// Plans the boundaries of one timeline.
#[derive(Debug)]
pub struct Boundaries<'a> {
    timeline: &'a Timeline,
    /// The keyframes of each source, as frame indices.
    keyframes: &'a [Vec<u64>],
    settings: CutSettings,
    shots: Vec<(FrameRange, &'a Element)>,
    overlays: Vec<FrameRange>,
    pixels: u64,
    /// The longest segment that `segment_pixels` allows.
    max: u64,
    /// The usual segment length.
    step: u64,
}

impl<'a> Boundaries<'a> {
    /// `keyframes[n]` are the sorted keyframes of source `n`, if they are known.
    pub fn new(timeline: &'a Timeline, keyframes: &'a [Vec<u64>], settings: CutSettings) -> Self {
        let pixels = frame_pixels(timeline);
        let max = max_frames(timeline.frames, pixels, settings);
        let step = grid_step(timeline.frames, timeline.composition.frame_rate, 1).min(max);
        Self {
            timeline,
            keyframes,
            settings,
            shots: timeline.shots(),
            overlays: timeline.overlays(),
            pixels,
            max,
            step,
        }
    }

    /// The segments of `range`, in order and without gaps.
    pub fn segments(&self, range: FrameRange) -> Vec<FrameRange> {
        let composition = &self.timeline.composition;
        let (rate, interval) = (
            composition.frame_rate,
            composition.encoding.keyframe_interval,
        );
        let by_length = |part: FrameRange| {
            moved(
                cut(part.count(), self.pixels, rate, interval, self.settings),
                part,
            )
        };
        if interval.is_some() || self.settings.segment_frames > 0 {
            return by_length(range).collect();
        }
        let edges = self
            .shots
            .iter()
            .flat_map(|(frames, _)| [frames.start, frames.end]);
        let mut edges: Vec<u64> = edges
            .filter(|edge| range.start < *edge && *edge < range.end)
            .collect();
        edges.sort_unstable();
        edges.dedup();
        let shots = self.split(range, &edges).into_iter();
        let shots = shots.flat_map(|shot| self.split(shot, &self.overlay_edges(shot)));
        if is_short(self.timeline.frames, rate) {
            // Equal parts finish together.
            return shots.flat_map(by_length).collect();
        }
        let marks: Vec<u64> = between(range, edges)
            .flat_map(|part| self.source_marks(part))
            .collect();
        let parts = shots.flat_map(|shot| self.split(shot, &marks));
        let parts = parts.flat_map(|part| moved(grid(part.count(), self.step), part));
        parts
            .flat_map(|part| moved(equal(part.count(), part.count().div_ceil(self.max)), part))
            .collect()
    }

    /// Where runs of short overlays start and end in a `shot` with footage. The rows of a batch then share the segments
    /// around a name. Each edge costs a keyframe, so overlays that are less than a segment apart form one run.
    fn overlay_edges(&self, shot: FrameRange) -> Vec<u64> {
        let middle = shot.start + shot.count() / 2;
        let has_footage = self.shots.iter().any(|(frames, element)| {
            (frames.start..frames.end).contains(&middle)
                && self.timeline.source_step(element).is_some()
        });
        if !has_footage {
            return Vec::new();
        }
        // A longer one, such as a logo, would join all others.
        let longest = (shot.count() / 2).min(MAX_OVERLAY_STEPS * self.step);
        let overlays = self.overlays.iter().filter_map(|overlay| {
            FrameRange::new(overlay.start.max(shot.start), overlay.end.min(shot.end))
        });
        let mut runs: Vec<[u64; 2]> = Vec::new();
        for overlay in overlays.filter(|overlay| overlay.count() <= longest) {
            let end = overlay.end.max(overlay.start + self.min_frames());
            match runs.last_mut() {
                Some([_, run_end]) if overlay.start < *run_end + self.step => {
                    *run_end = end.max(*run_end);
                }
                _ => runs.push([overlay.start, end]),
            }
        }
        runs.concat()
    }

    /// The shortest part that a boundary may leave.
    fn min_frames(&self) -> u64 {
        self.step.div_ceil(4)
    }

    /// Splits `range` at those of the sorted `candidates` that are far enough from its start and from the next one.
    fn split(&self, range: FrameRange, candidates: &[u64]) -> Vec<FrameRange> {
        let min = self.min_frames();
        let index = |frame| candidates.partition_point(|candidate| *candidate < frame);
        let within = candidates
            .get(index(range.start + min)..index(range.end))
            .unwrap_or_default();
        let long = between(range, within.iter().copied())
            .skip(1)
            .filter(|part| part.count() >= min);
        between(range, long.map(|part| part.start)).collect()
    }

    /// The frames at which the video in `part` loops, or crosses a grid in source time that snaps to its keyframes.
    #[expect(
        clippy::cast_possible_truncation,
        clippy::cast_sign_loss,
        reason = "a positive number of frames"
    )]
    fn source_marks(&self, part: FrameRange) -> Vec<u64> {
        let videos = self
            .shots
            .iter()
            .filter(|(frames, _)| (frames.start..frames.end).contains(&part.start));
        let videos = videos.filter_map(|(frames, element)| {
            Some((frames.start, *element, self.timeline.source_step(element)?))
        });
        // B-roll starts after the video that it covers.
        let Some((_, element, speed)) = videos.max_by_key(|(start, ..)| *start) else {
            return Vec::new();
        };
        let source = self.timeline.source_of(element.index);
        let keyframes = source
            .and_then(|(index, _)| self.keyframes.get(index))
            .map_or(&[][..], Vec::as_slice);
        let in_source = |frames: u64| (frames as f64 * speed).round() as u64;
        let (step, reach) = (
            in_source(self.step).max(1),
            in_source((self.step / 4).min((self.max - self.step) / 2)),
        );
        let cell = |frame: u64| {
            let line = (frame + step / 2) / step * step;
            let next = keyframes.partition_point(|keyframe| *keyframe < line);
            let near = keyframes
                .iter()
                .skip(next.saturating_sub(1))
                .take(2)
                .copied();
            let mark = near
                .min_by_key(|keyframe| keyframe.abs_diff(line))
                .filter(|keyframe| keyframe.abs_diff(line) <= reach);
            line / step + u64::from(frame >= mark.unwrap_or(line))
        };
        let shown = (part.start..part.end)
            .filter_map(|frame| Some((frame, self.timeline.source_frame_at(element, frame)?)));
        let mut previous = None;
        let is_mark = |(_, now): &(u64, u64)| {
            previous
                .replace(*now)
                .is_some_and(|before| *now < before || cell(*now) != cell(before))
        };
        shown.filter(is_mark).map(|(frame, _)| frame).collect()
    }
}

/// `range` split at the sorted frames `cuts`.
fn between(
    range: FrameRange,
    cuts: impl IntoIterator<Item = u64>,
) -> impl Iterator<Item = FrameRange> {
    let mut start = range.start;
    cuts.into_iter()
        .chain([range.end])
        .filter_map(move |end| FrameRange::new(std::mem::replace(&mut start, end), end))
}

/// `parts`, which count from the start of `whole`, in output frames.
pub(super) fn moved(parts: Vec<FrameRange>, whole: FrameRange) -> impl Iterator<Item = FrameRange> {
    parts
        .into_iter()
        .filter_map(move |part| FrameRange::new(whole.start + part.start, whole.start + part.end))
}

#[cfg(test)]
mod tests;
