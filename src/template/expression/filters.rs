//! The filters and tests that run. Those defined here differ from Jinja's in nulls, printing, rounding, locale or fuel.

use std::sync::Arc;

use framelane_composition::WarningCode;
use icu_casemap::CaseMapper;
use icu_locale_core::Locale;
use minijinja::value::{Rest, ValueKind};
use minijinja::{Environment, Error, ErrorKind, State, UndefinedBehavior, Value, filters, tests};
use serde_json::Value as Json;

use super::calendar::{Moment, PARSE_FUEL};
use super::context::{calendar, locale, to_json};
use super::{
    arithmetic, colors, comparisons, date_arithmetic, dates, functions, grouping, lists, sorting,
    strings, thinning, times,
};
use crate::format;
use crate::notation::denoised;

// Filters that only the checker inserts.
pub(super) const CALCULATE: &str = "calculate";
pub(super) const COMPARE: &str = "compare";
pub(super) const CONTAINS: &str = "contains";
pub(super) const INDEX: &str = "index";
pub(super) const NEGATE: &str = "negate";
pub(super) const OPERAND: &str = "operand";
pub(super) const RANDOM: &str = "random";
pub(super) const RANGE: &str = "range";
pub(super) const ROUNDED: &str = "rounded";
pub(super) const STRING: &str = "string";

/// The start of an error, which a table replaces with the empty column.
pub(crate) const NULL_OPERAND: &str = "an operand is null";
pub(super) const PLURAL_FORMS: [&str; 6] = ["one", "other", "zero", "two", "few", "many"];
const MAX_DECIMALS: i16 = 20;
/// The cost of loading a locale's data.
const FORMAT_FUEL: u64 = 20;
/// The cost of formatting each month in two styles.
const MONTH_NAMES_FUEL: u64 = 24 * FORMAT_FUEL;
/// As for the built-in filters.
const BYTES_PER_FUEL: usize = 64;

pub(super) type Outcome<T = Value> = Result<T, Error>;

pub(super) fn environment(fuel: u64) -> Environment<'static> {
    let mut environment = Environment::empty();
    environment.set_fuel(Some(fuel));
    environment.set_undefined_behavior(UndefinedBehavior::Chainable);
    environment.add_filter(CALCULATE, arithmetic::calculate);
    environment.add_filter(COMPARE, comparisons::compare);
    environment.add_filter(CONTAINS, comparisons::contains);
    environment.add_filter(INDEX, index);
    environment.add_filter(NEGATE, negate);
    environment.add_filter(OPERAND, operand);
    environment.add_filter(RANDOM, functions::random);
    environment.add_filter(RANGE, lists::range);
    environment.add_filter(ROUNDED, arithmetic::rounded);
    environment.add_filter(STRING, string);
    environment.add_filter("abs", filters::abs);
    environment.add_filter("cos", cos);
    environment.add_filter("currency", currency);
    environment.add_filter("date", date);
    environment.add_filter("days_until", date_arithmetic::days_until);
    environment.add_filter("default", filters::default);
    environment.add_filter("duration", duration);
    environment.add_filter("first", filters::first);
    environment.add_filter("from_unix", date_arithmetic::from_unix);
    environment.add_filter("groupby", grouping::groupby);
    environment.add_filter("int", int);
    environment.add_filter("join", join);
    environment.add_filter("last", filters::last);
    environment.add_filter("length", filters::length);
    environment.add_filter("list", filters::list);
    environment.add_filter("lower", lower);
    environment.add_filter("map", filters::map);
    environment.add_filter("max", comparisons::max);
    environment.add_filter("min", comparisons::min);
    environment.add_filter("number", number);
    environment.add_filter("percent", percent);
    environment.add_filter("plural", plural);
    environment.add_filter("rejectattr", filters::rejectattr);
    environment.add_filter("reverse", lists::reverse);
    environment.add_filter("round", round);
    environment.add_filter("selectattr", filters::selectattr);
    environment.add_filter("sin", sin);
    environment.add_filter("sort", sorting::sort);
    environment.add_filter("sum", sum);
    environment.add_filter("sum_by", grouping::sum_by);
    environment.add_filter(thinning::THIN, thinning::thin);
    environment.add_filter("ticks", lists::ticks);
    environment.add_filter("time", time);
    environment.add_filter("unique", sorting::unique);
    environment.add_filter("upper", upper);
    environment.add_filter("warn", warn);
    environment.add_filter("capitalize", strings::capitalize);
    environment.add_filter("graphemes", strings::graphemes);
    environment.add_filter("initials", strings::initials);
    environment.add_filter("qr_escape", strings::qr_escape);
    environment.add_filter("replace", strings::replace);
    environment.add_filter("split", strings::split);
    environment.add_filter("striptags", strings::striptags);
    environment.add_filter("title", strings::title);
    environment.add_filter("trim", strings::trim);
    environment.add_filter("truncate", strings::truncate);
    environment.add_filter("wordcount", strings::wordcount);
    environment.add_filter("color", colors::color);
    environment.add_filter("contrast_color", colors::contrast_color);
    environment.add_filter("hue", colors::hue);
    environment.add_filter("luminance", colors::luminance);
    environment.add_filter("mix", colors::mix);
    environment.add_filter("readable_on", colors::readable_on);
    comparisons::add_tests(&mut environment);
    environment.add_test("timestamp", is_timestamp);
    environment.add_test("even", tests::is_even);
    environment.add_test("none", tests::is_undefined);
    environment.add_test("odd", tests::is_odd);
    environment
}

