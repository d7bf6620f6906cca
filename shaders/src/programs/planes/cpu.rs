//! 8-bit YUV planes on the CPU: loads, stores, conversion and blending. Samples are on the scale 0–255.

use crate::cpu::simd::{lerp, saturate, to_code};
use crate::cpu::{Axis, Channel, Row, Rows};
use crate::simd;

/// An affine map of three components: three coefficients and an offset per output.
pub type ColorMatrix = [[f32; 4]; 3];

/// Premultiplied RGBA in 0–1 to premultiplied limited-range BT.709 Y, U and V. The offset applies to alpha.
pub const RGB_TO_BT709: ColorMatrix = {
    let (r, g, b) = (0.2126, 0.7152, 0.0722);
    let (u, v) = (224.0 / 1.8556, 224.0 / 1.5748);
    [
        [219.0 * r, 219.0 * g, 219.0 * b, 16.0],
        [-r * u, -g * u, (1.0 - b) * u, 128.0],
        [(1.0 - r) * v, -g * v, -b * v, 128.0],
    ]
};

/// Converts 8-bit samples to floats.
pub fn load(samples: &[u8], out: &mut [f32]) {
    simd!(for (out, sample) in out.iter_mut().zip(samples) {
        *out = f32::from(*sample);
    });
}

/// Rounds `values` times `scale` to 8-bit samples.
pub fn store(values: &[f32], scale: f32, out: &mut [u8]) {
    simd!(store_row(values, scale, out));
}

#[inline(always)]
fn store_row(values: &[f32], scale: f32, out: &mut [u8]) {
    for (out, value) in out.iter_mut().zip(values) {
        *out = to_code(value * scale);
    }
}

/// Converts Y, U and V planes of one size to RGB. `matrix` is that of a YCbCr standard: red
/// does not depend on U, nor blue on V.
#[must_use]
pub fn yuv_to_rgb(mut planes: [Rows; 3], matrix: ColorMatrix) -> Rows {
    Rows::new(planes[0].size(), 3, move |y, row| {
        for (channel, plane) in planes.iter_mut().enumerate() {
            row.swap(0, channel);
            plane.read(y, row);
            row.swap(0, channel);
        }
        simd!(yuv_to_rgb_row(row, matrix));
    })
}

#[inline(always)]
fn yuv_to_rgb_row([y, u, v, _]: &mut Row, [red, green, blue]: ColorMatrix) {
    for ((y, u), v) in y.iter_mut().zip(u).zip(v) {
        let luma = *y * red[0];
        let r = luma + *v * red[2] + red[3];
        let g = luma + *u * green[1] + *v * green[2] + green[3];
        let b = luma + *u * blue[1] + blue[3];
        (*y, *u, *v) = (saturate(r), saturate(g), saturate(b));
    }
}

/// Stores one row of a [`ColorMatrix`] applied to RGB or RGBA `channels`.
pub fn store_component(channels: &[Channel], weights: [f32; 4], out: &mut [u8]) {
    simd!(component_row(channels, weights, out));
}

#[inline(always)]
fn component_row(channels: &[Channel], w: [f32; 4], out: &mut [u8]) {
    let pixels = out
        .iter_mut()
        .zip(&channels[0])
        .zip(&channels[1])
        .zip(&channels[2]);
    if let Some(alpha) = channels.get(3) {
        for ((((out, r), g), b), a) in pixels.zip(alpha) {
            *out = to_code(r * w[0] + g * w[1] + b * w[2] + a * w[3]);
        }
    } else {
        for (((out, r), g), b) in pixels {
            *out = to_code(r * w[0] + g * w[1] + b * w[2] + w[3]);
        }
    }
}

/// Filters two rows down to left-sited chroma: [1 2 1] horizontally, [1 1] vertically. Left of the first column is
/// that column again if `repeats_edge`, else zero. `scratch` has two more entries than twice those of `out`.
pub fn subsample(rows: [&[f32]; 2], repeats_edge: bool, scratch: &mut [f32], out: &mut [f32]) {
    simd!(subsample_row(rows, repeats_edge, scratch, out));
}

#[inline(always)]
fn subsample_row(
    [top, bottom]: [&[f32]; 2],
    repeats_edge: bool,
    sums: &mut [f32],
    out: &mut [f32],
) {
    for ((sum, top), bottom) in sums[1..].iter_mut().zip(top).zip(bottom) {
        *sum = top + bottom;
    }
    sums[0] = if repeats_edge { sums[1] } else { 0.0 };
    sums[top.len() + 1] = sums[top.len()];
    let pairs = sums.as_chunks().0.iter().zip(sums[1..].as_chunks().0);
    for (out, ([a, b], [c, d])) in out.iter_mut().zip(pairs) {
        *out = ((a + c) + (b + d)) * 0.125;
    }
}

