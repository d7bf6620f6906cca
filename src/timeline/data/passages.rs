//! The frames of each transition, the covers that it carries, and the pairs of a morph.

use std::collections::BTreeMap;
use std::collections::BTreeSet;

use framelane_types::{FrameIndex, FrameRange};
use serde::{Deserialize, Serialize};

use crate::Timeline;

/// A change on the output's timeline.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Passage {
    /// Index in the transitions of the elements' scene, or of the composition.
    pub transition: usize,
    /// The element that leaves.
    pub from: usize,
    /// The element that comes.
    pub to: usize,
    /// When it happens.
    pub frames: FrameRange,
}

impl Passage {
    pub(crate) fn touches(&self, element: usize) -> bool {
        self.from == element || self.to == element
    }

    /// 0 on the first frame, under 1 on the last one.
    #[expect(clippy::cast_precision_loss, reason = "frames of one change")]
    pub(crate) fn progress(&self, frame: FrameIndex) -> f64 {
        (frame.0 - self.frames.start) as f64 / self.frames.count() as f64
    }
}

/// An element that is drawn into one side of a transition.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Carried {
    pub(crate) element: usize,
    /// The element of the transition that it goes with.
    pub(crate) side: usize,
    pub(crate) frames: FrameRange,
    /// It is drawn in its place too, because it also covers something outside the transition.
    pub(crate) stays: bool,
}

impl Carried {
    pub(crate) fn is_at(&self, frame: FrameIndex) -> bool {
        (self.frames.start..self.frames.end).contains(&frame.0)
    }
}

/// What the transitions of a timeline carry.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub(crate) struct CarriedCovers {
    pub(crate) elements: BTreeMap<usize, Vec<Carried>>,
    /// Those of one transition are sorted from the bottom up.
    pub(crate) sides: BTreeMap<usize, Vec<Carried>>,
}

impl CarriedCovers {
    /// Where the element with this index is carried.
    pub(crate) fn of_element(&self, element: usize) -> &[Carried] {
        self.elements.get(&element).map_or(&[], Vec::as_slice)
    }

    /// What goes with the element with this index.
    pub(crate) fn of_side(&self, side: usize) -> &[Carried] {
        self.sides.get(&side).map_or(&[], Vec::as_slice)
    }
}

/// A transition of the type `morph`.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub(crate) struct Morph {
    pub(crate) passage: Passage,
    /// The elements that move: one of the outgoing side, and one of the incoming.
    pub(crate) pairs: Vec<[usize; 2]>,
    /// The scenes whose elements keep their places when they are resized, because a cover, a mask or a transition in them
    /// might not follow.
    pub(crate) rigid: BTreeSet<usize>,
    /// An element of each pair that would move, but only dissolves.
    pub(crate) stopped: Vec<(usize, Obstacle)>,
    /// Whether any names are equal.
    pub(crate) is_matched: bool,
}

/// Why an element must stay in its place.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Obstacle {
    Tilt,
    Mask,
    /// It is, or is in, a side of another transition.
    Transition,
    /// The element with this index is over it.
    Cover(usize),
    /// It is a redaction, or covers an element that is stopped.
    Covering,
}

impl Timeline {
    pub(crate) fn morph_of(&self, passage: &Passage) -> Option<&Morph> {
        self.morphs.iter().find(|morph| morph.passage == *passage)
    }
}
