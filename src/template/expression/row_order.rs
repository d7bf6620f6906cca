//! The order of a table's rows, by the rules of the filter `sort`.

use minijinja::Value;
use serde_json::Value as Json;

use super::calendar::Calendar;
use super::dates::Order;
use super::ranking::{Ranking, Unordered};
use super::shape;
use super::sorting::{Direction, sorted_indices};
use crate::notation::{self, Mark};
use crate::tables::marks::Marks;

/// How one key of `order_by` orders rows.
#[derive(Clone, Copy)]
pub(crate) struct SortKey {
    pub(crate) direction: Direction,
    /// The order of day and month that its variable states.
    pub(crate) order: Option<Order>,
}

/// The indices of `keys` in their order, with blanks last. The error is a message.
pub(crate) fn sorted_rows(
    keys: &[&Json],
    SortKey { direction, order }: SortKey,
    marks: Marks,
    locale_mark: Option<Mark>,
    calendar: &Calendar,
) -> Result<Vec<usize>, String> {
    let is_exact = false;
    if !keys.iter().any(|key| key.is_string()) {
        let value = |key: &&Json| {
            key.as_bool()
                .map_or_else(|| shape::number(key), Value::from)
        };
        let values = Vec::from_iter(keys.iter().map(value));
        return Ok(sorted_indices(&values, direction, is_exact));
    }
    // An expression may give a number for some rows, as `sales or 0` does.
    let numbers = Vec::from_iter(
        keys.iter()
            .map(|key| key.as_f64().map(notation::without_mark)),
    );
    let texts = keys.iter().zip(&numbers);
    let texts = Vec::from_iter(texts.map(|(key, number)| {
        key.as_str()
            .or(number.as_deref())
            .unwrap_or_default()
            .trim()
    }));
    let ranking = Ranking {
        calendar,
        order,
        marks,
        has_locale: locale_mark.is_some(),
    };
    let values = ranking.keys(&texts).map_err(|problem| match problem {
        Unordered::Date(text) => format!(
            "cannot sort by date: '{text}' is ambiguous or invalid; exclude that row with where, or state the dates' order, as in day|date(order='dmy')"
        ),
        Unordered::Other(message) => format!(
            "{message}; where can exclude a row, and a key such as '#' ~ name is ordered as text"
        ),
    })?;
    let values = values.unwrap_or_else(|| {
        let value = |text: &&str| match *text {
            text if text.is_empty() || notation::is_missing(text) => Value::UNDEFINED,
            text => Value::from(text),
        };
        texts.iter().map(value).collect()
    });
    Ok(sorted_indices(&values, direction, is_exact))
}
