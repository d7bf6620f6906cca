//! The time zone of an expansion, and the values of its `date` variables, which depend on that and on the locale.

use std::cell::LazyCell;
use std::sync::Arc;

use framelane_composition::{ViolationCode, item, member};
use jiff::tz::TimeZone;
use serde_json::Value;

use super::Expansion;
use crate::expression::{
    Calendar, Context, Moment, ORDER_REMEDY, Order, PARSE_FUEL, parse_order, settled_order,
};
use crate::fields::wrong_type;
use crate::placeholders::{Place, sole_placeholder};
use crate::record::{Datum, Entry, Record};
use crate::variables::Kind;

const TIME_ZONE: &str = "time_zone";

/// The path of the record, or of the value, at an index of a list.
type PathOf<'a> = &'a dyn Fn(usize) -> String;

impl Expansion<'_> {
    /// Reads `time_zone` and all dates. `None`: a date has a violation, which no expression should repeat.
    pub(super) fn read_dates(&mut self, template: &Value) -> Option<()> {
        let zone = template
            .get(TIME_ZONE)
            .and_then(|zone| self.time_zone(zone));
        self.calendar = Arc::new(Calendar::new(self.locale.clone(), zone));
        // An expression in `locale` or `time_zone` has built it with the defaults.
        self.context = None;
        let values = self.values;
        if values.variables.has_dates() {
            let error_count = self.errors.len();
            let dated = self.dated(&[values], &|_| "values".to_owned())?;
            if self.errors.len() > error_count {
                return None;
            }
            self.context = Some(Context::new(dated.first()?, Arc::clone(&self.calendar)));
        }
        Some(())
    }

    fn time_zone(&mut self, written: &Value) -> Option<TimeZone> {
        let filled = self.fill(written, Place::Text, TIME_ZONE)?;
        let Some(name) = filled.as_str().map(str::trim) else {
            self.errors.push(wrong_type(TIME_ZONE, "a string", &filled));
            return None;
        };
        let zone = Calendar::zone(name);
        let may_be_sample = filled != *written && (self.keeps_all || !self.sampled.is_empty());
        if zone.is_none() && !name.is_empty() && !may_be_sample {
            let message =
                format!("must be an IANA time zone such as \"Europe/Berlin\", not \"{name:.64}\"");
            self.reject(TIME_ZONE, ViolationCode::Range, message);
        }
        zone
    }

    /// Copies of the records of one list, with their dates read. `None`: the expansion must stop.
    fn dated(&mut self, records: &[&Record], path_of: PathOf<'_>) -> Option<Vec<Record>> {
        let Some(first) = records.first() else {
            return Some(Vec::new());
        };
        let mut columns = Vec::new();
        for (index, variable) in first.variables.0.iter().enumerate() {
            let cells = records.iter().map(|record| record.at(index).1);
            let path_of = |row: usize| member(&path_of(row), &variable.name);
            let column = match &variable.kind {
                Kind::Date { order } => {
                    let remedy = match order.as_deref().and_then(sole_placeholder) {
                        Some(name) => format!("set {name} to dmy, mdy or ymd"),
                        None => "give the variable an order: dmy, mdy or ymd".to_owned(),
                    };
                    let order = order
                        .as_deref()
                        .and_then(|order| self.order(order, &variable.name));
                    self.date_column(&Vec::from_iter(cells), order, &remedy, &path_of)
                }
                Kind::List(fields) if fields.has_dates() => cells
                    .enumerate()
                    .map(|(row, list)| self.dated_list(list, &path_of(row)))
                    .collect(),
                _ => continue,
            };
            columns.push((index, column?));
        }
        let mut copies = Vec::new();
        for (row, record) in records.iter().enumerate() {
            let dates = columns.iter().map(|(index, column)| Entry {
                index: *index,
                value: column[row].clone(),
            });
            let copy = record.with(dates);
            self.budget
                .spend(2 * size_of::<Record>() + size_of_val(&*copy.given))
                .then_some(())?;
            copies.push(copy);
        }
        Some(copies)
    }

    fn dated_list(&mut self, list: &Datum, path: &str) -> Option<Datum> {
        self.budget.spend(2 * size_of::<Datum>()).then_some(())?;
        if list.items().is_empty() {
            return Some(list.clone());
        }
        let records: Vec<&Record> = list.items().iter().map(Arc::as_ref).collect();
        let copies = self.dated(&records, &|row| item(path, row))?;
        Some(Datum::List(copies.into_iter().map(Arc::new).collect()))
    }

    /// The `order` of the date variable `name`: a literal, or a placeholder for an enum.
    fn order(&mut self, written: &str, name: &str) -> Option<Order> {
        let Some(source) = sole_placeholder(written) else {
            return parse_order(written).ok();
        };
        if let Some((variable, value)) = self.values.get(source)
            && let Kind::Enum(options) = &variable.kind
            // The options do not depend on values, so the template's check suffices.
            && (!self.keeps_all || options.iter().all(|option| parse_order(option).is_ok()))
        {
            return parse_order(value.as_text()?).ok();
        }
        let message = format!(
            "the order of {name} is {{{{{source:.64}}}}}, which must be an enum variable whose options are among dmy, mdy and ymd"
        );
        self.reject("variables", ViolationCode::UnknownReference, message);
        None
    }

    /// Only the first ambiguous date is reported, because `order_remedy` settles all of them.
    fn date_column(
        &mut self,
        cells: &[&Datum],
        order: Option<Order>,
        order_remedy: &str,
        path_of: PathOf<'_>,
    ) -> Option<Vec<Datum>> {
        self.budget
            .spend(cells.len() * size_of::<Datum>())
            .then_some(())?;
        let texts = || cells.iter().copied().map(Datum::as_text);
        let settled = LazyCell::new(|| order.or_else(|| settled_order(texts().flatten())));
        let mut column = vec![Datum::Null; cells.len()];
        let mut lacks_order = false;
        for (row, text) in texts().enumerate() {
            // A default may be empty.
            let Some(text) = text.filter(|text| !text.is_empty()) else {
                continue;
            };
            self.fuel += PARSE_FUEL;
            self.budget.spend(2 * size_of::<Moment>() + text.len());
            if self.must_stop() {
                return None;
            }
            let calendar = &self.calendar;
            let moment = calendar.read(text, order).or_else(|error| match *settled {
                Some(order) => calendar.read(text, Some(order)).map_err(|_| error),
                None => Err(error),
            });
            match moment {
                Ok(moment) => column[row] = Datum::Date(Arc::new(moment)),
                Err(error) if lacks_order && error.contains(ORDER_REMEDY) => {}
                Err(error) => {
                    lacks_order |= error.contains(ORDER_REMEDY);
                    let message = error.replace(ORDER_REMEDY, order_remedy);
                    self.reject(&path_of(row), ViolationCode::Range, message);
                }
            }
        }
        Some(column)
    }
}
