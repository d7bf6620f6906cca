//! The movement of elements between the layouts of a box with `reflow`.

use std::collections::{BTreeMap, BTreeSet};

use framelane_composition::time::MediaTime;
use framelane_composition::{Curve, CurveName};
use serde::{Deserialize, Serialize};

use super::boxes::Bounds;

/// Seconds by which a frame may precede an event that is on it.
const ROUNDING: f64 = 1e-9;

/// A change of layout, in seconds.
#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize)]
struct Event {
    start: f64,
    duration: f64,
}

/// A node's target from an event on.
#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize)]
struct Step {
    event: usize,
    bounds: Bounds,
}

/// The movement of an element or a run.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
struct Track {
    /// The first one also holds before its event.
    steps: Vec<Step>,
    /// The node of the run that the steps are in. `None`: they are in the box.
    run: Option<usize>,
    /// The event at which it stops taking space, and stops moving with its runs.
    leaves: Option<usize>,
}

/// The movements in one tree. A frame depends only on earlier events, so later edits leave its cache key.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub(crate) struct Tracks {
    events: Vec<Event>,
    /// The longest duration of an event.
    longest: f64,
    /// By node index.
    tracks: Vec<Track>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(crate) struct TrackId {
    tree: usize,
    node: usize,
}

/// The layouts of all reflowed elements.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub(crate) struct Reflow {
    trees: Vec<Tracks>,
    /// By element index.
    ids: BTreeMap<usize, TrackId>,
}

impl Reflow {
    /// Adds a tree, with the index and the node of each of its elements.
    pub(crate) fn add(&mut self, tracks: Tracks, nodes: impl Iterator<Item = (usize, usize)>) {
        let tree = self.trees.len();
        self.trees.push(tracks);
        self.ids
            .extend(nodes.map(|(element, node)| (element, TrackId { tree, node })));
    }

    /// An element's x, y, width and height at a time, or at the end. `None`: it is not reflowed.
    pub(crate) fn bounds(&self, element: usize, at: Option<MediaTime>) -> Option<[f64; 4]> {
        let id = self.id_of(element)?;
        let seconds = at.map_or(f64::MAX, MediaTime::as_f64);
        self.trees.get(id.tree)?.bounds(id.node, seconds)
    }

    pub(crate) fn id_of(&self, element: usize) -> Option<TrackId> {
        self.ids.get(&element).copied()
    }

    fn track(&self, id: TrackId) -> Option<&Track> {
        self.trees.get(id.tree)?.tracks.get(id.node)
    }

    /// The run that a track is in. Its ID is the greater one.
    pub(crate) fn run_of(&self, id: TrackId) -> Option<TrackId> {
        let node = self.trees.get(id.tree)?.runs_of(id.node).next()?;
        Some(TrackId { node, ..id })
    }

    /// The bounds of a track in its run or box.
    pub(crate) fn own_bounds(&self, id: TrackId, seconds: f64) -> Option<[f64; 4]> {
        self.trees
            .get(id.tree)?
            .eased(&self.track(id)?.steps, seconds)
    }

    /// The least and the greatest values that [`Self::own_bounds`] can have, however the movements overlap.
    pub(crate) fn range(&self, id: TrackId) -> Option<([f64; 4], [f64; 4])> {
        let steps = &self.track(id)?.steps;
        let mut least = steps.first()?.bounds.map(f64::from);
        let mut greatest = least;
        for [from, to] in steps.array_windows() {
            for (n, (from, to)) in from.bounds.into_iter().zip(to.bounds).enumerate() {
                let change = f64::from(to) - f64::from(from);
                least[n] += change.min(0.0);
                greatest[n] += change.max(0.0);
            }
        }
        Some((least, greatest))
    }

    /// The seconds at which an element stops moving with its runs.
    pub(crate) fn leaves(&self, id: TrackId) -> Option<f64> {
        let events = &self.trees.get(id.tree)?.events;
        Some(events.get(self.track(id)?.leaves?)?.start)
    }
}

impl Tracks {
    /// `runs` has the run of each node.
    pub(crate) fn new(runs: impl Iterator<Item = Option<usize>>) -> Self {
        let track = |run| Track {
            steps: Vec::new(),
            run,
            leaves: None,
        };
        Self {
            events: Vec::new(),
            longest: 0.0,
            tracks: runs.map(track).collect(),
        }
    }

    /// Lets a node leave at the next event.
    pub(crate) fn leave(&mut self, node: usize) {
        self.tracks[node].leaves = Some(self.events.len());
    }

    pub(crate) fn start_event(&mut self, start: MediaTime, duration: f64) {
        let start = start.as_f64();
        self.events.push(Event { start, duration });
        self.longest = self.longest.max(duration);
    }

    pub(crate) fn has_started(&self, node: usize) -> bool {
        !self.tracks[node].steps.is_empty()
    }

    /// Sets a node's target at the current event. Returns the number of steps that this adds.
    pub(crate) fn move_to(&mut self, node: usize, bounds: Bounds) -> usize {
        let event = self.events.len() - 1;
        let steps = &mut self.tracks[node].steps;
        let has_changed = steps.last().is_none_or(|last| last.bounds != bounds);
        steps.extend(has_changed.then_some(Step { event, bounds }));
        usize::from(has_changed)
    }

