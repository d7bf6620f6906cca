//! The decrypted segments of one media playlist, joined in a file.

use std::collections::BTreeSet;
use std::fs::File;
use std::io::{self, Read, Seek as _, SeekFrom, Write as _};
use std::ops::Range;
use std::os::unix::fs::FileExt as _;
use std::path::{Path, PathBuf};

use aws_lc_rs::cipher::{AES_128, DecryptionContext, StreamingDecryptingKey, UnboundCipherKey};
use framelane_types::Digest;

use super::audio_format::{self, AudioFormat};
use super::lengths::ListedLength;
use super::unsupported;
use crate::fetch::FetchError;

const HEAD_BYTES: u64 = 4096;
const AES_BLOCK: u64 = 16;
const TS_PACKET: u64 = 188;
/// A segment of this size may have only tables, and no timestamp.
const TS_TABLES: u64 = 3 * TS_PACKET;
const TS_SYNC: u8 = 0x47;
/// The ID3 frame in which packed audio states its time, in ticks of [`TS_CLOCK`].
const TIMESTAMP_OWNER: &[u8] = b"com.apple.streaming.transportStreamTimestamp\0";
pub(super) const TS_CLOCK: f64 = 90_000.0;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Container {
    Ts,
    Mp4,
    /// ADTS, MP3 or AC-3 frames without timestamps.
    PackedAudio,
}

#[derive(Debug)]
pub(super) struct Track {
    /// Its file in the import's directory, and its name in errors.
    pub(super) name: &'static str,
    file: PathBuf,
    /// The bytes of `EXT-X-MAP`, with which the file starts.
    pub(super) init: u64,
    pub(super) segments: Vec<StoredSegment>,
    /// Whether the playlist rounds durations to seconds.
    pub(super) is_rounded: bool,
    audio_pid: Option<u16>,
    /// Whether an MPEG-TS segment has had a video packet.
    pub(super) has_video: bool,
    /// The latest that a segment had.
    pub(super) audio_format: Option<AudioFormat>,
    /// The size of each segment since the last discontinuity, and the digest of its ends, which have timestamps.
    seen: BTreeSet<(u64, Digest)>,
}

#[derive(Debug)]
pub(super) struct StoredSegment {
    pub(super) bytes: Range<u64>,
    pub(super) container: Container,
    pub(super) seconds: f64,
    pub(super) is_discontinuity: bool,
    /// The start of packed audio, in seconds.
    pub(super) timestamp: Option<f64>,
    pub(super) changes_audio_format: bool,
}

/// A downloaded resource.
pub(super) struct Arrived {
    pub(super) file: PathBuf,
    pub(super) bytes: Range<u64>,
    pub(super) key: Option<[u8; 16]>,
    pub(super) iv: u128,
    /// Its name in errors.
    pub(super) subject: String,
}

impl Track {
    pub(super) fn new(name: &'static str, directory: &Path) -> Self {
        Self {
            name,
            file: directory.join(name),
            init: 0,
            segments: Vec::new(),
            is_rounded: false,
            audio_pid: None,
            has_video: false,
            audio_format: None,
            seen: BTreeSet::new(),
        }
    }

    pub(super) fn size(&self) -> u64 {
        self.segments
            .last()
            .map_or(self.init, |last| last.bytes.end)
    }

    /// That of a `range` of its segments.
    pub(super) fn length(&self, range: Range<usize>) -> ListedLength {
        ListedLength {
            rounding: if self.is_rounded {
                0.5 * range.len() as f64
            } else {
                0.0
            },
            listed: self.segments[range]
                .iter()
                .map(|segment| segment.seconds)
                .sum(),
            measured: None,
        }
    }

    /// `listed` is a segment's duration, and whether a discontinuity precedes it. `None`: it is the `EXT-X-MAP`.
    pub(super) fn append(
        &mut self,
        arrived: &Arrived,
        listed: Option<(f64, bool)>,
    ) -> Result<(), FetchError> {
        self.copy(arrived, listed)
            .map_err(|error| match error.kind() {
                io::ErrorKind::InvalidData => {
                    unsupported(format!("is damaged: {} {error}", arrived.subject))
                }
                _ => FetchError::from_io(&error),
            })
    }

