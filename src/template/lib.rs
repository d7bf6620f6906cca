//! Templates: compositions with `variables`. They are expanded before validation, so workers and caches never see one.

#[cfg(test)]
mod brand_tests;
mod budget;
#[cfg(test)]
mod built_in_tests;
mod canvas;
mod comments;
#[cfg(test)]
mod component_tests;
mod components;
#[cfg(test)]
mod date_tests;
mod definitions;
mod edit;
#[cfg(test)]
mod edit_tests;
mod expand;
mod expanded;
#[cfg(test)]
mod export_tests;
mod expression;
mod fields;
#[cfg(test)]
mod figure_tests;
mod format;
#[cfg(test)]
mod formula_tests;
#[cfg(test)]
mod graphics_tests;
mod includes;
mod links;
#[cfg(test)]
mod list_tests;
#[cfg(test)]
mod literal_tests;
mod literals;
mod masks;
mod media_fields;
mod notation;
mod number_uses;
mod numbers;
mod origins;
#[cfg(test)]
mod phase_tests;
mod piles;
mod placeholders;
mod prices;
#[cfg(test)]
mod ranking_tests;
mod record;
#[cfg(test)]
mod row_tests;
mod scope;
#[cfg(test)]
mod scope_tests;
#[cfg(test)]
mod shape_tests;
mod shared_values;
mod slips;
mod tables;
#[cfg(test)]
mod tests;
mod units;
#[cfg(test)]
mod value_tests;
mod variables;

use std::borrow::Cow;
use std::collections::BTreeSet;
use std::panic::AssertUnwindSafe;
use std::sync::OnceLock;

pub use edit::{Changes, Document, MAX_OPS};
pub use expanded::Expanded;
pub use expression::Choices;
pub use fields::Fields;
use framelane_composition::{
    Dialect, Json, Limits, Named, SCHEMA_FIELD, Violation, ViolationCode, Warning, WarningCode,
    member, validate,
};
pub use includes::Included;
pub use media_fields::{Declarations, MediaField, Spelling, local_path, media_fields};
use serde_json::{Map, Value};
pub use tables::extremes::Extreme;
pub use tables::file_names::{FileName, number_duplicates};
use tables::formulas::Fuel;
pub use tables::header::Header;
pub use tables::invalid_rows::InvalidRows;
pub use tables::local_files::LocalFile;
pub use tables::manifest::manifest_line;
pub use tables::mapping::{RowOptions, UnfilledFields};
pub use tables::packed::{BatchJson, Packed};
pub use tables::reading::{Reading, RowSource};
pub use tables::table::ParsedRows;
pub use tables::table::{Row, Table};
pub use tables::triage::{Refusal, Triage};
pub use tables::unused::row_index;
pub use tables::workbook::{
    FilteredRows, SheetCsv, SheetOptions, WorkbookError, is_workbook, values_and_links,
    workbook_to_csv,
};

use self::components::Components;
use self::expand::{Expansion, Expressions, Filled};
use self::fields::wrong_type;
use self::number_uses::NumberUses;
use self::numbers::NumberReader;
use self::shared_values::SharedValues;
use self::variables::{Kind, Variables};
use crate::tables::list_values;

const MAX_VIOLATIONS: usize = 100;

/// Adds a warning to a bounded list. The first failure with each code always has room.
fn add_warning(warnings: &mut Vec<Warning>, warning: Warning) {
    let is_new_failure =
        || warning.failure_code().is_some() && warnings.iter().all(|one| one.code != warning.code);
    if warnings.len() < MAX_VIOLATIONS || is_new_failure() {
        warnings.push(warning);
    }
}

/// Values by variable name.
pub type Values = Map<String, Value>;

/// What a variable without a value becomes.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Missing {
    /// Its default, or else a violation: for renders.
    Reject,
    /// Its example or default, or else a violation: for previews.
    Example,
    /// Its example or default, or else any value of its type: to validate a template by itself.
    Sample,
}

/// A request whose declarations and placeholders are valid. Without `variables` or `define`, it expands to itself.
#[derive(Debug)]
pub struct Template {
    body: Json,
    variables: Option<Variables>,
    components: Components,
    /// The request's own `values`.
    values: Values,
    /// A batch's values for all rows.
    shared: Option<SharedValues>,
    /// The paths of the values that are drawn as text, without list indices.
    drawn: BTreeSet<String>,
    /// Built for the first number that has a unit.
    number_uses: OnceLock<NumberUses>,
    /// Immutable, so a panic cannot leave them inconsistent.
    expressions: AssertUnwindSafe<Expressions>,
    warnings: Vec<Warning>,
}

