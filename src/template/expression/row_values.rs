//! An input row while its expressions run, and the filters that convert its cells.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use csv::StringRecord;
use minijinja::value::{Object, ValueKind};
use minijinja::{State, Value};

use super::context::VALUES;
use super::filters::{Outcome, invalid};
use super::ratios::ratio;
use super::row_scope::RowScope;
use super::shape;
use crate::notation::{self, Mark};
use crate::tables::marks::Marks;

// Filters that only the checker inserts.
pub(super) const AS_BOOLEAN: &str = "as_boolean";
pub(super) const AS_CONDITION: &str = "as_condition";
pub(super) const AS_NUMBER: &str = "as_number";
/// The cost of parsing a cell.
const CELL_FUEL: u64 = 5;

/// A record of CSV, or an object with the keys of all rows.
#[derive(Clone, Copy)]
pub(crate) enum InputRow<'a> {
    Csv(&'a StringRecord),
    Json(&'a serde_json::Value, &'a [String]),
}

impl<'a> InputRow<'a> {
    pub(crate) fn text(self, column: usize) -> Option<&'a str> {
        match self {
            Self::Csv(cells) => cells.get(column),
            Self::Json(object, keys) => object[keys.get(column)?].as_str(),
        }
    }
}

/// How the numbers of a file are written.
#[derive(Debug, Clone, Default)]
pub(crate) struct Notation {
    pub(crate) columns: BTreeMap<usize, Marks>,
    pub(crate) locale_mark: Option<Mark>,
    /// Whether `#N/A` is ordinary text.
    pub(crate) allows_formula_errors: bool,
}

#[derive(Debug)]
pub(crate) struct RowValues {
    cells: BTreeMap<usize, Value>,
    notation: Arc<Notation>,
    /// Set by a number such as `1.299` that no other number explains, and that the locale decides or contradicts.
    pub(crate) has_doubtful_number: AtomicBool,
}

impl RowValues {
    pub(crate) fn new(row: InputRow<'_>, scope: &RowScope, notation: Arc<Notation>) -> Self {
        let cell = |column: usize| match row {
            InputRow::Csv(cells) => cells.get(column).map(shape::cell),
            InputRow::Json(object, keys) => Some(
                scope
                    .shapes
                    .as_ref()?
                    .get(&column)?
                    .convert(&object[&keys[column]]),
            ),
        };
        let error = |column: usize| {
            let text = row.text(column).filter(|_| !notation.allows_formula_errors);
            shape::formula_error(text?)
        };
        Self {
            cells: scope
                .read
                .iter()
                .filter_map(|&column| Some((column, error(column).or_else(|| cell(column))?)))
                .collect(),
            notation,
            has_doubtful_number: AtomicBool::new(false),
        }
    }

    pub(crate) fn is_empty(&self, column: usize) -> bool {
        self.cells.get(&column).is_none_or(Value::is_undefined)
    }

    fn number(&self, text: &str, column: usize) -> Outcome {
        let Notation {
            columns,
            locale_mark,
            ..
        } = &*self.notation;
        let marks = &columns[&column];
        let number = marks
            .read(text, &|| *locale_mark)
            .map_err(|problem| unreadable(text, problem))?;
        if marks.is_guessed(text) && marks.of(text) != *locale_mark {
            self.has_doubtful_number.store(true, Ordering::Relaxed);
        }
        Ok(shape::number(&number))
    }
}

impl Object for RowValues {
    fn get_value(self: &Arc<Self>, key: &Value) -> Option<Value> {
        self.cells.get(&key.as_usize()?).cloned()
    }
}

fn unreadable(text: &str, problem: &str) -> minijinja::Error {
    invalid(format!("{:?} {problem}", format!("{text:.64}")))
}

/// With `as_ratio`, `38%` is 0.38.
pub(super) fn as_number(
    state: &State<'_, '_>,
    value: &Value,
    column: usize,
    as_ratio: bool,
) -> Outcome {
    state.consume_fuel(CELL_FUEL)?;
    let row = state.lookup(VALUES).unwrap_or_default();
    match (
        value.as_str().map(str::trim),
        row.downcast_object_ref::<RowValues>(),
    ) {
        (Some(text), _) if text.is_empty() || notation::is_missing(text) => Ok(Value::UNDEFINED),
        (Some(text), Some(row)) if as_ratio && text.contains('%') => {
            Ok(ratio(&row.number(text, column)?))
        }
        (Some(text), Some(row)) => row.number(text, column),
        _ if matches!(value.kind(), ValueKind::Seq | ValueKind::Iterable) => value
            .try_iter()?
            .map(|item| as_number(state, &item, column, as_ratio))
            .collect(),
        _ => Ok(value.clone()),
    }
}

/// An empty cell is false, as an unticked box is.
pub(super) fn as_boolean(state: &State<'_, '_>, value: &Value) -> Outcome<bool> {
    state.consume_fuel(CELL_FUEL)?;
    value.as_str().map_or(Ok(value.is_true()), |text| {
        notation::boolean(text.trim())
            .ok_or_else(|| unreadable(text, "is not true, false, yes, no, 1 or 0"))
    })
}

/// Unlike other text, `FALSE`, `0.00` and `N/A` fail a condition.
pub(super) fn as_condition(state: &State<'_, '_>, value: &Value) -> Outcome<bool> {
    let Some(text) = value.as_str().map(str::trim) else {
        return Ok(value.is_true());
    };
    state.consume_fuel(CELL_FUEL)?;
    let is_zero = notation::lone_number(text).is_some_and(|number| number == 0.0);
    Ok(!(text.is_empty()
        || is_zero
        || notation::is_missing(text)
        || notation::boolean(text) == Some(false)))
}
