//! Whether a template or a computed column draws a name, and so wants a cell's text, or calculates with its value.

use std::collections::{BTreeMap, BTreeSet};

use minijinja::machinery::ast::{BinOpKind, CallArg, Expr, Filter, UnaryOpKind};
use serde_json::Value;

use crate::components::MAX_NESTING;
use crate::placeholders::{Part, parts, unbraced};
use crate::slips::DRAWN;
use crate::{definitions, expression};

/// The filters whose result still shows their input.
const SHOWING: &str = "capitalize default first initials join last list lower map rejectattr reverse selectattr striptags title trim \
                       truncate unique upper warn";
/// The other filters that take any text.
const TEXTUAL: &str = "graphemes length qr_escape replace split wordcount";

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Use {
    Drawn,
    /// As a number or a date, or to order or group.
    Calculated,
    /// In a condition, a URL or a file name, for example.
    Other,
}

/// By the names of variables, fields or columns. Fields of one name share their uses.
#[derive(Debug, Default)]
pub(super) struct Uses(BTreeMap<String, BTreeSet<Use>>);

impl Uses {
    pub(super) fn of_template(template: &Value) -> Self {
        let mut uses = Self::default();
        // Each round passes the uses of parameters on through one more level of definitions.
        let rounds = if template["define"].is_null() {
            1
        } else {
            1 + MAX_NESTING
        };
        for _ in 0..rounds {
            uses.visit(template, Use::Other);
        }
        uses
    }

    pub(super) fn of_column(text: &str) -> Self {
        let mut uses = Self::default();
        uses.visit_text(text, Use::Drawn);
        uses
    }

    /// A name without a use does too: its values may be meant for another template.
    pub(super) fn wants_text(&self, name: &str) -> bool {
        self.0
            .get(name)
            .is_none_or(|uses| uses.contains(&Use::Drawn) && !uses.contains(&Use::Calculated))
    }

    pub(super) fn names(&self) -> impl Iterator<Item = &str> {
        self.0.keys().map(String::as_str)
    }

    fn visit(&mut self, value: &Value, role: Use) {
        match value {
            Value::Object(_) => self.visit_object(value),
            Value::Array(items) => items.iter().for_each(|item| self.visit(item, role)),
            Value::String(text) => self.visit_text(text, role),
            _ => {}
        }
    }

    fn visit_object(&mut self, object: &Value) {
        for (key, field) in object.as_object().into_iter().flatten() {
            match (key.as_str(), field) {
                ("if" | "unless", Value::String(source)) => self.visit_source(source, Use::Other),
                ("let" | "repeat", _) => {}
                ("values", Value::Object(values)) => {
                    for (parameter, value) in values {
                        let uses = self.0.get(parameter).cloned().unwrap_or_default();
                        for role in uses.into_iter().chain([Use::Other]) {
                            self.visit(value, role);
                        }
                    }
                }
                _ if DRAWN.contains(&key.as_str()) => self.visit(field, Use::Drawn),
                _ => self.visit(field, Use::Other),
            }
        }
        let names = object.get("let");
        let names = names.and_then(|written| definitions::ordered(written, "").ok());
        for definition in names.iter().flatten().rev() {
            self.pass_on(&definition.name, &definition.source);
        }
        let repeat = &object["repeat"];
        if let Some((alias, over)) = repeat["as"].as_str().zip(repeat["over"].as_str()) {
            self.pass_on(alias, over);
        }
    }

    /// Gives the uses of a name to the expression that defines it.
    fn pass_on(&mut self, name: &str, source: &str) {
        let uses = self.0.get(name).cloned().unwrap_or_default();
        for role in uses.into_iter().chain([Use::Other]) {
            self.visit_source(source, role);
        }
    }

    fn visit_text(&mut self, text: &str, role: Use) {
        for part in parts(text) {
            if let Part::Placeholder(source) = part {
                self.visit_source(source, role);
            }
        }
    }

    fn visit_source(&mut self, source: &str, role: Use) {
        if let Ok(expr) = expression::parse(unbraced(source)) {
            self.visit_expr(&expr, role);
        }
    }

