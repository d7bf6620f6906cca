//! What motions do to the pixels of a whole element.

pub(crate) mod shifts;
pub(crate) mod streak;

use serde::{Deserialize, Serialize};

use crate::filter::{Filter, Node, kernels};
use crate::pose::Glitch;

/// Changes to an element's finished image, shadow included. Lengths are canvas pixels.
#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize)]
pub struct Distortion {
    /// Standard deviation of a Gaussian blur.
    pub blur: f64,
    /// Length of a vertical motion blur.
    pub smear: f64,
    /// A factor on the colour.
    pub gain: f64,
    /// Position of a highlight, from 0 at the top left to 1 at the bottom right.
    pub shimmer: Option<f64>,
    /// RGB split and displaced slices.
    pub glitch: Option<Glitch>,
    /// It dissolves upwards.
    pub evaporation: Option<Breakup>,
    /// It is cut into tiles that fly into position.
    pub explosion: Option<Breakup>,
}

/// The state of an element that dissolves or assembles.
#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize)]
pub struct Breakup {
    /// 0: invisible. 1: whole.
    pub wholeness: f64,
    /// Width and height of the canvas.
    pub canvas: (f64, f64),
    /// The seed of its pattern.
    pub seed: u32,
}

impl Breakup {
    /// One pixel at 1080p.
    #[must_use]
    pub fn unit(&self) -> f64 {
        self.canvas.0.min(self.canvas.1) / 1080.0
    }

    fn rise(&self) -> f64 {
        0.05 * self.canvas.1
    }
}

impl Distortion {
    /// Changes nothing.
    pub const NONE: Self = Self {
        blur: 0.0,
        smear: 0.0,
        gain: 1.0,
        shimmer: None,
        glitch: None,
        evaporation: None,
        explosion: None,
    };

    /// Both together. Of two patterns of one kind, the first applies.
    #[must_use]
    pub fn and(self, other: Self) -> Self {
        Self {
            blur: libm::hypot(self.blur, other.blur),
            smear: libm::hypot(self.smear, other.smear),
            gain: self.gain * other.gain,
            shimmer: self.shimmer.or(other.shimmer),
            glitch: self.glitch.or(other.glitch),
            evaporation: self.evaporation.or(other.evaporation),
            explosion: self.explosion.or(other.explosion),
        }
    }

    /// The same on a canvas that is `factor` times as large.
    #[must_use]
    pub fn scaled(self, factor: f64) -> Self {
        let breakup = |breakup: Breakup| Breakup {
            canvas: (breakup.canvas.0 * factor, breakup.canvas.1 * factor),
            ..breakup
        };
        Self {
            blur: self.blur * factor,
            smear: self.smear * factor,
            glitch: self.glitch.map(|Glitch { split, slices }| Glitch {
                split: split * factor,
                slices: slices.map(|(top, bottom, offset)| (top, bottom, offset * factor)),
            }),
            evaporation: self.evaporation.map(breakup),
            explosion: self.explosion.map(breakup),
            ..self
        }
    }

    /// The motion blur is a Gaussian with the variance of a box.
    fn sigma(&self, down: [f64; 2]) -> [f64; 2] {
        down.map(|share| libm::hypot(self.blur, share * self.smear / 12_f64.sqrt()))
    }

    /// How far [`Self::filter`] draws beyond the image on each axis. `down` is the canvas's y axis in the image.
    #[must_use]
    pub fn reach(&self, down: [f64; 2]) -> [f64; 2] {
        let [horizontal, vertical] = self.sigma(down);
        let tear = self.glitch.map_or(0.0, |glitch| {
            glitch.split + glitch.slices[0].2.abs().max(glitch.slices[1].2.abs())
        });
        let rise = self.evaporation.map_or(0.0, |breakup| breakup.rise());
        [3.0 * horizontal + tear + 0.2 * rise, 3.0 * vertical + rise]
    }

    /// Everything but the explosion, for an image with `scale` pixels per canvas pixel.
    #[must_use]
    pub fn filter(&self, scale: f64, down: [f64; 2]) -> Filter {
        let mut color = Node::source();
        if self.gain != 1.0 {
            color = kernels::Dim {
                color,
                gain: self.gain,
            }
            .node();
        }
        if let Some(position) = self.shimmer {
            color = kernels::Shimmer { color, position }.node();
        }
        if let Some(Glitch { split, slices }) = self.glitch {
            let slices =
                slices.map(|(top, bottom, offset)| [top, bottom, (offset * scale).round()]);
            color = kernels::Tear {
                image: color,
                split: (split * scale).round(),
                slices,
            }
            .node();
        }
        if let Some(breakup) = self.evaporation {
            let (unit, noise) = (breakup.unit() * scale, breakup.seed);
            let vapour = kernels::Vapour { unit, noise }
                .node()
                .every(3.0 * unit)
                .enlarge();
            color = kernels::Evaporate {
                image: color,
                vapour,
                rise: breakup.rise() * scale,
                progress: 1.0 - breakup.wholeness,
            }
            .node();
        }
        Filter {
            cuts_alpha: self.evaporation.is_some(),
            ..color
                .blur_xy(self.sigma(down).map(|sigma| sigma * scale))
                .finish()
        }
    }
}
