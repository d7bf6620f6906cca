//! Cells that an expression over a table reads without an error, but probably not as it was meant.

use std::collections::{BTreeMap, BTreeSet};

use super::expression::{InputRow, RowScope, compared_literals};
use super::number_uses::NumberUses;
use super::numbers::NumberReader;
use super::units;

/// For one formula. Each is compared with every row.
const MAX_CURRENCIES: usize = 16;

/// The string literals that `where` compares each column with.
#[derive(Default)]
pub(super) struct Literals(BTreeMap<usize, BTreeSet<String>>);

impl Literals {
    pub(super) fn of(condition: &str, scope: &RowScope) -> Self {
        let mut literals = Self::default();
        for (header, literal) in compared_literals(condition) {
            if let Some(column) = scope.find(&header) {
                literals.0.entry(column).or_default().insert(literal);
            }
        }
        literals
    }

    /// Whether a cell would equal a literal but for spaces and letter case.
    pub(super) fn is_near_miss(&self, row: InputRow<'_>) -> bool {
        fn folded(text: &str) -> impl Iterator<Item = char> {
            text.chars()
                .filter(|one| !one.is_whitespace())
                .flat_map(char::to_lowercase)
        }
        self.0.iter().any(|(column, literals)| {
            let cell = row
                .text(*column)
                .filter(|cell| !cell.trim().is_empty() && !literals.contains(*cell));
            cell.is_some_and(|cell| {
                literals
                    .iter()
                    .any(|literal| folded(literal).eq(folded(cell)))
            })
        })
    }
}

/// The currencies of the amounts that a computed column reads, which its result no longer has.
pub(super) struct Currencies {
    /// Those in which the column's own text shows a number.
    shown: BTreeSet<String>,
    /// Each with the name of its first row.
    written: BTreeMap<String, String>,
}

impl Currencies {
    pub(super) fn of(text: &str) -> Self {
        Self {
            shown: NumberUses::literal_currencies(text),
            written: BTreeMap::new(),
        }
    }

    pub(super) fn observe(&mut self, amount: &str, row_name: impl Fn() -> String) {
        if let Some(unit) = units::of(amount).filter(|unit| *unit != "%")
            && self.written.len() < MAX_CURRENCIES
            && !self.written.contains_key(unit)
        {
            self.written.insert(unit.to_owned(), row_name());
        }
    }

    /// A row whose amount is shown in another currency, by the column or by the template's use of `target`.
    pub(super) fn mismatch(
        &self,
        target: &str,
        reader: &NumberReader<'_>,
        has_column: impl Fn(&str) -> bool,
    ) -> Option<&str> {
        let differs = |written: &str| {
            if self.shown.is_empty() {
                reader.shows_other_currency(written, target, &has_column)
            } else {
                !self
                    .shown
                    .iter()
                    .any(|shown| units::agree(written, &shown.to_ascii_uppercase()))
            }
        };
        let (_, row) = self.written.iter().find(|(written, _)| differs(written))?;
        Some(row)
    }
}