    fn add(&mut self, name: &str, role: Use) {
        self.0.entry(name.to_owned()).or_default().insert(role);
    }

    /// An expression that may be the name of a field in quotes.
    fn visit_key(&mut self, expr: &Expr<'_>, role: Use) {
        if let Expr::Const(key) = expr
            && let Some(name) = key.value.as_str()
        {
            self.add(name, role);
        }
    }

    fn visit_expr(&mut self, expr: &Expr<'_>, role: Use) {
        match expr {
            Expr::Var(variable) => self.add(variable.id, role),
            Expr::GetAttr(field) => {
                self.add(field.name, role);
                self.visit_expr(&field.expr, Use::Other);
            }
            Expr::GetItem(access) => {
                self.visit_key(&access.subscript_expr, role);
                self.visit_expr(&access.expr, role);
            }
            Expr::Slice(slice) => self.visit_expr(&slice.expr, Use::Other),
            Expr::Test(test) => self.visit_expr(&test.expr, Use::Other),
            Expr::Filter(filter) => self.visit_filter(filter, role),
            Expr::List(list) => list
                .items
                .iter()
                .for_each(|item| self.visit_expr(item, role)),
            Expr::IfExpr(choice) => {
                self.visit_expr(&choice.test_expr, Use::Other);
                for branch in std::iter::once(&choice.true_expr).chain(&choice.false_expr) {
                    self.visit_expr(branch, role);
                }
            }
            Expr::UnaryOp(operation) => match operation.op {
                UnaryOpKind::Not => self.visit_expr(&operation.expr, Use::Other),
                UnaryOpKind::Neg => self.visit_expr(&operation.expr, Use::Calculated),
            },
            Expr::BinOp(operation) => {
                let operands = [&operation.left, &operation.right];
                let is_number =
                    |one: &&Expr<'_>| matches!(one, Expr::Const(one) if one.value.is_number());
                let role = match operation.op {
                    BinOpKind::ScAnd | BinOpKind::ScOr | BinOpKind::Concat => role,
                    BinOpKind::Eq | BinOpKind::Ne | BinOpKind::In
                        if !operands.iter().any(is_number) =>
                    {
                        Use::Other
                    }
                    _ => Use::Calculated,
                };
                for operand in operands {
                    self.visit_expr(operand, role);
                }
            }
            Expr::Compare(chain) => {
                let rest = chain.ops.iter().map(|next| &next.expr);
                for operand in rest.chain([&chain.expr]) {
                    self.visit_expr(operand, Use::Calculated);
                }
            }
            Expr::Call(call) => {
                arguments(&call.args).for_each(|one| self.visit_expr(one, Use::Calculated));
            }
            _ => {}
        }
    }

    fn visit_filter(&mut self, filter: &Filter<'_>, role: Use) {
        let applied = expression::mapped_name(filter).unwrap_or(filter.name);
        let is_among = |names: &str| names.split(' ').any(|name| name == applied);
        let outer = role;
        let role = match (is_among(SHOWING), is_among(TEXTUAL)) {
            (true, _) => role,
            (_, true) => Use::Other,
            _ => Use::Calculated,
        };
        for operand in arguments(&filter.args).chain(&filter.expr) {
            self.visit_expr(operand, role);
        }
        let of_fields = match filter.name {
            "map" | "join" => outer,
            "selectattr" | "rejectattr" if filter.args.len() > 1 => Use::Calculated,
            "sort" | "min" | "max" | "groupby" | "sum_by" => Use::Calculated,
            _ => return,
        };
        arguments(&filter.args).for_each(|key| self.visit_key(key, of_fields));
    }
}

fn arguments<'a, 's>(args: &'a [CallArg<'s>]) -> impl Iterator<Item = &'a Expr<'s>> {
    args.iter().filter_map(|arg| match arg {
        CallArg::Pos(expr) | CallArg::Kwarg(_, expr) => Some(expr),
        _ => None,
    })
}
