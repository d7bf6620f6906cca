//! Chooses the part of a text that is rasterised, so that memory depends on the canvas and not on the text's length.

use framelane_composition::TextStyle;
use framelane_timeline::TextBlock;
use framelane_timeline::scene::{Decoration, Layer, Rect, Scene};

/// Moving text up to this many pixels per side is rasterised once, as a whole.
const MAX_WHOLE_SIDE: f64 = 4096.0;
/// A raster that would be larger is drawn at a lower resolution. Every GPU takes this texture size.
const MAX_SIDE: f64 = 16_000.0;
const MAX_PIXELS: f64 = 8192.0 * 8192.0;
/// How far outlines, glow and animated words can reach beyond a text's lines, in em.
const MAX_OVERHANG: f64 = 12.0;
/// The reach of a shadow is rounded up to a multiple of this, so that frames share a raster while the shadow changes.
const REACH_STEP: f64 = 32.0;

/// A range along x and one along y, in box coordinates.
type Ranges = [(f64, f64); 2];

/// The window to rasterise in box coordinates, and its pixels per unit.
pub(super) fn of_text(
    scene: &Scene,
    layer: &Layer,
    style: &TextStyle,
    block: &TextBlock,
) -> (Rect, f64) {
    let extent = extent(layer, style, block);
    let em = style.largest_font_size();
    let is_scattered = layer.distortion.is_some() || !layer.units.is_empty();
    let is_long = extent
        .iter()
        .any(|(from, to)| (to - from) * layer.detail > MAX_WHOLE_SIDE);
    let window = match visible(scene, layer) {
        Some(visible) if layer.rest.is_none() && !is_scattered => visible,
        Some(visible) if is_long => {
            // The window follows the canvas in steps, so that many frames share a raster.
            let step = f64::from(scene.width.max(scene.height)) / 4.0 / layer.detail;
            // Characters and tiles fly in from beyond the canvas.
            let margin = if is_scattered { 4.0 } else { 0.0 };
            visible.map(|(from, to)| {
                (
                    ((from / step).floor() - margin) * step,
                    ((to / step).ceil() + margin) * step,
                )
            })
        }
        _ => {
            let overhang = MAX_OVERHANG * em;
            extent.map(|(from, to)| (from - overhang, to + overhang))
        }
    };
    let [width, height] = [0, 1].map(|axis| {
        let ((from, to), (first, last)) = (window[axis], extent[axis]);
        (to.min(last + em) - from.max(first - em)).max(1.0)
    });
    let max_detail = (MAX_SIDE / width.max(height)).min((MAX_PIXELS / (width * height)).sqrt());
    let [(x, right), (y, bottom)] = window;
    (
        Rect {
            x,
            y,
            width: right - x,
            height: bottom - y,
        },
        layer.detail.min(max_detail),
    )
}

/// The text's lines with their outline and background.
fn extent(layer: &Layer, style: &TextStyle, block: &TextBlock) -> Ranges {
    let [left, top, right, bottom] = block.ink;
    let offset = style.top(layer.size.1, block.height);
    let outline = style.outline().unwrap_or(0.0) / 2.0 * style.font_size;
    let (x, y) = style.padding(layer.size);
    let (x, y) = (x.max(outline), y.max(outline));
    [
        (left - x, right + x),
        (
            offset + top.min(0.0) - y,
            offset + bottom.max(block.height) + y,
        ),
    ]
}

/// What the canvas shows of the box, or gets a shadow from. `None`: everything up to the horizon.
pub(super) fn visible(scene: &Scene, layer: &Layer) -> Option<Ranges> {
    let Some(to_box) = layer.transform.inverse() else {
        return Some([(0.0, 0.0); 2]);
    };
    let (width, height) = (f64::from(scene.width), f64::from(scene.height));
    let corners = [(0.0, 0.0), (width, 0.0), (0.0, height), (width, height)];
    if corners.iter().any(|corner| to_box.weight(*corner) <= 0.0) {
        return None;
    }
    let corners = corners.map(|corner| to_box.apply(corner));
    let reach = layer.decoration.as_ref().map_or(0.0, Decoration::reach);
    let reach = (reach / REACH_STEP).ceil() * REACH_STEP + 2.0;
    Some(
        [corners.map(|(x, _)| x), corners.map(|(_, y)| y)].map(|[a, b, c, d]| {
            (
                a.min(b).min(c).min(d).floor() - reach,
                a.max(b).max(c).max(d).ceil() + reach,
            )
        }),
    )
}
