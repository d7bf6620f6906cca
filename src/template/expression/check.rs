//! One walk over an expression checks its names, infers its types and builds the tree that is run. That tree borrows no
//! source text, and has a filter wherever Jinja would print `2.0` or `True`, order a null, or calculate with floats.

use std::collections::BTreeSet;

use framelane_composition::{Violation, ViolationCode};
use minijinja::Value;
use minijinja::machinery::Span;
use minijinja::machinery::ast::{
    self, BinOpKind, CallArg, CompareOpKind, Expr, Spanned, UnaryOpKind,
};
use minijinja::value::ValueKind;

use super::context::{LOOP_FIELDS, READ, VALUES, slot_name};
use super::filters::{CALCULATE, COMPARE, CONTAINS, INDEX, NEGATE, OPERAND, ROUNDED, STRING};
use super::ratios::keeps_ratio;
use super::types::Type;
use super::{Calendar, Input, RowScope, arithmetic, type_error};
use crate::fields::{unknown, violation};
use crate::scope::{Binding, Scope};
use crate::tables::item_columns::canonical;

pub(super) struct Typed<'a> {
    pub(super) expr: Expr<'static>,
    pub(super) ty: Type<'a>,
}

pub(super) type Checked<'a> = Result<Typed<'a>, Violation>;

pub(super) fn node<T>(node: T) -> Spanned<T> {
    Spanned::new(node, Span::default())
}

pub(super) fn constant(value: impl Into<Value>) -> Expr<'static> {
    Expr::Const(node(ast::Const {
        value: value.into(),
    }))
}

pub(super) fn apply(
    name: &'static str,
    input: Expr<'static>,
    args: Vec<CallArg<'static>>,
) -> Expr<'static> {
    Expr::Filter(node(ast::Filter {
        name,
        expr: Some(input),
        args,
    }))
}

pub(super) fn root(id: &'static str) -> Expr<'static> {
    Expr::Var(node(ast::Var { id }))
}

fn value_of(binding: &Binding) -> Expr<'static> {
    let value = root(slot_name(binding.slot));
    match binding.repeat() {
        Some(_) => value,
        None => apply(READ, value, Vec::new()),
    }
}

pub(super) fn subscript(expr: Expr<'static>, subscript_expr: Expr<'static>) -> Expr<'static> {
    Expr::GetItem(node(ast::GetItem {
        expr,
        subscript_expr,
    }))
}

fn unary(op: UnaryOpKind, expr: Expr<'static>) -> Expr<'static> {
    Expr::UnaryOp(node(ast::UnaryOp { op, expr }))
}

pub(crate) fn string_literal<'e>(expr: &'e Expr<'_>) -> Option<&'e str> {
    match expr {
        Expr::Const(literal) => literal.value.as_str(),
        _ => None,
    }
}

impl<'a> Typed<'a> {
    pub(super) fn new(expr: Expr<'static>, ty: Type<'a>) -> Self {
        Self { expr, ty }
    }

    fn literal(value: &Value) -> Self {
        let ty = match value.kind() {
            ValueKind::Bool => Type::Boolean,
            ValueKind::Number => Type::Number,
            ValueKind::String => Type::Enum(value.to_string()),
            _ => return Self::new(constant(Value::UNDEFINED), Type::Null),
        };
        Self::new(constant(value.clone()), ty)
    }

    /// As a number that fails if it is null or infinite.
    pub(super) fn number(self, operation: &str) -> Result<Expr<'static>, Violation> {
        self.ty.require_number(operation)?;
        Ok(apply(OPERAND, self.expr, Vec::new()))
    }

    pub(super) fn string(self, operation: &str) -> Checked<'a> {
        Ok(Self::new(
            apply(STRING, self.expr, Vec::new()),
            self.ty.printed(operation)?,
        ))
    }

    /// As a string that a filter parses as a colour.
    pub(super) fn color(self, operation: &str) -> Checked<'a> {
        if !self.ty.is_string() {
            return Err(self.ty.mismatch(operation, "a colour"));
        }
        self.string(operation)
    }

    /// As a list or a string, with the type of its items or characters.
    pub(super) fn sequence(self, operation: &str) -> Checked<'a> {
        match self.ty {
            Type::List(item) => Ok(Self::new(self.expr, *item)),
            _ if self.ty.is_string() => self.string(operation),
            _ => Err(self.ty.mismatch(operation, "a list or a string")),
        }
    }
}

