//! Cells and rows of CSV that are accepted, but probably not what the spreadsheet showed.

use std::collections::BTreeMap;

use csv::StringRecord;

use super::cells::{Column, is_rejected_error};
use super::notation::{self, Mark};
use super::slips::{PADDED, unindexed};
use super::summary_rows::is_total;
use super::variables::Kind;
use super::{MAX_VIOLATIONS, Template};
use crate::composition::{Warning, WarningCode};

/// Formula errors beyond those that are rejected, without their `#` and punctuation. Some are hashtags too.
const FORMULA_ERRORS: &str = "Н/Д ЗНАЧ ССЫЛКА ДЕЛ/0 ИМЯ ЧИСЛО ПУСТО N/B WAARDE VERW DEEL/0 NAAM GETAL VALORE RIF NOMBRE DIV/0 NÚM NUM \
                              NULO N/D ARG ADR DZIEL/0 NAZWA LICZBA SAKNAS VÄRDEFEL REFERENS DIVISION/0 NAMN I/T VÆRDI VERDI NAVN \
                              PUUTTUU ARVO YOK DEĞER BAŞV HODNOTA ODKAZ HIÁNYZIK ÉRTÉK ÜBERLAUF GETTING_DATA ERROR";
/// Those that count only with their `!`, because the words are common hashtags.
const EXCLAIMED_ERRORS: &str = "#UNKNOWN! #FIELD! #BLOCKED! #CONNECT! #BUSY! #PYTHON! #EXTERNAL! #TIMEOUT! #UNBEKANNT! #FELD! #KALK!";
pub(super) const FORMULA_ERROR: &str = "the cell looks like the error of a spreadsheet formula";
/// Rows that are named for one finding in one column.
const MAX_ROWS: usize = 10;

pub(super) fn is_formula_error(cell: &str) -> bool {
    let is_named = cell.strip_prefix('#').is_some_and(|name| {
        is_rejected_error(cell)
            || EXCLAIMED_ERRORS.split(' ').any(|error| error == cell)
            || FORMULA_ERRORS
                .split(' ')
                .any(|error| error == name.trim_matches(['!', '?', '¡', '¿']))
    });
    let is_numbered = cell.split_once(':').is_some_and(|(word, code)| {
        ["Err", "Fehler", "Ошибка"].contains(&word.trim_end()) && code.parse::<u16>().is_ok()
    });
    is_named || is_numbered || cell.len() >= 3 && cell.bytes().all(|byte| byte == b'#')
}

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
                    Kind::Text { .. } if notation::text_formula(cell).is_some() => {
                        "the cell is a formula of the form =\"…\", and is used with those characters"
                    }
                    Kind::Text { .. } if !cell.is_empty() && cell.trim().is_empty() => {
                        "the cell has only spaces, so it is not empty for defaults and conditions"
                    }
                    Kind::Text { .. } if is_formula_error(cell.trim()) => FORMULA_ERROR,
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
                            && template.drawn.contains(&unindexed(&column.target.path())) =>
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
