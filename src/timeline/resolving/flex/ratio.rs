//! Aspect ratios. taffy applies one to the sizes in a style, before limits and flexing change them. Its styles therefore
//! have none, and the ratio is applied here whenever taffy measures a node.

use taffy::{
    AvailableSpace, Dimension, FlexWrap, LayoutInput, LayoutOutput, LengthPercentageAuto,
    MaybeMath as _, MaybeResolve as _, NodeId, RequestedAxis, RunMode, Size, Style,
};

use super::solver::{is_row, no_calc};
use super::tree::{Node, Tree};

/// The aspect ratio of a node.
#[derive(Clone, Copy)]
pub(super) struct Ratio {
    /// Width divided by height.
    pub(super) value: f32,
    /// The requested limits, before [`Node::transfer_limits`].
    min_size: Size<LengthPercentageAuto>,
    max_size: Size<LengthPercentageAuto>,
    is_in_row: bool,
    parent_wraps: bool,
}

impl Ratio {
    /// Removes the aspect ratio from `style`. `None`: it has none that matters.
    pub(super) fn take(style: &mut Style, parent: &Style) -> Option<Self> {
        let value = style.aspect_ratio.take()?;
        let has_auto_size = style.size.width.is_auto() || style.size.height.is_auto();
        (has_auto_size || style.item_is_replaced).then_some(Self {
            value,
            min_size: style.min_size,
            max_size: style.max_size,
            is_in_row: is_row(parent),
            parent_wraps: parent.flex_wrap != FlexWrap::NoWrap,
        })
    }

    /// The width for the given height, and the height for the given width.
    fn transfer(self, size: Size<Option<f32>>) -> Size<Option<f32>> {
        Size {
            width: size.height.map(|height| height * self.value),
            height: size.width.map(|width| width / self.value),
        }
    }
}

impl Node {
    /// Applies the limits of an `auto` size to the other size, if that is given. `container` is the parent's content box.
    pub(super) fn transfer_limits(&mut self, container: Size<Option<f32>>) {
        let Some(ratio) = self.ratio else {
            return;
        };
        let own_min: Size<Option<f32>> = ratio.min_size.maybe_resolve(container, no_calc);
        let own_max: Size<Option<f32>> = ratio.max_size.maybe_resolve(container, no_calc);
        let min = ratio.transfer(own_min).maybe_clamp(own_min, own_max);
        let max = ratio.transfer(own_max).maybe_min(own_max);
        let limit = |pixels: Option<f32>, own| pixels.map_or(own, LengthPercentageAuto::length);
        // A minimum of 0 would remove the automatic minimum of the other axis.
        let min = min.map(|min| min.filter(|pixels| *pixels > 0.0));
        let style = &mut self.style;
        let is_auto = style.size.map(Dimension::is_auto);
        if is_auto.height && !is_auto.width {
            style.min_size.width = limit(min.width, ratio.min_size.width);
            style.max_size.width = limit(max.width, ratio.max_size.width);
        } else if is_auto.width && !is_auto.height {
            style.min_size.height = limit(min.height, ratio.min_size.height);
            style.max_size.height = limit(max.height, ratio.max_size.height);
        }
    }
}

impl Tree<'_> {
    /// Lays out a node that has an aspect ratio. The caller applies the limits of the axis that it measures.
    pub(super) fn lay_out_with_ratio(
        &mut self,
        id: NodeId,
        mut input: LayoutInput,
        ratio: Ratio,
    ) -> LayoutOutput {
        if input.run_mode != RunMode::ComputeSize {
            input.known_dimensions_are_definite.height = true;
            return self.lay_out_cached(id, input);
        }
        let style = &self.node(id).style;
        let min: Size<Option<f32>> = style.min_size.maybe_resolve(input.parent_size, no_calc);
        let max: Size<Option<f32>> = style.max_size.maybe_resolve(input.parent_size, no_calc);
        let is_auto = style.size.map(Dimension::is_auto);
        let fits_content = is_auto.width && is_auto.height && !style.item_is_replaced;
        let grows = style.min_size.map(|min| fits_content && min.is_auto());
        // taffy also stretches a child to its `max_height`, and to the height of all lines.
        let has_line_height = !ratio.parent_wraps && input.parent_size.height.is_some();
        if ratio.is_in_row && is_auto.height && !has_line_height {
            input.known_dimensions.height = None;
        }
        let known = input.known_dimensions;
        let mut content_width = |available| {
            let mut input = input;
            input.axis = RequestedAxis::Horizontal;
            input.available_space.width = available;
            self.lay_out_cached(id, input).size.width
        };
        let mut width = match (known.width, ratio.transfer(known).width) {
            (None, Some(width)) if grows.width => {
                width.max(content_width(AvailableSpace::MinContent))
            }
            (Some(width), _) | (None, Some(width)) => width,
            (None, None) => content_width(input.available_space.width)
                .maybe_clamp(ratio.transfer(min).width, ratio.transfer(max).width),
        };
        let mut content_height = 0.0;
        if input.axis != RequestedAxis::Horizontal {
            width = width.maybe_clamp(min.width, max.width);
            if grows.height {
                input.known_dimensions.width = Some(width);
                content_height = self.lay_out_cached(id, input).size.height;
            }
        }
        LayoutOutput::from_outer_size(Size {
            width,
            height: (width / ratio.value).max(content_height),
        })
    }
}
