//! Echo trails on the CPU.

use crate::cpu::simd::{max, single};
use crate::cpu::{Axis, Rows};
use crate::simd;

impl Rows {
    /// The image enlarged about its centre, and cropped to its size.
    #[must_use]
    pub fn zoomed(self, zoom: f64) -> Self {
        let [horizontal, vertical] = [self.width, self.height].map(|length| {
            let centre = length as f64 / 2.0;
            Axis::tent(
                length,
                (centre + (0.5 - centre) / zoom, 1.0 / zoom),
                1.0,
                Axis::all(length),
            )
        });
        self.resample(horizontal, vertical)
    }
}

pub(crate) fn add_echo(input: Rows, (mut earlier, strength): (Rows, f64)) -> Rows {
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
}

#[inline(always)]
pub(crate) fn lighten(values: &mut [f32], other: &[f32], strength: f32) {
    for (value, other) in values.iter_mut().zip(other) {
        *value = max(*value, other * strength);
    }
}
