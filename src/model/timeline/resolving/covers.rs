//! Shapes, images and backdrop filters that go through a transition with their clip. Any of them may redact it.

use std::ops::Range;

use framelane_types::{FrameIndex, FrameRange};
use serde::{Deserialize, Serialize};

use crate::composition::{Aspect, Element, ElementKind, Group, Rgba};
use crate::scene::{Content, Layer, Rect};
use crate::timeline::checking::backdrops::is_redaction;
use crate::timeline::checking::footprint::{Footprint, Opacity, encloses, footprints, overlap};
use crate::timeline::evaluating::drawn::{Edges, both, clipped, intersection, of_rect};
use crate::timeline::evaluating::motion_blur::translation;
use crate::timeline::evaluating::motions;
use crate::timeline::evaluating::nesting::{View, with_nested};
use crate::timeline::evaluating::scenes::may_redact;
use crate::timeline::evaluating::stack::Placed;
use crate::timeline::{Passage, Timeline};

/// Bounds the layers of a frame in which many transitions happen below many covers.
const MAX_PER_ELEMENT: usize = 4;

/// An element that is drawn into one side of a transition.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Cover {
    pub(crate) element: usize,
    /// The element of the transition that it goes with.
    pub(crate) side: usize,
    pub(crate) frames: FrameRange,
    /// It is drawn in its place too, because it also covers something outside the transition.
    pub(crate) stays: bool,
}

impl Cover {
    fn is_at(&self, frame: FrameIndex) -> bool {
        (self.frames.start..self.frames.end).contains(&frame.0)
    }
}

/// The covers of all transitions, each side's from the bottom up.
pub(crate) fn find(timeline: &Timeline) -> Vec<Cover> {
    let elements = &timeline.composition.elements;
    if timeline.passages.is_empty() || !elements.iter().any(|one| can_cover(timeline, one)) {
        return Vec::new();
    }
    let all = footprints(timeline);
    let mut candidates = Vec::from_iter(&all);
    candidates.retain(|one| can_cover(timeline, one.element));
    let mut by_index = vec![None; elements.len()];
    for footprint in &all {
        by_index[footprint.element.index] = Some(footprint);
    }
    let joined = |passage: &Passage| {
        let side = |index: usize| *by_index.get(index)?;
        let join = Join {
            timeline,
            all: &all,
            passage,
            frames: passage.frames.start..passage.frames.end,
            from: side(passage.from)?,
            to: side(passage.to)?,
        };
        Some(join.covers(&candidates))
    };
    let covers = timeline.passages.iter().filter_map(joined).flatten();
    covers.take(MAX_PER_ELEMENT * elements.len()).collect()
}

/// Whether it is a shape, an image or a filter, or a box or scene that amounts to one. The elements of a plain scene count
/// singly.
pub(crate) fn can_cover(timeline: &Timeline, element: &Element) -> bool {
    if element.scene().is_none() {
        return may_redact(element);
    }
    let mut parts = vec![element];
    let mut next = 0;
    while let Some(part) = parts.get(next) {
        parts.extend(timeline.composition.children(Some(part.index)));
        next += 1;
    }
    parts.retain(|part| part.is_visible() && part.visual().is_some());
    let is_graphic = |part: &&Element| may_redact(part) || part.scene().is_some();
    let is_still = |part: &&Element| match &part.kind {
        ElementKind::Video(_) => false,
        ElementKind::Scene(scene) => scene.transitions.is_empty(),
        _ => true,
    };
    !is_open(element)
        && parts.iter().all(is_still)
        && (parts.iter().all(is_graphic) || parts.iter().any(|part| part.has_backdrop()))
}

/// Whether it is a scene whose elements are drawn as if they were in the list around it.
pub(crate) fn is_open(element: &Element) -> bool {
    let scene = element.scene();
    scene.is_some_and(|scene| scene.is_plain && scene.flex.is_none() && !scene.has_backdrop())
}

/// Whether its position in the middle of its time tells little about that in a transition.
fn travels(footprint: &Footprint<'_>) -> bool {
    let element = footprint.element;
    element.offset_path().is_some() || element.common().animates(&[Aspect::Position])
}

/// A transition with its two sides.
struct Join<'a> {
    timeline: &'a Timeline,
    all: &'a [Footprint<'a>],
    passage: &'a Passage,
    frames: Range<u64>,
    from: &'a Footprint<'a>,
    to: &'a Footprint<'a>,
}

