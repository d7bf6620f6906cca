//! Indexes of the spans of elements and transitions, which are searched by time.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::RangeInclusive;

use framelane_composition::time::MediaTime;
use framelane_types::FrameRange;

use super::layout::Edges;
use crate::Timeline;
use crate::data::reflow::TrackId;

/// The visual elements of each scene and of the top level. It is no part of a timeline's value: all indexes are equal,
/// and a clone, which may be edited, is empty.
#[derive(Debug, Default)]
pub(crate) struct SpanIndex {
    /// In seconds, without the elements of `runs`. `None`: nothing is indexed.
    pub(crate) lists: Option<BTreeMap<Option<usize>, Intervals>>,
    pub(crate) runs: RunIndex,
    /// The ends of the visible visual elements. `None`: nothing is indexed.
    pub(crate) ends: Option<BTreeSet<MediaTime>>,
    pub(crate) passages: Option<PassageIndex>,
}

#[derive(Debug)]
pub(crate) struct PassageIndex {
    /// The frames of each element's transitions.
    pub(crate) of_elements: BTreeMap<usize, Vec<FrameRange>>,
    /// In frames.
    pub(crate) all: Intervals,
}

/// An interval tree: the entries are sorted by start, and the middle of each half is its root.
#[derive(Debug, Default)]
pub(crate) struct Intervals(Vec<Entry>);

#[derive(Debug)]
struct Entry {
    index: usize,
    start: f64,
    end: f64,
    /// The latest end in its subtree.
    latest: f64,
}

impl FromIterator<(usize, RangeInclusive<f64>)> for Intervals {
    fn from_iter<I: IntoIterator<Item = (usize, RangeInclusive<f64>)>>(intervals: I) -> Self {
        let entries = intervals.into_iter().map(|(index, interval)| Entry {
            index,
            start: *interval.start(),
            end: *interval.end(),
            latest: 0.0,
        });
        let mut entries = Vec::from_iter(entries);
        entries.sort_by(|a, b| a.start.total_cmp(&b.start));
        set_latest(&mut entries);
        Self(entries)
    }
}

impl Intervals {
    /// The ascending indices of the intervals that touch `range`.
    pub(crate) fn touching(&self, range: RangeInclusive<f64>) -> Vec<usize> {
        let mut found = Vec::new();
        search(&self.0, &range, &mut found);
        found.sort_unstable();
        found
    }
}

impl Clone for SpanIndex {
    fn clone(&self) -> Self {
        Self::default()
    }
}

impl PartialEq for SpanIndex {
    fn eq(&self, _: &Self) -> bool {
        true
    }
}

impl Timeline {
    pub(crate) fn visual_ends(&self) -> impl Iterator<Item = MediaTime> {
        let elements = self.composition.elements.iter();
        elements
            .filter(|element| element.is_visible() && element.visual().is_some())
            .filter_map(|element| Some(self.span(element)?.1))
    }

    /// Whether a visible visual element ends within `times`, which is not empty.
    pub(crate) fn has_end_within(&self, times: &RangeInclusive<MediaTime>) -> bool {
        match &self.spans.ends {
            Some(ends) => ends.range(times.clone()).next().is_some(),
            None => self.visual_ends().any(|end| times.contains(&end)),
        }
    }
}

fn set_latest(tree: &mut [Entry]) -> f64 {
    let (earlier, [root, later @ ..]) = tree.split_at_mut(tree.len() / 2) else {
        return f64::NEG_INFINITY;
    };
    root.latest = root.end.max(set_latest(earlier)).max(set_latest(later));
    root.latest
}

fn search(tree: &[Entry], range: &RangeInclusive<f64>, found: &mut Vec<usize>) {
    if let (earlier, [root, later @ ..]) = tree.split_at(tree.len() / 2)
        && *range.start() <= root.latest
    {
        search(earlier, range, found);
        if root.start <= *range.end() {
            found.extend((*range.start() <= root.end).then_some(root.index));
            search(later, range, found);
        }
    }
}

/// The runs of each box as a bounding volume hierarchy.
#[derive(Debug, Default)]
pub(crate) struct RunIndex {
    /// By the element index of the box.
    pub(crate) outermost: BTreeMap<usize, Vec<Run>>,
}

#[derive(Debug)]
pub(crate) struct Run {
    pub(crate) id: TrackId,
    /// The element index of its box.
    pub(crate) parent: usize,
    pub(crate) extent: Extent,
    pub(crate) runs: Vec<Self>,
    pub(crate) elements: Vec<usize>,
}

/// Where and when the content of a run can be.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Extent {
    pub(crate) edges: Edges,
    pub(crate) start: f64,
    pub(crate) end: f64,
}
