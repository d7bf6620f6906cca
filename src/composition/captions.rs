//! Which part of a text each spoken word is.

use std::borrow::Cow;
use std::ops::Range;

use icu_casemap::CaseMapper;
use icu_locale_core::langid;
use icu_normalizer::ComposingNormalizerBorrowed;
use unicode_segmentation::UnicodeSegmentation as _;

use super::locale::parse_locale;
use super::{StyledWord, TextStyle, TextTransform, Word};

/// A text as it is written while words of it are marked.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Caption<'a> {
    /// The text, with line feeds alone between its lines.
    pub text: Cow<'a, str>,
    /// Where each word lies in it; empty where a word has nothing to see.
    pub words: Vec<Range<usize>>,
    /// Whether the words are those of the element's own text. If not, they take its place.
    pub is_own_text: bool,
}

impl TextStyle {
    /// What is written, and where the words of `word_animation` lie in it.
    pub fn caption(&self) -> Caption<'_> {
        let mut caption = self.untransformed_caption();
        if let Some(text) = self.convert_case(&caption.text, &mut caption.words) {
            caption.text = text.into();
        }
        caption
    }

    /// The byte ranges of `words` in the text of [`Self::caption`], up to the first word that is not found.
    pub fn styled_ranges(&self) -> Vec<Range<usize>> {
        if self.words.is_empty() {
            return Vec::new();
        }
        let text = self.untransformed_caption().text;
        let mut ranges = if self.has_spans {
            self.span_ranges(&text)
        } else {
            find_styled(&text, &self.words)
        };
        self.convert_case(&text, &mut ranges);
        ranges
    }

    fn untransformed_caption(&self) -> Caption<'_> {
        let text = self.text.as_deref().unwrap_or_default();
        let text = if text.contains('\r') {
            Cow::Owned(text.replace("\r\n", "\n").replace('\r', "\n"))
        } else {
            Cow::Borrowed(text)
        };
        let words = self
            .word_animation
            .as_ref()
            .map(|animation| &*animation.words);
        let words = words.unwrap_or_default();
        if let Some(words) = find(&text, words) {
            return Caption {
                text,
                words,
                is_own_text: true,
            };
        }
        // Some recognisers put the space before each word, and none before a word's further pieces.
        let has_spaces = words.iter().any(|word| word.text.starts_with(' '));
        let mut text = String::new();
        let words = words.iter().map(|word| {
            if !text.is_empty() && (!has_spaces || word.text.starts_with(' ')) {
                text.push(' ');
            }
            let start = text.len();
            text.push_str(word.text.trim());
            start..text.len()
        });
        let words = words.collect();
        Caption {
            text: text.into(),
            words,
            is_own_text: false,
        }
    }

    /// Converts `text`, if at all, and moves its byte `ranges` along: a character's length may change.
    fn convert_case(&self, text: &str, ranges: &mut [Range<usize>]) -> Option<String> {
        if self.text_transform == TextTransform::None {
            return None;
        }
        let locale = self.case_locale.as_deref().and_then(parse_locale);
        let mapper = CaseMapper::new();
        // The Greek rules drop the accents of Greek capitals, and equal the default for all other letters.
        let upper = |text: &str| {
            mapper
                .uppercase_to_string(text, &langid!("el"))
                .into_owned()
        };
        let convert = |text: &str| match (self.text_transform, &locale) {
            (TextTransform::Uppercase, Some(locale)) => {
                upper(&mapper.uppercase_to_string(text, &locale.id))
            }
            (TextTransform::Uppercase, None) => upper(text),
            (_, Some(locale)) => mapper.lowercase_to_string(text, &locale.id).into_owned(),
            (_, None) => text.to_lowercase(),
        };
        // The form of a letter depends on its neighbours; the number of graphemes that it becomes does not.
        let converted = convert(text);
        let mut starts = converted
            .grapheme_indices(true)
            .map(|(at, _)| at)
            .peekable();
        let mut offsets = vec![converted.len(); text.len() + 1];
        for (at, grapheme) in text
            .grapheme_indices(true)
            .take_while(|_| !ranges.is_empty())
        {
            offsets[at..at + grapheme.len()]
                .fill(starts.peek().copied().unwrap_or(converted.len()));
            starts
                .by_ref()
                .take(convert(grapheme).graphemes(true).count())
                .for_each(drop);
        }
        for range in ranges {
            *range = offsets[range.start]..offsets[range.end];
        }
        Some(converted)
    }
}

