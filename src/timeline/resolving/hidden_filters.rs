//! Backdrop filters that are below the footage that they are meant for.

use std::collections::BTreeMap;

use framelane_composition::{Element, Warning, WarningCode};

use crate::Timeline;
use crate::data::cuts::Span;
use crate::evaluating::footprint::is_redaction;
use crate::evaluating::footprint::{
    Footprint, Frames, Opacity, count, covers_most, encloses, overlap, shared, without,
};
use crate::evaluating::stack::Order;
use crate::evaluating::stacking::{Kinds, Stacking};

/// A filter rises past one element at a time, so that it stays below a cutaway. This bounds the work: the last step passes
/// all that still hide it.
const MAX_STEPS: usize = 4;

/// The sibling that each hidden filter goes directly above, by index, and a failure for each that cannot move.
pub(crate) fn raise(timeline: &Timeline) -> (BTreeMap<usize, usize>, Vec<Warning>) {
    let (mut raised, mut failures) = (BTreeMap::new(), Vec::new());
    let elements = &timeline.composition.elements;
    if !elements.iter().any(Element::has_backdrop) {
        return (raised, failures);
    }
    let stacking = Stacking::of(timeline);
    let filters = Vec::from_iter(
        stacking
            .all()
            .iter()
            .filter(|one| one.element.has_backdrop()),
    );
    for footprint in &filters {
        let mut filter = Filter::new(&stacking, footprint, stacking.share_of(filters.len()));
        for step in 1..=MAX_STEPS {
            let mut hiding = filter.hiding();
            hiding.retain(|footage| filter.can_pass(footage));
            let next = if step < MAX_STEPS {
                hiding.first()
            } else {
                hiding.last()
            };
            let Some([sibling, _]) =
                next.and_then(|next| timeline.stacked(next.element, footprint.element))
            else {
                break;
            };
            raised.insert(footprint.element.index, sibling.index);
            filter.level.pop();
            filter
                .level
                .extend(timeline.order_above(footprint.element, sibling));
        }
        let fixed = filter.hiding().into_iter();
        failures.extend(fixed.rev().find_map(|footage| {
            let frames =
                shared(&footage.own, &footprint.own).filter(|_| !filter.can_pass(footage))?;
            let span = (timeline.time_of(frames.start), timeline.time_of(frames.end));
            failure(timeline, footprint.element, footage.element, span)
        }));
    }
    (raised, failures)
}

/// The failure of a `filter` that `footage` hides during `span`.
pub(crate) fn failure(
    timeline: &Timeline,
    filter: &Element,
    footage: &Element,
    span: Span,
) -> Option<Warning> {
    let [upper, lower] = timeline.stacked(footage, filter)?;
    let message = format!(
        "the backdrop filter is below {}, and does not cover it; give {} a z_index above {}",
        footage.path(),
        lower.path(),
        upper.visual()?.z_index
    );
    Some(Warning::during(
        filter.path(),
        WarningCode::FilterHidden,
        span,
        &message,
    ))
}

/// Whether `element` is a redaction, and the opaque sibling with the index `cover` is an image that [`raise`] took for an
/// overlay, because only its file tells that it has no alpha channel.
pub(crate) fn is_behind_png(timeline: &Timeline, element: &Element, cover: usize) -> bool {
    let source = timeline.source_of(cover);
    source.is_some_and(|(_, info)| !info.is_opaque())
        && timeline.composition.elements[cover].common().parent == element.common().parent
        && is_redaction(timeline, element)
        && !timeline.fills_canvas(element)
}

struct Filter<'a> {
    timeline: &'a Timeline,
    footprint: &'a Footprint<'a>,
    is_redaction: bool,
    /// Its [`Footprint::level`] as it rises.
    level: Vec<Order>,
    /// What draws in its box during its time, from the bottom up.
    near: Vec<&'a Footprint<'a>>,
}

