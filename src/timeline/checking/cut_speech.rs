//! Finds the voices that lose words.

use framelane_composition::time::MediaTime;
use framelane_composition::{Element, Warning, WarningCode};

use crate::Timeline;
use crate::captioning::cues::millis;
use crate::data::cuts::Span;
use crate::resolving::duration::stated_cut;
use crate::resolving::relative::RequestedLengths;
use crate::resolving::voices::{Loss, MAX_ADDED_SECONDS, Voices};
use crate::speech::{Speech, Timing, negligible_tail};

/// Seconds of silence that a provider's audio may end with, besides the pauses of its text.
const MAX_TRAILING_SILENCE: f64 = 1.0;

/// `speech[n]` is that of source `n`.
pub(crate) fn failures(
    timeline: &Timeline,
    requested: &RequestedLengths,
    voices: &Voices,
    speech: &[Speech],
) -> Vec<Warning> {
    let failure = |element: &Element| {
        let spoken_until = last_word_end(timeline, requested, element, speech)?;
        let (cut, owner) = stated_cut(timeline, requested, element)?;
        (spoken_until > cut + negligible_tail()).then(|| {
            let message = format!(
                "the speech lasts until {spoken_until}, but the duration of {owner} cuts it off at {cut}; remove or raise \
                 that duration, shorten the text, or give the speech \"duration\": \"end\" and fit_speed with a sufficient max"
            );
            Warning::of(element.path(), WarningCode::SpeechCutOff, message)
        })
    };
    let utterances = timeline.composition.utterances();
    let synthesised = utterances
        .map(|(element, _)| element)
        .filter(|element| timeline.gain(element) > 0.0)
        .filter_map(failure);
    let losses = voices.losses.iter();
    let recorded = losses
        .filter(|(_, loss)| **loss == Loss::Words)
        .map(|(index, _)| &timeline.composition.elements[*index])
        .filter_map(|element| of_recording(timeline, requested, element));
    synthesised.chain(recorded).collect()
}

/// The failure of a recording that has words after its cut, unless it has lengthened the output.
fn of_recording(
    timeline: &Timeline,
    requested: &RequestedLengths,
    element: &Element,
) -> Option<Warning> {
    let (_, end) = timeline.span(element)?;
    let problem = if timeline.voices.contains(&element.index) {
        let (cut, owner) = stated_cut(timeline, requested, element)
            .filter(|(cut, _)| end > *cut + negligible_tail())?;
        format!("the duration of {owner} cuts it off at {cut}; remove or raise that duration")
    } else {
        format!(
            "a recording adds at most {MAX_ADDED_SECONDS} s to the output; set the composition's duration to {{\"until\": {:?}}}",
            element
                .common()
                .id
                .as_deref()
                .unwrap_or("an id of this element")
        )
    };
    let message = format!(
        "the voice lasts until {end}, but {problem}, or give the audio \"duration\": \"end\" to cut it on purpose"
    );
    Some(Warning::of(
        element.path(),
        WarningCode::SpeechCutOff,
        message,
    ))
}

/// When the last word ends that the element's own trim and numeric `duration` leave.
fn last_word_end(
    timeline: &Timeline,
    requested: &RequestedLengths,
    element: &Element,
    speech: &[Speech],
) -> Option<MediaTime> {
    let (clip, common) = (element.clip()?, element.common());
    let in_point = timeline.in_point(element, clip);
    let played = |time| timeline.elapsed(element, clip, time - in_point);
    let own_duration = common.duration.filter(|_| !requested.is_relative(element));
    let trimmed = played(timeline.out_point(element, clip)?);
    let own_end = own_duration.map_or(trimmed, |duration| duration.min(trimmed));
    let ends = spoken(timeline, element, speech)?
        .into_iter()
        .filter(|word| timeline.is_chosen(element, *word))
        .map(|(start, end)| [start, end].map(|time| timeline.cut(element, time)))
        .filter(|[start, end]| *end > in_point && played(in_point.max(*start)) < own_end)
        .map(|[_, end]| played(end).min(own_end));
    Some(common.time + ends.max()?)
}

/// The source time in which words are certainly spoken. `None`: the speech is not synthesised.
fn spoken(timeline: &Timeline, element: &Element, speech: &[Speech]) -> Option<Vec<Span>> {
    let (source, info) = timeline.source_of(element.index)?;
    let (known, audio) = (speech.get(source)?, info.audio()?);
    let result = known.synthesised.as_ref()?;
    let span = |(start, end)| (millis(start), millis(end));
    Some(match (result.timing, known.regions.get(&audio.track)) {
        (Timing::Pending | Timing::Unheard, _) => return None,
        (Timing::Reported, _) => {
            let words = result.words.iter();
            words.map(|word| span((word.start, word.end))).collect()
        }
        (_, Some(regions)) => regions.iter().copied().map(span).collect(),
        (_, None) => {
            let silence = MAX_TRAILING_SILENCE + element.utterance()?.pause_seconds();
            let end = MediaTime::from_nanos(audio.end) - MediaTime::from_f64(silence);
            vec![(MediaTime::ZERO, end)]
        }
    })
}

#[cfg(test)]
mod tests;
