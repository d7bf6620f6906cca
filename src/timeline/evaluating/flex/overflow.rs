//! Isolated boxes with `"overflow": "visible"`. Their nested canvas holds what a plain box would draw, and extends as far as
//! that is in view.

use framelane_composition::time::MediaTime;
use framelane_composition::{Element, Rgba};
use framelane_types::FrameIndex;
use shaders::programs::blur::deviation_of_boxes;
use shaders::raster::Pass;

use crate::Timeline;
use crate::data::layout;
use crate::data::layout::Edges;
use crate::evaluating::drawn::{both, drawn, grown, intersection};
use crate::evaluating::nesting::View;
use crate::evaluating::stack::Placed;
use crate::evaluating::{filter_blur, looks};
use crate::scene::{Content, Decoration, Evaluated, Homography, Layer};

/// Larger than any view, and small enough to be transformed.
const EVERYWHERE: Edges = [-1e7, -1e7, 1e7, 1e7];
/// How far glyphs may exceed their measured lines, in em, and the same for animated words with their glow.
const GLYPH_OVERHANG: f64 = 1.0;
const WORD_OVERHANG: f64 = 4.0;
/// A nested canvas has at most this many times the pixels of the output, besides those of its box.
const MAX_OUTPUTS: f64 = 4.0;

/// The purpose of an element's bounds.
#[derive(Clone, Copy)]
enum Extent<'a> {
    /// What it measures without motions.
    Resting,
    /// All that it may touch, at rest and in its current pose, or where this view's morph puts it.
    Raster(View<'a>),
}

impl Timeline {
    /// An element's `own` edges, with its overflow at rest if it shows that. What is more than a canvas away does not count.
    pub(crate) fn with_overflow(&self, element: &Element, at: MediaTime, own: Edges) -> Edges {
        if !element.shows_overflow() {
            return own;
        }
        let near = grown(own, self.canvas());
        self.child_bounds(element, at, Extent::Resting)
            .into_iter()
            .filter_map(|edges| intersection(edges, near))
            .fold(own, both)
    }

    /// The bounds of each descendant in a box. Those that are not shown yet count too, so that the extent is steady.
    fn child_bounds(&self, parent: &Element, at: MediaTime, extent: Extent<'_>) -> Vec<Edges> {
        self.composition
            .children(Some(parent.index))
            .filter(|child| child.is_visible() && !child.is_mask())
            .filter_map(|child| self.bounds_in_parent(child, at, extent))
            .flatten()
            .collect()
    }

    /// The bounds of an element, and of each descendant that it does not clip.
    fn bounds_in_parent(
        &self,
        element: &Element,
        at: MediaTime,
        extent: Extent<'_>,
    ) -> Option<Vec<Edges>> {
        let animated = self.animated(element, at)?;
        let visual = animated.visual()?;
        let placement = self.resting_placement(&animated, at)?;
        let moved = match extent {
            Extent::Raster(view) => view.moved(element),
            Extent::Resting => None,
        };
        let size = moved.map_or(placement.size, |moved| moved.size);
        let text = self.written(element, at);
        let mut parts = vec![drawn(&animated, text, visual, size, None)];
        if element.is_plain_box() || element.shows_overflow() {
            parts.extend(self.child_bounds(element, at, extent));
        }
        let decoration = looks::decoration(&animated, visual, size);
        let mut margin = decoration.as_ref().map_or(0.0, Decoration::reach);
        let mut posed = placement.transform;
        if matches!(extent, Extent::Raster(_)) {
            if let Some(text) = text {
                let words = text.style.word_animation.as_ref();
                let overhang = words.map_or(GLYPH_OVERHANG, |_| WORD_OVERHANG);
                margin += overhang * text.style.largest_font_size();
            }
            let is_animated = !visual.motion.is_empty() || self.composition.overrides(element);
            if (is_animated || text.is_some() || element.shows_overflow())
                && let Some(layer) = self.unclipped_layer(element, at)
            {
                if layer.distortion.is_some() || !layer.units.is_empty() {
                    return Some(vec![EVERYWHERE]);
                }
                margin += blur_reach(&layer);
                posed = layer.transform;
            }
        }
        let [resting, posed] =
            moved.map_or([placement.transform, posed], |moved| [moved.transform; 2]);
        for edges in &mut parts {
            let own = grown(*edges, (margin, margin));
            *edges = both(projected(&resting, own), projected(&posed, own));
        }
        Some(parts)
    }

