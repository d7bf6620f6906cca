//! What is written, and how.

use shaders::catalogue::Preset;

use super::names::{FontStyle, TextAlign, TextDecoration, TextWrap, VerticalAlign, WordStyle};
use super::spans::TextSpan;
use super::text_marquee::Marquee;
use super::{
    BackgroundStyle, CaptionsOutput, Counter, OverflowWrap, PageBreaks, StyledWord, TextDirection,
    TextFit, TextTransform,
};
use crate::fields::adapters::{Anything, Array, Synonym};
use crate::fields::css::Viewport;
use crate::fields::names::Choice;
use crate::fields::nested::{List, Nested, Text};
use crate::fields::numbers::{Bool, BoolBesideColor, Integer, Number, Percent, Seconds};
use crate::fields::object::object;
use crate::fields::references::{CLIP_ID, MEDIA_URL};
use crate::fields::spelled::{COLOR, DISTANCE, NAME, Spelled, TEXT_LANGUAGE};
use crate::time::MediaTime;
use crate::{Length, Rgba, Writing};

/// The weight that `bold` stands for.
const BOLD: u16 = 700;
/// Width of hollow letters' lines in em, where none is given.
const HOLLOW: f64 = 0.03;
/// What a marked word's plate has round it in em, across and down, where no padding is given.
const ROUND_WORDS: (f64, f64) = (0.16, 0.06);

pub(super) const FONT_SIZE: Viewport<Number> = Viewport(Number {
    min: 0.0,
    max: 8192.0,
    above: true,
});

pub(super) const WORD_BOOST: Array<Spelled<String>> = Array {
    of: NAME,
    min: 0,
    max: 100,
};

pub(super) const TRACKING: Viewport<Number> = Viewport(Number {
    min: -1000.0,
    max: 1000.0,
    above: false,
});

