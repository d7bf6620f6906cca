//! Shapes that are filled on the canvas at their real transform, without a raster.

use framelane_composition::{Fill, FillRule, Rgba};
use framelane_media::Frame;
use framelane_timeline::scene::{Camera, Decoration, Homography, Layer, Rect};
use kurbo::{Affine, BezPath, Point, Shape as _};
use resvg::tiny_skia::Path;

use super::paint::{self, Operator, Painted};
use super::{Shape, outline};
use crate::geometry::{Placement, Quad};
use crate::graph::Draw;
use crate::pixels::round_to_byte;
use crate::scanlines::Scanlines;
use crate::{Picture, PixelRect};

/// The points of an outline from which its cached raster is cheaper to transform than the outline to scan.
pub(super) const MAX_POINTS: usize = 2048;
/// The same for its length, in the longer side of its bounds. A row crosses about half as many edges.
const MAX_LENGTH: f32 = 64.0;

/// How a shape is filled on the canvas.
#[derive(Debug, Clone, Copy, PartialEq)]
pub struct Spans {
    to_canvas: Affine,
    /// The corner radius of a shape that is its box.
    radius: f64,
    /// The width and colour of its inner border.
    border: Option<(f64, Rgba)>,
}

impl Spans {
    /// `None`: the layer needs a raster. It is no shape, is tilted or very intricate, or has effects.
    pub(crate) fn of(layer: &Layer, picture: &Picture) -> Option<Self> {
        let shape = picture.shape.as_deref()?;
        let decoration = layer.decoration.unwrap_or(Decoration::NONE);
        let Decoration {
            radius,
            clips,
            border,
            outline: None,
            shadow: None,
            wipe: None,
            mask: None,
        } = decoration
        else {
            return None;
        };
        let is_framed = clips || border.is_some() || layer.is_clipped;
        let is_outline = match &shape.box_fill {
            // Unclipped, the fill would show outside the border's corners.
            Some(fill) => {
                border.is_none_or(|(_, color)| border_fill(color, fill).is_some())
                    && (clips || border.is_none() || radius == 0.0)
            }
            None => !is_framed,
        };
        let Homography {
            a, b, c, d, e, f, ..
        } = layer.transform;
        let qualifies = is_outline
            && layer.transform.is_affine()
            && layer.passes.is_empty()
            && layer.distortion.is_none()
            && layer.camera == Camera::STILL
            && shape.layers.iter().all(|layer| is_simple(&layer.path));
        qualifies.then_some(Self {
            to_canvas: Affine::new([a, b, c, d, e, f]),
            radius: if clips { radius } else { 0.0 },
            border,
        })
    }

    fn scanlines(&self, shape: &Shape, rect: PixelRect) -> Scanlines {
        let fill = |layers: &[Painted]| paint::scanlines(layers, shape.size, self.to_canvas, rect);
        let mut scanlines = match &shape.box_fill {
            Some(box_fill) if self.radius > 0.0 || self.border.is_some() => {
                fill(&self.framed(shape.size, box_fill))
            }
            _ => fill(&shape.layers),
        };
        scanlines.is_opaque = self.is_opaque(shape, rect);
        scanlines
    }

    /// A box with its corners and border.
    fn framed(&self, (width, height): (f64, f64), fill: &Fill) -> Vec<Painted> {
        let rounded = |inset: f64| {
            let rect = kurbo::Rect::new(inset, inset, width - inset, height - inset);
            let radius = (self.radius - inset).max(0.0);
            rect.to_rounded_rect(radius)
                .to_path(1e-6 * width.max(height))
        };
        let painted = |path: &BezPath, fill: Fill| {
            Some(Painted {
                path: outline::to_skia(path.elements())?,
                fill,
                rule: FillRule::EvenOdd,
                operator: Operator::Beside,
            })
        };
        let inner = rounded(self.border.map_or(0.0, |(width, _)| width));
        let border = self.border.and_then(|(_, color)| {
            let ring = rounded(0.0).into_iter().chain(inner.iter()).collect();
            painted(&ring, Fill::Solid(border_fill(color, fill)?))
        });
        let inside = painted(&inner, fill.clone());
        inside.into_iter().chain(border).collect()
    }

