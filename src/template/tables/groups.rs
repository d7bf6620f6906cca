//! `group_by`: input rows with equal values in one column become one row of a batch, and each adds an item to its lists.

use std::collections::{BTreeMap, BTreeSet};

use framelane_composition::{Violation, ViolationCode, item, member};
use serde_json::{Value, json};

use super::cells::find;
use super::csv_rows::Layout;
use super::item_columns::{FieldNames, ItemColumns, canonical};
use super::json_selection::Findings;
use super::table::{check_count, check_width};
use crate::budget::Budget;
use crate::fields::{unknown, violation, wrong_type};
use crate::notation::{as_key, without_formula};
use crate::variables::{Kind, Variables};
use crate::{InvalidRows, Packed, Row, Values};

/// Input rows in all groups of a batch.
pub(super) const MAX_GROUPED_ROWS: usize = 250_000;

pub(super) fn check_input_rows(count: usize, limit: usize) -> Result<(), Vec<Violation>> {
    if count <= limit {
        return Ok(());
    }
    let message = format!("the table exceeds the limit of {limit} rows");
    Err(vec![violation(
        "rows",
        ViolationCode::LimitExceeded,
        message,
    )])
}

/// The index of the column that `group_by` names.
pub(super) fn key_column(headers: &[String], group_by: &str) -> Result<usize, Vec<Violation>> {
    let wanted = canonical(group_by);
    let exact = headers.iter().position(|header| header == group_by);
    exact
        .or_else(|| {
            headers
                .iter()
                .position(|header| canonical(header) == wanted)
        })
        .ok_or_else(|| {
            let names = headers.iter().map(String::as_str);
            vec![unknown(
                "group_by",
                ViolationCode::UnknownReference,
                "column",
                group_by,
                names,
            )]
        })
}

/// What the cells of one group share.
fn identity(cell: &str) -> String {
    as_key(without_formula(cell)).into_owned()
}

/// The value of a JSON row for `group_by`, as a cell.
pub(super) fn group_key(value: &Value) -> String {
    match value {
        Value::Null => String::new(),
        Value::String(text) => text.clone(),
        other => other.to_string(),
    }
}

/// The `rows` of the first `limit` groups. A row for which `group_of` gives no cell is a group by itself.
pub(super) fn first_groups(
    mut rows: Vec<usize>,
    limit: usize,
    group_of: impl Fn(usize) -> Option<String>,
) -> Vec<usize> {
    let mut kept = BTreeSet::new();
    rows.retain(|row| {
        let group = group_of(*row).map(|cell| identity(&cell)).ok_or(*row);
        kept.contains(&group) || kept.len() < limit && kept.insert(group)
    });
    rows
}

/// The group of each input row, numbered in order of first appearance. The rows without a key are one invalid group.
pub(super) fn number_groups(
    keys: impl Iterator<Item = String>,
    row_name: impl Fn(usize) -> String,
    invalid: &mut InvalidRows,
) -> Result<Vec<usize>, Vec<Violation>> {
    let mut known = BTreeMap::new();
    let mut groups = Vec::new();
    for (index, key) in keys.enumerate() {
        let next = known.len();
        let group = *known.entry(identity(&key)).or_insert(next);
        if key.trim().is_empty() {
            let message = format!("{} has no value in the group_by column", row_name(index));
            invalid.add(group, [violation("rows", ViolationCode::Required, message)]);
        }
        groups.push(group);
        check_count(known.len())?;
    }
    check_count(known.len())?;
    Ok(groups)
}

fn is_blank(value: &Value) -> bool {
    value.as_str().is_some_and(|text| text.trim().is_empty())
        || value.as_array().is_some_and(Vec::is_empty)
}

/// Whether two values of a variable differ only in their notation.
fn are_alike(kind: &Kind, values: [&Value; 2]) -> bool {
    match (kind, values) {
        (Kind::Number { .. }, _) => {
            let [one, other] =
                values.map(|value| kind.converted(value).as_ref().unwrap_or(value).as_f64());
            one.is_some() && one == other
        }
        (_, [Value::String(one), Value::String(other)]) => as_key(one) == as_key(other),
        _ => false,
    }
}

