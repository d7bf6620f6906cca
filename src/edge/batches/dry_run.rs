//! The response to a batch's dry run.

use serde::{Serialize, Serializer};
use utoipa::ToSchema;

use super::draft::Draft;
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
    #[schema(value_type = Option<Vec<ParsedRow>>)]
    rows: Option<RowsOf>,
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

/// Serialises a draft's rows, one at a time.
#[derive(Debug)]
struct RowsOf(Box<Draft>);

impl Serialize for RowsOf {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let rows = self.0.rows.iter().enumerate();
        serializer.collect_seq(rows.map(|(index, row)| ParsedRow {
            row: index + 1,
            values: self.0.template.without_absent(row.values),
        }))
    }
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
    pub(super) fn with_rows(mut self, draft: Box<Draft>) -> Self {
        let values = draft.rows.iter().map(|row| row.values);
        self.extremes = Some(draft.template.extremes(values.enumerate()));
        self.rows = Some(RowsOf(draft));
        self
    }
}
