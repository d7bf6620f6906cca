//! One outermost box with the elements that are laid out with it.

use std::collections::BTreeMap;

use framelane_composition::flex::Alignment;
use framelane_composition::time::MediaTime;
use framelane_composition::{Element, ElementKind};
use taffy::{Cache, Layout, LayoutInput, LayoutPartialTree as _, NodeId, RunMode, Style};

use super::content::{Content, TextContent};
use super::ratio::Ratio;
use super::{narrow, style};
use crate::data::boxes::Bounds;
use crate::data::layout::Natural;
use crate::{TextMeasure, Timeline};

/// The index of the node for the container of the outermost box.
pub(super) const CANVAS: usize = 0;

#[derive(Clone, Default)]
pub(super) struct Node {
    pub(super) element: usize,
    /// Whether it is a [run](super::runs) of siblings, and no element.
    pub(super) is_run: bool,
    /// The node of its box or run.
    pub(super) parent: usize,
    pub(super) style: Style,
    pub(super) ratio: Option<Ratio>,
    pub(super) content: Option<Content>,
    /// When it starts and stops taking space, if that is within its parent's span.
    pub(super) enters: Option<MediaTime>,
    pub(super) leaves: Option<MediaTime>,
    pub(super) children: Vec<usize>,
    /// The children that take space in the current layout.
    pub(super) present: Vec<NodeId>,
    pub(super) cache: Cache,
    pub(super) layout: Layout,
    /// Whether the current layout has placed its children again, instead of taking them from the cache.
    pub(super) is_laid_out: bool,
}

#[derive(Clone)]
pub(super) struct Tree<'a> {
    /// The canvas, the elements in their order, then the runs. Each run follows its children.
    pub(super) nodes: Vec<Node>,
    pub(super) measure: &'a dyn TextMeasure,
    pub(super) has_baselines: bool,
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
            parent,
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

    /// The runs around a node, innermost first.
    pub(super) fn runs_of(&self, index: usize) -> impl Iterator<Item = usize> {
        let parent = |index: &usize| Some(self.nodes[*index].parent);
        std::iter::successors(parent(&index), parent).take_while(|run| self.nodes[*run].is_run)
    }

    /// The node of the box that a node is in.
    pub(super) fn box_of(&self, index: usize) -> usize {
        self.nodes[self.runs_of(index).last().unwrap_or(index)].parent
    }

    /// Moves `bounds` from the run of a node to its box.
    pub(super) fn in_box(&self, index: usize, mut bounds: Bounds) -> Bounds {
        for run in self.runs_of(index) {
            let corner = self.nodes[run].layout.location;
            bounds[0] += corner.x;
            bounds[1] += corner.y;
        }
        bounds
    }

    /// Lets a node take space or not. A run does while any of its children does.
    pub(super) fn set_present(&mut self, index: usize, is_present: bool) {
        let parent = self.nodes[index].parent;
        let present = &mut self.nodes[parent].present;
        match present.binary_search_by_key(&index, |id| usize::from(*id)) {
            Err(position) if is_present => present.insert(position, index.into()),
            Ok(position) if !is_present => {
                present.remove(position);
            }
            _ => return,
        }
        let has_children = !present.is_empty();
        self.invalidate(parent);
        if self.nodes[parent].is_run {
            self.set_present(parent, has_children);
        }
    }

    /// Evicts the cached layouts that depend on a node.
    fn invalidate(&mut self, mut index: usize) {
        while index != CANVAS {
            self.nodes[index].cache.clear();
            index = self.nodes[index].parent;
        }
        self.nodes[CANVAS].cache.clear();
    }

    /// Lays out the present nodes. Returns the boxes and runs whose children may have changed, outer ones first.
    pub(super) fn lay_out(&mut self) -> Vec<usize> {
        let input = LayoutInput {
            run_mode: RunMode::PerformLayout,
            ..LayoutInput::HIDDEN
        };
        self.nodes[CANVAS].layout.size = self.compute_child_layout(CANVAS.into(), input).size;
        let mut lists = Vec::new();
        let mut unvisited = vec![CANVAS];
        while let Some(index) = unvisited.pop() {
            let node = &mut self.nodes[index];
            if std::mem::take(&mut node.is_laid_out) && !node.children.is_empty() {
                lists.push(index);
                unvisited.extend(node.present.iter().copied().map(usize::from));
            }
        }
        lists
    }

    /// The bounds of a node in its box or run. A text retains the size of the first call.
    pub(super) fn place(&mut self, index: usize) -> Bounds {
        let node = &mut self.nodes[index];
        let bounds = node.bounds();
        let Some(Content::Text(text)) = &mut node.content else {
            return bounds;
        };
        let is_first = !text.is_pinned();
        let bounds = text.pin(bounds);
        if is_first {
            self.invalidate(index);
        }
        bounds
    }
}

impl Node {
    /// Its bounds in the current layout.
    pub(super) fn bounds(&self) -> Bounds {
        let Layout { location, size, .. } = self.layout;
        // Nested percentages can exceed single precision.
        [location.x, location.y, size.width, size.height]
            .map(|pixels| if pixels.is_finite() { pixels } else { 0.0 })
    }

    pub(super) fn takes_space(&self, at: MediaTime) -> bool {
        self.enters.is_none_or(|time| time <= at) && self.leaves.is_none_or(|time| at < time)
    }
}