/// Adds an input row to its group. Cells and keys that differ within the group are removed, unless they are variables.
/// A blank variable does not differ: shops write it only in a product's first row.
pub(super) fn merge(
    group: &mut Row,
    row: &Row,
    variables: &Variables,
    columns: &ItemColumns<'_>,
    budget: &mut Budget,
) -> Result<(), Violation> {
    let mut varying = BTreeSet::new();
    let mut inherited = Values::new();
    for name in group.values.keys().chain(row.values.keys()) {
        if columns.lists.contains_key(name.as_str())
            || group.values.get(name) == row.values.get(name)
        {
            continue;
        }
        if let Some(variable) = find(variables, &canonical(name)) {
            let Some(value) = row.values.get(name).filter(|value| !is_blank(value)) else {
                continue;
            };
            if group.values.get(name).is_none_or(is_blank) {
                inherited.insert(name.clone(), value.clone());
                continue;
            }
            if are_alike(&variable.kind, [&group.values[name], value]) {
                continue;
            }
            let message =
                "differs from an earlier row of its group; only the fields of a list may vary";
            return Err(violation(
                &member("values", &variable.name),
                ViolationCode::Conflict,
                message,
            ));
        }
        varying.insert(name.clone());
    }
    group.values.retain(|name, _| !varying.contains(name));
    group.values.append(&mut inherited);
    for &list in columns.lists.keys() {
        for added in row
            .values
            .get(list)
            .and_then(Value::as_array)
            .into_iter()
            .flatten()
        {
            // The array's capacity doubles.
            budget.spend(2 * size_of::<Value>());
            let added = budget.copy(added).ok_or_else(|| {
                let message = format!(
                    "the items exceed the limit of {} MiB of memory",
                    budget.limit >> 20
                );
                violation(
                    &member("values", list),
                    ViolationCode::LimitExceeded,
                    message,
                )
            })?;
            if let Value::Array(items) = group.values.entry(list).or_insert_with(|| json!([])) {
                items.push(added);
            }
        }
    }
    if let (Some((_, common)), Some((_, cells))) = (&mut group.csv, &row.csv) {
        common.truncate(cells.len());
        for (index, (common, cell)) in common.iter_mut().zip(cells).enumerate() {
            let is_inherited = cell.is_empty() && !columns.fields.contains_key(&index);
            if *common != *cell && !is_inherited && as_key(common) != as_key(cell) {
                common.clear();
            }
        }
    }
    Ok(())
}

/// The keys of all rows, sorted.
pub(super) fn keys_of(rows: &Packed<Value>) -> Result<Vec<String>, Vec<Violation>> {
    let mut keys = BTreeSet::new();
    for (index, row) in rows.iter().enumerate() {
        let Value::Object(values) = row else {
            return Err(vec![wrong_type(&item("rows", index), "an object", &row)]);
        };
        keys.extend(values.into_iter().map(|(key, _)| key));
        check_width(keys.len())?;
    }
    Ok(Vec::from_iter(keys))
}

/// A list's rows are one group. `budget` is for the items of each group.
pub(super) fn group_objects(
    rows: &Packed<Value>,
    variables: &Variables,
    layout: Layout<'_>,
    findings: &mut Findings,
    invalid: &mut InvalidRows,
    budget: &mut Budget,
) -> Result<Packed<Value>, Vec<Violation>> {
    check_input_rows(rows.count(), layout.max_records())?;
    let headers = keys_of(rows)?;
    let key = layout.key_column(&headers)?;
    let mut matched = headers.clone();
    matched
        .iter_mut()
        .filter(|header| findings.consumed.contains(*header))
        .for_each(String::clear);
    let mut columns = FieldNames::of(variables).columns(variables, &matched)?;
    columns
        .others
        .retain(|index| !findings.consumed.contains(&headers[*index]));
    if let Some(&index) = columns
        .others
        .iter()
        .find(|index| columns.lists.contains_key(headers[**index].as_str()))
    {
        let message = format!(
            "the rows have both the list {} and its fields",
            headers[index]
        );
        return Err(vec![violation("rows", ViolationCode::Conflict, message)]);
    }
    let mut numbers = vec![0; rows.count()];
    if let Some(key) = key {
        columns.others.remove(&key);
        let keys = rows.iter().map(|row| group_key(&row[&headers[key]]));
        numbers = number_groups(keys, |index| findings.row_name(index), invalid)?;
    }
    let full_budget = *budget;
    let mut order = Vec::from_iter(0..rows.count());
    order.sort_by_key(|index| numbers[*index]);
    let read = |index: usize| with_items(&rows.get(index), &headers, &columns);
    let mut groups = Packed::<Value>::default();
    for members in order.chunk_by(|one, next| numbers[*one] == numbers[*next]) {
        *budget = full_budget;
        let mut group = read(members[0]);
        let number = numbers[members[0]];
        for (position, &index) in members.iter().enumerate() {
            let mut fault = findings.faults.remove(&index);
            if fault.is_none() && position > 0 && !invalid.contains(number) {
                fault = merge(&mut group, &read(index), variables, &columns, budget).err();
            }
            if let Some(mut fault) = fault {
                columns.reindex(&mut fault.path, &item("", position));
                fault.message = format!("{}: {}", findings.row_name(index), fault.message);
                invalid.add(number, [group.blame(number, fault)]);
            }
        }
        groups.push(&Value::Object(group.values));
    }
    Ok(groups)
}

/// An object without its nulls, and with the fields of each list in one item. `headers` are sorted.
fn with_items(object: &Value, headers: &[String], columns: &ItemColumns<'_>) -> Row {
    let mut row = Row::default();
    let mut items = BTreeMap::<&str, Values>::new();
    let mut others = Values::new();
    for (key, value) in object.as_object().into_iter().flatten() {
        let Some(index) = headers.binary_search(key).ok().filter(|_| !value.is_null()) else {
            continue;
        };
        if let Some(field) = columns.fields.get(&index) {
            items
                .entry(field.list)
                .or_default()
                .insert(field.name.to_owned(), value.clone());
            continue;
        }
        if columns.others.contains(&index) && !value.is_array() && !value.is_object() {
            others.insert(key.clone(), value.clone());
        }
        row.values.insert(key.clone(), value.clone());
    }
    for &list in columns.lists.keys() {
        let mut fields = items.remove(list);
        // They are dropped from the item later, with a warning if they seem meant for a field.
        if let Some(fields) = &mut fields {
            fields.append(&mut others);
        }
        row.values.insert(list.to_owned(), Value::from_iter(fields));
    }
    row
}
