//! The regions that are hidden in the frames of a layer's source.
//!
//! A [`Content`] has the digest of its regions, so everything that is keyed by it tells a redacted frame from the plain one.
//! Its layer has the regions themselves.

use std::collections::BTreeMap;

use framelane_composition::{RedactStyle, Rgba};
use framelane_types::Digest;
use serde::{Deserialize, Serialize};
use sha2::{Digest as _, Sha256};

use super::{Content, Layer, Rect};

/// A rectangle that is hidden in one frame of a source.
#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize)]
pub struct HiddenRegion {
    /// In fractions of the upright, uncropped source, and within it.
    pub area: Rect,
    /// The columns of its cells. Nothing remains of a cell but its mean colour.
    pub columns: u32,
    /// The rows of its cells.
    pub rows: u32,
    /// How the cells are drawn.
    pub style: RedactStyle,
    /// The opaque colour of [`RedactStyle::Fill`].
    pub color: Rgba,
}

/// The hidden regions of the source frames that a layer reads. A still is frame 0.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct Redactions(BTreeMap<u64, Vec<HiddenRegion>>);

impl Redactions {
    /// The regions of a source frame, in the order in which they apply.
    pub fn of_frame(&self, frame: u64) -> &[HiddenRegion] {
        self.0.get(&frame).map_or(&[], Vec::as_slice)
    }

    /// `content` with the digest of its frame's regions.
    #[must_use]
    pub fn identify(&self, mut content: Content) -> Content {
        let regions = content.source_frame().and_then(|frame| self.0.get(&frame));
        if let Content::Video { redaction, .. } | Content::Still { redaction, .. } = &mut content {
            *redaction = regions.map(|regions| {
                let bytes = bincode::serde::encode_to_vec(regions, bincode::config::standard());
                Digest(Sha256::digest(bytes.expect("numbers can be serialised")).into())
            });
        }
        content
    }
}

impl Content {
    /// The index of its frame in its source. A still is frame 0.
    pub fn source_frame(self) -> Option<u64> {
        match self {
            Self::Video { frame, .. } => Some(frame),
            Self::Still { .. } => Some(0),
            Self::Text { .. } | Self::Shape | Self::Scene { .. } => None,
        }
    }

    /// Whether it is a frame in which a region is hidden.
    pub fn is_redacted(self) -> bool {
        match self {
            Self::Video { redaction, .. } | Self::Still { redaction, .. } => redaction.is_some(),
            Self::Text { .. } | Self::Shape | Self::Scene { .. } => false,
        }
    }

    /// The same frame as its decoder returns it.
    #[must_use]
    pub fn unredacted(self) -> Self {
        Redactions::default().identify(self)
    }
}

impl Layer {
    /// The same with the `regions` of each source frame hidden, in all frames that it reads.
    #[must_use]
    pub(crate) fn redacted(mut self, regions: impl Fn(u64) -> Vec<HiddenRegion>) -> Self {
        let frames = self.reads().filter_map(Content::source_frame);
        let by_frame = frames.map(|frame| (frame, regions(frame)));
        let hidden = by_frame.filter(|(_, regions)| !regions.is_empty());
        self.redactions = Redactions(hidden.collect());
        for content in self.earlier.iter_mut().chain([&mut self.content]) {
            *content = self.redactions.identify(*content);
        }
        self
    }

    /// The frame of its source that is `age` frames before `content`.
    pub fn before(&self, mut content: Content, age: u64) -> Option<Content> {
        match &mut content {
            Content::Video { frame, .. } => *frame = frame.checked_sub(age)?,
            _ if age > 0 => return None,
            _ => {}
        }
        Some(self.redactions.identify(content))
    }
}
