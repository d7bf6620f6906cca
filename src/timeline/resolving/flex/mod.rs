//! CSS flexbox for box elements. The layout is computed once, or once per event of a reflow, and written into the
//! elements as pixels.

mod content;
mod events;
mod excess;
mod ratio;
mod runs;
mod solver;
mod style;
#[cfg(test)]
mod tests;
mod tree;

use std::collections::BTreeMap;

use events::{Placed, TreeLayout};
use framelane_composition::{Aspect, Element, ElementKind, Length, Size};
use tree::Tree;

use super::text_fit;
use crate::data::boxes::place;
use crate::data::layout;
use crate::data::layout::Edges;
use crate::{ResolveError, TextMeasure, Timeline};

/// Pixels of overflow that are not reported.
const OVERFLOW_TOLERANCE: f32 = 1.0;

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

/// Whether a box cuts off its children only because it is isolated.
pub(crate) fn clips_unasked(timeline: &Timeline, element: &Element) -> bool {
    let is_isolated = !element.is_plain_box() || !timeline.passage_frames(element.index).is_empty();
    let is_reveal = element.common().animates(&[Aspect::Width, Aspect::Height]);
    is_isolated && !is_reveal && !element.shows_overflow() && !element.asks_to_clip()
}

/// Measures the glyphs of the texts in such boxes, and of those with several lines: a descender or an outline may cross the edge that their lines end at.
pub(crate) fn painted_texts(
    timeline: &Timeline,
    measure: &dyn TextMeasure,
) -> BTreeMap<usize, Edges> {
    let composition = &timeline.composition;
    let clips = |element: &Element| element.flex().is_some() && clips_unasked(timeline, element);
    let painted = composition.elements.iter().filter_map(|element| {
        let ElementKind::Text(text) = &element.kind else {
            return None;
        };
        let lines = timeline.texts[element.index].filter(|_| text.style.marquee.is_none())?;
        // One line that crosses the top or the bottom is placed there.
        let has_lines = lines.height > 1.5 * text.style.leading * text.style.font_size;
        (has_lines || composition.ancestors(element).any(clips)).then_some(())?;
        let width = layout::text_width(&text.visual, timeline.canvas_of(element).0);
        Some((element.index, measure.painted(&text.style, width)?))
    });
    painted.collect()
}
