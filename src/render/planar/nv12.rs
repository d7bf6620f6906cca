//! Overlays on untouched NV12 video, for an encoder that takes NV12. The video's chroma stays interleaved.

use framelane_media::Frame;
use framelane_timeline::YuvColor;

use super::{PlanarCompositor, dissolve, splice, video};
use crate::graph::Draw;
use crate::overlay::Canvas;
use crate::path::Path;
use crate::pixels::has_planes;
use crate::{Graph, Picture, PixelRect, RenderError, cpu};

impl PlanarCompositor {
    /// The samples of [`Self::draw_nested`], in NV12 where that saves two conversions. `None`: it does not.
    ///
    /// # Errors
    /// As [`Self::draw`].
    pub fn draw_over_nv12(
        &mut self,
        graph: &Graph,
        pictures: &[Picture],
    ) -> Result<Option<(Path, Frame)>, RenderError> {
        if let Some((graph, pictures)) = splice::spliced(graph, pictures) {
            return self.draw_over_nv12(&graph, &pictures);
        }
        let mut draws = graph.visible(pictures);
        let Some(base) = draws
            .next()
            .and_then(|draw| untouched(draw, pictures, graph.region))
        else {
            return Ok(None);
        };
        let above = Graph {
            region: graph.region,
            background: graph.background,
            draws: draws.cloned().collect(),
        };
        if above
            .draws
            .iter()
            .any(|draw| draw.reads_canvas() || dissolve(draw).is_some())
        {
            return Ok(None);
        }
        let pictures = &*self.flatten(&above, pictures)?;
        cpu::check(&above, pictures)?;
        let mut canvas = Canvas::of(base.clone());
        for draw in &above.draws {
            self.paint(&mut canvas, draw, pictures);
        }
        let path = if above.draws.is_empty() {
            Path::Copy
        } else {
            Path::Planes
        };
        Ok(Some((path, canvas.finish())))
    }
}

/// The NV12 frame that `draw` copies to the whole `canvas`.
fn untouched<'a>(draw: &Draw, pictures: &'a [Picture], canvas: PixelRect) -> Option<&'a Frame> {
    let (frame, color) = video::source(draw, pictures)?;
    let fits = has_planes(frame, &[1, 2])
        && color == YuvColor::OUTPUT
        && canvas == canvas.even()
        && canvas == PixelRect::sized(frame.width, frame.height);
    let is_copy = draw.placement.exact
        && draw.placement.covers(canvas)
        && draw.bounds == canvas
        && draw.stages.is_empty()
        && draw.opacity >= 1.0
        && !draw.reads_canvas();
    (fits && is_copy).then_some(frame)
}
