//! The records of CSV text, and which of them is the header.

use std::cmp::Reverse;

use csv::StringRecord;
use framelane_composition::steps;

use super::blank_items::is_null;
use super::row_slips::drops_quotes;
use crate::notation;

/// Rows that may precede the header.
const MAX_TITLE_ROWS: usize = 100;
/// The columns of a sheet in Excel.
pub(super) const SPREADSHEET_COLUMNS: usize = 16_384;
/// The levels of a stacked header.
const MAX_LEVELS: usize = 3;

/// The text without a `sep=` line, and the delimiters that it may have.
fn delimiters_of(text: &str) -> (&str, Vec<u8>) {
    match text.trim_start_matches('"').as_bytes() {
        [
            b's' | b'S',
            b'e' | b'E',
            b'p' | b'P',
            b'=',
            delimiter @ 0..=127,
            ..,
        ] => (
            text.split_once('\n').unwrap_or_default().1,
            vec![*delimiter],
        ),
        _ => (text, b"\t;,".to_vec()),
    }
}

/// As [`find_header`], for the row with this `number`. `None`: it is blank.
pub(super) fn header_at<'a>(
    text: &'a str,
    number: usize,
    is_known: &dyn Fn(&str) -> bool,
) -> Option<(&'a str, u8, Record)> {
    let (text, delimiters) = delimiters_of(text);
    let headers = delimiters.into_iter().filter_map(|delimiter| {
        let header =
            records(text, delimiter, SPREADSHEET_COLUMNS).find(|record| record.number >= number)?;
        (header.number == number).then_some((text, delimiter, header))
    });
    headers.max_by_key(|(_, _, Record { cells, .. })| {
        let matches = cells.iter().filter(|cell| is_known(cell)).count();
        (matches, cells.len())
    })
}

/// As [`find_header`], where no name is known: the first row that is nearly as full as the table below it.
pub(super) fn likeliest_header(text: &str) -> Option<(&str, u8, Record)> {
    let (text, delimiters) = delimiters_of(text);
    let first_rows = |delimiter| records(text, delimiter, SPREADSHEET_COLUMNS).take(MAX_TITLE_ROWS);
    let filled = |record: &Record| {
        record
            .cells
            .iter()
            .filter(|cell| !cell.trim().is_empty())
            .count()
    };
    let tables = delimiters.into_iter().filter_map(|delimiter| {
        let mut widths = Vec::from_iter(first_rows(delimiter).map(|record| filled(&record)));
        widths.sort_unstable();
        let upper_quartile = *widths.get(widths.len() * 3 / 4)?;
        let split_rows = widths.iter().filter(|width| **width > 1).count();
        Some((delimiter, split_rows, upper_quartile))
    });
    let (delimiter, _, width) =
        tables.max_by_key(|(_, split_rows, width)| (*split_rows, *width))?;
    let header = first_rows(delimiter).find(|record| 3 * filled(record) > 2 * width)?;
    Some((text, delimiter, header))
}

/// The text without a `sep=` line, its delimiter and its header: the row with the most cells that are `is_known`.
pub(super) fn find_header<'a>(
    text: &'a str,
    is_known: &dyn Fn(&str) -> bool,
    may_be_stacked: bool,
) -> Option<(&'a str, u8, Record)> {
    let (text, delimiters) = delimiters_of(text);
    let matches = |cells: &StringRecord| cells.iter().filter(|cell| is_known(cell)).count();
    let headers = delimiters.into_iter().filter_map(|delimiter| {
        if may_be_stacked && let Some(header) = stacked_header(text, delimiter, is_known) {
            return Some((delimiter, header));
        }
        // A title can be a variable's name too.
        let first = records(text, delimiter, SPREADSHEET_COLUMNS)
            .take(MAX_TITLE_ROWS)
            .filter(|record| matches(&record.cells) > 0);
        Some((
            delimiter,
            first.min_by_key(|record| Reverse(matches(&record.cells)))?,
        ))
    });
    let (delimiter, header) =
        headers.max_by_key(|(_, Record { cells, .. })| (matches(cells), cells.len()))?;
    // A title's table has one row.
    let main = next_header(text, delimiter, &header, is_known, &[])
        .filter(|(rows, next)| *rows == 1 && matches(&next.cells) >= matches(&header.cells));
    Some((text, delimiter, main.map_or(header, |(_, next)| next)))
}

/// Whether a cell repeats a header's. Files that were joined keep their byte order marks.
pub(super) fn is_same_name(name: &str, cell: &str) -> bool {
    let [name, cell] = [name, cell].map(|text| text.trim_matches([' ', '\u{feff}', '"']));
    name.eq_ignore_ascii_case(cell)
}

/// A column's name in a spreadsheet: `A` for 0, and `AA` for 26.
pub(super) fn column_letters(index: usize) -> String {
    let letter = char::from(b'A' + u8::try_from(index % 26).unwrap_or(0));
    match (index / 26).checked_sub(1) {
        Some(before) => format!("{}{letter}", column_letters(before)),
        None => letter.to_string(),
    }
}

