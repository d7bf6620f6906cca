//! The frames of animated PNG files.

use std::fmt::Display;
use std::fs::File;
use std::io::{self, BufRead, BufReader, Cursor, Seek};
use std::os::unix::fs::FileExt as _;
use std::path::Path;

use png::{BlendOp, ColorType, Decoder, DisposeOp, FrameControl, Reader, Transformations};

use super::animation::{After, Course, MOST_FRAMES, Patch};
use crate::RenderError;

/// An APNG file that is read forward.
pub(super) struct Apng {
    reader: Reader<Box<dyn Input>>,
    /// The first frame's header, if the default image is part of the animation.
    pending: Option<FrameControl>,
}

fn invalid(error: impl Display) -> RenderError {
    RenderError::Picture(format!("failed to decode PNG: {error}"))
}

/// What a decoder reads.
pub(super) trait Input: BufRead + Seek + Send {}

impl<T: BufRead + Seek + Send> Input for T {}

/// Opens an image file. A PNG gets its `IEND` chunk, which holds no pixels, if it lacks that.
pub(super) fn with_end(path: &Path) -> io::Result<Box<dyn Input>> {
    const END: [u8; 12] = *b"\0\0\0\0IEND\xae\x42\x60\x82";
    let file = File::open(path)?;
    let mut tail = [0; END.len()];
    let offset = file.metadata()?.len().saturating_sub(END.len() as u64);
    let has_end = file.read_exact_at(&mut tail, offset).is_ok() && tail == END;
    if has_end || !super::is_png(path) {
        return Ok(Box::new(BufReader::new(file)));
    }
    let mut bytes = std::fs::read(path)?;
    bytes.extend(END);
    Ok(Box::new(Cursor::new(bytes)))
}

/// The frame durations; `None` for a still PNG.
pub(super) fn course(file: &Path, max_pixels: u64) -> Result<Option<Course>, RenderError> {
    let mut apng = Apng::open(file, max_pixels)?;
    let control = apng.reader.info().animation_control;
    let declared = control.map_or(0, |control| control.num_frames as usize);
    let mut lengths = Vec::new();
    // Carries the rounding to milliseconds, so that 1/30 s does not drift. Rounds down: a late frame would be missed.
    let mut nanos = 100_000;
    while lengths.len() < declared.min(MOST_FRAMES + 1)
        && let Ok(frame) = apng.header()
    {
        let per_second = if frame.delay_den == 0 {
            100
        } else {
            frame.delay_den
        };
        nanos += u64::from(frame.delay_num) * 1_000_000_000 / u64::from(per_second);
        lengths.push(u32::try_from(nanos / 1_000_000).unwrap_or(u32::MAX));
        nanos %= 1_000_000;
    }
    Ok((declared > 1).then(|| Course {
        size: apng.size(),
        // The file may also end within the last frame's data.
        is_damaged: lengths.len() < declared || apng.reader.finish().is_err(),
        lengths,
    }))
}

impl Apng {
    pub(super) fn open(file: &Path, max_pixels: u64) -> Result<Self, RenderError> {
        let mut decoder = Decoder::new(with_end(file).map_err(invalid)?);
        decoder.set_transformations(Transformations::ALPHA | Transformations::STRIP_16);
        decoder.set_ignore_text_chunk(true);
        super::within(
            decoder.read_header_info().map_err(invalid)?.size(),
            max_pixels,
        )?;
        let reader = decoder.read_info().map_err(invalid)?;
        Ok(Self {
            pending: reader.info().frame_control,
            reader,
        })
    }

    pub(super) fn size(&self) -> (u32, u32) {
        self.reader.info().size()
    }

    pub(super) fn profile(&self) -> Option<Vec<u8>> {
        self.reader
            .info()
            .icc_profile
            .as_deref()
            .map(<[u8]>::to_vec)
    }

    fn header(&mut self) -> Result<FrameControl, RenderError> {
        match self.pending.take() {
            Some(frame) => Ok(frame),
            None => self.reader.next_frame_info().copied().map_err(invalid),
        }
    }

    pub(super) fn next(&mut self) -> Result<Patch, RenderError> {
        let frame = self.header()?;
        let mut pixels = vec![0; self.reader.output_buffer_size().unwrap_or(0)];
        let output = self.reader.next_frame(&mut pixels).map_err(invalid)?;
        pixels.truncate(output.buffer_size());
        if output.color_type == ColorType::GrayscaleAlpha {
            let pairs = pixels.as_chunks().0.iter();
            pixels = pairs
                .flat_map(|&[gray, alpha]| [gray, gray, gray, alpha])
                .collect();
        }
        Ok(Patch {
            at: (frame.x_offset, frame.y_offset),
            size: (output.width, output.height),
            pixels,
            replaces: frame.blend_op == BlendOp::Source,
            after: match frame.dispose_op {
                DisposeOp::None => After::Stays,
                DisposeOp::Background => After::Clears,
                DisposeOp::Previous => After::Restores,
            },
            is_damaged: false,
        })
    }
}
