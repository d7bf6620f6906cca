//! Packed RGBA on the CPU: loads, stores and scans.

use std::ops::Range;

use crate::cpu::simd::{min, quantize, saturate, to_int};
use crate::cpu::{Channel, Row, Rows};
use crate::simd;

/// Converts 8-bit RGBA to the first three or all four channels of a row.
pub fn unpack(bytes: &[u8], channels: &mut [Channel]) {
    for (out, shift) in channels.iter_mut().zip([0, 8, 16, 24]) {
        simd!(unpack_channel(bytes, shift, out));
    }
}

#[inline(always)]
fn unpack_channel(bytes: &[u8], shift: u32, out: &mut [f32]) {
    for (out, pixel) in out.iter_mut().zip(bytes.as_chunks().0) {
        *out = (u32::from_le_bytes(*pixel) >> shift & 255) as f32 * (1.0 / 255.0);
    }
}

/// Converts a row with alpha to 8-bit RGBA.
pub fn pack(row: &Row, bytes: &mut [u8]) {
    simd!(pack_row(row, bytes));
}

#[inline(always)]
fn pack_row([r, g, b, a]: &Row, bytes: &mut [u8]) {
    // The bias sends ties up, as in the reference.
    let code = |value: &f32| to_int(saturate(*value) * 255.0 + 0.002);
    for ((((out, r), g), b), a) in bytes
        .as_chunks_mut()
        .0
        .iter_mut()
        .zip(r)
        .zip(g)
        .zip(b)
        .zip(a)
    {
        *out = (code(r) | code(g) << 8 | code(b) << 16 | code(a) << 24).to_le_bytes();
    }
}

/// Whether every pixel of 8-bit RGBA has full alpha.
#[must_use]
pub fn is_opaque(bytes: &[u8]) -> bool {
    let pixels = bytes.as_chunks().0.iter();
    pixels.fold(u32::MAX, |all, pixel| all & u32::from_le_bytes(*pixel)) >> 24 == 255
}

/// The columns from the first to the last pixel that is not transparent black. `0..0` if there is none.
#[must_use]
pub fn visible_span(pixels: &[[u8; 4]]) -> Range<usize> {
    simd!(find_visible_span(pixels))
}

#[inline(always)]
fn find_visible_span(pixels: &[[u8; 4]]) -> Range<usize> {
    const BLOCK: usize = 32;
    let is_empty = |block: &[[u8; 4]; BLOCK]| {
        let bits = block.iter().map(|pixel| u32::from_ne_bytes(*pixel));
        bits.fold(0, |any, bits| any | bits) == 0
    };
    let is_visible = |pixel: &[u8; 4]| *pixel != [0; 4];
    let mut rest = pixels;
    while let Some((block, after)) = rest.split_first_chunk()
        && is_empty(block)
    {
        rest = after;
    }
    let skipped = pixels.len() - rest.len();
    while let Some((before, block)) = rest.split_last_chunk()
        && is_empty(block)
    {
        rest = before;
    }
    let first = rest.iter().position(is_visible);
    let last = rest.iter().rposition(is_visible);
    first
        .zip(last)
        .map_or(0..0, |(first, last)| skipped + first..skipped + last + 1)
}

impl Rows {
    /// Adds a smaller image at an offset, with its colour scaled by `light`.
    #[must_use]
    pub fn plus(self, other: Self, (left, top): (usize, usize), light: f32) -> Self {
        let mut other = other.with_alpha();
        let mut added = other.buffer();
        self.with_alpha().map(move |y, row| {
            if !(top..top + other.height).contains(&y) {
                return;
            }
            other.read(y - top, &mut added);
            simd!(for ((channel, added), gain) in
                row.iter_mut().zip(&added).zip([light, light, light, 1.0])
            {
                for (value, added) in channel[left..].iter_mut().zip(added) {
                    *value = min(*value + added * gain, 1.0);
                }
            });
        })
    }

    /// Rounds every channel to 8-bit precision.
    #[must_use]
    pub fn quantized(self) -> Self {
        let channels = self.channels;
        self.map(move |_, row| {
            simd!(for channel in &mut row[..channels] {
                for value in channel {
                    *value = quantize(*value);
                }
            });
        })
    }
}
