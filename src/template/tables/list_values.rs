//! Lists as people download them: as a table with a row per item, or as items with unrelated keys.

use std::collections::{BTreeMap, BTreeSet};

use framelane_composition::{Violation, ViolationCode, Warning, WarningCode, member};
use serde_json::{Value, json};

use super::cells::{find, is_near};
use super::csv_rows::{Layout, decode};
use super::formulas::{Fuel, ORDER_BY, WHERE};
use super::groups::MAX_GROUPED_ROWS;
use super::item_columns::{FieldNames, MAX_OTHER_KEYS, canonical};
use super::json_rows::json_lines;
use super::mapping::{RowOptions, UnfilledFields};
use super::reading::{Reading, TableReader};
use super::series::repeated_in_array;
use super::unused::{Extra, Unused, bits};
use crate::budget::Budget;
use crate::fields::{Fields, violation};
use crate::variables::{Kind, Variable, Variables};
use crate::{Packed, Row, Table, Template, Values};

impl Template {
    /// The name of the list variable that `name` stands for in `--set`.
    pub fn list_name(&self, name: &str) -> Option<&str> {
        let variable = find(self.variables.as_ref()?, name)?;
        matches!(variable.kind, Kind::List(_)).then_some(variable.name.as_str())
    }

    /// Whether a row's `key` names a variable.
    pub fn has_variable(&self, key: &str) -> bool {
        self.variables
            .as_ref()
            .is_some_and(|all| find(all, &canonical(key)).is_some())
    }

    /// Whether `name` stands for a field of `list` in `--column`.
    pub fn has_field(&self, list: &str, name: &str) -> bool {
        let list = self
            .variables
            .as_ref()
            .and_then(|all| all.get(list))
            .map(Variables::only);
        list.is_some_and(|list| FieldNames::of(&list).path_of(name).is_some())
    }

    /// The value of `list` for a file of CSV or JSON Lines in any encoding.
    ///
    /// # Errors
    /// The file is not text.
    pub fn table_value(list: &str, bytes: &[u8]) -> Result<(Value, Vec<Warning>), Vec<Violation>> {
        let path = member("values", list);
        let (text, mut warnings) = decode(bytes, None)
            .map_err(|message| vec![violation(&path, ViolationCode::Type, message)])?;
        for warning in &mut warnings {
            warning.path.clone_from(&path);
        }
        if let Some(rows) = json_lines(&text, MAX_GROUPED_ROWS) {
            return Ok((json!({"rows": Value::from_iter(rows?.iter())}), warnings));
        }
        Ok((json!({"csv": text.strip_suffix("\n\0")}), warnings))
    }

    /// The items of each list whose value in `given` is `{"csv": "…"}` or `{"rows": […]}`. Earlier objects take precedence.
    ///
    /// # Errors
    /// A header that does not fit, cells that are not of their field's type, and too many rows.
    pub fn read_tables(
        &self,
        given: &[&Values],
        warnings: &mut Vec<Warning>,
    ) -> Result<Values, Vec<Violation>> {
        self.read_tables_noting(given, warnings, &mut UnfilledFields::default())
    }

    /// The same, which also records the fields that no column fills.
    ///
    /// # Errors
    /// As [`Self::read_tables`].
    pub fn read_tables_noting(
        &self,
        given: &[&Values],
        warnings: &mut Vec<Warning>,
        unfilled: &mut UnfilledFields,
    ) -> Result<Values, Vec<Violation>> {
        let mut fuel = Fuel::LISTS;
        self.read_tables_within(given, warnings, unfilled, &mut fuel)
    }

