//! Accepted values. Clones share their content, and a default is stored only in its declaration.

use std::sync::Arc;

use serde_json::{Number, Value};

use super::expression::Moment;
use super::notation::Written;
use super::variables::{Kind, MAX_ITEMS, Variable, Variables};

/// The value of a variable, a field or an expression.
#[derive(Debug, Clone)]
pub(super) enum Datum {
    Null,
    Boolean(bool),
    Number(Number, Written),
    Text(Arc<str>),
    /// A `date` is accepted as text, and becomes this when an expansion has its locale and time zone.
    Date(Arc<Moment>),
    List(Arc<[Arc<Record>]>),
}

impl Datum {
    /// Null for an array or an object.
    pub(super) fn from_scalar(value: &Value) -> Self {
        match value {
            Value::Bool(flag) => Self::Boolean(*flag),
            Value::Number(number) => Self::Number(number.clone(), Written::Plain),
            Value::String(text) => Self::Text(text.as_str().into()),
            _ => Self::Null,
        }
    }

    /// `None` for null and for a list.
    pub(super) fn to_scalar(&self) -> Option<Value> {
        match self {
            Self::Boolean(flag) => Some(Value::Bool(*flag)),
            Self::Number(number, _) => Some(Value::Number(number.clone())),
            Self::Text(text) => Some(Value::from(&**text)),
            Self::Date(moment) => Some(Value::from(&*moment.written)),
            Self::Null | Self::List(_) => None,
        }
    }

    pub(super) fn as_text(&self) -> Option<&str> {
        match self {
            Self::Text(text) => Some(text),
            _ => None,
        }
    }

    pub(super) fn is_null(&self) -> bool {
        matches!(self, Self::Null)
    }

    pub(super) fn is_empty_text(&self) -> bool {
        matches!(self, Self::Text(text) if text.is_empty())
    }

    pub(super) fn items(&self) -> &[Arc<Record>] {
        match self {
            Self::List(items) => items,
            _ => &[],
        }
    }

    /// Whether it is this JSON, with the defaults of its items written out.
    pub(super) fn equals(&self, json: &Value) -> bool {
        match (self, json) {
            (Self::Null, Value::Null) => true,
            (Self::Boolean(flag), Value::Bool(other)) => flag == other,
            (Self::Number(number, _), Value::Number(other)) => number == other,
            (Self::Text(text), Value::String(other)) => **text == **other,
            (Self::Date(moment), Value::String(other)) => *moment.written == **other,
            (Self::List(items), Value::Array(others)) => {
                let mut pairs = items.iter().zip(others);
                items.len() == others.len() && pairs.all(|(item, other)| item.equals(other))
            }
            _ => false,
        }
    }
}

/// What a variable without a value takes from its declaration.
#[derive(Debug, Clone, Copy)]
pub(super) enum Fallback {
    Default,
    DefaultOrExample,
    ExampleOrDefault,
    Nothing,
}

impl Fallback {
    pub(super) fn of(self, variable: &Variable) -> Option<&Datum> {
        let default = variable.default.as_ref();
        let example = variable.example.as_ref();
        match self {
            Self::Default => default,
            Self::DefaultOrExample => default.or(example),
            Self::ExampleOrDefault => example.or(default),
            Self::Nothing => None,
        }
    }
}

/// A value that was given for the variable at `index`.
#[derive(Debug, Clone)]
pub(super) struct Entry {
    pub(super) index: usize,
    pub(super) value: Datum,
}

/// The values of a template's variables, or of an item's fields: those given, or else their fallbacks, or else samples.
#[derive(Debug)]
pub(super) struct Record {
    pub(super) variables: Variables,
    /// In the order of the variables.
    pub(super) given: Box<[Entry]>,
    pub(super) fallback: Fallback,
}

impl Record {
    /// The declaration and value of a variable.
    pub(super) fn get(&self, name: &str) -> Option<(&Variable, &Datum)> {
        let index = self.variables.names().position(|known| known == name)?;
        Some(self.at(index))
    }

    pub(super) fn fields(&self) -> impl Iterator<Item = (&Variable, &Datum)> {
        (0..self.variables.0.len()).map(|index| self.at(index))
    }

    /// The number of items in its longest list, at any level.
    pub(super) fn longest_list(&self) -> usize {
        let lists = self.fields().map(|(_, value)| value.items());
        let lengths = lists.flat_map(|items| {
            let inner = items.iter().flat_map(|item| item.fields());
            inner
                .map(|(_, value)| value.items().len())
                .chain([items.len()])
        });
        lengths.max().unwrap_or(0)
    }

    /// The memory of the lists inside lists and of the items beyond [`MAX_ITEMS`], in these values and their declarations.
    /// Only a request's size bounds it.
    pub(super) fn inner_list_bytes(&self) -> usize {
        let mut bytes = 0;
        for (index, variable) in self.variables.0.iter().enumerate() {
            let Kind::List(fields) = &variable.kind else {
                continue;
            };
            let given = self.given.iter().filter(|entry| entry.index == index);
            let lists = given.map(|entry| &entry.value).chain(variable.fallbacks());
            let long = lists
                .clone()
                .flat_map(|list| list.items().iter().skip(MAX_ITEMS));
            let entries = lists.flat_map(Datum::items).flat_map(|item| &item.given);
            let declared = fields.0.iter().flat_map(Variable::fallbacks);
            let values = entries.map(|entry| &entry.value).chain(declared);
            for item in values.flat_map(Datum::items).chain(long) {
                // With the allocations that they point to.
                bytes += 2 * (size_of::<Self>() + size_of_val(&*item.given));
            }
        }
        bytes
    }

    /// A copy in which these values replace its own.
    pub(super) fn with(&self, entries: impl Iterator<Item = Entry>) -> Self {
        let mut given = Vec::from_iter(entries.chain(self.given.iter().cloned()));
        given.sort_by_key(|entry| entry.index);
        given.dedup_by_key(|entry| entry.index);
        Self {
            variables: self.variables.clone(),
            given: given.into(),
            fallback: self.fallback,
        }
    }

    pub(super) fn at(&self, index: usize) -> (&Variable, &Datum) {
        let variable = &self.variables.0[index];
        let value = match self.given.binary_search_by_key(&index, |entry| entry.index) {
            Ok(position) => &self.given[position].value,
            Err(_) => self.fallback.of(variable).unwrap_or(&variable.sample),
        };
        (variable, value)
    }

    fn equals(&self, json: &Value) -> bool {
        json.as_object().is_some_and(|object| {
            object.len() == self.variables.0.len()
                && self.fields().all(|(variable, value)| {
                    object
                        .get(&variable.name)
                        .is_some_and(|other| value.equals(other))
                })
        })
    }
}
