//! Text that scrolls endlessly through its box.

use super::{Element, ElementKind, Text, TextAlign, TextWrap};
use crate::composition::Length;
use crate::composition::fields::css::Viewport;
use crate::composition::fields::numbers::Number;
use crate::composition::fields::object::object;
use crate::composition::fields::spelled::DISTANCE;

/// The characters at which text layout starts a paragraph.
const LINE_BREAKS: [char; 10] = [
    '\n', '\u{b}', '\u{c}', '\r', '\u{1c}', '\u{1d}', '\u{1e}', '\u{85}', '\u{2028}', '\u{2029}',
];

object! {
    /// The movement of a ticker.
    Marquee / MarqueeGiven = "marquee" {
        /// Speed to the left in pixels or viewport units per second, within ±100,000 pixels. A negative one moves to the right.
        speed: f64, required = Viewport(Number { min: -100_000.0, max: 100_000.0, above: false });
        /// Space between copies, in pixels or percent of the element's width. Defaults to 1 em.
        gap: Length, optional = DISTANCE;
    }
}

impl Element {
    pub(crate) fn marquee(&self) -> Option<&Marquee> {
        match &self.kind {
            ElementKind::Text(text) => text.style.marquee.as_ref(),
            _ => None,
        }
    }
}

impl Text {
    /// Sets what a marquee implies: one line that starts at the left edge, and is clipped to the box.
    pub(crate) fn apply_marquee(&mut self) {
        let style = &mut self.style;
        if style.marquee.is_none() {
            return;
        }
        let words = style.words.iter_mut().map(|styled| &mut styled.word);
        for text in style.text.iter_mut().chain(words) {
            *text = text.replace("\r\n", " ").replace(LINE_BREAKS, " ");
        }
        style.text_wrap = TextWrap::Nowrap;
        style.text_align = TextAlign::Left;
        self.visual.clip = true;
    }
}
