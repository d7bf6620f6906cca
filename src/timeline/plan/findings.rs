//! What prepare found out that clients see before the render is done.

use framelane_composition::Warning;
use serde::{Deserialize, Serialize};

/// The object at `store::keys::findings`, JSON.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct Findings {
    /// Format of this object.
    pub version: u32,
    /// Output frames.
    pub frames: u64,
    /// Width of the file.
    pub width: u32,
    /// Height of the file.
    pub height: u32,
    /// Frames that smart copy takes from sources.
    #[serde(default)]
    pub frames_copied: u64,
    /// What cuts have removed.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub removed: Vec<crate::Removed>,
    /// Beyond those that validation gave.
    pub warnings: Vec<Warning>,
    /// SHA-256 of each frame as it went to the encoder, in hexadecimal digits, where they are kept.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub frame_digests: Vec<String>,
}
