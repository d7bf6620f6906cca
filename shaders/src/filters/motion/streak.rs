//! The motion blur of a layer whose movement during the exposure repeats one small step.

use crate::filter::{Filter, Node, kernels};
use crate::homography::Homography;

/// A layer's movement during the exposure, in the pixels of its canvas.
#[derive(Debug, Clone, Copy)]
pub struct Streak {
    forward: Homography,
    backward: Homography,
    /// The longest way of a visible point.
    length: f64,
}

impl Streak {
    /// The steps in one exposure.
    pub const STEPS: i32 = 128;

    /// That of a `step` which adds up to `length` pixels. `None`: the step flattens the layer.
    #[must_use]
    pub fn new(step: Homography, length: f64) -> Option<Self> {
        Some(Self {
            forward: step,
            backward: step.inverse()?,
            length,
        })
    }

    /// The movement after `steps` from the middle of the exposure.
    #[must_use]
    pub fn after(&self, steps: i32) -> Homography {
        let step = if steps < 0 {
            self.backward
        } else {
            self.forward
        };
        (0..steps.abs()).fold(Homography::IDENTITY, |all, _| all.then(&step))
    }

    /// Up to three passes of four samples, which give 64 evenly spaced poses. The image's top left corner is at `corner`.
    #[must_use]
    pub fn filter(&self, corner: (f64, f64)) -> Filter {
        let shift = |sign: f64| Homography {
            e: sign * corner.0,
            f: sign * corner.1,
            ..Homography::IDENTITY
        };
        let pass = |image: Node, spacing: i32| {
            let maps = [-3, -1, 1, 3].map(|sample| {
                let map = shift(1.0)
                    .then(&self.after(sample * spacing))
                    .then(&shift(-1.0));
                [
                    [map.a, map.c, map.e],
                    [map.b, map.d, map.f],
                    [map.g, map.h, map.i],
                ]
            });
            let rows = std::array::from_fn(|row| maps[row / 3][row % 3]);
            kernels::Streak { image, rows }.node()
        };
        let spacings = [(16, 0.0), (4, 4.0), (1, 16.0)];
        let needed = spacings
            .into_iter()
            .filter(|(_, pixels)| self.length > *pixels);
        needed
            .fold(Node::source(), |image, (spacing, _)| pass(image, spacing))
            .finish()
    }
}
