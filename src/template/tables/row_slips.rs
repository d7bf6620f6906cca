//! Cells and rows of CSV that are accepted, but probably not what the spreadsheet showed.

use std::collections::BTreeMap;

use csv::StringRecord;
use framelane_composition::{Warning, WarningCode};

use super::cells::Column;
use super::formula_errors::{LIKE_FORMULA_ERROR, resembles_formula_error};
use super::summary_rows::is_total;
use crate::notation::{self, Mark};
use crate::slips::PADDED;
use crate::variables::Kind;
use crate::{MAX_VIOLATIONS, Template};

/// Rows that are named for one finding in one column.
const MAX_ROWS: usize = 10;

/// Whether reading the `raw` text of a record as `cells` has dropped quotes that were probably part of a cell.
pub(super) fn drops_quotes(mut raw: &str, cells: &StringRecord, delimiter: u8) -> bool {
    for cell in cells {
        let written = if raw.starts_with('"') {
            format!("\"{}\"", cell.replace('"', "\"\""))
        } else {
            cell.to_owned()
        };
        // Most writers of TSV quote nothing, and the others only what they must.
        let is_needless = delimiter == b'\t'
            && written != cell
            && !cell.is_empty()
            && !cell.contains(['\t', '\n', '"']);
        match raw.strip_prefix(&written) {
            Some(rest) if !is_needless => raw = rest.get(1..).unwrap_or_default(),
            _ => return true,
        }
    }
    false
}

/// Whether only the first of `width` cells has text. Computed ones may follow them.
pub(super) fn is_note(cells: &StringRecord, width: usize) -> bool {
    cells
        .iter()
        .take(width)
        .skip(1)
        .all(|cell| cell.trim().is_empty())
}

/// The rows below a header, each with its number.
pub(super) struct Sheet<'a> {
    pub(super) header: &'a [String],
    pub(super) columns: &'a [Column<'a>],
    pub(super) rows: &'a [(usize, StringRecord)],
    /// The index in the batch of each of them, or of its group.
    pub(super) row_indices: &'a [usize],
    /// The numbers of the rows that have lost quotes, in order.
    pub(super) unquoted: &'a [usize],
    /// The same for those with fewer cells than the header.
    pub(super) short: &'a [usize],
}

impl Sheet<'_> {
    pub(super) fn warnings(&self, template: &Template) -> Vec<Warning> {
        let mut cells = self.rows.iter().flat_map(|(_, cells)| cells);
        let has_decimal_commas = cells
            .any(|cell| cell.contains(',') && notation::proven_mark(cell) == Some(Mark::Comma));
        let footer = self.footer_start();
        let mut findings: BTreeMap<(String, &str), Vec<usize>> = BTreeMap::new();
        for (index, (number, cells)) in self.rows.iter().enumerate() {
            let of_row = [
                (
                    self.unquoted.binary_search(number).is_ok(),
                    "the quotes at the start of a cell were dropped; to keep them, quote the cell and double them",
                ),
                (
                    index >= footer,
                    "it looks like a footer, and is rendered too; delete it if it is one",
                ),
                (
                    index == 0 && self.rows.len() > 2 && is_total(cells),
                    "it looks like the total of the other rows; if it is, exclude it with where (--where in the CLI)",
                ),
                (
                    self.short.binary_search(number).is_ok(),
                    "it has fewer cells than the header; the rest count as empty",
                ),
            ];
            if let Some((_, message)) = of_row.into_iter().find(|(applies, _)| *applies) {
                findings
                    .entry((String::new(), message))
                    .or_default()
                    .push(index);
            }
            for column in self.columns {
                let Some(cell) = cells.get(column.index) else {
                    break;
                };
                let message = match column.target.variable.kind {
                    Kind::Text { .. } if !cell.is_empty() && cell.trim().is_empty() => {
                        "the cell has only spaces, so it is not empty for defaults and conditions"
                    }
                    Kind::Text { .. } if resembles_formula_error(cell.trim()) => LIKE_FORMULA_ERROR,
                    Kind::Number { .. }
                        if has_decimal_commas
                            && cell.contains('.')
                            && notation::is_ambiguous(cell)
                            && !column.marks.stored.contains(cell) =>
                    {
                        match column.marks.of(cell) {
                            Some(Mark::Comma) => {
                                "the point is read as a thousands separator, because other numbers have decimal commas"
                            }
                            None => continue,
                            Some(Mark::Point) => {
                                "the point is read as a decimal mark, although other cells have decimal commas"
                            }
                        }
                    }
                    Kind::Number { .. }
                        if column
                            .marks
                            .of(cell)
                            .is_some_and(|mark| notation::has_padding(cell, mark))
                            && template.drops_zeros(cell, &column.target.path()) =>
                    {
                        PADDED
                    }
                    _ => continue,
                };
                findings
                    .entry((column.target.path().replacen("values", "", 1), message))
                    .or_default()
                    .push(index);
            }
        }
        let mut warnings = Vec::new();
        for ((field, message), rows) in findings.iter().take(MAX_VIOLATIONS) {
            let named = (MAX_VIOLATIONS / findings.len()).clamp(1, MAX_ROWS);
            for (count, index) in (1..=named).zip(rows) {
                let more = if count == named && rows.len() > named {
                    format!(" and {} later rows", rows.len() - named)
                } else {
                    String::new()
                };
                warnings.push(Warning::of(
                    format!("rows[{}]{field}", self.row_indices[*index]),
                    WarningCode::SuspiciousValue,
                    format!("file row {}{more}: {message}", self.rows[*index].0),
                ));
            }
        }
        warnings
    }

    /// The index from which all rows are totals, or notes in the first of several columns that every other row uses.
    fn footer_start(&self) -> usize {
        let start = self
            .rows
            .iter()
            .rposition(|(_, cells)| !is_note(cells, self.header.len()) && !is_total(cells))
            .map_or(self.rows.len(), |last| last + 1);
        let (body, tail) = self.rows.split_at(start);
        let is_footer =
            body.last()
                .zip(tail.first())
                .is_some_and(|((previous, _), (number, cells))| {
                    let is_apart = *number > previous + 1
                        || cells[0].split_whitespace().count() > 2
                        || cells[0].contains(':');
                    is_total(cells)
                        || is_apart
                            && !body
                                .iter()
                                .any(|(_, cells)| is_note(cells, self.header.len()))
                });
        if is_footer { start } else { self.rows.len() }
    }
}
