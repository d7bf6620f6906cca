//! Compositing directly in the encoder's I420 planes, on both backends.
//!
//! Each draw becomes an overlay in Y, U and V, which is cached while the draw does not change. Upright video gets
//! there without leaving YUV, and photos are scaled in YUV; other layers are drawn in RGB, in their own rectangle
//! only. Every choice that affects a sample depends on the frame's graph alone, so any segmentation gives the same bytes.

mod base;
mod flatten;
mod framed;
mod masked;
mod monochrome;
mod nv12;
mod photo;
mod routing;
mod shadow;
mod slide;
mod splice;
#[cfg(test)]
mod stage_tests;
#[cfg(test)]
mod tests;
mod video;

use std::collections::BTreeMap;

use framelane_media::{Frame, Plane};
use framelane_timeline::YuvColor;
use shaders::catalogue::MaskMode;
use shaders::cpu::simd::single;
use shaders::programs::ramp::Shape;

use crate::cache::{CacheKey, FrameCache, PictureKey};
use crate::change::Mixed;
use crate::cpu::frames::Bitmap;
use crate::cpu::{self, CpuCompositor};
use crate::graph::{Draw, Source};
use crate::image::{MIN_DENSITY, SMALL_IMAGE};
use crate::overlay::{Canvas, Overlay, PreparedOverlay, SparseOverlay};
use crate::path::Path;
use crate::{Graph, Picture, PixelRect, RenderError, damage};
use masked::Masked;
pub use routing::is_faster_on_cpu;

/// Draws frames for encoders that take I420.
#[derive(Debug)]
pub struct PlanarCompositor {
    cpu: CpuCompositor,
    overlays: FrameCache<Key, Overlay>,
    photos: photo::Photos,
    slides: slide::Slides,
    /// Nested scenes, and NV12 frames as I420, by picture ID.
    flattened: BTreeMap<u64, Frame>,
}

impl PlanarCompositor {
    /// A compositor that caches at most `memory` bytes between frames.
    #[must_use]
    pub fn new(memory: u64) -> Self {
        Self {
            cpu: CpuCompositor::new(memory / 2).with_shortcuts(),
            overlays: FrameCache::new(memory / 8 * 3),
            photos: FrameCache::new(memory / 8),
            slides: FrameCache::new(memory / 8),
            flattened: BTreeMap::new(),
        }
    }

    /// Draws the graph of a whole canvas over black. Returns `None` if the backend should draw the frame: the canvas
    /// has an odd size.
    ///
    /// # Errors
    /// [`RenderError::Picture`] for a missing or truncated frame.
    pub fn draw(
        &mut self,
        graph: &Graph,
        pictures: &[Picture],
    ) -> Result<Option<(Path, Frame)>, RenderError> {
        let drawn = self.draw_nested(graph, pictures);
        self.end_frame(pictures);
        drawn
    }

    /// Evicts what the frame of `pictures` did not use.
    pub fn end_frame(&mut self, pictures: &[Picture]) {
        self.overlays.end_frame();
        self.photos.end_frame();
        self.slides.end_frame();
        self.cpu.end_frame();
        let ids = crate::nested::all_ids(pictures);
        self.flattened.retain(|id, _| ids.contains(id));
    }

    /// Draws a nested scene as RGBA on the CPU, sharing the caches of [`Self::draw`].
    ///
    /// # Errors
    /// [`RenderError::Picture`] for a missing or truncated frame.
    pub fn draw_nested_rgba(
        &mut self,
        graph: &Graph,
        pictures: &[Picture],
    ) -> Result<Frame, RenderError> {
        let pictures = &*self.flatten(graph, pictures)?;
        cpu::check(graph, pictures)?;
        Ok(self.cpu.compose(graph, pictures))
    }

