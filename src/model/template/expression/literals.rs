//! The files that an expression chooses between, for clients that upload them.

use std::ops::Range;

use minijinja::machinery::ast::{BinOpKind, CallArg, Expr};

use super::parse;
use crate::template::placeholders::sole_placeholder;

/// The string literals that a field such as `{{ logo or 'plain.png' }}` may become, in order. Ranges include the quotes.
#[doc(hidden)]
pub fn chosen_literals(field: &str) -> Vec<(Range<usize>, String)> {
    let mut literals = Vec::new();
    if let Some(source) = sole_placeholder(field)
        && let Some(offset) = field.find(source)
        && let Ok(expr) = parse(source)
    {
        collect(&expr, offset, &mut literals);
    }
    literals
}

fn collect(expr: &Expr<'_>, offset: usize, literals: &mut Vec<(Range<usize>, String)>) {
    let mut branches = Vec::new();
    match expr {
        Expr::Const(literal) => {
            let span = literal.span();
            let range = offset + span.start_offset as usize..offset + span.end_offset as usize;
            literals.extend(literal.value.as_str().map(|text| (range, text.to_owned())));
        }
        Expr::IfExpr(choice) => {
            branches.push(&choice.true_expr);
            branches.extend(&choice.false_expr);
        }
        Expr::BinOp(choice) if matches!(choice.op, BinOpKind::ScOr | BinOpKind::ScAnd) => {
            branches.extend([&choice.left, &choice.right]);
        }
        Expr::Filter(filter) if filter.name == "default" => {
            branches.extend(&filter.expr);
            if let Some(CallArg::Pos(fallback) | CallArg::Kwarg(_, fallback)) = filter.args.first()
            {
                branches.push(fallback);
            }
        }
        Expr::GetItem(access) => {
            if let Expr::List(list) = &access.expr {
                branches.extend(&list.items);
            }
        }
        _ => {}
    }
    for branch in branches {
        collect(branch, offset, literals);
    }
}
