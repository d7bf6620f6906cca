//! Rasterises shapes and gradients with tiny-skia. Every backend composites the same raster.

mod gradient;
mod outline;

use framelane_media::Frame;
use framelane_model::composition::{self, Fill, Rgba};
use framelane_model::scene::{Graphic, Rect};
use kurbo::Shape as _;
use resvg::tiny_skia::{BlendMode, Color, FillRule, Paint, Path, Pixmap, Shader, Transform};

use crate::pixels::rgba_frame;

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

/// An outline with its paint.
struct Painted {
    path: Path,
    fill: Fill,
    rule: FillRule,
    blend_mode: BlendMode,
}

/// Premultiplied RGBA and its area in box coordinates. `None`: nothing is visible.
pub(crate) fn draw(graphic: &Graphic, target: &Target) -> Option<(Frame, Rect)> {
    let layers = layers(graphic, target);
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
    let mut pixmap = Pixmap::new(width, height)?;
    let to_pixels = Transform::from_scale(narrow(detail), narrow(detail))
        .post_translate(narrow(-left), narrow(-top));
    for Painted {
        path,
        fill,
        rule,
        blend_mode,
    } in layers
    {
        let solid = match &fill {
            Fill::Solid(solid) => color(*solid),
            // The fill is drawn first, so the pixmap holds its coverage alone.
            Fill::Gradient(_) => Color::WHITE,
        };
        let paint = Paint {
            shader: Shader::SolidColor(solid),
            blend_mode,
            ..Paint::default()
        };
        pixmap.fill_path(&path, &paint, rule, to_pixels, None);
        if let Fill::Gradient(fill) = &fill {
            let size = (target.size.0 * detail, target.size.1 * detail);
            gradient::shade(&mut pixmap, fill, size, (left, top), detail);
        }
    }
    let area = Rect {
        x: left / detail,
        y: top / detail,
        width: f64::from(width) / detail,
        height: f64::from(height) / detail,
    };
    Some((rgba_frame(width, height, pixmap.take()), area))
}

/// Whether a polyline would lose resolution if it were drawn whole.
pub(crate) fn has_distant_points(graphic: &Graphic, detail: f64) -> bool {
    let size = graphic
        .path
        .as_ref()
        .and_then(composition::PathData::generated_size);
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
fn layers(graphic: &Graphic, target: &Target) -> Vec<Painted> {
    let ([x, y, width, height], size) = (graphic.view_box, target.size);
    let scale = (size.0 / width, size.1 / height);
    if size.0.min(size.1) * target.detail < SNAP {
        return Vec::new();
    }
    let path = graphic.outline(size);
    let rule = match graphic.fill_rule {
        composition::FillRule::NonZero => FillRule::Winding,
        composition::FillRule::EvenOdd => FillRule::EvenOdd,
    };
    let fill = outline::to_skia(path.elements())
        .filter(|_| !matches!(graphic.fill, Fill::Solid(Rgba { a: 0, .. })))
        .map(|path| Painted {
            path,
            fill: graphic.fill.clone(),
            rule,
            blend_mode: BlendMode::SourceOver,
        });
    let stroke = graphic.stroke.as_ref().and_then(|stroke| {
        // Curves are subdivided by this scale, so it is bounded too.
        let scale = (scale.0.max(scale.1) * target.detail).min(MAX_SIDE / width.max(height));
        Some(Painted {
            path: outline::stroked(&path, stroke, scale)?,
            fill: Fill::Solid(stroke.color),
            rule: FillRule::Winding,
            blend_mode: BlendMode::SourceOver,
        })
    });
    let background = graphic.white_area.and_then(|[left, top, right, bottom]| {
        let area = kurbo::Rect::new(left - x, top - y, right - x, bottom - y);
        Some(Painted {
            path: outline::to_skia(area.to_path(1.0).elements())?,
            fill: Fill::Solid(WHITE),
            rule: FillRule::Winding,
            blend_mode: BlendMode::DestinationOver,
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

fn color(Rgba { r, g, b, a }: Rgba) -> Color {
    Color::from_rgba8(r, g, b, a)
}

#[expect(
    clippy::cast_possible_truncation,
    reason = "tiny-skia computes in single precision"
)]
fn narrow(value: f64) -> f32 {
    value as f32
}