    /// Like [`Self::draw`], for an opaque nested scene: nothing is evicted, because the frame is not finished.
    ///
    /// # Errors
    /// As [`Self::draw`].
    pub fn draw_nested(
        &mut self,
        graph: &Graph,
        pictures: &[Picture],
    ) -> Result<Option<(Path, Frame)>, RenderError> {
        if graph.region != graph.region.even() {
            return Ok(None);
        }
        if let Some((graph, pictures)) = splice::spliced(graph, pictures) {
            return self.draw_nested(&graph, &pictures);
        }
        let pictures = &*self.flatten(graph, pictures)?;
        cpu::check(graph, pictures)?;
        let draws: Vec<&Draw> = graph.visible(pictures).collect();
        // The draws from the first to the last of these are drawn together, in RGB.
        let needs_rgb = |draw: &&Draw| draw.reads_canvas();
        let first = draws.iter().position(needs_rgb).unwrap_or(draws.len());
        let end = draws
            .iter()
            .rposition(needs_rgb)
            .map_or(first, |last| last + 1);
        let has_planes = draws[..first]
            .iter()
            .any(|draw| stays_in_yuv(draw, pictures));
        let mut canvas = self.painted(graph, &draws[..first], pictures);
        if let Some(bounds) = draws[first..end]
            .iter()
            .map(|draw| draw.bounds)
            .reduce(PixelRect::union)
        {
            // Blend modes and backdrop filters read the canvas, so it is drawn again with them. What changes elsewhere stays out of the key.
            let region = damage::grown(bounds, graph.region.width, graph.region.height);
            let within = draws[..end].iter().filter(|draw| draw.bounds.meets(region));
            let group = Graph {
                region,
                background: graph.background,
                draws: within.copied().cloned().collect(),
            };
            canvas.blend(&self.group_overlay(group, pictures), 1.0);
        }
        for draw in &draws[end..] {
            self.paint(&mut canvas, draw, pictures);
        }
        let frame = canvas.finish();
        let is_decoded = |own: &Plane| {
            let mut decoded = pictures.iter().flat_map(|picture| &picture.frame.planes);
            decoded.any(|plane| plane.data.as_ptr_range().contains(&own.data.as_ptr()))
        };
        let is_copy = frame.planes.iter().all(is_decoded);
        let path = match (is_copy, has_planes) {
            (true, _) => Path::Copy,
            (false, true) => Path::Planes,
            (false, false) => Path::Composite,
        };
        Ok(Some((path, frame)))
    }

    fn paint(&mut self, canvas: &mut Canvas, draw: &Draw, pictures: &[Picture]) {
        if let Some(sides) = shifted(draw) {
            for (side, offset, clip) in sides {
                if let Some(overlay) = self
                    .overlay(side, pictures, canvas.rect)
                    .dense()
                    .moved(offset, clip)
                {
                    canvas.blend(&overlay.into(), single(side.opacity));
                }
            }
            return;
        }
        let Some((sides, progress)) = dissolve(draw) else {
            let overlay = self.overlay(draw, pictures, canvas.rect);
            return canvas.blend(&overlay, single(draw.opacity));
        };
        // Source-over is linear in the layer, so mixing two canvases equals mixing the two layers.
        let mut next = canvas.fork();
        for (canvas, side) in [&mut *canvas, &mut next].into_iter().zip(sides) {
            if let Some(side) = side {
                self.paint(canvas, side, pictures);
            }
        }
        let next = PreparedOverlay::opaque(next.finish());
        canvas.blend(&next.into(), single(progress));
    }

    /// The overlay of `key`, which `create` draws unless it is cached.
    fn cached(&mut self, key: Key, create: impl FnOnce(&mut Self, &Graph) -> Overlay) -> Overlay {
        self.overlays.get(&key).unwrap_or_else(|| {
            let overlay = create(self, &key.graph);
            self.overlays.insert(key, overlay.bytes(), overlay)
        })
    }

    /// `draw` at full opacity, so that a fading layer stays cached.
    fn overlay(&mut self, draw: &Draw, pictures: &[Picture], canvas: PixelRect) -> Overlay {
        self.cached(Key::of_layer(draw, pictures, canvas), |this, graph| {
            let draw = &graph.draws[0];
            if let Some((frame, color)) = video::source(draw, pictures) {
                video::overlay(draw, frame, color).into()
            } else if let Some(masked) = this.masked_overlay(draw, pictures, canvas) {
                masked.into()
            } else if let Some(framed) = this.framed_overlay(draw, pictures, canvas) {
                framed.into()
            } else if let Some(staged) = this.staged_overlay(draw, pictures, canvas) {
                staged
            } else if let Some(frame) = this.reduced_photo(draw, pictures) {
                video::overlay(draw, &frame, YuvColor::OUTPUT).into()
            } else {
                this.graphic_overlay(draw, pictures, canvas)
            }
        })
    }

