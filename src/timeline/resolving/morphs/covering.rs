//! Stops the pairs that would move footage or text from under a cover.

use std::collections::BTreeMap;

use framelane_composition::Element;

use super::{Survey, is_at_cut};
use crate::data::layout;
use crate::data::layout::Edges;
use crate::data::passages::Obstacle;
use crate::evaluating::drawn::{both, grown, intersection};
use crate::evaluating::footprint::is_redaction;
use crate::evaluating::footprint::{Footprint, covers_most, overlap};
use crate::evaluating::morph::Places;
use crate::evaluating::stacking::{EVERYWHERE, Stacking};
use crate::resolving::covers::{self, Edge};
use crate::scene::Homography;

/// Neighbours that overlap by fewer pixels only abut.
const TOLERANCE: f64 = 0.5;

/// Where an element is in the sampled frames of a morph.
struct Trace<'a> {
    element: &'a Element,
    /// Its content in its box, and the transform of that to the canvas.
    boxes: Vec<(Edges, Homography)>,
    /// The bounds of all of those.
    bounds: Edges,
}

impl<'a> Trace<'a> {
    fn of(element: &'a Element, samples: &mut [Places<'_>]) -> Option<Self> {
        let places = samples.iter_mut().filter_map(|places| places.of(element));
        let boxes = Vec::from_iter(places.map(|place| (place.posed.content, place.transform)));
        let bounds = boxes.iter().map(|(edges, transform)| {
            layout::finite_bounds(transform, *edges).unwrap_or(EVERYWHERE)
        });
        Some(Self {
            element,
            bounds: bounds.reduce(both)?,
            boxes,
        })
    }

    /// Whether it may be hiding a part of `subject`, if it is above that.
    fn hides(&self, subject: &Self) -> bool {
        let overlaps = || {
            let mut frames = self.boxes.iter().zip(&subject.boxes);
            frames.any(|(own, other)| reaches(own, other) && reaches(other, own))
        };
        // An image over a text is a design, as is a shape that only crosses it.
        let is_meant = || {
            subject.element.is_footage()
                || self.element.has_backdrop()
                || !self.element.is_footage()
                    && (covers_most(self.bounds, subject.bounds)
                        || covers_most(subject.bounds, self.bounds))
        };
        intersection(self.bounds, subject.bounds).is_some() && is_meant() && overlaps()
    }
}

/// Whether no side of the second box separates the first from it.
fn reaches((edges, transform): &(Edges, Homography), other: &(Edges, Homography)) -> bool {
    let inverse = other.1.inverse();
    let bounds = inverse.and_then(|back| layout::finite_bounds(&transform.then(&back), *edges));
    let inner = grown(other.0, (-TOLERANCE, -TOLERANCE));
    bounds.is_none_or(|bounds| (0..2).all(|n| bounds[n] < inner[n + 2] && inner[n] < bounds[n + 2]))
}

/// Adds the obstacles in one `side`. `redactions` are those of the whole composition, which count even if they stay in place.
pub(super) fn find(
    survey: &mut Survey<'_>,
    stacking: &Stacking<'_>,
    side: &Element,
    redactions: &[&Element],
) -> Option<()> {
    let timeline = survey.timeline;
    let passage = survey.passage;
    let frames = passage.frames.start..passage.frames.end;
    let is_drawn = |one: &Footprint<'_>| overlap(&one.drawn, &frames);
    let redactions = redactions.iter().filter_map(|one| stacking.get(one));
    let stays = |redaction: &Footprint<'_>| (redaction.element.index, Obstacle::Covering);
    survey
        .obstacles
        .extend(redactions.filter(|one| is_drawn(one)).map(stays));

    let own = stacking.get(side)?;
    let other_side = stacking.at(passage.from + passage.to - side.index)?;
    let edge = if side.index == passage.from {
        Edge::Last
    } else {
        Edge::First
    };
    let is_carried = |part: &Element| {
        let mut carried = timeline.carried.of_element(part.index).iter();
        carried.any(|one| one.side == side.index && frames.contains(&one.frames.start))
    };
    let counts = |cover: &Footprint<'_>| {
        let element = cover.element;
        let is_inner = cover.is_part_of(own)
            && is_at_cut(timeline, passage, side, element)
            && !(edge == Edge::Last && covers::has_exit(timeline, element));
        is_drawn(cover)
            && !cover.is_part_of(other_side)
            && (is_inner
                || timeline.lineage(element).any(is_carried)
                || is_redaction(timeline, element))
    };
    let samples = survey.samples.iter();
    let mut samples = Vec::from_iter(samples.map(|frame| Places::new(timeline, None, *frame)));
    let mut traces = BTreeMap::new();
    let cut = edge.of(&own.frames);
    let shown = frames.start.min(cut)..frames.end.max(cut + 1);
    for subject in stacking
        .parts(own)
        .iter()
        .filter(|one| one.is_content() && is_drawn(one))
    {
        let is_paired = |part: &Element| survey.paired.contains(&part.index);
        let trace = timeline.lineage(subject.element).any(is_paired);
        let Some(trace) = trace
            .then(|| Trace::of(subject.element, &mut samples))
            .flatten()
        else {
            continue;
        };
        let covers =
            covers::above(stacking, subject, EVERYWHERE, &shown).filter(|cover| counts(cover));
        let mut tied = Vec::new();
        for cover in covers {
            let upper = traces
                .entry(cover.rank())
                .or_insert_with(|| Trace::of(cover.element, &mut samples));
            let Some(upper) = upper.as_ref().filter(|upper| upper.hides(&trace)) else {
                continue;
            };
            // A label or an inset counts if it is on footage. One that the request pairs is meant to move off.
            let whole = covers::whole(stacking, cover, subject, edge);
            let is_on_footage = subject.is_footage()
                && (covers_most(trace.bounds, upper.bounds)
                    || covers_most(upper.bounds, trace.bounds));
            let is_free = is_paired(whole.element) || is_paired(cover.element);
            if cover.element.has_backdrop()
                || covers::is_graphic(stacking, whole)
                || is_on_footage && !is_free
            {
                tied.push(cover.element);
            }
        }
        for cover in tied {
            tie(survey, subject.element, cover);
        }
    }
    Some(())
}

/// Keeps `subject` in place within the list that also holds `cover`.
fn tie(survey: &mut Survey<'_>, subject: &Element, cover: &Element) -> Option<()> {
    let timeline = survey.timeline;
    let [lower, upper] = timeline.stacked(subject, cover)?;
    let up_to = |element: &Element, branch: &Element| {
        let lineage = timeline.lineage(element).map(|part| part.index);
        Vec::from_iter(lineage.take_while(|index| *index >= branch.index))
    };
    let holding_cover = up_to(cover, upper);
    let holding_subject = up_to(subject, lower);
    // A request that names both expects them to move together.
    let mut holding = holding_subject.iter();
    if holding.any(|index| survey.moving.contains(index)) {
        for index in holding_cover {
            survey.obstacles.entry(index).or_insert(Obstacle::Covering);
        }
    }
    for index in holding_subject {
        survey.obstacles.insert(index, Obstacle::Cover(cover.index));
    }
    let shared = timeline.composition.ancestors(lower);
    survey.rigid.extend(shared.map(|scene| scene.index));
    Some(())
}
