//! The path of the focus. In each shot and on each axis, the face gives a corridor of acceptable positions. The camera holds
//! a position for as long as the corridor allows, and eases from one to the next.

use serde::{Deserialize, Serialize};

use super::groups::{self, Framing};
use super::{Face, SECOND, Sample, Section, tracks, transitions};

/// Points of the path in a second.
const RATE: usize = 15;
const STEP: i64 = SECOND / RATE as i64;
/// The face may be off its target by this part of the spare room, and by at most this part of the window.
const SLACK: f64 = 0.25;
const MAX_SLACK: f64 = 0.15;
/// A group leaves little spare room, so it may use nearly all that there is on either side.
const GROUP_SLACK: f64 = 0.45;
/// The part of the room on either side of a face that smoothing may use. The rest is for its motion between samples.
const LEEWAY: f64 = 0.6;
/// The detector's noise, as a part of the window.
const JITTER: f64 = 0.03;
/// The target is above the centre by up to this part of the window, which leaves less empty room over the head.
const RAISE: f64 = 0.1;
/// Smoothing passes that keep to the corridor, which spread a move over about two seconds; and free ones, which round the
/// corners that it has left, and keep only to the leeway.
const BOUND_PASSES: usize = 100;
const FREE_PASSES: usize = 6;
/// Positions are stored in parts of this.
const UNIT: f64 = 50_000.0;

/// What an element shows along one axis, in fractions of its source.
#[derive(Debug, Clone, Copy)]
pub(crate) struct View {
    /// The edges that its crops leave.
    pub(crate) part: (f64, f64),
    /// The extent that is visible.
    pub(crate) window: f64,
    /// The same at the wide end of a Ken Burns motion.
    pub(crate) widest: f64,
}

/// A sample that is played, with the element's views at that time.
pub(crate) type Played<'a> = (&'a Sample, [View; 2]);

/// Times with the focus at each. It is linear between them, and a cut has one on each side.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub(crate) struct Camera(Vec<(i64, [u16; 2])>);

impl Camera {
    /// Plans the `played` ones of `all` samples. `aspect` is the source's width over its height. `None`: there is no face.
    pub(crate) fn plan(played: &[Played<'_>], all: &[&Sample], aspect: f64) -> Option<Self> {
        let cuts = transitions::shot_starts(all, aspect);
        let shot = |sample: &Sample| cuts.partition_point(|cut| *cut <= sample.time);
        let shots = played.chunk_by(|(one, _), (next, _)| {
            shot(one) == shot(next) && Section::at(next.time).0 <= Section::at(one.time).0 + 1
        });
        let mut camera = Self(Vec::new());
        let mut has_face = false;
        for shot in shots {
            let faces: Vec<Vec<Face>> = shot.iter().map(uncropped_faces).collect();
            let people = tracks::people(&faces, aspect);
            let subject = tracks::subject(&people, shot.len(), aspect);
            has_face |= subject.iter().any(Option::is_some);
            let start = shot[0].0.time;
            // There are frames between the samples on the two sides of a gradual transition.
            if let Some(&(_, focus)) = camera.0.last()
                && !shot[0].0.is_cut
                && cuts.binary_search(&start).is_ok()
            {
                camera.0.push((start - 1, focus));
            }
            camera
                .0
                .extend(groups::camera(shot, &people, &subject, aspect).0);
        }
        has_face.then_some(camera)
    }

    /// Plans one shot, given what to keep in view in each of its samples.
    pub(super) fn following(shot: &[Played<'_>], framings: &[Option<Framing>]) -> Self {
        let end = shot[shot.len() - 1].0.time;
        let steps = std::iter::successors(Some(shot[0].0.time), |time| {
            (*time < end).then(|| end.min(time + STEP))
        });
        let times: Vec<i64> = steps.collect();
        let [x, y] = [0, 1].map(|axis| {
            let sightings = shot
                .iter()
                .zip(framings)
                .filter_map(|((sample, views), framing)| {
                    Some((
                        sample.time,
                        Corridor::of(framing.as_ref()?, views[axis], axis),
                    ))
                });
            let (start, end) = shot[0].1[axis].part;
            path(&sightings.collect::<Vec<_>>(), &times)
                .unwrap_or_else(|| vec![start.midpoint(end); times.len()])
        });
        let mut camera = Self(Vec::new());
        for (index, time) in times.into_iter().enumerate() {
            camera.push(time, [x[index], y[index]]);
        }
        camera
    }

    fn push(&mut self, time: i64, focus: [f64; 2]) {
        #[expect(
            clippy::cast_possible_truncation,
            clippy::cast_sign_loss,
            reason = "from 0 to UNIT"
        )]
        let focus = focus.map(|at| (at.clamp(0.0, 1.0) * UNIT).round() as u16);
        // A hold needs only its ends.
        if matches!(self.0[..], [.., (_, earlier), (_, last)] if earlier == focus && last == focus)
        {
            self.0.pop();
        }
        self.0.push((time, focus));
    }

