//! One outermost box with the elements that are laid out with it.

use std::collections::BTreeMap;

use taffy::{Cache, Layout, LayoutInput, LayoutPartialTree as _, NodeId, RunMode, Style};

use super::content::{Content, TextContent};
use super::ratio::Ratio;
use super::{Bounds, narrow, style};
use crate::composition::flex::Alignment;
use crate::composition::time::MediaTime;
use crate::composition::{Element, ElementKind};
use crate::timeline::evaluating::layout::Natural;
use crate::timeline::{TextMeasure, Timeline};

/// An element in one layout.
#[derive(Clone, Copy)]
pub(super) struct Placed {
    pub(super) element: usize,
    pub(super) bounds: Bounds,
    /// The parent's content box, to which percentages refer.
    pub(super) container: taffy::Size<f32>,
    /// Pixels by which it exceeds its parent, apart from negative margins.
    pub(super) overflow: f32,
}

/// The index of the node for the container of the outermost box.
const CANVAS: usize = 0;

#[derive(Default)]
pub(super) struct Node {
    element: usize,
    pub(super) style: Style,
    pub(super) ratio: Option<Ratio>,
    pub(super) content: Option<Content>,
    /// When it starts and stops taking space, if that is within its parent's span.
    enters: Option<MediaTime>,
    leaves: Option<MediaTime>,
    children: Vec<usize>,
    /// The children that take space in the current layout.
    pub(super) present: Vec<NodeId>,
    pub(super) cache: Cache,
    pub(super) layout: Layout,
}

pub(super) struct Tree<'a> {
    pub(super) nodes: Vec<Node>,
    pub(super) measure: &'a dyn TextMeasure,
    has_baselines: bool,
    /// The times at which the layout changes, with the seconds that each change takes.
    pub(super) events: BTreeMap<MediaTime, f64>,
}

impl<'a> Tree<'a> {
    /// `members` is one of the composition's `flex_trees`.
    pub(super) fn new(
        timeline: &Timeline,
        members: &[usize],
        measure: &'a dyn TextMeasure,
    ) -> Self {
        let elements = &timeline.composition.elements;
        let has_baselines = members
            .iter()
            .map(|index| &elements[*index])
            .any(|element| {
                element
                    .flex()
                    .is_some_and(|flex| flex.align_items == Alignment::Baseline)
                    || element
                        .flex_item()
                        .is_some_and(|item| item.align_self == Some(Alignment::Baseline))
            });
        let root = &elements[members[0]];
        let canvas = Node {
            style: style::of_canvas(timeline.canvas_of(root)),
            ..Node::default()
        };
        let mut tree = Self {
            nodes: vec![canvas],
            measure,
            has_baselines,
            events: BTreeMap::from([(MediaTime::ZERO, 0.0)]),
        };
        tree.add(timeline, root, CANVAS);
        tree
    }

    /// Adds an element with its descendants, and returns its node.
    fn add(&mut self, timeline: &Timeline, element: &Element, parent: usize) -> usize {
        let mut style =
            style::of_element(element, self.nodes[parent].style.flex_direction).unwrap_or_default();
        let content = match (&element.kind, timeline.natural(element, 0.0)) {
            (ElementKind::Text(text), _) if !element.is_empty_text() && !text.style.has_pages() => {
                Some(Content::Text(Box::new(TextContent::new(
                    &text.style,
                    self.has_baselines,
                    self.measure,
                ))))
            }
            (
                ElementKind::Video(_) | ElementKind::Image(_),
                Some(Natural::Picture(width, height)),
            ) => {
                style.item_is_replaced = true;
                style.item_is_compressible_replaced = true;
                style.aspect_ratio.get_or_insert(narrow(width / height));
                Some(Content::Source(narrow(width)))
            }
            _ => None,
        };
        let ratio = Ratio::take(&mut style, &self.nodes[parent].style);
        let index = self.nodes.len();
        self.nodes.push(Node {
            element: element.index,
            style,
            ratio,
            content,
            ..Node::default()
        });
        self.nodes[parent].children.push(index);
        for child in timeline.composition.children(Some(element.index)) {
            if child.is_visible() && child.is_in_flow() {
                let node = self.add(timeline, child, index);
                self.schedule(timeline, child, node);
            }
        }
        index
    }