impl<'a> Join<'a> {
    /// `candidates` are sorted from the bottom up.
    fn covers(&self, candidates: &[&'a Footprint<'a>]) -> Vec<Cover> {
        let mut covers = Vec::new();
        let mut carried: Vec<(&Footprint<'_>, &Footprint<'_>)> = Vec::new();
        for cover in candidates {
            for side in [self.from, self.to] {
                let Some(frames) = self.frames_with(cover, side) else {
                    continue;
                };
                if self.is_covered_in_place(cover, side, candidates) {
                    continue;
                }
                let Some(stays) = self.stays(cover, side, &carried) else {
                    continue;
                };
                carried.push((cover, side));
                covers.push(Cover {
                    element: cover.element.index,
                    side: side.element.index,
                    frames,
                    stays,
                });
            }
        }
        covers
    }

    /// The frames in which `cover` goes with `side`, as far as times and stacking decide.
    fn frames_with(&self, cover: &Footprint<'_>, side: &Footprint<'_>) -> Option<FrameRange> {
        let (own, clip) = (&cover.frames, &side.frames);
        let leaves = side.element.index == self.passage.from;
        let edge = if leaves {
            clip.end.checked_sub(1)?
        } else {
            clip.start
        };
        if !own.contains(&edge) || cover.level < side.level || cover.is_part_of(side) {
            return None;
        }
        let (is_from_start, is_to_end) = (own.start <= clip.start, own.end >= clip.end);
        let is_overlap = *own == (self.to.frames.start..self.from.frames.end);
        // One that outlasts its whole clip by less than the handle would lift within the transition.
        let is_tied = if leaves {
            own.end == clip.end && !is_overlap
                || is_from_start && (own.end == clip.end || own.end < self.frames.end)
        } else {
            own.start == clip.start && !is_overlap
                || is_to_end && (own.start == clip.start || own.start > self.frames.start)
        };
        let goes = (is_tied || self.is_raised_above(cover, side))
            && self.is_reachable(cover.element, side.element)
            && !(leaves && has_exit(self.timeline, cover.element, side.element));
        let start = if is_from_start { 0 } else { own.start };
        let end = if is_to_end { u64::MAX } else { own.end };
        FrameRange::new(start.max(self.frames.start), end.min(self.frames.end)).filter(|_| goes)
    }

    /// Whether the transition would lift `side` over `cover`. A stated `z_index` may do that, except to a redaction.
    fn is_raised_above(&self, cover: &Footprint<'_>, side: &Footprint<'_>) -> bool {
        let depth = side.level.len() - 1;
        let transition = self.timeline.transition_of(self.passage);
        cover.level.starts_with(&side.level[..depth])
            && self.timeline.order_of(self.passage) > cover.level.get(depth).copied()
            && (transition.is_some_and(|transition| transition.z_index.is_none())
                || is_redaction(self.timeline, cover.element))
    }

    /// Whether both have one canvas, and no other transition takes `cover` meanwhile.
    fn is_reachable(&self, cover: &Element, side: &Element) -> bool {
        let timeline = self.timeline;
        let Some([cover_branch, side_branch]) = timeline.stacked(cover, side) else {
            return false;
        };
        let is_direct = |element, branch: &Element| {
            let scenes = timeline.composition.ancestors(element);
            scenes
                .take_while(|scene| scene.index >= branch.index)
                .all(is_open)
        };
        let is_taken = |part: &Element| {
            timeline.passages.iter().any(|other| {
                other.touches(part.index)
                    && overlap(&(other.frames.start..other.frames.end), &self.frames)
            })
        };
        let mut parts = timeline
            .lineage(cover)
            .take_while(|part| part.index >= cover_branch.index);
        is_direct(cover, cover_branch) && is_direct(side, side_branch) && !parts.any(is_taken)
    }

