//! `where`, and the values of `columns` that have placeholders. They are compiled once, and run for each input row.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::sync::atomic::Ordering;

use framelane_composition::{Violation, ViolationCode, Warning, WarningCode};
use minijinja::value::ValueKind;
use serde_json::Value;

use super::formula_lints::{Currencies, Literals};
use super::groups::first_groups;
use super::item_columns::canonical;
use super::mapping::RowOptions;
use super::marks::Marks;
use super::order_keys::{self, MAX_KEYS};
use super::unused::OTHER_CURRENCY;
use crate::budget::Budget;
use crate::expression::{
    Calendar, Context, Expression, InputRow, NULL_OPERAND, Notation, Order, Purpose, RowScope,
    RowValues, SortKey, headers_named, printed, sorted_rows, to_json,
};
use crate::fields::violation;
use crate::numbers::{CURRENCY_MISMATCH, NumberReader};
use crate::placeholders::{Part, check_whitespace_control, parts, unbraced};
use crate::slips::unindexed;

pub(super) const WHERE: &str = "where";
pub(super) const ORDER_BY: &str = "order_by";
pub(super) const MAX_PLACEHOLDERS: usize = 500;
/// For all formulas of a table. Each name in them is searched among all columns.
const MAX_BYTES: usize = 16 << 10;
const GAP: &str = "an empty cell leaves a gap in the text; write a part like {{ beds ~ ' beds' if beds }}, or exclude such rows with where";
const NEAR_MISS: &str = "a cell differs from a text in where only in spaces or letter case, and counts as unequal; write a test like status|trim|lower == 'active'";
const DOUBTFUL_NUMBER: &str = "a number such as 1,299 or 1.299 is ambiguous, and is read by the file's delimiter or the template's locale";
const DOUBTFUL_ZONE: &str = "the name of a time zone is ignored, or may be misread; write a date with an offset, as in 2026-07-01T14:30+01:00";

/// The fuel that the expressions of tables have used, and its limit.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Fuel {
    pub(crate) used: u64,
    limit: u64,
}

impl Fuel {
    pub(super) const BATCH: Self = Self {
        used: 0,
        limit: 50_000_000,
    };
    pub(crate) const LISTS: Self = Self {
        used: 0,
        limit: 1_000_000,
    };
}

enum Piece {
    Literal(String),
    Placeholder(String, Box<Expression>),
}

struct Formula {
    /// Where it is written, such as `columns.price`.
    path: String,
    /// The value that fails with it, such as `values.price`.
    target: String,
    pieces: Vec<Piece>,
    /// Those that it reads.
    columns: Vec<usize>,
}

/// What becomes of an input row.
pub(super) enum Verdict {
    Excluded,
    /// With the value of each computed column.
    Selected(Vec<(usize, Value)>),
    Invalid(Violation),
}

pub(super) struct Formulas {
    pub(super) scope: RowScope,
    condition: Option<Formula>,
    order: Vec<(Formula, SortKey)>,
    limit: Option<usize>,
    /// The column of `group_by`, if the input has it.
    pub(super) group_column: Option<usize>,
    /// The sort keys of the last row. `None`: its selection or its order is unknown.
    key: Option<Vec<Value>>,
    /// The order of day and month, by the canonical name of each variable that states one.
    date_orders: BTreeMap<String, Order>,
    /// The paths of the numbers whose unit matters to the template.
    numbers_with_units: BTreeSet<String>,
    allows_other_currency: bool,
    allows_unknown_zone: bool,
    /// By their index among the mapped headers.
    columns: BTreeMap<usize, Formula>,
    /// By the same index.
    currencies: BTreeMap<usize, Currencies>,
    literals: Literals,
    placeholders: usize,
    bytes: usize,
    delimiter: u8,
    /// As [`Marks::stored`].
    pub(super) stored: Arc<BTreeSet<String>>,
    calendar: Arc<Calendar>,
    notation: Arc<Notation>,
    /// For the results of all rows.
    pub(super) budget: Budget,
    /// The first row and the number of rows, by path and message.
    lints: BTreeMap<(String, &'static str), (String, usize)>,
}

impl Formulas {
    pub(super) fn new(scope: RowScope, delimiter: u8, reader: &NumberReader<'_>) -> Self {
        Self {
            scope,
            condition: None,
            order: Vec::new(),
            limit: None,
            group_column: None,
            key: None,
            date_orders: reader.date_orders(),
            numbers_with_units: reader.numbers_with_units(),
            allows_other_currency: reader.template.allows(WarningCode::CurrencyMismatch),
            allows_unknown_zone: reader.template.allows(WarningCode::TimeZoneUnknown),
            columns: BTreeMap::new(),
            currencies: BTreeMap::new(),
            literals: Literals::default(),
            placeholders: 0,
            bytes: 0,
            delimiter,
            stored: Arc::default(),
            calendar: Arc::new(reader.calendar()),
            notation: Arc::new(Notation {
                columns: BTreeMap::new(),
                locale_mark: reader.locale_mark(),
                allows_formula_errors: reader.template.allows(WarningCode::FormulaError),
            }),
            budget: Budget::TABLES,
            lints: BTreeMap::new(),
        }
    }

