//! A sheet as annotated CSV, in which it passes from the converter through any client to the reader of tables.
//!
//! The first line is [`SIGNATURE`] and a version. A cell has its notes, each a [`Tag`], a text and [`END`], and then its
//! value. A batch's or a project's `values` may store it.

use std::collections::BTreeSet;
use std::ops::Range;
use std::sync::Arc;

use super::layout::Uncalculated;
use crate::tables::csv_records::{SPREADSHEET_COLUMNS, records};

/// A noncharacter.
const END: char = '\u{fdd4}';
const SIGNATURE: &str = "sep=,\u{fdd4}";
const VERSION: &str = "1\n";

/// What a note says.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[repr(u8)]
pub(super) enum Tag {
    /// The value is a number or a date, and shows this text with [markers](super::localiser).
    Number = b'n',
    /// The value is a text, and shows this other one.
    Text = b't',
    /// The target of its link.
    Link = b'l',
    /// [`Uncalculated::Missing`], with the cell's name.
    Missing = b'm',
    /// [`Uncalculated::Zero`], with the cell's name.
    Zero = b'z',
    /// A filter hides the row, which is skipped. An empty line in its place could end the table.
    Skipped = b'x',
}

impl Tag {
    const ALL: [Self; 6] = [
        Self::Number,
        Self::Text,
        Self::Link,
        Self::Missing,
        Self::Zero,
        Self::Skipped,
    ];

    pub(super) fn of(cause: Uncalculated) -> Self {
        match cause {
            Uncalculated::Missing => Self::Missing,
            Uncalculated::Zero => Self::Zero,
        }
    }

    pub(super) fn note(self, text: &str) -> String {
        format!("{}{}{END}", char::from(self as u8), without_end(text))
    }
}

pub(super) fn first_line() -> String {
    [SIGNATURE, VERSION].concat()
}

pub(crate) fn is_annotated(bytes: &[u8]) -> bool {
    bytes.starts_with(SIGNATURE.as_bytes())
}

/// The values and link targets in a part of CSV, which may be annotated.
pub fn values_and_links(text: &str) -> impl Iterator<Item = &str> {
    text.split_inclusive(END)
        .filter_map(|run| match run.strip_suffix(END) {
            Some(note) => note.strip_prefix(char::from(Tag::Link as u8)),
            None => Some(run),
        })
}

/// A text in which nothing ends a note.
pub(super) fn without_end(text: &str) -> String {
    text.replace(END, "\u{fffd}")
}

/// Appends a cell of comma-separated text.
pub(super) fn push_cell(csv: &mut String, cell: &str) {
    if cell.contains([',', '"', '\n', '\r', ';', '\t']) {
        csv.extend(["\"", &cell.replace('"', "\"\""), "\""]);
    } else {
        csv.push_str(cell);
    }
}

struct Note {
    /// The number that a spreadsheet shows.
    row: usize,
    column: usize,
    tag: Tag,
    text: Range<usize>,
}

/// The notes of a sheet. Other CSV has none.
#[derive(Default)]
pub(crate) struct Annotations {
    /// In the order of the cells.
    notes: Vec<Note>,
    texts: String,
    /// The values of numeric cells that would be ambiguous as text, such as `1.125`.
    pub(crate) stored_numbers: Arc<BTreeSet<String>>,
}

impl Annotations {
    /// The CSV of the values, and the notes. `None`: the text is not annotated.
    pub(crate) fn split(text: &str) -> Result<Option<(String, Self)>, &'static str> {
        let Some(versioned) = text.strip_prefix(SIGNATURE) else {
            return Ok(None);
        };
        let body = versioned.strip_prefix(VERSION);
        let body =
            body.ok_or("another version has converted this sheet; send the workbook again")?;
        let mut annotations = Self::default();
        let mut csv = "sep=,\n".to_owned();
        let mut next_row = 1;
        for record in records(body, b',', SPREADSHEET_COLUMNS) {
            csv.extend(std::iter::repeat_n('\n', record.number - next_row));
            next_row = record.number + 1;
            for (column, cell) in record.cells.iter().enumerate() {
                csv.extend((column > 0).then_some(','));
                let (notes, value) = cell.rsplit_once(END).unwrap_or(("", cell));
                for note in notes.split(END).take(Tag::ALL.len()) {
                    annotations.add(record.number, column, note, value);
                }
                push_cell(&mut csv, value);
            }
            csv.push('\n');
        }
        csv.push('\0');
        Ok(Some((csv, annotations)))
    }

    fn add(&mut self, row: usize, column: usize, note: &str, value: &str) {
        let mut tags = Tag::ALL.into_iter();
        let Some(tag) = tags.find(|tag| note.starts_with(char::from(*tag as u8))) else {
            return;
        };
        let start = self.texts.len();
        self.texts += &note[1..];
        self.notes.push(Note {
            row,
            column,
            tag,
            text: start..self.texts.len(),
        });
        let decimals = value.split_once('.').map(|(_, fraction)| {
            let digits = fraction.bytes().take_while(u8::is_ascii_digit);
            digits.count()
        });
        if tag == Tag::Number && decimals == Some(3) {
            Arc::make_mut(&mut self.stored_numbers).insert(value.to_owned());
        }
    }

    pub(super) fn is_empty(&self) -> bool {
        self.notes.is_empty()
    }

    /// Those from a cell to the end of its row.
    fn notes_from(&self, row: usize, column: usize) -> impl Iterator<Item = &Note> {
        let is_before = |note: &Note| (note.row, note.column) < (row, column);
        let rest = self.notes[self.notes.partition_point(is_before)..].iter();
        rest.take_while(move |note| note.row == row)
    }

    pub(super) fn get(&self, row: usize, column: usize, tag: Tag) -> Option<&str> {
        let rest = self.notes_from(row, column);
        let mut own = rest.take_while(|note| note.column == column);
        Some(&self.texts[own.find(|note| note.tag == tag)?.text.clone()])
    }

    pub(crate) fn is_skipped(&self, row: usize) -> bool {
        self.notes_from(row, 0)
            .next()
            .is_some_and(|note| note.tag == Tag::Skipped)
    }

    /// The message for the first uncalculated formula whose row and column `is_read`.
    pub(super) fn uncalculated(&self, is_read: impl Fn(usize, usize) -> bool) -> Option<String> {
        self.notes.iter().find_map(|note| {
            let causes = [Uncalculated::Missing, Uncalculated::Zero];
            let cause = causes.into_iter().find(|one| Tag::of(*one) == note.tag)?;
            is_read(note.row, note.column).then(|| cause.message(&self.texts[note.text.clone()]))
        })
    }
}
