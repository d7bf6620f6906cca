//! The names that a placeholder or condition can use: the variables, and a chain of bindings from `repeat`, `let` and `use`.

use std::sync::Arc;

use framelane_composition::{Violation, ViolationCode};

use super::expression::Type;
use super::fields::unknown;
use super::origins::ValuePath;
use super::record::{Datum, Record};
use super::variables::{Variable, Variables};

pub(super) const MAX_LETS: usize = 100;
pub(super) const MAX_REPEAT_LEVELS: usize = 4;
/// With `canvas` and the parameters of a use.
pub(super) const MAX_BINDINGS: usize = MAX_LETS + MAX_REPEAT_LEVELS + 2;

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
    /// Whether it is a product or a quotient that `round` has not been applied to.
    pub(super) is_scaled: bool,
}

impl Provenance {
    /// Adds an input. The result is blamed on its first input that is a stand-in, or else on its only one.
    pub(super) fn include(&mut self, input: Self, is_only: bool) {
        self.level = self.level.max(input.level);
        self.is_scaled |= input.is_scaled;
        if !self.is_sampled && (input.is_sampled || is_only) {
            self.is_sampled = input.is_sampled;
            self.source = input.source;
        }
    }
}

/// What is known about the value that a use gives a parameter.
#[derive(Debug, Clone, Default)]
pub(super) struct Argument {
    pub(super) provenance: Provenance,
    /// Whether it is a required text that is blank.
    pub(super) is_blank_required: bool,
}

/// The parameters of a definition in one use.
#[derive(Debug)]
pub(super) struct Parameters {
    pub(super) record: Arc<Record>,
    /// In the order of the record's variables.
    pub(super) arguments: Vec<Argument>,
}

/// One of them.
pub(super) struct Parameter<'a> {
    /// The binding that holds them all.
    pub(super) binding: &'a Binding,
    pub(super) variable: &'a Variable,
    pub(super) value: &'a Datum,
    pub(super) argument: &'a Argument,
}

#[derive(Debug)]
pub(super) enum Binder {
    Canvas,
    /// The start of a definition. The bindings around it are those of the composition.
    Use(Parameters),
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

/// A repeat's alias, a name of a `let`, `canvas`, or the parameters of a use.
#[derive(Debug)]
pub(super) struct Binding {
    pub(super) name: String,
    pub(super) binder: Binder,
    pub(super) bound: Bound,
    /// The number of outer bindings.
    pub(super) slot: usize,
    /// A hash of the definitions up to this one. They decide all names and types.
    pub(super) key: u64,
    /// Whether it is in a definition, whose names may hide those of the composition.
    pub(super) is_in_definition: bool,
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
            Binder::Let { .. } | Binder::Canvas | Binder::Use(_) => None,
        }
    }

    /// The parameter `name`, if this binding starts a definition that has it.
    fn parameter(&self, name: &str) -> Option<Parameter<'_>> {
        let Binder::Use(Parameters { record, arguments }) = &self.binder else {
            return None;
        };
        let index = record.variables.names().position(|known| known == name)?;
        let (variable, value) = record.at(index);
        Some(Parameter {
            binding: self,
            variable,
            value,
            argument: arguments.get(index)?,
        })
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

    pub(super) fn is_in_definition(self) -> bool {
        self.innermost
            .is_some_and(|binding| binding.is_in_definition)
    }

    /// The bindings of the definition that it is in, from the innermost to its parameters.
    fn own(self) -> impl Iterator<Item = &'a Binding> {
        self.bindings()
            .take_while(|binding| binding.is_in_definition)
    }

    pub(super) fn parameter(self, name: &str) -> Option<Parameter<'a>> {
        self.own().last()?.parameter(name)
    }

    /// The template's variable `name`, unless a definition hides it. The alias of an item does not: it has fields.
    pub(super) fn variable(self, name: &str) -> Option<&'a Variable> {
        let hides = |binding: &Binding| {
            let is_item = binding.repeat().is_some() && matches!(binding.bound.ty, Type::Item(_));
            binding.name == name && !is_item || binding.parameter(name).is_some()
        };
        self.variables.get(name).filter(|_| !self.own().any(hides))
    }

    /// The binding `name`, unless a parameter hides it.
    pub(super) fn get(self, name: &str) -> Option<&'a Binding> {
        let mut visible = self
            .bindings()
            .take_while(|binding| binding.parameter(name).is_none());
        visible.find(|binding| binding.name == name)
    }

    /// Whether a value may be a date.
    pub(super) fn has_dates(self) -> bool {
        let has_dates = |binding: &Binding| matches!(&binding.binder, Binder::Use(parameters) if parameters.record.variables.has_dates());
        self.variables.has_dates() || self.own().any(has_dates)
    }

    /// An expression compiles alike in scopes with one key.
    pub(super) fn key(self) -> Option<u64> {
        self.innermost.map(|binding| binding.key)
    }

    /// The violation for a `name` or `alias.field` that is not declared.
    pub(super) fn unknown(self, name: &str, path: &str) -> Violation {
        let mut names: Vec<String> = self.variables.names().map(str::to_owned).collect();
        for binding in self.bindings() {
            let own = &binding.name;
            match (&binding.binder, &binding.bound.ty) {
                (Binder::Use(parameters), _) => {
                    names.extend(parameters.record.variables.names().map(str::to_owned));
                }
                (_, Type::Item(fields)) => {
                    names.extend(fields.names().map(|field| format!("{own}.{field}")));
                }
                _ => names.push(own.clone()),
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
