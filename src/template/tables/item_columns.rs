//! The columns of a table with a row per item: `price` or `days.price` fills that field of the list `days`.

use std::collections::btree_map::Entry;
use std::collections::{BTreeMap, BTreeSet};

use framelane_composition::{Violation, ViolationCode};

use super::cells::{is_near, loose_target, normalised, undecorated};
use super::mapping::{Mapped, listed};
use crate::fields::{unknown, violation};
use crate::variables::{Kind, Variables};

/// Other columns or keys that are compared with a list's fields.
pub(super) const MAX_OTHER_KEYS: usize = 200;

#[derive(Clone, Copy)]
pub(super) struct ListField<'a> {
    pub(super) list: &'a str,
    pub(super) fields: &'a Variables,
    pub(super) name: &'a str,
}

/// A header without the differences in spelling that are ignored.
pub(crate) fn canonical(header: &str) -> String {
    normalised(&undecorated(header)).replace(['.', '/'], "_")
}

/// The fields of all lists, by canonical header.
#[derive(Default)]
pub(super) struct FieldNames<'a> {
    own: BTreeMap<String, Vec<ListField<'a>>>,
    /// Each with its position among its field's aliases.
    aliases: BTreeMap<String, Vec<(usize, ListField<'a>)>>,
}

impl<'a> FieldNames<'a> {
    pub(super) fn of(variables: &'a Variables) -> Self {
        let mut names = Self::default();
        for variable in variables.0.iter() {
            let Kind::List(fields) = &variable.kind else {
                continue;
            };
            let list = variable.name.as_str();
            for declared in fields.0.iter() {
                let name = declared.name.as_str();
                let field = ListField { list, fields, name };
                for header in [canonical(name), canonical(&format!("{list}.{name}"))] {
                    names.own.entry(header).or_default().push(field);
                }
                for (rank, alias) in declared.aliases.iter().enumerate() {
                    names
                        .aliases
                        .entry(canonical(alias))
                        .or_default()
                        .push((rank, field));
                }
            }
        }
        names
    }

    pub(super) fn is_empty(&self) -> bool {
        self.own.is_empty()
    }

    pub(super) fn contains(&self, header: &str) -> bool {
        if self.own.is_empty() {
            return false;
        }
        let header = canonical(header);
        self.own.contains_key(&header) || self.aliases.contains_key(&header)
    }

    /// The field that `header` is the own name of, such as `values.days[0].price`.
    pub(super) fn path_of(&self, header: &str) -> Option<String> {
        let field = self.own.get(&canonical(header))?.first()?;
        Some(format!("values.{}[0].{}", field.list, field.name))
    }

    /// The fields that `headers` name. A variable takes precedence over a field of the same name.
    pub(super) fn columns(
        &self,
        variables: &Variables,
        headers: &[String],
    ) -> Result<ItemColumns<'a>, Vec<Violation>> {
        let conflict = |message: String| vec![violation("rows", ViolationCode::Conflict, message)];
        let mut columns = ItemColumns::default();
        let mut taken = BTreeMap::new();
        for (index, header) in headers.iter().enumerate() {
            if loose_target(variables, header).is_some() {
                continue;
            }
            match self.own.get(&canonical(header)).map(Vec::as_slice) {
                Some([field]) => {
                    if let Some(other) = taken.insert((field.list, field.name), header) {
                        return Err(conflict(format!(
                            "the columns {other:?} and {header:?} name the same field"
                        )));
                    }
                    columns.fields.insert(index, *field);
                    columns.lists.insert(field.list, field.fields);
                }
                Some([one, other, ..]) => {
                    return Err(conflict(format!(
                        "the column {header:?} fits two lists; name it {}.{} or {}.{}",
                        one.list, one.name, other.list, other.name
                    )));
                }
                _ if columns.others.len() < MAX_OTHER_KEYS => _ = columns.others.insert(index),
                _ => {}
            }
        }
        let mut aliased = Vec::new();
        for &index in &columns.others {
            // An alias of two fields selects neither.
            if let Some([(rank, field)]) = self
                .aliases
                .get(&canonical(&headers[index]))
                .map(Vec::as_slice)
            {
                aliased.push((*rank, index, *field));
            }
        }
        aliased.sort_by_key(|(rank, ..)| *rank);
        for (_, index, field) in aliased {
            if let Entry::Vacant(entry) = taken.entry((field.list, field.name)) {
                entry.insert(&headers[index]);
                columns.others.remove(&index);
                columns.fields.insert(index, field);
                columns.lists.insert(field.list, field.fields);
            }
        }
        if columns.fields.is_empty() {
            let message = format!(
                "no column names a field of a list, as `price` or `days.price` would; map one of {}",
                listed(headers)
            );
            return Err(vec![violation("rows", ViolationCode::Required, message)]);
        }
        for (&list, fields) in &columns.lists {
            let absent = fields
                .names()
                .filter(|name| !taken.contains_key(&(list, *name)));
            for &index in &columns.others {
                let header = &headers[index];
                if absent.clone().any(|name| is_near(header, name)) {
                    let code = ViolationCode::UnknownField;
                    return Err(vec![unknown("rows", code, "list field", header, absent)]);
                }
            }
        }
        Ok(columns)
    }
}

#[derive(Default)]
pub(super) struct ItemColumns<'a> {
    /// By the column's index.
    pub(super) fields: BTreeMap<usize, ListField<'a>>,
    /// The lists that they fill, with their fields.
    pub(super) lists: BTreeMap<&'a str, &'a Variables>,
    /// The first columns that name neither a field nor a variable.
    pub(super) others: BTreeSet<usize>,
}

impl ItemColumns<'_> {
    /// `headers` as those of rows whose lists have one item: `price` becomes `days.1.price`.
    pub(super) fn numbered(&self, headers: &[String]) -> Vec<String> {
        let mut headers = headers.to_vec();
        for (&index, field) in &self.fields {
            headers[index] = format!("{}.1.{}", field.list, field.name);
        }
        headers
    }

    /// Moves the mapped fields to their real columns, which are no longer among the others.
    pub(super) fn follow(&mut self, mapped: &Mapped) {
        for (name, source) in &mapped.sources {
            if let Some(&field) = self.fields.get(name) {
                self.fields.entry(*source).or_insert(field);
            }
        }
        self.others
            .retain(|index| !mapped.replaced.contains(index) && !mapped.read.contains(index));
    }

    /// Replaces the `[0]` of that item in a path.
    pub(super) fn reindex(&self, path: &mut String, index: &str) {
        for list in self.lists.keys() {
            *path = path.replacen(&format!(".{list}[0]"), &format!(".{list}{index}"), 1);
        }
    }
}
