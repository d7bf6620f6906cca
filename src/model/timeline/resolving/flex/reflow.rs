//! The movement of elements between the layouts of a box with `reflow`.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::Bounds;
use super::tree::Placed;
use crate::composition::time::MediaTime;
use crate::composition::{Curve, CurveName};

/// Seconds by which a frame may precede an event that is on it.
const ROUNDING: f64 = 1e-9;

/// A change of layout, in seconds.
#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize)]
struct Event {
    start: f64,
    duration: f64,
}

/// An element's target from an event on.
#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize)]
struct Step {
    event: usize,
    bounds: Bounds,
}

/// The layouts of all reflowed elements. A frame depends only on earlier events, so later edits leave its cache key.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub(crate) struct Reflow {
    events: Vec<Event>,
    /// The longest duration of an event.
    longest: f64,
    /// By element index. The first step also holds before its event.
    tracks: BTreeMap<usize, Vec<Step>>,
}

impl Reflow {
    /// Adds the layout of a tree from `start` on.
    pub(super) fn add(&mut self, start: MediaTime, duration: f64, lists: &[Vec<Placed>]) {
        let event = self.events.len();
        let start = start.as_f64();
        self.events.push(Event { start, duration });
        self.longest = self.longest.max(duration);
        for siblings in lists {
            let mut guide = None;
            for placed in siblings {
                if let Some(track) = self.tracks.get_mut(&placed.element) {
                    guide.get_or_insert(placed);
                    if track
                        .last()
                        .is_some_and(|last| last.bounds != placed.bounds)
                    {
                        track.push(Step {
                            event,
                            bounds: placed.bounds,
                        });
                    }
                }
            }
            // A new element moves with its preceding sibling, or else the next.
            for placed in siblings {
                if !self.tracks.contains_key(&placed.element) {
                    let track = match guide {
                        Some(guide) => self.following(placed, guide, start),
                        None => vec![Step {
                            event,
                            bounds: placed.bounds,
                        }],
                    };
                    self.tracks.insert(placed.element, track);
                }
                guide = Some(placed);
            }
        }
    }

    /// The track of `new`, which shares the unfinished movements of `guide`.
    fn following(&self, new: &Placed, guide: &Placed, seconds: f64) -> Vec<Step> {
        let mut track = self.recent(&self.tracks[&guide.element], seconds).to_vec();
        let [x, y, width, height] = new.bounds;
        for step in &mut track {
            step.bounds = [
                x + (step.bounds[0] - guide.bounds[0]),
                y + (step.bounds[1] - guide.bounds[1]),
                width,
                height,
            ];
        }
        track
    }

    /// The steps that have started, from the last one that has certainly ended.
    fn recent<'a>(&self, track: &'a [Step], seconds: f64) -> &'a [Step] {
        let count_until = |seconds: f64| {
            track
                .partition_point(|step| {
                    self.events
                        .get(step.event)
                        .is_some_and(|event| event.start <= seconds)
                })
                .max(1)
        };
        track
            .get(count_until(seconds - self.longest) - 1..count_until(seconds + ROUNDING))
            .unwrap_or_default()
    }

    /// An element's x, y, width and height at a time, or at the end. `None`: it is not reflowed.
    pub(crate) fn bounds(&self, element: usize, at: Option<MediaTime>) -> Option<[f64; 4]> {
        let track = self.tracks.get(&element)?;
        let seconds = at.map_or(f64::MAX, MediaTime::as_f64);
        let steps = self.recent(track, seconds);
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
