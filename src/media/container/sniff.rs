//! Where the container in a file begins, and which one it is. Uploads and imports use the same [`search`].

use super::Input;
use crate::MediaError;
pub use framelane_types::file_kind::Container;
pub(super) use framelane_types::file_kind::transport_stride;
use framelane_types::file_kind::{LOOK, is_page, search, text};

/// Reads the head of a file and decides; also where the container begins, behind tags.
pub(super) fn sniff(input: &mut Input) -> Result<(Container, u64), MediaError> {
    if input.length() == 0 {
        return Err(MediaError::Invalid(
            "not a media file: the file is empty".into(),
        ));
    }
    let start = behind_tags(input, 0)?;
    // An excerpt may lack the bytes of the longer search.
    if let Some(container) = Container::of(input.available(start, LOOK as u64)?) {
        return Ok((container, start));
    }
    let head = input.available(start, search::LENGTH)?;
    if let Some((container, offset)) = search::container(head) {
        return Ok((container, start + offset));
    }
    if let Some(message) = search::unsupported(head) {
        return Err(MediaError::Unsupported(message.into()));
    }
    if start > 0 {
        // A tag is nearly always an MP3's; its reader looks for the first frame.
        return Ok((Container::Mp3, start));
    }
    let what = match text(search::first_bytes(head)) {
        Some(text) if is_page(&text) => "not a media file: found a web page",
        Some(text) if is_unicode(&text) => "not a media file: found text",
        _ => "not a media file: unrecognised format",
    };
    Err(MediaError::Invalid(format!(
        "{what}; use MP4, MOV, MKV, WebM, AVI, TS, MPG, MP3, AAC, M4A, WAV, AIFF, FLAC or Ogg"
    )))
}

/// Whether decoding `text` met nothing but UTF-8; its end may lie within a character. Other bytes
/// without control characters may be noise.
fn is_unicode(text: &str) -> bool {
    let whole = text.trim_end_matches(char::REPLACEMENT_CHARACTER);
    !whole.is_empty() && !whole.contains(char::REPLACEMENT_CHARACTER)
}

/// The offset after the `ID3v2` tags at `start`.
pub(super) fn behind_tags(input: &mut Input, start: u64) -> Result<u64, MediaError> {
    search::skip_tags(start, |offset, count| {
        input.available(offset, count).map(<[u8]>::to_vec)
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_is_known_and_not_read_is_named() {
        for (head, name) in [
            (&b"FLV\x01\x05\0\0\0\x09"[..], "Flash video (FLV)"),
            (&[0, 0, 0, 1, 0x06, 0x05], "H.264 without a container"),
            (&[0, 0, 0, 1, 0x21, 0x9a], "H.264 without a container"),
            (&[0, 0, 0, 1, 0x4e, 0x01], "H.265 without a container"),
            (
                &[0, 0, 1, 0, 0, 0, 1, 0x20],
                "MPEG-4 video without a container",
            ),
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
