//! Overlays of one colour, which are computed from their coverage alone.

use framelane_media::PlaneBuffer;
use shaders::cpu::simd::{single, to_int};
use shaders::cpu::{Channel, Rows};
use shaders::programs::planes::cpu::{RGB_TO_BT709, blend, store, subsample};
use shaders::simd;

use super::{PreparedOverlay, in_plane};
use crate::PixelRect;
use crate::pixels::{index, row};

impl PreparedOverlay {
    /// The premultiplied RGBA `color` times the single channel `coverage`, in the even rectangle `at`. The I420 overlay
    /// `above` is blended over it.
    pub(crate) fn monochrome(
        at: PixelRect,
        color: [f64; 4],
        mut coverage: Rows,
        above: Option<&Self>,
    ) -> Self {
        let (width, height) = at.size();
        let plane = |pitch: usize| PlaneBuffer::new(width / pitch, height / pitch);
        let mut planes = [1, 2, 2].map(plane);
        let mut alpha = [1, 2].map(plane);
        let [r, g, b, opacity] = color.map(single);
        let codes = RGB_TO_BT709.map(|w| (r * w[0] + g * w[1] + b * w[2]) / opacity + w[3]);
        let above = above.and_then(|above| above.moved([0, 0], at));
        let mut pair = [coverage.buffer(), coverage.buffer()];
        let mut half = Channel::new(width / 2);
        let mut scratch = vec![0.0; width + 2];
        for y in 0..height {
            coverage.read(y, &mut pair[y % 2]);
            store(&pair[y % 2][0], 255.0 * opacity, alpha[0].row(y));
            simd!(premultiply(codes[0], alpha[0].row(y), planes[0].row(y)));
            if let Some(above) = &above {
                above.blend_row_into(at, 0, y, &mut planes[..1], &mut alpha[0]);
            }
            if y % 2 == 0 {
                continue;
            }
            subsample(
                [&pair[0][0], &pair[1][0]],
                at.x == 0,
                &mut scratch,
                &mut half,
            );
            store(&half, 255.0 * opacity, alpha[1].row(y / 2));
            for n in [1, 2] {
                simd!(premultiply(
                    codes[n],
                    alpha[1].row(y / 2),
                    planes[n].row(y / 2)
                ));
            }
            if let Some(above) = &above {
                above.blend_row_into(at, 1, y / 2, &mut planes[1..], &mut alpha[1]);
            }
        }
        Self::from_planes(
            at,
            planes.map(PlaneBuffer::freeze),
            Some(alpha.map(PlaneBuffer::freeze)),
        )
    }

    /// Blends it over row `y` of an overlay at `at`, which contains it: over the `planes` from number `first` on, and
    /// their `alpha`.
    fn blend_row_into(
        &self,
        at: PixelRect,
        first: usize,
        y: usize,
        planes: &mut [PlaneBuffer],
        alpha: &mut PlaneBuffer,
    ) {
        let rect = in_plane(self.at, self.color.format, first);
        let (left, top) = rect.offset_in(in_plane(at, self.color.format, first));
        let line = y.checked_sub(top).and_then(|line| u32::try_from(line).ok());
        let Some(line) = line.filter(|line| *line < rect.height) else {
            return;
        };
        let width = index(rect.width);
        let own_alpha = self.alpha.get(first).map(|plane| row(plane, line, width));
        for (plane, own) in planes.iter_mut().zip(&self.color.planes[first..]) {
            let base = &mut plane.row(y)[left..][..width];
            blend(base, row(own, line, width), own_alpha, 1.0);
        }
        let base = &mut alpha.row(y)[left..][..width];
        match own_alpha {
            Some(own) => blend(base, own, own_alpha, 1.0),
            None => base.fill(u8::MAX),
        }
    }
}

/// A `code` below 255 times the rounded `alpha`. With the unrounded one, a grey shadow would tint a grey background.
#[inline(always)]
fn premultiply(code: f32, alpha: &[u8], out: &mut [u8]) {
    let [low, high, ..] = to_int(code * (65_536.0 / 255.0)).to_le_bytes();
    let factor = u32::from(u16::from_le_bytes([low, high]));
    for (out, alpha) in out.iter_mut().zip(alpha) {
        let product = ((u32::from(*alpha) << 8).wrapping_mul(factor) >> 16) as u16;
        *out = (product.wrapping_add(128) >> 8) as u8;
    }
}
