//! Compares the length of an import with that of its playlist. A wrong `EXTINF` and lost media look alike, so a difference is
//! a warning.

use serde::{Deserialize, Serialize};

/// By how much the media may be shorter: in seconds, and as a share, which covers NTSC's 1000/1001.
const TOLERANCE: f64 = 0.3;
const SHORTER_SHARE: f64 = 0.001;
/// Longer media has lost nothing.
const LONGER_SHARE: f64 = 0.02;

/// The length of one media playlist, in seconds.
#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize)]
pub struct ListedLength {
    pub(super) listed: f64,
    /// By how much rounded durations may understate it.
    pub(super) rounding: f64,
    /// What `FFmpeg` has found, without the gaps.
    pub(super) measured: Option<f64>,
}

impl ListedLength {
    /// The message of a warning, if the import's `probed` seconds or the measured ones differ from it.
    pub fn mismatch(&self, probed: f64) -> Option<String> {
        let listed = self.listed;
        let found = self.measured.unwrap_or(probed).min(probed);
        let cause = if found < listed * (1.0 - SHORTER_SHARE) - TOLERANCE {
            "a segment is incomplete"
        } else if found > listed * (1.0 + LONGER_SHARE) + TOLERANCE + self.rounding {
            "its timestamps start late or jump, which only nodes with ffmpeg correct"
        } else {
            return None;
        };
        Some(format!(
            "the HLS playlist lists {listed:.2} s, but its media lasts {found:.2} s; either an EXTINF is wrong, or {cause}"
        ))
    }
}
