//! The order of day and month in a file of grouped rows. A group is expanded, proofed and retried by itself, so dates that it
//! cannot settle are rewritten while the whole file is known.

use std::collections::BTreeMap;

use serde_json::Value;

use crate::expression::{Order, disambiguated, possible_orders, settled_order};
use crate::placeholders::sole_placeholder;
use crate::variables::{Kind, Variable, Variables};
use crate::{Packed, Template, Values};

/// The orders that fit all dates so far, by a variable's name twice, or by a list's and its field's.
#[derive(Default)]
pub(super) struct FileOrders<'a>(BTreeMap<(&'a str, &'a str), (&'a Variable, Vec<Order>)>);

impl<'a> FileOrders<'a> {
    pub(super) fn of_groups(groups: &Packed<Value>, variables: &'a Variables) -> Self {
        let mut orders = Self::default();
        for group in groups.iter().take_while(|_| variables.has_dates()) {
            for variable in variables.0.iter() {
                let value = &group[&variable.name];
                orders.add(&variable.name, variable, value.as_str().into_iter());
                if let (Kind::List(fields), Some(items)) = (&variable.kind, value.as_array()) {
                    for field in fields.0.iter() {
                        orders.add(
                            &variable.name,
                            field,
                            items.iter().filter_map(|item| item[&field.name].as_str()),
                        );
                    }
                }
            }
        }
        orders
    }

    /// Records the `texts` of a variable, or of a field of the list `root`.
    pub(super) fn add<'t>(
        &mut self,
        root: &'a str,
        variable: &'a Variable,
        texts: impl Iterator<Item = &'t str>,
    ) {
        if matches!(variable.kind, Kind::Date { .. }) {
            let possible = possible_orders(texts);
            let (_, orders) = self
                .0
                .entry((root, &variable.name))
                .or_insert_with(|| (variable, possible.clone()));
            orders.retain(|order| possible.contains(order));
        }
    }

    /// Writes the ambiguous dates of a `group` in ISO 8601, unless it has or settles an order.
    pub(super) fn apply(&self, group: &mut Values, template: &Template, shared: &Values) {
        for (&(root, name), (variable, orders)) in &self.0 {
            let [order] = orders[..] else {
                continue;
            };
            if has_order(variable, template, &[group, shared, &template.values]) {
                continue;
            }
            let dates = match group.get_mut(root) {
                Some(Value::Array(items)) => {
                    Vec::from_iter(items.iter_mut().filter_map(|item| item.get_mut(name)))
                }
                date => Vec::from_iter(date),
            };
            if settled_order(dates.iter().filter_map(|date| date.as_str())).is_none() {
                for date in dates {
                    if let Some(text) = date.as_str().and_then(|text| disambiguated(text, order)) {
                        *date = text.into();
                    }
                }
            }
        }
    }
}

fn has_order(variable: &Variable, template: &Template, given: &[&Values]) -> bool {
    let Kind::Date { order: Some(order) } = &variable.kind else {
        return false;
    };
    let chooser = sole_placeholder(order).and_then(|name| template.variables.as_ref()?.get(name));
    chooser.is_none_or(|chooser| {
        chooser.value_in(given).is_some()
            || chooser
                .default
                .as_ref()
                .is_some_and(|default| default.as_text().is_some())
    })
}
