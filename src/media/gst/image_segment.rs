//! The only segment of a PNG or JPEG render: the finished image, then its thumbnail, each after its length. A join has
//! the fingerprint of its segments, so no other build reads this.

use std::fs::{self, File};
use std::io::Read as _;
use std::path::{Path, PathBuf};

use super::thumbnail;
use crate::{EncodedSegment, Frame, FrameSink, ImageSettings, MediaError, stills};

const MAGIC: [u8; 8] = *b"image 1\n";

/// Takes one frame.
pub(super) struct Writer {
    settings: ImageSettings,
    out: PathBuf,
    frames: u64,
}

impl Writer {
    pub(super) fn new(settings: ImageSettings, out: &Path) -> Self {
        Self {
            settings,
            out: out.to_owned(),
            frames: 0,
        }
    }
}

impl FrameSink for Writer {
    fn push(&mut self, frame: &Frame) -> Result<(), MediaError> {
        let is_urgent = false;
        let image = match self.settings.jpeg_quality {
            Some(quality) => stills::jpeg(frame, quality)?,
            None => stills::png(frame, is_urgent)?,
        };
        let thumbnail = self
            .settings
            .has_thumbnail
            .then(|| thumbnail::of_frame(frame));
        let thumbnail = thumbnail.transpose().unwrap_or_else(|error| {
            tracing::warn!(%error, "failed to make the thumbnail");
            None
        });
        let mut bytes = MAGIC.to_vec();
        for part in [image, thumbnail.unwrap_or_default()] {
            bytes.extend((part.len() as u64).to_le_bytes());
            bytes.extend(part);
        }
        self.frames += 1;
        Ok(fs::write(&self.out, bytes)?)
    }

    fn finish(self: Box<Self>) -> Result<EncodedSegment, MediaError> {
        Ok(EncodedSegment {
            frames: self.frames,
            codec_data: MAGIC.to_vec(),
        })
    }
}

/// What a [`Writer`] wrote.
pub(super) struct Contents {
    pub(super) image: Vec<u8>,
    pub(super) thumbnail: Option<Vec<u8>>,
}

/// `None`: the segments are of another kind.
pub(super) fn read(segments: &[PathBuf]) -> Result<Option<Contents>, MediaError> {
    let [segment] = segments else {
        return Ok(None);
    };
    let mut file = File::open(segment)?;
    let mut magic = MAGIC;
    file.read_exact(&mut magic)?;
    if magic != MAGIC {
        return Ok(None);
    }
    Ok(Some(Contents {
        image: read_part(&mut file)?,
        thumbnail: Some(read_part(&mut file)?).filter(|bytes| !bytes.is_empty()),
    }))
}

fn read_part(file: &mut File) -> Result<Vec<u8>, MediaError> {
    let mut length = [0; 8];
    file.read_exact(&mut length)?;
    let length = u64::from_le_bytes(length);
    let mut bytes = Vec::new();
    if file.take(length).read_to_end(&mut bytes)? as u64 != length {
        return Err(MediaError::Invalid("truncated image in a segment".into()));
    }
    Ok(bytes)
}
