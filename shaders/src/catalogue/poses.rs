//! Where motions put an element, a function for each.

use crate::curves::{smoothstep, spring};
use crate::pose::{Course, Pose, UnitCourse, UnitPose};
use crate::programs::ramp::{Direction, Wipe};

pub(super) fn fade(course: &Course) -> Pose {
    Pose {
        opacity: course.eased,
        ..Pose::REST
    }
}

/// Comes from beyond one edge of the canvas and leaves over the other one: `far` is the way to rest from the right or
/// from below, `near` the one from the left or from above.
fn slide(course: &Course, (near, far): (f64, f64), is_towards_start: bool) -> f64 {
    let away = 1.0 - course.eased;
    if is_towards_start == course.leaves {
        -away * near
    } else {
        away * far
    }
}

pub(super) fn slide_up(course: &Course) -> Pose {
    down(slide(course, vertical(course), true))
}

pub(super) fn slide_down(course: &Course) -> Pose {
    down(slide(course, vertical(course), false))
}

pub(super) fn slide_left(course: &Course) -> Pose {
    across(slide(course, horizontal(course), true))
}

pub(super) fn slide_right(course: &Course) -> Pose {
    across(slide(course, horizontal(course), false))
}

fn vertical(course: &Course) -> (f64, f64) {
    let [_, top, _, bottom] = course.bounds;
    (bottom, course.canvas.1 - top)
}

fn horizontal(course: &Course) -> (f64, f64) {
    let [left, _, right, _] = course.bounds;
    (right, course.canvas.0 - left)
}

fn across(by: f64) -> Pose {
    Pose {
        shift: (by, 0.0),
        ..Pose::REST
    }
}

fn down(by: f64) -> Pose {
    Pose {
        shift: (0.0, by),
        ..Pose::REST
    }
}

pub(super) fn zoom(course: &Course) -> Pose {
    Pose {
        scale: (course.eased, course.eased),
        ..Pose::REST
    }
}

pub(super) fn rotate_cw(course: &Course) -> Pose {
    let (away, size) = (1.0 - course.eased, 0.5 + 0.5 * course.eased);
    Pose {
        turn: if course.leaves { 180.0 } else { -180.0 } * away,
        scale: (size, size),
        opacity: smoothstep(0.0, 0.5, course.eased),
        ..Pose::REST
    }
}

pub(super) fn rotate_ccw(course: &Course) -> Pose {
    let pose = rotate_cw(course);
    Pose {
        turn: -pose.turn,
        ..pose
    }
}

pub(super) fn bounce(course: &Course) -> Pose {
    let size = spring(course.even, 1.75, 5.0);
    Pose {
        scale: (size, size),
        opacity: (4.0 * course.even).min(1.0),
        ..Pose::REST
    }
}

fn wipe(course: &Course, direction: Direction) -> Pose {
    let way = if course.leaves {
        1.0 - course.eased
    } else {
        course.eased
    };
    let wipe = Wipe {
        direction,
        way: way.clamp(0.0, 1.0),
        covers: course.leaves,
    };
    Pose {
        wipe: (course.eased < 1.0).then_some(wipe),
        ..Pose::REST
    }
}

pub(super) fn wipe_left(course: &Course) -> Pose {
    wipe(course, Direction::Left)
}

pub(super) fn wipe_right(course: &Course) -> Pose {
    wipe(course, Direction::Right)
}

pub(super) fn wipe_up(course: &Course) -> Pose {
    wipe(course, Direction::Up)
}

pub(super) fn wipe_down(course: &Course) -> Pose {
    wipe(course, Direction::Down)
}

/// A camera `part` of the way in, that looks past the middle by `pan` of the box.
fn camera(part: f64, pan: (f64, f64)) -> Pose {
    // An overshoot would bring the edges of the source into view.
    let part = part.clamp(0.0, 1.0);
    Pose {
        zoom: 1.0 + 0.2 * part,
        pan: (pan.0 * part, pan.1 * part),
        ..Pose::REST
    }
}

pub(super) fn ken_burns_in(course: &Course) -> Pose {
    camera(course.eased, (-0.020, -0.015))
}

pub(super) fn ken_burns_out(course: &Course) -> Pose {
    camera(1.0 - course.eased, (0.020, 0.015))
}

pub(super) fn ken_burns_in_out(course: &Course) -> Pose {
    let part = 0.5 - 0.5 * libm::cos(2.0 * std::f64::consts::PI * course.eased);
    camera(part, (-0.020, -0.015))
}

pub(super) fn unit_fade(course: &UnitCourse) -> UnitPose {
    UnitPose {
        opacity: course.eased,
        ..UnitPose::REST
    }
}

/// Comes from where `way` leads, and goes on in the same direction when it leaves.
fn unit_slide(course: &UnitCourse, way: (f64, f64)) -> UnitPose {
    let away = 1.0 - course.eased;
    let side = if course.leaves { -away } else { away };
    UnitPose {
        shift: (way.0 * side, way.1 * side),
        opacity: smoothstep(0.0, 0.7, course.eased),
        ..UnitPose::REST
    }
}

pub(super) fn unit_slide_up(course: &UnitCourse) -> UnitPose {
    unit_slide(course, (0.0, course.line))
}

pub(super) fn unit_slide_down(course: &UnitCourse) -> UnitPose {
    unit_slide(course, (0.0, -course.line))
}

/// How far characters come from aside, in em.
const ASIDE: f64 = 1.2;

pub(super) fn unit_slide_left(course: &UnitCourse) -> UnitPose {
    unit_slide(course, (ASIDE * course.em, 0.0))
}

pub(super) fn unit_slide_right(course: &UnitCourse) -> UnitPose {
    unit_slide(course, (-ASIDE * course.em, 0.0))
}

pub(super) fn unit_zoom(course: &UnitCourse) -> UnitPose {
    UnitPose {
        scale: (course.eased, course.eased),
        ..UnitPose::REST
    }
}
