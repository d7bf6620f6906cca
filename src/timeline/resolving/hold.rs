//! Decides which elements are shown beyond their own end: a video with `hold`, and what stays with a held frame.

use std::cell::LazyCell;
use std::collections::{BTreeMap, BTreeSet};

use framelane_composition::time::MediaTime;
use framelane_composition::{Clip, Element, ElementKind, RelativeDuration};

use super::covers::{self, Edge, Subject};
use crate::Timeline;
use crate::data::holds::{HeldElements, Hold, Motions, Repeat, own_end};
use crate::data::span::rounding_gap;
use crate::evaluating::footprint;
use crate::evaluating::footprint::is_captions;
use crate::evaluating::footprint::spans;
use crate::evaluating::stacking::{Kinds, Stacking};

impl HeldElements {
    /// Whether `frame` has an element that a hold can keep.
    fn has(&self, timeline: &Timeline, element: &Element, frame: u64) -> bool {
        let frames = timeline
            .frame_span(element)
            .zip(self.shown_until(timeline, element));
        element.is_visible()
            && element.visual().is_some()
            && !is_captions(element)
            && frames.is_some_and(|((start, _), end)| {
                (timeline.frame_from(start)..timeline.frame_from(end)).contains(&frame)
            })
    }

    fn insert(&mut self, element: &Element, hold: Hold) {
        let own = self.0.entry(element.index).or_insert(hold);
        own.until = own.until.max(hold.until);
        own.motions = own.motions.max(hold.motions);
    }

    /// Holds an element, with all that its last frame shows. So it does with the boxes and isolated scenes around it that
    /// would end earlier; a plain scene stays only for this element.
    pub(crate) fn extend(&mut self, timeline: &Timeline, element: &Element, hold: Hold) {
        self.extend_with(timeline, element, hold, |_| true);
    }

    /// The same, with only those elements of scenes that it `keeps`.
    pub(crate) fn extend_with(
        &mut self,
        timeline: &Timeline,
        element: &Element,
        hold: Hold,
        keeps: impl Fn(&Element) -> bool,
    ) {
        let of_others = Hold {
            motions: hold.motions.min(Motions::ExitDelayed),
            ..hold
        };
        let lineage = Vec::from_iter(timeline.lineage(element));
        for part in lineage.into_iter().rev() {
            let end = self.shown_until(timeline, part);
            let Some(end) = end.filter(|end| *end < hold.until) else {
                continue;
            };
            let last = timeline.frame_from(end).saturating_sub(1);
            let is_own = part.index == element.index;
            let mut shown = vec![part];
            let mut next = usize::from(!is_own && footprint::is_open(part));
            while let Some(scene) = shown.get(next).map(|scene| scene.index) {
                let children = timeline.composition.children(Some(scene));
                shown.extend(
                    children.filter(|child| keeps(child) && self.has(timeline, child, last)),
                );
                next += 1;
            }
            for one in shown {
                self.insert(
                    one,
                    if one.index == element.index {
                        hold
                    } else {
                        of_others
                    },
                );
            }
        }
    }
}

/// The elements that stay a frame or more beyond their end without being asked to, each with its new end.
pub(crate) fn extended(timeline: &Timeline) -> impl Iterator<Item = (&Element, MediaTime)> {
    timeline.holds.0.iter().filter_map(|(index, hold)| {
        let element = timeline.composition.elements.get(*index)?;
        let end = own_end(timeline, element)?;
        let is_longer = timeline.frame_from(end) < timeline.frame_from(hold.until);
        (is_longer && hold.motions != Motions::Frozen).then_some((element, hold.until))
    })
}

