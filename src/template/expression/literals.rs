//! The files that an expression chooses between, for clients that upload them.

use std::ops::Range;

use minijinja::machinery::ast::{BinOpKind, CallArg, Expr};

use super::parse;
use crate::placeholders::{sole_placeholder, unbraced};

/// What an expression, or an item of it, may become.
#[derive(Debug, Default)]
pub struct Choices {
    /// String literals, in order. Ranges include the quotes.
    pub literals: Vec<(Range<usize>, String)>,
    /// Names, which a `let` or a repeat may define.
    pub names: Vec<String>,
}

impl Choices {
    /// For a field, if one placeholder fills it.
    pub fn of_field(field: &str) -> Option<Self> {
        sole_placeholder(field).map(|_| Self::of_expression(field))
    }

    /// For an expression with or without braces.
    pub fn of_expression(text: &str) -> Self {
        let mut choices = Self::default();
        let source = unbraced(text);
        if let Some(offset) = text.find(source)
            && let Ok(expr) = parse(source)
        {
            collect(&expr, offset, &mut choices);
        }
        choices
    }
}

/// The filters whose result is made of the items of a list.
const SELECTORS: [&str; 7] = ["first", "last", "list", "max", "min", "reverse", "sort"];

/// `None` for a string literal, whose characters are no files.
fn as_list<'e, 's>(expr: &'e Expr<'s>) -> Option<&'e Expr<'s>> {
    (!matches!(expr, Expr::Const(_))).then_some(expr)
}

fn collect(expr: &Expr<'_>, offset: usize, choices: &mut Choices) {
    let mut branches = Vec::new();
    match expr {
        Expr::Const(literal) => {
            let span = literal.span();
            let range = offset + span.start_offset as usize..offset + span.end_offset as usize;
            choices
                .literals
                .extend(literal.value.as_str().map(|text| (range, text.to_owned())));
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
        Expr::Filter(filter) if SELECTORS.contains(&filter.name) => {
            branches.extend(filter.expr.as_ref().and_then(as_list));
        }
        Expr::GetItem(access) => branches.extend(as_list(&access.expr)),
        Expr::Slice(slice) => branches.extend(as_list(&slice.expr)),
        Expr::List(list) => branches.extend(&list.items),
        Expr::Tuple(tuple) => branches.extend(&tuple.items),
        Expr::Var(variable) => choices.names.push(variable.id.to_owned()),
        _ => {}
    }
    for branch in branches {
        collect(branch, offset, choices);
    }
}
