//! Finds the rectangles of a frame that may overlap another, in their order, 64 at a time.

use std::ops::Range;

use crate::data::layout::Edges;

/// The columns, and the rows, that the canvas is divided into.
const CELLS: usize = 64;
const BLOCK: usize = u64::BITS as usize;

/// For one axis, with a bit for each rectangle of a block: those that start at or before each cell, and those that end at or after it.
struct Axis {
    started: [u64; CELLS],
    unended: [u64; CELLS],
}

pub(super) struct OverlapIndex {
    canvas: [f64; 2],
    count: usize,
    blocks: Vec<[Axis; 2]>,
}

impl OverlapIndex {
    pub(super) fn new((width, height): (f64, f64)) -> Self {
        Self {
            canvas: [width, height],
            count: 0,
            blocks: Vec::new(),
        }
    }

    /// The first and the last cell on each axis. The outer cells extend without end, and an edge that is no number reaches them.
    #[expect(
        clippy::cast_possible_truncation,
        clippy::cast_sign_loss,
        reason = "the cast saturates"
    )]
    fn cells(&self, edges: Edges) -> [(usize, usize); 2] {
        std::array::from_fn(|axis| {
            let cell =
                |edge: f64| ((edge / self.canvas[axis] * CELLS as f64) as usize).min(CELLS - 1);
            let end = edges[axis + 2];
            let last = if end.is_nan() { CELLS - 1 } else { cell(end) };
            (cell(edges[axis]), last)
        })
    }

    /// Adds the rectangle with the next index.
    pub(super) fn push(&mut self, edges: Edges) {
        let cells = self.cells(edges);
        let block = self.count / BLOCK;
        if block == self.blocks.len() {
            self.blocks.push(std::array::from_fn(|_| Axis {
                started: [0; CELLS],
                unended: [0; CELLS],
            }));
        }
        let bit = 1 << (self.count % BLOCK);
        for (axis, (first, last)) in self.blocks[block].iter_mut().zip(cells) {
            let reached = axis.started[first..].iter_mut();
            for bits in reached.chain(&mut axis.unended[..=last]) {
                *bits |= bit;
            }
        }
        self.count += 1;
    }

    /// The ascending indices, `among` some, of all rectangles that touch `edges`, and of some near it.
    pub(super) fn near(
        &self,
        edges: Edges,
        among: Range<usize>,
    ) -> impl DoubleEndedIterator<Item = usize> {
        let cells = self.cells(edges);
        let numbers = among.start / BLOCK..among.end.div_ceil(BLOCK).min(self.blocks.len());
        let near = numbers.flat_map(move |number| {
            let mut bits = u64::MAX;
            for (axis, (first, last)) in self.blocks[number].iter().zip(cells) {
                bits &= axis.started[last] & axis.unended[first];
            }
            let lowest = bits.trailing_zeros() as usize;
            let end = BLOCK - bits.leading_zeros() as usize;
            (lowest..end)
                .filter(move |bit| (bits >> bit) & 1 == 1)
                .map(move |bit| number * BLOCK + bit)
        });
        near.filter(move |index| among.contains(index))
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    fn rectangle() -> impl Strategy<Value = Edges> {
        let side = || prop_oneof![0..20_u16, 0..900_u16].prop_map(f64::from);
        let corner = || (-100..700_i16).prop_map(f64::from);
        (corner(), corner(), side(), side())
            .prop_map(|(x, y, width, height)| [x, y, x + width, y + height])
    }

    proptest! {
        #[test]
        fn it_finds_what_a_scan_finds_and_nothing_far_away(all in prop::collection::vec(rectangle(), 0..200), wanted in rectangle()) {
            let mut index = OverlapIndex::new((640.0, 320.0));
            all.iter().for_each(|edges| index.push(*edges));
            let near = Vec::from_iter(index.near(wanted, 0..all.len()));
            let part = all.len() / 3..all.len() / 3 * 2;
            prop_assert!(index.near(wanted, part.clone()).eq(near.iter().copied().filter(|number| part.contains(number))));
            prop_assert!(near.is_sorted());
            let on_canvas = |edges: Edges| -> Edges { std::array::from_fn(|side| edges[side].clamp(0.0, [640.0, 320.0][side % 2])) };
            let gap = |one: Edges, other: Edges| (0..2).map(|axis| (one[axis] - other[axis + 2]).max(other[axis] - one[axis + 2])).fold(0.0, f64::max);
            for (number, edges) in all.iter().enumerate() {
                if near.contains(&number) {
                    prop_assert!(gap(on_canvas(*edges), on_canvas(wanted)) <= 10.0);
                } else {
                    prop_assert!(gap(*edges, wanted) > 0.0);
                }
            }
        }
    }
}