/// The number of rows below `header`, and the header of another table, if one follows the first empty line.
/// `numeric` has the columns that fill a number, in which a word is no value.
pub(super) fn next_header(
    text: &str,
    delimiter: u8,
    header: &Record,
    is_known: &dyn Fn(&str) -> bool,
    numeric: &[usize],
) -> Option<(usize, Record)> {
    // Without one, the file need not be parsed again. An empty line may have delimiters.
    let is_empty = |line: &str| {
        line.bytes()
            .all(|byte| byte == delimiter || byte.is_ascii_whitespace())
    };
    text.trim_end_matches(['\0', '\r', '\n'])
        .lines()
        .find(|line| is_empty(line))?;
    let mut below = records(text, delimiter, 0).skip_while(|record| record.number <= header.number);
    let (next, expected) = below
        .by_ref()
        .zip(header.number + 1..)
        .find(|(record, expected)| record.number != *expected)?;
    let rows = expected - header.number - 1;
    let names = |cells: &StringRecord| {
        Vec::from_iter(
            cells
                .iter()
                .filter(|cell| !cell.trim().is_empty())
                .map(str::to_owned),
        )
    };
    let (own, other) = (names(&header.cells), names(&next.cells));
    let is_word = |cell: &str| {
        let is_name = |letter: char| letter.is_alphabetic() || " _".contains(letter);
        cell.trim().chars().count() > 2 && cell.chars().all(is_name) && !is_null(cell)
    };
    let has_word_for_number = numeric
        .iter()
        .any(|column| next.cells.get(*column).is_some_and(is_word));
    let is_repeated = own.len() == other.len()
        && own
            .iter()
            .zip(&other)
            .all(|(name, cell)| is_same_name(name, cell));
    let is_header = rows > 0
        && other.len() > 1
        && !is_repeated
        && (other.iter().any(|cell| is_known(cell))
            || other.len() > own.len() + 1
            || has_word_for_number)
        && other
            .iter()
            .all(|cell| notation::lone_number(cell).is_none())
        && below.next().is_some();
    is_header.then_some((rows, next))
}

/// The header that pandas writes for columns with several levels: `Price,Close`, `Ticker,AAPL`, and then `Date,` with the
/// name of the index. Without an index, it is `Date,Close` and `,AAPL`.
/// The levels that tell the columns apart are joined by dots.
fn stacked_header(text: &str, delimiter: u8, is_known: &dyn Fn(&str) -> bool) -> Option<Record> {
    let mut levels: Vec<StringRecord> = Vec::new();
    let mut rows = records(text, delimiter, SPREADSHEET_COLUMNS).take(MAX_LEVELS + 1);
    let mut index = loop {
        let record = rows
            .next()
            .filter(|record| (2..SPREADSHEET_COLUMNS).contains(&record.cells.len()))?;
        if record.cells.iter().skip(1).all(str::is_empty) {
            break record;
        }
        let is_unindexed = matches!(&levels[..], [first] if matches!(&first[0], "Date" | "Datetime"))
            && record.cells[0].is_empty()
            && record.cells.iter().skip(1).all(|cell| {
                cell.contains(char::is_uppercase) && !cell.contains(char::is_lowercase)
            });
        levels.push(record.cells);
        if is_unindexed {
            // Tickers stand above numbers. Above text, they would be an item without a date.
            rows.next().filter(|next| {
                next.cells
                    .iter()
                    .skip(1)
                    .all(|cell| cell.is_empty() || cell.parse::<f64>().is_ok())
            })?;
            break Record {
                cells: levels[0].clone(),
                ..record
            };
        }
    };
    let width = index.cells.len();
    if levels.len() < 2
        || levels.iter().any(|level| level.len() != width)
        || !is_known(&index.cells[0])
    {
        return None;
    }
    let mut telling = Vec::from_iter(
        levels
            .iter()
            .filter(|level| level.iter().skip(2).any(|cell| cell != &level[1])),
    );
    if telling.is_empty() {
        telling.push(
            levels
                .iter()
                .find(|level| is_known(&level[1]))
                .unwrap_or(&levels[0]),
        );
    }
    index.cells.truncate(1);
    index.cells.extend(
        (1..width)
            .map(|column| Vec::from_iter(telling.iter().map(|level| &level[column])).join(".")),
    );
    Some(index)
}

pub(super) struct Record {
    /// The row number that a spreadsheet shows.
    pub(super) number: usize,
    /// In one buffer: a `String` for each would take 28 times the size of short cells.
    pub(super) cells: StringRecord,
    pub(super) drops_quotes: bool,
}

/// The records that are not blank. Empty cells at a record's end are stored only in the first `width` columns.
pub(super) fn records(text: &str, delimiter: u8, width: usize) -> impl Iterator<Item = Record> {
    let mut reader = csv::ReaderBuilder::new()
        .flexible(true)
        .delimiter(delimiter)
        .from_reader(text.as_bytes());
    let mut record = StringRecord::new();
    // With a given header, the reader returns the first record and keeps no copies of it.
    reader.set_headers(StringRecord::new());
    let mut number = 0;
    std::iter::from_fn(move || {
        while reader.read_record(&mut record).ok()? {
            steps::charge(steps::ALLOCATION + record.len() as u64);
            // The reader skips empty lines, which are rows in a spreadsheet.
            let start = record
                .position()
                .and_then(|position| usize::try_from(position.byte()).ok())
                .unwrap_or(0);
            number += 1 + text.as_bytes()[start..]
                .iter()
                .take_while(|byte| **byte == b'\n')
                .count();
            if record
                .iter()
                .all(|cell| cell == "\0" || cell.trim().is_empty())
            {
                continue;
            }
            let padding = record.iter().rev().take_while(|cell| cell.is_empty());
            let length = width.max(record.len() - padding.count());
            let mut cells =
                StringRecord::with_capacity(record.as_slice().len(), length.min(record.len()));
            cells.extend(record.iter().take(length));
            let raw = text
                .get(start..)
                .unwrap_or_default()
                .trim_start_matches('\n');
            return Some(Record {
                number,
                drops_quotes: drops_quotes(raw, &cells, delimiter),
                cells,
            });
        }
        None
    })
}
