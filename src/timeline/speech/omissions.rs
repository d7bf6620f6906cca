//! Detected speech that a chunk has no words for, as after a change of language. It becomes a chunk of its own.

use super::{Chunk, LEAD, Span, TAIL, TimedWord, Transcribed};

/// In milliseconds: the error of a word's times, and the least speech that is decoded again.
const ERROR: i64 = 400;
pub(super) const MIN_SPEECH: i64 = 1500;
/// Whisper invents words for music and noise, with a lower mean confidence than this.
const MIN_CONFIDENCE: f32 = 0.5;
/// So many words in another language explain an omission, and need only this confidence.
const PASSAGE_WORDS: usize = 10;
const MIN_PASSAGE_CONFIDENCE: f32 = 0.3;

impl Chunk {
    fn speech_in(&self, (from, to): Span) -> impl Iterator<Item = Span> {
        let regions = self.regions.iter();
        regions
            .map(move |(start, end)| (from.max(*start), to.min(*end)))
            .filter(|(start, end)| start < end)
    }

    /// The milliseconds of detected speech in `span`.
    pub(super) fn speech_length(&self, span: Span) -> i64 {
        self.speech_in(span).map(|(start, end)| end - start).sum()
    }
}

impl Transcribed {
    /// The chunks for its omissions, in the `language` of the request. Without any word, they would only repeat it.
    pub(super) fn omissions(&self, language: Option<&str>) -> Vec<Chunk> {
        let (start, end) = self.chunk.span;
        let ends = self.words.iter().map(|word| word.end);
        let starts = self.words.iter().map(|word| word.start);
        let gaps = [start].into_iter().chain(ends).zip(starts.chain([end]));
        let chunk = |(from, to): Span| {
            // No word precedes the first gap.
            let earliest = if from == start { from } else { from + ERROR };
            let speech = self.chunk.speech_length((earliest, to - ERROR));
            let mut regions = Vec::from_iter(self.chunk.speech_in((from, to)));
            // A remnant belongs to the word beside it.
            regions.retain(|region| region.1 > earliest && region.0 < to - ERROR);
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

    /// The words of an omission of `first`, unless they seem invented.
    pub(super) fn credible_words(&self, first: &Self) -> &[TimedWord] {
        let is_passage = self.language != first.language && self.words.len() >= PASSAGE_WORDS;
        let least = if is_passage {
            MIN_PASSAGE_CONFIDENCE
        } else {
            MIN_CONFIDENCE
        };
        let excess: f32 = self.words.iter().map(|word| word.confidence - least).sum();
        if excess >= 0.0 { &self.words } else { &[] }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::speech::{Recognized, Speech, Token};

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

    /// A stand-in for the engine: the language, the confidence, and each token with its end in the chunk.
    type Pass<'a> = (&'a str, f32, &'a [(&'a str, u16)]);

    /// The words after exactly these passes.
    fn heard(regions: &[Span], passes: &[Pass<'_>]) -> Vec<TimedWord> {
        let mut speech = Speech::default();
        speech.regions.insert(0, regions.to_vec());
        for &(language, probability, tokens) in passes {
            let chunk = speech.transcript(0, None, "", |_| true).1.remove(0);
            let tokens = tokens.iter().map(|&(text, end)| Token {
                bytes: text.into(),
                end,
                probability,
            });
            speech.chunks.push(chunk.align(Recognized {
                language: language.to_owned(),
                tokens: tokens.collect(),
                omitted_terms: String::new(),
            }));
        }
        let (transcript, missing) = speech.transcript(0, None, "", |_| true);
        assert_eq!(missing, []);
        transcript.words
    }

    #[test]
    fn a_first_word_does_not_cover_omitted_speech() {
        let english: Pass<'_> = ("en", 0.9, &[(" Hello", 900), (" there.", 2400)]);
        let spanish: Pass<'_> = ("es", 0.9, &[(" Si", 3800), (" usted", 4500)]);
        for (regions, start) in [
            (&[(200, 4600)][..], 3440),
            (&[(200, 3000), (3500, 4600)], 3500),
        ] {
            let words = heard(regions, &[spanish, english]);
            let texts = Vec::from_iter(words.iter().map(|word| &*word.text));
            assert_eq!(texts, ["Hello", "there.", "Si", "usted"]);
            assert_eq!((words[2].start, words[2].end), (start, 3800));
        }
    }

    #[test]
    fn a_long_number_and_a_held_word_keep_their_time() {
        for tokens in [
            &[(" 1,234,567", 3800), (" views", 4500)][..],
            &[(" Well,", 1900), (" no", 2400), (" way", 4500)],
            &[(" My", 600), (" love", 4000), (" is", 4500)],
            &[(" Goal!", 4500)],
        ] {
            let words = heard(&[(200, 4600)], &[("en", 0.9, tokens)]);
            let ends = tokens.iter().map(|(_, end)| i64::from(*end));
            let starts = [200].into_iter().chain(ends).take(tokens.len());
            assert!(words.iter().map(|word| word.start).eq(starts), "{words:?}");
        }
    }

    #[test]
    fn a_passage_in_another_language_needs_less_confidence() {
        let english: Pass<'_> = ("en", 0.9, &[(" Hello", 900), (" there.", 2900)]);
        let passage = Vec::from_iter((1..=12).map(|word| (" hola", 400 * word)));
        for (second, count) in [
            (("es", 0.4, &passage[..]), 14),
            (("es", 0.2, &passage[..]), 2),
            (("en", 0.4, &passage[..]), 2),
            (("es", 0.4, &passage[..3]), 2),
        ] {
            let words = heard(&[(200, 3000), (3500, 20_000)], &[english, second]);
            assert_eq!(words.len(), count, "{second:?}");
        }
    }
}
