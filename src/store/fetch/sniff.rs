//! The content type of an import or upload, by its first bytes: one of those that uploads are
//! declared with. [`file_kind`](framelane_types::file_kind) recognises containers of sound and pictures;
//! what is added here are images, fonts, colour tables and web pages, and the type's name.

use framelane_types::file_kind::{
    Container, is_ass, is_bmp, is_heif, is_page, is_svg, search, text,
};

pub use framelane_types::file_kind::LOOK;

/// What a file is by its first bytes.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Sniffed {
    /// Something that a composition may use, as this content type.
    Media(&'static str),
    /// A web page.
    Html,
    /// Anything else.
    Other,
}

/// Decides by content. The server's `content_type` and the name at the end of `path` only choose
/// between types that begin alike.
pub fn sniff(head: &[u8], content_type: Option<&str>, path: &str) -> Sniffed {
    let hint = Hint::new(content_type, path);
    let first = search::first_bytes(head);
    let as_text = text(&ascii(first)).map_or(Sniffed::Other, |text| textual(&text, &hint, first));
    match as_text {
        // Evenly spaced letters G in a text look like a transport stream.
        Sniffed::Media(_) => as_text,
        Sniffed::Html | Sniffed::Other => binary(head, &hint).map_or(as_text, Sniffed::Media),
    }
}

/// The ASCII characters of UTF-16 or of any ASCII-compatible encoding, without trailing padding.
fn ascii(head: &[u8]) -> Vec<u8> {
    let pairs = head.as_chunks::<2>().0.iter();
    let mut bytes: Vec<u8> = match head {
        // A lone byte order mark is blank text.
        [0xef, 0xbb, 0xbf] => vec![b' '],
        [0xff, 0xfe, ..] | [1..=127, 0, 1..=127, 0, ..] => pairs
            .filter(|pair| pair[1] == 0)
            .map(|pair| pair[0])
            .collect(),
        [0xfe, 0xff, ..] | [0, 1..=127, 0, 1..=127, ..] => pairs
            .filter(|pair| pair[0] == 0)
            .map(|pair| pair[1])
            .collect(),
        _ => head.to_vec(),
    };
    bytes.retain(u8::is_ascii);
    while bytes.pop_if(|byte| matches!(byte, 0 | 0x1a)).is_some() {}
    bytes
}

/// Whether a line has two timestamps, whatever arrow is between them.
fn is_cue_timing(line: &str) -> bool {
    let fields = line
        .split(['-', '>', ' '])
        .filter(|field| field.starts_with(|c: char| c.is_ascii_digit()) && field.contains(':'));
    line.starts_with(|c: char| c.is_ascii_digit() || c == '-')
        && fields.count() + usize::from(line.contains("-->")) >= 2
}

/// Declared properties of a file, used only where its bytes are ambiguous.
struct Hint {
    declared: String,
    extension: String,
}

impl Hint {
    fn new(content_type: Option<&str>, path: &str) -> Self {
        let declared = content_type.and_then(|value| value.split(';').next());
        let last = path.rsplit('/').next().unwrap_or_default();
        let extension = last.rsplit_once('.').map_or("", |(_, extension)| extension);
        Self {
            declared: declared.unwrap_or_default().trim().to_ascii_lowercase(),
            extension: extension.to_ascii_lowercase(),
        }
    }

    fn is_audio(&self) -> bool {
        self.declared.starts_with("audio/")
            || matches!(self.extension.as_str(), "m4a" | "m4b" | "aac" | "oga")
    }

    fn is_page(&self) -> bool {
        matches!(
            self.declared.as_str(),
            "text/html" | "application/xhtml+xml"
        )
    }
}

