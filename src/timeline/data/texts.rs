//! What resolving stores of texts: captions, exported cues, and the boundaries of words and lines.

use std::collections::BTreeMap;

use framelane_composition::TextStyle;
use framelane_composition::time::MediaTime;
use framelane_types::Digest;
use serde::{Deserialize, Serialize};

use crate::TextBlock;

/// A caption from a file, as one element shows it.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Caption {
    /// Index of the element.
    pub element: usize,
    /// Its span, in output time.
    pub span: (MediaTime, MediaTime),
    /// From the first to the last moment of all captions that overlap with those written here, or with one another.
    /// `animation_preset` counts from there: what is written already does not come again when another is added.
    pub whole: (MediaTime, MediaTime),
    /// What is written, and how: the element's own style, with the words of this caption.
    pub style: TextStyle,
    /// Its lines.
    pub lines: TextBlock,
}

/// A cue on the composition's timeline.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct ExportedCue {
    pub(crate) start: MediaTime,
    pub(crate) end: MediaTime,
    pub(crate) text: String,
}

/// The index of the first character of each word and line. A line break also ends a word.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub(crate) struct Boundaries {
    pub(crate) words: Vec<usize>,
    pub(crate) lines: Vec<usize>,
}

/// The boundaries of an element's text or captions, by their digests.
pub(crate) type ElementBoundaries = BTreeMap<Digest, Boundaries>;
