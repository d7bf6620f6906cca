//! The names that a placeholder or condition can use.

use std::sync::Arc;

use super::fields::unknown;
use super::record::Record;
use super::variables::Variables;
use crate::composition::{Violation, ViolationCode};

/// The repeat that is being expanded.
#[derive(Clone, Copy)]
pub(super) struct Repeat<'a> {
    pub(super) list: &'a str,
    pub(super) alias: &'a str,
    pub(super) fields: &'a Variables,
    pub(super) items: &'a [Arc<Record>],
    pub(super) index: usize,
}

#[derive(Clone, Copy)]
pub(super) struct Scope<'a> {
    pub(super) variables: &'a Variables,
    pub(super) repeat: Option<Repeat<'a>>,
}

impl Scope<'_> {
    /// The violation for a `name` or `alias.field` that is not declared.
    pub(super) fn unknown(&self, name: &str, path: &str) -> Violation {
        let mut names: Vec<String> = self.variables.names().map(str::to_owned).collect();
        if let Some(Repeat { alias, fields, .. }) = self.repeat {
            names.extend(fields.names().map(|field| format!("{alias}.{field}")));
        }
        unknown(
            path,
            ViolationCode::UnknownReference,
            "variable",
            name,
            names.iter().map(String::as_str),
        )
    }
}
