//! The line along the edges of letters, as polygons in pixels.
//!
//! The rasteriser's own stroker offsets curves, which turn inside out where they are tighter than the pen, and leave holes.

use i_overlay::core::fill_rule::FillRule;
use i_overlay::float::simplify::SimplifyShape as _;
use kurbo::{PathEl, Point, Vec2};
use swash::zeno::Command;

/// A closed polygon.
pub(super) type Contour = Vec<[f64; 2]>;

/// How far a polygon may lie from a curve of a letter or pen of `size`, in pixels.
fn tolerance(size: f64) -> f64 {
    (size / 8000.0).max(0.03)
}

/// The contours of a glyph of `size` pixels per em, whose y axis points up from `origin`.
pub(super) fn flattened(
    commands: impl Iterator<Item = Command>,
    origin: (f64, f64),
    size: f64,
) -> Vec<Contour> {
    let point =
        |at: swash::zeno::Point| Point::new(origin.0 + f64::from(at.x), origin.1 - f64::from(at.y));
    let elements = commands.map(|command| match command {
        Command::MoveTo(to) => PathEl::MoveTo(point(to)),
        Command::LineTo(to) => PathEl::LineTo(point(to)),
        Command::QuadTo(by, to) => PathEl::QuadTo(point(by), point(to)),
        Command::CurveTo(by, then, to) => PathEl::CurveTo(point(by), point(then), point(to)),
        Command::Close => PathEl::ClosePath,
    });
    let mut contours: Vec<Contour> = Vec::new();
    kurbo::flatten(elements, tolerance(size), |element| match element {
        PathEl::MoveTo(to) => contours.push(vec![[to.x, to.y]]),
        PathEl::LineTo(to) => {
            if let Some(contour) = contours.last_mut() {
                contour.push([to.x, to.y]);
            }
        }
        // There are no curves any more.
        PathEl::QuadTo(..) | PathEl::CurveTo(..) | PathEl::ClosePath => {}
    });
    contours
}

/// Each edge of a polygon.
pub(super) fn sides(contour: &[[f64; 2]]) -> impl Iterator<Item = ([f64; 2], [f64; 2])> {
    let next = contour.iter().cycle().skip(1);
    contour.iter().copied().zip(next.copied())
}

/// The edges of what `figures` fill together. Fonts build letters of parts that overlap, and join letters in the same way.
pub(super) fn united(mut figures: Vec<Vec<Contour>>) -> Vec<Contour> {
    /// The pixels by which each figure is widened at both ends, so that rounding does not part those that only abut.
    const OVERLAP: f64 = 0.04;
    const BATCH: usize = 12;
    let are_several = figures.len() > 1;
    for contours in figures.iter_mut().filter(|_| are_several) {
        // TrueType and CFF contours run in opposite directions, and would cancel.
        let edges = contours.iter().flat_map(|contour| sides(contour));
        let area: f64 = edges.map(|(a, b)| (a[0] - b[0]) * (a[1] + b[1])).sum();
        let columns = || contours.iter().flatten().map(|point| point[0]);
        let left = columns().fold(f64::INFINITY, f64::min);
        let right = columns().fold(f64::NEG_INFINITY, f64::max);
        let stretch = 2.0 * OVERLAP / (right - left).max(OVERLAP);
        for contour in contours {
            if area < 0.0 {
                contour.reverse();
            }
            for point in contour {
                point[0] += (point[0] - left.midpoint(right)) * stretch;
            }
        }
    }
    // In rounds, each of which removes inner edges: letters on one pile cross a quadratic number of times.
    loop {
        let batches = figures.chunks(BATCH).map(|batch| {
            let shapes = batch.concat().simplify_shape(FillRule::NonZero);
            shapes.into_iter().flatten().collect()
        });
        figures = batches.collect();
        if figures.len() <= 1 {
            return figures.pop().unwrap_or_default();
        }
    }
}

/// Polygons whose winding number is not 0 exactly within `radius` of `contours`. It has one sign everywhere.
pub(super) fn stroked(contours: &[Contour], radius: f64) -> Vec<Contour> {
    const SAME_POINT: f64 = 1e-4;
    let is_same = |a: &Point, b: &Point| a.distance_squared(*b) < SAME_POINT * SAME_POINT;
    let mut polygons = Vec::with_capacity(2 * contours.len());
    for contour in contours {
        let mut points: Vec<Point> = contour.iter().map(|&[x, y]| Point::new(x, y)).collect();
        points.dedup_by(|a, b| is_same(a, b));
        while points.len() > 1 && is_same(&points[0], &points[points.len() - 1]) {
            points.pop();
        }
        if points.len() > 2 {
            polygons.push(offset(&points, radius));
            points.reverse();
            polygons.push(offset(&points, radius));
        }
    }
    polygons
}