impl Template {
    /// Checks a request. `dialect` applies unless it has its own.
    ///
    /// # Errors
    /// Invalid declarations, placeholders, conditions, repeats and field names, also in elements that a condition would drop.
    pub fn new(mut body: Value, dialect: Dialect) -> Result<Self, Vec<Violation>> {
        includes::require_merged(&body)?;
        let mut errors = Vec::new();
        let mut take = |name| {
            body.as_object_mut()?
                .shift_remove(name)
                .filter(|value| !value.is_null())
        };
        // Removed first, so that it is not expanded and reaches no worker or cache key.
        if let Some(other) = take(SCHEMA_FIELD).filter(|schema| !schema.is_string()) {
            let path = member("", SCHEMA_FIELD);
            return Err(vec![wrong_type(&path, "a string", &other)]);
        }
        let mut variables = take("variables")
            .map(|declared| Variables::read(&declared, "variables", 0, &mut errors));
        let values = match take("values") {
            None => Values::new(),
            Some(Value::Object(values)) => values,
            Some(other) => return Err(vec![wrong_type("values", "an object", &other)]),
        };
        for name in ["locale", "time_zone", "define"] {
            if let Some(fields) = body.as_object_mut()
                && fields.get(name).is_some_and(Value::is_null)
            {
                fields.shift_remove(name);
            }
        }
        if dialect != Dialect::Native && body.is_object() && body["dialect"].is_null() {
            body["dialect"] = dialect.name().into();
        }
        comments::remove(&mut body).map_err(|error| vec![error])?;
        if body.get("define").is_some() {
            variables.get_or_insert_default();
        }
        let mut components = Components::default();
        match variables {
            Some(_) => components = Components::read(&body, &mut errors),
            None => errors.extend(canvas::apply_ratio(&mut body).err()),
        }
        if !errors.is_empty() {
            return Err(errors);
        }
        let warnings = literals::check(&body, variables.as_ref());
        literals::set_decimals(&mut body, |written| written);
        let mut drawn = BTreeSet::new();
        let mut expressions = Expressions::default();
        if let Some(variables) = &variables {
            let samples = variables.samples();
            let library = components.with(&body);
            let mut check = Expansion::new(&samples, library, Cow::default(), None);
            check.sampled = variables.names().collect();
            let mut whole = check.composition(&body);
            errors = std::mem::take(&mut check.errors);
            // The samples may exceed the budget where the values do not. Field names are then validated after expansion.
            if errors.is_empty()
                && let Ok((origins, notes)) = check.link(&mut whole)
            {
                // Other violations depend on the values, or on which elements are kept.
                let whole = Expanded {
                    json: Json::new(whole),
                    origins,
                    filled: Filled::new(),
                    fuel: 0,
                    notes,
                };
                let mut found = validate(&whole.json, &Limits::default())
                    .err()
                    .unwrap_or_default();
                found.retain(|one| {
                    one.code == ViolationCode::UnknownField
                        || ["output_filename", "destination.s3.key"].contains(&&*one.path)
                });
                errors = whole.blame(found);
            }
            if errors.is_empty() {
                check.check_definitions();
                errors = std::mem::take(&mut check.errors);
            }
            expressions = check.expressions.into_owned();
            drawn = check.drawn;
        }
        if errors.is_empty() {
            Ok(Self {
                body: Json::new(body),
                variables,
                components,
                values,
                shared: None,
                drawn,
                number_uses: OnceLock::new(),
                expressions: AssertUnwindSafe(expressions),
                warnings,
            })
        } else {
            Err(errors)
        }
    }

    /// Whether a request must pass through [`Self::new`] and [`Self::expand`] before it is validated.
    pub fn is_needed_for(request: &Value) -> bool {
        let fields = ["variables", "define", canvas::ASPECT_RATIO];
        fields.iter().any(|field| !request[field].is_null()) || comments::may_have(request)
    }

    /// Whether the request declares `variables` or `define`.
    pub fn has_variables(&self) -> bool {
        self.variables.is_some()
    }

    /// Whether the failure `code` is only a warning. This is for reading tables, which precedes the composition.
    fn allows(&self, code: WarningCode) -> bool {
        let body = self.body.value();
        let mut allowed = body["allow"].as_array().into_iter().flatten();
        // A table's formula errors are unreadable cells in every dialect.
        let is_hosted = body["dialect"] == Dialect::Hosted.name();
        allowed.any(|name| name == code.as_str()) || is_hosted && code != WarningCode::FormulaError
    }

