//! The operand of the filter `percent`, in which a value that is written as `38%` is 0.38. Elsewhere it is 38.

use minijinja::Value;
use minijinja::machinery::ast::{BinOp, BinOpKind, Expr};

use super::arithmetic::{calculate, rounded};
use super::check::{Checked, Checker, constant};
use super::types::Type;

/// After the name of a number, this reads it as a ratio. No name of a variable has it.
pub(super) const AS_RATIO: char = '%';

pub(super) fn ratio(percentage: &Value) -> Value {
    rounded(&calculate(percentage, "/", &100.into()).unwrap_or_default())
}

/// Whether the operands must be ratios for the result to be one. `share / 100` converts, and `a / b` has no unit.
pub(crate) fn keeps_ratio(operation: &BinOp<'_>) -> bool {
    let is_count = |expr: &Expr<'_>| match expr {
        Expr::Const(number) => matches!(number.value.as_i64(), Some(1..100)),
        Expr::Filter(filter) => filter.name == "length",
        _ => false,
    };
    match operation.op {
        BinOpKind::Add | BinOpKind::Sub | BinOpKind::ScOr => true,
        BinOpKind::Mul => is_count(&operation.left) || is_count(&operation.right),
        BinOpKind::Div => is_count(&operation.right),
        _ => false,
    }
}

impl<'a> Checker<'a> {
    /// Runs `check` on a part that does, or does not, read numbers as ratios.
    pub(super) fn with_ratios(
        &mut self,
        reads_ratios: bool,
        check: impl FnOnce(&mut Self) -> Checked<'a>,
    ) -> Checked<'a> {
        let outer = std::mem::replace(&mut self.reads_ratios, reads_ratios);
        let checked = check(self);
        self.reads_ratios = outer;
        checked
    }

    /// The key that reads the variable or field `name`, of the type `ty`.
    pub(super) fn key(&self, name: &str, ty: &Type<'_>) -> Expr<'static> {
        match ty {
            Type::Number if self.reads_ratios && self.row.is_none() => {
                constant(format!("{name}{AS_RATIO}"))
            }
            _ => constant(name),
        }
    }
}
