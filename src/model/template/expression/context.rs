//! Values on their way into and out of an expression. Null is Jinja's undefined, which `default` replaces.

use std::sync::Arc;

use icu_locale_core::Locale;
use minijinja::value::{Object, ValueKind};
use minijinja::{State, Value};
use serde_json::Value as Json;

use crate::template::format::DEFAULT_LOCALE;
use crate::template::notation::denoised;
use crate::template::scope::Repeat;
use crate::template::variables::{Kind, Variable, Variables};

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
struct EmptyUrl(Json);

impl Object for EmptyUrl {
    fn is_true(self: &Arc<Self>) -> bool {
        false
    }
}

impl Context {
    pub(in crate::template) fn new(variables: &Variables, values: &Json, locale: Locale) -> Self {
        Self {
            values: record(variables, values),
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

fn record(variables: &Variables, values: &Json) -> Value {
    Value::from_pairs(variables.0.iter().map(|variable| {
        (
            variable.name.as_str(),
            from_json(variable, &values[&variable.name]),
        )
    }))
}

fn from_json(variable: &Variable, value: &Json) -> Value {
    match (&variable.kind, value) {
        (Kind::List(fields), Json::Array(items)) => {
            items.iter().map(|item| record(fields, item)).collect()
        }
        (Kind::Url, Json::String(url)) if url.is_empty() => match &variable.default {
            Some(default @ Json::String(_)) => Value::from_object(EmptyUrl(default.clone())),
            _ => Value::UNDEFINED,
        },
        (_, Json::String(text)) => text.as_str().into(),
        (_, Json::Bool(flag)) => (*flag).into(),
        (_, Json::Number(number)) => match number.as_i64() {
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
            .map_or(Json::Null, |url| url.0.clone()),
    }
}
