//! The covers of the two sides of each transition: those that are drawn into their side, and those that stay in place.

use std::collections::{BTreeMap, BTreeSet};

use framelane_composition::ElementKind;
use framelane_types::FrameRange;

use super::covers::{self, Cover, Edge, Subject};
use crate::data::holds::{HeldElements, Hold, Motions};
use crate::data::passages::{Carried, CarriedCovers};
use crate::evaluating::carried::into_side;
use crate::evaluating::footprint;
use crate::evaluating::footprint::is_redaction;
use crate::evaluating::footprint::{
    Footprint, Frames, Opacity, encloses, meet, overlap, shared, spans,
};
use crate::evaluating::stacking::{EVERYWHERE, Kinds, Stacking};
use crate::{Passage, Timeline};

/// Bounds the layers of a frame in which many transitions happen below many covers.
const MAX_PER_ELEMENT: usize = 4;

/// The covers that transitions carry, and the timeline's holds with those that covers need for the outgoing handles.
pub(crate) fn find(timeline: &Timeline) -> (CarriedCovers, HeldElements) {
    let mut all = CarriedCovers::default();
    let mut held = timeline.holds.clone();
    if timeline.passages.is_empty() {
        return (all, held);
    }
    let stacking = Stacking::of(timeline);
    let mut budget = MAX_PER_ELEMENT * timeline.composition.elements.len();
    for passage in &timeline.passages {
        let Some(join) = Join::new(&stacking, passage) else {
            continue;
        };
        let (carried, staying) = join.covers();
        for one in carried.into_iter().take(budget) {
            all.elements.entry(one.element).or_default().push(one);
            all.sides.entry(one.side).or_default().push(one);
            budget -= 1;
        }
        let end = timeline.time_of(passage.frames.end);
        for (cover, until) in covers::staying(&stacking, join.from, staying, end) {
            let motions = Motions::ExitDelayed;
            held.extend(timeline, cover.element, Hold { until, motions });
        }
    }
    (all, held)
}

/// How a cover of one side goes through the transition.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Course {
    /// It belongs to that side, or the transition would lift the side over it.
    Carried,
    /// It spans the cut, or cannot be drawn on the canvas of that side.
    InPlace,
    /// It is an inset under a cover that stays in place.
    Pinned,
}

struct SideCover<'a> {
    cover: Cover<'a>,
    side: &'a Footprint<'a>,
    edge: Edge,
    course: Course,
}

/// A transition with its two sides.
struct Join<'a> {
    stacking: &'a Stacking<'a>,
    timeline: &'a Timeline,
    passage: &'a Passage,
    frames: Frames,
    from: &'a Footprint<'a>,
    to: &'a Footprint<'a>,
}

impl<'a> Join<'a> {
    fn new(stacking: &'a Stacking<'a>, passage: &'a Passage) -> Option<Self> {
        Some(Self {
            stacking,
            timeline: stacking.timeline,
            passage,
            frames: passage.frames.start..passage.frames.end,
            from: stacking.at(passage.from)?,
            to: stacking.at(passage.to)?,
        })
    }

