//! Expressions over an input row. Its cells are text, so the checker converts one wherever an operation needs another type.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use framelane_composition::Violation;
use minijinja::Value;
use minijinja::machinery::ast::{self, BinOpKind, CallArg, CompareOpKind, Expr};

use super::calendar::Calendar;
use super::check::{
    Checked, Checker, Typed, apply, constant, node, root, string_literal, subscript,
};
use super::context::{READ, VALUES};
use super::names::dotted_name;
use super::row_values::{AS_BOOLEAN, AS_CONDITION, AS_NUMBER};
use super::shape::Shape;
use super::types::Type;
use crate::tables::item_columns::canonical;
use crate::tables::mapping::unknown_column;

/// The name that takes any header, as in `row["SQUARE FEET"]`.
const ROW: &str = "row";

/// The columns of a table, and what its expressions do with them.
#[derive(Debug, Default)]
pub(crate) struct RowScope {
    headers: Vec<String>,
    spellings: Vec<String>,
    /// For JSON, by column.
    pub(crate) shapes: Option<BTreeMap<usize, Arc<Shape>>>,
    pub(crate) read: BTreeSet<usize>,
    pub(crate) read_as_numbers: BTreeSet<usize>,
    /// The column that was read last. A conversion to a number uses its decimal mark.
    latest: usize,
}

impl RowScope {
    pub(crate) fn new(headers: &[String], shapes: Option<BTreeMap<usize, Arc<Shape>>>) -> Self {
        Self {
            headers: headers.to_vec(),
            spellings: headers.iter().map(|header| canonical(header)).collect(),
            shapes,
            ..Self::default()
        }
    }

    /// The column that is called `name`, or else the first that is spelled alike.
    pub(crate) fn find(&self, name: &str) -> Option<usize> {
        let exact = self.headers.iter().position(|header| header == name);
        let spelling = canonical(name);
        exact.or_else(|| self.spellings.iter().position(|header| *header == spelling))
    }

    /// Whether `name` is a column's. A comma counts, since it may separate two names.
    pub(crate) fn is_header(&self, name: &str) -> bool {
        self.find(name)
            .is_some_and(|column| !name.contains(',') || self.headers[column].contains(','))
    }

    pub(crate) fn header(&self, column: usize) -> &str {
        &self.headers[column]
    }

    /// The column that `expr` names, if it is a name.
    fn column(&self, expr: &Expr<'_>) -> Option<Result<usize, Violation>> {
        let is_row = |owner: &Expr<'_>| matches!(owner, Expr::Var(name) if name.id == ROW);
        let name = match expr {
            Expr::Var(name) => name.id.to_owned(),
            Expr::GetAttr(access) if is_row(&access.expr) => access.name.to_owned(),
            // Where no header has the dots, they lead into an object.
            Expr::GetAttr(_) if self.shapes.is_some() => {
                dotted_name(expr).filter(|name| self.headers.contains(name))?
            }
            Expr::GetAttr(_) => dotted_name(expr)?,
            Expr::GetItem(access) if is_row(&access.expr) => {
                let Expr::Const(key) = &access.subscript_expr else {
                    return Some(Err(super::type_error(
                        "row takes a header in quotes, as in row[\"Sale price\"]",
                    )));
                };
                match key.value.as_usize() {
                    Some(index) if self.shapes.is_none() && index < self.headers.len() => {
                        return Some(Ok(index));
                    }
                    _ => key.value.to_string(),
                }
            }
            _ => return None,
        };
        Some(
            self.find(&name)
                .ok_or_else(|| unknown_column("", &name, &self.headers)),
        )
    }

    /// The cell that `expr` names, if it is a name.
    pub(super) fn cell<'a>(&mut self, expr: &Expr<'_>) -> Option<Checked<'a>> {
        Some(self.column(expr)?.map(|column| {
            self.read.insert(column);
            self.latest = column;
            let shape = self.shapes.as_ref().and_then(|shapes| shapes.get(&column));
            let value = apply(READ, subscript(root(VALUES), constant(column)), Vec::new());
            Typed::new(value, shape.map_or(Type::Text, Shape::ty))
        }))
    }

    fn number<'a>(&mut self, operand: Typed<'a>, column: usize, as_ratio: bool) -> Typed<'a> {
        let ty = match &operand.ty {
            Type::Text => Type::Number,
            Type::List(item) if matches!(**item, Type::Text) => Type::List(Box::new(Type::Number)),
            _ => return operand,
        };
        self.read_as_numbers.insert(column);
        Typed::new(
            apply(
                AS_NUMBER,
                operand.expr,
                vec![
                    CallArg::Pos(constant(column)),
                    CallArg::Pos(constant(as_ratio)),
                ],
            ),
            ty,
        )
    }
}

