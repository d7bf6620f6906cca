//! The rows of a batch: reads them from CSV as spreadsheets save it, and writes the manifest's CSV.

use std::cell::LazyCell;
use std::cmp::Reverse;

use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use unicode_segmentation::UnicodeSegmentation as _;

use super::cells::{Column, loose_target, targets, values_of};
use super::fields::{violation, wrong_type};
use super::numbers::{NumberReader, cell_warnings};
use super::row_slips::{Sheet, drops_quotes};
use super::slips::unindexed;
use super::unused::Unused;
use super::variables::{Kind, Variables, is_word_character};
use super::{MAX_VIOLATIONS, Template, Values};
use crate::charset;
use crate::composition::{Violation, ViolationCode, Warning, WarningCode, item};

/// Rows that may precede the header.
const MAX_TITLE_ROWS: usize = 100;
/// The columns of a sheet in Excel.
const SPREADSHEET_COLUMNS: usize = 16_384;
/// A spreadsheet runs a cell that starts with one of these.
const FORMULA_STARTS: [char; 6] = ['=', '+', '-', '@', '\t', '\r'];

/// The input of a batch.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct Table {
    /// The header's cells, or the keys of JSON rows.
    pub columns: Vec<String>,
    /// The rows that are not blank.
    pub rows: Vec<Row>,
}

/// The input of one render.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct Row {
    /// Values of variables.
    pub values: Values,
    /// From CSV: the row number that a spreadsheet shows, and the cells as they were, without empty ones after the
    /// last named column.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub csv: Option<(usize, Vec<String>)>,
    /// From JSON: the keys that are no variable's name.
    #[serde(default, skip_serializing_if = "Values::is_empty")]
    pub other: Values,
}

impl Table {
    /// Rows in one batch.
    pub const MAX_ROWS: usize = 10_000;
    /// What a manifest appends to the input's columns.
    pub const MANIFEST_COLUMNS: [&str; 8] = [
        "render_row",
        "render_id",
        "render_status",
        "render_url",
        "render_thumbnail_url",
        "render_sha256",
        "render_warnings",
        "render_error",
    ];

    /// Reads an array of objects.
    ///
    /// # Errors
    /// Another shape, no rows, or too many.
    pub fn from_json(rows: Value) -> Result<Self, Vec<Violation>> {
        let Value::Array(items) = rows else {
            return Err(vec![wrong_type("rows", "an array of objects", &rows)]);
        };
        check_count(items.len())?;
        let (mut columns, mut rows) = (Values::new(), Vec::new());
        for (index, row) in items.into_iter().enumerate() {
            let Value::Object(values) = row else {
                return Err(vec![wrong_type(&item("rows", index), "an object", &row)]);
            };
            columns.extend(values.keys().map(|name| (name.clone(), Value::Null)));
            rows.push(Row {
                values,
                ..Row::default()
            });
        }
        Ok(Self {
            columns: columns.into_iter().map(|(name, _)| name).collect(),
            rows,
        })
    }

    /// Reads CSV or JSON Lines for the variables of `template`. The encoding is detected unless `charset` names it.
    ///
    /// # Errors
    /// An unreadable file, a header that does not fit, and cells that are not of their variable's type.
    pub fn from_csv(
        bytes: &[u8],
        charset: Option<&str>,
        template: &Template,
    ) -> Result<(Self, Vec<Warning>), Vec<Violation>> {
        Self::read_csv(bytes, charset, template, &Values::new())
    }

