//! How far an element's motions are at one moment.

use framelane_composition::time::MediaTime;
use framelane_composition::{
    CustomAnimation, CustomAnimations, CustomKeyframe, Motion, MotionScope, Visual,
};
use num_rational::Ratio;
use shaders::catalogue::Blend;
use shaders::pose::{Course, Pose, UnitCourse, UnitPose};

use super::looks;
use crate::data::motion_times::{is_exit, leaves, times_in};
use crate::scene::TextSplit;

/// The zoom of the catalogue's Ken Burns poses, in percent.
pub(crate) const KEN_BURNS_AMOUNT: f64 = 20.0;

/// `spacing` is exact to thousandths.
const SPACING_STEPS: u16 = 1000;

/// The element's blend mode, unless a motion replaces it.
pub(crate) fn blend(visual: &Visual) -> &'static Blend {
    let replaced = visual.motion.iter().find_map(|motion| motion.kind.blend);
    replaced.unwrap_or(visual.blend_mode)
}

/// The largest scale that the custom animations among `motions` reach, at least 1.
pub(crate) fn peak_scale(motions: &[Motion], animations: &CustomAnimations) -> f64 {
    let custom = motions
        .iter()
        .filter_map(|motion| animations.named(motion.custom.as_ref()?));
    let peak = |animation: &CustomAnimation| {
        animation
            .keyframes
            .iter()
            .filter_map(|key| key.scale)
            .fold(1.0, f64::max)
    };
    custom.map(peak).product()
}

/// What a hold does to the motions of an element that keep their times.
#[derive(Clone, Copy)]
pub(crate) struct ExitDelay {
    /// The element's end without the hold.
    pub(crate) own_end: MediaTime,
    /// By how much its exits are later.
    pub(crate) by: MediaTime,
}

/// An element that moves, and when.
pub(crate) struct Moving<'a> {
    pub(crate) motions: &'a [Motion],
    pub(crate) animations: &'a CustomAnimations,
    /// When it is there.
    pub(crate) span: (MediaTime, MediaTime),
    pub(crate) exit_delay: Option<ExitDelay>,
    /// The end of its scene or the requested end of the output, which may cut the element short.
    pub(crate) output_end: Option<MediaTime>,
    /// The point that a Ken Burns motion zooms on, in fractions of the box.
    pub(crate) focus: Option<(f64, f64)>,
    /// The zoom brings that point towards the centre, so that a head near an edge stays in view.
    pub(crate) centres_focus: bool,
    /// Width and height of the canvas.
    pub(crate) canvas: (f64, f64),
    /// Left, top, right and bottom of what is drawn at rest.
    pub(crate) bounds: [f64; 4],
    /// Width of its box on the canvas.
    pub(crate) width: f64,
    /// Height of its box on the canvas.
    pub(crate) height: f64,
    /// What its seeds derive from.
    pub(crate) identity: String,
}

