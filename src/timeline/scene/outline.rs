//! The outline of a graphic, which is filled, stroked and followed by other elements.

use framelane_composition::PathData;
use kurbo::{
    Affine, BezPath, CubicBez, ParamCurve as _, ParamCurveArclen as _, PathEl, PathSeg, Shape as _,
};

use super::Graphic;

impl Graphic {
    /// Its outline with the corners rounded for a box of `size`, in view box units from the view box's origin. Trim and
    /// `offset_distance` are measured along it.
    pub fn outline(&self, size: (f64, f64)) -> BezPath {
        let [x, y, width, height] = self.view_box;
        let whole = || kurbo::Rect::new(x, y, x + width, y + height).to_path(1.0);
        let path =
            Affine::translate((-x, -y)) * self.path.as_ref().map_or_else(whole, PathData::curves);
        let radius = self.corner_radius * size.0.min(size.1) / 2.0;
        if radius <= 0.0 {
            return path;
        }
        // Corners are circular in the box, whatever the view box's aspect ratio.
        let to_box = Affine::scale_non_uniform(size.0 / width, size.1 / height);
        to_box.inverse() * rounded(&(to_box * path), radius)
    }
}

/// The parts of a path that each start with a move.
pub fn subpaths(path: &BezPath) -> impl Iterator<Item = &[PathEl]> {
    path.elements()
        .chunk_by(|_, next| !matches!(next, PathEl::MoveTo(_)))
}

/// Replaces each corner between two lines by a circular arc.
fn rounded(path: &BezPath, radius: f64) -> BezPath {
    let mut result = BezPath::new();
    for subpath in subpaths(path) {
        let segments = kurbo::segments(subpath.iter().copied());
        let segments: Vec<PathSeg> = segments
            .filter(|segment| segment.arclen(1.0) > 1e-9)
            .collect();
        let (Some(first), Some(last)) = (segments.first(), segments.last()) else {
            result.extend(subpath.iter().copied());
            continue;
        };
        let is_closed = subpath.last() == Some(&PathEl::ClosePath);
        let closing = fillet(*last, *first, radius).filter(|_| is_closed);
        result.move_to(closing.map_or(first.start(), |arc| arc.p3));
        for (index, segment) in segments.iter().enumerate() {
            match segments
                .get(index + 1)
                .map_or(closing, |next| fillet(*segment, *next, radius))
            {
                Some(arc) => {
                    result.line_to(arc.p0);
                    result.curve_to(arc.p1, arc.p2, arc.p3);
                }
                None => result.push(segment.as_path_el()),
            }
        }
        if is_closed {
            result.close_path();
        }
    }
    result
}

/// The arc that is tangent to two consecutive lines. It takes at most half of each.
fn fillet(before: PathSeg, after: PathSeg, radius: f64) -> Option<CubicBez> {
    let (PathSeg::Line(before), PathSeg::Line(after)) = (before, after) else {
        return None;
    };
    let (incoming, outgoing) = (before.p1 - before.p0, after.p1 - after.p0);
    let angle = libm::atan2(incoming.cross(outgoing).abs(), incoming.dot(outgoing));
    let tangent = libm::tan(angle / 2.0);
    let cut = (radius * tangent).min(incoming.hypot().min(outgoing.hypot()) / 2.0);
    let control = cut - 4.0 / 3.0 * libm::tan(angle / 4.0) * cut / tangent;
    let (corner, incoming, outgoing) = (before.p1, incoming.normalize(), outgoing.normalize());
    (1e-6..1e6).contains(&tangent).then(|| {
        CubicBez::new(
            corner - incoming * cut,
            corner - incoming * control,
            corner + outgoing * control,
            corner + outgoing * cut,
        )
    })
}
