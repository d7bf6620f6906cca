//! Wipes and per-pixel transitions on the CPU.

use super::{Mask, Mixture, OPENING, RINGS, Ramp, Shape};
use crate::cpu::simd::{centre, lerp, min, saturate, single, smooth};
use crate::cpu::{Channel, Row, Rows, multiply};
use crate::simd;

impl Ramp {
    /// [`Ramp::passed`] for the pixels of row `y` from column `left` on.
    #[inline(always)]
    fn passed_row(self, (left, y): (usize, usize), out: &mut [f32]) {
        let (edge, sharpness) = (
            single(self.way * (1.0 + self.softness)),
            single(1.0 / self.softness),
        );
        let passed = |position: f32| smooth((edge - saturate(position)) * sharpness);
        match self.shape {
            Shape::Even => out.fill(single(self.way)),
            Shape::Line([per_x, per_y, offset]) => {
                let start = single(per_y * f64::from(centre(y)) + offset);
                for (x, out) in out.iter_mut().enumerate() {
                    *out = passed(single(per_x) * centre(left + x) + start);
                }
            }
            Shape::Rings {
                centre: (cx, cy),
                radius,
            } => {
                let dy = centre(y) - single(cy);
                for (x, out) in out.iter_mut().enumerate() {
                    let dx = centre(left + x) - single(cx);
                    let distance = min((dx * dx + dy * dy).sqrt() / single(radius), 0.9999);
                    *out = passed(lerp(
                        distance,
                        (single(RINGS) * distance).fract(),
                        single(OPENING),
                    ));
                }
            }
        }
    }
}

impl Mask {
    pub(crate) fn apply(self, input: Rows) -> Rows {
        let (ramp, mut visible) = (self.ramp(), vec![0.0; input.width]);
        input.with_alpha().map(move |y, row| {
            simd!(ramp.passed_row((0, y), &mut visible));
            if self.wipe.covers {
                visible.iter_mut().for_each(|value| *value = 1.0 - *value);
            }
            for channel in row {
                simd!(multiply(channel, &visible, 1.0));
            }
        })
    }
}

impl Mixture {
    /// Mixes two images of one size whose top left pixel is at `origin` on the canvas.
    #[must_use]
    pub fn apply(self, mut from: Rows, mut to: Rows, origin: (usize, usize)) -> Rows {
        if from.channels != to.channels {
            (from, to) = (from.with_alpha(), to.with_alpha());
        }
        let (mut next, mut passed, opaque) =
            (to.buffer(), vec![0.0; to.width], vec![1.0; to.width]);
        from.map(move |y, row| {
            to.read(y, &mut next);
            simd!(self.ramp.passed_row((origin.0, origin.1 + y), &mut passed));
            simd!(mix(&mut row[..to.channels], &next, &passed));
            if self.tint.1 != 0.0 {
                let [color @ .., alpha] = row;
                simd!(tint(
                    color,
                    if to.has_alpha() { &alpha[..] } else { &opaque },
                    self.tint
                ));
            }
        })
    }
}

#[inline(always)]
fn mix(from: &mut [Channel], to: &Row, passed: &[f32]) {
    for (from, to) in from.iter_mut().zip(to) {
        for ((value, to), passed) in from.iter_mut().zip(to).zip(passed) {
            *value = lerp(*value, *to, *passed);
        }
    }
}

#[inline(always)]
fn tint(color: &mut [Channel], alpha: &[f32], (tint, amount): ([f64; 3], f64)) {
    for (channel, tint) in color.iter_mut().zip(tint) {
        for (value, alpha) in channel.iter_mut().zip(alpha) {
            *value = lerp(*value, single(tint) * alpha, single(amount));
        }
    }
}
