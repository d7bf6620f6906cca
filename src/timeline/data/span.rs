//! When an element is there, and which moment of its source it shows then.

use framelane_composition::time::MediaTime;
use framelane_composition::{Clip, Element, ElementKind, Video};
use framelane_types::FrameIndex;
use num_rational::Ratio;
use serde::{Deserialize, Serialize};

use crate::Timeline;
use crate::sources::frame_table::HOLD_NANOS;

/// The longest gap that is taken for a rounding error: a start, a duration and the next start, each rounded to
/// milliseconds.
pub(crate) fn rounding_gap() -> MediaTime {
    MediaTime::new(2, 1000)
}

impl Timeline {
    /// The span in which frames show the element. A frame that misses an edge by a rounding error counts as on it.
    pub(crate) fn frame_span(&self, element: &Element) -> Option<(MediaTime, MediaTime)> {
        let (start, end) = self.held_span(element)?;
        let rate = self.composition.frame_rate;
        let (first, last) = (self.gapless_start(start), end.next_frame(rate).min(end));
        Some((first, if last > first { last } else { end }))
    }

    /// The first frame from `time` on.
    pub(crate) fn frame_from(&self, time: MediaTime) -> u64 {
        let rate = self.composition.frame_rate;
        time.next_frame(rate).frame_at(rate)
    }

    /// The first and the last frame of an element within the composition.
    pub(crate) fn frames_of_element(&self, element: &Element) -> Option<(u64, u64)> {
        let (start, end) = self.frame_span(element)?;
        let (first, last) = (
            self.frame_from(start),
            self.frame_from(end)
                .checked_sub(1)?
                .min(self.last_frame(element)),
        );
        (first <= last).then_some((first, last))
    }

    /// `start`, or the frame just before it if that would otherwise fall into a rounding gap.
    fn gapless_start(&self, start: MediaTime) -> MediaTime {
        let rate = self.composition.frame_rate;
        let next = start.next_frame(rate);
        let previous = next - MediaTime::of_frame(FrameIndex(1), rate);
        let gap = start - rounding_gap()..=previous + MediaTime::rounding(rate);
        if next > start && !gap.is_empty() && self.has_end_within(&gap) {
            previous
        } else {
            next.min(start)
        }
    }

    /// The time at which `element` is drawn in the frame at `at`, if it is in that frame.
    pub(crate) fn drawn_at(&self, element: &Element, at: MediaTime) -> Option<MediaTime> {
        let start = element.common().time;
        // Most elements are ruled out without the costlier frame arithmetic.
        if !element.is_visible()
            || at + rounding_gap() + rounding_gap() < start
            || at >= self.held_span(element)?.1
        {
            return None;
        }
        let (first, end) = self.frame_span(element)?;
        (first..end).contains(&at).then_some(at.max(start))
    }

    /// When the element is there: from its `time` to its end, which may lie after the
    /// output's. Nothing when its source is not known.
    pub fn span(&self, element: &Element) -> Option<(MediaTime, MediaTime)> {
        let (start, end) = self.own_span(element)?;
        // A scene's end also cuts its elements off, so only `held_span` has its hold.
        let held = self.holds.stretched_end(element);
        Some((
            start,
            held.filter(|_| element.scene().is_none()).unwrap_or(end),
        ))
    }

    /// The span without an automatic hold.
    pub(crate) fn own_span(&self, element: &Element) -> Option<(MediaTime, MediaTime)> {
        let common = element.common();
        let length = match element.clip() {
            Some(_) if element.has_hold() && common.duration.is_some() => common.duration?,
            Some(clip) if !is_endless(element, clip) => {
                Clip::length(self.trimmed_length(element, clip)?, common.duration)
            }
            _ => common.duration?,
        };
        Some((common.time, common.time + length.max(MediaTime::ZERO)))
    }

    /// The part of the span in which the source advances: all but the hold at its end.
    pub(crate) fn played_length(&self, element: &Element, clip: &Clip) -> Option<MediaTime> {
        let (start, end) = self.own_span(element)?;
        if is_endless(element, clip) {
            return Some(end - start);
        }
        Some((end - start).min(self.trimmed_length(element, clip)?))
    }

    /// The output time that the trimmed source takes to play once.
    fn trimmed_length(&self, element: &Element, clip: &Clip) -> Option<MediaTime> {
        let trimmed = self.out_point(element, clip)? - self.in_point(element, clip);
        Some(self.elapsed(element, clip, trimmed))
    }

