//! The syntax of `order_by`: keys between commas, each a column or an expression, and then `asc` or `desc`.

use crate::expression::{Direction, parse};
use crate::placeholders::unbraced;

pub(super) const MAX_KEYS: usize = 8;
/// Further commas separate no keys.
const MAX_COMMAS: usize = 32;

type Key<'a> = (&'a str, Direction);

fn key(text: &str) -> Key<'_> {
    let text = text.trim();
    let (key, direction) = match text.rsplit_once(' ') {
        Some((key, word)) if word.eq_ignore_ascii_case("desc") => (key, Direction::Descending),
        Some((key, word)) if word.eq_ignore_ascii_case("asc") => (key, Direction::Ascending),
        _ => (text, Direction::Ascending),
    };
    (unbraced(key), direction)
}

/// Each way to read a first key, from the shortest, with the text after its comma.
fn first_keys(text: &str) -> impl Iterator<Item = (Key<'_>, Option<&str>)> {
    let commas = text.match_indices(',').take(MAX_COMMAS);
    let parts = commas.map(|(end, _)| (key(&text[..end]), Some(&text[end + 1..])));
    parts.chain([(key(text), None)])
}

/// The keys, up to the first beyond [`MAX_KEYS`]. A comma may also be part of a header, or of an expression.
pub(super) fn keys(text: &str, is_header: impl Fn(&str) -> bool) -> Vec<Key<'_>> {
    let mut keys = Vec::new();
    let mut rest = Some(text);
    while let Some(text) = rest.filter(|_| keys.len() <= MAX_KEYS) {
        let header = first_keys(text)
            .filter(|((key, _), _)| is_header(key))
            .last();
        let expression = || first_keys(text).find(|((key, _), _)| parse(key).is_ok());
        let (first, after) = header.or_else(expression).unwrap_or((key(text), None));
        keys.push(first);
        rest = after;
    }
    keys
}

/// All that may be a key, while the headers are unknown.
pub(super) fn candidates(text: &str) -> impl Iterator<Item = &str> {
    let rests = first_keys(text).filter_map(|(_, rest)| rest);
    let keys = std::iter::once(text).chain(rests).flat_map(first_keys);
    keys.map(|((key, _), _)| key)
}