    /// Like [`Self::from_csv`], for a batch that has `shared` values for all rows.
    #[doc(hidden)]
    pub fn read_csv(
        bytes: &[u8],
        charset: Option<&str>,
        template: &Template,
        shared: &Values,
    ) -> Result<(Self, Vec<Warning>), Vec<Violation>> {
        let none = Variables::default();
        let variables = template.variables.as_ref().unwrap_or(&none);
        let (text, mut warnings) = decode(bytes, charset)
            .map_err(|message| vec![violation("rows", ViolationCode::Type, message)])?;
        if let Some(rows) = Self::json_lines(&text) {
            let (table, found) = Self::read_json(rows?, template, shared)?;
            warnings.extend(found);
            return Ok((table, warnings));
        }
        let (
            text,
            delimiter,
            Record {
                number: header,
                cells: mut columns,
                drops_quotes: quotes_all,
            },
        ) = find_header(&text, variables)?;
        let results = result_columns(&columns);
        let targets = targets(variables, &columns, &results)?;
        let (mut rows, mut errors) = (Vec::new(), Vec::new());
        let named = columns
            .iter()
            .rposition(|name| !name.trim().is_empty())
            .map_or(0, |last| last + 1);
        let below = records(text, delimiter, named).skip_while(|record| record.number <= header);
        let below: Vec<Record> = below.take(Self::MAX_ROWS + 1).collect();
        let unquoted: Vec<usize> = below
            .iter()
            .filter(|record| record.drops_quotes && !quotes_all)
            .map(|record| record.number)
            .collect();
        let mut below: Vec<_> = below
            .into_iter()
            .map(|record| (record.number, record.cells))
            .collect();
        check_count(below.len())?;
        if !results.is_empty() {
            for cell in below
                .iter_mut()
                .flat_map(|(_, cells)| cells)
                .chain(&mut columns)
            {
                if cell.strip_prefix('\'').is_some_and(needs_apostrophe) {
                    cell.remove(0);
                }
            }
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
        for (number, cells) in below {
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
                    .map(|violation| row.blame(rows.len(), violation)),
            );
            if errors.len() >= MAX_VIOLATIONS {
                break;
            }
            rows.push(row);
        }
        if !errors.is_empty() {
            return Err(errors);
        }
        warnings.extend(cell_warnings(template, shared, &targets, &rows));
        Ok((Self { columns, rows }, warnings))
    }

    /// What messages call the row at `index`: `row 13` as in a spreadsheet, or `rows[11]` for JSON.
    #[doc(hidden)]
    pub fn row_name(&self, index: usize) -> String {
        match self.rows.get(index).and_then(|row| row.csv.as_ref()) {
            Some((number, _)) => format!("row {number}"),
            None => item("rows", index),
        }
    }

    /// Whether a row's violation is about a value that no row has: a missing column, or a value for all rows. Later rows
    /// would only repeat it, so its message now says that.
    pub fn generalise(&self, violation: &mut Violation) -> bool {
        let path = unindexed(&violation.path);
        let Some(name) = path.strip_prefix("values.") else {
            return false;
        };
        let has_value = |row: &Row| match name.split_once('.') {
            Some((list, field)) => row
                .values
                .get(list)
                .and_then(Value::as_array)
                .is_some_and(|items| items.iter().any(|item| item.get(field).is_some())),
            None => row.values.contains_key(name),
        };
        let is_general = violation.code != ViolationCode::UnknownField
            && self.rows.len() > 1
            && !self.rows.iter().any(has_value);
        if is_general && violation.code == ViolationCode::Required {
            violation.message += "; no row has it: add its column, or a value for all rows";
        }
        is_general
    }

    /// A file name for the row at `index`: its number, and the first words of its first cell.
    pub fn label(&self, index: usize) -> String {
        const MAX_CHARACTERS: usize = 40;
        let cells = self
            .rows
            .get(index)
            .map(|row| self.cells(row))
            .unwrap_or_default();
        let first = cells
            .first()
            .and_then(|(_, cell)| cell.as_str())
            .unwrap_or_default();
        let mut length = 0;
        let start: String = first
            .graphemes(true)
            .take_while(|grapheme| {
                length += grapheme.chars().count();
                length <= MAX_CHARACTERS
            })
            .collect();
        let words = start
            .split(|character| !is_word_character(character))
            .filter(|word| word.contains(char::is_alphanumeric));
        words.fold(format!("{:03}", index + 1), |name, word| name + "-" + word)
    }

    /// The input's columns with their content in `row`. Those of an earlier manifest are left out.
    pub fn cells(&self, row: &Row) -> Vec<(String, Value)> {
        let results = result_columns(&self.columns);
        let columns = self
            .columns
            .iter()
            .enumerate()
            .filter(|(index, _)| !results.contains(index));
        let cell = |(index, name): (usize, &String)| match &row.csv {
            Some((_, cells)) => (
                name.clone(),
                json!(cells.get(index).map_or("", String::as_str)),
            ),
            None => (
                name.clone(),
                row.other
                    .get(name)
                    .or(row.values.get(name))
                    .cloned()
                    .unwrap_or_default(),
            ),
        };
        columns.map(cell).collect()
    }
}

