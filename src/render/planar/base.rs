//! The bottom layers of a frame that did not change, such as a gradient with titles. They are blended once, and later
//! frames start from a copy.

use super::{Key, Kind, PlanarCompositor};
use crate::graph::{Draw, Source};
use crate::overlay::{Canvas, Overlay, PreparedOverlay};
use crate::pixels::index;
use crate::{Graph, Picture};

impl PlanarCompositor {
    /// The canvas of `graph` after `draws`, none of which reads the canvas.
    pub(super) fn painted(
        &mut self,
        graph: &Graph,
        draws: &[&Draw],
        pictures: &[Picture],
    ) -> Canvas {
        let unchanged: Vec<Overlay> = draws
            .iter()
            .take_while(|draw| draw.opacity >= 1.0 && matches!(draw.source, Source::Picture(_)))
            .map_while(|draw| {
                self.overlays
                    .get(&Key::of_layer(draw, pictures, graph.region))
            })
            .collect();
        let (below, above) = draws.split_at(unchanged.len());
        let base = Graph {
            region: graph.region,
            background: graph.background,
            draws: below.iter().copied().cloned().collect(),
        };
        let mut canvas = self.base(Key::new(Kind::Base, base, pictures), &unchanged);
        for draw in above {
            self.paint(&mut canvas, draw, pictures);
        }
        canvas
    }

    /// The canvas of `key`, whose draws have these `overlays`.
    fn base(&mut self, key: Key, overlays: &[Overlay]) -> Canvas {
        if let Some(cached) = self.overlays.get(&key) {
            return Canvas::resumed(cached.dense().color, overlays);
        }
        let mut canvas = Canvas::new(key.graph.region, key.graph.background);
        for overlay in overlays {
            canvas.blend(overlay, 1.0);
        }
        let blended = overlays
            .iter()
            .filter(|overlay| !canvas.is_replaced_by(overlay));
        let blended: usize = blended.map(Overlay::blended_bytes).sum();
        let bytes = index(canvas.rect.width) * index(canvas.rect.height) * 3 / 2;
        // Blending less than a frame's bytes is as cheap as the copy.
        if blended >= bytes {
            self.overlays
                .insert(key, bytes, PreparedOverlay::opaque(canvas.finish()).into());
        }
        canvas
    }
}
