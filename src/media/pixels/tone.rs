//! HDR and wide-gamut video to SDR BT.709, evaluated once into a 3D LUT.

use std::sync::{Arc, Mutex, PoisonError};

use framelane_timeline::Matrix;
use shaders::cpu::simd::{max, min, saturate, to_int};

use super::decide::{ColorDecision, Curve};

/// Nodes of the table along each axis.
const NODES: usize = 65;
/// HDR reference white in cd/m² (ITU-R BT.2408).
const REFERENCE_WHITE: f64 = 203.0;
/// The fraction of reference white above which highlights are rolled off.
const KNEE: f64 = 0.5;
/// Gamma of a standard display (BT.1886).
const GAMMA: f64 = 2.4;

/// From three coded components, each 0–1, to red, green and blue.
#[derive(Debug)]
pub(super) struct Lut {
    /// Red, green and blue on the scale 0–255, padded to a vector.
    nodes: Vec<[f32; 4]>,
}

impl Lut {
    /// The table of `decision`. The last one is cached: it takes as long to build as several frames to convert.
    pub(super) fn shared(decision: &ColorDecision) -> Arc<Self> {
        type Key = (Option<Matrix>, Curve, Option<u8>, f64);
        static LAST: Mutex<Option<(Key, Arc<Lut>)>> = Mutex::new(None);
        let key = (
            decision.matrix,
            decision.curve,
            decision.primaries,
            decision.peak(),
        );
        let mut last = LAST.lock().unwrap_or_else(PoisonError::into_inner);
        last.take_if(|(cached, _)| *cached != key);
        Arc::clone(
            &last
                .get_or_insert_with(|| (key, Arc::new(Self::new(decision))))
                .1,
        )
    }

    fn new(decision: &ColorDecision) -> Self {
        let mut nodes = Vec::with_capacity(NODES * NODES * NODES);
        let step = |index: usize| index_to_unit(index);
        for first in 0..NODES {
            for second in 0..NODES {
                for third in 0..NODES {
                    let coded = [step(first), step(second), step(third)];
                    let [r, g, b] = mapped(decision, coded).map(|value| narrow(value * 255.0));
                    nodes.push([r, g, b, 255.0]);
                }
            }
        }
        Self { nodes }
    }

    /// Converts a row of coded components to opaque RGBA by tetrahedral interpolation.
    #[inline(always)]
    pub(super) fn apply(&self, coded: &[Vec<f32>; 3], out: &mut [[u8; 4]]) {
        const BATCH: usize = 128;
        const LAST: f32 = (NODES - 1) as f32;
        const STRIDES: [f32; 3] = [(NODES * NODES) as f32, NODES as f32, 1.0];
        const DIAGONAL: usize = NODES * NODES + NODES + 1;
        let (mut corners, mut weights) = ([[0; BATCH]; 3], [[0.0; BATCH]; 4]);
        let mut colors = [[0.0; 4]; BATCH];
        for (batch, out) in out.chunks_mut(BATCH).enumerate() {
            let count = out.len().min(BATCH);
            let input = |axis: usize| &coded[axis][batch * BATCH..][..count];
            let split = |value: f32| {
                let position = saturate(value) * LAST;
                let cell = min(position.floor(), LAST - 1.0);
                (cell, position - cell)
            };
            let (first, second, third) = (input(0), input(1), input(2));
            for n in 0..count {
                let ((i, x), (j, y), (k, z)) = (split(first[n]), split(second[n]), split(third[n]));
                let (high, low) = (max(max(x, y), z), min(min(x, y), z));
                let middle = max(min(x, y), min(max(x, y), z));
                // The path to the far corner starts along the largest fraction and ends along the smallest.
                let stride = |of: f32| {
                    if x == of {
                        STRIDES[0]
                    } else if y == of {
                        STRIDES[1]
                    } else {
                        STRIDES[2]
                    }
                };
                let base = i * STRIDES[0] + j * STRIDES[1] + k;
                corners[0][n] = to_int(base);
                corners[1][n] = to_int(base + stride(high));
                corners[2][n] = to_int(base + DIAGONAL as f32 - stride(low));
                (weights[0][n], weights[1][n], weights[2][n], weights[3][n]) =
                    (1.0 - high, high - middle, middle - low, low);
            }
            for n in 0..count {
                let node =
                    |corner: usize, offset: usize| self.nodes[corners[corner][n] as usize + offset];
                let (a, b, c, d) = (node(0, 0), node(1, 0), node(2, 0), node(0, DIAGONAL));
                for lane in 0..4 {
                    colors[n][lane] = a[lane] * weights[0][n]
                        + b[lane] * weights[1][n]
                        + c[lane] * weights[2][n]
                        + d[lane] * weights[3][n];
                }
            }
            for (code, value) in out.as_flattened_mut().iter_mut().zip(colors.as_flattened()) {
                *code = to_int(min(max(*value, 0.0), 255.0)).to_le_bytes()[0];
            }
        }
    }
}

