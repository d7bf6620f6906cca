//! A shadow that is drawn apart from its caster. Its small matte is enlarged straight into an overlay of one colour, and the
//! caster is an overlay of its own, without the shadow's margin. They are merged before the layer fades, so the shadow
//! never shows through its caster.

use framelane_timeline::scene::Homography;
use shaders::raster::Pass;

use super::PlanarCompositor;
use crate::graph::{Draw, Source};
use crate::occlusion::is_opaque;
use crate::offscreen::{self, Offscreen};
use crate::overlay::{Overlay, Stencil};
use crate::pixels::whole;
use crate::{Picture, PixelRect, damage};

/// The least sigma of a shadow that is resampled, in canvas pixels. A sharper one has to be resampled together with its
/// caster's edge, and has little margin to save.
const MIN_UPRIGHT_SIGMA: f64 = 6.0;
/// The same for a rotated or tilted one, whose matte costs more to sample.
const MIN_WARPED_SIGMA: f64 = 12.0;
/// The pixels of a moving layer with its shadow per pixel without it, from which a smaller warp pays for the matte.
const MIN_WARPED_RATIO: f64 = 1.25;
/// The samples of a warped matte per sigma. Interpolating between them errs by less than half a code.
const SAMPLES_PER_SIGMA: f64 = 4.0;

impl PlanarCompositor {
    /// The overlay of `draw`. `None`: it does not qualify.
    pub(super) fn shadowed_overlay(
        &mut self,
        draw: &Draw,
        pictures: &[Picture],
        canvas: PixelRect,
    ) -> Option<Overlay> {
        let Source::Picture(index) = draw.source else {
            return None;
        };
        let (stage, before) = draw.stages.split_last()?;
        let (Pass::Shadow(shadow), applied) = stage.passes.split_last()? else {
            return None;
        };
        let sigma = shadow.sigma / draw.placement.max_radius()?;
        let is_upright = draw.placement.is_upright();
        let min_sigma = if is_upright {
            MIN_UPRIGHT_SIGMA
        } else {
            MIN_WARPED_SIGMA
        };
        if sigma < min_sigma && !draw.rests_on_pixels() {
            return None;
        }
        let picture = &pictures[index];
        let caster = offscreen::caster(draw, canvas);
        // The frames of a moving still share its stage, with the shadow. Only a warp pays much for the margin.
        if draw.is_moving && !is_opaque(&picture.frame) {
            let pixels = |stage: &Offscreen| f64::from(stage.width) * f64::from(stage.height);
            let own = caster.as_ref().and_then(|caster| caster.stages.last());
            if is_upright || pixels(stage) < MIN_WARPED_RATIO * own.map_or(0.0, pixels) {
                return None;
            }
        }
        let matte = self
            .cpu
            .shadow_matte(picture, before, stage, applied, shadow);
        let at = damage::grown(draw.bounds, canvas.width, canvas.height);
        let to_canvas = Homography {
            e: at.x.into(),
            f: at.y.into(),
            ..Homography::IDENTITY
        };
        let to_sample = to_canvas
            .then(&draw.placement.to_texel)
            .then(&matte.to_sample(shadow.offset));
        let coverage = if is_upright {
            matte.enlarged(&to_sample, at.size())
        } else {
            let pitch = u32::try_from(whole((sigma / SAMPLES_PER_SIGMA).floor())).ok()?;
            matte.warped(to_sample, pitch, at.size())
        };
        let caster = caster.map(|caster| self.overlay(&caster, pictures, canvas).dense());
        let stencil = Stencil::new(at, shadow.color, coverage);
        Some(stencil.under(caster.as_ref()).into())
    }
}
