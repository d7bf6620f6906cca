//! Videos with `hold`: how long they last, and what stays with their last frame.

use std::collections::BTreeMap;

use super::drawn::{Edges, intersection};
use super::scenes::may_redact;
use super::{Timeline, layout, motions};
use crate::composition::time::MediaTime;
use crate::composition::{Element, ElementKind};

/// The durations of the holding clips that have none, by element index. All other times must be resolved.
pub(super) fn open_durations(
    timeline: &Timeline,
    output_end: MediaTime,
) -> BTreeMap<usize, MediaTime> {
    let composition = &timeline.composition;
    if !composition.elements.iter().any(Element::has_open_hold) {
        return BTreeMap::new();
    }
    let successors = timeline.successors();
    let duration = |clip: &Element| {
        let (start, played_end) = timeline.span(clip)?;
        let list_end = match composition.parent(clip) {
            Some(scene) => timeline.span(scene)?.1,
            None => output_end,
        };
        let end = successors
            .iter()
            .filter(|(from, _)| *from == clip.index)
            .fold(list_end, |end, (_, next)| end.min(*next));
        Some((clip.index, end.max(played_end) - start))
    };
    let elements = composition.elements.iter();
    elements
        .filter(|element| element.has_open_hold())
        .filter_map(duration)
        .collect()
}

/// The time of the first output frame in which a clip with `hold` has run out of frames, if it lasts that long.
pub(super) fn start(timeline: &Timeline, element: &Element) -> Option<MediaTime> {
    let clip = match &element.kind {
        ElementKind::Video(video) if video.hold && video.freeze_at.is_none() => &video.clip,
        _ => return None,
    };
    // The audio track or `out_point` may end later than the video track.
    let track = timeline.source_of(element.index)?.1.video.as_ref()?;
    let track_end = timeline.cut(element, MediaTime::from_nanos(track.frames.end()));
    let trimmed =
        timeline.out_point(element, clip)?.min(track_end) - timeline.in_point(element, clip);
    let played = timeline.elapsed(element, clip, trimmed.max(MediaTime::ZERO));
    let (start, end) = timeline.span(element)?;
    let frame = timeline
        .frame_from(start + played)
        .max(timeline.frame_from(start) + 1);
    (frame < timeline.frame_from(end)).then(|| timeline.time_of(frame))
}

/// Until when the elements stay that may redact a held frame, by index.
pub(super) fn covers(timeline: &Timeline) -> BTreeMap<usize, MediaTime> {
    let composition = &timeline.composition;
    let mut ends = BTreeMap::new();
    for clip in composition.elements.iter().filter(|one| one.is_visible()) {
        let Some(held) = start(timeline, clip) else {
            continue;
        };
        let Some((_, end)) = timeline.held_span(clip) else {
            continue;
        };
        let mut pending = covers_of(timeline, clip, held - timeline.time_of(1));
        while let Some(cover) = pending.pop() {
            let Some((_, own_end)) = timeline.held_span(cover).filter(|span| span.1 < end) else {
                continue;
            };
            let latest = ends.entry(cover.index).or_insert(end);
            *latest = end.max(*latest);
            // A box stays with all that its last frame shows.
            let last = timeline.time_of(timeline.frame_from(own_end).saturating_sub(1));
            let children = composition.children(Some(cover.index));
            pending.extend(children.filter(|child| stays(timeline, child, last)));
        }
    }
    ends
}

/// The siblings that may redact the frame of `clip` at `at`.
fn covers_of<'a>(timeline: &'a Timeline, clip: &Element, at: MediaTime) -> Vec<&'a Element> {
    // A clip that is transparent just then may appear anywhere.
    let footage = bounds(timeline, clip, at);
    let overlaps = |edges| footage.is_none_or(|footage| intersection(footage, edges).is_some());
    let siblings = timeline.composition.children(clip.common().parent);
    siblings
        .filter(|other| !clip.is_mask() && !other.is_mask())
        .filter(|other| may_redact(other) && timeline.order(other) > timeline.order(clip))
        .filter(|other| stays(timeline, other, at))
        .filter(|other| bounds(timeline, other, at).is_some_and(overlaps))
        .collect()
}

/// Whether the frame at `at` has an element, and neither a motion nor a transition removes that later.
pub(super) fn stays(timeline: &Timeline, element: &Element, at: MediaTime) -> bool {
    let mut passages = timeline.passages.iter();
    timeline.drawn_at(element, at).is_some()
        && element
            .visual()
            .is_some_and(|visual| !motions::has_exit(visual))
        && passages.all(|passage| passage.from != element.index)
}

/// The bounds of what an element draws, in its parent.
fn bounds(timeline: &Timeline, element: &Element, at: MediaTime) -> Option<Edges> {
    let layer = timeline.unclipped_layer(element, at)?;
    let ink = timeline.ink(element, &layer, at)?;
    Some(layout::bounds(
        &layer.transform,
        timeline.canvas_of(element),
        ink,
    ))
}

#[cfg(test)]
mod tests;
