//! House numbers, streets, states and ZIP codes.

use super::date::{MONTHS, WEEKDAYS};
use super::{abbreviation, quantity, unit};
use crate::numbers;
use crate::reader::{OPENERS, Reader, require};
use crate::table::Table;
use crate::token::Token;

static STREETS: Table = Table::new("streets");
static DIRECTIONS: Table = Table::new("directions");
static STATES: Table = Table::new("states");
static STATE_NAMES: Table = Table::new("state names");
static STREET_CUES: Table = Table::new("before a street");

/// The most words in the name of a street.
const MAX_NAME: usize = 4;

/// `12 Maple Dr.`, `221B Baker St`, `350 W. 42nd Street`.
pub(super) fn street_address(reader: &mut Reader<'_>) -> Option<()> {
    let is_location = reader.is_word(-1, "at");
    let number = reader.digits()?;
    reader.say(numbers::in_pairs(number, reader.dialect));
    if let Some(letter) = reader.suffix("ABCDabcd") {
        reader.say(numbers::each_letter(letter));
    }
    require(!reader.is_joined())?;
    if !reader.is_in(1, &STREETS) && reader.attempt(direction).is_some() {
        reader.suffix(".");
    }
    require(!unit::is_next(reader) && !reader.is_in(0, &MONTHS))?;
    for _ in 0..MAX_NAME {
        if reader
            .attempt(quantity::ordinal)
            .or_else(|| reader.attempt(abbreviation::title))
            .is_none()
        {
            require(reader.is(0, Token::is_capitalised))?;
            reader.copy();
        }
        if reader.is_in(0, &STREETS) {
            // "The 2026 Boston St. Patrick's parade", "7 Ways Dr. Oz Cooks", "5 Best St. Louis Bars".
            let is_headline = matches!(number.parse(), Ok(1901..2100))
                || reader.is(-1, |last| {
                    last.text.ends_with('s') || last.text.ends_with("est")
                });
            require(is_location || !is_headline || !may_be_title(reader))?;
            return street_type(reader);
        }
    }
    None
}

/// The type of a street without a house number: `on Maple Dr.`, `5th Ave`.
pub(super) fn street(reader: &mut Reader<'_>) -> Option<()> {
    let entry = STREETS.get(reader.peek(0)?.text)?;
    let follows_ordinal =
        reader.is(-2, Token::is_number) && reader.is(-1, |last| last.is_joined && last.is_word());
    let follows_name = reader.is(-1, Token::is_capitalised)
        && ![&OPENERS, &WEEKDAYS, &MONTHS]
            .iter()
            .any(|table| reader.is_in(-1, table));
    require(reader.is(0, Token::is_capitalised) && (follows_name || follows_ordinal))?;
    let has_cue = follows_ordinal || reader.is_in(-2, &STREET_CUES);
    let is_acronym = reader.is(0, Token::is_upper_case) && !reader.is(-1, Token::is_upper_case);
    require(has_cue || !(is_acronym || may_be_title(reader) || entry.has_flag("ambiguous")))?;
    street_type(reader)
}

/// Whether the next word may be the start of `Dr. Lee`, `St. Paul` or `Ave Maria`.
fn may_be_title(reader: &Reader<'_>) -> bool {
    reader.could(|next| {
        abbreviation::title(next)?;
        require(!next.is_in(0, &DIRECTIONS))
    })
}

fn street_type(reader: &mut Reader<'_>) -> Option<()> {
    let full = STREETS.get(reader.peek(0)?.text)?.spoken;
    if full.is_empty() {
        reader.copy();
    } else {
        reader.entry(&STREETS);
        reader.say(full);
        if !reader.is(1, Token::is_number) {
            reader.leading_dot();
        }
    }
    if reader.attempt(direction).is_some() {
        reader.abbreviation_dot();
    }
    Some(())
}

fn direction(reader: &mut Reader<'_>) -> Option<()> {
    let direction = reader.entry(&DIRECTIONS)?;
    reader.say(direction.spoken);
    require(!reader.is_inside_word() && !reader.is_one_of(0, "&-/"))
}

/// The end of `Austin, TX` or `Portland, OR 97201`.
pub(super) fn state(reader: &mut Reader<'_>) -> Option<()> {
    let follows_city = reader.is_one_of(-1, ",")
        && reader.is(-2, |city| city.is_capitalised() && !city.is_upper_case());
    let follows_name = reader.is_one_of(-1, ",") || reader.is(-1, Token::is_capitalised);
    let state = reader.entry(&STATES)?;
    reader.say(state.spoken);
    let is_ambiguous = state.has_flag("ambiguous");
    let has_zip = reader.attempt(zip_code).is_some();
    require(if is_ambiguous {
        follows_city && has_zip
    } else {
        follows_city || (follows_name && has_zip)
    })
}

/// The digits of `Texas 78701` or `TX 78701`, unlike those of "in Texas 12500 homes".
pub(super) fn zip_after_state(reader: &mut Reader<'_>) -> Option<()> {
    require(reader.is(0, |zip| zip.is_number() && !zip.text.ends_with("000")))?;
    let last = reader.peek(-1)?.text;
    require(
        STATE_NAMES.contains(last)
            || reader.is(-2, |first| {
                STATE_NAMES.contains(&format!("{} {last}", first.text))
            })
            || STATES
                .get(last)
                .is_some_and(|state| !state.has_flag("ambiguous")),
    )?;
    zip_code(reader)?;
    // An adjective may precede the noun: "12500 new homes".
    let is_count = reader.is(0, Token::is_lower_case)
        && (0..2).any(|offset| reader.is_in(offset, &quantity::COUNTED));
    require(!is_count && !unit::is_next(reader))
}

fn zip_code(reader: &mut Reader<'_>) -> Option<()> {
    if reader.is_one_of(0, ",") {
        reader.copy();
    }
    let zip = reader.digits().filter(|digits| digits.len() == 5)?;
    reader.say(numbers::each_digit(zip));
    if let Some(extension) = reader.group("-") {
        reader.say(format!(", {}", numbers::each_digit(extension)));
    }
    require(reader.is_complete())
}
