//! Digests of the frames that go to the encoder, for whoever compares renders: `render.frame_digests`.

use std::path::Path;

use sha2::{Digest as _, Sha256};

use super::carried::{self, Name};
use crate::media::{Frame, PixelFormat};

const NAME: Name = *b"framelane frames";

/// The rows of all planes of an I420 or RGBA frame, without padding.
pub(super) fn rows(frame: &Frame) -> impl Iterator<Item = &[u8]> {
    frame.planes.iter().enumerate().flat_map(|(n, plane)| {
        let (width, height) = match frame.format {
            PixelFormat::I420(_) if n > 0 => (frame.width.div_ceil(2), frame.height.div_ceil(2)),
            PixelFormat::I420(_) => (frame.width, frame.height),
            PixelFormat::Rgba => (frame.width * 4, frame.height),
        };
        let rows = plane.data.chunks(plane.stride.max(1)).take(height as usize);
        rows.map(move |row| row.get(..width as usize).unwrap_or(row))
    })
}

/// SHA-256 of each frame's planes, top to bottom without what pads their rows.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(super) struct FrameDigests(Vec<[u8; 32]>);

impl FrameDigests {
    /// Adds a frame.
    pub(super) fn add(&mut self, frame: &Frame) {
        let mut digest = Sha256::new();
        rows(frame).for_each(|row| digest.update(row));
        self.0.push(digest.finalize().into());
    }

    /// Writes them at the end of a segment.
    pub(super) fn append_to(&self, segment: &Path) -> std::io::Result<()> {
        if self.0.is_empty() {
            return Ok(());
        }
        carried::append(segment, &NAME, &self.0.concat())
    }

    /// Adds those that a segment carries.
    pub(super) fn read_from(&mut self, segment: &Path) -> std::io::Result<()> {
        let payload = carried::read(segment, &NAME)?.unwrap_or_default();
        self.0.extend(payload.as_chunks::<32>().0);
        Ok(())
    }

    /// In hexadecimal digits.
    pub(super) fn hex(&self) -> Vec<String> {
        self.0.iter().map(hex::encode).collect()
    }
}
