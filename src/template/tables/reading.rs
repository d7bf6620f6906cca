//! Reads a batch's rows in any format. A bad row does not end the reading, so that the caller can skip or count it.

use framelane_composition::{Violation, ViolationCode, Warning};
use serde_json::Value;

use super::csv_rows::{Layout, decode};
use super::formulas::{Formulas, Fuel, WHERE};
use super::groups::MAX_GROUPED_ROWS;
use super::json_rows::json_lines;
use crate::budget::Budget;
use crate::expression::RowScope;
use crate::fields::violation;
use crate::numbers::NumberReader;
use crate::{InvalidRows, LocalFile, Packed, ParsedRows, Row, RowOptions, Template, Values};

/// The rows of a batch, as they were sent.
#[derive(Debug, Clone, Copy)]
pub enum RowSource<'a> {
    /// CSV or JSON Lines, with the name of its charset.
    Text(&'a [u8], Option<&'a str>),
    /// The items of an array.
    Json(&'a Packed<Value>),
}

/// The rows that `where` selects.
#[derive(Debug)]
pub struct Reading<R> {
    /// All of them. The values of an invalid one are incomplete.
    pub parsed: ParsedRows<R>,
    /// Those with an unreadable cell, or a failed expression.
    pub invalid: InvalidRows,
    /// The number of other input rows.
    pub excluded: usize,
    /// With [`RowOptions::lists_local_files`]: the cells of CSV that name local files.
    pub local_files: Vec<LocalFile>,
}

/// What a table is read for.
#[derive(Clone, Copy)]
pub(super) struct TableReader<'a> {
    pub(super) template: &'a Template,
    /// The values for all rows.
    pub(super) shared: &'a Values,
    pub(super) layout: Layout<'a>,
    pub(super) options: &'a RowOptions,
}

impl TableReader<'_> {
    /// The limit of rows before `where` selects some.
    pub(super) fn max_input_rows(self) -> usize {
        if self.options.selects() {
            MAX_GROUPED_ROWS
        } else {
            self.layout.max_records()
        }
    }

    pub(super) fn formulas(self, scope: RowScope, delimiter: u8) -> Formulas {
        let given = &[self.shared, &self.template.values];
        Formulas::new(
            scope,
            delimiter,
            &NumberReader {
                template: self.template,
                given,
            },
        )
    }

    /// The warnings of `formulas` that have run over all rows.
    pub(super) fn formula_warnings(self, formulas: &Formulas) -> Vec<Warning> {
        let reader = NumberReader {
            template: self.template,
            given: &[self.shared, &self.template.values],
        };
        formulas.warnings(&reader, |name| {
            formulas.scope.find(name).is_some() || self.options.columns.contains_key(name)
        })
    }

    /// A list may be empty, but a batch may not.
    pub(super) fn check_selection(
        self,
        selected: usize,
        excluded: usize,
    ) -> Result<(), Vec<Violation>> {
        if selected > 0 || excluded == 0 || matches!(self.layout, Layout::List { .. }) {
            return Ok(());
        }
        let message = format!(
            "it selects none of the {excluded} rows; text is compared exactly, also in its case and spaces"
        );
        Err(vec![violation(WHERE, ViolationCode::Range, message)])
    }
}

impl<R: Default + Extend<Row>> Reading<R> {
    /// Reads the rows of a batch that has `shared` values for all rows.
    ///
    /// # Errors
    /// An unreadable file, a header or `options` that do not fit, and limits.
    pub fn of(
        source: RowSource<'_>,
        template: &Template,
        shared: &Values,
        options: &RowOptions,
    ) -> Result<Self, Vec<Violation>> {
        let layout = Layout::of(options);
        let reader = TableReader {
            template,
            shared,
            layout,
            options,
        };
        let mut fuel = Fuel::BATCH;
        let mut budget = Budget::TABLES;
        let (text, mut warnings) = match source {
            RowSource::Json(rows) => return reader.read_json(rows, &mut budget, &mut fuel),
            RowSource::Text(bytes, charset) => decode(bytes, charset)
                .map_err(|message| vec![violation("rows", ViolationCode::Type, message)])?,
        };
        let mut reading: Self = match json_lines(&text, reader.max_input_rows()) {
            Some(rows) => reader.read_json(&rows?, &mut budget, &mut fuel)?,
            None => reader.read_sheet(&text, &mut budget, &mut fuel)?,
        };
        warnings.append(&mut reading.parsed.warnings);
        reading.parsed.warnings = warnings;
        Ok(reading)
    }

    /// The rows, for a caller that skips none.
    ///
    /// # Errors
    /// The first violations of the invalid rows.
    pub fn all_valid(self) -> Result<ParsedRows<R>, Vec<Violation>> {
        if self.invalid.by_row().is_empty() {
            Ok(self.parsed)
        } else {
            Err(self.invalid.first_violations())
        }
    }
}
