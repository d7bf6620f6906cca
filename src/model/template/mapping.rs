//! `columns`: which column of a table fills a variable or a list's field, where the header does not say so.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::Value;

use super::Packed;
use super::cells::loose_target;
use super::fields::{unknown, violation};
use super::groups::keys_of;
use super::item_columns::{FieldNames, canonical};
use super::slips::unindexed;
use super::variables::{Kind, Variable, Variables};
use crate::composition::{Violation, ViolationCode, member};

const MAX_NAMES: usize = 200;
/// Each name gets a copy of its column's cells.
const MAX_NAMES_PER_COLUMN: usize = 4;
/// The columns that a message lists, and the characters of each.
const MAX_LISTED: usize = 60;
const MAX_QUOTED: usize = 64;

/// How the rows of a batch are read.
#[derive(Debug, Clone, Default)]
#[non_exhaustive]
pub struct RowOptions {
    /// The column whose equal values make one row.
    pub group_by: Option<String>,
    /// The header of the column for each variable or field.
    pub columns: BTreeMap<String, String>,
}

impl RowOptions {
    /// Options with these fields.
    pub fn new(group_by: Option<&str>, columns: BTreeMap<String, String>) -> Self {
        Self {
            group_by: group_by.map(str::to_owned),
            columns,
        }
    }
}

/// A header with the mapped names appended, as if each had a column.
pub(super) struct Mapped {
    /// Those that must not match a variable are empty.
    pub(super) headers: Vec<String>,
    /// The real column of each appended name.
    pub(super) sources: BTreeMap<usize, usize>,
    /// The columns whose own variable is filled from elsewhere.
    pub(super) replaced: BTreeSet<usize>,
}

impl Mapped {
    pub(super) fn new(
        columns: &BTreeMap<String, String>,
        headers: &[String],
        variables: &Variables,
        fields: &FieldNames<'_>,
    ) -> Result<Self, Vec<Violation>> {
        let mut mapped = Self {
            headers: headers.to_vec(),
            sources: BTreeMap::new(),
            replaced: BTreeSet::new(),
        };
        if columns.is_empty() {
            return Ok(mapped);
        }
        let filled_by = |header: &str| {
            loose_target(variables, header)
                .map(|target| target.path())
                .or_else(|| fields.path_of(header))
        };
        let spellings = Vec::from_iter(headers.iter().map(|header| canonical(header)));
        let mut filled = BTreeSet::new();
        for (name, column) in columns {
            let path = member("columns", name);
            filled.insert(
                filled_by(name)
                    .ok_or_else(|| vec![unknown_name(&path, name, variables, fields)])?,
            );
            let spelling = canonical(column);
            let exact = headers.iter().position(|header| header == column);
            let source = exact
                .or_else(|| spellings.iter().position(|header| *header == spelling))
                .ok_or_else(|| vec![unknown_column(name, column, headers)])?;
            if columns.len() > MAX_NAMES
                || mapped
                    .sources
                    .values()
                    .filter(|other| **other == source)
                    .count()
                    == MAX_NAMES_PER_COLUMN
            {
                let message = format!(
                    "columns maps at most {MAX_NAMES} names, and {MAX_NAMES_PER_COLUMN} to one column"
                );
                return Err(vec![violation(
                    &path,
                    ViolationCode::LimitExceeded,
                    message,
                )]);
            }
            // It is no misspelling of another name.
            if filled_by(column).is_none() && !fields.contains(column) {
                mapped.headers[source].clear();
            }
            mapped.sources.insert(mapped.headers.len(), source);
            mapped.headers.push(name.clone());
        }
        for (index, header) in headers.iter().enumerate() {
            if filled_by(header).is_some_and(|path| filled.contains(&path)) {
                mapped.headers[index].clear();
                mapped.replaced.insert(index);
            }
        }
        Ok(mapped)
    }