    /// What is carried, each side's from the bottom up, and the outgoing covers that must last until the transition ends.
    fn covers(&self) -> (Vec<Carried>, Vec<Cover<'a>>) {
        let mut covers = self.of_side(self.from, Edge::Last);
        covers.append(&mut self.of_side(self.to, Edge::First));
        if covers.is_empty() {
            return (Vec::new(), Vec::new());
        }
        self.pin(&mut covers);
        let outside = self.outside(&covers, Kinds::CONTENT);
        let is_native = !self.timeline.composition.is_hosted();
        let shows_handle = is_native && !covers::has_exit(self.timeline, self.from.element);
        // The handle of an image shows only what an exit has uncovered already.
        let mut outgoing = self.stacking.parts(self.from).iter();
        let plays_on = outgoing.any(|part| matches!(part.element.kind, ElementKind::Video(_)));
        let mut carried = BTreeMap::new();
        let mut staying = Vec::new();
        for SideCover {
            cover,
            side,
            edge,
            course,
        } in covers
        {
            let own = cover.footprint;
            let lead = self.frames.start..own.frames.start;
            let (limit, stays) = match course {
                Course::Carried => match self.stays(&cover, side, &outside) {
                    Some(stays) => (self.frames.clone(), stays),
                    None => continue,
                },
                Course::InPlace
                    if is_native
                        && edge == Edge::First
                        && !lead.is_empty()
                        && self.is_reachable(own, side)
                        && !cover.has_predecessor(self.stacking, side, &lead) =>
                {
                    (lead, false)
                }
                Course::InPlace | Course::Pinned => (0..0, false),
            };
            let texts = cover.texts.iter().copied().filter(|text| {
                let is_on_it = edge == Edge::Last || text.frames.start >= own.frames.start;
                is_native && is_on_it && self.is_reachable(text, side)
            });
            let parts = Vec::from_iter(texts.chain([own]));
            for part in &parts {
                let frames = shared(&with_handles(&part.frames, &side.frames), &limit);
                let Some(frames) = frames.and_then(|own| FrameRange::new(own.start, own.end))
                else {
                    continue;
                };
                let (element, side) = (part.element.index, side.element.index);
                carried.insert(
                    (side, part.rank()),
                    Carried {
                        element,
                        side,
                        frames,
                        stays,
                    },
                );
            }
            let needs_hold = course != Course::Carried
                || plays_on && parts.iter().any(|part| self.has_exit(part));
            if shows_handle && edge == Edge::Last && needs_hold {
                staying.push(cover);
            }
        }
        (carried.into_values().collect(), staying)
    }

