//! The `render_scale` at which previews reduce a composition.

use super::Composition;

const MIN_SCALE: f64 = 0.1;
/// The shortest side of a render, in pixels.
const MIN_SIDE: f64 = 16.0;
/// The longer side of a proof, in pixels.
const PROOF_SIDE: f64 = 480.0;

impl Composition {
    /// The scale of frames that are at most `width` pixels wide.
    pub fn preview_scale(&self, width: Option<u32>, is_proof: bool) -> f64 {
        let by_width = width.map(|width| f64::from(width) / f64::from(self.width));
        let of_proof = is_proof.then(|| PROOF_SIDE / f64::from(self.width.max(self.height)));
        let reductions = by_width.into_iter().chain(of_proof);
        reductions.fold(self.render_scale, f64::min).max(MIN_SCALE)
    }

    /// The same for the render of a window, which an encoder must accept.
    pub fn window_scale(&self, width: Option<u32>) -> f64 {
        let smallest = MIN_SIDE / f64::from(self.width.min(self.height));
        self.preview_scale(width, false)
            .max(smallest)
            .min(self.render_scale)
    }
}
