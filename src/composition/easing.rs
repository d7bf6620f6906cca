//! Named easing curves: those of CSS, and Penner's as <https://d3js.org/d3-ease> defines them. Each of Penner's is written
//! in its `in` form, from which the other two derive.

use std::f64::consts::{FRAC_PI_2, TAU};

use shaders::curves::{self, bezier};

use super::CurveName;

impl CurveName {
    /// The eased progress at `x`, which is strictly between 0 and 1.
    pub(super) fn apply(self, x: f64) -> f64 {
        match self {
            Self::Hold => 0.0,
            Self::Linear => x,
            Self::EaseIn => bezier([0.42, 0.0, 1.0, 1.0], x),
            Self::EaseOut => bezier([0.0, 0.0, 0.58, 1.0], x),
            Self::EaseInOut => bezier([0.42, 0.0, 0.58, 1.0], x),
            Self::SineIn => sine(x),
            Self::SineOut => out(sine, x),
            Self::SineInOut => in_out(sine, x),
            Self::QuadIn => quad(x),
            Self::QuadOut => x * (2.0 - x),
            Self::QuadInOut => in_out(quad, x),
            Self::CubicIn => cubic(x),
            Self::CubicOut => out(cubic, x),
            Self::CubicInOut => in_out(cubic, x),
            Self::QuartIn => quart(x),
            Self::QuartOut => out(quart, x),
            Self::QuartInOut => in_out(quart, x),
            Self::QuintIn => quint(x),
            Self::QuintOut => out(quint, x),
            Self::QuintInOut => in_out(quint, x),
            Self::ExpoIn => expo(x),
            Self::ExpoOut => out(expo, x),
            Self::ExpoInOut => in_out(expo, x),
            Self::CircIn => circ(x),
            Self::CircOut => out(circ, x),
            Self::CircInOut => in_out(circ, x),
            Self::BackIn => back(x),
            Self::BackOut => out(back, x),
            Self::BackInOut => in_out(back, x),
            Self::ElasticIn => elastic(x),
            Self::ElasticOut => out(elastic, x),
            Self::ElasticInOut => in_out(elastic, x),
            Self::BounceIn => bounce(x),
            Self::BounceOut => out(bounce, x),
            Self::BounceInOut => in_out(bounce, x),
        }
    }

    /// Whether it leaves the range from 0 to 1.
    pub(super) fn overshoots(self) -> bool {
        matches!(
            self,
            Self::BackIn
                | Self::BackOut
                | Self::BackInOut
                | Self::ElasticIn
                | Self::ElasticOut
                | Self::ElasticInOut
        )
    }
}

fn out(curve: fn(f64) -> f64, x: f64) -> f64 {
    1.0 - curve(1.0 - x)
}

fn in_out(curve: fn(f64) -> f64, x: f64) -> f64 {
    if x < 0.5 {
        curve(2.0 * x) / 2.0
    } else {
        1.0 - curve(2.0 - 2.0 * x) / 2.0
    }
}

fn sine(x: f64) -> f64 {
    1.0 - libm::cos(x * FRAC_PI_2)
}

fn quad(x: f64) -> f64 {
    x * x
}

fn cubic(x: f64) -> f64 {
    x * quad(x)
}

fn quart(x: f64) -> f64 {
    x * cubic(x)
}

fn quint(x: f64) -> f64 {
    x * quart(x)
}

/// Ten doublings, scaled to run from exactly 0 to 1.
fn expo(x: f64) -> f64 {
    (libm::exp2(10.0 * x) - 1.0) / 1023.0
}

fn circ(x: f64) -> f64 {
    1.0 - (1.0 - x * x).sqrt()
}

fn back(x: f64) -> f64 {
    /// Gives an overshoot of 10 %.
    const TENSION: f64 = 1.701_58;
    1.0 - curves::back(1.0 - x, TENSION)
}

fn elastic(x: f64) -> f64 {
    const PERIOD: f64 = 0.3;
    expo(x) * libm::cos(TAU * (1.0 - x) / PERIOD)
}

fn bounce(x: f64) -> f64 {
    1.0 - curves::bounce(1.0 - x)
}
