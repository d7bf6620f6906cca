//! Layers as rows of 8-bit RGBA. Graphics are mostly empty or of one colour, which bytes reveal cheaply and which every
//! consumer skips.

mod resample;
#[cfg(test)]
pub(crate) mod tests;

use std::ops::Range;

use framelane_media::{Frame, Plane, PlaneBuffer};
use shaders::cpu::Rows;
use shaders::cpu::simd::{max, min, to_int};
use shaders::programs::composite::cpu::{pack, unpack};
use shaders::simd;

use crate::PixelRect;
use crate::cpu::frames::rgba;

/// Premultiplied RGBA, with red in the lowest byte.
pub(crate) type Pixel = u32;

/// The pixels that are tested together for being empty or equal.
pub(crate) const BLOCK: usize = 16;
/// Two channels of a pixel, each with a byte of headroom.
pub(crate) const LANES: u32 = 0x00ff_00ff;

type Producer = Box<dyn FnMut(usize, &mut [Pixel]) -> Range<usize>>;

/// A rectangle of the canvas, computed from the top row down.
pub(crate) struct Scanlines {
    pub(crate) rect: PixelRect,
    /// Whether every pixel is known to be opaque.
    pub(crate) is_opaque: bool,
    producer: Producer,
}

impl Scanlines {
    /// `producer` does what [`Self::read`] says.
    pub(crate) fn new(
        rect: PixelRect,
        producer: impl FnMut(usize, &mut [Pixel]) -> Range<usize> + 'static,
    ) -> Self {
        Self {
            rect,
            is_opaque: false,
            producer: Box::new(producer),
        }
    }

    /// The pixels of an RGBA `plane` from the column `left` and the row `top` on.
    pub(crate) fn copied(plane: Plane, (left, top): (usize, usize), rect: PixelRect) -> Self {
        Self::new(rect, move |y, row| {
            let bytes = &plane.data[(top + y) * plane.stride + 4 * left..][..4 * row.len()];
            simd!(
                for (pixel, bytes) in row.iter_mut().zip(bytes.as_chunks().0) {
                    *pixel = Pixel::from_le_bytes(*bytes);
                }
            );
            0..row.len()
        })
    }

    /// `rows`, which have the size of `rect`, rounded to 8 bits.
    pub(crate) fn packed(rows: Rows, rect: PixelRect) -> Self {
        let mut rows = rows.with_alpha();
        let mut floats = rows.buffer();
        Self::new(rect, move |y, row| {
            rows.read(y, &mut floats);
            pack(&floats, bytemuck::cast_slice_mut(row));
            0..row.len()
        })
    }

    /// Writes some columns of row `y` of its rectangle, and returns them. The others are transparent, and `row` is
    /// unspecified there.
    pub(crate) fn read(&mut self, y: usize, row: &mut [Pixel]) -> Range<usize> {
        (self.producer)(y, row)
    }

    /// All rows as a frame.
    pub(crate) fn collect(mut self) -> Frame {
        let (width, height) = self.rect.size();
        let mut pixels = PlaneBuffer::new(4 * width, height);
        let mut row = vec![0; width];
        for y in 0..height {
            pixels.row(y).copy_from_slice(self.read_whole(y, &mut row));
        }
        rgba((width, height), pixels)
    }

    /// It as floating-point rows, which must be read from the top down.
    pub(crate) fn into_rows(mut self) -> Rows {
        let mut row = vec![0; self.rect.size().0];
        Rows::new(self.rect.size(), 4, move |y, floats| {
            unpack(self.read_whole(y, &mut row), floats);
        })
    }

    /// The bytes of all of row `y`.
    fn read_whole<'a>(&mut self, y: usize, row: &'a mut [Pixel]) -> &'a [u8] {
        let columns = self.read(y, row);
        row[..columns.start].fill(0);
        row[columns.end..].fill(0);
        bytemuck::cast_slice(row)
    }

    /// Blends it over an RGBA `canvas` that holds `region`, which contains its rectangle.
    pub(crate) fn blend_into(mut self, canvas: &mut PlaneBuffer, region: PixelRect, opacity: f32) {
        let (left, top) = self.rect.offset_in(region);
        let (width, height) = self.rect.size();
        let mut row = vec![0; width];
        for y in 0..height {
            let columns = self.read(y, &mut row);
            let below = &mut canvas.row(top + y).as_chunks_mut().0[left..];
            simd!(blend_row(
                &mut below[columns.clone()],
                &row[columns],
                opacity
            ));
        }
    }
}

#[inline(always)]
fn blend_row(below: &mut [[u8; 4]], above: &[Pixel], opacity: f32) {
    for (below, above) in below.chunks_mut(4 * BLOCK).zip(above.chunks(4 * BLOCK)) {
        if above.iter().fold(0, |any, pixel| any | pixel) == 0 {
            continue;
        }
        let pairs = below.iter_mut().zip(above);
        if opacity < 1.0 {
            for (below, above) in pairs {
                let above = packed(channels(*above).map(|channel| channel * opacity));
                *below = over(above, above >> 24, Pixel::from_le_bytes(*below)).to_le_bytes();
            }
        } else if above.iter().fold(Pixel::MAX, |all, pixel| all & pixel) >> 24 == 255 {
            for (below, above) in pairs {
                *below = above.to_le_bytes();
            }
        } else {
            for (below, above) in pairs {
                *below = over(*above, above >> 24, Pixel::from_le_bytes(*below)).to_le_bytes();
            }
        }
    }
}

/// `above`, plus what an `alpha` of 0–255 leaves of `below`.
#[inline(always)]
pub(crate) fn over(above: Pixel, alpha: u32, below: Pixel) -> Pixel {
    let lanes = |above: u32, below: u32| {
        let product = (below & LANES)
            .wrapping_mul(alpha ^ 255)
            .wrapping_add(0x0080_0080);
        let scaled = product.wrapping_add(product >> 8 & LANES) >> 8 & LANES;
        let sum = scaled.wrapping_add(above & LANES);
        let overflow = sum & !LANES;
        (sum | overflow.wrapping_sub(overflow >> 8)) & LANES
    };
    lanes(above, below) | lanes(above >> 8, below >> 8) << 8
}

/// The channels of a pixel, on the scale 0–255.
#[inline(always)]
pub(crate) fn channels(pixel: Pixel) -> [f32; 4] {
    [
        pixel & 255,
        pixel >> 8 & 255,
        pixel >> 16 & 255,
        pixel >> 24,
    ]
    .map(|code| code.cast_signed() as f32)
}

/// The pixel nearest to channels on the scale 0–255.
#[inline(always)]
pub(crate) fn packed([r, g, b, a]: [f32; 4]) -> Pixel {
    // The bias sends ties up, as in the reference.
    let code = |value: f32| to_int(min(max(value + 0.002, 0.0), 255.0));
    code(r) | code(g) << 8 | code(b) << 16 | code(a) << 24
}

/// The smallest range that contains both. Empty ones do not count.
#[inline(always)]
pub(crate) fn hull(a: Range<usize>, b: Range<usize>) -> Range<usize> {
    if a.is_empty() {
        b
    } else if b.is_empty() {
        a
    } else {
        a.start.min(b.start)..a.end.max(b.end)
    }
}