    /// Sets when the child of a box with `reflow` takes space.
    fn schedule(&mut self, timeline: &Timeline, child: &Element, node: usize) -> Option<()> {
        let parent = timeline.composition.parent(child)?;
        let seconds = parent.flex()?.reflow?;
        let (parent_start, parent_end) = timeline.span(parent)?;
        // The frames that show the child must have its space.
        let (start, end) = timeline.frame_span(child)?;
        let node = &mut self.nodes[node];
        node.enters = Some(start).filter(|start| *start > parent_start);
        node.leaves =
            Some(end).filter(|end| timeline.frame_from(*end) < timeline.frame_from(parent_end));
        for time in node
            .enters
            .into_iter()
            .chain(node.leaves)
            .filter(|time| *time < parent_end)
        {
            let longest = self.events.entry(time).or_default();
            *longest = longest.max(seconds);
        }
        Some(())
    }

    /// The elements that take space at a time, as lists of siblings.
    pub(super) fn lay_out(&mut self, at: MediaTime) -> Vec<Vec<Placed>> {
        let mut parents = Vec::new();
        self.select(CANVAS, at, &mut parents);
        let input = LayoutInput {
            run_mode: RunMode::PerformLayout,
            ..LayoutInput::HIDDEN
        };
        self.nodes[CANVAS].layout.size = self.compute_child_layout(CANVAS.into(), input).size;
        let siblings = |parent: usize| {
            let outer = self.nodes[parent].layout;
            let children = self.nodes[parent].present.clone();
            children
                .into_iter()
                .map(|child| self.nodes[usize::from(child)].placed(&outer))
                .collect()
        };
        parents.into_iter().map(siblings).collect()
    }

    /// Selects the descendants that take space at a time, and lists those with children. Returns whether the node has no
    /// cached layout.
    fn select(&mut self, index: usize, at: MediaTime, parents: &mut Vec<usize>) -> bool {
        let is_present = |child: &usize| {
            let Node { enters, leaves, .. } = self.nodes[*child];
            enters.is_none_or(|time| time <= at) && leaves.is_none_or(|time| at < time)
        };
        let present: Vec<NodeId> = self.nodes[index]
            .children
            .iter()
            .copied()
            .filter(is_present)
            .map(NodeId::from)
            .collect();
        let mut is_stale = present != self.nodes[index].present;
        for child in &present {
            is_stale |= self.select(usize::from(*child), at, parents);
        }
        if !present.is_empty() {
            parents.push(index);
        }
        let node = &mut self.nodes[index];
        node.present = present;
        if is_stale {
            node.cache.clear();
        }
        node.cache.is_empty()
    }
}

impl Node {
    /// `outer` is the layout of its parent.
    fn placed(&mut self, outer: &Layout) -> Placed {
        let Layout {
            location,
            size,
            margin,
            ..
        } = self.layout;
        // Nested percentages can exceed single precision.
        let mut bounds = [location.x, location.y, size.width, size.height]
            .map(|pixels| if pixels.is_finite() { pixels } else { 0.0 });
        if let Some(Content::Text(text)) = &mut self.content {
            if !text.is_pinned() {
                self.cache.clear();
            }
            bounds = text.pin(bounds);
        }
        let overflows = [
            margin.left.min(0.0) - location.x,
            margin.top.min(0.0) - location.y,
            margin.right.min(0.0) + location.x + size.width - outer.size.width,
            margin.bottom.min(0.0) + location.y + size.height - outer.size.height,
        ];
        Placed {
            element: self.element,
            bounds,
            container: outer.content_box_size(),
            overflow: overflows.into_iter().fold(0.0, f32::max),
        }
    }
}
