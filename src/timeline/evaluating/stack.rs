//! The elements of one frame, back to front.

use std::cmp::Reverse;

use framelane_composition::time::MediaTime;
use framelane_composition::{Element, Fill, Fit, Rgba};
use framelane_types::FrameIndex;

use super::evaluate;
use super::motion_blur::{Smear, neighbours};
use super::nesting::View;
use crate::Timeline;
use crate::data::layout;
use crate::scene::{Content, Evaluated, Graphic, Layer, Node, Scene};

/// The stacking order within a list: `z_index`, then depth. A raised filter has those of the element that it is directly above,
/// then its own depth.
pub(crate) type Order = (i32, Reverse<usize>, Option<Reverse<usize>>);

/// A node with its elements and stacking order.
pub(crate) struct Placed {
    pub(crate) order: Order,
    /// The element of each of its layers.
    pub(crate) elements: Vec<Option<usize>>,
    pub(crate) node: Node,
    /// Its motion blur, if neighbours may share that.
    pub(crate) smear: Option<Box<Smear>>,
}

impl Placed {
    /// The lowest layer.
    pub(crate) fn of(layer: Layer, element: Option<usize>) -> Self {
        Self {
            order: (i32::MIN, Reverse(usize::MAX), None),
            elements: vec![element],
            node: Node::Layer(layer),
            smear: None,
        }
    }
}

impl Timeline {
    /// What is drawn in output frame `frame`. Layers that cannot touch a pixel (invisible,
    /// empty or wholly off the canvas) are left out.
    pub fn evaluate(&self, frame: FrameIndex) -> Evaluated {
        self.evaluate_frame(
            FrameIndex(frame.0.saturating_add(self.first)),
            self.output_view(),
        )
    }

    /// The same for a frame of the composition, of which a still image is one.
    pub(crate) fn evaluate_frame(&self, frame: FrameIndex, view: View<'_>) -> Evaluated {
        let at = MediaTime::of_frame(frame, self.composition.frame_rate);
        let gradient = self.composition.background_gradient.clone();
        let gradient = gradient.map(|gradient| filled(Fill::Gradient(gradient), self.canvas()));
        let backgrounds = gradient.into_iter().chain(self.background_image(at));
        let backgrounds = backgrounds.map(|layer| Placed::of(view.of_background(layer), None));
        self.finish(
            backgrounds.chain(self.stack(None, frame, view)).collect(),
            self.composition.background(),
            view,
        )
    }

    /// The scene that shows `stack` over `background`.
    pub(crate) fn finish(
        &self,
        mut stack: Vec<Placed>,
        mut background: Rgba,
        view: View<'_>,
    ) -> Evaluated {
        let opaque_background = |(position, placed): (usize, &Placed)| {
            let scene = self
                .composition
                .elements
                .get((*placed.elements.first()?)?)?
                .scene()
                .filter(|scene| scene.flex.is_none())?;
            let is_background = matches!(&placed.node, Node::Layer(layer) if layer.content == Content::Shape && layer.backdrop.is_none());
            (is_background && scene.background_color.a == u8::MAX)
                .then_some((position, scene.background_color))
        };
        // The opaque background of a plain scene becomes the canvas's.
        let topmost = stack.iter().enumerate().rev().find_map(opaque_background);
        if let Some((position, color)) = topmost.filter(|_| !view.is_survey) {
            stack.drain(..=position);
            background = color;
        }
        let (elements, mut nodes): (Vec<_>, Vec<_>) = neighbours::join(self, stack, view)
            .into_iter()
            .map(|placed| (placed.elements, placed.node))
            .unzip();
        super::seams::close(&mut nodes, view.pixels(), view.fixed_box);
        Evaluated {
            scene: Scene {
                width: view.size.0,
                height: view.size.1,
                background,
                nodes,
            },
            elements: elements.concat(),
        }
    }

    /// The elements of the scene with this index, or of the top level.
    pub(crate) fn stack(
        &self,
        parent: Option<usize>,
        frame: FrameIndex,
        view: View<'_>,
    ) -> Vec<Placed> {
        let at = MediaTime::of_frame(frame, self.composition.frame_rate);
        let passages: Vec<_> = self.passages_at(frame).collect();
        let mut stack = Vec::new();
        for element in super::span_index::children_at(self, parent, at, view) {
            let Some((order, at)) = self
                .order(element)
                .filter(|_| !element.is_mask())
                .and_then(|order| Some((order, self.drawn_at(element, at)?)))
            else {
                continue;
            };
            if !passages
                .iter()
                .any(|passage| passage.touches(element.index))
                && !super::carried::is_carried(self, element, frame, view)
            {
                let nodes = self.nodes_of(element, frame, at, view).into_iter();
                stack.extend(nodes.map(|placed| Placed { order, ..placed }));
            }
        }
        let own = passages
            .into_iter()
            .filter(|passage| self.list_of(passage) == parent);
        stack.extend(own.filter_map(|passage| self.change(passage, frame, view)));
        stack.sort_by_key(|placed| placed.order);
        stack
    }

    /// The nodes of an element that is no side of a transition.
    pub(crate) fn nodes_of(
        &self,
        element: &Element,
        frame: FrameIndex,
        at: MediaTime,
        view: View<'_>,
    ) -> Vec<Placed> {
        if element.visual().is_some_and(|visual| visual.mask.is_some()) {
            return Vec::from_iter(super::masks::placed(self, element, frame, at, view));
        }
        let mut parts = self.parts(element, (frame, at), view);
        let backdrop = super::scene_backdrop::below(self, element, &parts, at, view);
        parts.splice(..0, backdrop);
        parts
    }

    /// The same without a mask, and without the backdrop filter of a scene.
    fn parts(
        &self,
        element: &Element,
        (frame, at): (FrameIndex, MediaTime),
        view: View<'_>,
    ) -> Vec<Placed> {
        if element.is_plain_box() {
            return self.box_parts(element, frame, at, view);
        }
        let own = |layer| Placed::of(layer, Some(element.index));
        let Some(scene) = element.scene().filter(|scene| scene.is_plain) else {
            let mask = element.has_backdrop().then(|| {
                let layer = self.viewed_layer(element, at, view)?;
                super::graphics::backdrop_mask(&*self.keyframed(element, at)?, &layer)
            });
            let layer = self.smeared_layer(element, at, view);
            let layer = layer.map(|smeared| smeared.placed(element));
            return mask.flatten().map(own).into_iter().chain(layer).collect();
        };
        let background = (scene.background_color.a > 0).then(|| {
            let size = match view.moved(element) {
                Some(moved) => moved.size,
                None => self.canvas_at(element, Some(at)),
            };
            view.of_background(filled(Fill::Solid(scene.background_color), size))
        });
        background
            .map(own)
            .into_iter()
            .chain(self.stack(Some(element.index), frame, view))
            .collect()
    }

    fn background_image(&self, at: MediaTime) -> Option<Layer> {
        let source = self.sources.get(self.background?)?;
        let video = source.info.video.as_ref()?;
        let natural = (f64::from(video.width), f64::from(video.height));
        Some(Layer {
            area: layout::content_rect(Fit::Cover, self.canvas(), natural),
            ..Layer::plain(evaluate::picture(source, at)?, self.canvas())
        })
    }
}

fn filled(fill: Fill, size: (f64, f64)) -> Layer {
    Layer {
        graphic: Some(Box::new(Graphic::rectangle(fill))),
        ..Layer::plain(Content::Shape, size)
    }
}
