//! One number for each pixel parts two pictures, or one and nothing: an edge travels from where it is 0 to where it is 1.

mod cpu;

use serde::{Deserialize, Serialize};

use super::part;
use crate::Shader;
use crate::curves::smoothstep;
use crate::raster::Raster;
use crate::uniform::uniform;

/// Its module.
pub const SHADER: Shader = Shader {
    name: "ramp",
    parts: &[part!("common/fullscreen.wgsl"), part!("ramp/ramp.wgsl")],
    entries: &["vs_fullscreen", "fs_mask", "fs_mix"],
    uniform: Params::LAYOUT,
};

uniform! {
    /// One pass.
    Params {
        /// Of a line: pixel (x, y, 1) to its number. Of rings: their centre, then the radius of the last one.
        numbers: [f32; 4],
        /// A colour that is mixed in, then the part that it takes.
        tint: [f32; 4],
        /// Where the first pixel lies.
        origin: [f32; 2],
        /// The part of the way that the edge has gone.
        way: f32,
        /// Width of the edge, in the numbers of pixels.
        softness: f32,
        /// 0: all pixels alike; 1: a line; 2: rings.
        shape: u32,
        /// 1: the edge covers; 0: it uncovers.
        covers: u32,
        /// Unused.
        padding: [u32; 2],
    }
}

/// Least width of an edge in pixels.
const NARROWEST: f64 = 2.0;
/// Width of a wipe's edge, as a part of its way.
const SOFTNESS: f64 = 0.02;
/// Rings that open together.
const RINGS: f64 = 4.0;
/// The part of the way that each ring takes to open.
const OPENING: f64 = 0.45;

/// Where an edge travels to.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum Direction {
    /// To the left.
    Left,
    /// To the right.
    Right,
    /// Up.
    Up,
    /// Down.
    Down,
}

/// What gives each pixel its number, in pixels.
#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize)]
pub enum Shape {
    /// All pixels change together.
    Even,
    /// Coefficients of x, y and 1.
    Line([f64; 3]),
    /// Concentric rings that open from the inside, the middle first.
    Rings {
        /// Their centre.
        centre: (f64, f64),
        /// Radius of the last one.
        radius: f64,
    },
}

/// An edge on its way.
#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize)]
pub struct Ramp {
    /// What it follows.
    pub shape: Shape,
    /// Its width, in the numbers of pixels.
    pub softness: f64,
    /// The part of its way that it has gone.
    pub way: f64,
}

impl Ramp {
    /// An edge over a box of the given left, top, right and bottom, `softness` of its way wide.
    #[must_use]
    pub fn over(
        [left, top, right, bottom]: [f64; 4],
        direction: Direction,
        softness: f64,
        way: f64,
    ) -> Self {
        let (width, height) = (right - left, bottom - top);
        let (line, length) = match direction {
            Direction::Left => ([-1.0 / width, 0.0, right / width], width),
            Direction::Right => ([1.0 / width, 0.0, -left / width], width),
            Direction::Up => ([0.0, -1.0 / height, bottom / height], height),
            Direction::Down => ([0.0, 1.0 / height, -top / height], height),
        };
        Self {
            shape: Shape::Line(line),
            softness: softness.max(NARROWEST / length),
            way,
        }
    }

    /// An edge from the box's top left corner to the one across, as [`Self::over`].
    #[must_use]
    pub fn towards_corner([left, top, right, bottom]: [f64; 4], softness: f64, way: f64) -> Self {
        let (across, down) = (0.5 / (right - left), 0.5 / (bottom - top));
        Self {
            shape: Shape::Line([across, down, -left * across - top * down]),
            softness: softness.max(NARROWEST * libm::hypot(across, down)),
            way,
        }
    }

    /// Rings over a box, as [`Self::over`].
    #[must_use]
    pub fn rings([left, top, right, bottom]: [f64; 4], softness: f64, way: f64) -> Self {
        let radius = libm::hypot(right - left, bottom - top) / 2.0;
        let steepest = RINGS * OPENING + 1.0 - OPENING;
        Self {
            shape: Shape::Rings {
                centre: ((left + right) / 2.0, (top + bottom) / 2.0),
                radius,
            },
            softness: softness.max(NARROWEST * steepest / radius),
            way,
        }
    }