    /// Expands it. Earlier objects in `values` take precedence, and all of them over the request's own.
    ///
    /// # Errors
    /// Invalid and missing values, and a result of more than `max_elements` or about `max_bytes`.
    pub fn expand(
        &self,
        values: &[&Values],
        missing: Missing,
        max_elements: usize,
        max_bytes: usize,
    ) -> Result<Expanded, Vec<Violation>> {
        let shared = self.shared.as_ref().map(SharedValues::values);
        let given = [values, shared.as_slice(), &[&self.values]].concat();
        let none = Variables::default();
        let declared = self.variables.as_ref().unwrap_or(&none);
        let shared_lists = self.shared_lists(values, &given, missing);
        let stand_ins = shared_lists.stand_ins(declared);
        let unread = [&[&stand_ins], &given[..]].concat();
        let mut value_warnings = shared_lists.warnings;
        let mut unfilled = shared_lists.unfilled;
        let mut table_fuel = Fuel::LISTS;
        let replacements = self.normalised(
            declared,
            &unread,
            &mut value_warnings,
            &mut unfilled,
            &mut table_fuel,
        )?;
        let mut errors = Vec::new();
        let values = declared
            .complete(
                &[&[&replacements], &unread[..]].concat(),
                missing,
                "values",
                &mut errors,
            )
            .with(shared_lists.entries.into_iter());
        drop(replacements);
        if !errors.is_empty() {
            return Err(unfilled.explain(errors));
        }
        let Some(variables) = &self.variables else {
            return Ok(Expanded::verbatim(self.body.clone(), self.warnings.clone()));
        };
        let mut expansion = Expansion::new(
            &values,
            self.components.with(self.body.value()),
            Cow::Borrowed(&self.expressions.0),
            Some((max_elements, max_bytes)),
        );
        if missing == Missing::Sample {
            expansion.sampled = variables.unset(&given);
        }
        let mut composition = expansion.composition(self.body.value());
        if !expansion.errors.is_empty() {
            return Err(unfilled.explain(expansion.errors));
        }
        let (origins, mut notes) = expansion
            .link(&mut composition)
            .map_err(|error| vec![error])?;
        notes.unfilled = unfilled;
        if let Some(path) = expansion
            .empty_repeat
            .as_ref()
            .filter(|_| missing != Missing::Sample)
        {
            notes
                .warnings
                .extend(expand::nothing_left(&composition, path));
        }
        notes.warnings.extend_from_slice(&self.warnings);
        notes.warnings.append(&mut value_warnings);
        for variable in variables.0.iter() {
            if !stand_ins.contains_key(&variable.name) {
                self.check_value(variable, &given, "values", &mut notes.warnings);
            }
        }
        Ok(Expanded {
            json: Json::new(composition),
            origins,
            filled: expansion.filled,
            fuel: expansion.fuel + table_fuel.used,
            notes,
        })
    }

    /// Replacements for values in `given`: the items of tables, items without unrelated keys, and localised numbers.
    fn normalised(
        &self,
        declared: &Variables,
        given: &[&Values],
        warnings: &mut Vec<Warning>,
        unfilled: &mut UnfilledFields,
        fuel: &mut Fuel,
    ) -> Result<Values, Vec<Violation>> {
        let mut replacements = self.read_tables_within(given, warnings, unfilled, fuel)?;
        self.check_values(declared, &[&replacements], "values", warnings);
        replacements.extend(self.without_unrelated_keys(given, warnings));
        let reader = NumberReader {
            template: self,
            given,
        };
        let with_lists = [&[&replacements], given].concat();
        let localized = reader.localized(declared, &with_lists, "values", warnings);
        replacements.extend(localized);
        Ok(replacements)
    }

    /// `values` without those that stand for no value, such as null. The others override a batch's `values`.
    pub fn without_absent(&self, mut values: Values) -> Values {
        values.retain(|name, value| {
            let variable = self.variables.as_ref().and_then(|all| all.get(name));
            variable.is_none_or(|variable| !variable.kind.is_absent(value))
        });
        values
    }

    /// The values of `url` variables in `values`, each with its path, such as `slides[0].photo`.
    pub fn urls<'a>(&self, values: &'a mut Values) -> Vec<(String, &'a mut Value)> {
        fn collect<'a>(
            variables: &Variables,
            values: &'a mut Values,
            prefix: &str,
            urls: &mut Vec<(String, &'a mut Value)>,
        ) {
            for (name, value) in values {
                let kind = variables.get(name).map(|variable| &variable.kind);
                // Callers check these URLs, so expansion must find no others.
                if let Some(kind @ (Kind::Url | Kind::List(_))) = kind {
                    *value = kind.converted(value).unwrap_or_else(|| value.take());
                }
                match (kind, value) {
                    (Some(Kind::Url), value) => urls.push((format!("{prefix}{name}"), value)),
                    (Some(Kind::List(fields)), Value::Array(items)) => {
                        for (index, item) in items.iter_mut().enumerate() {
                            if let Value::Object(item) = item {
                                collect(fields, item, &format!("{prefix}{name}[{index}]."), urls);
                            }
                        }
                    }
                    _ => {}
                }
            }
        }
        let mut urls = Vec::new();
        if let Some(variables) = &self.variables {
            // Expansion reports an invalid table.
            let mut tables = self
                .read_tables(&[&*values], &mut Vec::new())
                .unwrap_or_default();
            tables.retain(|name, _| variables.get(name).is_some_and(list_values::has_urls));
            values.extend(tables);
            collect(variables, values, "", &mut urls);
        }
        urls
    }
}
