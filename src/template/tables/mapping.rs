//! `columns`: which column of a table, or which expression, fills a variable or a list's field, where the header does not say so.

use std::collections::{BTreeMap, BTreeSet};

use framelane_composition::{Violation, ViolationCode, member};
use serde_json::Value;

use super::cells::{find, loose_target};
use super::formulas::{Formulas, MAX_PLACEHOLDERS};
use super::item_columns::{FieldNames, canonical};
use super::order_keys;
use crate::expression::{Purpose, headers_named};
use crate::fields::{unknown, violation};
use crate::placeholders::{Part, parts, unbraced};
use crate::slips::unindexed;
use crate::variables::{Kind, Variable, Variables};

const MAX_NAMES: usize = 200;
/// Each name gets a copy of its column's cells.
const MAX_NAMES_PER_COLUMN: usize = 4;
/// The columns that a message lists, and the characters of each.
const MAX_LISTED: usize = 60;
const MAX_QUOTED: usize = 64;

/// How the rows of a batch are read.
#[derive(Debug, Clone, Default)]
pub struct RowOptions {
    /// The column whose equal values make one row.
    pub group_by: Option<String>,
    /// For each variable or field, the header of its column, or a text with placeholders.
    pub columns: BTreeMap<String, String>,
    /// `where`: the expression that selects input rows.
    pub condition: Option<String>,
    /// The columns or expressions that order the selected rows, between commas. Each may end with `asc` or `desc`.
    pub order_by: Option<String>,
    /// The number of those rows to keep, or of their groups.
    pub limit: Option<usize>,
    /// The header's row as a spreadsheet shows it, instead of the row that names the most variables.
    pub header_row: Option<usize>,
    /// The URL of each local file that a cell names.
    pub files: BTreeMap<String, String>,
    /// Whether the reading lists those cells.
    pub lists_local_files: bool,
}

impl RowOptions {
    /// Options with these fields.
    pub fn new(group_by: Option<&str>, columns: BTreeMap<String, String>) -> Self {
        Self {
            group_by: group_by.map(str::to_owned),
            columns,
            ..Self::default()
        }
    }

    /// Whether `group_by` or a value of `columns` is this header, in any spelling.
    pub fn names_column(&self, header: &str) -> bool {
        let header = canonical(header);
        let mut columns = self.columns.values().chain(&self.group_by);
        columns.any(|column| !column.contains("{{") && canonical(column) == header)
    }

    /// The condition that holds where both do.
    pub fn conjunction(first: &str, second: &str) -> String {
        format!("({}) and ({})", unbraced(first), unbraced(second))
    }

    pub(super) fn is_plain(&self) -> bool {
        self.columns.is_empty() && !self.selects()
    }

    /// Whether only some input rows are kept, or in another order.
    pub(super) fn selects(&self) -> bool {
        self.condition.is_some() || self.order_by.is_some() || self.limit.is_some()
    }

    /// The canonical form of all that may be the header of a column.
    pub(super) fn spellings(&self) -> BTreeSet<String> {
        let texts = self.columns.values().take(MAX_NAMES);
        let placeholders =
            texts
                .clone()
                .flat_map(|text| parts(text))
                .filter_map(|part| match part {
                    Part::Placeholder(source) => Some(source),
                    _ => None,
                });
        let keys = || {
            self.order_by
                .iter()
                .flat_map(|text| order_keys::candidates(text))
        };
        let sources = self
            .condition
            .as_deref()
            .map(unbraced)
            .into_iter()
            .chain(placeholders)
            .take(MAX_PLACEHOLDERS);
        let named = sources.chain(keys()).flat_map(headers_named);
        named
            .chain(texts.cloned())
            .chain(keys().map(str::to_owned))
            .map(|name| canonical(&name))
            .collect()
    }
}

/// A header with the mapped names appended, as if each had a column.
pub(super) struct Mapped {
    /// Those that must not match a variable are empty.
    pub(super) headers: Vec<String>,
    /// The real column of each appended name that is not computed.
    pub(super) sources: BTreeMap<usize, usize>,
    /// The columns whose own variable is filled from elsewhere.
    pub(super) replaced: BTreeSet<usize>,
    /// The columns that a mapping or an expression reads.
    pub(super) read: BTreeSet<usize>,
    /// The appended names that fill a whole list.
    pub(super) lists: BTreeSet<usize>,
}

