//! The `thin` filter: min-max decimation of a line.

use std::collections::BTreeSet;

use minijinja::machinery::ast::CallArg;
use minijinja::value::Rest;
use minijinja::{State, Value};

use super::check::{Checked, Checker, Typed, apply, string_literal};
use super::filters::{Outcome, finite, invalid};
use super::type_error;

pub(super) const THIN: &str = "thin";

impl<'a> Checker<'a> {
    /// Unlike other filters, it takes any number of attributes.
    pub(super) fn thin(&mut self, input: Typed<'a>, given: &[CallArg<'_>]) -> Checked<'a> {
        let usage = || {
            type_error("write thin(count), or with fields in quotes, as in thin(500, 'lat', 'lon')")
        };
        let [
            CallArg::Pos(count) | CallArg::Kwarg("count", count),
            attributes @ ..,
        ] = given
        else {
            return Err(usage());
        };
        let item = input.ty.item(THIN)?;
        let mut arguments = vec![CallArg::Pos(self.check(count)?.number(THIN)?)];
        for attribute in attributes {
            let (CallArg::Pos(name) | CallArg::Kwarg("attribute", name)) = attribute else {
                return Err(usage());
            };
            let name = self.check(name)?.expr;
            item.field(string_literal(&name).ok_or_else(usage)?)?
                .require_number(THIN)?;
            arguments.push(CallArg::Pos(name));
        }
        if attributes.is_empty() {
            item.require_number("thin without an attribute")?;
        }
        Ok(Typed::new(apply(THIN, input.expr, arguments), input.ty))
    }
}

struct Sample {
    /// `None` if one of them is null.
    coordinates: Option<Vec<f64>>,
    follows_gap: bool,
}

impl Sample {
    fn of(item: &Value, attributes: &[Value]) -> Self {
        let coordinate = |name: &Value| finite(&item.get_item(name).ok()?).ok();
        let coordinates = if attributes.is_empty() {
            finite(item).ok().map(|number| vec![number])
        } else {
            attributes.iter().map(coordinate).collect()
        };
        let gap = item.get_attr("gap").unwrap_or_default();
        Self {
            coordinates,
            follows_gap: !gap.is_number() && gap == Value::from(true),
        }
    }
}

pub(super) fn thin(
    state: &State<'_, '_>,
    list: &Value,
    count: &Value,
    Rest(attributes): Rest<Value>,
) -> Outcome {
    let count = usize::try_from(count.clone())
        .ok()
        .filter(|count| *count >= 2)
        .ok_or_else(|| {
            invalid(format!(
                "count must be an integer of at least 2, not {count}"
            ))
        })?;
    if list.len().is_some_and(|length| length <= count) {
        return Ok(list.clone());
    }
    let items = Vec::from_iter(list.try_iter()?);
    let axes = attributes.len().max(1);
    state.consume_fuel((items.len() * axes) as u64)?;
    if items.len() <= count {
        return Ok(items.into());
    }
    let samples = Vec::from_iter(items.iter().map(|item| Sample::of(item, &attributes)));
    let kept = select(&samples, count, axes);
    Ok(kept.into_iter().map(|index| items[index].clone()).collect())
}

/// The indices of both ends, of both sides of each gap, and of the extremes in equal buckets of the other samples.
fn select(samples: &[Sample], count: usize, axes: usize) -> BTreeSet<usize> {
    let mut kept = BTreeSet::from([0, samples.len() - 1]);
    for (index, (one, next)) in samples.iter().zip(&samples[1..]).enumerate() {
        if next.follows_gap || one.coordinates.is_some() != next.coordinates.is_some() {
            kept.extend([index, index + 1]);
        }
    }
    let others: Vec<(usize, &[f64])> = samples
        .iter()
        .enumerate()
        .filter(|(index, _)| !kept.contains(index))
        .filter_map(|(index, sample)| Some((index, sample.coordinates.as_deref()?)))
        .collect();
    let per_bucket = 2 * axes;
    let buckets = (count.saturating_sub(kept.len()) / per_bucket).max(1);
    for number in 0..buckets {
        let bucket =
            &others[number * others.len() / buckets..(number + 1) * others.len() / buckets];
        let wanted = kept.len() + per_bucket;
        kept.extend((0..axes).flat_map(|axis| extremes(bucket, axis)).flatten());
        // Every bucket gives equally many, so that an item's index still measures its position.
        for (index, _) in bucket.iter().step_by((bucket.len() / per_bucket).max(1)) {
            if kept.len() < wanted {
                kept.insert(*index);
            }
        }
    }
    kept
}

fn extremes(bucket: &[(usize, &[f64])], axis: usize) -> [Option<usize>; 2] {
    let values = bucket.iter().map(|(index, point)| (*index, point[axis]));
    let compare = |one: &(usize, f64), other: &(usize, f64)| one.1.total_cmp(&other.1);
    [values.clone().min_by(compare), values.max_by(compare)].map(|found| Some(found?.0))
}
