//! What is known of a source's speech: where it is, and its words. All times are milliseconds of source time.

mod align;
pub(crate) mod boundaries;
pub(crate) mod chinese;
#[cfg(test)]
mod markup_tests;
mod omissions;
mod pairing;
pub(crate) mod phrases;
pub(crate) mod script;
pub(crate) mod spoken_forms;
mod synthesis;
#[cfg(test)]
mod tests;
mod transcript;
mod voice_coverage;
mod voice_misreading;
mod voice_overs;

use std::collections::BTreeMap;

pub use align::{Recognized, Token};
pub use framelane_composition::speech::pronounced::Pause;
pub use framelane_composition::speech::utterances::is_synthesised;
pub(crate) use framelane_composition::speech::voice_overs::Role;
pub use framelane_composition::speech::voice_overs::Verdict;
use serde::{Deserialize, Serialize};
pub use synthesis::{
    PROVIDER_CHARACTERS, SPEAK, SynthesisRequest, Synthesised, Timing, spoken_characters,
    synthesis_requests,
};
pub use transcript::{TimedWord, Transcript};
pub(crate) use transcript::{ends_clause, is_list_number, srt};
pub use voice_coverage::{Coverage, Omission, omission};
pub use voice_misreading::Misreading;
pub use voice_overs::Remainder;
pub(crate) use voice_overs::negligible_tail;

/// A start and an end.
pub type Span = (i64, i64);

/// The sample rate of the detector's and the engine's input, which is mono.
pub const SAMPLE_RATE: u32 = 16_000;
/// The longest speech region.
pub const MAX_REGION: i64 = MAX_CHUNK - LEAD - TAIL;
/// It fits Whisper's window of 30 s.
const MAX_CHUNK: i64 = 28_000;
/// Audio before and after a chunk's speech.
const LEAD: i64 = 200;
const TAIL: i64 = 300;

/// What is known of one source.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Speech {
    /// The speech regions of audio tracks, in order.
    pub regions: BTreeMap<usize, Vec<Span>>,
    /// Finished chunks, in any order.
    pub chunks: Vec<Transcribed>,
    /// The voice's result, if the source is synthesised.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub synthesised: Option<Synthesised>,
    /// What the detector has heard after cuts, oldest first.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub verdicts: Vec<(Remainder, Verdict)>,
}

/// One task for the engine.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Chunk {
    /// The audio track.
    pub track: usize,
    /// The audio that the engine gets.
    pub span: Span,
    /// The speech in it.
    pub regions: Vec<Span>,
    /// `None`: the engine detects it.
    pub language: Option<String>,
    /// The words to prefer.
    pub prompt: String,
}

/// A chunk with its words.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Transcribed {
    /// What was asked for.
    pub chunk: Chunk,
    /// The given or detected language.
    pub language: String,
    /// In order.
    pub words: Vec<TimedWord>,
    /// The end of the prompt that did not fit. `None` in entries of builds that dropped its start instead.
    #[serde(default)]
    pub omitted_terms: Option<String>,
}

impl Transcribed {
    /// Whether the start of its prompt may have been dropped, so that the cache must not serve it.
    pub fn is_outdated(&self) -> bool {
        /// The bytes that always fit: a token has at least one.
        const SHORT_PROMPT: usize = 222;
        self.omitted_terms.is_none() && self.chunk.prompt.len() > SHORT_PROMPT
    }
}

impl Speech {
    /// Adds what `other` knows.
    pub fn extend(&mut self, other: Self) {
        self.regions.extend(other.regions);
        self.chunks.extend(other.chunks);
        self.verdicts.extend(other.verdicts);
    }

    /// `None`: the detector has not heard it yet.
    pub fn verdict(&self, remainder: Remainder) -> Option<Verdict> {
        let mut verdicts = self.verdicts.iter();
        Some(verdicts.find(|(known, _)| *known == remainder)?.1)
    }

    /// The known words of the chunks that have a region in use, and those chunks that are to be transcribed next.
    pub(crate) fn transcript(
        &self,
        track: usize,
        language: Option<&str>,
        prompt: &str,
        is_used: impl Fn(Span) -> bool,
    ) -> (Transcript, Vec<Chunk>) {
        let regions = self.regions.get(&track).map_or(&[][..], Vec::as_slice);
        let mut used = chunks(regions);
        used.retain(|(_, regions)| regions.iter().any(|region| is_used(*region)));
        let known = || {
            self.chunks
                .iter()
                .filter(|known| known.chunk.track == track)
        };
        // The language is detected once, where there is most speech. What other excerpts have detected does not count.
        let fullest = used
            .iter()
            .max_by_key(|(_, regions)| regions.iter().map(|(start, end)| end - start).sum::<i64>());
        let detected = fullest.and_then(|(span, _)| {
            known().find(|known| known.chunk.span == *span && known.chunk.language.is_none())
        });
        let requested = language;
        let language = language.or(detected.map(|known| &*known.language));
        if let (None, Some(&(span, regions))) = (language, fullest) {
            // A preview shows the words of any language meanwhile.
            let provisional = used.iter().filter_map(|(span, _)| {
                known().find(|known| known.chunk.span == *span && known.chunk.prompt == prompt)
            });
            let words = provisional.flat_map(|known| known.words.clone()).collect();
            let chunk = Chunk {
                track,
                span,
                regions: regions.to_vec(),
                language: None,
                prompt: prompt.to_owned(),
            };
            return (Transcript::new(words, None), vec![chunk]);
        }
        let (mut words, mut missing) = (Vec::new(), Vec::new());
        for (span, regions) in used {
            match known().find(|known| {
                (
                    known.chunk.span,
                    &*known.chunk.prompt,
                    Some(&*known.language),
                ) == (span, prompt, language)
            }) {
                Some(first) => {
                    let mut own = first.words.clone();
                    for omission in first.omissions(requested) {
                        match known().find(|known| known.chunk == omission) {
                            Some(second) => own.extend_from_slice(second.credible_words(first)),
                            None if is_used(omission.span) => missing.push(omission),
                            None => {}
                        }
                    }
                    own.sort_by_key(|word| word.start);
                    words.extend(own);
                }
                None => missing.push(Chunk {
                    track,
                    span,
                    regions: regions.to_vec(),
                    language: language.map(str::to_owned),
                    prompt: prompt.to_owned(),
                }),
            }
        }
        (Transcript::new(words, language), missing)
    }
}

/// Groups regions into chunks. They depend on the source alone, so that every trim can reuse them.
fn chunks(regions: &[Span]) -> Vec<(Span, &[Span])> {
    let (mut chunks, mut first) = (Vec::new(), 0);
    while let Some(&(start, _)) = regions.get(first) {
        let next = regions
            .partition_point(|(_, end)| end - start <= MAX_REGION)
            .max(first + 1);
        let end = regions[next - 1].1;
        // A neighbour's words must not be heard twice.
        let earliest = regions[..first].last().map_or(0, |previous| previous.1);
        let latest = regions.get(next).map_or(i64::MAX, |following| following.0);
        chunks.push((
            ((start - LEAD).max(earliest), (end + TAIL).min(latest)),
            &regions[first..next],
        ));
        first = next;
    }
    chunks
}
