//! The names that a placeholder or condition can use: the variables, and a chain of bindings from `repeat` and `let`.

use std::sync::Arc;

use super::expression::Type;
use super::fields::unknown;
use super::origins::ValuePath;
use super::variables::Variables;
use crate::composition::{Violation, ViolationCode};

pub(super) const MAX_LETS: usize = 100;
pub(super) const MAX_REPEAT_LEVELS: usize = 4;

/// The copy that a repeat is at.
#[derive(Debug, Clone, Copy)]
pub(super) struct Loop {
    pub(super) index: usize,
    pub(super) length: usize,
}

/// What a result depends on.
#[derive(Debug, Clone, Default)]
pub(super) struct Provenance {
    /// The value to blame if the result is invalid.
    pub(super) source: Option<ValuePath>,
    /// Whether an input is only a stand-in.
    pub(super) is_sampled: bool,
    /// The level of the innermost repeat that it varies with, from 1; 0 for none.
    pub(super) level: usize,
}

#[derive(Debug)]
pub(super) enum Binder {
    Repeat(Loop),
    Let {
        /// The value that it only renames.
        renamed: Option<ValuePath>,
    },
}

/// An evaluated expression.
#[derive(Debug, Clone)]
pub(super) struct Bound {
    pub(super) ty: Type<'static>,
    pub(super) value: minijinja::Value,
    pub(super) provenance: Provenance,
    /// The memory of this value and of all those in scope.
    pub(super) total_bytes: usize,
}

/// A repeat's alias, or a name of a `let`.
#[derive(Debug)]
pub(super) struct Binding {
    pub(super) name: String,
    pub(super) binder: Binder,
    pub(super) bound: Bound,
    /// The number of outer bindings.
    pub(super) slot: usize,
    /// A hash of the definitions up to this one. They decide all names and types.
    pub(super) key: u64,
    pub(super) outer: Option<Arc<Self>>,
}

impl Binding {
    /// This binding, and then the outer ones.
    pub(super) fn chain(&self) -> impl Iterator<Item = &Self> {
        std::iter::successors(Some(self), |binding| binding.outer.as_deref())
    }

    pub(super) fn repeat(&self) -> Option<Loop> {
        match self.binder {
            Binder::Repeat(position) => Some(position),
            Binder::Let { .. } => None,
        }
    }
}

#[derive(Clone, Copy)]
pub(super) struct Scope<'a> {
    pub(super) variables: &'a Variables,
    pub(super) innermost: Option<&'a Binding>,
}

impl<'a> Scope<'a> {
    /// Innermost first.
    pub(super) fn bindings(self) -> impl Iterator<Item = &'a Binding> {
        self.innermost.into_iter().flat_map(Binding::chain)
    }

    /// The aliases of the enclosing repeats, innermost first.
    pub(super) fn aliases(self) -> impl Iterator<Item = &'a Binding> {
        self.bindings().filter(|binding| binding.repeat().is_some())
    }

    /// The number of enclosing repeats.
    pub(super) fn level(self) -> usize {
        self.aliases().count()
    }

    pub(super) fn get(self, name: &str) -> Option<&'a Binding> {
        self.bindings().find(|binding| binding.name == name)
    }

    /// An expression compiles alike in scopes with one key.
    pub(super) fn key(self) -> Option<u64> {
        self.innermost.map(|binding| binding.key)
    }

    /// The violation for a `name` or `alias.field` that is not declared.
    pub(super) fn unknown(self, name: &str, path: &str) -> Violation {
        let mut names: Vec<String> = self.variables.names().map(str::to_owned).collect();
        for Binding { name, bound, .. } in self.bindings() {
            match &bound.ty {
                Type::Item(fields) => {
                    names.extend(fields.names().map(|field| format!("{name}.{field}")));
                }
                _ => names.push(name.clone()),
            }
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
