//! The decimal mark of a column's numbers, as far as the file shows it.

use std::collections::BTreeSet;
use std::sync::Arc;

use serde_json::Value;

use crate::notation::{self, Mark};

pub(super) const NOT_A_NUMBER: &str =
    "is not a number such as 1234.5, 38% or 19.90 USD, or a duration such as 0:12:30";
const AMBIGUOUS: &str = "is ambiguous: remove a thousands separator, or append a 0 to a decimal";

#[derive(Debug, Clone)]
pub(crate) struct Marks {
    delimiter: u8,
    /// The decimal marks that the column's own numbers prove.
    pub(super) own: BTreeSet<Mark>,
    /// Those of all number columns.
    pub(super) file: BTreeSet<Mark>,
    /// The cells that a workbook stores as numbers, which have a decimal point.
    pub(super) stored: Arc<BTreeSet<String>>,
}

impl Marks {
    pub(crate) fn new(delimiter: u8) -> Self {
        Self {
            delimiter,
            own: BTreeSet::new(),
            file: BTreeSet::new(),
            stored: Arc::default(),
        }
    }

    pub(crate) fn observe(&mut self, cell: &str) {
        self.own.extend(notation::proven_mark(cell));
    }

    /// Tells each of a file's `columns` what all have observed.
    pub(super) fn share<'a>(columns: impl Iterator<Item = &'a mut Self>) {
        let columns = Vec::from_iter(columns);
        let file: BTreeSet<Mark> = columns
            .iter()
            .flat_map(|column| &column.own)
            .copied()
            .collect();
        for column in columns {
            column.file.clone_from(&file);
        }
    }

    /// Whether only the delimiter or the locale can tell the decimal mark of a number.
    pub(crate) fn is_guessed(&self, cell: &str) -> bool {
        self.file.is_empty() && notation::is_ambiguous(cell) && !self.stored.contains(cell)
    }

    /// The decimal mark of a number in the column. `None`: it is ambiguous.
    pub(crate) fn of(&self, cell: &str) -> Option<Mark> {
        if self.stored.contains(cell) {
            return Some(Mark::Point);
        }
        if !notation::is_ambiguous(cell) {
            return notation::proven_mark(cell).or(Some(Mark::Point));
        }
        match [&self.own, &self.file]
            .into_iter()
            .find(|marks| !marks.is_empty())
        {
            Some(marks) => marks.first().copied().filter(|_| marks.len() == 1),
            None if self.delimiter == b','
                && (cell.contains('.') || cell.starts_with(['$', '£', '¥', '₹'])) =>
            {
                Some(Mark::Point)
            }
            None => (self.delimiter == b';' && cell.contains(',')).then_some(Mark::Comma),
        }
    }

    /// The number in a cell. The locale decides only if no number does, and semicolons speak against a decimal point.
    pub(crate) fn read(
        &self,
        cell: &str,
        locale_mark: &dyn Fn() -> Option<Mark>,
    ) -> Result<Value, &'static str> {
        let is_admitted =
            |mark: &Mark| self.file.is_empty() && (self.delimiter != b';' || *mark == Mark::Comma);
        let mark = self.of(cell).or_else(|| locale_mark().filter(is_admitted));
        notation::number(cell, mark.ok_or(AMBIGUOUS)?).ok_or(NOT_A_NUMBER)
    }
}
