//! The warnings about boxes: a child that overflows, or that an isolated box cuts off although nothing asked it to clip.

use std::collections::BTreeMap;

use framelane_composition::time::MediaTime;
use framelane_composition::{
    Aspect, Curve, CurveName, Element, ElementKind, Motion, Primitive, Warning, WarningCode,
};

use crate::Timeline;
use crate::checking::slips::Known;
use crate::checking::visibility::text_edges;
use crate::data::correction::Correction;
use crate::data::layout;
use crate::data::layout::Edges;
use crate::evaluating::drawn::{self, both, clipped, grown, intersection};
use crate::evaluating::evaluate::content_area;
use crate::evaluating::looks;
use crate::resolving::flex::clips_unasked;
use crate::scene::Homography;

/// Pixels that may be cut off without a warning.
const TOLERANCE: f64 = 1.0;

/// What an element certainly paints.
struct Paint {
    element: usize,
    edges: Edges,
}

/// One warning for each box that cuts off a resting descendant. `known` is by element index.
pub(crate) fn warnings(
    timeline: &Timeline,
    known: &[Known],
    corrections: &mut Vec<Correction>,
) -> Vec<Warning> {
    let survey = Survey { timeline, known };
    let elements = timeline.composition.elements.iter();
    let mut warnings = Vec::new();
    for element in elements.filter(|element| element.flex().is_some() && element.is_visible()) {
        let warning = survey.warning(element);
        if warning.is_some() && !survey.reveals(element) {
            corrections.push(Correction::VisibleOverflow(element.index));
        }
        warnings.extend(warning);
    }
    warnings
}

struct Survey<'a> {
    timeline: &'a Timeline,
    known: &'a [Known],
}

impl Survey<'_> {
    fn warning(&self, element: &Element) -> Option<Warning> {
        let timeline = self.timeline;
        if !clips_unasked(timeline, element) {
            return None;
        }
        // A child rests if it is in the same place at two moments, which most entrances precede and most exits follow.
        let (first, last) = timeline.frames_of_element(element)?;
        let [earlier, at] =
            [5, 6].map(|eighths| timeline.time_of(first + (last - first) * eighths / 8));
        let (width, height) = timeline.scene_box(element, Some(at))?;
        let excess = |[left, top, right, bottom]: Edges| {
            (-left).max(-top).max(right - width).max(bottom - height)
        };
        let mut cut = self.children(element, at);
        cut.retain(|paint| excess(paint.edges) > TOLERANCE);
        if cut.is_empty() {
            return None;
        }
        let before = self.children(element, earlier);
        let window = timeline.viewport_in_box(element, at)?;
        let rests = |paint: &&Paint| {
            before
                .binary_search_by_key(&paint.element, |other| other.element)
                .is_ok_and(|index| before[index].edges == paint.edges)
        };
        let (child, pixels) = cut
            .iter()
            .filter(rests)
            .filter_map(|paint| Some((paint.element, excess(intersection(paint.edges, window)?))))
            .max_by(|a, b| a.1.total_cmp(&b.1))?;
        (pixels > TOLERANCE).then(|| {
            let message = format!(
                "the box cuts {pixels:.0} px off {}, because a motion, opacity, transform, effect, mask or transition isolates \
                 it; set \"overflow\": \"visible\", or \"clip\": true if that is intended",
                timeline.composition.path_of(child)
            );
            Warning::of(element.path(), WarningCode::BoxClipped, message)
        })
    }

    /// Whether a descendant slides, and may rely on the box's edge to hide it.
    fn reveals(&self, parent: &Element) -> bool {
        let slides = |motion: &Motion| motion.kind.name.starts_with("slide");
        let children = self.timeline.composition.children(Some(parent.index));
        children.filter(|child| child.is_visible()).any(|child| {
            travels(child)
                || child
                    .visual()
                    .is_some_and(|visual| visual.motion.iter().any(slides))
                || child.is_plain_box() && !child.asks_to_clip() && self.reveals(child)
        })
    }

    /// What the descendants of a box paint in it without motions, by ascending index.
    fn children(&self, parent: &Element, at: MediaTime) -> Vec<Paint> {
        let timeline = self.timeline;
        let children = timeline.composition.children(Some(parent.index));
        children
            .filter(|child| child.is_visible() && self.known[child.index].bounds && !travels(child))
            // These have the warning `box_overflow`.
            .filter(|child| !timeline.boxes.overflows.contains_key(&child.index))
            .filter(|child| !child.is_mask_or_masked())
            .filter_map(|child| self.in_parent(child, at))
            .flatten()
            .collect()
    }

    fn in_parent(&self, element: &Element, at: MediaTime) -> Option<Vec<Paint>> {
        let animated = self.timeline.animated(element, at)?;
        animated.visual().filter(|visual| visual.opacity > 0.0)?;
        let placement = self.timeline.resting_placement(&animated, at)?;
        let own = self
            .own_edges(&animated, placement.size, at)
            .and_then(|edges| {
                let edges = if is_rectangular(element) {
                    layout::finite_bounds(&placement.transform, edges)?
                } else {
                    inscribed_bounds(&placement.transform, edges)?
                };
                Some(Paint {
                    element: element.index,
                    edges,
                })
            });
        let children = self.children(element, at).into_iter().filter_map(|paint| {
            let mut edges = paint.edges;
            if !element.is_plain_box() && !element.shows_overflow() {
                edges = intersection(edges, [0.0, 0.0, placement.size.0, placement.size.1])?;
            }
            let edges = inscribed_bounds(&placement.transform, edges)?;
            Some(Paint { edges, ..paint })
        });
        Some(own.into_iter().chain(children).collect())
    }

    /// What an element paints in its box of `size`, with the dense part of its shadow and blur, and without its children.
    fn own_edges(&self, element: &Element, size: (f64, f64), at: MediaTime) -> Option<Edges> {
        let visual = element.visual().filter(|_| !element.is_blank())?;
        let mut edges = match &element.kind {
            _ if visual.border_color.is_some() => [0.0, 0.0, size.0, size.1],
            ElementKind::Scene(scene)
                if scene.background_color.a == 0 && !element.has_backdrop() =>
            {
                return None;
            }
            ElementKind::Text(_) => {
                let text = self.timeline.written(element, at)?;
                let lines = text_edges(text, size);
                let offset = text.style.top(size.1, text.lines.height);
                let painted = self.timeline.boxes.painted.get(&element.index);
                painted.map_or(lines, |&[left, top, right, bottom]| {
                    both(lines, [left, top + offset, right, bottom + offset])
                })
            }
            ElementKind::Shape(shape) if shape.path_fit.is_some() => {
                shape.fitted_path(size)?.bounds
            }
            ElementKind::Shape(shape) if shape.primitive.is_none() => {
                let [left, top, right, bottom] = shape.path.bounds;
                let [x, y, width, height] = shape.view();
                [
                    (left - x) / width * size.0,
                    (top - y) / height * size.1,
                    (right - x) / width * size.0,
                    (bottom - y) / height * size.1,
                ]
            }
            ElementKind::Video(_) | ElementKind::Image(_) => {
                let area = content_area(element, size, self.timeline.natural(element, 0.0)?)?;
                clipped(drawn::of_rect(area), size)
            }
            _ => drawn::drawn(element, None, visual, size, None),
        };
        if visual.clip {
            edges = clipped(edges, size);
        }
        let shadow =
            looks::decoration(element, visual, size).and_then(|decoration| decoration.shadow);
        if let Some(shadow) = shadow.filter(|shadow| shadow.color.a > 0) {
            let [left, top, right, bottom] = grown(edges, (shadow.sigma, shadow.sigma));
            let (x, y) = shadow.offset;
            edges = both(edges, [left + x, top + y, right + x, bottom + y]);
        }
        Some(grown(edges, (visual.filter_blur, visual.filter_blur)))
    }
}

