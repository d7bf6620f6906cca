//! The speed of `fit_speed`.

use crate::composition::late::FittedClip;
use crate::composition::{Clip, Element, ElementKind, Warning, WarningCode};
use crate::timeline::Timeline;

/// A clip that needs a speed from this to 1 is not stretched.
const NEGLIGIBLE: f64 = 0.99;
/// Steps of a speed: the usual ones, and the timeline's finest.
const STEPS: f64 = 1e3;
const FINE_STEPS: f64 = 1e6;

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
pub(super) fn apply(timeline: &mut Timeline, fit: &FittedClip) {
    let speed = fitted(timeline, &timeline.composition.elements[fit.element]);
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

/// A warning if a voice is too long even at the highest speed.
pub(super) fn cut_off(timeline: &Timeline, fit: &FittedClip) -> Option<Warning> {
    let element = &timeline.composition.elements[fit.element];
    let ElementKind::Audio(audio) = &element.kind else {
        return None;
    };
    let is_music =
        audio.speech.is_none() && (audio.clip.repeats || timeline.is_background(element));
    let needed = rounded(exact(timeline, element)?);
    let duration = audio.common.duration?;
    (needed > fit.max && !is_music && element.is_visible() && timeline.gain(element) > 0.0).then(|| {
        let message = format!(
            "the audio needs speed {needed} to fit {duration}, but fit_speed.max is {}; raise it, lengthen duration, or shorten the audio",
            fit.max
        );
        Warning::of(element.path(), WarningCode::AudioCutOff, message)
    })
}
