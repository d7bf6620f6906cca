//! Pictures of a segment kept without loss, for outputs that are made of all of them at once: a GIF has one list of
//! colours. Each is a PNG in one file, with a count of the colours behind them.

use std::fs::File;
use std::io::{BufReader, BufWriter, Read, Write};
use std::path::Path;

use super::{EncodeSettings, EncodedSegment, Frame, FrameSink, MediaError, PixelFormat, Plane};

/// How a file begins; the size in pixels follows.
const MAGIC: [u8; 8] = *b"pictures";
/// In place of a picture's length: behind the last one.
const END: u32 = u32::MAX;
/// In place of a picture's length: it is the same as the one before.
const SAME: u32 = 0;
/// A longer picture was not written by this program.
const LONGEST: u32 = 1 << 30;
/// Colours are counted in steps of as many as this many bits leave.
const BITS: u32 = 5;
/// Kinds of colours that are counted apart.
const KINDS: usize = 1 << (3 * BITS);

/// How often colours occur.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Colors(Vec<Kind>);

/// Colours that lie close to one another: how many pixels have them, and the sums of red, green and blue.
type Kind = [u64; 4];

impl Default for Colors {
    fn default() -> Self {
        Self(vec![[0; 4]; KINDS])
    }
}

impl Colors {
    fn add(&mut self, row: &[u8]) {
        for &[r, g, b, _] in row.as_chunks::<4>().0 {
            let step = |channel: u8| usize::from(channel >> (8 - BITS));
            let kind = (step(r) << (2 * BITS)) | (step(g) << BITS) | step(b);
            if let Some(kind) = self.0.get_mut(kind) {
                for (sum, one) in kind.iter_mut().zip([1, r.into(), g.into(), b.into()]) {
                    *sum += one;
                }
            }
        }
    }

    /// Adds those of another segment.
    pub(super) fn merge(&mut self, other: &Self) {
        for (sum, one) in self.0.iter_mut().flatten().zip(other.0.iter().flatten()) {
            *sum += one;
        }
    }

    /// The mean of each kind that occurs, and how many pixels are of it.
    pub(super) fn means(&self) -> impl Iterator<Item = ([u8; 3], u64)> {
        let seen = self.0.iter().filter(|[count, ..]| *count > 0);
        seen.map(|&[count, ref sums @ ..]| {
            let mean = |sum: u64| u8::try_from((sum + count / 2) / count).unwrap_or(u8::MAX);
            (sums.map(mean), count)
        })
    }
}

/// Writes the pictures of one segment.
pub(super) struct Writer {
    file: BufWriter<File>,
    size: (u32, u32),
    before: Option<Frame>,
    colors: Colors,
    frames: u64,
}

impl Writer {
    pub(super) fn create(settings: &EncodeSettings, out: &Path) -> Result<Self, MediaError> {
        let mut file = BufWriter::new(File::create(out)?);
        file.write_all(&MAGIC)?;
        for side in [settings.width, settings.height] {
            file.write_all(&side.to_le_bytes())?;
        }
        Ok(Self {
            file,
            size: (settings.width, settings.height),
            before: None,
            colors: Colors::default(),
            frames: 0,
        })
    }
}

impl FrameSink for Writer {
    fn push(&mut self, frame: &Frame) -> Result<(), MediaError> {
        self.frames += 1;
        let plane = pixels(frame, self.size)?;
        let before = self
            .before
            .as_ref()
            .and_then(|before| before.planes.first());
        if before.is_some_and(|before| {
            std::ptr::eq(&*before.data, &*plane.data) || before.data == plane.data
        }) {
            self.file.write_all(&SAME.to_le_bytes())?;
            return Ok(());
        }
        let row = self.size.0 as usize * 4;
        let rows = || {
            plane
                .data
                .chunks(plane.stride.max(1))
                .filter_map(|line| line.get(..row))
        };
        let mut bytes = Vec::new();
        let mut encoder = png::Encoder::new(&mut bytes, self.size.0, self.size.1);
        encoder.set_color(png::ColorType::Rgba);
        encoder.set_compression(png::Compression::Fast);
        let mut writer = encoder.write_header().map_err(unwritten)?;
        let mut stream = writer.stream_writer().map_err(unwritten)?;
        for row in rows().take(self.size.1 as usize) {
            stream.write_all(row)?;
            self.colors.add(row);
        }
        stream.finish().map_err(unwritten)?;
        writer.finish().map_err(unwritten)?;
        let length = u32::try_from(bytes.len())
            .ok()
            .filter(|length| *length <= LONGEST);
        let length = length.ok_or_else(|| MediaError::Limit("the frame is too large".into()))?;
        self.file.write_all(&length.to_le_bytes())?;
        self.file.write_all(&bytes)?;
        self.before = Some(frame.clone());
        Ok(())
    }

