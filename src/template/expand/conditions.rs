//! Evaluates `if` and `unless`.

use framelane_composition::member;
use serde_json::Value;

use super::Expansion;
use crate::Missing;
use crate::fields::wrong_type;
use crate::placeholders::unbraced;
use crate::record::Datum;
use crate::variables::{Kind, is_name};

impl Expansion<'_> {
    pub(super) fn condition(&mut self, condition: &Value, path: &str, field: &str) -> Option<bool> {
        let path = || member(path, field);
        match condition {
            Value::Null => None,
            Value::String(text) => {
                let source = unbraced(text);
                let Some(declared) = self.declared(source, self.bindings.as_deref()) else {
                    let path = path();
                    self.check_whitespace_control(text, source, &path)?;
                    return self.holds(source, &path);
                };
                Some(match declared.value {
                    Datum::Null | Datum::Boolean(false) => false,
                    Datum::Text(text) => !text.is_empty(),
                    Datum::List(items) => !items.is_empty(),
                    _ => true,
                })
            }
            Value::Object(expected) if !expected.is_empty() => {
                let mut holds = true;
                for (name, expected) in expected {
                    holds &= self.has_value(name, expected, &member(&path(), name))?;
                }
                Some(holds)
            }
            other => {
                self.errors.push(wrong_type(
                    &path(),
                    r#"a variable's name, an expression or an object such as {"plan": "pro"}"#,
                    other,
                ));
                None
            }
        }
    }

    /// Whether a name, or a field of its item, has the `expected` value.
    fn has_value(&mut self, name: &str, expected: &Value, path: &str) -> Option<bool> {
        let bindings = self.bindings.clone();
        let owner = name.split('.').next().unwrap_or_default();
        let mut computed;
        let (kind, value) = if let Some(declared) = self.declared(name, bindings.as_deref()) {
            (&declared.variable.kind, declared.value)
        } else if self.scope().get(owner).is_some() && name.split('.').all(is_name) {
            computed = self.compute(name, path)?;
            // Only a sample of its options is known.
            if matches!(computed.kind, Kind::Enum(_)) {
                computed.kind = Kind::Text { max_length: None };
            }
            (&computed.kind, &computed.value)
        } else {
            self.errors.push(self.scope().unknown(name, path));
            return None;
        };
        let converted = kind.converted(expected);
        let expected = converted.as_ref().unwrap_or(expected);
        if self.keeps_all && !expected.is_null() {
            kind.accept(expected, Missing::Sample, path, &mut self.errors);
        }
        Some(match value {
            Datum::Number(number, _) => number.as_f64() == expected.as_f64(),
            _ => value.equals(expected),
        })
    }
}
