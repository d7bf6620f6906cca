//! The frames of GIF files.

use std::fs::File;
use std::io::{BufReader, Chain, Read as _};
use std::num::NonZeroU64;
use std::path::Path;

use gif::{ColorOutput, DecodeOptions, Decoder, DecodingError, DisposalMethod, MemoryLimit};

use super::super::RenderError;
use super::animation::{After, Course, MOST_FRAMES, Patch};

/// A file, and then the trailer that some writers omit.
type Input = BufReader<Chain<File, &'static [u8]>>;

/// A GIF file that is read forward.
pub(super) struct Gif {
    decoder: Decoder<Input>,
    /// Most pixels of a frame, which may be larger than the canvas.
    max_pixels: u64,
}

fn refusal(error: &DecodingError, max_pixels: u64) -> RenderError {
    match error {
        DecodingError::MemoryLimit | DecodingError::OutOfMemory => RenderError::Limit(format!(
            "a GIF frame exceeds the limit of {max_pixels} pixels"
        )),
        other => RenderError::Picture(format!("failed to decode GIF: {other}")),
    }
}

fn decoder(
    file: &Path,
    max_pixels: u64,
    mut options: DecodeOptions,
) -> Result<Decoder<Input>, RenderError> {
    let file = File::open(file)
        .map_err(|error| RenderError::Picture(format!("file access failed: {error}")))?;
    options.set_color_output(ColorOutput::RGBA);
    options.allow_unknown_blocks(true);
    let most = NonZeroU64::new(max_pixels.saturating_mul(4)).unwrap_or(NonZeroU64::MIN);
    options.set_memory_limit(MemoryLimit::Bytes(most));
    let decoder = options.read_info(BufReader::new(file.chain(&b";"[..])));
    decoder.map_err(|error| refusal(&error, max_pixels))
}

fn is_truncation(error: &DecodingError) -> bool {
    match error {
        DecodingError::Io(error) => error.kind() == std::io::ErrorKind::UnexpectedEof,
        other => matches!(other, DecodingError::UnexpectedEof),
    }
}

/// What the headers of all frames say.
pub(super) fn course(file: &Path, max_pixels: u64) -> Result<Course, RenderError> {
    let mut options = DecodeOptions::new();
    options.skip_frame_decoding(true);
    let mut decoder = decoder(file, max_pixels, options)?;
    let mut lengths = Vec::new();
    let is_damaged = loop {
        match decoder.next_frame_info() {
            Ok(Some(frame)) => lengths.push(u32::from(frame.delay) * 10),
            Ok(None) => break false,
            Err(error) if lengths.is_empty() => return Err(refusal(&error, max_pixels)),
            // Other errors are those of what follows the frames, or of one frame, which the render reports.
            Err(error) => break is_truncation(&error),
        }
        if lengths.len() > MOST_FRAMES {
            break false;
        }
    };
    Ok(Course {
        size: (decoder.width().into(), decoder.height().into()),
        lengths,
        is_damaged,
    })
}

impl Gif {
    pub(super) fn open(file: &Path, max_pixels: u64) -> Result<Self, RenderError> {
        Ok(Self {
            decoder: decoder(file, max_pixels, DecodeOptions::new())?,
            max_pixels,
        })
    }

    /// Width and height of the canvas.
    pub(super) fn size(&self) -> (u32, u32) {
        (self.decoder.width().into(), self.decoder.height().into())
    }

    /// The colour profile of its pixels.
    pub(super) fn profile(&self) -> Option<Vec<u8>> {
        self.decoder.icc_profile().map(<[u8]>::to_vec)
    }

    /// The next frame; `None` at the end.
    pub(super) fn next(&mut self) -> Result<Option<Patch>, RenderError> {
        let info = self.decoder.next_frame_info();
        let Some(frame) = info.map_err(|error| refusal(&error, self.max_pixels))? else {
            return Ok(None);
        };
        let size = (u32::from(frame.width), u32::from(frame.height));
        let at = (u32::from(frame.left), u32::from(frame.top));
        let after = match frame.dispose {
            DisposalMethod::Any | DisposalMethod::Keep => After::Stays,
            DisposalMethod::Background => After::Clears,
            DisposalMethod::Previous => After::Restores,
        };
        super::within(size, self.max_pixels)?;
        let mut pixels = vec![0; self.decoder.buffer_size()];
        // What is missing of a frame stays transparent.
        let is_damaged = self.decoder.read_into_buffer(&mut pixels).is_err();
        Ok(Some(Patch {
            at,
            size,
            pixels,
            replaces: false,
            after,
            is_damaged,
        }))
    }
}
