//! When a motion starts and ends.

use framelane_composition::Motion;
use framelane_composition::time::MediaTime;
use shaders::catalogue::Exit;

/// The default duration of a motion in seconds, if the element lasts that long.
const LENGTH: i128 = 1;

/// The default period of a loop, in seconds.
const PERIOD: i128 = 2;

/// When a motion starts and how long it takes, for any span and end of the output.
pub(crate) fn times_in(
    motion: &Motion,
    (from, to): (MediaTime, MediaTime),
    output_end: Option<MediaTime>,
) -> (MediaTime, MediaTime) {
    let leaves = leaves(motion);
    let requested = motion.length(to - from);
    let duration_until = |to: MediaTime| {
        requested.unwrap_or(if motion.kind.hides {
            MediaTime::new(LENGTH, 1).min(to - from)
        } else if motion.kind.loops {
            MediaTime::new(PERIOD, 1)
        } else {
            to - from
        })
    };
    // An exit that would start after the output has ended ends with the output instead.
    let is_cut = |end: &MediaTime| {
        leaves && motion.time.is_none() && from < *end && *end <= to - duration_until(to)
    };
    let to = output_end.filter(is_cut).unwrap_or(to);
    let duration = duration_until(to);
    let begin = motion
        .time
        .unwrap_or(if leaves { to - duration } else { from });
    (begin + motion.delay, duration)
}

pub(crate) fn is_exit(motion: &Motion) -> bool {
    motion.kind.hides && leaves(motion)
}

pub(crate) fn leaves(motion: &Motion) -> bool {
    motion.reversed || motion.kind.exit == Exit::Always
}
