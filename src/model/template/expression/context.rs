//! Values on their way into and out of an expression. Null is Jinja's undefined, which `default` replaces.

use std::sync::Arc;

use icu_locale_core::Locale;
use minijinja::value::{Enumerator, Object, ValueKind};
use minijinja::{State, Value};
use serde_json::Value as Json;

use crate::template::format::DEFAULT_LOCALE;
use crate::template::notation::denoised;
use crate::template::record::{Datum, Record};
use crate::template::scope::Repeat;
use crate::template::variables::{Kind, Variable};

pub(super) const VALUES: &str = "values";
pub(super) const ITEM: &str = "item";
const LOCALE: &str = "locale";
pub(super) const LOOP_FIELDS: [&str; 5] = ["index", "index0", "length", "first", "last"];

/// The root of a checked expression's names. Clones share the values.
#[derive(Debug, Clone)]
pub(in crate::template) struct Context {
    values: Value,
    locale: Value,
    /// The list of the repeat.
    items: Value,
    index: usize,
}

#[derive(Debug)]
struct SharedLocale(Locale);

impl Object for SharedLocale {}

/// An empty URL fails a condition, and gives this default if it is chosen.
#[derive(Debug)]
struct EmptyUrl(Arc<str>);

impl Object for EmptyUrl {
    fn is_true(self: &Arc<Self>) -> bool {
        false
    }
}

impl Context {
    pub(in crate::template) fn new(values: &Record, locale: Locale) -> Self {
        let pairs = values
            .fields()
            .map(|(variable, value)| (variable.name.as_str(), shared(variable, value)));
        Self {
            values: Value::from_pairs(pairs),
            locale: Value::from_object(SharedLocale(locale)),
            items: Value::UNDEFINED,
            index: 0,
        }
    }

    pub(in crate::template) fn within(&self, repeat: Option<Repeat<'_>>) -> Self {
        let mut context = self.clone();
        if let Some(repeat) = repeat {
            context.items = self.values.get_attr(repeat.list).unwrap_or_default();
            context.index = repeat.index;
        }
        context
    }
}

impl Object for Context {
    fn get_value(self: &Arc<Self>, key: &Value) -> Option<Value> {
        let length = || self.items.len().unwrap_or(0);
        Some(match key.as_str()? {
            VALUES => self.values.clone(),
            LOCALE => self.locale.clone(),
            ITEM => self.items.get_item_by_index(self.index).ok()?,
            "index" => (self.index + 1).into(),
            "index0" => self.index.into(),
            "length" => length().into(),
            "first" => (self.index == 0).into(),
            "last" => (self.index + 1 >= length()).into(),
            _ => return None,
        })
    }
}

pub(super) fn locale(state: &State<'_, '_>) -> Locale {
    let shared = state.lookup(LOCALE).unwrap_or_default();
    shared
        .downcast_object_ref::<SharedLocale>()
        .map_or(DEFAULT_LOCALE, |shared| shared.0.clone())
}

impl Object for Record {
    fn get_value(self: &Arc<Self>, key: &Value) -> Option<Value> {
        let (variable, value) = self.get(key.as_str()?)?;
        Some(shared(variable, value))
    }

    fn enumerate(self: &Arc<Self>) -> Enumerator {
        Enumerator::Values(self.variables.names().map(Value::from).collect())
    }

    fn enumerator_len(self: &Arc<Self>) -> Option<usize> {
        Some(self.variables.0.len())
    }
}

fn shared(variable: &Variable, value: &Datum) -> Value {
    match (&variable.kind, value) {
        (_, Datum::List(items)) => items.iter().cloned().map(Value::from_dyn_object).collect(),
        (Kind::Url, Datum::Text(url)) if url.is_empty() => match &variable.default {
            Some(Datum::Text(default)) => Value::from_object(EmptyUrl(Arc::clone(default))),
            _ => Value::UNDEFINED,
        },
        (_, Datum::Text(text)) => Arc::clone(text).into(),
        (_, Datum::Boolean(flag)) => (*flag).into(),
        (_, Datum::Number(number)) => match number.as_i64() {
            Some(integer) => integer.into(),
            None => number.as_f64().unwrap_or_default().into(),
        },
        _ => Value::UNDEFINED,
    }
}

/// A scalar result. Numbers lose their rounding error, and integral ones become integers.
pub(in crate::template) fn to_json(value: &Value) -> Json {
    match value.kind() {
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
