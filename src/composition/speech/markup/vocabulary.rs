//! The word lists of `vocabulary.txt`.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::LazyLock;

static LISTS: LazyLock<BTreeMap<&str, BTreeSet<&str>>> = LazyLock::new(|| {
    let mut lists: BTreeMap<_, BTreeSet<_>> = BTreeMap::new();
    let lines = include_str!("vocabulary.txt").lines();
    let lines = lines.filter(|line| !line.starts_with('#'));
    for (list, entries) in lines.filter_map(|line| line.split_once(": ")) {
        lists.entry(list).or_default().extend(entries.split(", "));
    }
    lists
});

/// The runs of letters, in lower case.
pub(super) fn words(text: &str) -> Vec<String> {
    text.split(|character: char| !character.is_alphabetic())
        .filter(|word| !word.is_empty())
        .map(str::to_lowercase)
        .collect()
}

/// Whether a list has a phrase, whatever its case, digits and punctuation.
pub(super) fn has(list: &str, phrase: &str) -> bool {
    LISTS[list].contains(words(phrase).join(" ").as_str())
}