    /// How far behind its `in_point` a clip is, `elapsed` after its start.
    pub(crate) fn position(
        &self,
        element: &Element,
        clip: &Clip,
        elapsed: MediaTime,
    ) -> Option<MediaTime> {
        let mut played = self.played(element, clip, elapsed).ratio();
        let length = (self.out_point(element, clip)? - self.in_point(element, clip)).ratio();
        if clip.repeats && length > Ratio::ZERO {
            played -= (played / length).floor() * length;
        }
        Some(played.into())
    }

    /// The frame of a video's source that is shown at `at`; `None` where the source has none near enough. Before and after
    /// the element's span, it is the nearest frame that the source has and the cuts leave, but none after a held one.
    pub(crate) fn source_frame(
        &self,
        element: &Element,
        video: &Video,
        at: MediaTime,
    ) -> Option<u64> {
        let (_, info) = self.source_of(element.index)?;
        let (frames, clip) = (&info.video.as_ref()?.frames, &video.clip);
        // As in a player, the last frame holds while the audio continues.
        let video_end = MediaTime::from_nanos(frames.end());
        let audio_end = info
            .sound(clip.audio_track.as_ref())
            .map_or(0, |audio| audio.end);
        let tail = (MediaTime::from_nanos(audio_end) - video_end).max(MediaTime::ZERO);
        let held = |time: MediaTime| time.min(video_end.max(time - tail));
        if let Some(moment) = video.freeze_at.map(held) {
            if moment >= video_end && self.ends_with_source(element) {
                return frames.nearest(moment);
            }
            return frames.at(moment, (moment, moment));
        }
        let frames = &*frames.without_jitter(self.composition.frame_rate);
        let at = super::holds::frozen_time(self, element, at);
        let (start, (first, end)) = (element.common().time, self.frame_span(element)?);
        let (in_point, out_point) = (
            frames.on_frame(self.in_point(element, clip)),
            self.uncut(element, self.out_point(element, clip)?),
        );
        // Time counts from the first frame, or a clip that starts a rounding error after it would repeat a frame.
        let elapsed = if at == start {
            MediaTime::ZERO
        } else {
            at - first
        };
        let moment = self.uncut(element, in_point + self.position(element, clip, elapsed)?);
        let moment = self.outside_cuts(element, frames, moment);
        let is_handle = !(first..end.max(start + MediaTime::from_nanos(1))).contains(&at);
        if is_handle && !super::holds::has_stopped(self, element) {
            return frames.nearest(moment);
        }
        let moment = moment.min(frames.before(out_point).max(in_point));
        let moment = self.outside_cuts(element, frames, moment);
        if is_handle || moment >= video_end && (video.hold || moment < video_end + tail) {
            return frames.nearest(moment);
        }
        frames.at(moment, (in_point, held(out_point)))
    }

    /// Whether a clip's `out_point` or `freeze_at` past the end of its source stands for that end.
    pub(crate) fn ends_with_source(&self, element: &Element) -> bool {
        !self.composition.is_hosted() && !element.refuses_hold()
    }

    /// The clip's `out_point`, unless its source ends so much earlier that the clip ends with that instead.
    pub(crate) fn effective_out_point(&self, element: &Element, clip: &Clip) -> Option<MediaTime> {
        let out_point = clip.out_point?;
        let is_past_end = || {
            let (_, info) = self.source_of(element.index)?;
            let audio = info.sound(clip.audio_track.as_ref());
            let (end, hold) = if element.visual().is_some() {
                let frames = &info.video.as_ref()?.frames;
                (
                    frames.end().max(audio.map_or(0, |audio| audio.end)),
                    frames.hold(),
                )
            } else {
                (audio?.end, HOLD_NANOS)
            };
            let is_past = out_point.floor_nanos() > i128::from(end) + i128::from(hold);
            Some(is_past && clip.in_point < source_end(element, self)?)
        };
        let is_dropped =
            is_past_end() == Some(true) && !element.has_hold() && self.ends_with_source(element);
        (!is_dropped).then_some(out_point)
    }

