//! Whether a provider's audio holds its whole text. A false alarm costs a call, so words count as omitted only where the
//! audio has no time for them: a misheard word, or a part without a transcript, is no evidence.

use std::collections::BTreeMap;

use framelane_composition::Utterance;
use framelane_composition::speech::words;
use serde::{Deserialize, Serialize};

use super::pairing::{Item, pairs};
use super::{Span, Speech, SynthesisRequest, TimedWord, Transcribed};

/// Milliseconds per letter at about 400 words a minute. Narration takes about 70.
const FASTEST: f64 = 32.0;
/// The same at about 140.
const SLOWEST: f64 = 90.0;
/// The length of a shorter text's audio says too little.
const MIN_LETTERS: i64 = 40;
/// A longer word, such as a URL, may be abridged.
const MAX_WORD_LETTERS: i64 = 12;
/// The fewest consecutive words that count as omitted, and the fewest matches that give the voice's pace.
const MIN_WORDS: usize = 3;
/// A passage is incomplete if it lasts less than this share of what the voice's pace predicts.
const MIN_SHARE: f64 = 0.6;
/// Providers take what these enclose as tags or directions.
const BRACKETS: [[char; 2]; 6] = [
    ['<', '>'],
    ['[', ']'],
    ['(', ')'],
    ['{', '}'],
    ['（', '）'],
    ['【', '】'],
];

/// What a provider's response shows of its content.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Coverage {
    /// The audio without its long pauses, in order.
    pub audible: Vec<Span>,
    /// The words that the provider has timed within the audio.
    pub timed: Vec<TimedWord>,
}

/// The evidence that a provider has left out a part of the text.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum Omission {
    /// Milliseconds of speech.
    #[error("its {0} ms of speech are too short for the text")]
    Length(i64),
    /// The number of words.
    #[error("its word times lack {0} words")]
    Times(usize),
    /// The number of words.
    #[error("its transcript lacks {0} words")]
    Transcript(usize),
}

/// What shows that its source, of which `speech` is known, is incomplete.
pub fn omission(utterance: &Utterance, speech: &Speech) -> Option<Omission> {
    let coverage = speech.synthesised.as_ref()?.coverage.as_ref()?;
    coverage.omission(
        crate::speech::synthesis_requests(utterance).first()?,
        &speech.chunks,
    )
}

impl Coverage {
    /// Milliseconds of speech.
    pub fn millis(&self) -> i64 {
        self.millis_in((0, i64::MAX))
    }

    fn millis_in(&self, (from, to): Span) -> i64 {
        let overlap = |(start, end): &Span| (to.min(*end) - from.max(*start)).max(0);
        self.audible.iter().map(overlap).sum()
    }

    /// What shows that the response to `request` is incomplete. `chunks` are any transcribed parts of it.
    pub fn omission(&self, request: &SynthesisRequest, chunks: &[Transcribed]) -> Option<Omission> {
        let script = words::split(&without_tags(&request.text()));
        let letters = letters(&script);
        let shortest = letters as f64 * FASTEST / request.rate.max(1.0);
        if letters >= MIN_LETTERS && (self.millis() as f64) < shortest {
            return Some(Omission::Length(self.millis()));
        }
        if let Some(count) = self.omitted(&script, &self.timed) {
            return Some(Omission::Times(count));
        }
        // A chunk may be known with several prompts.
        let distinct: BTreeMap<Span, &Transcribed> = chunks
            .iter()
            .map(|known| (known.chunk.span, known))
            .collect();
        let heard: Vec<TimedWord> = distinct
            .values()
            .flat_map(|known| known.words.clone())
            .collect();
        self.omitted(&script, &heard).map(Omission::Transcript)
    }

