//! Elements as taffy styles.

use framelane_composition::flex::{
    Alignment, Distribution, FlexContainer, FlexDirection, FlexWrap,
};
use framelane_composition::{Element, ElementKind, Length, Size, TextFit, Visual};
use taffy::{
    AlignContent, AlignItems, Dimension, LengthPercentage, LengthPercentageAuto, MaybeResolve as _,
    Rect, Style,
};

use super::narrow;
use crate::evaluating::keyframes;

/// The container of an outermost box, in which that is as wide as CSS's `fit-content`.
pub(super) fn of_canvas((width, height): (f64, f64)) -> Style {
    Style {
        size: taffy::Size::from_lengths(narrow(width), narrow(height)),
        flex_direction: taffy::FlexDirection::Column,
        align_items: AlignItems::START,
        ..Style::default()
    }
}

/// `direction` is that of the parent. `None`: the element is neither a box nor in one.
pub(super) fn of_element(element: &Element, direction: taffy::FlexDirection) -> Option<Style> {
    let visual = element.visual()?;
    let item = visual.item.as_ref()?;
    let keys = element.common().keyframes.as_ref();
    let keyed_width = keys.and_then(|keys| keyframes::last(&keys.width));
    let keyed_height = keys.and_then(|keys| keyframes::last(&keys.height));
    let shrinks =
        matches!(&element.kind, ElementKind::Text(text) if text.style.text_fit == TextFit::Shrink);
    let minimum = shrinks.then_some(Length::Px(0.0));
    let mut style = Style {
        size: taffy::Size {
            width: dimension(keyed_width.map_or(visual.width, Size::Length)),
            height: dimension(keyed_height.map_or(visual.height, Size::Length)),
        },
        min_size: taffy::Size {
            width: limit(item.min_width.or(minimum)),
            height: limit(item.min_height.or(minimum)),
        },
        max_size: taffy::Size {
            width: limit(item.max_width),
            height: limit(item.max_height),
        },
        aspect_ratio: visual.aspect_ratio.map(narrow),
        flex_shrink: 0.0,
        ..Style::default()
    };
    if visual.is_in_flow() {
        style.align_self = item.align_self.map(alignment);
        style.margin = item
            .margin
            .map_or(Rect::zero(), |margin| sides(margin.map(length_or_auto)));
        let keyed_main = match direction {
            taffy::FlexDirection::Row | taffy::FlexDirection::RowReverse => keyed_width,
            taffy::FlexDirection::Column | taffy::FlexDirection::ColumnReverse => keyed_height,
        };
        if keyed_main.is_none() {
            style.flex_grow = narrow(item.flex_grow);
            style.flex_shrink = narrow(item.flex_shrink);
            style.flex_basis = dimension(item.flex_basis.unwrap_or(Size::Auto));
        }
    }
    if let Some(flex) = element.flex() {
        add_container(&mut style, flex, visual);
    }
    Some(style)
}

fn add_container(style: &mut Style, flex: &FlexContainer, visual: &Visual) {
    style.flex_direction = match flex.flex_direction {
        FlexDirection::Row => taffy::FlexDirection::Row,
        FlexDirection::Column => taffy::FlexDirection::Column,
        FlexDirection::RowReverse => taffy::FlexDirection::RowReverse,
        FlexDirection::ColumnReverse => taffy::FlexDirection::ColumnReverse,
    };
    style.flex_wrap = match flex.flex_wrap {
        FlexWrap::Nowrap => taffy::FlexWrap::NoWrap,
        FlexWrap::Wrap => taffy::FlexWrap::Wrap,
    };
    style.justify_content = distribution(flex.justify_content);
    style.align_content = distribution(flex.align_content);
    style.align_items = alignment(flex.align_items);
    style.padding = sides(flex.padding.map(length));
    let [height, width] = flex.gap.map(length);
    style.gap = taffy::Size { width, height };
    // A border in percent depends on the size that is being computed, so it takes no space.
    if let (Some(_), Length::Px(_)) = (visual.border_color, visual.border_width) {
        style.border = sides([length(visual.border_width); 4]);
    }
    // `overflow: hidden` removes the automatic minimum, and taffy lets any other minimum undercut the padding.
    let insets = super::solver::insets(style, None);
    for (min, inset) in [
        (&mut style.min_size.width, insets.width),
        (&mut style.min_size.height, insets.height),
    ] {
        let pixels: Option<f32> = min.maybe_resolve(None::<f32>, super::solver::no_calc);
        if visual.clip && min.is_auto() || pixels.is_some_and(|pixels| pixels < inset) {
            *min = LengthPercentageAuto::length(inset);
        }
    }
}

fn sides<T>([top, right, bottom, left]: [T; 4]) -> Rect<T> {
    Rect {
        left,
        right,
        top,
        bottom,
    }
}

fn length(length: Length) -> LengthPercentage {
    match length {
        Length::Px(pixels) => LengthPercentage::length(narrow(pixels)),
        Length::Percent(percent) => LengthPercentage::percent(narrow(percent / 100.0)),
    }
}

fn length_or_auto(size: Size) -> LengthPercentageAuto {
    match size {
        Size::Length(given) => length(given).into(),
        Size::Auto => LengthPercentageAuto::auto(),
    }
}

fn limit(limit: Option<Length>) -> LengthPercentageAuto {
    length_or_auto(limit.map_or(Size::Auto, Size::Length))
}

fn dimension(size: Size) -> Dimension {
    length_or_auto(size).into()
}

fn alignment(alignment: Alignment) -> AlignItems {
    match alignment {
        Alignment::Stretch => AlignItems::STRETCH,
        Alignment::FlexStart => AlignItems::FLEX_START,
        Alignment::FlexEnd => AlignItems::FLEX_END,
        Alignment::Start => AlignItems::START,
        Alignment::End => AlignItems::END,
        Alignment::Center => AlignItems::CENTER,
        Alignment::Baseline => AlignItems::BASELINE,
    }
}

fn distribution(distribution: Distribution) -> AlignContent {
    match distribution {
        Distribution::Stretch => AlignContent::STRETCH,
        Distribution::FlexStart => AlignContent::FLEX_START,
        Distribution::FlexEnd => AlignContent::FLEX_END,
        Distribution::Start => AlignContent::START,
        Distribution::End => AlignContent::END,
        Distribution::Center => AlignContent::CENTER,
        Distribution::SpaceBetween => AlignContent::SPACE_BETWEEN,
        Distribution::SpaceAround => AlignContent::SPACE_AROUND,
        Distribution::SpaceEvenly => AlignContent::SPACE_EVENLY,
    }
}