    /// Whether `cover` is an inset image with a cover of its own that stays in place.
    fn is_covered_in_place(
        &self,
        cover: &Footprint<'_>,
        side: &Footprint<'_>,
        candidates: &[&Footprint<'_>],
    ) -> bool {
        cover.is_footage()
            && !self.timeline.fills_canvas(cover.element)
            && candidates.iter().any(|upper| {
                overlap(&upper.frames, &self.frames)
                    && overlap(&upper.frames, &cover.frames)
                    && encloses(cover.ink, upper.bounds)
                    && !encloses(upper.bounds, cover.ink)
                    && upper.level > cover.level
                    && self.frames_with(upper, side).is_none()
            })
    }

    /// [`Cover::stays`]. `None`: it covers nothing of `side`. `carried` are the lower covers, with their sides.
    fn stays(
        &self,
        cover: &Footprint<'_>,
        side: &Footprint<'_>,
        carried: &[(&Footprint<'_>, &Footprint<'_>)],
    ) -> Option<bool> {
        let is_filter = cover.element.has_backdrop();
        let may_meet = |other: &Footprint<'_>, edges: Edges| {
            travels(cover) || travels(other) || intersection(edges, cover.bounds).is_some()
        };
        let inside = || self.all.iter().filter(|other| other.is_part_of(side));
        let subjects = || {
            let with_side = carried
                .iter()
                .filter(|(_, own)| own.element.index == side.element.index);
            inside()
                .chain(with_side.map(|(lower, _)| *lower))
                .filter(|other| other.is_footage() || is_filter && other.is_content())
                .filter(|other| overlap(&other.frames, &cover.frames))
        };
        if !subjects().any(|subject| may_meet(subject, subject.bounds)) {
            return None;
        }
        let during =
            self.frames.start.max(cover.frames.start)..self.frames.end.min(cover.frames.end);
        let is_floor = |other: &&Footprint<'_>| {
            !travels(cover)
                && encloses(other.ink, cover.bounds)
                && other.frames.start <= during.start
                && during.end <= other.frames.end
        };
        let floors = Vec::from_iter(inside().filter(is_floor));
        let is_under_side = |other: &Footprint<'_>| {
            let hides = |floor: &&Footprint<'_>| match floor.element.scene() {
                Some(scene) => scene.background_color.a == u8::MAX,
                None if is_filter => floor.opacity == Opacity::Opaque,
                None => floor.conceals(other.ink),
            };
            other.level < side.level && floors.iter().any(hides)
        };
        let time = |frame| self.timeline.time_of(frame);
        let (start, end) = (time(during.start), time(during.end));
        let mut stays = false;
        for other in self.all.iter().take_while(|one| one.level < cover.level) {
            let is_exposed = other.is_content()
                && may_meet(other, other.ink)
                && start.max(other.drawn.0) < end.min(other.drawn.1)
                && !other.is_part_of(self.from)
                && !other.is_part_of(self.to)
                && !is_under_side(other)
                && !carried.iter().any(|(lower, _)| other.is_part_of(lower));
            if is_exposed && other.opacity == Opacity::Opaque && other.level > side.level {
                // It belongs to an inset.
                (!is_floor(&other)).then_some(())?;
            }
            stays |= is_exposed;
        }
        (!stays || subjects().any(|subject| may_meet(subject, subject.ink))).then_some(stays)
    }
}

/// Whether a motion removes `cover`: its own, or that of a group without `clip`.
pub(crate) fn has_exit(timeline: &Timeline, cover: &Element, clip: &Element) -> bool {
    let composition = &timeline.composition;
    let groups_of = |element| {
        let outer = |inner: &&Group| {
            let mut groups = composition.groups.iter();
            groups.find(|group| group.member_ids.contains(&inner.id))
        };
        std::iter::successors(composition.group_of(element), outer).take(composition.groups.len())
    };
    cover.visual().is_some_and(motions::has_exit)
        || groups_of(cover).any(|group| {
            group.animations.iter().any(motions::is_exit)
                && groups_of(clip).all(|shared| shared.id != group.id)
        })
}

/// The covers of both sides of a transition.
pub(crate) fn of_passage<'a>(
    timeline: &'a Timeline,
    passage: &'a Passage,
) -> impl Iterator<Item = &'a Element> {
    let frames = passage.frames.start..passage.frames.end;
    let covers = timeline.covers.iter();
    covers
        .filter(move |cover| passage.touches(cover.side) && frames.contains(&cover.frames.start))
        .filter_map(|cover| timeline.composition.elements.get(cover.element))
}

/// Whether transitions draw `element` in `frame`, instead of its list.
pub(crate) fn is_carried(
    timeline: &Timeline,
    element: &Element,
    frame: FrameIndex,
    view: View<'_>,
) -> bool {
    let mut own = timeline
        .covers
        .iter()
        .filter(|cover| cover.element == element.index && cover.is_at(frame))
        .peekable();
    view.carries_covers && own.peek().is_some() && own.all(|cover| !cover.stays)
}

