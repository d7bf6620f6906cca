//! Captions whose words come from a `script`, or from the text of a voice.

use framelane_composition::speech::markup::{self, Reading, Script};
use framelane_composition::{Element, Text, Warning, WarningCode};

use super::cues::millis;
use super::follow::Round;
use crate::speech::script::{self, Reader};
use crate::speech::{Omission, Span, Speech, TimedWord, Timing, spoken_forms};
use crate::{ResolveError, Timeline};

/// Of one script. The last one counts the rest.
const MAX_WARNINGS: usize = 8;
const SSML_TAGS: [&str; 6] = [
    "<speak",
    "<break",
    "<prosody",
    "<emphasis",
    "<say-as",
    "<phoneme",
];

/// Replaces the heard `words` of a text that follows `round` by those of its voice and its script.
pub(crate) fn apply(
    (element, text): (&Element, &Text),
    round: &Round<'_>,
    regions: &[Span],
    words: &mut Vec<TimedWord>,
) -> Result<Vec<Warning>, ResolveError> {
    let path = format!("{}.script", element.path());
    let replace = |words: &mut Vec<TimedWord>, script: &str, reader| {
        let scripted =
            script::apply(script, words, regions, reader).ok_or_else(|| ResolveError {
                code: "limit_exceeded".to_owned(),
                message: "the script and the transcript are too long to compare; split the clip"
                    .to_owned(),
                path: path.clone(),
            })?;
        *words = scripted.words;
        Ok(scripted.differences)
    };
    if let Some(utterance) = round.element.utterance() {
        replace(words, &utterance.reading().text, Reader::Voice)?;
    }
    let Some(script) = text.style.given_script() else {
        return Ok(Vec::new());
    };
    let reading = if text.style.markup {
        spoken_forms::as_heard(&Script::parse(script), words)
    } else {
        Reading::literal(script)
    };
    let mut warnings = Vec::new();
    for ((start, end), message) in replace(words, &reading.text, Reader::Human)? {
        // A skipped sentence may take no time.
        if round.plays((millis(start - 1), millis(end + 1)), round.span()) {
            let span = (round.output(millis(start)), round.output(millis(end)));
            warnings.push(Warning::during(
                &path,
                WarningCode::ScriptMismatch,
                span,
                &message,
            ));
        }
    }
    if warnings.len() > MAX_WARNINGS {
        let more = warnings.split_off(MAX_WARNINGS).len();
        warnings[MAX_WARNINGS - 1].message += &format!("; {more} more difference(s) follow");
    }
    if let Some(omitted) = markup::list(reading.marks.iter().filter(|mark| mark.has_words())) {
        let message = format!("labels and directions that were not heard are not shown: {omitted}");
        warnings.push(Warning::of(path, WarningCode::WordsOmitted, message));
    }
    Ok(warnings)
}

impl Timeline {
    /// Whether a warning says that the captions of an empty text are too short.
    pub(crate) fn is_about_unspoken_captions(&self, warning: &Warning) -> bool {
        let path = warning.path.strip_suffix(".duration");
        let mut texts = self.composition.transcribed_texts();
        texts.any(|(text, _)| path == Some(text.path()) && self.composition.is_unspoken(text))
    }

    /// Warnings about synthesised speech. `speech[n]` is that of source `n`.
    pub(crate) fn utterance_warnings(&self, speech: &[Speech]) -> Vec<Warning> {
        let mut warnings = Vec::new();
        for (element, utterance) in self.composition.utterances() {
            let source = self.source_of(element.index);
            let Some(result) =
                source.and_then(|(source, _)| speech.get(source)?.synthesised.as_ref())
            else {
                continue;
            };
            let mut warn = |field: &str, code, message: &str| {
                warnings.push(Warning::of(
                    format!("{}.{field}", element.path()),
                    code,
                    message,
                ));
            };
            let mut texts = self.composition.transcribed_texts();
            let has_captions =
                texts.any(|(text, _)| text.followed() == element.common().id.as_deref());
            if result.timing == Timing::Pending {
                let message = "the length and word times are estimated until a render or a task has synthesised this speech";
                warn("speech", WarningCode::SpeechPending, message);
            } else if result.timing == Timing::Estimated && has_captions {
                let message = "the provider gave no word times, so they are estimated; for exact ones, run `framelane models \
                    pull base` on the nodes that call it";
                warn("speech.provider", WarningCode::WordTimesEstimated, message);
            }
            for misreading in &result.misreadings {
                warn(
                    "speech.text",
                    WarningCode::SpeechMispronounced,
                    &misreading.to_string(),
                );
            }
            if let Some(omission) =
                source.and_then(|(source, _)| crate::speech::omission(utterance, &speech[source]))
            {
                let message = format!(
                    "the provider's audio seems incomplete: {omission}; split or reword the text"
                );
                let code = match omission {
                    Omission::Length(_) | Omission::Times(_) => WarningCode::SpeechTruncated,
                    Omission::Transcript(_) => WarningCode::SpeechIncomplete,
                };
                warn("speech.text", code, &message);
            }
            let scene = self
                .composition
                .parent(element)
                .and_then(|scene| self.span(scene));
            if !utterance.has_words()
                && scene.is_some_and(|(start, end)| end - start <= self.time_of(1))
            {
                let message = "nothing is spoken, so the scene lasts one frame; give it a duration, or leave it out with `if`";
                warn("speech.text", WarningCode::Clamped, message);
            }
            if utterance.is_local()
                && utterance.markup == Some(false)
                && SSML_TAGS.iter().any(|tag| utterance.text.contains(tag))
            {
                let message = "SSML is read as text; set \"markup\": true, or remove its tags";
                warn("speech.text", WarningCode::SpeechUnreadable, message);
            }
            if result.unread > 0 {
                let message = format!(
                    "the voice cannot read {} word(s), and leaves them out; use pronunciations, or a voice of their language",
                    result.unread
                );
                let code = if utterance.has_words() {
                    WarningCode::WordsUnspoken
                } else {
                    WarningCode::SpeechUnreadable
                };
                warn("speech.text", code, &message);
            } else if !utterance.has_words() && !utterance.text.trim().is_empty() {
                warn(
                    "speech.text",
                    WarningCode::SpeechUnreadable,
                    "the text has no letter or digit to read, so nothing is spoken",
                );
            }
        }
        warnings
    }
}
