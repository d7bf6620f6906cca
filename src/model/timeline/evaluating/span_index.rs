//! Finds the elements that a frame may show without visiting the others.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::RangeInclusive;

use framelane_types::FrameRange;

use crate::composition::Element;
use crate::composition::time::MediaTime;
use crate::timeline::Timeline;

/// Seconds that cover rounding gaps, and the errors of floats.
const MARGIN: f64 = 0.01;

/// The visual elements of each scene and of the top level. It is no part of a timeline's value: all indexes are equal,
/// and a clone, which may be edited, is empty.
#[derive(Debug, Default)]
pub(crate) struct SpanIndex {
    lists: BTreeMap<Option<usize>, Vec<Entry>>,
    /// The ends of the visible visual elements. `None`: nothing is indexed.
    ends: Option<BTreeSet<MediaTime>>,
    /// The frames of each element's transitions.
    passages: Option<BTreeMap<usize, Vec<FrameRange>>>,
}

/// A node of an interval tree: a list is sorted by start, and the middle of each half is its root.
#[derive(Debug)]
struct Entry {
    element: usize,
    start: f64,
    end: f64,
    /// The latest end in its subtree.
    latest: f64,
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
    /// Makes the cost of a frame independent of the elements that it does not show. Their times must not change afterwards.
    pub fn index_spans(&mut self) {
        let mut lists = BTreeMap::<_, Vec<_>>::new();
        for (index, element) in self.composition.elements.iter().enumerate() {
            // A worker writes plans, so a parent could form a cycle.
            if element.common().parent < Some(index)
                && element.visual().is_some()
                && let Some((start, end)) = self.held_span(element)
            {
                lists
                    .entry(element.common().parent)
                    .or_default()
                    .push(Entry {
                        element: index,
                        start: start.as_f64() - MARGIN,
                        end: end.as_f64() + MARGIN,
                        latest: 0.0,
                    });
            }
        }
        for list in lists.values_mut() {
            list.sort_by(|a, b| a.start.total_cmp(&b.start));
            set_latest(list);
        }
        self.spans.lists = lists;
        self.spans.ends = Some(self.visual_ends().collect());
        self.index_passages();
    }

    /// The passages must not change afterwards.
    pub(crate) fn index_passages(&mut self) {
        let mut of_elements = BTreeMap::<_, Vec<_>>::new();
        for passage in &self.passages {
            for side in [passage.from, passage.to] {
                of_elements.entry(side).or_default().push(passage.frames);
            }
        }
        self.spans.passages = Some(of_elements);
    }

    /// The frames of each transition from or to the element with this index.
    pub(super) fn passage_frames(&self, element: usize) -> Vec<FrameRange> {
        match &self.spans.passages {
            Some(of_elements) => of_elements.get(&element).cloned().unwrap_or_default(),
            None => {
                let own = self.passages.iter().filter(|one| one.touches(element));
                own.map(|passage| passage.frames).collect()
            }
        }
    }

    fn visual_ends(&self) -> impl Iterator<Item = MediaTime> {
        let elements = self.composition.elements.iter();
        elements
            .filter(|element| element.is_visible() && element.visual().is_some())
            .filter_map(|element| Some(self.span(element)?.1))
    }

    /// Whether a visible visual element ends within `times`, which is not empty.
    pub(super) fn has_end_within(&self, times: &RangeInclusive<MediaTime>) -> bool {
        match &self.spans.ends {
            Some(ends) => ends.range(times.clone()).next().is_some(),
            None => self.visual_ends().any(|end| times.contains(&end)),
        }
    }
}

/// The children of `parent` that may be drawn at `at`, in order.
pub(crate) fn children_at(
    timeline: &Timeline,
    parent: Option<usize>,
    at: MediaTime,
) -> Vec<&Element> {
    let Some(list) = timeline.spans.lists.get(&parent) else {
        return timeline.composition.children(parent).collect();
    };
    let mut found = Vec::new();
    search(list, at.as_f64(), &mut found);
    found.sort_unstable();
    let elements = &timeline.composition.elements;
    found
        .into_iter()
        .filter_map(|index| elements.get(index))
        .collect()
}

fn set_latest(tree: &mut [Entry]) -> f64 {
    let (earlier, [root, later @ ..]) = tree.split_at_mut(tree.len() / 2) else {
        return f64::NEG_INFINITY;
    };
    root.latest = root.end.max(set_latest(earlier)).max(set_latest(later));
    root.latest
}

fn search(tree: &[Entry], at: f64, found: &mut Vec<usize>) {
    if let (earlier, [root, later @ ..]) = tree.split_at(tree.len() / 2)
        && at <= root.latest
    {
        search(earlier, at, found);
        if root.start <= at {
            found.extend((at <= root.end).then_some(root.element));
            search(later, at, found);
        }
    }
}

#[cfg(test)]
mod tests {
    use framelane_types::FrameIndex;
    use serde_json::json;

    use super::*;
    use crate::timeline::testing::timeline;

    #[test]
    fn frames_are_the_same_and_visit_only_nearby_elements() {
        let text = |time: f64, duration: f64| json!({"type": "text", "text": "A", "time": time, "duration": duration});
        // Rounded up, so that some start just after their first frame.
        let mut elements: Vec<_> = (0..60)
            .map(|n| text(f64::from(n * 37 % 60 * 167) / 1000.0, 0.166))
            .collect();
        let scene = |id| json!({"type": "scene", "id": id, "duration": 2, "elements": [text(0.0, 2.0), text(1.0, 0.5)]});
        elements.extend([text(0.0, 10.0), scene("a"), scene("b")]);
        let transitions =
            json!([{"type": "cross_dissolve", "duration": 1, "from_id": "a", "to_id": "b"}]);
        let plain = timeline(
            &json!({"elements": elements, "transitions": transitions}),
            Vec::new(),
        );
        let mut indexed = plain.clone();
        indexed.index_spans();
        for frame in 0..plain.frames {
            assert_eq!(
                indexed.evaluate(FrameIndex(frame)),
                plain.evaluate(FrameIndex(frame))
            );
            assert!(children_at(&indexed, None, plain.time_of(frame)).len() <= 5);
        }
    }
}
