//! Upright layers of one colour, such as a rounded card, a blurred disc or an image under an opaque `color_overlay`. Only
//! their alpha is drawn.

use shaders::filter::{Kind, Operation};
use shaders::programs::grade::Step;
use shaders::raster::Pass;

use super::PlanarCompositor;
use crate::graph::{Draw, Source};
use crate::overlay::{Overlay, Stencil};
use crate::{Picture, PixelRect, damage};

impl PlanarCompositor {
    /// The overlay of `draw`. `None`: it does not qualify.
    pub(super) fn monochrome_overlay(
        &mut self,
        draw: &Draw,
        pictures: &[Picture],
        canvas: PixelRect,
    ) -> Option<Overlay> {
        let Source::Picture(index) = draw.source else {
            return None;
        };
        let picture = &pictures[index];
        let passes = draw.stages.iter().flat_map(|stage| &stage.passes);
        let [r, g, b] = passes.fold(picture.color, color_after)?;
        let is_plain_shape = draw.stages.is_empty() && picture.texels() != (1, 1);
        if is_plain_shape || !draw.placement.is_upright() {
            return None;
        }
        let at = damage::grown(draw.bounds, canvas.width, canvas.height);
        let alpha = self.cpu.layer_alpha(draw, picture, at);
        Some(Overlay::Stencil(Stencil::new(at, [r, g, b, 1.0], alpha)))
    }
}

/// The straight colour of all pixels after `pass`, given that of all pixels before it. `None`: they may differ.
fn color_after(color: Option<[f64; 3]>, pass: &Pass) -> Option<[f64; 3]> {
    let only_mixes =
        |operation: &Operation| matches!(operation.kind, Kind::Input(0) | Kind::Resample(_));
    match pass {
        Pass::Grade(steps) => match steps.last()? {
            Step::Tint(tint, amount) if *amount >= 1.0 => Some(*tint),
            _ => None,
        },
        Pass::Blur { .. } | Pass::Box { .. } | Pass::Mask(_) => color,
        Pass::Border(border) if border.width <= 0.0 => color,
        Pass::Filter { filter, .. } if filter.operations.iter().all(only_mixes) => color,
        _ => None,
    }
}
