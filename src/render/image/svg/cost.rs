//! Estimates the time and memory of a rasterisation beforehand. It follows `resvg`, which limits most layers to the part that
//! shows. That of a filter has up to 25 times as many pixels, and the tile of a pattern is rasterised whole, for every path.

use std::collections::HashMap;
use std::iter::successors;
use std::ptr;

use resvg::tiny_skia::{Rect, Transform};
use resvg::usvg::filtra_types::Primitive;
use resvg::usvg::{Fill, Group, Image, ImageKind, Node, Paint, Path, Pattern, Stroke, Tree};

use crate::RenderError;

/// Pixel operations: about twenty seconds.
const MAX_WORK: f64 = 17e9;
/// The least work of an element.
const MIN_WORK: f64 = 1024.0;
/// The work of one pixel of a photo in a tile, which is resampled bicubically.
const RESAMPLING_WORK: f64 = 16.0;
/// Pixels of the layers and tiles that exist simultaneously.
const MAX_HELD: f64 = (1 << 28) as f64;
/// Pixels of a filter's layer, or of a tile and the tiles around it, unless the raster itself has over half as many.
const MAX_OFFSCREEN: f64 = (1 << 26) as f64;
/// Pixels around a visible part that anti-aliasing and bicubic resampling read.
const MARGIN: f32 = 3.0;

/// All uses of a pattern in one rasterisation.
#[derive(Default)]
pub(super) struct Uses {
    /// The bounds of what shows, in the pattern's coordinates.
    pub(super) visible: Option<Rect>,
    /// The width and height of the last tile, in pixels.
    pub(super) tile: (f32, f32),
    /// The pixels of all its tiles.
    pub(super) pixels: f64,
}

/// The uses of each pattern, whatever their size. `None`: there are too many elements to visit.
pub(super) fn pattern_uses(
    tree: &Tree,
    transform: Transform,
    size: (u32, u32),
) -> Option<HashMap<*const Pattern, Uses>> {
    let mut cost = Cost {
        work: 0.0,
        max_charge: MIN_WORK,
        max_held: f64::INFINITY,
        max_offscreen: f64::INFINITY,
        uses: HashMap::new(),
    };
    let target = Target::raster(transform, size)?;
    cost.children(tree.root(), target).ok()?;
    Some(cost.uses)
}

/// Fails if rasterising `tree` with `transform` would exceed a limit.
pub(super) fn check(
    tree: &Tree,
    transform: Transform,
    (width, height): (u32, u32),
) -> Result<(), RenderError> {
    let Some(target) = Target::raster(transform, (width, height)) else {
        return Ok(());
    };
    let mut cost = Cost {
        work: 0.0,
        max_charge: f64::INFINITY,
        max_held: MAX_HELD,
        max_offscreen: MAX_OFFSCREEN.max(2.0 * area(target.pixmap)),
        uses: HashMap::new(),
    };
    cost.children(tree.root(), target).map_err(|excess| {
        RenderError::Limit(match excess {
            Excess::Total => format!(
                "the SVG is too complex to rasterise at {width}×{height}: the limits are \
                 {MAX_WORK} pixel operations and {MAX_HELD} pixels in layers; export it as PNG"
            ),
            Excess::Element { tag, id, pixels } => format!(
                "failed to rasterise the SVG's {tag} `{id:.80}`: at this scale it needs {pixels:.0} pixels, and the \
                 limit is {}; reduce the zoom or size, or export the SVG as PNG",
                cost.max_offscreen
            ),
        })
    })
}

enum Excess {
    Total,
    Element {
        tag: &'static str,
        id: String,
        pixels: f64,
    },
}

/// The pixmap that is drawn into.
#[derive(Clone, Copy)]
struct Target {
    /// From user units to its pixels.
    transform: Transform,
    pixmap: Rect,
    /// The limit of a filter's layer.
    filter_bounds: Rect,
    /// Pixels of this and the enclosing layers and tiles.
    held: f64,
    /// The tiles' share of `held`.
    tiles: f64,
}

impl Target {
    fn raster(transform: Transform, (width, height): (u32, u32)) -> Option<Self> {
        let pixmap = Rect::from_xywh(0.0, 0.0, width as f32, height as f32)?;
        Some(Self {
            transform,
            pixmap,
            filter_bounds: filter_bounds(pixmap),
            held: 0.0,
            tiles: 0.0,
        })
    }

