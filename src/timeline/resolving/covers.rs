//! What covers footage, and so may be hiding a part of it. Holds, transitions, morphs and `contain` read this one relation.

use std::collections::{BTreeMap, BTreeSet};
use std::mem::discriminant;

use framelane_composition::time::MediaTime;
use framelane_composition::{Element, ElementKind, Fill, Group, Shape};

use crate::data::layout::Edges;
use crate::data::motion_times;
use crate::evaluating::drawn::{both, intersection};
use crate::evaluating::footprint::is_captions;
use crate::evaluating::footprint::{
    Footprint, Frames, count, covers_most, encloses, meet, overlap, shared, spans,
};
use crate::evaluating::footprint::{is_open, paints};
use crate::evaluating::motions;
use crate::evaluating::stacking::{EVERYWHERE, Kinds, Stacking};
use crate::{Passage, Timeline};

/// The frame of footage whose covers are wanted.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Edge {
    First,
    Last,
}

impl Edge {
    pub(crate) fn of(self, frames: &Frames) -> u64 {
        match self {
            Self::First => frames.start,
            Self::Last => frames.end.saturating_sub(1),
        }
    }
}

/// Footage, or a scene of it, that shows one of its frames beyond that frame's own time.
pub(crate) struct Subject<'a> {
    pub(crate) footprint: &'a Footprint<'a>,
    /// The part of the canvas that it takes.
    pub(crate) edges: Edges,
    pub(crate) edge: Edge,
    /// That first or last frame.
    pub(crate) frame: u64,
    /// The frames that need its covers.
    pub(crate) shown: Frames,
}

/// An element that paints over footage, or the box or scene that holds one.
pub(crate) struct Cover<'a> {
    pub(crate) footprint: &'a Footprint<'a>,
    /// The bounds of what it paints.
    pub(crate) edges: Edges,
    /// The bare texts on it that do not outlast it.
    pub(crate) texts: Vec<&'a Footprint<'a>>,
}

impl<'a> Cover<'a> {
    fn new(stacking: &'a Stacking<'a>, footprint: &'a Footprint<'a>, frame: u64) -> Self {
        let edges = stacking.hull(footprint, Kinds::COVER, &(frame..frame + 1));
        let edges = edges.unwrap_or(footprint.reach);
        let above = stacking.above(footprint);
        let texts = stacking
            .near(Kinds::TEXT, edges, &footprint.frames, above)
            .filter(|text| text.frames.end <= footprint.frames.end)
            .filter(|text| covers_most(edges, text.ink) || covers_most(edges, text.reach))
            .filter(|text| !paints(text.element) && !is_captions(text.element));
        Self {
            footprint,
            edges,
            texts: texts
                .map(|text| whole(stacking, text, footprint, Edge::Last))
                .collect(),
        }
    }

    /// Whether it is a filter, or has neither text nor video.
    pub(crate) fn is_graphic(&self, stacking: &Stacking<'_>) -> bool {
        is_graphic(stacking, self.footprint)
    }

    fn is_bare(&self, stacking: &Stacking<'_>) -> bool {
        self.is_graphic(stacking) && self.texts.is_empty()
    }

    /// Whether it can take the place of `other`, as the next title does. A bare graphic gives way only to one that covers it.
    fn replaces(&self, stacking: &Stacking<'_>, other: &Self) -> bool {
        let (own, others) = (self.footprint.element, other.footprint.element);
        let is_in_place = if other.is_bare(stacking) {
            encloses(self.edges, other.edges)
                && covers_most(other.edges, self.edges)
                && alpha(own) >= alpha(others)
        } else {
            let height = |[_, top, _, bottom]: Edges| bottom - top;
            (covers_most(self.edges, other.edges) || covers_most(other.edges, self.edges))
                && 3.0 * height(self.edges) > height(other.edges)
        };
        discriminant(&own.kind) == discriminant(&others.kind)
            && own.has_backdrop() == others.has_backdrop()
            && is_in_place
    }

