//! The output of hardware decoders, NV12 and P010, copied out of their surfaces.

use shaders::simd;

use crate::{Plane, PlaneBuffer};

/// P010 stores its 10 bits at the top of each 16-bit word.
const P010_SHIFT: u32 = 6;

/// A complete plane of a surface.
pub(super) struct SurfacePlane<'a> {
    pub(super) data: &'a [u8],
    pub(super) stride: usize,
    pub(super) row_bytes: usize,
    pub(super) rows: usize,
}

impl SurfacePlane<'_> {
    fn row(&self, y: usize) -> &[u8] {
        &self.data[y * self.stride..][..self.row_bytes]
    }

    pub(super) fn copied(&self) -> Plane {
        let mut copy = PlaneBuffer::new(self.row_bytes, self.rows);
        for y in 0..self.rows {
            copy.row(y).copy_from_slice(self.row(y));
        }
        copy.freeze()
    }

    /// P010 luma as the Y plane of `I420_10LE`.
    pub(super) fn p010_luma(&self) -> Plane {
        let mut luma = PlaneBuffer::new(self.row_bytes, self.rows);
        for y in 0..self.rows {
            simd!(shift_row(self.row(y), luma.row(y)));
        }
        luma.freeze()
    }

    /// P010 chroma as the U and V planes of `I420_10LE`.
    pub(super) fn p010_chroma(&self) -> [Plane; 2] {
        let mut u = PlaneBuffer::new(self.row_bytes / 2, self.rows);
        let mut v = PlaneBuffer::new(self.row_bytes / 2, self.rows);
        for y in 0..self.rows {
            simd!(split_row(self.row(y), u.row(y), v.row(y)));
        }
        [u.freeze(), v.freeze()]
    }
}

#[inline(always)]
fn shifted(word: [u8; 2]) -> [u8; 2] {
    (u16::from_le_bytes(word) >> P010_SHIFT).to_le_bytes()
}

#[inline(always)]
fn shift_row(words: &[u8], out: &mut [u8]) {
    for (out, word) in out.as_chunks_mut().0.iter_mut().zip(words.as_chunks().0) {
        *out = shifted(*word);
    }
}

#[inline(always)]
fn split_row(pairs: &[u8], u: &mut [u8], v: &mut [u8]) {
    let outputs = u.as_chunks_mut().0.iter_mut().zip(v.as_chunks_mut().0);
    for ((u, v), pair) in outputs.zip(pairs.as_chunks::<4>().0) {
        *u = shifted([pair[0], pair[1]]);
        *v = shifted([pair[2], pair[3]]);
    }
}
