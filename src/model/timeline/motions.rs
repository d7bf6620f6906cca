//! How far an element's motions are at one moment.

use num_rational::Ratio;
use shaders::catalogue::Exit;
use shaders::curves::bezier;
use shaders::pose::{Course, Pose, UnitCourse, UnitPose};

use crate::composition::time::MediaTime;
use crate::composition::{Easing, Motion, MotionScope};

/// Seconds that a motion takes that says nothing of it, if the element is there for as long.
const LENGTH: i128 = 1;

/// The part of its own time after which a character is followed by the next one.
const STAGGER: Ratio<i128> = Ratio::new_raw(1, 5);

/// An element that moves, and when.
pub(super) struct Moving<'a> {
    pub(super) motions: &'a [Motion],
    /// When it is there.
    pub(super) span: (MediaTime, MediaTime),
    /// Width and height of the canvas.
    pub(super) canvas: (f64, f64),
    /// Left, top, right and bottom of what is drawn at rest.
    pub(super) bounds: [f64; 4],
}

impl Moving<'_> {
    /// Where it is at `at`; `None`: it has not come yet, or has left.
    pub(super) fn pose(&self, at: MediaTime) -> Option<Pose> {
        let motions = self.motions.iter();
        let mut whole = motions.filter(|motion| motion.scope == MotionScope::Element);
        whole.try_fold(Pose::REST, |all, motion| {
            // Validation lets no others through.
            let Some(pose) = motion.kind.pose else {
                return Some(all);
            };
            let course = course(motion, self.times(motion), at)?;
            Some(all.and(pose(&Course {
                eased: course.eased,
                even: course.even,
                leaves: course.leaves,
                canvas: self.canvas,
                bounds: self.bounds,
            })))
        })
    }

    /// Where each of `count` characters is at `at`, in reading order. `em` and `line`: pixels.
    pub(super) fn units(
        &self,
        count: usize,
        (em, line): (f64, f64),
        at: MediaTime,
    ) -> Vec<UnitPose> {
        let motions = self.motions.iter();
        let single = motions.filter(|motion| motion.scope == MotionScope::Character);
        let mut poses = vec![UnitPose::REST; count];
        for motion in single {
            let Some(pose) = motion.kind.unit_pose else {
                continue;
            };
            let (begin, duration) = self.times(motion);
            // One after the other, all equally long, the last one ending with the motion.
            let last = i128::try_from(count).unwrap_or(1).max(1) - 1;
            let own = duration.ratio() / (Ratio::from_integer(1) + STAGGER * last);
            for (unit, all) in (0..).zip(&mut poses) {
                let begin = begin + MediaTime::from(own * STAGGER * unit);
                let course = course(motion, (begin, MediaTime::from(own)), at);
                let pose = course.map_or(UnitPose::HIDDEN, |course| {
                    pose(&UnitCourse {
                        em,
                        line,
                        canvas: self.canvas,
                        ..course
                    })
                });
                *all = all.and(pose);
            }
        }
        poses
    }

    /// When a motion begins, and how long it takes.
    fn times(&self, motion: &Motion) -> (MediaTime, MediaTime) {
        let leaves = leaves(motion);
        let (from, to) = self.span;
        let whole = to - from;
        let duration = motion.duration.unwrap_or(if motion.kind.hides {
            MediaTime::new(LENGTH, 1).min(whole)
        } else {
            whole
        });
        let begin = motion
            .time
            .unwrap_or(if leaves { to - duration } else { from });
        (begin + motion.delay, duration)
    }
}

fn leaves(motion: &Motion) -> bool {
    motion.reversed || motion.kind.exit == Exit::Always
}

/// How far a motion is at `at` that begins at `begin`. `None`: what it moves has not come yet, or has left.
fn course(
    motion: &Motion,
    (begin, duration): (MediaTime, MediaTime),
    at: MediaTime,
) -> Option<UnitCourse> {
    let leaves = leaves(motion);
    let is_over = at >= begin + duration && !motion.repeats;
    if motion.kind.hides && if leaves { is_over } else { at < begin } {
        return None;
    }
    let gone = ((at - begin).as_f64() / duration.as_f64()).max(0.0);
    let way = if motion.repeats {
        // A whole number of rounds may come out a little less.
        (gone - (gone + 1e-9).floor()).max(0.0)
    } else {
        gone.min(1.0)
    };
    let eased = bezier(control_points(motion.easing), way);
    let rest = |way: f64| if leaves { 1.0 - way } else { way };
    Some(UnitCourse {
        eased: rest(eased),
        even: rest(way),
        leaves,
        em: 0.0,
        line: 0.0,
        canvas: (0.0, 0.0),
        seconds: duration.as_f64(),
        number: 0,
        count: 0,
        seed: 0,
    })
}

/// Those of CSS.
fn control_points(easing: Easing) -> [f64; 4] {
    match easing {
        Easing::Linear => [0.0, 0.0, 1.0, 1.0],
        Easing::EaseIn => [0.42, 0.0, 1.0, 1.0],
        Easing::EaseOut => [0.0, 0.0, 0.58, 1.0],
        Easing::EaseInOut => [0.42, 0.0, 0.58, 1.0],
    }
}
