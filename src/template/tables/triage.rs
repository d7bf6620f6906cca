//! Decides whether the violations of rows cost only those rows, or the whole batch. The server and the CLI share it.

use std::borrow::Borrow;
use std::collections::BTreeSet;

use framelane_composition::{Violation, ViolationCode};

use super::mapping::steps;
use crate::{InvalidRows, Row, Table, Template};

/// The state of a batch's validation.
#[derive(Debug, Default)]
pub struct Triage {
    /// The rows that have failed so far.
    pub invalid: InvalidRows,
    /// `skip_invalid`.
    pub skips_invalid: bool,
    /// The values in violations that some row has.
    supplied: BTreeSet<String>,
    /// Violations that later rows will probably repeat, such as those of a missing column.
    common: Vec<Violation>,
    /// Violations that no skipping can help.
    fatal: Vec<Violation>,
}

/// Why a batch is refused.
#[derive(Debug)]
pub struct Refusal {
    /// Counts the invalid rows, unless the fault is not theirs.
    pub summary: Option<String>,
    /// The first violations.
    pub violations: Vec<Violation>,
}

impl Triage {
    /// Records the violations of the `row` at `index`. `table` has the columns of all `rows`.
    pub fn reject<R: Borrow<Row>>(
        &mut self,
        (index, row): (usize, &Row),
        mut found: Vec<Violation>,
        template: &Template,
        table: &Table,
        rows: impl ExactSizeIterator<Item = R>,
    ) {
        let is_fatal = found.iter().any(|one| template.is_at_fault(one));
        let is_common =
            self.common.is_empty() && Table::generalise(&mut found, rows, &mut self.supplied);
        if is_common {
            table.list_columns(&mut found);
        }
        let blamed = Vec::from_iter(found.into_iter().map(|one| row.blame(index, one)));
        if is_fatal {
            return self.abort(blamed);
        }
        if is_common {
            self.common = [self.invalid.first_violations(), blamed.clone()].concat();
        }
        self.invalid.add(index, blamed);
    }

    /// Refuses the batch, if there are `violations`.
    pub fn abort(&mut self, violations: Vec<Violation>) {
        self.fatal.extend(violations);
    }

    /// Whether further rows cannot change the refusal.
    pub fn is_decided(&self) -> bool {
        !self.fatal.is_empty() || !self.skips_invalid && !self.common.is_empty()
    }

    /// The result after `row_count` rows.
    pub fn refusal(&self, row_count: usize) -> Option<Refusal> {
        let invalid_count = self.invalid.by_row().len();
        let mut refusal = Refusal {
            summary: None,
            violations: self.invalid.first_violations(),
        };
        if !self.fatal.is_empty() {
            // Beside rows that would be skipped, the reason for the refusal comes first.
            let position = if self.skips_invalid {
                0
            } else {
                refusal.violations.len()
            };
            refusal
                .violations
                .splice(position..position, self.fatal.iter().cloned());
        } else if invalid_count == 0 || self.skips_invalid && invalid_count < row_count {
            return None;
        } else if self.common.is_empty() {
            refusal.summary = Some(self.invalid.refusal(row_count));
        } else {
            refusal.violations.clone_from(&self.common);
        }
        Some(refusal)
    }
}

impl Template {
    /// Whether a violation is about a literal of the template that no values can make valid. A condition may hide it from most rows.
    fn is_at_fault(&self, violation: &Violation) -> bool {
        let is_about_value = match violation.code {
            ViolationCode::Type | ViolationCode::Enum => true,
            ViolationCode::Conflict => {
                ["output_filename", "destination.s3.key"].contains(&&*violation.path)
            }
            _ => false,
        };
        let pointer: String = steps(&violation.path)
            .flat_map(|step| ["/", step])
            .collect();
        let field = self.body.value().pointer(&pointer);
        is_about_value && field.is_some_and(|field| !field.to_string().contains("{{"))
    }
}