pub(super) fn invalid(message: impl Into<String>) -> Error {
    Error::new(ErrorKind::InvalidOperation, message.into())
}

pub(super) fn charge_bytes(state: &State<'_, '_>, bytes: usize) -> Outcome<()> {
    state.consume_fuel((bytes / BYTES_PER_FUEL) as u64)
}

fn present(value: &Value) -> Outcome<&Value> {
    if value.is_undefined() {
        return Err(invalid(format!(
            "{NULL_OPERAND}; test it first, or use `default`"
        )));
    }
    Ok(value)
}

pub(super) fn finite(value: &Value) -> Outcome<f64> {
    let number = f64::try_from(present(value)?.clone())?;
    if !number.is_finite() {
        return Err(invalid("a result is infinite or not a number"));
    }
    Ok(number)
}

pub(super) fn operand(value: &Value) -> Outcome {
    if value.is_number() {
        finite(value)?;
    }
    present(value).cloned()
}

fn negate(value: &Value) -> Outcome {
    match value.as_i64().and_then(i64::checked_neg) {
        Some(integer) => Ok(integer.into()),
        None => Ok((-finite(value)?).into()),
    }
}

fn index(value: &Value) -> Outcome<i32> {
    let number = denoised(finite(value)?);
    i32::try_from(Value::from(number))
        .map_err(|_| invalid(format!("an index must be a 32-bit integer, not {value}")))
}

/// A result as part of a string. Fractions have up to 12 significant digits.
pub(crate) fn printed(value: &Json) -> String {
    match value {
        Json::Null => String::new(),
        Json::String(text) => text.clone(),
        Json::Number(number) if number.is_f64() => {
            let number = number.as_f64().unwrap_or_default();
            format!("{number:.11e}")
                .parse()
                .unwrap_or(number)
                .to_string()
        }
        other => other.to_string(),
    }
}

fn text(value: &Value) -> Outcome<String> {
    Ok(printed(&to_json(&operand(value)?)))
}

fn string(value: &Value) -> Outcome {
    match value.kind() {
        ValueKind::Undefined | ValueKind::String => Ok(value.clone()),
        _ => text(value).map(Value::from),
    }
}

fn upper(state: &State<'_, '_>, text: Option<&str>) -> Value {
    text.map_or(Value::UNDEFINED, |text| {
        Value::from(&*CaseMapper::new().uppercase_to_string(text, &locale(state).id))
    })
}

fn lower(state: &State<'_, '_>, text: Option<&str>) -> Value {
    text.map_or(Value::UNDEFINED, |text| {
        Value::from(&*CaseMapper::new().lowercase_to_string(text, &locale(state).id))
    })
}