/// A literal such as `'2026-03'` or `'2026-03-05T14:30'` as a date.
fn date_literal(expr: &Expr<'_>, calendar: &Calendar) -> Option<Expr<'static>> {
    let text = string_literal(expr).filter(|text| text.find('-') == Some(4))?;
    Some(constant(Value::from_object(
        calendar.read(text, None).ok()?,
    )))
}

/// Without a row, these only check.
impl<'a> Checker<'a> {
    /// An operand that must be a number, or a list of numbers.
    pub(super) fn check_number(&mut self, expr: &Expr<'_>) -> Checked<'a> {
        let operand = self.check(expr)?;
        Ok(match &mut self.row {
            Some((row, _)) => row.number(operand, row.latest, self.reads_ratios),
            None => operand,
        })
    }

    /// An operand of which only the truth counts.
    pub(super) fn check_condition(&mut self, expr: &Expr<'_>) -> Checked<'a> {
        let condition = match expr {
            _ if self.row.is_none() => return self.check(expr),
            Expr::BinOp(logic) if matches!(logic.op, BinOpKind::ScAnd | BinOpKind::ScOr) => {
                Expr::BinOp(node(ast::BinOp {
                    op: logic.op,
                    left: self.check_condition(&logic.left)?.expr,
                    right: self.check_condition(&logic.right)?.expr,
                }))
            }
            _ => apply(AS_CONDITION, self.check(expr)?.expr, Vec::new()),
        };
        Ok(Typed::new(condition, Type::Boolean))
    }

    /// The operands of a chain of comparisons. A cell takes the type of what it is compared with.
    pub(super) fn check_compared(
        &mut self,
        first: &Expr<'_>,
        rest: &[(CompareOpKind, &Expr<'_>)],
    ) -> Result<Vec<Typed<'a>>, Violation> {
        let mut operands = vec![self.check(first)?];
        let mut columns = Vec::from_iter(self.row.as_ref().map(|(row, _)| row.latest));
        for (_, next) in rest {
            operands.push(self.check(next)?);
            columns.extend(self.row.as_ref().map(|(row, _)| row.latest));
        }
        let Some((row, calendar)) = &mut self.row else {
            return Ok(operands);
        };
        let is_ordering = rest.iter().any(|(op, _)| {
            matches!(
                op,
                CompareOpKind::Lt | CompareOpKind::Lte | CompareOpKind::Gt | CompareOpKind::Gte
            )
        });
        let mut types = operands.iter().map(|operand| match &operand.ty {
            Type::List(item) => &**item,
            ty => ty,
        });
        let wanted = types.find(|ty| !matches!(ty, Type::Text)).cloned();
        let convert = |(operand, column): (Typed<'a>, usize)| match (&wanted, &operand.ty) {
            (Some(Type::Number), _) => row.number(operand, column, false),
            (None, _) if is_ordering => row.number(operand, column, false),
            (Some(Type::Boolean), Type::Text) => {
                Typed::new(apply(AS_BOOLEAN, operand.expr, Vec::new()), Type::Boolean)
            }
            _ if is_ordering => Typed::new(
                date_literal(&operand.expr, calendar).unwrap_or(operand.expr),
                operand.ty,
            ),
            // So that `note != ''` does not hold for an empty cell.
            (_, Type::Text) if matches!(rest, [(CompareOpKind::Eq | CompareOpKind::Ne, _)]) => {
                Typed::new(
                    apply("default", operand.expr, vec![CallArg::Pos(constant(""))]),
                    Type::Text,
                )
            }
            _ => operand,
        };
        Ok(operands.into_iter().zip(columns).map(convert).collect())
    }
}
