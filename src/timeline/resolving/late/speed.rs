//! The speed of `fit_speed`.

use framelane_composition::late::FittedClip;
use framelane_composition::time::MediaTime;
use framelane_composition::{Clip, Element, Warning, WarningCode};

use crate::Timeline;
use crate::captioning::cues::millis;
use crate::resolving::duration::stated_cut;
use crate::resolving::relative::RequestedLengths;
use crate::speech::{Span, Speech, Timing, negligible_tail};

/// A clip that needs a speed from this to 1 is not stretched.
const NEGLIGIBLE: f64 = 0.99;
/// Steps of a speed: the usual ones, and the timeline's finest.
const STEPS: f64 = 1e3;
const FINE_STEPS: f64 = 1e6;
/// The seconds from which a fade-out would swallow a word. A shorter one only prevents a click.
const MUSIC_FADE: f64 = 0.5;

/// Audio around the point at which a clip is cut at its highest speed.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct Tail {
    /// The index of its source.
    pub source: usize,
    /// The audio track.
    pub track: usize,
    /// Milliseconds of source time.
    pub span: Span,
    /// Whether only speech counts, and not everything audible.
    pub is_speech_only: bool,
}

/// The millisecond at which what counts in a tail ends. `None`: there is none of it, or that is unknown.
pub type Listen<'a> = &'a dyn Fn(Tail) -> Option<i64>;

/// The speed at which a clip plays all its speech.
struct Needed {
    speed: f64,
    /// Whether the clip is known to be audible after its cut.
    is_certain: bool,
}

/// The need of a clip that exceeds `max`. `None`: it loses no speech, or is music.
fn for_speech(timeline: &Timeline, fit: &FittedClip, listen: Listen<'_>) -> Option<Needed> {
    let element = &timeline.composition.elements[fit.element];
    let clip = element.clip()?;
    let whole = rounded(exact(timeline, element)?);
    let is_video = element.visual().is_some();
    if whole <= fit.max || !may_have_speech(timeline, element) {
        return None;
    }
    let certain = |speed| Needed {
        speed,
        is_certain: true,
    };
    let (start, end) = timeline.trim(element)?;
    let duration = element.common().duration?;
    let cut = start + duration.times(fit.max);
    if !is_video && (end > cut + reach() || clip.repeats) {
        return Some(certain(whole));
    }
    match listen(tail(timeline, element, cut)?).map(millis) {
        Some(last) if is_video => (last > cut + Clip::max_hold()).then(|| certain(whole)),
        Some(last) => Some(certain(rounded(
            (last.min(end) - start).as_f64() / duration.as_f64(),
        ))),
        None => (!is_video).then_some(Needed {
            speed: whole,
            is_certain: false,
        }),
    }
}

/// Whether a clip is audible, and not known to be music.
fn may_have_speech(timeline: &Timeline, element: &Element) -> bool {
    let is_music = element.utterance().is_none()
        && (element
            .clip()
            .is_some_and(|clip| clip.repeats || clip.duck.is_some())
            || element.visual().is_some() && timeline.is_background(element));
    !is_music && element.is_visible() && timeline.gain(element) > 0.0
}

/// Whether a clip is speech, or audio that does not fade out as music does.
fn is_voice(element: &Element) -> bool {
    let fades_out = element
        .clip()
        .is_some_and(|clip| clip.fade_out_duration.as_f64() >= MUSIC_FADE);
    element.visual().is_none() && (element.utterance().is_some() || !fades_out)
}

/// How far from a cut the audio is measured.
fn reach() -> MediaTime {
    MediaTime::from_f64(FittedClip::TAIL_SECONDS)
}

/// The audio around the source time `cut`.
fn tail(timeline: &Timeline, element: &Element, cut: MediaTime) -> Option<Tail> {
    let (source, info) = timeline.source_of(element.index)?;
    let (start, end) = timeline.trim(element)?;
    let milliseconds = |time: MediaTime| i64::try_from(time.round_to(1000)).ok();
    Some(Tail {
        source,
        track: info.sound(element.clip()?.audio_track.as_ref())?.track,
        span: (
            milliseconds(start.max(cut - reach()))?,
            milliseconds(end.min(cut + reach()))?,
        ),
        is_speech_only: element.visual().is_some(),
    })
}

/// Whether only its level or its keyframes suggest that a clip is music.
fn may_be_music(timeline: &Timeline, element: &Element) -> bool {
    element.utterance().is_none() && timeline.is_background(element)
}

