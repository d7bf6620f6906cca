//! Times of day, their ranges, and durations with colons.

use super::range_end;
use crate::numbers::{self, Count};
use crate::reader::{Reader, require};
use crate::table::Table;

static PERIODS: Table = Table::new("periods of the day");
static NAMED_TIMES: Table = Table::new("named times");
static ZONES: Table = Table::new("time zones");

/// `7:30pm`, `9am-5pm`, `9-5pm`, `9:30-11`.
pub(super) fn times(reader: &mut Reader<'_>) -> Option<()> {
    if reader.attempt(time).is_none() {
        bare_hour(reader)?;
        return range_end(reader, time);
    }
    if range_end(reader, time).is_none() && (reader.is_joined() || reader.is_in(1, &NAMED_TIMES)) {
        range_end(reader, bare_hour);
    }
    Some(())
}

/// An end of a range that is a time only because the other end is.
fn bare_hour(reader: &mut Reader<'_>) -> Option<()> {
    if reader.is_in(0, &NAMED_TIMES) {
        reader.copy();
        return Some(());
    }
    let hour = reader.small(1..=24)?;
    reader.say(numbers::small(hour));
    if let Some(minutes @ 1..) = sixtieths(reader, ".") {
        reader.say(numbers::second_pair(minutes));
    }
    require(reader.is_complete())
}

pub(super) fn time(reader: &mut Reader<'_>) -> Option<()> {
    let hour = reader.small(0..=99)?;
    let has_colon = reader.is_one_of(0, ":");
    let minutes = sixtieths(reader, ":.");
    let seconds = sixtieths(reader, ":");
    let has_period = hour <= 24 && reader.could(period);
    let has_zone = hour <= 24 && reader.is_in(0, &ZONES);
    require(has_period || has_zone || (has_colon && minutes.is_some()))?;
    let minutes = minutes.unwrap_or(0);
    let counted = |value, noun| {
        format!(
            "{} {}",
            numbers::small(value),
            Count::of(value).inflect(noun)
        )
    };
    if seconds.is_some() && !has_period {
        reader.say(counted(hour, "hour(s)"));
        reader.say(counted(minutes, "minute(s)"));
    } else {
        reader.say(numbers::small(hour));
        if minutes == 0 && hour > 24 {
            reader.say("minutes");
        } else if minutes > 0 || (!has_period && !(1..=12).contains(&hour)) {
            reader.say(numbers::second_pair(minutes));
        } else if has_colon && !has_period && !reader.is_word(0, "o") {
            reader.say("o'clock");
        }
    }
    let decimals = reader.group(".").map(numbers::each_digit);
    match (seconds, decimals) {
        (Some(seconds), Some(decimals)) => reader.say(format!(
            "and {} point {decimals} seconds",
            numbers::small(seconds)
        )),
        (Some(seconds @ 1..), None) => reader.say(format!("and {}", counted(seconds, "second(s)"))),
        (None, Some(decimals)) => reader.say(format!("point {decimals}")),
        _ => {}
    }
    reader.attempt(period);
    if let Some(zone) = reader.take_if(|token| ZONES.contains(token.text)) {
        reader.say(numbers::each_letter(zone));
    }
    Some(())
}

/// Minutes or seconds.
fn sixtieths(reader: &mut Reader<'_>, separators: &str) -> Option<usize> {
    reader.attempt(|reader| {
        let digits = reader
            .group(separators)
            .filter(|digits| digits.len() == 2)?;
        digits.parse().ok().filter(|value| *value < 60)
    })
}

fn period(reader: &mut Reader<'_>) -> Option<()> {
    let period = reader.entry(&PERIODS)?;
    reader.say(period.spoken);
    if period.has_flag("dotted") {
        reader.leading_dot();
    } else {
        reader.abbreviation_dot();
    }
    Some(())
}
