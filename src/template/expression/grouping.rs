//! The filters `groupby` and `sum_by`. Texts are compared as `unique` does.

use std::collections::HashMap;

use minijinja::{State, Value};

use super::context::to_json;
use super::filters::{Outcome, invalid, keyed, sum};
use super::ranking::Unordered;
use super::records::Item;
use super::{comparisons, sorting};

/// The items with each value of `attribute`, after that value, in the order of their first items. Null is a value too.
fn groups(
    state: &State<'_, '_>,
    list: &Value,
    attribute: &str,
    is_case_sensitive: bool,
) -> Outcome<Vec<(Value, Vec<Value>)>> {
    let mut positions = HashMap::new();
    let mut groups: Vec<(Value, Vec<Value>)> = Vec::new();
    for (item, _) in keyed(state, list, None)? {
        state.consume_fuel(1)?;
        let key = item.get_attr(attribute).unwrap_or_default();
        let position = *positions
            .entry(sorting::identity(&key, is_case_sensitive))
            .or_insert(groups.len());
        if position == groups.len() {
            let trimmed = key.as_str().map(|text| Value::from(text.trim()));
            groups.push((trimmed.unwrap_or(key), Vec::new()));
        }
        groups[position].1.push(item);
    }
    Ok(groups)
}

/// Sorted by their `grouper`, as in Jinja.
pub(super) fn groupby(
    state: &State<'_, '_>,
    list: &Value,
    attribute: &str,
    case_sensitive: Option<&Value>,
) -> Outcome {
    let is_case_sensitive = case_sensitive.is_some_and(Value::is_true);
    let groups = groups(state, list, attribute, is_case_sensitive)?;
    let mut keys = Vec::from_iter(groups.iter().map(|(key, _)| key.clone()));
    comparisons::unify(state, &mut keys)?;
    // Groups are no ranking, so labels such as "9 km" may be in alphabetical order.
    if !is_case_sensitive
        && let Err(problem @ Unordered::Date(_)) = sorting::rank(state, &mut keys, None)?
    {
        return Err(sorting::unordered(&problem));
    }
    let order = sorting::sorted_indices(&keys, sorting::Direction::Ascending, is_case_sensitive);
    let group = |index: usize| {
        let (key, items) = groups[index].clone();
        Value::from_pairs([
            ("grouper", key),
            ("length", items.len().into()),
            ("list", items.into()),
        ])
    };
    Ok(order.into_iter().map(group).collect())
}

/// The first item with each `key`, whose `attribute` is the sum of them all.
pub(super) fn sum_by(state: &State<'_, '_>, list: &Value, key: &str, attribute: &str) -> Outcome {
    let is_case_sensitive = false;
    let merged = |(_, items): (Value, Vec<Value>)| {
        let first = items[0].clone();
        let total = to_json(&sum(state, &items.into(), Some(attribute))?);
        let item = first
            .downcast_object_ref::<Item>()
            .and_then(|item| item.with(attribute, &total));
        item.map(Value::from_object)
            .ok_or_else(|| invalid("sum_by needs the items of a list variable"))
    };
    groups(state, list, key, is_case_sensitive)?
        .into_iter()
        .map(merged)
        .collect()
}