    /// The real column of one of [`Self::headers`].
    pub(super) fn column(&self, index: usize) -> usize {
        self.sources.get(&index).copied().unwrap_or(index)
    }
}

pub(super) fn unknown_column(name: &str, column: &str, headers: &[String]) -> Violation {
    let message = format!(
        "unknown column \"{column:.MAX_QUOTED$}\"; the table has {}",
        listed(headers)
    );
    violation(
        &member("columns", name),
        ViolationCode::UnknownReference,
        message,
    )
}

fn unknown_name(
    path: &str,
    name: &str,
    variables: &Variables,
    fields: &FieldNames<'_>,
) -> Violation {
    let mut names = Vec::new();
    for variable in variables.0.iter() {
        match &variable.kind {
            Kind::List(own) => names.extend(own.names().filter(|name| fields.contains(name))),
            _ => names.push(variable.name.as_str()),
        }
    }
    unknown(
        path,
        ViolationCode::UnknownField,
        "variable or field",
        name,
        names.into_iter(),
    )
}

/// JSON rows with a key for each mapped name.
pub(super) fn with_keys(
    rows: &Packed<Value>,
    options: &RowOptions,
    variables: &Variables,
) -> Result<Packed<Value>, Vec<Violation>> {
    let keys = keys_of(rows)?;
    let fields = options
        .group_by
        .as_ref()
        .map(|_| FieldNames::of(variables))
        .unwrap_or_default();
    let mapped = Mapped::new(&options.columns, &keys, variables, &fields)?;
    let mut result = Packed::<Value>::default();
    for mut row in rows.iter() {
        let added = Vec::from_iter(mapped.sources.iter().filter_map(|(name, source)| {
            Some((
                mapped.headers[*name].clone(),
                row.get(&keys[*source])?.clone(),
            ))
        }));
        if let Value::Object(values) = &mut row {
            values.retain(|key, _| {
                !keys
                    .binary_search(key)
                    .is_ok_and(|index| mapped.replaced.contains(&index))
            });
            values.extend(added);
        }
        result.push(&row);
    }
    Ok(result)
}

/// Headers for a message.
pub(super) fn listed(headers: &[String]) -> String {
    let mut quoted = Vec::from_iter(
        headers
            .iter()
            .take(MAX_LISTED)
            .map(|header| format!("{:?}", format!("{header:.MAX_QUOTED$}"))),
    );
    quoted.extend((headers.len() > MAX_LISTED).then(|| "…".to_owned()));
    quoted.join(", ")
}

/// The fields that no column of their list's table fills. Whether that matters shows only when the render is validated.
#[derive(Debug, Clone, Default)]
pub struct UnfilledFields(pub(super) BTreeMap<String, String>);

impl UnfilledFields {
    pub(super) fn add(
        &mut self,
        list: &Variable,
        fields: &Variables,
        items: &Value,
        headers: &[String],
    ) {
        for name in fields.names() {
            if items
                .as_array()
                .into_iter()
                .flatten()
                .all(|item| item[name].is_null())
            {
                let message = format!(
                    "the template requires {name}, but no column fills it; the table has {}. Choose one with \"columns\": \
                     {{\"{name}\": \"COLUMN\"}} beside csv, or with --column {name}=COLUMN",
                    listed(headers)
                );
                self.0
                    .insert(format!("values.{}.{name}", list.name), message);
            }
        }
    }

    /// Adds those of other lists.
    pub fn extend(&mut self, other: Self) {
        self.0.extend(other.0);
    }

    /// Replaces the violations of each such field by one that lists the columns.
    pub fn explain(&self, mut violations: Vec<Violation>) -> Vec<Violation> {
        let mut explained = BTreeSet::new();
        violations.retain_mut(|violation| match self.0.get(&unindexed(&violation.path)) {
            Some(message) if violation.code == ViolationCode::Required => {
                violation.message.clone_from(message);
                explained.insert(message)
            }
            _ => true,
        });
        violations
    }
}