    /// Whether the shape is known to hide all of `rect`.
    fn is_opaque(&self, shape: &Shape, rect: PixelRect) -> bool {
        const SLACK: f64 = 1e-4;
        let has_opaque_fill = match &shape.box_fill {
            Some(Fill::Solid(color)) => color.a == u8::MAX,
            Some(Fill::Gradient(gradient)) => {
                gradient.stops.iter().all(|stop| stop.color.a == u8::MAX)
            }
            None => false,
        };
        let to_box = self.to_canvas.inverse();
        let inside = kurbo::Rect::from_origin_size(Point::ZERO, shape.size).inflate(SLACK, SLACK);
        let (right, bottom) = (rect.x + rect.width, rect.y + rect.height);
        let corners = [
            (rect.x, rect.y),
            (right, rect.y),
            (rect.x, bottom),
            (right, bottom),
        ];
        has_opaque_fill
            && self.radius == 0.0
            && corners
                .into_iter()
                .all(|(x, y)| inside.contains(to_box * Point::new(x.into(), y.into())))
    }
}

/// Whether `path` is cheap to scan in every frame.
fn is_simple(path: &Path) -> bool {
    let points = path.points();
    let length = || -> f32 {
        let steps = points.array_windows().map(|[from, to]| from.distance(*to));
        steps.sum()
    };
    let bounds = path.bounds();
    points.len() <= MAX_POINTS && length() <= MAX_LENGTH * bounds.width().max(bounds.height())
}

/// The colour of a `border` over a `fill`. `None`: a gradient shows through it.
fn border_fill(border: Rgba, fill: &Fill) -> Option<Rgba> {
    if border.a == u8::MAX {
        return Some(border);
    }
    let Fill::Solid(fill) = fill else {
        return None;
    };
    let above = f64::from(border.a) / 255.0;
    let below = f64::from(fill.a) / 255.0 * (1.0 - above);
    let mixed = |border: u8, fill: u8| {
        round_to_byte((f64::from(border) * above + f64::from(fill) * below) / (above + below))
    };
    Some(Rgba {
        r: mixed(border.r, fill.r),
        g: mixed(border.g, fill.g),
        b: mixed(border.b, fill.b),
        a: round_to_byte((above + below) * 255.0),
    })
}

impl Draw {
    /// `rect` of the canvas with its shape, at full opacity. `None`: it has no spans.
    pub(crate) fn fill(&self, picture: &Picture, rect: PixelRect) -> Option<Scanlines> {
        Some(self.spans?.scanlines(picture.shape.as_deref()?, rect))
    }

    /// The same for its bounds, as a raster with its placement.
    pub(crate) fn filled(&self, picture: &Picture) -> Option<(Frame, Placement)> {
        let raster = self.fill(picture, self.bounds)?.collect();
        let area = Rect {
            x: self.bounds.x.into(),
            y: self.bounds.y.into(),
            width: self.bounds.width.into(),
            height: self.bounds.height.into(),
        };
        let quad = Quad {
            transform: Homography::IDENTITY,
            part: Rect::UNIT,
            area,
            drawn: area,
        };
        let placement = quad.place((raster.width, raster.height))?;
        Some((raster, placement))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_scribble_keeps_its_raster() {
        let zigzag = |strokes: u32| {
            let mut path = BezPath::new();
            path.move_to(Point::ZERO);
            for stroke in 1..=strokes {
                path.line_to((f64::from(stroke) / 10.0, f64::from(stroke % 2 * 1000)));
            }
            outline::to_skia(path.elements()).unwrap()
        };
        assert!(is_simple(&zigzag(32)));
        assert!(!is_simple(&zigzag(200)));
    }
}
