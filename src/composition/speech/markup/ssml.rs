//! Reduces an SSML document to its tags and its text, on one line.

use std::sync::LazyLock;

use quick_xml::Reader;
use quick_xml::events::Event;
use regex::Regex;

use super::document::pattern;

static WHITESPACE: LazyLock<Regex> = LazyLock::new(|| pattern(r"[ \t\r\n]+"));
/// The indentation before an end tag that punctuation follows.
static BEFORE_PUNCTUATION: LazyLock<Regex> =
    LazyLock::new(|| pattern(r" ((?:</[^<>]*>)+) ?([.,;:!?])"));

/// `source` without its prolog, comments and indentation, and with CDATA as text. `None`: it is no `<speak>` document.
pub(super) fn normalized(source: &str) -> Option<String> {
    let source = source.trim_start_matches('\u{feff}').trim_start();
    source.starts_with('<').then_some(())?;
    let mut reader = Reader::from_str(source);
    reader.config_mut().allow_dangling_amp = true;
    let mut line = String::new();
    let mut start = 0;
    loop {
        let event = reader.read_event().ok()?;
        let end = usize::try_from(reader.buffer_position()).ok()?;
        let written = source.get(start..end)?;
        start = end;
        match event {
            Event::Eof => break,
            Event::Comment(_) | Event::Decl(_) | Event::DocType(_) | Event::PI(_) => {}
            Event::Start(root) if line.is_empty() && root.local_name().as_ref() == "speak" => {
                line += written;
            }
            _ if line.is_empty() => written.trim().is_empty().then_some(())?,
            Event::CData(_) => {
                let text = written.strip_prefix("<![CDATA[")?.strip_suffix("]]>")?;
                line += &quick_xml::escape::partial_escape(text);
            }
            _ => line += written,
        }
    }
    let line = WHITESPACE.replace_all(&line, " ");
    Some(BEFORE_PUNCTUATION.replace_all(&line, "$1$2").into_owned())
}
