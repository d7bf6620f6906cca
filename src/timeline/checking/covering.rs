//! Elements that hide others only because of the order of a list.

use std::collections::BTreeMap;

use framelane_composition::{Element, ElementKind, Fill, Fit, Warning, WarningCode};

use super::qr::obstruction::hidden_area;
use super::slips::Known;
use crate::Timeline;
use crate::data::layout::Edges;

/// Pixels by which the sides of equal boxes may differ.
const TOLERANCE: f64 = 1.0;

/// The code for an `element` that `cover` hides throughout.
pub(super) fn code_of_hidden(
    timeline: &Timeline,
    element: &Element,
    cover: &Element,
) -> WarningCode {
    let is_content = |stacked: &Element| match element.kind {
        ElementKind::Text(_) | ElementKind::Scene(_) => {
            stacked.scene().is_some() && is_video(cover) && is_full_frame(timeline, cover)
        }
        _ => true,
    };
    // A backdrop filter has a failure of its own.
    let fails = !element.has_backdrop()
        && stacked_by_default(timeline, element, cover).is_some_and(is_content)
        && !states_contain(cover)
        && !is_spare_backdrop(timeline, element, cover)
        && !is_placeholder(timeline, element, cover)
        && !is_auxiliary(timeline, element);
    if fails {
        WarningCode::ElementCovered
    } else {
        WarningCode::ElementHidden
    }
}

fn is_video(element: &Element) -> bool {
    matches!(element.kind, ElementKind::Video(_))
}

/// Another source would leave free a part of the box that this one fills.
fn states_contain(element: &Element) -> bool {
    element.fit() == Fit::Contain && element.common().stated.has("fit")
}

/// Whether `element` is a backdrop for the sources that leave a part of the canvas free.
fn is_spare_backdrop(timeline: &Timeline, element: &Element, cover: &Element) -> bool {
    let is_blurred = element.look().is_some_and(|look| look.blur > 0.0)
        || element
            .visual()
            .is_some_and(|visual| visual.filter_blur > 0.0);
    let digest = |one: &Element| Some(timeline.sources[timeline.source_of(one.index)?.0].digest);
    let is_copy = digest(element).is_some_and(|own| digest(cover) == Some(own));
    is_backdrop(timeline, element)
        && (is_video(cover) && !is_video(element) || is_blurred || is_copy)
}

/// Whether `element` stands in for a photo of its size, or is the track of a full bar.
fn is_placeholder(timeline: &Timeline, element: &Element, cover: &Element) -> bool {
    let may_be = match (&element.kind, &cover.kind) {
        (ElementKind::Shape(_), _) => true,
        // Full-frame photos are slides that lack their times.
        (ElementKind::Image(_), ElementKind::Image(_)) => !is_full_frame(timeline, element),
        _ => false,
    };
    let edges = resting_edges(timeline, element).zip(resting_edges(timeline, cover));
    may_be
        && element.common().parent == cover.common().parent
        && edges.is_some_and(|(own, other)| {
            own.iter()
                .zip(other)
                .all(|(own, other)| (own - other).abs() <= TOLERANCE)
        })
}

/// Whether an element serves others as a mask, a path or a target, or paints nothing.
fn is_auxiliary(timeline: &Timeline, element: &Element) -> bool {
    let composition = &timeline.composition;
    let is_target = |id: &String| {
        let mut aims = composition.elements.iter().flat_map(Element::aims);
        aims.any(|aim| aim.target.of == *id)
    };
    is_unpainted(element)
        || composition.is_part_of_mask(element)
        || composition.is_offset_path(element)
        || element.common().id.as_ref().is_some_and(is_target)
}

pub(super) fn is_unpainted(element: &Element) -> bool {
    matches!(&element.kind, ElementKind::Shape(shape)
        if shape.half_stroke() == 0.0 && matches!(shape.fill, Fill::Solid(color) if color.a == 0))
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
            && !known[element.index].source.is_silent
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
            // Such as an inset, or B-roll over an interview.
            let is_deliberate = || {
                let fields = ["duration", "out_point", "keep", "volume"];
                states_contain(upper) || !upper.common().stated.lacks(&fields)
            };
            let middle = || timeline.time_of(first.midpoint(last.min(frames.1)));
            upper_source != source
                && !is_deliberate()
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
        let canvas = timeline.canvas_of(part);
        let [left, top, right, bottom] = resting_edges(timeline, part)?;
        let free = [left, top, canvas.0 - right, canvas.1 - bottom];
        Some(free.iter().all(|pixels| *pixels <= TOLERANCE))
    };
    !matches!(element.kind, ElementKind::Text(_))
        && timeline
            .lineage(element)
            .all(|part| fills(part) == Some(true))
}

/// The box of an element at rest, in its scene.
fn resting_edges(timeline: &Timeline, element: &Element) -> Option<Edges> {
    let placement = timeline.placement(element)?;
    let own = [0.0, 0.0, placement.size.0, placement.size.1];
    Some(placement.bounds(timeline.canvas_of(element), own))
}
