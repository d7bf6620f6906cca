//! The path of a layer while the shutter is open, and the streak that covers it.

use shaders::pose::Streak;

use crate::data::layout::Edges;
use crate::data::layout::finite_bounds;
use crate::evaluating::drawn::{both, grown, intersection};
use crate::evaluating::nesting::View;
use crate::scene::Homography;

type Point = (f64, f64);

/// A shorter streak, in pixels, is not drawn.
const MIN_LENGTH: f64 = 0.5;
/// An interval is a jump if its way is this many times that of its neighbours.
const JUMP: f64 = 4.0;
/// A layer is drawn in its largest pose if that has this many times the area of the current one.
const GROWTH: f64 = 2.0;
/// Only one below this share of the view is, because the canvas would cut off what the others show of a larger one.
const SMALL: f64 = 0.25;
/// A steady streak may leave the path by these pixels, and a share of its length.
const SLACK: f64 = 0.5;
const MAX_ASIDE: f64 = 0.01;
/// Its middle may be ahead or behind by this share, which changes only its density. Easings need that.
const MAX_AHEAD: f64 = 0.08;

/// A layer that moves.
pub(super) struct Subject<'a, F> {
    /// From its box to the view, at a time from -0.5 to 0.5 exposures after the frame's.
    pub(super) pose: F,
    pub(super) size: (f64, f64),
    /// What it may touch in its box. `None`: anything.
    pub(super) edges: Option<Edges>,
    pub(super) view: View<'a>,
}

/// How a layer is smeared.
pub(super) struct Exposure {
    /// The transform to draw it with, if its current one is too small or too thin to give the others.
    pub(super) transform: Option<Homography>,
    pub(super) streak: Streak,
    /// Its true poses at the ends of the streak's intervals.
    pub(super) moves: Vec<Homography>,
    /// The pixels that it sweeps near the view. `None`: none are in view.
    pub(super) sweep: Option<Edges>,
}

/// The times at which the shutter opens and closes, in exposures.
#[derive(Clone, Copy, PartialEq)]
struct Shutter {
    opens: f64,
    closes: f64,
}

impl Shutter {
    const WHOLE: Self = Self {
        opens: -0.5,
        closes: 0.5,
    };

    fn time(self, fraction: f64) -> f64 {
        self.opens + (self.closes - self.opens) * fraction
    }

    /// The ends of the streak's intervals.
    fn times(self) -> impl Iterator<Item = f64> {
        let intervals = f64::from(Streak::INTERVALS);
        (0..=Streak::INTERVALS).map(move |index| self.time(f64::from(index) / intervals))
    }
}

/// A subject's movement during one shutter.
struct Track {
    /// From the box to the view.
    poses: Vec<Homography>,
    /// [`Exposure::transform`].
    larger: Option<Homography>,
    /// The pose that it is drawn in, and its pixels near the view then.
    drawn: Homography,
    bounds: Edges,
    /// The corners of its visible part, in the box.
    corners: [Point; 4],
    /// The longest way of one of them.
    length: f64,
}

impl<F: Fn(f64) -> Option<Homography>> Subject<'_, F> {
    /// `None`: it stays sharp.
    pub(super) fn exposure(&self) -> Option<Exposure> {
        let now = (self.pose)(0.0)?;
        let mut poses = self.poses(Shutter::WHOLE)?;
        let mut shutter = between_jumps(&poses, corners(self.extent()));
        if shutter != Shutter::WHOLE {
            poses = self.poses(shutter)?;
        }
        let mut track = self.track(poses, now)?;
        if track.length > self.max_length() {
            let share = self.max_length() / track.length;
            shutter.opens *= share;
            shutter.closes *= share;
            track = self.track(self.poses(shutter)?, now)?;
        }
        if !(MIN_LENGTH..f64::INFINITY).contains(&track.length) {
            return None;
        }
        let to_box = track.drawn.inverse()?;
        let moves = Vec::from_iter(track.poses.iter().map(|pose| to_box.then(pose)));
        let move_at = |fraction| Some(to_box.then(&(self.pose)(shutter.time(fraction))?));
        let streak = Streak::steady(&moves, track.length)
            .filter(|steady| track.is_matched_by(steady))
            .or_else(|| Streak::sampled(move_at, track.length))?;
        Some(Exposure {
            transform: track.larger,
            sweep: self.sweep(&streak, track.bounds),
            streak,
            moves,
        })
    }

    fn poses(&self, shutter: Shutter) -> Option<Vec<Homography>> {
        shutter.times().map(&self.pose).collect()
    }

    /// Its edges, or else its box.
    fn extent(&self) -> Edges {
        self.edges.unwrap_or([0.0, 0.0, self.size.0, self.size.1])
    }

    fn frame(&self) -> Edges {
        let (width, height) = self.view.pixels();
        [0.0, 0.0, width, height]
    }

    fn max_length(&self) -> f64 {
        let (width, height) = self.view.pixels();
        width.max(height) / 2.0
    }

    /// The pixels that a streak can bring into view.
    fn near(&self) -> Edges {
        self.view.surroundings(self.max_length() / 2.0)
    }

    /// `None`: it is flat throughout, or far from the view.
    fn track(&self, poses: Vec<Homography>, now: Homography) -> Option<Track> {
        let area = |pose: &Homography| area(pose, self.extent());
        let largest = poses
            .iter()
            .copied()
            .max_by(|a, b| area(a).total_cmp(&area(b)));
        let (width, height) = self.view.pixels();
        let is_small = area(&now) < SMALL * width * height;
        let larger = largest.filter(|pose| is_small && area(pose) > GROWTH * area(&now));
        let drawn = larger.unwrap_or(now);
        let bounds = self.edges.and_then(|edges| finite_bounds(&drawn, edges));
        let bounds = intersection(bounds.unwrap_or(self.near()), self.near())?;
        let visible = intersection(bounds, self.frame()).unwrap_or(bounds);
        let in_box = finite_bounds(&drawn.inverse()?, visible)
            .and_then(|seen| intersection(seen, self.edges.unwrap_or(seen)));
        let corners = corners(in_box.unwrap_or(self.extent()));
        let lengths = corners.map(|corner| length(&poses, corner));
        Some(Track {
            poses,
            larger,
            drawn,
            bounds,
            corners,
            length: lengths.into_iter().fold(0.0, f64::max),
        })
    }

    /// What `bounds` cover during the exposure, of the pixels that pass through the view and are near it.
    fn sweep(&self, streak: &Streak, bounds: Edges) -> Option<Edges> {
        let near = self.near();
        let forward = streak.poses();
        let swept = |edges: Edges, map: fn(&Homography) -> Option<Homography>| {
            let moved = forward.iter().map(|pose| finite_bounds(&map(pose)?, edges));
            moved.map(|moved| moved.unwrap_or(near)).fold(edges, both)
        };
        // The border is transparent, because the filter repeats edges.
        let covered = grown(swept(bounds, |pose| Some(*pose)), (2.0, 2.0));
        intersection(covered, self.frame())?;
        // The later passes of a steady streak read the earlier ones on both sides.
        let read = both(
            swept(self.frame(), |pose| Some(*pose)),
            swept(self.frame(), Homography::inverse),
        );
        intersection(intersection(covered, read)?, near)
    }
}

