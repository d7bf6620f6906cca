//! Arithmetic on exact fractions. A formula is rounded to a float once, so equal results compare as equal. Irrational
//! results, overflows and errors fall back to Jinja's operators.

use std::sync::LazyLock;

use minijinja::machinery::ast::BinOpKind;
use minijinja::value::Object;
use minijinja::{Expression, Value};
use num_rational::Ratio;

use super::ENVIRONMENTS;
use super::filters::{Outcome, invalid, operand};

type Fraction = Ratio<i128>;

/// Every decimal with fewer digits survives the conversion to a float.
const MAX_MANTISSA: f64 = 1e15;
/// A float rarely matches by chance a decimal whose mantissa is below this, or a quotient whose terms' product is.
const MAX_SIMPLE: f64 = 1e12;
/// The largest power of ten that is a float.
const MAX_DECIMALS: u32 = 22;

static JINJA_OPERATORS: LazyLock<Vec<(&str, Expression<'static, 'static>)>> = LazyLock::new(|| {
    ["a+b", "a-b", "a*b", "a/b", "a//b", "a%b", "a**b"]
        .into_iter()
        .filter_map(|source| {
            let expression = ENVIRONMENTS[0].compile_expression(source).ok()?;
            Some((source.trim_matches(['a', 'b']), expression))
        })
        .collect()
});

/// An intermediate result. Only another operator, or [`rounded`], receives one.
#[derive(Debug)]
struct Exact(Fraction);

impl Object for Exact {}

/// The symbol of an arithmetic operator.
pub(super) fn symbol(operator: BinOpKind) -> Option<&'static str> {
    Some(match operator {
        BinOpKind::Add => "+",
        BinOpKind::Sub => "-",
        BinOpKind::Mul => "*",
        BinOpKind::Div => "/",
        BinOpKind::FloorDiv => "//",
        BinOpKind::Rem => "%",
        BinOpKind::Pow => "**",
        _ => return None,
    })
}

/// Applies an operator. The result must pass through [`rounded`] before anything else reads it.
pub(super) fn calculate(left: &Value, symbol: &str, right: &Value) -> Outcome {
    let result = fraction_of(left)
        .zip(fraction_of(right))
        .and_then(|(left, right)| exact(left, symbol, right));
    let keeps_integers = left.is_integer() && right.is_integer() && symbol != "/";
    match result {
        Some(result) if keeps_integers && result.is_integer() => {
            let integer = result.to_integer();
            Ok(i64::try_from(integer).map_or_else(|_| integer.into(), Value::from))
        }
        Some(result) => Ok(Value::from_object(Exact(result))),
        None => {
            let (_, expression) = JINJA_OPERATORS
                .iter()
                .find(|(known, _)| *known == symbol)
                .ok_or_else(|| invalid(format!("unknown operator {symbol}")))?;
            expression.eval(Value::from_pairs([
                ("a", operand(&rounded(left))?),
                ("b", operand(&rounded(right))?),
            ]))
        }
    }
}

/// A result of [`calculate`] as an integer or a float.
pub(super) fn rounded(value: &Value) -> Value {
    match value.downcast_object_ref::<Exact>() {
        Some(Exact(exact)) => (*exact.numer() as f64 / *exact.denom() as f64).into(),
        None => value.clone(),
    }
}

/// `None` wherever `Ratio::new` would panic.
fn fraction(numerator: i128, denominator: i128) -> Option<Fraction> {
    (denominator != 0 && numerator != i128::MIN && denominator != i128::MIN)
        .then(|| Fraction::new(numerator, denominator))
}

fn exact(left: Fraction, symbol: &str, right: Fraction) -> Option<Fraction> {
    if symbol == "**" {
        return power(left, right);
    }
    let denominator = left.denom().checked_mul(*right.denom())?;
    if symbol == "*" {
        return fraction(left.numer().checked_mul(*right.numer())?, denominator);
    }
    // The numerators over the common denominator.
    let first = left.numer().checked_mul(*right.denom())?;
    let second = right.numer().checked_mul(*left.denom())?;
    let floor = || fraction(first, second).map(|ratio| ratio.numer().div_euclid(*ratio.denom()));
    match symbol {
        "+" => fraction(first.checked_add(second)?, denominator),
        "-" => fraction(first.checked_sub(second)?, denominator),
        "/" => fraction(first, second),
        "//" => fraction(floor()?, 1),
        "%" => fraction(
            first.checked_sub(floor()?.checked_mul(second)?)?,
            denominator,
        ),
        _ => None,
    }
}