impl Row {
    /// Restates a violation for the row at `index`: `values.price` becomes `rows[11].price`.
    pub fn blame(&self, index: usize, mut violation: Violation) -> Violation {
        let row = item("rows", index);
        if let Some(rest) = violation.path.strip_prefix("values") {
            violation.path = row + rest;
        } else {
            let field = std::mem::replace(&mut violation.path, row);
            if !field.is_empty() {
                violation.message = format!("{field}: {}", violation.message);
            }
        }
        if let Some((number, _)) = &self.csv {
            violation.message = format!("row {number}: {}", violation.message);
        }
        violation
    }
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
    let matches = |cells: &[String]| {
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

/// The indices of the columns that a manifest has appended: `render_row` and others of its names. Where the input had such
/// a name too, the manifest's is the last.
fn result_columns(columns: &[String]) -> Vec<usize> {
    let found = Table::MANIFEST_COLUMNS.map(|own| columns.iter().rposition(|name| name == own));
    let indices: Vec<usize> = found.into_iter().flatten().collect();
    if found[0].is_some() && indices.len() > 1 {
        indices
    } else {
        Vec::new()
    }
}

/// Text that looks escaped already is escaped too, so that reading a manifest restores every cell.
fn needs_apostrophe(text: &str) -> bool {
    text.trim_start_matches('\'').starts_with(FORMULA_STARTS)
}

fn check_count(rows: usize) -> Result<(), Vec<Violation>> {
    match rows {
        0 => Err(vec![violation(
            "rows",
            ViolationCode::Range,
            "a batch needs at least one row",
        )]),
        1..=Table::MAX_ROWS => Ok(()),
        _ => Err(vec![violation(
            "rows",
            ViolationCode::LimitExceeded,
            format!("a batch has at most {} rows", Table::MAX_ROWS),
        )]),
    }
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
    cells: Vec<String>,
    drops_quotes: bool,
}

/// The records that are not blank. Empty cells at a record's end are stored only in the first `width` columns.
fn records(text: &str, delimiter: u8, width: usize) -> impl Iterator<Item = Record> {
    let mut reader = csv::ReaderBuilder::new()
        .flexible(true)
        .delimiter(delimiter)
        .from_reader(text.as_bytes());
    let mut record = csv::StringRecord::new();
    // With a given header, the reader returns the first record and keeps no copies of it.
    reader.set_headers(csv::StringRecord::new());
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
            let cells = Vec::from_iter(record.iter().take(length).map(str::to_owned));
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

/// One line of RFC 4180 CSV. A cell that a spreadsheet would run as a formula gets a leading apostrophe.
pub fn manifest_line(cells: impl IntoIterator<Item = Value>) -> Vec<u8> {
    let escaped = cells.into_iter().map(|cell| match cell {
        Value::Null => String::new(),
        Value::String(text) if needs_apostrophe(&text) => {
            format!("'{text}")
        }
        Value::String(text) => text,
        other => other.to_string(),
    });
    let mut writer = csv::WriterBuilder::new()
        .terminator(csv::Terminator::CRLF)
        .from_writer(Vec::new());
    writer
        .write_record(escaped)
        .expect("writing to memory cannot fail");
    writer.into_inner().expect("writing to memory cannot fail")
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::composition::Dialect;

    #[test]
    fn a_manifest_keeps_every_column_and_reads_back_as_its_input() {
        let text = json!({"type": "text", "default": ""});
        let variables = json!({"name": text, "render_date": text, "render_id": text, "change": {"type": "number"}});
        let template = Template::new(json!({"variables": variables}), Dialect::Native).unwrap();
        let read = |bytes: &[u8]| Table::from_csv(bytes, None, &template).unwrap().0;
        let manifest = |table: &Table| {
            let names = table
                .cells(&Row::default())
                .into_iter()
                .map(|(name, _)| name.into());
            let mut bytes = manifest_line(names.chain(Table::MANIFEST_COLUMNS.map(Value::from)));
            for row in &table.rows {
                let cells = table.cells(row).into_iter().map(|(_, cell)| cell);
                bytes.extend(manifest_line(cells.chain(vec![json!("result"); 8])));
            }
            String::from_utf8(bytes).unwrap()
        };
        let header = "name,render_date,render_id,change,render_notes";
        let input =
            read(format!("{header},@x\n@bob,,7,-5,urgent,\n'=1,May,8,2,,'tis\n").as_bytes());
        assert_eq!(input.rows[1].values["name"], "'=1");
        let written = manifest(&input);
        assert!(
            written.starts_with(&format!("{header},'@x,render_row,")),
            "{written}"
        );
        assert!(
            written.contains("\n'@bob,,7,'-5,urgent,,result"),
            "{written}"
        );
        let again = read(written.as_bytes());
        for (row, original) in again.rows.iter().zip(&input.rows) {
            assert_eq!(row.values, original.values);
        }
        assert_eq!(manifest(&again), written);
    }
}