    fn transformed(self, transform: Transform) -> Self {
        Self {
            transform: self.transform.pre_concat(transform),
            ..self
        }
    }

    /// The pixels that a box in user units covers.
    fn covered(&self, bounds: Option<Rect>) -> f64 {
        bounds
            .and_then(|bounds| bounds.transform(self.transform)?.intersect(&self.pixmap))
            .map_or(0.0, area)
    }

    /// The part of `pattern` that shows in a shape within `bounds`, with a margin. `None`: nothing shows.
    fn visible(&self, pattern: &Pattern, bounds: Rect) -> Option<Rect> {
        let shape = bounds.transform(self.transform)?.outset(MARGIN, MARGIN)?;
        let pixels = shape.intersect(&self.pixmap)?.outset(MARGIN, MARGIN)?;
        let to_pixels = self.transform.pre_concat(pattern.transform());
        let (x_scale, y_scale) = to_pixels.get_scale();
        let part = pixels.transform(to_pixels.invert()?)?;
        part.outset(MARGIN / x_scale, MARGIN / y_scale)
    }

    /// The layer of an isolated group; `None` if that is out of view.
    fn layer(self, group: &Group) -> Option<Self> {
        let mut target = self;
        let mut limit = self.pixmap;
        if !group.filters().is_empty() {
            // A filter is applied before any rotation or skew.
            let Transform { sx, ky, kx, sy, .. } = self.transform;
            let x_scale = sx.hypot(ky);
            let y_scale = kx.hypot(sy);
            let upright = Transform::from_row(sx, ky, kx, sy, 0.0, 0.0)
                .pre_scale(1.0 / x_scale, 1.0 / y_scale)
                .invert()?;
            target.transform = upright.pre_concat(self.transform);
            target.filter_bounds = self.filter_bounds.transform(upright)?;
            limit = target.filter_bounds;
        }
        let bounds = group.layer_bounding_box()?.transform(target.transform)?;
        // A layer has a margin for anti-aliasing.
        let layer = bounds.to_rect().outset(2.0, 2.0)?.intersect(&limit)?;
        let shift = Transform::from_translate(-layer.x(), -layer.y());
        Some(Self {
            transform: shift.pre_concat(target.transform),
            pixmap: layer.transform(shift)?,
            filter_bounds: target.filter_bounds.transform(shift)?,
            ..self
        })
    }
}

fn area(rect: Rect) -> f64 {
    f64::from(rect.width()) * f64::from(rect.height())
}

/// Five times a pixmap in each direction.
fn filter_bounds(pixmap: Rect) -> Rect {
    pixmap
        .outset(2.0 * pixmap.width(), 2.0 * pixmap.height())
        .unwrap_or(pixmap)
}

struct Cost {
    work: f64,
    /// The most that one operation adds to `work`.
    max_charge: f64,
    max_held: f64,
    max_offscreen: f64,
    uses: HashMap<*const Pattern, Uses>,
}

impl Cost {
    /// `target` with `pixels` more in memory.
    fn holding(&self, target: Target, pixels: f64) -> Result<Target, Excess> {
        let held = target.held + pixels;
        if held > self.max_held {
            return Err(Excess::Total);
        }
        Ok(Target { held, ..target })
    }

    fn spend(&mut self, work: f64) -> Result<(), Excess> {
        self.work += work.min(self.max_charge);
        if self.work > MAX_WORK {
            return Err(Excess::Total);
        }
        Ok(())
    }

    fn children(&mut self, group: &Group, target: Target) -> Result<(), Excess> {
        self.spend(MIN_WORK)?;
        for node in group.children() {
            self.spend(MIN_WORK)?;
            match node {
                Node::Group(group) => self.group(group, target)?,
                Node::Text(text) => self.group(text.flattened(), target)?,
                Node::Image(image) if image.is_visible() => self.image(image, target)?,
                Node::Path(path) if path.is_visible() => {
                    self.spend(target.covered(path.bounding_box()))?;
                    for paint in [
                        path.fill().map(Fill::paint),
                        path.stroke().map(Stroke::paint),
                    ] {
                        if let Some(Paint::Pattern(pattern)) = paint {
                            self.pattern(pattern, path, target)?;
                        }
                    }
                }
                Node::Image(_) | Node::Path(_) => {}
            }
        }
        Ok(())
    }