impl<'a> Filter<'a> {
    /// It is compared with at most `limit` of the nearest elements on either side, and of the topmost.
    fn new(stacking: &'a Stacking<'a>, footprint: &'a Footprint<'a>, limit: usize) -> Self {
        let timeline = stacking.timeline;
        let near = |ranks| {
            let near = stacking.near(Kinds::DRAWN, footprint.bounds, &footprint.own, ranks);
            near.filter(|other| {
                other.touches(footprint.bounds) && overlap(&other.own, &footprint.own)
            })
        };
        let mut above = near(stacking.above(footprint));
        let mut near = Vec::from_iter(near(0..footprint.rank()).rev().take(limit));
        near.extend(above.by_ref().take(limit));
        near.extend(above.rev().take(limit));
        near.sort_by_key(|other| other.rank());
        Self {
            timeline,
            footprint,
            is_redaction: is_redaction(timeline, footprint.element),
            level: footprint.level.clone(),
            near,
        }
    }

    /// Whether `other` is in the filter's list, or in a scene of that.
    fn shares_list(&self, other: &Footprint<'_>) -> bool {
        other.level.starts_with(&self.level[..self.level.len() - 1])
    }

    fn is_movable(&self) -> bool {
        !self.footprint.element.common().stated.has("z_index")
    }

    fn can_pass(&self, footage: &Footprint<'_>) -> bool {
        self.is_movable() && self.shares_list(footage)
    }

    /// The footage that hides the filter and is no cutaway, from the bottom up.
    fn hiding(&self) -> Vec<&'a Footprint<'a>> {
        let lower = self.near.partition_point(|other| other.level < self.level);
        let (below, above) = self.near.split_at(lower);
        let mut hiding = above.to_vec();
        hiding.retain(|other| other.is_footage() && self.is_hidden_by(other, below));
        let own = std::slice::from_ref(&self.footprint.own);
        let mut visible = without(own, hiding.iter().map(|other| other.own.clone()));
        if visible.is_empty() || hiding.is_empty() {
            return hiding;
        }
        let shown: u64 = visible.iter().map(count).sum();
        let is_mostly_hidden = 2 * shown < count(&self.footprint.own);
        // A cutaway interrupts the footage that the filter covers at other times.
        let mut covered = Vec::new();
        for footage in below.iter().rev().filter(|other| other.is_content()) {
            let rest = without(&visible, [footage.own.clone()]);
            covered.extend((rest != visible).then(|| footage.own.clone()));
            visible = rest;
        }
        let uncovered = without(own, covered);
        hiding.retain(|footage| {
            let is_cutaway = uncovered
                .iter()
                .all(|frames: &Frames| !overlap(frames, &footage.own));
            self.is_redaction && (!is_cutaway || is_mostly_hidden && self.can_pass(footage))
        });
        hiding
    }

    /// Whether the filter seems meant for `footage`, rather than for what is `below` it.
    fn is_hidden_by(&self, footage: &Footprint<'_>, below: &[&Footprint<'_>]) -> bool {
        let bounds = self.footprint.bounds;
        let below = || {
            below
                .iter()
                .rev()
                .filter(|other| overlap(&other.frames, &footage.frames))
        };
        let is_in_scene = |other: &&Footprint<'_>| {
            let depth = |one: &Footprint<'_>| {
                let levels = one.level.iter().zip(&self.level);
                levels.take_while(|(one, own)| one == own).count()
            };
            other.is_content() && depth(other) > depth(footage)
        };
        // A scene that holds both the filter and its subject is hidden as a whole.
        if self.level.len() > 1 && below().any(is_in_scene)
            || !self.is_redaction && !self.shares_list(footage)
        {
            return false;
        }
        let (width, height) = self.timeline.canvas();
        let background = self.timeline.background.map(|_| [0.0, 0.0, width, height]);
        if self.is_redaction && below().next().is_none() && background.is_none() {
            return true;
        }
        let lower = below().find(|other| other.is_footage());
        let lower = lower.map(|other| other.ink).or(background);
        let is_enclosed = encloses(footage.ink, bounds);
        // Such as the blurred background of a portrait video.
        let is_plate = encloses(bounds, footage.ink) && (lower.is_some() || !is_enclosed);
        let is_solid = match lower {
            // A guess moves a filter, but fails no request.
            Some(lower) if self.can_pass(footage) => footage.conceals(lower),
            Some(_) => footage.opacity == Opacity::Opaque,
            None => footage.opacity != Opacity::Sheer,
        };
        is_solid
            && !is_plate
            && (is_enclosed || self.is_redaction && covers_most(footage.ink, bounds))
    }
}
