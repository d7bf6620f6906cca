//! The values that all rows of a batch share. Their lists are read once, because a table can have 20,000 items.
//!
//! A row affects that reading in two ways: its locale decides what `1.299` means, and its currencies decide the warnings.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, PoisonError};

use framelane_composition::{Warning, member};
use serde_json::json;

use super::notation::Mark;
use super::numbers::NumberReader;
use super::record::Entry;
use super::variables::{Kind, Variable, Variables};
use super::{Missing, Template, Values};
use crate::tables::formulas::Fuel;
use crate::tables::mapping::UnfilledFields;

/// A bound on the cache of warnings. A full cache starts empty again.
const MAX_READINGS: usize = 256;
/// The bytes of currencies above which a reading is not cached.
const MAX_KEY_BYTES: usize = 1024;

#[derive(Debug)]
pub(super) struct SharedValues {
    values: Arc<Values>,
    cache: Mutex<Cache>,
}

impl SharedValues {
    pub(super) fn values(&self) -> &Values {
        &self.values
    }
}

#[derive(Debug, Default)]
struct Cache {
    /// The accepted lists, by the locale's decimal mark. There are none if one of them is invalid.
    entries: BTreeMap<Option<Mark>, Vec<Entry>>,
    /// Their warnings.
    warnings: BTreeMap<Reading, Vec<Warning>>,
    unfilled: UnfilledFields,
}

/// A row's decimal mark and currencies.
type Reading = (Option<Mark>, Vec<Option<String>>);

/// Lists that are already accepted.
#[derive(Debug, Default)]
pub(super) struct SharedLists {
    pub(super) entries: Vec<Entry>,
    pub(super) warnings: Vec<Warning>,
    pub(super) unfilled: UnfilledFields,
}

impl SharedLists {
    /// An empty list for each, which hides its value from the passes that would read it again.
    pub(super) fn stand_ins(&self, declared: &Variables) -> Values {
        let names = self
            .entries
            .iter()
            .map(|entry| &declared.0[entry.index].name);
        names.map(|name| (name.clone(), json!([]))).collect()
    }

    fn remove(&mut self, index: usize, list: &Variable) {
        self.entries.retain(|entry| entry.index != index);
        self.warnings.retain(|warning| !is_about(warning, list));
        self.unfilled
            .0
            .retain(|path, _| !path.starts_with(&format!("values.{}.", list.name)));
    }
}

fn is_about(warning: &Warning, list: &Variable) -> bool {
    let rest = warning.path.strip_prefix(&member("values", &list.name));
    rest.is_some_and(|rest| rest.is_empty() || rest.starts_with(['[', '.']))
}

/// The list variables, each with its index.
fn lists(declared: &Variables) -> impl Iterator<Item = (usize, &Variable)> {
    let variables = declared.0.iter().enumerate();
    variables.filter(|(_, variable)| matches!(variable.kind, Kind::List(_)))
}

impl Template {
    /// The template of a batch with `values` for all rows. They rank between a row's values and the request's own.
    #[must_use]
    pub fn with_shared(mut self, values: Arc<Values>) -> Self {
        self.shared = Some(SharedValues {
            values,
            cache: Mutex::default(),
        });
        self
    }

    /// The lists that `row` takes from the batch or the request. `given` is `row` followed by those two.
    pub(super) fn shared_lists(
        &self,
        row: &[&Values],
        given: &[&Values],
        missing: Missing,
    ) -> SharedLists {
        let (Some(shared), Some(declared), Missing::Reject) =
            (&self.shared, &self.variables, missing)
        else {
            return SharedLists::default();
        };
        let common = &given[row.len()..];
        let is_inherited =
            |list: &Variable| list.value_in(row).is_none() && list.value_in(common).is_some();
        if !lists(declared).any(|(_, list)| is_inherited(list)) {
            return SharedLists::default();
        }
        let reader = NumberReader {
            template: self,
            given,
        };
        let mark = reader.locale_mark();
        let currencies = reader.currencies();
        if currencies.iter().flatten().map(String::len).sum::<usize>() > MAX_KEY_BYTES {
            return SharedLists::default();
        }
        let key = (mark, currencies);
        let mut cache = shared.cache.lock().unwrap_or_else(PoisonError::into_inner);
        if !cache.warnings.contains_key(&key) {
            if cache.warnings.len() == MAX_READINGS {
                cache.warnings.clear();
            }
            let scalars = scalars_of(declared, row);
            let read = self
                .read_lists(declared, &[&[&scalars], common].concat())
                .unwrap_or_default();
            cache.entries.entry(mark).or_insert(read.entries);
            cache.warnings.insert(key.clone(), read.warnings);
            cache.unfilled = read.unfilled;
        }
        let mut inherited = SharedLists {
            entries: cache.entries[&mark].clone(),
            warnings: cache.warnings[&key].clone(),
            unfilled: cache.unfilled.clone(),
        };
        for (index, list) in lists(declared).filter(|(_, list)| !is_inherited(list)) {
            inherited.remove(index, list);
        }
        inherited
    }

