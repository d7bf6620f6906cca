//! Skips the elements that a reflow has moved far out of view, which bounds the work per frame of a long list.

use std::collections::BTreeMap;

use framelane_composition::Element;
use framelane_composition::time::MediaTime;

use crate::Timeline;
use crate::data::intervals::{Extent, Run, RunIndex};
use crate::data::reflow::{Reflow, TrackId};
use crate::evaluating::drawn::both;
use crate::evaluating::nesting::View;
use crate::evaluating::span_index::MARGIN;
use crate::scene::Rect;

impl RunIndex {
    /// Indexes the children that are drawn only where their runs are. Returns the others too.
    pub(crate) fn new(timeline: &Timeline) -> (Self, Vec<&Element>) {
        let reflow = &timeline.boxes.reflow;
        let mut runs = BTreeMap::new();
        let mut others = Vec::new();
        for element in &timeline.composition.elements {
            match in_run(timeline, element) {
                Some((id, parent, extent)) => {
                    enlarged(&mut runs, id, parent, extent)
                        .elements
                        .push(element.index);
                }
                None => others.push(element),
            }
        }
        let mut outermost = BTreeMap::<_, Vec<_>>::new();
        while let Some((id, run)) = runs.pop_first() {
            match reflow.run_of(id).zip(reflow.range(id)) {
                Some((outer, (least, greatest))) => {
                    let [left, top, right, bottom] = run.extent.edges;
                    let edges = [
                        left + least[0],
                        top + least[1],
                        right + greatest[0],
                        bottom + greatest[1],
                    ];
                    let extent = Extent {
                        edges,
                        ..run.extent
                    };
                    enlarged(&mut runs, outer, run.parent, extent)
                        .runs
                        .push(run);
                }
                None => outermost.entry(run.parent).or_default().push(run),
            }
        }
        (Self { outermost }, others)
    }

    /// The indexed children of a box that `view` may show at a time.
    pub(crate) fn near(
        &self,
        timeline: &Timeline,
        parent: usize,
        at: MediaTime,
        view: View<'_>,
    ) -> Vec<usize> {
        let Some(outermost) = self.outermost.get(&parent) else {
            return Vec::new();
        };
        let seconds = at.as_f64();
        let mut elements = Vec::new();
        let mut unvisited = Vec::from_iter(outermost.iter().map(|run| (run, (0.0, 0.0))));
        while let Some((run, origin)) = unvisited.pop() {
            let Some((x, y)) = run.corner(&timeline.boxes.reflow, origin, seconds) else {
                continue;
            };
            let [left, top, right, bottom] = run.extent.edges;
            let bounds = [x + left, y + top, right - left, bottom - top];
            if !is_far_out(timeline, bounds, view) {
                elements.extend_from_slice(&run.elements);
                unvisited.extend(run.runs.iter().map(|inner| (inner, (x, y))));
            }
        }
        elements
    }
}

impl Run {
    /// Its top left corner, if that of its parent is at `origin`. `None`: it has no content at that time.
    fn corner(&self, reflow: &Reflow, origin: (f64, f64), seconds: f64) -> Option<(f64, f64)> {
        let span = self.extent.start - MARGIN..=self.extent.end + MARGIN;
        span.contains(&seconds).then_some(())?;
        let [x, y, ..] = reflow.own_bounds(self.id, seconds)?;
        Some((origin.0 + x, origin.1 + y))
    }
}

/// The run with this ID, which now includes `extent`.
fn enlarged(
    runs: &mut BTreeMap<TrackId, Run>,
    id: TrackId,
    parent: usize,
    extent: Extent,
) -> &mut Run {
    let run = runs.entry(id).or_insert_with(|| Run {
        id,
        parent,
        extent,
        runs: Vec::new(),
        elements: Vec::new(),
    });
    run.extent = Extent {
        edges: both(run.extent.edges, extent.edges),
        start: run.extent.start.min(extent.start),
        end: run.extent.end.max(extent.end),
    };
    run
}

/// An element's run, its box, and its extent in that run. `None`: it has none, or may be drawn elsewhere.
fn in_run(timeline: &Timeline, element: &Element) -> Option<(TrackId, usize, Extent)> {
    let reflow = &timeline.boxes.reflow;
    let id = reflow.id_of(element.index)?;
    let run = reflow.run_of(id)?;
    let (start, end) = timeline.frame_span(element)?;
    let (least, greatest) = reflow.range(id)?;
    let extent = Extent {
        edges: [
            least[0],
            least[1],
            greatest[0] + greatest[2],
            greatest[1] + greatest[3],
        ],
        start: start.as_f64(),
        end: end.as_f64(),
    };
    // A hold may outlast its space.
    let stays = reflow.leaves(id).is_none_or(|leaves| extent.end <= leaves);
    let parent = timeline.composition.parent(element)?;
    (stays && is_confined(timeline, element)).then_some((run, parent.index, extent))
}

/// Whether an element is drawn near its bounds. A group or overflow can show it anywhere.
fn is_confined(timeline: &Timeline, element: &Element) -> bool {
    let mut children = timeline.composition.children(Some(element.index));
    element.is_in_flow()
        && !timeline.composition.is_grouped(element)
        && children.all(|child| !timeline.boxes.overflows.contains_key(&child.index))
}

fn is_far_out(timeline: &Timeline, [x, y, width, height]: [f64; 4], view: View<'_>) -> bool {
    let rect = view.of_rect(Rect {
        x,
        y,
        width,
        height,
    });
    let (right, bottom) = view.pixels();
    let distance = (rect.x - right)
        .max(rect.y - bottom)
        .max(-rect.x - rect.width)
        .max(-rect.y - rect.height);
    // The margin is for shadows and motions. A morph can show an element anywhere.
    distance > timeline.canvas().1 * view.scale / 2.0 && view.moves.is_none()
}

/// Whether a reflow has moved an element so far out of view that it need not be evaluated.
pub(crate) fn is_scrolled_out(
    timeline: &Timeline,
    element: &Element,
    at: MediaTime,
    view: View<'_>,
) -> bool {
    let bounds = timeline.boxes.reflow.bounds(element.index, Some(at));
    bounds.is_some_and(|bounds| is_far_out(timeline, bounds, view))
        && is_confined(timeline, element)
}
