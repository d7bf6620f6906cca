//! Values from text: the columns and cells of CSV, and `--set`.

use std::collections::{BTreeMap, BTreeSet};

use csv::StringRecord;
use framelane_composition::steps;
use framelane_composition::{Violation, ViolationCode, WarningCode};
use serde_json::{Value, json};

use super::blank_items::{is_blank_item, is_false, is_null};
use super::formula_errors::{IS_FORMULA_ERROR, is_formula_error};
use super::list_values::is_table;
use super::marks::{Marks, NOT_A_NUMBER};
use crate::fields::{unknown, violation};
use crate::notation::{self, Mark, Written};
use crate::number_uses::Shown;
use crate::variables::{Kind, MAX_ITEMS, Variable, Variables};
use crate::{MAX_VIOLATIONS, Template, Values, units};

/// The variable that a column or `--set` names.
pub(crate) struct Target<'a> {
    pub(crate) variable: &'a Variable,
    /// The list, and the item's number.
    pub(super) list: Option<(&'a Variable, usize)>,
}

impl Target<'_> {
    /// The variable, or the list whose field it is.
    pub(super) fn root(&self) -> &Variable {
        self.list.map_or(self.variable, |(list, _)| list)
    }

    /// Such as `values.slides[0].photo`.
    pub(crate) fn path(&self) -> String {
        let list = self.list.map_or_else(String::new, |(list, number)| {
            format!("{}[{}].", list.name, number - 1)
        });
        format!("values.{list}{}", self.variable.name)
    }
}

/// A column of a variable, with what all its cells tell about their notation.
pub(crate) struct Column<'a> {
    /// Its position in a row.
    pub(crate) index: usize,
    pub(crate) target: Target<'a>,
    pub(crate) marks: Marks,
    /// Airtable writes `checked`, and leaves the other cells empty.
    is_checkbox: bool,
    /// How the template shows its numbers.
    shown: Shown,
    allows_formula_errors: bool,
}

impl<'a> Column<'a> {
    pub(super) fn all(
        delimiter: u8,
        targets: impl Iterator<Item = (usize, Target<'a>)>,
    ) -> Vec<Self> {
        let mut columns = Vec::from_iter(targets.map(|(index, target)| Self {
            index,
            target,
            marks: Marks::new(delimiter),
            is_checkbox: false,
            shown: Shown::default(),
            allows_formula_errors: false,
        }));
        columns.sort_by_key(|column| column.index);
        columns
    }

    /// Learns what `template` does with the values of `columns`.
    pub(super) fn note_uses(columns: &mut [Self], template: &Template) {
        let allows_formula_errors = template.allows(WarningCode::FormulaError);
        for column in columns {
            match column.target.variable.kind {
                Kind::Number { .. } => column.shown = template.shown(&column.target.path()).clone(),
                Kind::Text { .. } => column.allows_formula_errors = allows_formula_errors,
                _ => {}
            }
        }
    }

    /// A cell's number. It stays text if the expansion needs its unit or its decimals, as it would be in JSON.
    fn number(
        &self,
        cell: &str,
        locale_mark: &dyn Fn() -> Option<Mark>,
    ) -> Result<Value, &'static str> {
        let number = self.marks.read(cell, locale_mark)?;
        if !self.shown.needs_text(cell) {
            return Ok(number);
        }
        Ok(match units::of(cell) {
            Some(unit) if notation::is_ambiguous(cell) => notation::with_unit(&number, unit),
            _ => cell.into(),
        })
    }

    /// Learns the notation of `columns` from a record.
    pub(super) fn observe(columns: &mut [Self], cells: &StringRecord) {
        for column in columns {
            let Some(cell) = cells.get(column.index) else {
                break;
            };
            match column.target.variable.kind {
                Kind::Number { .. } | Kind::Duration { .. } => column.marks.observe(cell),
                Kind::Boolean => column.is_checkbox |= cell.trim().eq_ignore_ascii_case("checked"),
                _ => {}
            }
        }
    }
}