pub(super) struct Checker<'a> {
    pub(super) scope: Scope<'a>,
    pub(super) inputs: BTreeSet<Input>,
    pub(super) rare_plural_forms: BTreeSet<&'static str>,
    /// See [`Expression::scales`](super::Expression::scales).
    pub(super) scales: Option<bool>,
    /// For an expression over an input row: its columns, which replace the `scope`, and the calendar of its literals.
    pub(super) row: Option<(&'a mut RowScope, &'a Calendar)>,
    /// The byte at which the innermost invalid part starts.
    pub(super) error_offset: Option<usize>,
    /// Whether this part is on its way to the filter `percent`.
    pub(super) reads_ratios: bool,
}

impl<'a> Checker<'a> {
    pub(super) fn new(scope: Scope<'a>) -> Self {
        Self {
            scope,
            inputs: BTreeSet::new(),
            rare_plural_forms: BTreeSet::new(),
            scales: None,
            row: None,
            error_offset: None,
            reads_ratios: false,
        }
    }

    pub(super) fn check(&mut self, expr: &Expr<'_>) -> Checked<'a> {
        let checked = match self.row.as_mut().and_then(|(row, _)| row.cell(expr)) {
            Some(cell) => cell,
            None => {
                let keeps_ratios = match expr {
                    Expr::BinOp(operation) => keeps_ratio(operation),
                    _ => !matches!(expr, Expr::Compare(_) | Expr::Test(_) | Expr::Call(_)),
                };
                self.with_ratios(self.reads_ratios && keeps_ratios, |this| {
                    this.operation(expr)
                })
            }
        };
        if checked.is_err() {
            self.error_offset
                .get_or_insert(expr.span().start_offset as usize);
        }
        checked
    }

    fn operation(&mut self, expr: &Expr<'_>) -> Checked<'a> {
        match expr {
            Expr::Const(literal) => Ok(Typed::literal(&literal.value)),
            Expr::Var(variable) => self.variable(variable.id),
            Expr::GetAttr(access) => self.field(&access.expr, access.name),
            Expr::GetItem(access) => self.index(access),
            Expr::Slice(slice) => self.slice(slice),
            Expr::UnaryOp(operation) => self.unary(operation),
            Expr::BinOp(operation) => self.binary(operation),
            Expr::Compare(chain) => {
                let rest: Vec<_> = chain.ops.iter().map(|next| (next.op, &next.expr)).collect();
                self.compare(&chain.expr, &rest)
            }
            Expr::IfExpr(choice) => self.choice(choice),
            Expr::List(list) => self.list(&list.items),
            Expr::Tuple(tuple) => self.list(&tuple.items),
            Expr::Filter(filter) => self.filter(filter),
            Expr::Test(test) => self.test(test),
            Expr::Call(call) => self.call(call),
            Expr::Map(_) => Err(type_error("maps and nested braces are not supported")),
        }
    }

    pub(super) fn variable(&mut self, name: &str) -> Checked<'a> {
        if let Some(parameter) = self.scope.parameter(name) {
            self.inputs.insert(Input::Parameter(name.to_owned()));
            let ty = Type::of(&parameter.variable.kind);
            let parameters = root(slot_name(parameter.binding.slot));
            return Ok(Typed::new(subscript(parameters, self.key(name, &ty)), ty));
        }
        if let Some(variable) = self.scope.variable(name) {
            self.inputs.insert(Input::Variable(name.to_owned()));
            let ty = Type::of(&variable.kind);
            return Ok(Typed::new(subscript(root(VALUES), self.key(name, &ty)), ty));
        }
        let binding = self.scope.get(name);
        let binding = binding.ok_or_else(|| self.scope.unknown(name, ""))?;
        self.inputs.insert(Input::Binding(name.to_owned()));
        Ok(Typed::new(value_of(binding), binding.bound.ty.clone()))
    }

    fn field(&mut self, owner: &Expr<'_>, name: &str) -> Checked<'a> {
        let scope = self.scope;
        if let Expr::Var(owner) = owner
            && self.row.is_none()
            && !matches!(scope.get(owner.id), Some(binding) if matches!(binding.bound.ty, Type::Group(_)))
        {
            let undeclared = || scope.unknown(&format!("{}.{name}", owner.id), "");
            if let Some(binding) = scope.get(owner.id)
                && let Type::Item(fields) = &binding.bound.ty
            {
                let field = fields.get(name).ok_or_else(undeclared)?;
                self.inputs.insert(Input::Field {
                    owner: owner.id.to_owned(),
                    name: name.to_owned(),
                });
                let ty = Type::of(&field.kind);
                let key = self.key(name, &ty);
                return Ok(Typed::new(subscript(value_of(binding), key), ty));
            }
            if owner.id == "loop" && scope.variables.get("loop").is_none() {
                return self.loop_field(name);
            }
            // No variable has fields.
            let mut error = undeclared();
            if name == "length" {
                error.message = format!("unknown field \"length\"; write `{}|length`", owner.id);
            }
            return Err(error);
        }
        let owner = self.check(owner)?;
        let name = match &owner.ty {
            Type::Object(shape) if !shape.keys.contains_key(name) => {
                let mut keys = shape.keys.keys().map(String::as_str);
                keys.find(|key| canonical(key) == canonical(name))
                    .unwrap_or(name)
            }
            _ => name,
        };
        let ty = owner.ty.field(name)?;
        let key = match owner.ty {
            Type::Item(_) => self.key(name, &ty),
            _ => constant(name),
        };
        Ok(Typed::new(subscript(owner.expr, key), ty))
    }

    fn loop_field(&mut self, name: &str) -> Checked<'a> {
        let code = ViolationCode::UnknownReference;
        if self.scope.aliases().next().is_none() {
            return Err(violation(
                "",
                code,
                "loop exists only in an object with repeat",
            ));
        }
        let Some(field) = LOOP_FIELDS.into_iter().find(|field| *field == name) else {
            return Err(unknown("", code, "field", name, LOOP_FIELDS.into_iter()));
        };
        self.inputs.insert(Input::Loop);
        let ty = match field {
            "first" | "last" => Type::Boolean,
            _ => Type::Number,
        };
        Ok(Typed::new(root(field), ty))
    }

    fn index(&mut self, access: &ast::GetItem<'_>) -> Checked<'a> {
        if let Some(name) = string_literal(&access.subscript_expr) {
            return self.field(&access.expr, name);
        }
        let items = self.check(&access.expr)?.sequence("an index")?;
        Ok(Typed::new(
            subscript(items.expr, self.position(&access.subscript_expr)?),
            items.ty,
        ))
    }

    /// An index, or a bound of a slice.
    fn position(&mut self, expr: &Expr<'_>) -> Result<Expr<'static>, Violation> {
        let position = self.check_number(expr)?;
        position.ty.require_number("an index")?;
        Ok(apply(INDEX, position.expr, Vec::new()))
    }

    fn slice(&mut self, slice: &ast::Slice<'_>) -> Checked<'a> {
        let whole = self.check(&slice.expr)?;
        let is_list = matches!(whole.ty, Type::List(_));
        let items = whole.sequence("a slice")?;
        let mut bound =
            |bound: Option<&Expr<'_>>| bound.map(|bound| self.position(bound)).transpose();
        // The slice of a null would be a list.
        let empty = if is_list {
            constant(Vec::<Value>::new())
        } else {
            constant("")
        };
        let expr = Expr::Slice(node(ast::Slice {
            expr: apply("default", items.expr, vec![CallArg::Pos(empty)]),
            start: bound(slice.start.as_ref())?,
            stop: bound(slice.stop.as_ref())?,
            step: bound(slice.step.as_ref())?,
        }));
        Ok(if is_list {
            // A lazy slice would cost no fuel.
            Typed::new(
                apply("list", expr, Vec::new()),
                Type::List(Box::new(items.ty)),
            )
        } else {
            Typed::new(expr, items.ty)
        })
    }

    fn unary(&mut self, operation: &ast::UnaryOp<'_>) -> Checked<'a> {
        Ok(match operation.op {
            UnaryOpKind::Not => {
                let operand = self.check_condition(&operation.expr)?;
                Typed::new(unary(UnaryOpKind::Not, operand.expr), Type::Boolean)
            }
            UnaryOpKind::Neg => {
                let operand = self.check_number(&operation.expr)?;
                operand.ty.require_number("arithmetic")?;
                Typed::new(apply(NEGATE, operand.expr, Vec::new()), Type::Number)
            }
        })
    }

    fn binary(&mut self, operation: &ast::BinOp<'_>) -> Checked<'a> {
        if let Some(symbol) = arithmetic::symbol(operation.op) {
            let exact = self.formula(operation, symbol)?;
            return Ok(Typed::new(apply(ROUNDED, exact.expr, Vec::new()), exact.ty));
        }
        let comparison = match operation.op {
            BinOpKind::Eq => CompareOpKind::Eq,
            BinOpKind::Ne => CompareOpKind::Ne,
            BinOpKind::Lt => CompareOpKind::Lt,
            BinOpKind::Lte => CompareOpKind::Lte,
            BinOpKind::Gt => CompareOpKind::Gt,
            BinOpKind::Gte => CompareOpKind::Gte,
            BinOpKind::In => CompareOpKind::In,
            op => {
                return combine(
                    op,
                    self.check(&operation.left)?,
                    self.check(&operation.right)?,
                );
            }
        };
        self.compare(&operation.left, &[(comparison, &operation.right)])
    }

    /// An arithmetic operation whose result is not rounded yet.
    fn formula(&mut self, operation: &ast::BinOp<'_>, symbol: &str) -> Checked<'a> {
        if matches!(symbol, "*" | "/") {
            self.scales = Some(true);
        }
        calculation(
            self.term(&operation.left)?,
            symbol,
            self.term(&operation.right)?,
        )
    }

    fn term(&mut self, expr: &Expr<'_>) -> Checked<'a> {
        if let Expr::BinOp(operation) = expr
            && let Some(symbol) = arithmetic::symbol(operation.op)
        {
            let reads_ratios = self.reads_ratios && keeps_ratio(operation);
            return self.with_ratios(reads_ratios, |this| this.formula(operation, symbol));
        }
        self.check_number(expr)
    }

    /// A comparison, or a chain such as `0 < n <= 9`.
    fn compare(&mut self, first: &Expr<'_>, rest: &[(CompareOpKind, &Expr<'_>)]) -> Checked<'a> {
        let mut others = self.check_compared(first, rest)?;
        let first = others.remove(0);
        if let [(op @ (CompareOpKind::In | CompareOpKind::NotIn), _)] = rest {
            let items = others.remove(0).sequence("`in`")?;
            if !matches!(items.ty, Type::Null) {
                first.ty.require_comparable(&items.ty)?;
            }
            let mut expr = apply(CONTAINS, items.expr, vec![CallArg::Pos(first.expr)]);
            if matches!(op, CompareOpKind::NotIn) {
                expr = unary(UnaryOpKind::Not, expr);
            }
            return Ok(Typed::new(expr, Type::Boolean));
        }
        let allows_null = rest
            .iter()
            .all(|(op, _)| matches!(op, CompareOpKind::Eq | CompareOpKind::Ne));
        let operand = |expr| {
            if allows_null {
                expr
            } else {
                apply(OPERAND, expr, Vec::new())
            }
        };
        let mut symbols = Vec::new();
        let mut operands = Vec::new();
        for ((op, _), next) in rest.iter().zip(others) {
            symbols.push(match op {
                CompareOpKind::Eq => "==",
                CompareOpKind::Ne => "!=",
                CompareOpKind::Lt => "<",
                CompareOpKind::Lte => "<=",
                CompareOpKind::Gt => ">",
                CompareOpKind::Gte => ">=",
                CompareOpKind::In | CompareOpKind::NotIn => {
                    return Err(type_error(
                        "`in` cannot be chained with comparisons; use `and`",
                    ));
                }
            });
            first.ty.require_comparable(&next.ty)?;
            operands.push(next.expr);
        }
        // A string may be a `date` value, or a date or duration in text.
        if first.ty.is_string() && (!allows_null || self.scope.has_dates()) {
            operands.insert(0, constant(symbols.join(" ")));
            let arguments = operands.into_iter().map(CallArg::Pos).collect();
            return Ok(Typed::new(
                apply(COMPARE, first.expr, arguments),
                Type::Boolean,
            ));
        }
        let ops = rest
            .iter()
            .zip(operands)
            .map(|((op, _), next)| ast::CompareOp {
                op: *op,
                expr: operand(next),
            })
            .collect();
        let expr = operand(first.expr);
        Ok(Typed::new(
            Expr::Compare(node(ast::Compare { expr, ops })),
            Type::Boolean,
        ))
    }

    fn choice(&mut self, choice: &ast::IfExpr<'_>) -> Checked<'a> {
        let chosen = self.check(&choice.true_expr)?;
        let test_expr = self.check_condition(&choice.test_expr)?.expr;
        let other = match &choice.false_expr {
            Some(other) => self.check(other)?,
            None => Typed::literal(&Value::UNDEFINED),
        };
        let choice = ast::IfExpr {
            test_expr,
            true_expr: chosen.expr,
            false_expr: Some(other.expr),
        };
        Ok(Typed::new(
            Expr::IfExpr(node(choice)),
            chosen.ty.or(other.ty),
        ))
    }

    fn list(&mut self, written: &[Expr<'_>]) -> Checked<'a> {
        let mut ty = Type::Null;
        let mut items = Vec::new();
        for item in written {
            let item = self.check(item)?;
            if matches!(item.ty, Type::List(_) | Type::Mixed) {
                return Err(item.ty.mismatch("a list", "single values"));
            }
            ty = ty.or(item.ty);
            items.push(item.expr);
        }
        Ok(Typed::new(
            Expr::List(node(ast::List { items })),
            Type::List(Box::new(ty)),
        ))
    }
}

/// Applies `and`, `or` or `~`.
fn combine<'a>(op: BinOpKind, left: Typed<'a>, right: Typed<'a>) -> Checked<'a> {
    let binary = |left, right| Expr::BinOp(node(ast::BinOp { op, left, right }));
    Ok(match op {
        BinOpKind::Concat => {
            let left = left.string("`~`")?;
            let right = right.string("`~`")?;
            let ty = match (left.ty, right.ty) {
                (Type::Enum(start), Type::Enum(end)) => Type::Enum(start + &end),
                _ => Type::Text,
            };
            Typed::new(binary(left.expr, right.expr), ty)
        }
        _ => Typed::new(binary(left.expr, right.expr), left.ty.or(right.ty)),
    })
}

fn calculation<'a>(left: Typed<'a>, symbol: &str, right: Typed<'a>) -> Checked<'a> {
    if left.ty.is_string() || right.ty.is_string() {
        return Err(type_error(
            "arithmetic needs numbers, not strings; join strings with `~`, and format a result like `(a * b)|number`",
        ));
    }
    // On lists it would be lazy, and escape the fuel limit.
    left.ty.require_number("arithmetic")?;
    right.ty.require_number("arithmetic")?;
    let arguments = vec![CallArg::Pos(constant(symbol)), CallArg::Pos(right.expr)];
    Ok(Typed::new(
        apply(CALCULATE, left.expr, arguments),
        Type::Number,
    ))
}
