//! A photo that pans or zooms within corners, a border and a shadow. These are linear in the photo's colours, so they
//! are drawn once around black, and each frame only adds the photo through a matte.

use framelane_timeline::scene::Homography;
use shaders::catalogue::MaskMode;
use shaders::programs::frame::Border;
use shaders::raster::Pass;

use super::{Key, PlanarCompositor};
use crate::geometry::Placement;
use crate::graph::{Draw, Source};
use crate::occlusion::is_opaque;
use crate::overlay::PreparedOverlay;
use crate::{Picture, PixelRect, damage, rgba_frame};

/// Smaller layers are cheap in RGB.
const MIN_PIXELS: f64 = 256.0 * 256.0;

impl PlanarCompositor {
    /// The overlay of `draw`. `None`: it does not qualify.
    pub(super) fn framed_overlay(
        &mut self,
        draw: &Draw,
        pictures: &[Picture],
        canvas: PixelRect,
    ) -> Option<PreparedOverlay> {
        let (Source::Picture(index), [stage]) = (&draw.source, &draw.stages[..]) else {
            return None;
        };
        let [instance] = &stage.instances[..] else {
            return None;
        };
        let picture = &pictures[*index];
        let inner = &instance.placement;
        let is_video = is_opaque(&picture.frame);
        let qualifies = draw.placement.exact
            && draw.spans.is_none()
            && inner.is_upright()
            && inner.region.0 * inner.region.1 >= MIN_PIXELS
            && is_zoomed_in(inner)
            && stage
                .passes
                .iter()
                .all(|pass| matches!(pass, Pass::Border(_) | Pass::Shadow(_)))
            && !is_video
            && self.cpu.is_opaque_after(picture, &[]);
        if !qualifies {
            return None;
        }
        let photo = undecorated(draw, inner, canvas)?;
        // Other pictures have hashes as their IDs.
        let solid = |grey: u8| {
            [Picture::new(
                grey.into(),
                rgba_frame(1, 1, vec![grey, grey, grey, u8::MAX]),
                picture.area,
            )]
        };
        let mut blank = Draw {
            source: Source::Picture(0),
            ..draw.clone()
        };
        blank.stages[0].instances[0].placement = inner.of_one_texel();
        // In RGB, which rounds less often than a shadow that is drawn apart.
        let black = solid(0);
        let decoration = self.cached(Key::of_layer(&blank, &black, canvas), |this, graph| {
            this.graphic_overlay(&graph.draws[0], &black, canvas)
        });
        let decoration = decoration.dense();
        blank.stages[0].passes = stage.passes.iter().filter_map(black_border).collect();
        // Left of the photo, the matte is empty instead of repeating its edge.
        blank.bounds = blank.bounds.cut(photo.bounds)?;
        let matte = self.matte(&blank, MaskMode::Luminance, &solid(u8::MAX), photo.bounds);
        let photo = self.overlay(&photo, pictures, canvas).dense();
        decoration.with_black_replaced(&photo, &matte)
    }
}

/// Whether the box cuts the image on both axes, which no `fit` alone does. Otherwise the photo is at rest in its box,
/// and the whole layer is cached.
fn is_zoomed_in(placement: &Placement) -> bool {
    let [first, last] = placement.texels;
    placement.region.0 * placement.density.0 < (last.0 - first.0 - 1) as f64
        && placement.region.1 * placement.density.1 < (last.1 - first.1 - 1) as f64
}

/// The photo of `draw` straight on the canvas, extended to the even pixels around its box.
fn undecorated(draw: &Draw, inner: &Placement, canvas: PixelRect) -> Option<Draw> {
    let to_stage = draw.placement.to_texel;
    let placement = Placement {
        to_texel: to_stage.then(&inner.to_texel),
        to_region: Homography::IDENTITY,
        region: (canvas.width.into(), canvas.height.into()),
        corners: Some(
            inner
                .corners?
                .map(|(x, y)| (x - to_stage.e, y - to_stage.f)),
        ),
        ..*inner
    };
    let bounds = placement.bounds(canvas.width, canvas.height)?;
    Some(Draw {
        stages: Vec::new(),
        placement,
        bounds: damage::grown(bounds, canvas.width, canvas.height),
        ..draw.clone()
    })
}

/// A pass that hides as much of the photo as `pass` does, and adds no light.
fn black_border(pass: &Pass) -> Option<Pass> {
    let Pass::Border(border) = pass else {
        return None;
    };
    Some(Pass::Border(Border {
        color: [0.0, 0.0, 0.0, border.color[3]],
        ..*border
    }))
}
