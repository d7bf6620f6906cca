//! The rows of a batch: their types and limits, and the manifest's CSV.

use std::borrow::Borrow;
use std::collections::BTreeSet;

use framelane_composition::{Violation, ViolationCode, Warning, item};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use unicode_segmentation::UnicodeSegmentation as _;

use super::json_rows::{items_of, read_objects};
use super::mapping::listed;
use crate::Values;
use crate::fields::violation;
use crate::slips::unindexed;
use crate::variables::is_word_character;

/// The cells of one row fit the memory of an expansion.
const MAX_COLUMNS: usize = 500_000;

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
    /// last named column. A group has the number of its first row, and the cells that all its rows share.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub csv: Option<(usize, Vec<String>)>,
    /// From JSON: the keys that are no variable's name.
    #[serde(default, skip_serializing_if = "Values::is_empty")]
    pub other: Values,
}

/// The rows of a file, in any collection.
#[derive(Debug)]
pub struct ParsedRows<R> {
    /// As [`Table::columns`].
    pub columns: Vec<String>,
    /// The rows, which were added one at a time.
    pub rows: R,
    /// Warnings about the file.
    pub warnings: Vec<Warning>,
}

impl ParsedRows<Vec<Row>> {
    /// The table, and the warnings.
    pub fn into_table(self) -> (Table, Vec<Warning>) {
        let table = Table {
            columns: self.columns,
            rows: self.rows,
        };
        (table, self.warnings)
    }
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
        let (columns, rows) = read_objects(items_of(rows)?.into_iter(), |_, _| {})?;
        Ok(Self { columns, rows })
    }

    /// What messages call the row at `index`: `file row 13` as in a spreadsheet, or `rows[11]` for JSON.
    pub fn row_name(&self, index: usize) -> String {
        let row = self.rows.get(index);
        row.map_or_else(|| item("rows", index), |row| row.name(index))
    }

    /// Adds the columns to the first missing value among `violations`, which no row has, and drops those of further items.
    pub fn list_columns(&self, violations: &mut Vec<Violation>) {
        let is_missing = |violation: &Violation| violation.code == ViolationCode::Required;
        let mut seen = BTreeSet::new();
        violations
            .retain(|violation| !is_missing(violation) || seen.insert(unindexed(&violation.path)));
        if let Some(first) = violations
            .iter_mut()
            .find(|violation| is_missing(violation))
        {
            first.message += &format!(
                "; columns or --column can map one of {}",
                listed(&self.columns)
            );
        }
    }

    /// Whether one of a row's `violations` is about a value that no row has: a missing column, or a value for all rows.
    /// Later rows would only repeat it, so its message now says that. It takes at most one pass over `rows`, and
    /// `supplied` caches the values that some row has.
    pub fn generalise<R: Borrow<Row>>(
        violations: &mut [Violation],
        mut rows: impl ExactSizeIterator<Item = R>,
        supplied: &mut BTreeSet<String>,
    ) -> bool {
        if rows.len() < 2 {
            return false;
        }
        let value_name = |violation: &Violation| {
            let path = unindexed(&violation.path);
            let name = path.strip_prefix("values.")?;
            (violation.code != ViolationCode::UnknownField).then(|| name.to_owned())
        };
        let mut missing = Vec::from_iter(violations.iter().filter_map(value_name));
        missing.retain(|name| !supplied.contains(name));
        while !missing.is_empty()
            && let Some(row) = rows.next()
        {
            let row: &Row = row.borrow();
            supplied.extend(missing.extract_if(.., |name| row.has_value(name)));
        }
        for violation in violations {
            if violation.code == ViolationCode::Required
                && value_name(violation).is_some_and(|name| missing.contains(&name))
            {
                violation.message += "; no row has it: add its column, or a value for all rows";
            }
        }
        !missing.is_empty()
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
    /// As [`Table::row_name`].
    pub fn name(&self, index: usize) -> String {
        match &self.csv {
            Some((number, _)) => format!("file row {number}"),
            None => item("rows", index),
        }
    }

    /// From CSV: the row number that a spreadsheet shows.
    pub fn file_row(&self) -> Option<usize> {
        self.csv.as_ref().map(|(number, _)| *number)
    }

    /// `name` is a variable, or a field such as `slides.photo`.
    fn has_value(&self, name: &str) -> bool {
        match name.split_once('.') {
            Some((list, field)) => self
                .values
                .get(list)
                .and_then(Value::as_array)
                .is_some_and(|items| items.iter().any(|item| item.get(field).is_some())),
            None => self.values.contains_key(name),
        }
    }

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
            violation.message = format!("file row {number}: {}", violation.message);
        }
        violation
    }
}

/// The indices of the columns that a manifest has appended: `render_row` and others of its names. Where the input had such
/// a name too, the manifest's is the last.
pub(super) fn result_columns(columns: &[String]) -> Vec<usize> {
    let found = Table::MANIFEST_COLUMNS.map(|own| columns.iter().rposition(|name| name == own));
    let indices: Vec<usize> = found.into_iter().flatten().collect();
    if found[0].is_some() && indices.len() > 1 {
        indices
    } else {
        Vec::new()
    }
}

pub(super) fn check_width(columns: usize) -> Result<(), Vec<Violation>> {
    if columns <= MAX_COLUMNS {
        return Ok(());
    }
    let message = format!("a batch has at most {MAX_COLUMNS} columns");
    Err(vec![violation(
        "rows",
        ViolationCode::LimitExceeded,
        message,
    )])
}

pub(super) fn check_count(rows: usize) -> Result<(), Vec<Violation>> {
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
