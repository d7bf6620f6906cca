//! Where something that moves is at one moment, against its place of rest.

use serde::{Deserialize, Serialize};

pub use crate::filters::motion::streak::Streak;
pub use crate::filters::motion::{Breakup, Distortion};
use crate::programs::ramp::Wipe;

/// A place on the way. Offsets and angles of several add up, all else is multiplied.
#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize)]
pub struct Pose {
    /// Canvas pixels to the right and down.
    pub shift: (f64, f64),
    /// Factors across and down, from the middle of the box.
    pub scale: (f64, f64),
    /// Clockwise degrees about the middle of the box.
    pub turn: f64,
    /// 0–1.
    pub opacity: f64,
    /// Factor of the content within its box.
    pub zoom: f64,
    /// The part of the box by which what is seen of the content moves to the right and down.
    pub pan: (f64, f64),
    /// What of it is covered.
    pub wipe: Option<Wipe>,
    /// Degrees around the horizontal and the vertical axis, as in [`UnitPose::tilt`].
    pub tilt: (f64, f64),
    /// What happens to its pixels.
    pub distortion: Distortion,
}

/// How far something is on its way.
#[derive(Debug, Clone, Copy, PartialEq)]
pub struct Course {
    /// By the motion's easing: 0 is away, 1 at rest. It may overshoot both.
    pub eased: f64,
    /// The same without easing.
    pub even: f64,
    /// It leaves.
    pub leaves: bool,
    /// Width and height of the canvas.
    pub canvas: (f64, f64),
    /// Left, top, right and bottom of what is drawn at rest.
    pub bounds: [f64; 4],
    /// Height of the box on the canvas.
    pub height: f64,
    /// Duration of the motion.
    pub seconds: f64,
    /// Seed of its random choices.
    pub seed: u32,
}

/// How far one character of a text is on its way.
#[derive(Debug, Clone, Copy, PartialEq)]
pub struct UnitCourse {
    /// By the motion's easing: 0 is away, 1 at rest. It may overshoot both.
    pub eased: f64,
    /// The same without easing.
    pub even: f64,
    /// It leaves.
    pub leaves: bool,
    /// Pixels per em.
    pub em: f64,
    /// Height of a line in pixels.
    pub line: f64,
    /// Width and height of the canvas.
    pub canvas: (f64, f64),
    /// How long it is on its way.
    pub seconds: f64,
    /// Its number in reading order.
    pub number: usize,
    /// How many there are.
    pub count: usize,
    /// Of what is left to chance.
    pub seed: u32,
}

/// Where one character of a text is at one moment, against its place of rest. Lengths are pixels of the text's box.
/// Offsets and angles of several add up, all else is multiplied.
#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize)]
pub struct UnitPose {
    /// To the right and down.
    pub shift: (f64, f64),
    /// Factors across and down, from the pivot.
    pub scale: (f64, f64),
    /// Clockwise degrees about the pivot.
    pub turn: f64,
    /// Degrees about the horizontal line through the pivot, its top going back, and about the vertical one, its right
    /// side going back.
    pub tilt: (f64, f64),
    /// How far the camera is away from what is tilted.
    pub camera: f64,
    /// The point that stays where it is.
    pub pivot: Pivot,
    /// Factors of its distance from the middle of the box.
    pub spread: (f64, f64),
    /// 0–1.
    pub opacity: f64,
    /// Standard deviation of its blur.
    pub blur: f64,
    /// Length of the way down over which its movement blurs it.
    pub smear: f64,
    /// What is broken of it.
    pub glitch: Option<Glitch>,
}

/// A point of a character.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum Pivot {
    /// The middle between its ascent and its descent.
    Middle,
    /// The middle of its top edge.
    Top,
    /// The middle of its part of the baseline.
    Baseline,
}

/// A digital error.
#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize)]
pub struct Glitch {
    /// How far red lies to the left and blue to the right.
    pub split: f64,
    /// Rows that lie beside their place: from and to, in parts of the height, and how far to the right.
    pub slices: [(f64, f64, f64); 2],
}

impl UnitPose {
    /// At rest.
    pub const REST: Self = Self {
        shift: (0.0, 0.0),
        scale: (1.0, 1.0),
        turn: 0.0,
        tilt: (0.0, 0.0),
        camera: 0.0,
        pivot: Pivot::Middle,
        spread: (1.0, 1.0),
        opacity: 1.0,
        blur: 0.0,
        smear: 0.0,
        glitch: None,
    };

    /// Not seen.
    pub const HIDDEN: Self = Self {
        opacity: 0.0,
        ..Self::REST
    };

    /// Limits the values that an overshooting easing takes out of their range.
    #[must_use]
    pub fn clamped(mut self) -> Self {
        self.scale = (self.scale.0.max(0.0), self.scale.1.max(0.0));
        self.opacity = self.opacity.clamp(0.0, 1.0);
        self.blur = self.blur.max(0.0);
        self
    }

    /// Both at once, in whatever order. Of two pivots and two errors the first one counts.
    #[must_use]
    pub fn and(self, other: Self) -> Self {
        Self {
            shift: (self.shift.0 + other.shift.0, self.shift.1 + other.shift.1),
            scale: (self.scale.0 * other.scale.0, self.scale.1 * other.scale.1),
            turn: self.turn + other.turn,
            tilt: (self.tilt.0 + other.tilt.0, self.tilt.1 + other.tilt.1),
            camera: self.camera.max(other.camera),
            pivot: if self.pivot == Pivot::Middle {
                other.pivot
            } else {
                self.pivot
            },
            spread: (
                self.spread.0 * other.spread.0,
                self.spread.1 * other.spread.1,
            ),
            opacity: self.opacity * other.opacity,
            blur: (self.blur * self.blur + other.blur * other.blur).sqrt(),
            smear: self.smear + other.smear,
            glitch: self.glitch.or(other.glitch),
        }
    }

    /// Whether its pixels are other ones than at rest, not only at another place.
    #[must_use]
    pub fn is_distorted(&self) -> bool {
        self.blur > 0.0 || self.smear > 0.0 || self.glitch.is_some()
    }
}

impl Pose {
    /// At rest.
    pub const REST: Self = Self {
        shift: (0.0, 0.0),
        scale: (1.0, 1.0),
        turn: 0.0,
        opacity: 1.0,
        zoom: 1.0,
        pan: (0.0, 0.0),
        wipe: None,
        tilt: (0.0, 0.0),
        distortion: Distortion::NONE,
    };

    /// Limits the values that an overshooting easing takes out of their range.
    #[must_use]
    pub fn clamped(mut self) -> Self {
        self.scale = (self.scale.0.max(0.0), self.scale.1.max(0.0));
        self.opacity = self.opacity.clamp(0.0, 1.0);
        self.distortion.blur = self.distortion.blur.max(0.0);
        self
    }

    /// Both at once, in whatever order. Of two wipes the first one counts.
    #[must_use]
    pub fn and(self, other: Self) -> Self {
        Self {
            shift: (self.shift.0 + other.shift.0, self.shift.1 + other.shift.1),
            scale: (self.scale.0 * other.scale.0, self.scale.1 * other.scale.1),
            turn: self.turn + other.turn,
            opacity: self.opacity * other.opacity,
            zoom: self.zoom * other.zoom,
            pan: (self.pan.0 + other.pan.0, self.pan.1 + other.pan.1),
            wipe: self.wipe.or(other.wipe),
            tilt: (self.tilt.0 + other.tilt.0, self.tilt.1 + other.tilt.1),
            distortion: self.distortion.and(other.distortion),
        }
    }
}
