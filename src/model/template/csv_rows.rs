//! Rows from CSV as spreadsheets save it.

use std::cell::LazyCell;
use std::cmp::Reverse;

use csv::StringRecord;

use super::cells::{Column, loose_target, targets, values_of};
use super::fields::violation;
use super::json_rows::json_lines;
use super::numbers::{CellWarnings, NumberReader};
use super::row_slips::{Sheet, drops_quotes};
use super::table::{check_count, check_width, needs_apostrophe, result_columns};
use super::unused::Unused;
use super::variables::{Kind, Variables};
use super::{MAX_VIOLATIONS, ParsedRows, Row, Table, Template, Values};
use crate::charset;
use crate::composition::{Violation, ViolationCode, Warning, WarningCode};

/// Rows that may precede the header.
const MAX_TITLE_ROWS: usize = 100;
/// The columns of a sheet in Excel.
const SPREADSHEET_COLUMNS: usize = 16_384;

impl<R: Default + Extend<Row>> ParsedRows<R> {
    /// Reads CSV or JSON Lines for a batch that has `shared` values for all rows.
    ///
    /// # Errors
    /// As [`Table::from_csv`].
    pub fn of_csv(
        bytes: &[u8],
        charset: Option<&str>,
        template: &Template,
        shared: &Values,
    ) -> Result<Self, Vec<Violation>> {
        let none = Variables::default();
        let variables = template.variables.as_ref().unwrap_or(&none);
        let (text, mut warnings) = decode(bytes, charset)
            .map_err(|message| vec![violation("rows", ViolationCode::Type, message)])?;
        if let Some(rows) = json_lines(&text) {
            let rows = rows?;
            let mut parsed = Self::of_json(rows.iter(), template, shared)?;
            warnings.append(&mut parsed.warnings);
            return Ok(Self { warnings, ..parsed });
        }
        let (text, delimiter, header) = find_header(&text, variables)?;
        check_width(header.cells.len())?;
        let mut columns = Vec::from_iter(header.cells.iter().map(str::to_owned));
        let results = result_columns(&columns);
        let targets = targets(variables, &columns, &results)?;
        let mut rows = R::default();
        let mut errors = Vec::new();
        let named = columns
            .iter()
            .rposition(|name| !name.trim().is_empty())
            .map_or(0, |last| last + 1);
        let below =
            records(text, delimiter, named).skip_while(|record| record.number <= header.number);
        let below: Vec<Record> = below.take(Table::MAX_ROWS + 1).collect();
        let unquoted: Vec<usize> = below
            .iter()
            .filter(|record| record.drops_quotes && !header.drops_quotes)
            .map(|record| record.number)
            .collect();
        let mut below: Vec<_> = below
            .into_iter()
            .map(|record| (record.number, record.cells))
            .collect();
        check_count(below.len())?;
        if !results.is_empty() {
            for (_, cells) in &mut below {
                *cells = cells.iter().map(unescaped).collect();
            }
            columns = Vec::from_iter(header.cells.iter().map(unescaped).map(str::to_owned));
        }
        let targets = Column::all(delimiter, targets, &below);
        let sheet = Sheet {
            header: &columns[..named],
            columns: &targets,
            rows: &below,
            unquoted: &unquoted,
        };
        warnings.extend(sheet.warnings(template));
        let mut unused = Unused::new(template, shared);
        unused.add_columns(variables, &columns[..named], &targets, &results, &below);
        warnings.extend(unused.warning());
        let mut cell_warnings = CellWarnings::new(template, shared, &targets);
        for (index, (number, cells)) in below.into_iter().enumerate() {
            check_width(cells.len())?;
            let cells = Vec::from_iter(cells.iter().map(str::to_owned));
            let mut found = Vec::new();
            if cells.last().is_some_and(|cell| cell.ends_with('\0')) {
                found.push(violation(
                    "values",
                    ViolationCode::Type,
                    "a quoted cell has no closing quote",
                ));
            } else if cells.iter().skip(named).any(|cell| !cell.trim().is_empty()) {
                let message = format!(
                    "it has more cells than the header: put quotes around cells that contain {:?}",
                    char::from(delimiter)
                );
                found.push(violation("values", ViolationCode::Type, message));
            }
            let pairs = targets
                .iter()
                .map(|column| (column, cells.get(column.index).map_or("", String::as_str)));
            let values = {
                let locale_mark = LazyCell::new(|| {
                    // The row may choose its locale.
                    let texts = pairs.clone().filter(|(column, _)| {
                        matches!(column.target.root().kind, Kind::Enum(_) | Kind::Text { .. })
                    });
                    let own = values_of(texts, &|| None, &mut Vec::new());
                    let given = &[&own, shared, &template.values];
                    NumberReader { template, given }.locale_mark()
                });
                values_of(pairs.clone(), &|| *locale_mark, &mut found)
            };
            let row = Row {
                values,
                csv: Some((number, cells)),
                other: Values::new(),
            };
            errors.extend(
                found
                    .into_iter()
                    .map(|violation| row.blame(index, violation)),
            );
            if errors.len() >= MAX_VIOLATIONS {
                break;
            }
            if errors.is_empty() {
                cell_warnings.add(index, &row);
                rows.extend([row]);
            }
        }
        if !errors.is_empty() {
            return Err(errors);
        }
        warnings.extend(cell_warnings.finish());
        Ok(Self {
            columns,
            rows,
            warnings,
        })
    }
}