    fn group(&mut self, group: &Group, target: Target) -> Result<(), Excess> {
        let target = target.transformed(group.transform());
        if !group.should_isolate() {
            return self.children(group, target);
        }
        let Some(layer) = target.layer(group) else {
            return Ok(());
        };
        let pixels = area(layer.pixmap);
        if let Some(filter) = group.filters().first()
            && pixels > self.max_offscreen
        {
            return Err(Excess::Element {
                tag: "filter",
                id: filter.id().to_owned(),
                pixels,
            });
        }
        let layer = self.holding(layer, pixels)?;
        self.spend(4.0 * pixels)?;
        self.children(group, layer)?;
        for filter in group.filters() {
            let buffers = Target {
                filter_bounds: layer.pixmap,
                ..self.holding(layer, 2.0 * pixels)?
            };
            for (node, region) in filter.nodes().iter().zip(filter.subregions()) {
                self.spend(pixels * weight(&node.primitive))?;
                if let Primitive::Image(root) = &node.primitive {
                    let origin = Transform::from_translate(region.x, region.y);
                    self.children(root, buffers.transformed(origin))?;
                }
            }
        }
        let mut clipped = layer;
        for clip in successors(group.clip_path(), |clip| clip.clip_path()) {
            clipped = self.holding(clipped, pixels)?;
            self.spend(pixels)?;
            self.children(clip.root(), clipped.transformed(clip.transform()))?;
        }
        let mut masked = layer;
        for mask in successors(group.mask(), |mask| mask.mask()) {
            masked = self.holding(masked, pixels)?;
            self.spend(pixels)?;
            self.children(mask.root(), masked)?;
        }
        Ok(())
    }

    fn image(&mut self, image: &Image, target: Target) -> Result<(), Excess> {
        if let ImageKind::SVG(tree) = image.kind() {
            let pixels = area(target.pixmap);
            let layer = Target {
                filter_bounds: filter_bounds(target.pixmap),
                ..self.holding(target, pixels)?
            };
            self.spend(pixels)?;
            return self.children(tree.root(), layer);
        }
        let bounds = image.bounding_box();
        let per_pixel = if target.tiles > 0.0 {
            RESAMPLING_WORK
        } else {
            1.0
        };
        self.spend(4.0 * area(bounds) + per_pixel * target.covered(Some(bounds)))
    }

    fn pattern(&mut self, pattern: &Pattern, path: &Path, target: Target) -> Result<(), Excess> {
        let (x_scale, y_scale) = target.transform.pre_concat(pattern.transform()).get_scale();
        let rect = pattern.rect();
        // The conversion to pixels saturates.
        let side = |length: f32| length.round().min(u32::MAX as f32);
        let width = side(rect.width() * x_scale);
        let height = side(rect.height() * y_scale);
        let Some(pixmap) = Rect::from_xywh(0.0, 0.0, width, height).filter(|tile| !tile.is_empty())
        else {
            return Ok(());
        };
        let pixels = area(pixmap);
        let uses = self.uses.entry(ptr::from_ref(pattern)).or_default();
        uses.tile = (width, height);
        uses.pixels += pixels;
        let bounds = path.stroke_bounding_box();
        if let Some(part) = bounds.and_then(|bounds| target.visible(pattern, bounds)) {
            uses.visible = uses.visible.unwrap_or(part).join(&part);
        }
        if target.tiles + pixels > self.max_offscreen {
            return Err(Excess::Element {
                tag: "pattern",
                id: pattern.id().to_owned(),
                pixels: target.tiles + pixels,
            });
        }
        let tile = Target {
            transform: Transform::from_scale(width / rect.width(), height / rect.height()),
            pixmap,
            tiles: target.tiles + pixels,
            ..self.holding(target, pixels)?
        };
        self.spend(pixels)?;
        self.children(pattern.root(), tile)
    }
}

/// How often a filter's step touches each pixel.
fn weight<I>(step: &Primitive<I>) -> f64 {
    match step {
        Primitive::Turbulence(noise) => 32.0 * f64::from(noise.num_octaves.max(1)),
        Primitive::ConvolveMatrix(matrix) => f64::from(matrix.order_x) * f64::from(matrix.order_y),
        Primitive::Morphology(shape) => {
            8.0 + 4.0 * f64::from(shape.radius_x.max(0.0) + shape.radius_y.max(0.0))
        }
        Primitive::GaussianBlur(_) | Primitive::DropShadow(_) => 24.0,
        _ => 8.0,
    }
}
