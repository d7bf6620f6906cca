//! Chooses the part of an SVG that is rasterised, and its size. Both depend on the layer and the canvas alone.

use std::borrow::Cow;

use framelane_media::Window;
use framelane_timeline::scene::{Homography, Layer, Scene};
use shaders::raster::Pass;

use super::still_cache::Form;
use super::window;
use crate::pixels::whole;
use crate::video_window::target_window;

/// The largest window of a rotated or tilted layer, in canvases.
const MAX_FLAT_CANVASES: f64 = 4.0;

/// The raster of a layer's SVG, with its window unless it is whole. It has at most `max_pixels`.
pub(super) fn raster(scene: &Scene, layer: &Layer, max_pixels: u64) -> (Form, Option<Window>) {
    let pixels = |(width, height): (u32, u32)| u64::from(width) * u64::from(height);
    let canvas = (scene.width, scene.height);
    if let Some(size) = layer
        .whole_vector_size(pixels(canvas))
        .filter(|size| pixels(*size) <= max_pixels)
    {
        return (Form::Vector(size), None);
    }
    // A matte needs the whole image.
    if layer.removes_background {
        return (Form::Vector(layer.whole_size(max_pixels)), None);
    }
    // Colours are mapped on the raster itself. One that changes in every frame anyway may then have the canvas's pixels.
    let mut layer = Cow::Borrowed(layer);
    if layer.is_resizing && layer.passes.iter().all(Pass::maps_colors) {
        layer.to_mut().passes.clear();
    }
    let layer = &*layer;
    let Some(mut window) = target_window(layer, canvas).or_else(|| flat_window(scene, layer))
    else {
        // Nothing of it is visible.
        return (Form::Vector((1, 1)), None);
    };
    let reduction = (max_pixels as f64
        / pixels((window.columns.pixels, window.rows.pixels)) as f64)
        .sqrt()
        .min(1.0);
    for axis in [&mut window.columns, &mut window.rows] {
        axis.pixels = side((f64::from(axis.pixels) * reduction).floor());
    }
    let form = Form::VectorWindow {
        size: (window.columns.pixels, window.rows.pixels),
        edges: [window.columns, window.rows].map(|axis| axis.edges.map(f64::to_bits)),
        viewport: None,
    };
    (form, Some(window))
}

/// The window of a rotated or tilted layer: what the canvas shows of its box, seen from the front.
fn flat_window(scene: &Scene, layer: &Layer) -> Option<Window> {
    let [columns, rows] = window::visible(scene, layer).unwrap_or([(f64::MIN, f64::MAX); 2]);
    let (left, top) = (columns.0.max(0.0), rows.0.max(0.0));
    let (width, height) = (
        columns.1.min(layer.size.0) - left,
        rows.1.min(layer.size.1) - top,
    );
    if width <= 0.0 || height <= 0.0 {
        return None;
    }
    let most = MAX_FLAT_CANVASES * f64::from(scene.width) * f64::from(scene.height);
    let scale = layer.detail.min((most / (width * height)).sqrt());
    let flat = Layer {
        transform: Homography {
            a: scale,
            d: scale,
            e: -left * scale,
            f: -top * scale,
            ..Homography::IDENTITY
        },
        ..layer.clone()
    };
    target_window(
        &flat,
        (side((width * scale).ceil()), side((height * scale).ceil())),
    )
}

fn side(pixels: f64) -> u32 {
    u32::try_from(whole(pixels)).unwrap_or(1).max(1)
}

#[cfg(test)]
mod tests;