impl Moving<'_> {
    /// The pose of a `custom` motion. Its first and last keyframes hold outside it.
    fn custom(
        &self,
        motion: &Motion,
        times: (MediaTime, MediaTime),
        at: MediaTime,
    ) -> Option<Pose> {
        let animation = self.animations.named(motion.custom.as_ref()?)?;
        let progress = course(motion, times, at).map_or(0.0, |course| course.even);
        let value = |property: fn(&CustomKeyframe) -> Option<f64>, rest| {
            custom_value(animation, property, progress).unwrap_or(rest)
        };
        let scale = value(|key| key.scale, 1.0).max(0.0);
        Some(Pose {
            shift: (
                value(|key| key.x, 0.0) * self.canvas.0,
                value(|key| key.y, 0.0) * self.canvas.1,
            ),
            scale: (scale, scale),
            turn: value(|key| key.rotation, 0.0),
            opacity: value(|key| key.opacity, 1.0).clamp(0.0, 1.0),
            ..Pose::REST
        })
    }

    /// The motions that act at `scope`, each with its seed.
    fn seeded(&self, scope: MotionScope) -> impl Iterator<Item = (&Motion, u32)> {
        self.motions
            .iter()
            .enumerate()
            .filter_map(move |(index, motion)| {
                let own_scope = match motion.kind.unit_pose {
                    Some(_) => motion.scope,
                    None => MotionScope::Element,
                };
                (own_scope == scope && motion.preset.is_none()).then(|| {
                    (
                        motion,
                        looks::seed_of(&self.identity, format_args!("m{index}"), motion.kind.name),
                    )
                })
            })
    }

    /// Where it is at `at`; `None`: it has not come yet, or has left.
    pub(crate) fn pose(&self, at: MediaTime) -> Option<Pose> {
        self.seeded(MotionScope::Element)
            .try_fold(Pose::REST, |all, (motion, seed)| {
                // Validation lets no others through.
                if let Some(pose) = self.custom(motion, self.times(motion), at) {
                    return Some(all.and(pose));
                }
                let Some(pose) = motion.kind.pose else {
                    return Some(all);
                };
                let course = course(motion, self.times(motion), at)?;
                if is_at_rest(motion, &course) {
                    return Some(all);
                }
                let course = Course {
                    eased: course.eased,
                    even: course.even,
                    leaves: course.leaves,
                    canvas: self.canvas,
                    bounds: self.bounds,
                    height: self.height,
                    seconds: course.seconds,
                    seed,
                };
                let pose = pose(&self.with_distance(motion, course)).clamped();
                Some(all.and(self.aimed(motion, pose)))
            })
    }

    /// Applies `distance`. A slide travels to the edge of the canvas, so it is given a point that far from each edge.
    fn with_distance(&self, motion: &Motion, course: Course) -> Course {
        let Some(distance) = motion.distance else {
            return course;
        };
        let x = distance.pixels(self.width);
        let y = distance.pixels(self.height);
        Course {
            canvas: (2.0 * x, 2.0 * y),
            bounds: [x, y, x, y],
            ..course
        }
    }

    /// Applies `amount` and `focus` to the pose of a Ken Burns motion.
    fn aimed(&self, motion: &Motion, mut pose: Pose) -> Pose {
        if let Some(factor) = motion.amount.map(|amount| amount / KEN_BURNS_AMOUNT) {
            pose.zoom = 1.0 + (pose.zoom - 1.0) * factor;
            pose.pan = (pose.pan.0 * factor, pose.pan.1 * factor);
        }
        if let Some((x, y)) = self
            .focus
            .filter(|_| motion.kind.name.starts_with("ken_burns"))
        {
            let mut anchor = [x - 0.5, y - 0.5];
            if self.centres_focus {
                let reach = 1.0 + 100.0 / motion.amount.unwrap_or(KEN_BURNS_AMOUNT).max(1.0);
                anchor = anchor.map(|offset| (offset * reach).clamp(-0.5, 0.5));
            }
            // The anchor stays in place, so no edge of the source comes into view.
            let share = 1.0 - 1.0 / pose.zoom;
            pose.pan = (anchor[0] * share, anchor[1] * share);
        }
        pose
    }

    /// Poses the units of `scope`, whose first characters are `starts`. `em` and `line`: pixels.
    pub(crate) fn units(
        &self,
        scope: MotionScope,
        starts: Vec<usize>,
        (em, line): (f64, f64),
        at: MediaTime,
    ) -> TextSplit {
        let count = starts.len();
        let mut slides = vec![(0.0, 0.0); count];
        let mut poses = vec![UnitPose::REST; count];
        for (motion, seed) in self.seeded(scope) {
            let Some(pose) = motion.kind.unit_pose else {
                continue;
            };
            let (begin, duration) = self.times(motion);
            if motion.kind.loops && at < begin {
                continue;
            }
            let stagger = stagger(motion);
            // One after the other, all equally long, the last one ending with the motion.
            let last = i128::try_from(count).unwrap_or(1).max(1) - 1;
            let own = duration.ratio() / (Ratio::from_integer(1) + stagger * last);
            for (unit, (number, all)) in (0..).zip(poses.iter_mut().enumerate()) {
                let begin = begin + MediaTime::from(own * stagger * unit);
                if let Some(Pose {
                    shift,
                    scale,
                    turn,
                    opacity,
                    ..
                }) = self.custom(motion, (begin, own.into()), at)
                {
                    *all = all.and(UnitPose {
                        shift,
                        scale,
                        turn,
                        opacity,
                        ..UnitPose::REST
                    });
                    continue;
                }
                let course = course(motion, (begin, MediaTime::from(own)), at);
                let pose = course.map_or(UnitPose::HIDDEN, |course| {
                    if motion.kind.hides && is_at_rest(motion, &course) {
                        return UnitPose::REST;
                    }
                    if motion.clip {
                        let (x, y) = clipped_slide(pose, &course);
                        slides[number].0 += x;
                        slides[number].1 += y;
                        return UnitPose::REST;
                    }
                    pose(&UnitCourse {
                        number,
                        count,
                        seed,
                        em,
                        line,
                        canvas: self.canvas,
                        ..course
                    })
                });
                *all = all.and(pose.clamped());
            }
        }
        TextSplit {
            scope,
            starts,
            poses,
            slides,
        }
    }

    /// When a motion begins, and how long it takes.
    fn times(&self, motion: &Motion) -> (MediaTime, MediaTime) {
        let Some(ExitDelay { own_end, by }) = self.exit_delay else {
            return times_in(motion, self.span, self.output_end);
        };
        let (begin, duration) = times_in(motion, (self.span.0, own_end), self.output_end);
        (if is_exit(motion) { begin + by } else { begin }, duration)
    }
}

