//! The rows that a batch's findings name in their messages. A client that sends a selection of its rows renumbers them.

use std::collections::BTreeMap;

use crate::composition::{Violation, ViolationCode, Warning};
use crate::error::Detail;
use crate::preview::JudgedBody;
use crate::template::row_index;

/// Row indices, from 0.
#[derive(Debug, Default)]
pub(super) struct OtherRows {
    /// The first row with each warning, by the warning's message.
    of_warnings: BTreeMap<String, usize>,
    /// The first row with the same file name or destination, by the later row.
    of_duplicates: BTreeMap<usize, usize>,
}

impl OtherRows {
    pub(super) fn add_warning(&mut self, warning: &Warning, first: usize) {
        self.of_warnings.insert(warning.message.clone(), first);
    }

    pub(super) fn add_duplicate(&mut self, row: usize, first: usize) {
        self.of_duplicates.insert(row, first);
    }

    pub(super) fn warning(&self, warning: Warning) -> JudgedBody {
        let first = self.of_warnings.get(&warning.message);
        let mut body = JudgedBody::from(warning);
        body.other_row = first.map(|index| index + 1);
        body
    }

    pub(super) fn error(&self, violation: Violation) -> Detail {
        let first = row_index(&violation.path)
            .filter(|_| violation.code == ViolationCode::Conflict)
            .and_then(|row| self.of_duplicates.get(&row));
        Detail {
            other_row: first.map(|index| index + 1),
            ..violation.into()
        }
    }
}