    /// The first cover of `subject` that replaces this one before the frame `end`.
    fn successor(
        &self,
        stacking: &'a Stacking<'a>,
        subject: &Footprint<'_>,
        end: u64,
    ) -> Option<Self> {
        let own = &self.footprint.frames;
        let later = above(stacking, subject, self.edges, &(own.end..end))
            .filter(|next| next.frames.start > own.start)
            .map(|next| whole(stacking, next, subject, Edge::Last));
        let mut later = Vec::from_iter(later);
        later.sort_by_key(|next| (next.frames.start, next.rank()));
        later.dedup_by_key(|next| next.rank());
        later
            .into_iter()
            .map(|next| Self::new(stacking, next, Edge::Last.of(&next.frames)))
            .find(|next| next.replaces(stacking, self))
    }

    /// Whether an earlier cover of `subject` has its place in one of `frames`.
    pub(crate) fn has_predecessor(
        &self,
        stacking: &'a Stacking<'a>,
        subject: &Footprint<'_>,
        frames: &Frames,
    ) -> bool {
        let own = &self.footprint.frames;
        above(stacking, subject, self.edges, frames)
            .filter(|earlier| earlier.frames.start < own.start && earlier.frames.end < own.end)
            .map(|earlier| whole(stacking, earlier, subject, Edge::Last))
            .map(|earlier| Self::new(stacking, earlier, Edge::Last.of(&earlier.frames)))
            .any(|earlier| earlier.replaces(stacking, self))
    }
}

/// The bare texts on an element that end with it.
pub(crate) fn texts_ending_with<'a>(
    stacking: &'a Stacking<'a>,
    element: &'a Footprint<'a>,
) -> Vec<&'a Footprint<'a>> {
    let mut texts = Cover::new(stacking, element, Edge::Last.of(&element.frames)).texts;
    texts.retain(|text| text.frames.end == element.frames.end);
    texts
}

/// Whether an element is a filter, or is or holds neither text nor video.
pub(crate) fn is_graphic(stacking: &Stacking<'_>, footprint: &Footprint<'_>) -> bool {
    let mut parts = stacking.parts(footprint).iter();
    footprint.element.has_backdrop()
        || !parts.any(|part| {
            matches!(
                part.element.kind,
                ElementKind::Text(_) | ElementKind::Video(_)
            )
        })
}

/// The elements above `subject` that may paint within `edges` in one of `frames`, from the bottom up.
pub(crate) fn above<'a>(
    stacking: &'a Stacking<'a>,
    subject: &Footprint<'_>,
    edges: Edges,
    frames: &Frames,
) -> impl Iterator<Item = &'a Footprint<'a>> + use<'a> {
    let near = stacking.near(Kinds::COVER, edges, frames, stacking.above(subject));
    let frames = frames.clone();
    near.filter(move |paint| overlap(&paint.frames, &frames))
}

/// `part`, or the outermost box or isolated scene that shares an `edge` with it and does not hold `subject`.
pub(crate) fn whole<'a>(
    stacking: &'a Stacking<'a>,
    part: &'a Footprint<'a>,
    subject: &Footprint<'_>,
    edge: Edge,
) -> &'a Footprint<'a> {
    let scenes = stacking.ancestors(part).take_while(|scene| {
        !subject.is_part_of(scene) && edge.of(&scene.frames) == edge.of(&part.frames)
    });
    let closed = scenes.filter(|scene| !is_open(scene.element));
    closed.last().unwrap_or(part)
}

/// The covers of the frame of `subject`, from the bottom up. Footage among them that is then shown longer has its own too.
pub(crate) fn of<'a>(stacking: &'a Stacking<'a>, subject: &Subject<'_>) -> Vec<Cover<'a>> {
    let frame = subject.frame;
    let mut edges = subject.edges;
    let mut covers = BTreeMap::new();
    for paint in above(stacking, subject.footprint, EVERYWHERE, &(frame..frame + 1)) {
        let own = paint.reach_at(stacking.timeline, frame);
        if !meet(own, edges) {
            continue;
        }
        if paint.is_footage() && !spans(&paint.own, &subject.shown) {
            edges = both(edges, own);
        }
        let cover = whole(stacking, paint, subject.footprint, subject.edge);
        covers.insert(cover.rank(), cover);
    }
    let covers = covers.into_values();
    covers
        .map(|cover| Cover::new(stacking, cover, frame))
        .collect()
}

