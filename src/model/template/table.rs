//! The rows of a batch: reads them from CSV as spreadsheets save it, and writes the manifest's CSV.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use super::fields::{unknown, violation, wrong_type};
use super::variables::{Kind, MAX_ITEMS, Variable, Variables};
use super::{Template, Values};
use crate::charset;
use crate::composition::{Violation, ViolationCode, Warning, item};

/// Rows that may precede the header.
const MAX_TITLE_ROWS: usize = 100;
const MAX_VIOLATIONS: usize = 100;
/// What spreadsheets show for a failed formula, in their most common languages.
const FORMULA_ERRORS: &str = "#N/A #REF! #VALUE! #DIV/0! #NAME? #NUM! #NULL! #SPILL! #CALC! #ERROR! #NV #WERT! #BEZUG! \
                              #ZAHL! #VALEUR! #NOM? #N/D #¡VALOR! #¡REF! #VALOR! #NOME?";

/// The input of a batch.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct Table {
    /// The header's cells, or the keys of JSON rows.
    pub columns: Vec<String>,
    /// The rows that are not blank.
    pub rows: Vec<Row>,
}

/// The input of one render.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct Row {
    /// Values of variables.
    pub values: Values,
    /// From CSV: the row number that a spreadsheet shows, and the cells as they were.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub csv: Option<(usize, Vec<String>)>,
}

/// The variable that a column or `--set` names.
struct Target<'a> {
    variable: &'a Variable,
    /// The list, and the item's number.
    list: Option<(&'a Variable, usize)>,
}

impl Table {
    /// Rows in one batch.
    pub const MAX_ROWS: usize = 10_000;
    /// What a manifest appends to the input's columns.
    pub const MANIFEST_COLUMNS: [&str; 8] = [
        "render_row",
        "render_id",
        "render_status",
        "render_url",
        "render_thumbnail_url",
        "render_sha256",
        "render_warnings",
        "render_error",
    ];

    /// Reads an array of objects.
    ///
    /// # Errors
    /// Another shape, no rows, or too many.
    pub fn from_json(rows: Value) -> Result<Self, Vec<Violation>> {
        let Value::Array(items) = rows else {
            return Err(vec![wrong_type("rows", "an array of objects", &rows)]);
        };
        check_count(items.len())?;
        let (mut columns, mut rows) = (Values::new(), Vec::new());
        for (index, row) in items.into_iter().enumerate() {
            let Value::Object(values) = row else {
                return Err(vec![wrong_type(&item("rows", index), "an object", &row)]);
            };
            columns.extend(values.keys().map(|name| (name.clone(), Value::Null)));
            rows.push(Row { values, csv: None });
        }
        Ok(Self {
            columns: columns.into_iter().map(|(name, _)| name).collect(),
            rows,
        })
    }

