//! From the model's coarse probabilities to alpha that follows the image's edges.

use std::ops::Range;

use shaders::cpu::simd::{max, saturate};

use super::Estimate;
use super::map::{Map, Part, combined, convolved, stacked};

const GUIDE_BOX: [f32; 13] = [1.0; 13];
/// The variance below which the guided filter smooths instead of following an edge.
const EPSILON: f32 = 0.001;
const COLOR_BOX: [f32; 17] = [1.0; 17];

/// The probability up to which a pixel is background.
const NOBODY: f32 = 0.3;

/// The part of the image that alpha and the surroundings depend on. Alpha is 0 outside it.
pub(super) fn region(person: &Map) -> Option<Part> {
    const REACH: usize = GUIDE_BOX.len() - 1 + COLOR_BOX.len() / 2;
    let [columns, rows] = person.bounds(NOBODY)?;
    let widened = |part: Range<usize>, length: usize| {
        part.start.saturating_sub(REACH)..length.min(part.end + REACH)
    };
    Some([
        widened(columns, person.size.0),
        widened(rows, person.size.1),
    ])
}

/// The probabilities of a frame, averaged with those of the `previous` ones where the image has not changed.
pub(super) fn steadied(now: &Estimate, previous: &[&Estimate]) -> Map {
    let mut sums = Map::collect(combined([&now.person], |[person]| [person, 1.0]));
    for earlier in previous
        .iter()
        .filter(|earlier| earlier.person.size == now.person.size)
    {
        let ([sum, weights], [r, g, b], [r0, g0, b0]) = (&sums, &now.denoised, &earlier.denoised);
        let inputs = [sum, weights, &earlier.person, r, g, b, r0, g0, b0];
        sums = Map::collect(combined(
            inputs,
            |[sum, weights, person, r, g, b, r0, g0, b0]| {
                let levels = 255.0 * max(max((r - r0).abs(), (g - g0).abs()), (b - b0).abs());
                let weight = saturate(1.5 - levels / 8.0);
                [sum + weight * person, weights + weight]
            },
        ));
    }
    let [mean] = Map::collect(combined(sums.each_ref(), |[sum, weights]| [sum / weights]));
    mean
}

/// The colour guided filter of He, Sun and Tang (<https://doi.org/10.1109/TPAMI.2012.213>, equations 19 to 21): at each
/// pixel, the factors of red, green and blue, and the offset. They hold at any resolution.
pub(super) fn guided([r, g, b]: &[Map; 3], person: &Map) -> [Map; 4] {
    let [p] = &Map::collect(combined([person], |[person]| {
        [saturate((person - NOBODY) / 0.4)]
    }));
    let [mr, mg, mb, mp] = &convolved(stacked(&[r, g, b, p].map(Map::clone)), GUIDE_BOX);
    let [rp, gp, bp] = &convolved(
        combined([r, g, b, p], |[r, g, b, p]| [r * p, g * p, b * p]),
        GUIDE_BOX,
    );
    let [rr, gg, bb] = &convolved(
        combined([r, g, b], |[r, g, b]| [r * r, g * g, b * b]),
        GUIDE_BOX,
    );
    let [rg, rb, gb] = &convolved(
        combined([r, g, b], |[r, g, b]| [r * g, r * b, g * b]),
        GUIDE_BOX,
    );
    let means = [mr, mg, mb, mp, rp, gp, bp, rr, gg, bb, rg, rb, gb];
    convolved(combined(means, regression), GUIDE_BOX)
}

/// The least-squares fit of `p` to the colours of one window, from its means.
#[inline(always)]
fn regression([r, g, b, p, rp, gp, bp, rr, gg, bb, rg, rb, gb]: [f32; 13]) -> [f32; 4] {
    // Covariances.
    let (rp, gp, bp) = (rp - r * p, gp - g * p, bp - b * p);
    let (rr, gg, bb) = (
        rr - r * r + EPSILON,
        gg - g * g + EPSILON,
        bb - b * b + EPSILON,
    );
    let (rg, rb, gb) = (rg - r * g, rb - r * b, gb - g * b);
    // An LDLᵀ decomposition: the determinant of a grey edge would lose most of its digits.
    let (g_on_r, b_on_r) = (rg / rr, rb / rr);
    let (gg, gb, gp) = (gg - g_on_r * rg, gb - g_on_r * rb, gp - g_on_r * rp);
    let b_on_g = gb / gg;
    let blue = (bp - b_on_r * rp - b_on_g * gp) / (bb - b_on_r * rb - b_on_g * gb);
    let green = gp / gg - b_on_g * blue;
    let red = rp / rr - g_on_r * green - b_on_r * blue;
    [red, green, blue, p - red * r - green * g - blue * b]
}

/// The alpha of a colour under the coefficients of [`guided`].
#[inline(always)]
pub(super) fn alpha([r, g, b]: [f32; 3], [red, green, blue, offset]: [f32; 4]) -> f32 {
    saturate((red * r + green * g + blue * b + offset - 0.25) * (1.0 / 0.6))
}

/// The colours of the people and of the background near each pixel: sums of red, green and blue, and of their weights.
pub(super) fn surroundings(
    [r, g, b]: &[Map; 3],
    [red, green, blue, offset]: &[Map; 4],
) -> [[Map; 4]; 2] {
    let [opacity] = &Map::collect(combined(
        [r, g, b, red, green, blue, offset],
        |[r, g, b, coefficients @ ..]| [alpha([r, g, b], coefficients)],
    ));
    [0.0, 1.0].map(|other: f32| {
        let weighted = combined([r, g, b, opacity], move |[r, g, b, opacity]| {
            let square = (opacity - other) * (opacity - other);
            let weight = square * square;
            [weight * r, weight * g, weight * b, weight]
        });
        convolved(weighted, COLOR_BOX)
    })
}
