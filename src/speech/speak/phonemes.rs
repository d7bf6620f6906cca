//! Groups words into utterances, and finds each word among their phonemes.
//!
//! Clauses are phonemised whole, because context changes words. Spaces do not separate the words then: "of the" merges, and
//! numbers expand. So each word is also phonemised alone, and both are aligned by edit distance.

use std::collections::BTreeSet;
use std::ops::Range;

use super::text::Word;

/// Of an utterance, counted in its single words. It bounds memory; Kokoro fails above 510, and eSpeak NG truncates long clauses.
const MAX_SYMBOLS: usize = 250;
/// Longer words are split: eSpeak NG truncates them, or overflows its stack.
const MAX_WORD_CHARACTERS: usize = 48;
const MAX_WORD_SYMBOLS: usize = 200;

/// The input of one run of the model: a sentence, or a part of one that is long or has a dash.
#[derive(Default)]
pub(super) struct Utterance {
    pub(super) symbols: Vec<char>,
    /// The item and the symbols of each word.
    pub(super) words: Vec<(usize, Range<usize>)>,
    /// The punctuation at its end.
    pub(super) mark: Option<char>,
}

/// A word, and its symbols without context.
struct Isolated {
    word: Word,
    symbols: Vec<char>,
}

type Phonemise<'a> = dyn FnMut(&str) -> Vec<char> + 'a;

/// Adds to `unread` the items with a word that has no phonemes.
pub(super) fn utterances(
    words: Vec<Word>,
    unread: &mut BTreeSet<usize>,
    phonemise: &mut Phonemise<'_>,
) -> Vec<Utterance> {
    let mut spoken: Vec<Isolated> = Vec::new();
    for part in words.into_iter().flat_map(|word| isolate(word, phonemise)) {
        if part.symbols.iter().any(|symbol| *symbol != ' ') {
            spoken.push(part);
            continue;
        }
        // Some languages have no name for a symbol, such as Russian for `€`.
        let has_meaning =
            |character: char| character.is_alphanumeric() || "$€£¥₹₽₴₺₩%‰°§×÷±".contains(character);
        if part.word.text.contains(has_meaning) {
            unread.insert(part.word.item);
        }
        if let Some(previous) = spoken.last_mut() {
            previous.word.punctuate(part.word.mark);
        }
    }
    let mut utterances = Vec::new();
    for mut rest in spoken.split_inclusive(|part| part.word.ends_utterance()) {
        while !rest.is_empty() {
            let (words, others) = rest.split_at(fitting(rest));
            utterances.push(utterance(words, phonemise));
            rest = others;
        }
    }
    utterances
}

fn isolate(mut word: Word, phonemise: &mut Phonemise<'_>) -> Vec<Isolated> {
    let characters: Vec<_> = word.text.char_indices().collect();
    let count = characters.len();
    if count <= MAX_WORD_CHARACTERS {
        let symbols = phonemise(&word.text);
        if symbols.len() <= MAX_WORD_SYMBOLS || count == 1 {
            return vec![Isolated { word, symbols }];
        }
    }
    let separator = (count.div_ceil(4)..count * 3 / 4)
        .find(|index| characters[*index].1.is_ascii_punctuation());
    let (offset, _) = characters[separator.unwrap_or(count / 2)];
    let tail = Word {
        item: word.item,
        text: word.text.split_off(offset),
        mark: word.mark.take(),
    };
    [word, tail]
        .into_iter()
        .flat_map(|half| isolate(half, phonemise))
        .collect()
}

/// How many words of a sentence the next utterance takes: all, else whole clauses, else an even share.
fn fitting(words: &[Isolated]) -> usize {
    let mut total = 0;
    let mut ends = Vec::new();
    for part in words {
        total += part.symbols.len() + 1 + usize::from(part.word.mark.is_some());
        ends.push(total);
    }
    let within = |limit: usize| ends.partition_point(|end| *end <= limit).max(1);
    if total <= MAX_SYMBOLS {
        return words.len();
    }
    match words[..within(MAX_SYMBOLS)]
        .iter()
        .rposition(|part| part.word.mark.is_some())
    {
        Some(index) => index + 1,
        None => within(total / total.div_ceil(MAX_SYMBOLS)),
    }
}

fn utterance(words: &[Isolated], phonemise: &mut Phonemise<'_>) -> Utterance {
    let mut utterance = Utterance::default();
    for clause in words.split_inclusive(|part| part.word.mark.is_some()) {
        let text = Vec::from_iter(clause.iter().map(|part| part.word.text.as_str())).join(" ");
        let parts = align(clause, &phonemise(&text)).unwrap_or_else(|| {
            clause
                .iter()
                .map(|part| [&[' '], &part.symbols[..]].concat())
                .collect()
        });
        for (index, (part, symbols)) in clause.iter().zip(parts).enumerate() {
            let trimmed = symbols.strip_prefix(&[' ']);
            if !utterance.symbols.is_empty() && (index == 0 || trimmed.is_some()) {
                utterance.symbols.push(' ');
            }
            let start = utterance.symbols.len();
            utterance.symbols.extend(trimmed.unwrap_or(&symbols));
            utterance
                .words
                .push((part.word.item, start..utterance.symbols.len()));
            utterance.mark = part.word.spoken_mark();
        }
        utterance.symbols.extend(utterance.mark);
    }
    utterance
}

