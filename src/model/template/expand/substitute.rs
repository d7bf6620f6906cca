//! Replaces the placeholders in a field.

use std::collections::BTreeMap;

use serde_json::Value;

use super::Expansion;
use crate::composition::{ViolationCode, item, member};
use crate::template::budget::ENTRY_BYTES;
use crate::template::expression::printed;
use crate::template::placeholders::{Part, Place, parts};
use crate::template::record::Datum;
use crate::template::slips;
use crate::template::variables::{Kind, Variable};

/// The size, with samples substituted, up to which the check builds a tree.
const MAX_CHECKED_BYTES: usize = 2 << 20;

/// The fields of the template that values went into, each with the value of its first placeholder. `None`: an expression
/// combined several.
pub(in crate::template) type Filled = BTreeMap<String, Option<ValuePath>>;

/// The path of a value for all copies of an element, such as `values.slides[].photo`.
#[derive(Debug)]
pub(in crate::template) struct ValuePath(String);

impl ValuePath {
    pub(super) fn variable(name: &str) -> Self {
        Self(["values.", name].concat())
    }

    pub(super) fn item(list: &str) -> Self {
        Self(["values.", list, "[]"].concat())
    }

    pub(super) fn field(list: &str, name: &str) -> Self {
        Self(["values.", list, "[].", name].concat())
    }

    pub(in crate::template) fn in_copy(&self, copy: Option<usize>) -> String {
        self.0.replace("[]", &item("", copy.unwrap_or(0)))
    }
}

impl<'a> Expansion<'a> {
    /// The declaration and value of `name` or `alias.field`.
    pub(super) fn declared(&self, name: &str) -> Option<(&'a Variable, &'a Datum)> {
        match (self.repeat, name.split_once('.')) {
            (Some(repeat), Some((alias, field))) if alias == repeat.alias => {
                match repeat.items.get(repeat.index) {
                    Some(item) => item.get(field),
                    None => Some((repeat.fields.get(field)?, &Datum::Null)),
                }
            }
            _ => self.values.get(name),
        }
    }

    /// The same, or else a violation at `path`.
    pub(super) fn lookup(&mut self, name: &str, path: &str) -> Option<(&'a Variable, &'a Datum)> {
        let found = self.declared(name);
        if found.is_none() {
            self.errors.push(self.scope().unknown(name, path));
        }
        found
    }

    /// The path of the value, if `name` is declared.
    fn declared_path(&self, name: &str) -> Option<ValuePath> {
        self.declared(name)?;
        Some(match name.split_once('.') {
            Some((_, field)) => ValuePath::field(self.repeat?.list, field),
            None => ValuePath::variable(name),
        })
    }

    /// `value` with its placeholders replaced. `None` omits it.
    pub(super) fn fill(&mut self, value: &Value, place: Place, path: &str) -> Option<Value> {
        self.fill_reserving(value, place, path, 0)
    }

    /// The same. An object gets the capacity for `spare` more fields.
    pub(super) fn fill_reserving(
        &mut self,
        value: &Value,
        place: Place,
        path: &str,
        spare: usize,
    ) -> Option<Value> {
        if self.must_stop() {
            return None;
        }
        self.size.1 += 2;
        let filled = match value {
            Value::String(text) if text.contains("{{") => self.substitute(text, place, path)?,
            Value::Array(items) => {
                self.array(items, path, |this, one, path| this.fill(one, place, path))
            }
            Value::Object(fields) => {
                let mut object = self.budget.object(fields.len() + spare).unwrap_or_default();
                for (key, value) in fields {
                    if let Some((key, value)) = self.fill_field(key, value, place, path) {
                        object.insert(key, value);
                    }
                }
                Value::Object(object)
            }
            other => {
                self.size.1 += other.as_str().map_or(0, str::len);
                self.budget.copy(other)?
            }
        };
        (!self.budget.is_exhausted()).then_some(filled)
    }

    /// The results of `expand` for each item and its path.
    pub(super) fn array(
        &mut self,
        items: &[Value],
        path: &str,
        expand: impl Fn(&mut Self, &Value, &str) -> Option<Value>,
    ) -> Value {
        let mut array = self.budget.array(items.len()).unwrap_or_default();
        for (index, one) in items.iter().enumerate() {
            if self.must_stop() {
                break;
            }
            array.extend(expand(self, one, &item(path, index)));
        }
        Value::Array(array)
    }

