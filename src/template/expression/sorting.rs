//! The filters `sort` and `unique`.

use std::collections::HashSet;

use icu_casemap::CaseMapper;
use icu_normalizer::DecomposingNormalizerBorrowed;
use minijinja::value::Rest;
use minijinja::{Error, State, Value};

use super::calendar::{Moment, PARSE_FUEL};
use super::comparisons;
use super::context::{calendar, to_json};
use super::dates::{self, Order};
use super::filters::{Outcome, charge_bytes, invalid, keyed};
use super::ranking::{Ranking, Unordered};
use crate::notation;

const FUEL_PER_ITEM: u64 = 4;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Direction {
    Ascending,
    Descending,
}

#[derive(PartialEq, Eq, PartialOrd, Ord)]
enum Key {
    Exact(Value),
    Alphabetical {
        unaccented: String,
        accented: String,
    },
}

/// In either direction, equal items keep their order and nulls are last.
pub(super) fn sort(state: &State<'_, '_>, list: &Value, Rest(arguments): Rest<Value>) -> Outcome {
    let [reverse, case_sensitive, attribute, order] =
        [0, 1, 2, 3].map(|index| arguments.get(index));
    let order = order.and_then(Value::as_str);
    let direction = if reverse.is_some_and(Value::is_true) {
        Direction::Descending
    } else {
        Direction::Ascending
    };
    let order = order.map(dates::parse_order).transpose().map_err(invalid)?;
    let mut items = Vec::new();
    let mut values = Vec::new();
    for item in list.try_iter()? {
        state.consume_fuel(FUEL_PER_ITEM)?;
        let value = match attribute.and_then(Value::as_str) {
            Some(name) => item.get_attr(name).unwrap_or_default(),
            None => item.clone(),
        };
        charge_bytes(state, value.as_str().map_or(0, str::len))?;
        items.push(item);
        values.push(value);
    }
    let is_exact = order.is_none() && case_sensitive.is_some_and(Value::is_true);
    comparisons::unify(state, &mut values)?;
    if !is_exact {
        rank(state, &mut values, order)?.map_err(|problem| unordered(&problem))?;
    }
    let indices = sorted_indices(&values, direction, is_exact);
    Ok(indices
        .into_iter()
        .map(|index| items[index].clone())
        .collect())
}

/// Replaces texts by keys that have their order, if they are all numbers, dates or the like.
pub(super) fn rank(
    state: &State<'_, '_>,
    values: &mut Vec<Value>,
    order: Option<Order>,
) -> Outcome<Result<(), Unordered>> {
    let texts = values
        .iter()
        .map(|value| value.as_str().or(value.is_undefined().then_some("")));
    let Some(texts) = texts.collect::<Option<Vec<&str>>>() else {
        return Ok(Ok(()));
    };
    let parsed = texts.iter().filter(|text| text.contains(char::is_numeric));
    state.consume_fuel(PARSE_FUEL * parsed.count() as u64)?;
    let keys = Ranking::new(&calendar(state), order).keys(&texts);
    Ok(keys.map(|keys| {
        if let Some(keys) = keys {
            *values = keys;
        }
    }))
}

pub(super) fn unordered(problem: &Unordered) -> Error {
    let cause = match problem {
        Unordered::Date(text) => format!(
            "cannot sort by date: '{text}' is ambiguous or invalid; write it like 2026-03-05, or state the order 'dmy', 'mdy' or 'ymd', as in sort(order='dmy')"
        ),
        Unordered::Other(message) => format!("cannot sort: {message}"),
    };
    invalid(format!("{cause}; sort(case_sensitive=true) sorts as text"))
}

/// The indices of `values` in their order. With `is_exact`, texts are ordered by code point.
pub(super) fn sorted_indices(values: &[Value], direction: Direction, is_exact: bool) -> Vec<usize> {
    let key = if is_exact {
        exact_key
    } else {
        alphabetical_key
    };
    let mut pairs = Vec::from_iter(values.iter().map(key).zip(0..));
    pairs.sort_by(|(one, _), (other, _)| match (one, other) {
        (Some(one), Some(other)) if direction == Direction::Descending => other.cmp(one),
        (Some(one), Some(other)) => one.cmp(other),
        _ => one.is_none().cmp(&other.is_none()),
    });
    pairs.into_iter().map(|(_, index)| index).collect()
}

/// The first item with each key. Null keys are skipped.
pub(super) fn unique(
    state: &State<'_, '_>,
    list: &Value,
    case_sensitive: Option<&Value>,
    attribute: Option<&str>,
) -> Outcome {
    let mut seen = HashSet::new();
    let mut items = Vec::new();
    for (key, item) in keyed(state, list, attribute)? {
        state.consume_fuel(1)?;
        if seen.insert(identity(&key, case_sensitive.is_some_and(Value::is_true))) {
            items.push(item);
        }
    }
    Ok(items.into())
}

/// What equal keys share. Outer spaces and the Unicode normalisation form of a text do not count.
pub(super) fn identity(key: &Value, is_case_sensitive: bool) -> String {
    let text = key.as_str().map(notation::as_key);
    match (key.downcast_object_ref::<Moment>(), text) {
        (Some(moment), _) => moment.instant.to_string(),
        (_, Some(text)) if is_case_sensitive => format!("\"{text}"),
        (_, Some(text)) => format!("\"{}", CaseMapper::new().fold_string(&text)),
        _ => to_json(key).to_string(),
    }
}

fn exact_key(value: &Value) -> Option<Key> {
    (!value.is_undefined()).then(|| Key::Exact(value.clone()))
}

/// Approximates the first two levels of Unicode's root collation.
fn alphabetical_key(value: &Value) -> Option<Key> {
    let Some(text) = value.as_str() else {
        return exact_key(value);
    };
    let folded = CaseMapper::new().fold_string(text);
    let accented = DecomposingNormalizerBorrowed::new_nfd().normalize(&folded);
    let mut unaccented = String::new();
    for character in accented.chars() {
        match character {
            '\u{300}'..='\u{36f}' => {}
            // These letters have no decomposition.
            'æ' => unaccented.push_str("ae"),
            'œ' => unaccented.push_str("oe"),
            'đ' | 'ð' => unaccented.push('d'),
            'ħ' => unaccented.push('h'),
            'ı' => unaccented.push('i'),
            'ł' => unaccented.push('l'),
            'ø' => unaccented.push('o'),
            _ => unaccented.push(character),
        }
    }
    Some(Key::Alphabetical {
        unaccented,
        accented: accented.into_owned(),
    })
}
