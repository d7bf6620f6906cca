//! The CPU backend: runs a graph as chains of vectorised row kernels from [`shaders::cpu`].

mod alpha;
mod bytes;
pub(crate) mod frames;
mod layers;
pub(crate) mod place;
mod reduce;
mod streak;
#[cfg(test)]
mod tests;

use std::sync::Arc;

use framelane_media::{Frame, PlaneBuffer};
use shaders::cpu::Rows;
use shaders::cpu::simd::single;
use shaders::filter::Filter;
use shaders::programs::blend::Mode;
use shaders::programs::composite::cpu::{pack, unpack};
use shaders::programs::frame::Matte;

use crate::cache::{FrameCache, PictureKey};
use crate::graph::Draw;
use crate::offscreen::Offscreen;
use crate::overlay::PreparedOverlay;
use crate::pixels::index;
use crate::{Compositor, Graph, Picture, RenderError, Unfinished};
use frames::Bitmap;
use place::faded;

/// Identifies a shadow matte. It has no picture if only the geometry decides the shape.
type ShadowKey = (Option<PictureKey>, Vec<Offscreen>);

/// Draws on the calling thread. Its output does not depend on the instruction set.
#[derive(Debug)]
pub struct CpuCompositor {
    /// Stills and text after the given stages.
    bitmaps: FrameCache<(PictureKey, Vec<Offscreen>), Bitmap>,
    shadows: FrameCache<ShadowKey, Arc<Matte>>,
    shortcuts: bool,
}

impl CpuCompositor {
    /// Its [`Compositor::fingerprint`].
    pub const NAME: &str = "CPU";

    /// A compositor that caches at most `memory` bytes between frames.
    #[must_use]
    pub fn new(memory: u64) -> Self {
        Self {
            bitmaps: FrameCache::new(memory / 2),
            shadows: FrameCache::new(memory / 4),
            shortcuts: false,
        }
    }

    /// Lets it scale video before the conversion to RGB, reduce images before a warp, and cache processed stills in 8 bits.
    #[must_use]
    pub fn with_shortcuts(self) -> Self {
        Self {
            shortcuts: true,
            ..self
        }
    }

    pub(crate) fn end_frame(&mut self) {
        self.bitmaps.end_frame();
        self.shadows.end_frame();
    }

    /// Draws a graph that passed [`check`], one layer at a time, so that memory does not grow with their number.
    pub(crate) fn compose(&mut self, graph: &Graph, pictures: &[Picture]) -> Frame {
        let region = graph.region;
        let mut canvas = PlaneBuffer::new(index(region.width) * 4, index(region.height));
        canvas.as_chunks_mut().0.fill(graph.background);
        for draw in graph.visible(pictures) {
            let Some(rect) = draw.bounds.cut(region) else {
                continue;
            };
            let offset = rect.offset_in(region);
            if let Some(filter) = &draw.backdrop {
                filter_backdrop(
                    &mut canvas,
                    offset,
                    self.layer(draw, pictures, rect),
                    filter,
                );
                continue;
            }
            // Blend modes amplify rounding, so only shapes, which are bytes anyway, reach them as scanlines.
            let takes_bytes = draw.blend == Mode::Normal || draw.spans.is_some();
            let layer = match takes_bytes
                .then(|| self.scanlines(draw, pictures, rect))
                .flatten()
            {
                Some(layer) if draw.blend == Mode::Normal => {
                    layer.blend_into(&mut canvas, region, single(draw.opacity));
                    continue;
                }
                Some(layer) => faded(layer.into_rows(), draw.opacity),
                None => self.layer(draw, pictures, rect),
            };
            blend(&mut canvas, offset, layer, draw.blend);
        }
        frames::rgba(region.size(), canvas)
    }
}

fn filter_backdrop(
    canvas: &mut PlaneBuffer,
    (left, top): (usize, usize),
    mask: Rows,
    filter: &Filter,
) {
    let (size, bytes) = (mask.size(), left * 4..(left + mask.width) * 4);
    let copy: Vec<Vec<u8>> = (0..mask.height)
        .map(|y| canvas.row(top + y)[bytes.clone()].to_vec())
        .collect();
    let below = Rows::new(size, 4, move |y, row| unpack(&copy[y], row));
    let mut rows = filter.apply(vec![below, mask.quantized()]).with_alpha();
    let mut row = rows.buffer();
    for y in 0..rows.height {
        rows.read(y, &mut row);
        pack(&row, &mut canvas.row(top + y)[bytes.clone()]);
    }
}

fn blend(canvas: &mut PlaneBuffer, (left, top): (usize, usize), layer: Rows, mode: Mode) {
    let replaces = mode == Mode::Normal && !layer.has_alpha();
    let mut layer = if replaces { layer } else { layer.quantized() }.with_alpha();
    let (mut above, mut below) = (layer.buffer(), layer.buffer());
    for y in 0..layer.height {
        let bytes = &mut canvas.row(top + y)[left * 4..][..layer.width * 4];
        layer.read(y, &mut above);
        if replaces {
            pack(&above, bytes);
        } else {
            unpack(bytes, &mut below);
            mode.blend_row(&mut below, 0, &above);
            pack(&below, bytes);
        }
    }
}

/// Verifies what the kernels rely on: every visible layer has a picture, and its frames are complete.
pub(crate) fn check(graph: &Graph, pictures: &[Picture]) -> Result<(), RenderError> {
    let is_complete = |picture: &Picture| {
        picture.is_whole() && picture.frame.width > 0 && picture.frame.height > 0
    };
    for layer in graph.visible(pictures).flat_map(Draw::layers) {
        if !pictures
            .get(layer)
            .is_some_and(|picture| is_complete(picture) && picture.earlier.iter().all(is_complete))
        {
            return Err(RenderError::Picture(format!(
                "the frame of layer {layer} is missing or truncated"
            )));
        }
    }
    Ok(())
}

impl Compositor for CpuCompositor {
    fn begin_rgba(
        &mut self,
        graph: &Graph,
        pictures: &[Picture],
    ) -> Result<Unfinished, RenderError> {
        check(graph, pictures)?;
        let frame = self.compose(graph, pictures);
        self.end_frame();
        Ok(Box::new(|| Ok(frame)))
    }

    fn begin_i420(
        &mut self,
        graph: &Graph,
        pictures: &[Picture],
    ) -> Result<Unfinished, RenderError> {
        let over_black = Bitmap::opaque(self.draw(graph, pictures)?);
        let frame = PreparedOverlay::from_rows(over_black.all_rows(), graph.region).color;
        Ok(Box::new(|| Ok(frame)))
    }

    fn clear_caches(&mut self) {
        // No entry is in use between frames.
        self.end_frame();
    }

    fn fingerprint(&self) -> String {
        Self::NAME.to_owned()
    }
}
