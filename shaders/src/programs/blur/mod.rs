//! Gaussian blurs, and what sharpens by one.

pub(crate) mod cpu;

use super::part;
use crate::Shader;
use crate::raster::{Raster, held};
use crate::uniform::uniform;

/// Its module.
pub const SHADER: Shader = Shader {
    name: "blur",
    parts: &[part!("common/fullscreen.wgsl"), part!("blur/blur.wgsl")],
    entries: &[
        "vs_fullscreen",
        "fs_halve",
        "fs_blur",
        "fs_enlarge",
        "fs_sharpen",
    ],
    uniform: Blur::LAYOUT,
};

uniform! {
    /// One of its passes.
    Blur {
        /// The direction of the blur.
        step: [i32; 2],
        /// The last column and row that are read.
        last: [i32; 2],
        /// Standard deviation in pixels.
        sigma: f32,
        /// How often the difference to the blurred picture is added.
        amount: f32,
        /// Pixels of the result for each one that is read, when it is enlarged.
        scale: f32,
        /// Unused.
        padding: f32,
    }
}

/// A blur that is weaker changes nothing that can be seen.
pub const WEAKEST: f64 = 0.3;

/// Beyond this a blur is done on a smaller picture.
const WIDEST: f64 = 8.0;

/// What a smaller picture adds to the variance of a blur, in its own pixels: the means of which it is made, and the lines
/// between its pixels when it is enlarged.
const ADDED: f64 = 0.25;

/// How often the picture is halved before a blur of `sigma` pixels, and the standard deviation in pixels of the small one.
#[must_use]
pub fn halvings(sigma: f64) -> (u32, f64) {
    let (mut count, mut small) = (0, sigma);
    if sigma > WIDEST {
        while small >= WIDEST {
            count += 1;
            small /= 2.0;
        }
        small = (small * small - ADDED).sqrt();
    }
    (count, small)
}

/// A Gaussian blur of `sigma` pixels; beyond the edges, the edge's pixels.
pub(crate) fn draw(raster: &Raster, sigma: f64) -> Raster {
    if sigma < WEAKEST {
        return raster.clone();
    }
    let weights = weights(sigma);
    let across = raster.drawn(|x, y| mean(&weights, |n| raster.at(x + n, y)));
    across.drawn(|x, y| mean(&weights, |n| across.at(x, y + n)))
}

/// Three rounds of means over squares that reach `radius` pixels to each side.
pub(crate) fn boxes(raster: &Raster, radius: u32) -> Raster {
    let reach = i64::from(radius);
    let weight = 1.0 / f64::from(2 * radius + 1);
    let weights: Vec<(i64, f64)> = (-reach..=reach).map(|n| (n, weight)).collect();
    (0..3).fold(raster.clone(), |raster, _| {
        let across = raster.drawn(|x, y| mean(&weights, |n| raster.at(x + n, y)));
        across.drawn(|x, y| mean(&weights, |n| across.at(x, y + n)))
    })
}

/// The standard deviation of `boxes`, whose sum of three hardly differs from a Gaussian.
#[must_use]
pub fn deviation_of_boxes(radius: u32) -> f64 {
    f64::from(radius * (radius + 1)).sqrt()
}

/// The raster plus `amount` times its difference to the blurred one.
pub(crate) fn sharpened(raster: &Raster, sigma: f64, amount: f64) -> Raster {
    let soft = draw(raster, sigma);
    raster.drawn(|x, y| {
        let (own, soft) = (raster.at(x, y), soft.at(x, y));
        let mut sharp: [f64; 4] = std::array::from_fn(|n| own[n] + amount * (own[n] - soft[n]));
        sharp[3] = own[3];
        held(sharp)
    })
}

/// Weights from −3σ to 3σ that sum to 1, with their distances.
fn weights(sigma: f64) -> Vec<(i64, f64)> {
    #[expect(clippy::cast_possible_truncation, reason = "a few hundred at most")]
    let radius = (3.0 * sigma).ceil() as i64;
    let bell = |n: i64| {
        #[expect(clippy::cast_precision_loss, reason = "a few hundred at most")]
        let distance = n as f64 / sigma;
        libm::exp(-distance * distance / 2.0)
    };
    let total: f64 = (-radius..=radius).map(bell).sum();
    (-radius..=radius).map(|n| (n, bell(n) / total)).collect()
}

fn mean(weights: &[(i64, f64)], at: impl Fn(i64) -> [f64; 4]) -> [f64; 4] {
    let mut sum = [0.0; 4];
    for &(n, weight) in weights {
        for (channel, pixel) in sum.iter_mut().zip(at(n)) {
            *channel += weight * pixel;
        }
    }
    sum
}
