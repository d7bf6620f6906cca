//! taffy's flexbox algorithm over the nodes of a [`Tree`].
//!
//! A box's width is decided before its content is laid out, as in browsers. On its own, taffy adds up the flex bases of a
//! row without a width, so that its text would not wrap at the container.

use taffy::{
    AlignItems, AvailableSpace, CacheTree, FlexDirection, FlexWrap, Layout, LayoutFlexboxContainer,
    LayoutInput, LayoutOutput, LayoutPartialTree, MaybeMath as _, MaybeResolve as _, NodeId,
    RequestedAxis, ResolveOrZero as _, RunMode, Size, SizingMode, Style, TraversePartialTree,
};

use super::content;
use super::tree::{Node, Tree};

/// Pixels that keep a rounding error from wrapping the last child of a row.
const WRAP_SLACK: f32 = 0.005;

/// Resolves `calc()`, which no style has.
pub(super) fn no_calc<Handle>(_: Handle, _: f32) -> f32 {
    0.0
}

pub(super) fn is_row(style: &Style) -> bool {
    matches!(
        style.flex_direction,
        FlexDirection::Row | FlexDirection::RowReverse
    )
}

/// Padding and border on each axis.
pub(super) fn insets(style: &Style, parent_width: Option<f32>) -> Size<f32> {
    (style.padding.resolve_or_zero(parent_width, no_calc)
        + style.border.resolve_or_zero(parent_width, no_calc))
    .sum_axes()
}

impl Tree<'_> {
    pub(super) fn node(&self, id: NodeId) -> &Node {
        &self.nodes[usize::from(id)]
    }

    /// Lays out a node regardless of its aspect ratio.
    pub(super) fn lay_out_cached(&mut self, id: NodeId, input: LayoutInput) -> LayoutOutput {
        taffy::compute_cached_layout(self, id, input, Self::lay_out_node)
    }

    fn lay_out_node(&mut self, id: NodeId, mut input: LayoutInput) -> LayoutOutput {
        let node = &mut self.nodes[usize::from(id)];
        node.is_laid_out |= input.run_mode == RunMode::PerformLayout;
        if node.present.is_empty() {
            return content::lay_out(input, &node.style, node.content.as_mut(), self.measure);
        }
        // The available height changes no layout in CSS, but taffy would stretch children to it.
        if input.known_dimensions.height.is_none() {
            input.available_space.height = AvailableSpace::MaxContent;
        }
        let style = &node.style;
        let is_sized =
            input.known_dimensions.width.is_some() || input.sizing_mode == SizingMode::InherentSize;
        // The width of a wrapping column depends on its height.
        if !is_sized && (is_row(style) || style.flex_wrap == FlexWrap::NoWrap) {
            let min_width = style
                .min_size
                .width
                .maybe_resolve(input.parent_size.width, no_calc);
            let max_width = style
                .max_size
                .width
                .maybe_resolve(input.parent_size.width, no_calc);
            let mut width = match input.available_space.width {
                AvailableSpace::Definite(available) => {
                    let max = self.content_width(id, &input, AvailableSpace::MaxContent);
                    max.min(available).max(self.content_width(
                        id,
                        &input,
                        AvailableSpace::MinContent,
                    ))
                }
                constraint => self.content_width(id, &input, constraint),
            };
            // A flex basis ignores the limits, but the height depends on them.
            if input.axis != RequestedAxis::Horizontal {
                width = width.maybe_clamp(min_width, max_width);
            }
            input.known_dimensions.width = Some(width);
        }
        input.known_dimensions_are_definite.width = true;
        self.transfer_child_limits(id, &input);
        taffy::compute_flexbox_layout(self, id, input)
    }

    fn transfer_child_limits(&mut self, id: NodeId, input: &LayoutInput) {
        let style = &self.node(id).style;
        let mut size = input.known_dimensions;
        size.height = size
            .height
            .filter(|_| input.known_dimensions_are_definite.height);
        if input.sizing_mode == SizingMode::InherentSize {
            size = size.or(style.size.maybe_resolve(input.parent_size, no_calc));
        }
        let container = size.maybe_sub(insets(style, input.parent_size.width));
        for index in 0..self.child_count(id) {
            let child = self.get_child_id(id, index);
            self.nodes[usize::from(child)].transfer_limits(container);
        }
    }

    /// The min-content or max-content width of a box.
    fn content_width(
        &mut self,
        id: NodeId,
        input: &LayoutInput,
        constraint: AvailableSpace,
    ) -> f32 {
        let style = self.node(id).style.clone();
        let insets = insets(&style, input.parent_size.width);
        let height = input
            .known_dimensions
            .height
            .map(|height| (height - insets.height).max(0.0));
        let children = self.node(id).present.clone();
        let widths = children
            .into_iter()
            .map(|child| self.contribution(child, &style, height, constraint));
        let wraps = style.flex_wrap != FlexWrap::NoWrap && constraint == AvailableSpace::MinContent;
        let content = if is_row(&style) && !wraps {
            let gap = style.gap.width.resolve_or_zero(None, no_calc);
            widths.reduce(|sum, width| sum + gap + width)
        } else {
            widths.reduce(f32::max)
        };
        let slack = if style.flex_wrap == FlexWrap::NoWrap || self.node(id).is_run {
            0.0
        } else {
            WRAP_SLACK
        };
        content.unwrap_or(0.0).max(0.0) + insets.width + slack
    }

    /// The width with margins that a child asks of its `parent`, whose content box has `height`.
    fn contribution(
        &mut self,
        id: NodeId,
        parent: &Style,
        height: Option<f32>,
        constraint: AvailableSpace,
    ) -> f32 {
        let parent_size = Size {
            width: None,
            height,
        };
        self.nodes[usize::from(id)].transfer_limits(parent_size);
        let style = self.node(id).style.clone();
        let margins = style.margin.resolve_or_zero(None, no_calc).sum_axes();
        let min = style.min_size.maybe_resolve(parent_size, no_calc);
        let max = style.max_size.maybe_resolve(parent_size, no_calc);
        let mut size = style.size.maybe_resolve(parent_size, no_calc);
        if is_row(parent) && style.align_self.unwrap_or(parent.align_items) == AlignItems::STRETCH {
            size.height = size.height.or(height.map(|height| height - margins.height));
        }
        let size = size
            .maybe_clamp(min, max)
            .maybe_apply_aspect_ratio(self.node(id).ratio.map(|ratio| ratio.value));
        // A source yields to its container if it has a width in percent, or a minimum of its own.
        let is_compressible = style.item_is_replaced
            && !(style.size.width.is_auto()
                && style.max_size.width.is_auto()
                && min.width.is_none());
        let mut content_width = |constraint| {
            if is_compressible && constraint == AvailableSpace::MinContent {
                return 0.0;
            }
            let input = LayoutInput {
                run_mode: RunMode::ComputeSize,
                sizing_mode: SizingMode::ContentSize,
                axis: RequestedAxis::Horizontal,
                known_dimensions: Size {
                    width: None,
                    ..size
                },
                parent_size,
                available_space: Size {
                    width: constraint,
                    height: AvailableSpace::MaxContent,
                },
                ..LayoutInput::HIDDEN
            };
            self.compute_child_layout(id, input).size.width
        };
        let mut width = size.width.unwrap_or_else(|| content_width(constraint));
        let is_in_line = is_row(parent)
            && (parent.flex_wrap == FlexWrap::NoWrap || constraint == AvailableSpace::MaxContent);
        let basis: Option<f32> = style.flex_basis.maybe_resolve(parent_size.width, no_calc);
        // As in Chromium, a child that cannot flex towards that width counts with its basis.
        if let Some(basis) = basis.filter(|_| is_in_line)
            && (basis < width && style.flex_grow == 0.0
                || basis > width && style.flex_shrink == 0.0)
        {
            let automatic = || content_width(AvailableSpace::MinContent).maybe_min(size.width);
            width = basis.max(min.width.unwrap_or_else(automatic));
        }
        width
            .maybe_clamp(min.width, max.width)
            .max(insets(&style, None).width)
            + margins.width
    }
}

