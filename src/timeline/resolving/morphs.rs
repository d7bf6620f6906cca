//! The elements that each `morph` pairs, and those of them that may only dissolve.

mod covering;

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::ops::RangeInclusive;

use framelane_composition::{Element, Warning, WarningCode};
use framelane_types::FrameIndex;

use crate::data::passages::{Morph, Obstacle};
use crate::evaluating::footprint::is_redaction;
use crate::evaluating::morph::Places;
use crate::evaluating::stacking::Stacking;
use crate::{Passage, Timeline};

/// The frames of a morph in which tilts and covers are looked for, so that a pair does not stop halfway.
const SAMPLES: u64 = 5;

/// What is known about the pairs of a morph while it is resolved.
struct Survey<'a> {
    timeline: &'a Timeline,
    passage: &'a Passage,
    samples: Vec<FrameIndex>,
    paired: BTreeSet<usize>,
    /// The paired elements whose two poses differ.
    moving: BTreeSet<usize>,
    obstacles: BTreeMap<usize, Obstacle>,
    rigid: BTreeSet<usize>,
}

/// Needs the timeline's passages, holds and covers.
pub(crate) fn find(timeline: &Timeline) -> Vec<Morph> {
    let is_morph = |passage: &&Passage| {
        let transition = timeline.transition_of(passage);
        transition.is_some_and(|transition| transition.kind.is_morph())
    };
    let passages = Vec::from_iter(timeline.passages.iter().filter(is_morph));
    if passages.is_empty() {
        return Vec::new();
    }
    let mut redactions = Vec::from_iter(&timeline.composition.elements);
    redactions.retain(|one| one.is_visible() && is_redaction(timeline, one));
    let stacking = Stacking::of(timeline);
    passages
        .into_iter()
        .map(|passage| resolve(&stacking, passage, &redactions))
        .collect()
}

fn resolve(stacking: &Stacking<'_>, passage: &Passage, redactions: &[&Element]) -> Morph {
    let timeline = stacking.timeline;
    let mut pairs = matched(timeline, passage);
    let frames = passage.frames;
    let sample = |n: u64| FrameIndex(frames.start + (frames.count() - 1) * n / (SAMPLES - 1));
    let mut survey = Survey {
        timeline,
        passage,
        samples: (0..SAMPLES).map(sample).collect(),
        paired: pairs.iter().flatten().copied().collect(),
        moving: BTreeSet::new(),
        obstacles: BTreeMap::new(),
        rigid: BTreeSet::new(),
    };
    let is_matched = !pairs.is_empty();
    if is_matched {
        survey.compare_poses(&pairs);
        for side in [passage.from, passage.to] {
            let side = &timeline.composition.elements[side];
            survey.find_masks_and_transitions(side);
            covering::find(&mut survey, stacking, side, redactions);
        }
    }
    let obstacle = |pair: &[usize; 2]| {
        let mut sides = pair.iter();
        sides.find_map(|index| Some((*index, *survey.obstacles.get(index)?)))
    };
    let mut stopped = Vec::from_iter(pairs.iter().filter_map(obstacle));
    stopped.retain(|(index, _)| survey.moving.contains(index));
    pairs.retain(|pair| obstacle(pair).is_none());
    Morph {
        passage: *passage,
        pairs,
        rigid: survey.rigid,
        stopped,
        is_matched,
    }
}

/// A side of a transition and its visible descendants, in their written order.
fn parts<'a>(timeline: &'a Timeline, side: &'a Element) -> impl Iterator<Item = &'a Element> {
    let later = timeline.composition.elements.iter().skip(side.index + 1);
    let descendants = later.take_while(|element| element.common().parent >= Some(side.index));
    std::iter::once(side)
        .chain(descendants)
        .filter(|element| element.is_visible())
}

/// Whether `element` is in the last frame of the outgoing `side`, or in the first of the incoming one.
fn is_at_cut(timeline: &Timeline, passage: &Passage, side: &Element, element: &Element) -> bool {
    let frames = timeline.frames_of_element(element);
    let frames = frames.zip(timeline.frames_of_element(side));
    frames.is_some_and(|((first, last), side_frames)| {
        let edge = if side.index == passage.from {
            side_frames.1
        } else {
            side_frames.0
        };
        (first..=last).contains(&edge)
    })
}

/// The elements with equal names.
fn matched(timeline: &Timeline, passage: &Passage) -> Vec<[usize; 2]> {
    let composition = &timeline.composition;
    let named = |side: usize| {
        let side = &composition.elements[side];
        parts(timeline, side).filter_map(move |element| {
            let name = element.morph_name()?;
            let is_drawn = !composition.is_part_of_mask(element)
                && (!element.is_blank() || element.shows_overflow());
            (is_drawn && is_at_cut(timeline, passage, side, element))
                .then_some((name, element.index))
        })
    };
    let mut incoming = BTreeMap::<&str, VecDeque<usize>>::new();
    for (name, index) in named(passage.to) {
        incoming.entry(name).or_default().push_back(index);
    }
    named(passage.from)
        .filter_map(|(name, index)| Some([index, incoming.get_mut(name)?.pop_front()?]))
        .collect()
}

