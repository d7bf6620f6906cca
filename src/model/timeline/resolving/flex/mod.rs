//! CSS flexbox for box elements. The layout is computed once, or once per event of a reflow, and written into the
//! elements as pixels.

pub(crate) mod clipping;
mod content;
pub(crate) mod culling;
pub(crate) mod drawing;
mod events;
mod excess;
mod overflow;
mod ratio;
mod reflow;
mod runs;
mod solver;
mod style;
#[cfg(test)]
mod tests;
mod tree;

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::text_fit;
use crate::composition::{
    Aspect, Element, ElementKind, Length, Size, Visual, Warning, WarningCode,
};
use crate::timeline::checking::slips::Known;
use crate::timeline::{ResolveError, TextMeasure, Timeline};
use events::{Placed, TreeLayout};
use reflow::Reflow;
use tree::Tree;

/// Pixels of overflow that are not reported.
const OVERFLOW_TOLERANCE: f32 = 1.0;

/// x, y, width and height in the parent's box.
type Bounds = [f32; 4];

/// The results of the layout that are not in the elements.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub(crate) struct Layouts {
    pub(crate) reflow: Reflow,
    /// The most pixels by which an element exceeds its parent, by element index.
    overflows: BTreeMap<usize, f32>,
    /// The elements other than boxes that got no width or no height.
    collapsed: Vec<usize>,
    /// The [painted](TextMeasure::painted) bounds of the texts that a box may cut off, by element index.
    pub(crate) painted: BTreeMap<usize, [f64; 4]>,
}

impl Timeline {
    /// Needs resolved times, and precedes the measurement of texts.
    pub(crate) fn lay_out_boxes(&mut self, measure: &dyn TextMeasure) -> Result<(), ResolveError> {
        // In order: a tree's container may belong to an earlier one.
        for members in self.composition.flex_trees() {
            self.settle_texts(&members, measure);
            let tree = runs::with_runs(Tree::new(self, &members, measure), runs::LENGTH);
            let layout = events::lay_out(tree, events::MAX_STEPS)
                .ok_or_else(|| too_many_steps(self, &members))?;
            self.store_layout(&members, layout);
        }
        Ok(())
    }

    fn settle_texts(&mut self, members: &[usize], measure: &dyn TextMeasure) {
        let (width, _) = self.canvas_of(&self.composition.elements[members[0]]);
        for index in members {
            if let ElementKind::Text(text) = &mut self.composition.elements[*index].kind {
                text_fit::settle(text, measure);
                text_fit::reserve_margins(&mut text.style, (width, f64::INFINITY), measure);
            }
        }
    }

    fn store_layout(&mut self, members: &[usize], layout: TreeLayout) {
        let first = layout.first;
        if self.composition.elements[members[0]].is_reflowed() {
            let nodes = first.iter().map(|(index, placed)| (*index, placed.node));
            self.boxes.reflow.add(layout.tracks, nodes);
        }
        for (index, pixels) in layout.overflows {
            if pixels > OVERFLOW_TOLERANCE && !self.may_overflow(index) {
                self.boxes.overflows.insert(index, pixels);
            }
        }
        for index in members {
            let element = &mut self.composition.elements[*index];
            let was_blank = element.is_blank();
            write(element, first.get(index));
            if element.is_blank()
                && !was_blank
                && first.contains_key(index)
                && element.flex().is_none()
            {
                self.boxes.collapsed.push(*index);
            }
        }
    }

    /// Whether an element's overflow is intended: its box clips, or it is an outermost box that has a given size or moves.
    fn may_overflow(&self, index: usize) -> bool {
        let element = &self.composition.elements[index];
        let parent = self.composition.parent(element).and_then(Element::visual);
        if parent.is_some_and(|parent| parent.clip) {
            return true;
        }
        let is_sized = element
            .visual()
            .is_some_and(|visual| visual.width != Size::Auto && visual.height != Size::Auto);
        !element.is_in_flow()
            && (is_sized
                || element.offset_path().is_some()
                || self.scrolls(element)
                || element.common().animates(&[Aspect::Position]))
    }

    /// Whether an element slides for at least half of its duration, as credits do.
    fn scrolls(&self, element: &Element) -> bool {
        let (Some(visual), Some((start, end))) = (element.visual(), self.span(element)) else {
            return false;
        };
        let length = (end - start).as_f64();
        visual.motion.iter().any(|motion| {
            let share = motion
                .fraction
                .or(motion.duration.map(|own| own.as_f64() / length));
            motion.kind.name.starts_with("slide_") && share.is_some_and(|share| share >= 0.5)
        })
    }

