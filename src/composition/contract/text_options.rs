//! Counters, word styles and the layout options of a text.

use super::inner_keyframes::CounterKeyframes;
use crate::fields::adapters::{Replaceable, Synonym};
use crate::fields::animated::Curves;
use crate::fields::names::{Choice, names};
use crate::fields::nested::Nested;
use crate::fields::numbers::{Bool, Integer, Number, Seconds};
use crate::fields::object::object;
use crate::fields::spelled::{COLOR, NAME};
use crate::time::MediaTime;
use crate::{Curve, Rgba};

pub(super) const VALUE: Number = Number {
    min: -1e15,
    max: 1e15,
    above: false,
};

names! {
    /// The shape of a text's background.
    BackgroundStyle {
        /// One rectangle.
        Block = "block";
        /// A rounded rectangle per line.
        LineRound = "line_round";
        /// A rectangle per line.
        LineHard = "line_hard";
    }

    /// The base direction of paragraphs.
    TextDirection {
        /// That of the first strongly directional character.
        Auto = "auto";
        /// Left to right.
        Ltr = "ltr";
        /// Right to left.
        Rtl = "rtl";
    }

    /// The handling of text that is larger than its box.
    TextFit {
        /// It overflows.
        None = "none";
        /// Its font size is reduced.
        Shrink = "shrink";
    }

    /// The handling of a word that is wider than its box.
    OverflowWrap {
        /// It stays in one line.
        Normal = "normal";
        /// It breaks between graphemes.
        Anywhere = "anywhere";
    }

    /// Where captions appear.
    CaptionsOutput {
        /// Burned into the frames.
        Video = "video";
        /// In the render's subtitle file.
        File = "file";
        /// In the frames and in the file.
        Both = "both";
    }

    /// Where the pages of captions end.
    PageBreaks {
        /// After `max_words` words.
        Words = "words";
        /// Also after each clause.
        Punctuation = "punctuation";
        /// After each clause, whose pages have similar numbers of words.
        Balanced = "balanced";
    }

    /// The notation of a counter.
    CounterFormat {
        /// A decimal number.
        Number = "number";
        /// Minutes and seconds.
        Minutes = "mm:ss";
        /// Hours, minutes and seconds.
        Hours = "hh:mm:ss";
    }

    /// Case conversion.
    TextTransform {
        /// As written.
        None = "none";
        /// Upper case.
        Uppercase = "uppercase";
        /// Lower case.
        Lowercase = "lowercase";
    }
}

object! {
    /// An animated number.
    Counter / CounterGiven = "counter" {
        /// Initial value, within ±10¹⁵.
        from_value: f64, or "0" = VALUE;
        /// Final value, within ±10¹⁵. Required without `keyframes`.
        to_value: f64, implied = Replaceable(VALUE, || Some(0.0));
        /// Decimal places, 0 to 10. Halves are rounded away from zero. If it is absent, values that are not computed keep up to two
        /// decimals, except in a clock or a `stepped` counter.
        decimals: u8, or "0" = Integer { min: 0, max: 10 };
        /// Text before the number, up to 255 characters. A minus sign precedes a currency symbol: `-$50`.
        prefix: String, optional = Synonym { kind: NAME, spelling: "", meaning: None };
        /// Text after the number, up to 255 characters.
        suffix: String, optional = Synonym { kind: NAME, spelling: "", meaning: None };
        /// Easing curve.
        easing: Curve, or "\"linear\"" = Curves;
        /// Start of the count, in seconds from the element's start.
        start_time: MediaTime, or "0" = Seconds::MOMENT;
        /// Duration of the count in seconds. By default it ends on the element's last frame in the output, and only a clock or a
        /// `stepped` count can outlast that.
        length: MediaTime, optional = Seconds::LENGTH;
        /// Text between groups of three digits, such as `","` or a space.
        thousands_separator: String, optional = Synonym { kind: NAME, spelling: "", meaning: None };
        /// Text before the decimal places.
        decimal_separator: String, or "\".\"" = NAME;
        /// `mm:ss` and `hh:mm:ss` show the value as a time in seconds.
        format: CounterFormat, or "\"number\"" = Choice::<CounterFormat>::NEW;
        /// Gives every value, the first and last included, an equal share of the count, as in a 3-2-1 countdown.
        stepped: bool, or "false" = Bool;
        /// Uses the separators, grouping and digits of the composition's `locale`, instead of `thousands_separator` and
        /// `decimal_separator`.
        localized: bool, or "false" = Bool;
        /// Animates the value through several stops, instead of from `from_value` to `to_value`.
        keyframes: CounterKeyframes, optional = Nested::<CounterKeyframes>::NEW;
    } derived {
        /// The composition's `locale`, if the counter is `localized`.
        locale: Option<String>;
    }

    /// A word with its own style.
    StyledWord / StyledWordGiven = "styled_word" {
        /// A word or phrase of the text, up to 255 characters.
        word: String, required = NAME;
        /// Start time in seconds, for the client's own use: the style always applies.
        start: MediaTime, optional = Seconds::MOMENT;
        /// End time in seconds, for the client's own use.
        end: MediaTime, optional = Seconds::MOMENT;
        /// Differences from the element's style.
        style: Emphasis, or "{}" = Nested::<Emphasis>::NEW;
    }

    /// The style of one word.
    Emphasis / EmphasisGiven = "word_style" {
        /// Text colour in CSS notation.
        color: Rgba, optional = COLOR;
        /// Raises the font weight to at least 700.
        bold: bool, or "false" = Bool;
        /// Uses the italic face.
        italic: bool, or "false" = Bool;
        /// Underlines the word.
        underline: bool, or "false" = Bool;
        /// Font size in pixels per em, greater than 0 and at most 8192.
        font_size: f64, optional = super::typography::FONT_SIZE;
        /// Font family name. Overrides the element's `font_family` and `font_url`.
        font_family: String, optional = Synonym { kind: NAME, spelling: "", meaning: None };
        /// Font weight, 100 to 900. Overrides the element's `font_weight` and a bold `font_style`.
        font_weight: u16, optional = Integer { min: 100, max: 900 };
        /// Strikes the word through.
        strikethrough: bool, or "false" = Bool;
    }
}
