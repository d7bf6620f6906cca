//! The response to a batch's dry run.

use serde::{Serialize, Serializer};
use utoipa::ToSchema;

use super::draft::Draft;
use super::other_rows::OtherRows;
use crate::error::Detail;
use crate::preview::JudgedBody;
use crate::template::{Extreme, Header, InvalidRows, LocalFile, Values};

/// The result of a batch's dry run.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = BatchDryRun)]
pub(super) struct DryRunBody {
    /// Whether the batch would be accepted.
    valid: bool,
    /// Number of rows; 0 if they cannot be read.
    row_count: usize,
    /// Number of input rows that `where` leaves out, if any.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) excluded_count: Option<usize>,
    /// If invalid rows refuse the batch: their number by cause.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) summary: Option<String>,
    /// If the batch is accepted with `skip_invalid`: the rows that it leaves out.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    invalid_rows: Vec<InvalidRow>,
    /// Errors and warnings, about 100 at most.
    violations: Vec<JudgedBody>,
    /// With `include_rows`: all rows, unless they cannot be read.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<Vec<ParsedRow>>)]
    rows: Option<RowsOf>,
    /// With `rows`: the longest or largest value of each column that varies, then the shortest or smallest.
    #[serde(skip_serializing_if = "Option::is_none")]
    extremes: Option<Vec<Extreme>>,
    /// With `include_rows`: the header of CSV or a workbook, also if the rows cannot be read.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) header: Option<Header>,
    /// With `include_rows`: the distinct cells of its `url` columns that need an entry in `files`, or have one.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(super) local_files: Vec<LocalFile>,
}

/// A row that `skip_invalid` leaves out.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = BatchInvalidRow)]
struct InvalidRow {
    /// Row number, from 1.
    row: usize,
    /// Its violations.
    errors: Vec<Detail>,
}

/// A row as the server has parsed it.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = BatchDryRunRow)]
struct ParsedRow {
    /// Row number, from 1, without the header, blank rows and those that `where` excludes.
    row: usize,
    /// From CSV or a workbook: its row as a spreadsheet shows it, or the first row of its group.
    #[serde(skip_serializing_if = "Option::is_none")]
    file_row: Option<usize>,
    /// The row's own values. Each replaces the batch's value of that name.
    #[schema(value_type = Object)]
    values: Values,
}

/// Serialises a draft's rows, one at a time.
#[derive(Debug)]
struct RowsOf(Box<Draft>);

impl Serialize for RowsOf {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let rows = self.0.rows.iter().enumerate();
        serializer.collect_seq(rows.map(|(index, row)| ParsedRow {
            row: index + 1,
            file_row: row.file_row(),
            values: self.0.template.without_absent(row.values),
        }))
    }
}

impl DryRunBody {
    pub(super) fn new(row_count: usize, violations: Vec<JudgedBody>) -> Self {
        Self {
            valid: violations.iter().all(|finding| finding.severity != "error"),
            row_count,
            excluded_count: None,
            summary: None,
            invalid_rows: Vec::new(),
            violations,
            rows: None,
            extremes: None,
            header: None,
            local_files: Vec::new(),
        }
    }

    pub(super) fn skip(&mut self, invalid: &InvalidRows, other_rows: &OtherRows) {
        self.invalid_rows
            .extend(invalid.by_row().iter().map(|(index, violations)| {
                InvalidRow {
                    row: index + 1,
                    errors: violations
                        .iter()
                        .map(|violation| other_rows.error(violation.clone()))
                        .collect(),
                }
            }));
    }

    /// Moves the rows into the response.
    pub(super) fn with_rows(mut self, draft: Box<Draft>) -> Self {
        let values = draft.rows.iter().map(|row| row.values);
        let is_rendered = |index: usize| {
            self.invalid_rows
                .binary_search_by_key(&(index + 1), |invalid| invalid.row)
                .is_err()
        };
        self.extremes = Some(
            draft
                .template
                .extremes(values.enumerate().filter(|(index, _)| is_rendered(*index))),
        );
        self.rows = Some(RowsOf(draft));
        self
    }
}
