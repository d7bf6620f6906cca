//! The JSON rows that `where` selects, with a key for each name in `columns`.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use framelane_composition::{Violation, Warning};
use serde_json::Value;

use super::cells::loose_target;
use super::csv_rows::Layout;
use super::file_order::FileOrders;
use super::formulas::{Fuel, Verdict};
use super::groups::{check_input_rows, group_key, group_objects, key_column, keys_of};
use super::item_columns::canonical;
use super::mapping::{Mapped, steps};
use super::marks::Marks;
use super::reading::{Reading, TableReader};
use super::table::check_count;
use crate::budget::Budget;
use crate::expression::{InputRow, RowScope, Shape};
use crate::variables::Variables;
use crate::{InvalidRows, Packed, ParsedRows, Row, Values};

/// The distinct nested keys that expressions can reach.
const MAX_NESTED_KEYS: usize = 10_000;

/// What selecting has found besides the rows.
#[derive(Default)]
pub(super) struct Findings {
    /// By the index among the selected rows.
    pub(super) faults: BTreeMap<usize, Violation>,
    /// The keys that only `columns` or `where` reads. They are neither misspelt nor unused.
    pub(super) consumed: BTreeSet<String>,
    /// The index in the input of each selected row. Empty without options.
    origins: Vec<usize>,
    excluded: usize,
    warnings: Vec<Warning>,
}

impl Findings {
    /// The selected `rows` at `indices`, to which the findings then refer.
    fn keep(&mut self, rows: &Packed<Value>, indices: &[usize]) -> Packed<Value> {
        let mut kept = Packed::<Value>::default();
        let mut faults = std::mem::take(&mut self.faults);
        for index in indices {
            self.faults
                .extend(faults.remove(index).map(|fault| (kept.count(), fault)));
            kept.push(&rows.get(*index));
        }
        self.origins = indices.iter().map(|index| self.origins[*index]).collect();
        self.excluded += rows.count() - kept.count();
        kept
    }

    /// What messages call the selected row at `index`.
    pub(super) fn row_name(&self, index: usize) -> String {
        input_row(self.origins.get(index).copied().unwrap_or(index))
    }
}

fn input_row(index: usize) -> String {
    format!("input row {}", index + 1)
}