/// The horizontal and the vertical filter of [`subsample`], for an image of even size.
#[must_use]
pub fn chroma_filters((width, height): (usize, usize), repeats_edge: bool) -> [Axis; 2] {
    let horizontal = Axis::new(width / 2, Axis::all(width), |x| {
        let left = if x > 0 || repeats_edge { 0.25 } else { 0.0 };
        (2 * x as i64 - 1, [left, 0.5, 0.25])
    });
    let vertical = Axis::new(height / 2, Axis::all(height), |y| (2 * y as i64, [0.5; 2]));
    [horizontal, vertical]
}

/// Converts one luma row to another YCbCr matrix or range, with the nearest chroma samples.
pub fn convert_luma(yuv: [&[u8]; 3], weights: [f32; 4], out: &mut [u8]) {
    simd!(convert_luma_row(yuv, weights, out));
}

#[inline(always)]
fn convert_luma_row([y, u, v]: [&[u8]; 3], w: [f32; 4], out: &mut [u8]) {
    let convert = |y: u16, u: u8, v: u8| {
        to_code(f32::from(y) * w[0] + (f32::from(u) * w[1] + f32::from(v) * w[2] + w[3]))
    };
    for (((out, pair), u), v) in out
        .as_chunks_mut()
        .0
        .iter_mut()
        .zip(y.as_chunks().0)
        .zip(u)
        .zip(v)
    {
        let pair = u16::from_le_bytes(*pair);
        *out = (u16::from(convert(pair & 255, *u, *v))
            | u16::from(convert(pair >> 8, *u, *v)) << 8)
            .to_le_bytes();
    }
    // An odd width leaves one sample.
    let last = out.len() - 1;
    out[last] = convert(y[last].into(), u[last / 2], v[last / 2]);
}

/// Converts one chroma row to another YCbCr matrix or range. Chroma does not depend on luma.
pub fn convert_chroma(uv: [&[u8]; 2], weights: [f32; 4], out: &mut [u8]) {
    simd!(convert_chroma_row(uv, weights, out));
}

#[inline(always)]
fn convert_chroma_row([u, v]: [&[u8]; 2], w: [f32; 4], out: &mut [u8]) {
    for ((out, u), v) in out.iter_mut().zip(u).zip(v) {
        *out = to_code(f32::from(*u) * w[1] + f32::from(*v) * w[2] + w[3]);
    }
}

/// Multiplies samples by factors on the scale 0–255.
pub fn multiply(samples: &[u8], factors: &[u8], out: &mut [u8]) {
    simd!(multiply_row(samples, factors, out));
}

#[inline(always)]
fn multiply_row(samples: &[u8], factors: &[u8], out: &mut [u8]) {
    for ((out, sample), factor) in out.iter_mut().zip(samples).zip(factors) {
        *out = scaled(*sample, *factor);
    }
}

/// `sample` × `factor` / 255, rounded.
#[inline(always)]
fn scaled(sample: u8, factor: u8) -> u8 {
    let product = u16::from(sample) * u16::from(factor) + 128;
    ((product + (product >> 8)) >> 8) as u8
}

/// Blends premultiplied samples over `base`. Without `alpha` they are opaque. Samples under alpha 0 do not change.
pub fn blend(base: &mut [u8], layer: &[u8], alpha: Option<&[u8]>, opacity: f32) {
    simd!(blend_row(base, layer, alpha, opacity));
}

#[inline(always)]
fn blend_row(base: &mut [u8], layer: &[u8], alpha: Option<&[u8]>, opacity: f32) {
    match alpha {
        None if opacity >= 1.0 => base.copy_from_slice(layer),
        None => {
            for (base, layer) in base.iter_mut().zip(layer) {
                *base = to_code(lerp(f32::from(*base), f32::from(*layer), opacity));
            }
        }
        Some(alpha) if opacity >= 1.0 => {
            for ((base, layer), alpha) in base.iter_mut().zip(layer).zip(alpha) {
                *base = scaled(*base, 255 - alpha).saturating_add(*layer);
            }
        }
        Some(alpha) => {
            for ((base, layer), alpha) in base.iter_mut().zip(layer).zip(alpha) {
                let remaining = 1.0 - f32::from(*alpha) * (opacity / 255.0);
                *base = to_code(f32::from(*base) * remaining + f32::from(*layer) * opacity);
            }
        }
    }
}
