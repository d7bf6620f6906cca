//! Bounds on the colours in a region of a frame.

use std::array::from_fn;
use std::fmt;

use framelane_composition::Rgba;
use framelane_composition::luminance::{contrast_ratio, relative_luminance};

/// The lowest and highest possible sRGB level of each channel, from 0 to 255.
#[derive(Debug, Clone, Copy, PartialEq)]
pub(super) struct ColorRange {
    min: [f64; 3],
    max: [f64; 3],
}

impl ColorRange {
    /// Any colour. Every text has a best contrast above 4.5 against it.
    pub(super) const UNKNOWN: Self = Self {
        min: [0.0; 3],
        max: [255.0; 3],
    };

    /// A single colour, without its alpha.
    pub(super) fn of(color: Rgba) -> Self {
        let levels = [color.r, color.g, color.b].map(f64::from);
        Self {
            min: levels,
            max: levels,
        }
    }

    pub(super) fn union(self, other: Self) -> Self {
        Self {
            min: from_fn(|channel| self.min[channel].min(other.min[channel])),
            max: from_fn(|channel| self.max[channel].max(other.max[channel])),
        }
    }

    /// The result of compositing `top` over it, with an `opacity` from 0 to 1.
    pub(super) fn mixed(self, top: Self, opacity: f64) -> Self {
        let mix = |below: f64, above: f64| below * (1.0 - opacity) + above * opacity;
        Self {
            min: from_fn(|channel| mix(self.min[channel], top.min[channel])),
            max: from_fn(|channel| mix(self.max[channel], top.max[channel])),
        }
    }

    /// The result of painting all of the region.
    pub(super) fn under(self, color: Rgba) -> Self {
        self.mixed(Self::of(color), f64::from(color.a) / 255.0)
    }

    /// The result of painting any part of the region.
    pub(super) fn partly_under(self, color: Rgba) -> Self {
        self.union(self.under(color))
    }

    /// The highest contrast ratio that `color`, without its alpha, has with any colour of the range.
    pub(super) fn best_contrast(self, color: Rgba) -> f64 {
        let luminance = relative_luminance(Self::of(color).min);
        let ratio = |levels| contrast_ratio(luminance, relative_luminance(levels));
        ratio(self.min).max(ratio(self.max))
    }
}

impl fmt::Display for ColorRange {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let min = hex(self.min);
        let max = hex(self.max);
        if min == max {
            write!(formatter, "{min}")
        } else {
            write!(formatter, "{min} to {max}")
        }
    }
}

#[expect(
    clippy::cast_possible_truncation,
    clippy::cast_sign_loss,
    reason = "levels are 0 to 255"
)]
fn hex(levels: [f64; 3]) -> String {
    let [red, green, blue] = levels.map(|level| level.round() as u8);
    format!("#{red:02x}{green:02x}{blue:02x}")
}