    pub(crate) fn read_tables_within(
        &self,
        given: &[&Values],
        warnings: &mut Vec<Warning>,
        unfilled: &mut UnfilledFields,
        fuel: &mut Fuel,
    ) -> Result<Values, Vec<Violation>> {
        let mut tables = Values::new();
        let mut budget = Budget::TABLES;
        for (list, fields) in self.variables.iter().flat_map(lists) {
            let Some(table) = list.value_in(given).filter(|value| is_table(value)) else {
                continue;
            };
            let path = member("values", &list.name);
            let mut written = Fields::of(table, &path);
            let content = written.raw(if table["csv"].is_string() {
                "csv"
            } else {
                "rows"
            });
            let options = RowOptions {
                columns: written.optional("columns").unwrap_or_default(),
                condition: written.optional(WHERE),
                order_by: written.optional(ORDER_BY),
                limit: written.optional("limit"),
                ..RowOptions::default()
            };
            written.finish()?;
            // The table is read as a batch of one group.
            let relocated = |found: &str| match found.strip_prefix("rows[0].") {
                Some(rest) => format!("values.{rest}"),
                None if found.starts_with("columns")
                    || [WHERE, ORDER_BY, "limit"].contains(&found) =>
                {
                    format!("{path}.{found}")
                }
                None => path.clone(),
            };
            let reader = TableReader {
                template: self,
                shared: &self.texts(given),
                layout: Layout::List { list, fields },
                options: &options,
            };
            let reading = if let Some(Value::String(text)) = content {
                let (text, _) = decode(text.as_bytes(), None)
                    .map_err(|message| vec![violation(&path, ViolationCode::Type, message)])?;
                reader.read_sheet(&text, &mut budget, fuel)
            } else {
                let mut rows = Packed::<Value>::default();
                if let Some(Value::Array(items)) = content {
                    let named = fields.items_of_scalars(items);
                    for row in named.as_ref().and_then(Value::as_array).unwrap_or(items) {
                        rows.push(row);
                    }
                } else {
                    let message = "rows must be an array of objects, or an object with an array of one length for each column";
                    let by_column = content.and_then(Table::rows_of_columns);
                    for row in by_column
                        .ok_or_else(|| vec![violation(&path, ViolationCode::Type, message)])?
                    {
                        rows.push(&row);
                    }
                }
                reader.read_json(&rows, &mut budget, fuel)
            };
            let mut parsed =
                reading
                    .and_then(Reading::<Vec<Row>>::all_valid)
                    .map_err(|mut violations| {
                        for found in &mut violations {
                            found.path = relocated(&found.path);
                        }
                        violations
                    })?;
            for mut warning in parsed.warnings {
                if warning.path == "rows" {
                    warning = unused_fields(&path, warning.message);
                } else {
                    warning.path = relocated(&warning.path);
                }
                warnings.push(warning);
            }
            let items = parsed
                .rows
                .pop()
                .and_then(|mut row| row.values.remove(&list.name));
            let mut items = items.unwrap_or_else(|| json!([]));
            fill_blank_cells(fields, &mut items);
            unfilled.add(list, fields, &items, &parsed.columns);
            tables.insert(list.name.clone(), items);
        }
        Ok(tables)
    }

    /// The strings in `given`, which may choose the locale or a currency.
    fn texts(&self, given: &[&Values]) -> Values {
        let variables = self.variables.iter().flat_map(|all| all.0.iter());
        let texts = variables.filter_map(|variable| {
            let text = variable.value_in(given)?.as_str()?;
            Some((variable.name.clone(), Value::from(text)))
        });
        texts.collect()
    }

    /// Copies of the lists in `given` whose items have other keys than their fields, without the unrelated ones.
    pub(crate) fn without_unrelated_keys(
        &self,
        given: &[&Values],
        warnings: &mut Vec<Warning>,
    ) -> Values {
        let mut copies = Values::new();
        let mut budget = Budget::TABLES;
        for (list, fields) in self.variables.iter().flat_map(lists) {
            let value = list
                .value_in(given)
                .filter(|value| has_other_keys(fields, value));
            // Without a copy, the keys are reported as unknown.
            let Some(mut copy) = value.and_then(|value| budget.copy(value)) else {
                continue;
            };
            let path = member("values", &list.name);
            warnings.extend(
                repeated_in_array(&copy, fields).map(|message| unused_fields(&path, message)),
            );
            let mut unused = Unused::new(self, &self.values);
            let prefix = format!("{}.", list.name);
            remove_unrelated(fields, objects(&mut copy).collect(), &prefix, &mut unused);
            warnings.extend(
                unused
                    .warning()
                    .map(|found| unused_fields(&path, found.message)),
            );
            copies.insert(list.name.clone(), copy);
        }
        copies
    }
}