    /// Reads CSV for the variables of `template`. The encoding is detected unless `charset` names it.
    ///
    /// # Errors
    /// An unreadable file, a header that does not fit, and cells that are not of their variable's type.
    pub fn from_csv(
        bytes: &[u8],
        charset: Option<&str>,
        template: &Template,
    ) -> Result<(Self, Vec<Warning>), Vec<Violation>> {
        let none = Variables::default();
        let variables = template.variables.as_ref().unwrap_or(&none);
        let (text, warnings) = decode(bytes, charset)
            .map_err(|message| vec![violation("rows", ViolationCode::Type, message)])?;
        let (text, delimiters) = match text.trim_start_matches('"').as_bytes() {
            [
                b's' | b'S',
                b'e' | b'E',
                b'p' | b'P',
                b'=',
                delimiter @ 0..=127,
                ..,
            ] => (
                text.split_once('\n').unwrap_or_default().1,
                vec![*delimiter],
            ),
            _ => (text.as_str(), b"\t;,".to_vec()),
        };
        let matches = |cells: &[String]| {
            cells
                .iter()
                .filter(|cell| target(variables, cell).is_some())
                .count()
        };
        let headers = delimiters.into_iter().filter_map(|delimiter| {
            let mut first = records(text, delimiter).take(MAX_TITLE_ROWS);
            Some((delimiter, first.find(|(_, cells)| matches(cells) > 0)?))
        });
        let Some((delimiter, (header, columns))) =
            headers.max_by_key(|(_, (_, cells))| (matches(cells), cells.len()))
        else {
            let names: Vec<_> = variables.names().collect();
            let message = format!(
                "no header row names a variable of the template, which has: {}",
                names.join(", ")
            );
            return Err(vec![violation("rows", ViolationCode::Required, message)]);
        };
        let targets = targets(variables, &columns)?;
        let (mut rows, mut errors) = (Vec::new(), Vec::new());
        for (number, cells) in records(text, delimiter).skip_while(|(number, _)| *number <= header)
        {
            check_count(rows.len() + 1)?;
            let mut found = Vec::new();
            if cells.last().is_some_and(|cell| cell.ends_with('\0')) {
                found.push(violation(
                    "values",
                    ViolationCode::Type,
                    "a quoted cell has no closing quote",
                ));
            } else if cells
                .iter()
                .skip(columns.len())
                .any(|cell| !cell.trim().is_empty())
            {
                let message = format!(
                    "it has more cells than the header: put quotes around cells that contain {:?}",
                    char::from(delimiter)
                );
                found.push(violation("values", ViolationCode::Type, message));
            }
            let pairs = targets.iter().zip(
                cells
                    .iter()
                    .map(String::as_str)
                    .chain(std::iter::repeat("")),
            );
            let values = values_of(
                pairs.filter_map(|(target, cell)| Some((target.as_ref()?, cell))),
                Some(delimiter),
                &mut found,
            );
            let row = Row {
                values,
                csv: Some((number, cells)),
            };
            errors.extend(
                found
                    .into_iter()
                    .map(|violation| row.blame(rows.len(), violation)),
            );
            if errors.len() >= MAX_VIOLATIONS {
                break;
            }
            rows.push(row);
        }
        if !errors.is_empty() {
            return Err(errors);
        }
        check_count(rows.len())?;
        Ok((Self { columns, rows }, warnings))
    }

    /// The input's columns with their content in `row`. Those of an earlier manifest are left out.
    pub fn cells(&self, row: &Row) -> Vec<(String, Value)> {
        let columns = self
            .columns
            .iter()
            .enumerate()
            .filter(|(_, name)| !name.starts_with("render_") || row.values.contains_key(*name));
        let cell = |(index, name): (usize, &String)| match &row.csv {
            Some((_, cells)) => (
                name.clone(),
                json!(cells.get(index).map_or("", String::as_str)),
            ),
            None => (
                name.clone(),
                row.values.get(name).cloned().unwrap_or_default(),
            ),
        };
        columns.map(cell).collect()
    }
}

impl Row {
    /// Restates a violation for the row at `index`: `values.price` becomes `rows[11].price`.
    pub fn blame(&self, index: usize, mut violation: Violation) -> Violation {
        let row = item("rows", index);
        if let Some(rest) = violation.path.strip_prefix("values") {
            violation.path = row + rest;
        } else {
            let field = std::mem::replace(&mut violation.path, row);
            if !field.is_empty() {
                violation.message = format!("{field}: {}", violation.message);
            }
        }
        if let Some((number, _)) = &self.csv {
            violation.message = format!("row {number}: {}", violation.message);
        }
        violation
    }
}

impl Template {
    /// Reads `name=text` pairs by their variables' types. A list's fields are named like `slides.1.photo`.
    ///
    /// # Errors
    /// Unknown names, and text that is not of its variable's type.
    pub fn parse_values(&self, pairs: &[(String, String)]) -> Result<Values, Vec<Violation>> {
        let (none, mut errors) = (Variables::default(), Vec::new());
        let variables = self.variables.as_ref().unwrap_or(&none);
        let mut targets = Vec::new();
        for (name, text) in pairs {
            match target(variables, name) {
                Some(target) => targets.push((target, text.as_str())),
                None => errors.push(unknown_column(variables, name, &format!("values.{name}"))),
            }
        }
        let values = values_of(
            targets.iter().map(|(target, text)| (target, *text)),
            None,
            &mut errors,
        );
        if errors.is_empty() {
            Ok(values)
        } else {
            Err(errors)
        }
    }
}

fn check_count(rows: usize) -> Result<(), Vec<Violation>> {
    match rows {
        0 => Err(vec![violation(
            "rows",
            ViolationCode::Range,
            "a batch needs at least one row",
        )]),
        1..=Table::MAX_ROWS => Ok(()),
        _ => Err(vec![violation(
            "rows",
            ViolationCode::LimitExceeded,
            format!("a batch has at most {} rows", Table::MAX_ROWS),
        )]),
    }
}

