//! Cathode-ray tubes.

use super::tape::{FRAME_RATE, luma_and_chroma};
use crate::catalogue::Look;
use crate::filter::{Filter, Node, kernels};

pub(crate) fn television(look: &Look) -> Filter {
    let (amount, clock) = (look.intensity, look.clock);
    let (unit, bar) = (look.unit * amount, clock.phase(0.35));
    let color = kernels::Sync {
        image: Node::source(),
        bar,
        noise: clock.stream(FRAME_RATE, 1),
        amount,
    }
    .node();
    let (luma, chroma) = luma_and_chroma(&color);
    let y = luma.blur_xy([2.2 * unit, 0.0]);
    let is_burst = clock.random(4.0, 3, 0)[0] < 0.1;
    kernels::Receiver {
        color,
        ghost: y.shift([26.0 * look.unit, 0.0]),
        y,
        chroma: chroma.blur_xy([14.0 * unit, 0.0]),
        bar,
        snow: 0.075 * amount * if is_burst { 3.0 } else { 1.0 },
        noise: clock.stream(FRAME_RATE, 2),
        amount,
    }
    .finish()
}

pub(crate) fn crt(look: &Look) -> Filter {
    let bloom = Node::source().reduce(4.0 * look.unit).blur(6.0 * look.unit);
    let glow = kernels::MonitorGlow {
        bloom_scale: bloom.scale(),
        bloom,
        amount: look.intensity,
    };
    kernels::Monitor {
        image: Node::source().blur_xy([1.1 * look.unit * look.intensity, 0.0]),
        glow: glow.node().every(4.0 * look.unit).enlarge(),
        amount: look.intensity,
    }
    .finish()
}

pub(crate) fn scanlines(look: &Look) -> Filter {
    let pitch = (4.0 * look.unit).max(3.0);
    kernels::Scanlines {
        color: Node::source(),
        pitch,
        phase: (12.0 * look.unit * look.clock.seconds() / pitch).fract(),
        bar: look.clock.phase(0.12),
        amount: look.intensity,
    }
    .finish()
}
