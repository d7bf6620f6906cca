//! A cue of a caption file or a transcript.

use serde::{Deserialize, Serialize};

/// Something that is written for a while.
#[derive(Debug, Clone, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Cue {
    /// Milliseconds from the file's own beginning.
    pub start: i64,
    /// When it is gone again.
    pub end: i64,
    /// Its text in order; more than one where the file says when a part of it is spoken.
    pub pieces: Vec<Piece>,
}

/// A part of a caption.
#[derive(Debug, Clone, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Piece {
    /// When it is spoken; the next one follows it.
    pub start: i64,
    /// Without marks and codes.
    pub text: String,
}
