//! An outline around the opaque parts of an image.
//!
//! The distance from them is read off their blur, so the cost does not grow with the width. It is exact along straight and
//! gently curved edges, and rounds corners and notches off, as on a sticker.

use crate::filter::{Filter, Node, kernels};

/// The width in sigmas of the blur. The blur ends at three.
const SIGMAS: f64 = 2.0;
/// The blur runs at a resolution where its sigma is at least this many samples.
const MIN_SAMPLES: f64 = 2.5;

/// Draws an outline of `width` pixels, in a premultiplied colour, behind an image that has that much room around it.
#[must_use]
pub fn outline(width: f64, [red, green, blue, opacity]: [f64; 4]) -> Filter {
    let color = Node::source();
    let sigma = (width / SIGMAS).max(1.0);
    let silhouette = kernels::Silhouette {
        color: color.clone(),
    };
    let reduced = silhouette.node().reduce(sigma / MIN_SAMPLES);
    // The tent of a reduction blurs too.
    let step = reduced.scale().recip();
    let remaining = (sigma * sigma - (step * step - 1.0) / 6.0).sqrt();
    let clearance = kernels::Clearance {
        blurred: reduced.blur(remaining),
        sigma,
        width,
    };
    let outlined = kernels::Outline {
        color,
        // A distance interpolates more evenly than the blur.
        clearance: clearance.node().enlarge(),
        tint: [red, green, blue],
        opacity,
    };
    Filter {
        cuts_alpha: true,
        ..outlined.finish()
    }
}
