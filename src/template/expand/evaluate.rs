//! Expressions during an expansion: their cache, stand-ins and violations.

use std::collections::HashMap;
use std::sync::Arc;

use framelane_composition::{Violation, ViolationCode};
use minijinja::machinery::ast::Expr;

use super::Expansion;
use crate::expression::{Context, Expression, Input, Item, parse, to_json};
use crate::origins::{Copied, ValuePath};
use crate::record::Datum;
use crate::scope::{Provenance, Scope};
use crate::variables::{Kind, is_name};

/// The memory of a template's cached expressions. Further ones are compiled at each use.
const MAX_CACHE_BYTES: usize = 16 << 20;

/// A template's compiled expressions.
#[derive(Debug, Clone, Default)]
pub(crate) struct Expressions {
    /// By the key of their scope and by their source.
    cached: HashMap<(Option<u64>, String), Arc<Expression>>,
    bytes: usize,
}

/// The result of a placeholder's expression.
pub(super) struct Computed {
    pub(super) kind: Kind,
    pub(super) value: Datum,
    pub(super) provenance: Provenance,
}

impl Expansion<'_> {
    pub(super) fn scope(&self) -> Scope<'_> {
        Scope {
            variables: &self.values.variables,
            innermost: self.bindings.as_deref(),
        }
    }

    pub(super) fn holds(&mut self, source: &str, path: &str) -> Option<bool> {
        let expression = self.compile(source, path)?;
        match self.evaluate(&expression, path) {
            Ok(value) => Some(value.is_true()),
            Err(_) if self.provenance(&expression).is_sampled => None,
            Err(error) => self.fail(error, source, path),
        }
    }

    pub(super) fn compute(&mut self, source: &str, path: &str) -> Option<Computed> {
        let expression = self.compile(source, path)?;
        let kind = match expression.kind.clone() {
            Ok(kind) => kind,
            Err(error) => return self.fail(error, source, path),
        };
        self.lint_plural_forms(&expression, path);
        let provenance = self.provenance(&expression);
        let value = match self
            .evaluate(&expression, path)
            .map(|value| to_json(&value))
        {
            // Samples are all alike: `end - start` is 0, `rows[1]` is null, and no text is a date.
            Ok(value)
                if provenance.is_sampled && (value.is_null() || value == 0 || value == "") =>
            {
                kind.sample()
            }
            Ok(value) => Datum::from_scalar(&value),
            Err(_) if provenance.is_sampled => kind.sample(),
            // The condition may be what guards this expression.
            Err(_) if self.is_dropping => Datum::from_scalar(&0.into()),
            Err(error) => return self.fail(error, source, path),
        };
        Some(Computed {
            kind,
            value,
            provenance,
        })
    }

    /// The value of the item's field that `source` reads, as in `rows[0].price`, with its notation.
    pub(super) fn field_value(&mut self, source: &str, path: &str) -> Option<Datum> {
        let (owner, field) = source.rsplit_once('.')?;
        let is_field = is_name(field) && matches!(parse(source), Ok(Expr::GetAttr(_)));
        (is_field && owner.trim() != "loop").then_some(())?;
        let owner = self.compile(owner, path)?;
        let item = self.evaluate(&owner, path).ok()?;
        let (_, value) = item.downcast_object_ref::<Item>()?.record.get(field)?;
        Some(value.clone())
    }

    pub(super) fn compile(&mut self, source: &str, path: &str) -> Option<Arc<Expression>> {
        let expression = self.cached(source, path)?;
        match self.require_known_canvas(&expression) {
            Ok(()) => Some(expression),
            Err(error) => self.fail(error, source, path),
        }
    }

    fn cached(&mut self, source: &str, path: &str) -> Option<Arc<Expression>> {
        let key = (self.scope().key(), source.to_owned());
        if let Some(expression) = self.expressions.cached.get(&key) {
            return Some(Arc::clone(expression));
        }
        match Expression::compile(source, self.scope()).map(Arc::new) {
            Ok(expression) => {
                if self.expressions.bytes < MAX_CACHE_BYTES {
                    let expressions = self.expressions.to_mut();
                    expressions.bytes += expression.memory();
                    expressions.cached.insert(key, Arc::clone(&expression));
                }
                Some(expression)
            }
            Err(error) => self.fail(error, source, path),
        }
    }

    pub(super) fn evaluate(
        &mut self,
        expression: &Expression,
        path: &str,
    ) -> Result<minijinja::Value, Violation> {
        let context = self
            .context
            .get_or_insert_with(|| Context::new(self.values, Arc::clone(&self.calendar)));
        let result = expression.evaluate(
            context.within(self.bindings.clone()),
            self.max_items,
            &mut self.fuel,
        );
        self.report_finding(path);
        result
    }

    pub(super) fn provenance(&self, expression: &Expression) -> Provenance {
        let mut result = Provenance::default();
        let inputs = &expression.inputs;
        for input in inputs.iter().filter_map(|input| self.provenance_of(input)) {
            result.include(input, inputs.len() == 1);
        }
        result.is_scaled = expression.scales.unwrap_or(result.is_scaled);
        result
    }

    pub(super) fn provenance_of(&self, input: &Input) -> Option<Provenance> {
        let scope = self.scope();
        Some(match input {
            Input::Variable(name) => Provenance {
                source: Some(ValuePath::Variable(name.clone())),
                is_sampled: self.sampled.contains(&name.as_str()),
                ..Provenance::default()
            },
            Input::Parameter(name) => scope.parameter(name)?.argument.provenance.clone(),
            Input::Field { owner, name } => {
                let binding = scope.get(owner)?;
                let mut provenance = binding.bound.provenance.clone();
                if binding.repeat().is_some() {
                    provenance.source = Some(ValuePath::Field {
                        level: provenance.level,
                        name: name.clone(),
                    });
                }
                provenance
            }
            Input::Binding(name) => scope.get(name)?.bound.provenance.clone(),
            Input::Loop => scope.aliases().next()?.bound.provenance.clone(),
        })
    }

    pub(super) fn fail<T>(&mut self, mut error: Violation, source: &str, path: &str) -> Option<T> {
        // The message of an unknown name quotes it.
        if error.code != ViolationCode::UnknownReference {
            let copy = self.copy.filter(|_| !self.keeps_all);
            let item = match self.origins.repeats(copy).next() {
                Some(Copied {
                    item_path: Some(path),
                    ..
                }) => format!(" for {path}"),
                Some(Copied { index, .. }) => format!(" for copy {}", index + 1),
                None => String::new(),
            };
            error.message = format!("{{{{ {source:.100} }}}}{item}: {}", error.message);
        }
        error.path = path.to_owned();
        self.errors.push(error);
        None
    }
}
