//! Jinja expressions. `minijinja` parses and runs them; in between, [`check`] infers their types without values.

mod arithmetic;
mod calendar;
mod calls;
mod check;
#[cfg(test)]
mod color_tests;
mod colors;
mod comparisons;
mod context;
mod date_arithmetic;
mod dates;
mod filters;
mod functions;
mod grouping;
mod lists;
mod literals;
mod names;
mod ranking;
mod ratios;
mod records;
mod row_order;
mod row_scope;
mod row_values;
mod shape;
mod sorting;
mod strings;
#[cfg(test)]
mod tests;
mod thinning;
mod times;
mod types;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::LazyLock;

pub(super) use calendar::{Calendar, Moment, PARSE_FUEL};
pub(super) use calls::mapped_name;
pub(super) use check::string_literal;
pub(super) use context::{Context, deferred_error, to_json};
pub(super) use dates::{
    ORDER_REMEDY, Order, disambiguated, parse_order, possible_orders, settled_order,
};
pub(super) use filters::{NULL_OPERAND, printed};
use framelane_composition::steps;
use framelane_composition::{Violation, ViolationCode};
pub use literals::Choices;
use minijinja::machinery::{self, CodeGenerator, Instruction, Instructions, ast::Expr};
use minijinja::{AutoEscape, Environment, Error, ErrorKind, Value};
pub(super) use names::{compared_literals, headers_named, names_read};
pub(super) use ratios::keeps_ratio;
pub(super) use records::{Item, Items};
pub(super) use row_order::{SortKey, sorted_rows};
pub(super) use row_scope::RowScope;
pub(super) use row_values::{InputRow, Notation, RowValues};
pub(super) use shape::Shape;
pub(super) use sorting::Direction;
pub(super) use types::Type;

use self::check::{Checker, Typed};
use super::budget::ENTRY_BYTES;
use super::fields::violation;
use super::scope::Scope;
use super::variables::{HIGHEST_MAX_ITEMS, Kind, MAX_ITEMS, Variables};

const MAX_BYTES: usize = 500;
/// For each started [`MAX_ITEMS`] items of the longest list.
const MAX_FUEL: u64 = 10_000;
/// The charge for an evaluation that fails within this much fuel.
const EARLY_FAILURE_FUEL: u64 = 200;

/// With each multiple of [`MAX_FUEL`].
static ENVIRONMENTS: LazyLock<[Environment<'static>; HIGHEST_MAX_ITEMS / MAX_ITEMS]> =
    LazyLock::new(|| {
        let mut shared = environment(MAX_FUEL);
        std::array::from_fn(|index| {
            shared.set_fuel(Some(MAX_FUEL * (index as u64 + 1)));
            shared.clone()
        })
    });
static LOW_FUEL: LazyLock<Environment<'static>> = LazyLock::new(|| environment(EARLY_FAILURE_FUEL));

fn environment(fuel: u64) -> Environment<'static> {
    let mut environment = filters::environment(fuel);
    environment.add_filter(context::READ, context::read);
    environment.add_filter(row_values::AS_BOOLEAN, row_values::as_boolean);
    environment.add_filter(row_values::AS_CONDITION, row_values::as_condition);
    environment.add_filter(row_values::AS_NUMBER, row_values::as_number);
    environment
}

/// What an expression reads.
#[derive(Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Input {
    Variable(String),
    Parameter(String),
    /// A field of the item that a binding holds.
    Field {
        owner: String,
        name: String,
    },
    /// The whole value of a binding.
    Binding(String),
    Loop,
}

/// A checked and compiled expression. Its violations have no path yet.
#[derive(Debug)]
pub(super) struct Expression {
    instructions: Instructions<'static>,
    pub(super) ty: Type<'static>,
    /// The type of variable that the result counts as, or why it is only a condition.
    pub(super) kind: Result<Kind, Violation>,
    pub(super) inputs: BTreeSet<Input>,
    /// The forms other than `zero`, `one` and `other` that it passes to `plural`.
    pub(super) rare_plural_forms: BTreeSet<&'static str>,
    /// `true` if it multiplies or divides, and `false` if it rounds. `None`: it does neither.
    pub(super) scales: Option<bool>,
}

fn type_error(message: impl Into<String>) -> Violation {
    violation("", ViolationCode::Type, message)
}

fn detail(error: &Error) -> String {
    error
        .detail()
        .map_or_else(|| error.kind().to_string(), str::to_owned)
}

fn evaluation_error(error: &Error, max_fuel: u64) -> Violation {
    if error.kind() == ErrorKind::OutOfFuel {
        let message = format!(
            "the expression exceeds the limit of {max_fuel} fuel; shorten its lists or texts"
        );
        // A filter that reaches another limit names it.
        let message = error.detail().map_or(message, str::to_owned);
        violation("", ViolationCode::LimitExceeded, message)
    } else {
        violation("", ViolationCode::Range, detail(error))
    }
}

pub(super) fn parse(source: &str) -> Result<Expr<'_>, Violation> {
    if source.len() > MAX_BYTES {
        let message = format!(
            "{} bytes exceed an expression's limit of {MAX_BYTES}",
            source.len()
        );
        return Err(violation("", ViolationCode::LimitExceeded, message));
    }
    machinery::parse_expr(source)
        .map_err(|error| type_error(format!("invalid Jinja expression: {}", detail(&error))))
}

