//! Amounts of money.

use super::number::{Number, scale};
use super::quantity::Context;
use crate::numbers::{self, Count};
use crate::reader::Reader;
use crate::table::{Entry, Table};
use crate::token::Token;

pub(super) static CURRENCIES: Table = Table::new("currencies");

/// The currency of `5€` or `5 USD`, unless it belongs to the next number.
pub(super) fn currency_suffix(reader: &mut Reader<'_>) -> Option<&'static Entry> {
    let currency = reader.entry(&CURRENCIES)?;
    let is_prefix =
        reader.could(Number::take) && (reader.is_joined() || reader.is(-1, Token::is_word));
    (!is_prefix).then_some(currency)
}

/// Says a `number` that was taken, with its scale and `currency`.
pub(super) fn read(
    reader: &mut Reader<'_>,
    number: &Number<'_>,
    currency: &Entry,
    context: Context,
) {
    let is_scaled = reader.could(scale)
        || (context.starts_range
            && reader.could(|next| {
                next.copy();
                next.entry(&CURRENCIES);
                Number::take(next)?;
                scale(next)
            }));
    let is_cents = |digits: &&str| digits.len() == 2 && !is_scaled && !currency.detail.is_empty();
    // A decimal comma, as in "€9,99".
    let decimals = number
        .decimals
        .or_else(|| reader.attempt(|reader| reader.group(",").filter(is_cents)));
    let padded = decimals.map(|digits| format!("{digits:0<2}"));
    let cents = padded
        .as_deref()
        .filter(is_cents)
        .and_then(|digits| digits.parse().ok());
    let inflect = |count: Count, noun| {
        if context.is_attribute {
            Count::One.inflect(noun)
        } else {
            count.inflect(noun)
        }
    };
    let whole = numbers::cardinal(&number.whole, reader.dialect);
    let mut count = number.whole.parse().map_or(Count::Many, Count::of);
    let mut name = currency.spoken;
    match cents {
        Some(0) => reader.say(whole),
        Some(cents) => {
            if number.whole != "0" {
                reader.say(format!("{whole} {} and", inflect(count, name)));
            }
            reader.say(numbers::small(cents));
            count = Count::of(cents);
            name = currency.detail;
        }
        None => {
            reader.say(number.words(reader));
            count = reader
                .attempt(scale)
                .map_or(number.count(), |()| Count::Many);
        }
    }
    // "$5 CAD" and "$5 million dollars" name the currency once.
    let suffix = reader.attempt(currency_suffix);
    if name == currency.spoken {
        name = suffix.map_or(name, |suffix| suffix.spoken);
        let next = isize::from(reader.is_one_of(0, "-"));
        let is_named = [Count::One, Count::Many]
            .iter()
            .any(|count| reader.is_word(next, &count.inflect(name)));
        if is_named || (context.starts_range && suffix.is_none()) {
            return;
        }
    }
    reader.say(inflect(count, name));
    if let Some(suffix) =
        suffix.filter(|suffix| suffix.spoken != name && suffix.spoken != currency.spoken)
    {
        reader.say(format!("in {}", Count::Many.inflect(suffix.spoken)));
    }
}
