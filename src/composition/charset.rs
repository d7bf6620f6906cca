//! Turns the bytes of a file into text.

use std::borrow::Cow;

use chardetng::{EncodingDetector, Iso2022JpDetection, Utf8Detection};
use encoding_rs::Encoding;
pub use encoding_rs::{UTF_8, WINDOWS_1252};

/// With fewer non-ASCII bytes, the detector reads `£5` and `Hélène` as Windows-1250.
const MIN_EVIDENCE: usize = 6;
/// Bytes given to the detector, which is slow.
const MAX_SAMPLE: usize = 64 << 10;

/// Decodes by the byte order mark, the `declared` encoding or a guess, in that order. Returns the text, its encoding,
/// and whether invalid bytes were replaced.
pub fn decode<'a>(
    bytes: &'a [u8],
    declared: Option<&'static Encoding>,
) -> (Cow<'a, str>, &'static Encoding, bool) {
    let marked = Encoding::for_bom(bytes).map(|(encoding, _)| encoding);
    let encoding = marked.or(declared).unwrap_or_else(|| guess(bytes));
    encoding.decode(bytes)
}

fn guess(bytes: &[u8]) -> &'static Encoding {
    if is_mostly_utf8(bytes) {
        return UTF_8;
    }
    let lines = bytes.split_inclusive(|byte| *byte == b'\n');
    let lines = lines.filter(|line| !line.is_ascii());
    let sample: Vec<u8> = lines.flatten().copied().take(MAX_SAMPLE).collect();
    if sample.iter().filter(|byte| !byte.is_ascii()).count() < MIN_EVIDENCE {
        return WINDOWS_1252;
    }
    let mut detector = EncodingDetector::new(Iso2022JpDetection::Deny);
    detector.feed(&sample, false);
    detector.guess(None, Utf8Detection::Deny)
}

/// The detector takes one invalid byte for proof of a code page, but whisper.cpp splits characters between cues.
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
        // The start of an accented letter, a punctuation mark or an emoji outweighs its fragments.
        if matches!(
            line,
            [.., 0..=127, 0xc3] | [.., 0xe2, 0x80] | [.., 0xf0, 0x9f] | [.., 0xf0, 0x9f, _]
        ) {
            valid += 3;
        }
    }
    valid >= invalid
}

/// A file has NUL characters.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("the file is binary, or UTF-16 without a byte order mark")]
pub struct NotText;

/// A decoded text file.
#[derive(Debug)]
pub struct TextFile {
    /// The text with LF line ends, without byte order marks, invalid bytes or trailing padding.
    pub text: String,
    /// The code page, if one was guessed.
    pub guessed: Option<&'static Encoding>,
    /// The number of the first line with invalid bytes.
    pub damaged_line: Option<usize>,
}

impl TextFile {
    /// Reads `bytes` with [`decode`].
    ///
    /// # Errors
    /// When they are no text.
    pub fn read(bytes: &[u8], declared: Option<&'static Encoding>) -> Result<Self, NotText> {
        let (text, encoding, has_errors) = decode(bytes, declared);
        let text = text.trim_end_matches(['\0', '\x1a']);
        if text.contains('\0') {
            return Err(NotText);
        }
        // CR CR LF results from writing CRLF in text mode on Windows.
        let text = text.replace("\r\r\n", "\n").replace("\r\n", "\n");
        let text = text.replace('\r', "\n");
        let is_invalid = |c| has_errors && c == char::REPLACEMENT_CHARACTER;
        let damaged = text
            .lines()
            .position(|line| has_errors && line.contains(is_invalid));
        let is_guess = declared.is_none() && encoding.output_encoding() != UTF_8;
        Ok(Self {
            text: text.replace(|c| c == '\u{feff}' || is_invalid(c), ""),
            guessed: is_guess.then_some(encoding),
            damaged_line: damaged.map(|index| index + 1),
        })
    }

    /// The name of a guessed code page other than Windows-1252, which is the likeliest by far.
    pub fn uncertain_encoding(&self) -> Option<&'static str> {
        let uncertain = self.guessed.filter(|encoding| *encoding != WINDOWS_1252);
        uncertain.map(Encoding::name)
    }
}

#[cfg(test)]
mod tests {
    use encoding_rs::WINDOWS_1250;

    use super::*;

    #[test]
    fn short_western_texts_and_polish_are_read_right() {
        for (encoding, text) in [
            (WINDOWS_1252, "price\n£5"),
            (WINDOWS_1252, "name\nHélène"),
            (WINDOWS_1250, "Cześć, jak się masz? Zażółć gęślą jaźń."),
        ] {
            let file = TextFile::read(&encoding.encode(text).0, None).unwrap();
            assert_eq!((&*file.text, file.guessed), (text, Some(encoding)));
        }
    }

    #[test]
    fn a_character_that_is_split_between_cues_leaves_the_others() {
        for (bytes, text) in [
            (&b"caf\xc3\n\n\xa9 noir"[..], "caf\n\n noir"),
            (
                b"\xe4\xbd\xa0\xe5\xa5\xbd\xe4\xb8\n\n\x96\xe7\x95\x8c",
                "你好\n\n界",
            ),
        ] {
            let file = TextFile::read(bytes, None).unwrap();
            assert_eq!((&*file.text, file.damaged_line), (text, Some(1)));
        }
    }

    #[test]
    fn a_byte_order_mark_overrides_a_declaration_and_utf16_needs_one() {
        let wide = |text: &str| Vec::from_iter(text.encode_utf16().flat_map(u16::to_le_bytes));
        for bytes in [wide("\u{feff}été"), "\u{feff}été".into()] {
            let file = TextFile::read(&bytes, Some(WINDOWS_1252)).unwrap();
            assert_eq!((&*file.text, file.guessed), ("été", None));
        }
        assert_eq!(TextFile::read(&wide("été"), None).unwrap_err(), NotText);
    }
}