/// The last byte that it takes to get a syntax `error`. `minijinja` reports that only with its feature `debug`.
fn syntax_error_offset(source: &str, error: &Violation) -> usize {
    let mut offsets = source.char_indices().rev().map(|(offset, _)| offset);
    offsets
        .find(|&end| parse(&source[..end]).err().as_ref() != Some(error))
        .unwrap_or(0)
}

/// What an expression over an input row is for.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Purpose {
    Condition,
    Scalar,
    List,
}

impl Expression {
    pub(super) fn compile(source: &str, scope: Scope<'_>) -> Result<Self, Violation> {
        let mut checker = Checker::new(scope);
        // Its name may be a word of Jinja.
        let is_declared = scope.variable(source).is_some() || scope.parameter(source).is_some();
        let checked = if is_declared {
            checker.variable(source)?
        } else {
            checker.check(&parse(source)?)?
        };
        Ok(Self::generate(checker, checked))
    }

    /// An error comes with its offset in `source`.
    pub(super) fn compile_for_row(
        source: &str,
        purpose: Purpose,
        row: &mut RowScope,
        calendar: &Calendar,
    ) -> Result<Self, (usize, Violation)> {
        let expr = parse(source).map_err(|error| (syntax_error_offset(source, &error), error))?;
        let variables = &Variables::default();
        let mut checker = Checker::new(Scope {
            variables,
            innermost: None,
        });
        checker.row = Some((row, calendar));
        let checked = match purpose {
            Purpose::Condition => checker.check_condition(&expr),
            Purpose::Scalar | Purpose::List => checker.check(&expr),
        };
        let checked = checked.map_err(|error| (checker.error_offset.unwrap_or(0), error))?;
        let mismatch = match purpose {
            Purpose::List => checked.ty.item("a list variable").err(),
            Purpose::Condition | Purpose::Scalar => checked.ty.clone().kind().err(),
        };
        match mismatch {
            Some(error) => Err((0, error)),
            None => Ok(Self::generate(checker, checked)),
        }
    }

    fn generate(checker: Checker<'_>, checked: Typed<'_>) -> Self {
        let mut generator = CodeGenerator::new("", "");
        generator.compile_expr(&checked.expr);
        Self {
            scales: checker.scales,
            instructions: generator.finish().0,
            ty: checked.ty.detached(),
            kind: checked.ty.kind(),
            inputs: checker.inputs,
            rare_plural_forms: checker.rare_plural_forms,
        }
    }

    /// An estimate of its memory, in bytes.
    pub(super) fn memory(&self) -> usize {
        /// The capacity that `minijinja` reserves, and then doubles.
        const MIN_INSTRUCTIONS: u32 = 256;
        /// Its line table, literals, type and cache entry.
        const OTHER_BYTES: usize = 3072;
        let mut capacity = MIN_INSTRUCTIONS;
        while self.instructions.get(capacity).is_some() {
            capacity *= 2;
        }
        let sample = match &self.kind {
            Ok(Kind::Enum(options)) => options.iter().map(String::capacity).sum(),
            _ => 0,
        };
        capacity as usize * size_of::<Instruction<'_>>()
            + (self.inputs.len() + self.rare_plural_forms.len()) * ENTRY_BYTES
            + sample
            + OTHER_BYTES
    }

    /// Evaluates it with fuel for lists of `max_items`, and adds its cost to `fuel`.
    pub(super) fn evaluate(
        &self,
        context: Context,
        max_items: usize,
        fuel: &mut u64,
    ) -> Result<Value, Violation> {
        let root = Value::from_object(context);
        let multiple = max_items.div_ceil(MAX_ITEMS).clamp(1, ENVIRONMENTS.len());
        let max_fuel = MAX_FUEL * multiple as u64;
        let (result, consumed) = match self.run(&ENVIRONMENTS[multiple - 1], &root) {
            Ok((value, consumed)) => (Ok(value), consumed),
            Err(error) => {
                // `minijinja` reports no consumption with an error, and a dropped element may fail for every item.
                let is_early = self
                    .run(&LOW_FUEL, &root)
                    .is_err_and(|error| error.kind() != ErrorKind::OutOfFuel);
                let consumed = if is_early {
                    EARLY_FAILURE_FUEL
                } else {
                    max_fuel
                };
                (Err(evaluation_error(&error, max_fuel)), consumed)
            }
        };
        *fuel += consumed;
        steps::charge(consumed * steps::ARITHMETIC);
        result
    }

    fn run(
        &self,
        environment: &'static Environment<'static>,
        root: &Value,
    ) -> Result<(Value, u64), Error> {
        let blocks = BTreeMap::new();
        let mut unused = String::new();
        let mut output = machinery::make_string_output(&mut unused);
        let (value, state) = machinery::eval(
            environment,
            &self.instructions,
            root.clone(),
            &blocks,
            &mut output,
            AutoEscape::None,
        )?;
        let value = value.unwrap_or_default();
        if value.is_number() {
            filters::finite(&value)?;
        }
        Ok((
            value,
            state.fuel_levels().map_or(0, |(consumed, _)| consumed),
        ))
    }
}
