//! Builds the row pipeline of one draw: its stages, its passes and its transition.

use std::sync::Arc;

use shaders::cpu::simd::single;
use shaders::cpu::{PassInputs, Rows};
use shaders::programs::frame::{Matte, Shadow};
use shaders::programs::table::Table;
use shaders::raster::Pass;

use super::frames::Bitmap;
use super::place::{Image, faded, stack};
use super::{CpuCompositor, reduce, streak};
use crate::cache::PictureKey;
use crate::change::{Changing, Mixed};
use crate::geometry::Placement;
use crate::graph::{Draw, Source};
use crate::occlusion::is_opaque;
use crate::offscreen::{Instance, Offscreen};
use crate::{Picture, PixelRect};

impl CpuCompositor {
    /// `rect` of a transparent canvas with `draw` alone on it.
    pub(crate) fn layer(&mut self, draw: &Draw, pictures: &[Picture], rect: PixelRect) -> Rows {
        let Some(touched) = draw.bounds.cut(rect) else {
            return Rows::transparent(rect.size());
        };
        let rows = match &draw.source {
            Source::Picture(index) => self.placed(draw, &pictures[*index], touched),
            Source::Change(change) => self.transition(change, &draw.placement, pictures, touched),
        };
        stack(vec![(touched, faded(rows, draw.opacity))], rect)
    }

    /// `rect` of the canvas with `picture` after the stages and the placement of `draw`.
    pub(super) fn placed(&mut self, draw: &Draw, picture: &Picture, rect: PixelRect) -> Rows {
        if let Some(filled) = draw.fill(picture, rect) {
            let is_opaque = filled.is_opaque;
            let frame = filled.collect();
            return Bitmap { frame, is_opaque }.all_rows();
        }
        if self.shortcuts
            && let Some((reduction, warp)) = reduce::split(&draw.placement, draw.bounds)
        {
            let mut stages = draw.stages.clone();
            stages.push(reduction);
            return self
                .image(picture, &stages)
                .place(&warp, rect, self.shortcuts);
        }
        self.image(picture, &draw.stages)
            .place(&draw.placement, rect, self.shortcuts)
    }

    fn transition(
        &mut self,
        change: &Changing,
        placement: &Placement,
        pictures: &[Picture],
        rect: PixelRect,
    ) -> Rows {
        let shortcuts = self.shortcuts;
        let mut side = |is_next: bool, rect: PixelRect| match if is_next {
            &change.to
        } else {
            &change.from
        } {
            Some(draw) => self.layer(draw, pictures, rect),
            None => Rows::transparent(rect.size()),
        };
        match &change.mixed {
            Mixed::Pixels(mixture) => {
                let [from, to] = [false, true].map(|is_next| side(is_next, rect).quantized());
                mixture.apply(from, to, (rect.x as usize, rect.y as usize))
            }
            Mixed::Filter(filter) => {
                let sides = [false, true].map(|is_next| side(is_next, change.area).quantized());
                Image::Lazy(filter.apply(sides.into())).place(placement, rect, shortcuts)
            }
            Mixed::Faces(faces) => {
                faces
                    .iter()
                    .fold(Rows::transparent(rect.size()), |sum, face| {
                        let bounds = face
                            .placement
                            .bounds(rect.x + rect.width, rect.y + rect.height);
                        let Some(bounds) = bounds.and_then(|bounds| bounds.cut(rect)) else {
                            return sum;
                        };
                        let rows = Image::Lazy(side(face.is_next, change.area)).place(
                            &face.placement,
                            bounds,
                            shortcuts,
                        );
                        sum.plus(rows, bounds.offset_in(rect), single(face.light))
                    })
            }
        }
    }

    /// The picture after `stages`. Video streams through them. With shortcuts, stills and text are stored in 8 bits
    /// after each, because the next frame is likely to show them again.
    pub(super) fn image(&mut self, picture: &Picture, stages: &[Offscreen]) -> Image {
        let last = stages.split_last();
        if is_opaque(&picture.frame) || !self.shortcuts && last.is_some() {
            return match last {
                Some((stage, before)) => self.staged(picture, before, stage),
                None => Image::Stored(Bitmap::opaque(picture.frame.clone())),
            };
        }
        let key = (PictureKey::of(picture), stages.to_vec());
        Image::Stored(self.bitmaps.get(&key).unwrap_or_else(|| {
            let bitmap = match last {
                Some((stage, before)) => self.staged(picture, before, stage).into_rgba(),
                None => Bitmap::new(picture.pixels().clone()),
            };
            self.bitmaps
                .insert(key, bitmap.frame.planes[0].data.len(), bitmap)
        }))
    }

