//! Fits text to its box (`text_fit`) and the box to its text (`width: "auto"`).

use framelane_composition::{
    Aspect, Curve, CurveName, Element, ElementKind, Length, Size, Text, TextFit, TextStyle,
    TextWrap, Warning, WarningCode, WordStyle,
};

use crate::data::layout;
use crate::evaluating::keyframes;
use crate::{TextBlock, TextMeasure, Timeline};

/// Pixels to which a shrunk font size is searched.
const PRECISION: f64 = 0.1;
/// Pixels that cover the rounding errors of single-precision layout.
pub(crate) const SLACK: f64 = 0.01;
/// The fraction of its font size below which a shrunk text gets a warning.
const MIN_SCALE: f64 = 0.5;

/// Whether the layout differs from that of the request's `text`, `font_size` and `width`.
pub(crate) fn is_fitted(text: &Text) -> bool {
    text.style.text_fit == TextFit::Shrink
        || text.style.counter.is_some()
        || text.style.marquee.is_some()
        || text.visual.width == Size::Auto
        || text.common.animates(&[Aspect::Width])
}

/// Copies what fitting may change.
pub(crate) fn adopt(text: &mut Text, fitted: &Text) {
    if is_fitted(text) || text.visual.is_in_flow() {
        (text.visual.width, text.visual.height) = (fitted.visual.width, fitted.visual.height);
        let (style, fitted) = (&mut text.style, &fitted.style);
        (style.font_size, style.x_inset, style.y_inset) =
            (fitted.font_size, fitted.x_inset, fitted.y_inset);
        (style.x_padding, style.y_padding) = (fitted.x_padding, fitted.y_padding);
        for (word, fitted) in style.words.iter_mut().zip(&fitted.words) {
            word.style.font_size = word.style.font_size.and(fitted.style.font_size);
        }
    }
    if text.style.counter.is_some() {
        text.style.text.clone_from(&fitted.style.text);
        text.style.text_wrap = fitted.style.text_wrap;
    }
}

impl Timeline {
    /// A message if a text that is not fitted is clearly larger than its box.
    pub(crate) fn box_overflow(&self, element: &Element) -> Option<String> {
        /// In em: about the space that a line has above and below its glyphs.
        const TOLERANCE: f64 = 0.5;
        let ElementKind::Text(text) = &element.kind else {
            return None;
        };
        let scrolls = text
            .visual
            .motion
            .iter()
            .any(|motion| motion.easing == Curve::Named(CurveName::Linear));
        if text.style.text_fit == TextFit::Shrink || scrolls {
            return None;
        }
        let (width, height) = self.placement(element)?.size;
        let canvas = self.canvas_of(element);
        let captions = self
            .captions_of(element.index)
            .iter()
            .map(|caption| &caption.lines);
        let widest = captions
            .chain(self.texts.get(element.index)?)
            .filter(|_| text.style.marquee.is_none())
            .map(ink_width)
            .fold(0.0, f64::max);
        // A box as large as the canvas is that of a ticker, or has the warning `text_off_canvas`.
        let axes = [
            (widest, width, canvas.0, "wider"),
            (self.tallest(element), height, canvas.1, "taller"),
        ];
        let (needed, given, _, how) = axes.into_iter().find(|(needed, given, canvas, _)| {
            given < canvas && needed - given > TOLERANCE * text.style.font_size
        })?;
        (width.min(height) > 0.0).then(|| format!(
            "the text is about {:.0} px {how} than its box; set \"text_fit\": \"shrink\", enlarge the box or shorten the text",
            needed - given
        ))
    }

    /// A warning if a text, or one of its captions, has shrunk so far that it may be unreadable.
    pub(crate) fn shrunk_text(&self, element: &Element) -> Option<Warning> {
        let scale = *self.text_scales.get(&element.index)?;
        (scale < MIN_SCALE && !element.is_blank()).then(|| {
            let message = format!(
                "the text shrinks to {}% of its font_size; enlarge the box, shorten the text, or break long words with \
                 \"overflow_wrap\": \"anywhere\"",
                (100.0 * scale).floor()
            );
            Warning::of(format!("{}.font_size", element.path()), WarningCode::TextShrunk, message)
        })
    }

    /// Writes the fitted sizes into the elements and captions, and measures them again.
    pub(crate) fn fit_texts(&mut self, measure: &dyn TextMeasure) -> Vec<Warning> {
        let canvases: Vec<_> = self
            .composition
            .elements
            .iter()
            .map(|element| self.canvas_of(element))
            .collect();
        let mut warnings = Vec::new();
        for (element, lines) in self.composition.elements.iter_mut().zip(&mut self.texts) {
            let (index, (canvas_width, canvas_height)) = (element.index, canvases[element.index]);
            let path = element.path().to_owned();
            let ElementKind::Text(text) = &mut element.kind else {
                continue;
            };
            if !text.common.visible || !is_fitted(text) {
                continue;
            }
            settle(text, measure);
            let Text { visual, style, .. } = text;
            let mut width = match style.max_width {
                Some(max) if visual.width == Size::Auto => max.pixels(canvas_width),
                _ => layout::text_width(visual, canvas_width),
            };
            let height = match visual.height {
                Size::Length(height) => height.pixels(canvas_height),
                Size::Auto => visual
                    .aspect_ratio
                    .map_or(f64::INFINITY, |ratio| width / ratio),
            };
            let captions = self
                .captions
                .iter_mut()
                .filter(|caption| caption.element == index);
            let mut blocks: Vec<_> = captions
                .map(|caption| (&mut caption.style, &mut caption.lines))
                .collect();
            blocks.extend(Some(style).zip(lines.as_mut()));
            let (mut fits, mut widest) = (true, 1.0_f64);
            for (style, _) in &mut blocks {
                if style.text_fit == TextFit::Shrink {
                    let full_size = style.font_size;
                    fits &= shrink(style, (width, height), measure);
                    let smallest = self.text_scales.entry(index).or_insert(1.0);
                    *smallest = smallest.min(style.font_size / full_size);
                } else if visual.width == Size::Auto || style.marquee.is_some() {
                    reserve_margins(style, (width, height), measure);
                }
                widest = widest.max(outer_width(style, &measure.measure(style, width)));
            }
            if visual.width == Size::Auto {
                width = widest + SLACK;
                visual.width = Size::Length(Length::Px(width));
            }
            for (style, lines) in blocks {
                *lines = measure.measure(style, width);
            }
            if !fits {
                let message = "the text does not fit its box at min_font_size; lower that, enlarge the box or shorten the text";
                warnings.push(Warning::of(
                    format!("{path}.min_font_size"),
                    WarningCode::TextOverflow,
                    message,
                ));
            }
        }
        warnings
    }
}