    fn finish(mut self: Box<Self>) -> Result<EncodedSegment, MediaError> {
        self.file.write_all(&END.to_le_bytes())?;
        for number in self.colors.0.iter().flatten() {
            self.file.write_all(&number.to_le_bytes())?;
        }
        self.file.flush()?;
        Ok(EncodedSegment {
            frames: self.frames,
            codec_data: MAGIC.to_vec(),
        })
    }
}

/// The pixels of a picture for this coding.
fn pixels(frame: &Frame, size: (u32, u32)) -> Result<&Plane, MediaError> {
    let rows = size.1 as usize;
    let fits = |plane: &&Plane| {
        frame.format == PixelFormat::Rgba
            && (frame.width, frame.height) == size
            && plane.stride >= size.0 as usize * 4
            && plane.data.len() >= plane.stride * rows.saturating_sub(1) + size.0 as usize * 4
    };
    let plane = frame.planes.first().filter(fits);
    plane.ok_or_else(|| {
        MediaError::Engine("expected a complete RGBA frame of the output size".into())
    })
}

/// Reads the pictures of one segment.
pub(super) struct Reader {
    file: BufReader<File>,
    pub(super) size: (u32, u32),
    /// Premultiplied RGBA of the last picture, without padding.
    pub(super) picture: Vec<u8>,
    /// Whether the last picture equals the one before it.
    pub(super) is_repeat: bool,
}

impl Reader {
    pub(super) fn open(segment: &Path) -> Result<Self, MediaError> {
        let mut file = BufReader::new(File::open(segment)?);
        let mut magic = MAGIC;
        file.read_exact(&mut magic)?;
        if magic != MAGIC {
            return Err(MediaError::Invalid("unexpected segment encoding".into()));
        }
        let size = (number(&mut file)?, number(&mut file)?);
        Ok(Self {
            file,
            size,
            picture: Vec::new(),
            is_repeat: false,
        })
    }

    /// The next picture as premultiplied RGBA; `None` behind the last.
    pub(super) fn next(&mut self) -> Result<Option<&[u8]>, MediaError> {
        let length = number(&mut self.file)?;
        self.is_repeat = length == SAME;
        match length {
            END => return Ok(None),
            SAME => {}
            length if length > LONGEST => {
                return Err(MediaError::Invalid("damaged frame in a segment".into()));
            }
            length => {
                let mut bytes = Vec::new();
                self.file
                    .by_ref()
                    .take(length.into())
                    .read_to_end(&mut bytes)?;
                let decoder = png::Decoder::new(std::io::Cursor::new(bytes));
                let mut reader = decoder.read_info().map_err(unread)?;
                let length = reader.output_buffer_size().unwrap_or(0);
                if (reader.info().width, reader.info().height) != self.size {
                    return Err(MediaError::Invalid(
                        "unexpected frame size in a segment".into(),
                    ));
                }
                self.picture.resize(length, 0);
                reader.next_frame(&mut self.picture).map_err(unread)?;
            }
        }
        Ok(Some(&self.picture))
    }

    /// How often colours occur in the segment.
    pub(super) fn colors(mut self) -> Result<Colors, MediaError> {
        loop {
            match number(&mut self.file)? {
                END => break,
                SAME => {}
                length => self.file.seek_relative(i64::from(length))?,
            }
        }
        let mut colors = Colors::default();
        for sum in colors.0.iter_mut().flatten() {
            let mut bytes = [0; 8];
            self.file.read_exact(&mut bytes)?;
            *sum = u64::from_le_bytes(bytes);
        }
        Ok(colors)
    }
}

fn number(file: &mut impl Read) -> Result<u32, MediaError> {
    let mut bytes = [0; 4];
    file.read_exact(&mut bytes)?;
    Ok(u32::from_le_bytes(bytes))
}

#[expect(clippy::needless_pass_by_value, reason = "for `map_err`")]
fn unwritten(error: png::EncodingError) -> MediaError {
    MediaError::Engine(format!("failed to store a frame: {error}"))
}

#[expect(clippy::needless_pass_by_value, reason = "for `map_err`")]
fn unread(error: png::DecodingError) -> MediaError {
    MediaError::Invalid(format!("damaged frame in a segment: {error}"))
}