    fn of_side(&self, side: &'a Footprint<'a>, edge: Edge) -> Vec<SideCover<'a>> {
        let frame = edge.of(&side.frames);
        let shown = self.frames.start.min(frame)..self.frames.end.max(frame + 1);
        let Some(edges) = self.stacking.hull(side, Kinds::CONTENT, &shown) else {
            return Vec::new();
        };
        let subject = Subject {
            footprint: side,
            edges,
            edge,
            frame,
            shown,
        };
        let covers = covers::of(self.stacking, &subject).into_iter();
        let with_course = |cover: Cover<'a>| {
            let own = cover.footprint;
            let is_allowed = !self.timeline.composition.is_hosted()
                || cover.is_graphic(self.stacking) && !(edge == Edge::Last && self.has_exit(own));
            let is_carried = is_allowed
                && (self.is_tied(&own.frames, &side.frames, edge)
                    || self.is_raised_above(own, side))
                && self.is_reachable(own, side);
            let course = if is_carried {
                Course::Carried
            } else {
                Course::InPlace
            };
            SideCover {
                cover,
                side,
                edge,
                course,
            }
        };
        covers
            .filter(|cover| !self.is_in_transition(cover.footprint, side))
            .map(with_course)
            .collect()
    }

    /// Whether a cover with the frames `own` belongs to a side with the frames `clip` alone. One that outlasts its whole
    /// clip by less than the handle does.
    fn is_tied(&self, own: &Frames, clip: &Frames, edge: Edge) -> bool {
        let is_overlap = *own == (self.to.frames.start..self.from.frames.end);
        let (shares_edge, ends_within) = match edge {
            Edge::Last => (own.end == clip.end, own.end < self.frames.end),
            Edge::First => (own.start == clip.start, own.start > self.frames.start),
        };
        shares_edge && !is_overlap || spans(own, clip) && (shares_edge || ends_within)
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

    /// Whether `cover` can be drawn on the canvas of `side`, and no transition takes it meanwhile.
    fn is_reachable(&self, cover: &'a Footprint<'a>, side: &'a Footprint<'a>) -> bool {
        let timeline = self.timeline;
        let is_direct = |one: &'a Footprint<'a>, other: &Footprint<'_>| {
            let scenes = self.stacking.ancestors(one);
            scenes
                .take_while(|scene| !other.is_part_of(scene))
                .all(|scene| footprint::is_open(scene.element))
        };
        let is_mapped = |frame| {
            into_side(
                timeline,
                cover.element,
                side.element,
                timeline.time_of(frame),
            )
            .is_some()
        };
        let has_canvas = is_direct(side, cover)
            || !timeline.composition.is_hosted()
                && is_mapped(self.frames.start)
                && is_mapped(self.frames.end - 1);
        has_canvas && is_direct(cover, side) && !self.is_in_transition(cover, side)
    }

    /// Whether `cover`, or a scene around it that does not hold `side`, is a side of a transition meanwhile.
    fn is_in_transition(&self, cover: &'a Footprint<'a>, side: &Footprint<'_>) -> bool {
        let lineage = std::iter::once(cover).chain(self.stacking.ancestors(cover));
        lineage
            .take_while(|part| !side.is_part_of(part))
            .flat_map(|part| self.stacking.passages_of(part.element.index))
            .any(|other| overlap(&(other.frames.start..other.frames.end), &self.frames))
    }

    fn has_exit(&self, cover: &Footprint<'_>) -> bool {
        let mut parts = self.stacking.parts(cover).iter();
        parts.any(|part| covers::has_exit(self.timeline, part.element))
    }

    /// The elements of `kinds` that are drawn during the transition, and are neither in it nor carried.
    fn outside(&self, covers: &[SideCover<'a>], kinds: Kinds) -> Vec<&'a Footprint<'a>> {
        let carried = covers.iter().filter(|one| one.course == Course::Carried);
        let carried = carried.flat_map(|one| one.cover.texts.iter().chain([&one.cover.footprint]));
        let carried = BTreeSet::from_iter(carried.flat_map(|part| part.parts.clone()));
        let all = 0..self.stacking.all().len();
        let near = self.stacking.near(kinds, EVERYWHERE, &self.frames, all);
        near.filter(|other| overlap(&other.drawn, &self.frames) && !carried.contains(&other.rank()))
            .filter(|other| !other.is_part_of(self.from) && !other.is_part_of(self.to))
            .collect()
    }

    /// Keeps the insets in place that have a cover of their own which is not drawn into their side.
    fn pin(&self, covers: &mut [SideCover<'a>]) {
        let in_place = self.outside(covers, Kinds::COVER);
        for one in covers {
            let own = one.cover.footprint;
            let mut upper = in_place
                .iter()
                .rev()
                .take_while(|upper| upper.rank() > own.rank());
            let is_pinned = own.is_footage()
                && !self.timeline.fills_canvas(own.element)
                && upper.any(|upper| {
                    encloses(own.ink, upper.bounds)
                        && !encloses(upper.bounds, own.ink)
                        && overlap(&upper.frames, &own.frames)
                });
            if is_pinned {
                one.course = Course::Pinned;
            }
        }
    }

    /// [`Carried::stays`], given the content `outside` the transition. `None`: it belongs to an inset among that.
    fn stays(
        &self,
        cover: &Cover<'_>,
        side: &'a Footprint<'a>,
        outside: &[&Footprint<'_>],
    ) -> Option<bool> {
        let own = cover.footprint;
        let during = shared(&self.frames, &own.frames).unwrap_or(0..0);
        let is_floor = |other: &Footprint<'_>| {
            !own.travels && encloses(other.ink, cover.edges) && spans(&other.frames, &during)
        };
        let is_under_side = |other: &Footprint<'_>| {
            let hides = |floor: &Footprint<'_>| match floor.element.scene() {
                Some(scene) => scene.background_color.a == u8::MAX,
                None if own.element.has_backdrop() => floor.opacity == Opacity::Opaque,
                None => floor.conceals(other.ink),
            };
            let mut parts = self.stacking.parts(side).iter();
            other.rank() < side.rank() && parts.any(|floor| is_floor(floor) && hides(floor))
        };
        let lower = &outside[..outside.partition_point(|other| other.rank() < own.rank())];
        let is_inset = |other: &&Footprint<'_>| {
            other.opacity == Opacity::Opaque && other.rank() > side.rank() && is_floor(other)
        };
        if !during.is_empty() && lower.iter().any(is_inset) {
            return None;
        }
        let mut scenes = self
            .stacking
            .ancestors(side)
            .take_while(|scene| !own.is_part_of(scene));
        let is_cut_off = scenes.any(|scene| {
            !footprint::is_open(scene.element) && !encloses(scene.bounds, cover.edges)
        });
        Some(
            is_cut_off
                || lower.iter().any(|other| {
                    (own.travels || other.travels || meet(other.ink, cover.edges))
                        && overlap(&other.drawn, &during)
                        && !is_under_side(other)
                }),
        )
    }
}

/// The frames `own` of a cover, and the handles beyond each edge of its `clip` that it reaches.
fn with_handles(own: &Frames, clip: &Frames) -> Frames {
    let start = if own.start <= clip.start {
        0
    } else {
        own.start
    };
    let end = if own.end >= clip.end {
        u64::MAX
    } else {
        own.end
    };
    start..end
}
