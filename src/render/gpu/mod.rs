//! The compositor on a GPU: the reference's formulas as WGSL. One per worker thread; nothing
//! of `wgpu` leaves this folder.

mod adapters;
mod blend;
mod change;
mod device;
mod draw;
mod filter;
mod frame;
mod fullscreen;
mod offscreen;
mod passes;
mod pipelines;
mod pool;
mod readback;
mod reduce;
mod staging;
mod textures;

use std::sync::Arc;

pub(crate) use adapters::enumerate;
use device::Gpu;
use draw::Prepared;
use frame::Output;
use offscreen::Beside;
use pipelines::Pipelines;
use pool::Image;
use readback::Chroma;
use shaders::programs::table::Table;
use textures::Textures;

use super::cache::PictureKey;
use super::graph::{Draw, Source};
use super::offscreen::Offscreen;
use super::{Adapter, Compositor, GpuTraffic, Graph, Picture, PixelRect, RenderError, Unfinished};

/// Draws through `wgpu`.
#[derive(Debug)]
pub struct GpuCompositor {
    gpu: Gpu,
    pipelines: Pipelines,
    textures: Textures,
    /// Those of the last frame: what stands still is worked on once.
    worked_on: Vec<WorkedOn>,
    tables: Vec<ColorTable>,
    shortcuts: bool,
}

/// A table of colours as a texture.
type ColorTable = (Arc<Table>, Image);

/// Tables that are kept as textures; one layer has one.
const TABLES_KEPT: usize = 8;

/// A picture that something was done to.
#[derive(Debug)]
struct WorkedOn {
    picture: PictureKey,
    stages: Vec<Offscreen>,
    image: Image,
}

impl WorkedOn {
    /// Whether `draw` does the same to the same picture.
    fn is_of(&self, picture: &Picture, draw: &Draw) -> bool {
        self.picture == PictureKey::of(picture) && self.stages == draw.stages
    }
}

impl GpuCompositor {
    /// Opens the first adapter that [`Adapter::select`] returns for `adapter`.
    ///
    /// # Errors
    /// [`RenderError::NoAdapter`] naming what was wanted and what there is.
    pub fn new(adapter: &str) -> Result<Self, RenderError> {
        let (all, handles) = enumerate();
        Self::open(&handles[Adapter::select(&all, adapter)?[0].index])
    }

    /// Opens an adapter that another process has found.
    pub(crate) fn reopen(registered: &Adapter) -> Result<Self, RenderError> {
        let (all, handles) = enumerate();
        let index = all
            .iter()
            .position(|adapter| adapter.is_same(registered))
            .ok_or_else(|| {
                let found: Vec<_> = all.iter().map(|adapter| &adapter.fingerprint).collect();
                RenderError::NoAdapter(format!(
                    "the worker cannot find {registered} as {:?}; it finds {found:?}",
                    registered.fingerprint
                ))
            })?;
        Self::open(&handles[index])
    }

    fn open(adapter: &wgpu::Adapter) -> Result<Self, RenderError> {
        let gpu = Gpu::open(adapter)?;
        let pipelines = Pipelines::new(&gpu);
        gpu.check()?;
        Ok(Self {
            gpu,
            pipelines,
            textures: Textures::default(),
            worked_on: Vec::new(),
            tables: Vec::new(),
            shortcuts: false,
        })
    }

    /// The same, whose textures take about `bytes` at most: of a frame that needs more, some is drawn before the rest is
    /// made, which takes longer. What one draw needs it gets in any case: see [`Draw::bytes`].
    #[must_use]
    pub fn with_memory(mut self, bytes: u64) -> Self {
        self.gpu.memory = bytes;
        self
    }

    /// Lets it scale with mip levels and hardware filtering, scale video before the conversion to RGB, and transform the
    /// raster of a shape instead of filling it again.
    #[must_use]
    pub fn with_shortcuts(mut self) -> Self {
        self.shortcuts = true;
        self
    }

    /// Whether the adapter computes on the processor: touched rectangles pay off there.
    #[must_use]
    pub fn is_software(&self) -> bool {
        self.gpu.is_software()
    }

