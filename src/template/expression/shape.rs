//! The types of JSON rows, which no one declares: they are inferred from all values of a key.

use std::collections::BTreeMap;
use std::sync::Arc;

use framelane_composition::{Violation, ViolationCode};
use minijinja::Value;
use serde_json::Value as Json;

use super::context::deferred_error;
use super::types::Type;
use crate::fields::unknown;
use crate::notation::without_formula;
use crate::tables::formula_errors::{IS_FORMULA_ERROR, is_formula_error};

/// What the values at one place of all rows have been. The default is text.
#[derive(Debug, Clone, Default)]
pub(crate) struct Shape {
    pub(super) keys: BTreeMap<String, Arc<Self>>,
    item: Option<Arc<Self>>,
    has_text: bool,
    has_number: bool,
    has_boolean: bool,
}

impl Shape {
    /// Records a value. Each new key uses up one of `spare_keys`; further ones stay unknown.
    pub(crate) fn add(&mut self, value: &Json, spare_keys: &mut usize) {
        match value {
            Json::Null => {}
            Json::Bool(_) => self.has_boolean = true,
            Json::Number(_) => self.has_number = true,
            Json::String(text) => self.has_text |= !text.trim().is_empty(),
            Json::Array(_) if self.item.is_none() && *spare_keys == 0 => {}
            Json::Array(items) => {
                *spare_keys -= usize::from(self.item.is_none());
                let shape = Arc::make_mut(self.item.get_or_insert_default());
                for item in items {
                    shape.add(item, spare_keys);
                }
            }
            Json::Object(fields) => {
                for (key, field) in fields {
                    if *spare_keys > 0 && !self.keys.contains_key(key) {
                        *spare_keys -= 1;
                        self.keys.insert(key.clone(), Arc::default());
                    }
                    if let Some(shape) = self.keys.get_mut(key) {
                        Arc::make_mut(shape).add(field, spare_keys);
                    }
                }
            }
        }
    }

    pub(super) fn ty(self: &Arc<Self>) -> Type<'static> {
        match &self.item {
            // PHP writes an empty object as `[]`.
            _ if !self.keys.is_empty() => Type::Object(Arc::clone(self)),
            Some(item) => Type::List(Box::new(item.ty())),
            None if self.has_text || self.has_number == self.has_boolean => Type::Text,
            None if self.has_number => Type::Number,
            None => Type::Boolean,
        }
    }

    pub(super) fn field(&self, name: &str) -> Result<Type<'static>, Violation> {
        let names = self.keys.keys().map(String::as_str);
        let shape = self.keys.get(name);
        shape
            .map(Self::ty)
            .ok_or_else(|| unknown("", ViolationCode::UnknownReference, "key", name, names))
    }

    /// One of its values in its type. A single value among arrays counts as an array.
    pub(super) fn convert(self: &Arc<Self>, value: &Json) -> Value {
        match (value, &self.item) {
            (Json::Null, _) => Value::UNDEFINED,
            (Json::String(text), _) if text.trim().is_empty() => Value::UNDEFINED,
            (Json::Object(fields), _) => {
                Value::from_pairs(fields.iter().filter_map(|(key, field)| {
                    Some((key.as_str(), self.keys.get(key)?.convert(field)))
                }))
            }
            (Json::Array(items), Some(shape)) => {
                items.iter().map(|item| shape.convert(item)).collect()
            }
            (_, Some(shape)) => vec![shape.convert(value)].into(),
            (Json::String(text), _) => text.as_str().into(),
            _ if matches!(self.ty(), Type::Text) => value.to_string().into(),
            (Json::Bool(flag), _) => (*flag).into(),
            _ => number(value),
        }
    }
}

pub(super) fn number(value: &Json) -> Value {
    value.as_i64().map_or_else(
        || value.as_f64().map_or(Value::UNDEFINED, Value::from),
        Value::from,
    )
}

/// A cell of CSV.
pub(super) fn cell(text: &str) -> Value {
    match without_formula(text) {
        text if text.trim().is_empty() => Value::UNDEFINED,
        text => text.into(),
    }
}

/// A value that fails the expressions that read it, if `text` is the error of a formula.
pub(super) fn formula_error(text: &str) -> Option<Value> {
    let text = text.trim();
    is_formula_error(text).then(|| deferred_error(format!("{text:?} {IS_FORMULA_ERROR}")))
}
