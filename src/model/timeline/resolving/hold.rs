//! Held elements: how long a video with `hold` lasts, and what stays with a held frame.

use std::collections::{BTreeMap, BTreeSet};
use std::mem::discriminant;

use crate::composition::time::MediaTime;
use crate::composition::{Element, ElementKind};
use crate::timeline::Timeline;
use crate::timeline::evaluating::drawn::{Edges, intersection};
use crate::timeline::evaluating::scenes::may_redact;
use crate::timeline::evaluating::{layout, motions};

/// The durations of the holding clips that have none, by element index. All other times must be resolved.
pub(crate) fn open_durations(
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

/// The time of the first output frame in which an element is held, if it lasts that long.
pub(crate) fn start(timeline: &Timeline, element: &Element) -> Option<MediaTime> {
    let played_end = match &element.kind {
        ElementKind::Video(video) if video.hold && video.freeze_at.is_none() => {
            let clip = &video.clip;
            // The audio track or `out_point` may end later than the video track.
            let track = timeline.source_of(element.index)?.1.video.as_ref()?;
            let track_end = timeline.cut(element, MediaTime::from_nanos(track.frames.end()));
            let trimmed = timeline.out_point(element, clip)?.min(track_end)
                - timeline.in_point(element, clip);
            let played = timeline.elapsed(element, clip, trimmed.max(MediaTime::ZERO));
            (video.common.time + played).min(timeline.own_span(element)?.1)
        }
        _ if timeline.auto_holds.contains_key(&element.index) => timeline.own_span(element)?.1,
        _ => return None,
    };
    let (start, end) = timeline.span(element)?;
    let frame = timeline
        .frame_from(played_end)
        .max(timeline.frame_from(start) + 1);
    (frame < timeline.frame_from(end)).then(|| timeline.time_of(frame))
}

/// Until when the elements over a held frame stay, by index. Any of them may redact it.
pub(crate) fn covers(timeline: &Timeline) -> BTreeMap<usize, MediaTime> {
    let elements = timeline.composition.elements.iter();
    let mut ends = BTreeMap::new();
    for clip in elements.filter(|one| one.is_visible() && !one.is_mask()) {
        let Some(held) = start(timeline, clip) else {
            continue;
        };
        let Some((_, end)) = timeline.held_span(clip) else {
            continue;
        };
        extend_covers(timeline, clip, held - timeline.time_of(1), end, &mut ends);
    }
    ends
}

/// Lets the elements over the frame of `clip` at `last` stay until `end`, or until others replace them.
pub(crate) fn extend_covers(
    timeline: &Timeline,
    clip: &Element,
    last: MediaTime,
    end: MediaTime,
    ends: &mut BTreeMap<usize, MediaTime>,
) {
    let mut pending = covers_of(timeline, clip, last);
    if pending.is_empty() {
        return;
    }
    let later = later_overlays(timeline, clip, last, end);
    let mut seen = BTreeSet::new();
    while let Some(cover) = pending.pop() {
        if seen.insert(cover.element.index) {
            let next = later.iter().find(|next| next.replaces(&cover));
            let until = next.map_or(end, |next| next.start);
            extend(timeline, cover.element, until, ends);
            pending.extend(next);
        }
    }
}

/// Lets an element stay until `end`, with all that its last frame shows.
pub(crate) fn extend(
    timeline: &Timeline,
    element: &Element,
    end: MediaTime,
    ends: &mut BTreeMap<usize, MediaTime>,
) {
    let Some((_, own_end)) = timeline.held_span(element).filter(|span| span.1 < end) else {
        return;
    };
    let last = timeline.time_of(timeline.frame_from(own_end).saturating_sub(1));
    let mut pending = vec![element];
    while let Some(part) = pending.pop() {
        if is_captions(part) || !stays(timeline, part, last) {
            continue;
        }
        if timeline.held_span(part).is_some_and(|span| span.1 < end) {
            let latest = ends.entry(part.index).or_insert(end);
            *latest = end.max(*latest);
        }
        pending.extend(timeline.composition.children(Some(part.index)));
    }
}

/// Captions belong to the speech, not to the frame.
pub(crate) fn is_captions(element: &Element) -> bool {
    matches!(&element.kind, ElementKind::Text(text) if text.style.has_pages())
}

/// An element above a holding clip.
#[derive(Clone, Copy)]
struct Overlay<'a> {
    element: &'a Element,
    bounds: Edges,
    start: MediaTime,
    end: MediaTime,
}

impl<'a> Overlay<'a> {
    fn at(timeline: &Timeline, element: &'a Element, at: MediaTime) -> Option<Self> {
        let (start, end) = timeline.held_span(element)?;
        Some(Self {
            element,
            bounds: bounds(timeline, element, timeline.drawn_at(element, at)?)?,
            start,
            end,
        })
    }

