//! The citation marks of encyclopedias and language models.

use std::sync::LazyLock;

use regex::Regex;

use super::document::{Document, is_attached, pattern};
use super::{Kind, vocabulary};

/// A shorter word before brackets is a variable.
const MIN_WORD: usize = 3;

/// Marks that can be nothing else.
static EXPLICIT: LazyLock<Regex> = LazyLock::new(|| {
    pattern(
        r"【[^【】\n]*†[^【】\n]*】|\[(?:\^[0-9]+\^?|(?:cite|citation|source|web):[0-9, ]+|cite_start|citation needed)\]",
    )
});
/// `[1]`, `[1][2]`, `[1, 2]` and `[1-3]`.
static NUMBERED: LazyLock<Regex> =
    LazyLock::new(|| pattern(r"(?:\[[1-9][0-9]{0,2}(?:[,–-] ?[1-9][0-9]{0,2})*\])+"));

pub(super) fn claim(document: &mut Document) {
    let text = document.unclaimed();
    let numbered = NUMBERED
        .find_iter(&text)
        .filter(|found| is_citation(&text[..found.start()], found.as_str(), &text[found.end()..]));
    for found in numbered.chain(EXPLICIT.find_iter(&text)) {
        document.claim(found.range(), Kind::Direction);
    }
}

/// Whether numbered `marks` cite a source, unlike the index of `a[1]` and the interval of `in [1, 2]`.
fn is_citation(before: &str, marks: &str, after: &str) -> bool {
    if !is_attached(before) {
        return before.ends_with(['.', ',', ';', '!', '?', '"', '”', '%', '。']);
    }
    let rest = before.trim_end_matches(|last: char| last.is_alphanumeric() || last == '_');
    let word = &before[rest.len()..];
    let is_variable = !word.starts_with(char::is_numeric)
        && (word.len() < MIN_WORD || word.contains('_') || vocabulary::has("variables", word));
    let next = after.trim_start_matches(' ').chars().next();
    let ends_clause = next.is_none_or(|next| "\n.,;:!?".contains(next));
    !is_variable && (ends_clause || marks.contains("][") && next.is_some_and(char::is_alphabetic))
}
