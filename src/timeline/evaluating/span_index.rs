//! Finds the elements that a frame may show without visiting the others.

use std::collections::BTreeMap;

use framelane_composition::Element;
use framelane_composition::time::MediaTime;
use framelane_types::{FrameIndex, FrameRange};

use super::flex::culling;
use super::nesting::View;
use crate::data::intervals::RunIndex;
use crate::data::intervals::{Intervals, PassageIndex};
use crate::{Passage, Timeline};

/// Seconds that cover rounding gaps, and the errors of floats.
pub(crate) const MARGIN: f64 = 0.01;

impl Timeline {
    /// Makes the cost of a frame independent of the elements that it does not show. Their times must not change afterwards.
    pub fn index_spans(&mut self) {
        self.spans.ends = Some(self.visual_ends().collect());
        let (runs, others) = RunIndex::new(self);
        let mut lists = BTreeMap::<_, Vec<_>>::new();
        for element in others {
            let parent = element.common().parent;
            // A worker writes plans, so a parent could form a cycle.
            if parent < Some(element.index)
                && element.visual().is_some()
                && let Some((start, end)) = self.held_span(element)
            {
                let span = start.as_f64() - MARGIN..=end.as_f64() + MARGIN;
                lists.entry(parent).or_default().push((element.index, span));
            }
        }
        let lists = lists
            .into_iter()
            .map(|(parent, spans)| (parent, Intervals::from_iter(spans)));
        self.spans.lists = Some(lists.collect());
        self.spans.runs = runs;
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
        let frames = self.passages.iter().map(|passage| passage.frames);
        let spans = frames.map(|frames| frames.start as f64..=frames.end as f64 - 1.0);
        self.spans.passages = Some(PassageIndex {
            of_elements,
            all: spans.enumerate().collect(),
        });
    }

    /// The frames of each transition from or to the element with this index.
    pub(crate) fn passage_frames(&self, element: usize) -> Vec<FrameRange> {
        match &self.spans.passages {
            Some(index) => index.of_elements.get(&element).cloned().unwrap_or_default(),
            None => {
                let own = self.passages.iter().filter(|one| one.touches(element));
                own.map(|passage| passage.frames).collect()
            }
        }
    }
}

/// The children of `parent` that `view` may show at `at`, in order.
pub(crate) fn children_at<'a>(
    timeline: &'a Timeline,
    parent: Option<usize>,
    at: MediaTime,
    view: View<'_>,
) -> Vec<&'a Element> {
    let mut children = candidates(timeline, parent, at, view);
    children.retain(|child| !culling::is_scrolled_out(timeline, child, at, view));
    children
}

/// The same, and some that are scrolled out of view.
pub(crate) fn candidates<'a>(
    timeline: &'a Timeline,
    parent: Option<usize>,
    at: MediaTime,
    view: View<'_>,
) -> Vec<&'a Element> {
    let Some(lists) = &timeline.spans.lists else {
        return timeline.composition.children(parent).collect();
    };
    let seconds = at.as_f64();
    let list = lists.get(&parent);
    let mut found = list.map_or_default(|list| list.touching(seconds..=seconds));
    if let Some(parent) = parent {
        found.extend(timeline.spans.runs.near(timeline, parent, at, view));
        found.sort_unstable();
    }
    let elements = &timeline.composition.elements;
    found
        .into_iter()
        .filter_map(|index| elements.get(index))
        .collect()
}

/// The transitions that have this frame, in order.
pub(crate) fn passages_at(timeline: &Timeline, frame: FrameIndex) -> Vec<&Passage> {
    let Some(index) = &timeline.spans.passages else {
        let has_frame = |one: &&Passage| (one.frames.start..one.frames.end).contains(&frame.0);
        return timeline.passages.iter().filter(has_frame).collect();
    };
    let found = index.all.touching(frame.0 as f64..=frame.0 as f64);
    found
        .into_iter()
        .filter_map(|index| timeline.passages.get(index))
        .collect()
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;
    use crate::testing::timeline;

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
            let at = plain.time_of(frame);
            assert!(candidates(&indexed, None, at, plain.output_view()).len() <= 5);
        }
    }
}
