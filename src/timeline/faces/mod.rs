//! The faces and cuts of a source, and the camera that follows them. All times are nanoseconds of source time.

pub(crate) mod camera;
#[cfg(test)]
mod cases;
mod groups;
mod scan;
#[cfg(test)]
mod tests;
mod tracks;
mod transitions;
pub mod yunet;

use framelane_types::Label;
pub use scan::{THUMBNAIL, scan};
use serde::{Deserialize, Serialize};

/// The label of analysis tasks.
pub const FACES: Label = Label::new("faces").expect("a valid label");

const SECOND: i64 = 1_000_000_000;
/// Between two detections.
pub(crate) const INTERVAL: i64 = SECOND / 5;

/// A part of a source that one task analyses. The parts depend on the source alone, so that every trim can reuse them.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Section(pub i64);

impl Section {
    const LENGTH: i64 = 10 * SECOND;
    /// What cut detection reads of the neighbours.
    const CONTEXT: i64 = SECOND / 2;

    /// The one that has a frame at `time`.
    pub fn at(time: i64) -> Self {
        Self(time.max(0) / Self::LENGTH)
    }

    /// The times of the frames that its analysis decodes.
    pub fn reads(self) -> (i64, i64) {
        let start = self.0.saturating_mul(Self::LENGTH);
        (
            start.saturating_sub(Self::CONTEXT),
            start.saturating_add(Self::LENGTH + Self::CONTEXT),
        )
    }
}

/// A detected face, in fractions of the upright frame's width and height.
#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize)]
pub struct Face {
    /// Its x and y.
    pub centre: [f64; 2],
    /// Its width and height.
    pub size: [f64; 2],
    /// The detector's confidence, 0 to 1.
    pub score: f64,
}

impl Face {
    /// Whether it is certain enough to be followed.
    pub fn is_certain(&self) -> bool {
        self.score >= 0.8
    }
}

/// A frame in which faces were looked for.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Sample {
    /// The frame's time.
    pub time: i64,
    /// Whether the frame follows a hard cut.
    pub is_cut: bool,
    /// The largest first.
    pub faces: Vec<Face>,
    /// The frame's luma at 16 × 9, in hexadecimal. It is empty for a still image, and in version 1.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub luma: String,
}

/// The result of one task. It is stored as JSON.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Analysis {
    /// What was analysed.
    pub section: Section,
    /// In order.
    pub samples: Vec<Sample>,
}

impl Analysis {
    /// Part of the names of cache entries. It rises when the format or the method changes.
    pub const VERSION: u32 = 2;
}