/// The offset of a slide with `clip`, in fractions of the resting box. It has the direction of the slide's usual `pose`.
fn clipped_slide(pose: fn(&UnitCourse) -> UnitPose, course: &UnitCourse) -> (f64, f64) {
    let farthest = UnitCourse {
        eased: 0.0,
        em: 1.0,
        line: 1.0,
        ..*course
    };
    let (x, y) = pose(&farthest).shift;
    let factor = (1.0 - course.eased) / x.abs().max(y.abs());
    (x * factor, y * factor)
}

/// Curves reach rest only within a rounding error, which would resample the image.
fn is_at_rest(motion: &Motion, course: &UnitCourse) -> bool {
    motion.kind.hides && course.even >= 1.0 || motion.kind.loops && course.even <= 0.0
}

/// The delay between units, as a fraction of one unit's time.
#[expect(clippy::cast_possible_truncation, reason = "validated to be small")]
fn stagger(motion: &Motion) -> Ratio<i128> {
    let spacing = motion.spacing.unwrap_or(motion.kind.spacing);
    Ratio::new(
        (spacing * f64::from(SPACING_STEPS)).round() as i128,
        SPACING_STEPS.into(),
    )
}

/// Whether a motion takes the element out of view.
pub(crate) fn has_exit(visual: &Visual) -> bool {
    visual.motion.iter().any(is_exit)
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
    let way = if motion.kind.loops && gone > 0.0 {
        // Exact, so that every period has the same frames.
        MediaTime::from(((at - begin).ratio() / duration.ratio()).fract()).as_f64()
    } else if motion.repeats {
        // A whole number of rounds may come out a little less.
        (gone - (gone + 1e-9).floor()).max(0.0)
    } else {
        gone.min(1.0)
    };
    let eased = motion.easing.apply(way);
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

fn custom_value(
    animation: &CustomAnimation,
    property: fn(&CustomKeyframe) -> Option<f64>,
    progress: f64,
) -> Option<f64> {
    let keys = &animation.keyframes;
    let (past, future) = keys.split_at(keys.partition_point(|key| key.time <= progress + 1e-9));
    let point = |key: &CustomKeyframe| Some((key.time, key.easing, property(key)?));
    match (
        past.iter().rev().find_map(point),
        future.iter().find_map(point),
    ) {
        (Some((start, _, from)), Some((end, easing, to))) => {
            Some(from + (to - from) * easing.apply((progress - start) / (end - start)))
        }
        (before, after) => Some(before.or(after)?.2),
    }
}