    fn fill_field(
        &mut self,
        key: &str,
        value: &Value,
        place: Place,
        path: &str,
    ) -> Option<(String, Value)> {
        self.size.1 += key.len();
        self.budget.spend(key.len());
        let path = member(path, key);
        let value = self.fill(value, place.child(key), &path);
        if place == Place::Pronunciations && key.contains("{{") && !self.must_stop() {
            let phrase = self.substitute(key, Place::Text, &path)?;
            return Some((phrase.as_str()?.to_owned(), value?));
        }
        Some((key.to_owned(), value?))
    }

    fn substitute(&mut self, template: &str, place: Place, path: &str) -> Option<Value> {
        let literal = template.split("{{").next().unwrap_or_default();
        let collects_drawn =
            self.keeps_all && slips::DRAWN.iter().any(|field| path.ends_with(field));
        let mut is_recorded = self.keeps_all || self.filled.contains_key(path);
        let mut text = String::new();
        let mut parts = parts(template).enumerate().peekable();
        while let Some((index, part)) = parts.next() {
            let length = text.len();
            match part {
                Part::Literal(literal) => text.push_str(literal),
                Part::Unclosed => {
                    let message =
                        r"a placeholder has no closing }} or quote; write \{{ for literal braces";
                    self.reject(path, ViolationCode::Type, message);
                    return None;
                }
                Part::Placeholder(name) => {
                    let is_whole = index == 0 && parts.peek().is_none();
                    let mut source = None;
                    let mut computed;
                    let varies_by_copy;
                    let (kind, value) = if let Some((variable, value)) = self.declared(name) {
                        varies_by_copy = name.contains('.');
                        if collects_drawn && let Some(drawn) = self.declared_path(name) {
                            self.drawn.insert(slips::unindexed(&drawn.0));
                        }
                        let default = variable.default.as_ref().filter(|_| {
                            matches!(variable.kind, Kind::Url) && value.is_empty_text()
                        });
                        (&variable.kind, default.unwrap_or(value))
                    } else {
                        self.lint_whitespace_control(template, name, path);
                        computed = self.compute(name, path)?;
                        varies_by_copy = computed.varies_by_copy;
                        source = computed.source;
                        if let Datum::Number(number) = &computed.value
                            && !(is_whole && place.takes_type())
                        {
                            computed.value = Datum::Text(printed(&number.clone().into()).into());
                        }
                        (&computed.kind, &computed.value)
                    };
                    self.has_own_time |= varies_by_copy && path.starts_with(&self.time_path);
                    if let Some(reason) = place.rejects(kind, is_whole, literal) {
                        self.reject(
                            path,
                            ViolationCode::UnsupportedCombination,
                            format!("{{{{{name}}}}}: {reason}"),
                        );
                    } else if !self.budget.is_exhausted()
                        && let Err(reason) = place.append(&mut text, kind, value)
                    {
                        let source = source.or_else(|| self.declared_path(name));
                        let blamed = source.map(|source| source.in_copy(self.copy()));
                        self.reject(
                            blamed.as_deref().unwrap_or(path),
                            ViolationCode::Range,
                            format!("{path}: {reason}"),
                        );
                    } else if !is_recorded {
                        self.record(path, source.or_else(|| self.declared_path(name)));
                        is_recorded = true;
                    }
                    if is_whole && (value.is_null() || place.takes_type()) {
                        self.count_text(text.len());
                        return (!self.budget.is_exhausted()).then(|| value.to_scalar())?;
                    }
                }
            }
            self.count_text(text.len() - length);
            if self.must_stop() {
                return None;
            }
        }
        Some(text.into())
    }

    fn record(&mut self, path: &str, source: Option<ValuePath>) {
        let source_bytes = source.as_ref().map_or(0, |source| source.0.len());
        self.budget.spend(ENTRY_BYTES + path.len() + source_bytes);
        self.filled.insert(path.to_owned(), source);
    }

    fn count_text(&mut self, bytes: usize) {
        self.size.1 += bytes;
        // A string's capacity doubles.
        self.budget.spend(2 * bytes);
        if self.keeps_all && self.size.1 > MAX_CHECKED_BYTES {
            self.budget.exhaust();
        }
    }
}
