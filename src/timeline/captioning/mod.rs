//! Captions and subtitles: reading cues, following cuts, and breaking them into pages and lines. A part of resolving.

pub(super) mod cue_track;
pub(super) mod cues;
pub(super) mod follow;
pub(super) mod keywords;
pub(super) mod paging;
pub(super) mod scripts;
pub mod subtitle_file;
pub(super) mod subtitle_lines;
pub mod subtitles;
pub(super) mod transcripts;
mod word_edges;
