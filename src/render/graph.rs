//! What is drawn for a part of a scene, in order: every number that follows from the scene and the sizes
//! of its pictures, ready for whatever draws. Pure.

use shaders::catalogue::Backdrop;
use shaders::filter::Filter;
use shaders::programs::blend::Mode;

use super::change::{self, Changing};
use super::geometry::Placement;
use super::offscreen::{self, Offscreen};
use super::pixels::premultiplied;
use super::{Picture, PixelRect, Shape, Spans};
use framelane_timeline::scene::{Layer, Node, Rect, Scene};

/// Draws that make one region of the canvas.
#[derive(Debug, Clone, PartialEq)]
pub struct Graph {
    /// The region.
    pub region: PixelRect,
    /// What it is filled with first: premultiplied RGBA.
    pub background: [u8; 4],
    /// Back to front. What cannot touch the region is left out.
    pub draws: Vec<Draw>,
}

/// A picture drawn over what is there.
#[derive(Debug, Clone, PartialEq)]
pub struct Draw {
    /// Where the picture comes from.
    pub source: Source,
    /// What becomes of it first, one after the other: the last one is placed then.
    pub stages: Vec<Offscreen>,
    /// Where it lies.
    pub placement: Placement,
    /// How a shape is filled on the canvas. If present, it takes the place of `stages` and `placement`.
    pub spans: Option<Spans>,
    /// The canvas pixels that it can touch.
    pub bounds: PixelRect,
    /// 0–1.
    pub opacity: f64,
    /// How it mixes with what is there.
    pub blend: Mode,
    /// A filter of the canvas within `bounds` and of this draw alone. Its output replaces the canvas.
    pub backdrop: Option<Filter>,
    /// Whether it is away from its place of rest, for which its stages are drawn. The next frame may then have the same.
    pub is_moving: bool,
}

impl Draw {
    /// Whether its last stage is on the canvas's pixels, and not just passing them.
    pub(crate) fn rests_on_pixels(&self) -> bool {
        self.placement.exact && !self.is_moving
    }

    /// Whether its result depends on the colours below it, beyond source-over.
    pub(crate) fn reads_canvas(&self) -> bool {
        self.blend != Mode::Normal || self.backdrop.is_some()
    }
}

/// Where a drawn picture comes from.
#[derive(Debug, Clone, PartialEq)]
pub enum Source {
    /// One of the scene's pictures, by its index.
    Picture(usize),
    /// Two of them, mixed.
    Change(Box<Changing>),
}

impl Graph {
    /// The draws of `region`. `pictures[n]` is what the scene's layer `n` shows.
    #[must_use]
    pub fn compile(scene: &Scene, pictures: &[Picture], region: PixelRect) -> Self {
        let mut first = 0;
        let mut draws = Vec::new();
        for node in &scene.nodes {
            draws.extend(match node {
                Node::Layer(layer) => {
                    let picture = pictures.get(first);
                    picture.and_then(|picture| draw(scene, layer, first, picture, region))
                }
                Node::Change(change) => change::compile(scene, change, first, pictures, region),
            });
            first += node.layers().count();
        }
        Self {
            region,
            background: premultiplied(scene.background),
            draws,
        }
    }

    /// The draws of the whole canvas.
    #[must_use]
    pub fn whole(scene: &Scene, pictures: &[Picture]) -> Self {
        Self::compile(scene, pictures, change::canvas(scene))
    }
}

/// `layer`, whose picture has this index. `None`: it does not touch `region`.
pub(super) fn draw(
    scene: &Scene,
    layer: &Layer,
    index: usize,
    picture: &Picture,
    region: PixelRect,
) -> Option<Draw> {
    let (mut stages, mut placement) = offscreen::stages(layer, picture)?;
    offscreen::crop_to_canvas(&mut stages, &mut placement, change::canvas(scene));
    let mut bounds = placement.bounds(scene.width, scene.height)?;
    if let Some(reach) = layer.backdrop.as_ref().map(Backdrop::reach) {
        let [x, y, width, height] =
            [bounds.x, bounds.y, bounds.width, bounds.height].map(f64::from);
        let read = Rect {
            x: x - reach,
            y: y - reach,
            width: width + 2.0 * reach,
            height: height + 2.0 * reach,
        };
        bounds = change::covering(&read, change::canvas(scene))?;
    }
    let is_copy = placement.exact && stages.is_empty();
    // Copying the cached raster of a gradient is faster than shading it again.
    let is_cached = is_copy && picture.shape.as_deref().is_some_and(Shape::has_gradient);
    bounds.meets(region).then(|| Draw {
        source: Source::Picture(index),
        stages,
        placement,
        spans: Spans::of(layer, picture).filter(|_| !is_cached),
        bounds,
        opacity: layer.opacity.min(1.0),
        blend: layer.blend.mode,
        backdrop: layer.backdrop.as_ref().map(Backdrop::filter),
        is_moving: layer.rest.is_some(),
    })
}
