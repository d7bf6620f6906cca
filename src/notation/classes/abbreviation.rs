//! Abbreviations, acronyms, words in capitals, and symbols.

use super::money::CURRENCIES;
use super::number::Number;
use super::unit;
use crate::numbers;
use crate::reader::{DASHES, Reader, require};
use crate::table::Table;
use crate::token::Token;

static TITLES: Table = Table::new("titles");
static SURNAMES: Table = Table::new("names that also open sentences");
static PHRASES: Table = Table::new("phrases");
static WORDS: Table = Table::new("abbreviations");
static NUMBER_PREFIXES: Table = Table::new("abbreviations before a number");
static INITIALISMS: Table = Table::new("initialisms");
static SYMBOLS: Table = Table::new("symbols");
static OBJECT_CUES: Table = Table::new("before the pronoun us");
pub(super) static DETERMINERS: Table = Table::new("determiners");
static QUALIFIED: Table = Table::new("after the acronyms US and IT");

/// A fixed reading that overrides the other classes: `24/7`, `401(k)`, `w/o`.
pub(super) fn phrase(reader: &mut Reader<'_>) -> Option<()> {
    require(!(reader.is_joined() && reader.is_one_of(-1, "/.")))?;
    let phrase = reader.entry(&PHRASES)?;
    if reader.is(-1, Token::is_number) {
        require(!reader.could(|next| next.group("/-.,:")) && !unit::is_next(reader))?;
    }
    // "W/L" does not start with "w/".
    require(
        !(reader.is_one_of(-1, "/")
            && reader.is(0, |next| {
                next.is_joined && next.is_word() && next.text.len() == 1
            })),
    )?;
    reader.say(phrase.spoken);
    Some(())
}

/// `Dr. Lee`, `St Paul`, `Gov. Hale`.
pub(super) fn title(reader: &mut Reader<'_>) -> Option<()> {
    let is_noun = reader.is_in(-1, &DETERMINERS);
    let title = reader.entry(&TITLES)?;
    reader.say(title.spoken);
    let has_dot = reader.suffix(".").is_some();
    // "Dr. He", unlike "the Dr. He" and "Elm St. He".
    let has_surname = title.has_flag("personal") && !is_noun && reader.is_in(0, &SURNAMES);
    require((has_dot || !title.has_flag("dotted")) && (reader.precedes_name() || has_surname))
}

/// `No. 5`, `#1`, `~$20`.
pub(super) fn before_number(reader: &mut Reader<'_>) -> Option<()> {
    // The end of a tag, an arrow, or a block quote.
    if reader.is_one_of(0, ">") {
        let is_quote = reader.peek(-1).is_none() && reader.is(1, |next| !next.is_joined);
        let is_closing = reader.is_joined() && !reader.is(-1, Token::is_number);
        require(!is_quote && !is_closing)?;
    }
    // The "p" of "m.p. 5".
    require(!(reader.is_joined() && reader.is_one_of(-1, ".'’")))?;
    let prefix = reader.entry(&NUMBER_PREFIXES)?;
    reader.say(prefix.spoken);
    if reader.is(-1, Token::is_word) {
        reader.suffix(".");
    }
    require(reader.is_joined() || !prefix.has_flag("joined"))?;
    let mut next = reader.fork();
    next.one_of("#");
    next.entry(&CURRENCIES);
    Number::take(&mut next).map(drop)
}

/// An abbreviation that needs no context.
pub(super) fn word(reader: &mut Reader<'_>) -> Option<()> {
    let word = reader.entry(&WORDS)?;
    reader.say(word.spoken);
    if word.has_flag("leading") {
        reader.suffix(".");
    } else {
        reader.leading_dot();
    }
    Some(())
}

/// Capitals that eSpeak NG misreads: it pronounces `IPO` as a word, and spells the pronouns of `JOIN US` and `GET IT`.
pub(super) fn capitals(reader: &mut Reader<'_>) -> Option<()> {
    let start = reader.fork();
    let text = reader.take_if(Token::is_upper_case)?;
    if INITIALISMS.contains(text) {
        reader.say(numbers::each_letter(text));
        return require(!reader.is_one_of(0, "'’"));
    }
    let follows_capitals = start.is(-1, Token::is_upper_case);
    require(match text {
        "US" => {
            follows_capitals && start.is_in(-1, &OBJECT_CUES) && reader.fork().infix("-").is_none()
        }
        "IT" => {
            (follows_capitals || reader.is(0, Token::is_upper_case))
                && !start.is_in(-1, &DETERMINERS)
        }
        _ => false,
    })?;
    reader.say(text.to_lowercase());
    require(!reader.is_in(0, &QUALIFIED))
}

/// `≤`, `F#`, and the minus of `5 - 3 = 2`.
pub(super) fn symbol(reader: &mut Reader<'_>) -> Option<()> {
    if reader.is_one_of(-1, "ABCDEFG") && reader.suffix("#♯").is_some() {
        reader.say("sharp");
    } else if reader.is(-1, Token::is_number)
        && reader.is_one_of(2, "=")
        && reader.one_of(DASHES).is_some()
    {
        reader.say("minus");
    } else {
        let symbol = reader.entry(&SYMBOLS)?;
        reader.say(symbol.spoken);
    }
    Some(())
}
