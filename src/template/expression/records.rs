//! List variables inside expressions. Their items know their paths, and share the accepted values.

use std::sync::Arc;

use framelane_composition::item;
use minijinja::Value;
use minijinja::value::{Enumerator, Object, ObjectRepr};

use super::context::{as_ratio, shared};
use super::ratios::AS_RATIO;
use crate::notation::Written;
use crate::record::{Datum, Entry, Record};
use crate::variables::{Kind, Variables};

/// Reading it takes constant time, as its fuel assumes.
#[derive(Debug)]
pub(crate) struct Items {
    pub(super) records: Arc<[Arc<Record>]>,
    pub(crate) path: Arc<str>,
}

#[derive(Debug)]
pub(crate) struct Item {
    pub(crate) record: Arc<Record>,
    list_path: Arc<str>,
    index: usize,
}

impl Item {
    /// A record that is in no list.
    pub(crate) fn of(record: Arc<Record>) -> Self {
        Self {
            record,
            list_path: Arc::default(),
            index: 0,
        }
    }

    /// Such as `values.rows[2].cells[0]`.
    pub(crate) fn path(&self) -> String {
        item(&self.list_path, self.index)
    }

    /// A copy in which `field` has this number, in the same notation.
    pub(super) fn with(&self, field: &str, number: &serde_json::Value) -> Option<Self> {
        let written = match self.record.get(field)? {
            (_, Datum::Number(_, written)) => *written,
            _ => Written::Plain,
        };
        let entry = Entry {
            index: self
                .record
                .variables
                .names()
                .position(|name| name == field)?,
            value: Datum::Number(number.as_number()?.clone(), written),
        };
        Some(Self {
            record: Arc::new(self.record.with(std::iter::once(entry))),
            list_path: Arc::clone(&self.list_path),
            index: self.index,
        })
    }

    /// A first item for the list with these `fields`, which is one of the `variables` or a field of one.
    pub(crate) fn sample(fields: &Variables, variables: &Variables) -> Option<Self> {
        variables.0.iter().find_map(|variable| {
            let Kind::List(declared) = &variable.kind else {
                return None;
            };
            let is_wanted = |kind: &Kind| matches!(kind, Kind::List(inner) if inner.is(fields));
            let list_path = if declared.is(fields) {
                format!("values.{}", variable.name)
            } else {
                let inner = declared.0.iter().find(|field| is_wanted(&field.kind))?;
                format!("values.{}[0].{}", variable.name, inner.name)
            };
            Some(Self {
                record: Arc::new(fields.samples()),
                list_path: list_path.into(),
                index: 0,
            })
        })
    }
}

impl Object for Items {
    fn repr(self: &Arc<Self>) -> ObjectRepr {
        ObjectRepr::Seq
    }

    fn get_value(self: &Arc<Self>, key: &Value) -> Option<Value> {
        let index = key.as_usize()?;
        Some(Value::from_object(Item {
            record: Arc::clone(self.records.get(index)?),
            list_path: Arc::clone(&self.path),
            index,
        }))
    }

    fn enumerate(self: &Arc<Self>) -> Enumerator {
        Enumerator::Seq(self.records.len())
    }
}

impl Object for Item {
    fn get_value(self: &Arc<Self>, key: &Value) -> Option<Value> {
        let key = key.as_str()?;
        let name = key.trim_end_matches(AS_RATIO);
        let (variable, datum) = self.record.get(name)?;
        let value = shared(variable, datum, || self.path());
        Some(if name == key {
            value
        } else {
            as_ratio(datum, value)
        })
    }

    fn enumerate(self: &Arc<Self>) -> Enumerator {
        Enumerator::Values(self.record.variables.names().map(Value::from).collect())
    }

    fn enumerator_len(self: &Arc<Self>) -> Option<usize> {
        Some(self.record.variables.0.len())
    }
}