    /// The texture that `draw` places in `region`. A shortcut changes its placement to match.
    fn finished(
        &mut self,
        draw: &mut Draw,
        region: PixelRect,
        pictures: &[Picture],
        before: &mut Vec<WorkedOn>,
        encoder: &mut wgpu::CommandEncoder,
    ) -> Result<Image, RenderError> {
        let index = match &draw.source {
            Source::Picture(index) => *index,
            Source::Change(change) => {
                let mut sides = [None, None];
                for (side, draw) in sides.iter_mut().zip([&change.from, &change.to]) {
                    if let Some(draw) = &mut draw.clone() {
                        let image = self.finished(draw, change.area, pictures, before, encoder)?;
                        *side = Some((Prepared::new(draw, change.area), image));
                    }
                }
                let (gpu, pipelines) = (&self.gpu, &self.pipelines);
                return change::record(gpu, pipelines, encoder, change, draw.bounds, sides);
            }
        };
        let picture = pictures
            .get(index)
            .ok_or_else(|| RenderError::Picture(format!("layer {index} has no frame")))?;
        if !self.shortcuts
            && let Some((raster, placement)) = draw.filled(picture)
        {
            draw.placement = placement;
            return Ok(textures::upload(&self.gpu, &raster)?.remove(0));
        }
        if draw.stages.is_empty()
            && let Some(rect) = draw.bounds.cut(region)
            && let Some(image) = self.reduce(picture, &mut draw.placement, rect, encoder)?
        {
            return Ok(image);
        }
        self.worked_on(draw, picture, before, encoder)
    }

    /// The texture of `picture` with everything done to it that `draw` wants, taken from `before` if it is there.
    fn worked_on(
        &mut self,
        draw: &Draw,
        picture: &Picture,
        before: &mut Vec<WorkedOn>,
        encoder: &mut wgpu::CommandEncoder,
    ) -> Result<Image, RenderError> {
        if let Some(known) = before.iter().position(|one| one.is_of(picture, draw)) {
            let known = before.swap_remove(known);
            let image = known.image.clone();
            self.worked_on.push(known);
            return Ok(image);
        }
        let mut beside = Beside::default();
        if let Some(table) = &picture.table {
            beside.table = Some(self.table(table)?);
        }
        let (mut stages, mut reduced) = (draw.stages.clone(), None);
        if let Some(stage) = stages.first_mut()
            && let [only] = &mut stage.instances[..]
            && let Some(rect) = only.placement.bounds(stage.width, stage.height)
        {
            reduced = self.reduce(picture, &mut only.placement, rect, encoder)?;
        }
        let (gpu, pipelines) = (&self.gpu, &self.pipelines);
        for earlier in &picture.earlier {
            let image = self.textures.image(gpu, pipelines, encoder, earlier)?;
            beside.earlier.push(image);
        }
        let mut image = match reduced {
            Some(image) => image,
            None => self.textures.image(gpu, pipelines, encoder, picture)?,
        };
        for offscreen in &stages {
            image = offscreen::record(gpu, pipelines, encoder, offscreen, &image, &beside)?;
        }
        if !draw.stages.is_empty() {
            self.worked_on.push(WorkedOn {
                picture: PictureKey::of(picture),
                stages: draw.stages.clone(),
                image: image.clone(),
            });
        }
        Ok(image)
    }

    fn table(&mut self, table: &Arc<Table>) -> Result<ColorTable, RenderError> {
        let known = self
            .tables
            .iter()
            .position(|(known, _)| Arc::ptr_eq(known, table));
        let kept = match known {
            // To the end: what is used stays.
            Some(known) => self.tables.remove(known),
            None => (Arc::clone(table), offscreen::table(&self.gpu, table)?),
        };
        if self.tables.len() >= TABLES_KEPT {
            self.tables.remove(0);
        }
        self.gpu.hold(&kept.1);
        self.tables.push(kept.clone());
        Ok(kept)
    }
}

impl Compositor for GpuCompositor {
    fn begin_rgba(
        &mut self,
        graph: &Graph,
        pictures: &[Picture],
    ) -> Result<Unfinished, RenderError> {
        self.begin(graph, pictures, Output::Rgba)
    }

    fn begin_i420(
        &mut self,
        graph: &Graph,
        pictures: &[Picture],
    ) -> Result<Unfinished, RenderError> {
        self.begin(graph, pictures, Output::Yuv(Chroma::Planar))
    }

    fn begin_nv12(
        &mut self,
        graph: &Graph,
        pictures: &[Picture],
    ) -> Result<Unfinished, RenderError> {
        self.begin(graph, pictures, Output::Yuv(Chroma::Interleaved))
    }

    fn clear_caches(&mut self) {
        self.textures = Textures::default();
        self.worked_on.clear();
        self.tables.clear();
        self.gpu.clear_pool();
    }

    fn take_traffic(&mut self) -> GpuTraffic {
        self.gpu.traffic.take()
    }

    fn fingerprint(&self) -> String {
        self.gpu.fingerprint()
    }
}