/// Whether an element moves through its box, as a ticker or a reel of digits does.
fn travels(element: &Element) -> bool {
    let moves = |motion: &Motion| motion.custom.is_some();
    element.common().animates(&[Aspect::Position])
        || element.offset_path().is_some()
        || element
            .visual()
            .is_some_and(|visual| visual.motion.iter().any(moves))
}

/// Whether an element paints the corners of its bounds.
fn is_rectangular(element: &Element) -> bool {
    let is_rounded = element.visual().is_some_and(|visual| {
        visual.mask_shape.is_some() || visual.border_radius.pixels(1.0) > 0.0
    });
    !is_rounded
        && match &element.kind {
            ElementKind::Shape(shape) => shape.primitive == Some(Primitive::Rectangle),
            ElementKind::Text(text) => text.style.background,
            _ => true,
        }
}

/// The bounds of the midpoints of a rectangle's sides, which a rotated round shape still reaches.
fn inscribed_bounds(transform: &Homography, [left, top, right, bottom]: Edges) -> Option<Edges> {
    let x = left.midpoint(right);
    let y = top.midpoint(bottom);
    Some(both(
        layout::finite_bounds(transform, [left, y, right, y])?,
        layout::finite_bounds(transform, [x, top, x, bottom])?,
    ))
}

impl Timeline {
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

    /// Whether an element overflows its box, or is in a box that overflows, and none of these clips or scrolls.
    pub(crate) fn is_pushed_by_box(&self, element: &Element) -> bool {
        let overflows = |one: &Element| self.boxes.overflows.contains_key(&one.index);
        let clips =
            |one: &Element| one.flex().is_some() && one.visual().is_some_and(|visual| visual.clip);
        self.lineage(element).any(overflows)
            && !self
                .lineage(element)
                .any(|one| clips(one) || self.may_scroll(one))
    }

    /// Whether an element may move by more than the catalogue's entrances, exits and loops.
    pub(crate) fn may_scroll(&self, element: &Element) -> bool {
        let is_scroll = |motion: &Motion| {
            motion.easing == Curve::Named(CurveName::Linear) || motion.distance.is_some()
        };
        travels(element)
            || element.is_reflowed()
            || self.composition.is_grouped(element)
            || element
                .visual()
                .is_some_and(|visual| visual.motion.iter().any(is_scroll))
    }

    /// Whether a box explains why parts of an element are not visible: it clips, or has the warning `box_overflow`.
    pub(crate) fn is_cut_by_box(&self, element: &Element) -> bool {
        self.lineage(element).any(|one| {
            let clips = one.flex().is_some() && one.visual().is_some_and(|visual| visual.clip);
            clips && one.index != element.index || self.boxes.overflows.contains_key(&one.index)
        })
    }
}