    /// The nested scene of a box that shows its overflow. `layer` retains what applies to that as a whole. `None`: nothing
    /// is in view.
    pub(crate) fn overflowing_scene(
        &self,
        element: &Element,
        layer: &mut Layer,
        frame: FrameIndex,
        at: MediaTime,
        outer: View<'_>,
    ) -> Option<Evaluated> {
        let animated = self.animated(element, at)?;
        let scene = animated.scene()?;
        let size = match outer.moved(element) {
            Some(moved) => moved.size,
            None => self.scene_box(element, Some(at))?,
        };
        let mut inner = layer.decoration.unwrap_or(Decoration::NONE);
        let whole = Decoration {
            wipe: inner.wipe.take(),
            // Without a background, the children cast the shadow.
            shadow: inner.shadow.take_if(|_| scene.background_color.a == 0),
            ..Decoration::NONE
        };
        layer.decoration = (whole != Decoration::NONE).then_some(whole);

        let own = grown([0.0, 0.0, size.0, size.1], (inner.reach(), inner.reach()));
        let children = self.child_bounds(element, self.time_of(frame.0), Extent::Raster(outer));
        let blur = filter_blur::reach(scene.visual.filter_blur);
        let edges = edges_in_view(layer, own, &children, blur, outer)?;
        let shown = (edges[2] - edges[0], edges[3] - edges[1]);
        let (width, height) = self.output_view().pixels();
        let max_pixels = MAX_OUTPUTS * width * height + size.0 * size.1 * layer.detail.powi(2);
        layer.detail = layer.detail.min((max_pixels / (shown.0 * shown.1)).sqrt());
        let setting = self.setting(element, at, size, shown, layer.detail);
        layer.passes = looks::passes(&animated, &scene.visual, &setting);

        let view = outer.inside(layer, edges);
        let background = super::drawing::background(scene, || {
            Some(view.of_background(Layer {
                decoration: (inner != Decoration::NONE).then_some(inner),
                ..Layer::plain(Content::Shape, size)
            }))
        });
        let mut stack =
            Vec::from_iter(background.map(|layer| Placed::of(layer, Some(element.index))));
        stack.extend(self.stack(Some(element.index), frame, view));
        Some(self.finish(stack, Rgba::NOTHING, view))
    }
}

/// The bounds of a box and of the parts of its `children` that `view` shows, now or when the box rests. Its
/// `filter_blur` brings what is up to `blur` away into view.
fn edges_in_view(
    layer: &Layer,
    own: Edges,
    children: &[Edges],
    blur: f64,
    view: View<'_>,
) -> Option<Edges> {
    // One pixel is for antialiasing.
    let margin = blur_reach(layer) + 1.0 / layer.detail;
    let reach = margin + blur + layer.decoration.as_ref().map_or(0.0, Decoration::reach);
    let (width, height) = view.pixels();
    let window = |transform: Homography| {
        let edges = projected(&transform.inverse()?, [0.0, 0.0, width, height]);
        // A tilted box is visible up to the horizon.
        let limit = MAX_OUTPUTS * width.max(height) / view.scale;
        let edges = if transform.is_affine() {
            edges
        } else {
            intersection(edges, grown(own, (limit, limit)))?
        };
        Some(grown(edges, (reach, reach)))
    };
    let current = window(layer.transform)?;
    let window = both(current, layer.rest.and_then(window).unwrap_or(current));
    let edges = children
        .iter()
        .filter_map(|edges| intersection(view.squeezed(*edges), window))
        .fold(view.squeezed(own), both);
    let is_needed =
        view.is_survey || layer.distortion.is_some() || intersection(edges, current).is_some();
    is_needed.then(|| grown(edges, (margin, margin)))
}

/// How far the blurs of a layer spread it, in units of its box.
fn blur_reach(layer: &Layer) -> f64 {
    let pixels = layer.passes.iter().map(|pass| match pass {
        Pass::Blur { sigma } => 3.0 * sigma,
        Pass::Box { radius } => 3.0 * deviation_of_boxes(*radius),
        _ => 0.0,
    });
    pixels.sum::<f64>() / layer.detail
}

fn projected(transform: &Homography, edges: Edges) -> Edges {
    layout::finite_bounds(transform, edges).unwrap_or(EVERYWHERE)
}
