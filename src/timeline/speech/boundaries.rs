//! The sentences and numbers that a match of a phrase or a keyword should not cut through.

use super::transcript::{ends_clause, ends_sentence};

const UNITS: &str = "one two three four five six seven eight nine first second third fourth fifth sixth seventh eighth ninth";
const TEENS: &str =
    "zero ten eleven twelve thirteen fourteen fifteen sixteen seventeen eighteen nineteen";
const TENS: &str = "twenty thirty forty fifty sixty seventy eighty ninety";
const SCALES: &str = "hundred thousand million billion trillion";
/// So many words do not follow one another by chance, whatever their punctuation.
const DISTINCTIVE_WORDS: usize = 4;

fn is_among(list: &str, token: &str) -> bool {
    list.split(' ').any(|word| word == token)
}

/// Whether a case-folded token has digits, or is an English numeral.
pub(crate) fn is_number(token: &str) -> bool {
    let cardinal = token
        .strip_suffix("th")
        .unwrap_or(token)
        .replace("tie", "ty");
    token.contains(char::is_numeric)
        || [UNITS, TEENS, TENS, SCALES]
            .iter()
            .any(|list| is_among(list, token) || is_among(list, &cardinal))
}

/// Whether two case-folded tokens are one number, as "twenty five" is, but not "three two".
pub(crate) fn is_one_number(token: &str, next: &str) -> bool {
    is_among(TENS, token) && is_among(UNITS, next) && next != "second"
        || is_among(SCALES, token) && is_number(next)
}

/// Whether the `found` words run over the end of a sentence, where the few `wanted` ones have no punctuation.
pub(crate) fn crosses_sentence(found: &[String], wanted: &[String]) -> bool {
    let sentences = found
        .array_windows()
        .filter(|[word, next]| ends_sentence(word, next));
    let clauses = wanted
        .array_windows()
        .filter(|[word, next]| word.ends_with('.') || ends_clause(word, next));
    wanted.len() < DISTINCTIVE_WORDS && sentences.count() > clauses.count()
}
