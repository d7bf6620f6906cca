//! The scene element. Its elements follow it in the composition's flat list.

use super::composition::TRANSITIONS;
use super::element_list::Children;
use super::flex::FlexContainer;
use super::shape::BLUR;
use super::{Aspect, Common, Composition, Element, ElementKind, PictureLook, Transition, Visual};
use crate::Rgba;
use crate::fields::numbers::Percent;
use crate::fields::object::{Change, object};
use crate::fields::spelled::COLOR;
use crate::steps;

object! {
    /// Elements that are timed, transformed and joined by transitions as one.
    SceneElement / SceneElementGiven = "scene", tagged {
        /// Its elements. Their `time` counts from the scene's start, and their percentages refer to its box.
        element_count ["elements"]: usize, or "[]" = Children;
        /// Transitions between its elements.
        transitions: Vec<Transition>, or "[]" = TRANSITIONS;
        /// Background colour, in CSS notation.
        background_color: Rgba, or "\"transparent\"" = COLOR;
        /// Volume of all its audio in percent, 0 to 100.
        volume: f64, or "100" = Percent::FROM_ZERO;
        /// Blurs what is below its box: the Gaussian sigma in pixels, 0 to 500, or in viewport units.
        backdrop_blur: f64, or "0" = BLUR;
    } derived {
        /// The index of the scene at whose end it starts, until the timeline has resolved that.
        follows: Option<usize>;
        /// Whether it needs no layer of its own outside transitions.
        is_plain: bool;
        /// The layout of its elements, if it is a box.
        flex: Option<FlexContainer>;
    } including {
        /// Its timing.
        common: Common;
        /// Its position.
        visual: Visual;
        /// Its colour correction and effects.
        look: PictureLook [
            Change::fixed("crop_top", "0"),
            Change::fixed("crop_bottom", "0"),
            Change::fixed("crop_left", "0"),
            Change::fixed("crop_right", "0"),
            Change::fixed("remove_background", "false"),
        ];
        /// What its texts inherit.
        text_style: super::text_defaults::InheritedStyle;
    }
}

impl SceneElement {
    /// Whether it blurs what is below it at any time.
    pub fn has_backdrop(&self) -> bool {
        self.backdrop_blur > 0.0 || self.common.animates(&[Aspect::Backdrop])
    }
}

impl Element {
    /// Its position in the request, such as `elements[1].elements[0]`.
    pub fn path(&self) -> &str {
        &self.common().path
    }

    /// `None`: it is no scene or box.
    pub fn scene(&self) -> Option<&SceneElement> {
        steps::charge(steps::ACCESS);
        match &self.kind {
            ElementKind::Scene(scene) => Some(scene),
            _ => None,
        }
    }
}

impl Composition {
    /// The [`Element::path`] of the element with this index.
    pub fn path_of(&self, element: usize) -> &str {
        self.elements.get(element).map_or("elements", Element::path)
    }

    /// The elements of the scene with this index, or of the top level.
    pub fn children(&self, parent: Option<usize>) -> impl Iterator<Item = &Element> + Clone {
        let later = self
            .elements
            .iter()
            .skip(parent.map_or(0, |scene| scene + 1));
        // The descendants of a scene are consecutive.
        let descendants = later.take_while(move |element| element.common().parent >= parent);
        descendants.filter(move |element| element.common().parent == parent)
    }

    /// The same, followed by the children of its open boxes: all that can decide its duration.
    pub fn timed_children(&self, parent: Option<usize>) -> Vec<&Element> {
        let mut timed: Vec<&Element> = self.children(parent).collect();
        for open in self.children(parent).filter(|child| child.is_open_box()) {
            timed.extend(self.timed_children(Some(open.index)));
        }
        timed
    }

    /// The scene that lists `element`.
    pub fn parent(&self, element: &Element) -> Option<&Element> {
        // A worker writes plans, so an index could form a cycle.
        self.elements.get(
            element
                .common()
                .parent
                .filter(|parent| *parent < element.index)?,
        )
    }

    /// The scenes around an element, innermost first.
    pub fn ancestors(&self, element: &Element) -> impl Iterator<Item = &Element> {
        std::iter::successors(self.parent(element), |scene| self.parent(scene))
    }

    /// The transitions of the scene with this index, or of the top level.
    pub fn transitions_in(&self, parent: Option<usize>) -> &[Transition] {
        let scene = parent.and_then(|index| self.elements.get(index)?.scene());
        scene.map_or(&self.transitions, |scene| &scene.transitions)
    }

    /// The path of a transition in the list of the scene `parent`, or of the composition.
    pub fn transition_path(&self, parent: Option<usize>, index: usize) -> String {
        match parent {
            Some(scene) => format!("{}.transitions[{index}]", self.path_of(scene)),
            None => format!("transitions[{index}]"),
        }
    }

    /// The top level and every scene.
    pub fn lists(&self) -> impl Iterator<Item = Option<usize>> {
        let scenes = self
            .elements
            .iter()
            .filter(|element| element.scene().is_some());
        std::iter::once(None).chain(scenes.map(|scene| Some(scene.index)))
    }
}
