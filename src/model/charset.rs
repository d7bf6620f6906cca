//! Decodes text files that do not declare their encoding.

use chardetng::{EncodingDetector, Iso2022JpDetection, Utf8Detection};
use encoding_rs::{Encoding, UTF_8, UTF_16BE, UTF_16LE, WINDOWS_1252};

/// With fewer non-ASCII bytes, Windows-1252 is more likely than the detector's guess.
const MIN_EVIDENCE: usize = 6;
/// Bytes given to the detector, which is slow.
const MAX_SAMPLE: usize = 64 << 10;

/// A decoded text file.
#[derive(Debug)]
pub struct Decoded {
    /// The text with LF line ends, without byte order marks, invalid bytes or trailing padding.
    pub text: String,
    /// The name of the encoding, if it is an uncertain guess.
    pub guessed: Option<&'static str>,
    /// The number of the first line with invalid bytes.
    pub damaged_line: Option<usize>,
}

/// Decodes UTF-8, UTF-16 or a legacy encoding. Returns `None` for binary data.
pub fn decode(bytes: &[u8]) -> Option<Decoded> {
    let (encoding, is_guess) = detect(bytes);
    decode_as(bytes, encoding, is_guess)
}

pub(crate) fn decode_as(
    bytes: &[u8],
    encoding: &'static Encoding,
    is_guess: bool,
) -> Option<Decoded> {
    let (text, has_errors) = encoding.decode_without_bom_handling(bytes);
    let text = text.trim_end_matches(['\0', '\x1a']);
    if text.contains('\0') {
        return None;
    }
    // CR CR LF results from writing CRLF in text mode on Windows.
    let text = text.replace("\r\r\n", "\n").replace("\r\n", "\n");
    let text = text.replace('\r', "\n");
    let is_invalid = |c| has_errors && c == char::REPLACEMENT_CHARACTER;
    let damaged = text
        .lines()
        .position(|line| has_errors && line.contains(is_invalid));
    Some(Decoded {
        text: text.replace(|c| c == '\u{feff}' || is_invalid(c), ""),
        guessed: is_guess.then(|| encoding.name()),
        damaged_line: damaged.map(|index| index + 1),
    })
}

/// Returns the encoding, and whether it is uncertain.
fn detect(bytes: &[u8]) -> (&'static Encoding, bool) {
    match bytes {
        [0xff, 0xfe, ..] | [1..=127, 0, 1..=127, 0, ..] => return (UTF_16LE, false),
        [0xfe, 0xff, ..] | [0, 1..=127, 0, 1..=127, ..] => return (UTF_16BE, false),
        _ if bytes.starts_with(b"\xef\xbb\xbf") || is_mostly_utf8(bytes) => return (UTF_8, false),
        _ => {}
    }
    let lines = bytes.split_inclusive(|byte| *byte == b'\n');
    let lines = lines.filter(|line| !line.is_ascii());
    let sample: Vec<u8> = lines.flatten().copied().take(MAX_SAMPLE).collect();
    let mut detector = EncodingDetector::new(Iso2022JpDetection::Deny);
    detector.feed(&sample, false);
    let guess = detector.guess(None, Utf8Detection::Deny);
    let evidence = sample.iter().filter(|byte| !byte.is_ascii()).count();
    let encoding = if evidence < MIN_EVIDENCE {
        WINDOWS_1252
    } else {
        guess
    };
    (encoding, guess != WINDOWS_1252)
}

fn is_mostly_utf8(bytes: &[u8]) -> bool {
    if str::from_utf8(bytes).is_ok() {
        return true;
    }
    let (mut valid, mut invalid) = (0, 0);
    for line in bytes.split(|byte| b"\r\n".contains(byte)) {
        for chunk in line.utf8_chunks() {
            valid += chunk.valid().chars().filter(|c| !c.is_ascii()).count();
            invalid += usize::from(!chunk.invalid().is_empty());
        }
        // Speech recognisers split accents, punctuation and emoji between cues. That outweighs the fragments.
        if matches!(
            line,
            [.., 0..=127, 0xc3] | [.., 0xe2, 0x80] | [.., 0xf0, 0x9f] | [.., 0xf0, 0x9f, _]
        ) {
            valid += 3;
        }
    }
    valid >= invalid
}
