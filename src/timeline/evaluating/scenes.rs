//! What a scene element means for its elements: their canvas, their end and their volume.

use std::cmp::Reverse;

use framelane_composition::Element;
use framelane_composition::time::MediaTime;

use super::stack::Order;
use crate::Timeline;
use crate::data::layout::{self, Natural};

impl Timeline {
    /// The box of the element's scene, or the canvas. An animated box counts with its final size.
    pub(crate) fn canvas_of(&self, element: &Element) -> (f64, f64) {
        self.canvas_at(element, None)
    }

    /// The same at one time.
    pub(crate) fn canvas_at(&self, element: &Element, at: Option<MediaTime>) -> (f64, f64) {
        let parent = self.composition.parent(element);
        parent
            .and_then(|scene| self.scene_box(scene, at))
            .unwrap_or(self.canvas())
    }

    pub(crate) fn scene_box(&self, scene: &Element, at: Option<MediaTime>) -> Option<(f64, f64)> {
        let canvas = self.canvas_at(scene, at);
        let visual = self.sized(scene, at, canvas)?;
        Some(layout::box_size(
            &visual,
            canvas,
            Natural::Picture(canvas.0, canvas.1),
        ))
    }

    /// When the element's scenes cut it off, if it is in any.
    pub(crate) fn scene_end(&self, element: &Element) -> Option<MediaTime> {
        let scenes = self.composition.ancestors(element);
        scenes.filter_map(|scene| Some(self.span(scene)?.1)).min()
    }

    /// When its scenes or the requested duration of the output cut the element off.
    pub(crate) fn cut_end(&self, element: &Element) -> Option<MediaTime> {
        self.scene_end(element)
            .into_iter()
            .chain(self.composition.duration)
            .min()
    }

    /// What is stacked in one list of two elements: they themselves, or their scenes.
    pub(crate) fn stacked<'a>(
        &'a self,
        one: &'a Element,
        other: &'a Element,
    ) -> Option<[&'a Element; 2]> {
        self.lineage(one).find_map(|own| {
            let sibling = self
                .lineage(other)
                .find(|other| other.common().parent == own.common().parent);
            Some([own, sibling?])
        })
    }

    /// The stacking order of a visual element within its list.
    pub(crate) fn order(&self, element: &Element) -> Option<Order> {
        match self.raised.get(&element.index) {
            Some(lower) => self.order_above(element, self.composition.elements.get(*lower)?),
            None => Some((
                element.visual()?.z_index,
                Reverse(self.composition.depth(element.index)),
                None,
            )),
        }
    }

    /// The stacking order of a `filter` that is directly above its sibling `lower`.
    pub(crate) fn order_above(&self, filter: &Element, lower: &Element) -> Option<Order> {
        let depth = |element: &Element| Reverse(self.composition.depth(element.index));
        Some((lower.visual()?.z_index, depth(lower), Some(depth(filter))))
    }

    /// Whether `lower` is drawn before `upper`, outside transitions.
    pub(crate) fn is_below(&self, lower: &Element, upper: &Element) -> bool {
        self.stacked(lower, upper)
            .is_some_and(|[lower, upper]| self.order(lower) < self.order(upper))
    }

    /// The element's amplitude factor, with the volume of its scenes.
    pub(crate) fn gain(&self, element: &Element) -> f64 {
        let scenes = self
            .composition
            .ancestors(element)
            .filter_map(Element::scene);
        scenes.fold(element.gain(), |gain, scene| gain * scene.volume)
    }
}