/// What must stay for `covers` to cover `subject` until `end`, and until when. The cover that replaces one, or that a
/// transition leads to, stays instead.
pub(crate) fn staying<'a>(
    stacking: &'a Stacking<'a>,
    subject: &Footprint<'_>,
    mut covers: Vec<Cover<'a>>,
    end: MediaTime,
) -> Vec<(&'a Footprint<'a>, MediaTime)> {
    let timeline = stacking.timeline;
    let end_frame = timeline.frame_from(end);
    let mut staying = Vec::new();
    let mut seen = BTreeSet::new();
    while let Some(cover) = covers.pop() {
        let own = cover.footprint;
        if own.frames.end >= end_frame || !seen.insert(own.rank()) {
            continue;
        }
        let transition = std::iter::once(own)
            .chain(stacking.ancestors(own))
            .take_while(|part| !subject.is_part_of(part) && part.frames.end < end_frame)
            .find_map(|part| Some((part, next_side(stacking, part)?)));
        let until = if let Some((side, next)) = transition {
            let paints = stacking.near(Kinds::COVER, cover.edges, &next.frames, next.parts.clone());
            let paints = paints.map(|paint| whole(stacking, paint, subject, Edge::Last));
            covers.extend(paints.map(|paint| Cover::new(stacking, paint, paint.frames.start)));
            timeline.time_of(side.frames.end)
        } else if let Some(next) = cover.successor(stacking, subject, end_frame) {
            let start = timeline.time_of(next.footprint.frames.start);
            let entered =
                entrance_end(timeline, next.footprint.element).filter(|_| cover.is_bare(stacking));
            covers.push(next);
            entered.unwrap_or(start).min(end)
        } else {
            end
        };
        if timeline.frame_from(until) > own.frames.end {
            let texts = cover.texts.into_iter();
            let texts = texts.filter(|text| text.frames.end == own.frames.end);
            staying.extend(texts.chain([own]).map(|part| (part, until)));
        }
    }
    staying
}

/// The opacity that the request gives an element, with that of a shape's colour.
fn alpha(element: &Element) -> f64 {
    let of_fill = match &element.kind {
        ElementKind::Shape(Shape {
            fill: Fill::Solid(color),
            ..
        }) => f64::from(color.a) / 255.0,
        _ => 1.0,
    };
    of_fill * element.visual().map_or(1.0, |visual| visual.opacity)
}

/// `None`: it has no entrance.
fn entrance_end(timeline: &Timeline, element: &Element) -> Option<MediaTime> {
    let span = timeline.span(element)?;
    let entrances = element.visual()?.motion.iter();
    entrances
        .filter(|motion| motion.kind.hides && !motion_times::is_exit(motion))
        .map(|entrance| motion_times::times_in(entrance, span, None))
        .map(|(begin, duration)| begin + duration)
        .max()
}

/// The element that a transition from `side` leads to.
fn next_side<'a>(stacking: &'a Stacking<'a>, side: &Footprint<'_>) -> Option<&'a Footprint<'a>> {
    let index = side.element.index;
    let mut passages = stacking.passages_of(index).iter();
    stacking.at(passages.find(|passage| passage.from == index)?.to)
}

/// Whether two elements are consecutive shots, or in such, and so overlap only for a change from one to the other.
pub(crate) fn are_consecutive(
    stacking: &Stacking<'_>,
    one: &Footprint<'_>,
    other: &Footprint<'_>,
) -> bool {
    let timeline = stacking.timeline;
    let branches = timeline.stacked(one.element, other.element);
    let Some([Some(one), Some(other)]) = branches.map(|both| both.map(|one| stacking.get(one)))
    else {
        return false;
    };
    let is_joined = |passage: &&Passage| passage.touches(other.element.index);
    let together = shared(&one.frames, &other.frames).map_or(0, |frames| count(&frames));
    let is_shot = |shot: &Footprint<'_>| {
        (shot.is_footage() || shot.element.scene().is_some())
            && timeline.fills_canvas(shot.element)
            && 2 * together <= count(&shot.frames)
    };
    stacking
        .passages_of(one.element.index)
        .iter()
        .any(is_joined)
        || is_shot(one) && is_shot(other)
}

/// Whether `upper` is over a part of `lower` in some frame, other than in a change between consecutive shots.
fn is_over(stacking: &Stacking<'_>, upper: &Footprint<'_>, lower: &Footprint<'_>) -> bool {
    overlap(&upper.frames, &lower.frames)
        && (upper.travels || lower.travels || meet(upper.reach, lower.reach))
        && !are_consecutive(stacking, upper, lower)
}

