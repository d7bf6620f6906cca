//! What a file is by its first bytes: file names and declared types are not believed.
//!
//! The one recogniser of media: imports find their content type with it, and the reader of
//! containers its format. Written by hand because the crate `infer` knows neither transport
//! streams nor RF64, AIFF-C and most headers of MPEG audio.

pub mod adts;
pub mod mp3;
pub mod search;

/// The remedy for a file that is not recognised. It is short, because the state truncates messages at 192 bytes.
pub const SUPPORTED: &str = "use MP4, MOV, MKV, WebM, AVI, TS, MPG, MP3, AAC, M4A, WAV, AIFF, FLAC, Ogg, PNG, JPEG, WebP, GIF, \
    TIFF, BMP, AVIF, HEIC or SVG";

/// Bytes of a file's begin that are worth looking at.
pub const LOOK: usize = 4096;

/// The containers that are read.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum Container {
    /// ISO base media and `QuickTime`.
    Mp4,
    /// A picture in an ISO base media file, coded as AV1.
    Avif,
    /// Matroska and `WebM`.
    Matroska,
    /// RIFF AVI.
    Avi,
    /// MPEG program stream.
    MpegPs,
    /// MPEG transport stream.
    MpegTs,
    /// RIFF WAVE, RF64 too.
    Wav,
    /// AIFF and AIFF-C.
    Aiff,
    /// Ogg, whatever is in it.
    Ogg,
    /// Bare MPEG audio.
    Mp3,
    /// Bare FLAC.
    Flac,
    /// Bare AAC with ADTS headers.
    Adts,
}

impl Container {
    /// Its name in the API.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Mp4 => "mp4",
            Self::Avif => "avif",
            Self::Matroska => "matroska",
            Self::Avi => "avi",
            Self::MpegPs => "mpeg-ps",
            Self::MpegTs => "mpeg-ts",
            Self::Wav => "wav",
            Self::Aiff => "aiff",
            Self::Ogg => "ogg",
            Self::Mp3 => "mp3",
            Self::Flac => "flac",
            Self::Adts => "aac",
        }
    }

    /// The container that begins with `head`. Tags in front of it (`ID3v2`) are not passed over.
    #[must_use]
    pub fn of(head: &[u8]) -> Option<Self> {
        let at =
            |offset: usize, what: &[u8]| head.get(offset..).is_some_and(|h| h.starts_with(what));
        let boxes: [&[u8]; 9] = [
            b"ftyp", b"moov", b"mdat", b"free", b"skip", b"wide", b"pnot", b"styp", b"moof",
        ];
        if is_avif(head) {
            return Some(Self::Avif);
        }
        if boxes.iter().any(|kind| at(4, kind)) {
            return Some(Self::Mp4);
        }
        if at(0, b"RIFF") || at(0, b"RF64") || at(0, b"BW64") {
            return match head.get(8..12) {
                Some(b"AVI ") => Some(Self::Avi),
                Some(b"WAVE") => Some(Self::Wav),
                _ => None,
            };
        }
        if at(0, b"FORM") {
            return match head.get(8..12) {
                Some(b"AIFF" | b"AIFC") => Some(Self::Aiff),
                _ => None,
            };
        }
        let signatures: [(&[u8], Self); 4] = [
            (&[0x1a, 0x45, 0xdf, 0xa3], Self::Matroska),
            (b"OggS", Self::Ogg),
            (b"fLaC", Self::Flac),
            (&[0, 0, 1, 0xba], Self::MpegPs),
        ];
        let known = signatures.iter().find(|(start, _)| at(0, start));
        let known = known.map(|&(_, container)| container);
        let transport = || transport_stride(head).map(|_| Self::MpegTs);
        known.or_else(transport).or_else(|| bare_sound(head))
    }
}

/// Whether an ISO base media file is a picture coded as AV1, by its brands.
fn is_avif(head: &[u8]) -> bool {
    let (Some(length), Some(b"ftyp"), Some(major)) =
        (head.first_chunk::<4>(), head.get(4..8), head.get(8..12))
    else {
        return false;
    };
    let length = usize::try_from(u32::from_be_bytes(*length)).unwrap_or(usize::MAX);
    let compatible = head.get(16..length.min(head.len())).unwrap_or_default();
    let is_picture = matches!(major, b"avif" | b"avis" | b"mif1" | b"msf1");
    is_picture && (major.starts_with(b"avi") || compatible.chunks(4).any(|one| one == b"avif"))
}

