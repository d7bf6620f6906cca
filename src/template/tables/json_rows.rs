//! Rows from JSON and JSON Lines, whose keys are matched to variables as the columns of CSV are.

use std::collections::{BTreeMap, BTreeSet};

use framelane_composition::{Json, Violation, ViolationCode, Warning, WarningCode, item};
use serde_json::Value;

use super::blank_items::{is_blank_item, is_blank_or_false};
use super::cells::{find, is_near, undecorated};
use super::formula_errors::{LIKE_FORMULA_ERROR, resembles_formula_error};
use super::table::{check_count, check_width};
use super::unused::{Extra, Unused, bits};
use crate::budget::Budget;
use crate::fields::{violation, wrong_type};
use crate::variables::{Kind, Variables};
use crate::{Packed, ParsedRows, Row, Template, Values, notation};

/// Keys that are compared with the variables. Further ones pass through.
const MAX_KEYS: usize = 1000;

impl<R: Default + Extend<Row>> ParsedRows<R> {
    /// Reads the items of an array for a batch that has `shared` values for all rows. The `consumed` keys have been
    /// read by `columns` or `where`.
    pub(super) fn of_json(
        items: impl ExactSizeIterator<Item = Value> + Clone,
        template: &Template,
        shared: &Values,
        consumed: &BTreeSet<String>,
    ) -> Result<Self, Vec<Violation>> {
        let Some(variables) = &template.variables else {
            let (columns, rows) = read_objects(items, |_, _| {})?;
            return Ok(Self {
                columns,
                rows,
                warnings: Vec::new(),
            });
        };
        let mut keys = Keys::new(variables);
        keys.consumed.clone_from(consumed);
        let first = Self::matched(items.clone(), &mut keys, Unused::new(template, shared))?;
        // Only all rows together show whether a key is misspelt.
        if !keys.restart_with_misspellings() {
            return Ok(first);
        }
        drop(first);
        Self::matched(items, &mut keys, Unused::new(template, shared))
    }

    fn matched(
        items: impl ExactSizeIterator<Item = Value>,
        keys: &mut Keys<'_>,
        mut unused: Unused<'_>,
    ) -> Result<Self, Vec<Violation>> {
        let variables = keys.variables;
        let mut formula_errors = BTreeMap::new();
        let (columns, rows) = read_objects(items, |index, row| {
            row.other = keys.match_object(&mut row.values);
            for (position, name) in variables.names().enumerate() {
                if row.values.get(name).is_some_and(has_formula_error) {
                    formula_errors.entry(position).or_insert_with(|| {
                        Warning::of(
                            format!("rows[{index}].{name}"),
                            WarningCode::SuspiciousValue,
                            format!("first in rows[{index}]: {LIKE_FORMULA_ERROR}"),
                        )
                    });
                }
            }
        })?;
        keys.report("", &mut unused);
        let mut warnings = Vec::from_iter(unused.warning());
        warnings.extend(formula_errors.into_values());
        Ok(Self {
            columns,
            rows,
            warnings,
        })
    }
}

pub(super) fn items_of(rows: Value) -> Result<Vec<Value>, Vec<Violation>> {
    match rows {
        Value::Array(items) => Ok(items),
        other => Err(vec![wrong_type("rows", "an array of objects", &other)]),
    }
}

/// The keys of all items, and each item as a row after `adjust`.
pub(super) fn read_objects<R: Default + Extend<Row>>(
    items: impl ExactSizeIterator<Item = Value>,
    mut adjust: impl FnMut(usize, &mut Row),
) -> Result<(Vec<String>, R), Vec<Violation>> {
    check_count(items.len())?;
    let mut columns = Values::new();
    let mut rows = R::default();
    for (index, row) in items.enumerate() {
        let Value::Object(values) = row else {
            return Err(vec![wrong_type(&item("rows", index), "an object", &row)]);
        };
        columns.extend(values.keys().map(|name| (name.clone(), Value::Null)));
        check_width(columns.len())?;
        let mut row = Row {
            values,
            ..Row::default()
        };
        adjust(index, &mut row);
        rows.extend([row]);
    }
    Ok((columns.into_iter().map(|(name, _)| name).collect(), rows))
}

/// The rows, up to the first beyond `max_rows`. `None`: the first line is no JSON object.
pub(super) fn json_lines(
    text: &str,
    max_rows: usize,
) -> Option<Result<Packed<Value>, Vec<Violation>>> {
    let lines = text
        .trim_end_matches('\0')
        .lines()
        .zip(1_usize..)
        .filter(|(line, _)| !line.trim().is_empty());
    let mut rows = Packed::<Value>::default();
    for (line, number) in lines.take(max_rows + 1) {
        let is_first = rows.count() == 0;
        match Json::parse_within(line.as_bytes(), Budget::default().limit, None) {
            Ok(row) if !is_first || row.value().is_object() => rows.push(row.value()),
            Err(error) if !is_first => {
                let message = format!("line {number} is not JSON: {error}");
                return Some(Err(vec![violation("rows", ViolationCode::Type, message)]));
            }
            _ => return None,
        }
    }
    (rows.count() > 0).then_some(Ok(rows))
}

