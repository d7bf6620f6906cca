//! Overlays of one colour, which store only their alpha.

use framelane_media::{Plane, PlaneBuffer};
use shaders::cpu::simd::{single, to_int};
use shaders::cpu::{Channel, Rows};
use shaders::programs::planes::cpu::{RGB_TO_BT709, blend, store, subsample};
use shaders::simd;

use super::canvas::with_row_pair;
use super::{PreparedOverlay, Quad, in_plane};
use crate::PixelRect;
use crate::pixels::{index, row};

/// One colour through an alpha channel.
#[derive(Debug, Clone)]
pub(crate) struct Stencil {
    pub(super) at: PixelRect,
    /// Y, U and V with 7 fractional bits, not premultiplied.
    codes: [u16; 3],
    /// For luma, and for chroma.
    alpha: [Plane; 2],
}

impl Stencil {
    /// The premultiplied RGBA `color` times the single channel `coverage`, in the even rectangle `at`.
    pub(crate) fn new(at: PixelRect, color: [f64; 4], mut coverage: Rows) -> Self {
        let (width, height) = at.size();
        let [r, g, b, opacity] = color.map(single);
        let codes = RGB_TO_BT709.map(|w| {
            let code = (r * w[0] + g * w[1] + b * w[2]) / opacity.max(f32::EPSILON) + w[3];
            fixed(code * 128.0)
        });
        let mut alpha = [1, 2].map(|pitch| PlaneBuffer::new(width / pitch, height / pitch));
        let mut pair = [coverage.buffer(), coverage.buffer()];
        let mut half = Channel::new(width / 2);
        let mut scratch = vec![0.0; width + 2];
        for y in 0..height {
            coverage.read(y, &mut pair[y % 2]);
            store(&pair[y % 2][0], 255.0 * opacity, alpha[0].row(y));
            if y % 2 == 1 {
                let rows = [&pair[0][0][..], &pair[1][0][..]];
                subsample(rows, at.x == 0, &mut scratch, &mut half);
                store(&half, 255.0 * opacity, alpha[1].row(y / 2));
            }
        }
        Self {
            at,
            codes,
            alpha: alpha.map(PlaneBuffer::freeze),
        }
    }

    pub(super) fn bytes(&self) -> usize {
        self.alpha.iter().map(|plane| plane.data.len()).sum()
    }

    /// Blends it into I420 or NV12 `planes`.
    pub(super) fn blend_into(&self, planes: &mut [PlaneBuffer], opacity: f32) {
        let strength = fixed(opacity * f32::from(i16::MAX));
        let width = index(self.at.width);
        let [y, u, v] = self.codes;
        for pair in 0..self.at.height / 2 {
            let luma = [0, 1].map(|n| row(&self.alpha[0], 2 * pair + n, width));
            let chroma = row(&self.alpha[1], pair, width / 2);
            let layers = [(y, luma[0]), (y, luma[1]), (u, chroma), (v, chroma)];
            with_row_pair(planes, self.at, index(pair), |rows| {
                for (base, (code, alpha)) in rows.into_iter().zip(layers) {
                    simd!(mix(base, code, alpha, strength));
                }
            });
        }
    }

    /// It as whole planes, with the I420 overlay `above` blended over it.
    pub(crate) fn under(&self, above: Option<&PreparedOverlay>) -> PreparedOverlay {
        let above = above.and_then(|above| above.moved([0, 0], self.at));
        // Plane `n`, or the alpha that belongs to it.
        let plane = |n: usize, is_alpha: bool| {
            let pitch = n.min(1) + 1;
            let (width, height) = self.at.size();
            let alpha = &self.alpha[n.min(1)];
            let mut plane = PlaneBuffer::new(width / pitch, height / pitch);
            for y in 0..height / pitch {
                let alpha = &alpha.data[y * alpha.stride..][..width / pitch];
                if is_alpha {
                    plane.row(y).copy_from_slice(alpha);
                } else {
                    simd!(premultiply(self.codes[n], alpha, plane.row(y)));
                }
            }
            if let Some(above) = &above {
                above.blend_plane(n, is_alpha, self.at, &mut plane);
            }
            plane.freeze()
        };
        let alpha = match above {
            Some(_) => [0, 1].map(|n| plane(n, true)),
            None => self.alpha.clone(),
        };
        PreparedOverlay::from_planes(self.at, [0, 1, 2].map(|n| plane(n, false)), Some(alpha))
    }

    /// The quad at an even offset.
    pub(super) fn quad(&self, left: usize, top: usize) -> Quad {
        let [luma, chroma] = &self.alpha;
        let chroma_alpha = chroma.data[top / 2 * chroma.stride + left / 2];
        Quad {
            alpha: std::array::from_fn(|n| luma.data[(top + n / 2) * luma.stride + left + n % 2]),
            chroma_alpha,
            chroma: [1, 2].map(|n| {
                let mut code = [0];
                premultiply(self.codes[n], &[chroma_alpha], &mut code);
                code[0]
            }),
        }
    }
}

impl PreparedOverlay {
    /// Blends its plane `n`, or the alpha that belongs to that, over `base`, which is that of an overlay at `at`.
    fn blend_plane(&self, n: usize, is_alpha: bool, at: PixelRect, base: &mut PlaneBuffer) {
        let rect = in_plane(self.at, self.color.format, n);
        let (left, top) = rect.offset_in(in_plane(at, self.color.format, n));
        let width = index(rect.width);
        for y in 0..rect.height {
            let base = &mut base.row(top + index(y))[left..][..width];
            let alpha = self.alpha.get(n.min(1)).map(|plane| row(plane, y, width));
            match alpha {
                _ if !is_alpha => blend(base, row(&self.color.planes[n], y, width), alpha, 1.0),
                Some(own) => blend(base, own, alpha, 1.0),
                None => base.fill(u8::MAX),
            }
        }
    }
}

fn fixed(value: f32) -> u16 {
    u16::try_from(to_int(value.max(0.0))).unwrap_or(u16::MAX)
}

/// `alpha` / 255 times `factor`.
#[inline(always)]
fn share(alpha: u8, factor: u16) -> u16 {
    let alpha = u16::from(alpha).wrapping_mul(257);
    (u32::from(alpha).wrapping_mul(factor.into()) >> 16) as u16
}

/// Moves samples towards `code` by their `alpha` times `strength`, which has 15 fractional bits.
#[inline(always)]
fn mix(base: &mut [u8], code: u16, alpha: &[u8], strength: u16) {
    for (base, alpha) in base.iter_mut().zip(alpha) {
        let sample = u16::from(*base) << 7;
        let way = code.wrapping_sub(sample).cast_signed();
        let weight = share(*alpha, strength).cast_signed();
        let half = (i32::from(way).wrapping_mul(weight.into()) >> 16) as i16;
        let moved = sample.wrapping_add((half << 1).cast_unsigned());
        *base = (moved.wrapping_add(65) >> 7).to_le_bytes()[0];
    }
}

/// `code` times `alpha`.
#[inline(always)]
fn premultiply(code: u16, alpha: &[u8], out: &mut [u8]) {
    for (out, alpha) in out.iter_mut().zip(alpha) {
        *out = (share(*alpha, code << 1).wrapping_add(128) >> 8) as u8;
    }
}