fn int(value: &Value) -> Outcome {
    let number = match comparisons::written(value) {
        Some(text) => {
            let number = text.trim().parse::<f64>();
            number
                .map_err(|_| invalid(format!("'{text:.32}' is not a number")))?
                .into()
        }
        None if value.is_integer() => return Ok(value.clone()),
        None if value.kind() == ValueKind::Bool => u8::from(value.is_true()).into(),
        None => value.clone(),
    };
    Ok(denoised(finite(&number)?).trunc().into())
}

/// The items of a list, each after its key: itself or its `attribute`. Null keys are skipped.
pub(super) fn keyed(
    state: &State<'_, '_>,
    list: &Value,
    attribute: Option<&str>,
) -> Outcome<Vec<(Value, Value)>> {
    let mut pairs = Vec::new();
    let mut bytes = 0;
    for item in list.try_iter()? {
        let key = attribute
            .map_or_else(|| Ok(item.clone()), |name| item.get_attr(name))
            .unwrap_or_default();
        bytes += BYTES_PER_FUEL / 2 + key.as_str().map_or(0, str::len);
        if !key.is_undefined() {
            pairs.push((key, item));
        }
    }
    charge_bytes(state, bytes)?;
    Ok(pairs)
}

fn join(
    state: &State<'_, '_>,
    list: &Value,
    separator: Option<&Value>,
    attribute: Option<&str>,
) -> Outcome<String> {
    let separator = separator.map(text).transpose()?.unwrap_or_default();
    let pairs = keyed(state, list, attribute)?;
    charge_bytes(
        state,
        (separator.len() + BYTES_PER_FUEL) * pairs.len().max(1),
    )?;
    let parts: Outcome<Vec<_>> = pairs.iter().map(|(key, _)| text(key)).collect();
    Ok(parts?.join(&separator))
}

pub(super) fn sum(state: &State<'_, '_>, list: &Value, attribute: Option<&str>) -> Outcome {
    let mut total = Value::from(0);
    for (term, _) in keyed(state, list, attribute)? {
        total = arithmetic::calculate(&total, "+", &term)?;
    }
    Ok(arithmetic::rounded(&total))
}

/// Returns `value`, and makes a `message` that is not empty a warning of the expansion.
fn warn(state: &State<'_, '_>, value: &Value, message: Option<&str>) -> Value {
    if let Some(message) = message.filter(|message| !message.is_empty()) {
        calendar(state).report(WarningCode::SuspiciousExpression, format!("{message:.300}"));
    }
    value.clone()
}

fn digits(value: &Value, name: &str, min: i16) -> Result<i16, String> {
    let digits = i16::try_from(value.clone())
        .ok()
        .filter(|digits| (min..=MAX_DECIMALS).contains(digits));
    digits.ok_or_else(|| {
        format!("{name} must be an integer from {min} to {MAX_DECIMALS}, not {value}")
    })
}

pub(super) fn decimals(value: &Value) -> Result<i16, String> {
    digits(value, "decimals", 0)
}

pub(super) fn precision(value: &Value) -> Result<i16, String> {
    digits(value, "precision", -MAX_DECIMALS)
}

fn round(value: &Value, digits: Option<&Value>, method: Option<&str>) -> Outcome<f64> {
    let digits = digits.map_or(Ok(0), precision).map_err(invalid)?;
    let mode = method
        .map_or(Ok(format::HALF_EXPAND), format::parse_rounding)
        .map_err(invalid)?;
    let rounded = format::decimal(finite(value)?).rounded_with_mode(-digits, mode);
    Ok(rounded.to_string().parse().unwrap_or(f64::NAN))
}

fn sin(radians: &Value) -> Outcome<f64> {
    finite(radians).map(libm::sin)
}

fn cos(radians: &Value) -> Outcome<f64> {
    finite(radians).map(libm::cos)
}

fn localised<T>(
    state: &State<'_, '_>,
    format: impl FnOnce(&Locale) -> Result<T, String>,
) -> Outcome<T> {
    state.consume_fuel(FORMAT_FUEL)?;
    format(&locale(state)).map_err(invalid)
}

fn number(state: &State<'_, '_>, value: &Value, digits: Option<&Value>) -> Outcome<String> {
    let value = finite(value)?;
    localised(state, |locale| {
        format::number(locale, value, digits.map(decimals).transpose()?)
    })
}