/// The layer that `draw` gives of the `side` of a transition, composited with its covers if it has any. `part` is the area of
/// the transition, in pixels.
pub(crate) fn with_covers(
    timeline: &Timeline,
    side: &Element,
    frame: FrameIndex,
    part: Rect,
    view: View<'_>,
    draw: impl Fn(View<'_>) -> Option<Layer>,
) -> Option<Layer> {
    let covers: Vec<&Element> = timeline
        .covers
        .iter()
        .filter(|cover| view.carries_covers && cover.side == side.index && cover.is_at(frame))
        .filter_map(|cover| timeline.composition.elements.get(cover.element))
        .collect();
    if covers.is_empty() {
        return draw(view);
    }
    let at = timeline.time_of(frame.0);
    let canvas = [0.0, 0.0, view.pixels().0, view.pixels().1];
    let bounds = covers.iter().chain([&side]).filter_map(|element| {
        let layer = timeline.viewed_layer(element, at, view)?;
        Some(timeline.layer_bounds(element, &layer, at).unwrap_or(canvas))
    });
    let area = clipped(bounds.fold(of_rect(part), both), view.pixels());
    let (inner, corner) = view.window(intersection(area, canvas)?);
    let mut stack = Vec::from_iter(draw(inner).map(|layer| Placed::of(layer, Some(side.index))));
    // A worker writes plans, so covers could form a cycle.
    let mut cover_view = inner;
    cover_view.carries_covers = false;
    for cover in covers {
        let Some((first, last)) = timeline.frames_of_element(cover) else {
            continue;
        };
        let held = FrameIndex(frame.0.clamp(first, last));
        let at = timeline.drawn_at(cover, at).unwrap_or(at);
        stack.extend(timeline.nodes_of(cover, held, at, cover_view));
    }
    let outer = Layer {
        transform: translation(corner),
        ..Layer::plain(Content::Shape, inner.pixels())
    };
    with_nested(outer, timeline.finish(stack, Rgba::NOTHING, inner))
}

/// The shapes, images and filters above `clip` in the lists around its plain scenes, from the bottom up.
pub(crate) fn outer<'a>(timeline: &'a Timeline, clip: &'a Element) -> Vec<&'a Element> {
    let scenes = timeline.composition.ancestors(clip);
    around(timeline, scenes.take_while(|one| is_open(one)))
}

/// Those above each of `scenes` in its list.
pub(crate) fn around<'a>(
    timeline: &'a Timeline,
    scenes: impl Iterator<Item = &'a Element>,
) -> Vec<&'a Element> {
    let composition = &timeline.composition;
    let mut covers = Vec::new();
    for scene in scenes {
        let mut above = Vec::from_iter(composition.children(scene.common().parent));
        above.retain(|other| {
            other.is_visible()
                && may_redact(other)
                && !other.is_mask()
                && !(other.is_footage() && timeline.fills_canvas(other))
                && timeline.order(other) > timeline.order(scene)
        });
        above.sort_by_key(|other| timeline.order(other));
        covers.append(&mut above);
    }
    covers
}

/// The `shots` that a transition without IDs may join, less those that cover another one throughout.
pub(crate) fn without_covers<'a>(timeline: &Timeline, shots: &[&'a Element]) -> Vec<&'a Element> {
    let frames = Vec::from_iter(shots.iter().map(|shot| {
        let (start, end) = timeline.span(shot)?;
        Some(timeline.frame_from(start)..timeline.frame_from(end))
    }));
    let bounds = |element: &Element| {
        let placement = timeline.placement(element)?;
        let (width, height) = placement.size;
        Some(placement.bounds(timeline.canvas_of(element), [0.0, 0.0, width, height]))
    };
    let is_over = |upper: usize, lower: usize| {
        let (own, clip) = (frames[upper].as_ref()?, frames[lower].as_ref()?);
        let (upper, lower) = (shots[upper], shots[lower]);
        let is_longer = own.start <= clip.start && clip.end <= own.end;
        let is_cover = (own == clip || is_longer && !upper.is_footage())
            && may_redact(upper)
            && timeline.order(upper) > timeline.order(lower);
        is_cover.then(|| intersection(bounds(upper)?, bounds(lower)?))?
    };
    let all = 0..shots.len();
    let footage = Vec::from_iter(all.clone().filter(|index| shots[*index].is_footage()));
    all.filter(|upper| {
        footage
            .iter()
            .all(|lower| is_over(*upper, *lower).is_none())
    })
    .map(|index| shots[index])
    .collect()
}
