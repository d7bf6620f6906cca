//! SVG path data, converted to lines and Bézier curves.

use std::sync::Arc;

use kurbo::{Affine, BezPath, PathEl, Point, Rect, Shape as _, SvgArc, Vec2};
use serde::{Deserialize, Serialize};
use svgtypes::{PathParser, PathSegment};

pub(super) const MAX_PATH_BYTES: usize = 65_536;
pub(super) const MAX_COORDINATE: f64 = 1_000_000.0;
/// The error of an arc's approximation, as a fraction of its radius.
const ARC_TOLERANCE: f64 = 1e-5;

/// Valid SVG path data.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct PathData {
    text: Arc<str>,
    /// Left, top, right and bottom in view box units.
    pub bounds: [f64; 4],
    /// The affine transform of `text`, so that a long path is resized without printing it again.
    transform: Option<[f64; 6]>,
}

impl PathData {
    pub(crate) fn new(text: &str) -> Result<Self, String> {
        let path = parse(text)?;
        if path
            .elements()
            .iter()
            .all(|element| matches!(element, PathEl::MoveTo(_)))
        {
            return Err("it has no line or curve".to_owned());
        }
        let bounds = path.bounding_box();
        Ok(Self {
            text: text.into(),
            bounds: [bounds.x0, bounds.y0, bounds.x1, bounds.y1],
            transform: None,
        })
    }

    /// Generated `text`, which may be empty, scaled by `scale`. `bounds` are those of the result.
    pub(super) fn generated(text: &str, scale: f64, bounds: Rect) -> Self {
        Self {
            text: text.into(),
            bounds: [bounds.x0, bounds.y0, bounds.x1, bounds.y1],
            transform: Some(Affine::scale(scale).as_coeffs()),
        }
    }

    /// The same path with the unit square mapped onto `area`.
    pub(super) fn placed(&self, area: Rect) -> Self {
        let [left, top, right, bottom] = self.bounds;
        let outer = Affine::map_unit_square(area);
        let inner = self.transform.map_or(Affine::IDENTITY, Affine::new);
        let bounds = outer.transform_rect_bbox(Rect::new(left, top, right, bottom));
        Self {
            text: Arc::clone(&self.text),
            bounds: [bounds.x0, bounds.y0, bounds.x1, bounds.y1],
            transform: Some((outer * inner).as_coeffs()),
        }
    }

    /// The data of `curves`. `None`: they are empty or out of range.
    pub fn of(curves: &BezPath) -> Option<Self> {
        Self::new(&curves.to_svg()).ok()
    }

    /// Its width and height in box pixels, if it comes from `points` or `qr`.
    pub fn generated_size(&self) -> Option<(f64, f64)> {
        let [left, top, right, bottom] = self.bounds;
        self.transform.map(|_| (right - left, bottom - top))
    }

    /// Its geometry. Every subpath starts with a move.
    pub fn curves(&self) -> BezPath {
        let mut curves = parse(&self.text).unwrap_or_default();
        if let Some(transform) = self.transform {
            curves.apply_affine(Affine::new(transform));
        }
        curves
    }
}

fn bounded(point: Point) -> Result<Point, String> {
    if point.x.abs() <= MAX_COORDINATE && point.y.abs() <= MAX_COORDINATE {
        Ok(point)
    } else {
        Err(format!("coordinates must be within ±{MAX_COORDINATE}"))
    }
}

/// The converters of kurbo and svgtypes split arcs to an absolute tolerance, which is unbounded work for a huge radius.
fn parse(text: &str) -> Result<BezPath, String> {
    let (mut path, mut start, mut pen) = (BezPath::new(), Point::ZERO, Point::ZERO);
    let mut previous = None;
    for segment in PathParser::from(text) {
        let segment = segment.map_err(|error| error.to_string())?;
        let origin = if segment.is_abs() { Point::ZERO } else { pen };
        let point = |x: f64, y: f64| bounded(origin + Vec2::new(x, y));
        if previous == Some(PathEl::ClosePath) && !matches!(segment, PathSegment::MoveTo { .. }) {
            path.move_to(start);
        }
        let reflected = match (previous, segment) {
            (Some(PathEl::CurveTo(_, control, _)), PathSegment::SmoothCurveTo { .. })
            | (Some(PathEl::QuadTo(control, _)), PathSegment::SmoothQuadratic { .. }) => {
                pen + (pen - control)
            }
            _ => pen,
        };
        match segment {
            PathSegment::MoveTo { x, y, .. } => {
                start = point(x, y)?;
                path.move_to(start);
            }
            PathSegment::LineTo { x, y, .. } => path.line_to(point(x, y)?),
            PathSegment::HorizontalLineTo { x, .. } => path.line_to(point(x, pen.y - origin.y)?),
            PathSegment::VerticalLineTo { y, .. } => path.line_to(point(pen.x - origin.x, y)?),
            PathSegment::CurveTo {
                x1,
                y1,
                x2,
                y2,
                x,
                y,
                ..
            } => path.curve_to(point(x1, y1)?, point(x2, y2)?, point(x, y)?),
            PathSegment::SmoothCurveTo { x2, y2, x, y, .. } => {
                path.curve_to(reflected, point(x2, y2)?, point(x, y)?);
            }
            PathSegment::Quadratic { x1, y1, x, y, .. } => {
                path.quad_to(point(x1, y1)?, point(x, y)?);
            }
            PathSegment::SmoothQuadratic { x, y, .. } => path.quad_to(reflected, point(x, y)?),
            PathSegment::EllipticalArc {
                rx,
                ry,
                x_axis_rotation,
                large_arc,
                sweep,
                x,
                y,
                ..
            } => {
                let arc = SvgArc {
                    from: pen,
                    to: point(x, y)?,
                    radii: bounded(Point::new(rx, ry))?.to_vec2(),
                    x_rotation: (x_axis_rotation % 360.0).to_radians(),
                    large_arc,
                    sweep,
                };
                append_arc(&mut path, &arc);
                (pen, previous) = (arc.to, None);
                continue;
            }
            PathSegment::ClosePath { .. } => path.close_path(),
        }
        previous = path.elements().last().copied();
        pen = previous
            .and_then(|element| element.end_point())
            .unwrap_or(start);
    }
    Ok(path)
}

fn append_arc(path: &mut BezPath, arc: &SvgArc) {
    let has_chord = arc.from.distance(arc.to) > 1e-9;
    match has_chord.then_some(arc).and_then(kurbo::Arc::from_svg_arc) {
        Some(curve) => path.extend(curve.append_iter(curve.radii.hypot() * ARC_TOLERANCE)),
        None => path.line_to(arc.to),
    }
    // A rounding error at the end would add a join where the path closes.
    if let Some(PathEl::CurveTo(_, _, end)) = path.elements_mut().last_mut() {
        *end = arc.to;
    }
}