/// An animated text is laid out for its final box, and a counter for its widest digits, without wrapping.
pub(crate) fn settle(text: &mut Text, measure: &dyn TextMeasure) {
    let Text {
        common,
        visual,
        style,
        ..
    } = text;
    if let Some(keys) = &common.keyframes {
        visual.width = keyframes::last(&keys.width).map_or(visual.width, Size::Length);
        visual.height = keyframes::last(&keys.height).map_or(visual.height, Size::Length);
    }
    if let Some(counter) = &style.counter {
        let candidates = [0.0, 1.0].into_iter().flat_map(|progress| {
            "0123456789"
                .matches(char::is_numeric)
                .map(move |digit| (progress, digit))
        });
        let measured = candidates.map(|(progress, digit)| {
            let text =
                counter.text_with(progress, |number| number.replace(char::is_numeric, digit));
            let style = TextStyle {
                text: Some(text),
                text_wrap: TextWrap::Nowrap,
                ..style.clone()
            };
            (ink_width(&measure.measure(&style, 0.0)), style)
        });
        if let Some((_, widest)) = measured.max_by(|a, b| a.0.total_cmp(&b.0)) {
            *style = widest;
        }
    }
}

/// Insets the lines by what is drawn around them. Padding in percent becomes pixels, because it refers to the box.
pub(crate) fn reserve_margins(
    style: &mut TextStyle,
    (width, height): (f64, f64),
    measure: &dyn TextMeasure,
) {
    let is_relative = |padding| matches!(padding, Length::Percent(_));
    if is_relative(style.x_padding) || is_relative(style.y_padding) {
        let height = if height.is_finite() {
            height
        } else {
            measure.measure(style, width).height
        };
        let (x, y) = style.padding((width, height));
        (style.x_padding, style.y_padding) = (Length::Px(x), Length::Px(y));
    }
    let has_boxes = style
        .word_animation
        .as_ref()
        .is_some_and(|words| words.style == WordStyle::Box);
    let (x, y) = if has_boxes {
        style.word_padding((width, height))
    } else if style.background {
        style.padding((width, height))
    } else {
        (0.0, 0.0)
    };
    // The line height has room for an outline.
    let outline = style.outline().unwrap_or(0.0) / 2.0 * style.font_size;
    (style.x_inset, style.y_inset) = (x.max(outline), y);
    if style.marquee.is_some() {
        // It is clipped to its box. Whole pixels keep the line where it is.
        let overshoot = measure
            .painted(style, width)
            .map_or(0.0, |[_, top, _, bottom]| {
                (-top).max(bottom - measure.measure(style, width).height)
            });
        style.y_inset = y.max(overshoot.max(0.0).ceil());
    }
}

/// The width of a box that fits `lines` with their insets.
pub(crate) fn outer_width(style: &TextStyle, lines: &TextBlock) -> f64 {
    // Line breaking counts the tracking after the last glyph.
    ink_width(lines) + style.tracking.max(0.0) + 2.0 * style.x_inset
}

pub(crate) fn fits_width(style: &TextStyle, lines: &TextBlock, width: f64) -> bool {
    style.marquee.is_some() || ink_width(lines) + 2.0 * style.x_inset <= width + SLACK
}

fn ink_width(lines: &TextBlock) -> f64 {
    lines.ink[2] - lines.ink[0]
}

/// Sets the largest allowed font size that fits. Returns whether there is one.
pub(crate) fn shrink(
    style: &mut TextStyle,
    (width, height): (f64, f64),
    measure: &dyn TextMeasure,
) -> bool {
    let (mut low, mut high) = (style.min_font_size.min(style.font_size), style.font_size);
    let padding = (style.x_padding, style.y_padding);
    let full_size = style.font_size;
    let words = style.words.clone();
    let is_blank = style.caption().text.trim().is_empty();
    let mut try_size = |size: f64| {
        for (word, full) in style.words.iter_mut().zip(&words) {
            word.style.font_size = full.style.font_size.map(|own| own * (size / full_size));
        }
        (style.font_size, style.x_padding, style.y_padding) = (size, padding.0, padding.1);
        reserve_margins(style, (width, height), measure);
        let lines = measure.measure(style, width);
        fits_width(style, &lines, width) && lines.height + 2.0 * style.y_inset <= height + SLACK
    };
    if try_size(high) || is_blank {
        return true;
    }
    while high - low > PRECISION {
        let middle = low.midpoint(high);
        if try_size(middle) {
            low = middle;
        } else {
            high = middle;
        }
    }
    try_size(low)
}
