//! The classes of notation, and their precedence.

mod abbreviation;
mod address;
mod age;
mod date;
mod digit_string;
mod fraction;
mod money;
mod number;
mod quantity;
mod roman;
mod time;
mod unit;

use crate::reader::{DASHES, Reader, require};

type Class = fn(&mut Reader<'_>) -> Option<()>;

/// From the most specific to the most general. The last one reads any digits.
const CLASSES: &[Class] = &[
    digit_string::web_address,
    abbreviation::phrase,
    date::numeric_dates,
    digit_string::telephone,
    time::times,
    address::zip_after_state,
    address::street_address,
    date::named_dates,
    date::weekdays,
    date::months,
    date::decade,
    date::year_of_era,
    digit_string::labelled,
    digit_string::groups,
    quantity::ordinals,
    quantity::height,
    age::with_gender,
    fraction::colon_pair,
    fraction::rating,
    fraction::shares,
    quantity::quantity,
    address::state,
    address::street,
    roman::numeral,
    abbreviation::title,
    abbreviation::before_number,
    abbreviation::word,
    abbreviation::capitals,
    abbreviation::symbol,
    digit_string::code,
];

/// Reads the next tokens as the first class that covers whole words.
pub(crate) fn read(reader: &mut Reader<'_>) -> Option<()> {
    CLASSES.iter().find_map(|class| {
        reader.attempt(|reader| {
            class(reader)?;
            require(!reader.is_inside_word())
        })
    })?;
    reader.separate_full_stop();
    Some(())
}

/// Reads a dash and the `end` of a range, or nothing.
fn range_end(reader: &mut Reader<'_>, end: Class) -> Option<()> {
    reader.attempt(|reader| {
        reader.one_of(DASHES).or_else(|| reader.infix("—~"))?;
        reader.say("to");
        end(reader)?;
        require(!reader.is_inside_word())
    })
}
