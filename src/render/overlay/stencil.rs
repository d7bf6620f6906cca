//! One colour through an 8-bit coverage, straight into the planes.

use std::ops::Range;

use framelane_media::PlaneBuffer;
use shaders::cpu::simd::to_code;
use shaders::simd;

use super::canvas::with_row_pair;
use super::yuva;
use crate::PixelRect;
use crate::pixels::index;
use crate::scanlines::hull;

/// A colour to fill with.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Paint {
    /// Y, U and V, not premultiplied.
    codes: [u8; 3],
    alpha: f32,
}

impl Paint {
    /// Premultiplied RGBA in 0–1.
    pub(crate) fn solid(color: [f32; 4]) -> Self {
        let [y, u, v, _] = yuva(color.map(|channel| channel / color[3] * 255.0));
        Self {
            codes: [y, u, v].map(to_code),
            alpha: color[3],
        }
    }

    /// [`Canvas::fill`](super::Canvas::fill) of `rect`, which reaches the chroma of the even rectangle `at`.
    pub(super) fn blend_into(
        &self,
        planes: &mut [PlaneBuffer],
        (rect, at): (PixelRect, PixelRect),
        opacity: f32,
        mut coverage: impl FnMut(u32, &mut [u8]) -> Range<usize>,
    ) {
        let (width, left) = (index(at.width), rect.offset_in(at).0);
        let strength = u16::from(to_code(self.alpha * opacity * 255.0));
        // Each row starts with the two columns left of `at`.
        let mut rows = [vec![0; width + 2], vec![0; width + 2]];
        let mut chroma = vec![0; width / 2];
        for (pair, top) in (at.y..at.y + at.height).step_by(2).enumerate() {
            let mut columns = 0..0;
            for (row, y) in rows.iter_mut().zip(top..) {
                let own = &mut row[2 + left..][..index(rect.width)];
                let written = if (rect.y..rect.y + rect.height).contains(&y) {
                    coverage(y, own)
                } else {
                    0..0
                };
                own[..written.start].fill(0);
                own[written.end..].fill(0);
                columns = hull(columns, left + written.start..left + written.end);
                row[1] = if at.x == 0 { row[2] } else { 0 };
            }
            if columns.is_empty() {
                continue;
            }
            let half = columns.start / 2..(columns.end / 2 + 1).min(width / 2);
            let sums = rows.each_ref().map(|row| &row[2 * half.start..]);
            simd!(subsample(sums, &mut chroma[half.clone()]));
            with_row_pair(planes, at, pair, |[top, bottom, u, v]| {
                for (base, row) in [top, bottom].into_iter().zip(&rows) {
                    let coverage = &row[2..][columns.clone()];
                    simd!(mix(
                        &mut base[columns.clone()],
                        self.codes[0],
                        coverage,
                        strength
                    ));
                }
                for (base, code) in [u, v].into_iter().zip(&self.codes[1..]) {
                    simd!(mix(
                        &mut base[half.clone()],
                        *code,
                        &chroma[half.clone()],
                        strength
                    ));
                }
            });
        }
    }
}

/// Left-sited chroma of two rows, which start two columns before the first sample.
#[inline(always)]
fn subsample(rows: [&[u8]; 2], out: &mut [u8]) {
    let [top, bottom] = rows.map(|row| row.as_chunks().0.iter().zip(row[2..].as_chunks().0));
    let sum = |(before, own): (&[u8; 2], &[u8; 2])| {
        let (before, own) = (u16::from_le_bytes(*before), u16::from_le_bytes(*own));
        (before >> 8) + 2 * (own & 255) + (own >> 8)
    };
    for ((out, top), bottom) in out.iter_mut().zip(top).zip(bottom) {
        *out = ((sum(top) + sum(bottom) + 4) >> 3).to_le_bytes()[0];
    }
}

/// Moves samples towards `code` by their `coverage` times `strength`, both on the scale 0–255.
#[inline(always)]
fn mix(base: &mut [u8], code: u8, coverage: &[u8], strength: u16) {
    let divided = |product: u16| {
        let product = product.wrapping_add(128);
        product.wrapping_add(product >> 8) >> 8
    };
    for (base, coverage) in base.iter_mut().zip(coverage) {
        let alpha = divided(u16::from(*coverage).wrapping_mul(strength));
        let kept = u16::from(*base).wrapping_mul(alpha ^ 255);
        *base = divided(kept.wrapping_add(u16::from(code).wrapping_mul(alpha))).to_le_bytes()[0];
    }
}