impl Template {
    /// Sets `name=text` pairs in `values`, read by their variables' types. A list's fields are named like `slides.1.photo`.
    ///
    /// # Errors
    /// Unknown names, and text that is not of its variable's type.
    pub fn set_values(
        &self,
        values: &mut Values,
        pairs: &[(String, String)],
    ) -> Result<(), Vec<Violation>> {
        let none = Variables::default();
        let variables = self.variables.as_ref().unwrap_or(&none);
        for (name, text) in pairs {
            let path = format!("values.{name}");
            let Target { variable, list } = target(variables, name)
                .ok_or_else(|| vec![unknown_column(variables, name, &path)])?;
            let value = match variable.kind {
                Kind::Text { .. } => Ok(text.as_str().into()),
                _ if text.trim().is_empty() => Ok(Value::Null),
                // As a string, it is read by the locale, and gets the warnings about its zeros and unit.
                Kind::Number { .. }
                    if notation::is_ambiguous(text)
                        || notation::lone_number(text).is_some()
                            && (notation::has_padding(text, Mark::Point)
                                || Written::of(text) == Written::Cents
                                || units::of(text).is_some()) =>
                {
                    Ok(text.as_str().into())
                }
                _ => parse(&variable.kind, text.trim(), None, &|| None),
            };
            let value = value.map_err(|problem| {
                vec![violation(
                    &path,
                    ViolationCode::Type,
                    format!("{text:?} {problem}"),
                )]
            })?;
            let Some((list, number)) = list else {
                values.insert(variable.name.clone(), value);
                continue;
            };
            let items = values.entry(&list.name).or_insert(Value::Null);
            if items.is_null() {
                *items = json!([]);
            }
            if is_table(items) {
                let message = "cannot set one field of a list that is given as a table";
                return Err(vec![violation(&path, ViolationCode::Conflict, message)]);
            }
            // Other types are reported when the template is expanded.
            if let Value::Array(items) = items {
                items.resize(items.len().max(number), json!({}));
                if let Value::Object(item) = &mut items[number - 1] {
                    item.insert(variable.name.clone(), value);
                }
            }
        }
        Ok(())
    }
}

pub(super) fn normalised(header: &str) -> String {
    steps::charge(2 * steps::ALLOCATION);
    steps::charge_copy(header.len());
    header
        .trim()
        .to_lowercase()
        .replace(char::is_whitespace, "_")
}

/// A header without the marks that forms add, as in `City *`.
pub(super) fn undecorated(header: &str) -> String {
    header
        .trim_matches(|character: char| {
            character.is_whitespace() || "*:?\u{200b}\u{feff}".contains(character)
        })
        .replace('-', "_")
}

/// Whether a header or key is probably a misspelling of a variable.
pub(super) fn is_near(header: &str, variable: &str) -> bool {
    let name = normalised(header.split('.').next().unwrap_or_default());
    // Short words with another initial are different words: `lap` and `gap`, `alt` and `lat`.
    let is_other_word = name.len() == 3
        && variable.len() == 3
        && name.chars().next() != variable.to_lowercase().chars().next();
    !is_other_word
        && name.len().abs_diff(variable.len()) <= 32
        && strsim::osa_distance(&name, &variable.to_lowercase())
            <= variable.len().div_ceil(6).min(variable.len() / 3)
}

pub(super) fn find<'a>(variables: &'a Variables, name: &str) -> Option<&'a Variable> {
    variables.get(name).or_else(|| {
        variables
            .0
            .iter()
            .find(|variable| variable.name.to_lowercase() == normalised(name))
    })
}

pub(super) fn target<'a>(variables: &'a Variables, header: &str) -> Option<Target<'a>> {
    let mut parts = header.splitn(3, '.');
    let variable = find(variables, parts.next()?)?;
    let Kind::List(fields) = &variable.kind else {
        return parts.next().is_none().then_some(Target {
            variable,
            list: None,
        });
    };
    let number = parts
        .next()?
        .trim()
        .parse()
        .ok()
        .filter(|number| (1..=fields.max_items().max(MAX_ITEMS)).contains(number))?;
    Some(Target {
        list: Some((variable, number)),
        variable: find(fields, parts.next()?)?,
    })
}

