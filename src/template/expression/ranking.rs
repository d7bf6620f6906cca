//! The order of texts that are all numbers, durations, dates, times or months. `sort`, `min`, `max` and `order_by` share it.

use std::collections::BTreeSet;
use std::sync::LazyLock;

use minijinja::Value;
use regex::Regex;

use super::calendar::Calendar;
use super::dates::{self, Order};
use super::{shape, times};
use crate::notation::{self, Mark};
use crate::tables::marks::Marks;

/// A number with a unit that is not read: any word after a space, or a common one without, since `12A` is a seat.
const QUANTITY: &str = r"(?xi)
    ^ [-+−~<>≈]? \p{Sc}?
    (?: \s? \d [\d.,]* (?: \s [\p{L}°] [\p{L}°/²³.]*
        | [kmbtgsdhlwx+万億亿°] | °[cf] | [bm]n | mio | mrd | [kcm]m | [km]g | m[ils²] | min | [km]ph | km/h | ft | lbs? | oz | [kmgt]b | kwh? | pts
    ) )+ (?: \s? \p{Sc} )? $";
/// Fewer names of months among other words may be those of people.
const MIN_MONTHS: usize = 4;

static QUANTITIES: LazyLock<Option<Regex>> = LazyLock::new(|| Regex::new(QUANTITY).ok());

/// Why texts have no order.
pub(super) enum Unordered {
    /// Most are dates with a day, but this one is ambiguous or invalid.
    Date(String),
    /// A message about other texts.
    Other(String),
}

/// What texts are as one kind of value.
enum Census<'a, K> {
    All(Vec<K>),
    /// With the first that is not of the kind.
    Most(&'a str),
    Few,
}

fn census<'a, K>(texts: &[&'a str], read: impl Fn(&str) -> Option<K>) -> Census<'a, K> {
    let mut keys = Vec::new();
    let mut first_other = None;
    for (index, text) in texts.iter().enumerate() {
        match (text.len() <= dates::MAX_BYTES)
            .then(|| read(text))
            .flatten()
        {
            Some(key) => keys.push(key),
            None if 2 * (index + 1 - keys.len()) >= texts.len() => return Census::Few,
            None => _ = first_other.get_or_insert(*text),
        }
    }
    first_other.map_or(Census::All(keys), Census::Most)
}

fn has_digit(text: &str) -> bool {
    text.contains(char::is_numeric)
}

fn starts_with_year(text: &str) -> bool {
    text.find(|character: char| !character.is_ascii_digit()) == Some(4)
}

/// For each key, the number of those that are less.
fn ranks(keys: &[i128]) -> Vec<usize> {
    let mut sorted = keys.to_vec();
    sorted.sort_unstable();
    let rank = |key: &i128| sorted.partition_point(|other| other < key);
    keys.iter().map(rank).collect()
}

/// How texts are read.
pub(super) struct Ranking<'a> {
    pub(super) calendar: &'a Calendar,
    /// The order of day and month, if it is stated.
    pub(super) order: Option<Order>,
    /// The marks of the texts' file, before they have observed the texts.
    pub(super) marks: Marks,
    /// Whether the calendar's locale is the template's. An expression may compute that later.
    pub(super) has_locale: bool,
}

impl<'a> Ranking<'a> {
    /// For the texts of a template.
    pub(super) fn new(calendar: &'a Calendar, order: Option<Order>) -> Self {
        // As in JSON, "1.234" has a decimal point.
        let marks = Marks::new(b',');
        Self {
            calendar,
            order,
            marks,
            has_locale: true,
        }
    }

    /// A key for each text, which is null for a blank or missing value. `None`: they are ordinary text.
    pub(super) fn keys(mut self, texts: &[&str]) -> Result<Option<Vec<Value>>, Unordered> {
        let is_present = |text: &&str| !text.is_empty() && !notation::is_missing(text);
        let texts = texts.iter().map(|text| text.trim());
        let present = Vec::from_iter(texts.clone().filter(is_present));
        if present.is_empty() {
            let are_blank = texts.clone().all(str::is_empty);
            return Ok(are_blank.then(|| vec![Value::UNDEFINED; texts.len()]));
        }
        Ok(self.read(&present)?.map(|keys| {
            let mut keys = keys.into_iter();
            let key = |text| is_present(&text).then(|| keys.next()).flatten();
            texts.map(key).map(Option::unwrap_or_default).collect()
        }))
    }

