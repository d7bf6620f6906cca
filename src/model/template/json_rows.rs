//! Rows from JSON and JSON Lines, whose keys are matched to variables as the columns of CSV are.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::Value;

use super::cells::{find, is_near, undecorated};
use super::fields::violation;
use super::variables::{Kind, Variables};
use super::{Table, Template, Values};
use crate::composition::{Json, Violation, ViolationCode};

/// Keys that are compared with the variables. Further ones pass through.
const MAX_KEYS: usize = 1000;

impl Table {
    /// Like [`Self::from_json`], but sets aside the keys that name no variable of `template`.
    ///
    /// # Errors
    /// As [`Self::from_json`].
    pub fn from_json_for(rows: Value, template: &Template) -> Result<Self, Vec<Violation>> {
        let mut table = Self::from_json(rows)?;
        if let Some(variables) = &template.variables {
            let others = match_keys(
                variables,
                table.rows.iter_mut().map(|row| &mut row.values).collect(),
            );
            for (row, other) in table.rows.iter_mut().zip(others) {
                row.other = other;
            }
        }
        Ok(table)
    }

    /// `None`: the first line is no JSON object.
    pub(super) fn from_json_lines(
        text: &str,
        template: &Template,
    ) -> Option<Result<Self, Vec<Violation>>> {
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
        Some(
            rows.collect::<Result<Value, _>>()
                .and_then(|rows| Self::from_json_for(rows, template)),
        )
    }
}

/// Renames and removes keys, and returns those of each object. A probable misspelling stays in the first object that has
/// it, for expansion to report; so does every key if none names a variable.
fn match_keys(variables: &Variables, mut objects: Vec<&mut Values>) -> Vec<Values> {
    let mut renamed: BTreeMap<String, Option<&str>> = BTreeMap::new();
    for key in objects.iter().flat_map(|values| values.keys()) {
        if renamed.len() < MAX_KEYS && key.len() <= 200 && !renamed.contains_key(key) {
            renamed.insert(
                key.clone(),
                find(variables, &undecorated(key)).map(|variable| &*variable.name),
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
        for (key, value) in &other {
            if let Some(Some(name)) = renamed.get(key) {
                values.entry(*name).or_insert_with(|| value.clone());
            }
        }
        others.push(other);
    }
    for variable in variables.0.iter() {
        if let Kind::List(fields) = &variable.kind {
            let items = objects
                .iter_mut()
                .filter_map(|values| values.get_mut(&variable.name)?.as_array_mut())
                .flatten();
            match_keys(fields, items.filter_map(Value::as_object_mut).collect());
        }
    }
    others
}
