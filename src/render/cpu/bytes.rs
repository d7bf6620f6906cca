//! The draws that are blended as bytes: shapes, and RGBA images.

use framelane_media::PixelFormat;
use shaders::cpu::Axis;

use super::CpuCompositor;
use super::place::{Grid, Image, Sampling, coverage};
use crate::graph::{Draw, Source};
use crate::scanlines::Scanlines;
use crate::{Picture, PixelRect};

impl CpuCompositor {
    /// `rect`, which is within its bounds, of `draw` at full opacity. `None`: it needs [`Self::layer`].
    pub(crate) fn scanlines(
        &mut self,
        draw: &Draw,
        pictures: &[Picture],
        rect: PixelRect,
    ) -> Option<Scanlines> {
        let Source::Picture(index) = draw.source else {
            return None;
        };
        let (picture, placement) = (&pictures[index], &draw.placement);
        if draw.spans.is_some() {
            return draw.fill(picture, rect);
        }
        if !self.shortcuts || picture.frame.format != PixelFormat::Rgba {
            return None;
        }
        if !placement.is_upright() {
            return Some(Scanlines::packed(self.placed(draw, picture, rect), rect));
        }
        let Image::Stored(bitmap) = self.image(picture, &draw.stages) else {
            return None;
        };
        let plane = bitmap.frame.planes[0].clone();
        let sampling = Sampling::of(placement, rect, bitmap.size());
        let mut filters = Sampling::axes(sampling, Grid::PIXELS, Grid::PIXELS);
        if !placement.covers(rect) {
            for (filter, coverage) in filters.iter_mut().zip(coverage(placement, rect)) {
                filter.mask(0, &coverage);
            }
        }
        if filters.iter().all(Axis::is_copy) {
            let origin = (filters[0].span().start, filters[1].span().start);
            let mut copy = Scanlines::copied(plane, origin, rect);
            copy.is_opaque = bitmap.is_opaque;
            return Some(copy);
        }
        // A photo has detail everywhere, which planar rows filter faster.
        (!bitmap.is_opaque).then(|| Scanlines::resampled(plane, filters, rect))?
    }
}
