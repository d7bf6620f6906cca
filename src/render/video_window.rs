//! Lets a decoder do a layer's first resampling. The window depends on the scene alone, so equal scenes give equal pixels.

use std::hash::{DefaultHasher, Hash, Hasher};

use framelane_media::{Frame, PixelFormat, Window, WindowAxis};
use framelane_timeline::scene::{Content, Layer, Rect, Scene};

use crate::geometry::Placement;
use crate::offscreen::{self, Offscreen};
use crate::pixels::whole;
use crate::{Picture, PixelRect, shown_size};

/// The side of the frame that is placed instead of the video. It is large because placements snap to whole texels.
const STAND_IN: u32 = 1 << 16;
/// Texels per pixel of a rotated or small layer, which is filtered twice. That widens its filter by 5%.
const OVERSAMPLING: f64 = 3.0;
/// The reduction from which a layer is small. Many of its pixels span an edge, where tone mapping an average differs from
/// averaging tone-mapped pixels.
const SMALL_LAYER: f64 = 5.0;

/// The visible part of a layer's video. If the layer is upright and not small, the window's pixels are those of the first
/// target, an effect's raster or the canvas, and the compositor only copies them.
///
/// `None`: the layer is no video, is tilted or invisible, reads earlier frames, is redacted, or has its background removed.
#[must_use]
pub fn video_window(scene: &Scene, layer: &Layer, source_size: (u32, u32)) -> Option<Window> {
    if !matches!(layer.content, Content::Video { .. })
        || !layer.earlier.is_empty()
        || layer.content.is_redacted()
        || layer.removes_background
    {
        return None;
    }
    let shown = shown_size(layer)?;
    let reduction = (f64::from(source_size.0) / shown.0).min(f64::from(source_size.1) / shown.1);
    let (stages, on_canvas) = stand_in_stages(layer)?;
    let (placement, target) = first_placement(&stages, on_canvas, (scene.width, scene.height))?;
    if placement.is_upright() && reduction < SMALL_LAYER {
        return upright_window(layer, &placement, target);
    }
    let [crop_x, crop_y] = crop(layer);
    Some(Window {
        columns: oversampled(shown.0, crop_x)?,
        rows: oversampled(shown.1, crop_y)?,
    })
}

/// The visible part of a layer's source, in the pixels of its first target on a `canvas`. `None`: it is not upright there, or
/// is invisible.
pub(crate) fn target_window(layer: &Layer, canvas: (u32, u32)) -> Option<Window> {
    let (mut stages, mut on_canvas) = stand_in_stages(layer)?;
    offscreen::crop_to_canvas(
        &mut stages,
        &mut on_canvas,
        PixelRect::sized(canvas.0, canvas.1),
    );
    let (placement, target) = first_placement(&stages, on_canvas, canvas)?;
    placement
        .is_upright()
        .then(|| upright_window(layer, &placement, target))?
}

/// [`offscreen::stages`] of the stand-in.
fn stand_in_stages(layer: &Layer) -> Option<(Vec<Offscreen>, Placement)> {
    let stand_in = Frame {
        width: STAND_IN,
        height: STAND_IN,
        format: PixelFormat::Rgba,
        planes: Vec::new(),
    };
    offscreen::stages(layer, &Picture::new(0, stand_in, layer.area))
}

/// The placement of a picture on its first target, and that target's size.
fn first_placement(
    stages: &[Offscreen],
    on_canvas: Placement,
    canvas: (u32, u32),
) -> Option<(Placement, (u32, u32))> {
    Some(match stages.first() {
        Some(stage) => (
            stage.instances.first()?.placement.clone(),
            (stage.width, stage.height),
        ),
        None => (on_canvas, canvas),
    })
}

fn upright_window(
    layer: &Layer,
    placement: &Placement,
    (width, height): (u32, u32),
) -> Option<Window> {
    let [crop_x, crop_y] = crop(layer);
    let bounds = placement.bounds(width, height)?;
    let corner = |x: u32, y: u32| placement.to_texel.apply((f64::from(x), f64::from(y)));
    let (left, top) = corner(bounds.x, bounds.y);
    let (right, bottom) = corner(bounds.x + bounds.width, bounds.y + bounds.height);
    // Flipping is left to the compositor.
    let edges = |a: f64, b: f64| [a.min(b), a.max(b)].map(|edge| edge / f64::from(STAND_IN));
    Some(Window {
        columns: WindowAxis {
            pixels: bounds.width,
            edges: edges(left, right),
            crop: crop_x,
        },
        rows: WindowAxis {
            pixels: bounds.height,
            edges: edges(top, bottom),
            crop: crop_y,
        },
    })
}

fn crop(layer: &Layer) -> [[f64; 2]; 2] {
    let part = layer.part;
    [
        [part.x, part.x + part.width],
        [part.y, part.y + part.height],
    ]
}

/// All of `crop`, for a frame that is `shown` pixels long.
fn oversampled(shown: f64, crop: [f64; 2]) -> Option<WindowAxis> {
    let pixels = (shown * (crop[1] - crop[0]) * OVERSAMPLING).round();
    Some(WindowAxis {
        pixels: u32::try_from(whole(pixels)).ok()?.max(1),
        edges: crop,
        crop,
    })
}

impl Picture {
    /// Declares that the frame holds only `window` of the layer's source.
    #[must_use]
    pub fn with_window(self, window: &Window) -> Self {
        let mut hasher = DefaultHasher::new();
        self.id.hash(&mut hasher);
        for axis in [window.columns, window.rows] {
            axis.pixels.hash(&mut hasher);
            axis.edges.map(f64::to_bits).hash(&mut hasher);
            axis.crop.map(f64::to_bits).hash(&mut hasher);
        }
        let [[left, right], [top, bottom]] = [window.columns, window.rows].map(|axis| {
            let [start, end] = axis.edges;
            axis.crop.map(|edge| (edge - start) / (end - start))
        });
        Self {
            id: hasher.finish(),
            crop: Some(Rect {
                x: left,
                y: top,
                width: right - left,
                height: bottom - top,
            }),
            ..self
        }
    }
}
