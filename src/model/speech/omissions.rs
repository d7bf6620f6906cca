//! Detected speech that a chunk has no words for, as after a change of language. It becomes a chunk of its own.

use super::{Chunk, LEAD, Span, TAIL, TimedWord, Transcribed};

/// In milliseconds: the error of a word's times, and the least speech that is decoded again.
const ERROR: i64 = 400;
const MIN_SPEECH: i64 = 1500;
/// Whisper invents words for music and noise, with a lower mean confidence than this.
const MIN_CONFIDENCE: f32 = 0.5;

impl Transcribed {
    /// The chunks for its omissions, in the `language` of the request. Without any word, they would only repeat it.
    pub(super) fn omissions(&self, language: Option<&str>) -> Vec<Chunk> {
        let (start, end) = self.chunk.span;
        let ends = self.words.iter().map(|word| word.end);
        let starts = self.words.iter().map(|word| word.start);
        let gaps = [start].into_iter().chain(ends).zip(starts.chain([end]));
        let chunk = |(from, to): Span| {
            let speech: i64 = self
                .speech_in((from + ERROR, to - ERROR))
                .map(|(start, end)| end - start)
                .sum();
            let mut regions = Vec::from_iter(self.speech_in((from, to)));
            // A remnant belongs to the word beside it.
            regions.retain(|region| region.1 > from + ERROR && region.0 < to - ERROR);
            let span = (
                from.max(regions.first()?.0 - LEAD),
                to.min(regions.last()?.1 + TAIL),
            );
            (speech >= MIN_SPEECH && !self.words.is_empty()).then(|| Chunk {
                span,
                regions,
                language: language.map(str::to_owned),
                ..self.chunk.clone()
            })
        };
        gaps.filter_map(chunk).collect()
    }

    fn speech_in(&self, (from, to): Span) -> impl Iterator<Item = Span> {
        let regions = self.chunk.regions.iter();
        regions
            .map(move |(start, end)| (from.max(*start), to.min(*end)))
            .filter(|(start, end)| start < end)
    }

    /// The words of an omission, unless they seem invented.
    pub(super) fn credible_words(&self) -> &[TimedWord] {
        let excess: f32 = self
            .words
            .iter()
            .map(|word| word.confidence - MIN_CONFIDENCE)
            .sum();
        if excess >= 0.0 { &self.words } else { &[] }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::speech::Speech;

    /// Transcribes until nothing is missing. Returns the text and the chunks that were decoded.
    fn transcribed(
        first: &[(&str, Span)],
        confidence: f32,
    ) -> (String, Vec<(Span, Option<String>)>) {
        let mut speech = Speech::default();
        speech.regions.insert(0, vec![(200, 3000), (3500, 20_000)]);
        loop {
            let (transcript, missing) = speech.transcript(0, None, "", |_| true);
            let Some(chunk) = missing.into_iter().next() else {
                let decoded = speech
                    .chunks
                    .into_iter()
                    .map(|known| (known.chunk.span, known.chunk.language));
                return (transcript.text, decoded.collect());
            };
            let words = if speech.chunks.is_empty() {
                first
                    .iter()
                    .map(|(text, span)| TimedWord::new(text, *span))
                    .collect()
            } else {
                let word = TimedWord::new("hola", (chunk.span.0, chunk.span.0 + 300));
                vec![TimedWord { confidence, ..word }]
            };
            speech.chunks.push(Transcribed {
                chunk,
                language: "en".to_owned(),
                words,
                omitted_terms: None,
            });
        }
    }

    #[test]
    fn speech_without_words_is_decoded_once_more() {
        let whole = ((0, 20_300), None);
        let english = [("Hello", (200, 2900))];
        let twice = vec![whole.clone(), ((3300, 20_300), None)];
        assert_eq!(
            transcribed(&english, 0.9),
            ("Hello hola".to_owned(), twice.clone())
        );
        assert_eq!(transcribed(&english, 0.2), ("Hello".to_owned(), twice));
        assert_eq!(transcribed(&[("Bye", (3500, 20_000))], 0.9).0, "hola Bye");
        assert_eq!(transcribed(&[], 0.9), (String::new(), vec![whole.clone()]));
        assert_eq!(transcribed(&[("Hello", (200, 19_000))], 0.9).1, [whole]);
    }
}
