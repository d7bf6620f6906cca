//! The kept pieces of a source, and the mapping between cut time and source time.

use framelane_composition::time::MediaTime;
use framelane_composition::{Clip, Element};
use serde::{Deserialize, Serialize};

use crate::{FrameTable, Timeline};

pub(crate) type Span = (MediaTime, MediaTime);

/// The cuts of one clip.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub(crate) struct Cuts {
    /// Where each piece starts in cut time and in source time. There is at least one.
    pub(crate) pieces: Vec<Span>,
    /// In cut time.
    pub(crate) end: MediaTime,
    /// The source time between the trim points.
    pub(crate) trim: Span,
    /// What `keep` or `remove` leave of it, pauses included.
    pub(crate) chosen: Vec<Span>,
    /// The source time that may be played: what the cuts leave, with its handles beyond the trim points.
    pub(crate) allowed: Vec<Span>,
}

impl Timeline {
    /// Where each piece of a clip starts in cut time and in source time; empty without cuts.
    pub(crate) fn pieces(&self, element: &Element) -> &[Span] {
        self.cuts
            .get(&element.index)
            .map_or(&[], |cuts| &cuts.pieces)
    }

    /// The uncut source time around `time`. If that is cut, the last before it, or else the first.
    pub(crate) fn allowed(&self, element: &Element, time: MediaTime) -> Option<Span> {
        let allowed = &self.cuts.get(&element.index)?.allowed;
        allowed
            .get(
                allowed
                    .partition_point(|(start, _)| *start <= time)
                    .saturating_sub(1),
            )
            .copied()
    }

    /// A source time, moved out of the cuts to the nearest frame that they leave.
    pub(crate) fn outside_cuts(
        &self,
        element: &Element,
        frames: &FrameTable,
        time: MediaTime,
    ) -> MediaTime {
        self.allowed(element, time).map_or(time, |(start, end)| {
            time.min(frames.before(end)).max(frames.on_frame(start))
        })
    }

    /// Where a clip starts in its source.
    pub(crate) fn in_point(&self, element: &Element, clip: &Clip) -> MediaTime {
        self.pieces(element)
            .first()
            .map_or(clip.in_point, |(at, _)| *at)
    }

    /// The source time of a cut time.
    pub(crate) fn uncut(&self, element: &Element, time: MediaTime) -> MediaTime {
        let pieces = self.pieces(element);
        pieces[..pieces.partition_point(|(at, _)| *at <= time)]
            .last()
            .map_or(time, |&(at, start)| start + (time - at))
    }

    /// The cut time of a source time. What is cut out maps to the cut.
    pub(crate) fn cut(&self, element: &Element, time: MediaTime) -> MediaTime {
        let pieces = self.pieces(element);
        let (before, after) = pieces.split_at(pieces.partition_point(|(_, start)| *start <= time));
        let time = before
            .last()
            .map_or(time, |&(at, start)| at + (time - start));
        after.first().map_or(time, |(next, _)| time.min(*next))
    }
}

/// The parts of the sorted, disjoint `spans` that no hole covers.
pub(crate) fn without<T: Copy + Ord>(spans: &[(T, T)], mut holes: Vec<(T, T)>) -> Vec<(T, T)> {
    let Some(&(mut covered, _)) = spans.first() else {
        return Vec::new();
    };
    holes.sort_unstable();
    let mut holes = holes.into_iter().peekable();
    let mut left = Vec::new();
    for &(start, end) in spans {
        covered = covered.max(start);
        while let Some((from, to)) = holes.next_if(|(from, _)| *from < end) {
            left.push((covered, from));
            covered = covered.max(to);
        }
        left.push((covered, end));
    }
    left.retain(|(start, end)| start < end);
    left
}