    /// One warning for each box that its content exceeds, and for each child without space. `known` is by element index.
    pub(crate) fn overflow_warnings(&self, known: &[Known]) -> Vec<Warning> {
        let mut overflows: Vec<_> = self
            .boxes
            .overflows
            .iter()
            .filter(|(index, _)| known[**index].bounds)
            .collect();
        // The largest of each box is inserted last.
        overflows.sort_by(|a, b| a.1.total_cmp(b.1));
        let mut warnings = BTreeMap::new();
        for (index, pixels) in overflows {
            let element = &self.composition.elements[*index];
            let (subject, message) = match self
                .composition
                .parent(element)
                .filter(|_| element.is_in_flow())
            {
                Some(parent) => (
                    parent,
                    format!(
                        "{} overflows this box by {pixels:.0} px; enlarge the box, set flex_wrap or clip, or let children \
                     shrink: min_width or min_height 0, and \"text_fit\": \"shrink\" for text",
                        element.path()
                    ),
                ),
                None => (
                    element,
                    format!(
                        "the box is {pixels:.0} px larger than its container; reduce its content, or set max_width and max_height"
                    ),
                ),
            };
            warnings.insert(
                subject.index,
                Warning::of(subject.path(), WarningCode::BoxOverflow, message),
            );
        }
        for index in self
            .boxes
            .collapsed
            .iter()
            .filter(|index| known[**index].bounds)
        {
            let message = "its box gives the element no width or no height; set a size, a minimum size or flex_grow";
            warnings.insert(
                *index,
                Warning::of(
                    self.composition.path_of(*index),
                    WarningCode::ElementHidden,
                    message,
                ),
            );
        }
        warnings.into_values().collect()
    }

    /// Whether a box explains why parts of an element are not visible: it clips, or has the warning `box_overflow`.
    pub(crate) fn is_cut_by_box(&self, element: &Element) -> bool {
        self.lineage(element).any(|one| {
            let clips = one.flex().is_some() && one.visual().is_some_and(|visual| visual.clip);
            clips && one.index != element.index || self.boxes.overflows.contains_key(&one.index)
        })
    }
}

/// The failure of a reflow that no plan can hold. It names the box with the most children.
fn too_many_steps(timeline: &Timeline, members: &[usize]) -> ResolveError {
    let composition = &timeline.composition;
    let elements = members.iter().map(|index| &composition.elements[*index]);
    let longest = elements
        .filter(|element| element.flex().is_some_and(|flex| flex.reflow.is_some()))
        .max_by_key(|element| composition.children(Some(element.index)).count());
    ResolveError {
        code: "limit_exceeded".to_owned(),
        message: format!(
            "the reflow moves its children one by one more than {} times; use fewer, or let them move together: one row or \
             column of children that neither grow nor shrink (\"flex_shrink\": 0), without distributed space",
            events::MAX_STEPS
        ),
        path: format!("{}.reflow", longest.map_or("elements", Element::path)),
    }
}

/// Stores an element's first layout. Without one, it starts after its box has ended.
fn write(element: &mut Element, placed: Option<&Placed>) -> Option<()> {
    let container = placed
        .map_or(taffy::Size::ZERO, |placed| placed.container)
        .map(f64::from);
    let bounds = placed.map_or([0.0; 4], |placed| placed.bounds.map(f64::from));
    let visual = element.visual_mut()?;
    let given = [visual.width, visual.height];
    place(visual, bounds);
    if !visual.is_in_flow() {
        // A size that the layout has not changed stays exact, and follows an animated container.
        let is_kept = |size: Size, axis: f64, pixels: f64| matches!(size, Size::Length(length) if (length.pixels(axis) - pixels).abs() < text_fit::SLACK);
        if is_kept(given[0], container.width, bounds[2]) {
            visual.width = given[0];
        }
        if is_kept(given[1], container.height, bounds[3]) {
            visual.height = given[1];
        }
        return Some(());
    }
    let keys = element.common_mut().keyframes.as_mut()?;
    for (track, axis) in [
        (&mut keys.width, container.width),
        (&mut keys.height, container.height),
    ] {
        for key in track.iter_mut().flatten() {
            key.value = Length::Px(key.value.pixels(axis));
        }
    }
    Some(())
}

/// Sets the size, and the position unless it is an outermost box.
pub(crate) fn place(visual: &mut Visual, [x, y, width, height]: [f64; 4]) {
    visual.width = Size::Length(Length::Px(width.max(0.0)));
    visual.height = Size::Length(Length::Px(height.max(0.0)));
    if visual.is_in_flow() {
        visual.x = Length::Px(x + visual.x_anchor.pixels(width));
        visual.y = Length::Px(y + visual.y_anchor.pixels(height));
    }
}

/// Copies what the layout may change.
pub(crate) fn adopt(element: &mut Element, resolved: &Element) -> Option<()> {
    let visual = element
        .visual_mut()
        .filter(|visual| visual.item.is_some())?;
    let laid_out = resolved.visual()?;
    visual.x = laid_out.x;
    visual.y = laid_out.y;
    visual.width = laid_out.width;
    visual.height = laid_out.height;
    let keys = element.common_mut().keyframes.as_mut()?;
    let laid_out = resolved.common().keyframes.as_ref()?;
    keys.width.clone_from(&laid_out.width);
    keys.height.clone_from(&laid_out.height);
    Some(())
}

#[expect(
    clippy::cast_possible_truncation,
    reason = "taffy computes in single precision"
)]
fn narrow(value: f64) -> f32 {
    value as f32
}