    pub(super) fn is_empty(&self) -> bool {
        self.condition.is_none() && self.columns.is_empty() && !self.ranks()
    }

    /// Whether [`Self::ranked`] changes the selection.
    pub(super) fn ranks(&self) -> bool {
        !self.order.is_empty() || self.limit.is_some()
    }

    /// Takes `order_by` and `limit` from `options`.
    pub(super) fn set_ranking(&mut self, options: &RowOptions) -> Result<(), Violation> {
        self.limit = options.limit;
        self.group_column = options
            .group_by
            .as_ref()
            .and_then(|name| self.scope.find(name));
        let Some(text) = &options.order_by else {
            return Ok(());
        };
        let keys = order_keys::keys(text, |key| self.scope.is_header(key));
        if keys.len() > MAX_KEYS {
            let message = format!("it exceeds the limit of {MAX_KEYS} keys");
            return Err(violation(ORDER_BY, ViolationCode::LimitExceeded, message));
        }
        for (key, direction) in keys {
            let column = self.scope.find(key);
            let source =
                column.map_or_else(|| key.to_owned(), |_| format!("row[{}]", Value::from(key)));
            let pieces = vec![self.compile(&source, &source, ORDER_BY, Purpose::Scalar)?];
            let mapped = options.columns.iter();
            let mapped =
                mapped.filter(|(_, header)| column.is_some() && self.scope.find(header) == column);
            let mut names = mapped.map(|(name, _)| name.as_str()).chain([key]);
            let order = names.find_map(|name| self.date_orders.get(&canonical(name)).copied());
            let formula = self.formula(ORDER_BY, ORDER_BY, pieces);
            self.order.push((formula, SortKey { direction, order }));
        }
        Ok(())
    }

    /// The sort keys of the row that was just run, if it has them.
    pub(super) fn take_key(&mut self) -> Option<Vec<Value>> {
        self.key.take()
    }

    /// The indices of the rows that `limit` keeps, in order. Those without keys follow, so that their errors are reported.
    /// `group_of` gives a row's cell for `group_by`.
    pub(super) fn ranked(
        &self,
        keys: &[Option<Vec<Value>>],
        group_of: impl Fn(usize) -> Option<String>,
    ) -> Result<Vec<usize>, Vec<Violation>> {
        let (mut kept, unknown): (Vec<usize>, Vec<usize>) =
            (0..keys.len()).partition(|index| keys[*index].is_some());
        // Each sort is stable, so the first key comes last.
        for (position, (_, sort_key)) in self.order.iter().enumerate().rev() {
            let column = kept
                .iter()
                .filter_map(|index| keys[*index].as_ref()?.get(position));
            let marks = self.new_marks();
            let order = sorted_rows(
                &Vec::from_iter(column),
                *sort_key,
                marks,
                self.notation.locale_mark,
                &self.calendar,
            )
            .map_err(|message| vec![violation(ORDER_BY, ViolationCode::Type, message)])?;
            kept = order.into_iter().map(|rank| kept[rank]).collect();
        }
        if let Some(limit) = self.limit {
            kept = first_groups(kept, limit, group_of);
        }
        kept.extend(unknown);
        Ok(kept)
    }

