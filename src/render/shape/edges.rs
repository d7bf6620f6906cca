//! Flattens a path into the straight edges that cross a pixel grid.

use kurbo::{Affine, CubicBez, ParamCurve as _, Point, QuadBez, Rect};
use resvg::tiny_skia::{self, Path, PathSegment};

use crate::pixels::whole;

/// The largest distance of a chord from its curve, in pixels.
const TOLERANCE: f64 = 0.02;
/// A curve that needs more chords is halved, so that the parts beside the grid cost nothing.
const MAX_CHORDS: f64 = 32.0;
const MAX_HALVINGS: u32 = 24;

/// A straight part of an outline that is not horizontal.
#[derive(Debug, Clone, Copy)]
pub(super) struct Edge {
    pub(super) top: f64,
    pub(super) bottom: f64,
    /// Its x at `top`.
    x: f64,
    slope: f64,
    /// What it adds to the winding number on its right.
    pub(super) winding: i32,
}

impl Edge {
    pub(super) fn x_at(&self, y: f64) -> f64 {
        self.x + (y - self.top) * self.slope
    }
}

struct Flattener {
    grid: Rect,
    /// Edges start and end on this many levels per row.
    levels: f64,
    edges: Vec<Edge>,
}

/// The edges of `path` that affect a `grid` of pixels. Open subpaths are closed.
pub(super) fn flatten(path: &Path, to_grid: Affine, grid: Rect, levels: f64) -> Vec<Edge> {
    let mut flattener = Flattener {
        grid,
        levels,
        edges: Vec::new(),
    };
    let map = |point: tiny_skia::Point| to_grid * Point::new(point.x.into(), point.y.into());
    let (mut start, mut pen) = (Point::ZERO, Point::ZERO);
    for segment in path.segments() {
        pen = match segment {
            PathSegment::MoveTo(to) => {
                flattener.line(pen, start);
                start = map(to);
                start
            }
            PathSegment::LineTo(to) => flattener.line(pen, map(to)),
            PathSegment::QuadTo(control, to) => {
                flattener.curve(QuadBez::new(pen, map(control), map(to)).raise(), 0)
            }
            PathSegment::CubicTo(first, second, to) => {
                flattener.curve(CubicBez::new(pen, map(first), map(second), map(to)), 0)
            }
            PathSegment::Close => flattener.line(pen, start),
        };
    }
    flattener.line(pen, start);
    flattener.edges
}

impl Flattener {
    /// Returns the end of the line.
    fn line(&mut self, from: Point, to: Point) -> Point {
        let (upper, lower, winding) = if from.y < to.y {
            (from, to, 1)
        } else {
            (to, from, -1)
        };
        let level = |y: f64| {
            let y = y.clamp(self.grid.y0, self.grid.y1);
            whole(y * self.levels + 0.5) as f64 / self.levels
        };
        let (top, bottom) = (level(upper.y), level(lower.y));
        if top < bottom && upper.x.min(lower.x) < self.grid.x1 {
            let x_at = |y: f64| {
                let share = ((y - upper.y) / (lower.y - upper.y)).clamp(0.0, 1.0);
                upper.x + (lower.x - upper.x) * share
            };
            let x = x_at(top);
            self.edges.push(Edge {
                top,
                bottom,
                x,
                slope: (x_at(bottom) - x) / (bottom - top),
                winding,
            });
        }
        to
    }

    /// Returns the end of the curve.
    fn curve(&mut self, curve: CubicBez, halvings: u32) -> Point {
        let CubicBez { p0, p1, p2, p3 } = curve;
        let hull = Rect::from_points(p0, p1).union_pt(p2).union_pt(p3);
        if !hull.overlaps(self.grid) || halvings == MAX_HALVINGS {
            return self.line(p0, p3);
        }
        // Wang's formula.
        let bend = |a: Point, b: Point, c: Point| ((a - b) + (c - b)).hypot2();
        let bend = bend(p0, p1, p2).max(bend(p1, p2, p3)).sqrt();
        let chords = (0.75 * bend / TOLERANCE).sqrt();
        if chords > MAX_CHORDS && chords.is_finite() {
            let (first, second) = curve.subdivide();
            self.curve(first, halvings + 1);
            return self.curve(second, halvings + 1);
        }
        let chords = whole(chords.min(MAX_CHORDS)) + 1;
        let points = (1..chords).map(|n| curve.eval(n as f64 / chords as f64));
        points.chain([p3]).fold(p0, |from, to| self.line(from, to))
    }
}
