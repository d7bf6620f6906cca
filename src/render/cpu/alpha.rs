//! The alpha of a layer as a single channel: all that a shadow, or a layer of one colour, needs.

use std::ops::Range;
use std::sync::Arc;

use shaders::cpu::Rows;
use shaders::programs::frame::{Matte, Shadow};
use shaders::raster::Pass;

use super::CpuCompositor;
use super::frames::Bitmap;
use super::place::{Grid, Image, Sampling, coverage, padded};
use crate::cache::PictureKey;
use crate::geometry::Placement;
use crate::graph::Draw;
use crate::occlusion::is_opaque;
use crate::offscreen::Offscreen;
use crate::{Picture, PixelRect};

impl CpuCompositor {
    /// The alpha of [`Self::layer`] at full opacity, for an upright `draw` of `picture`.
    pub(crate) fn layer_alpha(&mut self, draw: &Draw, picture: &Picture, rect: PixelRect) -> Rows {
        // The frames of a moving layer share its stored stages. A single texel is not worth storing.
        let is_shared = draw.is_moving && picture.texels() != (1, 1);
        let direct = draw.stages.split_last().filter(|_| !is_shared);
        let direct = direct
            .and_then(|(stage, before)| self.direct_alpha(picture, before, stage, &stage.passes));
        let alpha = match direct {
            Some(rows) => Alpha::Lazy(rows),
            None => Alpha::of(self.image(picture, &draw.stages)),
        };
        alpha.place(&draw.placement, draw.bounds.cut(rect), rect)
    }

    /// The matte of `shadow`, which follows the passes `applied` in `stage`.
    pub(crate) fn shadow_matte(
        &mut self,
        picture: &Picture,
        before: &[Offscreen],
        stage: &Offscreen,
        applied: &[Pass],
        shadow: &Shadow,
    ) -> Arc<Matte> {
        let mut stages = before.to_vec();
        // Effects that keep an opaque video opaque do not change its shadow.
        if let Some(first) = stages.first_mut()
            && is_opaque(&picture.frame)
            && first.is_filled()
            && first.passes.iter().all(Pass::preserves_opacity)
        {
            first.passes.clear();
        }
        let blur = Pass::Blur {
            sigma: shadow.sigma,
        };
        stages.push(Offscreen {
            passes: [applied, &[blur]].concat(),
            ..stage.clone()
        });
        // Every frame of an opaque video casts the same shadow.
        let is_geometric = is_opaque(&picture.frame)
            && stages
                .iter()
                .flat_map(|stage| &stage.passes)
                .all(Pass::alpha_ignores_color);
        // So does an opaque photo, however it pans and zooms in its box.
        if let Some([only]) = stages.last_mut().map(|stage| &mut stage.instances[..])
            && only.placement.is_upright()
            && applied.iter().all(Pass::alpha_ignores_color)
            && self.is_opaque_after(picture, before)
        {
            only.placement = only.placement.of_one_texel();
        }
        let key = ((!is_geometric).then(|| PictureKey::of(picture)), stages);
        self.shadows.get(&key).unwrap_or_else(|| {
            let alpha = self
                .direct_alpha(picture, before, stage, applied)
                .unwrap_or_else(|| self.stage(picture, before, stage, applied).alpha());
            let matte = Matte::new(alpha, shadow.sigma);
            self.shadows.insert(key, matte.bytes(), Arc::new(matte))
        })
    }

    /// The alpha of [`Self::stage`], without its colours. `None`: they are needed, or it has several parts.
    fn direct_alpha(
        &mut self,
        picture: &Picture,
        before: &[Offscreen],
        stage: &Offscreen,
        passes: &[Pass],
    ) -> Option<Rows> {
        let [only] = &stage.instances[..] else {
            return None;
        };
        let mut borders = Vec::new();
        for pass in passes {
            match pass {
                Pass::Border(border) => borders.push(*border),
                Pass::Grade(_) | Pass::Table { .. } => {}
                _ => return None,
            }
        }
        if !only.placement.is_upright() || only.opacity < 1.0 {
            return None;
        }
        let bounds = only.placement.bounds(stage.width, stage.height);
        let alpha = Alpha::of(self.image(picture, before));
        let rows = alpha.place(&only.placement, bounds, stage.rect());
        Some(borders.iter().fold(rows, |rows, border| border.apply(rows)))
    }
}

/// The alpha of an image that is yet to be placed.
enum Alpha {
    Opaque,
    Stored(Bitmap),
    Lazy(Rows),
}

impl Alpha {
    fn of(image: Image) -> Self {
        match image {
            Image::Stored(bitmap) if !bitmap.is_opaque => Self::Stored(bitmap),
            Image::Lazy(rows) if rows.has_alpha() => Self::Lazy(rows.alpha()),
            Image::Stored(_) | Image::Lazy(_) => Self::Opaque,
        }
    }

    /// `rect` of a target that shows it at the upright `placement`, within `bounds`.
    fn place(self, placement: &Placement, bounds: Option<PixelRect>, rect: PixelRect) -> Rows {
        let Some(bounds) = bounds else {
            return Rows::new(rect.size(), 1, |_, row| row[0].fill(0.0));
        };
        let axes = |size: (usize, usize)| {
            let sampling = Sampling::of(placement, bounds, size);
            Sampling::axes(sampling, Grid::PIXELS, Grid::PIXELS)
        };
        let mut rows = match self {
            Self::Opaque => Rows::new(bounds.size(), 1, |_, row| row[0].fill(1.0)),
            Self::Stored(bitmap) => {
                let [mut horizontal, vertical] = axes(bitmap.size());
                let alpha = bitmap.alpha_rows(horizontal.crop());
                alpha.resample(horizontal, vertical)
            }
            Self::Lazy(rows) => {
                let [horizontal, vertical] = axes(rows.size());
                rows.resample(horizontal, vertical)
            }
        };
        if !placement.covers(bounds) {
            let [per_column, per_row] = coverage(placement, bounds);
            rows = rows.scaled(per_column, per_row);
        }
        if bounds == rect {
            return rows;
        }
        padded(rows, bounds.offset_in(rect), rect.size())
    }
}

impl Bitmap {
    /// The alpha of the given columns of an RGBA frame.
    fn alpha_rows(&self, columns: Range<usize>) -> Rows {
        let plane = self.frame.planes[0].clone();
        Rows::new((columns.len(), self.size().1), 1, move |y, row| {
            let pixels = plane.data[y * plane.stride + columns.start * 4..]
                .as_chunks()
                .0;
            shaders::simd!(for (out, pixel) in row[0].iter_mut().zip(pixels) {
                *out = (u32::from_le_bytes(*pixel) >> 24) as f32 * (1.0 / 255.0);
            });
        })
    }
}