    pub(super) fn set_condition(&mut self, text: &str) -> Result<(), Violation> {
        let pieces = vec![self.compile(unbraced(text), text, WHERE, Purpose::Condition)?];
        self.condition = Some(self.formula(WHERE, WHERE, pieces));
        self.literals = Literals::of(unbraced(text), &self.scope);
        Ok(())
    }

    pub(super) fn add_column(
        &mut self,
        index: usize,
        text: &str,
        path: &str,
        target: &str,
        purpose: Purpose,
    ) -> Result<(), Violation> {
        self.bytes += text.len();
        if self.bytes > MAX_BYTES {
            let message = format!("the computed columns exceed the limit of {MAX_BYTES} bytes");
            return Err(violation(path, ViolationCode::LimitExceeded, message));
        }
        let mut pieces = Vec::new();
        for part in parts(text) {
            pieces.push(match part {
                Part::Literal(literal) => Piece::Literal(literal.to_owned()),
                Part::Placeholder(source) => self.compile(source, text, path, purpose)?,
                Part::Unclosed => {
                    let message = r"at the end: a placeholder has no closing }} or quote; write \{{ for literal braces";
                    return Err(violation(path, ViolationCode::Type, message));
                }
            });
        }
        self.columns
            .insert(index, self.formula(path, target, pieces));
        let keeps_unit = self.numbers_with_units.contains(&unindexed(target));
        self.currencies
            .insert(index, Currencies::of(text, &self.scope, keeps_unit));
        Ok(())
    }

    fn formula(&self, path: &str, target: &str, pieces: Vec<Piece>) -> Formula {
        let headers = pieces.iter().flat_map(|piece| match piece {
            Piece::Placeholder(source, _) => headers_named(source),
            Piece::Literal(_) => Vec::new(),
        });
        let columns = BTreeSet::from_iter(headers.filter_map(|header| self.scope.find(&header)));
        Formula {
            path: path.to_owned(),
            target: target.to_owned(),
            columns: columns.intersection(&self.scope.read).copied().collect(),
            pieces,
        }
    }

    /// `source` is a slice of `text`.
    fn compile(
        &mut self,
        source: &str,
        text: &str,
        path: &str,
        purpose: Purpose,
    ) -> Result<Piece, Violation> {
        self.placeholders += 1;
        if self.placeholders > MAX_PLACEHOLDERS {
            let message =
                format!("columns and where exceed the limit of {MAX_PLACEHOLDERS} expressions");
            return Err(violation(path, ViolationCode::LimitExceeded, message));
        }
        check_whitespace_control(text, source)
            .map_err(|message| violation(path, ViolationCode::Type, message))?;
        let compiled =
            Expression::compile_for_row(source, purpose, &mut self.scope, &self.calendar);
        let expression = compiled.map_err(|(offset, mut error)| {
            let byte = source.as_ptr().addr() - text.as_ptr().addr() + offset;
            let position = text
                .char_indices()
                .take_while(|(start, _)| *start <= byte)
                .count();
            error.message = format!("at character {position}: {}", error.message);
            path.clone_into(&mut error.path);
            error
        })?;
        let marks = self
            .scope
            .read_as_numbers
            .iter()
            .map(|&column| (column, self.new_marks()));
        Arc::make_mut(&mut self.notation).columns = marks.collect();
        Ok(Piece::Placeholder(source.to_owned(), Box::new(expression)))
    }

    fn new_marks(&self) -> Marks {
        let mut marks = Marks::new(self.delimiter);
        marks.stored = Arc::clone(&self.stored);
        marks
    }

    /// The marks of the columns that are read as numbers.
    pub(super) fn marks(&mut self) -> impl Iterator<Item = &mut Marks> {
        Arc::make_mut(&mut self.notation).columns.values_mut()
    }

