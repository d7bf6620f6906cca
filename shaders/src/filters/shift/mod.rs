//! Transitions that move B, or both A and B, along an axis.

use crate::catalogue::Moment;
use crate::curves::bezier;
use crate::filter::{Filter, Node, kernels};

/// The exposure of a whip's motion blur, in seconds.
const SHUTTER: f64 = 1.0 / 30.0;

/// One moment of a push, slide or whip. B replaces A where it has arrived.
#[derive(Debug, Clone, Copy, PartialEq)]
pub struct Shift {
    /// The offset of A in pixels. It is even if the size is, so that chroma planes move by whole samples.
    pub from: [i32; 2],
    /// The offset of B.
    pub to: [i32; 2],
    /// The horizontal and vertical sigma of the motion blur.
    pub blur: [f64; 2],
}

#[expect(clippy::cast_possible_truncation, reason = "at most the canvas's size")]
fn at(moment: &Moment, [x, y]: [i32; 2], progress: f64) -> Shift {
    let length = moment.size()[usize::from(x == 0)].round();
    let left = (2.0 * (length * (1.0 - progress) / 2.0).round()).min(length) as i32;
    let moved = length as i32 - left;
    Shift {
        from: [x * moved, y * moved],
        to: [-x * left, -y * left],
        blur: [0.0; 2],
    }
}

/// `direction` is a unit vector.
pub(crate) fn push(moment: &Moment, direction: [i32; 2]) -> Shift {
    at(moment, direction, moment.emphasised())
}

pub(crate) fn slide(moment: &Moment, direction: [i32; 2]) -> Shift {
    Shift {
        from: [0; 2],
        ..push(moment, direction)
    }
}

pub(crate) fn whip(moment: &Moment, direction: [i32; 2]) -> Shift {
    const CURVE: [f64; 4] = [0.8, 0.0, 0.2, 1.0];
    let eased = |progress: f64| bezier(CURVE, progress.clamp(0.0, 1.0));
    // The blur is zero at both ends, however short the transition is.
    let to_end = moment.progress.min(1.0 - moment.progress);
    let half = (SHUTTER / 2.0 / moment.duration).min(to_end);
    let exposed = match moment.speed {
        Some(speed) => (speed.abs() * SHUTTER).min(2.0 * to_end),
        None => eased(moment.progress + half) - eased(moment.progress - half),
    };
    let blur = [0, 1].map(|axis| {
        f64::from(direction[axis].abs()) * moment.size()[axis] * exposed / 12_f64.sqrt()
    });
    Shift {
        blur,
        ..at(moment, direction, moment.along(CURVE))
    }
}

impl Shift {
    /// The filter of A and B.
    #[must_use]
    pub fn filter(&self) -> Filter {
        let (a_offset, b_offset) = (self.from.map(f64::from), self.to.map(f64::from));
        kernels::Shift {
            a: Node::source(),
            b: Node::input(1),
            a_offset,
            b_offset,
        }
        .node()
        .blur_xy(self.blur)
        .finish()
    }
}