impl Track {
    /// Whether a `steady` streak starts and ends with it, and stays on its path.
    fn is_matched_by(&self, steady: &Streak) -> bool {
        let poses = Vec::from_iter(steady.poses().iter().map(|pose| self.drawn.then(pose)));
        let last = poses.len() - 1;
        self.corners.into_iter().all(|corner| {
            let way = length(&poses, corner);
            let point = |index: usize| poses[index.min(last)].apply(corner);
            let is_near = |(index, pose): (usize, &Homography)| {
                let error = difference(pose.apply(corner), point(index));
                let heading = difference(point(index + 1), point(index.saturating_sub(1)));
                let fraction = index as f64 / last as f64;
                let reach = MAX_AHEAD * way * 4.0 * fraction * (1.0 - fraction);
                // The nearest point within reach along the heading.
                let speed = norm(heading).max(1e-9);
                let ahead = (error.0 * heading.0 + error.1 * heading.1) / speed;
                let steps = ahead.max(-reach).min(reach) / speed;
                let aside = difference(error, (heading.0 * steps, heading.1 * steps));
                norm(aside) <= SLACK + MAX_ASIDE * way
            };
            way.is_finite() && self.poses.iter().enumerate().all(is_near)
        })
    }
}

/// The part of the whole shutter around the frame's time in which the `poses` do not jump.
fn between_jumps(poses: &[Homography], corners: [Point; 4]) -> Shutter {
    let longest = |pair: &[Homography]| {
        let ways = corners.map(|corner| length(pair, corner));
        ways.into_iter().fold(0.0, f64::max)
    };
    let ways = Vec::from_iter(poses.windows(2).map(longest));
    let times = Vec::from_iter(Shutter::WHOLE.times());
    let mut shutter = Shutter::WHOLE;
    for (index, way) in ways.iter().enumerate() {
        let neighbours = [index.wrapping_sub(1), index + 1].map(|other| ways.get(other));
        let usual = neighbours
            .into_iter()
            .flatten()
            .copied()
            .fold(0.0, f64::max);
        if *way <= JUMP * usual + MIN_LENGTH {
            continue;
        }
        if times[index] < 0.0 {
            shutter.opens = times[index + 1];
        } else {
            shutter.closes = shutter.closes.min(times[index]);
        }
    }
    shutter
}

pub(super) fn corners([left, top, right, bottom]: Edges) -> [Point; 4] {
    [(left, top), (right, top), (right, bottom), (left, bottom)]
}

/// The way of a `point` through `poses`. It is infinite if that passes behind the camera.
pub(super) fn length(poses: &[Homography], point: Point) -> f64 {
    if !poses.iter().all(|pose| pose.weight(point) > 0.0) {
        return f64::INFINITY;
    }
    let steps = poses.array_windows();
    steps
        .map(|[from, to]| norm(difference(to.apply(point), from.apply(point))))
        .sum()
}

/// The area of a rectangle in a pose, or 0 if a part of it is behind the camera.
fn area(pose: &Homography, edges: Edges) -> f64 {
    if finite_bounds(pose, edges).is_none() {
        return 0.0;
    }
    let [a, b, c, d] = corners(edges).map(|corner| pose.apply(corner));
    let [falling, rising] = [difference(c, a), difference(d, b)];
    (falling.0 * rising.1 - falling.1 * rising.0).abs() / 2.0
}

fn difference(a: Point, b: Point) -> Point {
    (a.0 - b.0, a.1 - b.1)
}

fn norm((x, y): Point) -> f64 {
    (x * x + y * y).sqrt()
}