    /// `None`: a list is invalid. The expansion of a row that does not replace it then reports that.
    fn read_lists(&self, declared: &Variables, given: &[&Values]) -> Option<SharedLists> {
        let mut read = SharedLists::default();
        let mut fuel = Fuel::LISTS;
        let replacements = self
            .normalised(
                declared,
                given,
                &mut read.warnings,
                &mut read.unfilled,
                &mut fuel,
            )
            .ok()?;
        read.warnings
            .retain(|warning| lists(declared).any(|(_, list)| is_about(warning, list)));
        let normalised = [&[&replacements], given].concat();
        let mut errors = Vec::new();
        for (index, list) in lists(declared) {
            if let Some(value) = list.value_in(&normalised) {
                let path = member("values", &list.name);
                let value = list.kind.accept(value, Missing::Reject, &path, &mut errors);
                read.entries.push(Entry { index, value });
                self.check_value(list, given, "values", &mut read.warnings);
            }
        }
        errors.is_empty().then_some(read)
    }
}

/// The values of `row` that are not lists, among them its locale and currencies.
fn scalars_of(declared: &Variables, row: &[&Values]) -> Values {
    let variables = declared.0.iter();
    variables
        .filter(|variable| !matches!(variable.kind, Kind::List(_)))
        .filter_map(|variable| Some((variable.name.clone(), variable.value_in(row)?.clone())))
        .collect()
}

#[cfg(test)]
mod tests {
    use framelane_composition::Dialect;
    use serde_json::Value;

    use super::*;

    fn template(own: &Value) -> Template {
        let list = json!({"type": "list", "fields": {"name": {"type": "text"}, "price": {"type": "number"}}});
        let text = |list: &str| {
            json!({"type": "text", "duration": 1, "repeat": {"over": list, "as": "item"}, "y": "{{loop.index}}",
                "text": "{{item.name}} {{item.price|currency(code)}}"})
        };
        let body = json!({
            "variables": {
                "language": {"type": "text", "default": "en"},
                "code": {"type": "text", "default": "USD"},
                "items": list,
                "items_2": list,
            },
            "locale": "{{language}}",
            "values": own,
            "elements": [text("items"), text("items_2")],
        });
        Template::new(body, Dialect::Native).unwrap()
    }

    /// The composition and its sorted warnings, or the violations.
    fn outcome(template: &Template, values: &[&Values]) -> Value {
        match template.expand(values, Missing::Reject, 100, 1 << 20) {
            Ok(expanded) => {
                let warnings = expanded.warnings().iter();
                let mut warnings =
                    Vec::from_iter(warnings.map(|warning| json!(warning).to_string()));
                warnings.sort();
                json!({"composition": expanded.json.value(), "warnings": warnings})
            }
            Err(violations) => json!(violations),
        }
    }

    #[test]
    fn a_row_expands_as_if_it_read_the_shared_lists_itself() {
        let item = json!([{"name": "own", "price": 2}]);
        let lists = [
            json!({"csv": "name,price,volume\na,\"1,299\",7\n ,\"2,500\",8"}),
            json!({"csv": "name,price\na,$5"}),
            json!({"csv": "name,price\na,many"}),
            json!([{"name": "", "price": "1,299", "volume": 7}, {"name": "b", "price": "$5"}]),
            json!([{"name": "a"}]),
            json!(item.to_string()),
            json!([]),
            Value::Null,
        ];
        let rows = [
            json!({}),
            json!({"language": "de"}),
            json!({"code": "EUR"}),
            json!({"language": "de", "code": "EUR", "items": null}),
            json!({"items": item}),
            json!({"items": item, "items_2": item}),
            json!({"code": []}),
            json!({}),
        ];
        let mut outcomes = std::collections::BTreeSet::new();
        for list in &lists {
            let own = json!({"items_2": lists[0]});
            let shared = Arc::new(Values::from_iter([("items".to_owned(), list.clone())]));
            let plain = template(&own);
            let batch = template(&own).with_shared(Arc::clone(&shared));
            for row in &rows {
                let values = row.as_object().unwrap();
                let expected = outcome(&plain, &[values, &shared]);
                assert_eq!(outcome(&batch, &[values]), expected, "{list} with {row}");
                outcomes.insert(expected["composition"].to_string());
            }
        }
        assert!(outcomes.len() > 10, "most cases are invalid: {outcomes:?}");
    }
}
