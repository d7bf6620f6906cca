//! Stops the pairs that would move footage or text from under a cover.

use std::collections::{BTreeMap, BTreeSet};

use super::{Obstacle, Survey, is_at_cut, parts};
use crate::composition::{Element, ElementKind};
use crate::scene::Homography;
use crate::timeline::Timeline;
use crate::timeline::checking::footprint::covers_most;
use crate::timeline::evaluating::drawn::{Edges, both, grown, intersection};
use crate::timeline::evaluating::layout;
use crate::timeline::evaluating::morph::Places;
use crate::timeline::evaluating::scenes::may_redact;
use crate::timeline::resolving::covers::{can_cover, has_exit, is_open};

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
        const EVERYWHERE: Edges = [f64::MIN, f64::MIN, f64::MAX, f64::MAX];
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
pub(super) fn find(survey: &mut Survey<'_>, side: &Element, redactions: &[&Element]) {
    let timeline = survey.timeline;
    let passage = survey.passage;
    let start = timeline.time_of(passage.frames.start);
    let end = timeline.time_of(passage.frames.end);
    let is_drawn = |element: &&Element| {
        let span = timeline.drawn_span(element);
        span.is_some_and(|(from, to)| from < end && start < to)
            && !timeline.composition.is_part_of_mask(element)
    };
    let is_in =
        |element: &Element, scene: usize| timeline.lineage(element).any(|part| part.index == scene);
    let other_side = passage.from + passage.to - side.index;
    let redactions = redactions.iter().copied();
    let redactions = Vec::from_iter(redactions.filter(is_drawn));
    let stays = |redaction: &&Element| (redaction.index, Obstacle::Covering);
    survey.obstacles.extend(redactions.iter().map(stays));

    let carried = timeline.covers.iter().filter(|cover| {
        cover.side == side.index
            && (passage.frames.start..passage.frames.end).contains(&cover.frames.start)
    });
    let carried = carried.filter_map(|cover| timeline.composition.elements.get(cover.element));
    let inner = parts(timeline, side).filter(|element| {
        is_painted_cover(timeline, element)
            && is_at_cut(timeline, passage, side, element)
            && !(side.index == passage.from && has_exit(timeline, element, side))
    });
    let covers = inner.filter(is_drawn).chain(carried).chain(redactions);
    let covers = covers.filter(|cover| !is_in(cover, other_side));
    let covers = BTreeMap::from_iter(covers.map(|cover| (cover.index, cover)));
    if covers.is_empty() {
        return;
    }

    let samples = survey.samples.iter();
    let mut samples = Vec::from_iter(samples.map(|frame| Places::new(timeline, None, *frame)));
    let mut trace = |element| Trace::of(element, &mut samples);
    let covers = Vec::from_iter(covers.into_values().filter_map(&mut trace));
    let subjects = parts(timeline, side).filter(|element| {
        let mut lineage = timeline.lineage(element);
        (element.is_footage() || matches!(element.kind, ElementKind::Text(_)))
            && lineage.any(|part| survey.paired.contains(&part.index))
    });
    let subjects = Vec::from_iter(subjects.filter(is_drawn).filter_map(&mut trace));
    // The shapes in a box with text are no covers of what is outside it.
    let closed = parts(timeline, side)
        .filter(|part| part.scene().is_some() && !is_open(part) && !can_cover(timeline, part));
    let closed = BTreeSet::from_iter(closed.map(|scene| scene.index));
    for subject in &subjects {
        for cover in covers.iter().filter(|cover| cover.hides(subject)) {
            tie(survey, subject.element, cover.element, &closed);
        }
    }
}

/// Whether it is a shape, an image, a filter, or the background of a box that amounts to a shape.
fn is_painted_cover(timeline: &Timeline, element: &Element) -> bool {
    let scene = element.scene();
    let has_background = scene.is_some_and(|scene| scene.background_color.a > 0);
    may_redact(element) || has_background && can_cover(timeline, element)
}

/// Keeps `subject` in place within the list that also holds `cover`, if that is above it.
fn tie(
    survey: &mut Survey<'_>,
    subject: &Element,
    cover: &Element,
    closed: &BTreeSet<usize>,
) -> Option<()> {
    let timeline = survey.timeline;
    let [lower, upper] = timeline.stacked(subject, cover)?;
    let up_to = |element: &Element, branch: &Element| {
        let lineage = timeline.lineage(element).map(|part| part.index);
        Vec::from_iter(lineage.take_while(|index| *index >= branch.index))
    };
    if timeline.order(lower) >= timeline.order(upper) {
        return None;
    }
    let holding_cover = up_to(cover, upper);
    if !cover.has_backdrop() && holding_cover.iter().any(|index| closed.contains(index)) {
        return None;
    }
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
