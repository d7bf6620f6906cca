//! Decides which audio elements are voices that play on. `speech` is one. A recording is one if the detector hears a voice
//! after the time at which it would be cut, or left without a picture.

#[cfg(test)]
pub(crate) mod tests;

use std::collections::{BTreeMap, BTreeSet};

use framelane_composition::time::MediaTime;
use framelane_composition::{Composition, Element, ElementKind};

use super::relative::RequestedLengths;
use crate::speech::{Remainder, Role, Speech, Verdict, negligible_tail};
use crate::{Source, Timeline};

/// The most that a recording adds to the output unless others duck under it.
pub(crate) const MAX_ADDED_SECONDS: i128 = 60;

/// The remainders that the detector has yet to hear, each with the index of its source.
pub type Unheard = BTreeSet<(usize, Remainder)>;

/// All numbers are element indices.
#[derive(Debug, Default)]
pub(crate) struct Voices {
    /// The value of [`Timeline::voices`].
    pub(crate) playing: BTreeSet<usize>,
    /// What follows the end of the scene or output in each recording that would be cut there.
    pub(crate) losses: BTreeMap<usize, Loss>,
    /// Until it is heard, such a recording is no voice.
    pub(crate) unheard: Unheard,
}

/// What a recording loses if it is cut.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Loss {
    NoWords,
    /// Speech without silent pauses, which may be part of the music.
    PossibleWords,
    Words,
}

/// What must be heard before [`Timeline::resolve`] gets these arguments. That reports what is wrong with them.
pub fn unheard(composition: &Composition, sources: &[Source], speech: &[Speech]) -> Unheard {
    let unheard = || {
        let mut timeline =
            Timeline::with_checked_sources(composition.clone(), sources.to_vec()).ok()?;
        timeline.resolve_cuts(speech).ok()?;
        timeline.default_caption_durations().ok()?;
        Some(find(&timeline, speech).unheard)
    };
    if composition.listened_urls().is_empty() {
        return Unheard::new();
    }
    unheard().unwrap_or_default()
}

/// The voices that need no listening.
pub(crate) fn synthesised(composition: &Composition) -> BTreeSet<usize> {
    let voices = composition.possible_voices().into_iter();
    voices
        .filter(|(_, role)| *role == Role::Synthesised)
        .map(|(voice, _)| voice.index)
        .collect()
}

/// The voices of a timeline whose relative times are not resolved yet. `speech[n]` is that of source `n`.
pub(crate) fn find(timeline: &Timeline, speech: &[Speech]) -> Voices {
    let playing = synthesised(&timeline.composition);
    if !timeline.composition.listened_urls().is_empty() {
        let mut trial = timeline.clone();
        trial.voices.clone_from(&playing);
        if trial.resolve_relative_times().is_ok() {
            return judge(&trial, &timeline.requested_lengths(), speech);
        }
    }
    Voices {
        playing,
        ..Voices::default()
    }
}

/// The voices, from a `trial` whose times are resolved with only the [`synthesised`] ones.
pub(crate) fn judge(trial: &Timeline, requested: &RequestedLengths, speech: &[Speech]) -> Voices {
    let output_end = trial.derived_duration();
    let latest_end = output_end + MediaTime::new(MAX_ADDED_SECONDS, 1);
    let picture_ends = picture_ends(trial, requested);
    let mut voices = Voices::default();
    for (element, role) in trial.composition.possible_voices() {
        if role == Role::Synthesised {
            voices.playing.insert(element.index);
            continue;
        }
        let Some((_, end)) = trial.span(element) else {
            continue;
        };
        let mut hear = |time: MediaTime| {
            let (source, remainder) = remainder(trial, element, time)?;
            let verdict = speech.get(source).and_then(|own| own.verdict(remainder));
            if verdict.is_none() {
                voices.unheard.insert((source, remainder));
            }
            verdict
        };
        let list = list_of(&trial.composition, requested, element);
        let cut = trial.scene_end(element).unwrap_or(output_end);
        let cut = cut.min(output_end);
        let picture_end = picture_ends.get(&list).filter(|end| **end < cut);
        let verdicts = [hear(cut), picture_end.and_then(|end| hear(*end))];
        let [after_cut, _] = verdicts;
        if let Some(verdict) = after_cut {
            let loss = match verdict {
                _ if role.accepts(verdict) => Loss::Words,
                Verdict::NoSpeech => Loss::NoWords,
                Verdict::Speech | Verdict::SpeechWithPauses => Loss::PossibleWords,
            };
            voices.losses.insert(element.index, loss);
        }
        let is_voice = verdicts.into_iter().flatten().any(|one| role.accepts(one));
        let lengthens_output = list.is_none() && !requested.has_output_end;
        let adds_too_much = role == Role::Foreground && lengthens_output && end > latest_end;
        if is_voice && !adds_too_much {
            voices.playing.insert(element.index);
        }
    }
    voices
}

/// The innermost scene around an element that has a length of its own. `None`: the output.
fn list_of(
    composition: &Composition,
    requested: &RequestedLengths,
    element: &Element,
) -> Option<usize> {
    let mut scenes = composition.ancestors(element);
    Some(scenes.find(|scene| !requested.is_open(scene))?.index)
}

/// The latest end of the visual elements in each list, other than those that last until `"end"` or show audio.
fn picture_ends(
    timeline: &Timeline,
    requested: &RequestedLengths,
) -> BTreeMap<Option<usize>, MediaTime> {
    let mut ends = BTreeMap::new();
    for element in &timeline.composition.elements {
        let is_picture = match &element.kind {
            ElementKind::Audio(_) | ElementKind::Waveform(_) => false,
            ElementKind::Text(text) => !text.style.has_pages(),
            _ => true,
        };
        if is_picture
            && element.is_visible()
            && !requested.is_open(element)
            && let Some((_, end)) = timeline.span(element)
        {
            let list = list_of(&timeline.composition, requested, element);
            let latest = ends.entry(list).or_insert(end);
            *latest = end.max(*latest);
        }
    }
    ends
}

/// What a recording plays after the output time `time`, and its source. `None`: too little for a word.
fn remainder(
    timeline: &Timeline,
    element: &Element,
    time: MediaTime,
) -> Option<(usize, Remainder)> {
    let (start, end) = timeline.span(element)?;
    if end <= time + negligible_tail() {
        return None;
    }
    timeline.probed_source(element)?;
    let clip = element.clip()?;
    let (source, info) = timeline.source_of(element.index)?;
    let track = info.sound(clip.audio_track.as_ref())?.track;
    let in_point = timeline.in_point(element, clip);
    let played = timeline.played(element, clip, (time - start).max(MediaTime::ZERO));
    let millis = |cut_time| i64::try_from(timeline.uncut(element, cut_time).round_to(1000)).ok();
    let trim = (
        millis(in_point)?,
        millis(timeline.out_point(element, clip)?)?,
    );
    let remainder = Remainder::new(track, trim, millis(in_point + played)?);
    Some((source, remainder))
}