    /// Where in its source an element's media ends; with cuts, in cut time.
    pub(crate) fn out_point(&self, element: &Element, clip: &Clip) -> Option<MediaTime> {
        if let Some(cuts) = self.cuts.get(&element.index) {
            return Some(cuts.end);
        }
        let end = || source_end(element, self);
        if !clip.repeats || element.visual().is_none() {
            return self.effective_out_point(element, clip).or_else(end);
        }
        // A loop has no use for the empty frames after the video track.
        let end = end().filter(|end| clip.in_point < *end || clip.out_point.is_none());
        let out_point = end.into_iter().chain(clip.out_point).min()?;
        if clip.out_point.is_none() && clip.in_point == MediaTime::ZERO {
            return Some(out_point);
        }
        // The rounding error of a trim would add up over the rounds.
        let length = MediaTime::from((out_point - clip.in_point).ratio() / speed(clip));
        let whole = Some(length.on_frame(self.composition.frame_rate));
        let whole = whole
            .filter(|whole| *whole > MediaTime::ZERO)
            .unwrap_or(length);
        Some(clip.in_point + MediaTime::from(whole.ratio() * speed(clip)))
    }
}

/// How much of the source goes by in a second. Speeds are multiples of a millionth: exact fractions of times
/// stay small.
pub(crate) fn speed(clip: &Clip) -> Ratio<i128> {
    Ratio::new(speed_steps(clip.speed).into(), Course::OWN_SPEED.into())
}

/// The speed in parts of a million, at least one.
pub(crate) fn speed_steps(speed: f64) -> u32 {
    #[expect(
        clippy::cast_possible_truncation,
        clippy::cast_sign_loss,
        reason = "0 to 16 millions"
    )]
    let steps = (speed * f64::from(Course::OWN_SPEED)).round() as u32;
    steps.max(1)
}

/// Whether the source has no end that could end the element.
fn is_endless(element: &Element, clip: &Clip) -> bool {
    let is_frozen = matches!(&element.kind, ElementKind::Video(video) if video.freeze_at.is_some());
    clip.repeats || is_frozen
}

/// Where the element's source ends. Audio ends with its last sample. Video ends with its last frame, unless its audio
/// is longer by more than the hold, and is either audible or reached by a `duration`. A looped video always ends with
/// its last frame.
pub(crate) fn source_end(element: &Element, timeline: &Timeline) -> Option<MediaTime> {
    let (_, info) = timeline.source_of(element.index)?;
    let nanos = match &element.kind {
        ElementKind::Video(Video { clip, .. }) => {
            let frames = &info.video.as_ref()?.frames;
            let sound = info.sound(clip.audio_track.as_ref());
            let counts = element.gain() > 0.0 || element.common().duration.is_some();
            let sound = sound
                .filter(|_| counts && !clip.repeats)
                .map(|sound| sound.end);
            let longer = |&end: &i64| end.saturating_sub(frames.end()) > frames.hold();
            sound.filter(longer).unwrap_or(frames.end())
        }
        ElementKind::Audio(audio) => info.sound(audio.clip.audio_track.as_ref())?.end,
        _ => return None,
    };
    Some(MediaTime::from_nanos(nanos))
}

impl Timeline {
    pub(crate) fn time_of(&self, frame: u64) -> MediaTime {
        MediaTime::of_frame(FrameIndex(frame), self.composition.frame_rate)
    }
}

impl Timeline {
    /// [`Self::span`] with its hold.
    pub(crate) fn held_span(&self, element: &Element) -> Option<(MediaTime, MediaTime)> {
        self.holds.span(self, element)
    }

    /// The last frame of the composition that can show the element.
    pub(crate) fn last_frame(&self, element: &Element) -> u64 {
        let scenes = self.composition.ancestors(element);
        let end = scenes
            .filter_map(|scene| Some(self.frame_from(self.held_span(scene)?.1)))
            .min();
        end.map_or(self.last, |end| end.saturating_sub(1).min(self.last))
    }

    /// An element and the scenes around it, innermost first.
    pub(crate) fn lineage<'a>(&'a self, element: &'a Element) -> impl Iterator<Item = &'a Element> {
        std::iter::once(element).chain(self.composition.ancestors(element))
    }
}

/// How the source of a clip goes by.
#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize)]
pub struct Course {
    /// Parts of a million of its own speed, whose pitch stays.
    pub speed: u32,
    /// Length of the part of the source that is heard, in source time.
    pub length: MediaTime,
    /// Whether that part begins again at its end.
    pub repeats: bool,
}

impl Course {
    /// [`Course::speed`] of a source that goes by as it is.
    pub const OWN_SPEED: u32 = 1_000_000;
}
