//! Which speech a composition needs, and the transcripts of its captions.

use std::collections::BTreeSet;
use std::ops::RangeInclusive;

use framelane_composition::time::MediaTime;
use framelane_composition::{Composition, Element, Text, Warning, WarningCode};
use framelane_types::FrameIndex;

use super::cues::millis;
use super::scripts;
use crate::data::cuts::Span;
use crate::data::cuts::without;
use crate::speech::{Chunk, Speech, Timing, Transcript, chinese};
use crate::{ResolveError, Source, Timeline};

/// Chunks with the index of their source.
pub type Missing = Vec<(usize, Chunk)>;

/// The sources and audio tracks whose speech regions the cuts need, and `with_captions` those that transcripts need.
pub fn speech_tracks(
    composition: &Composition,
    sources: &[Source],
    with_captions: bool,
) -> BTreeSet<(usize, usize)> {
    let uses = composition.source_urls();
    let track = |element: &Element| {
        let (url, kind) = element.kind.source()?;
        let source = uses.iter().position(|used| used.is_of(url, kind))?;
        let clip = element
            .clip()
            .filter(|clip| with_captions || clip.remove_silence.is_some())?;
        Some((
            source,
            sources
                .get(source)?
                .info
                .sound(clip.audio_track.as_ref())?
                .track,
        ))
    };
    composition.spoken_clips().filter_map(track).collect()
}

fn prompt(text: &Text) -> String {
    let sentence = text.style.transcript_forms().and_then(chinese::prompt);
    let terms = text.style.word_boost.iter().map(String::as_str);
    Vec::from_iter(sentence.into_iter().chain(terms)).join(", ")
}

/// The warning for a `word_boost` that the engine could not use whole.
pub(crate) fn omitted_terms(element: &Element, text: &Text, speech: &[Speech]) -> Option<Warning> {
    let prompt = prompt(text);
    let mut chunks = speech.iter().flat_map(|speech| &speech.chunks);
    let omitted = chunks
        .find(|known| known.chunk.prompt == prompt)?
        .omitted_terms
        .as_deref()
        .filter(|terms| !terms.is_empty())?;
    // A count, because warnings outlive a purge and the terms are often names.
    let message = format!(
        "word_boost exceeds the model's prompt, so its last {} terms are ignored; list the most important ones first",
        omitted.split(", ").count()
    );
    Some(Warning::of(
        format!("{}.word_boost", element.path()),
        WarningCode::Clamped,
        message,
    ))
}

/// The warning for an Indian language that the model has written in another script, as `base` writes Hindi in Urdu's.
fn foreign_script(path: &str, transcript: &Transcript) -> Option<Warning> {
    const LANGUAGES: [&str; 10] = ["hi", "mr", "ne", "bn", "pa", "gu", "ta", "te", "kn", "ml"];
    const INDIC_BLOCKS: RangeInclusive<char> = '\u{900}'..='\u{d7f}';
    let language = transcript.language_code.as_deref()?;
    let letters = || transcript.text.chars().filter(|one| one.is_alphabetic());
    let own = letters().filter(|one| INDIC_BLOCKS.contains(one)).count();
    (LANGUAGES.contains(&language) && own * 2 < letters().count()).then(|| {
        let message = format!(
            "the model has written `{language}` in another script; use the model `small` or a larger one, or give the captions a script"
        );
        Warning::of(format!("{path}.transcript_source"), WarningCode::SpeechWithoutWords, message)
    })
}

impl Timeline {
    /// Warnings for the detected speech that is played while a text is shown, and has no word in its `transcript`.
    fn wordless_speech(
        &self,
        text: &Element,
        transcript: &Transcript,
        speech: &[Speech],
    ) -> Option<Vec<Warning>> {
        /// In milliseconds: the shortest that is reported, and the error of a word's times.
        const MIN_LENGTH: i64 = 800;
        const ERROR: i64 = 400;
        const MAX_WARNINGS: usize = 8;
        let round = *self.rounds(text, 1).ok()?.first()?;
        let (source, info) = self.source_of(round.element.index)?;
        let track = info.sound(round.clip.audio_track.as_ref())?.track;
        let regions = speech.get(source)?.regions.get(&track)?;
        let regions: Vec<Span> = regions
            .iter()
            .map(|&(start, end)| (millis(start), millis(end)))
            .collect();
        let words = transcript
            .words
            .iter()
            .map(|word| (millis(word.start - ERROR), millis(word.end + ERROR)));
        let (start, end) = self.span(text)?;
        let end = end.min(self.time_of(self.last + 1));
        let wordless = without(&regions, words.collect())
            .into_iter()
            .filter(|(from, to)| *to - *from >= millis(MIN_LENGTH));
        let mut spans: Vec<Span> = wordless
            .map(|(from, to)| (round.output(from).max(start), round.output(to).min(end)))
            .filter(|(from, to)| from < to)
            .collect();
        // The last warning stands for all later ones.
        let (_, latest) = *spans.last()?;
        spans.truncate(MAX_WARNINGS);
        spans.last_mut()?.1 = latest;
        let path = format!("{}.transcript_source", text.path());
        let message = "speech was detected, but no words were recognised; set language, use a larger model, or correct the transcript";
        Some(
            spans
                .into_iter()
                .map(|span| Warning::during(&path, WarningCode::SpeechWithoutWords, span, message))
                .collect(),
        )
    }