/// Matches whole words in order, ignoring case. Punctuation is included where the word has it too.
fn find_styled(text: &str, words: &[StyledWord]) -> Vec<Range<usize>> {
    let all = letters(text);
    let bounds: Vec<usize> = text
        .split_word_bound_indices()
        .map(|(at, _)| at)
        .chain([text.len()])
        .collect();
    let mut position = 0;
    let ranges = words.iter().map_while(|styled| {
        let word = styled.word.trim();
        let own = letters(word);
        if own.is_empty() {
            position += text[position..].find(word)? + word.len();
            return Some(position - word.len()..position);
        }
        let mut candidates = all.partition_point(|(at, _)| *at < position)..all.len();
        let (start, end) = candidates.find_map(|first| {
            let found = all.get(first..first + own.len())?;
            let start = found
                .iter()
                .zip(&own)
                .all(|(a, b)| a.1 == b.1)
                .then_some(found[0].0)?;
            let last = found.last()?.0;
            let end = *bounds.get(bounds.partition_point(|bound| *bound <= last))?;
            let is_whole = bounds.binary_search(&start).is_ok()
                && all.get(first + own.len()).is_none_or(|next| next.0 >= end);
            is_whole.then_some((start, end))
        })?;
        let leading = word.split(char::is_alphanumeric).next()?;
        let trailing = word.rsplit(char::is_alphanumeric).next()?;
        let start = text[position..start]
            .strip_suffix(leading)
            .map_or(start, |before| position + before.len());
        position = text[end..]
            .strip_prefix(trailing)
            .map_or(end, |after| text.len() - after.len());
        Some(start..position)
    });
    ranges.collect()
}

/// Letters and digits in lower case, each with the byte at which its cluster begins.
fn letters(text: &str) -> Vec<(usize, char)> {
    let normalizer = ComposingNormalizerBorrowed::new_nfc();
    let mut letters = Vec::with_capacity(text.len());
    // A letter and the marks on it are composed together.
    let mut start = 0;
    let ends = text
        .char_indices()
        .skip(1)
        .filter(|(_, c)| c.is_alphanumeric() || c.is_whitespace());
    for end in ends.map(|(at, _)| at).chain([text.len()]) {
        let composed = normalizer.normalize(&text[start..end]);
        let lower = composed.chars().flat_map(char::to_lowercase);
        // Both ways in which these are written count as one.
        let lower = lower.flat_map(|c| match c {
            'ß' => vec!['s', 's'],
            'ς' => vec!['σ'],
            c => vec![c],
        });
        letters.extend(lower.filter(|c| c.is_alphanumeric()).map(|c| (start, c)));
        start = end;
    }
    letters
}

/// The words one after the other in `text`, each with the marks that touch it. `None`: one of them is not there.
fn find(text: &str, words: &[Word]) -> Option<Vec<Range<usize>>> {
    let letters = letters(text);
    let mut next = 0;
    let mut found: Vec<Range<usize>> = Vec::with_capacity(words.len());
    for word in words {
        let wanted: Vec<char> = self::letters(&word.text)
            .into_iter()
            .map(|(_, c)| c)
            .collect();
        let last = found.last().map_or(0, |last| last.end);
        if wanted.is_empty() {
            found.push(sign(text, last, letters.get(next), word.text.trim()));
            continue;
        }
        let is_here = |at: &usize| {
            let rest = letters.get(*at..).unwrap_or_default();
            let is_same = rest.len() >= wanted.len()
                && rest.iter().zip(&wanted).all(|((_, c), wanted)| c == wanted);
            // Not in the middle of another word, unless the last one ended there.
            is_same && (*at == next || begins_word(text, rest[0].0))
        };
        let at = (next..letters.len()).find(is_here)?;
        next = at + wanted.len();
        // Signs that touch it belong to it, on both sides.
        let (first, end) = (letters[at].0, letters[next - 1].0);
        let before = text.get(last..first).unwrap_or_default().chars().rev();
        let touching = before.take_while(|c| !c.is_whitespace() && !c.is_alphanumeric());
        let start = first - touching.map(char::len_utf8).sum::<usize>();
        let until = letters.get(next).map_or(text.len(), |(until, _)| *until);
        let tail = &text[end..until];
        let length = tail.find(char::is_whitespace).unwrap_or(tail.len());
        found.push(start..end + length);
    }
    Some(found)
}

