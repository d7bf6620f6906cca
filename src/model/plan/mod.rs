//! The plan: what prepare leaves behind so that every later task only has to carry it out.

mod assets;
mod content;
mod findings;
mod passes;
mod preview;
mod probe;
mod request;
mod segments;
mod stored;

use framelane_types::{FrameRange, ObjectRef};
use serde::{Deserialize, Serialize};

pub use assets::{asset_of, asset_url, assets_used, has_remote_sources};
pub use content::{ContentDigest, ContentHasher};
pub use findings::Findings;
pub use passes::split_by_passes;
pub use preview::{Placeholder, placeholders};
pub use probe::{Probe, ProbeAudio, ProbeColor};
pub use request::{RequestObject, RequestObjectError};
pub use segments::{CutSettings, cut, frame_pixels};
pub use stored::{MAX_BYTES, PlanError, VERSION};

use crate::output::Holds;
use crate::timeline::Timeline;

/// Everything a worker needs beside the source files.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Plan {
    /// The composition with its sources resolved.
    pub timeline: Timeline,
    /// Source `n`'s file in the store, as immutable bytes.
    pub sources: Vec<ObjectRef>,
    /// Font files that text elements bring along.
    pub fonts: Vec<PlannedFont>,
    /// The cuts.
    pub segments: Vec<FrameRange>,
}

/// A font file of the composition.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct PlannedFont {
    /// What text elements call it.
    pub url: String,
    /// Its bytes.
    pub object: ObjectRef,
}

impl Plan {
    /// Sliced threads for the encoder of each segment: more than one where there are too few segments to fill a
    /// machine. A function of the plan alone, because it changes the bytes.
    pub fn encoder_threads(&self) -> u32 {
        /// Lower slices cost noticeable bitrate.
        const MIN_SLICE_HEIGHT: u32 = 256;
        let threads = match self.segments.len() {
            1 => 4,
            2 | 3 => 2,
            _ => 1,
        };
        threads
            .min(self.timeline.composition.render_size().1 / MIN_SLICE_HEIGHT)
            .max(1)
    }

    /// Width and height of the file: those of the scaled canvas, made even where the coding needs that. Of sound alone, 0.
    pub fn output_size(&self) -> (u32, u32) {
        let composition = &self.timeline.composition;
        if composition.output_format.facts().holds == Holds::Sound {
            return (0, 0);
        }
        let coding = composition.coding();
        let (width, height) = composition.render_size();
        (coding.side(width), coding.side(height))
    }
}