impl TableReader<'_> {
    /// `budget` is for the items of one row.
    pub(super) fn read_json<R: Default + Extend<Row>>(
        self,
        input: &Packed<Value>,
        budget: &mut Budget,
        fuel: &mut Fuel,
    ) -> Result<Reading<R>, Vec<Violation>> {
        let Self {
            template,
            shared,
            layout,
            options,
        } = self;
        let variables = &layout.variables(template);
        let mut findings = Findings::default();
        let selected = (!options.is_plain() && input.count() > 0)
            .then(|| self.select(input, variables, &mut findings, fuel));
        let selected = selected.transpose()?;
        let rows = selected.as_ref().unwrap_or(input);
        self.check_selection(rows.count(), findings.excluded)?;
        let mut invalid = InvalidRows::default();
        let is_list = matches!(layout, Layout::List { .. });
        let mut parsed = if is_list && rows.count() == 0 {
            ParsedRows {
                columns: Vec::new(),
                rows: R::default(),
                warnings: Vec::new(),
            }
        } else if matches!(layout, Layout::Rows) || rows.count() == 0 {
            for (index, fault) in findings.faults {
                invalid.add(index, [Row::default().blame(index, fault)]);
            }
            ParsedRows::of_json(rows.iter(), template, shared, &findings.consumed)?
        } else {
            let groups =
                group_objects(rows, variables, layout, &mut findings, &mut invalid, budget)?;
            let orders = FileOrders::of_groups(&groups, variables);
            let dated = groups.iter().map(|mut group| {
                if let Value::Object(values) = &mut group {
                    values.retain(|name, _| !is_list || variables.get(name).is_some());
                    orders.apply(values, template, shared);
                }
                group
            });
            ParsedRows::of_json(dated, template, shared, &findings.consumed)?
        };
        if is_list {
            parsed.columns = keys_of(input)?;
        }
        parsed.warnings.append(&mut findings.warnings);
        Ok(Reading {
            local_files: Vec::new(),
            parsed,
            invalid,
            excluded: findings.excluded,
        })
    }

    fn select(
        self,
        input: &Packed<Value>,
        variables: &Variables,
        findings: &mut Findings,
        fuel: &mut Fuel,
    ) -> Result<Packed<Value>, Vec<Violation>> {
        if matches!(self.layout, Layout::Rows) && !self.options.selects() {
            check_count(input.count())?;
        }
        check_input_rows(input.count(), self.max_input_rows())?;
        let keys = keys_of(input)?;
        // As in comma-separated text, "1.234" has a decimal point.
        let mut formulas =
            self.formulas(RowScope::new(&keys, Some(self.shapes(input, &keys))), b',');
        let fields = self.layout.field_names(variables);
        let mapped = Mapped::new(self.options, &keys, variables, &fields, &mut formulas)
            .map_err(|error| vec![error])?;
        if !formulas.scope.read_as_numbers.is_empty() {
            for row in input.iter() {
                formulas.observe(InputRow::Json(&row, &keys));
            }
            Marks::share(formulas.marks());
        }
        let is_consumed =
            |index: &&usize| mapped.headers[**index].is_empty() && !mapped.replaced.contains(index);
        findings.consumed = mapped
            .read
            .iter()
            .filter(is_consumed)
            .map(|index| keys[*index].clone())
            .collect();
        let mut rows = Packed::<Value>::default();
        let mut sort_keys = Vec::new();
        for (index, mut row) in input.iter().enumerate() {
            let cells = InputRow::Json(&row, &keys);
            let mut added = match formulas.run(cells, |_| None, || input_row(index), fuel)? {
                Verdict::Excluded => {
                    findings.excluded += 1;
                    continue;
                }
                Verdict::Selected(results) => results,
                Verdict::Invalid(fault) => {
                    findings.faults.insert(rows.count(), fault);
                    // Its keys keep their values for the manifest.
                    let names = keys.len()..mapped.headers.len();
                    names
                        .map(|name| (name, row[&mapped.headers[name]].clone()))
                        .collect()
                }
            };
            for (name, source) in &mapped.sources {
                added.extend(row.get(&keys[*source]).map(|value| (*name, value.clone())));
            }
            if let Value::Object(values) = &mut row {
                values.retain(|key, _| {
                    !keys
                        .binary_search(key)
                        .is_ok_and(|index| mapped.replaced.contains(&index))
                });
                let named = added
                    .into_iter()
                    .map(|(name, value)| (mapped.headers[name].as_str(), value));
                insert_all(values, named, variables);
            }
            formulas
                .budget
                .spend(mapped.headers[keys.len()..].iter().map(String::len).sum());
            findings.origins.push(index);
            sort_keys.push(formulas.take_key());
            rows.push(&row);
        }
        findings.warnings.extend(self.formula_warnings(&formulas));
        if formulas.ranks() {
            // A name of `columns` may be that of `group_by`. An unknown one is reported later.
            let group_by = self.options.group_by.as_ref();
            let column = group_by.and_then(|name| key_column(&mapped.headers, name).ok());
            let column = column.map(|column| &mapped.headers[column]);
            let key = column.or(formulas.group_column.map(|column| &keys[column]));
            let group_of = |index: usize| Some(group_key(&rows.get(index)[key?]));
            let kept = formulas.ranked(&sort_keys, group_of)?;
            return Ok(findings.keep(&rows, &kept));
        }
        Ok(rows)
    }

    /// The shapes of the `keys` that an expression may name.
    fn shapes(self, input: &Packed<Value>, keys: &[String]) -> BTreeMap<usize, Arc<Shape>> {
        let mut columns = self.options.columns.values();
        if !self.options.selects() && !columns.any(|text| text.contains(['{', '.', '['])) {
            return BTreeMap::new();
        }
        let mut named = self.options.spellings();
        named.extend(
            self.options
                .columns
                .values()
                .filter_map(|path| steps(path).next())
                .map(canonical),
        );
        let columns = (0..keys.len()).filter(|column| named.contains(&canonical(&keys[*column])));
        let mut shapes =
            BTreeMap::from_iter(columns.map(|column| (column, Arc::<Shape>::default())));
        let mut spare_keys = MAX_NESTED_KEYS;
        for row in input.iter() {
            for (key, value) in row.as_object().into_iter().flatten() {
                if let Some(shape) = keys
                    .binary_search(key)
                    .ok()
                    .and_then(|column| shapes.get_mut(&column))
                {
                    Arc::make_mut(shape).add(value, &mut spare_keys);
                }
            }
        }
        shapes
    }
}

/// Names such as `slides.1.photo` make up a list, without its empty items.
fn insert_all<'a>(
    values: &mut Values,
    named: impl Iterator<Item = (&'a str, Value)>,
    variables: &Variables,
) {
    let mut lists = BTreeMap::<&str, BTreeMap<usize, Values>>::new();
    for (name, value) in named {
        match loose_target(variables, name).and_then(|target| Some((target.list?, target.variable)))
        {
            Some(((list, number), field)) => {
                let items = lists.entry(&list.name).or_default();
                if !value.is_null() {
                    items
                        .entry(number)
                        .or_default()
                        .insert(field.name.clone(), value);
                }
            }
            None => _ = values.insert(name.to_owned(), value),
        }
    }
    for (list, items) in lists {
        values.insert(list.to_owned(), items.into_values().collect());
    }
}
