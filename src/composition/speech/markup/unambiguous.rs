//! The markup that nobody wants to hear: emphasis, SSML, pauses in square brackets, and entities.

use std::collections::BTreeMap;
use std::sync::LazyLock;

use pulldown_cmark::{Event, Parser, Tag};
use regex::Regex;

use super::document::{Document, pattern};
use super::{Kind, Part, directions, markdown, tags};

static ESCAPE: LazyLock<Regex> = LazyLock::new(|| pattern(r"\\[\[<*]"));

/// The parts of `source`, unless it has no such markup.
pub(super) fn parts(source: &str) -> Option<Vec<Part>> {
    let mut document = without_emphasis(source);
    let is_changed = document.text != source;
    markdown::claim_bold(&mut document);
    tags::claim_unambiguous(&mut document);
    directions::claim_pauses(&mut document);
    let parts = document.parts();
    (is_changed || parts.iter().any(|part| part.kind != Kind::Prose)).then_some(parts)
}

/// `source` without the marks of emphasis, and with its entities decoded. Code and escapes stay, and hide their markup.
fn without_emphasis(source: &str) -> Document {
    // The end and the replacement of each range, by its start.
    let mut edits = BTreeMap::new();
    for escape in ESCAPE.find_iter(source) {
        edits.insert(escape.start(), (escape.end(), escape.as_str().to_owned()));
    }
    let masked = markdown::masked(source);
    for (event, range) in Parser::new(&masked).into_offset_iter() {
        let written = &source[range.clone()];
        match event {
            Event::Start(tag @ (Tag::Emphasis | Tag::Strong))
                if markdown::literal_delimiter(&tag, &source[..range.start], written)
                    .is_empty() =>
            {
                let length = if tag == Tag::Strong { 2 } else { 1 };
                for start in [range.start, range.end - length] {
                    edits.insert(start, (start + length, String::new()));
                }
            }
            Event::Text(text) if written.starts_with('&') && *text != masked[range.clone()] => {
                edits.insert(range.start, (range.end, text.into_string()));
            }
            Event::Code(_) => {
                edits.insert(range.start, (range.end, written.to_owned()));
            }
            _ => {}
        }
    }
    let mut document = Document::default();
    let mut position = 0;
    for (start, (end, replacement)) in edits {
        if start >= position {
            document.push(&source[position..start]);
            document.push_escaped(&replacement);
            position = end;
        }
    }
    document.push(&source[position..]);
    document
}
