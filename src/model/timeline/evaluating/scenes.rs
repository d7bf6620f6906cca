//! What a scene element means for its elements: their canvas, their end and their volume.

use std::cmp::Reverse;

use super::layout::{self, Natural};
use super::span::rounding_gap;
use super::stack::Order;
use crate::composition::time::MediaTime;
use crate::composition::{Clip, Element, ElementKind, RelativeDuration};
use crate::timeline::Timeline;

/// An element that holds its last frame until another one ends, if that is at most `max_gap` later.
pub(crate) struct OpenEnd {
    element: usize,
    until: usize,
    max_gap: MediaTime,
}

/// Whether an element is of a kind that is used to hide a part of footage.
pub(crate) fn may_redact(element: &Element) -> bool {
    matches!(element.kind, ElementKind::Shape(_) | ElementKind::Image(_)) || element.has_backdrop()
}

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

    /// The videos and scenes without a `duration` of their own, and the equal shares of another element. Resolving
    /// relative times gives them a duration.
    pub(crate) fn open_ended(&self) -> Vec<OpenEnd> {
        let open_end = |element: &Element| {
            let common = element.common();
            let (until, max_gap) = match &common.relative_duration {
                // The start of each share may snap back to a frame.
                Some(RelativeDuration::Of(share))
                    if share.factor < 1.0 && share.offset == 0.0 && element.look().is_some() =>
                {
                    let shares = (1.0 / share.factor).min(self.composition.elements.len() as f64);
                    (
                        self.composition.element(&share.of)?.index,
                        rounding_gap().times(shares),
                    )
                }
                None if common.duration.is_none()
                    && matches!(element.kind, ElementKind::Video(_) | ElementKind::Scene(_)) =>
                {
                    (common.parent?, Clip::max_hold() + rounding_gap())
                }
                _ => return None,
            };
            common.visible.then_some(OpenEnd {
                element: element.index,
                until,
                max_gap,
            })
        };
        self.composition
            .elements
            .iter()
            .filter_map(open_end)
            .collect()
    }

    /// Lets those of the `open_ended` elements that end slightly early hold their last frame.
    pub(crate) fn hold_to_ends(&mut self, open_ended: &[OpenEnd]) {
        for open in open_ended {
            if let Some((elements, end)) = self.held_with(open) {
                self.holds
                    .extend(elements.into_iter().map(|element| (element, end)));
            }
        }
    }

    /// The elements that hold if `open` does, and until when. Those that may redact its last frame stay.
    fn held_with(&self, open: &OpenEnd) -> Option<(Vec<usize>, MediaTime)> {
        let clip = &self.composition.elements[open.element];
        let (_, end) = self.span(clip)?;
        let (_, scene_end) = self.held_span(&self.composition.elements[open.until])?;
        let has_left = |element: &Element| {
            self.passages
                .iter()
                .any(|passage| passage.from == element.index)
        };
        if end >= scene_end || scene_end - end > open.max_gap || has_left(clip) {
            return None;
        }
        let gap = self.frame_from(end)..self.frame_from(scene_end);
        let ends_in_gap = |element: &Element| {
            self.span(element)
                .is_some_and(|(_, end)| gap.contains(&self.frame_from(end)))
        };
        let mut held = vec![clip];
        for other in self
            .composition
            .children(clip.common().parent)
            .filter(|other| other.is_visible() && !clip.is_mask() && !other.is_mask())
        {
            // The clip would hide its successor.
            if other.look().is_some() && gap.contains(&self.frame_from(other.common().time)) {
                return None;
            }
            if may_redact(other) && ends_in_gap(other) && !has_left(other) {
                held.push(other);
            }
        }
        let outer = crate::timeline::resolving::covers::outer(self, clip).into_iter();
        held.extend(
            outer.filter(|other| !clip.is_mask() && ends_in_gap(other) && !has_left(other)),
        );
        // A scene holds all that its last frame shows.
        let mut next = 0;
        while let Some(element) = held.get(next) {
            let children = self.composition.children(Some(element.index));
            held.extend(children.filter(|child| ends_in_gap(child) && !has_left(child)));
            next += 1;
        }
        Some((
            held.iter().map(|element| element.index).collect(),
            scene_end,
        ))
    }

    /// [`Self::span`] with the hold that fills a scene.
    pub(crate) fn held_span(&self, element: &Element) -> Option<(MediaTime, MediaTime)> {
        let (start, end) = self.span(element)?;
        Some((
            start,
            self.holds.get(&element.index).copied().unwrap_or(end),
        ))
    }

    /// The last frame of the composition that can show the element.
    pub(crate) fn last_frame(&self, element: &Element) -> u64 {
        let scenes = self.composition.ancestors(element);
        let end = scenes
            .filter_map(|scene| Some(self.frame_from(self.held_span(scene)?.1)))
            .min();
        end.map_or(self.last, |end| end.saturating_sub(1).min(self.last))
    }

    /// An element and the scenes around it, innermost first.
    pub(crate) fn lineage<'a>(&'a self, element: &'a Element) -> impl Iterator<Item = &'a Element> {
        std::iter::once(element).chain(self.composition.ancestors(element))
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
