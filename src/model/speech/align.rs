//! Turns the engine's tokens into timed words.

use serde::Deserialize;

use super::{Chunk, Span, TimedWord, Transcribed};
use crate::timeline::words;

/// The shortest word, unless the next one starts sooner.
const MIN_WORD: i64 = 60;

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
            let (start, end) = self.snap((first.0, last.1));
            let start = words
                .last()
                .map_or(start, |previous| start.max(previous.start + 1));
            if let Some(previous) = words.last_mut() {
                previous.end = previous.end.min(start);
            }
            let confidence = spoken
                .iter()
                .map(|(.., probability)| *probability)
                .fold(1.0, f32::min);
            words.push(TimedWord {
                text: word.to_owned(),
                start,
                end: end.max(start + MIN_WORD),
                confidence: (confidence * 1000.0).round() / 1000.0,
            });
        }
        Transcribed {
            omitted_terms: Some(recognized.omitted_terms),
            chunk: self,
            language: recognized.language,
            words,
        }
    }

    /// Moves a word into the region that it overlaps most, or is nearest to.
    fn snap(&self, (start, end): Span) -> Span {
        let region = self
            .regions
            .iter()
            .max_by_key(|region| end.min(region.1) - start.max(region.0));
        region.map_or((start, end), |&(from, to)| {
            (start.min(to - MIN_WORD).max(from), end.min(to))
        })
    }
}
