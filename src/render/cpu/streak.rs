//! The motion blur of a layer that only moves, from bytes to bytes.

use framelane_media::PlaneBuffer;
use framelane_timeline::scene::Homography;
use shaders::filter::ShiftedMean;
use shaders::raster::Pass;

use super::frames::{Bitmap, rgba};
use crate::offscreen::Offscreen;
use crate::pixels::row;

/// The passes of `stage`, if it only smears an unchanged copy of an image of `size`, along a translation.
pub(super) fn shifts(stage: &Offscreen, size: (u32, u32)) -> Option<Vec<ShiftedMean>> {
    let [Pass::Filter { filter, .. }] = &stage.passes[..] else {
        return None;
    };
    let placement = &stage.instances.first()?.placement;
    let is_copy = stage.is_filled()
        && (stage.width, stage.height) == size
        && placement.to_texel == Homography::IDENTITY
        && placement.texels == [(0, 0), (i64::from(size.0) - 1, i64::from(size.1) - 1)];
    filter.as_shifts(stage.rect().size()).filter(|_| is_copy)
}

/// An RGBA `bitmap` after `passes`.
pub(super) fn smear(bitmap: Bitmap, passes: &[ShiftedMean]) -> Bitmap {
    passes.iter().fold(bitmap, |bitmap, pass| {
        let (width, height) = bitmap.size();
        let rows = (0..bitmap.frame.height)
            .map(|y| row(&bitmap.frame.planes[0], y, width * 4).as_chunks().0);
        let mut pixels = PlaneBuffer::new(width * 4, height);
        pass.apply(&Vec::from_iter(rows), pixels.as_chunks_mut().0);
        Bitmap {
            frame: rgba((width, height), pixels),
            is_opaque: bitmap.is_opaque && pass.repeats_edges,
        }
    })
}