impl Survey<'_> {
    fn compare_poses(&mut self, pairs: &[[usize; 2]]) {
        let list = self.timeline.list_of(self.passage);
        for frame in &self.samples {
            let mut places = Places::new(self.timeline, list, *frame);
            for pair in pairs {
                let poses = places.poses(*pair);
                if poses.is_none_or(|[from, to]| from.differs(&to)) {
                    self.moving.extend(pair);
                }
                if poses.is_none() {
                    self.obstacles.insert(pair[0], Obstacle::Tilt);
                }
            }
        }
    }

    /// The frames of `side` that the morph shows.
    fn shown_frames(&self, side: &Element) -> Option<RangeInclusive<u64>> {
        let (first, last) = self.timeline.frames_of_element(side)?;
        let frames = self.passage.frames;
        Some(frames.start.clamp(first, last)..=(frames.end - 1).clamp(first, last))
    }

    fn find_masks_and_transitions(&mut self, side: &Element) -> Option<()> {
        let timeline = self.timeline;
        let shown = self.shown_frames(side)?;
        let passages = timeline.passages.iter();
        let concurrent = passages
            .filter(|one| one.frames.start <= *shown.end() && *shown.start() < one.frames.end);
        let mut inner_sides = BTreeSet::from_iter(concurrent.flat_map(|one| [one.from, one.to]));
        inner_sides.remove(&side.index);
        for element in parts(timeline, side) {
            let Some(visual) = element.visual() else {
                continue;
            };
            let obstacle = match visual.mask {
                Some(_) => Obstacle::Mask,
                None if inner_sides.contains(&element.index) => Obstacle::Transition,
                None => continue,
            };
            let scenes = timeline.composition.ancestors(element);
            self.rigid.extend(scenes.map(|scene| scene.index));
            // An inverted mask hides a part of its scene, as a cover would.
            let stops_content = obstacle == Obstacle::Transition || visual.mask_mode.is_inverted();
            let count = if stops_content { usize::MAX } else { 1 };
            let stopped = parts(timeline, element).take(count);
            self.obstacles
                .extend(stopped.map(|part| (part.index, obstacle)));
        }
        Some(())
    }
}

impl Timeline {
    /// Whether a morph moves `element`, or a scene around it.
    pub(crate) fn is_morphed(&self, element: &Element) -> bool {
        let mut pairs = self.morphs.iter().flat_map(|morph| &morph.pairs);
        pairs.any(|pair| self.lineage(element).any(|part| pair.contains(&part.index)))
    }
}

/// Warnings about morphs without a pair and, if all bounds are known, about pairs that only dissolve.
pub(crate) fn warnings(timeline: &Timeline, has_bounds: bool) -> Vec<Warning> {
    const REMEDY: &str = "to move both, give the name to a box that holds them";
    let composition = &timeline.composition;
    let mut warnings = Vec::new();
    for Morph { passage, .. } in timeline.morphs.iter().filter(|morph| !morph.is_matched) {
        let message = format!(
            "the morph from {} to {} only dissolves: give equal values of morph_name to an element that lasts until the \
             first ends, and to one that starts with the second",
            composition.path_of(passage.from),
            composition.path_of(passage.to)
        );
        let path = composition.transition_path(timeline.list_of(passage), passage.transition);
        warnings.push(Warning::of(path, WarningCode::FieldWithoutEffect, message));
    }
    let stopped = timeline.morphs.iter().flat_map(|morph| &morph.stopped);
    let stopped = BTreeMap::from_iter(stopped.copied().filter(|_| has_bounds));
    for (element, obstacle) in stopped {
        let reason = match obstacle {
            Obstacle::Tilt => "it or its partner is tilted or skewed".to_owned(),
            Obstacle::Transition => "it is in another transition meanwhile".to_owned(),
            Obstacle::Mask => format!("it would move away from a mask; {REMEDY}"),
            Obstacle::Covering => format!("it may be hiding a part of what is below it; {REMEDY}"),
            Obstacle::Cover(cover) => format!(
                "it would move away from {}, which may be hiding a part of it; {REMEDY}",
                composition.path_of(cover)
            ),
        };
        warnings.push(Warning::of(
            format!("{}.morph_name", composition.path_of(element)),
            WarningCode::FieldWithoutEffect,
            format!("the element only dissolves in its morph, because {reason}"),
        ));
    }
    warnings
}
