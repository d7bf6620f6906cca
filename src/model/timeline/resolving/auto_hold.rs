//! The holds that the request does not state: a full-frame shot stays where the default background would follow it, and
//! the last picture stays while a voice-over lengthens the output. No hold changes the time of another element.

use std::collections::BTreeMap;

use shaders::catalogue::Blend;

use super::relative::RequestedLengths;
use super::{covers, hold};
use crate::composition::time::MediaTime;
use crate::composition::{Composition, Element, ElementKind};
use crate::output::Holds;
use crate::speech::negligible_tail;
use crate::timeline::Timeline;
use crate::timeline::checking::footprint::overlap;
use crate::timeline::checking::gaps::Coverage;
use crate::timeline::evaluating::motions::has_exit;
use crate::timeline::evaluating::scenes::OpenEnd;
use crate::timeline::evaluating::span::speed;

/// Until when elements are held, by index.
type Ends = BTreeMap<usize, MediaTime>;

/// Sets [`Timeline::auto_holds`]. It precedes groups and transitions, which see the longer spans.
pub(crate) fn find(
    timeline: &mut Timeline,
    requested: &RequestedLengths,
    open_ended: &[OpenEnd],
    output_end: MediaTime,
) {
    let composition = &timeline.composition;
    if composition.is_hosted() || composition.output_format.facts().holds == Holds::Sound {
        return;
    }
    // The brief holds leave no gap. They are found again once the transitions are known.
    timeline.hold_to_ends(open_ended);
    let ends = under_voice(timeline, requested, output_end);
    add(timeline, ends.unwrap_or_default());
    if timeline.composition.has_default_background()
        && !Coverage::of_sources(timeline).gaps().is_empty()
    {
        let ends = to_stated_ends(timeline, output_end);
        add(timeline, ends);
        let ends = to_list_ends(timeline, output_end);
        add(timeline, ends);
    }
    timeline.holds.clear();
}

fn add(timeline: &mut Timeline, mut ends: Ends) {
    let end_frame = |element: &Element| Some(timeline.frame_from(timeline.span(element)?.1));
    let leaves = |element: &Element| element.visual().is_some_and(has_exit);
    // An exit moves to the end of the hold. What leaves with the shot still does, because it may redact that.
    for (index, end) in ends.clone() {
        let shot = &timeline.composition.elements[index];
        if !leaves(shot) {
            continue;
        }
        for overlay in hold::above(timeline, shot) {
            if leaves(overlay) && can_hold(overlay) && end_frame(overlay) == end_frame(shot) {
                ends.entry(overlay.index).or_insert(end);
            }
        }
    }
    timeline.auto_holds.extend(ends);
}

fn can_hold(element: &Element) -> bool {
    element.is_visible()
        && element.visual().is_some()
        && !element.refuses_hold()
        && !hold::is_captions(element)
}

/// Whether a hold can fill a gap with this shot.
fn can_fill(shot: &Element) -> bool {
    can_hold(shot) && shot.mask_id().is_none() && (shot.is_footage() || shot.scene().is_some())
}

/// Where a video would end if its source were long enough.
fn stated_end(element: &Element) -> Option<MediaTime> {
    let (clip, common) = (element.clip()?, element.common());
    let trimmed = clip
        .out_point
        .filter(|_| !element.has_cuts() && !element.has_speed_ramp())
        .map(|out_point| MediaTime::from((out_point - clip.in_point).ratio() / speed(clip)));
    Some(common.time + common.duration.or(trimmed)?)
}

/// The last picture, if a voice-over lengthens the output beyond it and no footage continues.
fn under_voice(
    timeline: &Timeline,
    requested: &RequestedLengths,
    output_end: MediaTime,
) -> Option<Ends> {
    let composition = &timeline.composition;
    let end_frame = |element: &Element| Some(timeline.frame_from(timeline.span(element)?.1));
    let is_last = |voice: &&Element| end_frame(voice) == Some(timeline.frame_from(output_end));
    if requested.has_output_end || !composition.voice_overs().iter().any(is_last) {
        return None;
    }
    let mut picture = composition.timed_children(None);
    picture.retain(|one| one.is_visible() && one.visual().is_some() && !requested.is_open(one));
    let after = picture.iter().filter_map(|one| end_frame(one)).max()?;
    picture.retain(|one| end_frame(one) == Some(after) && !one.is_mask());
    let continues = |element: &Element| {
        let at = timeline.time_of(after);
        element.is_footage()
            && timeline.fills_canvas(element)
            && timeline
                .lineage(element)
                .all(|part| timeline.drawn_at(part, at).is_some())
    };
    if after > timeline.last
        || picture.iter().any(|one| one.refuses_hold())
        || composition.elements.iter().any(continues)
    {
        return None;
    }
    let held = picture.into_iter().filter(|one| can_hold(one));
    Some(held.map(|one| (one.index, output_end)).collect())
}

