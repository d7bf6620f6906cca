//! The elements that are shown beyond their own end, and the frames that they repeat.

use std::collections::BTreeMap;

use framelane_composition::time::MediaTime;
use framelane_composition::{Element, ElementKind};
use serde::{Deserialize, Serialize};

use super::cuts::Span;
use super::motion_times;
use crate::Timeline;

/// What an element's motions do while it is held. Of two, the later one applies.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(crate) enum Motions {
    /// They keep their last state, and a video plays on. The hold only closes a rounding gap.
    Frozen,
    /// Its exits move to the end of the hold, and its other motions keep their times.
    ExitDelayed,
    /// They span the hold, as with `"hold": true`.
    Stretched,
}

#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize)]
pub(crate) struct Hold {
    pub(crate) until: MediaTime,
    pub(crate) motions: Motions,
}

/// The holds that the request does not state, by element index. None changes the time of another element.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub(crate) struct HeldElements(pub(crate) BTreeMap<usize, Hold>);

/// The time in which an element repeats its last frame.
#[derive(Clone, Copy)]
pub(crate) struct Repeat {
    /// That frame.
    pub(crate) frame: u64,
    pub(crate) until: MediaTime,
}

impl HeldElements {
    pub(crate) fn get(&self, element: &Element) -> Option<Hold> {
        self.0.get(&element.index).copied()
    }

    /// The end of a hold that the element's motions span.
    pub(crate) fn stretched_end(&self, element: &Element) -> Option<MediaTime> {
        let hold = self.get(element)?;
        (hold.motions == Motions::Stretched).then_some(hold.until)
    }

    /// An element's span with its hold. A held scene shows only the elements that are held with it.
    pub(crate) fn span(&self, timeline: &Timeline, element: &Element) -> Option<Span> {
        let (start, end) = timeline.own_span(element)?;
        if self.0.is_empty() {
            return Some((start, end));
        }
        if let Some(hold) = self.get(element) {
            return Some((start, hold.until));
        }
        let scenes = timeline.composition.ancestors(element);
        let cuts = scenes
            .filter(|scene| self.get(scene).is_some())
            .filter_map(|scene| Some(timeline.own_span(scene)?.1));
        Some((start, cuts.fold(end, Ord::min)))
    }

    /// When an element ends or has left, or one of its scenes does.
    pub(crate) fn shown_until(&self, timeline: &Timeline, element: &Element) -> Option<MediaTime> {
        let end = |part: &Element| {
            let (_, end) = self.span(timeline, part)?;
            let is_delayed = self
                .get(part)
                .is_some_and(|hold| hold.motions == Motions::ExitDelayed);
            let exit = exit_end(timeline, part).filter(|_| !is_delayed);
            Some(exit.map_or(end, |exit| exit.min(end)))
        };
        timeline.lineage(element).map(end).min()?
    }

    /// `None`: it repeats no frame.
    pub(crate) fn repeat(&self, timeline: &Timeline, element: &Element) -> Option<Repeat> {
        let until = self.shown_until(timeline, element)?;
        let own_ends = timeline
            .lineage(element)
            .filter_map(|part| own_end(timeline, part));
        let end = own_ends.chain(played_end(timeline, element)).min()?;
        let first = timeline.frame_from(element.common().time);
        let frame = timeline.frame_from(end).saturating_sub(1).max(first);
        (element.is_visible() && frame + 1 < timeline.frame_from(until))
            .then_some(Repeat { frame, until })
    }
}

/// The end of the first exit that has a `time` of its own.
fn exit_end(timeline: &Timeline, element: &Element) -> Option<MediaTime> {
    let exits = element.visual()?.motion.iter();
    exits
        .filter(|motion| motion_times::is_exit(motion) && motion.time.is_some() && !motion.repeats)
        .filter_map(|exit| {
            Some(motion_times::times_in(
                exit,
                timeline.own_span(element)?,
                None,
            ))
        })
        .map(|(begin, duration)| begin + duration)
        .min()
}

/// When an element that is not held ends, or has left.
pub(crate) fn own_end(timeline: &Timeline, element: &Element) -> Option<MediaTime> {
    let (_, end) = timeline.own_span(element)?;
    Some(exit_end(timeline, element).map_or(end, |exit| exit.min(end)))
}

/// When a video has played its last frame. `None`: it is none, or has no last frame.
pub(crate) fn played_end(timeline: &Timeline, element: &Element) -> Option<MediaTime> {
    let ElementKind::Video(video) = &element.kind else {
        return None;
    };
    let clip = &video.clip;
    if video.freeze_at.is_some() || clip.repeats {
        return None;
    }
    let mut out_point = timeline.out_point(element, clip)?;
    // The audio track or `out_point` may end later than the video track.
    if !element.refuses_hold() {
        let track = timeline.source_of(element.index)?.1.video.as_ref()?;
        out_point = out_point.min(timeline.cut(element, MediaTime::from_nanos(track.frames.end())));
    }
    let trimmed = (out_point - timeline.in_point(element, clip)).max(MediaTime::ZERO);
    Some(video.common.time + timeline.elapsed(element, clip, trimmed))
}

/// Whether a stated or automatic hold has stopped a clip before its end, so that it has no handle there.
pub(crate) fn has_stopped(timeline: &Timeline, element: &Element) -> bool {
    (element.has_hold() || timeline.holds.stretched_end(element).is_some())
        && timeline.holds.repeat(timeline, element).is_some()
}

/// The time at which a video is sampled. One that is held, or stays with a held frame, freezes, or it would show what was trimmed off.
pub(crate) fn frozen_time(timeline: &Timeline, video: &Element, at: MediaTime) -> MediaTime {
    let last = |part: &Element| {
        timeline
            .holds
            .get(part)
            .filter(|hold| hold.motions != Motions::Frozen)?;
        let frame = timeline.frame_from(own_end(timeline, part)?);
        Some(
            timeline
                .time_of(frame.saturating_sub(1))
                .max(part.common().time),
        )
    };
    timeline.lineage(video).filter_map(last).fold(at, Ord::min)
}