/// Whether a value, or a field of its items, may be the error of a spreadsheet formula.
fn has_formula_error(value: &Value) -> bool {
    match value {
        Value::String(text) => resembles_formula_error(text.trim()),
        Value::Array(items) => items
            .iter()
            .filter_map(Value::as_object)
            .flat_map(Values::values)
            .any(has_formula_error),
        _ => false,
    }
}

/// A key of the objects so far.
struct Key<'a> {
    /// The variable that it names.
    variable: Option<&'a str>,
    /// A bit for each variable whose name is a key in the same object.
    neighbours: u128,
    /// Its values that went to no variable.
    dropped: Extra,
}

/// The keys of all rows, or of all items of one list.
struct Keys<'a> {
    variables: &'a Variables,
    known: BTreeMap<String, Key<'a>>,
    /// These stay in the first object that has them, for expansion to report.
    misspelt: BTreeSet<String>,
    /// These are not compared with the variables.
    consumed: BTreeSet<String>,
    /// Those of each list, by the index of its variable.
    lists: BTreeMap<usize, Self>,
}

impl<'a> Keys<'a> {
    fn new(variables: &'a Variables) -> Self {
        Self {
            variables,
            known: BTreeMap::new(),
            misspelt: BTreeSet::new(),
            consumed: BTreeSet::new(),
            lists: BTreeMap::new(),
        }
    }

    /// Renames and removes an object's keys, and returns those.
    fn match_object(&mut self, values: &mut Values) -> Values {
        let variables = self.variables;
        self.record(values);
        let (own, other): (Values, Values) = std::mem::take(values)
            .into_iter()
            .partition(|(key, _)| variables.get(key).is_some() || self.misspelt.remove(key));
        *values = own;
        // As among columns, a path such as `customer.name` comes last.
        let mut fields = Vec::from_iter(&other);
        fields.sort_by_key(|(key, _)| key.contains(['.', '/']));
        for (key, value) in fields {
            if let Some(name) = self.known.get(key).and_then(|key| key.variable) {
                values.entry(name).or_insert_with(|| value.clone());
            }
        }
        let supplied = bits(variables, |name| values.contains_key(name));
        for (key, value) in &other {
            if let Some(key) = self.known.get_mut(key)
                && !value.is_null()
                && key.variable.and_then(|name| values.get(name)) != Some(value)
            {
                key.dropped.add_value(value, supplied);
            }
        }
        for (index, variable) in variables.0.iter().enumerate() {
            match (&variable.kind, values.get_mut(&variable.name)) {
                (Kind::List(fields), Some(Value::Array(items))) => {
                    let list = self.lists.entry(index).or_insert_with(|| Self::new(fields));
                    list.match_items(items);
                }
                (Kind::Enum(options), Some(Value::String(text))) => {
                    if let Some(option) = notation::option(options, text) {
                        text.clone_from(option);
                    }
                }
                _ => {}
            }
        }
        other
    }

    fn record(&mut self, values: &Values) {
        let neighbours = bits(self.variables, |name| values.contains_key(name));
        for name in values.keys() {
            if let Some(key) = self.known.get_mut(name) {
                key.neighbours |= neighbours;
            } else if self.known.len() < MAX_KEYS
                && name.len() <= 200
                && !self.consumed.contains(name)
            {
                let variable = find(self.variables, &undecorated(name).replace(['.', '/'], "_"));
                let key = Key {
                    variable: variable.map(|variable| &*variable.name),
                    neighbours,
                    dropped: Extra::default(),
                };
                self.known.insert(name.clone(), key);
            }
        }
    }

    /// Matches the keys of a list's items, and drops the blank ones.
    fn match_items(&mut self, items: &mut Vec<Value>) {
        items.retain_mut(|value| {
            let Value::Object(fields) = value else {
                return true;
            };
            let other = self.match_object(fields);
            !(is_blank_item(self.variables, fields) && other.values().all(is_blank_or_false))
        });
    }

    /// Prepares another pass, and returns whether a key is probably misspelt. Every key is if none names a variable.
    fn restart_with_misspellings(&mut self) -> bool {
        let names_none = self.known.values().all(|key| key.variable.is_none());
        for (name, key) in &mut self.known {
            key.dropped = Extra::default();
            let mut variables = self.variables.names().enumerate();
            let is_meant = |(index, variable): (usize, &str)| {
                key.neighbours & (1_u128 << index) == 0 && is_near(name, variable)
            };
            if key.variable.is_none() && (names_none || variables.any(is_meant)) {
                self.misspelt.insert(name.clone());
            }
        }
        let mut has_any = !self.misspelt.is_empty();
        for list in self.lists.values_mut() {
            has_any |= list.restart_with_misspellings();
        }
        has_any
    }

    fn report(&self, prefix: &str, unused: &mut Unused<'_>) {
        for (name, key) in &self.known {
            unused.add(self.variables, prefix, name, &key.dropped);
        }
        for (index, list) in &self.lists {
            let name = &self.variables.0[*index].name;
            list.report(&format!("{prefix}{name}."), unused);
        }
    }
}
