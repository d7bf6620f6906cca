//! Both kernels against the tent filter's formula.

use std::sync::LazyLock;

use proptest::prelude::*;

use super::*;
use crate::cpu::Channel;
use crate::cpu::simd::with_baseline;

const SIDE: u32 = 160;
const WIDTH: usize = 200;

/// Premultiplied noise.
static IMAGE: LazyLock<Vec<[u8; 4]>> = LazyLock::new(|| {
    let texels = (0..SIDE * SIDE).map(|n| crate::noise::pcg3d([n, 0, 0])[0].to_le_bytes());
    texels
        .map(|texel| texel.map(|code| code.min(texel[3])))
        .collect()
});

fn texel(x: i64, y: i64) -> [u8; 4] {
    IMAGE[usize::try_from(y * i64::from(SIDE) + x).unwrap()]
}

/// A coordinate of `point` under `map`, and its change per pixel.
fn axis(map: &Homography, point: (f64, f64), index: usize) -> (f64, f64) {
    const STEP: f64 = 1e-6;
    let at = |x: f64, y: f64| <[f64; 2]>::from(map.apply((point.0 + x, point.1 + y)))[index];
    let position = at(0.0, 0.0);
    let slope = libm::hypot(at(STEP, 0.0) - position, at(0.0, STEP) - position) / STEP;
    (position, slope)
}

/// The colour at `point` on the scale 0–255, and the share of its weight that is beyond the nearest 2, 3 or 4 texels.
#[expect(
    clippy::cast_possible_truncation,
    reason = "any texel near the position serves"
)]
fn by_formula(warp: &Warp, point: (f64, f64)) -> ([f64; 4], f64) {
    let overlaps = [warp.region.0, warp.region.1].into_iter().enumerate();
    let overlaps = overlaps.map(|(index, extent)| {
        let (position, slope) = axis(&warp.to_region, point, index);
        ((position / slope).min(0.5) + ((extent - position) / slope).min(0.5)).clamp(0.0, 1.0)
    });
    let coverage: f64 = overlaps.product();
    if warp.to_region.weight(point) <= 0.0 || coverage == 0.0 {
        return ([0.0; 4], 0.0);
    }
    let [first, last] = warp.texels.map(<[i64; 2]>::from);
    let mut lost = 0.0;
    let [columns, rows] = [0, 1].map(|index| {
        let (position, slope) = axis(&warp.to_texel, point, index);
        let radius = slope.clamp(1.0, 32.0);
        let nearest = position as i64;
        let weights = (nearest - 33..=nearest + 33).map(|at| {
            let weight = 1.0 - (at as f64 + 0.5 - position).abs() / radius;
            (at.clamp(first[index], last[index]), weight)
        });
        let weights = Vec::from_iter(weights.filter(|(_, weight)| *weight > 0.0));
        let total: f64 = weights.iter().map(|(_, weight)| weight).sum();
        let taps = (2.0 * (radius - narrow::SLACK) - 0.01).ceil().max(2.0);
        if weights.len() as f64 > taps {
            lost += weights[0].1.min(weights[weights.len() - 1].1) / total;
        }
        Vec::from_iter(weights.into_iter().map(|(at, weight)| (at, weight / total)))
    });
    let mut color = [0.0; 4];
    for (y, vertical) in rows {
        for (x, horizontal) in &columns {
            for (sum, code) in color.iter_mut().zip(texel(*x, y)) {
                *sum += f64::from(code) * horizontal * vertical * coverage;
            }
        }
    }
    (color, lost)
}

/// A warp of `size` texels, whose middle is in that of the target's row 0.
fn warp(size: (u32, u32), density: f64, degrees: f64, tilt: (f64, f64)) -> Warp {
    let shift = |e: f64, f: f64| Homography {
        e,
        f,
        ..Homography::IDENTITY
    };
    let (sin, cos) = libm::sincos(degrees.to_radians());
    let rotation = Homography {
        a: cos,
        b: sin,
        c: -sin,
        d: cos,
        g: tilt.0,
        h: tilt.1,
        ..Homography::IDENTITY
    };
    let region = (f64::from(size.0) / density, f64::from(size.1) / density);
    let to_region = shift(-100.3, -0.2)
        .then(&rotation)
        .then(&shift(region.0 / 2.0, region.1 / 2.0));
    let first = (SIDE - size.0, (SIDE - size.1) / 2);
    let into_image = Homography {
        a: density,
        d: density,
        ..shift(first.0.into(), first.1.into())
    };
    Warp {
        to_texel: to_region.then(&into_image),
        to_region,
        region,
        texels: [first, (first.0 + size.0 - 1, first.1 + size.1 - 1)]
            .map(|(x, y)| (x.into(), y.into())),
        radius: (density.max(1.0), density.max(1.0)),
        filtered_from: None,
        shortcuts: false,
    }
}

proptest! {
    #[test]
    fn a_row_follows_the_formula(
        size in (prop_oneof![1_u32..6, 1..=SIDE], prop_oneof![1_u32..6, 1..=SIDE]),
        density in prop_oneof![Just(1.0), 0.05..2.2, 0.9..4.0],
        degrees in prop_oneof![Just(0.0), Just(90.0), 0.0..360.0],
        tilt in prop_oneof![Just((0.0, 0.0)), (-1e-3..1e-3, -1e-3..1e-3), (-0.02..0.02, -0.02..0.02)],
        y in prop_oneof![0_u32..3, 0_u32..90],
    ) {
        for shortcuts in [false, true] {
            let warp = Warp { shortcuts, ..warp(size, density, degrees, tilt) };
            let sample = || {
                let mut row: Row = std::array::from_fn(|_| Channel::new(WIDTH));
                row.iter_mut().for_each(|channel| channel.fill(f32::NAN));
                warp.sample_row(&IMAGE, SIDE, (0, y), &mut row);
                row.map(|channel| channel.to_vec())
            };
            let row = sample();
            prop_assert_eq!(&row, &with_baseline(sample));
            for x in 0..WIDTH {
                let (color, lost) = by_formula(&warp, (x as f64 + 0.5, f64::from(y) + 0.5));
                let tolerance = if shortcuts { 3.0 + 255.0 * lost } else { 0.25 };
                for (channel, exact) in row.iter().zip(color) {
                    let code = f64::from(channel[x]) * 255.0;
                    prop_assert!((code - exact).abs() <= tolerance, "{shortcuts}, column {x}: {code} for {exact}");
                }
            }
        }
    }
}
