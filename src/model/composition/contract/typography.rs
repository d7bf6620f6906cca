//! What is written, and how.

use shaders::catalogue::Preset;

use super::names::{FontStyle, TextAlign, TextDecoration, TextWrap, VerticalAlign, WordStyle};
use crate::composition::fields::names::Choice;
use crate::composition::fields::nested::{List, Nested, Text};
use crate::composition::fields::numbers::{Bool, Integer, Number, Percent, Seconds};
use crate::composition::fields::object::object;
use crate::composition::fields::spelled::{COLOR, DISTANCE, NAME, URL};
use crate::composition::time::MediaTime;
use crate::composition::{Length, Rgba};

/// The weight that `bold` stands for.
const BOLD: u16 = 700;
/// Width of hollow letters' lines in em, where none is given.
const HOLLOW: f64 = 0.03;
/// What a marked word's plate has round it in em, across and down, where no padding is given.
const ROUND_WORDS: (f64, f64) = (0.16, 0.06);

object! {
    /// What is written, and how.
    TextStyle / TextStyleGiven = "style" {
        /// The text; a line feed breaks the line. It or `captions_url` is required.
        text: String, optional = Text;
        /// A file of captions, SRT or VTT, shown instead of `text` at its own times, which count from the element's
        /// `time`. With `word_animation`, its words are marked as they are spoken.
        captions_url: String, optional = URL;
        /// Family; an unknown one renders in Inter.
        font_family: String, or "\"Inter\"" = NAME;
        /// A font file to use instead: TrueType, OpenType, WOFF or WOFF2 of at most 64 MiB.
        font_url: String, optional = URL;
        /// Pixels per em.
        font_size: f64, or "16" = Number { min: 0.0, max: 8192.0, above: true };
        /// 400 is regular, 700 bold.
        font_weight: u16, or "400" = Integer { min: 100, max: 900 };
        /// bold means a weight of at least 700.
        font_style: FontStyle, or "\"normal\"" = Choice::<FontStyle>::NEW;
        /// Colour of the letters.
        text_color: Rgba, or "\"#ffffff\"" = COLOR;
        /// Across.
        text_align: TextAlign, or "\"center\"" = Choice::<TextAlign>::NEW;
        /// Down.
        vertical_align: VerticalAlign, or "\"middle\"" = Choice::<VerticalAlign>::NEW;
        /// A line along the text.
        text_decoration: TextDecoration, or "\"none\"" = Choice::<TextDecoration>::NEW;
        /// Pixels between letters.
        tracking: f64, or "0" = Number { min: -1000.0, max: 1000.0, above: false };
        /// Line height over font size.
        leading: f64, or "1.2" = Number { min: 0.0, max: 100.0, above: true };
        /// Whether long lines are broken.
        text_wrap: TextWrap, or "\"wrap\"" = Choice::<TextWrap>::NEW;
        /// Colour of the outline.
        stroke_color: Rgba, optional = COLOR;
        /// Width of the outline in em, as far as it is seen beside the letters.
        stroke_width: f64, or "0" = Number { min: 0.0, max: 10.0, above: false };
        /// Colour of the plate, or of the spoken word.
        background_color: Rgba, optional = COLOR;
        /// Opacity of the plate.
        background_opacity: f64, or "100" = Percent::FROM_ZERO;
        /// Room in the plate, across; per cent are of the shorter side of the box.
        x_padding: Length, or "0" = DISTANCE;
        /// Room in the plate, down; per cent are of the shorter side of the box.
        y_padding: Length, or "0" = DISTANCE;
        /// Draws a plate behind the lines. `border_radius` rounds it.
        background: bool, or "false" = Bool;
        /// Hollow letters: only their outline is drawn.
        stroke: bool, or "false" = Bool;
        /// Draws a shadow, soft and half black unless `shadow_color` and its fields say otherwise.
        shadow: bool, or "false" = Bool;
        /// Captions.
        word_animation: WordAnimation, optional = Nested::<WordAnimation>::NEW;
        /// How the text comes, by [one name](catalogue.md). An unknown one changes nothing, with a warning.
        animation_preset: String, optional = NAME;
    }

    /// Captions: words that are marked while they are spoken.
    WordAnimation / WordAnimationGiven = "word_animation" {
        /// What it looks like.
        style: WordStyle, required = Choice::<WordStyle>::NEW;
        /// When each word is spoken. Required, unless `captions_url` says it.
        words: Vec<Word>, or "[]" = List::<Word>::NEW;
    }

    /// A spoken word.
    Word / WordGiven = "word" {
        /// The word.
        text: String, required = Text;
        /// On the output's timeline.
        start: MediaTime, required = Seconds::MOMENT;
        /// On the output's timeline.
        end: MediaTime, required = Seconds::MOMENT;
    }
}

impl TextStyle {
    /// Weight of the letters, 100–900, with `bold` counted in.
    pub fn weight(&self) -> u16 {
        match self.font_style {
            FontStyle::Bold | FontStyle::BoldItalic => self.font_weight.max(BOLD),
            FontStyle::Normal | FontStyle::Italic => self.font_weight,
        }
    }

    /// Whether the letters are slanted.
    pub fn is_italic(&self) -> bool {
        matches!(self.font_style, FontStyle::Italic | FontStyle::BoldItalic)
    }

    /// How the text comes. `None`: it is there, or comes word by word.
    pub fn preset(&self) -> Option<&'static Preset> {
        let name = self.animation_preset.as_ref();
        let name = name.filter(|_| self.word_animation.is_none());
        Preset::called(name?)
    }

    /// Whether spoken words glow.
    pub fn glows(&self) -> bool {
        let animation = self.word_animation.as_ref();
        animation.is_some_and(|animation| animation.style == WordStyle::Glow)
    }

    /// Width in em of the line along the letters' edges, half of which lies outside of them; `None`: there is no line.
    pub fn outline(&self) -> Option<f64> {
        match self.stroke {
            true if self.stroke_width > 0.0 => Some(self.stroke_width),
            true => Some(HOLLOW),
            // The letter covers the inner half.
            false if self.stroke_color.is_some() && self.stroke_width > 0.0 => {
                Some(self.stroke_width * 2.0)
            }
            false => None,
        }
    }

    /// Pixels between the text and the edges of its plate, across and down, in a box of `size`.
    pub fn padding(&self, size: (f64, f64)) -> (f64, f64) {
        let shorter = size.0.min(size.1);
        (
            self.x_padding.pixels(shorter),
            self.y_padding.pixels(shorter),
        )
    }

    /// The same of the plate behind a marked word.
    pub fn word_padding(&self, size: (f64, f64)) -> (f64, f64) {
        let (across, down) = self.padding(size);
        let or_own = |given: f64, own: f64| {
            if given > 0.0 {
                given
            } else {
                own * self.font_size
            }
        };
        (or_own(across, ROUND_WORDS.0), or_own(down, ROUND_WORDS.1))
    }

    /// Pixels from the top of a box to that of its lines, which are `lines` pixels high together.
    pub fn top(&self, height: f64, lines: f64) -> f64 {
        match self.vertical_align {
            VerticalAlign::Top => 0.0,
            VerticalAlign::Middle => (height - lines) / 2.0,
            VerticalAlign::Bottom => height - lines,
        }
    }
}
