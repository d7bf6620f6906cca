//! What a text's glyph forms and direction depend on besides its own characters: its language, the cue around a page, and
//! the other cues.

use std::ops::Range;

use icu_locale_core::Locale;
use serde::{Deserialize, Serialize};
use unicode_bidi::BidiClass;

use super::{HanContext, HanForms, TextDirection, TextStyle};

/// The context of a text. The default changes nothing.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Writing {
    /// They apply unless the text is a Japanese or Korean sentence.
    pub(super) han_forms: Option<HanForms>,
    /// Whether `han_forms` are those of the spoken language, which the transcript then takes.
    pub(super) has_spoken_forms: bool,
    pub(super) has_rtl_language: bool,
    /// The base direction of the first lines, which end with line feeds.
    pub(super) lines: Vec<TextDirection>,
}

impl Writing {
    /// That of a text in the `spoken` language, or else in the composition's `locale`, which also supplies a missing script.
    pub fn of_locales(spoken: Option<&Locale>, locale: Option<&Locale>) -> Self {
        let outer = locale.and_then(|locale| HanForms::of_locale(locale, None));
        Self {
            han_forms: spoken.map_or(outer, |spoken| HanForms::of_locale(spoken, outer)),
            has_spoken_forms: spoken.and_then(HanForms::named_by).is_some(),
            has_rtl_language: spoken.or(locale).is_some_and(is_rtl),
            lines: Vec::new(),
        }
    }

    /// That of trimmed texts that are joined by line feeds.
    pub fn stacked<'a>(parts: impl Iterator<Item = (&'a str, &'a Self)>) -> Self {
        let mut stacked = Self::default();
        let mut count = 0;
        for (text, writing) in parts {
            stacked.han_forms = stacked.han_forms.or(writing.han_forms);
            stacked.has_rtl_language |= writing.has_rtl_language;
            if !writing.lines.is_empty() {
                stacked.lines.resize(count, TextDirection::Auto);
                stacked.lines.extend(&writing.lines);
            }
            count += text.split('\n').count();
        }
        stacked
    }
}

fn is_rtl(locale: &Locale) -> bool {
    const SCRIPTS: [&str; 6] = ["Adlm", "Arab", "Hebr", "Nkoo", "Syrc", "Thaa"];
    const LANGUAGES: [&str; 12] = [
        "ar", "ckb", "dv", "fa", "he", "ks", "ps", "sd", "syr", "ug", "ur", "yi",
    ];
    match locale.id.script {
        Some(script) => SCRIPTS.contains(&script.as_str()),
        None => LANGUAGES.contains(&locale.id.language.as_str()),
    }
}

/// The directions of a text's letters.
#[derive(Clone, Copy)]
struct Letters {
    /// `Auto` without letters.
    first: TextDirection,
    is_mixed: bool,
}

impl Letters {
    fn of(text: &str) -> Self {
        let mut directions = text
            .chars()
            .filter_map(|one| match unicode_bidi::bidi_class(one) {
                BidiClass::L => Some(TextDirection::Ltr),
                BidiClass::R | BidiClass::AL => Some(TextDirection::Rtl),
                _ => None,
            });
        let first = directions.next().unwrap_or(TextDirection::Auto);
        Self {
            first,
            is_mixed: directions.any(|other| other != first),
        }
    }
}

/// The number of words in each direction.
#[derive(Debug, Clone, Copy, Default, Serialize)]
struct Words {
    ltr: usize,
    rtl: usize,
}

impl Words {
    fn of<'a>(texts: impl IntoIterator<Item = &'a str>) -> Self {
        let mut words = Self::default();
        for word in texts.into_iter().flat_map(str::split_whitespace) {
            match Letters::of(word).first {
                TextDirection::Ltr => words.ltr += 1,
                TextDirection::Rtl => words.rtl += 1,
                TextDirection::Auto => {}
            }
        }
        words
    }
}

/// What all cues of a file, a transcript or a paged text say about its language.
#[derive(Clone, Copy, Serialize, Debug)]
pub struct FileContext {
    han: HanContext,
    words: Words,
}

