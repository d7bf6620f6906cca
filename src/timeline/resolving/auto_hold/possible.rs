//! The holds that a composition may get once its sources are probed.

use framelane_composition::time::MediaTime;
use framelane_composition::{Composition, Element, ElementKind};
use shaders::catalogue::Blend;

use super::{can_hold, holds_unasked, stated_end};
use crate::Timeline;
use crate::evaluating::motions::has_exit;

/// The seconds from the start of a video to the latest end of its hold. Whatever overlaps them may stay with it.
#[derive(Debug, Clone, Copy)]
pub(crate) struct PossibleHold {
    pub(crate) start: f64,
    pub(crate) end: f64,
    /// Its motions span the hold, or the exit of a cover moves, so every frame depends on where the hold ends.
    pub(crate) has_motions: bool,
}

/// The videos that may be held without a voice, in a composition without relative times whose sources are not probed.
/// `length` gives a source's duration in seconds, if that is known.
pub(crate) fn possible(
    composition: &Composition,
    length: impl Fn(&str) -> Option<f64>,
) -> Vec<PossibleHold> {
    if !holds_unasked(composition) {
        return Vec::new();
    }
    let timeline = Timeline::new(composition.clone(), Vec::new());
    let output_end = composition.duration.map_or(f64::MAX, MediaTime::as_f64);
    let visible = || {
        let elements = composition.elements.iter();
        elements.filter(|one| one.is_visible() && !one.is_mask())
    };
    let is_shot = |element: &Element| {
        let visual = element.visual();
        element.look().is_some()
            && timeline.fills_canvas(element)
            && visual.is_some_and(|own| own.blend_mode == Blend::NONE && own.mask.is_none())
    };
    let latest_start = visible()
        .filter(|one| is_shot(one))
        .map(|one| one.common().time.as_f64())
        .filter(|start| *start < output_end)
        .fold(0.0, f64::max);
    let has_exits = visible().filter_map(Element::visual).any(has_exit);
    let possible = |element: &Element| {
        let ElementKind::Video(video) = &element.kind else {
            return None;
        };
        let (clip, start) = (&video.clip, video.common.time.as_f64());
        let stated = stated_end(element).map(MediaTime::as_f64);
        let available = length(&video.source_url)
            .filter(|_| !element.has_cuts() && !element.has_speed_ramp())
            .map(|length| start + (length - clip.in_point.as_f64()) / clip.speed);
        let latest_end = stated.into_iter().chain(available).reduce(f64::min);
        let is_last = latest_end.is_none_or(|end| latest_start < end);
        let may_run_out = |end: &f64| {
            let is_trimmed = clip.out_point.is_some() && video.common.duration.is_some();
            let is_endless = clip.repeats || video.freeze_at.is_some();
            !is_endless && (is_trimmed || available.is_none_or(|available| available < *end))
        };
        let end = if is_last && video.common.duration.is_none() && is_shot(element) {
            f64::INFINITY
        } else {
            stated.filter(may_run_out)?
        };
        Some(PossibleHold {
            start,
            end,
            has_motions: has_exits || !video.visual.motion.is_empty(),
        })
    };
    let clips = visible().filter(|one| can_hold(one));
    clips.filter_map(possible).collect()
}