    /// The known transcript of what is played while `text` is shown, and the chunks to transcribe next, with their
    /// source; `None` while the speech regions are unknown. `speech[n]` is that of source `n`.
    ///
    /// # Errors
    /// When the clip loops too often.
    pub fn transcript(
        &self,
        element: &Element,
        text: &Text,
        speech: &[Speech],
    ) -> Result<(Transcript, Option<Missing>), ResolveError> {
        self.checked_transcript(element, text, speech, &mut Vec::new())
    }

    /// The same, which adds the `warnings` about a complete transcript.
    pub(crate) fn checked_transcript(
        &self,
        element: &Element,
        text: &Text,
        speech: &[Speech],
        warnings: &mut Vec<Warning>,
    ) -> Result<(Transcript, Option<Missing>), ResolveError> {
        let rounds = self.rounds(element, 1)?;
        let output_end =
            MediaTime::of_frame(FrameIndex(self.last + 1), self.composition.frame_rate);
        let shown = self
            .span(element)
            .map_or((MediaTime::ZERO, output_end), |(start, end)| {
                (start, end.min(output_end))
            });
        let is_used = |(start, end)| {
            rounds
                .iter()
                .any(|round| round.plays((millis(start), millis(end)), shown))
        };
        let audio = rounds.first().and_then(|round| {
            let (source, info) = self.source_of(round.element.index)?;
            Some((round, source, info.sound(round.clip.audio_track.as_ref())?))
        });
        let (language, unknown) = (text.style.language.as_deref(), Speech::default());
        let Some((round, source, audio)) = audio else {
            return Ok((Transcript::new(Vec::new(), language), Some(Vec::new())));
        };
        let own = speech.get(source).unwrap_or(&unknown);
        let regions = own.regions.get(&audio.track);
        let mut heard = match &own.synthesised {
            Some(voice) if voice.timing != Timing::Transcribed => {
                Transcript::new(voice.words.clone(), language)
            }
            _ => {
                let (mut heard, missing) =
                    own.transcript(audio.track, language, &prompt(text), is_used);
                if let Some(forms) = text.style.transcript_forms() {
                    chinese::convert(&mut heard.words, forms);
                }
                if regions.is_none() || !missing.is_empty() {
                    let missing = missing.into_iter().map(|chunk| (source, chunk));
                    return Ok((heard, regions.map(|_| missing.collect())));
                }
                heard
            }
        };
        let whole = vec![(0, audio.end / 1_000_000)];
        let regions = match &own.synthesised {
            // Regions may be cached or not, which must not change the result.
            Some(voice) if voice.timing == Timing::Reported => None,
            Some(_) => regions.filter(|regions| !regions.is_empty()),
            None => regions,
        };
        let timing = own.synthesised.as_ref().map(|voice| voice.timing);
        if timing == Some(Timing::Transcribed) && heard.words.is_empty() {
            let path = format!("{}.speech.provider", round.element.path());
            let message =
                "no word was recognised in the provider's audio, so the word times are estimated";
            warnings.push(Warning::of(path, WarningCode::WordTimesEstimated, message));
        }
        if timing.is_none() && text.style.given_script().is_none() {
            warnings.extend(
                self.wordless_speech(element, &heard, speech)
                    .into_iter()
                    .flatten(),
            );
            warnings.extend(foreign_script(element.path(), &heard));
        }
        warnings.extend(scripts::apply(
            (element, text),
            round,
            regions.unwrap_or(&whole),
            &mut heard.words,
        )?);
        if let Some(voice) = &own.synthesised
            && text.style.given_script().is_none()
        {
            voice.add_spoken_forms(&mut heard.words);
        }
        let transcript = Transcript::new(heard.words, heard.language_code.as_deref());
        Ok((transcript, Some(Vec::new())))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::speech::TimedWord;

    #[test]
    fn hindi_in_another_script_is_reported() {
        for (language, word, warns) in [
            ("hi", "کچھ", true),
            ("hi", "कुछ", false),
            ("ur", "کچھ", false),
        ] {
            let transcript = Transcript::new(vec![TimedWord::new(word, (0, 1))], Some(language));
            assert_eq!(foreign_script("a", &transcript).is_some(), warns, "{word}");
        }
    }
}
