//! Text that scrolls endlessly through its box.

use super::{Element, ElementKind, Text, TextAlign, TextDirection, TextStyle, TextWrap};
use crate::Length;
use crate::fields::css::Viewport;
use crate::fields::names::{Choice, names};
use crate::fields::numbers::Number;
use crate::fields::object::object;
use crate::fields::spelled::DISTANCE;

/// The characters at which text layout starts a paragraph.
const LINE_BREAKS: [char; 10] = [
    '\n', '\u{b}', '\u{c}', '\r', '\u{1c}', '\u{1d}', '\u{1e}', '\u{85}', '\u{2028}', '\u{2029}',
];

names! {
    /// Where a marquee with a positive speed moves.
    MarqueeDirection {
        /// To the left.
        Left = "left";
        /// So that the words enter in reading order.
        Auto = "auto";
    }
}

object! {
    /// The movement of a ticker.
    Marquee / MarqueeGiven = "marquee" {
        /// Speed in pixels or viewport units per second, within ±100,000 pixels. A negative one reverses `direction`.
        speed: f64, required = Viewport(Number { min: -100_000.0, max: 100_000.0, above: false });
        /// Space between copies, in pixels or percent of the element's width. Defaults to 1 em.
        gap: Length, optional = DISTANCE;
        /// Where the text moves. `auto` follows `text_direction`: right-to-left text moves to the right.
        direction: MarqueeDirection, or "\"left\"" = Choice::<MarqueeDirection>::NEW;
    }
}

impl Marquee {
    /// Pixels per second to the left, for a text of this style.
    pub fn velocity(&self, style: &TextStyle) -> f64 {
        if self.direction == MarqueeDirection::Auto && is_right_to_left(style) {
            -self.speed
        } else {
            self.speed
        }
    }

    /// Whether the line starts at the right edge instead of the left one.
    pub fn starts_at_right(&self, style: &TextStyle) -> bool {
        self.velocity(style) <= 0.0 && is_right_to_left(style)
    }
}

fn is_right_to_left(style: &TextStyle) -> bool {
    match style.text_direction {
        TextDirection::Ltr => false,
        TextDirection::Rtl => true,
        TextDirection::Auto => {
            let text = style.text.as_deref().unwrap_or_default();
            style.paragraph_direction(text, 0..text.len()) == TextDirection::Rtl
                || unicode_bidi::get_base_direction(text) == unicode_bidi::Direction::Rtl
        }
    }
}

impl Element {
    /// The `marquee` of a text.
    pub fn marquee(&self) -> Option<&Marquee> {
        match &self.kind {
            ElementKind::Text(text) => text.style.marquee.as_ref(),
            _ => None,
        }
    }
}

impl Text {
    /// Sets what a marquee implies: one left-aligned line that is clipped to the box.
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
