//! The plan: what prepare leaves behind so that every later task only has to carry it out.

mod anchors;
mod assets;
mod audio_chunks;
mod content;
mod excerpts;
mod findings;
mod own_files;
mod passes;
mod preview;
mod probe;
mod rate_control;
mod reads;
mod request;
mod reuse;
mod segments;
mod stored;
#[cfg(test)]
mod window_tests;

pub use anchors::Boundaries;
pub use assets::{asset_of, asset_url, assets_used, has_remote_sources, is_remote};
pub use audio_chunks::MixChunk;
pub use content::{ContentDigest, ContentHasher};
pub use excerpts::{Spans, excerpt, render_excerpt};
pub use findings::Findings;
use framelane_composition::output::Holds;
use framelane_types::{FrameRange, ObjectRef};
pub use own_files::OwnFile;
pub use passes::split_by_passes;
pub use preview::{Placeholder, placeholders};
pub use probe::{Probe, ProbeAudio, ProbeColor, outline_with_probes};
pub use rate_control::{SegmentAnalysis, SegmentClass, is_static};
pub use reads::Reads;
pub use request::{RequestObject, RequestObjectError};
pub use reuse::{Copied, Reuse};
pub use segments::{CutSettings, MAX_SEGMENTS, cut, frame_pixels};
use serde::{Deserialize, Serialize};
pub use stored::{MAX_BYTES, PlanError, VERSION};

use crate::Timeline;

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
    /// `render.encoder_threads`; 0: by the frame size.
    pub encoder_threads: u32,
    /// The segments that are not encoded.
    pub reuse: Reuse,
    /// The audio is mixed and encoded in chunks.
    pub parallel_audio: bool,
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
    /// x264's sliced threads for each segment: 2 at 720p, 4 at 1080p, 8 at 4K. They change the bytes, so they depend
    /// neither on the machine nor on the output's length.
    pub fn encoder_threads(&self) -> u32 {
        /// Lower slices cost noticeable bitrate.
        const MIN_SLICE_HEIGHT: u32 = 256;
        const PIXELS_PER_THREAD: u32 = 1280 * 360;
        if self.encoder_threads > 0 {
            return self.encoder_threads;
        }
        let (width, height) = self.timeline.composition.render_size();
        (width.saturating_mul(height) / PIXELS_PER_THREAD)
            .min(height / MIN_SLICE_HEIGHT)
            .clamp(1, 8)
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