fn binary(head: &[u8], hint: &Hint) -> Option<&'static str> {
    if head.starts_with(b"RIFF") && head.get(8..12) == Some(b"WEBP") {
        return Some("image/webp");
    }
    let signatures: [(&[u8], &str); 14] = [
        // A tag is nearly always an MP3's.
        (b"ID3", "audio/mpeg"),
        // Pictures without a container: probing refuses them by name.
        (&[0, 0, 1, 0xb3], "video/mpeg"),
        (&[0xff, 0xd8, 0xff], "image/jpeg"),
        (b"\x89PNG\r\n\x1a\n", "image/png"),
        (b"GIF87a", "image/gif"),
        (b"GIF89a", "image/gif"),
        (b"II*\0", "image/tiff"),
        (b"MM\0*", "image/tiff"),
        (&[0, 1, 0, 0, 0], "font/ttf"),
        (b"true", "font/ttf"),
        (b"ttcf", "font/ttf"),
        (b"OTTO", "font/otf"),
        (b"wOFF", "font/woff"),
        (b"wOF2", "font/woff2"),
    ];
    let known = signatures.iter().find(|(start, _)| head.starts_with(start));
    if let Some((_, mime)) = known {
        return Some(mime);
    }
    if head.starts_with(b"\x1f\x8b") && is_svg(head) {
        return Some("image/svg+xml");
    }
    if is_bmp(head) {
        return Some("image/bmp");
    }
    let (container, _) = search::container(head)?;
    match container {
        Container::Avif => Some("image/avif"),
        Container::Mp4 if is_heif(head) => Some("image/heic"),
        Container::Mp4 => iso_media(head, hint),
        Container::Matroska if head.windows(4).take(64).any(|part| part == b"webm") => {
            Some("video/webm")
        }
        Container::Matroska => Some("video/x-matroska"),
        Container::Avi => Some("video/x-msvideo"),
        Container::MpegPs => Some("video/mpeg"),
        Container::MpegTs => Some("video/mp2t"),
        Container::Wav => Some("audio/wav"),
        Container::Aiff => Some("audio/aiff"),
        Container::Ogg => Some("audio/ogg"),
        Container::Mp3 => Some("audio/mpeg"),
        Container::Flac => Some("audio/flac"),
        Container::Adts => Some("audio/aac"),
    }
}

/// The type of an ISO base media file, by its brand.
fn iso_media(head: &[u8], hint: &Hint) -> Option<&'static str> {
    match head.get(4..8)? {
        b"ftyp" => {}
        b"styp" | b"moof" => return Some("video/mp4"),
        // QuickTime files older than brands.
        _ => return Some("video/quicktime"),
    }
    match head.get(8..12)? {
        b"qt  " => Some("video/quicktime"),
        b"M4A " | b"M4B " | b"M4P " | b"F4A " => Some("audio/mp4"),
        _ if hint.is_audio() => Some("audio/mp4"),
        _ => Some("video/mp4"),
    }
}

