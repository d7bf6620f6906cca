//! The records of CSV that `where` selects, with their computed cells after the header's.

use std::collections::BTreeMap;

use csv::StringRecord;
use framelane_composition::{Violation, ViolationCode};
use serde_json::Value;

use super::cells::Column;
use super::csv_records::{Record, column_letters};
use super::formulas::{Formulas, Fuel, Verdict};
use super::table::check_width;
use super::workbook::Presenter;
use crate::expression::{InputRow, printed};
use crate::fields::violation;
use crate::notation;
use crate::variables::Kind;

/// Records are identified by the row number that a spreadsheet shows.
#[derive(Default)]
pub(super) struct Selection {
    pub(super) records: Vec<(usize, StringRecord)>,
    pub(super) faults: BTreeMap<usize, Violation>,
    /// Those that have lost quotes, in order.
    pub(super) unquoted: Vec<usize>,
    /// Those with fewer cells than the header, in order.
    pub(super) short: Vec<usize>,
    /// The one whose quote has swallowed the rest of the file.
    pub(super) unclosed: Option<usize>,
    pub(super) excluded: usize,
}

pub(super) struct Selector<'a, 'p> {
    pub(super) header: &'a Record,
    /// The columns up to the last that has a name.
    pub(super) named: usize,
    pub(super) delimiter: u8,
    pub(super) targets: &'a [Column<'a>],
    pub(super) formulas: &'a mut Formulas,
    pub(super) fuel: &'a mut Fuel,
    pub(super) presenter: Option<&'a mut Presenter<'p>>,
}

impl Selector<'_, '_> {
    /// Stops after the first selected record beyond `limit`, unless the options order or limit them.
    pub(super) fn select(
        mut self,
        records: impl Iterator<Item = Record>,
        limit: usize,
    ) -> Result<Selection, Vec<Violation>> {
        let mut selection = Selection::default();
        let mut keys = Vec::new();
        for Record {
            number,
            mut cells,
            drops_quotes,
        } in records
        {
            check_width(cells.len())?;
            let is_short = cells.len() < self.named;
            if is_unclosed(&cells) {
                selection.unclosed = Some(number);
            }
            match self.judge(number, &cells)? {
                Verdict::Excluded => {
                    selection.excluded += 1;
                    continue;
                }
                Verdict::Selected(results) if results.is_empty() => {}
                Verdict::Selected(results) => cells = self.extended(&cells, results),
                Verdict::Invalid(fault) => {
                    selection.faults.insert(number, fault);
                    cells.truncate(self.header.cells.len());
                }
            }
            selection.short.extend(is_short.then_some(number));
            selection
                .unquoted
                .extend((drops_quotes && !self.header.drops_quotes).then_some(number));
            selection.records.push((number, cells));
            if self.formulas.ranks() {
                keys.push(self.formulas.take_key());
            } else if selection.records.len() > limit {
                break;
            }
        }
        if self.formulas.ranks() {
            let group_of = |index: usize| {
                let cell = selection.records[index].1.get(self.formulas.group_column?);
                Some(cell.unwrap_or_default().to_owned())
            };
            let kept = self.formulas.ranked(&keys, group_of)?;
            selection.excluded += selection.records.len() - kept.len();
            let mut all = Vec::from_iter(selection.records.into_iter().map(Some));
            selection.records = kept
                .into_iter()
                .filter_map(|index| all[index].take())
                .collect();
        }
        Ok(selection)
    }

    /// No expression sees a record whose cells may be in the wrong columns.
    fn judge(&mut self, number: usize, cells: &StringRecord) -> Result<Verdict, Vec<Violation>> {
        let message = if is_unclosed(cells) {
            "a quoted cell has no closing quote".to_owned()
        } else if let Some(extra) = cells
            .iter()
            .skip(self.named)
            .position(|cell| !cell.trim().is_empty())
        {
            format!(
                "it has more cells than the header: give column {} a header, or put quotes around cells that contain {:?}",
                column_letters(self.named + extra),
                char::from(self.delimiter)
            )
        } else if self.formulas.is_empty() {
            return Ok(Verdict::Selected(Vec::new()));
        } else {
            return self.formulas.run(
                InputRow::Csv(cells),
                |column| self.presenter.as_mut()?.operands(column, number, cells),
                || format!("file row {number}"),
                self.fuel,
            );
        };
        Ok(Verdict::Invalid(violation(
            "values",
            ViolationCode::Type,
            message,
        )))
    }

    fn extended(&mut self, cells: &StringRecord, results: Vec<(usize, Value)>) -> StringRecord {
        let texts = Vec::from_iter(
            results
                .into_iter()
                .map(|(index, value)| (index, self.cell(index, &value))),
        );
        let bytes: usize = texts.iter().map(|(_, text)| text.len()).sum();
        let length = texts.last().map_or(0, |(index, _)| index + 1);
        let mut record = StringRecord::with_capacity(cells.as_slice().len() + bytes, length);
        record.extend(cells.iter().take(self.header.cells.len()));
        for (index, text) in texts {
            let padding = index - record.len();
            self.formulas.budget.spend(padding * size_of::<String>());
            record.extend(std::iter::repeat_n("", padding).chain([text.as_str()]));
        }
        record
    }

    fn cell(&self, index: usize, value: &Value) -> String {
        let column = self
            .targets
            .binary_search_by_key(&index, |column| column.index);
        let kind = column.map(|position| &self.targets[position].target.variable.kind);
        match (kind, value.as_f64()) {
            (Ok(Kind::Number { .. } | Kind::Duration { .. }), Some(number)) if value.is_f64() => {
                notation::without_mark(number)
            }
            _ => printed(value),
        }
    }
}

fn is_unclosed(cells: &StringRecord) -> bool {
    cells
        .iter()
        .next_back()
        .is_some_and(|cell| cell.ends_with('\0'))
}