/// One side of a stroke with round joins. It adds a rectangle for each edge, and a sector for each convex corner.
fn offset(points: &[Point], radius: f64) -> Contour {
    let tolerance = tolerance(radius);
    // The angle of an arc that one chord can replace.
    let step = (8.0 * tolerance / radius).sqrt().min(1.0);
    let side = |from: Point, to: Point| {
        let length = from.distance_squared(to).sqrt();
        (Vec2::new(to.y - from.y, from.x - to.x) / length, length)
    };
    let mut polygon = Vec::with_capacity(2 * points.len());
    let mut before = side(points[points.len() - 1], points[0]);
    for (&corner, &next) in points.iter().zip(points.iter().cycle().skip(1)) {
        let after = side(corner, next);
        let ((from, length_before), (to, length_after)) = (before, after);
        before = after;
        let mut add = |normal: Vec2| {
            polygon.push([corner.x + normal.x * radius, corner.y + normal.y * radius]);
        };
        let (sin, cos) = (from.cross(to), from.dot(to));
        // How far the intersection of the two offset edges is from their ends.
        let mitre = radius * sin.abs() / (1.0 + cos);
        let is_concave = sin < 0.0;
        let has_mitre = if is_concave {
            2.0 * mitre <= length_before.min(length_after)
        } else {
            mitre * mitre <= 2.0 * radius * tolerance
        };
        if has_mitre && cos > -0.99 {
            add((from + to) / (1.0 + cos));
            continue;
        }
        add(from);
        if is_concave {
            add(Vec2::ZERO);
        } else {
            let angle = libm::atan2(sin.abs(), cos);
            let chords = (angle / step).ceil();
            for chord in (1..).map(f64::from).take_while(|chord| *chord < chords) {
                let (sin, cos) = libm::sincos(angle * chord / chords);
                add(from * cos + Vec2::new(-from.y, from.x) * sin);
            }
        }
        add(to);
    }
    polygon
}

#[cfg(test)]
mod tests {
    use super::super::coverage;
    use super::super::raster::{Bounds, Stamp};
    use super::*;

    fn square(left: f64, top: f64) -> Contour {
        let corners = [[0.0, 0.0], [4.0, 0.0], [4.0, 4.0], [0.0, 4.0]];
        corners.map(|[x, y]| [x + left, y + top]).to_vec()
    }

    #[test]
    fn figures_that_overlap_or_abut_have_one_edge() {
        let reversed = square(2.0, 2.0).into_iter().rev().collect();
        for (other, edges) in [
            (square(2.0, 2.0), 1),
            (reversed, 1),
            (square(4.01, 1.0), 1),
            (square(5.0, 0.0), 2),
        ] {
            let figures = vec![vec![square(0.0, 0.0)], vec![other]];
            assert_eq!(united(figures.clone()).len(), edges, "{figures:?}");
        }
        let chain = (0..150).map(|n| vec![square(3.0 * f64::from(n), f64::from(n % 2))]);
        assert_eq!(united(chain.collect()).len(), 1);
        let parts = united(vec![vec![square(0.0, 0.0), square(2.0, 2.0)]]);
        assert_eq!((parts.len(), parts[0].len()), (1, 8));
    }

    #[test]
    fn a_stroke_covers_what_is_within_its_radius() {
        let star = |corners: u32, [long, short]: [f64; 2]| -> Contour {
            let corner = |n: u32| {
                let (sin, cos) =
                    libm::sincos(f64::from(n) / f64::from(corners) * std::f64::consts::TAU);
                let length = if n.is_multiple_of(2) { long } else { short };
                [0.3 + length * cos, 0.6 + length * sin]
            };
            (0..corners).map(corner).collect()
        };
        let spike = vec![[0.0, 0.0], [9.0, 0.0], [9.0, 0.0], [4.0, 0.0]];
        let contours = [
            star(3, [8.0, 8.0]),
            star(40, [3.0, 3.0]),
            star(40, [12.0, 12.0]),
            star(10, [14.0, 3.0]),
            spike,
        ];
        // It cuts the widest strokes.
        let window = Bounds {
            left: -20,
            top: -25,
            right: 30,
            bottom: 45,
        };
        for contour in contours {
            for radius in [1.0, 2.9, 4.5, 11.0, 20.0] {
                let polygons = stroked(std::slice::from_ref(&contour), radius);
                let Some(Stamp::Mask(bounds, mask)) = coverage::filled(&polygons, window) else {
                    panic!("no mask");
                };
                for y in window.top..window.bottom {
                    for x in window.left..window.right {
                        let centre = Point::new(f64::from(x) + 0.5, f64::from(y) + 0.5);
                        let distances = sides(&contour).map(|([ax, ay], [bx, by])| {
                            let line = kurbo::Line::new((ax, ay), (bx, by));
                            kurbo::ParamCurveNearest::nearest(&line, centre, 1e-9).distance_sq
                        });
                        let outside = distances.fold(f64::INFINITY, f64::min).sqrt() - radius;
                        // A pixel's corners are 0.71 from its centre.
                        if outside.abs() > 0.75 {
                            let covered = bounds.offset(x, y).map_or(0, |at| mask[at]);
                            let expected = if outside < 0.0 { 255 } else { 0 };
                            assert_eq!(covered, expected, "{x}, {y} at {radius}: {contour:?}");
                        }
                    }
                }
            }
        }
    }
}
