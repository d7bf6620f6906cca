//! Echo trails on the CPU.

use crate::cpu::simd::{max, single};
use crate::cpu::{Axis, Rows};
use crate::simd;

/// `copies` has the strength and the scale of each frame of `history`.
pub(crate) fn apply(input: Rows, history: Vec<Rows>, copies: &[(f64, f64)]) -> Rows {
    history
        .into_iter()
        .zip(copies)
        .fold(input, |input, (earlier, &(strength, scale))| {
            let zoom = |length: usize| {
                let centre = length as f64 / 2.0;
                Axis::tent(
                    length,
                    (centre + (0.5 - centre) / scale, 1.0 / scale),
                    1.0,
                    Axis::all(length),
                )
            };
            let mut earlier = earlier.resample(zoom(input.width), zoom(input.height));
            if input.has_alpha() {
                earlier = earlier.with_alpha();
            }
            let (channels, mut echo) = (input.channels, earlier.buffer());
            input.map(move |y, row| {
                earlier.read(y, &mut echo);
                for (channel, echo) in row[..channels].iter_mut().zip(&echo) {
                    simd!(lighten(channel, echo, single(strength)));
                }
            })
        })
}

#[inline(always)]
pub(crate) fn lighten(values: &mut [f32], other: &[f32], strength: f32) {
    for (value, other) in values.iter_mut().zip(other) {
        *value = max(*value, other * strength);
    }
}
