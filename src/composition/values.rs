//! Values that fields hold: lengths, sizes, colours and tracks.

use serde::{Deserialize, Serialize};

/// A straight (not premultiplied) 8-bit colour.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Rgba {
    /// Red, gamma-encoded.
    pub r: u8,
    /// Green, gamma-encoded.
    pub g: u8,
    /// Blue, gamma-encoded.
    pub b: u8,
    /// 255 is opaque.
    pub a: u8,
}

impl Rgba {
    /// Wholly transparent.
    pub const NOTHING: Self = Self {
        r: 0,
        g: 0,
        b: 0,
        a: 0,
    };

    /// Opaque black.
    pub const BLACK: Self = Self {
        a: u8::MAX,
        ..Self::NOTHING
    };
}

/// A length along one canvas (or box) axis.
#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize)]
pub enum Length {
    /// Pixels.
    Px(f64),
    /// Percent of the axis: 50.0 is the middle.
    Percent(f64),
}

impl Length {
    /// In pixels, along an axis of `axis` pixels.
    pub fn pixels(self, axis: f64) -> f64 {
        match self {
            Self::Px(pixels) => pixels,
            // Multiplied first: 50 % of 1080 stays exact.
            Self::Percent(percent) => percent * axis / 100.0,
        }
    }

    /// Its number, whatever the unit.
    pub(super) fn number(self) -> f64 {
        match self {
            Self::Px(number) | Self::Percent(number) => number,
        }
    }
}

/// A length, or what the content asks for.
#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize)]
pub enum Size {
    /// Given.
    Length(Length),
    /// From the other axis and the aspect ratio; on text's height, from its lines.
    Auto,
}

/// Which of a file's sound tracks.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum TrackChoice {
    /// By its number among the sound tracks, from 0.
    Number(u8),
    /// By its language, as the file writes it.
    Language(String),
}