object! {
    /// Content and typography of a text element.
    TextStyle / TextStyleGiven = "style" {
        /// Text to draw; `\n` starts a new line, and an empty text draws nothing. Required unless `spans`, `captions_url`,
        /// `transcript_source` or `counter` is set.
        text: String, optional = Text;
        /// URL of an SRT, VTT or ASS subtitle file to burn in instead of `text`. Cue times are relative to the element's
        /// `time`. Add `word_animation` to highlight each word as it is spoken.
        captions_url: String, optional = MEDIA_URL;
        /// ID of a video or audio element whose speech is transcribed and shown as captions instead of `text`. Implies
        /// `follow`, and changes the default style to large, bold, outlined text in the lower third.
        transcript_source: String, optional = CLIP_ID;
        /// Language, such as `en` or `zh-TW`, which replaces `locale` for glyph forms, direction and case. With
        /// `transcript_source` it is the spoken one, detected by default; `zh-CN` and `zh-TW` also choose the script.
        language: String, optional = TEXT_LANGUAGE;
        /// Up to 100 names and terms whose spelling the transcription should prefer.
        word_boost: Vec<String>, or "[]" = WORD_BOOST;
        /// What is said in `transcript_source`. The captions get its words and punctuation, at the transcript's times.
        script: String, optional = Text;
        /// Parses Markdown and tags in `script`, and leaves out its labels and directions unless they are heard.
        markup: bool, or "false" = Bool;
        /// ID of a video or audio element. The times of `captions_url` or `word_animation.words` are then in its source
        /// time, and follow its position, trim, cuts, speed and loops. Words that are cut disappear. A caption file
        /// defaults to the only clip with cuts, if `remove_silence` alone makes them; `""` follows none.
        follow: String, optional = Synonym { kind: CLIP_ID, spelling: "", meaning: None };
        /// Font family, a face such as `Montserrat-Bold`, or a CSS list such as `Lato, sans-serif`. If none of them is installed,
        /// the render fails with `font_not_installed`. A blank one is absent.
        font_family: String, or "\"Inter\"" = Synonym { kind: NAME, spelling: "", meaning: None };
        /// URL of a TrueType, OpenType, WOFF or WOFF2 font of up to 64 MiB. Overrides `font_family`.
        font_url: String, optional = MEDIA_URL;
        /// Font size in pixels per em, greater than 0 and at most 8192; or in viewport units, such as `"5vmin"`.
        font_size: f64, or "16" = FONT_SIZE;
        /// Font weight, 100 to 900: 400 is regular, 700 is bold.
        font_weight: u16, or "400" = Integer { min: 100, max: 900 };
        /// Font style. `bold` and `bolditalic` raise `font_weight` to at least 700.
        font_style: FontStyle, or "\"normal\"" = Choice::<FontStyle>::NEW;
        /// Text fill colour, in CSS notation. The default turns black on a light background.
        text_color: Rgba, or "\"#ffffff\"" = COLOR;
        /// Horizontal alignment of the text in its box.
        text_align: TextAlign, or "\"center\"" = Choice::<TextAlign>::NEW;
        /// Vertical alignment of the text in its box.
        vertical_align: VerticalAlign, or "\"middle\"" = Choice::<VerticalAlign>::NEW;
        /// Underline or strikethrough.
        text_decoration: TextDecoration, or "\"none\"" = Choice::<TextDecoration>::NEW;
        /// Extra letter spacing in pixels, -1000 to 1000.
        tracking: f64, or "0" = TRACKING;
        /// Line height as a multiple of `font_size`, greater than 0 and at most 100.
        leading: f64, or "1.2" = Number { min: 0.0, max: 100.0, above: true };
        /// Line wrapping: `wrap` breaks lines at the box width, `nowrap` only at `\n`. `balance` wraps into lines of similar
        /// length.
        text_wrap: TextWrap, or "\"wrap\"" = Choice::<TextWrap>::NEW;
        /// Outline colour, in CSS notation. Without `word_animation`, it implies a `stroke_width` of 0.05.
        stroke_color: Rgba, optional = COLOR;
        /// Visible outline width in em (not pixels), 0 to 10: 0.05 is 5% of `font_size`. Without
        /// `word_animation`, it implies a black `stroke_color`.
        stroke_width: f64, or "0" = Number { min: 0.0, max: 10.0, above: false };
        /// Colour of the text background (default black), in CSS notation. It implies `background`, except with
        /// `word_animation`, whose highlight it otherwise colours.
        background_color: Rgba, optional = COLOR;
        /// Opacity of the text background or word highlight box in percent, 0 to 100.
        background_opacity: f64, or "100" = Percent::FROM_ZERO;
        /// Horizontal padding of the text background, in pixels or percent of the box's shorter side.
        x_padding: Length, or "0" = DISTANCE;
        /// Vertical padding of the text background, in pixels or percent of the box's shorter side.
        y_padding: Length, or "0" = DISTANCE;
        /// Draws a background behind the text, rounded by `border_radius`. Not allowed with `stroke`.
        background: bool, or "false" = BoolBesideColor("background_color, with \"background\": true");
        /// Draws hollow text: the outline without the fill. For filled text with an outline, set only `stroke_color`
        /// and `stroke_width`.
        stroke: bool, or "false" = BoolBesideColor("stroke_color, with stroke_width");
        /// Draws a soft drop shadow in 50% black. Setting `shadow_color` replaces it with a custom shadow.
        /// Not allowed with `stroke`.
        shadow: bool, or "false" = BoolBesideColor("shadow_color");
        /// Word-by-word (karaoke) caption animation.
        word_animation: WordAnimation, optional = Nested::<WordAnimation>::NEW;
        /// Name of a per-character text animation, such as `typewriter`; `GET /v1/capabilities` lists them. An unknown
        /// name is rejected, and a blank one is absent.
        animation_preset: String, optional = Synonym { kind: NAME, spelling: "", meaning: None };
        /// Styles of up to 5,000 words of `text`, in text order. On captions from a file or from speech, each entry styles
        /// every match.
        words: Vec<StyledWord>, or "[]" = Array { of: Nested::<StyledWord>::NEW, min: 0, max: 5000 };
        /// An animated number, which replaces `text`.
        counter: Counter, optional = Nested::<Counter>::NEW;
        /// Uses digits of equal width, if the font has them (OpenType `tnum`).
        tabular_numbers: bool, or "false" = Bool;
        /// With `background`: one rectangle behind the text, or a rounded or square one behind each line.
        background_style: BackgroundStyle, or "\"block\"" = Choice::<BackgroundStyle>::NEW;
        /// Base direction of each paragraph. `auto` takes it from the first letter, the cues and the language.
        text_direction: TextDirection, or "\"auto\"" = Choice::<TextDirection>::NEW;
        /// `shrink` lowers `font_size` until the text, with its background and outline, fits its box. If the field is
        /// absent, only a text that would leave the canvas shrinks.
        text_fit: TextFit, or "\"none\"" = Choice::<TextFit>::NEW;
        /// Smallest font size to which a text shrinks, in pixels, greater than 0 and at most 8192.
        min_font_size: f64, or "8" = FONT_SIZE;
        /// Case conversion, by the rules of `language` or the composition's `locale`.
        text_transform: TextTransform, or "\"none\"" = Choice::<TextTransform>::NEW;
        /// Seconds to skip at the start of the `captions_url` file. Not allowed with `follow`.
        in_point: MediaTime, or "0" = Seconds::MOMENT;
        /// Shows each cue, or the words of `word_animation`, in pages of this many words, 1 to 1000.
        max_words: u16, optional = Integer { min: 1, max: 1000 };
        /// `punctuation` also ends a page with each clause. It is the default with `script` and for captions of `speech`;
        /// otherwise the default is `words`. `balanced` is `punctuation` with even pages: 3 + 1 words become 2 + 2.
        page_breaks: PageBreaks, optional = Choice::<PageBreaks>::NEW;
        /// Where the captions of `captions_url` or `transcript_source` appear: in the video, in a subtitle file, or in both.
        captions_output: CaptionsOutput, or "\"video\"" = Choice::<CaptionsOutput>::NEW;
        /// Not supported: use `shadow_color` and `shadow_blur`.
        glow: bool, optional = Anything, unsupported;
        /// Width at which a box with `"width": "auto"` wraps, in pixels or percent of the canvas width. With it, `width`
        /// defaults to `"auto"`.
        max_width: Length, optional = DISTANCE;
        /// `anywhere` breaks a word that is wider than the box, such as a URL, as in CSS. It does not apply to `nowrap`.
        overflow_wrap: OverflowWrap, or "\"normal\"" = Choice::<OverflowWrap>::NEW;
        /// Up to 5,000 styled parts that are joined exactly, instead of `text` and `words`.
        spans: Vec<TextSpan>, optional = Array { of: Nested::<TextSpan>::NEW, min: 0, max: 5000 };
        /// Repeats the text in one line that scrolls through the element's box, as a ticker.
        marquee: Marquee, optional = Nested::<Marquee>::NEW;
    } derived {
        /// Pixels left and right of the lines that a fitted box reserves for the background and the outline.
        x_inset: f64;
        /// The same above and below the lines.
        y_inset: f64;
        /// Whether `words` holds the request's `spans`, which cover the whole text.
        has_spans: bool;
        /// Its `language` or the composition's `locale`, if that affects `text_transform`.
        case_locale: Option<String>;
        /// What its language, and the cue of a page, decide about glyph forms and direction.
        writing: Writing;
    }

