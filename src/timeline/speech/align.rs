//! Turns the engine's tokens into timed words.

use framelane_composition::speech::words;
use serde::Deserialize;

use super::omissions::MIN_SPEECH;
use super::{Chunk, Span, TimedWord, Transcribed, ends_clause};

/// The shortest word, unless its region is too short for that.
const MIN_WORD: i64 = 60;
/// How late the engine may time the first word after a pause. A later one follows speech that it has omitted.
const MAX_DELAY: i64 = 600;
/// The longest name of a currency.
const MAX_CURRENCY: i64 = 1000;
const CURRENCIES: [char; 4] = ['$', '€', '£', '¥'];

/// The engine's output for one chunk.
#[derive(Debug, Deserialize)]
pub struct Recognized {
    /// The given or detected language.
    pub language: String,
    /// The text tokens.
    pub tokens: Vec<Token>,
    /// The end of the prompt that did not fit the model's context.
    #[serde(default)]
    pub omitted_terms: String,
}

/// A piece of text. It may end within a UTF-8 character.
#[derive(Debug, Deserialize)]
pub struct Token {
    /// Its bytes.
    pub bytes: Vec<u8>,
    /// When it ends, by dynamic time warping, from the start of the chunk. So it starts with the previous token's end.
    pub end: u16,
    /// Its probability.
    pub probability: f32,
}

impl Chunk {
    /// The words of this chunk.
    pub fn align(self, recognized: Recognized) -> Transcribed {
        // Each byte with its share of its token's time.
        let (mut bytes, mut times, mut start) = (Vec::new(), Vec::new(), self.span.0);
        for token in &recognized.tokens {
            let end = (self.span.0 + i64::from(token.end)).max(start);
            let shares = token.bytes.iter().scan(0, |count, byte| {
                Some((*count, {
                    *count += i64::from(*byte != b' ');
                    *count
                }))
            });
            let total = shares.clone().last().map_or(1, |(_, count)| count.max(1));
            let at = |share| start + (end - start) * share / total;
            times.extend(shares.map(|(from, to)| (at(from), at(to), token.probability)));
            bytes.extend(
                token
                    .bytes
                    .iter()
                    .map(|byte| if byte.is_ascii_control() { b' ' } else { *byte }),
            );
            start = end;
        }
        // Invalid bytes become spaces, so that the offsets stay.
        let text: String = bytes
            .utf8_chunks()
            .map(|chunk| chunk.valid().to_owned() + &" ".repeat(chunk.invalid().len()))
            .collect();
        let starts = words::starts(&text);
        let mut words: Vec<TimedWord> = Vec::new();
        for (&from, &to) in starts
            .iter()
            .zip(starts.iter().skip(1).chain([&text.len()]))
        {
            let word = text[from..to].trim_end();
            let spoken = &times[from..from
                + word
                    .trim_end_matches(|character: char| !character.is_alphanumeric())
                    .len()];
            let (Some(first), Some(last)) = (spoken.first(), spoken.last()) else {
                continue;
            };
            let confidence = spoken
                .iter()
                .map(|(.., probability)| *probability)
                .fold(1.0, f32::min);
            words.push(TimedWord {
                text: word.to_owned(),
                start: first.0,
                end: last.1,
                confidence: (confidence * 1000.0).round() / 1000.0,
                ends_line: false,
                spoken: None,
            });
        }
        self.move_past_omissions(&mut words);
        self.move_past_pauses(&mut words);
        for group in words.chunk_by_mut(|one, next| self.region_of(one) == self.region_of(next)) {
            let region = self.region_of(&group[0]);
            fit(group, region);
        }
        self.extend_amounts(&mut words);
        Transcribed {
            omitted_terms: Some(recognized.omitted_terms),
            chunk: self,
            language: recognized.language,
            words,
        }
    }

    /// A word starts where the previous token ends, so a clause's first word would cover the speech that the engine has
    /// omitted before it. The chunk's last word is exempt, because its end may be that of the audio.
    fn move_past_omissions(&self, words: &mut [TimedWord]) {
        for index in 0..words.len().saturating_sub(1) {
            let word = &words[index];
            let previous = words[..index].last();
            let opens_clause =
                previous.is_none_or(|previous| ends_clause(&previous.text, &word.text));
            let start = word.end - usual_length(&word.text);
            if opens_clause && self.speech_length((word.start, start)) >= MIN_SPEECH {
                words[index].start = start;
            }
        }
    }

    /// A word starts where the previous token ends. That is too early if the last syllables before a pause have no token,
    /// so a clause's first word moves to the rest of its clause.
    fn move_past_pauses(&self, words: &mut [TimedWord]) {
        for index in 2..words.len() {
            let [previous, word, next] = &mut words[index - 2..=index] else {
                continue;
            };
            let own = self.region_of(word);
            let following = self.region_of(next);
            let opens_clause =
                ends_clause(&previous.text, &word.text) && !ends_clause(&word.text, &next.text);
            let is_early =
                previous.text.starts_with(CURRENCIES) || word.end > own.1.midpoint(following.0);
            if opens_clause && is_early && own < following && own == self.region_of(previous) {
                word.start = following.0;
                word.end = word.end.max(following.0 + MIN_WORD);
            }
        }
    }

    /// The "dollars" of `$5` has no token, so such a word takes the speech up to the next one.
    fn extend_amounts(&self, words: &mut [TimedWord]) {
        let mut next = self.span.1;
        for word in words.iter_mut().rev() {
            if word.text.starts_with(CURRENCIES) {
                let limit = next.min(word.end + MAX_CURRENCY);
                let speech = self.regions.iter().filter(|region| region.0 < limit);
                word.end = speech
                    .map(|region| region.1.min(limit))
                    .fold(word.end, i64::max);
            }
            next = word.start;
        }
    }

    /// The region that a word overlaps most, or is nearest to.
    fn region_of(&self, word: &TimedWord) -> Span {
        let regions = self.regions.iter().copied();
        regions
            .max_by_key(|region| word.end.min(region.1) - word.start.max(region.0))
            .unwrap_or(self.span)
    }
}

/// The milliseconds that a slow speaker needs for `word`.
fn usual_length(word: &str) -> i64 {
    let length = |character: char| match character {
        _ if character.is_numeric() || CURRENCIES.contains(&character) => 700,
        _ if words::is_unspaced(character) => 300,
        _ if character.is_alphabetic() => 80,
        _ => 0,
    };
    200 + word.chars().map(length).sum::<i64>()
}

/// Moves consecutive words into their region. The first starts with it, and none is shorter than necessary.
fn fit(words: &mut [TimedWord], (from, to): Span) {
    let count = i64::try_from(words.len()).unwrap_or(i64::MAX);
    let shortest = ((to - from) / count).clamp(1, MIN_WORD);
    if words[0].start < from + MAX_DELAY {
        words[0].start = from;
    }
    let mut earliest = from;
    for (word, remaining) in words.iter_mut().zip((1..=count).rev()) {
        word.start = word.start.min(to - remaining * shortest).max(earliest);
        earliest = word.start + shortest;
    }
    let mut latest = to;
    for word in words.iter_mut().rev() {
        word.end = word.end.min(latest).max(word.start + shortest);
        latest = word.start;
    }
}
