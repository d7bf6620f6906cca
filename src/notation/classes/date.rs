//! Dates, weekdays, months, decades, and their ranges.

use super::number::Number;
use super::quantity::{self, COUNTED};
use super::{fraction, range_end, time, unit};
use crate::numbers;
use crate::reader::{APOSTROPHES, DASHES, Reader, require};
use crate::table::Table;
use crate::token::Token;

pub(super) static MONTHS: Table = Table::new("months");
pub(super) static WEEKDAYS: Table = Table::new("weekdays");
static MONTH_NUMBERS: Table = Table::new("month numbers");
static ERAS: Table = Table::new("eras");
static DATE_CUES: Table = Table::new("before a date");
static TIMED_VERBS: Table = Table::new("before seconds");
static TIMED_NOUNS: Table = Table::new("after seconds");
static DECADE_CUES: Table = Table::new("before a decade");
static DURATION_CUES: Table = Table::new("before a duration");
static CONJUNCTIONS: Table = Table::new("between days");

/// `2026-12-25`, `12/25/2026`, `25.12.2026`, `until 12/25`.
pub(super) fn numeric_dates(reader: &mut Reader<'_>) -> Option<()> {
    require(reader.is(0, Token::is_number))?;
    if reader.attempt(year_first).is_some() {
        range_end(reader, year_first);
    } else if reader.attempt(year_last).is_some() {
        range_end(reader, year_last);
    } else {
        let has_cue = reader.follows(&DATE_CUES) || reader.follows(&WEEKDAYS);
        let may_be_fraction = reader.could(fraction::proper);
        without_year(reader)?;
        let is_range = range_end(reader, without_year).is_some();
        require(has_cue || (is_range && !may_be_fraction))?;
        require(!unit::is_next(reader) && !reader.is_word(0, "of"))?;
    }
    require(!reader.could(|next| next.group("-/.")))
}

fn year_first(reader: &mut Reader<'_>) -> Option<()> {
    let year = reader.take_if(is_year)?;
    let separator = reader.infix("-/.")?;
    let month = month_name(reader.small(1..=12)?)?;
    reader.infix(separator)?;
    let day = day_name(reader.small(1..=31)?);
    reader.say(format!(
        "{month} {day}, {}",
        numbers::in_pairs(year, reader.dialect)
    ));
    Some(())
}

fn year_last(reader: &mut Reader<'_>) -> Option<()> {
    let separator = day_and_month(reader, "-/.")?;
    reader.infix(separator)?;
    reader.say(",");
    // With other separators, three short numbers are a version or a team's record.
    require(separator == "/" || reader.is(0, is_year))?;
    year(reader)
}

fn without_year(reader: &mut Reader<'_>) -> Option<()> {
    day_and_month(reader, "/").map(drop)
}

/// Returns the separator. If either number can be the month, both are read as numbers, which is right in every country.
fn day_and_month<'a>(reader: &mut Reader<'a>, separators: &str) -> Option<&'a str> {
    let article = article(reader);
    let first = reader.small(1..=31)?;
    let separator = reader.infix(separators)?;
    let second = reader.small(1..=31)?;
    reader.say(if first > 12 {
        format!("{article}{} of {}", day_name(first), month_name(second)?)
    } else if second > 12 || first == second {
        format!("{} {}", month_name(first)?, day_name(second))
    } else {
        format!("{} {}", numbers::small(first), numbers::small(second))
    });
    Some(separator)
}

/// `Jan. 5`, `May 5-7`, `5 Jan - 3 Feb`, `25-Dec-2026`.
pub(super) fn named_dates(reader: &mut Reader<'_>) -> Option<()> {
    named_date(reader)?;
    range_end(reader, named_date);
    Some(())
}

fn named_date(reader: &mut Reader<'_>) -> Option<()> {
    reader.attempt(month_first).or_else(|| day_first(reader))?;
    reader.attempt(|reader| {
        if reader.infix("-/").is_some() {
            require(!reader.could(day_first))?;
        } else {
            if reader.is_one_of(0, ",") {
                reader.copy();
            }
            require(reader.is(0, is_year))?;
        }
        year(reader)?;
        require(reader.is_complete() && !unit::is_next(reader))
    });
    Some(())
}

