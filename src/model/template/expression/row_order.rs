//! The order of a table's rows, by the rules of the filter `sort`. A column of numbers is ordered by value.

use std::sync::Arc;

use minijinja::{Environment, Value};
use serde_json::Value as Json;

use super::calendar::Calendar;
use super::context::CALENDAR;
use super::shape;
use super::sorting::{Direction, sorted_indices};
use crate::template::marks::Marks;
use crate::template::notation::{self, Mark};

/// The indices of `keys` in their order, with blanks last. The error is a message.
pub(in crate::template) fn sorted_rows(
    keys: &[Json],
    direction: Direction,
    mut marks: Marks,
    locale_mark: Option<Mark>,
    calendar: Arc<Calendar>,
) -> Result<Vec<usize>, String> {
    let is_blank = |text: &str| text.trim().is_empty() || notation::is_missing(text.trim());
    let texts = || {
        keys.iter()
            .filter_map(Json::as_str)
            .filter(|text| !is_blank(text))
    };
    texts().for_each(|text| marks.observe(text));
    let number = |text: &str| marks.read(text, &|| locale_mark);
    let are_numbers = 2 * texts().filter(|text| number(text).is_ok()).count() > texts().count();
    let value = |key: &Json| match key {
        Json::String(text) if is_blank(text) => Ok(Value::UNDEFINED),
        Json::String(text) if are_numbers => {
            let read = number(text).map_err(|problem| {
                format!("most of its values are numbers, but \"{text:.40}\" {problem}")
            })?;
            Ok(shape::number(&read))
        }
        Json::String(text) => Ok(Value::from(text.as_str())),
        Json::Bool(flag) => Ok(Value::from(*flag)),
        other => Ok(shape::number(other)),
    };
    let values = keys.iter().map(value).collect::<Result<_, String>>()?;
    let mut environment = Environment::empty();
    environment.add_global(CALENDAR, Value::from_dyn_object(calendar));
    let is_exact = false;
    sorted_indices(&environment.empty_state(), values, direction, is_exact, None).map_err(|error| {
        let detail = super::detail(&error);
        let cause = detail.split(';').next().unwrap_or_default();
        format!("{cause}; exclude that row with where, or state the dates' order, as in day|date(order='dmy')")
    })
}
