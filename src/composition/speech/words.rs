//! Word boundaries in captions.

use std::ops::Range;

use icu_casemap::CaseMapper;
use icu_normalizer::ComposingNormalizerBorrowed;
use icu_properties::CodePointMapData;
use icu_properties::props::GeneralCategory;
use icu_segmenter::WordSegmenter;
use icu_segmenter::options::WordBreakInvariantOptions;

/// Whether a character's script has no spaces between words: Thai, Lao, Burmese, Khmer, Japanese and Chinese.
pub fn is_unspaced(character: char) -> bool {
    matches!(character,
        '\u{e00}'..='\u{eff}' | '\u{1000}'..='\u{109f}' | '\u{1780}'..='\u{17ff}' | '\u{3040}'..='\u{30ff}'
        | '\u{3400}'..='\u{9fff}' | '\u{f900}'..='\u{faff}' | '\u{20000}'..='\u{3ffff}')
}

/// A word without differences of case, width and apostrophe. The language is unknown, so Turkish `ı` and `İ` equal `i`.
pub fn folded(word: &str) -> String {
    let composed = ComposingNormalizerBorrowed::new_nfkc().normalize(word);
    CaseMapper::new()
        .fold_string(&composed)
        .replace('’', "'")
        .replace("i\u{307}", "i")
        .replace('ı', "i")
}

fn is_opening(character: char) -> bool {
    let category = CodePointMapData::<GeneralCategory>::new().get(character);
    matches!(
        category,
        GeneralCategory::OpenPunctuation | GeneralCategory::InitialPunctuation
    ) || "¿¡".contains(character)
}

/// The byte ranges between spaces. Scripts without spaces are split by ICU's dictionaries, punctuation apart.
fn tokens(text: &str) -> Vec<Range<usize>> {
    let segmenter = WordSegmenter::new_dictionary(WordBreakInvariantOptions::default());
    let (mut tokens, mut start) = (Vec::new(), 0);
    for run in text.split_inclusive(char::is_whitespace) {
        let token = run.trim_end();
        if token.contains(is_unspaced) {
            let ends: Vec<usize> = segmenter.segment_str(token).collect();
            tokens.extend(ends.windows(2).map(|ends| start + ends[0]..start + ends[1]));
        } else if !token.is_empty() {
            tokens.push(start..start + token.len());
        }
        start += run.len();
    }
    tokens
}

/// The byte offsets at which whole words start. Punctuation belongs to the previous word, unless it opens a phrase or a
/// line, and a no-break space joins its neighbours.
pub fn starts(text: &str) -> Vec<usize> {
    let (mut starts, mut opening, mut previous_end) = (Vec::new(), None, 0);
    for token in tokens(text) {
        let (space, word) = (&text[previous_end..token.start], &text[token.clone()]);
        previous_end = token.end;
        if word.contains(char::is_alphanumeric) {
            let is_joined =
                opening.is_none() && !starts.is_empty() && matches!(space, "\u{a0}" | "\u{202f}");
            if !is_joined {
                starts.push(opening.take().unwrap_or(token.start));
            }
        } else if starts.is_empty() || space.contains('\n') || word.starts_with(is_opening) {
            opening.get_or_insert(token.start);
        }
    }
    starts
}

/// The byte range of each whole word, with the whitespace after it.
pub fn ranges(text: &str) -> Vec<Range<usize>> {
    let mut edges = starts(text);
    edges.push(text.len());
    edges
        .array_windows()
        .map(|[start, end]| *start..*end)
        .collect()
}

/// The whole words, each on one line.
pub fn split(text: &str) -> Vec<String> {
    let words = ranges(text).into_iter();
    words
        .map(|word| text[word].trim_end().replace(char::is_control, " "))
        .collect()
}

/// The number of letters and digits, at least 1.
pub fn letters(word: &str) -> i64 {
    let count = word.chars().filter(|c| c.is_alphanumeric()).count();
    i64::try_from(count).unwrap_or(i64::MAX).max(1)
}

/// The spoken words of a text. Punctuation that ICU splits off is not spoken.
pub fn spoken<'a>(text: &'a str) -> Vec<&'a str> {
    let of_run = |run: &'a str| {
        let tokens = tokens(run).into_iter().map(|token| &run[token]);
        let words: Vec<&str> = tokens
            .filter(|token| token.contains(char::is_alphanumeric))
            .collect();
        if words.is_empty() { vec![run] } else { words }
    };
    text.split_whitespace().flat_map(of_run).collect()
}
