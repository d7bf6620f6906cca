//! A separable reduction before a warp, whose 2D tent would read every texel four times.
//!
//! The reduced image keeps at least three texels per pixel. With fewer, the warp would soften text and turn fine stripes
//! into moiré.

use framelane_timeline::scene::Homography;

use crate::PixelRect;
use crate::geometry::Placement;
use crate::offscreen::{Instance, Offscreen};
use crate::pixels::whole;

/// Texels per pixel from which a flat layer is reduced.
const MIN_DENSITY: f64 = 3.5;
/// Texels per pixel that remain; of a tilted layer, where it is largest.
const REDUCED_DENSITY: f64 = 3.0;
/// The radius of a flat layer's reduction, in pixels. With the bilinear warp after it, it approximates a tent of radius 1.
const FLAT_RADIUS: f64 = 0.96;
/// The largest reduced image: 48 MiB, which the cache of a 1 GiB worker holds.
const MAX_TEXELS: f64 = 4096.0 * 3072.0;
/// Densities are rounded to multiples of this, so that all angles of a rotation share one cached reduction.
const DENSITY_PRECISION: f64 = 1.0 / 64.0;
/// Texels around the reduced image, so that the warp repeats the true edge and not an average.
const MARGIN: f64 = 3.0;
/// Pixels of the whole image per pixel of its bounds. Beyond that, too much of the reduction would be hidden.
const MAX_IMAGE_RATIO: f64 = 2.0;

/// The reduction along one axis.
#[derive(Clone, Copy)]
struct Reduction {
    /// Source texels per reduced texel.
    step: f64,
    /// The radius of its tent, in source texels.
    radius: f64,
    /// The radius that remains for a flat warp, in reduced texels.
    warp_radius: f64,
}

impl Reduction {
    fn flat(density: f64) -> Self {
        let rounded = (density / DENSITY_PRECISION).round() * DENSITY_PRECISION;
        if rounded < MIN_DENSITY {
            return Self {
                step: 1.0,
                radius: 1.0,
                warp_radius: density,
            };
        }
        Self {
            step: rounded / REDUCED_DENSITY,
            radius: rounded * FLAT_RADIUS,
            warp_radius: 1.0,
        }
    }

    /// The warp still applies the whole tent. Integer steps let the frames of an animation share a reduction.
    fn tilted(density: f64) -> Self {
        let step = (density / REDUCED_DENSITY).floor().max(1.0);
        Self {
            step,
            radius: step,
            warp_radius: density / step,
        }
    }
}

/// Splits a warp within `bounds` into an upright stage and the placement of its result. `None`: the plain warp is cheaper.
pub(super) fn split(placement: &Placement, bounds: PixelRect) -> Option<(Offscreen, Placement)> {
    if placement.is_upright() {
        return None;
    }
    let [lowest, highest] = density_range(placement)?;
    let [x, y] = if placement.is_tilted() {
        lowest.map(Reduction::tilted)
    } else {
        lowest.map(Reduction::flat)
    };
    let [first, last] = placement.texels;
    let columns = (last.0 - first.0 + 1) as f64;
    let rows = (last.1 - first.1 + 1) as f64;
    let image_pixels = columns / highest[0] * rows / highest[1];
    let drawn_pixels = f64::from(bounds.width) * f64::from(bounds.height);
    if x.step.max(y.step) <= 1.0 || image_pixels > MAX_IMAGE_RATIO * drawn_pixels {
        return None;
    }
    let width = (columns / x.step).ceil() + 2.0 * MARGIN;
    let height = (rows / y.step).ceil() + 2.0 * MARGIN;
    if width * height > MAX_TEXELS {
        return None;
    }
    let to_source = Homography {
        a: x.step,
        d: y.step,
        e: first.0 as f64 - MARGIN * x.step,
        f: first.1 as f64 - MARGIN * y.step,
        ..Homography::IDENTITY
    };
    let reduction = Placement {
        to_texel: to_source,
        density: (x.radius, y.radius),
        texels: placement.texels,
        to_region: Homography::IDENTITY,
        region: (width, height),
        corners: Some([(0.0, 0.0), (width, 0.0), (width, height), (0.0, height)]),
        exact: false,
    };
    let stage = Offscreen {
        width: u32::try_from(whole(width)).ok()?,
        height: u32::try_from(whole(height)).ok()?,
        instances: vec![Instance {
            placement: reduction,
            opacity: 1.0,
        }],
        passes: Vec::new(),
    };
    let warp = Placement {
        to_texel: placement.to_texel.then(&to_source.inverse()?),
        density: (x.warp_radius, y.warp_radius),
        texels: [(0, 0), (whole(width) - 1, whole(height) - 1)],
        ..placement.clone()
    };
    Some((stage, warp))
}

/// The fewest and the most texels per pixel along each axis, at the corners, the middles of the edges and the centre.
fn density_range(placement: &Placement) -> Option<[[f64; 2]; 2]> {
    let corners = placement.corners?;
    let mut lowest = [f64::INFINITY; 2];
    let mut highest = [1.0_f64; 2];
    for (n, from) in corners.iter().enumerate() {
        for to in &corners[n..] {
            let (x, y) = placement
                .at((from.0 + to.0) / 2.0, (from.1 + to.1) / 2.0)?
                .radius;
            lowest = [lowest[0].min(x), lowest[1].min(y)];
            highest = [highest[0].max(x), highest[1].max(y)];
        }
    }
    Some([lowest, highest])
}
