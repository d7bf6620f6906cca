//! Reduces Markdown to plain text.

use std::ops::Range;
use std::sync::LazyLock;

use pulldown_cmark::{CodeBlockKind, Event, Options, Parser, Tag};
use regex::{Captures, Regex};

use super::document::{Document, is_attached, pattern, starts_sentence};
use super::{Kind, directions, vocabulary};

/// Deeper elements claim nothing, so that the work is linear.
const MAX_DEPTH: usize = 16;
/// The characters of a user name or a path that are searched for its start.
const MAX_HANDLE: usize = 64;

static FENCE: LazyLock<Regex> = LazyLock::new(|| pattern(r"^(?:```+|~~~+)[a-z]*$"));
static AMBIGUOUS: LazyLock<Regex> = LazyLock::new(|| {
    pattern(r"(?m)(?<link>\]\((?:[/#]|[^\s()<\]]+[.:][a-zA-Z0-9/+]))|<|\][:(]|^> ?[0-9=$]")
});
/// Bold text that Markdown rejects, such as `**Host:**Hello`.
static BOLD: LazyLock<Regex> = LazyLock::new(|| pattern(r"\*\*[^*\s][^*\n]*\*\*"));

pub(super) fn read(source: &str) -> Document {
    // Indentation and fences would turn a screenplay, or a language model's whole response, into code.
    let lines = source.trim_start_matches('\u{feff}').lines().map(str::trim);
    let (fences, lines): (Vec<&str>, Vec<&str>) = lines.partition(|line| FENCE.is_match(line));
    let source = lines.join("\n").replace(['\r', '\u{b}', '\u{c}'], "\n");
    let masked = masked(&source);
    let mut reader = Reader {
        source: &source,
        masked: &masked,
        ..Reader::default()
    };
    reader.document.has_markdown = !fences.is_empty();
    let options = Options::ENABLE_STRIKETHROUGH | Options::ENABLE_TABLES;
    for (event, range) in Parser::new_ext(&masked, options).into_offset_iter() {
        reader.event(event, range);
    }
    claim_bold(&mut reader.document);
    reader.document
}

/// Claims the marks of bold text that Markdown has left.
pub(super) fn claim_bold(document: &mut Document) {
    let text = document.unclaimed();
    for bold in BOLD.find_iter(&text) {
        let before = text[..bold.start()].trim_end_matches('*');
        if !is_attached(before) {
            document.claim(bold.start()..bold.start() + 2, Kind::Formatting(""));
            document.claim(bold.end() - 2..bold.end(), Kind::Formatting(""));
        }
    }
}

/// The delimiter of an element that is `written` after `before`, if it is ordinary text: `2*3*4`, `2**3**4`,
/// `f**k this s**t`, `~5~` and `@__bo__`.
pub(super) fn literal_delimiter(tag: &Tag<'_>, before: &str, written: &str) -> &'static str {
    let is_in_handle = || {
        let mut word = before
            .chars()
            .rev()
            .take(MAX_HANDLE)
            .take_while(|one| !one.is_whitespace());
        written.starts_with('_') && word.any(|one| matches!(one, '@' | '/'))
    };
    match tag {
        Tag::Emphasis if is_in_handle() => "_",
        Tag::Strong if is_in_handle() => "__",
        Tag::Emphasis if is_attached(before) => "*",
        Tag::Strong if before.ends_with(char::is_numeric) => "**",
        Tag::Strong if is_attached(before) && written.contains(' ') => "**",
        Tag::Strikethrough if !written.starts_with("~~") => "~",
        _ => "",
    }
}

/// Hides what Markdown would misread, and keeps the offsets: SSML is no HTML block, `[Host]: Hi` no link definition,
/// `[sighs](softly)` no link, and `>5` no quote.
pub(super) fn masked(source: &str) -> String {
    let mask = |found: &Captures<'_>| match found.name("link") {
        Some(link) => link.as_str().to_owned(),
        None => found[0].replace(['<', '>', ':', '('], "%"),
    };
    AMBIGUOUS.replace_all(source, mask).into_owned()
}

#[derive(Default)]
struct Reader<'a> {
    source: &'a str,
    masked: &'a str,
    document: Document,
    open: Vec<Open<'a>>,
    /// The source offset after the last text or table cell.
    position: usize,
    /// The table column that is being read, and the one whose header says that it is spoken.
    column: usize,
    spoken_column: Option<usize>,
    spoken_header: Header,
}

/// How clearly a table's header says that its column is spoken.
#[derive(Default, Clone, Copy, PartialEq, PartialOrd)]
enum Header {
    #[default]
    Other,
    Audio,
    Speech,
}

impl Header {
    /// Classifies a header such as `Voiceover (VO)` or `Audio / Narration text`.
    fn of(text: &str) -> Self {
        let title = text.split(['(', '[', '（']).next().unwrap_or_default();
        let is_in = |list| {
            title
                .split(['/', '&', '+', ',', ':', '–', '—'])
                .any(|name| {
                    let mut words = vocabulary::words(name);
                    let has_suffix = words.len() > 1;
                    words.pop_if(|last| has_suffix && vocabulary::has("column-suffixes", last));
                    vocabulary::has(list, &words.join(" "))
                })
                || vocabulary::has(list, text)
        };
        if is_in("columns") {
            Self::Speech
        } else if is_in("audio-columns") {
            Self::Audio
        } else {
            Self::Other
        }
    }
}

