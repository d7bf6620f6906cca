//! Colour grading on the CPU: one vectorised loop per step, over a row that stays in cache.

use super::{EARLY, Step, encoded, linear};
use crate::cpu::simd::{centre, lerp, min, saturate, single, smooth, to_int};
use crate::cpu::{Row, Rows, map_rgb};
use crate::noise::pcg3d;
use crate::simd;

/// Intervals of a tabulated transfer curve. Every 8-bit code has its own entry.
const CURVE_STEPS: u16 = 255 * 16;

pub(crate) fn apply(input: Rows, steps: &[Step]) -> Rows {
    let steps: Vec<(Step, Vec<f32>)> = steps.iter().map(|step| (*step, curve(step))).collect();
    let first_use = steps
        .iter()
        .find(|(step, _)| matches!(step, Step::Keep | Step::Mix(_)));
    let mixes_input = matches!(first_use, Some((Step::Mix(_), _)));
    let (size, mut saved) = (input.size(), input.buffer());
    input.map_straight(move |y, row| {
        if mixes_input {
            save(row, &mut saved);
        }
        for (step, curve) in &steps {
            simd!(run(step, curve, row, &mut saved, y, size));
        }
    })
}

/// The table of a step that is too slow to compute per pixel; empty for the others.
fn curve(step: &Step) -> Vec<f32> {
    let Step::Expose(gain) = step else {
        return Vec::new();
    };
    let inputs = (0..=CURVE_STEPS).map(|n| f64::from(n) / f64::from(CURVE_STEPS));
    inputs
        .map(|value| saturate(single(encoded(linear(value) * gain))))
        .collect()
}

#[inline(always)]
fn run(step: &Step, curve: &[f32], row: &mut Row, saved: &mut Row, y: usize, size: (usize, usize)) {
    match *step {
        Step::Expose(_) => {
            for channel in &mut row[..3] {
                for value in channel {
                    *value = curve[to_int(saturate(*value) * f32::from(CURVE_STEPS)) as usize];
                }
            }
        }
        Step::Line(slope, offset) => affine(row, [slope; 3], [offset; 3]),
        Step::Tint(tint, amount) => {
            affine(row, [1.0 - amount; 3], tint.map(|value| value * amount));
        }
        Step::Between(dark, light) => {
            affine(row, std::array::from_fn(|n| light[n] - dark[n]), dark);
        }
        Step::Matrix(matrix) => {
            let m = matrix.map(|row| row.map(single));
            map_rgb(row, move |_, [r, g, b]| {
                let dot = |row: [f32; 3]| row[0] * r + row[1] * g + row[2] * b;
                [dot(m[0]), dot(m[1]), dot(m[2])]
            });
        }
        Step::Levels(levels) => {
            let [levels, bias, scale] = [levels, EARLY * levels, 1.0 / (levels - 1.0)].map(single);
            map_channels(row, move |value| {
                min((value * levels + bias).floor() * scale, 1.0)
            });
        }
        Step::Smooth(from, to) => {
            let [from, scale] = [from, 1.0 / (to - from)].map(single);
            map_channels(row, move |value| smooth((value - from) * scale));
        }
        Step::Vignette { from, amount } => {
            let (cx, cy) = (size.0 as f32 / 2.0, size.1 as f32 / 2.0);
            let (dy, per_pixel) = (centre(y) - cy, 1.0 / (cx * cx + cy * cy).sqrt());
            let [from, scale, amount] = [from, 1.0 / (1.0 - from), amount].map(single);
            map_rgb(row, move |x, [r, g, b]| {
                let dx = centre(x) - cx;
                let distance = (dx * dx + dy * dy).sqrt() * per_pixel;
                let gain = 1.0 - amount * smooth((distance - from) * scale);
                [r * gain, g * gain, b * gain]
            });
        }
        Step::Noise(amount, stream) => {
            let amount = single(amount);
            map_rgb(row, move |x, [r, g, b]| {
                #[expect(clippy::cast_possible_truncation, reason = "images are far smaller")]
                let [hash, ..] = pcg3d([x as u32, y as u32, stream]);
                let noise = amount * ((hash >> 8) as f32 / 8_388_608.0 - 1.0);
                [r + noise, g + noise, b + noise]
            });
        }
        Step::Keep => save(row, saved),
        Step::Mix(amount) => {
            for (channel, saved) in row[..3].iter_mut().zip(saved) {
                for (value, saved) in channel.iter_mut().zip(saved) {
                    *value = saturate(lerp(*saved, *value, single(amount)));
                }
            }
        }
    }
}

#[inline(always)]
fn affine(row: &mut Row, slopes: [f64; 3], offsets: [f64; 3]) {
    for ((channel, slope), offset) in row.iter_mut().zip(slopes).zip(offsets) {
        for value in channel {
            *value = saturate(*value * single(slope) + single(offset));
        }
    }
}

#[inline(always)]
fn map_channels(row: &mut Row, change: impl Fn(f32) -> f32) {
    for channel in &mut row[..3] {
        for value in channel {
            *value = change(*value);
        }
    }
}

fn save(row: &Row, saved: &mut Row) {
    for (saved, channel) in saved.iter_mut().zip(&row[..3]) {
        saved.copy_from_slice(channel);
    }
}
