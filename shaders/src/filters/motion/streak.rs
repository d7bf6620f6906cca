//! The motion blur of a layer: the mean of its poses during the exposure.

use crate::filter::{Filter, Node, kernels};
use crate::homography::Homography;

/// The steps in the exposure of a steady movement.
const STEPS: i32 = 128;
/// The rounds in which its step is refined.
const REFINEMENTS: usize = 4;
/// The poses that one kernel samples, and the most of a streak.
const PER_PASS: u32 = 4;
const MAX_POSES: u32 = 64;

/// A layer's movement during the exposure. A pose maps the pixels of its canvas from where it is drawn to where it is then.
#[derive(Debug, Clone)]
pub struct Streak {
    path: Path,
    /// The longest way of a visible point.
    length: f64,
}

#[derive(Debug, Clone)]
enum Path {
    /// One small step repeats, so each pass multiplies the poses of the previous one.
    Steady(Box<Steady>),
    /// Each pass adds its poses to those of the previous one.
    Sampled(Vec<Homography>),
}

#[derive(Debug, Clone)]
struct Steady {
    middle: Homography,
    forward: Homography,
    backward: Homography,
}

impl Steady {
    /// The movement in `steps`.
    fn after(&self, steps: i32) -> Homography {
        let step = if steps < 0 {
            self.backward
        } else {
            self.forward
        };
        repeated(step, steps.unsigned_abs())
    }
}

impl Streak {
    /// The equal intervals that [`Self::steady`] divides the exposure into.
    pub const INTERVALS: u32 = 8;

    /// The repeated step that leads from the first of `poses` to the last, in `length` pixels. They are the ends of the
    /// [intervals](Self::INTERVALS), and may be far from the result's [own](Self::poses). `None`: one flattens the layer.
    #[must_use]
    pub fn steady(poses: &[Homography], length: f64) -> Option<Self> {
        let between = |from: &Homography, to: &Homography| Some(from.inverse()?.then(to));
        let first = poses.first()?;
        let whole = between(first, poses.last()?)?;
        let interval = between(poses.get(poses.len() / 2)?, poses.get(poses.len() / 2 + 1)?)?;
        let half = STEPS.unsigned_abs() / 2;
        let mut forward = shortened(&interval, f64::from(Self::INTERVALS) / f64::from(STEPS));
        for _ in 0..REFINEMENTS {
            let back = repeated(forward.inverse()?, half);
            let missing = back.then(&whole).then(&back);
            forward = forward.then(&shortened(&missing, 1.0 / f64::from(STEPS)));
        }
        let steady = Steady {
            middle: first.then(&repeated(forward, half)),
            forward,
            backward: forward.inverse()?,
        };
        Some(Self {
            path: Path::Steady(Box::new(steady)),
            length,
        })
    }

    /// Any movement of `length` pixels, with about one pose per pixel. `pose` takes a fraction of the exposure.
    #[must_use]
    pub fn sampled(pose: impl Fn(f64) -> Option<Homography>, length: f64) -> Option<Self> {
        let mut counts = (1..=MAX_POSES / PER_PASS).map(|passes| passes * PER_PASS);
        let count = counts
            .find(|count| f64::from(*count) >= length)
            .unwrap_or(MAX_POSES);
        let poses = (0..count).map(|index| pose((f64::from(index) + 0.5) / f64::from(count)));
        Some(Self {
            path: Path::Sampled(poses.collect::<Option<_>>()?),
            length,
        })
    }

    /// Poses at equal intervals.
    #[must_use]
    pub fn poses(&self) -> Vec<Homography> {
        match &self.path {
            Path::Steady(steady) => {
                let intervals = Self::INTERVALS.cast_signed();
                let steps = (0..=intervals).map(|index| index * STEPS / intervals - STEPS / 2);
                steps
                    .map(|steps| steady.middle.then(&steady.after(steps)))
                    .collect()
            }
            Path::Sampled(poses) => poses.clone(),
        }
    }

    /// Of two streaks of one movement, the one that serves both layers.
    #[must_use]
    pub fn finer<'a>(&'a self, other: &'a Self) -> &'a Self {
        let rank = |streak: &Self| (matches!(streak.path, Path::Sampled(_)), streak.length);
        if rank(other) > rank(self) {
            other
        } else {
            self
        }
    }

    /// The mean of up to 64 poses, for an image whose top left corner is at `corner`.
    #[must_use]
    pub fn filter(&self, corner: (f64, f64)) -> Filter {
        let mean = match &self.path {
            Path::Steady(steady) => {
                let pass = |image: Node, spacing: i32, pose: &Homography| {
                    let poses =
                        [3, 1, -1, -3].map(|sample| pose.then(&steady.after(sample * spacing)));
                    let rows = rows(&poses, corner);
                    kernels::Streak { image, rows }.node()
                };
                let finer = [(4, 4.0), (1, 16.0)].into_iter();
                finer.filter(|(_, pixels)| self.length > *pixels).fold(
                    pass(Node::source(), 16, &steady.middle),
                    |image, (spacing, _)| pass(image, spacing, &Homography::IDENTITY),
                )
            }
            Path::Sampled(poses) => {
                let mut mean = Node::source();
                for (pass, poses) in (1_u32..).zip(poses.as_chunks().0) {
                    let image = Node::source();
                    let rows = rows(poses, corner);
                    mean = if pass == 1 {
                        kernels::StreakPoses { image, rows }.node()
                    } else {
                        let share = 1.0 / f64::from(pass);
                        kernels::StreakMorePoses {
                            mean,
                            image,
                            rows,
                            share,
                        }
                        .node()
                    };
                }
                mean
            }
        };
        mean.finish()
    }
}

/// The rows x, y and w of the maps from a pixel of the result to the image. A pose that flattens the image has no weight.
fn rows(poses: &[Homography; 4], corner: (f64, f64)) -> [[f64; 3]; 12] {
    let shift = |sign: f64| Homography {
        e: sign * corner.0,
        f: sign * corner.1,
        ..Homography::IDENTITY
    };
    let maps = poses.map(|pose| {
        pose.inverse().map_or([[0.0; 3]; 3], |back| {
            let map = shift(1.0).then(&back).then(&shift(-1.0));
            [
                [map.a, map.c, map.e],
                [map.b, map.d, map.f],
                [map.g, map.h, map.i],
            ]
        })
    });
    std::array::from_fn(|row| maps[row / 3][row % 3])
}

fn repeated(step: Homography, count: u32) -> Homography {
    if count == 0 {
        return Homography::IDENTITY;
    }
    let even = repeated(step.then(&step), count / 2);
    if count % 2 == 1 {
        even.then(&step)
    } else {
        even
    }
}

/// A `share` of a small step.
fn shortened(step: &Homography, share: f64) -> Homography {
    let mix = |own: f64, rest: f64| rest + (own / step.i - rest) * share;
    Homography {
        a: mix(step.a, 1.0),
        b: mix(step.b, 0.0),
        c: mix(step.c, 0.0),
        d: mix(step.d, 1.0),
        e: mix(step.e, 0.0),
        f: mix(step.f, 0.0),
        g: mix(step.g, 0.0),
        h: mix(step.h, 0.0),
        i: 1.0,
    }
}
