//! Blending into a canvas whose chroma is interleaved.

use framelane_media::{Frame, Plane, PlaneBuffer};
use shaders::programs::planes::cpu::blend;
use shaders::simd;

use super::{PreparedOverlay, in_plane};
use crate::pixels::{index, row};

/// Writable planes of an NV12 frame of even size.
pub(super) fn copy(frame: &Frame) -> Vec<PlaneBuffer> {
    let width = index(frame.width);
    let copy = |plane: &Plane, rows: u32| {
        let mut copy = PlaneBuffer::new(width, index(rows));
        for y in 0..rows {
            copy.row(index(y)).copy_from_slice(row(plane, y, width));
        }
        copy
    };
    vec![
        copy(&frame.planes[0], frame.height),
        copy(&frame.planes[1], frame.height / 2),
    ]
}

/// Blends U and V of an I420 overlay into the chroma plane of NV12.
pub(super) fn blend_chroma(overlay: &PreparedOverlay, chroma: &mut PlaneBuffer, opacity: f32) {
    let rect = in_plane(overlay.at, overlay.color.format, 1);
    let width = index(rect.width);
    let mut color = vec![0_u8; 2 * width];
    let mut alpha = vec![0_u8; 2 * width];
    for y in 0..rect.height {
        let [u, v] = [1, 2].map(|n| row(&overlay.color.planes[n], y, width));
        simd!(interleave(u, v, &mut color));
        let coverage = overlay.alpha.get(1).map(|plane| row(plane, y, width));
        if let Some(coverage) = coverage {
            simd!(interleave(coverage, coverage, &mut alpha));
        }
        let base = &mut chroma.row(index(rect.y + y))[2 * index(rect.x)..][..2 * width];
        blend(base, &color, coverage.and(Some(&alpha[..])), opacity);
    }
}

/// Runs `change` on U and V of a row of interleaved chroma.
pub(super) fn with_planar(chroma: &mut [u8], change: impl FnOnce(&mut [u8], &mut [u8])) {
    let mut planar = vec![0; chroma.len()];
    let (u, v) = planar.split_at_mut(chroma.len() / 2);
    simd!(for (pair, (u, v)) in chroma
        .as_chunks::<2>()
        .0
        .iter()
        .zip(u.iter_mut().zip(v.iter_mut()))
    {
        [*u, *v] = *pair;
    });
    change(u, v);
    simd!(interleave(u, v, chroma));
}

#[inline(always)]
fn interleave(u: &[u8], v: &[u8], out: &mut [u8]) {
    for (pair, (u, v)) in out.as_chunks_mut().0.iter_mut().zip(u.iter().zip(v)) {
        *pair = [*u, *v];
    }
}
