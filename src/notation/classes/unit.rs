//! The units of a quantity, and of a rate.

use super::abbreviation::DETERMINERS;
use crate::numbers::Count;
use crate::reader::{APOSTROPHES, Reader, require};
use crate::table::{Entry, Table};
use crate::token::Token;

static UNITS: Table = Table::new("units");
static UNIT_NAMES: Table = Table::new("unit names");
static DENOMINATORS: Table = Table::new("denominators");
static POWERS: Table = Table::new("powers");
static DIMENSIONS: Table = Table::new("after a length");

/// How many tokens back an opening quotation mark is looked for.
const MAX_QUOTATION: isize = 200;

/// Whether a unit is next, abbreviated or not.
pub(super) fn is_next(reader: &Reader<'_>) -> bool {
    next_name(reader).is_some()
}

pub(super) fn next_name<'a>(reader: &Reader<'a>) -> Option<&'a str> {
    if reader.is_in(0, &UNIT_NAMES) {
        return Some(reader.peek(0)?.text);
    }
    let mut next = reader.fork();
    next.entry(&POWERS)
        .or_else(|| symbol(&mut next))
        .map(|entry| entry.spoken)
}

/// `kg`, `sq. ft.`, `m²`.
pub(super) fn read(reader: &mut Reader<'_>, count: Count) -> Option<()> {
    if let Some(power) = reader.entry(&POWERS) {
        reader.say(power.spoken);
        reader.suffix(".-");
    }
    let unit = symbol(reader)?;
    if unit.has_flag("length") {
        if reader.suffix("²2").is_some() {
            reader.say("square");
        } else if reader.suffix("³3").is_some() {
            reader.say("cubic");
        }
    }
    reader.say(count.inflect(unit.spoken));
    // A verb and its object, as in "185 lbs. Lift 3 times", unlike the name in "2 tbsp. Dijon".
    let precedes_sentence = reader.is(1, Token::is_capitalised)
        && (reader.is(2, Token::is_number)
            || reader.is_in(2, &DETERMINERS)
            || reader.is_word(2, "a"));
    if unit.has_flag("dotted") && !precedes_sentence {
        reader.leading_dot();
    } else if reader.is(-1, Token::is_word) {
        reader.abbreviation_dot();
    }
    Some(())
}

/// Takes the symbol of a unit, unless its context shows that it is something else.
fn symbol(reader: &mut Reader<'_>) -> Option<&'static Entry> {
    let start = reader.fork();
    let is_joined = reader.is_joined() && !reader.is_one_of(-1, "-");
    let unit = reader.entry(&UNITS)?;
    // "5 m.p.h.", "3 g's", "2 V-necks".
    let continues = start.is(0, |token| token.is_word() && token.text.len() == 1)
        && reader.could(|next| {
            next.infix(".'’-&")
                .and_then(|_| next.take_if(Token::is_word))
        });
    require(is_joined || !(continues || unit.has_flag("joined")))?;
    if unit.has_flag("word") {
        let has_dot = reader.is_one_of(0, ".")
            && reader.is(1, |next| next.is_lower_case() || next.is_one_of(","));
        let has_context = has_dot
            || reader.is_in(0, &DIMENSIONS)
            || start.is_in(-1, &POWERS)
            || (start.is_in(-2, &DIMENSIONS) && !reader.is(0, Token::is_word));
        require((is_joined || has_context) && !reader.is(0, Token::is_number))?;
    }
    if unit.has_flag("quote") {
        require(!is_quoted(&start) && !reader.could(|next| next.suffix("s")))?;
    }
    Some(unit)
}

/// Whether the next token closes a quotation.
fn is_quoted(reader: &Reader<'_>) -> bool {
    let marks = if reader.is_one_of(0, APOSTROPHES) {
        "'‘"
    } else {
        "\"“”"
    };
    let is_mark = |offset: &isize| {
        let is_in_word = reader.is(*offset, |mark| mark.is_joined)
            && reader.is(offset - 1, Token::is_word)
            && reader.is(offset + 1, |next| next.is_joined && next.is_word());
        reader.is_one_of(*offset, marks) && !is_in_word
    };
    (-MAX_QUOTATION..0).rfind(is_mark).is_some_and(|offset| {
        reader.is(offset, |mark| !mark.is_joined) || reader.is_one_of(offset - 1, "([:—")
    })
}

/// `/mo`, `/sq ft`, `per lb`.
pub(super) fn rate(reader: &mut Reader<'_>) -> Option<()> {
    reader.take_if(|token| matches!(token.text, "/" | "per"))?;
    reader.say("per");
    let abbreviated = reader.attempt(|reader| {
        reader
            .entry(&DENOMINATORS)
            .filter(|entry| !entry.spoken.is_empty())
    });
    if let Some(denominator) = abbreviated {
        reader.say(denominator.spoken);
    } else if reader.is_in(0, &DENOMINATORS) || reader.is_in(0, &UNIT_NAMES) {
        reader.copy();
    } else {
        read(reader, Count::One)?;
    }
    require(!reader.is_inside_word())
}
