//! The frames of animated `WebP` files: found here, decoded each as a file of its own.

use std::fs::File;
use std::io::{BufReader, Cursor, Read, Seek, SeekFrom};
use std::path::Path;

use image::codecs::webp::WebPDecoder;
use image::{DynamicImage, ImageDecoder};

use super::super::RenderError;
use super::animation::{After, Course, MOST_FRAMES, Patch};

/// Bytes of a chunk's name and length.
const HEADER: usize = 8;
/// Bytes of a frame in front of its coded picture.
const FRAME_HEADER: usize = 16;
/// Most bytes of a colour profile.
const LONGEST_PROFILE: u64 = 4 << 20;

/// Where a frame is, and what its header says.
#[derive(Debug, Clone, Copy)]
struct Entry {
    /// Its first byte behind the header.
    begin: u64,
    bytes: u64,
    at: (u32, u32),
    size: (u32, u32),
    length: u32,
    replaces: bool,
    clears: bool,
}

/// A `WebP` file that is read forward.
pub(super) struct WebP {
    file: BufReader<File>,
    size: (u32, u32),
    entries: Vec<Entry>,
    profile: Option<Vec<u8>>,
    max_pixels: u64,
    next: usize,
    /// The file ends before it says.
    is_cut: bool,
}

fn unreadable(error: &std::io::Error) -> RenderError {
    RenderError::Picture(format!("failed to decode WebP: {error}"))
}

/// What the headers of all frames say; `None`: it is no animation.
pub(super) fn course(file: &Path, max_pixels: u64) -> Result<Option<Course>, RenderError> {
    let webp = WebP::open(file, max_pixels)?;
    Ok((!webp.entries.is_empty()).then(|| Course {
        size: webp.size,
        lengths: webp.entries.iter().map(|entry| entry.length).collect(),
        is_damaged: webp.is_cut,
    }))
}

/// The little-endian number in up to four bytes.
fn number(bytes: &[u8]) -> u32 {
    let digits = bytes.iter().take(4).rev();
    digits.fold(0, |number, &byte| number << 8 | u32::from(byte))
}

impl WebP {
    /// Finds the frames of a file. One that is no animation has none.
    pub(super) fn open(file: &Path, max_pixels: u64) -> Result<Self, RenderError> {
        let file = File::open(file).map_err(|error| unreadable(&error))?;
        let end = file.metadata().map_err(|error| unreadable(&error))?.len();
        let mut found = Self {
            file: BufReader::new(file),
            size: (0, 0),
            entries: Vec::new(),
            profile: None,
            max_pixels,
            next: 0,
            is_cut: false,
        };
        found.find(end).map_err(|error| unreadable(&error))?;
        Ok(found)
    }

    fn find(&mut self, end: u64) -> std::io::Result<()> {
        let (own, before_picture) = (HEADER as u64, FRAME_HEADER as u64);
        // `RIFF`, the length of what follows, and `WEBP`.
        let mut header = [0; 12];
        self.file.read_exact(&mut header)?;
        // Some writers count the header, or omit the last padding.
        self.is_cut = u64::from(number(&header[4..8])) > end + 1;
        let mut at = 12;
        while at + own <= end && self.entries.len() <= MOST_FRAMES {
            self.file.seek(SeekFrom::Start(at))?;
            let mut header = [0; HEADER];
            self.file.read_exact(&mut header)?;
            let length = u64::from(number(&header[4..]));
            let begin = at + own;
            match &header[..4] {
                b"VP8X" => {
                    let mut canvas = [0; 10];
                    self.file.read_exact(&mut canvas)?;
                    self.size = (number(&canvas[4..7]) + 1, number(&canvas[7..]) + 1);
                }
                b"ICCP" if length <= LONGEST_PROFILE => {
                    let mut profile = Vec::new();
                    (&mut self.file).take(length).read_to_end(&mut profile)?;
                    self.profile = Some(profile);
                }
                b"ANMF" if length > before_picture && begin + before_picture < end => {
                    let mut frame = [0; FRAME_HEADER];
                    self.file.read_exact(&mut frame)?;
                    let flags = frame[15];
                    self.entries.push(Entry {
                        begin: begin + before_picture,
                        bytes: length - before_picture,
                        at: (number(&frame[..3]) * 2, number(&frame[3..6]) * 2),
                        size: (number(&frame[6..9]) + 1, number(&frame[9..12]) + 1),
                        length: number(&frame[12..15]),
                        replaces: flags & 2 != 0,
                        clears: flags & 1 != 0,
                    });
                }
                _ => {}
            }
            // Chunks are padded to even lengths.
            at = begin + length + length % 2;
        }
        Ok(())
    }

    /// Width and height of the canvas.
    pub(super) fn size(&self) -> (u32, u32) {
        self.size
    }

    /// The colour profile of its pixels.
    pub(super) fn profile(&self) -> Option<Vec<u8>> {
        self.profile.clone()
    }

    /// Goes to the last frame, not after `index`, that covers all before it. Its number.
    pub(super) fn begin_for(&mut self, index: u64) -> u64 {
        let size = self.size;
        let covers = |entry: &Entry| entry.replaces && entry.at == (0, 0) && entry.size == size;
        let last = usize::try_from(index).unwrap_or(usize::MAX);
        let until = last.saturating_add(1).min(self.entries.len());
        let before = self.entries.get(..until).unwrap_or_default();
        self.next = before.iter().rposition(covers).unwrap_or(0);
        self.next as u64
    }

    /// The next frame; `None` at the end.
    pub(super) fn next(&mut self) -> Result<Option<Patch>, RenderError> {
        let Some(&entry) = self.entries.get(self.next) else {
            return Ok(None);
        };
        self.next += 1;
        super::within(entry.size, self.max_pixels)?;
        let mut coded = Vec::new();
        let begin = SeekFrom::Start(entry.begin);
        self.file
            .seek(begin)
            .and_then(|_| (&mut self.file).take(entry.bytes).read_to_end(&mut coded))
            .map_err(|error| unreadable(&error))?;
        let decoder = WebPDecoder::new(Cursor::new(alone(&coded, entry.size)));
        let decoder = decoder.map_err(|error| super::refusal(&error, self.max_pixels))?;
        if decoder.dimensions() != entry.size {
            let message = "failed to decode WebP: frame size does not match the header";
            return Err(RenderError::Picture(message.to_owned()));
        }
        let picture = DynamicImage::from_decoder(decoder)
            .map_err(|error| super::refusal(&error, self.max_pixels))?;
        Ok(Some(Patch {
            at: entry.at,
            size: entry.size,
            pixels: picture.into_rgba8().into_raw(),
            replaces: entry.replaces,
            after: if entry.clears {
                After::Clears
            } else {
                After::Stays
            },
            is_damaged: false,
        }))
    }
}

/// A frame's chunks as a file of one picture.
fn alone(chunks: &[u8], (width, height): (u32, u32)) -> Vec<u8> {
    let mut body = b"WEBP".to_vec();
    if chunks.starts_with(b"ALPH") {
        // Alpha apart from the colours needs the extended header, which says so.
        body.extend(b"VP8X\x0a\0\0\0\x10\0\0\0");
        body.extend(&(width - 1).to_le_bytes()[..3]);
        body.extend(&(height - 1).to_le_bytes()[..3]);
    }
    body.extend(chunks);
    let length = u32::try_from(body.len()).unwrap_or(u32::MAX);
    [b"RIFF", &length.to_le_bytes()[..], &body].concat()
}
