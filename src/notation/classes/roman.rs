//! Roman numerals, which are ordinals after the name of a person.

use crate::numbers;
use crate::reader::{Reader, require};
use crate::table::Table;
use crate::token::Token;

static NAMES: Table = Table::new("regnal names");
static RULERS: Table = Table::new("rulers");
static SERIES: Table = Table::new("before a roman numeral");
static NOT_AFTER_PRONOUN: Table = Table::new("never after the pronoun I");
static MEDICAL: Table = Table::new("near intravenous");

const TENS: [&str; 9] = ["", "X", "XX", "XXX", "XL", "L", "LX", "LXX", "LXXX"];
const ONES: [&str; 10] = ["", "I", "II", "III", "IV", "V", "VI", "VII", "VIII", "IX"];

/// `Henry VIII`, `World War I`, `Super Bowl LVIII`, `Rocky II`.
pub(super) fn numeral(reader: &mut Reader<'_>) -> Option<()> {
    let start = reader.fork();
    let text = reader.take_if(Token::is_upper_case)?;
    let value = value(text)?;
    let follows_name = start.is(-1, Token::is_capitalised);
    let is_ruler = follows_name && start.is_in(-2, &RULERS);
    let is_heir = follows_name && start.is_in(-2, &NAMES) && (2..=4).contains(&value);
    let is_in_series = start.is_in(-1, &SERIES);
    let is_person = !is_in_series && value < 30 && (is_ruler || is_heir || start.is_in(-1, &NAMES));
    if text.len() == 1 {
        require(follows_name && (is_person || is_in_series) && text != "L")?;
        // "X-ray", "I'm", "John V. Smith".
        require(!reader.could(|next| next.infix("-.'’").filter(|_| !next.is_word(0, "s"))))?;
        require(
            !(is_person && reader.could(|next| next.suffix(".").filter(|_| next.precedes_name()))),
        )?;
        let may_be_pronoun =
            text == "I" && reader.is(0, Token::is_word) && !reader.is_in(0, &NOT_AFTER_PRONOUN);
        require(
            !may_be_pronoun
                || is_ruler
                || start.is_word(-2, "world")
                || (is_in_series && reader.is(0, Token::is_lower_case)),
        )?;
    }
    let cardinal = numbers::small(value);
    if is_person {
        reader.say(format!("the {}", numbers::ordinal(&cardinal)));
    } else if text == "IV"
        && !is_in_series
        && (start.is_in(-1, &MEDICAL) || reader.is_in(0, &MEDICAL))
    {
        reader.say(numbers::each_letter(text));
    } else {
        // "XXX" and "XL" are usually letters.
        require(is_in_series || (value < 40 && value != 30))?;
        reader.say(cardinal);
    }
    Some(())
}

fn value(numeral: &str) -> Option<usize> {
    TENS.iter().enumerate().find_map(|(tens, prefix)| {
        let rest = numeral.strip_prefix(prefix)?;
        Some(10 * tens + ONES.iter().position(|ones| *ones == rest)?)
    })
}