    /// Learns those marks from a row.
    pub(super) fn observe(&mut self, row: InputRow<'_>) {
        for (&column, marks) in &mut Arc::make_mut(&mut self.notation).columns {
            if let Some(cell) = row.text(column) {
                marks.observe(cell);
            }
        }
    }

    /// An error is a limit of the whole table. For a computed column that takes a workbook's texts or links, `operands`
    /// returns the row with those cells.
    pub(super) fn run(
        &mut self,
        row: InputRow<'_>,
        mut operands: impl FnMut(usize) -> Option<csv::StringRecord>,
        row_name: impl Fn() -> String,
        fuel: &mut Fuel,
    ) -> Result<Verdict, Vec<Violation>> {
        fuel.used += self.scope.read.len() as u64;
        let values = Arc::new(RowValues::new(row, &self.scope, Arc::clone(&self.notation)));
        let context = Context::of_row(Arc::clone(&values), Arc::clone(&self.calendar));
        let condition = self.condition.iter().map(|formula| (None, formula));
        let order = self.order.iter().map(|(formula, _)| (None, formula));
        let mut key = Vec::new();
        let columns = self
            .columns
            .iter()
            .map(|(index, formula)| (Some(*index), formula));
        let mut results = Vec::new();
        for (index, formula) in condition.chain(order).chain(columns) {
            let mut lints = Vec::new();
            let own = index.and_then(&mut operands).map(|cells| {
                let notation = Arc::clone(&self.notation);
                Arc::new(RowValues::new(InputRow::Csv(&cells), &self.scope, notation))
            });
            let context = own.clone().map_or_else(
                || context.clone(),
                |own| Context::of_row(own, Arc::clone(&self.calendar)),
            );
            let values = own.as_ref().unwrap_or(&values);
            let mut result =
                formula.evaluate(&context, &mut fuel.used, &mut self.budget, &mut lints);
            check_limits(&formula.path, *fuel, self.budget)?;
            lints.extend(
                values
                    .has_doubtful_number
                    .swap(false, Ordering::Relaxed)
                    .then_some(DOUBTFUL_NUMBER),
            );
            let failure =
                |code, message| violation(&formula.target, ViolationCode::Failure(code), message);
            match self.calendar.take_finding() {
                Some((code, message)) if !self.allows_unknown_zone => {
                    result = Err(failure(code, message));
                }
                // Its own message quotes cells, and those of an excluded row must not be stored.
                Some(_) => lints.push(DOUBTFUL_ZONE),
                None => {}
            }
            if formula.path == WHERE && self.literals.is_near_miss(row) {
                lints.push(NEAR_MISS);
            }
            if let Some(currencies) = index.and_then(|index| self.currencies.get_mut(&index)) {
                if !self.allows_other_currency && currencies.relabels(row, &self.scope) {
                    result = Err(failure(
                        WarningCode::CurrencyMismatch,
                        CURRENCY_MISMATCH.to_owned(),
                    ));
                } else if let Ok(value) = &mut result
                    && !currencies.restore_unit(value, row)
                {
                    let numbers = formula
                        .columns
                        .iter()
                        .filter(|column| self.scope.read_as_numbers.contains(column));
                    for amount in numbers.filter_map(|column| row.text(*column)) {
                        currencies.observe(amount, &row_name);
                    }
                }
            }
            for lint in lints {
                let (_, count) = self
                    .lints
                    .entry((formula.path.clone(), lint))
                    .or_insert_with(|| (row_name(), 0));
                *count += 1;
            }
            match (result, index) {
                (Err(mut error), _) => {
                    let empty = formula
                        .columns
                        .iter()
                        .filter(|column| values.is_empty(**column));
                    let names = Vec::from_iter(
                        empty.map(|column| format!("\"{:.64}\"", self.scope.header(*column))),
                    );
                    if !names.is_empty() {
                        let cause = format!("the column {} is empty", names.join(" or "));
                        error.message = error.message.replacen(NULL_OPERAND, &cause, 1);
                    }
                    self.key = index.map(|_| key);
                    return Ok(Verdict::Invalid(error));
                }
                (Ok(value), Some(index)) => results.push((index, value)),
                (Ok(value), None) if formula.path == ORDER_BY => key.push(value),
                (Ok(Value::Bool(true)), None) => {}
                (Ok(_), None) => return Ok(Verdict::Excluded),
            }
        }
        self.key = Some(key);
        Ok(Verdict::Selected(results))
    }

