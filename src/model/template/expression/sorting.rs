//! The filters `sort` and `unique`. The keys of a list decide together whether they are dates, times or text.

use std::cell::LazyCell;
use std::collections::HashSet;

use icu_casemap::CaseMapper;
use icu_datetime::input::Time;
use icu_normalizer::DecomposingNormalizerBorrowed;
use minijinja::value::Rest;
use minijinja::{State, Value};

use super::calendar::{Moment, PARSE_FUEL};
use super::context::{locale, to_json};
use super::dates::{self, Order};
use super::filters::{MONTH_NAMES_FUEL, Outcome, charge_bytes, invalid, keyed};
use super::{comparisons, text_order, times};
use crate::template::format::{self, CivilDate};

const FUEL_PER_ITEM: u64 = 4;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(in crate::template) enum Direction {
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
    Chronological {
        date: Option<CivilDate>,
        time: Option<Time>,
        /// Orders the seconds of a minute.
        text: Option<Value>,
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
    let indices = sorted_indices(state, values, direction, is_exact, order)?;
    Ok(indices
        .into_iter()
        .map(|index| items[index].clone())
        .collect())
}

/// The indices of `values` in their order. With `is_exact`, texts are ordered by code point.
pub(super) fn sorted_indices(
    state: &State<'_, '_>,
    mut values: Vec<Value>,
    direction: Direction,
    is_exact: bool,
    order: Option<Order>,
) -> Outcome<Vec<usize>> {
    let is_descending = direction == Direction::Descending;
    comparisons::unify(state, &mut values)?;
    let keys = if is_exact {
        values.iter().map(exact_key).collect()
    } else {
        chronological_keys(state, &values, order)?
            .unwrap_or_else(|| values.iter().map(alphabetical_key).collect())
    };
    let mut pairs = Vec::from_iter(keys.into_iter().zip(0..values.len()));
    pairs.sort_by(|(one, _), (other, _)| match (one, other) {
        (Some(one), Some(other)) if is_descending => other.cmp(one),
        (Some(one), Some(other)) => one.cmp(other),
        _ => one.is_none().cmp(&other.is_none()),
    });
    let indices = pairs.iter().map(|(_, index)| *index);
    if !is_exact {
        let mut ascending = Vec::from_iter(indices.clone().map(|index| &values[index]));
        if is_descending {
            ascending.reverse();
        }
        text_order::check(
            state,
            ascending.windows(2).map(|pair| [pair[0], pair[1]]),
            order,
        );
    }
    Ok(indices.collect())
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

/// What equal keys share.
pub(super) fn identity(key: &Value, is_case_sensitive: bool) -> String {
    match (key.downcast_object_ref::<Moment>(), key.as_str()) {
        (Some(moment), _) => moment.instant.to_string(),
        (_, Some(text)) if !is_case_sensitive => CaseMapper::new().fold_string(text).into_owned(),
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

/// The keys of a list that has an `order`, mostly dates, or only times. A blank counts as null.
fn chronological_keys(
    state: &State<'_, '_>,
    values: &[Value],
    order: Option<Order>,
) -> Outcome<Option<Vec<Option<Key>>>> {
    let month_names = LazyCell::new(|| format::month_names(&locale(state)));
    let months = || Vec::clone(&month_names);
    let settled = LazyCell::new(|| dates::settled_order(values.iter().filter_map(Value::as_str)));
    let mut keys = Vec::new();
    let mut date_count = 0;
    let mut time_count = 0;
    let mut unreadable = None;
    for value in values {
        let text = match value.as_str().map(str::trim) {
            Some(text) if !text.is_empty() => text,
            None if !value.is_undefined() => return Ok(None),
            _ => {
                keys.push(None);
                continue;
            }
        };
        let mut date = None;
        let mut time = None;
        if text.contains(char::is_numeric) {
            state.consume_fuel(PARSE_FUEL)?;
            date = dates::parse(text, order, months).ok();
            time = times::read(text, months).map(|clock| clock.time);
            if date.is_some() || dates::is_date(text, months) {
                date = date.or_else(|| dates::parse(text, order.or_else(|| *settled), months).ok());
                date_count += 1;
            } else if time.is_some() {
                time_count += 1;
            }
        }
        if date.is_none() || (time.is_none() && text.contains(':')) {
            unreadable.get_or_insert(text);
        }
        let text = time.map(|_| value.clone());
        keys.push(Some(Key::Chronological { date, time, text }));
    }
    if LazyCell::get(&month_names).is_some() {
        state.consume_fuel(MONTH_NAMES_FUEL)?;
    }
    let count = keys.iter().flatten().count();
    if order.is_none() && date_count <= count / 2 {
        return Ok((time_count == count).then_some(keys));
    }
    match unreadable {
        Some(text) => Err(invalid(format!(
            "cannot sort by date: '{text:.40}' is ambiguous or invalid; write it like 2026-03-05, or give sort the order 'dmy', 'mdy' or 'ymd', as in sort(order='dmy'); sort(case_sensitive=true) sorts as text"
        ))),
        None => Ok(Some(keys)),
    }
}
