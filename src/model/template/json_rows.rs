//! Rows from JSON and JSON Lines, whose keys are matched to variables as the columns of CSV are.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::Value;

use super::blank_items::{is_blank_item, is_blank_or_false};
use super::cells::{find, is_near, undecorated};
use super::fields::violation;
use super::row_slips::{FORMULA_ERROR, is_formula_error};
use super::unused::Unused;
use super::variables::{Kind, Variables};
use super::{Row, Table, Template, Values, notation};
use crate::composition::{Json, Violation, ViolationCode, Warning, WarningCode};

/// Keys that are compared with the variables. Further ones pass through.
const MAX_KEYS: usize = 1000;

impl Table {
    /// Like [`Self::from_json`], but sets aside the keys that name no variable of `template`.
    ///
    /// # Errors
    /// As [`Self::from_json`].
    pub fn from_json_for(rows: Value, template: &Template) -> Result<Self, Vec<Violation>> {
        Ok(Self::read_json(rows, template, &Values::new())?.0)
    }

    /// Like [`Self::from_json_for`], with the warnings for a batch that has `shared` values for all rows.
    #[doc(hidden)]
    pub fn read_json(
        rows: Value,
        template: &Template,
        shared: &Values,
    ) -> Result<(Self, Vec<Warning>), Vec<Violation>> {
        let mut table = Self::from_json(rows)?;
        let mut warnings = Vec::new();
        if let Some(variables) = &template.variables {
            let mut unused = Unused::new(template, shared);
            let others = match_keys(
                variables,
                table.rows.iter_mut().map(|row| &mut row.values).collect(),
                "",
                &mut unused,
            );
            for (row, other) in table.rows.iter_mut().zip(others) {
                row.other = other;
            }
            warnings.extend(unused.warning());
            warnings.extend(
                variables
                    .names()
                    .filter_map(|name| formula_error(name, &table.rows)),
            );
        }
        Ok((table, warnings))
    }

    /// `None`: the first line is no JSON object.
    pub(super) fn json_lines(text: &str) -> Option<Result<Value, Vec<Violation>>> {
        let lines = text
            .trim_end_matches('\0')
            .lines()
            .zip(1_usize..)
            .filter(|(line, _)| !line.trim().is_empty());
        let rows = lines.take(Self::MAX_ROWS + 1).map(|(line, number)| {
            let invalid = |error| {
                vec![violation(
                    "rows",
                    ViolationCode::Type,
                    format!("line {number} is not JSON: {error}"),
                )]
            };
            Json::parse(line.as_bytes())
                .map(Json::into_value)
                .map_err(invalid)
        });
        let mut rows = rows.peekable();
        rows.peek()?.as_ref().ok()?.as_object()?;
        Some(rows.collect())
    }
}

/// The first row in which a variable, or a field of its items, has the error of a spreadsheet formula.
fn formula_error(name: &str, rows: &[Row]) -> Option<Warning> {
    fn has_error(value: &Value) -> bool {
        match value {
            Value::String(text) => is_formula_error(text.trim()),
            Value::Array(items) => items
                .iter()
                .filter_map(Value::as_object)
                .flat_map(Values::values)
                .any(has_error),
            _ => false,
        }
    }
    let index = rows
        .iter()
        .position(|row| row.values.get(name).is_some_and(has_error))?;
    Some(Warning::of(
        format!("rows[{index}].{name}"),
        WarningCode::SuspiciousValue,
        format!("first in rows[{index}]: {FORMULA_ERROR}"),
    ))
}

/// Renames and removes keys, and returns those of each object. A probable misspelling stays in the first object that has
/// it, for expansion to report; so does every key if none names a variable.
fn match_keys(
    variables: &Variables,
    mut objects: Vec<&mut Values>,
    prefix: &str,
    unused: &mut Unused<'_>,
) -> Vec<Values> {
    let mut renamed: BTreeMap<String, Option<&str>> = BTreeMap::new();
    for key in objects.iter().flat_map(|values| values.keys()) {
        if renamed.len() < MAX_KEYS && key.len() <= 200 && !renamed.contains_key(key) {
            renamed.insert(
                key.clone(),
                find(variables, &undecorated(key).replace(['.', '/'], "_"))
                    .map(|variable| &*variable.name),
            );
        }
    }
    let names_none = renamed.values().all(Option::is_none);
    let is_misspelt = |key: &String| {
        let is_beside = |name: &str| {
            objects
                .iter()
                .any(|values| values.contains_key(key) && values.contains_key(name))
        };
        names_none
            || variables
                .names()
                .any(|name| is_near(key, name) && !is_beside(name))
    };
    let mut misspelt: BTreeSet<&String> = renamed
        .iter()
        .filter(|(key, name)| name.is_none() && is_misspelt(key))
        .map(|(key, _)| key)
        .collect();
    let mut others = Vec::new();
    for values in &mut objects {
        let (own, other): (Values, Values) = std::mem::take(*values)
            .into_iter()
            .partition(|(key, _)| variables.get(key).is_some() || misspelt.remove(key));
        **values = own;
        // As among columns, a path such as `customer.name` comes last.
        let mut keys = Vec::from_iter(&other);
        keys.sort_by_key(|(key, _)| key.contains(['.', '/']));
        for (key, value) in keys {
            if let Some(Some(name)) = renamed.get(key) {
                values.entry(*name).or_insert_with(|| value.clone());
            }
        }
        others.push(other);
    }
    unused.add_keys(variables, prefix, &objects, &others, &renamed);
    for variable in variables.0.iter() {
        let values = objects
            .iter_mut()
            .filter_map(|values| values.get_mut(&variable.name));
        match &variable.kind {
            Kind::List(fields) => {
                let lists = values.filter_map(Value::as_array_mut).collect();
                match_items(
                    fields,
                    lists,
                    &format!("{prefix}{}.", variable.name),
                    unused,
                );
            }
            Kind::Enum(options) => {
                for value in values {
                    if let Value::String(text) = value
                        && let Some(option) = notation::option(options, text)
                    {
                        text.clone_from(option);
                    }
                }
            }
            _ => {}
        }
    }
    others
}

/// Matches the keys of the items in every row's list, and drops the blank items.
fn match_items(
    fields: &Variables,
    mut lists: Vec<&mut Vec<Value>>,
    prefix: &str,
    unused: &mut Unused<'_>,
) {
    let items = lists.iter_mut().flat_map(|list| list.iter_mut());
    let items = items.filter_map(Value::as_object_mut).collect();
    let mut others = match_keys(fields, items, prefix, unused).into_iter();
    for list in lists {
        list.retain(|item| {
            let Value::Object(item) = item else {
                return true;
            };
            let other = others.next().unwrap_or_default();
            !(is_blank_item(fields, item) && other.values().all(is_blank_or_false))
        });
    }
}
