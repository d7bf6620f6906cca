//! Moves a `source_time` onto the output's timeline.

use framelane_composition::late::{Phrase, Relation};
use framelane_composition::time::MediaTime;
use framelane_composition::{Element, Warning, WarningCode};

use crate::Timeline;
use crate::data::span::rounding_gap;
use crate::resolving::relative::RequestedLengths;

/// The offset from the clip's start, or with `until` the duration. The times that it depends on must be resolved.
pub(super) fn resolve(
    timeline: &Timeline,
    reference: &Phrase,
    requested: &RequestedLengths,
) -> Option<MediaTime> {
    let elements = &timeline.composition.elements;
    let clip = &elements[reference.clip?];
    let mut elapsed = elapsed(timeline, clip, MediaTime::from_f64(reference.source_time?));
    // A relative duration may in turn depend on this time.
    if let Some(duration) = clip
        .common()
        .duration
        .filter(|_| !requested.is_relative(clip))
    {
        elapsed = elapsed.min(duration);
    }
    // Nanoseconds keep the denominators of a chain small.
    let offset = (elapsed + MediaTime::from_f64(reference.offset)).times(1.0);
    if reference.relation != Relation::Until {
        return Some(offset);
    }
    let element = reference.time.element().map(|index| &elements[index]);
    let mut end = clip.common().time + offset;
    if element.and_then(Element::scene).is_some() {
        end = end.next_frame(timeline.composition.frame_rate);
    }
    Some(end - element.map_or(MediaTime::ZERO, |element| element.common().time))
}

/// The time after its start at which a clip plays `source_time`, or else passes over it. An image has no trim or speed.
fn elapsed(timeline: &Timeline, element: &Element, source_time: MediaTime) -> MediaTime {
    let Some(clip) = element.clip() else {
        return source_time;
    };
    let cut_time = timeline.cut(element, source_time);
    let out_point = timeline.out_point(element, clip).unwrap_or(cut_time);
    let played = cut_time.min(out_point) - timeline.in_point(element, clip);
    timeline.elapsed(element, clip, played.max(MediaTime::ZERO))
}

/// Reports an element that starts at a `source_time`, if its clip plays none of the footage that it would cover from there.
pub(super) fn missed(
    timeline: &Timeline,
    reference: &Phrase,
    requested: &RequestedLengths,
) -> Option<Warning> {
    let source_time = MediaTime::from_f64(reference.source_time?);
    let elements = &timeline.composition.elements;
    let element = reference
        .time
        .element()
        .filter(|_| reference.relation != Relation::Until)?;
    let (start, end) = timeline.span(&elements[element])?;
    let footage = &elements[reference.clip?];
    let clip = footage.clip()?;
    let elapsed = elapsed(timeline, footage, source_time);
    let played = timeline.played(footage, clip, elapsed);
    let resumed = timeline.uncut(footage, timeline.in_point(footage, clip) + played);
    let covered = timeline.played(footage, clip, elapsed + end - start) - played;
    let is_skipped = !requested.is_relative(&elements[element]) && resumed >= source_time + covered;
    // A time at the very end marks what follows the clip.
    let is_after_end = resumed + rounding_gap() < source_time
        || timeline.played_length(footage, clip)? + rounding_gap() < elapsed;
    (is_skipped || is_after_end).then(|| {
        let message = format!(
            "{} does not play {source_time} of its source, so this element starts on other footage",
            footage.path()
        );
        Warning::of(reference.field_path(), WarningCode::Clamped, message)
    })
}
