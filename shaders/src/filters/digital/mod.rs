//! Digital errors.

use std::f64::consts::PI;

use super::signed;
use crate::catalogue::{Look, Moment};
use crate::curves::smoothstep;
use crate::filter::{Filter, Node, kernels};

pub(crate) fn glitch(look: &Look) -> Filter {
    const RATE: f64 = 12.0;
    let [[burst, level, height], [jumps, jump, _]] =
        [1, 2].map(|salt| look.clock.random(RATE, salt, 0));
    let is_burst = burst < 0.42;
    let strength = look.intensity * if is_burst { 0.4 + 0.6 * level } else { 0.12 };
    let unit = if is_burst { look.unit * strength } else { 0.0 };
    kernels::Glitch {
        image: Node::source(),
        strength,
        slice_height: look.size[1] * (0.02 + 0.1 * height),
        tear: 90.0 * unit,
        jump: if jumps < 0.08 {
            60.0 * unit * signed(jump)
        } else {
            0.0
        },
        noise: look.clock.stream(RATE, 3),
    }
    .finish()
}

pub(crate) fn signal_glitch(look: &Look) -> Filter {
    const RATE: f64 = 15.0;
    // Bursts last several ticks, and their pattern changes with every tick.
    let [burst, ..] = look.clock.random(RATE / 4.0, 1, 0);
    let [[level, height, side], [x, y, _]] = [2, 3].map(|salt| look.clock.random(RATE, salt, 0));
    let strength = look.intensity
        * if burst < 0.55 {
            0.55 + 0.45 * level
        } else {
            0.15 + 0.15 * level
        };
    let unit = look.unit * strength;
    kernels::SignalGlitch {
        image: Node::source(),
        strength,
        band_height: look.size[1] * (0.04 + 0.1 * height),
        jitter: [24.0 * unit * signed(x), 10.0 * unit * signed(y)],
        split: (26.0 * unit).copysign(signed(side)),
        noise: look.clock.stream(RATE, 4),
    }
    .finish()
}

/// The frames that corrupt macroblocks are predicted from.
pub(crate) const REFERENCE_AGES: &[u16] = &[120, 300];

pub(crate) fn compression_glitch(look: &Look) -> Filter {
    const KEYFRAME_RATE: f64 = 0.5;
    let since_keyframe = look.clock.phase(KEYFRAME_RATE) / KEYFRAME_RATE;
    let damage = look.intensity * smoothstep(0.15, 1.6, since_keyframe);
    if damage == 0.0 {
        return Node::source().finish();
    }
    let side = 2.0 * (16.0 * look.unit).round().max(2.0);
    let map = kernels::Corruption {
        side,
        threshold: 0.9 - 0.37 * damage,
        noise: look.clock.stream(KEYFRAME_RATE, 1),
    };
    kernels::Macroblocks {
        color: Node::source(),
        map: map.node().every(side / 2.0),
        means: Node::source().block_means(side / 2.0),
        recent: Node::input(1),
        old: Node::input(2),
        side,
        smear: (20.0 + 40.0 * since_keyframe) * look.unit,
        noise: look.clock.stream(KEYFRAME_RATE, 6),
    }
    .finish()
}

pub(crate) fn glitch_memories(moment: &Moment) -> Filter {
    const RATE: f64 = 15.0;
    // The pattern holds for a whole tick, unless there are too few. The first tick is A, the last one B.
    let ticks = (moment.duration * RATE).max(1.0);
    let stepped =
        (moment.clock.cycles(RATE).0 as f64 / (ticks - 1.0 - 1e-9).ceil().max(1.0)).min(1.0);
    let progress = if ticks < 4.0 || moment.speed.is_some() {
        moment.progress
    } else {
        stepped
    };
    kernels::Memories {
        a: Node::source(),
        b: Node::input(1),
        strength: libm::sin(PI * progress),
        share: smoothstep(0.15, 0.85, progress),
        noise: moment.clock.stream(RATE, 1),
    }
    .finish()
}
