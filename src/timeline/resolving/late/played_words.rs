//! The words that a clip plays, before its start, speed and duration are known.

use std::collections::BTreeMap;

use framelane_composition::late::{LateFields, captions_of};
use framelane_composition::speech::words::letters;
use framelane_composition::time::MediaTime;
use framelane_composition::{Element, SourceKind, Text, Word};

use crate::captioning::cues::{self, millis};
use crate::sources::cue::{Cue, Piece};
use crate::speech::Speech;
use crate::speech::phrases::Index;
use crate::{Missing, ResolveError, Timeline};

/// Seconds that no source exceeds.
const AMPLE_SECONDS: i128 = 16_000_000;
/// Milliseconds of a slowly spoken word, and of each of its letters.
const SLOW_WORD: (i64, i64) = (400, 60);

/// The words of one round of a clip. Their times count from its in point, after cuts, at speed 1.
pub(super) struct PlayedWords {
    pub(super) index: Index,
    /// The same without cues such as `[Music]`, if there are any.
    pub(super) unannotated: Option<Index>,
    /// The transcript is incomplete, so the words are estimates at best.
    pub(super) is_pending: bool,
}

/// The words of each clip that a phrase refers to. Adds the chunks that their transcripts lack to `missing`.
pub(super) fn of_clips(
    timeline: &Timeline,
    fields: &LateFields,
    speech: &[Speech],
    missing: &mut Missing,
) -> Result<BTreeMap<usize, PlayedWords>, ResolveError> {
    let mut clips = BTreeMap::new();
    let spoken = || fields.phrases.iter().filter(|phrase| phrase.has_words());
    if spoken().next().is_none() {
        return Ok(clips);
    }
    let timeline = untimed(timeline);
    for clip in spoken().filter_map(|phrase| phrase.clip) {
        if !clips.contains_key(&clip)
            && let Some((element, text)) =
                captions_of(&timeline.composition, &timeline.composition.elements[clip])
        {
            clips.insert(
                clip,
                of_captions(&timeline, element, text, speech, missing)?,
            );
        }
    }
    Ok(clips)
}

/// A timeline on which each clip plays, once and from zero, all that it may play. Fitted clips have their highest speed.
fn untimed(timeline: &Timeline) -> Timeline {
    let mut untimed = timeline.clone();
    untimed.ramps.clear();
    untimed.composition.duration = None;
    untimed.last = MediaTime::new(AMPLE_SECONDS, 1).frame_count(timeline.composition.frame_rate);
    for element in &mut untimed.composition.elements {
        let duration = element.clip().zip(element.common().duration);
        let played = duration.map(|(clip, duration)| timeline.played(element, clip, duration));
        if let Some(clip) = element.clip_mut() {
            clip.speed = 1.0;
            clip.repeats = false;
        }
        let common = element.common_mut();
        common.time = MediaTime::ZERO;
        common.duration = played;
        common.parent = None;
    }
    untimed
}

fn of_captions(
    timeline: &Timeline,
    element: &Element,
    text: &Text,
    speech: &[Speech],
    missing: &mut Missing,
) -> Result<PlayedWords, ResolveError> {
    let Some(round) = timeline.rounds(element, 1)?.pop() else {
        return Ok(PlayedWords {
            index: Index::new(&[]),
            unannotated: None,
            is_pending: false,
        });
    };
    let mut is_pending = false;
    let mut words = if let Some(url) = element.captions_url() {
        of_file(timeline, url)
    } else if text.style.transcript_source.is_some() {
        let (transcript, lacking) = timeline.transcript(element, text, speech)?;
        is_pending = lacking.as_ref().is_none_or(|chunks| !chunks.is_empty());
        missing.extend(lacking.into_iter().flatten());
        let spoken = round
            .element
            .utterance()
            .map(|utterance| utterance.text.as_str());
        match text.style.given_script().or(spoken).filter(|_| is_pending) {
            Some(script) => estimated(script, timeline.trim(round.element)),
            None => Vec::from_iter(transcript.words.into_iter().map(|word| Word {
                text: word.text,
                start: millis(word.start),
                end: millis(word.end),
            })),
        }
    } else {
        let animation = text.style.word_animation.iter();
        animation
            .flat_map(|animation| animation.words.clone())
            .collect()
    };
    words.retain(|word| round.keeps(word));
    for word in &mut words {
        word.start = round.output(word.start);
        word.end = round.output(word.end);
    }
    let spoken = without_annotations(&words);
    Ok(PlayedWords {
        index: Index::new(&words),
        unannotated: (spoken.len() < words.len()).then(|| Index::new(&spoken)),
        is_pending,
    })
}

fn without_annotations(mut words: &[Word]) -> Vec<Word> {
    const MAX_WORDS: usize = 6;
    let mut spoken = Vec::new();
    while let Some(first) = words.first() {
        let last = words
            .iter()
            .take(MAX_WORDS)
            .position(|word| word.text.contains([']', ')']));
        let last = last.filter(|_| first.text.starts_with(['[', '(']));
        spoken.extend(last.is_none().then(|| first.clone()));
        words = &words[last.unwrap_or(0) + 1..];
    }
    spoken
}

fn of_file(timeline: &Timeline, url: &str) -> Vec<Word> {
    let uses = timeline.composition.source_urls();
    let files = uses
        .iter()
        .zip(&timeline.sources)
        .filter(|(used, _)| used.is_of(url, SourceKind::Captions));
    files
        .flat_map(|(_, source)| &source.info.cues)
        .flat_map(of_cue)
        .collect()
}

/// Word timestamps mark only starts, so a pause would count as part of the word before it.
fn of_cue(cue: &Cue) -> Vec<Word> {
    let mut words = cues::words(&cue.without_carried_line(), MediaTime::ZERO);
    if cue.pieces.len() > 1 {
        for word in words
            .iter_mut()
            .filter(|word| !word.text.contains(char::is_numeric))
        {
            let slow = millis(SLOW_WORD.0 + SLOW_WORD.1 * letters(&word.text));
            if word.end > word.start + slow + slow {
                word.end = word.start + slow;
            }
        }
    }
    words
}

/// A script's words, spread over a trim by their letters.
fn estimated(script: &str, trim: Option<(MediaTime, MediaTime)>) -> Vec<Word> {
    let Some((start, end)) = trim else {
        return Vec::new();
    };
    let cue = Cue {
        start: 0,
        end: i64::try_from((end - start).round_to(1000)).unwrap_or(0),
        pieces: vec![Piece {
            start: 0,
            text: script.to_owned(),
        }],
    };
    cues::words(&cue, start)
}