/// Makes the blank cells of a required text's column empty texts.
fn fill_blank_cells(fields: &Variables, items: &mut Value) {
    let required = fields.0.iter().filter(|field| field.default.is_none());
    for Variable { name, .. } in required.filter(|field| matches!(field.kind, Kind::Text { .. })) {
        let has_text = |item: &Values| item.get(name).is_some_and(|text| !text.is_null());
        if objects(items).any(|item| has_text(item)) {
            for item in objects(items).filter(|item| !has_text(item)) {
                item.insert(name.clone(), "".into());
            }
        }
    }
}

/// Not `unused_data`, which at the path of a value is about its currency.
fn unused_fields(path: &str, message: String) -> Warning {
    Warning::of(path, WarningCode::SuspiciousValue, message)
}

pub(super) fn is_table(value: &Value) -> bool {
    value["csv"].is_string() || value["rows"].is_array() || value["rows"].is_object()
}

/// The lists among `variables`, each with its fields.
fn lists(variables: &Variables) -> impl Iterator<Item = (&Variable, &Variables)> {
    variables
        .0
        .iter()
        .filter_map(|variable| match &variable.kind {
            Kind::List(fields) => Some((variable, fields)),
            _ => None,
        })
}

pub(crate) fn has_urls(variable: &Variable) -> bool {
    match &variable.kind {
        Kind::List(fields) => fields.0.iter().any(has_urls),
        kind => matches!(kind, Kind::Url),
    }
}

fn objects(list: &mut Value) -> impl Iterator<Item = &mut Values> {
    list.as_array_mut()
        .into_iter()
        .flatten()
        .filter_map(Value::as_object_mut)
}

fn has_other_keys(fields: &Variables, list: &Value) -> bool {
    let items = list.as_array().into_iter().flatten();
    let mut entries = items.filter_map(Value::as_object).flatten();
    entries.any(
        |(key, value)| match fields.get(key).map(|field| &field.kind) {
            Some(Kind::List(inner)) => has_other_keys(inner, value),
            kind => kind.is_none(),
        },
    )
}

/// A key stays, to be reported, if it resembles a field that no item has beside it, or if no key names a field.
fn remove_unrelated(
    fields: &Variables,
    mut items: Vec<&mut Values>,
    prefix: &str,
    unused: &mut Unused<'_>,
) {
    let mut extras = BTreeMap::<String, Extra>::new();
    let mut has_fields = false;
    for item in &items {
        let supplied = bits(fields, |name| item.contains_key(name));
        has_fields |= supplied != 0;
        for (key, value) in item.iter().filter(|(key, _)| fields.get(key).is_none()) {
            if extras.len() < MAX_OTHER_KEYS || extras.contains_key(key) {
                extras
                    .entry(key.clone())
                    .or_default()
                    .add_value(value, supplied);
            }
        }
    }
    let mut unrelated = BTreeSet::new();
    for (key, extra) in extras {
        let spelling = canonical(&key);
        let resembled = bits(fields, |name| {
            is_near(&key, name) || is_near(&spelling, name)
        });
        if has_fields && resembled & !extra.supplied == 0 {
            unused.add(fields, prefix, &key, &extra);
            unrelated.insert(key);
        }
    }
    for item in &mut items {
        item.retain(|key, _| !unrelated.contains(key));
    }
    for (list, inner) in lists(fields) {
        let values = items.iter_mut().filter_map(|item| item.get_mut(&list.name));
        let prefix = format!("{prefix}{}.", list.name);
        remove_unrelated(inner, values.flat_map(objects).collect(), &prefix, unused);
    }
}
