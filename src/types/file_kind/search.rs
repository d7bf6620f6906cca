//! Finds a container after tags or padding, and names the formats that are known and unsupported.

use std::fs::File;
use std::io::{self, Read as _, Seek as _, SeekFrom};
use std::path::Path;

use super::{Container, LOOK, adts, is_raw_pcm, mp3};

/// Bytes that are searched for audio frames.
pub const LENGTH: u64 = 64 * 1024;
/// Consecutive `ID3v2` tags that are skipped.
const MAX_TAGS: usize = 16;

/// The part of `head` in which signatures and text are recognised.
pub fn first_bytes(head: &[u8]) -> &[u8] {
    head.get(..LOOK).unwrap_or(head)
}

/// Up to [`LENGTH`] bytes that identify a file: those after its tags if they are recognised, otherwise its first.
pub fn read_head(path: &Path) -> io::Result<Vec<u8>> {
    let file = File::open(path)?;
    let read = |offset: u64, count: u64| -> io::Result<Vec<u8>> {
        let mut reader = &file;
        let mut bytes = Vec::new();
        reader.seek(SeekFrom::Start(offset))?;
        reader.take(count).read_to_end(&mut bytes)?;
        Ok(bytes)
    };
    let start = skip_tags(0, read)?;
    let head = read(start, LENGTH)?;
    if start == 0 || container(&head).is_some() || unsupported(&head).is_some() {
        return Ok(head);
    }
    read(0, LENGTH)
}

/// The offset after the `ID3v2` tags at `start`. `read` takes an offset and a maximum length.
pub fn skip_tags<E>(
    mut start: u64,
    mut read: impl FnMut(u64, u64) -> Result<Vec<u8>, E>,
) -> Result<u64, E> {
    for _ in 0..MAX_TAGS {
        let header = read(start, 10)?;
        let &[b'I', b'D', b'3', _, _, flags, a, b, c, d] = header.as_slice() else {
            break;
        };
        let size = [a, b, c, d]
            .iter()
            .fold(0_u64, |size, byte| (size << 7) | u64::from(byte & 0x7f));
        let footer = if flags & 0x10 != 0 { 10 } else { 0 };
        start += 10 + size + footer;
    }
    Ok(start)
}

/// The container in `head`, and its offset. MPEG audio and ADTS may follow padding or a partial frame.
pub fn container(head: &[u8]) -> Option<(Container, u64)> {
    /// So many consecutive frames are no accident.
    const FRAMES: usize = 5;
    if let Some(container) = Container::of(first_bytes(head)) {
        return Some((container, 0));
    }
    if unsupported(head).is_some() {
        return None;
    }
    let frame_end = |at: usize, container: Container| -> Option<usize> {
        let frame = head.get(at..)?;
        let size = match container {
            Container::Adts => adts::Header::read(frame)?.size,
            _ => mp3::Header::read(*frame.first_chunk()?)?.size,
        };
        (size > 4).then_some(at + size as usize)
    };
    for start in (0..head.len()).filter(|&at| head[at] == 0xff) {
        for container in [Container::Adts, Container::Mp3] {
            let end = (0..FRAMES).try_fold(start, |at, _| frame_end(at, container));
            if end.is_some() {
                return Some((container, start as u64));
            }
        }
    }
    None
}

macro_rules! message {
    ($name:literal) => {
        concat!($name, " is not a supported input format")
    };
    (image $name:literal) => {
        concat!($name, " images are not supported; convert the file to PNG")
    };
}

/// The error message for a format that is known and unsupported.
pub fn unsupported(head: &[u8]) -> Option<&'static str> {
    let formats: &[(&[u8], &str)] = &[
        (
            b"\x30\x26\xb2\x75\x8e\x66\xcf\x11",
            message!("Advanced Systems Format (WMV, WMA)"),
        ),
        (b"FLV\x01", message!("Flash video (FLV)")),
        (b"caff\0", message!("Core Audio Format")),
        (b"riff\x2e\x91\xcf\x11", message!("Wave64")),
        (b".RMF", message!("RealMedia")),
        (
            b"\x06\x0e\x2b\x34",
            message!("Material Exchange Format (MXF)"),
        ),
        (b"wvpk", message!("WavPack")),
        (b"TTA1", message!("True Audio")),
        (b"MAC ", message!("Monkey's Audio")),
        (b"MPCK", message!("Musepack")),
        (b"MP+", message!("Musepack")),
        (b"#!AMR", message!("AMR")),
        (b".snd", message!("Sun audio")),
        (b"DKIF", message!("IVF")),
        (b"YUV4MPEG2", message!("YUV4MPEG")),
        (b"MThd", message!("MIDI")),
        (b"nut/multimedia container", message!("NUT")),
        (b"\0\0\0\x0cJXL ", message!(image "JPEG XL")),
        (b"8BPS", message!(image "Photoshop")),
    ];
    if let Some(&(_, message)) = formats.iter().find(|(magic, _)| head.starts_with(magic)) {
        return Some(message);
    }
    match head {
        // The remaining signatures are short enough to occur as samples.
        _ if is_raw_pcm(first_bytes(head)) => None,
        [0x0b, 0x77, ..] => Some(message!("AC-3 without a container")),
        [0x56, 0xe0..=0xff, ..] => Some(message!("AAC in LOAS")),
        [0xff, 0x0a, ..] => Some(message!(image "JPEG XL")),
        [0, 0, 1, 0, 1..=0xff, 0, ..] => Some(message!(image "ICO")),
        [0, 0, 0, 1, code @ ..] | [0, 0, 1, code @ ..] => elementary_video(code),
        _ => None,
    }
}

/// The message for a video stream without a container, by its first start code.
fn elementary_video(code: &[u8]) -> Option<&'static str> {
    Some(match code {
        [0x40 | 0x42 | 0x44 | 0x46 | 0x4e, 0x01, ..] => message!("H.265 without a container"),
        [0xb3, ..] => message!("MPEG video without a container"),
        [0xb0 | 0xb6 | 0x20, ..] | [0x00..=0x1f, 0, 0, 1, ..] => {
            message!("MPEG-4 video without a container")
        }
        // A slice, SEI, a parameter set or a delimiter.
        [header @ 0..=0x7f, ..] if matches!(header & 0x1f, 1 | 5..=9) => {
            message!("H.264 without a container")
        }
        _ => return None,
    })
}