/// The durations of the holding clips that have none, by element index. All other times must be resolved.
pub(crate) fn open_durations(
    timeline: &Timeline,
    output_end: MediaTime,
) -> BTreeMap<usize, MediaTime> {
    let composition = &timeline.composition;
    if !composition.elements.iter().any(Element::has_open_hold) {
        return BTreeMap::new();
    }
    let mut successors = BTreeMap::new();
    for (from, start) in timeline.successors() {
        let earliest = successors.entry(from).or_insert(start);
        *earliest = start.min(*earliest);
    }
    let duration = |clip: &Element| {
        let (start, played_end) = timeline.span(clip)?;
        let list_end = match composition.parent(clip) {
            Some(scene) => timeline.span(scene)?.1,
            None => output_end,
        };
        let end = successors
            .get(&clip.index)
            .map_or(list_end, |next| list_end.min(*next));
        Some((clip.index, end.max(played_end) - start))
    };
    let elements = composition.elements.iter();
    elements
        .filter(|element| element.has_open_hold())
        .filter_map(duration)
        .collect()
}

/// An element that holds its last frame until another one ends, if that is at most `max_gap` later.
pub(crate) struct OpenEnd {
    element: usize,
    until: usize,
    max_gap: MediaTime,
}

/// The videos and scenes without a `duration` of their own, and the equal shares of another element. Resolving relative
/// times gives them a duration.
pub(crate) fn open_ends(timeline: &Timeline) -> Vec<OpenEnd> {
    let composition = &timeline.composition;
    let open_end = |element: &Element| {
        let common = element.common();
        let (until, max_gap) = match &common.relative_duration {
            // The start of each share may snap back to a frame.
            Some(RelativeDuration::Of(share))
                if share.factor < 1.0 && share.offset == 0.0 && element.look().is_some() =>
            {
                let shares = (1.0 / share.factor).min(composition.elements.len() as f64);
                (
                    composition.element(&share.of)?.index,
                    rounding_gap().times(shares),
                )
            }
            None if common.duration.is_none()
                && matches!(element.kind, ElementKind::Video(_) | ElementKind::Scene(_)) =>
            {
                (common.parent?, Clip::max_hold() + rounding_gap())
            }
            _ => return None,
        };
        common.visible.then_some(OpenEnd {
            element: element.index,
            until,
            max_gap,
        })
    };
    composition.elements.iter().filter_map(open_end).collect()
}

/// The holds of those `open_ends` that end slightly early, and have no successor.
pub(crate) fn over_rounding_gaps(timeline: &Timeline, open_ends: &[OpenEnd]) -> HeldElements {
    let elements = &timeline.composition.elements;
    let joined = LazyCell::new(|| {
        BTreeSet::from_iter(timeline.successors().into_iter().map(|(from, _)| from))
    });
    let starts = LazyCell::new(|| {
        let shots = elements
            .iter()
            .filter(|one| one.is_visible() && one.look().is_some() && !one.is_mask());
        let start = |shot: &Element| {
            (
                shot.common().parent,
                timeline.frame_from(shot.common().time),
            )
        };
        BTreeSet::from_iter(shots.map(start))
    });
    let mut held = HeldElements::default();
    for open in open_ends {
        let element = &elements[open.element];
        let ends = timeline
            .own_span(element)
            .zip(held.span(timeline, &elements[open.until]));
        let Some(((_, end), (_, until))) = ends else {
            continue;
        };
        // It stays within its own scenes.
        let scene = timeline.composition.parent(element);
        let scene_end = scene.and_then(|scene| held.shown_until(timeline, scene));
        let until = scene_end.map_or(until, |scene_end| scene_end.min(until));
        if end >= until || until - end > open.max_gap || joined.contains(&element.index) {
            continue;
        }
        let list = element.common().parent;
        let gap = (list, timeline.frame_from(end))..(list, timeline.frame_from(until));
        if element.is_mask() || starts.range(gap).next().is_none() {
            let motions = Motions::Frozen;
            held.extend(timeline, element, Hold { until, motions });
        }
    }
    held
}

