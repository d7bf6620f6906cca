//! Decides a request's late values from its probed sources. It drives the timing passes over the stand-in, because a
//! phrase or a fitted speed may need earlier ones.

mod format;
#[cfg(test)]
mod format_tests;
#[cfg(test)]
mod phrase_tests;
mod phrases;
mod played_words;
mod shares;
#[cfg(test)]
mod source_time_tests;
mod source_times;
mod speed;
#[cfg(test)]
mod tests;

use std::collections::BTreeSet;

use framelane_composition::late::{LateFields, Phrase, Relation};
use framelane_composition::time::MediaTime;
use framelane_composition::timing_order::Unknown;
use framelane_composition::{Composition, LateNumbers, LateRequest, Warning, WarningCode};

pub use self::format::dropped_frames;
use self::phrases::Phrases;
pub use self::speed::{Listen, Tail};
use super::voices::{self, Unheard};
use crate::speech::Speech;
use crate::{Missing, ResolveError, Source, Timeline};

/// Each further attempt gives one misheard phrase an earlier match.
const MAX_ATTEMPTS: usize = 32;

/// What the sources have decided.
#[derive(Debug, Default)]
pub struct Decision {
    /// Estimates, while a transcript is incomplete.
    pub numbers: LateNumbers,
    /// Those that the request with its numbers written out would not give.
    pub warnings: Vec<Warning>,
    /// The chunks that phrases need transcribed.
    pub missing: Missing,
    /// The recordings that may lengthen the output. The numbers assume that they do not.
    pub unheard: Unheard,
}

/// `sources` and `speech` are as for [`Timeline::resolve`]. `listen` tells whether a fitted clip would lose only
/// silence.
///
/// # Errors
/// When a source does not suit its element, or does not speak a phrase.
pub fn decide_late_values(
    request: &LateRequest,
    mut stand_in: Composition,
    sources: &[Source],
    speech: &[Speech],
    listen: Listen<'_>,
) -> Result<Decision, ResolveError> {
    let fields = &request.fields;
    let mut decision = Decision::default();
    decision.numbers.points = shares::apply(&fields.shares, &mut stand_in, sources)?;
    let format = fields
        .format_source
        .and_then(|element| format::of(&stand_in, element, sources));
    if let Some(format) = format.filter(|_| !request.states("frame_rate")) {
        stand_in.frame_rate = format.frame_rate;
    }
    decision.numbers.format = format;
    let timeline = Timeline::with_checked_sources(stand_in, sources.to_vec())?;
    if !fields.phrases.is_empty() || !fields.fits.is_empty() {
        decide_times(fields, timeline, speech, listen, &mut decision)?;
    }
    Ok(decision)
}

/// Drops the warnings that fitted audio ends early, if it may not be slowed: its duration is then only a limit.
/// Of two reports that fitted speech is cut off, the first stays, which gives the speed that it needs.
pub fn drop_expected_warnings(
    request: &LateRequest,
    composition: &Composition,
    warnings: &mut Vec<Warning>,
) {
    let mut cut_off = BTreeSet::new();
    warnings.retain(|warning| {
        warning.code != WarningCode::SpeechCutOff.as_str() || cut_off.insert(warning.path.clone())
    });
    for fit in request.fields.fits.iter().filter(|fit| fit.min >= 1.0) {
        let element = &composition.elements[fit.element];
        if element.visual().is_none() {
            let path = format!("{}.duration", element.path());
            warnings.retain(|warning| {
                warning.code != WarningCode::DurationExceedsSource.as_str() || warning.path != path
            });
        }
    }
}

fn decide_times(
    fields: &LateFields,
    mut timeline: Timeline,
    speech: &[Speech],
    listen: Listen<'_>,
    decision: &mut Decision,
) -> Result<(), ResolveError> {
    timeline.resolve_cuts(speech)?;
    timeline.default_caption_durations()?;
    timeline.resolve_fixed_keyframes();
    let clips = played_words::of_clips(&timeline, fields, speech, &mut decision.missing)?;
    let mut settle = |timeline: &Timeline| {
        let phrases = Phrases::new(&clips);
        settle_with_retries(fields, timeline, phrases, speech, listen, decision)
    };
    timeline.voices = voices::synthesised(&timeline.composition);
    let trial = settle(&timeline)?;
    let voices = voices::judge(&trial, &timeline.requested_lengths(), speech);
    if voices.playing != timeline.voices {
        timeline.voices = voices.playing;
        settle(&timeline)?;
    }
    decision.unheard = voices.unheard;
    Ok(())
}

