//! Values from text: the columns and cells of CSV, and `--set`.

use std::collections::BTreeMap;

use serde_json::{Value, json};

use super::fields::{unknown, violation};
use super::variables::{Kind, MAX_ITEMS, Variable, Variables};
use super::{MAX_VIOLATIONS, Template, Values};
use crate::composition::{Violation, ViolationCode};

/// What spreadsheets show for a failed formula, in their most common languages.
const FORMULA_ERRORS: &str = "#N/A #REF! #VALUE! #DIV/0! #NAME? #NUM! #NULL! #SPILL! #CALC! #ERROR! #NV #WERT! #BEZUG! \
                              #ZAHL! #VALEUR! #NOM? #N/D #¡VALOR! #¡REF! #VALOR! #NOME?";

/// The variable that a column or `--set` names.
pub(super) struct Target<'a> {
    variable: &'a Variable,
    /// The list, and the item's number.
    list: Option<(&'a Variable, usize)>,
}

/// How a CSV file writes numbers.
#[derive(Debug, Clone, Copy)]
pub(super) struct Notation {
    has_decimal_commas: bool,
    /// Whether a point, and a comma, is known to be a decimal mark before three digits too.
    is_decimal: [bool; 2],
}

impl Notation {
    /// Infers it from the delimiter and the numbers that can be read in only one way.
    pub(super) fn of(
        delimiter: u8,
        targets: &[Option<Target<'_>>],
        rows: &[(usize, Vec<String>)],
    ) -> Self {
        let is_number = |target: &Option<Target<'_>>| {
            target
                .as_ref()
                .is_some_and(|target| matches!(target.variable.kind, Kind::Number { .. }))
        };
        let numbers = || {
            rows.iter()
                .flat_map(|(_, cells)| cells.iter().zip(targets))
                .filter(|(_, target)| is_number(target))
        };
        let is_used = |mark| {
            numbers().any(|(cell, _)| cell.contains(mark) && !could_be_thousands(cell.trim()))
        };
        let (points, commas) = (is_used('.'), is_used(','));
        Self {
            has_decimal_commas: delimiter != b',',
            is_decimal: [
                delimiter == b',' || points && !commas,
                !points && (delimiter == b';' || commas),
            ],
        }
    }
}

