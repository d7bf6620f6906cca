//! Numbers with their sign, currency, scale and unit, and the ranges and dimensions that they form.

use super::money::{self, CURRENCIES, currency_suffix};
use super::number::{Number, scale, starts_word};
use super::{age, fraction, range_end, time, unit};
use crate::numbers::{self, Count};
use crate::reader::{APOSTROPHES, DASHES, MAX_GROUPS, Reader, require};
use crate::table::{Entry, Table};
use crate::token::Token;

static ARTICLES: Table = Table::new("articles");
pub(super) static COUNTED: Table = Table::new("counted nouns");
static ORDINAL_SUFFIXES: Table = Table::new("ordinal suffixes");
static YEAR_CUES: Table = Table::new("before a year");
static HEAT_CUES: Table = Table::new("before a temperature");
static HOURS: Table = Table::new("hours");

/// What the rest of a quantity means for one of its amounts.
#[derive(Clone, Copy, Default)]
pub(super) struct Context {
    /// The currency of the start of a range.
    currency: Option<&'static Entry>,
    /// Whether the unit is singular, as in "a five dollar bill".
    pub(super) is_attribute: bool,
    /// Whether it starts a range, whose end names the currency.
    pub(super) starts_range: bool,
}

struct Amount {
    value: f64,
    currency: Option<&'static Entry>,
    has_unit: bool,
}

/// `-4°C`, `$5-10/mo`, `3M views`, `8x10 ft`, `1h 30m`.
pub(super) fn quantity(reader: &mut Reader<'_>) -> Option<()> {
    let mut context = Context {
        is_attribute: follows_article(reader),
        ..Context::default()
    };
    let mut ahead = reader.fork();
    let first = amount(&mut ahead, context)?;
    context.starts_range = ahead.could(|next| second_amount(next, &first, context));
    amount(reader, context)?;
    if std::mem::take(&mut context.starts_range) {
        second_amount(reader, &first, context)?;
    }
    for _ in 0..MAX_GROUPS {
        if reader
            .attempt(|reader| continuation(reader, context))
            .or_else(|| reader.attempt(unit::rate))
            .is_none()
        {
            break;
        }
    }
    if reader.suffix("xX×").is_some() {
        reader.say("times");
        reader.attempt(unit::rate);
    }
    Some(())
}

/// Whether the last word is "a" or "an", and not the letter of "Plan A".
pub(super) fn follows_article(reader: &Reader<'_>) -> bool {
    let is_letter =
        reader.is_one_of(-1, "A") && reader.is(-2, |word| word.is_word() && !word.is_upper_case());
    reader.is_in(-1, &ARTICLES) && !is_letter
}

/// The link and the end of a range or a score.
fn second_amount(reader: &mut Reader<'_>, first: &Amount, context: Context) -> Option<()> {
    let is_joined = reader.infix(DASHES).or_else(|| reader.infix("~")).is_some();
    if !is_joined {
        let is_price = first.currency.is_some() && reader.is(1, Token::is_number);
        require(reader.is(1, |next| !next.is_joined))?;
        reader.take_if(|link| link.is_one_of(DASHES) || (is_price && link.text == "to"))?;
    }
    reader.say("to");
    require(!reader.could(time::time))?;
    let second = amount(
        reader,
        Context {
            currency: first.currency,
            ..context
        },
    )?;
    let name = |amount: &Amount| amount.currency.map(|currency| currency.spoken);
    require(!reader.is_inside_word() || reader.is_one_of(0, "xX"))?;
    require(!reader.is_one_of(0, "="))?;
    if first.currency.is_some() {
        require(
            name(first) == name(&second) && !reader.is_in(0, &COUNTED) && !unit::is_next(reader),
        )?;
    }
    // Between unlike amounts, a dash with spaces is punctuation.
    let are_alike = name(first) == name(&second) && (second.has_unit || !first.has_unit);
    require(is_joined || (are_alike && first.value < second.value))
}

/// A further dimension, or the next quantity of `3bd/2ba` or `1h30m`.
fn continuation(reader: &mut Reader<'_>, context: Context) -> Option<()> {
    if reader.one_of("xX×").is_some() {
        // "2x 500 ml" multiplies.
        let is_balanced = reader.is_joined() == reader.peek(-1)?.is_joined;
        let is_product = reader.is_one_of(1, "=") || !reader.is(0, Token::is_number);
        let is_arithmetic =
            !reader.is_joined() && reader.is_one_of(-1, "×") && reader.could(ends_bare);
        require(is_balanced && !is_arithmetic)?;
        reader.say(if is_product { "times" } else { "by" });
        return amount(reader, context).map(drop);
    }
    require(reader.is(-1, Token::is_word))?;
    if reader.one_of("/").is_some() {
        reader.say(if reader.is_word(0, "100") { "per" } else { "," });
    } else {
        require(reader.is_inside_word())?;
    }
    require(amount(reader, context)?.has_unit)
}

/// A last factor without a unit.
fn ends_bare(reader: &mut Reader<'_>) -> Option<()> {
    Number::take(reader)?;
    require(!unit::is_next(reader) && !reader.is_one_of(0, "×"))
}

fn amount(reader: &mut Reader<'_>, context: Context) -> Option<Amount> {
    let start = reader.fork();
    if starts_word(reader) && reader.is(1, |next| next.is_joined) && reader.one_of("-−–").is_some()
    {
        reader.say("minus");
    }
    let prefix = reader.entry(&CURRENCIES);
    if prefix.is_some() && reader.infix("-−").is_some() {
        reader.say("minus");
    }
    if prefix.is_none() && reader.attempt(fraction::proper).is_some() {
        let has_unit = measure(reader, Count::One).is_some();
        return Some(Amount {
            value: 0.0,
            currency: None,
            has_unit,
        });
    }
    let number = Number::take(reader)?;
    let currency = prefix.or(context.currency).or_else(|| {
        let mut next = reader.fork();
        next.attempt(scale);
        currency_suffix(&mut next)
    });
    let mut has_unit = false;
    match currency {
        Some(currency) => money::read(reader, &number, currency, context),
        None => has_unit = measurement(reader, &start, &number, context).is_some(),
    }
    Some(Amount {
        value: number.value(),
        currency,
        has_unit,
    })
}

