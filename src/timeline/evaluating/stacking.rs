//! An index of the [`Footprint`]s of a timeline, which finds those at a place and time without visiting most others.

use std::collections::BTreeMap;
use std::ops::{BitOr, Range};

use framelane_composition::{Element, ElementKind};

use super::footprint;
use super::footprint::{Footprint, Frames, area, footprints, overlap};
use crate::data::layout::Edges;
use crate::evaluating::drawn::{both, intersection};
use crate::{Passage, Timeline};

/// The footprints that share one bounding box.
const BLOCK: usize = 32;

pub(crate) const EVERYWHERE: Edges = [f64::MIN, f64::MIN, f64::MAX, f64::MAX];

/// A set of the things that an element can be.
#[derive(Clone, Copy)]
pub(crate) struct Kinds(u8);

impl Kinds {
    pub(crate) const FOOTAGE: Self = Self(1);
    pub(crate) const TEXT: Self = Self(2);
    /// What has pixels of its own: all but filters and transparent scenes.
    pub(crate) const DRAWN: Self = Self(4);
    /// What [`footprint::paints`].
    pub(crate) const COVER: Self = Self(8);
    pub(crate) const FILTER: Self = Self(16);
    pub(crate) const CONTENT: Self = Self(Self::FOOTAGE.0 | Self::TEXT.0);

    fn of(element: &Element) -> Self {
        let is_filter = element.has_backdrop();
        let paints = footprint::paints(element);
        let members = [
            (Self::FOOTAGE, element.is_footage()),
            (Self::TEXT, matches!(element.kind, ElementKind::Text(_))),
            (
                Self::DRAWN,
                !is_filter && (paints || element.scene().is_none()),
            ),
            (Self::COVER, paints),
            (Self::FILTER, is_filter),
        ];
        let own = members.into_iter().filter(|(_, is_member)| *is_member);
        own.fold(Self(0), |all, (kind, _)| all | kind)
    }
}

impl BitOr for Kinds {
    type Output = Self;

    fn bitor(self, other: Self) -> Self {
        Self(self.0 | other.0)
    }
}

/// What one footprint or a block of them may be, and where and when.
#[derive(Clone)]
struct Extent {
    kinds: Kinds,
    edges: Edges,
    frames: Frames,
}

impl Extent {
    fn of(footprint: &Footprint<'_>) -> Self {
        let (frames, drawn) = (&footprint.frames, &footprint.drawn);
        let edges = both(footprint.reach, footprint.bounds);
        Self {
            kinds: Kinds::of(footprint.element),
            // A morph may bring in what is off the canvas.
            edges: if footprint.travels || area(edges) == 0.0 {
                EVERYWHERE
            } else {
                edges
            },
            frames: frames.start.min(drawn.start)..frames.end.max(drawn.end),
        }
    }

    fn union(self, other: &Self) -> Self {
        Self {
            kinds: self.kinds | other.kinds,
            edges: both(self.edges, other.edges),
            frames: self.frames.start.min(other.frames.start)
                ..self.frames.end.max(other.frames.end),
        }
    }

    fn meets(&self, other: &Self) -> bool {
        self.kinds.0 & other.kinds.0 != 0
            && overlap(&self.frames, &other.frames)
            && intersection(self.edges, other.edges).is_some()
    }
}

/// The footprints of a timeline, from the bottom up.
pub(crate) struct Stacking<'a> {
    pub(crate) timeline: &'a Timeline,
    all: Vec<Footprint<'a>>,
    /// By element index.
    ranks: Vec<Option<usize>>,
    extents: Vec<Extent>,
    blocks: Vec<Extent>,
    /// The transitions from and to each element, by its index.
    passages: BTreeMap<usize, Vec<&'a Passage>>,
}

impl<'a> Stacking<'a> {
    pub(crate) fn of(timeline: &'a Timeline) -> Self {
        let all = footprints(timeline);
        let mut ranks = vec![None; timeline.composition.elements.len()];
        for footprint in &all {
            ranks[footprint.element.index] = Some(footprint.rank());
        }
        let extents = Vec::from_iter(all.iter().map(Extent::of));
        let blocks = extents
            .chunks(BLOCK)
            .map(|block| block.iter().fold(block[0].clone(), Extent::union));
        let mut passages = BTreeMap::<_, Vec<_>>::new();
        for passage in &timeline.passages {
            for side in [passage.from, passage.to] {
                passages.entry(side).or_default().push(passage);
            }
        }
        Self {
            timeline,
            all,
            ranks,
            blocks: blocks.collect(),
            extents,
            passages,
        }
    }

    pub(crate) fn all(&self) -> &[Footprint<'a>] {
        &self.all
    }

