//! Dates as spreadsheets, shops and feeds export them. A timestamp gives its date as written, in no other time zone.

use std::collections::BTreeSet;

use icu_datetime::input::Date;

use crate::format::{CivilDate, Precision};

pub(super) const MAX_BYTES: usize = 128;
/// The end of the error for an ambiguous date. It applies only to the filter.
pub(crate) const ORDER_REMEDY: &str =
    "give date an order: 'dmy', 'mdy' or 'ymd', as in date(order='dmy')";
/// The first year that two digits stand for.
const PIVOT_YEAR: i32 = 1950;
const MIN_ABBREVIATION_BYTES: usize = 3;
pub(super) const MONTHS: &str =
    "january february march april may june july august september october november december";
const WEEKDAYS: &str = "monday tuesday wednesday thursday friday saturday sunday";
/// Ordinal suffixes, prepositions and units.
const FILLERS: &str = "st nd rd th er of at um à г 年 月 日 년 월 일";
/// The units of a month or a year. Statistics offices write `2026M01`.
const PERIOD_UNITS: &str = "m г 年 月 년 월";
/// The zeros of ASCII, Arabic, Persian, Devanagari, Bengali and full-width digits.
const ZEROS: [char; 6] = ['0', '\u{660}', '\u{6f0}', '\u{966}', '\u{9e6}', '\u{ff10}'];

/// The order of day, month and year.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Order {
    Dmy,
    Mdy,
    Ymd,
}

pub(crate) fn parse_order(order: &str) -> Result<Order, String> {
    match order {
        "dmy" => Ok(Order::Dmy),
        "mdy" => Ok(Order::Mdy),
        "ymd" => Ok(Order::Ymd),
        _ => Err(format!(
            "the order must be 'dmy', 'mdy' or 'ymd', not '{order:.32}'"
        )),
    }
}

/// Reads a date. `local_months` gives a text with the names of each month; it is called only for a name that is not English.
pub(super) fn parse(
    text: &str,
    order: Option<Order>,
    local_months: impl FnOnce() -> Vec<String>,
) -> Result<CivilDate, String> {
    let text = text.trim();
    if let Some(date) = iso(text) {
        return Ok(date);
    }
    let mut readings = readings(text, order, local_months).into_iter().flatten();
    match (readings.next(), readings.next()) {
        (Some(date), None) => Ok(date),
        (Some(one), Some(other)) => Err(format!(
            "'{text:.40}' is ambiguous: it could be {one} or {other}; write it in that form, or {ORDER_REMEDY}"
        )),
        _ if text.parse::<f64>().is_ok() => Err(format!(
            "'{text:.40}' is not a date but a number, whose epoch and unit are unknown; read a Unix time with from_unix, and give a spreadsheet's cell a date format, such as 2026-03-05"
        )),
        _ if order.is_some() => Err(format!(
            "'{text:.40}' is not a date in the given order, nor one such as 2026-03-05"
        )),
        _ if text
            .chars()
            .filter(|character| character.is_alphabetic())
            .count()
            > 2
            && text.contains(char::is_numeric) =>
        {
            Err(format!(
                "'{text:.40}' is not a date such as 2026-03-05, or that day does not exist; a month's name must be English, or in the template's locale"
            ))
        }
        _ => Err(format!(
            "'{text:.40}' is not a date such as 2026-03-05, or that day does not exist"
        )),
    }
}

/// Like [`parse`], but also reads a month or a year, as its first day.
pub(super) fn parse_period(
    text: &str,
    order: Option<Order>,
    mut local_months: impl FnMut() -> Vec<String>,
) -> Result<(CivilDate, Precision), String> {
    match parse(text, order, &mut local_months) {
        Ok(date) => Ok((date, Precision::Day)),
        Err(error) => month_or_year(text.trim(), local_months).ok_or(error),
    }
}