    /// The focus in the frame at `time`.
    pub(crate) fn at(&self, time: i64) -> Option<(f64, f64)> {
        let (from, to, progress) = around(&self.0, time)?;
        Some(
            [0, 1]
                .map(|axis| mix(from.1[axis].into(), to.1[axis].into(), progress) / UNIT)
                .into(),
        )
    }
}

fn uncropped_faces((sample, views): &Played<'_>) -> Vec<Face> {
    let is_inside = |face: &&Face| {
        views
            .iter()
            .zip(face.centre)
            .all(|(view, at)| (view.part.0..=view.part.1).contains(&at))
    };
    sample.faces.iter().filter(is_inside).copied().collect()
}

type Key<T> = (i64, T);

/// The keys before and after `time`, and how far it is from one to the other. Beyond an end, both are that key.
fn around<T: Copy>(keys: &[Key<T>], time: i64) -> Option<(Key<T>, Key<T>, f64)> {
    let next = keys.partition_point(|(at, _)| *at <= time);
    let from = *keys.get(next.saturating_sub(1))?;
    let to = *keys.get(next).unwrap_or(&from);
    let progress = time.abs_diff(from.0) as f64 / to.0.abs_diff(from.0).max(1) as f64;
    Some((from, to, progress.min(1.0)))
}

pub(super) fn mix(from: f64, to: f64, progress: f64) -> f64 {
    from + (to - from) * progress
}

/// The acceptable positions of the focus at one time.
#[derive(Debug, Clone, Copy)]
struct Corridor {
    target: f64,
    slack: f64,
    /// The larger distance from the target at which the face is still whole.
    leeway: f64,
    /// The positions at which the window touches the edges. Any beyond show the same.
    reach: (f64, f64),
}

impl Corridor {
    fn of(framing: &Framing, View { part, window, .. }: View, axis: usize) -> Self {
        let size = framing.size[axis];
        let hidden = (part.1 - part.0 - window).max(0.0);
        // A head is about twice as high as its face.
        let raise = ((window - 2.0 * size) * SLACK)
            .min(RAISE * window)
            .min(hidden)
            .max(0.0);
        let middle = part.0.midpoint(part.1);
        let offset = [0.0, raise][axis];
        let spare = window - size;
        let slack = if framing.is_group {
            (spare * GROUP_SLACK).max(JITTER * window)
        } else {
            spare * SLACK
        };
        let slack = slack.min(MAX_SLACK * window).max(0.0);
        Self {
            target: framing.centre[axis] + offset,
            slack,
            leeway: ((spare / 2.0 - offset) * LEEWAY)
                .max(JITTER * window)
                .max(slack),
            reach: (middle - hidden / 2.0, middle + hidden / 2.0),
        }
    }

    fn limits(&self) -> (f64, f64) {
        self.limits_at(self.slack)
    }

