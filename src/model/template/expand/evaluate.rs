//! Expressions during an expansion: their cache, stand-ins and violations.

use std::collections::HashMap;
use std::sync::Arc;

use super::Expansion;
use super::substitute::ValuePath;
use crate::composition::{Violation, ViolationCode};
use crate::template::expression::{Context, Expression, Input, to_json};
use crate::template::record::Datum;
use crate::template::scope::Scope;
use crate::template::variables::Kind;

/// The memory of a template's cached expressions. Further ones are compiled at each use.
const MAX_CACHE_BYTES: usize = 16 << 20;

/// A template's compiled expressions.
#[derive(Debug, Clone, Default)]
pub(in crate::template) struct Expressions {
    /// By the list and alias of their repeat and by their source.
    cached: HashMap<[String; 3], Arc<Expression>>,
    bytes: usize,
}

/// The result of a placeholder's expression.
pub(super) struct Computed {
    pub(super) kind: Kind,
    pub(super) value: Datum,
    /// The path of the value to blame if the result is invalid.
    pub(super) source: Option<ValuePath>,
    pub(super) varies_by_copy: bool,
}

impl<'a> Expansion<'a> {
    pub(super) fn scope(&self) -> Scope<'a> {
        Scope {
            variables: &self.values.variables,
            repeat: self.repeat,
        }
    }

    pub(super) fn holds(&mut self, source: &str, path: &str) -> Option<bool> {
        let expression = self.compile(source, path)?;
        match self.evaluate(&expression) {
            Ok(value) => Some(value.is_true()),
            Err(_) if self.sampled_input(&expression).is_some() => None,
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
        let sampled = self.sampled_input(&expression);
        let value = match self.evaluate(&expression).map(|value| to_json(&value)) {
            // Samples are all alike: `end - start` is 0, `rows[1]` is null, and no text is a date.
            Ok(value) if sampled.is_some() && (value.is_null() || value == 0 || value == "") => {
                kind.sample()
            }
            Ok(value) => Datum::from_scalar(&value),
            Err(_) if sampled.is_some() => kind.sample(),
            // The condition may be what guards this expression.
            Err(_) if self.is_dropping => Datum::Number(0.into()),
            Err(error) => return self.fail(error, source, path),
        };
        let inputs = &expression.inputs;
        let blamed = sampled.or(inputs
            .first()
            .filter(|input| inputs.len() == 1 && **input != Input::Repeat));
        Some(Computed {
            kind,
            value,
            source: blamed.and_then(|input| self.path_of(input)),
            varies_by_copy: inputs
                .iter()
                .any(|input| !matches!(input, Input::Variable(_))),
        })
    }

    fn compile(&mut self, source: &str, path: &str) -> Option<Arc<Expression>> {
        let key = self
            .repeat
            .map_or(["", "", source], |repeat| {
                [repeat.list, repeat.alias, source]
            })
            .map(str::to_owned);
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

    fn evaluate(&mut self, expression: &Expression) -> Result<minijinja::Value, Violation> {
        let context = self
            .context
            .get_or_insert_with(|| Context::new(self.values, self.locale.clone()));
        expression.evaluate(context.within(self.repeat), &mut self.fuel)
    }

    /// An input whose value is only a stand-in.
    fn sampled_input<'e>(&self, expression: &'e Expression) -> Option<&'e Input> {
        expression.inputs.iter().find(|input| match input {
            Input::Variable(name) => self.sampled.contains(&name.as_str()),
            _ => self
                .repeat
                .is_some_and(|repeat| self.sampled.contains(&repeat.list)),
        })
    }

    fn path_of(&self, input: &Input) -> Option<ValuePath> {
        Some(match input {
            Input::Variable(name) => ValuePath::variable(name),
            Input::Field(name) => ValuePath::field(self.repeat?.list, name),
            Input::Repeat => ValuePath::item(self.repeat?.list),
        })
    }

    fn fail<T>(&mut self, mut error: Violation, source: &str, path: &str) -> Option<T> {
        // The message of an unknown name quotes it.
        if error.code != ViolationCode::UnknownReference {
            let item = self.path_of(&Input::Repeat).filter(|_| !self.keeps_all);
            let item = item.map_or_else(String::new, |item| {
                format!(" for {}", item.in_copy(self.copy()))
            });
            error.message = format!("{{{{ {source:.100} }}}}{item}: {}", error.message);
        }
        if error.code == ViolationCode::Type && (source.starts_with("- ") || source.ends_with('-'))
        {
            error.message += "; Jinja's {{- and -}} are not supported";
        }
        error.path = path.to_owned();
        self.errors.push(error);
        None
    }
}