    fn read(&mut self, texts: &[&str]) -> Result<Option<Vec<Value>>, Unordered> {
        if self.order.is_some() {
            return self.instants(texts).map(Some);
        }
        for text in texts.iter().filter(|text| text.contains(['.', ','])) {
            self.marks.observe(text);
        }
        let mut odd = None;
        let mut all = |kind: &'static str, census| match census {
            Census::All(keys) => Some(keys),
            Census::Most(text) => {
                odd.get_or_insert((kind, text));
                None
            }
            Census::Few => None,
        };
        let calendar = self.calendar;
        if let Some(keys) = all(
            "numbers or durations",
            census(texts, |text| self.number(text)),
        ) {
            return Ok(Some(keys));
        }
        let days = census(texts, |text| {
            (has_digit(text) && calendar.is_date(text)).then_some(())
        });
        if !matches!(days, Census::Few) {
            return self.instants(texts).map(Some);
        }
        let period = |text: &str| {
            let is_date =
                has_digit(text) && (calendar.read(text, None).is_ok() || calendar.is_date(text));
            is_date.then_some(Value::UNDEFINED)
        };
        match census(texts, period) {
            Census::All(_) => return self.instants(texts).map(Some),
            // Seasons such as 2011-12 and 2012-13 are in order as text.
            Census::Most(_) if texts.iter().all(|text| starts_with_year(text)) => {}
            other => _ = all("dates", other),
        }
        if let Some(keys) = all("times", census(texts, time_of_day)) {
            check_zones(texts, calendar)?;
            return Ok(Some(keys));
        }
        let months = census(texts, |text| calendar.month(text).map(Value::from));
        if (texts.len() > MIN_MONTHS || matches!(months, Census::All(_)))
            && let Some(keys) = all("months", months)
        {
            return Ok(Some(keys));
        }
        let message = match odd {
            Some((kind, text)) => {
                format!("most values are {kind}, but \"{text:.40}\" is invalid or ambiguous")
            }
            None => match self
                .unread_quantity(texts)
                .or_else(|| misordered_quantity(texts))
            {
                Some(text) => format!(
                    "the values are quantities such as \"{text:.40}\", whose unit or year is not read; write plain numbers or whole dates"
                ),
                None => return Ok(None),
            },
        };
        Err(Unordered::Other(message))
    }

    fn number(&self, text: &str) -> Option<Value> {
        // `$-` is zero.
        (has_digit(text) || text.contains('-')).then_some(())?;
        let locale_mark = || Mark::of_locale(&self.calendar.locale).filter(|_| self.has_locale);
        let number = notation::elapsed(text).or_else(|| self.marks.read(text, &locale_mark).ok());
        Some(shape::number(&number?))
    }

    /// The first quantity, if all texts are quantities such as `3.4M`, `9 km` and `Jan-26`, or numbers.
    fn unread_quantity<'t>(&self, texts: &[&'t str]) -> Option<&'t str> {
        let is_quantity = |text: &str| {
            let name = text.trim_matches(|one: char| one.is_ascii_digit() || " -/'".contains(one));
            text.len() <= dates::MAX_BYTES
                && has_digit(text)
                && (self.calendar.month(name).is_some()
                    || QUANTITIES
                        .as_ref()
                        .is_some_and(|pattern| pattern.is_match(text)))
        };
        let mut others = texts.iter().filter(|text| self.number(text).is_none());
        let first = others.next().filter(|text| is_quantity(text))?;
        (texts.len() > 1 && others.all(|text| is_quantity(text))).then_some(first)
    }

    /// The instants of dates. Ambiguous ones must rank alike in every order of day and month that fits them all.
    fn instants(&self, texts: &[&str]) -> Result<Vec<Value>, Unordered> {
        let read = |fallback: Option<Order>| {
            let instant = |text: &&str| {
                let moment = self.calendar.read(text, self.order);
                let moment = moment.or_else(|_| self.calendar.read(text, self.order.or(fallback)));
                let unreadable = |_| Unordered::Date(format!("{text:.40}"));
                moment.map(|moment| moment.instant).map_err(unreadable)
            };
            texts.iter().map(instant).collect::<Result<Vec<_>, _>>()
        };
        let instants = read(None).or_else(|ambiguous| {
            let orders = dates::possible_orders(texts.iter().copied());
            let mut readings = orders.into_iter().map(|order| read(Some(order)));
            let Some(first) = readings.next().transpose()? else {
                return Err(ambiguous);
            };
            let expected = ranks(&first);
            let agree = readings.flatten().all(|other| ranks(&other) == expected);
            agree.then_some(first).ok_or(ambiguous)
        })?;
        check_zones(texts, self.calendar)?;
        Ok(instants.into_iter().map(Value::from).collect())
    }

    /// Keys for two texts that are both dates, durations or times. Numbers stay text: they may be codes.
    pub(super) fn pair(&self, texts: [&str; 2]) -> Result<Option<Vec<Value>>, Unordered> {
        let texts = texts.map(str::trim);
        let calendar = self.calendar;
        if texts
            .iter()
            .all(|text| calendar.is_date(text) || calendar.read(text, None).is_ok())
        {
            return self.instants(&texts).map(Some);
        }
        let seconds = texts.map(|text| Some(shape::number(&notation::elapsed(text)?)));
        let seconds: Option<Vec<Value>> = seconds.into_iter().collect();
        Ok(seconds.or_else(|| texts.into_iter().map(time_of_day).collect()))
    }
}

