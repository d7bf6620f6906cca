//! The functions `range` and `random`. Each runs as a filter of its first argument.

use minijinja::machinery::ast::{Call, CallArg, Expr};
use sha2::{Digest as _, Sha256};

use super::check::{Checked, Checker, Typed, apply, constant};
use super::filters::{RANDOM, RANGE};
use super::type_error;
use super::types::Type;

/// The bytes of the digest that make up a random number. A float holds them exactly.
const RANDOM_BYTES: usize = 6;

impl<'a> Checker<'a> {
    pub(super) fn call(&mut self, call: &Call<'_>) -> Checked<'a> {
        match &call.expr {
            Expr::Var(function) if function.id == RANGE => self.range(&call.args),
            Expr::Var(function) if function.id == RANDOM => self.random(&call.args),
            _ => Err(type_error(
                "calls other than range and random are not supported; use a filter, as in `name|upper` or `[a, b]|max`",
            )),
        }
    }

    fn range(&mut self, arguments: &[CallArg<'_>]) -> Checked<'a> {
        let usage =
            || type_error("write range(stop), range(start, stop) or range(start, stop, step)");
        let mut numbers = Vec::new();
        for argument in arguments {
            let CallArg::Pos(expr) = argument else {
                return Err(usage());
            };
            numbers.push(self.check_number(expr)?.number(RANGE)?);
        }
        if numbers.len() == 1 {
            numbers.insert(0, constant(0));
        }
        if numbers.len() == 2 {
            numbers.push(constant(1));
        }
        let [start, stop, step] = <[_; 3]>::try_from(numbers).map_err(|_| usage())?;
        let expr = apply(RANGE, start, vec![CallArg::Pos(stop), CallArg::Pos(step)]);
        Ok(Typed::new(expr, Type::List(Box::new(Type::Number))))
    }

    fn random(&mut self, arguments: &[CallArg<'_>]) -> Checked<'a> {
        if self.scope.variables.get(RANDOM).is_some() || self.scope.get(RANDOM).is_some() {
            return Err(type_error(
                "the template's own name random hides the function; choose another name",
            ));
        }
        let [CallArg::Pos(key) | CallArg::Kwarg("key", key)] = arguments else {
            return Err(type_error(
                "write random(key), as in random(loop.index); equal keys give equal numbers",
            ));
        };
        let key = self.check(key)?.string(RANDOM)?;
        Ok(Typed::new(
            apply(RANDOM, key.expr, Vec::new()),
            Type::Number,
        ))
    }
}

/// A number from 0 to below 1. A null key is printed as an empty one.
pub(super) fn random(key: Option<&str>) -> f64 {
    let digest = Sha256::digest(key.unwrap_or_default());
    let bytes = digest.iter().take(RANDOM_BYTES).rev();
    bytes.fold(0.0, |fraction, byte| (f64::from(*byte) + fraction) / 256.0)
}
