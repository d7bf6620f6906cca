//! Removes the markup of an SRT or `WebVTT` cue.

use super::time;
use crate::sources::cue::Piece;

/// Bytes of the longest tag.
const MAX_TAG: usize = 512;
/// Tags of SRT, `WebVTT` and HTML. Other words in angle brackets are dialogue, such as `<inaudible>`.
const TAGS: [&str; 24] = [
    "a", "b", "big", "br", "c", "center", "div", "em", "font", "i", "lang", "p", "rb", "rp", "rt",
    "ruby", "s", "small", "span", "strong", "sub", "sup", "u", "v",
];

/// The text without its marks, cut where a time stands in it.
pub(super) fn pieces(text: &str, (start, end): (i64, i64)) -> Vec<Piece> {
    let mut pieces = vec![Piece {
        start,
        text: String::new(),
    }];
    let (mut rest, mut is_annotation) = (text, false);
    while let Some(next) = rest.chars().next() {
        let (seen, taken) = match next {
            '<' => match mark(rest) {
                Some((inside, taken)) => {
                    if let Some(at) = time(inside) {
                        let last = pieces.last().map_or(start, |piece| piece.start);
                        pieces.push(Piece {
                            start: at.clamp(last, end.max(last)),
                            text: String::new(),
                        });
                    }
                    // Ruby annotations are not drawn.
                    let tag = inside.split(['.', ' ']).next().unwrap_or_default();
                    match tag.to_ascii_lowercase().as_str() {
                        "rt" | "rp" => is_annotation = true,
                        "/rt" | "/rp" | "/ruby" | "rb" => is_annotation = false,
                        _ => {}
                    }
                    let name = inside.trim_matches(['/', ' ']);
                    (name.eq_ignore_ascii_case("br").then_some('\n'), taken)
                }
                None => (Some('<'), 1),
            },
            // Places and colours of another format, which SRT files often have.
            '{' if starts_with_style(rest) => {
                match rest.bytes().take(MAX_TAG).position(|byte| byte == b'}') {
                    Some(close) => (None, close + 1),
                    None => (Some('{'), 1),
                }
            }
            '\\' if rest.starts_with("\\N") => (Some('\n'), 2),
            '\\' if rest.starts_with("\\h") => (Some('\u{a0}'), 2),
            _ => (Some(next), next.len_utf8()),
        };
        // `<br>` at the end of a line is one break.
        if let (Some(seen), Some(piece)) = (seen.filter(|_| !is_annotation), pieces.last_mut())
            && !(seen == '\n' && piece.text.ends_with('\n'))
        {
            piece.text.push(seen);
        }
        rest = rest.get(taken..).unwrap_or_default();
    }
    for piece in &mut pieces {
        let decoded = html_escape::decode_html_entities(&piece.text);
        piece.text = decoded.chars().map(c1_as_windows_1252).collect();
        piece
            .text
            .retain(|c| !c.is_control() || c == '\n' || c == '\t');
    }
    pieces.retain(|piece| !piece.text.is_empty());
    if pieces.iter().all(|piece| piece.text.trim().is_empty()) {
        pieces.clear();
    }
    pieces
}

/// What stands in the mark at the beginning of `text`, and the bytes that it takes. `None`: it is a sign like any other.
fn mark(text: &str) -> Option<(&str, usize)> {
    let close = text.bytes().take(MAX_TAG).position(|byte| byte == b'>')?;
    let inside = text.get(1..close).filter(|inside| !inside.contains('<'))?;
    let name = inside.split([' ', '\t', '\n', '.', '/']).next()?;
    let is_markup = match inside.chars().next()? {
        '/' => true,
        '0'..='9' => inside.contains(':') && !inside.contains(char::is_whitespace),
        first => {
            TAGS.iter().any(|tag| tag.eq_ignore_ascii_case(name))
                || first.is_ascii_alphabetic() && inside.contains('=')
        }
    };
    is_markup.then_some((inside, close + 1))
}

/// Whether the text starts with an ASS override, a `MicroDVD` style or SRT's `{i}`. `{laughs}` is dialogue.
fn starts_with_style(text: &str) -> bool {
    matches!(
        text.as_bytes(),
        [b'{', b'\\', ..]
            | [b'{', b'y' | b'Y', b':', ..]
            | [b'{', b'b' | b'i' | b'u', b'}', ..]
            | [b'{', b'/', b'b' | b'i' | b'u', b'}', ..]
    )
}

/// HTML reads `&#148;` as Windows-1252. Files converted from it as Latin-1 have the same control characters.
fn c1_as_windows_1252(character: char) -> char {
    let Ok(byte @ 0x80..=0x9f) = u8::try_from(character) else {
        return character;
    };
    let bytes = [byte];
    let (text, _) = encoding_rs::WINDOWS_1252.decode_without_bom_handling(&bytes);
    text.chars().next().unwrap_or(character)
}
