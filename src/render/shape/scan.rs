//! The area that a path covers in each pixel, as spans. The time follows the length of its edges, not its area.
//!
//! A row is cut into bands in which no edge starts, ends or crosses another. Within a band the fill rule selects the edges
//! that bound the inside, and their signed areas add up to the coverage.

use std::ops::Range;

use framelane_composition::FillRule;
use kurbo::{Affine, Rect};
use resvg::tiny_skia::Path;

use super::edges::{Edge, flatten};
use super::narrow;
use crate::pixels::whole;

/// A band in which edges cross is halved down to this height.
const MIN_BAND: f64 = 1.0 / 8.0;
/// Pixels by which edges may be out of order at the end of a band.
const MAX_CROSSING: f64 = 1.0 / 16.0;
/// Less coverage than this changes no 8-bit code.
const MIN_COVERAGE: f32 = 1.0 / 512.0;

/// The levels per row on which the edges of a path with so many points start and end. Each level in use is a band, which
/// costs a pass over the row's edges.
const fn levels(points: usize) -> f64 {
    match points {
        0..=256 => 256.0,
        257..=super::spans::MAX_POINTS => 16.0,
        _ => 4.0,
    }
}

/// An edge within the current band.
struct Active {
    edge: Edge,
    /// Its x at the band's top and bottom.
    ends: [f64; 2],
}

/// Scans a path from the top row down.
pub(super) struct Scanner {
    rule: FillRule,
    min_band: f64,
    /// The edges that have not started, the topmost last.
    pending: Vec<Edge>,
    active: Vec<Active>,
    /// How much the coverage of each pixel of the row differs from that of its left neighbour.
    changes: Vec<f32>,
    /// One bit for each entry of `changes` that may not be 0.
    touched: Vec<u64>,
}

impl Scanner {
    pub(super) fn new(path: &Path, rule: FillRule, to_grid: Affine, size: (usize, usize)) -> Self {
        let grid = Rect::new(0.0, 0.0, size.0 as f64, size.1 as f64);
        let levels = levels(path.points().len());
        let mut pending = flatten(path, to_grid, grid, levels);
        pending.sort_by(|a, b| b.top.total_cmp(&a.top));
        Self {
            rule,
            min_band: MIN_BAND.max(1.0 / levels),
            pending,
            active: Vec::new(),
            changes: vec![0.0; size.0 + 1],
            touched: vec![0; size.0 / 64 + 1],
        }
    }

    /// Calls `span` from left to right for the covered columns of row `y`, with their coverage. Rows must ascend.
    #[inline(always)]
    pub(super) fn scan(&mut self, y: usize, mut span: impl FnMut(Range<usize>, f32)) {
        self.add_row(y as f64);
        let width = self.changes.len() - 1;
        let (mut start, mut coverage) = (0, 0.0_f32);
        for (index, word) in self.touched.iter_mut().enumerate() {
            while *word != 0 {
                let column = index * 64 + word.trailing_zeros() as usize;
                *word &= *word - 1;
                if coverage > MIN_COVERAGE {
                    span(start..column, coverage.min(1.0));
                }
                start = column;
                coverage += std::mem::take(&mut self.changes[column]);
            }
        }
        if coverage > MIN_COVERAGE && start < width {
            span(start..width, coverage.min(1.0));
        }
    }

    fn add_row(&mut self, y: f64) {
        let mut top = y;
        while top < y + 1.0 {
            while let Some(edge) = self.pending.pop_if(|edge| edge.top <= top) {
                let ends = [0.0; 2];
                self.active.push(Active { edge, ends });
            }
            self.active.retain(|active| active.edge.bottom > top);
            let ends = self.active.iter().map(|active| active.edge.bottom);
            let starts = self.pending.last().map(|edge| edge.top);
            let bottom = ends.chain(starts).fold(y + 1.0, f64::min);
            self.add_band(top, bottom);
            top = bottom;
        }
    }

    fn add_band(&mut self, top: f64, bottom: f64) {
        for Active { edge, ends } in &mut self.active {
            *ends = [edge.x_at(top), edge.x_at(bottom)];
        }
        let is_left_of = |a: &Active, b: &Active| {
            a.ends[0] <= b.ends[0] + MAX_CROSSING && a.ends[1] <= b.ends[1] + MAX_CROSSING
        };
        let middle = |active: &Active| active.ends[0] + active.ends[1];
        if !self.active.is_sorted_by(|a, b| middle(a) <= middle(b)) {
            self.active.sort_by(|a, b| middle(a).total_cmp(&middle(b)));
        }
        if bottom - top > self.min_band && !self.active.is_sorted_by(is_left_of) {
            self.add_band(top, top.midpoint(bottom));
            return self.add_band(top.midpoint(bottom), bottom);
        }
        let width = self.changes.len() - 1;
        let (mut winding, mut was_inside) = (0, false);
        for Active { edge, ends } in &self.active {
            winding += edge.winding;
            let is_inside = match self.rule {
                FillRule::NonZero => winding != 0,
                FillRule::EvenOdd => winding % 2 != 0,
            };
            if is_inside == std::mem::replace(&mut was_inside, is_inside) {
                continue;
            }
            let height = if is_inside {
                bottom - top
            } else {
                top - bottom
            };
            // Far to the left, the width of an edge would be lost in rounding.
            let [left, right] = match [ends[0].min(ends[1]), ends[0].max(ends[1])] {
                [_, right] if right < 0.0 => [0.0; 2],
                [left, right] if left < width as f64 => [left, right],
                _ => continue,
            };
            add_crossing(&mut self.changes, left, right, height);
            let column = |x: f64| usize::try_from(whole(x)).unwrap_or(0).min(width);
            for column in column(left)..column(right + 1.001) + 1 {
                self.touched[column / 64] |= 1 << (column % 64);
            }
        }
    }
}

/// Adds to each pixel of a row how much an edge changes its coverage from that of the pixel to its left. The edge runs
/// between the columns `left` and `right`, and its `height` is signed. The last of `changes` is no pixel.
#[expect(
    clippy::cast_possible_truncation,
    clippy::cast_sign_loss,
    reason = "the cast saturates"
)]
#[inline]
pub(crate) fn add_crossing(changes: &mut [f32], left: f64, right: f64, height: f64) {
    let right = right.max(left + 1e-6);
    let per_column = height / (right - left);
    if left < 0.0 {
        changes[0] += narrow(per_column * (right.min(0.0) - left));
    }
    let mut x = left.max(0.0);
    let mut column = x as usize;
    while x < right && column < changes.len() - 1 {
        let end = (column + 1) as f64;
        let next = right.min(end);
        let share = per_column * (next - x);
        let own = share * (end - (x + next) / 2.0);
        changes[column] += narrow(own);
        changes[column + 1] += narrow(share - own);
        (x, column) = (next, column + 1);
    }
}