impl TraversePartialTree for Tree<'_> {
    type ChildIter<'a>
        = std::iter::Copied<std::slice::Iter<'a, NodeId>>
    where
        Self: 'a;

    fn child_ids(&self, id: NodeId) -> Self::ChildIter<'_> {
        self.node(id).present.iter().copied()
    }

    fn child_count(&self, id: NodeId) -> usize {
        self.node(id).present.len()
    }

    fn get_child_id(&self, id: NodeId, index: usize) -> NodeId {
        self.node(id).present[index]
    }
}

impl LayoutPartialTree for Tree<'_> {
    type CoreContainerStyle<'a>
        = &'a Style
    where
        Self: 'a;
    type CustomIdent = String;

    fn get_core_container_style(&self, id: NodeId) -> &Style {
        &self.node(id).style
    }

    fn set_unrounded_layout(&mut self, id: NodeId, layout: &Layout) {
        self.nodes[usize::from(id)].layout = *layout;
    }

    fn compute_child_layout(&mut self, id: NodeId, mut input: LayoutInput) -> LayoutOutput {
        if self.node(id).is_run {
            // The size of its box is part of the cache key, and may change at every event.
            input.parent_size = Size::NONE;
        }
        match self.node(id).ratio {
            Some(ratio) => self.lay_out_with_ratio(id, input, ratio),
            None => self.lay_out_cached(id, input),
        }
    }
}

impl LayoutFlexboxContainer for Tree<'_> {
    type FlexboxContainerStyle<'a>
        = &'a Style
    where
        Self: 'a;
    type FlexboxItemStyle<'a>
        = &'a Style
    where
        Self: 'a;

    fn get_flexbox_container_style(&self, id: NodeId) -> &Style {
        &self.node(id).style
    }

    fn get_flexbox_child_style(&self, id: NodeId) -> &Style {
        &self.node(id).style
    }
}

impl CacheTree for Tree<'_> {
    fn cache_get(&self, id: NodeId, input: &LayoutInput) -> Option<LayoutOutput> {
        self.node(id).cache.get(input)
    }

    fn cache_store(&mut self, id: NodeId, input: &LayoutInput, output: LayoutOutput) {
        self.nodes[usize::from(id)].cache.store(input, output);
    }

    fn cache_clear(&mut self, id: NodeId) {
        self.nodes[usize::from(id)].cache.clear();
    }
}