/// The variable of a header that is a path into nested data: `customer.name` for `customer_name`.
fn nested_target<'a>(variables: &'a Variables, header: &str) -> Option<Target<'a>> {
    let header = undecorated(header);
    let flat = |path: &str| path.replace(['.', '/'], "_");
    target(variables, &flat(&header)).or_else(|| {
        let (list, rest) = header.split_once('.')?;
        let (number, field) = rest.split_once('.')?;
        target(variables, &format!("{list}.{number}.{}", flat(field)))
    })
}

fn decorated_target<'a>(variables: &'a Variables, header: &str) -> Option<Target<'a>> {
    target(variables, &undecorated(header))
}

/// The variable of a header in any accepted spelling.
pub(super) fn loose_target<'a>(variables: &'a Variables, header: &str) -> Option<Target<'a>> {
    decorated_target(variables, header).or_else(|| {
        header
            .contains(['.', '/'])
            .then(|| nested_target(variables, header))?
    })
}

fn unknown_column(variables: &Variables, header: &str, path: &str) -> Violation {
    let name = header.split('.').next().unwrap_or_default();
    if let Some(Variable {
        name,
        kind: Kind::List(fields),
        ..
    }) = find(variables, name)
    {
        let names: Vec<_> = fields
            .names()
            .map(|field| format!("{name}.1.{field}"))
            .collect();
        return unknown(
            path,
            ViolationCode::UnknownField,
            "list field",
            header,
            names.iter().map(String::as_str),
        );
    }
    unknown(
        path,
        ViolationCode::UnknownField,
        "variable",
        header,
        variables.names(),
    )
}

/// The variables of columns, by index. Others pass through, unless they look like a misspelt variable.
pub(super) fn targets<'a>(
    variables: &'a Variables,
    columns: &[String],
    ignored: &[usize],
) -> Result<BTreeMap<usize, Target<'a>>, Vec<Violation>> {
    let headers = || {
        columns
            .iter()
            .enumerate()
            .filter(|(index, _)| !ignored.contains(index))
    };
    let mut targets = BTreeMap::new();
    let mut taken = BTreeMap::new();
    let mut errors = Vec::new();
    for (index, header) in headers() {
        let Some(found) = target(variables, header) else {
            continue;
        };
        if let Some(other) = taken.insert(found.path(), header) {
            errors.push(violation(
                "rows",
                ViolationCode::Conflict,
                format!("the columns {other:?} and {header:?} name the same variable"),
            ));
        }
        if errors.len() >= MAX_VIOLATIONS {
            return Err(errors);
        }
        targets.insert(index, found);
    }
    for resolve in [decorated_target, loose_target] {
        for (index, header) in headers() {
            if !targets.contains_key(&index)
                && let Some(found) = resolve(variables, header)
                && taken.insert(found.path(), header).is_none()
            {
                targets.insert(index, found);
            }
        }
    }
    let has_column = |name: &str| targets.values().any(|target| target.root().name == name);
    let absent: Vec<_> = variables.names().filter(|name| !has_column(name)).collect();
    for (_, header) in headers()
        .filter(|(index, header)| !targets.contains_key(index) && header.len() <= 200)
        .take(1000)
    {
        let name = normalised(header.split('.').next().unwrap_or_default());
        if absent.iter().any(|variable| is_near(header, variable))
            || find(variables, &name).is_some_and(|variable| matches!(variable.kind, Kind::List(_)))
        {
            errors.push(unknown_column(variables, header, "rows"));
        }
    }
    errors.truncate(MAX_VIOLATIONS);
    if errors.is_empty() {
        Ok(targets)
    } else {
        Err(errors)
    }
}

