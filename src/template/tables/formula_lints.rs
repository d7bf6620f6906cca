//! Cells that an expression over a table reads without an error, but probably not as it was meant.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::Value;

use crate::expression::{InputRow, RowScope, compared_literals};
use crate::number_uses::{NumberUses, Shown, Unit};
use crate::numbers::NumberReader;
use crate::{notation, units};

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
    /// The units in which it shows each cell that it does not convert.
    cells: Vec<(usize, Shown)>,
    /// Whether the template needs the unit of its result.
    keeps_unit: bool,
    /// Each with the name of its first row.
    written: BTreeMap<String, String>,
}

impl Currencies {
    pub(super) fn of(text: &str, scope: &RowScope, keeps_unit: bool) -> Self {
        let uses = NumberUses::of_column(text);
        let cells = uses.values.into_iter().filter_map(|(path, shown)| {
            let name = path.strip_prefix("values.")?;
            let column = scope.find(name.strip_prefix("row.").unwrap_or(name))?;
            (scope.read_as_numbers.contains(&column) && !shown.has(&Unit::Converted))
                .then_some((column, shown))
        });
        Self {
            shown: uses.currencies,
            cells: cells.collect(),
            keeps_unit,
            written: BTreeMap::new(),
        }
    }

    /// Whether the column shows an amount of `row` in another currency, without converting it.
    pub(super) fn relabels(&self, row: InputRow<'_>, scope: &RowScope) -> bool {
        let currency = |unit: &Unit| match unit {
            Unit::CurrencyVariable(name) | Unit::CurrencyField(name) => row.text(scope.find(name)?),
            _ => None,
        };
        self.cells.iter().any(|(column, shown)| {
            let written = row.text(*column).and_then(units::of);
            written.is_some_and(|written| written != "%" && shown.contradicts(written, currency))
        })
    }

    /// Gives a `result` such as that of `cost|round` the unit of its cell, and returns whether it did.
    pub(super) fn restore_unit(&self, result: &mut Value, row: InputRow<'_>) -> bool {
        if !self.keeps_unit || !result.is_number() {
            return false;
        }
        let mut sources = self
            .cells
            .iter()
            .filter(|(_, shown)| shown.has(&Unit::Result));
        let unit = sources.find_map(|(column, _)| units::of(row.text(*column)?));
        if let Some(unit) = unit {
            *result = notation::with_unit(result, unit);
        }
        unit.is_some()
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
                    .any(|shown| units::may_show(written, shown))
            }
        };
        let (_, row) = self.written.iter().find(|(written, _)| differs(written))?;
        Some(row)
    }
}
