//! The filters `from_unix` and `days_until`.

use jiff::Timestamp;
use jiff::civil::Date;
use minijinja::{State, Value};

use super::calendar::PARSE_FUEL;
use super::context::calendar;
use super::dates::parse_order;
use super::filters::{Outcome, finite, invalid, period};

/// How many of a unit make a second.
pub(super) fn per_second(unit: &str) -> Result<f64, String> {
    match unit {
        "s" => Ok(1.0),
        "ms" => Ok(1000.0),
        _ => Err(format!("the unit must be 's' or 'ms', not '{unit:.32}'")),
    }
}

/// A date in UTC, which the template's time zone converts.
pub(super) fn from_unix(state: &State<'_, '_>, value: &Value, unit: Option<&str>) -> Outcome {
    state.consume_fuel(PARSE_FUEL)?;
    let seconds = finite(value)? / per_second(unit.unwrap_or("s")).map_err(invalid)?;
    let timestamp = Value::from(seconds.floor())
        .as_i64()
        .and_then(|seconds| Timestamp::from_second(seconds).ok());
    let moment =
        timestamp.and_then(|timestamp| calendar(state).read(&timestamp.to_string(), None).ok());
    moment.map(Value::from_object).ok_or_else(|| {
        invalid(format!(
            "{value} is out of range for a Unix time; for milliseconds, write from_unix('ms')"
        ))
    })
}

/// Calendar days, which are negative if `to` is earlier.
pub(super) fn days_until(
    state: &State<'_, '_>,
    from: &Value,
    to: &Value,
    order: Option<&str>,
) -> Outcome<i32> {
    state.consume_fuel(2 * PARSE_FUEL)?;
    let order = order.map(parse_order).transpose().map_err(invalid)?;
    let day = |value: &Value| {
        let (date, _) = period(state, value, order)?;
        let year = i16::try_from(date.year).unwrap_or(i16::MAX);
        Date::new(year, date.month.cast_signed(), date.day.cast_signed())
            .map_err(|error| invalid(error.to_string()))
    };
    Ok((day(to)? - day(from)?).get_days())
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use crate::expression::tests::outcome;

    /// The results are those of GNU `date`.
    #[test]
    fn unix_times_are_dates_and_dates_have_a_distance() {
        for (source, expected) in [
            ("1772721000|from_unix", "2026-03-05T14:30:00Z"),
            ("1772721000999|from_unix('ms')|date", "Mar 5, 2026"),
            ("'2024-02-28'|days_until('2024-03-01T00:30')", "2"),
            ("'3/5/2026'|days_until(0|from_unix, order='mdy')", "-20517"),
        ] {
            assert_eq!(
                outcome("en", "text", &format!("{{{{ {source} }}}}")),
                Ok(json!(expected))
            );
        }
        let error = outcome("en", "text", "{{ 1772721000999|from_unix }}").unwrap_err();
        assert!(error.contains("from_unix('ms')"), "{error}");
    }
}