/// Divides `clause` among its words; a space belongs to the next word. `None` if a word is missing, or the clause is far longer.
fn align(words: &[Isolated], clause: &[char]) -> Option<Vec<Vec<char>>> {
    let mut expected = Vec::new();
    for (index, part) in words.iter().enumerate() {
        expected.extend((index > 0).then_some((' ', index)));
        expected.extend(part.symbols.iter().map(|symbol| (*symbol, index)));
    }
    if clause.len() > 2 * expected.len() {
        return None;
    }
    let substitution = |row: usize, column: usize| match (expected[row - 1].0, clause[column - 1]) {
        (left, right) if left == right => 0,
        // More than a deletion and an insertion.
        (' ', _) | (_, ' ') => 3,
        _ => 1,
    };
    let mut costs = vec![Vec::from_iter(0..=clause.len())];
    for row in 1..=expected.len() {
        let above = &costs[row - 1];
        let mut current = vec![row];
        for column in 1..=clause.len() {
            let gap = above[column].min(current[column - 1]) + 1;
            current.push(gap.min(above[column - 1] + substitution(row, column)));
        }
        costs.push(current);
    }
    let mut parts = vec![Vec::new(); words.len()];
    let mut row = expected.len();
    let mut word = words.len() - 1;
    for column in (1..=clause.len()).rev() {
        let is_paired = |row: usize| {
            row > 0 && costs[row][column] == costs[row - 1][column - 1] + substitution(row, column)
        };
        while row > 0 && !is_paired(row) && costs[row][column] == costs[row - 1][column] + 1 {
            row -= 1;
        }
        // A stress mark belongs to the symbol after it.
        if !matches!(clause[column - 1], 'ˈ' | 'ˌ') {
            (_, word) = expected[row.saturating_sub(1)];
        }
        parts[word].insert(0, clause[column - 1]);
        row -= usize::from(is_paired(row));
    }
    parts
        .iter()
        .all(|part| part.iter().any(|symbol| *symbol != ' '))
        .then_some(parts)
}

#[cfg(test)]
mod tests {
    use super::super::text;
    use super::*;

    /// With letters for phonemes, and the habits of eSpeak NG.
    fn spoken(script: &str) -> (Vec<Utterance>, BTreeSet<usize>) {
        let items: Vec<_> = script.split_inclusive(' ').map(str::to_owned).collect();
        let (words, mut unread) = text::words(&items, "en");
        let mut phonemise = |text: &str| {
            let mut text = text.to_owned();
            for (from, to) in [
                ("of the", "ovthe"),
                ("forty-two", "forty two"),
                ("www", "double-u double-u double-u-"),
                ("I am", "Iˈam"),
                ("saw it", "sawr it"),
                (" lost", ""),
                ("q", ""),
            ] {
                text = text.replace(from, to);
            }
            text.chars().collect()
        };
        (utterances(words, &mut unread, &mut phonemise), unread)
    }

    #[test]
    fn words_are_found_in_their_clause() {
        for (script, symbols, words, unread) in [
            (
                "one of the 42 men",
                "one ovthe forty two men",
                "one|ov|the|forty two|men",
                0,
            ),
            ("we saw it, too?", "we sawr it, too?", "we|sawr|it|too", 0),
            ("I am", "Iˈam", "I|ˈam", 0),
            ("never lost", "never lost", "never|lost", 0),
            ("no q!", "no!", "no", 1),
        ] {
            let (utterances, missing) = spoken(script);
            let first = &utterances[0];
            let found = first
                .words
                .iter()
                .map(|(_, range)| String::from_iter(&first.symbols[range.clone()]));
            assert_eq!(String::from_iter(&first.symbols), symbols);
            assert_eq!(Vec::from_iter(found).join("|"), words);
            assert_eq!(missing.len(), unread);
        }
    }

    #[test]
    fn a_dash_ends_the_utterance_with_a_comma() {
        for script in [
            "error—it",
            "error — it",
            "error – it",
            "error - it",
            "error--it",
            "(error) — it",
        ] {
            let (utterances, _) = spoken(script);
            let texts = utterances
                .iter()
                .map(|utterance| String::from_iter(&utterance.symbols));
            assert_eq!(Vec::from_iter(texts), ["error,", "it"], "{script}");
            assert_eq!(utterances[0].mark, Some(','), "{script}");
        }
    }

    #[test]
    fn long_text_is_split_without_loss() {
        let clause = "word ".repeat(40);
        for (script, expected) in [
            ("One. Two, three!".to_owned(), vec![4, 11]),
            (clause.repeat(3), vec![199; 3]),
            (format!("{clause}, {}", &clause[..100]), vec![200, 99]),
            ("é".repeat(384), vec![195; 2]),
            ("w".repeat(30), vec![135; 2]),
        ] {
            let lengths = spoken(&script)
                .0
                .into_iter()
                .map(|utterance| utterance.symbols.len());
            assert_eq!(Vec::from_iter(lengths), expected, "{script}");
        }
    }
}