    /// [`Self::stage`] with all its passes.
    fn staged(&mut self, picture: &Picture, before: &[Offscreen], stage: &Offscreen) -> Image {
        if self.shortcuts
            && before.is_empty()
            && let Some(passes) = streak::shifts(stage, (picture.frame.width, picture.frame.height))
        {
            return Image::Stored(streak::smear(
                self.image(picture, before).into_rgba(),
                &passes,
            ));
        }
        Image::Lazy(self.stage(picture, before, stage, &stage.passes))
    }

    /// All rows of the picture after `stages`.
    pub(crate) fn rows_after(&mut self, picture: &Picture, stages: &[Offscreen]) -> Rows {
        match self.image(picture, stages) {
            Image::Stored(bitmap) => bitmap.all_rows(),
            Image::Lazy(rows) => rows,
        }
    }

    /// Whether the picture has no transparency after `stages`.
    pub(crate) fn is_opaque_after(&mut self, picture: &Picture, stages: &[Offscreen]) -> bool {
        match self.image(picture, stages) {
            Image::Stored(bitmap) => bitmap.is_opaque,
            Image::Lazy(rows) => !rows.has_alpha(),
        }
    }

    /// Places the result of the stages `before` in `stage`, and applies `passes`.
    pub(super) fn stage(
        &mut self,
        picture: &Picture,
        before: &[Offscreen],
        stage: &Offscreen,
        passes: &[Pass],
    ) -> Rows {
        let image = self.image(picture, before);
        let place = |image: Image, instance: &Instance| {
            let rect = instance.placement.bounds(stage.width, stage.height)?;
            Some((
                rect,
                faded(
                    image.place(&instance.placement, rect, self.shortcuts),
                    instance.opacity,
                ),
            ))
        };
        let layers = if let [only] = &stage.instances[..] {
            Vec::from_iter(place(image, only))
        } else {
            let atlas = image.into_rgba();
            stage
                .instances
                .iter()
                .filter_map(|instance| place(Image::Stored(atlas.clone()), instance))
                .collect()
        };
        let mut rows = stack(layers, stage.rect());
        for (index, pass) in passes.iter().enumerate() {
            let applied = &passes[..index];
            rows = pass.apply(
                rows,
                &mut Inputs {
                    compositor: self,
                    picture,
                    before,
                    stage,
                    applied,
                },
            );
        }
        rows
    }
}

/// The position of a pass in its layer's pipeline.
struct Inputs<'a> {
    compositor: &'a mut CpuCompositor,
    picture: &'a Picture,
    before: &'a [Offscreen],
    stage: &'a Offscreen,
    /// The stage's passes before this one.
    applied: &'a [Pass],
}

impl PassInputs for Inputs<'_> {
    fn lut(&self) -> Option<Arc<Table>> {
        self.picture.table.clone()
    }

    fn history(&mut self, age: usize, passes: &[Pass], zoom: f64) -> Option<Rows> {
        let earlier = Picture {
            table: self.lut(),
            ..self.picture.earlier.get(age)?.clone()
        };
        let mut stage = self.stage.clone();
        let is_copy = passes.is_empty() && stage.is_filled() && stage.instances[0].placement.exact;
        if !(self.compositor.shortcuts && is_copy) {
            return Some(
                self.compositor
                    .stage(&earlier, self.before, &stage, passes)
                    .zoomed(zoom),
            );
        }
        // Zoom while the planes are sampled, instead of resampling the converted frame.
        let map = &mut stage.instances[0].placement.to_texel;
        (map.a, map.d) = (1.0 / zoom, 1.0 / zoom);
        map.e += f64::from(stage.width) / 2.0 * (1.0 - map.a);
        map.f += f64::from(stage.height) / 2.0 * (1.0 - map.d);
        Some(self.compositor.stage(&earlier, self.before, &stage, passes))
    }

    fn shadow_matte(&mut self, shadow: &Shadow) -> Arc<Matte> {
        self.compositor
            .shadow_matte(self.picture, self.before, self.stage, self.applied, shadow)
    }
}