/// Says a number that was taken from `start`, and reads its scale and unit. Returns `None` if it has no unit.
fn measurement(
    reader: &mut Reader<'_>,
    start: &Reader<'_>,
    number: &Number<'_>,
    context: Context,
) -> Option<()> {
    if is_year(reader, start, number) {
        reader.say(numbers::in_pairs(&number.whole, reader.dialect));
        return None;
    }
    reader.say(number.words(reader));
    let mut count = number.count();
    if reader.attempt(fraction::after_integer).is_some()
        || (is_scaled(reader, number) && reader.attempt(scale).is_some())
    {
        count = Count::Many;
    }
    if reader.suffix("+").is_some() {
        reader.say("plus");
        count = Count::Many;
    }
    if context.is_attribute || age::has_singular_unit(reader, start) {
        count = Count::One;
    }
    if start.is_in(-1, &HOURS) && reader.suffix("m").is_some() {
        reader.say(count.inflect("minute(s)"));
        return Some(());
    }
    let is_temperature =
        number.value() >= 100.0 || start.is_one_of(0, DASHES) || start.follows(&HEAT_CUES);
    if is_temperature
        && !(reader.is_one_of(1, "-.") && reader.is(2, |next| next.is_joined && next.is_word()))
        && let Some(letter) = reader.one_of("CF")
    {
        reader.say(count.inflect("degree(s)"));
        reader.say(if letter == "C" {
            "Celsius"
        } else {
            "Fahrenheit"
        });
        return Some(());
    }
    measure(reader, count)
}

/// The unit after a number. With a hyphen, as in "5-km run", it is singular.
fn measure(reader: &mut Reader<'_>, count: Count) -> Option<()> {
    reader.attempt(|reader| {
        let count = reader.infix("-").map_or(count, |_| Count::One);
        let is_joined = reader.is_joined();
        unit::read(reader, count)?;
        require(is_joined || !reader.is_inside_word())
    })
}

fn is_year(reader: &Reader<'_>, start: &Reader<'_>, number: &Number<'_>) -> bool {
    let is_plausible = match number.integer() {
        Some(1900..2100) => true,
        Some(1000..1900) if start.follows(&YEAR_CUES) || start.is_one_of(-1, "x×") => true,
        Some(1100..1900) => !reader.is_in(0, &COUNTED),
        _ => false,
    };
    // "In 1999 SF was cheap."
    let precedes_name = !reader.is_joined()
        && reader.is(0, Token::is_capitalised)
        && (start.is_word(-1, "in") || start.is_word(-1, "the"));
    // The unit of a range follows its end.
    let mut end = reader.fork();
    end.group(DASHES);
    is_plausible
        && !number.has_separators
        && !reader.is_one_of(0, "+")
        && (precedes_name || !unit::is_next(&end))
}

/// Whether a scale follows a number without a currency. A letter may also be a unit, part of a name, or the gender after an
/// age: `100m`, `4K`, `3M`, `32M`.
fn is_scaled(reader: &Reader<'_>, number: &Number<'_>) -> bool {
    let is_counted = reader.is_in(1, &COUNTED)
        || reader.is_one_of(1, "+")
        || (reader.is_one_of(1, DASHES) && reader.is_in(4, &COUNTED));
    let is_range_or_rate = reader.is(-2, |dash| dash.is_joined && dash.is_one_of(DASHES))
        || (reader.is_one_of(1, DASHES) && reader.is(2, Token::is_number))
        || (reader.is_one_of(1, "/") && reader.is(2, Token::is_word));
    let may_be_age = matches!(number.integer(), Some(13..=99)) && !is_range_or_rate;
    match reader.peek(0).map_or("", |token| token.text) {
        "mm" | "MM" | "t" | "mil" => false,
        "m" | "b" | "T" => is_counted,
        "M" => is_counted || (number.integer() != Some(3) && !may_be_age),
        "k" | "K" => is_counted || !matches!(number.integer(), Some(..=24 | 1000..)),
        "B" => is_counted || number.decimals.is_some(),
        _ => true,
    }
}

/// `21st`, `3rd-5th`.
pub(super) fn ordinals(reader: &mut Reader<'_>) -> Option<()> {
    ordinal(reader)?;
    range_end(reader, ordinal);
    Some(())
}

pub(super) fn ordinal(reader: &mut Reader<'_>) -> Option<()> {
    let number = Number::take(reader)?;
    ordinal_suffix(reader)?;
    reader.say(numbers::ordinal(&number.words(reader)));
    Some(())
}

pub(super) fn ordinal_suffix<'a>(reader: &mut Reader<'a>) -> Option<&'a str> {
    reader.take_if(|token| token.is_joined && ORDINAL_SUFFIXES.contains(token.text))
}

/// `6'2"`.
pub(super) fn height(reader: &mut Reader<'_>) -> Option<()> {
    let feet = reader.small(1..=99)?;
    reader.infix(APOSTROPHES)?;
    let inches = reader.small(0..=11)?;
    require(reader.is_complete())?;
    reader.suffix("\"”″");
    reader.say(format!(
        "{} foot {}",
        numbers::small(feet),
        numbers::small(inches)
    ));
    Some(())
}
