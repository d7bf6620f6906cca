//! Colours of single pixels: a list of steps, all done in one pass.

pub(crate) mod cpu;

use serde::{Deserialize, Serialize};

use super::part;
use crate::Shader;
use crate::curves::smoothstep;
use crate::noise::{self, pcg3d};
use crate::raster::{Raster, held};
use crate::uniform::uniform;

/// Its module.
pub const SHADER: Shader = Shader {
    name: "grade",
    parts: &[part!("common/fullscreen.wgsl"), part!("grade/grade.wgsl")],
    entries: &["vs_fullscreen", "fs_grade"],
    uniform: Grade::LAYOUT,
};

/// Parts of red, green and blue in a colour's luma, by BT.709.
pub const LUMA: [f64; 3] = [0.2126, 0.7152, 0.0722];

/// Steps that one pass does.
pub const MOST_STEPS: usize = 16;

uniform! {
    /// One pass.
    Grade {
        /// How many steps there are.
        count: u32,
        /// Unused.
        padding: u32,
        /// The raster's width and height in pixels.
        size: [f32; 2],
        /// [`Step::code`] of each.
        steps: [[[f32; 4]; 4]; MOST_STEPS],
    }
}

impl Grade {
    /// The `override` constants that specialise the shader to the kinds of these steps.
    #[must_use]
    pub fn constants(&self) -> Vec<(&'static str, f64)> {
        let nibbles = |steps: &[[[f32; 4]; 4]]| {
            steps
                .iter()
                .rev()
                .fold(0.0, |packed, step| packed * 16.0 + f64::from(step[0][0]))
        };
        let (low, high) = self.steps.split_at(8);
        vec![
            ("COUNT", self.count.into()),
            ("KINDS_LOW", nibbles(low)),
            ("KINDS_HIGH", nibbles(high)),
        ]
    }
}

/// One thing done to a straight colour, which is held to 0–1 afterwards.
#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize)]
pub enum Step {
    /// Multiplies light: the colour is linearised, and encoded again.
    Expose(f64),
    /// Each channel times the first number, plus the second.
    Line(f64, f64),
    /// Rows that give red, green and blue.
    Matrix([[f64; 3]; 3]),
    /// As many flat levels a channel.
    Levels(f64),
    /// Darkens by `amount` in the corners, and not at all within `from`, 0 being the centre and 1 a corner.
    Vignette {
        /// Where it begins.
        from: f64,
        /// The part of the light that corners lose.
        amount: f64,
    },
    /// Mixes with this colour by this part.
    Tint([f64; 3], f64),
    /// Steepens each channel: 0 up to the first number, 1 from the second, and a smooth step between them.
    Smooth(f64, f64),
    /// Each channel's way from the first colour to the second.
    Between([f64; 3], [f64; 3]),
    /// Noise of up to this strength on luma, by a stream of hashes.
    Noise(f64, u32),
    /// Remembers the colour for [`Step::Mix`].
    Keep,
    /// Mixes with the remembered colour: this part of the present one is left.
    Mix(f64),
}

impl Step {
    /// Its number in WGSL with its numbers.
    #[must_use]
    pub fn code(&self) -> [[f32; 4]; 4] {
        let mut code = [[0.0; 4]; 4];
        let first: [f64; 4] = match *self {
            Self::Expose(gain) => [0.0, gain, 0.0, 0.0],
            Self::Line(slope, offset) => [1.0, slope, offset, 0.0],
            Self::Matrix(rows) => {
                for (coded, row) in code[1..].iter_mut().zip(rows) {
                    *coded = narrow([row[0], row[1], row[2], 0.0]);
                }
                [2.0, 0.0, 0.0, 0.0]
            }
            Self::Levels(levels) => [3.0, levels, 0.0, 0.0],
            Self::Vignette { from, amount } => [4.0, from, amount, 0.0],
            Self::Tint([r, g, b], part) => {
                code[1] = narrow([r, g, b, 0.0]);
                [5.0, part, 0.0, 0.0]
            }
            Self::Smooth(from, to) => [9.0, from, to, 0.0],
            Self::Between(dark, light) => {
                for (coded, [r, g, b]) in code[1..].iter_mut().zip([dark, light]) {
                    *coded = narrow([r, g, b, 0.0]);
                }
                [10.0, 0.0, 0.0, 0.0]
            }
            Self::Noise(amount, stream) => {
                let halves = [stream & 0xffff, stream >> 16].map(f64::from);
                [8.0, amount, halves[0], halves[1]]
            }
            Self::Keep => [6.0, 0.0, 0.0, 0.0],
            Self::Mix(part) => [7.0, part, 0.0, 0.0],
        };
        code[0] = narrow(first);
        code
    }
}