    /// Whether it is the next title or slide in the place of `earlier`, which must not stay on top of it.
    fn replaces(&self, earlier: &Self) -> bool {
        let area = |[left, top, right, bottom]: Edges| (right - left) * (bottom - top);
        let Some(shared) = intersection(self.bounds, earlier.bounds).map(area) else {
            return false;
        };
        let is_alike = match (&earlier.element.kind, &self.element.kind) {
            (ElementKind::Text(old), ElementKind::Text(new)) => {
                new.style.background || !old.style.background
            }
            (old, new) => {
                let min_share = if may_redact(earlier.element) {
                    0.999
                } else {
                    0.5
                };
                discriminant(old) == discriminant(new)
                    && earlier.element.has_backdrop() == self.element.has_backdrop()
                    && shared > min_share * area(earlier.bounds)
                    && shared > 0.5 * area(self.bounds)
            }
        };
        is_alike && self.start > earlier.start && self.end > earlier.end
    }
}

/// The siblings that are drawn above `clip` and the covers outside its scene, from the bottom up, without captions.
pub(crate) fn above<'a>(timeline: &'a Timeline, clip: &'a Element) -> Vec<&'a Element> {
    let siblings = timeline.composition.children(clip.common().parent);
    let mut above: Vec<_> = siblings
        .filter(|other| !other.is_mask() && !is_captions(other))
        .filter(|other| timeline.order(other) > timeline.order(clip))
        .collect();
    above.sort_by_key(|other| timeline.order(other));
    above.extend(super::covers::outer(timeline, clip));
    above
}

/// What overlaps the frame of `clip` at `at`, and what overlaps that in turn.
fn covers_of<'a>(timeline: &'a Timeline, clip: &'a Element, at: MediaTime) -> Vec<Overlay<'a>> {
    // A clip that is transparent just then may appear anywhere.
    let footage = bounds(timeline, clip, at);
    let overlays = above(timeline, clip)
        .into_iter()
        .filter(|other| stays(timeline, other, at))
        .filter_map(|other| Overlay::at(timeline, other, at));
    let mut covers: Vec<Overlay<'a>> = Vec::new();
    for overlay in overlays {
        let overlaps = |edges| intersection(overlay.bounds, edges).is_some();
        if footage.is_none_or(overlaps) || covers.iter().any(|cover| overlaps(cover.bounds)) {
            covers.push(overlay);
        }
    }
    covers
}

/// The overlays that start between two times, in order, with their bounds halfway through.
fn later_overlays<'a>(
    timeline: &'a Timeline,
    clip: &'a Element,
    after: MediaTime,
    before: MediaTime,
) -> Vec<Overlay<'a>> {
    let halfway = |other: &'a Element| {
        let (start, end) = timeline.span(other)?;
        (after < start && start < before).then_some(())?;
        Overlay::at(timeline, other, ((start + end).ratio() / 2).into())
    };
    let mut later = Vec::from_iter(above(timeline, clip).into_iter().filter_map(halfway));
    later.sort_by_key(|overlay| overlay.start);
    later
}

/// The time at which a video is sampled. One that is held, or stays with a held frame, freezes, or it would show what was trimmed off.
pub(crate) fn frozen_time(timeline: &Timeline, video: &Element, at: MediaTime) -> MediaTime {
    let has_long_holds = || {
        !timeline.auto_holds.is_empty()
            || timeline.composition.elements.iter().any(Element::has_hold)
    };
    let own_last = timeline
        .auto_holds
        .get(&video.index)
        .and_then(|_| timeline.own_span(video))
        .map(|(start, end)| {
            start.max(timeline.time_of(timeline.frame_from(end).saturating_sub(1)))
        });
    timeline
        .lineage(video)
        .filter(|part| timeline.holds.contains_key(&part.index))
        .filter_map(|part| timeline.nearest_moment(part, at))
        .chain(own_last)
        .min()
        // The brief holds that only fill a scene play on.
        .filter(|last| *last < at && has_long_holds())
        .unwrap_or(at)
}

/// Whether the frame at `at` has an element, and neither a motion nor a transition removes that later. The exit of a scene
/// with an automatic hold waits for the end of that.
pub(crate) fn stays(timeline: &Timeline, element: &Element, at: MediaTime) -> bool {
    let mut passages = timeline.passages.iter();
    let is_held_scene =
        element.scene().is_some() && timeline.auto_holds.contains_key(&element.index);
    timeline.drawn_at(element, at).is_some()
        && element
            .visual()
            .is_some_and(|visual| is_held_scene || !motions::has_exit(visual))
        && passages.all(|passage| passage.from != element.index)
}

/// The bounds of what an element draws, in its parent.
fn bounds(timeline: &Timeline, element: &Element, at: MediaTime) -> Option<Edges> {
    let layer = timeline.unclipped_layer(element, at)?;
    let ink = timeline.ink(element, &layer, at)?;
    Some(layout::bounds(
        &layer.transform,
        timeline.canvas_of(element),
        timeline.with_overflow(element, at, ink),
    ))
}

#[cfg(test)]
mod tests;