fn month_or_year(
    text: &str,
    local_months: impl FnOnce() -> Vec<String>,
) -> Option<(CivilDate, Precision)> {
    if text.len() > MAX_BYTES || text.starts_with(['-', '.']) {
        return None;
    }
    let text = lowercased(&normalised(text));
    let names = Vec::from_iter(words(&text).filter(|word| !is_among(word, PERIOD_UNITS)));
    let (years, others): (Vec<&str>, Vec<&str>) =
        numbers(&text).partition(|digits| digits.len() == 4);
    let [year] = years[..] else {
        return None;
    };
    // As a number, `2026.1` may have been October.
    let is_decimal = text.starts_with(year) && text.replace(',', ".").parse::<f64>().is_ok();
    let (month, precision) = match others[..] {
        [] if names.is_empty() => (1, Precision::Year),
        [] => (
            month_in_any_language(&names, local_months)?,
            Precision::Month,
        ),
        [month] if names.is_empty() && month.len() <= 2 && !is_decimal => {
            (month.parse().ok()?, Precision::Month)
        }
        _ => return None,
    };
    let date = from_digits(year, month, "1")?;
    year.starts_with(['1', '2']).then_some((date, precision))
}

/// The orders that fit all numeric dates among `texts`. Other texts rule out none.
pub(crate) fn possible_orders<'a>(texts: impl Iterator<Item = &'a str>) -> Vec<Order> {
    const ALL: [Order; 3] = [Order::Dmy, Order::Mdy, Order::Ymd];
    let mut orders = ALL.to_vec();
    for text in texts.filter(|text| text.len() <= MAX_BYTES && customary_orders(text).len() > 1) {
        let fits = |order: &Order| parse(text, Some(*order), Vec::new).is_ok();
        if ALL.iter().any(fits) {
            orders.retain(fits);
        }
    }
    orders
}

/// The only order that fits all dates of a list.
pub(crate) fn settled_order<'a>(texts: impl Iterator<Item = &'a str>) -> Option<Order> {
    let orders = possible_orders(texts);
    orders.first().copied().filter(|_| orders.len() == 1)
}

/// The text with its numeric date in ISO 8601. `None`: it is not ambiguous.
pub(crate) fn disambiguated(text: &str, order: Order) -> Option<String> {
    parse(text, None, Vec::new).err()?;
    let date = parse(text, Some(order), Vec::new).ok()?;
    let text = normalised(text);
    let last = numbers(&text).nth(2)?;
    let end = last.as_ptr().addr() - text.as_ptr().addr() + last.len();
    Some(format!("{date}{}", &text[end..]))
}

/// Whether the text can mean at least one date.
pub(super) fn is_date(text: &str, local_months: impl FnOnce() -> Vec<String>) -> bool {
    iso(text).is_some() || readings(text, None, local_months).is_some_and(|dates| !dates.is_empty())
}

fn existing(year: i32, month: u8, day: u8) -> Option<CivilDate> {
    Date::try_new_gregorian(year, month, day).ok()?;
    Some(CivilDate { year, month, day })
}

/// ISO 8601, in its extended or basic format.
fn iso(text: &str) -> Option<CivilDate> {
    let (date, time) = text.split_once(['T', ' ']).unwrap_or((text, ""));
    let (year, rest) = date.split_at_checked(4)?;
    let (month, day) = match rest.strip_prefix('-') {
        Some(rest) => rest.split_once('-')?,
        // In other centuries, eight digits could also end with the year.
        None if rest.len() == 4 && ("1900".."2200").contains(&year) => rest.split_at_checked(2)?,
        None => return None,
    };
    if !is_clock(time) {
        return None;
    }
    existing(
        year.parse::<u16>().ok()?.into(),
        month.parse().ok()?,
        day.parse().ok()?,
    )
}

fn is_clock(text: &str) -> bool {
    text.chars()
        .all(|c| c.is_ascii_digit() || ":.+-Z".contains(c))
}

/// The text with ASCII digits and spaces. Directional marks become spaces.
pub(super) fn normalised(text: &str) -> String {
    let ascii = |character: char| {
        if character.is_whitespace() || matches!(character, '\u{200e}' | '\u{200f}' | '\u{61c}') {
            return ' ';
        }
        let digit =
            |zero: char| char::from_digit(u32::from(character).checked_sub(zero.into())?, 10);
        ZEROS.into_iter().find_map(digit).unwrap_or(character)
    };
    text.chars().map(ascii).collect()
}