impl FileContext {
    /// `style` is that of the element.
    pub fn new(cues: &[String], style: &TextStyle) -> Self {
        Self {
            han: HanContext::new(cues, style.writing.han_forms),
            words: Words::of(cues.iter().map(String::as_str)),
        }
    }

    /// The direction of a `cue` with mixed letters, if the other cues decide that. An only cue has its sentences instead.
    fn direction_of(self, cue: &str) -> Option<TextDirection> {
        let own = Words::of([cue]);
        let ltr = self.words.ltr.saturating_sub(own.ltr);
        let rtl = self.words.rtl.saturating_sub(own.rtl);
        let has_sentences = || {
            let inner = cue.trim_matches(|one: char| !one.is_alphanumeric());
            inner.contains(['\n', '.', '!', '?', '؟'])
        };
        if rtl > ltr || ltr == 0 && own.rtl > own.ltr && has_sentences() {
            return Some(TextDirection::Rtl);
        }
        // Latin names can outnumber the other words of a right-to-left cue, so the reverse takes more evidence.
        (ltr > 2 * (rtl + 1) && own.ltr > own.rtl).then_some(TextDirection::Ltr)
    }
}

/// A cue, from which its pages take their [`Writing`].
#[derive(Debug)]
pub struct CueContext<'a> {
    text: &'a str,
    /// Without `lines`.
    whole: Writing,
    /// The byte offset and the direction of each line. Empty: the cue has no right-to-left letter.
    lines: Vec<(usize, TextDirection)>,
}

impl<'a> CueContext<'a> {
    /// `style` is that of the element.
    pub fn new(text: &'a str, style: &TextStyle, file: FileContext) -> Self {
        let mut whole = style.writing.clone();
        whole.has_spoken_forms = false;
        whole.han_forms = file.han.forms_of(text);
        let letters = Letters::of(text);
        let direction = match letters.first {
            _ if letters.is_mixed && whole.has_rtl_language => TextDirection::Rtl,
            first if letters.is_mixed => file.direction_of(text).unwrap_or(first),
            first => first,
        };
        let mut lines = Vec::new();
        if letters.is_mixed || direction == TextDirection::Rtl {
            let mut offset = 0;
            for line in text.split('\n') {
                let own = Letters::of(line);
                let keeps_own = !own.is_mixed && own.first != TextDirection::Auto;
                lines.push((offset, if keeps_own { own.first } else { direction }));
                offset += line.len() + 1;
            }
        }
        Self { text, whole, lines }
    }

    /// That of the bytes `page`, when they are trimmed.
    pub fn of_page(&self, page: Range<usize>) -> Writing {
        let text = &self.text[page.clone()];
        let start = page.end - text.trim_start().len();
        let first = self.lines.partition_point(|(offset, _)| *offset <= start);
        let lines = self.lines[first.saturating_sub(1)..]
            .iter()
            .zip(text.trim().split('\n'));
        Writing {
            lines: lines.map(|((_, direction), _)| *direction).collect(),
            ..self.whole.clone()
        }
    }
}

impl TextStyle {
    /// The forms of the Han characters in `text`, which is that of its caption.
    pub fn han_forms(&self, text: &str) -> Option<HanForms> {
        HanForms::of_text(text, self.writing.han_forms)
    }

    /// The Chinese script that the tag in `language` asks for.
    pub fn transcript_forms(&self) -> Option<HanForms> {
        let writing = &self.writing;
        writing.han_forms.filter(|_| writing.has_spoken_forms)
    }

    /// The base direction of the bytes `paragraph` of its caption's `text`. With `Auto`, the first letter decides.
    pub fn paragraph_direction(&self, text: &str, paragraph: Range<usize>) -> TextDirection {
        if self.text_direction != TextDirection::Auto {
            return self.text_direction;
        }
        let writing = &self.writing;
        let line = text[..paragraph.start]
            .matches('\n')
            .take(writing.lines.len())
            .count();
        match writing.lines.get(line) {
            Some(direction) => *direction,
            None if writing.has_rtl_language && Letters::of(&text[paragraph]).is_mixed => {
                TextDirection::Rtl
            }
            None => TextDirection::Auto,
        }
    }
}