/// The elements of `kinds` that are over `element` in some frame.
pub(crate) fn over<'a>(
    stacking: &'a Stacking<'a>,
    element: &Element,
    kinds: Kinds,
) -> impl Iterator<Item = &'a Footprint<'a>> + use<'a> {
    stacking.get(element).into_iter().flat_map(move |own| {
        let near = stacking.near(kinds, EVERYWHERE, &own.frames, stacking.above(own));
        near.filter(move |upper| is_over(stacking, upper, own))
    })
}

/// Whether a cover or an inverted mask hides a part of `element` in some frame.
pub(crate) fn is_covered(stacking: &Stacking<'_>, element: &Element) -> bool {
    let has_hole = |part: &Element| {
        let visual = part.visual();
        visual.is_some_and(|visual| visual.mask.is_some() && visual.mask_mode.is_inverted())
    };
    stacking.timeline.lineage(element).any(has_hole)
        || over(stacking, element, Kinds::COVER).next().is_some()
}

/// The footage that `upper` is over in some frame.
pub(crate) fn footage_below<'a>(
    stacking: &'a Stacking<'a>,
    upper: &'a Footprint<'a>,
) -> impl Iterator<Item = &'a Footprint<'a>> {
    let below = stacking.near(Kinds::FOOTAGE, EVERYWHERE, &upper.frames, 0..upper.rank());
    below.filter(move |lower| is_over(stacking, upper, lower))
}

/// Whether `element` is a cover, or holds one, and is over footage in some frame.
pub(crate) fn is_over_footage(stacking: &Stacking<'_>, element: &Element) -> bool {
    stacking.get(element).is_some_and(|own| {
        let mut parts = stacking.parts(own).iter();
        parts.any(|part| stacking.is(part, Kinds::COVER))
            && footage_below(stacking, own).next().is_some()
    })
}

/// Whether a motion removes `element`: its own, or that of a group.
pub(crate) fn has_exit(timeline: &Timeline, element: &Element) -> bool {
    let groups = &timeline.composition.groups;
    let outer = |inner: &&Group| {
        groups
            .iter()
            .find(|group| group.member_ids.contains(&inner.id))
    };
    let own = std::iter::successors(timeline.composition.group_of(element), outer);
    element.visual().is_some_and(motions::has_exit)
        || own
            .take(groups.len())
            .any(|group| group.animations.iter().any(motion_times::is_exit))
}

/// The `shots` that a transition without IDs may join, less those that cover another one throughout.
pub(crate) fn without_covers<'a>(timeline: &Timeline, shots: &[&'a Element]) -> Vec<&'a Element> {
    let frames_of = |shot: &Element| {
        let (start, end) = timeline.span(shot)?;
        Some(timeline.frame_from(start)..timeline.frame_from(end))
    };
    let bounds = |element: &Element| {
        let placement = timeline.placement(element)?;
        let (width, height) = placement.size;
        Some(placement.bounds(timeline.canvas_of(element), [0.0, 0.0, width, height]))
    };
    let footage = shots.iter().filter(|shot| shot.is_footage());
    let footage =
        footage.filter_map(|shot| Some((frames_of(shot)?, timeline.order(shot)?, bounds(shot)?)));
    let mut footage = Vec::from_iter(footage);
    footage.sort_by_key(|(frames, order, _)| (frames.start, *order));
    let is_cover = |upper: &Element| {
        let is_carried = !timeline.composition.is_hosted()
            || !matches!(upper.kind, ElementKind::Video(_) | ElementKind::Scene(_));
        ((paints(upper) || upper.scene().is_some()) && is_carried).then_some(())?;
        // A scene or footage that outlasts a shot may be a shot itself.
        let may_outlast = upper.look().is_none();
        let (own, level, edges) = (frames_of(upper)?, timeline.order(upper)?, bounds(upper)?);
        let first = footage.partition_point(|(frames, ..)| frames.start < own.start);
        let latest_start = if may_outlast { own.end } else { own.start };
        let mut within = footage[first..]
            .iter()
            .take_while(|(frames, ..)| frames.start <= latest_start);
        Some(within.any(|(frames, order, lower)| {
            (*frames == own || may_outlast && spans(&own, frames))
                && *order < level
                && intersection(edges, *lower).is_some()
        }))
    };
    let shots = shots.iter().copied();
    shots.filter(|shot| is_cover(shot) != Some(true)).collect()
}
