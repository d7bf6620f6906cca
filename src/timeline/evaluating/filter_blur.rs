//! `filter_blur`, which both backends draw as a part of a layer's distortion.

use shaders::pose::Distortion;

use crate::scene::Layer;

/// A blur ends at this many sigmas.
const REACH: f64 = 3.0;
/// A blurred element is rasterised with at least this many pixels per sigma, unless it has fewer anyway.
const MIN_SIGMA_PIXELS: f64 = 16.0;

/// How far a blur of `sigma` spreads an element.
pub(crate) fn reach(sigma: f64) -> f64 {
    REACH * sigma
}

/// Halves a layer's `detail` while the blur hides that. This bounds the memory and time of a wide blur.
pub(crate) fn reduced_detail(mut detail: f64, sigma: f64) -> f64 {
    while sigma * detail >= 2.0 * MIN_SIGMA_PIXELS {
        detail /= 2.0;
    }
    detail
}

/// Adds a blur of `sigma` units of the box to a layer in pixels.
pub(crate) fn apply(mut layer: Layer, sigma: f64) -> Layer {
    if sigma > 0.0 {
        // The renderer divides by the same scale, so the blur is continuous although that changes in steps.
        let pixels = sigma * layer.distortion_scale();
        let distortion = layer.distortion.get_or_insert(Distortion::NONE);
        distortion.blur = libm::hypot(distortion.blur, pixels);
    }
    layer
}
