//! The names that an expression reads, before their types are known.

use minijinja::machinery::ast::{BinOpKind, CallArg, Expr};

use super::check::string_literal;
use super::parse;

/// An invalid expression reads none.
pub(crate) fn names_read(source: &str) -> Vec<&str> {
    let mut names = Vec::new();
    walk(source, |expr| {
        if let Expr::Var(variable) = expr {
            names.push(variable.id);
        }
    });
    names
}

/// All that may be the header of a column.
pub(crate) fn headers_named(source: &str) -> Vec<String> {
    let mut headers = Vec::new();
    walk(source, |expr| match expr {
        Expr::GetItem(access) => {
            headers.extend(string_literal(&access.subscript_expr).map(str::to_owned));
        }
        _ => {
            headers
                .extend(dotted_name(expr).map(|name| name.trim_start_matches("row.").to_owned()));
        }
    });
    headers
}

/// Each string literal that is compared for equality with a bare column, after that column's header.
pub(crate) fn compared_literals(source: &str) -> Vec<(String, String)> {
    let header = |expr: &Expr<'_>| match expr {
        Expr::GetItem(access) => string_literal(&access.subscript_expr).map(str::to_owned),
        _ => dotted_name(expr).map(|name| name.trim_start_matches("row.").to_owned()),
    };
    let mut pairs = Vec::new();
    walk(source, |expr| {
        let sides = match expr {
            Expr::BinOp(test)
                if matches!(test.op, BinOpKind::Eq | BinOpKind::Ne | BinOpKind::In) =>
            {
                [&test.left, &test.right]
            }
            Expr::Compare(chain) if chain.ops.len() == 1 => [&chain.expr, &chain.ops[0].expr],
            _ => return,
        };
        for [column, other] in [sides, [sides[1], sides[0]]] {
            let literals = match other {
                Expr::List(list) => &list.items[..],
                single => std::slice::from_ref(single),
            };
            let literals = literals.iter().filter_map(string_literal);
            pairs
                .extend(literals.filter_map(|literal| Some((header(column)?, literal.to_owned()))));
        }
    });
    pairs
}

/// The text of a name such as `AAPL.Close`.
pub(super) fn dotted_name(expr: &Expr<'_>) -> Option<String> {
    match expr {
        Expr::Var(variable) => Some(variable.id.to_owned()),
        Expr::GetAttr(access) => Some(format!("{}.{}", dotted_name(&access.expr)?, access.name)),
        _ => None,
    }
}

fn walk<'s>(source: &'s str, mut visit: impl FnMut(&Expr<'s>)) {
    let root = parse(source).ok();
    let mut pending = Vec::from_iter(&root);
    while let Some(expr) = pending.pop() {
        visit(expr);
        match expr {
            // The checker rejects a map.
            Expr::Var(_) | Expr::Const(_) | Expr::Map(_) => {}
            Expr::GetAttr(access) => pending.push(&access.expr),
            Expr::GetItem(access) => pending.extend([&access.expr, &access.subscript_expr]),
            Expr::Slice(slice) => {
                pending.push(&slice.expr);
                pending.extend(slice.start.iter().chain(&slice.stop).chain(&slice.step));
            }
            Expr::UnaryOp(operation) => pending.push(&operation.expr),
            Expr::BinOp(operation) => pending.extend([&operation.left, &operation.right]),
            Expr::Compare(chain) => {
                pending.push(&chain.expr);
                pending.extend(chain.ops.iter().map(|next| &next.expr));
            }
            Expr::IfExpr(choice) => {
                pending.extend([&choice.test_expr, &choice.true_expr]);
                pending.extend(&choice.false_expr);
            }
            Expr::List(list) => pending.extend(&list.items),
            Expr::Tuple(tuple) => pending.extend(&tuple.items),
            Expr::Filter(filter) => {
                pending.extend(&filter.expr);
                pending.extend(filter.args.iter().filter_map(argument));
            }
            Expr::Test(test) => {
                pending.push(&test.expr);
                pending.extend(test.args.iter().filter_map(argument));
            }
            Expr::Call(call) => pending.extend(call.args.iter().filter_map(argument)),
        }
    }
}

fn argument<'e, 's>(argument: &'e CallArg<'s>) -> Option<&'e Expr<'s>> {
    match argument {
        CallArg::Pos(expr) | CallArg::Kwarg(_, expr) => Some(expr),
        _ => None,
    }
}