/// The speed at which the trimmed source lasts for `duration`. `None`: the element has no duration yet, or plays no clip.
fn exact(timeline: &Timeline, element: &Element) -> Option<f64> {
    let (start, end) = timeline.trim(element)?;
    Some((end - start).as_f64() / element.common().duration?.as_f64())
}

/// Upwards, which keeps the last syllable. The margin is for the error of the division.
fn rounded(speed: f64) -> f64 {
    (speed * STEPS - 1e-6).ceil() / STEPS
}

/// Sets the clip's speed, if its duration is known.
pub(super) fn apply(timeline: &mut Timeline, fit: &FittedClip, listen: Listen<'_>) {
    let element = &timeline.composition.elements[fit.element];
    let needed = for_speech(timeline, fit, listen).filter(|_| !may_be_music(timeline, element));
    let speed = needed
        .map(|needed| needed.speed)
        .or_else(|| fitted(timeline, element));
    if let Some(clip) = timeline.composition.elements[fit.element].clip_mut() {
        clip.speed = speed.unwrap_or(1.0).max(fit.min).min(fit.max);
    }
}

fn fitted(timeline: &Timeline, element: &Element) -> Option<f64> {
    let exact = exact(timeline, element)?;
    let start = element.common().time;
    let duration = element.common().duration?;
    let is_looped = element.clip()?.repeats;
    // A faster clip ends early, which must neither restart a loop nor leave a gap in the video.
    let fills = |speed: &f64| {
        let length = duration.times(exact / speed);
        if is_looped {
            timeline.frame_from(start + length) >= timeline.frame_from(start + duration)
        } else {
            element.visual().is_none() || duration - length <= Clip::max_hold()
        }
    };
    let unchanged = (exact > NEGLIGIBLE && exact < 1.0).then_some(1.0);
    let usual = unchanged.into_iter().chain([rounded(exact)]).find(fills);
    Some(usual.unwrap_or((exact * FINE_STEPS).floor() / FINE_STEPS))
}

/// A failure if audio loses words even at the highest speed, or a warning if a clip may. `speech[n]` is that of source `n`.
pub(super) fn cut_off(
    timeline: &Timeline,
    fit: &FittedClip,
    speech: &[Speech],
    listen: Listen<'_>,
) -> Option<Warning> {
    let element = &timeline.composition.elements[fit.element];
    let Needed { speed, is_certain } =
        for_speech(timeline, fit, listen).filter(|needed| needed.speed > fit.max)?;
    let duration = element.common().duration?;
    let (source, _) = timeline.source_of(element.index)?;
    let result = speech.get(source).and_then(|own| own.synthesised.as_ref());
    let is_estimate =
        result.is_some_and(|own| matches!(own.timing, Timing::Pending | Timing::Unheard));
    let lost = duration.times(speed / fit.max) - duration;
    let code = if is_certain && !is_estimate && is_voice(element) && lost > negligible_tail() {
        WarningCode::SpeechCutOff
    } else if may_be_music(timeline, element) {
        return None;
    } else {
        WarningCode::AudioCutOff
    };
    let message = format!(
        "the audio needs speed {speed} to fit {duration}, but fit_speed.max is {}; raise it, lengthen duration, or shorten the audio",
        fit.max
    );
    Some(Warning::of(element.path(), code, message))
}

/// A failure if the `duration` of a scene or of the composition cuts a fitted recording while that is audible.
pub(super) fn cut_from_outside(
    timeline: &Timeline,
    fit: &FittedClip,
    requested: &RequestedLengths,
    listen: Listen<'_>,
) -> Option<Warning> {
    let element = &timeline.composition.elements[fit.element];
    let (clip, common) = (element.clip()?, element.common());
    let is_recording = is_voice(element) && element.utterance().is_none();
    let (cut, owner) = stated_cut(timeline, requested, element)?;
    let own_end = common.time + common.duration?;
    if !is_recording || !may_have_speech(timeline, element) || own_end <= cut + negligible_tail() {
        return None;
    }
    let (start, end) = timeline.trim(element)?;
    let source_cut = start + (cut - common.time).max(MediaTime::ZERO).times(clip.speed);
    let last = if end > source_cut + reach() {
        end
    } else {
        millis(listen(tail(timeline, element, source_cut.min(end))?)?).min(end)
    };
    (last > source_cut + negligible_tail().times(clip.speed)).then(|| {
        let message = format!(
            "the audio is fitted to end at {own_end}, but the duration of {owner} cuts it off at {cut}; raise that \
             duration, or give the audio \"duration\": \"end\""
        );
        Warning::of(element.path(), WarningCode::SpeechCutOff, message)
    })
}
