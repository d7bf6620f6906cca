//! A layer without its shadow, and without the margin that only the shadow needs.

use framelane_timeline::scene::Rect;
use shaders::raster::Pass;

use super::{Offscreen, crop_to_canvas};
use crate::PixelRect;
use crate::change::covering;
use crate::geometry::Quad;
use crate::graph::Draw;

/// The transparent margin around a caster grows in steps of this many texels, so that the frames of a motion share it.
const MARGIN_STEP: f64 = 4.0;

/// `draw` without its last pass, which is a shadow. `None`: nothing else of it is on the `canvas`.
pub(crate) fn caster(draw: &Draw, canvas: PixelRect) -> Option<Draw> {
    let mut stages = draw.stages.clone();
    let mut stage = stages.pop()?;
    stage.passes.pop();
    let to_stage = draw.placement.to_texel;
    let mut placement = if draw.rests_on_pixels()
        && stage.passes.is_empty()
        && let [only] = &stage.instances[..]
    {
        only.placement.translated(-to_stage.e, -to_stage.f)
    } else {
        // The placement's filter still fades the edge into transparent texels.
        let margin = ((draw.placement.max_radius()? + 1.0) / MARGIN_STEP).ceil() * MARGIN_STEP;
        let mut area = stage.ink(margin)?;
        if draw.rests_on_pixels() && stage.has_only_borders() {
            area = area.intersection(Rect {
                x: to_stage.e,
                y: to_stage.f,
                ..to_rect(canvas)
            })?;
        }
        let window = covering(&area, stage.rect())?;
        stage.crop(window);
        stages.push(stage);
        let quad = Quad {
            transform: to_stage.inverse()?,
            part: Rect::UNIT,
            area: to_rect(window),
            drawn: to_rect(window),
        };
        quad.place((window.width, window.height))?
    };
    crop_to_canvas(&mut stages, &mut placement, canvas);
    Some(Draw {
        source: draw.source.clone(),
        bounds: placement
            .bounds(canvas.width, canvas.height)?
            .cut(draw.bounds)?,
        stages,
        placement,
        backdrop: None,
        ..*draw
    })
}

impl Offscreen {
    fn has_only_borders(&self) -> bool {
        self.passes
            .iter()
            .all(|pass| matches!(pass, Pass::Border(_)))
    }

    /// What may not be transparent, with a `margin` around it. `None`: nothing.
    fn ink(&self, margin: f64) -> Option<Rect> {
        if !self.has_only_borders() {
            return Some(to_rect(self.rect()));
        }
        let instances = self.instances.iter();
        let instances = instances.filter_map(|one| one.placement.bounds(self.width, self.height));
        let borders = self.passes.iter().filter_map(|pass| match pass {
            Pass::Border(border) if border.width > 0.0 => {
                let [left, top, right, bottom] = border.edges;
                let rect = Rect {
                    x: left,
                    y: top,
                    width: right - left,
                    height: bottom - top,
                };
                covering(&rect, self.rect())
            }
            _ => None,
        });
        let ink = to_rect(instances.chain(borders).reduce(PixelRect::union)?);
        Some(Rect {
            x: ink.x - margin,
            y: ink.y - margin,
            width: ink.width + 2.0 * margin,
            height: ink.height + 2.0 * margin,
        })
    }
}

pub(super) fn to_rect(rect: PixelRect) -> Rect {
    Rect {
        x: rect.x.into(),
        y: rect.y.into(),
        width: rect.width.into(),
        height: rect.height.into(),
    }
}