/// The timeline's holds, and those of the covers of each held frame.
pub(crate) fn with_covers(timeline: &Timeline) -> HeldElements {
    let mut held = timeline.holds.clone();
    let is_subject = |held: &HeldElements, element: &Element| match held.get(element) {
        Some(hold) => element.is_footage() || hold.motions != Motions::ExitDelayed,
        None if timeline.composition.is_hosted() => element.has_hold(),
        None => matches!(element.kind, ElementKind::Video(_)),
    };
    let repeat = |held: &HeldElements, element: &Element| {
        is_subject(held, element).then(|| held.repeat(timeline, element))?
    };
    let mut elements = timeline.composition.elements.iter();
    if !elements.any(|element| repeat(&held, element).is_some()) {
        return held;
    }
    let stacking = Stacking::of(timeline);
    // The footage whose covers stay already, as those of other footage below it.
    let mut settled = BTreeMap::<usize, Repeat>::new();
    for footprint in stacking.all() {
        let element = footprint.element;
        let Some(Repeat { frame, until }) = repeat(&held, element) else {
            continue;
        };
        let mut earlier = timeline
            .lineage(element)
            .filter_map(|part| settled.get(&part.index));
        if earlier.any(|other| other.frame == frame && other.until >= until) {
            continue;
        }
        let Some(edges) = stacking.hull(footprint, Kinds::DRAWN, &(frame..frame + 1)) else {
            continue;
        };
        let subject = Subject {
            footprint,
            edges,
            edge: Edge::Last,
            frame,
            shown: frame..timeline.frame_from(until),
        };
        let covers = covers::of(&stacking, &subject);
        // Its keyframes would move it from under them at a time that the request does not show.
        let mut passages = stacking.passages_of(element.index).iter();
        let has_end = element.common().stated.has("duration")
            || passages.any(|passage| passage.from == element.index);
        if footprint.travels
            && !has_end
            && !covers.is_empty()
            && held.stretched_end(element).is_some()
        {
            let motions = Motions::ExitDelayed;
            held.0.insert(element.index, Hold { until, motions });
        }
        let shown_longer = covers
            .iter()
            .filter(|cover| !spans(&cover.footprint.own, &subject.shown));
        settled.extend(
            shown_longer.map(|cover| (cover.footprint.element.index, Repeat { frame, until })),
        );
        for (cover, until) in covers::staying(&stacking, footprint, covers, until) {
            let motions = motions_of_cover(timeline, &held, element, cover.element);
            held.extend(timeline, cover.element, Hold { until, motions });
        }
    }
    held
}

/// A cover keeps in step with a held element if it has the same motions.
fn motions_of_cover(
    timeline: &Timeline,
    held: &HeldElements,
    subject: &Element,
    cover: &Element,
) -> Motions {
    let [own, others] =
        [cover, subject].map(|element| element.visual().map(|visual| &visual.motion));
    let is_in_step = own == others
        && own.is_some_and(|motions| !motions.is_empty())
        && timeline.own_span(cover) == timeline.own_span(subject);
    match held.get(subject).map(|hold| hold.motions) {
        Some(motions) if is_in_step => motions,
        Some(Motions::Frozen) if covers::has_exit(timeline, subject) => Motions::Frozen,
        _ => Motions::ExitDelayed,
    }
}

/// The timeline's holds, and those of masks: the mask of an element's last frame stays while the element repeats that.
pub(crate) fn with_masks(timeline: &Timeline) -> HeldElements {
    let composition = &timeline.composition;
    let mut held = timeline.holds.clone();
    for element in &composition.elements {
        if let Some(mask) = composition.mask_of(element)
            && let Some(Repeat { frame, until }) = held.repeat(timeline, element)
            && held.has(timeline, mask, frame)
        {
            let motions = motions_of_cover(timeline, &held, element, mask);
            held.extend(timeline, mask, Hold { until, motions });
        }
    }
    held
}

#[cfg(test)]
mod tests;