    fn limits_at(&self, distance: f64) -> (f64, f64) {
        let low = (self.target - distance).min(self.reach.1);
        let high = (self.target + distance).max(self.reach.0);
        (
            if low > self.reach.0 { low } else { 0.0 },
            if high < self.reach.1 { high } else { 1.0 },
        )
    }
}

/// The position at each of `times`. `None`: there is no sighting.
fn path(sightings: &[Key<Corridor>], times: &[i64]) -> Option<Vec<f64>> {
    let corridor_at = |time: &i64| {
        let (from, to, progress) = around(sightings, *time)?;
        // While the face is lost for longer, any position will do.
        let is_known = to.0 - from.0 <= SECOND || time - from.0 <= STEP;
        let target = mix(from.1.target, to.1.target, progress);
        is_known.then_some(Corridor { target, ..from.1 })
    };
    let corridors: Vec<Option<Corridor>> = times.iter().map(corridor_at).collect();
    let mut path = holds(&corridors)?;
    if path.iter().all(|position| *position == path[0]) {
        return Some(path);
    }
    let limits: Vec<_> = corridors
        .iter()
        .map(|corridor| corridor.as_ref().map_or((0.0, 1.0), Corridor::limits))
        .collect();
    // A move eases out at the source's edge, rather than running into it.
    let reach = sightings.iter().fold((1.0_f64, 0.0_f64), |all, (_, one)| {
        (all.0.min(one.reach.0), all.1.max(one.reach.1))
    });
    for position in &mut path {
        *position = within(*position, reach);
    }
    for pass in 0..BOUND_PASSES + FREE_PASSES {
        let mut previous = path[0];
        for (index, limits) in limits.iter().enumerate() {
            let own = path[index];
            let smoothed = own.midpoint(previous.midpoint(*path.get(index + 1).unwrap_or(&own)));
            path[index] = if pass < BOUND_PASSES {
                within(smoothed, *limits)
            } else {
                corridors[index].map_or(smoothed, |corridor| {
                    within(smoothed, corridor.limits_at(corridor.leeway))
                })
            };
            previous = own;
        }
    }
    Some(path)
}

fn within(position: f64, (low, high): (f64, f64)) -> f64 {
    position.max(low).min(high)
}

/// A position for each corridor, with the fewest changes.
fn holds(corridors: &[Option<Corridor>]) -> Option<Vec<f64>> {
    let narrowed = |all: (f64, f64), corridor: &Option<Corridor>| {
        let (low, high) = corridor.as_ref().map_or(all, Corridor::limits);
        (all.0.max(low), all.1.min(high))
    };
    let mut path = Vec::with_capacity(corridors.len());
    while path.len() < corridors.len() {
        let rest = &corridors[path.len()..];
        let mut shared = (0.0, 1.0);
        let fitting = rest.iter().take_while(|corridor| {
            shared = narrowed(shared, corridor);
            shared.0 <= shared.1
        });
        let mut length = fitting.count().max(1);
        let mut steady = if path.is_empty() {
            0..length
        } else {
            RATE..length
        };
        if length < rest.len() {
            // The move happens while the face is lost, shortly before it is found.
            let lost = rest[..length]
                .iter()
                .rev()
                .take_while(|corridor| corridor.is_none())
                .count();
            length -= RATE.min(lost / 2);
            // The start of a move must not pull the hold before it off centre.
            steady.end = length.saturating_sub(RATE);
        }
        let mut targets: Vec<f64> = rest[..length]
            .iter()
            .flatten()
            .map(|corridor| corridor.target)
            .collect();
        targets.sort_by(f64::total_cmp);
        let limits = rest
            .get(steady)
            .unwrap_or_default()
            .iter()
            .fold((0.0, 1.0), narrowed);
        path.resize(
            path.len() + length,
            within(*targets.get(targets.len() / 2)?, limits),
        );
    }
    Some(path)
}