/// A word without letters, such as an emoji: it stands between the words round it, from `last` up to the letter `next`.
/// Empty where it does not.
fn sign(text: &str, last: usize, next: Option<&(usize, char)>, word: &str) -> Range<usize> {
    let until = next.map_or(text.len(), |(until, _)| *until);
    let between = text.get(last..until).unwrap_or_default();
    match between.find(word).filter(|_| !word.is_empty()) {
        Some(at) => last + at..last + at + word.len(),
        None => last..last,
    }
}

fn begins_word(text: &str, at: usize) -> bool {
    let before = text[..at].chars().next_back();
    before.is_none_or(|before| !before.is_alphanumeric())
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;
    use crate::example;

    fn marked(text: &str, words: &[&str]) -> (bool, Vec<String>) {
        let words: Vec<_> = words
            .iter()
            .map(|word| json!({"text": word, "start": 0, "end": 1}))
            .collect();
        let style: TextStyle = example(&json!({
            "text": text, "word_animation": {"style": "box", "words": words},
        }));
        let caption = style.caption();
        let words = caption
            .words
            .iter()
            .map(|range| caption.text[range.clone()].to_owned());
        (caption.is_own_text, words.collect())
    }

    #[test]
    fn greek_capitals_lose_their_accents() {
        let words = ["Μάιος", "ή", "straße", "café"]
            .map(|word| json!({"text": word, "start": 0, "end": 1}));
        let style: TextStyle = example(&json!({
            "text": "Μάιος ή straße café", "text_transform": "uppercase", "word_animation": {"style": "box", "words": words},
        }));
        let Caption { text, words, .. } = style.caption();
        let normalizer = ComposingNormalizerBorrowed::new_nfc();
        let words: Vec<_> = words
            .into_iter()
            .map(|range| normalizer.normalize(&text[range]))
            .collect();
        assert_eq!(words, ["ΜΑΪΟΣ", "Ή", "STRASSE", "CAFÉ"]);
    }

    #[test]
    fn words_are_found_whatever_their_case_and_marks() {
        let own = |text: &str, words: &[&str], want: &[&str]| {
            assert_eq!(
                marked(text, words),
                (true, want.iter().map(|one| (*one).to_owned()).collect()),
                "{text}"
            );
        };
        own("Hello, world!", &["hello", "World"], &["Hello,", "world!"]);
        own(
            "a cat\r\nand a hat",
            &["a", "cat", "and", "a", "hat"],
            &["a", "cat", "and", "a", "hat"],
        );
        own(
            "It’s caf\u{e9}",
            &["its", "cafe\u{301}"],
            &["It’s", "caf\u{e9}"],
        );
        own("你好世界", &["你好", "世界"], &["你好", "世界"]);
        own("one two three", &["two"], &["two"]);
        own(
            "wait … what",
            &["wait", "…", "what"],
            &["wait", "…", "what"],
        );
        own("wait… what", &["wait", "…", "what"], &["wait…", "", "what"]);
        own(
            "Only $5 in New York 🔥",
            &["Only", "$5", "in", "New York", "🔥"],
            &["Only", "$5", "in", "New York", "🔥"],
        );
        own(
            "(not) @me, #tag",
            &["not", "me", "tag"],
            &["(not)", "@me,", "#tag"],
        );
        own("STRASSE", &["Straße"], &["STRASSE"]);
    }

    #[test]
    fn other_words_take_the_place_of_the_text() {
        let (is_own_text, words) = marked("Hello", &["good", "bye"]);
        assert_eq!(
            (is_own_text, &*words),
            (false, &["good".to_owned(), "bye".to_owned()][..])
        );
        assert!(!marked("scatter", &["cat"]).0);
    }
}
