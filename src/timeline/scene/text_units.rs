//! The words and lines of a text in motion, at one time.

use framelane_composition::MotionScope;
use serde::{Deserialize, Serialize};
use shaders::pose::UnitPose;

/// A text divided into the units of one scope, with an entry for each unit in reading order.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct TextSplit {
    /// What a unit is.
    pub scope: MotionScope,
    /// The index of each unit's first character. No unit spans two lines.
    pub starts: Vec<usize>,
    /// The pose of each unit as a whole.
    pub poses: Vec<UnitPose>,
    /// The offset of each unit within its resting box, which clips it, in fractions of that box.
    pub slides: Vec<(f64, f64)>,
}

impl TextSplit {
    /// The most splits of one text: into characters, words and lines.
    pub const MAX: usize = 3;

    /// The index of the unit that contains a character.
    pub fn unit_of(&self, character: usize) -> usize {
        let next = self.starts.partition_point(|start| *start <= character);
        next.saturating_sub(1)
    }

    /// How much of the text is neither faded nor clipped, from 0 to 1.
    pub fn visibility(&self) -> f64 {
        let inside = |offset: f64| (1.0 - offset.abs()).max(0.0);
        let units = self.poses.iter().zip(&self.slides);
        let shares = units.map(|(pose, (x, y))| pose.opacity * inside(*x) * inside(*y));
        shares.sum::<f64>() / self.poses.len().max(1) as f64
    }
}
