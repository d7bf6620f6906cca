//! Lets a decoder do a layer's first resampling. The window depends on the scene alone, so equal scenes give equal pixels.

use std::hash::{DefaultHasher, Hash, Hasher};

use framelane_media::{Frame, PixelFormat, Window, WindowAxis};
use framelane_model::scene::{Content, Layer, Rect, Scene};

use crate::pixels::whole;
use crate::{Picture, offscreen, shown_size};

/// The side of the frame that is placed instead of the video. It is large because placements snap to whole texels.
const STAND_IN: u32 = 1 << 16;
/// Texels per pixel of a rotated layer, which is filtered twice. That widens its filter by 5%.
const ROTATED_DENSITY: f64 = 3.0;

/// The visible part of a layer's video. If the layer is upright, the window's pixels are those of the first target, an
/// effect's raster or the canvas, and the compositor only copies them.
///
/// `None`: the layer is no video, is tilted or invisible, or has effects that read earlier frames.
#[must_use]
pub fn video_window(scene: &Scene, layer: &Layer) -> Option<Window> {
    if !matches!(layer.content, Content::Video { .. }) || !layer.earlier.is_empty() {
        return None;
    }
    let stand_in = Frame {
        width: STAND_IN,
        height: STAND_IN,
        format: PixelFormat::Rgba,
        planes: Vec::new(),
    };
    let (stages, on_canvas) = offscreen::stages(layer, &Picture::new(0, stand_in, layer.area))?;
    let (placement, width, height) = match stages.first() {
        Some(stage) => (
            &stage.instances.first()?.placement,
            stage.width,
            stage.height,
        ),
        None => (&on_canvas, scene.width, scene.height),
    };
    let crop_x = [layer.part.x, layer.part.x + layer.part.width];
    let crop_y = [layer.part.y, layer.part.y + layer.part.height];
    if !placement.is_upright() {
        let (width, height) = shown_size(layer)?;
        return Some(Window {
            columns: oversampled(width, crop_x)?,
            rows: oversampled(height, crop_y)?,
        });
    }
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

/// All of `crop`, for a rotated frame that is `shown` pixels long.
fn oversampled(shown: f64, crop: [f64; 2]) -> Option<WindowAxis> {
    let pixels = (shown * (crop[1] - crop[0]) * ROTATED_DENSITY).round();
    Some(WindowAxis {
        pixels: u32::try_from(whole(pixels)).ok()?.max(1),
        edges: crop,
        crop,
    })
}

impl Picture {
    /// Declares that the frame holds only `window` of the layer's video.
    #[doc(hidden)]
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