fn index_to_unit(index: usize) -> f64 {
    index as f64 / (NODES - 1) as f64
}

#[expect(
    clippy::cast_possible_truncation,
    reason = "seven digits are more than a byte needs"
)]
fn narrow(value: f64) -> f32 {
    value as f32
}

/// Coded components to coded red, green and blue of BT.709. Where there are coefficients, luma
/// comes first and the colour differences have their zero at one half. SDR results are not clipped, so
/// that interpolation stays accurate at the edge of the gamut.
pub(super) fn mapped(decision: &ColorDecision, coded: [f64; 3]) -> [f64; 3] {
    let rgb = match decision.matrix {
        None => coded,
        Some(matrix) => {
            let (red, blue) = matrix.weights();
            let [luma, u, v] = [coded[0], coded[1] - 0.5, coded[2] - 0.5];
            let r = luma + 2.0 * (1.0 - red) * v;
            let b = luma + 2.0 * (1.0 - blue) * u;
            let g = (luma - red * r - blue * b) / (1.0 - red - blue);
            [r, g, b]
        }
    };
    let peak = decision.peak();
    let to_bt709 = |light| bt2020_to_709(to_bt2020(decision.primaries, light));
    let light = match decision.curve {
        Curve::Sdr => return to_bt709(rgb.map(srgb_to_linear)).map(linear_to_srgb),
        Curve::Hlg => hlg(rgb, peak),
        Curve::Pq => rgb.map(pq),
    };
    roll_off(to_bt709(light), peak).map(|value| value.clamp(0.0, 1.0).powf(1.0 / GAMMA))
}

fn srgb_to_linear(signal: f64) -> f64 {
    if signal <= 0.040_45 {
        signal / 12.92
    } else {
        ((signal + 0.055) / 1.055).powf(2.4)
    }
}

fn linear_to_srgb(light: f64) -> f64 {
    if light.abs() <= 0.003_130_8 {
        light * 12.92
    } else {
        (1.055 * light.abs().powf(1.0 / 2.4) - 0.055).copysign(light)
    }
}

/// Candelas per square metre of a PQ signal (SMPTE ST 2084).
pub(super) fn pq(signal: f64) -> f64 {
    const M1: f64 = 2610.0 / 16_384.0;
    const M2: f64 = 2523.0 / 4096.0 * 128.0;
    const C1: f64 = 3424.0 / 4096.0;
    const C2: f64 = 2413.0 / 4096.0 * 32.0;
    const C3: f64 = 2392.0 / 4096.0 * 32.0;
    let root = signal.clamp(0.0, 1.0).powf(1.0 / M2);
    10_000.0 * ((root - C1).max(0.0) / (C2 - C3 * root)).powf(1.0 / M1)
}

/// Light that a display of `peak` shows for an HLG signal (BT.2100, gamma 1.2).
fn hlg(signal: [f64; 3], peak: f64) -> [f64; 3] {
    const A: f64 = 0.178_832_77;
    const B: f64 = 0.284_668_92;
    const C: f64 = 0.559_910_73;
    let scene = signal.map(|value| {
        let value = value.clamp(0.0, 1.0);
        if value <= 0.5 {
            value * value / 3.0
        } else {
            (((value - C) / A).exp() + B) / 12.0
        }
    });
    let luma = luminance(scene);
    let factor = if luma > 0.0 {
        peak * luma.powf(0.2)
    } else {
        0.0
    };
    scene.map(|value| value * factor)
}

fn luminance([r, g, b]: [f64; 3]) -> f64 {
    0.2627 * r + 0.6780 * g + 0.0593 * b
}

fn product(rows: [[f64; 3]; 3], [r, g, b]: [f64; 3]) -> [f64; 3] {
    rows.map(|[x, y, z]| x * r + y * g + z * b)
}

