//! What lies round a picture: rounded corners, a border, a shadow.

mod cpu;
mod mask;
mod matte;

pub use mask::MaskShape;
pub use matte::Matte;
use serde::{Deserialize, Serialize};

use super::part;
use crate::Shader;
use crate::cpu::simd::single;
use crate::raster::{Raster, held};
use crate::uniform::uniform;

/// The least part of a pixel that a division is by.
const MIN_FILLED: f64 = 1e-4;

/// Its module.
pub const SHADER: Shader = Shader {
    name: "frame",
    parts: &[part!("common/fullscreen.wgsl"), part!("frame/frame.wgsl")],
    entries: &["vs_fullscreen", "fs_frame", "fs_shadow"],
    uniform: Frame::LAYOUT,
};

uniform! {
    /// One pass.
    Frame {
        /// Left, top, right and bottom of the box in pixels.
        edges: [f32; 4],
        /// The border's or the shadow's colour, premultiplied.
        color: [f32; 4],
        /// How far the shadow lies right of and below what casts it, in pixels.
        offset: [f32; 2],
        /// Radius of the corners in pixels.
        radius: f32,
        /// Width of the border in pixels.
        width: f32,
        /// Whether what is outside the box is cut off, 1 or 0.
        clips: u32,
        /// Pixels for each one of the blurred picture, which may be smaller.
        scale: f32,
        /// Unused.
        padding: [u32; 2],
        /// A [`MaskShape`] or 0, then padding.
        mask: [u32; 4],
        /// [`MaskShape::vertices`], each padded.
        vertices: [[f32; 4]; 6],
    }
}

/// A box with round corners, and a border along its inner edge.
#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize)]
pub struct Border {
    /// Left, top, right and bottom of the box in pixels of the raster.
    pub edges: [f64; 4],
    /// Radius of its corners in pixels.
    pub radius: f64,
    /// Width of the border in pixels.
    pub width: f64,
    /// Its colour, premultiplied, 0–1.
    pub color: [f64; 4],
    /// Whether what is outside the box is cut off.
    pub clips: bool,
    /// The outline that replaces the box, in its largest centred square.
    pub mask: Option<MaskShape>,
}

/// What lies behind a picture in the picture's shape.
#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize)]
pub struct Shadow {
    /// Standard deviation of its blur, in pixels of the raster.
    pub sigma: f64,
    /// How far it lies to the right and below, in pixels.
    pub offset: (f64, f64),
    /// Its colour, premultiplied, 0–1.
    pub color: [f64; 4],
}

impl Border {
    /// The x and y of the box's centre, and half its shorter side.
    fn square(&self) -> [f64; 3] {
        let [left, top, right, bottom] = self.edges;
        let half = (right - left).min(bottom - top) / 2.0;
        [left.midpoint(right), top.midpoint(bottom), half.max(1e-3)]
    }

    /// The part of the pixel at (`x`, `y`) that lies in the box, made smaller by `inset` on every side.
    fn coverage(&self, x: f64, y: f64, inset: f64) -> f64 {
        if let Some(mask) = self.mask {
            let [centre_x, centre_y, half] = self.square();
            let mut distance = [single((x - centre_x).abs() / half)];
            mask.distances(&mut distance, single((y - centre_y) / half));
            return (0.5 - f64::from(distance[0]) * half - inset).clamp(0.0, 1.0);
        }
        let [left, top, right, bottom] = self.edges;
        let half = ((right - left) / 2.0 - inset, (bottom - top) / 2.0 - inset);
        let radius = (self.radius - inset).max(0.0);
        let across = (x - (left + right) / 2.0).abs() - half.0 + radius;
        let down = (y - (top + bottom) / 2.0).abs() - half.1 + radius;
        let outside = libm::hypot(across.max(0.0), down.max(0.0));
        (0.5 - (outside + across.max(down).min(0.0) - radius)).clamp(0.0, 1.0)
    }

    /// The coverage of the box without its corners' radius or its mask.
    fn square_coverage(&self, x: f64, y: f64) -> f64 {
        let [left, top, right, bottom] = self.edges;
        let depth = (x - left).min(right - x).min(y - top).min(bottom - y);
        (0.5 + depth).clamp(0.0, 1.0)
    }

    pub(crate) fn draw(&self, raster: &Raster) -> Raster {
        raster.drawn(|column, line| {
            #[expect(clippy::cast_precision_loss, reason = "a raster's side")]
            let (x, y) = (column as f64 + 0.5, line as f64 + 0.5);
            let outer = self.coverage(x, y, 0.0);
            let ring = outer - self.coverage(x, y, self.width).min(outer);
            let content = raster.at(column, line);
            // The border hides a part of the pixel, not a share of the content, whose own antialiased edge may be in that
            // part too. `filled` is the part that the content takes.
            let outline = if self.clips {
                self.square_coverage(x, y)
            } else {
                0.0
            };
            let filled = outline.max(outer).max(content[3]).max(MIN_FILLED);
            let shown = if self.clips { outer } else { filled };
            let kept = (shown - self.color[3] * ring) / filled;
            held(std::array::from_fn(|n| {
                self.color[n] * ring + content[n] * kept
            }))
        })
    }
}

impl Shadow {
    /// `raster` over its own shadow; `soft` is the blurred raster.
    pub(crate) fn draw(&self, raster: &Raster, soft: &Raster) -> Raster {
        raster.drawn(|column, line| {
            #[expect(clippy::cast_precision_loss, reason = "a raster's side")]
            let place = (column as f64 - self.offset.0, line as f64 - self.offset.1);
            let alpha = alpha_between(soft, place);
            let shadow = self.color.map(|channel| channel * alpha);
            over(raster.at(column, line), shadow)
        })
    }
}

/// The alpha at a place between pixels; nothing lies beyond the edges.
fn alpha_between(raster: &Raster, (x, y): (f64, f64)) -> f64 {
    let (left, top) = (x.floor(), y.floor());
    let (across, down) = (x - left, y - top);
    let alpha = |dx: i64, dy: i64| {
        #[expect(clippy::cast_possible_truncation, reason = "near a raster")]
        let (column, line) = (left as i64 + dx, top as i64 + dy);
        let is_inside = column >= 0
            && line >= 0
            && column < i64::from(raster.width)
            && line < i64::from(raster.height);
        if is_inside {
            raster.at(column, line)[3]
        } else {
            0.0
        }
    };
    let above = alpha(0, 0) * (1.0 - across) + alpha(1, 0) * across;
    let below = alpha(0, 1) * (1.0 - across) + alpha(1, 1) * across;
    above * (1.0 - down) + below * down
}

fn over(above: [f64; 4], below: [f64; 4]) -> [f64; 4] {
    held(std::array::from_fn(|n| {
        above[n] + below[n] * (1.0 - above[3])
    }))
}
