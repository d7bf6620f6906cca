//! Replaces the placeholders in a field.

use serde_json::Value;

use super::{Expansion, Filled};
use crate::composition::{ViolationCode, item, member};
use crate::template::expression::printed;
use crate::template::placeholders::{Part, Place, parts};
use crate::template::variables::{Kind, Variable};

impl<'a> Expansion<'a> {
    /// The declaration, value and value's path of `name` or `alias.field`.
    pub(super) fn declared(&self, name: &str) -> Option<(&'a Variable, &'a Value, String)> {
        match (self.repeat, name.split_once('.')) {
            (Some(repeat), Some((alias, field))) if alias == repeat.alias => {
                repeat.fields.get(field).map(|variable| {
                    let path = format!("values.{}[{}].{field}", repeat.list, repeat.index);
                    (
                        variable,
                        &self.values[repeat.list][repeat.index][field],
                        path,
                    )
                })
            }
            _ => self
                .variables
                .get(name)
                .map(|variable| (variable, &self.values[name], format!("values.{name}"))),
        }
    }

    /// The same, or else a violation at `path`.
    pub(super) fn lookup(
        &mut self,
        name: &str,
        path: &str,
    ) -> Option<(&'a Variable, &'a Value, String)> {
        let found = self.declared(name);
        if found.is_none() {
            self.errors.push(self.scope().unknown(name, path));
        }
        found
    }

    /// `value` with its placeholders replaced. `None` omits it.
    pub(super) fn fill(&mut self, value: &Value, place: Place, path: &str) -> Option<Value> {
        if self.must_stop() {
            return None;
        }
        self.size.1 += 2;
        Some(match value {
            Value::String(text) if text.contains("{{") => self.substitute(text, place, path)?,
            Value::Array(items) => {
                let items = items.iter().enumerate();
                items
                    .filter_map(|(index, one)| self.fill(one, place, &item(path, index)))
                    .collect()
            }
            Value::Object(fields) => {
                let field = |(key, value): (&String, _)| {
                    self.size.1 += key.len();
                    let path = member(path, key);
                    let value = self.fill(value, place.child(key), &path);
                    if place == Place::Pronunciations && key.contains("{{") {
                        let phrase = self.substitute(key, Place::Text, &path)?;
                        return Some((phrase.as_str()?.to_owned(), value?));
                    }
                    Some((key.clone(), value?))
                };
                Value::Object(fields.iter().filter_map(field).collect())
            }
            other => {
                self.size.1 += other.as_str().map_or(0, str::len);
                other.clone()
            }
        })
    }

    fn substitute(&mut self, template: &str, place: Place, path: &str) -> Option<Value> {
        let Some(parts) = parts(template) else {
            self.reject(
                path,
                ViolationCode::Type,
                r"a placeholder has no closing }} or quote; write \{{ for literal braces",
            );
            return None;
        };
        let literal = template.split("{{").next().unwrap_or_default();
        let mut text = String::new();
        for part in &parts {
            let length = text.len();
            match part {
                Part::Literal(literal) => text.push_str(literal),
                Part::Placeholder(name) => {
                    let mut filled = Filled {
                        field: path.to_owned(),
                        copy: self.repeat.map(|repeat| repeat.index),
                        value: None,
                        is_computed: false,
                        varies_by_copy: false,
                    };
                    let is_whole = parts.len() == 1;
                    let mut computed;
                    let (kind, value) = if let Some((variable, value, source)) = self.declared(name)
                    {
                        filled.varies_by_copy = name.contains('.');
                        filled.value = Some(source);
                        let default = variable
                            .default
                            .as_ref()
                            .filter(|_| matches!(variable.kind, Kind::Url) && value == "");
                        (&variable.kind, default.unwrap_or(value))
                    } else {
                        computed = self.compute(name, path)?;
                        filled.is_computed = true;
                        filled.varies_by_copy = computed.varies_by_copy;
                        filled.value = computed.source;
                        if computed.value.is_number() && !(is_whole && place.takes_type()) {
                            computed.value = printed(&computed.value).into();
                        }
                        (&computed.kind, &computed.value)
                    };
                    if let Some(reason) = place.rejects(kind, is_whole, literal) {
                        self.reject(
                            path,
                            ViolationCode::UnsupportedCombination,
                            format!("{{{{{name}}}}}: {reason}"),
                        );
                    } else if let Err(reason) = place.append(&mut text, kind, value) {
                        self.reject(
                            filled.value.as_deref().unwrap_or(path),
                            ViolationCode::Range,
                            format!("{path}: {reason}"),
                        );
                    }
                    self.filled.push(filled);
                    if is_whole && (value.is_null() || place.takes_type()) {
                        self.size.1 += text.len();
                        return Some(value.clone()).filter(|value| !value.is_null());
                    }
                }
            }
            self.size.1 += text.len() - length;
            if self.must_stop() {
                return None;
            }
        }
        Some(text.into())
    }
}