/// Levels are found a little early: single precision would miss exact bounds on either side.
const EARLY: f64 = 0.002;

/// Does `steps` to every pixel.
pub(crate) fn draw(raster: &Raster, steps: &[Step]) -> Raster {
    let (width, height) = (f64::from(raster.width), f64::from(raster.height));
    raster.drawn(|x, y| {
        #[expect(clippy::cast_precision_loss, reason = "a raster's side")]
        let from_centre = libm::hypot(x as f64 + 0.5 - width / 2.0, y as f64 + 0.5 - height / 2.0);
        let distance = from_centre / libm::hypot(width / 2.0, height / 2.0);
        graded(raster.at(x, y), steps, distance, (x, y))
    })
}

/// A premultiplied colour after `steps`. `distance`: from the centre, 1 in the corners; `at`: column and row.
fn graded([r, g, b, alpha]: [f64; 4], steps: &[Step], distance: f64, at: (i64, i64)) -> [f64; 4] {
    if alpha <= 0.0 {
        return [0.0; 4];
    }
    let mut color = [r, g, b].map(|channel| channel / alpha);
    let mut kept = color;
    for step in steps {
        let next = match *step {
            Step::Expose(gain) => color.map(|channel| encoded(linear(channel) * gain)),
            Step::Line(slope, offset) => color.map(|channel| channel * slope + offset),
            Step::Matrix(rows) => {
                rows.map(|row| row[0] * color[0] + row[1] * color[1] + row[2] * color[2])
            }
            Step::Levels(levels) => color.map(|channel| {
                (channel * levels + EARLY * levels)
                    .floor()
                    .min(levels - 1.0)
                    / (levels - 1.0)
            }),
            Step::Vignette { from, amount } => {
                let left = 1.0 - amount * smoothstep(from, 1.0, distance);
                color.map(|channel| channel * left)
            }
            Step::Tint(tint, part) => mixed(color, tint, part),
            Step::Smooth(from, to) => color.map(|channel| smoothstep(from, to, channel)),
            Step::Between(dark, light) => {
                std::array::from_fn(|n| dark[n] + (light[n] - dark[n]) * color[n])
            }
            Step::Noise(amount, stream) => {
                let word = |at: i64| u32::try_from(at).unwrap_or(0);
                let [hash, ..] = pcg3d([word(at.0), word(at.1), stream]);
                let by = amount * (2.0 * noise::uniform(hash) - 1.0);
                color.map(|channel| channel + by)
            }
            Step::Keep => {
                kept = color;
                color
            }
            Step::Mix(part) => mixed(kept, color, part),
        };
        color = next.map(|channel| channel.clamp(0.0, 1.0));
    }
    let [r, g, b] = color.map(|channel| channel * alpha);
    held([r, g, b, alpha])
}

fn mixed(from: [f64; 3], to: [f64; 3], part: f64) -> [f64; 3] {
    std::array::from_fn(|n| from[n] + (to[n] - from[n]) * part)
}

/// Light of a gamma-encoded channel, by IEC 61966-2-1.
fn linear(channel: f64) -> f64 {
    if channel <= 0.04045 {
        channel / 12.92
    } else {
        libm::pow((channel + 0.055) / 1.055, 2.4)
    }
}

/// The inverse of [`linear`].
fn encoded(light: f64) -> f64 {
    if light <= 0.003_130_8 {
        light * 12.92
    } else {
        1.055 * libm::pow(light, 1.0 / 2.4) - 0.055
    }
}

#[expect(
    clippy::cast_possible_truncation,
    reason = "shaders compute in single precision"
)]
fn narrow(values: [f64; 4]) -> [f32; 4] {
    values.map(|value| value as f32)
}