/// The text without its time of day and zone. `None`: something else follows them, such as a second date.
fn without_time(text: &str) -> Option<String> {
    let Some((before, after)) = text.split_once(':') else {
        return Some(without_dotted_time(text).to_owned());
    };
    let before = before.trim_end_matches(|c: char| c.is_ascii_digit());
    let mut date = before.strip_suffix([' ', 'T'])?.to_owned();
    // JavaScript and RFC 9557 append the zone's name in brackets.
    let time = after.split(['(', '[']).next()?.to_lowercase();
    let mut tokens = time.split_whitespace();
    if !is_clock(tokens.next()?.trim_end_matches(['a', 'p', 'm', 'z'])) {
        return None;
    }
    for token in tokens {
        // After a word such as `PM` or `GMT`.
        let offset =
            token.trim_start_matches(|c: char| c.is_ascii_alphabetic() || "./_".contains(c));
        let is_offset =
            offset.starts_with(['+', '-']) && offset.len() <= "+00:00".len() && is_clock(offset);
        if token.len() == 4 && token.bytes().all(|byte| byte.is_ascii_digit()) {
            // `asctime` ends with the year.
            date = format!("{date} {token}");
        } else if !offset.is_empty() && !is_offset {
            return None;
        }
    }
    Some(date)
}

/// Finnish and Danish write `25.3.2026 14.30.00`.
fn without_dotted_time(text: &str) -> &str {
    let Some((date, time)) = text.split_once(' ') else {
        return text;
    };
    let is_time = time.contains('.')
        && time
            .split('.')
            .all(|part| part.parse::<u8>().is_ok_and(|number| number < 60));
    let has_year = date
        .split(['.', '-', '/'])
        .nth(2)
        .is_some_and(|year| year.len() == 4);
    if is_time && has_year { date } else { text }
}

fn lowercased(text: &str) -> String {
    // Excel's German abbreviation of March is not CLDR's.
    text.to_lowercase().replace("mrz", "märz")
}

fn numbers(text: &str) -> impl Iterator<Item = &str> {
    text.split(|c: char| !c.is_ascii_digit())
        .filter(|digits| !digits.is_empty())
}

fn words(text: &str) -> impl Iterator<Item = &str> {
    text.split(|c: char| c.is_ascii_digit() || " ,./-".contains(c))
        .filter(|word| !word.is_empty())
}

/// The only month among whose names all of `written` are, in full or abbreviated.
fn named_month(written: &[&str], months: impl Iterator<Item = impl AsRef<str>>) -> Option<u8> {
    let mut matches = (1..=12)
        .zip(months)
        .filter(|(_, names)| written.iter().all(|word| is_among(word, names.as_ref())));
    let (month, _) = matches.next()?;
    matches.next().is_none().then_some(month)
}

/// By its English name, or else by that in the locale.
fn month_in_any_language(names: &[&str], local_months: impl FnOnce() -> Vec<String>) -> Option<u8> {
    named_month(names, MONTHS.split(' ')).or_else(|| {
        let months = local_months();
        named_month(
            names,
            months.iter().map(|names| normalised(names).to_lowercase()),
        )
    })
}

fn is_among(word: &str, names: &str) -> bool {
    words(names)
        .any(|name| name == word || word.len() >= MIN_ABBREVIATION_BYTES && name.starts_with(word))
}

fn from_digits(year: &str, month: u8, day: &str) -> Option<CivilDate> {
    let number: i32 = year.parse().ok()?;
    let year = match year.len() {
        2 => PIVOT_YEAR + (number - PIVOT_YEAR).rem_euclid(100),
        4 => number,
        _ => return None,
    };
    existing(year, month, day.parse().ok()?)
}

/// The orders in which three numbers are written with these separators.
fn customary_orders(text: &str) -> &'static [Order] {
    if text.contains(['年', '년']) {
        &[Order::Ymd]
    } else if text.contains(['/', '-']) || !text.contains('.') {
        &[Order::Dmy, Order::Mdy, Order::Ymd]
    } else if text.ends_with('.') {
        // Croatian, or else Hungarian and Korean.
        &[Order::Dmy, Order::Ymd]
    } else {
        &[Order::Dmy]
    }
}

