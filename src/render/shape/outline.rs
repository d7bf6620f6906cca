//! Path geometry: trimming, dashes and stroke outlines.

use framelane_composition::{LineCap, LineJoin};
use framelane_timeline::scene::{Graphic, Stroke, subpaths};
use kurbo::{BezPath, ParamCurve as _, ParamCurveArclen as _, PathEl, PathSeg, Shape as _};
use resvg::tiny_skia::{self, Path, PathBuilder, StrokeDash};

use super::narrow;

/// `None`: the path is empty.
pub(super) fn to_skia(elements: &[PathEl]) -> Option<Path> {
    let mut path = PathBuilder::new();
    for element in elements {
        match *element {
            PathEl::MoveTo(a) => path.move_to(narrow(a.x), narrow(a.y)),
            PathEl::LineTo(a) => path.line_to(narrow(a.x), narrow(a.y)),
            PathEl::QuadTo(a, b) => {
                path.quad_to(narrow(a.x), narrow(a.y), narrow(b.x), narrow(b.y));
            }
            PathEl::CurveTo(a, b, c) => {
                let [ax, ay, bx, by, cx, cy] = [a.x, a.y, b.x, b.y, c.x, c.y].map(narrow);
                path.cubic_to(ax, ay, bx, by, cx, cy);
            }
            PathEl::ClosePath => path.close(),
        }
    }
    path.finish()
}

/// Whether `graphic`, which has this `outline`, only fills its whole box.
pub(crate) fn is_box(graphic: &Graphic, outline: &BezPath) -> bool {
    let [.., width, height] = graphic.view_box;
    let is_quadrilateral = subpaths(outline).count() == 1
        && outline.segments().count() == 4
        && outline
            .segments()
            .all(|side| matches!(side, PathSeg::Line(_)));
    // No other quadrilateral within a rectangle has its area.
    let view = kurbo::Rect::new(0.0, 0.0, width, height);
    graphic.stroke.is_none()
        && graphic.white_area.is_none()
        && is_quadrilateral
        && view
            .inflate(1e-6 * width, 1e-6 * height)
            .contains_rect(outline.bounding_box())
        && outline.area().abs() >= view.area() * (1.0 - 1e-6)
}

/// The outline of `stroke` along `path`, accurate at `scale` pixels per unit.
pub(super) fn stroked(path: &BezPath, stroke: &Stroke, scale: f64) -> Option<Path> {
    let accuracy = 0.01 / scale;
    let total = path.perimeter(accuracy);
    let (mut from, mut to) = (stroke.trim.0 * total, stroke.trim.1 * total);
    // Twice, so that the count is even.
    let pattern: Vec<f32> = stroke.dashes.repeat(2).into_iter().map(narrow).collect();
    let mut line = PathBuilder::new();
    for subpath in subpaths(path) {
        let length = subpath.perimeter(accuracy);
        let mut part = if from <= accuracy && to >= length - accuracy {
            to_skia(subpath)
        } else {
            to_skia(trimmed(subpath, (from, to), accuracy).elements())
        };
        // The offset holds the dashes in place while the trim moves.
        if let Some(dash) = StrokeDash::new(pattern.clone(), narrow(from.max(0.0))) {
            part = part.and_then(|part| part.dash(&dash, narrow(scale)));
        }
        if let Some(part) = part {
            line.push_path(&part);
        }
        (from, to) = (from - length, to - length);
    }
    let pen = tiny_skia::Stroke {
        width: narrow(stroke.width),
        line_cap: match stroke.cap {
            LineCap::Butt => tiny_skia::LineCap::Butt,
            LineCap::Round => tiny_skia::LineCap::Round,
            LineCap::Square => tiny_skia::LineCap::Square,
        },
        line_join: match stroke.join {
            LineJoin::Miter => tiny_skia::LineJoin::Miter,
            LineJoin::Round => tiny_skia::LineJoin::Round,
            LineJoin::Bevel => tiny_skia::LineJoin::Bevel,
        },
        ..tiny_skia::Stroke::default()
    };
    line.finish()?.stroke(&pen, narrow(scale))
}

/// The part of a subpath between two arc lengths.
fn trimmed(subpath: &[PathEl], (mut from, mut to): (f64, f64), accuracy: f64) -> BezPath {
    let mut result = BezPath::new();
    for segment in kurbo::segments(subpath.iter().copied()) {
        let length = segment.arclen(accuracy);
        let (start, end) = (from.max(0.0), to.min(length));
        if end - start > accuracy {
            let part = segment
                .subsegment(segment.inv_arclen(start, accuracy)..segment.inv_arclen(end, accuracy));
            if result.elements().is_empty() {
                result.move_to(part.start());
            }
            result.push(part.as_path_el());
        }
        (from, to) = (from - length, to - length);
    }
    result
}