/// The text, with a last line of NUL that an unclosed quote would swallow.
fn decode(bytes: &[u8], charset: Option<&str>) -> Result<(String, Vec<Warning>), String> {
    let decoded = match charset {
        Some(label) => {
            let encoding = encoding_rs::Encoding::for_label(label.as_bytes())
                .ok_or_else(|| format!("unknown charset {label:?}"))?;
            charset::decode_as(bytes, encoding, false)
        }
        None => charset::decode(bytes),
    };
    let decoded = decoded.ok_or("the file is not CSV text: export the spreadsheet as CSV")?;
    if let Some(line) = decoded.damaged_line {
        return Err(format!(
            "line {line} has bytes that are invalid in the file's encoding: set charset, or save it as UTF-8"
        ));
    }
    let warning = |encoding| {
        Warning::new(
            "rows",
            "charset_guessed",
            format!(
                "the file is not UTF-8 and was read as {encoding}; set charset if that is wrong"
            ),
        )
    };
    Ok((
        decoded.text + "\n\0",
        decoded.guessed.map(warning).into_iter().collect(),
    ))
}

/// The records that are not blank, with their row numbers.
fn records(text: &str, delimiter: u8) -> impl Iterator<Item = (usize, Vec<String>)> {
    let reader = csv::ReaderBuilder::new()
        .has_headers(false)
        .flexible(true)
        .delimiter(delimiter)
        .from_reader(text.as_bytes());
    let mut number = 0;
    let numbered = reader
        .into_records()
        .map_while(Result::ok)
        .map(move |record| {
            // The reader skips empty lines, which are rows in a spreadsheet.
            let start = record
                .position()
                .and_then(|position| usize::try_from(position.byte()).ok())
                .unwrap_or(0);
            number += 1 + text.as_bytes()[start..]
                .iter()
                .take_while(|byte| **byte == b'\n')
                .count();
            (number, record)
        });
    numbered
        .filter(|(_, record)| {
            record
                .iter()
                .any(|cell| cell != "\0" && !cell.trim().is_empty())
        })
        .map(|(number, record)| (number, record.iter().map(str::to_owned).collect()))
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

fn target<'a>(variables: &'a Variables, header: &str) -> Option<Target<'a>> {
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
fn targets<'a>(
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

/// The values of one row. `delimiter` is that of a CSV file, whose empty cells mean the default.
fn values_of<'a>(
    cells: impl Iterator<Item = (&'a Target<'a>, &'a str)>,
    delimiter: Option<u8>,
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
        if cell.is_empty() && (delimiter.is_some() || !is_text) {
            continue;
        }
        match (parse(kind, cell, delimiter), target.list) {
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

fn parse(kind: &Kind, cell: &str, delimiter: Option<u8>) -> Result<Value, &'static str> {
    if delimiter.is_some()
        && cell.starts_with('#')
        && FORMULA_ERRORS.split(' ').any(|error| error == cell)
    {
        return Err("is the error of a spreadsheet formula");
    }
    match kind {
        Kind::Number { .. } => {
            let has_decimal_commas = delimiter.is_some_and(|delimiter| delimiter != b',');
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
                .ok_or("is not a number without units or thousands separators")
        }
        Kind::Boolean => match cell.to_lowercase().as_str() {
            "true" | "yes" | "1" => Ok(true.into()),
            "false" | "no" | "0" => Ok(false.into()),
            _ => Err("is not true, false, yes, no, 1 or 0"),
        },
        _ => Ok(cell.into()),
    }
}

/// One line of RFC 4180 CSV. A cell that a spreadsheet would run as a formula gets a leading apostrophe.
pub fn manifest_line(cells: impl IntoIterator<Item = Value>) -> Vec<u8> {
    let escaped = cells.into_iter().map(|cell| match cell {
        Value::Null => String::new(),
        Value::String(text) if text.starts_with(['=', '+', '-', '@', '\t', '\r']) => {
            format!("'{text}")
        }
        Value::String(text) => text,
        other => other.to_string(),
    });
    let mut writer = csv::WriterBuilder::new()
        .terminator(csv::Terminator::CRLF)
        .from_writer(Vec::new());
    writer
        .write_record(escaped)
        .expect("writing to memory cannot fail");
    writer.into_inner().expect("writing to memory cannot fail")
}