    /// The same for a new element, which shares the unfinished movements of its sibling `guide`. Its runs have their targets.
    pub(crate) fn enter(&mut self, node: usize, bounds: Bounds, guide: Option<usize>) -> usize {
        let Some(guide) = guide else {
            return self.move_to(node, bounds);
        };
        let now = self.events.len() - 1;
        let first = self.tracks[guide].steps[0].event;
        let settled = self.events[now].start - self.longest;
        let ended = self.events.partition_point(|event| event.start <= settled);
        let from = ended.saturating_sub(1).max(first);
        let mut added = 0;
        let mut guides = vec![guide];
        let mut own_runs = Vec::new();
        let pairs = self.runs_of(node).zip(self.runs_of(guide));
        for (own, other) in Vec::from_iter(pairs.filter(|(own, other)| own != other)) {
            match self.tracks[own].steps[..] {
                // A new run follows its neighbour, so that its later children need not.
                [only] if only.event == now => {
                    self.tracks[own].steps = self.following(only.bounds, &[other], &[], from);
                    added += self.tracks[own].steps.len() - 1;
                }
                _ => {
                    guides.push(other);
                    own_runs.push(own);
                }
            }
        }
        self.tracks[node].steps = self.following(bounds, &guides, &own_runs, from);
        added + self.tracks[node].steps.len()
    }

    /// Steps from the event `from` on, which end at `target`: the movements of `guides`, less those of `own_runs`.
    fn following(
        &self,
        [x, y, width, height]: Bounds,
        guides: &[usize],
        own_runs: &[usize],
        from: usize,
    ) -> Vec<Step> {
        let now = self.events.len() - 1;
        let nodes = guides.iter().chain(own_runs);
        let steps = nodes.flat_map(|node| between(&self.tracks[*node].steps, from, now));
        let events = BTreeSet::from_iter(steps.map(|step| step.event.max(from)).chain([from]));
        let way_back = |nodes: &[usize], event: usize, axis: usize| -> f32 {
            let ways = nodes.iter().filter_map(|node| {
                let steps = between(&self.tracks[*node].steps, event, now);
                Some(steps.first()?.bounds[axis] - steps.last()?.bounds[axis])
            });
            ways.sum()
        };
        let step = |event| {
            let offset = |axis| way_back(guides, event, axis) - way_back(own_runs, event, axis);
            let bounds = [x + offset(0), y + offset(1), width, height];
            Step { event, bounds }
        };
        events.into_iter().map(step).collect()
    }

    /// The runs around a node, innermost first.
    fn runs_of(&self, node: usize) -> impl Iterator<Item = usize> {
        // A worker writes plans, so an index could form a cycle.
        let run = |node: &usize| self.tracks.get(*node)?.run.filter(|run| run > node);
        std::iter::successors(run(&node), run)
    }

    /// An element's x, y, width and height in its box.
    pub(crate) fn bounds(&self, node: usize, seconds: f64) -> Option<[f64; 4]> {
        let track = self.tracks.get(node)?;
        let mut bounds = self.eased(&track.steps, seconds)?;
        let first = track.steps.first()?.event;
        let last = track
            .leaves
            .map_or(usize::MAX, |event| event.saturating_sub(1));
        for run in self.runs_of(node) {
            let steps = between(&self.tracks.get(run)?.steps, first, last);
            let [x, y, ..] = self.eased(steps, seconds)?;
            bounds[0] += x;
            bounds[1] += y;
        }
        Some(bounds)
    }

    /// The bounds that `steps` give at a time. Movements that overlap add up.
    fn eased(&self, steps: &[Step], seconds: f64) -> Option<[f64; 4]> {
        let count_until = |seconds: f64| {
            let has_started = |step: &Step| {
                self.events
                    .get(step.event)
                    .is_some_and(|event| event.start <= seconds)
            };
            steps.partition_point(has_started).max(1)
        };
        // The steps that have started, from the last one that has certainly ended.
        let steps =
            steps.get(count_until(seconds - self.longest) - 1..count_until(seconds + ROUNDING))?;
        let mut bounds = steps.last()?.bounds.map(f64::from);
        for [from, to] in steps.array_windows() {
            let event = self.events.get(to.event)?;
            if seconds + ROUNDING < event.start + event.duration {
                let remaining = 1.0
                    - Curve::Named(CurveName::EaseInOut)
                        .apply((seconds - event.start) / event.duration);
                for (n, value) in bounds.iter_mut().enumerate() {
                    *value -= remaining * (f64::from(to.bounds[n]) - f64::from(from.bounds[n]));
                }
            }
        }
        Some(bounds)
    }
}

/// The steps from the one that holds at the event `first` to the one that holds at `last`.
fn between(steps: &[Step], first: usize, last: usize) -> &[Step] {
    let count_until = |event: usize| steps.partition_point(|step| step.event <= event).max(1);
    steps
        .get(count_until(first) - 1..count_until(last))
        .unwrap_or_default()
}
