//! Ages, which look like other quantities.

use super::unit;
use crate::numbers::{self, Count};
use crate::reader::{Reader, require};
use crate::table::Table;

static PEOPLE: Table = Table::new("people and pets");
static PRONOUNS: Table = Table::new("pronouns before an age");
static DETERMINERS: Table = Table::new("determiners of an age");

/// The age in `my son (5M)` or `I [32m]`, whose letter is neither a scale nor a unit.
pub(super) fn with_gender(reader: &mut Reader<'_>) -> Option<()> {
    require(reader.is_one_of(-1, "(["))?;
    require(reader.is_in(-2, &PEOPLE) || reader.is_in(-2, &PRONOUNS))?;
    let age = reader.small(1..=99)?;
    reader.say(numbers::small(age));
    let gender = reader.one_of("MFmf")?;
    reader.say(numbers::each_letter(gender));
    require(reader.is_one_of(0, ")],"))
}

/// Whether the unit after a number that was taken from `start` is that of `5yo son` or `my 6 mo old`, unlike `he is 5yo`.
pub(super) fn has_singular_unit(reader: &Reader<'_>, start: &Reader<'_>) -> bool {
    reader.could(|next| {
        let name = unit::next_name(next)?;
        unit::read(next, Count::One)?;
        if !name.ends_with(" old") {
            next.infix("-");
            next.take_if(|word| word.text.eq_ignore_ascii_case("old"))?;
        }
        require(start.is_in(-1, &DETERMINERS) || next.is_in(0, &PEOPLE))
    })
}