/// A manifest's cell without the apostrophe that protects it from spreadsheets.
fn unescaped(cell: &str) -> &str {
    let rest = cell.strip_prefix('\'');
    rest.filter(|rest| needs_apostrophe(rest)).unwrap_or(cell)
}

/// The text without a `sep=` line, its delimiter and its header.
fn find_header<'a>(
    text: &'a str,
    variables: &Variables,
) -> Result<(&'a str, u8, Record), Vec<Violation>> {
    let (text, delimiters) = match text.trim_start_matches('"').as_bytes() {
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
    };
    let matches = |cells: &StringRecord| {
        cells
            .iter()
            .filter(|cell| loose_target(variables, cell).is_some())
            .count()
    };
    let headers = delimiters.into_iter().filter_map(|delimiter| {
        // A title can be a variable's name too.
        let first = records(text, delimiter, SPREADSHEET_COLUMNS)
            .take(MAX_TITLE_ROWS)
            .filter(|record| matches(&record.cells) > 0);
        Some((
            delimiter,
            first.min_by_key(|record| Reverse(matches(&record.cells)))?,
        ))
    });
    let Some((delimiter, header)) =
        headers.max_by_key(|(_, Record { cells, .. })| (matches(cells), cells.len()))
    else {
        let names: Vec<_> = variables.names().collect();
        let message = format!(
            "no header row names a variable of the template, which has: {}",
            names.join(", ")
        );
        return Err(vec![violation("rows", ViolationCode::Required, message)]);
    };
    Ok((text, delimiter, header))
}

/// The text, with a last line of NUL that an unclosed quote would swallow.
fn decode(bytes: &[u8], charset: Option<&str>) -> Result<(String, Vec<Warning>), String> {
    let decoded = match charset {
        Some(label) => {
            let encoding = encoding_rs::Encoding::for_label(label.as_bytes())
                .ok_or_else(|| format!("unknown charset {label:?}"))?;
            charset::decode_as(bytes, encoding, false)
        }
        None => charset::decode(bytes),
    };
    let decoded = decoded.ok_or("the file is not CSV text: export the spreadsheet as CSV")?;
    if let Some(line) = decoded.damaged_line {
        return Err(format!(
            "line {line} has bytes that are invalid in the file's encoding: set charset, or save it as UTF-8"
        ));
    }
    let warning = |encoding| {
        Warning::of(
            "rows",
            WarningCode::CharsetGuessed,
            format!(
                "the file is not UTF-8 and was read as {encoding}; set charset if that is wrong"
            ),
        )
    };
    // Unlike a subtitle file, a few names are too little evidence for the default code page.
    let is_legacy = charset.is_none() && str::from_utf8(bytes).is_err() && !bytes.contains(&0);
    let guessed = decoded
        .guessed
        .or(is_legacy.then(|| encoding_rs::WINDOWS_1252.name()));
    Ok((
        decoded.text + "\n\0",
        guessed.map(warning).into_iter().collect(),
    ))
}

struct Record {
    /// The row number that a spreadsheet shows.
    number: usize,
    /// In one buffer: a `String` for each would take 28 times the size of short cells.
    cells: StringRecord,
    drops_quotes: bool,
}

/// The records that are not blank. Empty cells at a record's end are stored only in the first `width` columns.
fn records(text: &str, delimiter: u8, width: usize) -> impl Iterator<Item = Record> {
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
