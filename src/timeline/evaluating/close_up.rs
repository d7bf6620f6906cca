//! Close-ups: an SVG or a nested scene that is magnified beyond its usual raster is drawn at the canvas's resolution, but
//! only where it is visible.

use framelane_composition::Element;
use framelane_composition::time::MediaTime;
use shaders::raster::Pass;

use super::drawn::{both, grown, intersection, of_rect};
use super::looks;
use super::nesting::View;
use crate::Timeline;
use crate::data::layout::Edges;
use crate::data::layout::MOST_DETAIL;
use crate::scene::{Camera, Decoration, Homography, Layer, Rect};

/// The largest magnification of a raster that is not noticed.
const TOLERANCE: f64 = 1.05;
/// The largest raster of a close-up. It covers a 4K canvas at any rotation.
const MAX_PIXELS: f64 = 20e6;
/// The same with passes or a decoration, whose images must fit a worker of 1 GiB.
const MAX_PROCESSED_PIXELS: f64 = 6e6;
/// The longest side on which the renderer draws passes and decorations.
const MAX_SIDE: f64 = 8188.0;
/// The largest raster of an SVG with passes that need all of its box. An effect holds several images of that size.
const MAX_WHOLE_PIXELS: f64 = 4.5e6;
/// A close-up follows the canvas in steps of this fraction of its width and height together, so that frames share it.
const STEP: f64 = 1.0 / 16.0;

/// What the canvas shows of a layer.
struct Sight {
    /// In the box, with what casts a shadow onto the canvas.
    visible: Edges,
    /// Canvas pixels per unit of the box, in its middle, or in that of the canvas if that is out of view.
    magnification: f64,
}

impl Sight {
    /// `None`: the layer is not visible. `content` are its edges in the box.
    fn of(layer: &Layer, content: Edges, (width, height): (f64, f64)) -> Option<Self> {
        let to_box = layer.transform.inverse()?;
        let point = |point: (f64, f64)| {
            let (x, y) = to_box.apply(point);
            (to_box.weight(point) > 0.0).then_some([x, y, x, y])
        };
        let reach = layer.decoration.as_ref().map_or(0.0, Decoration::reach);
        let own = both(content, [0.0, 0.0, layer.size.0, layer.size.1]);
        let mut visible = grown(own, (reach, reach));
        // With the pixels that a filter reads. A tilted layer may be visible up to the horizon.
        let [left, top, right, bottom] = grown([0.0, 0.0, width, height], (4.0, 4.0));
        let corners = [(left, top), (right, top), (left, bottom), (right, bottom)];
        if let [Some(a), Some(b), Some(c), Some(d)] = corners.map(point) {
            visible = intersection(visible, grown(both(both(a, b), both(c, d)), (reach, reach)))?;
        }
        let [x, y] = [layer.size.0 / 2.0, layer.size.1 / 2.0];
        let is_inside =
            (visible[0]..visible[2]).contains(&x) && (visible[1]..visible[3]).contains(&y);
        let [x, y, ..] = point((width / 2.0, height / 2.0))
            .filter(|_| !is_inside)
            .unwrap_or([x, y, x, y]);
        let middle = (x.max(own[0]).min(own[2]), y.max(own[1]).min(own[3]));
        let magnification = magnification(&layer.transform, middle);
        (magnification > 0.0 && magnification.is_finite()).then_some(Self {
            visible,
            magnification,
        })
    }
}

/// The larger of the scales of a box's axes at a point.
fn magnification(transform: &Homography, point: (f64, f64)) -> f64 {
    let (x, y) = transform.apply(point);
    let across = libm::hypot(transform.a - x * transform.g, transform.b - y * transform.g);
    let down = libm::hypot(transform.c - x * transform.h, transform.d - y * transform.h);
    across.max(down) / transform.weight(point)
}

/// `detail`, or while the layer moves, the next power of √2, so that frames share a raster.
fn stepped(layer: &Layer, detail: f64) -> f64 {
    if layer.rest.is_none() && layer.camera == Camera::STILL {
        return detail;
    }
    libm::exp2((2.0 * libm::log2(detail) - 1e-9).ceil() / 2.0)
}

/// Whether a part of the layer looks the same without the rest, and at any `detail`.
fn is_divisible(layer: &Layer) -> bool {
    layer.distortion.is_none()
        && layer.decoration.is_none_or(|own| own.wipe.is_none())
        && layer.passes.iter().all(Pass::maps_colors)
}

fn rect([left, top, right, bottom]: Edges) -> Rect {
    Rect {
        x: left,
        y: top,
        width: right - left,
        height: bottom - top,
    }
}

