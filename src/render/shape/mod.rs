//! Shapes and gradients. A flat shape is [filled](Spans) at its real transform; effects and tilts work on its raster.

mod edges;
mod gradient;
mod outline;
mod paint;
mod scan;
mod spans;
#[cfg(test)]
mod tests;

use std::sync::OnceLock;

use framelane_composition::{Fill, FillRule, Rgba};
use framelane_media::{Frame, PixelFormat};
use framelane_timeline::scene::{Graphic, Rect};
use kurbo::{Affine, Shape as _};
use resvg::tiny_skia::Transform;

pub(crate) use self::outline::is_box;
use self::paint::{Operator, Painted};
pub(crate) use self::scan::add_crossing;
pub use self::spans::Spans;
use crate::PixelRect;

/// A larger raster is drawn at a lower resolution and enlarged.
const MAX_SIDE: f64 = 16_000.0;
const MAX_PIXELS: f64 = 8192.0 * 4352.0;
/// Pixels by which an edge may miss the grid in single precision.
const SNAP: f64 = 0.01;
const WHITE: Rgba = Rgba {
    r: u8::MAX,
    g: u8::MAX,
    b: u8::MAX,
    a: u8::MAX,
};

/// The pixel grid that a shape is rasterised on.
#[derive(Debug, Clone, Copy, serde::Serialize)]
pub(crate) struct Target {
    /// The size of the box.
    pub(crate) size: (f64, f64),
    /// Pixels per box unit.
    pub(crate) detail: f64,
    /// The position of the box's origin within a pixel.
    pub(crate) fraction: (f64, f64),
    /// The x and y ranges to draw, in box coordinates. `None`: everything.
    pub(crate) window: Option<[(f64, f64); 2]>,
}

/// A graphic in its box, as outlines.
#[derive(Debug)]
pub struct Shape {
    size: (f64, f64),
    layers: Vec<Painted>,
    /// Its fill, if it is the box itself without a stroke.
    box_fill: Option<Fill>,
    /// From the box to the pixels of the raster.
    to_raster: Affine,
    raster_rect: PixelRect,
    raster: OnceLock<Frame>,
}

impl Shape {
    pub(crate) fn new(graphic: &Graphic, target: &Target) -> Self {
        let path = graphic.outline(target.size);
        let layers = layers(graphic, &path, target);
        let (to_raster, raster_rect) =
            raster_grid(&layers, target).unwrap_or((Affine::IDENTITY, PixelRect::sized(1, 1)));
        Self {
            size: target.size,
            layers,
            box_fill: is_box(graphic, &path).then(|| graphic.fill.clone()),
            to_raster,
            raster_rect,
            raster: OnceLock::new(),
        }
    }

    pub(crate) fn has_gradient(&self) -> bool {
        let mut fills = self.layers.iter().map(|layer| &layer.fill);
        fills.any(|fill| matches!(fill, Fill::Gradient(_)))
    }

    /// The raster's area in box coordinates.
    pub(crate) fn area(&self) -> Rect {
        let PixelRect { width, height, .. } = self.raster_rect;
        let [detail, .., left, top] = self.to_raster.as_coeffs();
        Rect {
            x: -left / detail,
            y: -top / detail,
            width: f64::from(width) / detail,
            height: f64::from(height) / detail,
        }
    }

    /// A frame without planes that has the raster's size.
    pub(crate) fn placeholder(&self) -> Frame {
        Frame {
            width: self.raster_rect.width,
            height: self.raster_rect.height,
            format: PixelFormat::Rgba,
            planes: Vec::new(),
        }
    }

    /// Premultiplied RGBA, drawn on first use.
    pub(crate) fn raster(&self) -> &Frame {
        self.raster.get_or_init(|| {
            paint::scanlines(&self.layers, self.size, self.to_raster, self.raster_rect).collect()
        })
    }
}