    fn copy(&mut self, arrived: &Arrived, listed: Option<(f64, bool)>) -> io::Result<()> {
        let mut file = File::open(&arrived.file)?;
        let mut bytes = arrived.bytes.clone();
        if let Some(key) = arrived.key {
            let mut plain = tempfile::tempfile_in(self.file.with_file_name(""))?;
            decrypt(part(&file, &bytes)?, key, arrived.iv, &mut plain)?;
            bytes = 0..plain.metadata()?.len();
            file = plain;
        }
        let mut timestamp = None;
        let mut head = head_of(&file, &bytes)?;
        while let Some(length) = id3_length(&head) {
            timestamp = timestamp.or_else(|| id3_timestamp(&head));
            bytes.start = bytes.end.min(bytes.start + length);
            head = head_of(&file, &bytes)?;
        }
        let container = match &head[..] {
            [] => return Err(damaged("is empty")),
            [0xff, 0xe0..=0xff, ..] | [0x0b, 0x77, ..] => Container::PackedAudio,
            [0, _, _, _, b'a'..=b'z', b'a'..=b'z', ..] => Container::Mp4,
            _ if head.iter().all(|byte| *byte >= b'\t' && *byte != 0xff) => {
                return Err(damaged("is text, such as an error page or subtitles"));
            }
            _ => Container::Ts,
        };
        if is_truncated(&file, &bytes, container)? {
            return Err(damaged("is truncated"));
        }
        if let Some((_, true)) = listed {
            self.seen.clear();
        }
        if let Some(identity) = identity(&file, &bytes, container)?
            && !self.seen.insert(identity)
        {
            return Err(damaged(
                "repeats an earlier segment, without EXT-X-DISCONTINUITY",
            ));
        }
        self.has_video = self.has_video
            || container == Container::Ts && audio_format::has_video(part(&file, &bytes)?);
        let format = match container {
            Container::Ts => {
                audio_format::of_transport_stream(part(&file, &bytes)?, &mut self.audio_pid)
            }
            Container::PackedAudio => audio_format::of_frame(&head),
            Container::Mp4 => None,
        };
        let changes_audio_format = format
            .zip(self.audio_format)
            .is_some_and(|(new, old)| new != old);
        self.audio_format = format.or(self.audio_format);
        let start = self.size();
        let mut joined = File::options().create(true).append(true).open(&self.file)?;
        let end = start + io::copy(&mut part(&file, &bytes)?, &mut joined)?;
        match listed {
            Some((seconds, is_discontinuity)) => self.segments.push(StoredSegment {
                bytes: start..end,
                container,
                seconds,
                is_discontinuity,
                timestamp,
                changes_audio_format,
            }),
            None => self.init = end,
        }
        Ok(())
    }
}

/// What tells a segment from the others. `None`: it has no timestamps, so it may equal one.
fn identity(
    file: &File,
    bytes: &Range<u64>,
    container: Container,
) -> io::Result<Option<(u64, Digest)>> {
    let size = bytes.end - bytes.start;
    if container == Container::PackedAudio || container == Container::Ts && size <= TS_TABLES {
        return Ok(None);
    }
    // The first block depends on the IV.
    let start = bytes.start + size.min(AES_BLOCK);
    let tail = start.max(bytes.end.saturating_sub(HEAD_BYTES));
    let ends = [
        head_of(file, &(start..bytes.end))?,
        head_of(file, &(tail..bytes.end))?,
    ];
    Ok(Some((size, crate::digest(&ends.concat()))))
}

fn damaged(problem: &'static str) -> io::Error {
    io::Error::new(io::ErrorKind::InvalidData, problem)
}

fn part<'a>(mut file: &'a File, bytes: &Range<u64>) -> io::Result<io::Take<&'a File>> {
    file.seek(SeekFrom::Start(bytes.start))?;
    Ok(file.take(bytes.end - bytes.start))
}

fn head_of(file: &File, bytes: &Range<u64>) -> io::Result<Vec<u8>> {
    let mut head = Vec::new();
    part(file, bytes)?.take(HEAD_BYTES).read_to_end(&mut head)?;
    Ok(head)
}

fn decrypt(mut encrypted: impl Read, key: [u8; 16], iv: u128, out: &mut File) -> io::Result<()> {
    const CHUNK: usize = 64 << 10;
    let failed = |_| damaged("cannot be decrypted: it is truncated, or its key is wrong");
    let context = DecryptionContext::Iv128(iv.to_be_bytes().into());
    let key = UnboundCipherKey::new(&AES_128, &key).map_err(failed)?;
    let mut cipher = StreamingDecryptingKey::cbc_pkcs7(key, context).map_err(failed)?;
    let mut input = vec![0; CHUNK];
    let mut output = vec![0; 2 * CHUNK];
    while let count @ 1.. = encrypted.read(&mut input)? {
        out.write_all(
            cipher
                .update(&input[..count], &mut output)
                .map_err(failed)?
                .written(),
        )?;
    }
    out.write_all(cipher.finish(&mut output).map_err(failed)?.written())
}

/// The bytes of the ID3 tag that `head` starts with.
fn id3_length(head: &[u8]) -> Option<u64> {
    const HEADER: u64 = 10;
    let size = head.strip_prefix(b"ID3")?.get(3..7)?;
    Some(
        HEADER
            + size
                .iter()
                .fold(0, |sum, byte| sum << 7 | u64::from(byte & 0x7f)),
    )
}

fn id3_timestamp(head: &[u8]) -> Option<f64> {
    let owner = head
        .windows(TIMESTAMP_OWNER.len())
        .position(|bytes| bytes == TIMESTAMP_OWNER)?;
    let ticks = head[owner + TIMESTAMP_OWNER.len()..].first_chunk()?;
    Some(u64::from_be_bytes(*ticks) as f64 / TS_CLOCK)
}

/// Whether the last packet or box is incomplete. A response without a length can end anywhere.
fn is_truncated(file: &File, bytes: &Range<u64>, container: Container) -> io::Result<bool> {
    match container {
        Container::Ts => {
            let rest = bytes.end - (bytes.end - bytes.start) % TS_PACKET..bytes.end;
            Ok(head_of(file, &rest)?.first() == Some(&TS_SYNC)
                && head_of(file, bytes)?.first() == Some(&TS_SYNC))
        }
        Container::Mp4 => {
            let mut position = bytes.start;
            let mut size = [0; 4];
            while position + 8 <= bytes.end {
                file.read_exact_at(&mut size, position)?;
                match u32::from_be_bytes(size) {
                    // A box that lasts to the end, or has a 64-bit size.
                    ..8 => return Ok(false),
                    size => position += u64::from(size),
                }
            }
            Ok(position != bytes.end)
        }
        Container::PackedAudio => Ok(false),
    }
}