    /// `has_column` tells whether the rows fill a variable.
    pub(super) fn warnings(
        &self,
        reader: &NumberReader<'_>,
        has_column: impl Fn(&str) -> bool,
    ) -> Vec<Warning> {
        let currencies = self.currencies.iter().filter_map(|(index, currencies)| {
            let Formula { path, target, .. } = &self.columns[index];
            let row = currencies.mismatch(target, reader, &has_column)?;
            Some(Warning::of(
                path,
                WarningCode::UnusedData,
                format!("{row}: {OTHER_CURRENCY}"),
            ))
        });
        let lints = self.lints.iter().map(|((path, lint), (first, count))| {
            let message = match count - 1 {
                0 => format!("{first}: {lint}"),
                others => format!("{first} and {others} more: {lint}"),
            };
            Warning::of(path, WarningCode::SuspiciousValue, message)
        });
        lints.chain(currencies).collect()
    }
}

fn check_limits(path: &str, fuel: Fuel, budget: Budget) -> Result<(), Vec<Violation>> {
    let limit = if fuel.used > fuel.limit {
        format!("{} fuel", fuel.limit)
    } else if budget.is_exhausted() {
        format!("{} MiB of results and errors", budget.limit >> 20)
    } else {
        return Ok(());
    };
    let message =
        format!("the expressions over all rows exceed the limit of {limit}; split the table");
    Err(vec![violation(path, ViolationCode::LimitExceeded, message)])
}

impl Formula {
    /// The result is incomplete if it exhausts the `budget`.
    fn evaluate(
        &self,
        context: &Context,
        fuel: &mut u64,
        budget: &mut Budget,
        lints: &mut Vec<&'static str>,
    ) -> Result<Value, Violation> {
        let mut text = String::new();
        let mut has_gap = false;
        for piece in &self.pieces {
            let (source, expression) = match piece {
                Piece::Literal(literal) => {
                    budget.spend(literal.len());
                    text.push_str(literal);
                    continue;
                }
                Piece::Placeholder(source, expression) => (source, expression),
            };
            let result = expression
                .evaluate(context.clone(), 0, fuel)
                .map_err(|error| {
                    let message = format!("{{{{ {source:.100} }}}}: {}", error.message);
                    budget.spend(size_of::<Violation>() + message.len());
                    violation(&self.target, error.code, message)
                })?;
            let value = to_tree(&result, budget);
            if self.pieces.len() == 1 {
                return Ok(value);
            }
            has_gap |= value.is_null() && !source.contains(" if ");
            text.push_str(&printed(&value));
        }
        lints.extend(has_gap.then_some(GAP));
        Ok(text.into())
    }
}

/// A result as JSON. Rows are kept as text, so a scalar costs about its length.
fn to_tree(result: &minijinja::Value, budget: &mut Budget) -> Value {
    if !budget.spend(size_of::<usize>() + result.as_str().map_or(0, str::len)) {
        return Value::Null;
    }
    let members = || result.try_iter().into_iter().flatten();
    match result.kind() {
        ValueKind::Seq | ValueKind::Iterable => members()
            .map(|item| {
                budget.spend(size_of::<Value>());
                to_tree(&item, budget)
            })
            .collect(),
        ValueKind::Map => members()
            .map(|key| {
                let name = key.to_string();
                budget.spend(size_of::<Value>() + name.len());
                (
                    name,
                    to_tree(&result.get_item(&key).unwrap_or_default(), budget),
                )
            })
            .collect(),
        _ => to_json(result),
    }
}
