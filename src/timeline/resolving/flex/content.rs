//! The content sizes of texts, videos and images.

use std::collections::BTreeMap;

use framelane_composition::{TextAlign, TextFit, TextStyle, TextWrap, VerticalAlign};
use taffy::{AvailableSpace, LayoutInput, LayoutOutput, RunMode, Size, Style};

use super::narrow;
use crate::data::boxes::Bounds;
use crate::resolving::text_fit::{SLACK, fits_width, outer_width, shrink};
use crate::{TextBlock, TextMeasure};

/// What a leaf of the layout holds.
#[derive(Clone)]
pub(super) enum Content {
    Text(Box<TextContent>),
    /// A cropped source of this width. Its height follows from the aspect ratio of its node.
    Source(f32),
}

/// A text with its measurements, which include its background and outline.
#[derive(Clone)]
pub(super) struct TextContent {
    style: TextStyle,
    min_width: f32,
    max_width: f32,
    /// By the bits of the width. Each reflow asks for the same ones again.
    heights: BTreeMap<u32, f32>,
    has_baseline: bool,
    /// Where its lines are aligned: 0 is left, 1 is right.
    horizontal: f32,
    /// The size of its first layout, which it retains.
    pinned: Option<Size<f32>>,
}

impl TextContent {
    /// `has_baseline`: whether any box of its tree aligns baselines.
    pub(super) fn new(style: &TextStyle, has_baseline: bool, measure: &dyn TextMeasure) -> Self {
        let unwrapped = TextStyle {
            text_wrap: TextWrap::Nowrap,
            ..style.clone()
        };
        let width = |lines: &TextBlock| narrow(outer_width(style, lines) + SLACK);
        let lines = measure.measure(&unwrapped, 0.0);
        let max_width = if style.marquee.is_some() {
            0.0
        } else {
            width(&lines)
        };
        let horizontal = match style.text_align {
            TextAlign::Center => 0.5,
            TextAlign::Right => 1.0,
            // Right-to-left lines extend to the left of a box without width.
            TextAlign::Start if lines.ink[0] < -SLACK => 1.0,
            TextAlign::Left | TextAlign::Start => 0.0,
        };
        Self {
            horizontal,
            min_width: match style.text_fit {
                TextFit::Shrink => 0.0,
                TextFit::None => width(&measure.measure(style, 0.0)).min(max_width),
            },
            max_width,
            style: style.clone(),
            heights: BTreeMap::new(),
            has_baseline,
            pinned: None,
        }
    }

    /// The width that decides the line breaks in a box of `width`.
    fn wrap_width(&self, width: f32) -> f32 {
        self.pinned
            .map_or(width, |size| size.width)
            .min(self.max_width)
    }

    fn height(&mut self, width: f32, measure: &dyn TextMeasure) -> f32 {
        let width = self.wrap_width(width);
        let style = &self.style;
        *self.heights.entry(width.to_bits()).or_insert_with(|| {
            let width = f64::from(width);
            let lines = measure.measure(style, width);
            // No font size fits the min-content width of 0.
            if style.text_fit == TextFit::None || width <= 0.0 || fits_width(style, &lines, width) {
                return narrow(lines.height + 2.0 * style.y_inset);
            }
            let mut shrunk = style.clone();
            shrink(&mut shrunk, (width, f64::INFINITY), measure);
            narrow(measure.measure(&shrunk, width).height + 2.0 * shrunk.y_inset)
        })
    }

    fn size(
        &mut self,
        known: Option<f32>,
        available: AvailableSpace,
        measure: &dyn TextMeasure,
    ) -> Size<f32> {
        let width = known.unwrap_or(match available {
            AvailableSpace::MinContent => self.min_width,
            AvailableSpace::MaxContent => self.max_width,
            AvailableSpace::Definite(width) => width.min(self.max_width).max(self.min_width),
        });
        Size {
            width,
            height: self.height(width, measure),
        }
    }

    fn baseline(&mut self, size: Size<f32>, measure: &dyn TextMeasure) -> f32 {
        if self.style.text_fit == TextFit::Shrink {
            let width = f64::from(self.wrap_width(size.width));
            let height = f64::from(size.height);
            let mut shrunk = self.style.clone();
            shrink(&mut shrunk, (width, height), measure);
            let top = shrunk.top(height, measure.measure(&shrunk, width).height);
            return narrow(top + measure.baseline(&shrunk, width));
        }
        let lines = f64::from(self.height(size.width, measure)) - 2.0 * self.style.y_inset;
        let baseline = measure.baseline(&self.style, self.wrap_width(size.width).into());
        narrow(self.style.top(size.height.into(), lines) + baseline)
    }

    pub(super) fn is_pinned(&self) -> bool {
        self.pinned.is_some()
    }

    /// The text's box at its first size, aligned in `bounds` as its lines are. The first call sets that size.
    pub(super) fn pin(&mut self, bounds: Bounds) -> Bounds {
        let [x, y, width, height] = bounds;
        let size = *self.pinned.get_or_insert(Size { width, height });
        if self.style.marquee.is_some() {
            // It has no line breaks to retain, and fills any box.
            return bounds;
        }
        self.max_width = self.max_width.min(size.width);
        self.min_width = self.max_width;
        let vertical = match self.style.vertical_align {
            VerticalAlign::Top => 0.0,
            VerticalAlign::Middle => 0.5,
            VerticalAlign::Bottom => 1.0,
        };
        [
            x + (width - size.width) * self.horizontal,
            y + (height - size.height) * vertical,
            size.width,
            size.height,
        ]
    }
}

/// Lays out a leaf for taffy.
pub(super) fn lay_out(
    input: LayoutInput,
    style: &Style,
    mut content: Option<&mut Content>,
    measure: &dyn TextMeasure,
) -> LayoutOutput {
    let known = input.known_dimensions;
    let size = |_, available: Size<AvailableSpace>| match &mut content {
        Some(Content::Text(text)) => text.size(known.width, available.width, measure),
        Some(Content::Source(natural)) => {
            let width = known.width.unwrap_or(*natural);
            Size { width, height: 0.0 }
        }
        None => Size::ZERO,
    };
    let mut output = taffy::compute_leaf_layout(input, style, super::solver::no_calc, size);
    if let Some(Content::Text(text)) = content
        && text.has_baseline
        && input.run_mode == RunMode::PerformLayout
    {
        output.baselines.first = Some(text.baseline(output.size, measure));
    }
    output
}