/// The first text, if all are ordinals or have one unit of several words, and their numbers differ in length, so that
/// text order is wrong.
fn misordered_quantity<'t>(texts: &[&'t str]) -> Option<&'t str> {
    const ORDINALS: [&str; 9] = ["st", "nd", "rd", "th", "er", "re", "e", "º", "ª"];
    let split = |text: &&'t str| {
        let length = text.find(|one: char| !one.is_ascii_digit() && one != ',' && one != '.')?;
        let (number, unit) = text.split_at(length);
        number
            .starts_with(|first: char| first.is_ascii_digit())
            .then_some((number.len(), unit))
    };
    let parts: Vec<(usize, &str)> = texts.iter().map(split).collect::<Option<_>>()?;
    let &(length, unit) = parts.first()?;
    let are_ordinals = parts
        .iter()
        .all(|(_, unit)| ORDINALS.iter().any(|one| one.eq_ignore_ascii_case(unit)));
    let share_unit =
        unit.starts_with(char::is_whitespace) && parts.iter().all(|(_, other)| *other == unit);
    ((are_ordinals || share_unit) && parts.iter().any(|(other, _)| *other != length))
        .then_some(texts[0])
}

fn time_of_day(text: &str) -> Option<Value> {
    let clock = text.contains(':').then(|| times::read(text, Vec::new))??;
    (!clock.has_date).then(|| clock.nanoseconds.into())
}

/// Times in several zones have an order only if each has an offset.
fn check_zones(texts: &[&str], calendar: &Calendar) -> Result<(), Unordered> {
    let named = texts
        .iter()
        .filter(|text| text.contains(':') && text.ends_with(char::is_alphabetic));
    let mut names = BTreeSet::new();
    let mut unknown = None;
    for text in named {
        let Some(name) = times::zone_name(text) else {
            continue;
        };
        let lacks_offset =
            || times::read(text, || calendar.months()).is_some_and(|clock| clock.offset.is_none());
        if names.insert(name) && lacks_offset() {
            unknown.get_or_insert(text);
        }
    }
    match unknown.filter(|_| names.len() > 1) {
        Some(text) => Err(Unordered::Other(format!(
            "the times are in several zones, and the offset of \"{text:.40}\" is unknown; write dates with offsets, as in 2026-07-01T14:30+01:00"
        ))),
        None => Ok(()),
    }
}