/// Classifies `head`, decoded as `text`. A long header may hide the line that identifies the file.
fn textual(text: &str, hint: &Hint, head: &[u8]) -> Sniffed {
    if is_page(text) {
        return Sniffed::Html;
    }
    let is_partial = head.len() >= LOOK;
    let text = text.trim_start();
    let lines = || {
        text.split(['\r', '\n'])
            .map(str::trim)
            .filter(|line| !line.is_empty())
    };
    let is_markup = text.starts_with('<');
    let is_lut_header = is_partial
        && !text.starts_with("#ext")
        && text.contains('#')
        && lines()
            .rev()
            .skip(1)
            .all(|line| line.starts_with('#') || line.starts_with("title"))
        && text.starts_with(['#', 't']);
    let is_blank_captions = text.is_empty() && matches!(hint.extension.as_str(), "srt" | "vtt");
    if is_svg(head) && (text.contains("<svg") || !hint.is_page()) {
        Sniffed::Media("image/svg+xml")
    } else if is_ass(text) {
        Sniffed::Media("text/x-ssa")
    } else if text.starts_with("webvtt") {
        Sniffed::Media("text/vtt")
    } else if is_lut_header
        || !is_markup
            && lines()
                .any(|line| line.starts_with("lut_3d_size") || line.starts_with("lut_1d_size"))
    {
        Sniffed::Media("application/x-cube")
    } else if is_blank_captions || !is_markup && lines().take(8).any(is_cue_timing) {
        Sniffed::Media("application/x-subrip")
    } else if hint.is_page() {
        Sniffed::Html
    } else {
        Sniffed::Other
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn ftyp(major: &[u8; 4], compatible: &[&[u8; 4]]) -> Vec<u8> {
        let length = u8::try_from(16 + 4 * compatible.len()).unwrap();
        let mut head = vec![0, 0, 0, length];
        head.extend_from_slice(b"ftyp");
        head.extend_from_slice(major);
        head.extend_from_slice(&[0; 4]);
        head.extend(compatible.iter().flat_map(|brand| brand.iter()));
        head.extend_from_slice(b"\0\0\0\x08moov");
        head
    }

    fn packets(size: usize, first: usize) -> Vec<u8> {
        let mut head = vec![0; first + size * 4];
        for n in 0..4 {
            head[first + n * size] = 0x47;
        }
        head
    }

    #[test]
    fn every_type_that_may_be_uploaded_is_recognised_by_its_bytes() {
        let mut webm = vec![0x1a, 0x45, 0xdf, 0xa3, 0x9f, 0x42, 0x82, 0x84];
        webm.extend_from_slice(b"webm");
        let cases: Vec<(Vec<u8>, &str)> = vec![
            (ftyp(b"isom", &[b"mp41"]), "video/mp4"),
            (ftyp(b"qt  ", &[]), "video/quicktime"),
            (b"\0\0\0\x08wide\0\0\0\0mdat".to_vec(), "video/quicktime"),
            (webm, "video/webm"),
            (
                b"\x1a\x45\xdf\xa3\x42\x82\x88matroska".to_vec(),
                "video/x-matroska",
            ),
            (b"RIFF\0\0\0\0AVI LIST".to_vec(), "video/x-msvideo"),
            (vec![0, 0, 1, 0xba, 0x44], "video/mpeg"),
            (packets(188, 0), "video/mp2t"),
            (packets(192, 4), "video/mp2t"),
            (vec![0xff, 0xfb, 0x90, 0x64], "audio/mpeg"),
            (b"ID3\x04\0".to_vec(), "audio/mpeg"),
            (ftyp(b"M4A ", &[b"isom"]), "audio/mp4"),
            (b"RIFF\0\0\0\0WAVEfmt ".to_vec(), "audio/wav"),
            (vec![0xff, 0xf1, 0x50, 0x80], "audio/aac"),
            (b"fLaC\0".to_vec(), "audio/flac"),
            (b"OggS\0".to_vec(), "audio/ogg"),
            (vec![0xff, 0xd8, 0xff, 0xe0], "image/jpeg"),
            (b"\x89PNG\r\n\x1a\n\0".to_vec(), "image/png"),
            (b"RIFF\0\0\0\0WEBPVP8 ".to_vec(), "image/webp"),
            (b"GIF89a\0".to_vec(), "image/gif"),
            (b"II*\0\x08".to_vec(), "image/tiff"),
            (b"MM\0*\0".to_vec(), "image/tiff"),
            (ftyp(b"avif", &[b"mif1"]), "image/avif"),
            (ftyp(b"mif1", &[b"miaf", b"avif"]), "image/avif"),
            (
                b"<svg xmlns='http://www.w3.org/2000/svg'/>".to_vec(),
                "image/svg+xml",
            ),
            (
                b"<?xml version='1.0'?>\n<!-- made -->\n<!DOCTYPE svg PUBLIC 'x' 'y'>\n<svg>"
                    .to_vec(),
                "image/svg+xml",
            ),
            (ftyp(b"heic", &[b"mif1"]), "image/heic"),
            (b"ttcf\0\x01".to_vec(), "font/ttf"),
            (b"<!-- caf\xe9 --><svg>".to_vec(), "image/svg+xml"),
            (
                "\u{feff}<!-- “ --><svg>"
                    .encode_utf16()
                    .flat_map(u16::to_be_bytes)
                    .collect(),
                "image/svg+xml",
            ),
            (
                b"# \xa9\rLUT_3D_SIZE 2\r\x1a".to_vec(),
                "application/x-cube",
            ),
            (b"# terms\n".repeat(LOOK / 8), "application/x-cube"),
            (
                b"1\r00:00:01,000 -> 00:00:02,000\rx".to_vec(),
                "application/x-subrip",
            ),
            (vec![0, 1, 0, 0, 0, 0x12], "font/ttf"),
            (b"true\0".to_vec(), "font/ttf"),
            (b"OTTO\0".to_vec(), "font/otf"),
            (b"wOFF\0".to_vec(), "font/woff"),
            (b"wOF2\0".to_vec(), "font/woff2"),
            (
                b"# made\nTITLE \"x\"\nLUT_3D_SIZE 33\n0 0 0".to_vec(),
                "application/x-cube",
            ),
            (
                b"\xef\xbb\xbfWEBVTT\n\n00:00.000 --> 00:01.000\nx".to_vec(),
                "text/vtt",
            ),
            (
                b"1\r\n00:00:00,000 --> 00:00:01,000\r\nx".to_vec(),
                "application/x-subrip",
            ),
        ];
        for (head, expected) in cases {
            // The declared type does not count.
            for declared in [None, Some("text/html"), Some("application/octet-stream")] {
                let expected = Sniffed::Media(expected);
                assert_eq!(
                    sniff(&head, declared, "/page.html"),
                    expected,
                    "{head:02x?} {declared:?}"
                );
            }
        }
    }

    #[test]
    fn pages_are_distinguished_from_other_files() {
        let cases: [(&[u8], Option<&str>, Sniffed); 10] = [
            (b"\n<!DOCTYPE HTML>\n<html>", None, Sniffed::Html),
            (
                b"\xef\xbb\xbf<html lang=en>",
                Some("video/mp4"),
                Sniffed::Html,
            ),
            (b"<!-- hello --><html>", None, Sniffed::Html),
            (
                b"<div>part of a page",
                Some("text/html; charset=utf-8"),
                Sniffed::Html,
            ),
            (b"<div>part of a page", None, Sniffed::Other),
            (
                b"#EXTM3U\nhttp://example.com/",
                Some("video/mp4"),
                Sniffed::Other,
            ),
            (b"%PDF-1.7\n", None, Sniffed::Other),
            (b"\xff\xfe<\0h\0", None, Sniffed::Other),
            (
                b"\xff\xfe0\0:\x000\0 \0-\0-\0>\0",
                None,
                Sniffed::Media("application/x-subrip"),
            ),
            (b"", Some("video/mp4"), Sniffed::Other),
        ];
        for (head, declared, expected) in cases {
            assert_eq!(sniff(head, declared, "/a.mp4"), expected, "{head:02x?}");
        }
    }

    #[test]
    fn a_long_leading_comment_is_svg_unless_served_as_a_page() {
        let head = format!("{:LOOK$}", "<?xml version='1.0'?><!-- licence");
        assert_eq!(
            sniff(head.as_bytes(), None, ""),
            Sniffed::Media("image/svg+xml")
        );
        assert_eq!(sniff(head.as_bytes(), Some("text/html"), ""), Sniffed::Html);
    }

    #[test]
    fn types_that_begin_alike_follow_the_declaration() {
        let head = ftyp(b"isom", &[b"mp42"]);
        for (declared, path, expected) in [
            (Some("audio/mp4"), "/a", "audio/mp4"),
            (None, "/song.M4A", "audio/mp4"),
            (Some("image/png"), "/a.png", "video/mp4"),
        ] {
            assert_eq!(
                sniff(&head, declared, path),
                Sniffed::Media(expected),
                "{path}"
            );
        }
    }
}