/// The dates that the text can mean.
fn readings(
    text: &str,
    order: Option<Order>,
    local_months: impl FnOnce() -> Vec<String>,
) -> Option<BTreeSet<CivilDate>> {
    if text.len() > MAX_BYTES {
        return None;
    }
    let text = lowercased(&without_time(&normalised(text))?);
    let numbers = Vec::from_iter(numbers(&text));
    let names: Vec<_> = words(&text)
        .filter(|word| !is_among(word, FILLERS) && !is_among(word, WEEKDAYS))
        .collect();
    let order = if numbers.first()?.len() == 4 {
        Some(Order::Ymd)
    } else {
        order
    };
    match numbers[..] {
        [first, second, third] if names.is_empty() => {
            let orders = order
                .as_ref()
                .map_or(customary_orders(&text), std::slice::from_ref);
            let dates = orders.iter().filter_map(|order| match order {
                Order::Dmy => from_digits(third, second.parse().ok()?, first),
                Order::Mdy => from_digits(third, first.parse().ok()?, second),
                Order::Ymd => from_digits(first, second.parse().ok()?, third),
            });
            Some(dates.collect())
        }
        [first, second] if !names.is_empty() => {
            let month = month_in_any_language(&names, local_months)?;
            // A short year needs the month between the numbers, or a comma: `March 25-27` is a range of days.
            let between = text.split_once(first)?.1.rsplit_once(second)?.0;
            let has_year = first.len() == 4
                || second.len() == 4
                || between.contains(',')
                || between.contains(names[0]);
            let date = if order == Some(Order::Ymd) && second.len() != 4 {
                from_digits(first, month, second)?
            } else {
                from_digits(second, month, first)?
            };
            has_year.then(|| BTreeSet::from([date]))
        }
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;
    use serde_json::{Value, json};

    use crate::expression::tests::outcome;

    fn formatted(locale: &str, text: &str, arguments: &str) -> Result<Value, String> {
        outcome(
            locale,
            "text",
            &format!("{{{{ '{text}'|date({arguments}) }}}}"),
        )
    }

    #[test]
    fn exported_dates_are_read() {
        for text in [
            "3/25/2026",
            "25.03.2026",
            "2026-03-25 14:30:00 -0400",
            "25/03/2026",
            "25-03-2026",
            "03/25/26",
            "25.03.26",
            "2026/3/25",
            "20260325",
            "20260325T143000Z",
            "2026-03-25 23:30:00 UTC",
            "2026-03-25T23:30:00+01:00[Europe/Paris]",
            "3/25/2026, 2:30:00\u{202f}PM",
            "3/25/2026 2:30pm",
            "25.03.2026 14:30 Uhr",
            "25-Mar-26",
            "25MAR2026",
            "Wednesday, March 25th, 2026 at 2:30 p.m.",
            "Wed, 25 Mar 2026 14:30:00 GMT",
            "Wed Mar 25 14:30:00 +0000 2026",
            "Wed Mar 25 2026 14:30:00 GMT-0400 (Eastern Daylight Time)",
            "2026年3月25日",
            "25. Mär 2026",
            "25. Mrz 26",
            "Mittwoch, 25. März 2026",
            "Mi., 25. März 2026",
            "25.3.2026 14.30.00",
        ] {
            assert_eq!(formatted("de", text, ""), Ok(json!("25.03.2026")), "{text}");
        }
    }

    proptest! {
        #![proptest_config(ProptestConfig::with_cases(32))]

        #[test]
        fn formatted_dates_are_read_back(year in 1950..2050, month in 1..=12, day in 1..=31) {
            let iso = format!("{year}-{month:02}-{day:02}");
            prop_assume!(formatted("en", &iso, "").is_ok());
            for (locale, order) in [
                ("en-US", "mdy"), ("en-GB", "dmy"), ("de-DE", "dmy"), ("fr-FR", "dmy"), ("es-ES", "dmy"), ("pt-BR", "dmy"),
                ("nl-NL", "dmy"), ("ru-RU", "dmy"), ("hi-IN", "dmy"), ("ar-EG", "dmy"), ("ja-JP", "ymd"), ("ko-KR", "ymd"),
            ] {
                let expected = formatted(locale, &iso, "'long'").unwrap();
                for style in ["'short'", "'medium'", "'long'"] {
                    let text = formatted(locale, &iso, style).unwrap();
                    let text = text.as_str().unwrap();
                    prop_assert_eq!(formatted(locale, text, &format!("'long', '{order}'")), Ok(expected.clone()));
                    match formatted(locale, text, "'long'") {
                        Ok(date) => prop_assert_eq!(&date, &expected),
                        Err(error) => prop_assert!(style != "'long'" && error.contains("ambiguous"), "{}", error),
                    }
                }
            }
        }
    }
}