/// Linear light of other primaries as that of BT.2020 (matrices of BT.2087 and SMPTE EG 432-1).
fn to_bt2020(primaries: Option<u8>, light: [f64; 3]) -> [f64; 3] {
    match primaries {
        Some(1) => product(
            [
                [0.6274, 0.3293, 0.0433],
                [0.0691, 0.9195, 0.0114],
                [0.0164, 0.0880, 0.8956],
            ],
            light,
        ),
        Some(12) => product(
            [
                [0.753_83, 0.198_60, 0.047_57],
                [0.045_74, 0.941_78, 0.012_48],
                [-0.001_21, 0.017_60, 0.983_61],
            ],
            light,
        ),
        // DCI-P3, with its white adapted to D65 (Bradford).
        Some(11) => product(
            [
                [0.711_78, 0.243_66, 0.044_56],
                [0.041_62, 0.949_84, 0.008_54],
                [-0.000_85, 0.019_11, 0.981_74],
            ],
            light,
        ),
        _ => light,
    }
}

fn bt2020_to_709(light: [f64; 3]) -> [f64; 3] {
    product(
        [
            [1.6605, -0.5876, -0.0728],
            [-0.1246, 1.1329, -0.0083],
            [-0.0182, -0.1006, 1.1187],
        ],
        light,
    )
}

/// Light up to `peak` as SDR light of 0–1. Shadows and midtones keep their level relative to reference white; above
/// the knee, an extended Reinhard curve reaches 1 at the peak. All channels are scaled alike, which preserves hue.
fn roll_off(light: [f64; 3], peak: f64) -> [f64; 3] {
    let light = light.map(|value| value / REFERENCE_WHITE);
    let level = light.into_iter().fold(KNEE, f64::max);
    let above_knee = |level: f64| (level - KNEE) / (1.0 - KNEE);
    let top = above_knee(peak / REFERENCE_WHITE).max(1.0);
    let excess = above_knee(level).min(top);
    let compressed = excess * (1.0 + excess / (top * top)) / (1.0 + excess);
    light.map(|value| value * (KNEE + (1.0 - KNEE) * compressed) / level)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::container::ColorTags;
    use crate::pixels::{Layout, decide};

    fn decision(transfer: u8) -> ColorDecision {
        let tags = ColorTags {
            primaries: Some(9),
            transfer: Some(transfer),
            matrix: Some(9),
            full_range: Some(false),
            ..ColorTags::default()
        };
        decide(&tags, None, Layout::I420Deep(10), 1080)
    }

    #[test]
    fn pq_signals_stand_for_the_light_of_the_standard() {
        for (signal, light) in [
            (0.0, 0.0),
            (0.508_078, 100.0),
            (0.751_827, 1000.0),
            (1.0, 10_000.0),
        ] {
            assert!((pq(signal) - light).abs() <= light * 0.001, "{signal}");
        }
    }

    #[test]
    fn grey_stays_grey_and_brightness_keeps_its_order() {
        for transfer in [16, 18] {
            let decision = decision(transfer);
            let mut last = -1.0;
            for step in 0..=20 {
                let [r, g, b] = mapped(&decision, [f64::from(step) / 20.0, 0.5, 0.5]);
                assert!(
                    (r - g).abs() < 0.004 && (b - g).abs() < 0.004,
                    "{r} {g} {b}"
                );
                assert!(g >= last - 1e-12, "{step}");
                last = g;
            }
            assert!(last > 0.99);
        }
    }

    #[test]
    fn the_table_agrees_with_what_it_was_made_of() {
        let decision = decision(16);
        for coded in [
            [0.3, 0.5, 0.5],
            [0.55, 0.45, 0.6],
            [0.7, 0.55, 0.42],
            [0.12, 0.5, 0.52],
        ] {
            let exact = mapped(&decision, coded).map(|value| value * 255.0);
            let mut looked_up = [0; 4];
            decision.lut().apply(
                &coded.map(|value| vec![narrow(value)]),
                std::slice::from_mut(&mut looked_up),
            );
            for (exact, found) in exact.iter().zip(looked_up) {
                assert!(
                    (exact - f64::from(found)).abs() <= 2.0,
                    "{coded:?}: {exact} {found}"
                );
            }
        }
    }
}
