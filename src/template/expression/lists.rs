//! The filters that create or reorder a list. Their results are not lazy, so every item costs fuel.

use minijinja::{Error, ErrorKind, State, Value};

use super::arithmetic::{calculate, rounded};
use super::filters::{Outcome, finite, invalid, keyed};
use crate::notation::denoised;

const MAX_ITEMS: i128 = 1000;
const DEFAULT_TICK_COUNT: u16 = 5;
/// Up to this multiple of their step, neighbouring ticks are different floats.
const MAX_TICK_INDEX: f64 = 4e15;

fn check_length(operation: &str, length: i128) -> Outcome<()> {
    if length > MAX_ITEMS {
        let message = format!("{operation} gives {length} items, over the limit of {MAX_ITEMS}");
        return Err(Error::new(ErrorKind::OutOfFuel, message));
    }
    Ok(())
}

fn range_argument(value: &Value) -> Outcome<i128> {
    let number = Value::from(denoised(finite(value)?));
    let integer = value.as_i64().or(number.as_i64()).map(i128::from);
    integer.ok_or_else(|| {
        invalid(format!(
            "range needs 64-bit integers, not {value}; use `round` or `int`"
        ))
    })
}

pub(super) fn range(start: &Value, stop: &Value, step: &Value) -> Outcome {
    let start = range_argument(start)?;
    let stop = range_argument(stop)?;
    let step = range_argument(step)?;
    if step == 0 {
        return Err(invalid("the step of range must not be 0"));
    }
    let length = (stop - start + step - step.signum()) / step;
    check_length("range", length)?;
    Ok((0..length).map(|index| start + index * step).collect())
}

pub(super) fn reverse(value: &Value) -> Outcome {
    if value.is_undefined() {
        return Ok(Value::UNDEFINED);
    }
    if let Some(text) = value.as_str() {
        return Ok(String::from_iter(text.chars().rev()).into());
    }
    let mut items = Vec::from_iter(value.try_iter()?);
    items.reverse();
    Ok(items.into())
}

/// The distance between ticks: `digit` × 10 ^ `exponent`.
struct Step {
    digit: i64,
    exponent: i32,
}

impl Step {
    /// `None` unless `minimum` is positive and finite.
    fn at_least(minimum: f64) -> Option<Self> {
        let exponent = format!("{minimum:e}").split_once('e')?.1.parse().ok()?;
        let steps = [1, 2, 5, 10].map(|digit| Self { digit, exponent });
        steps
            .into_iter()
            .find(|step| minimum > 0.0 && step.times(1) >= minimum)
    }

    /// The float that is nearest to the decimal product: 3 × 0.1 is 0.3.
    fn times(&self, index: i64) -> f64 {
        let product = format!("{}e{}", index * self.digit, self.exponent);
        product.parse().unwrap_or(f64::NAN)
    }

    /// The index of the last tick that is at most `number`.
    fn floor(&self, number: f64) -> Option<i64> {
        let nearest = (number / self.times(1)).round();
        let index = Value::from(nearest).as_i64();
        let index = index.filter(|_| nearest.abs() <= MAX_TICK_INDEX)?;
        let index = index - i64::from(self.times(index) > number);
        self.times(index).is_finite().then_some(index)
    }
}

pub(super) fn tick_count(value: &Value) -> Result<u16, String> {
    let count = u16::try_from(value.clone()).ok();
    count
        .filter(|count| (1..=MAX_ITEMS).contains(&i128::from(*count)))
        .ok_or_else(|| format!("count must be an integer from 1 to {MAX_ITEMS}, not {value}"))
}

/// At least two round numbers that enclose those of the list.
pub(super) fn ticks(state: &State<'_, '_>, list: &Value, count: Option<&Value>) -> Outcome {
    let count = count
        .map_or(Ok(DEFAULT_TICK_COUNT), tick_count)
        .map_err(invalid)?;
    let pairs = keyed(state, list, None)?;
    let numbers = pairs.iter().map(|(number, _)| number);
    let mut low = denoised(numbers.clone().min().map_or(Ok(0.0), finite)?);
    let mut high = denoised(numbers.max().map_or(Ok(0.0), finite)?);
    let mut extent = calculate(&high.into(), "-", &low.into())?;
    if low == high {
        low = finite(&rounded(&calculate(&low.into(), "-", &1.into())?))?;
        high = finite(&rounded(&calculate(&high.into(), "+", &1.into())?))?;
        extent = 2.into();
    }
    let minimum = finite(&rounded(&calculate(&extent, "/", &count.into())?))?;
    let unrepresentable = || {
        invalid(format!(
            "ticks from {low:e} to {high:e} do not fit 64-bit floats; use a larger unit, or subtract a base"
        ))
    };
    let step = Step::at_least(denoised(minimum)).ok_or_else(unrepresentable)?;
    let first = step.floor(low).ok_or_else(unrepresentable)?;
    let last = -step.floor(-high).ok_or_else(unrepresentable)?;
    check_length("ticks", (last - first + 1).into())?;
    state.consume_fuel(last.abs_diff(first))?;
    Ok((first..=last).map(|index| step.times(index)).collect())
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;
    use serde_json::json;

    use crate::expression::tests::outcome;

    proptest! {
        #[test]
        fn ticks_agree_with_integers_at_any_scale(
            low in -2000..2000_i64,
            extent in prop_oneof![1..30_i64, 1..5000_i64],
            count in 1..=10_i64,
            exponent in -9..9,
        ) {
            let high = (low + extent) * 10;
            let low = low * 10;
            let mut steps = (0..6).flat_map(|power| [1, 2, 5].map(|digit| digit * 10_i64.pow(power)));
            let step = steps.find(|step| step * count >= high - low).unwrap();
            let indices = low.div_euclid(step)..=(high + step - 1).div_euclid(step);
            let expected = indices.map(|index| format!("{}e{exponent}", index * step).parse::<f64>().unwrap().to_string());
            let expected = Vec::from_iter(expected).join(" ");
            let text = format!("{{{{ [{high}e{exponent}, {low}e{exponent}]|ticks({count})|join(' ') }}}}");
            prop_assert_eq!(outcome("en", "text", &text), Ok(json!(expected)), "{}", text);
        }
    }
}