/// The map from the box to a raster that holds the ink of `layers`, and that raster's pixels. `None`: nothing is visible.
fn raster_grid(layers: &[Painted], target: &Target) -> Option<(Affine, PixelRect)> {
    let bounds = layers.iter().map(|layer| {
        let bounds = layer.path.bounds();
        let [left, top, right, bottom] =
            [bounds.left(), bounds.top(), bounds.right(), bounds.bottom()].map(f64::from);
        kurbo::Rect::new(left, top, right, bottom)
    });
    let mut ink = bounds.reduce(|a, b| a.union(b))?;
    if let Some([(left, right), (top, bottom)]) = target.window {
        ink = ink.intersect(kurbo::Rect::new(left, top, right, bottom));
    }
    if ink.area() <= 0.0 {
        return None;
    }
    let detail = target
        .detail
        .min(MAX_SIDE / ink.width().max(ink.height()))
        .min((MAX_PIXELS / ink.area()).sqrt());
    let (left, width) = pixel_span(ink.x0 * detail, ink.x1 * detail, target.fraction.0);
    let (top, height) = pixel_span(ink.y0 * detail, ink.y1 * detail, target.fraction.1);
    let to_raster = Affine::new([detail, 0.0, 0.0, detail, -left, -top]);
    (width > 0 && height > 0).then_some((to_raster, PixelRect::sized(width, height)))
}

/// Whether a polyline would lose resolution if it were drawn whole.
pub(crate) fn has_distant_points(graphic: &Graphic, detail: f64) -> bool {
    let size = graphic
        .path
        .as_ref()
        .and_then(framelane_composition::PathData::generated_size);
    size.is_some_and(|(width, height)| {
        width.max(height) * detail > MAX_SIDE || width * height * detail * detail > MAX_PIXELS
    })
}

/// The start and the number of the pixels that cover a range.
#[expect(
    clippy::cast_possible_truncation,
    clippy::cast_sign_loss,
    reason = "the cast saturates"
)]
fn pixel_span(from: f64, to: f64, fraction: f64) -> (f64, u32) {
    let start = (from + fraction + SNAP).floor() - fraction;
    (start, (to - start - SNAP).ceil() as u32)
}

/// The outlines of the fill, the stroke and the background in box coordinates, with their paints.
fn layers(graphic: &Graphic, path: &kurbo::BezPath, target: &Target) -> Vec<Painted> {
    let ([x, y, width, height], size) = (graphic.view_box, target.size);
    let scale = (size.0 / width, size.1 / height);
    if size.0.min(size.1) * target.detail < SNAP {
        return Vec::new();
    }
    let fill = outline::to_skia(path.elements())
        .filter(|_| !matches!(graphic.fill, Fill::Solid(Rgba { a: 0, .. })))
        .map(|path| Painted {
            path,
            fill: graphic.fill.clone(),
            rule: graphic.fill_rule,
            operator: Operator::Over,
        });
    let stroke = graphic.stroke.as_ref().and_then(|stroke| {
        // Curves are subdivided by this scale, so it is bounded too.
        let scale = (scale.0.max(scale.1) * target.detail).min(MAX_SIDE / width.max(height));
        Some(Painted {
            path: outline::stroked(path, stroke, scale)?,
            fill: Fill::Solid(stroke.color),
            rule: FillRule::NonZero,
            operator: Operator::Over,
        })
    });
    let background = graphic.white_area.and_then(|[left, top, right, bottom]| {
        let area = kurbo::Rect::new(left - x, top - y, right - x, bottom - y);
        Some(Painted {
            path: outline::to_skia(area.to_path(1.0).elements())?,
            fill: Fill::Solid(WHITE),
            rule: FillRule::NonZero,
            operator: Operator::Under,
        })
    });
    let to_box = Transform::from_scale(narrow(scale.0), narrow(scale.1));
    let all = fill.into_iter().chain(stroke).chain(background);
    all.filter_map(|layer| {
        Some(Painted {
            path: layer.path.transform(to_box)?,
            ..layer
        })
    })
    .collect()
}

#[expect(
    clippy::cast_possible_truncation,
    reason = "tiny-skia computes in single precision"
)]
fn narrow(value: f64) -> f32 {
    value as f32
}