fn percent(state: &State<'_, '_>, value: &Value, digits: Option<&Value>) -> Outcome<String> {
    let value = finite(value)?;
    localised(state, |locale| {
        format::percent(locale, value, digits.map_or(Ok(0), decimals)?)
    })
}

fn currency(
    state: &State<'_, '_>,
    value: &Value,
    code: &Value,
    digits: Option<&Value>,
) -> Outcome<String> {
    let value = finite(value)?;
    let code = present(code)?.as_str().unwrap_or_default();
    localised(state, |locale| {
        format::currency(locale, value, code, digits.map(decimals).transpose()?)
    })
}

fn date(
    state: &State<'_, '_>,
    value: &Value,
    style: Option<&str>,
    order: Option<&str>,
) -> Outcome<String> {
    let order = order.map(dates::parse_order).transpose().map_err(invalid)?;
    let (date, precision) = period(state, value, order)?;
    localised(state, |locale| {
        format::date(locale, date, precision.limit(style.unwrap_or("medium"))?)
    })
}

/// The day, month or year of a value, in the template's time zone.
pub(super) fn period(
    state: &State<'_, '_>,
    value: &Value,
    order: Option<dates::Order>,
) -> Outcome<(format::CivilDate, format::Precision)> {
    if let Some(moment) = moment(state, value, order)? {
        return Ok((moment.date, moment.precision));
    }
    let mut fuel = 0;
    let period = dates::parse_period(&text(value)?, order, || {
        fuel = MONTH_NAMES_FUEL;
        calendar(state).months()
    });
    state.consume_fuel(fuel)?;
    period.map_err(invalid)
}

/// A `date` value, or a text that the time zone converts.
fn moment(
    state: &State<'_, '_>,
    value: &Value,
    order: Option<dates::Order>,
) -> Outcome<Option<Arc<Moment>>> {
    let calendar = calendar(state);
    let typed = value
        .downcast_object_ref::<Moment>()
        .map(|moment| &*moment.written);
    if let Some(text) = typed.or(value.as_str()) {
        calendar.check_zone(text, order);
    }
    Ok(match value.as_str() {
        Some(text) if calendar.converts(text) => {
            Some(Arc::new(calendar.read(text, order).map_err(invalid)?))
        }
        _ => value.downcast_object(),
    })
}

fn is_timestamp(state: &State<'_, '_>, value: &Value) -> Outcome<bool> {
    if let Some(moment) = value.downcast_object_ref::<Moment>() {
        return Ok(moment.time.is_some());
    }
    state.consume_fuel(PARSE_FUEL)?;
    let clock = times::read(value.as_str().unwrap_or_default(), || {
        calendar(state).months()
    });
    Ok(clock.is_some_and(|clock| clock.has_date))
}

fn time(state: &State<'_, '_>, value: &Value) -> Outcome<String> {
    let mut fuel = 0;
    let time = match moment(state, value, None)?.and_then(|moment| moment.time) {
        Some(time) => Ok(time),
        None => times::parse(&text(value)?, || {
            fuel = MONTH_NAMES_FUEL;
            calendar(state).months()
        }),
    };
    state.consume_fuel(fuel)?;
    localised(state, |locale| format::time(locale, time?))
}

fn duration(state: &State<'_, '_>, value: &Value) -> Outcome<String> {
    let seconds = Value::from(denoised(finite(value)?).round()).as_i64();
    let seconds =
        seconds.ok_or_else(|| invalid("the seconds of a duration must fit a 64-bit integer"))?;
    localised(state, |locale| format::duration(locale, seconds))
}

fn plural(state: &State<'_, '_>, value: &Value, Rest(forms): Rest<Value>) -> Outcome<String> {
    let count = finite(value)?;
    let category = localised(state, |locale| format::plural_category(locale, count))?;
    let form_of = |category: &str| {
        let index = PLURAL_FORMS.iter().position(|name| *name == category)?;
        forms
            .get(index)
            .filter(|form| !form.is_undefined())
            .cloned()
    };
    let form = text(
        &form_of("zero")
            .filter(|_| count == 0.0)
            .or_else(|| form_of(category))
            .or_else(|| form_of("other"))
            .unwrap_or_default(),
    )?;
    let count = number(state, value, None)?;
    charge_bytes(state, form.matches('#').count() * count.len())?;
    Ok(form.replace('#', &count))
}