fn could_be_thousands(cell: &str) -> bool {
    let parts = cell.trim_start_matches(['-', '+']).split_once(['.', ',']);
    parts.is_some_and(|(whole, rest)| {
        (1..=3).contains(&whole.len()) && !whole.starts_with('0') && rest.len() == 3
    })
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
                _ => parse(&variable.kind, text.trim(), None),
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

fn normalised(header: &str) -> String {
    header
        .trim()
        .to_lowercase()
        .replace(char::is_whitespace, "_")
}

fn find<'a>(variables: &'a Variables, name: &str) -> Option<&'a Variable> {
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
        .filter(|number| (1..=MAX_ITEMS).contains(number))?;
    Some(Target {
        list: Some((variable, number)),
        variable: find(fields, parts.next()?)?,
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

/// The variable of each column. Others pass through, unless they look like a misspelt variable.
pub(super) fn targets<'a>(
    variables: &'a Variables,
    columns: &[String],
) -> Result<Vec<Option<Target<'a>>>, Vec<Violation>> {
    let targets: Vec<_> = columns
        .iter()
        .map(|header| target(variables, header))
        .collect();
    let (mut seen, mut errors) = (BTreeMap::new(), Vec::new());
    for (header, target) in columns
        .iter()
        .zip(&targets)
        .filter_map(|(header, target)| Some((header, target.as_ref()?)))
    {
        let key = (
            target.variable.name.as_str(),
            target
                .list
                .map(|(list, number)| (list.name.as_str(), number)),
        );
        if let Some(other) = seen.insert(key, header) {
            errors.push(violation(
                "rows",
                ViolationCode::Conflict,
                format!("the columns {other:?} and {header:?} name the same variable"),
            ));
        }
    }
    let has_column = |name: &str| {
        seen.keys()
            .any(|(field, list)| list.map_or(*field, |(list, _)| list) == name)
    };
    let absent: Vec<_> = variables.names().filter(|name| !has_column(name)).collect();
    for (header, _) in columns
        .iter()
        .zip(&targets)
        .filter(|(header, target)| target.is_none() && header.len() <= 200)
        .take(1000)
    {
        let name = normalised(header.split('.').next().unwrap_or_default());
        let is_near = |variable: &&str| {
            strsim::osa_distance(&name, &variable.to_lowercase())
                <= variable.len().div_ceil(6).min(variable.len() / 3)
        };
        if absent.iter().any(is_near)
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
    cells: impl Iterator<Item = (&'a Target<'a>, &'a str)>,
    notation: Notation,
    errors: &mut Vec<Violation>,
) -> Values {
    let (mut values, mut items) = (Values::new(), BTreeMap::<_, Values>::new());
    for (target, cell) in cells {
        let Variable { name, kind, .. } = target.variable;
        if let Some((list, _)) = target.list.filter(|(list, _)| list.default.is_none()) {
            values.insert(list.name.clone(), json!([]));
        }
        let is_text = matches!(kind, Kind::Text { .. });
        let cell = if is_text { cell } else { cell.trim() };
        if cell.is_empty() {
            continue;
        }
        match (parse(kind, cell, Some(notation)), target.list) {
            (Ok(value), Some((list, number))) => {
                _ = items
                    .entry((&list.name, number))
                    .or_default()
                    .insert(name.clone(), value);
            }
            (Ok(value), None) => _ = values.insert(name.clone(), value),
            (Err(problem), list) => {
                let list = list.map_or_else(String::new, |(list, number)| {
                    format!("{}[{}].", list.name, number - 1)
                });
                let cell: String = cell.chars().take(64).collect();
                errors.push(violation(
                    &format!("values.{list}{name}"),
                    ViolationCode::Type,
                    format!("{cell:?} {problem}"),
                ));
            }
        }
    }
    for ((list, _), item) in items {
        if let Value::Array(list) = values.entry(list).or_insert_with(|| json!([])) {
            list.push(item.into());
        }
    }
    values
}

/// `notation` is that of a CSV file.
fn parse(kind: &Kind, cell: &str, notation: Option<Notation>) -> Result<Value, &'static str> {
    if notation.is_some()
        && cell.starts_with('#')
        && FORMULA_ERRORS.split(' ').any(|error| error == cell)
    {
        return Err("is the error of a spreadsheet formula");
    }
    match kind {
        Kind::Number { .. } => {
            let has_decimal_commas = notation.is_some_and(|notation| notation.has_decimal_commas);
            if has_decimal_commas
                && could_be_thousands(cell)
                && notation
                    .is_some_and(|notation| !notation.is_decimal[usize::from(cell.contains(','))])
            {
                return Err(
                    "is ambiguous: remove a thousands separator, or append a 0 to a decimal",
                );
            }
            let text = if has_decimal_commas {
                cell.replace(',', ".")
            } else {
                cell.to_owned()
            };
            let float = || {
                text.parse()
                    .ok()
                    .filter(|number: &f64| number.is_finite())
                    .map(Value::from)
            };
            text.parse::<i64>()
                .ok()
                .map(Value::from)
                .or_else(float)
                .ok_or("is not a number such as 1234.5, without units or thousands separators")
        }
        Kind::Boolean => match cell.to_lowercase().as_str() {
            "true" | "yes" | "1" => Ok(true.into()),
            "false" | "no" | "0" => Ok(false.into()),
            _ => Err("is not true, false, yes, no, 1 or 0"),
        },
        Kind::Enum(options) if !options.iter().any(|option| option == cell) => {
            let option = options
                .iter()
                .find(|option| option.eq_ignore_ascii_case(cell));
            Ok(option.map_or(cell, String::as_str).into())
        }
        _ => Ok(cell.into()),
    }
}