/// An element whose end is still to come.
struct Open<'a> {
    tag: Tag<'a>,
    /// Its offset in the document.
    start: usize,
    /// Its delimiter, if that is ordinary text.
    literal: &'a str,
}

impl<'a> Reader<'a> {
    fn event(&mut self, event: Event<'a>, range: Range<usize>) {
        match event {
            Event::Start(tag) => self.start(tag, range),
            Event::End(_) => {
                if let Some(open) = self.open.pop() {
                    self.end(&open, range);
                }
            }
            Event::Text(text) => self.text(&text, range),
            Event::Code(_) => self
                .document
                .push_escaped(self.source[range].trim_matches('`')),
            Event::SoftBreak | Event::HardBreak => self.document.push("\n"),
            Event::Rule => self.document.has_markdown = true,
            _ => self.document.push(&self.source[range]),
        }
    }

    fn text(&mut self, text: &str, range: Range<usize>) {
        let written = &self.source[range.clone()];
        let is_entity = text != &self.masked[range.clone()];
        let is_escaped = range.start > self.position
            && self.source[..range.start].ends_with('\\')
            && written.starts_with(|first: char| first.is_ascii_punctuation());
        if is_entity {
            self.document.push_escaped(text);
        } else if is_escaped {
            self.document.push_escaped(&written[..1]);
            self.document.push(&written[1..]);
        } else {
            self.document.push(written);
        }
        self.position = range.end;
    }

    fn start(&mut self, tag: Tag<'a>, range: Range<usize>) {
        let written = &self.source[range.clone()];
        let before = &self.source[..range.start];
        let literal = literal_delimiter(&tag, before, written);
        self.document.push(literal);
        match &tag {
            Tag::Item => {
                self.end_line("\n");
                let marker = written.split_whitespace().next().unwrap_or_default();
                if marker.starts_with(|first: char| first.is_ascii_digit()) {
                    self.document.push(&format!("{marker} "));
                }
            }
            Tag::CodeBlock(CodeBlockKind::Fenced(words)) => {
                self.document.push(&format!(" {words}\n"));
            }
            Tag::Heading { .. } | Tag::BlockQuote(_) => self.end_line("\n"),
            Tag::Table(_) => {
                self.spoken_column = None;
                self.spoken_header = Header::Other;
            }
            Tag::TableHead | Tag::TableRow => self.column = 0,
            _ => {}
        }
        // Plain text has lists too.
        let is_plain = matches!(tag, Tag::Paragraph | Tag::List(_) | Tag::Item);
        self.document.has_markdown |= !is_plain && literal.is_empty();
        self.open.push(Open {
            tag,
            start: self.document.text.len(),
            literal,
        });
    }

    fn end(&mut self, open: &Open<'a>, range: Range<usize>) {
        let content = open.start..self.document.text.len();
        if open.literal.is_empty()
            && self.open.len() < MAX_DEPTH
            && let Some(kind) = self.kind(open, range.clone())
        {
            self.document.claim(content.clone(), kind);
        }
        self.document.push(open.literal);
        match open.tag {
            Tag::Paragraph | Tag::Heading { .. } | Tag::List(_) => self.end_line("\n\n"),
            Tag::TableCell => {
                let row = self.open.last();
                if row.is_some_and(|row| row.tag == Tag::TableHead)
                    && let header = Header::of(&self.document.text[content])
                    && header > self.spoken_header
                {
                    self.spoken_header = header;
                    self.spoken_column = Some(self.column);
                }
                self.column += 1;
                self.position = range.end;
                self.end_line("\n");
            }
            Tag::TableHead => self.document.push("\n"),
            Tag::TableRow => {
                // Markdown drops the cells that have no header.
                let excess = self
                    .source
                    .get(self.position..range.end)
                    .unwrap_or_default();
                self.document.push(excess.trim_matches(['|', ' ', '\n']));
                self.end_line("\n");
            }
            _ => {}
        }
    }

    /// What the content of an element that ends here is, unless it is prose.
    fn kind(&self, open: &Open<'a>, range: Range<usize>) -> Option<Kind> {
        let (before, content) = self.document.text.split_at(open.start);
        match open.tag {
            // A line above `---` is rarely meant as a heading.
            Tag::Heading { .. } if self.source[range.clone()].starts_with('#') => {
                Some(Kind::Optional)
            }
            Tag::Strikethrough | Tag::Image { .. } => Some(Kind::Direction),
            // A citation, as in `spoils[1](https://example.com)`.
            Tag::Link { .. } if content.parse::<u8>().is_ok() => (is_attached(before)
                || before.ends_with(['.', ',', '!', '?']))
            .then_some(Kind::Direction),
            Tag::TableHead => self.spoken_column.map(|_| Kind::Direction),
            Tag::TableCell if self.spoken_column? != self.column => Some(Kind::Direction),
            // As in `Well. *sighs* Go.`
            Tag::Emphasis if content.starts_with(char::is_alphabetic) => {
                let after = self.source[range.end..].trim_start_matches(' ');
                let continues =
                    after.starts_with(|next: char| next.is_lowercase() || ",.!?".contains(next));
                let is_sentence = content.ends_with(['.', '!', '?']);
                directions::known(content)
                    .filter(|_| !continues && !is_sentence && starts_sentence(before))
            }
            _ => None,
        }
    }

    fn end_line(&mut self, ending: &str) {
        while !self.document.text.is_empty() && !self.document.text.ends_with(ending) {
            self.document.push("\n");
        }
    }
}
