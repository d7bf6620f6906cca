//! The shots of a timeline: scenes, videos and images that dominate the canvas; and its overlays. Segment boundaries
//! follow them.

use framelane_composition::time::MediaTime;
use framelane_composition::{Element, ElementKind};
use framelane_types::{FrameIndex, FrameRange};

use crate::Timeline;
use crate::data::layout;

/// The least part of the canvas that a shot covers. Logos and insets are not shots.
const MIN_AREA: f64 = 0.25;

impl Timeline {
    /// Each shot with its output frames. A transition counts as part of the outgoing shot.
    pub(crate) fn shots(&self) -> Vec<(FrameRange, &Element)> {
        let after_transition = |frame| {
            let ends = self
                .passages_at(FrameIndex(frame))
                .map(|passage| passage.frames.end);
            ends.max().unwrap_or(frame)
        };
        let shot = |element| {
            let (first, last) = self.frames_of_element(element)?;
            Some((
                self.in_output(after_transition(first)..after_transition(last + 1))?,
                element,
            ))
        };
        let elements = self.composition.elements.iter();
        elements
            .filter(|element| self.is_shot(element) && !self.composition.is_part_of_mask(element))
            .filter_map(shot)
            .collect()
    }

    /// The output frames of each visual element that is neither a shot nor captions, sorted by their start.
    pub(crate) fn overlays(&self) -> Vec<FrameRange> {
        let is_overlay = |element: &&Element| {
            let is_captions =
                matches!(&element.kind, ElementKind::Text(text) if text.style.has_pages());
            element.is_visible()
                && element.visual().is_some()
                && !is_captions
                && !self.is_shot(element)
        };
        let frames = |element| {
            let (first, last) = self.frames_of_element(element)?;
            self.in_output(first..last + 1)
        };
        let overlays = self.composition.elements.iter().filter(is_overlay);
        let mut overlays: Vec<_> = overlays.filter_map(frames).collect();
        overlays.sort_unstable_by_key(|frames| frames.start);
        overlays
    }

    fn is_shot(&self, element: &Element) -> bool {
        let has_kind = matches!(
            element.kind,
            ElementKind::Video(_) | ElementKind::Image(_) | ElementKind::Scene(_)
        );
        let Some((visual, natural)) = element.visual().zip(self.natural(element, 0.0)) else {
            return false;
        };
        let (size, canvas) = (
            layout::place(visual, self.canvas_of(element), natural).size,
            self.canvas(),
        );
        has_kind && element.is_visible() && size.0 * size.1 >= MIN_AREA * canvas.0 * canvas.1
    }

    /// The source frames that a video element advances per output frame. `None`: it is no video, or is frozen.
    pub(crate) fn source_step(&self, element: &Element) -> Option<f64> {
        let ElementKind::Video(video) = &element.kind else {
            return None;
        };
        let rate = self
            .source_of(element.index)?
            .1
            .video
            .as_ref()?
            .frames
            .average_rate()?;
        let seconds = MediaTime::of_frame(FrameIndex(1), self.composition.frame_rate).as_f64();
        video
            .freeze_at
            .is_none()
            .then_some(rate * seconds * video.clip.speed)
    }

    /// The source frame that a video element shows in output frame `frame`.
    pub(crate) fn source_frame_at(&self, element: &Element, frame: u64) -> Option<u64> {
        let ElementKind::Video(video) = &element.kind else {
            return None;
        };
        self.source_frame(element, video, self.time_of(self.first + frame))
    }
}