    /// Word-by-word (karaoke) caption animation.
    WordAnimation / WordAnimationGiven = "word_animation" {
        /// How each word is highlighted or revealed.
        style: WordStyle, required = Choice::<WordStyle>::NEW;
        /// Word timings, in text order. Required with `text`; not allowed with `captions_url` or `transcript_source`.
        words: Vec<Word>, or "[]" = List::<Word>::NEW;
        /// Highlight colour of the styles `color`, `box` and `glow`, in CSS notation.
        color: Rgba, optional = COLOR;
    }

    /// A caption word and its timing.
    Word / WordGiven = "word" {
        /// The word, as it appears in the element's `text`.
        text: String, required = Text;
        /// Start time in seconds on the output timeline; from the element's start if that is relative or in a scene. With
        /// `follow`, it is in source time.
        start: MediaTime, required = Seconds::MOMENT;
        /// End time in seconds, measured like `start` and not before it.
        end: MediaTime, required = Seconds::MOMENT;
    }
}

impl TextStyle {
    /// The field from which its cues come, if it has no text of its own.
    pub fn cue_field(&self) -> Option<&'static str> {
        let file = self.captions_url.as_ref().map(|_| "captions_url");
        file.or(self.transcript_source.as_ref().map(|_| "transcript_source"))
    }

    /// Whether its cues belong in the render's subtitle file.
    pub fn exports_cues(&self) -> bool {
        self.captions_output != CaptionsOutput::Video
    }

    /// Whether it shows several cues or pages in turn.
    pub fn has_pages(&self) -> bool {
        self.cue_field().is_some()
            || self.word_animation.is_some()
                && (self.page_words().is_some() || self.follow.is_some())
    }

    /// The most words on a page, if it is paged.
    pub fn page_words(&self) -> Option<u16> {
        self.max_words
            .or(self.breaks_at_clauses().then_some(u16::MAX))
    }

    /// Whether pages end at punctuation.
    pub fn breaks_at_clauses(&self) -> bool {
        matches!(
            self.page_breaks,
            Some(PageBreaks::Punctuation | PageBreaks::Balanced)
        )
    }

    /// Its script, unless that is blank.
    pub fn given_script(&self) -> Option<&str> {
        self.script
            .as_deref()
            .filter(|script| !script.trim().is_empty())
    }

    /// The same style without the fields that only say where its words and their times come from, or go.
    pub fn without_origin(&self) -> Self {
        let mut style = Self {
            captions_url: None,
            captions_output: CaptionsOutput::Video,
            transcript_source: None,
            language: None,
            word_boost: Vec::new(),
            script: None,
            markup: false,
            follow: None,
            ..self.clone()
        };
        style.writing.has_spoken_forms = false;
        style
    }

    /// Weight of the letters, 100–900, with `bold` counted in.
    pub fn weight(&self) -> u16 {
        match self.font_style {
            FontStyle::Bold | FontStyle::BoldItalic => self.font_weight.max(BOLD),
            FontStyle::Normal | FontStyle::Italic => self.font_weight,
        }
    }

    /// The largest font size of the text and its styled words.
    pub fn largest_font_size(&self) -> f64 {
        let sizes = self.words.iter().filter_map(|word| word.style.font_size);
        sizes.fold(self.font_size, f64::max)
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
            VerticalAlign::Top => self.y_inset,
            VerticalAlign::Middle => (height - lines) / 2.0,
            VerticalAlign::Bottom => height - lines - self.y_inset,
        }
    }
}