    /// The part of the pixel with centre (`x`, `y`) that the edge has passed.
    #[must_use]
    pub fn passed(&self, (x, y): (f64, f64)) -> f64 {
        let number = match self.shape {
            Shape::Even => return self.way,
            Shape::Line([across, down, one]) => across * x + down * y + one,
            Shape::Rings { centre, radius } => {
                // The last ring is not closed again by its own corner.
                let distance = (libm::hypot(x - centre.0, y - centre.1) / radius).min(0.9999);
                OPENING * (RINGS * distance).fract() + (1.0 - OPENING) * distance
            }
        };
        let way = self.way * (1.0 + self.softness);
        smoothstep(0.0, 1.0, (way - number.clamp(0.0, 1.0)) / self.softness)
    }

    #[expect(
        clippy::cast_possible_truncation,
        reason = "shaders compute in single precision"
    )]
    fn params(&self, origin: (f64, f64)) -> Params {
        let (shape, numbers) = match self.shape {
            Shape::Even => (0, [0.0; 3]),
            Shape::Line(line) => (1, line),
            Shape::Rings { centre, radius } => (2, [centre.0, centre.1, radius]),
        };
        let [a, b, c] = numbers.map(|number| number as f32);
        Params {
            numbers: [a, b, c, 0.0],
            tint: [0.0; 4],
            origin: [origin.0 as f32, origin.1 as f32],
            way: self.way as f32,
            softness: self.softness as f32,
            shape,
            covers: 0,
            padding: [0; 2],
        }
    }
}

/// Two pictures on their way from one to the other.
#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize)]
pub struct Mixture {
    /// Where the second one is seen.
    pub ramp: Ramp,
    /// A straight colour that is mixed in, and the part that it takes.
    pub tint: ([f64; 3], f64),
}

impl Mixture {
    /// The colour at a pixel's centre. Both colours are premultiplied.
    #[must_use]
    pub fn mix(&self, from: [f64; 4], to: [f64; 4], at: (f64, f64)) -> [f64; 4] {
        let part = self.ramp.passed(at);
        let mut color: [f64; 4] = std::array::from_fn(|n| from[n] + (to[n] - from[n]) * part);
        let (tint, share) = self.tint;
        let alpha = color[3];
        for (channel, tint) in color.iter_mut().zip(tint) {
            *channel += (tint * alpha - *channel) * share;
        }
        color
    }

    /// Its uniform for a texture whose first pixel lies at `origin`.
    #[must_use]
    #[expect(
        clippy::cast_possible_truncation,
        reason = "shaders compute in single precision"
    )]
    pub fn params(&self, origin: (f64, f64)) -> Params {
        let ([r, g, b], share) = self.tint;
        Params {
            tint: [r, g, b, share].map(|number| number as f32),
            ..self.ramp.params(origin)
        }
    }
}

/// An edge that travels over a box and uncovers it, or covers it.
#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize)]
pub struct Wipe {
    /// Where it travels to.
    pub direction: Direction,
    /// The part of its way that it has gone.
    pub way: f64,
    /// Whether it covers.
    pub covers: bool,
}

impl Wipe {
    /// The wipe that has this one's direction once its box is flipped along the given axes.
    #[must_use]
    pub fn before_flips(self, [horizontal, vertical]: [bool; 2]) -> Self {
        let direction = match self.direction {
            Direction::Left if horizontal => Direction::Right,
            Direction::Right if horizontal => Direction::Left,
            Direction::Up if vertical => Direction::Down,
            Direction::Down if vertical => Direction::Up,
            other => other,
        };
        Self { direction, ..self }
    }
}

/// A wipe over a part of a raster.
#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize)]
pub struct Mask {
    /// What it does.
    pub wipe: Wipe,
    /// Left, top, right and bottom of the part in pixels.
    pub edges: [f64; 4],
}

impl Mask {
    fn ramp(&self) -> Ramp {
        Ramp::over(self.edges, self.wipe.direction, SOFTNESS, self.wipe.way)
    }

    /// Its uniform.
    #[must_use]
    pub fn params(&self) -> Params {
        Params {
            covers: u32::from(self.wipe.covers),
            ..self.ramp().params((0.0, 0.0))
        }
    }

    pub(crate) fn draw(&self, raster: &Raster) -> Raster {
        let ramp = self.ramp();
        raster.drawn(|column, line| {
            #[expect(clippy::cast_precision_loss, reason = "a raster's side")]
            let passed = ramp.passed((column as f64 + 0.5, line as f64 + 0.5));
            let left = if self.wipe.covers {
                1.0 - passed
            } else {
                passed
            };
            raster.at(column, line).map(|channel| channel * left)
        })
    }
}