/// The close-up of a layer, and its pixels per unit: `wanted`, as far as the limits allow.
fn frame(layer: &Layer, sight: &Sight, wanted: f64, (width, height): (f64, f64)) -> (Rect, f64) {
    let detail = stepped(layer, wanted);
    let step = (STEP * (width + height)).ceil() / detail;
    let [left, top, right, bottom] = sight.visible.map(|edge| edge / step);
    let edges = [left.floor(), top.floor(), right.ceil(), bottom.ceil()];
    let close_up = rect(edges.map(|edge| edge * step));
    // A decoration is drawn after the camera, and all else before it.
    let drawn = match layer.decoration {
        Some(_) => close_up,
        None => layer.camera.source_of(close_up, layer.size),
    };
    let is_plain = layer.passes.is_empty() && layer.decoration.is_none();
    let limit = if is_plain {
        MAX_PIXELS
    } else {
        MAX_PROCESSED_PIXELS
    };
    // Twice the canvas's bounding box at the worst rotation.
    let max_pixels = limit.min((width + height).powi(2));
    let max_detail = (max_pixels / (drawn.width * drawn.height)).sqrt();
    let max_detail = max_detail.min(MAX_SIDE / drawn.width.max(drawn.height));
    (close_up, detail.min(max_detail))
}

/// Makes a close-up of the layer of a nested scene, if `scale` pixels per unit would be magnified. Returns the part of its
/// `content` that is then drawn, at the layer's `detail`.
pub(crate) fn of_scene(
    layer: &mut Layer,
    content: Edges,
    scale: f64,
    view: View<'_>,
) -> Option<Edges> {
    if view.is_survey || !is_divisible(layer) {
        return None;
    }
    let zoom = layer.camera.zoom;
    let usual = if layer.passes.is_empty() {
        scale.min(layer.detail * zoom)
    } else {
        layer.detail
    };
    let sight = Sight::of(layer, content, view.pixels())?;
    let wanted = sight.magnification * zoom;
    if wanted <= TOLERANCE * usual {
        return None;
    }
    let (close_up, detail) = frame(layer, &sight, wanted, view.pixels());
    let part = intersection(
        content,
        of_rect(layer.camera.source_of(close_up, layer.size)),
    )?;
    (detail > usual).then(|| {
        layer.close_up = Some(close_up);
        layer.detail = detail;
        part
    })
}

impl Timeline {
    /// The layer of an element, with enough `detail` for its transform and its camera if it is an SVG.
    pub(crate) fn sharpen_vector(
        &self,
        element: &Element,
        mut layer: Layer,
        at: MediaTime,
        view: View<'_>,
    ) -> Layer {
        let source = self.source_of(element.index);
        // A matte needs the whole image, and a distortion hides the detail.
        if view.is_survey
            || !source.is_some_and(|(_, info)| info.is_vector())
            || layer.removes_background
            || layer.distortion.is_some()
        {
            return layer;
        }
        let (size, canvas) = (layer.size, view.pixels());
        let Some(sight) = Sight::of(&layer, [0.0, 0.0, size.0, size.1], canvas) else {
            return layer;
        };
        let mut wanted = sight.magnification;
        let mut usual = layer.detail;
        if !layer.passes.is_empty() {
            wanted *= layer.camera.zoom;
        }
        if !layer.passes.is_empty() || layer.decoration.is_some() {
            usual = usual.min(MAX_SIDE / size.0.max(size.1));
        }
        let is_blurred = wanted > TOLERANCE * usual;
        let pixels = size.0 * size.1 * usual.powi(2);
        if is_divisible(&layer) {
            // Many SVGs may overlap in the close-up of a scene.
            let is_large = view.is_close_up && pixels > canvas.0 * canvas.1;
            let (close_up, detail) = frame(&layer, &sight, wanted, canvas);
            if is_large || is_blurred && detail > usual {
                layer.close_up = Some(close_up);
                layer.detail = detail;
            }
        } else if is_blurred || view.is_close_up {
            let max_detail = (MAX_WHOLE_PIXELS / (size.0 * size.1))
                .sqrt()
                .max(usual.min(MOST_DETAIL));
            let detail = stepped(&layer, wanted).min(max_detail.min(MAX_SIDE / size.0.max(size.1)));
            if (detail > usual || view.is_close_up)
                && let Some(animated) = self.animated(element, at)
                && let Some(visual) = animated.visual()
            {
                let shown = (layer.area.width.min(size.0), layer.area.height.min(size.1));
                let setting = self.setting(element, at, size, shown, detail);
                layer.passes = looks::passes(&animated, visual, &setting);
                layer.detail = detail;
            }
        }
        layer
    }
}