/// Whether a file is a HEIF image other than AVIF, such as HEIC.
#[must_use]
pub fn is_heif(head: &[u8]) -> bool {
    let brand = head.get(4..12).and_then(|kind| kind.strip_prefix(b"ftyp"));
    matches!(
        brand,
        Some(b"mif1" | b"msf1" | b"heic" | b"heix" | b"heim" | b"heis" | b"hevc")
    ) && !is_avif(head)
}

/// Whether a file is a BMP image. The length of its second header distinguishes it from text.
#[must_use]
pub fn is_bmp(head: &[u8]) -> bool {
    head.starts_with(b"BM") && matches!(head.get(14..18), Some([12..=124, 0, 0, 0]))
}

/// Up to `max` bytes of the content of a gzip file, as far as `bytes` has them. `None`: it is not gzip.
#[must_use]
pub fn gunzipped(bytes: &[u8], max: u64) -> Option<Vec<u8>> {
    use std::io::Read as _;
    bytes.starts_with(b"\x1f\x8b").then(|| {
        let mut content = Vec::new();
        // A file's head ends in an error, and the content's parser reports a truncated file.
        let _ = flate2::read::GzDecoder::new(bytes)
            .take(max)
            .read_to_end(&mut content);
        content
    })
}

/// Whether a file is an SVG, in any encoding, or an SVGZ. A prologue that fills all of `head` counts as one.
#[must_use]
pub fn is_svg(head: &[u8]) -> bool {
    let content = gunzipped(head, LOOK as u64);
    let head = content.as_deref().unwrap_or(head);
    // Markup is ASCII: this drops byte order marks and the high bytes of UTF-16.
    let ascii = head
        .iter()
        .take(LOOK)
        .filter(|byte| (1..128).contains(*byte));
    let text: String = ascii
        .map(|byte| char::from(byte.to_ascii_lowercase()))
        .collect();
    let (text, body) = (text.trim_start(), without_prologue(&text));
    let is_cut = head.len() >= LOOK
        && text.starts_with('<')
        && (body.len() < "<!doctype svg".len() || body.starts_with("<!"));
    let is_xml = text.starts_with("<?xml") || text.starts_with("<!");
    !is_page(text) && (body.starts_with("<svg") || is_xml && (is_cut || body.contains("<svg")))
}

/// Whether a text has ASS or SSA subtitles.
#[must_use]
pub fn is_ass(text: &str) -> bool {
    let mut lines = text.lines().map(str::trim).filter(|line| !line.is_empty());
    let first = lines
        .find(|line| !line.starts_with([';', '`']))
        .unwrap_or_default();
    ["[script info]", "[events]"]
        .iter()
        .any(|section| first.eq_ignore_ascii_case(section))
}

/// Bytes from packet to packet and the first sync byte, of a transport stream.
#[must_use]
pub fn transport_stride(head: &[u8]) -> Option<(usize, usize)> {
    [188, 192, 204].into_iter().find_map(|stride| {
        (0..stride)
            .find(|&first| (0..4).all(|n| head.get(first + n * stride) == Some(&0x47)))
            .map(|first| (stride, first))
    })
}

/// Sound without a container, by the header of its first frame.
fn bare_sound(head: &[u8]) -> Option<Container> {
    match head {
        // The byte order mark of UTF-16.
        [0xff, 0xfe, ..] => None,
        // A first sample of -1.
        [0xff, 0xff, ..] if is_raw_pcm(head) => None,
        // ADTS: 12 sync bits, layer 0.
        [0xff, second, ..] if second & 0xf6 == 0xf0 => Some(Container::Adts),
        // MPEG audio: 11 sync bits, a valid version, layer 3, 2 or 1, a valid rate.
        [0xff, second, third, ..]
            if second & 0xe0 == 0xe0
                && second & 0x18 != 0x08
                && second & 0x06 != 0
                && third & 0xf0 != 0xf0
                && third & 0x0c != 0x0c =>
        {
            Some(Container::Mp3)
        }
        _ => None,
    }
}

/// Whether `head` reads as a waveform of 16-bit little-endian samples, mono or stereo. Headers and compressed data jump.
fn is_raw_pcm(head: &[u8]) -> bool {
    let samples: Vec<i16> = head
        .as_chunks()
        .0
        .iter()
        .map(|bytes| i16::from_le_bytes(*bytes))
        .collect();
    let is_smooth = |channels: usize| {
        samples
            .windows(channels + 1)
            .all(|near| near[0].abs_diff(near[channels]) < 12_000)
    };
    samples.len() >= 256 && (is_smooth(1) || is_smooth(2))
}

