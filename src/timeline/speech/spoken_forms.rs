//! Compares a script with a transcript by what is said, so that `555-0123` equals "five five five oh one two three".

use std::ops::Range;

use framelane_composition::speech::markup::{Reading, Script};
use framelane_composition::speech::words;

use super::TimedWord;
use super::pairing::{Pair, key, pairs};

/// The Jaro-Winkler similarity from which a heard word counts as that of a label.
const SIMILAR: f64 = 0.9;
/// Heard words that are searched for each word of a label or a direction.
const SEARCHED: usize = 32;
/// The bytes of the longest word that is compared by similarity.
const MAX_WORD: usize = 40;

/// One spoken word of a written one.
pub(super) struct Token {
    /// The index of the written word.
    pub(super) word: usize,
    pub(super) text: String,
}

/// At least one token for each word. The English reading of another language's numerals matches only the same numerals.
pub(super) fn tokens<'a>(words: impl Iterator<Item = &'a String>) -> Vec<Token> {
    let items: Vec<String> = words.map(|word| format!("{word} ")).collect();
    let mut tokens = Vec::new();
    for (word, spoken) in framelane_notation::english(&items).iter().enumerate() {
        let mut texts: Vec<String> = spoken.split([' ', '-']).map(key).collect();
        texts.retain(|text| !text.is_empty());
        if texts.is_empty() {
            texts.push(key(&items[word]));
        }
        for text in texts {
            let is_zero = matches!(text.as_str(), "oh" | "o" | "nought");
            let text = if is_zero { "zero".to_owned() } else { text };
            tokens.push(Token { word, text });
        }
    }
    tokens
}

/// The equal tokens. There are none if the texts are too long to compare.
fn matches(script: &[Token], heard: &[Token]) -> Vec<Pair> {
    let [script, heard] = [script, heard]
        .map(|tokens| Vec::from_iter(tokens.iter().map(|token| (token.text.as_str(), false))));
    let mut matches = pairs(&script, &heard).unwrap_or_default();
    matches.retain(|pair| pair.is_equal);
    matches
}

/// The indices of a word's tokens.
fn of_word(tokens: &[Token], word: usize) -> Range<usize> {
    tokens.partition_point(|token| token.word < word)
        ..tokens.partition_point(|token| token.word <= word)
}

/// The `heard` words, with the `written` ones in place of those that are spoken the same.
pub(super) fn respelled(written: &[String], heard: &[TimedWord]) -> Vec<TimedWord> {
    let texts = heard.iter().map(|word| &word.text);
    if heard.is_empty() || texts.clone().eq(written) {
        return heard.to_vec();
    }
    let script = tokens(written.iter());
    let said = tokens(texts);
    let starts_word = |tokens: &[Token], index: usize| {
        index == 0
            || tokens
                .get(index)
                .is_none_or(|token| token.word != tokens[index - 1].word)
    };
    let starts_both = |pair: &Pair, ahead: usize| {
        starts_word(&script, pair.script + ahead) && starts_word(&said, pair.heard + ahead)
    };
    // A heard word's time is divided among its tokens by their lengths.
    let time = |word: usize, before: usize| {
        let all = of_word(&said, word);
        let letters = |end: usize| {
            said[all.start..end]
                .iter()
                .map(|token| words::letters(&token.text))
                .sum::<i64>()
        };
        heard[word].start
            + (heard[word].end - heard[word].start) * letters(before) / letters(all.end)
    };
    let mut respelled = Vec::new();
    let mut copied = 0;
    let matches = matches(&script, &said);
    let groups = matches.chunk_by(|pair, next| {
        next.script == pair.script + 1 && next.heard == pair.heard + 1 && !starts_both(next, 0)
    });
    for group in groups {
        let first = &group[0];
        let replaced = said[first.heard].word;
        let is_whole = starts_both(first, 0) && starts_both(first, group.len());
        let is_same = of_word(&said, replaced).len() == group.len()
            && key(&written[script[first.script].word]) == key(&heard[replaced].text);
        if !is_whole || is_same {
            continue;
        }
        respelled.extend_from_slice(&heard[copied..replaced]);
        for word in group.chunk_by(|_, next| !starts_word(&script, next.script)) {
            let start = word[0].heard;
            let end = start + word.len();
            let span = (time(said[start].word, start), time(said[end - 1].word, end));
            respelled.push(TimedWord::new(&written[script[word[0].script].word], span));
            copied = said[end - 1].word + 1;
        }
    }
    respelled.extend_from_slice(&heard[copied..]);
    respelled
}

/// A script with only those labels and directions that are among the `heard` words.
///
/// The prose is aligned first, so that `[Music] Music is life` cannot take a word from it.
pub(crate) fn as_heard(script: &Script, heard: &[TimedWord]) -> Reading {
    let prose = script.for_person(&[]);
    let marks = Vec::from_iter(prose.marks.iter().filter(|mark| mark.has_words()));
    if marks.is_empty() {
        return prose;
    }
    let starts = words::starts(&prose.text);
    let written = tokens(words::split(&prose.text).iter());
    let said = tokens(heard.iter().map(|word| &word.text));
    let matches = matches(&written, &said);
    let mut kept = Vec::new();
    // The heard tokens before this one are accounted for.
    let mut used = 0;
    for mark in marks {
        let position = of_word(
            &written,
            starts.partition_point(|start| *start < mark.offset),
        )
        .start;
        let (before, after) =
            matches.split_at(matches.partition_point(|pair| pair.script < position));
        let own = tokens(words::split(&mark.text).iter());
        let start = before.last().map_or(0, |pair| pair.heard + 1).max(used);
        let end = after.first().map_or(said.len(), |pair| pair.heard);
        let mut next = start;
        let mut found = 0;
        for token in &own {
            let mut searched = said[next..end].iter().take(SEARCHED);
            if let Some(index) = searched.position(|other| is_similar(&token.text, &other.text)) {
                next += index + 1;
                found += 1;
            }
        }
        let unmatched_prose = after.first().map_or(written.len(), |pair| pair.script)
            - before.last().map_or(0, |pair| pair.script + 1);
        let is_misheard = mark.is_remark() && end - start >= unmatched_prose + own.len();
        if 2 * found > own.len() || is_misheard {
            kept.push(mark.part);
            used = next;
        }
    }
    script.for_person(&kept)
}

fn is_similar(one: &str, other: &str) -> bool {
    one == other
        || one.len().max(other.len()) <= MAX_WORD && strsim::jaro_winkler(one, other) >= SIMILAR
}