fn month_first(reader: &mut Reader<'_>) -> Option<()> {
    // "In March 5 stores closed."
    let written = reader.peek(0)?.text;
    let is_full = MONTHS.get(written)?.spoken == written;
    let may_have_day = !reader.is_word(-1, "in");
    name(reader, &MONTHS)?;
    reader.infix("-/");
    if reader.is(0, is_year) {
        return Some(());
    }
    require(may_have_day)?;
    day(reader)?;
    range_end(reader, day);
    // "They met June 2 days later."
    require(!(reader.is(-1, Token::is_number) && reader.is_in(0, &COUNTED) && is_full))
}

fn day_first(reader: &mut Reader<'_>) -> Option<()> {
    require(!reader.is_word(-1, "top"))?;
    let article = article(reader);
    let first = day_number(reader)?;
    reader.say(format!("{article}{}", day_name(first)));
    range_end(reader, day);
    reader.say("of");
    if reader.infix("-/").is_none() {
        // In "won 3-1 May 5", the month has its own day.
        require(!reader.could(|next| name(next, &MONTHS).and_then(|()| day(next))))?;
    }
    name(reader, &MONTHS)
}

fn day(reader: &mut Reader<'_>) -> Option<()> {
    require(!reader.could(time::time))?;
    let day = day_number(reader)?;
    reader.say(day_name(day));
    let precedes_year = reader.is_one_of(0, ",") && reader.is(1, is_year);
    require((reader.is_complete() || precedes_year) && !unit::is_next(reader))
}

fn day_number(reader: &mut Reader<'_>) -> Option<usize> {
    let day = reader.small(1..=31)?;
    quantity::ordinal_suffix(reader);
    Some(day)
}

fn year(reader: &mut Reader<'_>) -> Option<()> {
    let digits = reader.take_if(|token| is_year(token) || token.text.len() == 2)?;
    reader.say(match digits.parse().ok()? {
        year @ 1..100 => numbers::second_pair(year),
        _ => numbers::in_pairs(digits, reader.dialect),
    });
    Some(())
}

pub(super) fn is_year(token: &Token<'_>) -> bool {
    token.text.len() == 4 && matches!(token.text.parse(), Ok(1000..2200))
}

fn article(reader: &Reader<'_>) -> &'static str {
    if reader.is_word(-1, "the") {
        ""
    } else {
        "the "
    }
}

fn day_name(day: usize) -> String {
    numbers::ordinal(&numbers::small(day))
}

fn month_name(month: usize) -> Option<&'static str> {
    Some(MONTH_NUMBERS.get(&month.to_string())?.spoken)
}

/// A month or a weekday, with the dot of its abbreviation.
fn name(reader: &mut Reader<'_>, table: &'static Table) -> Option<()> {
    let written = reader.peek(0)?.text;
    let entry = table.get(written)?;
    let full = entry.spoken;
    require(!entry.has_flag("verb") || (1..=3).any(|offset| reader.is(offset, is_year)))?;
    if full.eq_ignore_ascii_case(written) {
        reader.copy();
    } else {
        reader.entry(table);
        reader.say(full);
        if reader.is(1, Token::is_number) || reader.is_in(1, &MONTHS) {
            reader.suffix(".");
        } else {
            reader.abbreviation_dot();
        }
    }
    Some(())
}

/// `Mon-Fri`, `Sat & Sun`, `Wed 9am`.
pub(super) fn weekdays(reader: &mut Reader<'_>) -> Option<()> {
    let has_cue = reader.is_in(-1, &DATE_CUES);
    let has_article = reader.is_word(-1, "the");
    let is_ambiguous = WEEKDAYS.get(reader.peek(0)?.text)?.has_flag("ambiguous");
    let is_capitalised = reader.is(0, Token::is_capitalised);
    let count = list(reader, &WEEKDAYS)?;
    let precedes_date = reader.could(|next| {
        next.one_of(",:");
        require(
            next.could(time::times)
                || next.could(named_date)
                || next.is_word(0, "closed")
                || next.could(|hours| hours.small(1..=31).and_then(|_| hours.group("-–/"))),
        )
    });
    let has_context = precedes_date || (has_cue && !reader.precedes_name());
    require(count > 1 || !is_ambiguous || (is_capitalised && !has_article && has_context))
}