/// `head` as text, if it is some: without its byte order mark, lower case.
#[must_use]
pub fn text(head: &[u8]) -> Option<String> {
    let head = head.strip_prefix(b"\xef\xbb\xbf").unwrap_or(head);
    // Text in old encodings is no UTF-8, but has no control bytes in any of them.
    let printable = |byte: &u8| *byte >= 0x20 || b"\t\r\n\x0c\x1b".contains(byte);
    (!head.is_empty() && head.iter().all(printable))
        .then(|| String::from_utf8_lossy(head).to_ascii_lowercase())
}

/// Names an unsupported format, or a file that is often mistaken for media and what to use instead.
#[must_use]
pub fn mistaken(head: &[u8]) -> Option<&'static str> {
    let head = search::first_bytes(head);
    if let Some(message) = search::unsupported(head) {
        return Some(message);
    }
    if let Some(message) = wrapped(head) {
        return Some(message);
    }
    if head.starts_with(b"%PDF") {
        return Some("the file is a PDF; export the page as PNG or SVG");
    }
    if head.starts_with(b"PK\x03\x04") {
        return Some(zipped(head));
    }
    let Some(text) = text(head) else {
        return is_raw_pcm(head).then_some(
            "the file has no header and looks like raw PCM audio; ask its producer for WAV, or convert it \
             (ffmpeg -f s16le -ar RATE -ac CHANNELS -i FILE audio.wav)",
        );
    };
    let body = without_prologue(&text);
    Some(if body.starts_with("#extm3u") {
        "the file is an HLS playlist; use POST /v1/imports with its URL, or a single file such as an MP4 (ffmpeg -i URL -c copy video.mp4)"
    } else if body.starts_with("<mpd") {
        "the file is a DASH manifest; use a single file such as an MP4 (ffmpeg -i URL -c copy video.mp4)"
    } else if body.starts_with("<tt ") {
        "the file has TTML subtitles; convert them to SRT or WebVTT"
    } else if body.starts_with('{')
        && (body.contains("\"fr\"") && body.contains("\"op\"") || body.contains("\"ddd\""))
    {
        "the file is a Lottie animation; export it as WebM with alpha, GIF or APNG"
    } else if is_page(&text) {
        "the file is an HTML web page; use a direct link to the file, or POST /v1/imports for a video page"
    } else if !body.starts_with('<') && body.contains("@font-face") {
        "the file is a CSS stylesheet; use the font file in its `src: url(...)` as font_url"
    } else {
        return None;
    })
}

/// The message for a ZIP archive. Office documents are such archives, which the name of their first entry reveals.
fn zipped(head: &[u8]) -> &'static str {
    const NAME_OFFSET: usize = 30;
    const OFFICE_ENTRIES: [&[u8]; 5] = [
        b"[Content_Types].xml",
        b"_rels/",
        b"docProps/",
        b"xl/",
        b"mimetypeapplication/vnd.oasis.opendocument",
    ];
    let name = head.get(NAME_OFFSET..).unwrap_or_default();
    if OFFICE_ENTRIES.iter().any(|entry| name.starts_with(entry)) {
        "the file is a workbook or another office document; use an image, video or audio file, or start a batch from the workbook"
    } else {
        "the file is a ZIP archive; extract it and use the file inside"
    }
}

/// The message for a file that its HTTP client has encoded.
fn wrapped(head: &[u8]) -> Option<&'static str> {
    let start = String::from_utf8_lossy(&head[..head.len().min(256)]).to_ascii_lowercase();
    let start = start.trim_start_matches(['"', '\r', '\n']);
    let is_base64 = |byte: u8| byte.is_ascii_alphanumeric() || b"+/=\r\n".contains(&byte);
    if start.starts_with("--") && start.contains("content-disposition: form-data") {
        Some(
            "the file was sent as a multipart form; send its bytes as the whole body (curl -T FILE, or a binary body in n8n)",
        )
    } else if start.starts_with("data:") && start.contains(";base64,")
        || start.len() >= 64 && start.bytes().all(is_base64)
    {
        Some(
            "the file is Base64 text; decode it, and send its bytes as the whole body (curl -T FILE)",
        )
    } else {
        None
    }
}

