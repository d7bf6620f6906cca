//! Where the container in a file begins, and which one it is. [`file_kind`](framelane_types::file_kind)
//! recognises it; what is added here are tags and damage in front of it, and the names of kinds
//! that are known and not read.

use super::Input;
use crate::MediaError;
pub use framelane_types::file_kind::Container;
pub(super) use framelane_types::file_kind::transport_stride;
use framelane_types::file_kind::{LOOK, is_page, text};

/// Tags in front of a bare format (`ID3v2`) that are passed over; each may be followed by another.
const MAX_TAGS: usize = 16;

/// Reads the head of a file and decides; also where the container begins, behind tags.
pub(super) fn sniff(input: &mut Input) -> Result<(Container, u64), MediaError> {
    if input.length() == 0 {
        return Err(MediaError::Invalid(
            "not a media file: the file is empty".into(),
        ));
    }
    let start = behind_tags(input, 0)?;
    let head = input.available(start, LOOK as u64)?.to_vec();
    let head = head.as_slice();
    if let Some(container) = Container::of(head) {
        return Ok((container, start));
    }
    if let Some(name) = unread(head) {
        return Err(MediaError::Unsupported(format!(
            "{name} is not a supported input format"
        )));
    }
    if let Some(found) = sound_within(input, start)? {
        return Ok(found);
    }
    if start > 0 {
        // A tag is nearly always an MP3's; its reader looks for the first frame.
        return Ok((Container::Mp3, start));
    }
    let what = match text(head) {
        Some(text) if is_page(&text) => "not a media file: found a web page",
        Some(text) if is_unicode(&text) => "not a media file: found text",
        _ => "not a media file: unrecognised format",
    };
    Err(MediaError::Invalid(what.into()))
}

/// Bare MPEG audio or ADTS behind something else: half a frame where a recording was cut, zeros, a tag.
/// So many frames one behind another are no accident.
fn sound_within(input: &mut Input, start: u64) -> Result<Option<(Container, u64)>, MediaError> {
    const SEARCH: u64 = 64 * 1024;
    const FRAMES: usize = 5;
    let bytes = input.available(start, SEARCH)?;
    let size_at = |at: usize, container: Container| -> Option<usize> {
        let head = bytes.get(at..)?;
        let size = match container {
            Container::Adts => super::adts::Header::read(head)?.size,
            _ => super::mp3::Header::read(*head.first_chunk()?)?.size,
        };
        usize::try_from(size).ok().filter(|&size| size > 4)
    };
    let follow = |from: usize, container: Container| {
        let mut at = from;
        (0..FRAMES).all(|_| {
            let size = size_at(at, container);
            at += size.unwrap_or(0);
            size.is_some()
        })
    };
    let syncs = (0..bytes.len()).filter(|&at| bytes[at] == 0xff);
    for at in syncs {
        for container in [Container::Adts, Container::Mp3] {
            if follow(at, container) {
                return Ok(Some((container, start + at as u64)));
            }
        }
    }
    Ok(None)
}

/// Whether decoding `text` met nothing but UTF-8; its end may lie within a character. Other bytes
/// without control characters may be noise.
fn is_unicode(text: &str) -> bool {
    let whole = text.trim_end_matches(char::REPLACEMENT_CHARACTER);
    !whole.is_empty() && !whole.contains(char::REPLACEMENT_CHARACTER)
}

/// The name of a kind of file that is known and not read.
fn unread(head: &[u8]) -> Option<&'static str> {
    let kinds: [(&[u8], &str); 18] = [
        (
            b"\x30\x26\xb2\x75\x8e\x66\xcf\x11",
            "Advanced Systems Format (WMV, WMA)",
        ),
        (b"FLV\x01", "Flash video"),
        (b"caff", "Core Audio Format"),
        (b"riff\x2e\x91\xcf\x11", "Wave64"),
        (b".RMF", "RealMedia"),
        (b"\x06\x0e\x2b\x34", "Material Exchange Format (MXF)"),
        (b"wvpk", "WavPack"),
        (b"TTA1", "True Audio"),
        (b"MAC ", "Monkey's Audio"),
        (b"MPCK", "Musepack"),
        (b"MP+", "Musepack"),
        (b"#!AMR", "AMR"),
        (b".snd", "Sun audio"),
        (b"DKIF", "IVF"),
        (b"YUV4MPEG2", "YUV4MPEG"),
        (b"MThd", "MIDI"),
        (b"nut/multimedia container", "NUT"),
        (b"\x0b\x77", "AC-3 without a container"),
    ];
    if matches!(head, [0x56, 0xe0..=0xff, ..]) {
        return Some("AAC in LOAS");
    }
    let known = kinds.iter().find(|(magic, _)| head.starts_with(magic));
    known.map(|&(_, name)| name).or_else(|| bare_pictures(head))
}

/// The name of a stream of pictures without a container, by its first start code.
fn bare_pictures(head: &[u8]) -> Option<&'static str> {
    let code = head
        .strip_prefix(&[0, 0, 0, 1])
        .or_else(|| head.strip_prefix(&[0, 0, 1]))?;
    match code {
        [0x09 | 0x27 | 0x47 | 0x67, ..] => Some("H.264 without a container"),
        [0x40 | 0x42 | 0x46, 0x01, ..] => Some("H.265 without a container"),
        [0xb3, ..] => Some("MPEG video without a container"),
        [0xb0 | 0x00..=0x2f, ..] => Some("MPEG-4 video without a container"),
        _ => None,
    }
}

/// The offset after the `ID3v2` tags at `start`.
pub(super) fn behind_tags(input: &mut Input, mut start: u64) -> Result<u64, MediaError> {
    for _ in 0..MAX_TAGS {
        let &[b'I', b'D', b'3', _, _, flags, a, b, c, d] = input.available(start, 10)? else {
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_is_known_and_not_read_is_named() {
        for (head, name) in [
            (&b"FLV\x01\x05\0\0\0\x09"[..], "Flash video"),
            (b"caff\0\x01\0\0desc", "Core Audio Format"),
            (&[0, 0, 0, 1, 0x67, 0x64], "H.264 without a container"),
            (&[0, 0, 1, 0xb3, 0x14], "MPEG video without a container"),
            (&[0x0b, 0x77, 1, 2], "AC-3 without a container"),
        ] {
            let refused = sniff(&mut Input::from_bytes(head.to_vec())).unwrap_err();
            assert_eq!(
                refused.to_string(),
                format!("unsupported media: {name} is not a supported input format")
            );
        }
    }

    #[test]
    fn a_tag_in_front_does_not_decide_what_follows() {
        for (rest, expected) in [
            (&b"fLaC\0"[..], Container::Flac),
            (&[0xff, 0xf1, 0x50, 0x80], Container::Adts),
            (&[0xff, 0xfb, 0x90, 0x64], Container::Mp3),
            (&[0; 8], Container::Mp3),
        ] {
            let tag = [b"ID3\x04\0\0\0\0\x01\x02".as_slice(), &[7; 130], rest].concat();
            let found = sniff(&mut Input::from_bytes(tag)).expect("recognised");
            assert_eq!(found, (expected, 140));
        }
    }
}
