//! Comparisons. A string that is compared with a `date` value is read as a date.

use std::cmp::Ordering;

use minijinja::value::Rest;
use minijinja::{Environment, State, Value};

use super::calendar::{Moment, PARSE_FUEL};
use super::context::calendar;
use super::dates::{MAX_BYTES, ORDER_REMEDY};
use super::filters::{Outcome, charge_bytes, invalid, keyed, operand};
use super::ranking::{Ranking, Unordered};
use super::sorting;

/// Jinja's comparison tests, each with its operator.
const TESTS: [(&str, &str); 15] = [
    ("eq", "=="),
    ("equalto", "=="),
    ("==", "=="),
    ("ne", "!="),
    ("!=", "!="),
    ("lt", "<"),
    ("lessthan", "<"),
    ("<", "<"),
    ("le", "<="),
    ("<=", "<="),
    ("gt", ">"),
    ("greaterthan", ">"),
    (">", ">"),
    ("ge", ">="),
    (">=", ">="),
];

pub(super) fn test_names() -> impl Iterator<Item = &'static str> + Clone {
    TESTS.into_iter().map(|(name, _)| name)
}

pub(super) fn add_tests(environment: &mut Environment<'static>) {
    for (name, operator) in TESTS {
        environment.add_test(
            name,
            move |state: &State<'_, '_>, left: &Value, right: &Value| {
                holds(state, left, operator, right)
            },
        );
    }
    environment.add_test("in", is_in);
}

fn is_moment(value: &Value) -> bool {
    value.downcast_object_ref::<Moment>().is_some()
}

/// `value` as a date, if it is a string and `other` is a date. The inner error: it is no date.
fn coerced(state: &State<'_, '_>, value: &Value, other: &Value) -> Outcome<Result<Value, String>> {
    match value.as_str() {
        Some(text) if is_moment(other) => {
            state.consume_fuel(PARSE_FUEL)?;
            Ok(calendar(state).read(text, None).map(Value::from_object))
        }
        _ => Ok(Ok(value.clone())),
    }
}

fn are_equal(state: &State<'_, '_>, left: &Value, right: &Value) -> Outcome<bool> {
    Ok(coerced(state, left, right)? == coerced(state, right, left)?)
}

/// If one of the values is a date, reads the strings among them as dates.
pub(super) fn unify(state: &State<'_, '_>, values: &mut [Value]) -> Outcome<()> {
    if let Some(date) = values.iter().find(|value| is_moment(value)).cloned() {
        for value in values {
            *value = coerced(state, value, &date)?.map_err(invalid)?;
        }
    }
    Ok(())
}

/// By code point, unless both are dates, durations or times that differ.
fn compare_texts(state: &State<'_, '_>, texts: [&str; 2]) -> Outcome<Ordering> {
    let by_code_point = texts[0].cmp(texts[1]);
    let is_iso = |text: &&str| {
        matches!(
            text.as_bytes(),
            [_, _, _, _, b'-', _, _] | [_, _, _, _, b'-', _, _, b'-', _, _]
        )
    };
    let may_be_timed = |text: &&str| text.len() <= MAX_BYTES && text.contains(char::is_numeric);
    if texts.iter().all(is_iso) || !texts.iter().all(may_be_timed) {
        return Ok(by_code_point);
    }
    state.consume_fuel(PARSE_FUEL)?;
    match Ranking::new(&calendar(state), None).pair(texts) {
        Ok(Some(keys)) => Ok(keys[0].cmp(&keys[1]).then(by_code_point)),
        Ok(None) => Ok(by_code_point),
        Err(Unordered::Date(text)) => Err(invalid(format!(
            "cannot compare dates: '{text}' is ambiguous or invalid; write it like 2026-03-05, or {ORDER_REMEDY}"
        ))),
        Err(Unordered::Other(message)) => Err(invalid(message)),
    }
}

fn holds(state: &State<'_, '_>, left: &Value, operator: &str, right: &Value) -> Outcome<bool> {
    if matches!(operator, "==" | "!=") {
        return Ok(are_equal(state, left, right)? == (operator == "=="));
    }
    if left.is_undefined() || right.is_undefined() {
        return Ok(false);
    }
    let mut pair = [left.clone(), right.clone()];
    unify(state, &mut pair)?;
    let ordering = match pair.each_ref().map(Value::as_str) {
        [Some(left), Some(right)] => compare_texts(state, [left, right])?,
        _ => pair[0].cmp(&pair[1]),
    };
    Ok(match operator {
        "<" => ordering.is_lt(),
        "<=" => ordering.is_le(),
        ">" => ordering.is_gt(),
        _ => ordering.is_ge(),
    })
}

/// A chain of comparisons. `operators` has one for each further operand, separated by spaces.
pub(super) fn compare(
    state: &State<'_, '_>,
    first: &Value,
    operators: &str,
    Rest(rest): Rest<Value>,
) -> Outcome<bool> {
    let mut left = first;
    for (operator, right) in operators.split(' ').zip(&rest) {
        if operators.contains(['<', '>']) {
            operand(left)?;
            operand(right)?;
        }
        charge_bytes(state, right.as_str().map_or(0, str::len))?;
        if !holds(state, left, operator, right)? {
            return Ok(false);
        }
        left = right;
    }
    Ok(true)
}

/// A string, or a date as it is written.
pub(super) fn written(value: &Value) -> Option<&str> {
    match value.downcast_object_ref::<Moment>() {
        Some(moment) => Some(&*moment.written),
        None => value.as_str(),
    }
}

pub(super) fn contains(state: &State<'_, '_>, container: &Value, wanted: &Value) -> Outcome<bool> {
    if let Some(text) = written(container) {
        return Ok(
            written(wanted).is_some_and(|part| part.len() <= text.len() && text.contains(part))
        );
    }
    for (key, _) in keyed(state, container, None)? {
        if are_equal(state, &key, wanted)? {
            return Ok(true);
        }
    }
    Ok(false)
}

fn is_in(state: &State<'_, '_>, wanted: &Value, container: &Value) -> Outcome<bool> {
    charge_bytes(state, container.as_str().map_or(0, str::len))?;
    contains(state, container, wanted)
}

/// The first item with the greatest or the least key.
fn extreme(state: &State<'_, '_>, pairs: Vec<(Value, Value)>, wanted: Ordering) -> Outcome {
    let (mut keys, items): (Vec<_>, Vec<_>) = pairs.into_iter().unzip();
    unify(state, &mut keys)?;
    let texts = keys.iter().filter_map(Value::as_str);
    let count = texts.filter(|text| !text.trim().is_empty()).count();
    // A single text needs no order.
    if count > 0
        && let Err(problem) = sorting::rank(state, &mut keys, None)?
        && count > 1
    {
        return Err(sorting::unordered(&problem));
    }
    let present = (0..keys.len()).filter(|index| !keys[*index].is_undefined());
    let best = present.reduce(|best, next| {
        if keys[next].cmp(&keys[best]) == wanted {
            next
        } else {
            best
        }
    });
    Ok(items.get(best.unwrap_or(0)).cloned().unwrap_or_default())
}

pub(super) fn max(state: &State<'_, '_>, list: &Value, attribute: Option<&str>) -> Outcome {
    extreme(state, keyed(state, list, attribute)?, Ordering::Greater)
}

pub(super) fn min(state: &State<'_, '_>, list: &Value, attribute: Option<&str>) -> Outcome {
    extreme(state, keyed(state, list, attribute)?, Ordering::Less)
}
