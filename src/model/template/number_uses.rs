//! The units in which a template shows its numbers.

use std::collections::{BTreeMap, BTreeSet};

use minijinja::machinery::ast::{BinOpKind, CallArg, Expr};
use serde_json::Value;

use super::placeholders::{Part, parts, unbraced};
use super::{definitions, expression, units};

/// For one variable. Each is compared with every row.
const MAX_UNITS: usize = 16;

#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Unit {
    Percent,
    /// A code or symbol.
    Currency(String),
    /// The currency is the value of this variable.
    CurrencyVariable(String),
    /// The currency is this field of the repeat's item.
    CurrencyField(String),
}

/// By the paths of values, without list indices. Then the literal currencies of all expressions.
#[derive(Debug, Default)]
pub(super) struct NumberUses(
    pub(super) BTreeMap<String, BTreeSet<Unit>>,
    BTreeSet<String>,
);

/// The names of `let` and `repeat` in scope, innermost last.
#[derive(Default)]
struct Aliases(Vec<Alias>);

struct Alias {
    name: String,
    /// The path of the list that its items come from.
    list: Option<String>,
}

impl Aliases {
    fn push(&mut self, name: &str, source: &str) {
        let expr = expression::parse(source).ok();
        self.0.push(Alias {
            name: name.to_owned(),
            list: expr.and_then(|expr| self.list_of(&expr)),
        });
    }

    /// The path of the list that `expr` selects one or more items of.
    fn list_of(&self, expr: &Expr<'_>) -> Option<String> {
        match expr {
            Expr::Var(variable) => match self.0.iter().rfind(|alias| alias.name == variable.id) {
                Some(alias) => alias.list.clone(),
                None => Some(format!("values.{}", variable.id)),
            },
            Expr::GetAttr(field) => Some(format!("{}.{}", self.list_of(&field.expr)?, field.name)),
            Expr::GetItem(access) => self.list_of(&access.expr),
            Expr::Slice(slice) => self.list_of(&slice.expr),
            Expr::List(list) => self.list_of(list.items.first()?),
            Expr::Filter(filter) if filter.name != "map" => self.list_of(filter.expr.as_ref()?),
            _ => None,
        }
    }
}

impl NumberUses {
    pub(super) fn of(template: &Value) -> Self {
        let mut uses = Self::default();
        uses.visit(template, &mut Aliases::default());
        uses
    }

    /// The codes and symbols in which a text with placeholders shows any number.
    pub(super) fn literal_currencies(text: &str) -> BTreeSet<String> {
        let mut uses = Self::default();
        uses.visit_text(text, &Aliases::default());
        uses.1
    }

    fn visit(&mut self, value: &Value, aliases: &mut Aliases) {
        match value {
            Value::Object(_) => self.visit_object(value, aliases),
            Value::Array(items) => items.iter().for_each(|item| self.visit(item, aliases)),
            Value::String(text) => self.visit_text(text, aliases),
            _ => {}
        }
    }

    fn visit_object(&mut self, object: &Value, aliases: &mut Aliases) {
        let outer = aliases.0.len();
        let repeat = &object["repeat"];
        if let Some((alias, over)) = repeat["as"].as_str().zip(repeat["over"].as_str()) {
            aliases.push(alias, unbraced(over));
        }
        let definitions = object
            .get("let")
            .and_then(|written| definitions::ordered(written, "").ok())
            .unwrap_or_default();
        for definition in &definitions {
            aliases.push(&definition.name, &definition.source);
        }
        for (_, field) in object.as_object().into_iter().flatten() {
            self.visit(field, aliases);
        }
        // A name has collected units like a variable, and passes them on to its expression.
        for definition in definitions.iter().rev() {
            let units = self.0.remove(&format!("values.{}", definition.name));
            if let Ok(expr) = expression::parse(&definition.source) {
                for unit in units.iter().flatten().map(Some).chain([None]) {
                    self.visit_expr(&expr, unit, aliases);
                }
            }
        }
        aliases.0.truncate(outer);
    }

