//! The units in which a template shows its numbers.

use std::collections::{BTreeMap, BTreeSet};

use minijinja::machinery::ast::{BinOpKind, CallArg, Expr};
use serde_json::Value;

use super::placeholders::{Part, parts};
use super::{expression, units};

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

/// By the paths of values, without list indices.
#[derive(Debug, Default)]
pub(super) struct NumberUses(pub(super) BTreeMap<String, BTreeSet<Unit>>);

impl NumberUses {
    pub(super) fn of(template: &Value) -> Self {
        let mut uses = Self::default();
        uses.visit(template, "");
        uses
    }

    /// `list` is that of the enclosing repeat.
    fn visit(&mut self, value: &Value, list: &str) {
        match value {
            Value::Object(fields) => {
                let list = value["repeat"]["over"].as_str().unwrap_or(list);
                fields.values().for_each(|field| self.visit(field, list));
            }
            Value::Array(items) => items.iter().for_each(|item| self.visit(item, list)),
            Value::String(text) => self.visit_text(text, list),
            _ => {}
        }
    }

    fn visit_text(&mut self, text: &str, list: &str) {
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
                        self.visit_expr(&expr, unit.as_ref(), list);
                    }
                }
                Part::Unclosed => {}
            }
        }
    }

    /// The result of `expr` is shown in `unit`.
    fn visit_expr(&mut self, expr: &Expr<'_>, unit: Option<&Unit>, list: &str) {
        match expr {
            Expr::Var(variable) => self.add(format!("values.{}", variable.id), unit),
            Expr::GetAttr(field) => {
                let owner = match &field.expr {
                    Expr::Var(_) => list,
                    Expr::GetItem(access) => match &access.expr {
                        Expr::Var(variable) => variable.id,
                        _ => return,
                    },
                    _ => return,
                };
                self.add(format!("values.{owner}.{}", field.name), unit);
            }
            Expr::Filter(filter) => {
                let unit = match filter.name {
                    "percent" => Some(Unit::Percent),
                    "currency" => currency(&filter.args),
                    _ => unit.cloned(),
                };
                if let Some(input) = &filter.expr {
                    self.visit_expr(input, unit.as_ref(), list);
                }
            }
            Expr::IfExpr(choice) => {
                self.visit_expr(&choice.true_expr, unit, list);
                if let Some(other) = &choice.false_expr {
                    self.visit_expr(other, unit, list);
                }
            }
            Expr::UnaryOp(operation) => self.visit_expr(&operation.expr, unit, list),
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
                    self.visit_expr(&operation.right, Some(&Unit::Percent), list);
                }
                let unit = unit.filter(|_| keeps_unit);
                self.visit_expr(&operation.left, unit, list);
                self.visit_expr(&operation.right, unit, list);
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