/// The values of one row. Empty cells mean the default.
pub(super) fn values_of<'a>(
    cells: impl Iterator<Item = (&'a Column<'a>, &'a str)>,
    locale_mark: &dyn Fn() -> Option<Mark>,
    errors: &mut Vec<Violation>,
) -> Values {
    let (mut values, mut items) = (Values::new(), BTreeMap::<_, Values>::new());
    let mut unchecked = Vec::new();
    let mut lists = BTreeMap::new();
    // A `FALSE` of the wrong type is an error only if its item is kept.
    let mut deferred = Vec::new();
    // The items that have a `NULL` of the wrong type.
    let mut nulled = BTreeSet::new();
    for (column, cell) in cells {
        let target = &column.target;
        let Variable { name, kind, .. } = target.variable;
        if let Some((list, _)) = target.list.filter(|(list, _)| list.default.is_none()) {
            values.insert(list.name.clone(), json!([]));
        }
        let is_text = matches!(kind, Kind::Text { .. });
        let cell = notation::without_formula(if is_text { cell } else { cell.trim() });
        if cell.is_empty()
            || matches!(
                kind,
                Kind::Number { .. } | Kind::Duration { .. } | Kind::Date { .. }
            ) && notation::is_missing(cell)
        {
            unchecked.extend(column.is_checkbox.then_some(target));
            continue;
        }
        if let Some((list, number)) = target.list
            && is_null(cell)
            && !is_text
            && !matches!(kind, Kind::Enum(options) if notation::option(options, cell).is_some())
        {
            nulled.insert((&list.name, number));
            continue;
        }
        let mut parsed = parse(kind, cell, Some(column), locale_mark);
        if let Some((list, number)) = target.list {
            lists.insert(&list.name, &list.kind);
            if let Err(problem) = parsed
                && is_false(cell)
            {
                deferred.push(((&list.name, number), invalid_cell(target, cell, problem)));
                parsed = Ok(Value::Null);
            }
        }
        match (parsed, target.list) {
            (Ok(value), Some((list, number))) => {
                _ = items
                    .entry((&list.name, number))
                    .or_default()
                    .insert(name.clone(), value);
            }
            (Ok(value), None) => _ = values.insert(name.clone(), value),
            (Err(_), _) if errors.len() >= MAX_VIOLATIONS => break,
            (Err(problem), _) => errors.push(invalid_cell(target, cell, problem)),
        }
    }
    for target in unchecked {
        let owner = target.list.map_or(Some(&mut values), |(list, number)| {
            items.get_mut(&(&list.name, number))
        });
        if let Some(owner) = owner {
            owner.insert(target.variable.name.clone(), false.into());
        }
    }
    items.retain(
        |(list, _), item| !matches!(lists[list], Kind::List(fields) if is_blank_item(fields, item)),
    );
    items.retain(|key, item| {
        !nulled.contains(key)
            || !item
                .values()
                .all(|value| value.as_str().is_some_and(is_null))
    });
    for (item, error) in deferred {
        if items.contains_key(&item) && errors.len() < MAX_VIOLATIONS {
            errors.push(error);
        }
    }
    for ((list, _), item) in items {
        if let Value::Array(list) = values.entry(list).or_insert_with(|| json!([])) {
            list.push(item.into());
        }
    }
    values
}

fn invalid_cell(target: &Target<'_>, cell: &str, problem: &str) -> Violation {
    let cell: String = cell.chars().take(64).collect();
    violation(
        &target.path(),
        ViolationCode::Type,
        format!("{cell:?} {problem}"),
    )
}

/// `column` is that of a CSV file.
fn parse(
    kind: &Kind,
    cell: &str,
    column: Option<&Column<'_>>,
    locale_mark: &dyn Fn() -> Option<Mark>,
) -> Result<Value, &'static str> {
    if column.is_some_and(|column| !column.allows_formula_errors) && is_formula_error(cell) {
        return Err(IS_FORMULA_ERROR);
    }
    match kind {
        // Only seconds such as `3,127` depend on their column. A computed cell has an exponent.
        Kind::Duration { .. }
            if column.is_none() || !(notation::is_ambiguous(cell) || cell.contains("e-")) =>
        {
            Ok(cell.into())
        }
        Kind::Number { .. } | Kind::Duration { .. } => match column {
            Some(column) => column.number(cell, locale_mark),
            None => notation::lone_number(cell).ok_or(NOT_A_NUMBER),
        },
        Kind::Boolean => notation::boolean(cell)
            .map(Value::from)
            .ok_or("is not true, false, yes, no, 1 or 0"),
        Kind::Url => notation::attachment(cell)
            .map(Value::from)
            .ok_or("has several attachments; leave one"),
        Kind::Enum(options) => Ok(notation::option(options, cell)
            .map_or(cell, String::as_str)
            .into()),
        Kind::List(_) if column.is_some() => kind
            .converted(&cell.into())
            .ok_or("is not a list; split it in columns, as in {{ images|split(',') }}"),
        _ => Ok(cell.into()),
    }
}