/// The clips whose source ends before they should, if a gap follows before that.
fn to_stated_ends(timeline: &Timeline, output_end: MediaTime) -> Ends {
    let coverage = Coverage::of_sources(timeline);
    let gaps = coverage.gaps();
    let hold = |clip: &Element, first: u64| {
        let list_end = timeline.scene_end(clip).unwrap_or(output_end);
        let end = stated_end(clip)?.min(list_end).min(output_end);
        if end <= timeline.span(clip)?.1 {
            return None;
        }
        // The held frame must not hide another shot.
        let end = coverage
            .shots()
            .filter(|(lower, frames)| frames.end > first && timeline.is_below(lower, clip))
            .map(|(_, frames)| timeline.time_of(frames.start))
            .fold(end, Ord::min);
        let held = first..timeline.frame_from(end);
        let fills_gap = gaps.iter().any(|(_, gap)| overlap(gap, &held));
        fills_gap.then_some((clip.index, end))
    };
    coverage
        .shots()
        .filter(|(shot, _)| can_fill(shot))
        .filter_map(|(clip, frames)| hold(clip, frames.end))
        .collect()
}

/// The shots before a gap that lasts until their scene ends. At the top level, a stated duration holds only for a voice-over.
fn to_list_ends(timeline: &Timeline, output_end: MediaTime) -> Ends {
    let composition = &timeline.composition;
    let coverage = Coverage::of_sources(timeline);
    let voices = composition.voice_overs();
    let mut ends = Ends::new();
    for (shot, gap) in coverage.gaps() {
        let last_shots = coverage.shots().filter(|(_, own)| own.end == gap.start);
        let last_shots = Vec::from_iter(last_shots.map(|(shot, _)| shot));
        if last_shots.iter().any(|shot| shot.refuses_hold()) {
            continue;
        }
        let gap_end = coverage.first_title(shot, &gap).unwrap_or(gap.end);
        let silent_from = timeline.time_of(gap.start) + negligible_tail();
        let mut voice_spans = voices.iter().filter_map(|voice| timeline.span(voice));
        let has_voice = voice_spans.any(|(start, end)| start < output_end && silent_from < end);
        for shot in last_shots.into_iter().filter(|shot| can_fill(shot)) {
            for part in timeline.lineage(shot) {
                let scene_end = timeline.scene_end(part);
                let list_end = scene_end.unwrap_or(output_end).min(output_end);
                let list_frames = timeline.frame_from(list_end).min(timeline.last + 1);
                let is_open = part.clip().is_some() && !part.common().stated.has("duration");
                let may_hold = scene_end.is_some() || is_open || has_voice;
                if gap_end < list_frames || !may_hold || !can_hold(part) {
                    break;
                }
                let own_end = timeline.held_span(part).map(|(_, end)| end);
                if own_end.is_some_and(|end| timeline.frame_from(end) < list_frames) {
                    ends.insert(part.index, list_end);
                }
            }
        }
    }
    ends
}

/// Holds the scenes among [`Timeline::auto_holds`], and the covers that [`hold::covers`] does not reach.
pub(crate) fn hold_scenes_and_covers(timeline: &mut Timeline) {
    // Inner elements first: a scene holds what its last frame shows, held elements included.
    for (index, end) in timeline.auto_holds.clone().into_iter().rev() {
        let element = &timeline.composition.elements[index];
        let Some((_, own_end)) = timeline.own_span(element) else {
            continue;
        };
        let last = timeline.time_of(timeline.frame_from(own_end).saturating_sub(1));
        let mut ends = Ends::new();
        if element.scene().is_some() {
            hold::extend(timeline, element, end, &mut ends);
            hold::extend_covers(timeline, element, last, end, &mut ends);
        }
        let scenes = timeline.composition.ancestors(element);
        for cover in covers::around(timeline, scenes.skip_while(|one| covers::is_open(one))) {
            if hold::stays(timeline, cover, last) {
                hold::extend(timeline, cover, end, &mut ends);
            }
        }
        timeline.holds.extend(ends);
    }
}

/// The seconds from the start of a video to the latest end of its hold. Whatever overlaps them may stay with it.
#[derive(Debug, Clone, Copy)]
pub(crate) struct PossibleHold {
    pub(crate) start: f64,
    pub(crate) end: f64,
    /// Its motions span the hold, so every frame depends on where that ends.
    pub(crate) has_motions: bool,
}

/// The videos that may be held, in a composition without relative times or voice-overs whose sources are not probed.
/// `length` gives a source's duration in seconds, if that is known.
pub(crate) fn possible(
    composition: &Composition,
    length: impl Fn(&str) -> Option<f64>,
) -> Vec<PossibleHold> {
    if composition.is_hosted() || !composition.has_default_background() {
        return Vec::new();
    }
    let timeline = Timeline::new(composition.clone(), Vec::new());
    let output_end = composition.duration.map_or(f64::MAX, MediaTime::as_f64);
    let mut shots = Vec::from_iter(&composition.elements);
    shots.retain(|one| can_fill(one) && !one.is_mask() && timeline.fills_canvas(one));
    let latest_start = shots
        .iter()
        .filter(|one| {
            one.visual()
                .is_some_and(|own| own.blend_mode == Blend::NONE)
        })
        .map(|one| one.common().time.as_f64())
        .filter(|start| *start < output_end)
        .fold(0.0, f64::max);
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
        let end = if is_last && video.common.duration.is_none() {
            f64::INFINITY
        } else {
            stated.filter(may_run_out)?
        };
        Some(PossibleHold {
            start,
            end,
            has_motions: !video.visual.motion.is_empty(),
        })
    };
    shots.into_iter().filter_map(possible).collect()
}

#[cfg(test)]
mod tests;
