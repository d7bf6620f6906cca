//! The times at which a held element's keyframes and motions are evaluated.

use framelane_composition::Element;
use framelane_composition::time::MediaTime;

use crate::Timeline;
use crate::data::cuts::Span;
use crate::data::holds::{Hold, Motions, frozen_time, own_end};
use crate::evaluating::motions::ExitDelay;

/// The time at which an element's keyframes are sampled. They stop where it stays with a held frame, or it could move off that.
pub(crate) fn keyframe_time(timeline: &Timeline, element: &Element, at: MediaTime) -> MediaTime {
    match timeline.holds.get(element) {
        Some(hold) if hold.motions == Motions::ExitDelayed => {
            let ends = timeline
                .lineage(element)
                .filter_map(|part| own_end(timeline, part));
            ends.fold(at, Ord::min)
        }
        _ => at,
    }
}

/// The bounds of a reflowed element in its box. One that stays with a held frame keeps its place while its boxes close up.
pub(crate) fn reflowed_bounds(
    timeline: &Timeline,
    element: &Element,
    at: MediaTime,
) -> Option<[f64; 4]> {
    let bounds = |element: &Element, at| timeline.boxes.reflow.bounds(element.index, Some(at));
    let mut own = bounds(element, at)?;
    let last = frozen_time(timeline, element, at);
    if last == at || timeline.holds.get(element).is_none() {
        return Some(own);
    }
    own = bounds(element, last)?;
    let boxes = timeline.composition.ancestors(element);
    for outer in
        boxes.take_while(|outer| outer.is_reflowed() && timeline.holds.get(outer).is_none())
    {
        let corner = |at| {
            Some(
                timeline
                    .placement(&*timeline.keyframed(outer, at)?)?
                    .transform
                    .apply((0.0, 0.0)),
            )
        };
        let (before, now) = corner(last).zip(corner(at))?;
        own[0] += before.0 - now.0;
        own[1] += before.1 - now.1;
    }
    Some(own)
}

/// The span of an element's motions, and by how much a hold delays its exits.
pub(crate) fn motion_span(
    timeline: &Timeline,
    element: &Element,
) -> Option<(Span, Option<ExitDelay>)> {
    let (start, end) = timeline.own_span(element)?;
    let Some(hold) = timeline
        .holds
        .get(element)
        .filter(|hold| hold.motions != Motions::Frozen)
    else {
        return Some(((start, end), None));
    };
    let delay = ExitDelay {
        own_end: end,
        by: delay(timeline, element, own_end(timeline, element)?, hold),
    };
    Some((
        (start, hold.until),
        (hold.motions == Motions::ExitDelayed).then_some(delay),
    ))
}

/// The same for the exits of a group that ends at `own_end`, as far as they move `member`.
pub(crate) fn delay_of_group(
    timeline: &Timeline,
    member: &Element,
    own_end: MediaTime,
) -> Option<ExitDelay> {
    let hold = timeline
        .holds
        .get(member)
        .filter(|hold| hold.motions != Motions::Frozen)?;
    let by = delay(timeline, member, own_end, hold);
    Some(ExitDelay { own_end, by })
}

/// By how much `hold` outlasts exits that end at `end`, or with the element's scene.
fn delay(timeline: &Timeline, element: &Element, end: MediaTime, hold: Hold) -> MediaTime {
    let end = timeline.cut_end(element).map_or(end, |cut| cut.min(end));
    (hold.until - end).max(MediaTime::ZERO)
}
