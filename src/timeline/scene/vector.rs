//! Whether an SVG is rasterised as a whole, and at which size.

use super::{Homography, LONGEST_SIDE, Layer};

/// The largest raster of a whole SVG: 8K. A pan over one that fits needs no second raster.
const MAX_WHOLE_PIXELS: f64 = 7680.0 * 4320.0;
/// The same without a pan, in canvases: while it is resized or fixed. Beyond that, rasterising the visible part costs less.
const MAX_UNPANNED_CANVASES: f64 = 4.0;
/// The same in a close-up. Many may overlap there, and its canvas may be larger than the output.
const MAX_CLOSE_UP_CANVASES: f64 = 2.25;

impl Layer {
    /// The size of the raster of the layer's whole SVG, on a canvas of so many pixels. `None`: that would be too large, so
    /// only the visible part is rasterised.
    #[expect(
        clippy::cast_possible_truncation,
        clippy::cast_sign_loss,
        reason = "within limits, and no less than one"
    )]
    pub fn whole_vector_size(&self, canvas_pixels: u64) -> Option<(u32, u32)> {
        // The camera follows the passes, so `detail` includes its zoom if there are any.
        let zoom = if self.passes.is_empty() {
            self.camera.zoom.max(1.0)
        } else {
            1.0
        };
        let is_resizing = self.is_resizing || zoom > 1.0;
        let side = |length: f64, part: f64| {
            let exact = (length / part.max(1e-6) * self.detail * zoom).max(1.0);
            // Steps of √2, so that many frames share a raster.
            let stepped = || libm::exp2((2.0 * libm::log2(exact)).ceil() / 2.0).ceil();
            if is_resizing {
                stepped()
            } else {
                exact.round()
            }
        };
        let width = side(self.area.width, self.part.width);
        let height = side(self.area.height, self.part.height);
        // The visible part of a rotated or tilted layer may have a lower resolution than the whole.
        let Homography { b, c, g, h, .. } = self.transform;
        let is_upright = [b, c, g, h] == [0.0; 4];
        let canvases = if self.close_up.is_some() {
            MAX_CLOSE_UP_CANVASES
        } else if is_resizing || self.is_fixed && is_upright {
            MAX_UNPANNED_CANVASES
        } else {
            f64::INFINITY
        };
        let most = MAX_WHOLE_PIXELS.min(canvases * canvas_pixels as f64);
        (width.max(height) <= LONGEST_SIDE && width * height <= most)
            .then_some((width as u32, height as u32))
    }
}