    /// The overlay of a `draw` whose stages need not be resampled and converted as RGBA. `None`: they do.
    fn staged_overlay(
        &mut self,
        draw: &Draw,
        pictures: &[Picture],
        canvas: PixelRect,
    ) -> Option<Overlay> {
        if draw.spans.is_some() || draw.backdrop.is_some() {
            return None;
        }
        self.slide_overlay(draw, pictures, canvas)
            .or_else(|| self.shadowed_overlay(draw, pictures, canvas))
            .or_else(|| self.monochrome_overlay(draw, pictures, canvas))
    }

    /// The overlay of a `draw` whose pixels are RGB.
    fn graphic_overlay(&mut self, draw: &Draw, pictures: &[Picture], canvas: PixelRect) -> Overlay {
        let mut rect = draw.bounds.even();
        if !draw.placement.covers(rect) {
            rect = damage::grown(draw.bounds, canvas.width, canvas.height);
        }
        if let Some(photo) = photo::overlay(&mut self.photos, draw, pictures, rect) {
            return photo.into();
        }
        let scanlines = self.cpu.scanlines(draw, pictures, draw.bounds);
        // An opaque image has nothing to skip, and as planes it can become the canvas without a copy.
        match scanlines.filter(|layer| !layer.is_opaque || draw.spans.is_some()) {
            Some(layer) => SparseOverlay::new(layer, rect).into(),
            None => PreparedOverlay::from_rows(self.cpu.layer(draw, pictures, rect), rect).into(),
        }
    }

    /// A large opaque image as I420, if `draw` only reduces it, and so far that subsampled chroma loses little. A pan
    /// or zoom over it then filters half as many samples.
    fn reduced_photo(&mut self, draw: &Draw, pictures: &[Picture]) -> Option<Frame> {
        const MIN_REDUCTION: f64 = 1.5;
        const MIN_SIDE: u32 = 720;
        let Source::Picture(index) = draw.source else {
            return None;
        };
        let (frame, density) = (&pictures[index].frame, draw.placement.density);
        // A zoom over a large photo stays on this path from one level of reduction to the next.
        let is_large = u64::from(frame.width) * u64::from(frame.height) > SMALL_IMAGE;
        let min_density = if is_large { MIN_DENSITY } else { MIN_REDUCTION };
        let is_reduced = draw.placement.is_upright() && density.0.min(density.1) >= min_density;
        let is_plain = draw.stages.is_empty() && draw.spans.is_none();
        if !is_reduced || !is_plain || frame.width.min(frame.height) < MIN_SIDE {
            return None;
        }
        let region = PixelRect::sized(frame.width, frame.height);
        let key = Key {
            kind: Kind::Overlay,
            pictures: vec![PictureKey::of(&pictures[index])],
            graph: Graph {
                region,
                background: [0; 4],
                draws: Vec::new(),
            },
        };
        let converted = self.overlays.get(&key).or_else(|| {
            let rows = Bitmap::new(pictures[index].pixels().clone()).all_rows();
            let converted =
                (!rows.has_alpha()).then(|| PreparedOverlay::from_rows(rows, region))?;
            Some(
                self.overlays
                    .insert(key, converted.bytes(), converted.into()),
            )
        });
        Some(converted?.dense().color)
    }

    fn group_overlay(&mut self, group: Graph, pictures: &[Picture]) -> Overlay {
        self.cached(Key::new(Kind::Overlay, group, pictures), |this, group| {
            let bitmap = Bitmap::opaque(this.cpu.compose(group, pictures));
            PreparedOverlay::from_rows(bitmap.all_rows(), group.region).into()
        })
    }
}