/// `Jan-Mar`, `in Sept.`
pub(super) fn months(reader: &mut Reader<'_>) -> Option<()> {
    let is_ambiguous = MONTHS.get(reader.peek(0)?.text)?.has_flag("ambiguous");
    let has_cue = reader.is_in(-1, &DATE_CUES) || reader.is_word(-1, "in");
    let is_capitalised = reader.is(0, Token::is_capitalised);
    let count = list(reader, &MONTHS)?;
    let is_in_name = reader.precedes_name() || reader.is_one_of(0, "'’-");
    require(count > 1 || (is_capitalised && (!is_ambiguous || (has_cue && !is_in_name))))
}

/// A list or a range of names. Returns their number.
fn list(reader: &mut Reader<'_>, table: &'static Table) -> Option<usize> {
    name(reader, table)?;
    let next = |reader: &mut Reader<'_>| {
        if reader.one_of(DASHES).is_some() {
            reader.say("to");
        } else if reader.one_of("/").is_some() {
            reader.say("and");
        } else {
            require(reader.is_one_of(0, ",") || reader.is_in(0, &CONJUNCTIONS))?;
            require(reader.is(1, Token::is_capitalised))?;
            reader.copy();
        }
        reader
            .attempt(month_first)
            .or_else(|| name(reader, table))?;
        require(!reader.is_inside_word())
    };
    let mut count = 1;
    while reader.is_in(1, table) && reader.attempt(next).is_some() {
        count += 1;
    }
    Some(count)
}

/// `1990s`, `'80s`, `20's-30's`, `'09`.
pub(super) fn decade(reader: &mut Reader<'_>) -> Option<()> {
    let is_shortened = !reader.is_joined() && reader.one_of("'’‘").is_some();
    if reader.attempt(plural_number).is_some() {
        range_end(reader, plural_number);
        return Some(());
    }
    require(is_shortened && reader.is(0, |token| token.text.starts_with('0')))?;
    year(reader)?;
    require(reader.is_complete())
}

fn plural_number(reader: &mut Reader<'_>) -> Option<()> {
    let has_decade_cue = reader.is_in(-1, &DECADE_CUES) || reader.is_one_of(-1, "'’‘");
    let has_timed_verb =
        reader.follows(&TIMED_VERBS) || reader.is_word(-1, "for") && reader.is_in(-2, &TIMED_VERBS);
    let has_duration_cue = reader.follows(&DURATION_CUES);
    let number = Number::take(reader).filter(|number| number.decimals.is_none())?;
    let digits = number.whole.as_str();
    reader.infix(APOSTROPHES);
    let is_decade = reader.is(-1, is_year) && digits.ends_with('0') && !digits.ends_with("00");
    require(reader.is_joined() || is_decade)?;
    reader.one_of(if digits.ends_with('0') && reader.is_joined() {
        "sS"
    } else {
        "s"
    })?;
    // "For 90s kids".
    let is_attribute = digits.ends_with('0') && digits != "30" && reader.is(0, Token::is_word);
    let is_timed = has_timed_verb || !has_decade_cue && reader.is_in(0, &TIMED_NOUNS);
    let is_duration = is_timed || has_duration_cue && !is_attribute;
    require(digits.len() >= 4 || !is_duration)?;
    let words = numbers::plural(&numbers::in_pairs(digits, reader.dialect));
    reader.say(match digits {
        "100" | "1000" => words.trim_start_matches("one "),
        _ => &words,
    });
    Some(())
}

/// `44 BC`, `1066 AD`.
pub(super) fn year_of_era(reader: &mut Reader<'_>) -> Option<()> {
    let year = reader.digits().filter(|digits| digits.len() <= 4)?;
    reader.say(numbers::in_pairs(year, reader.dialect));
    let era = reader.take_if(|token| ERAS.contains(token.text))?;
    reader.say(numbers::each_letter(era));
    Some(())
}
