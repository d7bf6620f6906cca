//! The text that remains of a script, and where its markup was.

use std::collections::BTreeSet;
use std::ops::Range;

use super::{Kind, Part, tags};

/// A script as one reader reads it. Offsets are bytes of `text`, and all lists are in order.
#[derive(Debug, Default)]
pub struct Reading {
    /// What captions show.
    pub text: String,
    /// The markup that was removed from `text`, in order.
    pub marks: Vec<Mark>,
    /// The ranges that a local voice speaks differently.
    pub(crate) aliases: Vec<(Range<usize>, String)>,
}

/// A part of the script that is not shown.
#[derive(Debug)]
pub struct Mark {
    /// The index of the part.
    pub part: usize,
    /// Its byte offset in the reading's text.
    pub offset: usize,
    /// The markup as it is written.
    pub text: String,
    kind: Kind,
}

impl Mark {
    /// Whether a provider gets it.
    pub(crate) fn is_tag(&self) -> bool {
        match self.kind {
            Kind::AudioTag | Kind::Ssml => true,
            Kind::Pause(_) => self.text.starts_with(['<', '[']),
            _ => false,
        }
    }

    /// Whether it encloses text, rather than standing between words.
    pub(crate) fn encloses(&self) -> bool {
        self.kind == Kind::Ssml
    }

    /// Whether it is a label or a direction, with words that somebody might speak.
    pub fn has_words(&self) -> bool {
        !matches!(self.kind, Kind::Ssml | Kind::Pause(_))
            && self.text.contains(char::is_alphanumeric)
    }

    /// Whether it is a parenthesis that is more likely prose than a direction.
    pub fn is_remark(&self) -> bool {
        self.kind == Kind::Optional && self.text.starts_with(['(', '（'])
    }

    /// Its milliseconds, if it is a valid pause.
    pub(crate) fn pause(&self) -> Option<u32> {
        match self.kind {
            Kind::Pause(millis) => millis,
            _ => None,
        }
    }

    pub(crate) fn has_unsupported_interpretation(&self) -> bool {
        self.kind == Kind::Ssml && tags::has_unsupported_interpretation(&self.text)
    }

    pub(crate) fn is_invalid_pause(&self) -> bool {
        self.kind == Kind::Pause(None)
    }
}

/// The first distinct `marks` for a message, if there are any.
pub fn list<'a>(marks: impl Iterator<Item = &'a Mark>) -> Option<String> {
    const MAX_MARKS: usize = 12;
    const MAX_BYTES: usize = 60;
    let mut seen = BTreeSet::new();
    let mut distinct = marks.filter(|mark| seen.insert(&mark.text));
    let mut quoted = Vec::new();
    for mark in distinct.by_ref().take(MAX_MARKS) {
        let (start, rest) = mark.text.split_at(mark.text.floor_char_boundary(MAX_BYTES));
        let ellipsis = if rest.is_empty() { "" } else { "…" };
        quoted.push(format!(
            "`{}{ellipsis}`",
            start.replace(char::is_control, " ")
        ));
    }
    let more = distinct.count();
    if more > 0 {
        quoted.push(format!("and {more} more"));
    }
    (!quoted.is_empty()).then(|| quoted.join(", "))
}

impl Reading {
    pub(crate) fn pause_seconds(&self) -> f64 {
        let pauses = self.marks.iter().filter_map(Mark::pause);
        pauses.map(f64::from).sum::<f64>() / 1000.0
    }

    /// A text without markup.
    pub fn literal(text: &str) -> Self {
        Self {
            text: text.to_owned(),
            ..Self::default()
        }
    }

    /// The prose of `parts`, and those whose index `is_kept`.
    pub(super) fn new(parts: &[Part], is_kept: impl Fn(usize) -> bool) -> Self {
        let mut writer = Writer::default();
        for (index, part) in parts.iter().enumerate() {
            match &part.kind {
                Kind::Formatting(space) => writer.space(space),
                Kind::Alias(alias) => {
                    let range = writer.text(&part.text);
                    if !range.is_empty() {
                        writer.reading.aliases.push((range, alias.clone()));
                    }
                }
                kind if *kind == Kind::Prose || is_kept(index) => {
                    writer.text(&part.text);
                }
                _ => writer.mark(index, part),
            }
        }
        writer.reading
    }
}

/// Joins the remaining parts, and closes the gaps between them.
#[derive(Default)]
struct Writer<'a> {
    reading: Reading,
    /// The whitespace before the next text.
    space: &'a str,
    /// The first mark that comes after that whitespace.
    first_after_space: usize,
    /// Whether words or a pause were removed since the last text.
    has_gap: bool,
}

impl<'a> Writer<'a> {
    /// Of adjacent whitespace, the one with the most line breaks remains.
    fn space(&mut self, space: &'a str) {
        if self.space.is_empty() {
            self.first_after_space = self.reading.marks.len();
            self.space = space;
        } else if space.matches('\n').count() > self.space.matches('\n').count() {
            self.space = space;
        }
    }

    fn mark(&mut self, index: usize, part: &Part) {
        let mark = Mark {
            part: index,
            offset: self.reading.text.len(),
            text: part.text.trim().to_owned(),
            kind: part.kind.clone(),
        };
        if !mark.encloses() {
            self.has_gap = true;
            self.space(" ");
        }
        let breaks_line = mark.encloses() && tags::breaks_line(&mark.text);
        self.reading.marks.push(mark);
        if breaks_line {
            self.space("\n");
        }
    }

    /// Adds text, and returns its range without the whitespace around it.
    fn text(&mut self, text: &'a str) -> Range<usize> {
        let mut body = text.trim_start();
        self.space(&text[..text.len() - body.len()]);
        if self.has_gap && self.starts_with_stray_mark(body) {
            let rest = &body[body.ceil_char_boundary(1)..];
            body = rest.trim_start();
            self.space(&rest[..rest.len() - body.len()]);
        }
        let words = body.trim_end();
        if words.is_empty() {
            return 0..0;
        }
        if !(self.reading.text.is_empty() || self.has_gap && self.joins(words)) {
            self.reading.text += self.space;
            for mark in &mut self.reading.marks[self.first_after_space..] {
                mark.offset = self.reading.text.len();
            }
        }
        let start = self.reading.text.len();
        self.reading.text += words;
        self.has_gap = false;
        self.space = "";
        self.space(&body[words.len()..]);
        start..self.reading.text.len()
    }

    /// Whether the punctuation after a gap belongs to what was removed, as in `[Host]: Hi` and `Yes, [sighs], no`.
    fn starts_with_stray_mark(&self, text: &str) -> bool {
        let starts_line = self.reading.text.is_empty() || self.space.contains('\n');
        match text.split_whitespace().next() {
            Some("." | "," | ":") => {
                starts_line || self.reading.text.ends_with(['.', ',', '!', '?'])
            }
            Some("-" | "–" | "—") => starts_line,
            _ => false,
        }
    }

    /// Whether a gap before `text` leaves no space: before closing punctuation, or after an opening quote.
    fn joins(&self, text: &str) -> bool {
        let token = text.split_whitespace().next().unwrap_or_default();
        let closes = token.chars().all(|mark| ".,;:!?…)\"”’".contains(mark))
            || token.starts_with(['，', '。', '、', '！', '？']);
        let opens = self
            .reading
            .text
            .strip_suffix(['"', '“', '('])
            .is_some_and(|before| before.is_empty() || before.ends_with(char::is_whitespace));
        !self.space.contains('\n') && (closes || opens)
    }
}