fn power(base: Fraction, exponent: Fraction) -> Option<Fraction> {
    let exponent = exponent.is_integer().then(|| exponent.to_integer())?;
    let magnitude = u32::try_from(exponent.unsigned_abs()).ok()?;
    let numerator = base.numer().checked_pow(magnitude)?;
    let denominator = base.denom().checked_pow(magnitude)?;
    if exponent < 0 {
        fraction(denominator, numerator)
    } else {
        fraction(numerator, denominator)
    }
}

/// The fraction that a number stands for: 1999/100 for 19.99, and 1/3 for 0.3333333333333333.
fn fraction_of(value: &Value) -> Option<Fraction> {
    if let Some(Exact(exact)) = value.downcast_object_ref() {
        return Some(*exact);
    }
    if value.is_integer() {
        return i128::try_from(value.clone())
            .ok()
            .map(Fraction::from_integer);
    }
    let number = f64::try_from(value.clone())
        .ok()
        .filter(|number| number.is_finite())?;
    as_decimal(number, MAX_SIMPLE)
        .or_else(|| as_quotient(number))
        .or_else(|| as_decimal(number, MAX_MANTISSA))
}

fn integer(number: f64) -> Option<i128> {
    Value::from(number).as_i64().map(i128::from)
}

fn as_decimal(number: f64, max_mantissa: f64) -> Option<Fraction> {
    for decimals in 0..=MAX_DECIMALS {
        let scale = 10_i128.pow(decimals);
        let mantissa = (number * scale as f64).round();
        if mantissa.abs() >= max_mantissa {
            break;
        }
        if mantissa / scale as f64 == number {
            return fraction(integer(mantissa)?, scale);
        }
    }
    None
}

/// The first convergent of its continued fraction that rounds to `number`.
fn as_quotient(number: f64) -> Option<Fraction> {
    let mut rest = number.abs();
    // The terms of the last two convergents. They grow at least like the Fibonacci numbers.
    let mut numerators = [0.0, 1.0];
    let mut denominators = [1.0, 0.0];
    while rest.is_finite() {
        let numerator = rest.floor() * numerators[1] + numerators[0];
        let denominator = rest.floor() * denominators[1] + denominators[0];
        if numerator * denominator >= MAX_SIMPLE {
            break;
        }
        if numerator / denominator == number.abs() {
            return fraction(integer(numerator.copysign(number))?, integer(denominator)?);
        }
        numerators = [numerators[1], numerator];
        denominators = [denominators[1], denominator];
        rest = rest.fract().recip();
    }
    None
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;
    use proptest::sample::select;
    use serde_json::json;

    use super::Fraction;
    use crate::expression::tests::outcome;

    fn price(cents: i128) -> String {
        let sign = if cents < 0 { "-" } else { "" };
        format!("({sign}{}.{:02})", cents.abs() / 100, cents.abs() % 100)
    }

    fn cents() -> impl Strategy<Value = i128> {
        prop_oneof![1..200_i128, 1..100_000_i128, -10_000..0_i128]
    }

    proptest! {
        #[test]
        fn formulas_on_prices_agree_with_rationals(
            first in cents(),
            steps in prop::collection::vec((select(&["+", "-", "*", "/", "//", "%"][..]), cents()), 1..4),
        ) {
            let mut formula = price(first);
            let mut expected = Fraction::new(first, 100);
            for (symbol, cents) in steps {
                let next = Fraction::new(cents, 100);
                formula = format!("({formula} {symbol} {})", price(cents));
                expected = match symbol {
                    "+" => expected + next,
                    "-" => expected - next,
                    "*" => expected * next,
                    "/" => expected / next,
                    "//" => (expected / next).floor(),
                    _ => expected - (expected / next).floor() * next,
                };
            }
            let text = format!("{{{{ {formula} == {expected} }}}} {{{{ {formula} < {expected} }}}} {{{{ {formula} * 100 // 1 }}}}");
            let result = format!("true false {}", (expected * 100).floor());
            prop_assert_eq!(outcome("en", "text", &text), Ok(json!(result)), "{}", text);
        }

        #[test]
        fn totals_and_cents_agree_with_integers(amounts in prop::collection::vec(1..10_000_000_i128, 1..20)) {
            let total: i128 = amounts.iter().sum();
            let list = Vec::from_iter(amounts.into_iter().map(price)).join(",");
            let text = format!("{{{{ [{list}]|sum == {} }}}} {{{{ ([{list}]|sum % 1 * 100)|int }}}}", price(total));
            prop_assert_eq!(outcome("en", "text", &text), Ok(json!(format!("true {}", total % 100))));
        }

        #[test]
        fn a_quotient_survives_a_filter(cents in 1..1_000_000_i128, parts in 1..1000) {
            let condition = format!("({0} / {parts})|abs * {parts} == {0}", price(cents));
            prop_assert_eq!(outcome("en", "if", &condition), Ok(json!(true)));
        }
    }
}