    /// The number of words of `script` that are not `heard` and have no time, if there are any.
    fn omitted(&self, script: &[String], heard: &[TimedWord]) -> Option<usize> {
        let mut matches = pairs(
            &items(script.iter()),
            &items(heard.iter().map(|word| &word.text)),
        )?;
        matches.retain(|pair| pair.is_equal);
        if matches.len() < MIN_WORDS.max(heard.len() / 2) {
            return None;
        }
        let mut matched_millis = 0;
        let mut matched_letters = 0;
        for pair in &matches {
            matched_millis += self.millis_in((heard[pair.heard].start, heard[pair.heard].end));
            matched_letters += letters(&script[pair.script..=pair.script]);
        }
        // A word's time can include speech that was not recognised, which must not slow the pace down.
        let pace = (matched_millis as f64 / matched_letters.max(1) as f64).min(SLOWEST);
        let mut omitted = 0;
        for index in 0..=matches.len() {
            let before = matches[..index].last();
            let after = matches.get(index);
            let first = before.map_or(0, |pair| pair.script + 1);
            let end = after.map_or(script.len(), |pair| pair.script);
            let others = after.map_or(heard.len(), |pair| pair.heard)
                - before.map_or(0, |pair| pair.heard + 1);
            let lacking = (end - first).saturating_sub(others);
            // A speaker's label or an instruction ends with a colon.
            if lacking < MIN_WORDS || script[end - 1].ends_with([':', '：']) {
                continue;
            }
            // For the same reason, the passage includes both neighbours.
            let passage = &script[first.saturating_sub(1)..script.len().min(end + 1)];
            let from = before.map_or(0, |pair| heard[pair.heard].start);
            let to = after.map_or(i64::MAX, |pair| heard[pair.heard].end);
            if (self.millis_in((from, to)) as f64) < letters(passage) as f64 * pace * MIN_SHARE {
                omitted += lacking;
            }
        }
        (omitted > 0).then_some(omitted)
    }
}

fn items<'a>(words: impl Iterator<Item = &'a String>) -> Vec<Item<'a>> {
    let starts_sentence = false;
    words.map(|word| (word.as_str(), starts_sentence)).collect()
}

/// The length of `words` in Latin letters. A character that stands for a syllable counts as several.
fn letters(words: &[String]) -> i64 {
    let weight = |character: char| match character {
        '\u{3400}'..='\u{9fff}' => 3,
        '\u{3041}'..='\u{30fa}' | '\u{ac00}'..='\u{d7a3}' => 2,
        // The vowel signs of Hebrew and Arabic are optional.
        '\u{5b0}'..='\u{5c7}' | '\u{64b}'..='\u{652}' => 0,
        _ => i64::from(character.is_alphanumeric()),
    };
    let of_word = |word: &String| MAX_WORD_LETTERS.min(word.chars().map(weight).sum());
    words.iter().map(of_word).sum()
}

fn without_tags(mut text: &str) -> String {
    let mut plain = String::new();
    while let Some(first) = text.chars().next() {
        let brackets = BRACKETS.iter().find(|[opening, _]| *opening == first);
        if let Some((_, rest)) = brackets.and_then(|[_, closing]| text.split_once(*closing)) {
            plain.push(' ');
            text = rest;
        } else {
            plain.push(first);
            text = &text[first.len_utf8()..];
        }
    }
    plain
}

#[cfg(test)]
mod tests {
    use framelane_composition::example;
    use serde_json::json;

    use super::*;

    #[test]
    fn only_words_without_time_count_as_omitted() {
        let cases = include_str!("voice_coverage_cases.txt").lines();
        for case in cases.filter(|line| !line.is_empty() && !line.starts_with('#')) {
            let columns: Vec<&str> = case.split('|').map(str::trim).collect();
            let [expected, rate, millis, text, heard] = columns[..] else {
                panic!("{case}");
            };
            let utterance: Utterance = example(&json!({"text": text, "provider": "cloud"}));
            let mut request = crate::speech::synthesis_requests(&utterance).remove(0);
            request.rate = rate.parse().unwrap();
            let mut timed: Vec<TimedWord> = Vec::new();
            for (word, start) in heard.split_whitespace().zip((0..).step_by(300)) {
                match word {
                    "?" => {}
                    "~" => timed.last_mut().unwrap().end += 300,
                    _ => timed.push(TimedWord::new(word, (start, start + 300))),
                }
            }
            let audible = vec![(0, millis.parse().unwrap())];
            let omission = Coverage { audible, timed }.omission(&request, &[]);
            let found = omission.map_or("whole".to_owned(), |omission| format!("{omission:?}"));
            assert!(found.starts_with(expected), "{found}: {case}");
        }
    }
}