    fn visit_text(&mut self, text: &str, aliases: &Aliases) {
        let is_symbol = |character: &char| units::is_symbol(*character);
        let mut before = None;
        let mut parts = parts(text).peekable();
        while let Some(part) = parts.next() {
            match part {
                Part::Literal(literal) => {
                    before = literal.trim_end().chars().next_back().filter(is_symbol);
                }
                Part::Placeholder(source) => {
                    let after = match parts.peek() {
                        Some(Part::Literal(literal)) => {
                            literal.trim_start().chars().next().filter(is_symbol)
                        }
                        _ => None,
                    };
                    let unit = before
                        .take()
                        .or(after)
                        .map(|symbol| Unit::Currency(symbol.into()));
                    if let Ok(expr) = expression::parse(source) {
                        self.visit_expr(&expr, unit.as_ref(), aliases);
                    }
                }
                Part::Unclosed => {}
            }
        }
    }

    /// The result of `expr` is shown in `unit`.
    fn visit_expr(&mut self, expr: &Expr<'_>, unit: Option<&Unit>, aliases: &Aliases) {
        if let Some(Unit::Currency(currency)) = unit
            && self.1.len() < MAX_UNITS
        {
            self.1.insert(currency.clone());
        }
        match expr {
            Expr::Var(variable) => self.add(format!("values.{}", variable.id), unit),
            Expr::GetAttr(field) => {
                if let Some(list) = aliases.list_of(&field.expr) {
                    self.add(format!("{list}.{}", field.name), unit);
                }
            }
            Expr::Filter(filter) => {
                let unit = match filter.name {
                    "percent" => Some(Unit::Percent),
                    "currency" => currency(&filter.args),
                    _ => unit.cloned(),
                };
                if let Some(input) = &filter.expr {
                    self.visit_expr(input, unit.as_ref(), aliases);
                }
            }
            Expr::IfExpr(choice) => {
                self.visit_expr(&choice.true_expr, unit, aliases);
                if let Some(other) = &choice.false_expr {
                    self.visit_expr(other, unit, aliases);
                }
            }
            Expr::UnaryOp(operation) => self.visit_expr(&operation.expr, unit, aliases),
            Expr::BinOp(operation) => {
                // A product or quotient may convert the unit, as `share / 100` does.
                let keeps_unit = matches!(
                    operation.op,
                    BinOpKind::Add | BinOpKind::Sub | BinOpKind::ScOr
                );
                // `1 - discount` takes a fraction, as the filter does.
                let is_factor = matches!(operation.op, BinOpKind::Add | BinOpKind::Sub)
                    && matches!(&operation.left, Expr::Const(one) if one.value.as_i64() == Some(1));
                if is_factor && let Expr::Var(_) | Expr::GetAttr(_) = &operation.right {
                    self.visit_expr(&operation.right, Some(&Unit::Percent), aliases);
                }
                let unit = unit.filter(|_| keeps_unit);
                self.visit_expr(&operation.left, unit, aliases);
                self.visit_expr(&operation.right, unit, aliases);
            }
            _ => {}
        }
    }

    fn add(&mut self, path: String, unit: Option<&Unit>) {
        if let Some(unit) = unit {
            let known = self.0.entry(path).or_default();
            if known.len() < MAX_UNITS {
                known.insert(unit.clone());
            }
        }
    }
}

/// `None`: the code is computed.
fn currency(args: &[CallArg<'_>]) -> Option<Unit> {
    let code = args.iter().find_map(|arg| match arg {
        CallArg::Pos(code) | CallArg::Kwarg("code", code) => Some(code),
        _ => None,
    })?;
    match code {
        Expr::Const(code) => Some(Unit::Currency(code.value.as_str()?.to_owned())),
        Expr::Var(variable) => Some(Unit::CurrencyVariable(variable.id.to_owned())),
        Expr::GetAttr(field) => Some(Unit::CurrencyField(field.name.to_owned())),
        _ => None,
    }
}
