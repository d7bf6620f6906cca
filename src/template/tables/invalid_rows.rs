//! The rows of a batch that cannot be rendered, and why.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use framelane_composition::{Violation, Warning, WarningCode};
use serde_json::json;

use crate::MAX_VIOLATIONS;
use crate::slips::unindexed;

/// What a row keeps once the batch has [`MAX_VIOLATIONS`]: this many violations, and of each this many characters.
const MAX_PER_ROW: usize = 3;
const MAX_CHARACTERS: usize = 400;
const MAX_CAUSES: usize = 10;

/// The violations of each invalid row, with paths such as `rows[11].price`.
#[derive(Debug, Clone, Default)]
pub struct InvalidRows {
    rows: BTreeMap<usize, Vec<Violation>>,
    violation_count: usize,
}

impl InvalidRows {
    /// Adds violations of the row at `index`.
    pub fn add(&mut self, index: usize, violations: impl IntoIterator<Item = Violation>) {
        for mut violation in violations {
            let own = self.rows.entry(index).or_default();
            if self.violation_count >= MAX_VIOLATIONS {
                if own.len() >= MAX_PER_ROW {
                    return;
                }
                violation.path = format!("{:.MAX_CHARACTERS$}", violation.path);
                violation.message = format!("{:.MAX_CHARACTERS$}", violation.message);
            }
            own.push(violation);
            self.violation_count += 1;
        }
    }

    /// The violations by the row's index.
    pub fn by_row(&self) -> &BTreeMap<usize, Vec<Violation>> {
        &self.rows
    }

    /// Whether the row at `index` is invalid.
    pub fn contains(&self, index: usize) -> bool {
        self.rows.contains_key(&index)
    }

    /// Whether [`Self::first_violations`] would omit further ones.
    pub fn fills_response(&self) -> bool {
        self.violation_count >= MAX_VIOLATIONS
    }

    /// As many violations as a response lists.
    pub fn first_violations(&self) -> Vec<Violation> {
        self.rows
            .values()
            .flatten()
            .take(MAX_VIOLATIONS)
            .cloned()
            .collect()
    }

    /// Counts them by field and code. It quotes no cell, because a warning outlives a purge.
    fn summary(&self, row_count: usize) -> String {
        let cause = |violation: &Violation| {
            let path = unindexed(&violation.path);
            let field = path
                .strip_prefix("rows.")
                .map(|field| format!(" in {field:.100}"));
            format!(
                "{}{}",
                json!(violation.code).as_str().unwrap_or_default(),
                field.unwrap_or_default()
            )
        };
        let mut counts = BTreeMap::<String, usize>::new();
        for cause in self
            .rows
            .values()
            .flat_map(|own| BTreeSet::from_iter(own.iter().map(cause)))
        {
            *counts.entry(cause).or_default() += 1;
        }
        let mut counts = Vec::from_iter(counts);
        counts.sort_by_key(|(_, count)| Reverse(*count));
        let mut causes = Vec::from_iter(
            counts
                .iter()
                .take(MAX_CAUSES)
                .map(|(cause, count)| format!("{count} × {cause}")),
        );
        causes.extend((counts.len() > MAX_CAUSES).then(|| "…".to_owned()));
        let verb = if self.rows.len() == 1 { "is" } else { "are" };
        format!(
            "{} of {row_count} rows {verb} invalid ({})",
            self.rows.len(),
            causes.join(", ")
        )
    }

    /// The message that refuses a batch because of these rows.
    pub fn refusal(&self, row_count: usize) -> String {
        let summary = self.summary(row_count);
        if self.rows.len() < row_count {
            format!("{summary}. Set skip_invalid (--skip-invalid in the CLI) to render the others.")
        } else {
            format!("{summary}.")
        }
    }

    /// The warning of a batch that skips these rows, if there are any.
    pub fn warning(&self, row_count: usize) -> Option<Warning> {
        let message = format!(
            "{}, and skipped; the manifest and the proofs have the errors",
            self.summary(row_count)
        );
        (!self.rows.is_empty()).then(|| Warning::of("rows", WarningCode::RowsSkipped, message))
    }
}
