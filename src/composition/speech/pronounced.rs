//! The words of an utterance as its voice gets them: with pronunciations, and with pauses or a provider's tags.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use icu_normalizer::{ComposingNormalizerBorrowed, DecomposingNormalizerBorrowed};
use serde::{Deserialize, Serialize};

use super::markup::{Mark, Reading};
use super::words::{self, is_unspaced};
use crate::Utterance;

/// The text that a voice gets for an utterance.
#[derive(Debug)]
pub struct Pronounced {
    /// With only the marks that the voice gets.
    reading: Reading,
    is_local: bool,
    /// The byte ranges of its text that are spoken differently, in order.
    replacements: Vec<(Range<usize>, String)>,
}

impl Pronounced {
    /// Applies the utterance's markup and pronunciations.
    pub fn of(utterance: &Utterance) -> Self {
        let mut reading = utterance.reading();
        let mut replacements = replacements(&reading.text, &utterance.pronunciations);
        if utterance.is_local() {
            reading
                .marks
                .retain(|mark| mark.pause().is_some_and(|millis| millis > 0));
            // Pronunciations win.
            reading.aliases.retain(|(alias, _)| {
                replacements
                    .iter()
                    .all(|(range, _)| range.end <= alias.start || alias.end <= range.start)
            });
            replacements.append(&mut reading.aliases);
            replacements.sort_by_key(|(range, _)| range.start);
        } else {
            reading.marks.retain(Mark::is_tag);
        }
        Self {
            reading,
            replacements,
            is_local: utterance.is_local(),
        }
    }

    /// The length of all that is sent.
    pub(super) fn characters(&self) -> usize {
        let mut text = String::new();
        let mut position = 0;
        for tag in self.tags() {
            text += &self.spoken(position..tag.offset);
            text += &self.spaced(tag);
            position = tag.offset;
        }
        text += &self.spoken(position..self.reading.text.len());
        text.trim().chars().count()
    }

    /// Each item as it is written and spoken. A tag is an item of its own, so that its time is not a word's.
    pub fn items(&self) -> Vec<(String, String)> {
        let text = &self.reading.text;
        let mut tags = self.tags().iter().peekable();
        let mut items = Vec::new();
        for (word, mut written) in words::ranges(text).into_iter().zip(words::split(text)) {
            let mut position = word.start;
            while let Some(tag) =
                tags.next_if(|tag| tag.offset < word.end || word.end == text.len())
            {
                let part = position..tag.offset.max(position);
                position = part.end;
                if text[part.clone()].contains(char::is_alphanumeric) {
                    items.push((std::mem::take(&mut written), self.spoken(part)));
                    items.push((String::new(), self.spaced(tag)));
                } else {
                    items.push((String::new(), self.spoken(part) + &self.spaced(tag)));
                }
            }
            items.push((written, self.spoken(position..word.end)));
        }
        items
    }

    /// The pauses of a local voice, at most one before each word.
    pub fn pauses(&self) -> Vec<Pause> {
        let text = &self.reading.text;
        let words = words::ranges(text);
        let mut pauses: Vec<Pause> = Vec::new();
        for mark in self.reading.marks.iter().filter(|_| self.is_local) {
            let millis = mark.pause().unwrap_or(0);
            let before = words.partition_point(|word| {
                word.start + text[word.clone()].find(char::is_alphanumeric).unwrap_or(0)
                    < mark.offset
            });
            match pauses.last_mut() {
                Some(last) if last.before == before => {
                    last.millis = last.millis.saturating_add(millis);
                }
                _ => pauses.push(Pause { before, millis }),
            }
        }
        pauses
    }

    fn tags(&self) -> &[Mark] {
        if self.is_local {
            &[]
        } else {
            &self.reading.marks
        }
    }

    /// A tag with the space that its removal took from the text.
    fn spaced(&self, tag: &Mark) -> String {
        let (before, after) = self.reading.text.split_at(tag.offset);
        if tag.encloses() {
            tag.text.clone()
        } else if before.is_empty()
            || before.ends_with(char::is_whitespace)
            || after.starts_with(char::is_alphanumeric)
        {
            format!("{} ", tag.text)
        } else {
            format!(" {}", tag.text)
        }
    }

    /// A `part` of the text as it is spoken. A replacement belongs to the part in which it starts.
    fn spoken(&self, part: Range<usize>) -> String {
        let first = self
            .replacements
            .partition_point(|(range, _)| range.end <= part.start);
        let mut spoken = String::new();
        let mut position = part.start;
        for (range, replacement) in &self.replacements[first..] {
            if range.start >= part.end {
                break;
            }
            if range.start >= position {
                spoken += &self.reading.text[position..range.start];
                spoken += replacement;
            }
            position = range.end.min(part.end);
        }
        spoken + &self.reading.text[position..part.end]
    }
}

/// The byte ranges of the text that have a pronunciation, in order. The longest phrase wins.
fn replacements(
    text: &str,
    pronunciations: &BTreeMap<String, String>,
) -> Vec<(Range<usize>, String)> {
    let joins = |character: char| character.is_alphanumeric() && !is_unspaced(character);
    let is_boundary = |at: usize| !(text[..at].ends_with(joins) && text[at..].starts_with(joins));
    let mut found = Vec::new();
    for (phrase, spoken) in pronunciations {
        let spellings = spellings(phrase);
        for (start, matched) in spellings
            .iter()
            .flat_map(|spelling| text.match_indices(spelling.as_str()))
        {
            let end = start + matched.len();
            if is_boundary(start) && is_boundary(end) {
                found.push((start..end, spoken));
            }
        }
    }
    found.sort_by_key(|(range, _)| (range.start, std::cmp::Reverse(range.end)));
    found.dedup_by(|(next, _), (kept, _)| next.start < kept.end);
    found
        .into_iter()
        .map(|(range, spoken)| (range, spoken.clone()))
        .collect()
}

/// A phrase, and those that look the same: with the other apostrophe, and with accents composed or not.
fn spellings(phrase: &str) -> BTreeSet<String> {
    let mut spellings = BTreeSet::from([phrase.to_owned()]);
    for phrase in [phrase.replace('’', "'"), phrase.replace('\'', "’")] {
        spellings.insert(
            ComposingNormalizerBorrowed::new_nfc()
                .normalize(&phrase)
                .into_owned(),
        );
        spellings.insert(
            DecomposingNormalizerBorrowed::new_nfd()
                .normalize(&phrase)
                .into_owned(),
        );
    }
    spellings
}

/// Silence that a script asks for.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Pause {
    /// The index of the next item of `spoken`, or its length.
    pub before: usize,
    /// Its length in milliseconds.
    pub millis: u32,
}
