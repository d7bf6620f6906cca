//! Full-frame videos that hide other elements only because of the order of a list.

use std::collections::BTreeMap;

use framelane_composition::{Element, ElementKind, Fit, Warning, WarningCode};

use super::qr::obstruction::hidden_area;
use super::slips::Known;
use crate::Timeline;

/// Pixels of the canvas that a full-frame element may leave free on each side.
const TOLERANCE: f64 = 1.0;

/// The code for an `element` that `cover` hides throughout.
pub(super) fn code_of_hidden(
    timeline: &Timeline,
    element: &Element,
    cover: &Element,
) -> WarningCode {
    let is_overlay = |stacked: &Element| {
        stacked.scene().is_some()
            || matches!(element.kind, ElementKind::Image(_) | ElementKind::Shape(_))
    };
    // A backdrop filter has a failure of its own.
    let fails = matches!(cover.kind, ElementKind::Video(_))
        && !element.has_backdrop()
        && stacked_by_default(timeline, element, cover).is_some_and(is_overlay)
        && is_full_frame(timeline, cover)
        && !is_backdrop(timeline, element);
    if fails {
        WarningCode::ElementCovered
    } else {
        WarningCode::ElementHidden
    }
}

/// One warning for each audible full-frame video that starts below another.
pub(super) fn overlapping_clips(timeline: &Timeline, known: &[Known]) -> Vec<Warning> {
    let composition = &timeline.composition;
    let clips = Vec::from_iter(composition.elements.iter().filter_map(|element| {
        let ElementKind::Video(video) = &element.kind else {
            return None;
        };
        let source = timeline.probed_source(element)?;
        source.info.sound(video.clip.audio_track.as_ref())?;
        let is_candidate = !composition.is_hosted()
            && element.is_visible()
            && timeline.gain(element) > 0.0
            && !composition.is_part_of_mask(element)
            && is_full_frame(timeline, element);
        let frames = timeline.frames_of_element(element)?;
        is_candidate.then_some((element, &video.source_url, frames))
    }));
    let mut by_start = BTreeMap::<u64, Vec<_>>::new();
    for clip @ (_, _, (first, _)) in &clips {
        by_start.entry(*first).or_default().push(*clip);
    }
    let mut warnings = Vec::new();
    for &(lower, source, (first, last)) in &clips {
        let mut simultaneous = by_start[&first].iter();
        let cover = simultaneous.find(|&&(upper, upper_source, frames)| {
            // A video that is contained on request is an inset.
            let is_inset = || upper.fit() == Fit::Contain && upper.common().stated.has("fit");
            let middle = || timeline.time_of(first.midpoint(last.min(frames.1)));
            upper_source != source
                && !is_inset()
                && timeline.is_below(lower, upper)
                && stacked_by_default(timeline, lower, upper).is_some()
                && hidden_area(timeline, upper, known, middle()).is_some()
        });
        warnings.extend(cover.map(|(upper, ..)| {
            let message = format!(
                "the video starts together with {}, which hides it while both are heard; to play them in turn, set \
                 \"time\": {{\"after\": ID}} or put each into a scene; to keep both, set a z_index",
                upper.path()
            );
            Warning::of(lower.path(), WarningCode::ClipsOverlap, message)
        }));
    }
    warnings
}

/// `lower` or its scene, whichever is in one list with `upper` or its scene. `None`: one of these two states a `z_index`.
fn stacked_by_default<'a>(
    timeline: &'a Timeline,
    lower: &'a Element,
    upper: &'a Element,
) -> Option<&'a Element> {
    let stacked = timeline.stacked(lower, upper)?;
    let is_default = |element: &&Element| !element.common().stated.has("z_index");
    stacked.iter().all(is_default).then_some(stacked[0])
}

/// Whether an element is full-frame, and so is all that it contains.
fn is_backdrop(timeline: &Timeline, element: &Element) -> bool {
    let children = timeline.composition.children(Some(element.index));
    is_full_frame(timeline, element)
        && children
            .filter(|child| child.is_visible() && child.visual().is_some())
            .all(|child| is_backdrop(timeline, child))
}

/// Whether the box of an element fills the canvas at rest.
fn is_full_frame(timeline: &Timeline, element: &Element) -> bool {
    let fills = |part: &Element| {
        let placement = timeline.placement(part)?;
        let canvas = timeline.canvas_of(part);
        let own = [0.0, 0.0, placement.size.0, placement.size.1];
        let [left, top, right, bottom] = placement.bounds(canvas, own);
        let free = [left, top, canvas.0 - right, canvas.1 - bottom];
        Some(free.iter().all(|pixels| *pixels <= TOLERANCE))
    };
    !matches!(element.kind, ElementKind::Text(_))
        && timeline
            .lineage(element)
            .all(|part| fills(part) == Some(true))
}