/// Identifies a cached overlay.
#[derive(Debug, PartialEq)]
struct Key {
    kind: Kind,
    pictures: Vec<PictureKey>,
    graph: Graph,
}

#[derive(Debug, PartialEq)]
enum Kind {
    Overlay,
    /// A canvas into which the overlays of the draws are blended.
    Base,
    /// The opacities that the draw leaves as a mask.
    Matte(MaskMode),
}

impl CacheKey for Key {
    fn bucket(&self) -> Option<u64> {
        // One picture may be drawn in many places.
        let PixelRect { x, y, .. } = self.graph.draws.first()?.bounds;
        let position = (u64::from(x) << 32) | u64::from(y);
        Some(
            self.pictures
                .first()
                .and_then(CacheKey::bucket)
                .unwrap_or(0)
                ^ position,
        )
    }
}

impl Key {
    fn new(kind: Kind, graph: Graph, pictures: &[Picture]) -> Self {
        let layers = graph.draws.iter().flat_map(Draw::layers);
        let pictures = layers
            .map(|layer| PictureKey::of(&pictures[layer]))
            .collect();
        Self {
            kind,
            pictures,
            graph,
        }
    }

    /// The key of `draw` alone, at full opacity.
    fn of_layer(draw: &Draw, pictures: &[Picture], canvas: PixelRect) -> Self {
        let graph = Graph {
            region: canvas,
            background: [0; 4],
            draws: vec![Draw {
                opacity: 1.0,
                ..draw.clone()
            }],
        };
        Self::new(Kind::Overlay, graph, pictures)
    }
}

/// The two sides and the progress of a cross dissolve.
fn dissolve(draw: &Draw) -> Option<([Option<&Draw>; 2], f64)> {
    let Source::Change(change) = &draw.source else {
        return None;
    };
    let Mixed::Pixels(mixture) = &change.mixed else {
        return None;
    };
    let is_dissolve = mixture.ramp.shape == Shape::Even && mixture.tint.1 == 0.0;
    is_dissolve.then_some(([change.from.as_ref(), change.to.as_ref()], mixture.ramp.way))
}

/// The sides of a push or slide on even pixels, each with its offset and the rectangle in which it shows.
fn shifted(draw: &Draw) -> Option<Vec<(&Draw, [i32; 2], PixelRect)>> {
    let Source::Change(change) = &draw.source else {
        return None;
    };
    let (area, shift) = (
        change.area,
        change.shift.filter(|_| change.area == change.area.even())?,
    );
    // B's offset is the length that remains of A, which is before B if that is positive.
    let split = |start: u32, length: u32, offset: i32| {
        let rest = offset.unsigned_abs();
        match offset.signum() {
            1 => [(start, rest), (start + rest, length - rest)],
            -1 => [(start + length - rest, rest), (start, length - rest)],
            _ => [(start, length); 2],
        }
    };
    let (columns, rows) = (
        split(area.x, area.width, shift.to[0]),
        split(area.y, area.height, shift.to[1]),
    );
    let sides = [
        (
            change.from.as_ref().filter(|_| shift.to != [0; 2]),
            shift.from,
        ),
        (change.to.as_ref(), shift.to),
    ];
    let sides = sides.into_iter().zip(columns.into_iter().zip(rows));
    let placed = sides.filter_map(|((side, offset), ((x, width), (y, height)))| {
        Some((
            side?,
            offset,
            PixelRect {
                x,
                y,
                width,
                height,
            },
        ))
    });
    Some(placed.collect())
}

fn stays_in_yuv(draw: &Draw, pictures: &[Picture]) -> bool {
    if let Some(sides) = shifted(draw) {
        return sides.iter().all(|(side, ..)| stays_in_yuv(side, pictures));
    }
    if let Some(masked) = Masked::of(draw) {
        return stays_in_yuv(masked.element, pictures);
    }
    match dissolve(draw) {
        Some((sides, _)) => sides
            .iter()
            .flatten()
            .all(|side| stays_in_yuv(side, pictures)),
        None => video::source(draw, pictures).is_some(),
    }
}