impl Mapped {
    /// Adds the expressions of `options` to `formulas`.
    pub(super) fn new(
        options: &RowOptions,
        headers: &[String],
        variables: &Variables,
        fields: &FieldNames<'_>,
        formulas: &mut Formulas,
    ) -> Result<Self, Violation> {
        let mut mapped = Self {
            headers: headers.to_vec(),
            sources: BTreeMap::new(),
            replaced: BTreeSet::new(),
            read: BTreeSet::new(),
            lists: BTreeSet::new(),
        };
        if options.is_plain() {
            return Ok(mapped);
        }
        if let Some(condition) = &options.condition {
            formulas.set_condition(condition)?;
        }
        if options.limit == Some(0) {
            return Err(violation(
                "limit",
                ViolationCode::Range,
                "must be at least 1",
            ));
        }
        formulas.set_ranking(options)?;
        let is_json = formulas.scope.shapes.is_some();
        let scalar_of = |header: &str| {
            loose_target(variables, header)
                .map(|target| target.path())
                .or_else(|| fields.path_of(header))
        };
        // With a row per item, CSV fills a list by its fields.
        let fills_lists = is_json || fields.is_empty();
        let filled_by = |header: &str| {
            scalar_of(header).or_else(|| {
                Some(member(
                    "values",
                    &find(variables, header).filter(|_| fills_lists)?.name,
                ))
            })
        };
        let mut filled = BTreeSet::new();
        for (name, column) in &options.columns {
            let path = member("columns", name);
            let target =
                filled_by(name).ok_or_else(|| unknown_name(&path, name, variables, fields))?;
            let purpose = scalar_of(name).map_or(Purpose::List, |_| Purpose::Scalar);
            let index = mapped.headers.len();
            let source = formulas.scope.find(column);
            let copies = mapped
                .sources
                .values()
                .filter(|other| Some(**other) == source)
                .count();
            if options.columns.len() > MAX_NAMES || copies == MAX_NAMES_PER_COLUMN {
                let message = format!(
                    "columns maps at most {MAX_NAMES} names, and {MAX_NAMES_PER_COLUMN} to one column"
                );
                return Err(violation(&path, ViolationCode::LimitExceeded, message));
            }
            if let Some(source) = source {
                mapped.sources.insert(index, source);
            } else if column.contains("{{") {
                formulas.add_column(index, column, &path, &target, purpose)?;
            } else if is_json && column.contains(['.', '[']) {
                let added =
                    formulas.add_column(index, &nested_key(column), &path, &target, purpose);
                added.map_err(without_position)?;
            } else {
                let mut error = unknown_column(&path, column, headers);
                if column.contains(['|', '*', '/', '+', '~']) {
                    error.message += "; an expression needs {{ }} around it";
                }
                return Err(error);
            }
            mapped
                .lists
                .extend((purpose == Purpose::List).then_some(index));
            filled.insert(target);
            mapped.headers.push(name.clone());
        }
        mapped.read = mapped
            .sources
            .values()
            .chain(&formulas.scope.read)
            .copied()
            .collect();
        for &index in &mapped.read {
            // It is no misspelling of another name.
            if filled_by(&headers[index]).is_none() && !fields.contains(&headers[index]) {
                mapped.headers[index].clear();
            }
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

/// The steps of a path such as `item.images[0]` or `item.images.0`.
pub(super) fn steps(path: &str) -> impl Iterator<Item = &str> {
    path.split(['.', '[', ']']).filter(|step| !step.is_empty())
}

/// The placeholder that follows such a path.
fn nested_key(path: &str) -> String {
    let subscript = |step: &str| {
        format!(
            "[{}]",
            step.parse::<i32>()
                .map_or_else(|_| Value::from(step), Value::from)
        )
    };
    format!(
        "{{{{ row{} }}}}",
        steps(path).map(subscript).collect::<String>()
    )
}

/// For an expression that the user has not written.
fn without_position(mut error: Violation) -> Violation {
    if let Some((_, reason)) = error.message.split_once(": ") {
        error.message = reason.to_owned();
    }
    error
}

pub(crate) fn unknown_column(path: &str, column: &str, headers: &[String]) -> Violation {
    let message = format!(
        "unknown column \"{column:.MAX_QUOTED$}\"; the table has {}",
        listed(headers)
    );
    violation(path, ViolationCode::UnknownReference, message)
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
pub struct UnfilledFields(pub(crate) BTreeMap<String, String>);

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
                     {{\"{name}\": \"COLUMN\"}} beside the table, or with --column {name}=COLUMN",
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