/// Whether lower-case text is the begin of a web page.
#[must_use]
pub fn is_page(text: &str) -> bool {
    let opens = [
        "<!doctype html",
        "<html",
        "<head",
        "<body",
        "<script",
        "<title",
        "<meta",
    ];
    let body = without_prologue(text);
    opens.iter().any(|tag| body.starts_with(tag))
}

/// What comes after white space, comments and an XML declaration; an SVG's own doctype too.
#[must_use]
pub fn without_prologue(mut text: &str) -> &str {
    loop {
        text = text.trim_start();
        let skipped = [("<!--", "-->"), ("<?", "?>"), ("<!doctype svg", ">")]
            .into_iter()
            .find_map(|(open, close)| text.strip_prefix(open)?.split_once(close));
        match skipped {
            Some((_, rest)) => text = rest,
            None => return text,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_form_and_base64_are_named() {
        let base64 = "AAAAIGZ0eXBpc29t".repeat(9);
        for (head, named) in [
            (
                "--x\r\nContent-Disposition: form-data; name=\"file\"\r\n\r\n\0\0\0 ftypisom",
                "multipart form",
            ),
            (&base64, "Base64"),
            ("data:video/mp4;base64,AAAAIGZ0", "Base64"),
        ] {
            assert!(mistaken(head.as_bytes()).unwrap().contains(named), "{head}");
        }
        assert_eq!(mistaken("plain words ".repeat(9).as_bytes()), None);
    }

    #[test]
    fn an_office_document_is_not_called_an_archive() {
        for (first_entry, named) in [
            ("[Content_Types].xml", "workbook"),
            ("docProps/app.xml", "workbook"),
            ("xl/drawings/drawing1.xml", "workbook"),
            ("photos/1.jpg", "ZIP archive"),
        ] {
            let head = [b"PK\x03\x04".as_slice(), &[0; 26], first_entry.as_bytes()].concat();
            assert!(mistaken(&head).unwrap().contains(named), "{first_entry}");
        }
    }

    #[test]
    fn containers_are_recognised_by_their_first_bytes() {
        let packets = |stride: usize, first: usize| {
            let mut head = vec![0_u8; first + stride * 4];
            for n in 0..4 {
                head[first + n * stride] = 0x47;
            }
            head
        };
        let (plain, stamped) = (packets(188, 0), packets(192, 4));
        let cases: [(&[u8], Option<Container>); 19] = [
            (b"\0\0\0\x20ftypisom", Some(Container::Mp4)),
            (b"\0\0\0\x14ftypavif\0\0\0\0mif1", Some(Container::Avif)),
            (b"\0\0\0\x14ftypmif1\0\0\0\0avif", Some(Container::Avif)),
            (&[0x1a, 0x45, 0xdf, 0xa3, 1], Some(Container::Matroska)),
            (b"RIFF\0\0\0\0AVI LIST", Some(Container::Avi)),
            (b"RIFF\0\0\0\0WAVEfmt ", Some(Container::Wav)),
            (b"RIFF\0\0\0\0WEBPVP8 ", None),
            (b"FORM\0\0\0\0AIFFCOMM", Some(Container::Aiff)),
            (b"OggS\0", Some(Container::Ogg)),
            (b"fLaC\0", Some(Container::Flac)),
            (&[0, 0, 1, 0xba, 0x44], Some(Container::MpegPs)),
            (&[0xff, 0xfb, 0x90, 0x64], Some(Container::Mp3)),
            (&[0xff, 0xf1, 0x50, 0x80], Some(Container::Adts)),
            (&plain, Some(Container::MpegTs)),
            (&stamped, Some(Container::MpegTs)),
            (b"\xff\xfea\0b\0", None),
            (b"\x89PNG\r\n\x1a\n", None),
            (b"#EXTM3U\nhttp://example.com/", None),
            (b"", None),
        ];
        for (head, expected) in cases {
            assert_eq!(Container::of(head), expected, "{head:02x?}");
        }
    }

    #[test]
    fn pages_are_text_that_opens_like_one() {
        for (head, expected) in [
            (&b"\n<!DOCTYPE HTML>\n<html>"[..], Some(true)),
            (b"\xef\xbb\xbf<html lang=en>", Some(true)),
            (b"<!-- hello --><BODY>", Some(true)),
            (b"<?xml version='1.0'?><svg>", Some(false)),
            (b"caf\xe9", Some(false)),
            (b"\xff\xfe<\0h\0", None),
            (b"", None),
        ] {
            let found = text(head).map(|text| is_page(&text));
            assert_eq!(found, expected, "{head:02x?}");
        }
    }
}
