//! Values on their way into and out of an expression. Null is Jinja's undefined, which `default` replaces.

use std::sync::{Arc, LazyLock};

use icu_locale_core::Locale;
use minijinja::value::{Object, ValueKind};
use minijinja::{State, Value};
use serde_json::Value as Json;

use super::calendar::{Calendar, Moment};
use super::filters::{Outcome, invalid};
use super::ratios::{AS_RATIO, ratio};
use super::records::Items;
use super::row_values::RowValues;
use crate::notation::{Written, denoised};
use crate::record::{Datum, Record};
use crate::scope::{Binding, Loop, MAX_BINDINGS};
use crate::variables::{Kind, Variable};

pub(super) const VALUES: &str = "values";
/// The filter through which a cell, or a name of a `let`, is read.
pub(super) const READ: &str = "read";
pub(super) const CALENDAR: &str = "calendar";
pub(super) const LOOP_FIELDS: [&str; 5] = ["index", "index0", "length", "first", "last"];

/// The root of a checked expression's names. Clones share the values.
#[derive(Debug, Clone)]
pub(crate) struct Context {
    values: Value,
    calendar: Value,
    bindings: Option<Arc<Binding>>,
}

/// The name of the binding at `slot` in a checked expression, which borrows no source text.
pub(super) fn slot_name(slot: usize) -> &'static str {
    static NAMES: LazyLock<[String; MAX_BINDINGS]> =
        LazyLock::new(|| std::array::from_fn(|slot| slot.to_string()));
    &NAMES[slot]
}

#[derive(Debug)]
struct DeferredError(String);

impl Object for DeferredError {}

/// A value for a `let` or a cell that fails the expressions that read it.
pub(crate) fn deferred_error(message: String) -> Value {
    Value::from_object(DeferredError(message))
}

pub(super) fn read(value: &Value) -> Outcome {
    match value.downcast_object_ref() {
        Some(DeferredError(message)) => Err(invalid(message)),
        None => Ok(value.clone()),
    }
}

/// An empty URL fails a condition, and gives this default if it is chosen.
#[derive(Debug)]
struct EmptyUrl(Arc<str>);

impl Object for EmptyUrl {
    fn is_true(self: &Arc<Self>) -> bool {
        false
    }
}

impl Context {
    pub(crate) fn new(values: &Record, calendar: Arc<Calendar>) -> Self {
        let mut pairs = Vec::new();
        for (variable, datum) in values.fields() {
            let value = shared(variable, datum, || VALUES.to_owned());
            if let Datum::Number(..) = datum {
                let key = format!("{}{AS_RATIO}", variable.name);
                pairs.push((Value::from(key), as_ratio(datum, value.clone())));
            }
            pairs.push((Value::from(variable.name.as_str()), value));
        }
        Self {
            values: Value::from_pairs(pairs),
            calendar: Value::from_dyn_object(calendar),
            bindings: None,
        }
    }

    pub(crate) fn of_row(row: Arc<RowValues>, calendar: Arc<Calendar>) -> Self {
        Self {
            values: Value::from_dyn_object(row),
            calendar: Value::from_dyn_object(calendar),
            bindings: None,
        }
    }

    pub(crate) fn within(&self, bindings: Option<Arc<Binding>>) -> Self {
        Self {
            bindings,
            ..self.clone()
        }
    }

    fn position(&self) -> Option<Loop> {
        self.bindings.as_ref()?.chain().find_map(Binding::repeat)
    }
}

impl Object for Context {
    fn get_value(self: &Arc<Self>, key: &Value) -> Option<Value> {
        Some(match key.as_str()? {
            VALUES => self.values.clone(),
            CALENDAR => self.calendar.clone(),
            "index" => (self.position()?.index + 1).into(),
            "index0" => self.position()?.index.into(),
            "length" => self.position()?.length.into(),
            "first" => (self.position()?.index == 0).into(),
            "last" => (self.position()?.index + 1 >= self.position()?.length).into(),
            slot => {
                let slot: usize = slot.parse().ok()?;
                let mut bindings = self.bindings.as_ref()?.chain();
                let binding = bindings.find(|binding| binding.slot == slot)?;
                binding.bound.value.clone()
            }
        })
    }
}

pub(super) fn calendar(state: &State<'_, '_>) -> Arc<Calendar> {
    let shared = state.lookup(CALENDAR).unwrap_or_default();
    shared.downcast_object().unwrap_or_default()
}

pub(super) fn locale(state: &State<'_, '_>) -> Locale {
    calendar(state).locale.clone()
}

/// `owner` gives the path of the object that has the value.
pub(super) fn shared(variable: &Variable, value: &Datum, owner: impl Fn() -> String) -> Value {
    match (&variable.kind, value) {
        (_, Datum::List(records)) => Value::from_object(Items {
            records: Arc::clone(records),
            path: format!("{}.{}", owner(), variable.name).into(),
        }),
        (Kind::Url, Datum::Text(url)) if url.is_empty() => match &variable.default {
            Some(Datum::Text(default)) => Value::from_object(EmptyUrl(Arc::clone(default))),
            _ => Value::UNDEFINED,
        },
        (_, Datum::Text(text)) => Arc::clone(text).into(),
        (_, Datum::Date(moment)) => Value::from_dyn_object(Arc::<Moment>::clone(moment)),
        (_, Datum::Boolean(flag)) => (*flag).into(),
        (_, Datum::Number(number, _)) => match number.as_i64() {
            Some(integer) => integer.into(),
            None => number.as_f64().unwrap_or_default().into(),
        },
        _ => Value::UNDEFINED,
    }
}

/// The `value` of `datum` as the filter `percent` reads it.
pub(super) fn as_ratio(datum: &Datum, value: Value) -> Value {
    match datum {
        Datum::Number(_, Written::Percent) => ratio(&value),
        _ => value,
    }
}

/// A scalar result. Numbers lose their rounding error, and integral ones become integers.
pub(crate) fn to_json(value: &Value) -> Json {
    match value.kind() {
        ValueKind::Plain => value
            .downcast_object_ref::<Moment>()
            .map_or(Json::Null, |moment| Json::from(&*moment.written)),
        ValueKind::Bool => value.is_true().into(),
        ValueKind::String => value.as_str().into(),
        ValueKind::Number => value.as_i64().map_or_else(
            || {
                let number = denoised(f64::try_from(value.clone()).unwrap_or_default());
                Value::from(number)
                    .as_i64()
                    .map_or_else(|| number.into(), Json::from)
            },
            Json::from,
        ),
        _ => value
            .downcast_object_ref::<EmptyUrl>()
            .map_or(Json::Null, |url| Json::from(&*url.0)),
    }
}