/// A copy of `timeline` with all its times settled.
fn settle_with_retries<'a>(
    fields: &'a LateFields,
    timeline: &Timeline,
    mut phrases: Phrases<'a>,
    speech: &[Speech],
    listen: Listen<'_>,
    decision: &mut Decision,
) -> Result<Timeline, ResolveError> {
    let order = fields
        .timing_order(&timeline.composition)
        .map_err(|time| timeline.unresolved(time))?;
    let mut errors = Vec::new();
    for _ in 0..MAX_ATTEMPTS {
        let mut attempt = timeline.clone();
        decision.warnings.clear();
        let Err(error) = settle_all(
            fields,
            &order,
            &mut attempt,
            &mut phrases,
            speech,
            listen,
            decision,
        ) else {
            phrases.check_played(&attempt)?;
            return Ok(attempt);
        };
        errors.push((phrases.resolved_count(), error));
        if phrases.backtrack(&attempt).is_none() {
            break;
        }
    }
    let furthest = errors.into_iter().max_by_key(|(resolved, _)| *resolved);
    furthest.map_or_else(|| Ok(timeline.clone()), |(_, error)| Err(error))
}

fn settle_all<'a>(
    fields: &'a LateFields,
    order: &[Unknown],
    timeline: &mut Timeline,
    phrases: &mut Phrases<'a>,
    speech: &[Speech],
    listen: Listen<'_>,
    decision: &mut Decision,
) -> Result<(), ResolveError> {
    let Decision {
        numbers, warnings, ..
    } = decision;
    let requested = timeline.requested_lengths();
    numbers.seconds = fields.phrases.iter().map(Phrase::zero).collect();
    for fit in &fields.fits {
        speed::apply(timeline, fit, listen);
    }
    numbers.speeds.clear();
    // The second pass repeats the warnings of times that stay relative.
    let mut repeated = Vec::new();
    for &time in order {
        let mut own = fields.phrases.iter().zip(&mut numbers.seconds);
        if let Some((phrase, seconds)) =
            own.find(|(phrase, _)| phrase.time == time && phrase.clip.is_some())
        {
            let value = if phrase.has_words() {
                phrases.resolve(timeline, phrase, warnings)?
            } else {
                source_times::resolve(timeline, phrase, &requested)
                    .ok_or_else(|| timeline.unresolved(time))?
            };
            if phrase.relation == Relation::Until {
                timeline.settle(time, value, warnings)?;
                *seconds = value.max(timeline.time_of(1)).as_f64();
            } else {
                *seconds = value.as_f64();
                phrase.assume(*seconds, &mut timeline.composition);
                timeline.settle(time, value_of(timeline, time)?, &mut repeated)?;
            }
        } else {
            timeline.settle(time, value_of(timeline, time)?, &mut repeated)?;
        }
        if let Some(fit) = fields
            .fits
            .iter()
            .find(|fit| time.element() == Some(fit.element))
        {
            speed::apply(timeline, fit, listen);
        }
    }
    for phrase in &fields.phrases {
        warnings.extend(source_times::missed(timeline, phrase, &requested));
    }
    for fit in &fields.fits {
        let clip = timeline.composition.elements[fit.element].clip();
        numbers.speeds.push(clip.map_or(1.0, |clip| clip.speed));
        warnings.extend(speed::cut_off(timeline, fit, speech, listen));
        warnings.extend(speed::cut_from_outside(timeline, fit, &requested, listen));
    }
    Ok(())
}

fn value_of(timeline: &Timeline, time: Unknown) -> Result<MediaTime, ResolveError> {
    timeline
        .value_of(time)
        .ok_or_else(|| timeline.unresolved(time))
}
