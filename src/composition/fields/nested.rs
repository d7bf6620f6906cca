//! Fields that take objects and lists of them, texts whose length the operator limits, and labels.

use std::collections::BTreeMap;
use std::marker::PhantomData;

use serde_json::{Map, Value, json};

use super::misfit::{Misfit, keep, type_name};
use super::object::{self, Described, Kind, Object, Part};
use super::report::{Report, item, member};
use super::schema::{define, reference};
use crate::Limits;
use crate::ViolationCode;

/// Keys of a composition's metadata.
const MAX_LABELS: usize = 50;
/// Characters in a key of it.
const MAX_LABEL_KEY: usize = 40;
/// Characters in a value of it.
const MAX_LABEL_VALUE: usize = 500;
/// Items of a list for which memory is reserved before any has proved valid.
const MAX_RESERVED: usize = 10_000;

/// The object `T`.
pub(crate) struct Nested<T>(PhantomData<fn() -> T>);

impl<T> Nested<T> {
    /// The only value.
    pub(crate) const NEW: Self = Self(PhantomData);
}

impl<T: Object + 'static> Described for Nested<T> {
    fn schema(&self, definitions: &mut Map<String, Value>) -> Value {
        define(T::TABLE, definitions);
        reference(T::TABLE.name)
    }

    #[cfg(test)]
    fn another(&self) -> Value {
        let fields = T::TABLE.fields();
        let required = fields
            .iter()
            .filter(|field| field.presence == object::Presence::Required);
        required
            .map(|field| (field.name.to_owned(), field.kind.another()))
            .collect::<Map<_, _>>()
            .into()
    }
}

impl<T: Object + 'static> Kind for Nested<T> {
    type Given = T::Given;

    fn read(&self, value: &Value, path: &str, report: &mut Report<'_>) -> Option<T::Given> {
        object::read::<T>(value, path, report)
    }
}

/// A list of objects `T`.
pub(crate) struct List<T>(PhantomData<fn() -> T>);

impl<T> List<T> {
    /// The only value.
    pub(crate) const NEW: Self = Self(PhantomData);
}

impl<T: Object + 'static> Described for List<T> {
    fn schema(&self, definitions: &mut Map<String, Value>) -> Value {
        json!({ "type": "array", "items": Nested::<T>::NEW.schema(definitions) })
    }

    #[cfg(test)]
    fn another(&self) -> Value {
        json!([Nested::<T>::NEW.another()])
    }
}

/// Items with their places in the request, where wrong ones may lie between them.
pub(crate) type Items<T> = Vec<(usize, T)>;

impl<T: Object + 'static> Kind for List<T> {
    type Given = Items<T::Given>;

    fn read(&self, value: &Value, path: &str, report: &mut Report<'_>) -> Option<Self::Given> {
        each(value, path, report, object::read::<T>)
    }
}

/// A [`List`] whose length is limited for new requests.
pub(crate) struct Limited<T>(pub(crate) List<T>, pub(crate) fn(&Limits) -> usize);

impl<T: Object + 'static> Described for Limited<T> {
    fn schema(&self, definitions: &mut Map<String, Value>) -> Value {
        self.0.schema(definitions)
    }

    #[cfg(test)]
    fn another(&self) -> Value {
        self.0.another()
    }
}

impl<T: Object + 'static> Kind for Limited<T> {
    type Given = Items<T::Given>;

    fn read(&self, value: &Value, path: &str, report: &mut Report<'_>) -> Option<Self::Given> {
        let limit = self.1(report.limits);
        if let Some(items) = value.as_array().filter(|items| items.len() > limit) {
            let message = format!("{} entries exceed the limit of {limit}", items.len());
            report.violation(path, ViolationCode::LimitExceeded, message);
            return None;
        }
        self.0.read(value, path, report)
    }
}

/// Reads each item of a list.
pub(crate) fn each<T>(
    value: &Value,
    path: &str,
    report: &mut Report<'_>,
    read: impl Fn(&Value, &str, &mut Report<'_>) -> Option<T>,
) -> Option<Items<T>> {
    let Value::Array(items) = value else {
        return keep(Err(Misfit::of_type("an array", value)), path, report);
    };
    let mut list = Vec::with_capacity(items.len().min(MAX_RESERVED));
    for (index, value) in items.iter().enumerate() {
        if report.is_full() {
            break;
        }
        if let Some(read) = read(value, &item(path, index), report) {
            list.push((index, read));
        }
    }
    Some(list)
}

impl<T: Part> Part for Vec<T> {
    type Given = Items<T::Given>;

    fn build(given: Self::Given) -> Option<Self> {
        given.into_iter().map(|(_, one)| T::build(one)).collect()
    }
}

/// A string, its length the operator's limit.
pub(crate) struct Text;

impl Described for Text {
    fn schema(&self, _: &mut Map<String, Value>) -> Value {
        json!({ "type": "string" })
    }

    #[cfg(test)]
    fn another(&self) -> Value {
        json!("other")
    }
}

impl Kind for Text {
    type Given = String;

    fn read(&self, value: &Value, path: &str, report: &mut Report<'_>) -> Option<String> {
        let Some(text) = value.as_str() else {
            return keep(Err(Misfit::of_type("a string", value)), path, report);
        };
        let (count, limit) = (text.chars().count(), report.limits.text_chars);
        if count > limit {
            let message = format!("text has {count} characters; the limit is {limit}");
            report.violation(path, ViolationCode::LimitExceeded, message);
            return None;
        }
        Some(text.to_owned())
    }
}

/// Strings by name, at most 50.
pub(crate) struct Labels;

impl Described for Labels {
    fn schema(&self, _: &mut Map<String, Value>) -> Value {
        json!({
            "type": "object",
            "propertyNames": { "maxLength": MAX_LABEL_KEY },
            "additionalProperties": { "type": "string", "maxLength": MAX_LABEL_VALUE },
            "maxProperties": MAX_LABELS,
        })
    }

    #[cfg(test)]
    fn another(&self) -> Value {
        json!({"a": "b"})
    }
}

impl Kind for Labels {
    type Given = BTreeMap<String, String>;

    fn read(&self, value: &Value, path: &str, report: &mut Report<'_>) -> Option<Self::Given> {
        let Value::Object(map) = value else {
            let message = format!("must be an object, not {}", type_name(value));
            report.violation(path, ViolationCode::Type, message);
            return None;
        };
        if map.len() > MAX_LABELS {
            let message = format!("metadata has {} keys; the limit is {MAX_LABELS}", map.len());
            report.violation(path, ViolationCode::Range, message);
            return None;
        }
        let mut labels = BTreeMap::new();
        for (key, value) in map {
            let path = member(path, key);
            if key.chars().count() > MAX_LABEL_KEY {
                let message = format!("a key must have at most {MAX_LABEL_KEY} characters");
                report.violation(&path, ViolationCode::Range, message);
            }
            match value {
                Value::String(text) if text.chars().count() > MAX_LABEL_VALUE => {
                    let message = format!("must have at most {MAX_LABEL_VALUE} characters");
                    report.violation(&path, ViolationCode::Range, message);
                }
                Value::String(text) => {
                    labels.insert(key.clone(), text.clone());
                }
                _ => {
                    keep::<()>(Err(Misfit::of_type("a string", value)), &path, report);
                }
            }
        }
        Some(labels)
    }
}
