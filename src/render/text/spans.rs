//! Styled words, with their fonts resolved.

use std::ops::Range;

use swash::Metrics;

use super::fonts::{Choices, Cut, Fonts};
use super::layout::narrow;
use framelane_composition::{Rgba, TextStyle};

/// The font weight of a bold word.
const BOLD: u16 = 700;

/// The vertical metrics of one font at one size, in pixels. Fallback fonts do not change them.
/// <https://www.w3.org/TR/CSS2/visudet.html#leading>
#[derive(Clone, Copy)]
pub(super) struct InlineBox {
    pub(super) size: f32,
    pub(super) metrics: Metrics,
    pub(super) height: f32,
    /// From the top: ascent and descent are centred in the height.
    pub(super) baseline: f32,
}

impl InlineBox {
    fn new(fonts: &Fonts, cut: Option<Cut>, font_size: f64, leading: f64) -> Self {
        let size = narrow(font_size).max(0.01);
        let height = narrow(font_size * leading).max(0.001);
        let metrics = cut.map_or_else(
            || Metrics {
                ascent: size * 0.8,
                descent: size * 0.2,
                underline_offset: size * -0.1,
                strikeout_offset: size * 0.3,
                stroke_size: size * 0.05,
                ..Metrics::default()
            },
            |cut| fonts.font(cut.font).metrics(size),
        );
        Self {
            size,
            metrics,
            height,
            baseline: (height - (metrics.ascent + metrics.descent)) / 2.0 + metrics.ascent,
        }
    }

    /// Ascent and descent.
    pub(super) fn reach(&self) -> (f64, f64) {
        (self.metrics.ascent.into(), self.metrics.descent.into())
    }
}

/// A styled word.
pub(super) struct Span {
    range: Range<usize>,
    /// The families to search, if it has its own.
    pub(super) choices: Option<Choices>,
    pub(super) weight: u16,
    pub(super) is_italic: bool,
    /// Its font size divided by the element's.
    pub(super) scale: f32,
    pub(super) inline: InlineBox,
    pub(super) color: Option<Rgba>,
    pub(super) is_underlined: bool,
    pub(super) is_struck_through: bool,
}

/// The fonts of a text and of its styled words.
pub(super) struct Spans {
    /// The families to search for the element's text.
    pub(super) choices: Choices,
    /// The element's own inline box, which every line contains.
    pub(super) strut: InlineBox,
    words: Vec<Span>,
}

impl Spans {
    /// `text` is that of the style's caption.
    pub(super) fn new(fonts: &mut Fonts, style: &TextStyle, text: &str) -> Self {
        let font = fonts.resolve(&style.font_family, style.font_url.as_deref());
        let cut = fonts.cut(font.family, style.weight(), style.is_italic());
        let strut = InlineBox::new(fonts, cut, style.font_size, style.leading);
        let forms = style.han_forms(text);
        let choices = fonts.choices(&font, forms);
        let mut words = Vec::new();
        for (range, word) in style.styled_ranges().into_iter().zip(&style.words) {
            let own = &word.style;
            let own_font = own
                .font_family
                .as_ref()
                .map(|name| fonts.resolve(name, None));
            let own_family = own_font.as_ref().map(|font| font.family);
            let weight = own.font_weight.unwrap_or(style.weight());
            let weight = if own.bold { weight.max(BOLD) } else { weight };
            let is_italic = style.is_italic() || own.italic;
            let cut = own_family.map_or(cut, |family| fonts.cut(family, weight, is_italic));
            let size = own.font_size.unwrap_or(style.font_size);
            let inline = InlineBox::new(fonts, cut, size, style.leading);
            words.push(Span {
                range,
                choices: own_font.map(|font| fonts.choices(&font, forms)),
                weight,
                is_italic,
                scale: inline.size / strut.size,
                inline,
                color: own.color,
                is_underlined: own.underline,
                is_struck_through: own.strikethrough,
            });
        }
        Self {
            choices,
            strut,
            words,
        }
    }

    /// The styled word at a byte of the text.
    pub(super) fn at(&self, byte: usize) -> Option<&Span> {
        let index = self.words.partition_point(|word| word.range.end <= byte);
        let word = self.words.get(index)?;
        word.range.contains(&byte).then_some(word)
    }

    /// Pixels by which the words at `bytes` extend their line above and below the strut.
    pub(super) fn growth(&self, bytes: impl Iterator<Item = usize>) -> (f32, f32) {
        let depth = |inline: &InlineBox| inline.height - inline.baseline;
        let mut above = 0.0_f32;
        let mut below = 0.0_f32;
        for word in bytes.filter_map(|byte| self.at(byte)) {
            above = above.max(word.inline.baseline - self.strut.baseline);
            below = below.max(depth(&word.inline) - depth(&self.strut));
        }
        (above, below)
    }

    /// `text` without the words that have their own family.
    pub(super) fn in_main_family(&self, text: &str) -> String {
        text.char_indices()
            .filter(|(byte, _)| self.at(*byte).is_none_or(|word| word.choices.is_none()))
            .map(|(_, character)| character)
            .collect()
    }
}