    pub(crate) fn get(&self, element: &Element) -> Option<&Footprint<'a>> {
        self.at(element.index)
    }

    /// That of the element with this index.
    pub(crate) fn at(&self, index: usize) -> Option<&Footprint<'a>> {
        self.all.get((*self.ranks.get(index)?)?)
    }

    /// `footprint` and its descendants.
    pub(crate) fn parts(&self, footprint: &Footprint<'_>) -> &[Footprint<'a>] {
        &self.all[footprint.parts.clone()]
    }

    /// The scenes around `footprint`, innermost first.
    pub(crate) fn ancestors<'s>(
        &'s self,
        footprint: &'s Footprint<'a>,
    ) -> impl Iterator<Item = &'s Footprint<'a>> {
        let parent = |inner: &Footprint<'_>| self.at(inner.element.common().parent?);
        std::iter::successors(parent(footprint), move |scene| parent(scene))
    }

    /// The ranks of all that is above `footprint` and not in it.
    pub(crate) fn above(&self, footprint: &Footprint<'_>) -> Range<usize> {
        footprint.parts.end..self.all.len()
    }

    pub(crate) fn is(&self, footprint: &Footprint<'_>, kinds: Kinds) -> bool {
        self.extents[footprint.rank()].kinds.0 & kinds.0 != 0
    }

    /// The transitions from and to the element with this index.
    pub(crate) fn passages_of(&self, element: usize) -> &[&'a Passage] {
        self.passages.get(&element).map_or(&[], Vec::as_slice)
    }

    /// The footprints with one of `ranks` and of `kinds` that may draw within `edges` in one of `frames`, from the bottom up.
    pub(crate) fn near<'s>(
        &'s self,
        kinds: Kinds,
        edges: Edges,
        frames: &Frames,
        ranks: Range<usize>,
    ) -> impl DoubleEndedIterator<Item = &'s Footprint<'a>> + use<'s, 'a> {
        let wanted = Extent {
            kinds,
            edges,
            frames: frames.clone(),
        };
        let of_block = wanted.clone();
        (ranks.start / BLOCK..ranks.end.div_ceil(BLOCK))
            .filter(move |block| self.blocks[*block].meets(&of_block))
            .flat_map(move |block| {
                ranks.start.max(block * BLOCK)..ranks.end.min((block + 1) * BLOCK)
            })
            .filter(move |rank| self.extents[*rank].meets(&wanted))
            .map(|rank| &self.all[rank])
    }

    /// The bounds of the parts of `footprint` that have one of `kinds` and are in one of `frames`.
    pub(crate) fn hull(
        &self,
        footprint: &Footprint<'_>,
        kinds: Kinds,
        frames: &Frames,
    ) -> Option<Edges> {
        let parts = self.parts(footprint).iter();
        parts
            .filter(|part| self.is(part, kinds) && overlap(&part.frames, frames))
            .flat_map(|part| {
                [frames.start, frames.end - 1].map(|at| part.reach_at(self.timeline, at))
            })
            .reduce(both)
    }

    /// How many neighbours each of `count` elements may be compared with, so that the work stays linear.
    pub(crate) fn share_of(&self, count: usize) -> usize {
        16 * self.all.len() / count.max(1)
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;
    use serde_json::json;

    use super::*;
    use crate::testing::try_resolve;

    proptest! {
        #![proptest_config(ProptestConfig::with_cases(16))]

        #[test]
        fn it_finds_what_a_scan_finds(
            shapes in prop::collection::vec((0..1200_u32, 0..700_u32, 0..20_u32, 1..4_u32), 1..150),
            (x, y, start) in (0..1200_u32, 0..700_u32, 0..600_u64),
        ) {
            let shape = |(x, y, time, duration): &(u32, u32, u32, u32)| {
                json!({"type": "shape", "shape": "rectangle", "x": x, "y": y, "width": 300, "height": 200, "time": time, "duration": duration})
            };
            let body = json!({"elements": Vec::from_iter(shapes.iter().map(shape))});
            let (timeline, _) = try_resolve(&body, Vec::new()).unwrap();
            let stacking = Stacking::of(&timeline);
            let edges = [x, y, x + 80, y + 20].map(f64::from);
            let frames = start..start + 90;
            let ranks = shapes.len() / 5..shapes.len();
            let found = stacking.near(Kinds::COVER, edges, &frames, ranks.clone());
            let is_near = |rank: &usize| {
                let (x, y, time, duration) = shapes[shapes.len() - 1 - rank];
                let (x, y) = (f64::from(x), f64::from(y));
                intersection([x - 150.0, y - 100.0, x + 150.0, y + 100.0], edges).is_some()
                    && overlap(&(u64::from(30 * time)..u64::from(30 * (time + duration))), &frames)
            };
            prop_assert_eq!(Vec::from_iter(found.map(Footprint::rank)), Vec::from_iter(ranks.filter(is_near)));
        }
    }
}
