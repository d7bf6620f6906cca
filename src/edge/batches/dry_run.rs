//! The response to a batch's dry run.

use serde::Serialize;
use utoipa::ToSchema;

use super::Loaded;
use crate::composition::Violation;
use crate::preview::JudgedBody;
use crate::template::{Extreme, Values};

/// The result of a batch's dry run.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = BatchDryRun)]
pub(super) struct DryRunBody {
    /// Whether the batch would be accepted.
    valid: bool,
    /// Number of rows; 0 if they cannot be read.
    row_count: usize,
    /// Errors and warnings, about 100 at most.
    violations: Vec<JudgedBody>,
    /// With `include_rows`: all rows, unless they cannot be read.
    #[serde(skip_serializing_if = "Option::is_none")]
    rows: Option<Vec<ParsedRow>>,
    /// With `rows`: the longest or largest value of each column that varies, then the shortest or smallest.
    #[serde(skip_serializing_if = "Option::is_none")]
    extremes: Option<Vec<Extreme>>,
}

/// A row as the server has parsed it.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = BatchDryRunRow)]
struct ParsedRow {
    /// Row number, from 1, without the header and blank rows.
    row: usize,
    /// The row's own values. Each replaces the batch's value of that name.
    #[schema(value_type = Object)]
    values: Values,
}

impl DryRunBody {
    pub(super) fn new(row_count: usize, errors: Vec<Violation>, others: Vec<JudgedBody>) -> Self {
        let violations: Vec<_> = errors
            .into_iter()
            .map(JudgedBody::from)
            .chain(others)
            .collect();
        Self {
            valid: violations.iter().all(|finding| finding.severity != "error"),
            row_count,
            violations,
            rows: None,
            extremes: None,
        }
    }

    /// Moves the rows into the response.
    pub(super) fn with_rows(mut self, loaded: Loaded) -> Self {
        let template = loaded.template;
        let rows = loaded.input.table.rows;
        self.extremes = Some(template.extremes(rows.iter().map(|row| &row.values).enumerate()));
        let parsed = rows.into_iter().enumerate().map(|(index, row)| ParsedRow {
            row: index + 1,
            values: template.without_absent(row.values),
        });
        self.rows = Some(parsed.collect());
        self
    }
}
