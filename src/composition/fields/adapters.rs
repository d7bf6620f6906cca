//! Kinds that wrap other kinds.

use serde_json::{Map, Value, json};

use super::nested::{Items, each};
use super::object::{Described, Kind};
use super::references::Referent;
use super::report::Report;
use crate::ViolationCode;

/// Any value of a field that is rejected by name.
pub(crate) struct Anything;

impl Described for Anything {
    fn schema(&self, _: &mut Map<String, Value>) -> Value {
        json!({})
    }

    #[cfg(test)]
    fn another(&self) -> Value {
        json!(true)
    }
}

impl Kind for Anything {
    type Given = bool;

    fn read(&self, _: &Value, _: &str, _: &mut Report<'_>) -> Option<bool> {
        Some(true)
    }
}

/// A field that has an alternative. When it is absent, its member holds a placeholder.
pub(crate) struct Replaceable<K: Kind>(pub(crate) K, pub(crate) fn() -> Option<K::Given>);

impl<K: Kind> Described for Replaceable<K> {
    fn referent(&self) -> Option<Referent> {
        self.0.referent()
    }

    fn schema(&self, definitions: &mut Map<String, Value>) -> Value {
        self.0.schema(definitions)
    }

    #[cfg(test)]
    fn another(&self) -> Value {
        self.0.another()
    }
}

impl<K: Kind> Kind for Replaceable<K> {
    type Given = K::Given;

    fn read(&self, value: &Value, path: &str, report: &mut Report<'_>) -> Option<K::Given> {
        self.0.read(value, path, report)
    }

    fn implied(&self) -> Option<K::Given> {
        self.1()
    }
}

/// One more string, which stands for another or, with `None`, for an absent field.
pub(crate) struct Synonym<K> {
    pub(crate) kind: K,
    pub(crate) spelling: &'static str,
    pub(crate) meaning: Option<&'static str>,
}

impl<K: Kind> Described for Synonym<K> {
    fn referent(&self) -> Option<Referent> {
        self.kind.referent()
    }

    fn schema(&self, definitions: &mut Map<String, Value>) -> Value {
        let mut schema = self.kind.schema(definitions);
        match schema.get_mut("enum").and_then(Value::as_array_mut) {
            Some(names) => names.push(self.spelling.into()),
            None => schema["minLength"] = self.spelling.len().min(1).into(),
        }
        schema
    }

    #[cfg(test)]
    fn another(&self) -> Value {
        self.kind.another()
    }
}

impl<K: Kind> Kind for Synonym<K> {
    type Given = K::Given;

    fn read(&self, value: &Value, path: &str, report: &mut Report<'_>) -> Option<K::Given> {
        if value == self.spelling {
            self.kind.read(&self.meaning?.into(), path, report)
        } else {
            self.kind.read(value, path, report)
        }
    }
}

/// An array of bounded length.
pub(crate) struct Array<K> {
    pub(crate) of: K,
    pub(crate) min: usize,
    pub(crate) max: usize,
}

impl<K: Kind> Described for Array<K> {
    fn schema(&self, definitions: &mut Map<String, Value>) -> Value {
        json!({"type": "array", "items": self.of.schema(definitions), "minItems": self.min, "maxItems": self.max})
    }

    #[cfg(test)]
    fn another(&self) -> Value {
        vec![self.of.another(); self.min.max(1)].into()
    }
}

impl<K: Kind> Kind for Array<K> {
    type Given = Items<K::Given>;

    fn read(&self, value: &Value, path: &str, report: &mut Report<'_>) -> Option<Self::Given> {
        let Self { min, max, .. } = *self;
        let (code, message) = match value.as_array().map(Vec::len) {
            Some(count) if count > max => (
                ViolationCode::LimitExceeded,
                format!("has {count} items; the limit is {max}"),
            ),
            Some(count) if count < min => (
                ViolationCode::Range,
                format!("has {count} items; at least {min} required"),
            ),
            _ => {
                return each(value, path, report, |item, path, report| {
                    self.of.read(item, path, report)
                });
            }
        };
        report.violation(path, code, message);
        None
    }
}
