//! The value of a cell as text, with what its number format adds to the meaning. See ECMA-376, part 1, §18.8.31.

use std::borrow::Cow;

use calamine::{DataRef, ExcelDateTime, ExcelDateTimeType};

use crate::{notation, units};

const SECONDS_PER_DAY: f64 = 86_400.0;
/// 10000-01-01.
pub(super) const END_OF_DATES: f64 = 2_958_466.0;
/// Excel's limit.
pub(super) const MAX_CODE_CHARACTERS: usize = 255;

/// What the first section of a format code says.
#[derive(Debug, Default)]
pub(super) struct Format {
    /// Its digit placeholders, with the literals between them, as in `000-0000`.
    mask: String,
    /// The literals around those.
    prefix: String,
    suffix: String,
    is_percent: bool,
    has_time: bool,
    is_1904: bool,
}

impl Format {
    pub(super) fn parse(code: &str, is_1904: bool) -> Self {
        let mut format = Self {
            is_1904,
            ..Self::default()
        };
        let mut characters = code.chars().take(MAX_CODE_CHARACTERS);
        while let Some(character) = characters.next() {
            let mut until =
                |end: char| String::from_iter(characters.by_ref().take_while(|one| *one != end));
            match character {
                ';' => break,
                '"' => format.suffix += &until('"'),
                // `[$€-407]` is a currency with its locale; others are colours and conditions.
                '[' => {
                    let content = until(']');
                    let currency = content
                        .strip_prefix('$')
                        .and_then(|rest| rest.split('-').next());
                    format.suffix += currency.unwrap_or_default();
                }
                '\\' => format.suffix.extend(characters.next()),
                // Padding.
                '_' | '*' => _ = characters.next(),
                '0' | '#' | '?' | '.' | ',' => {
                    let literal = std::mem::take(&mut format.suffix);
                    if format.mask.is_empty() {
                        format.prefix = literal;
                    } else {
                        format.mask += &literal;
                    }
                    format.mask.push(character);
                }
                other => {
                    format.is_percent |= other == '%';
                    format.has_time |= matches!(other, 'h' | 'H' | 's' | 'S');
                    format.suffix.push(other);
                }
            }
        }
        format
    }

    pub(super) fn text<'a>(&self, value: &'a DataRef<'_>) -> Cow<'a, str> {
        match value {
            DataRef::Empty => "".into(),
            DataRef::SharedString(text) => (*text).into(),
            DataRef::String(text) | DataRef::DateTimeIso(text) | DataRef::DurationIso(text) => {
                text.into()
            }
            DataRef::Bool(flag) => if *flag { "TRUE" } else { "FALSE" }.into(),
            DataRef::Error(error) => error.to_string().into(),
            DataRef::Int(number) => number.to_string().into(),
            DataRef::Float(number) => self.number(*number).into(),
            DataRef::DateTime(serial) => self.date(serial).into(),
        }
    }

    fn number(&self, value: f64) -> String {
        let sign = if value < 0.0 { "-" } else { "" };
        if self.is_percent {
            return format!("{sign}{}%", digits(value.abs() * 100.0));
        }
        let plain = digits(value.abs());
        let (prefix, suffix) = (self.prefix.trim(), self.suffix.trim());
        let space = |unit: &str| {
            if unit.contains(char::is_alphabetic) {
                " "
            } else {
                ""
            }
        };
        let amounts = [
            format!(
                "{sign}{prefix}{}{plain}",
                if prefix.ends_with(units::is_symbol) {
                    ""
                } else {
                    space(prefix)
                }
            ),
            format!("{sign}{plain}{}{suffix}", space(suffix)),
        ];
        let is_amount =
            |text: &String| units::of(text).is_some() && notation::lone_number(text).is_some();
        let amount = amounts.into_iter().find(is_amount);
        amount.unwrap_or_else(|| format!("{sign}{}", self.padded(&plain)))
    }

    /// With the leading zeros of a code such as `00000` or `000-0000`.
    fn padded(&self, plain: &str) -> String {
        let mask = self.mask.split('.').next().unwrap_or_default();
        let (integer, fraction) = plain.split_at(plain.find('.').unwrap_or(plain.len()));
        let width = mask.matches('0').count();
        let zeroed = format!("{integer:0>width$}");
        let is_code = zeroed.len() == width
            && fraction.is_empty()
            && mask.chars().all(|one| "0-".contains(one));
        if !is_code {
            return zeroed + fraction;
        }
        let mut digits = zeroed.chars();
        mask.chars()
            .filter_map(|one| if one == '0' { digits.next() } else { Some(one) })
            .collect()
    }

    /// ISO 8601, or `H:MM:SS` for a time or a duration.
    fn date(&self, serial: &ExcelDateTime) -> String {
        let seconds = (serial.as_f64() * SECONDS_PER_DAY).round();
        let days = (seconds / SECONDS_PER_DAY).floor();
        if !(0.0..END_OF_DATES).contains(&days) {
            return digits(serial.as_f64());
        }
        let clock = |seconds: f64| {
            let (hours, minutes) = ((seconds / 3600.0).floor(), (seconds / 60.0).floor() % 60.0);
            format!("{hours:02}:{minutes:02}:{:02}", seconds % 60.0)
        };
        if serial.is_duration() || days == 0.0 {
            let millis = (serial.as_f64() * SECONDS_PER_DAY * 1000.0)
                .round()
                .max(0.0);
            let fraction = format!(".{:03}", millis % 1000.0);
            return clock((millis / 1000.0).floor())
                + fraction.trim_end_matches('0').trim_end_matches('.');
        }
        let (year, month, day, ..) =
            ExcelDateTime::new(days, ExcelDateTimeType::DateTime, self.is_1904).to_ymd_hms_milli();
        let date = format!("{year:04}-{month:02}-{day:02}");
        if self.has_time {
            format!("{date}T{}", clock(seconds % SECONDS_PER_DAY))
        } else {
            date
        }
    }
}

/// With the 15 significant digits that spreadsheets keep. Further ones are rounding errors.
pub(super) fn digits(value: f64) -> String {
    let is_exact = value.fract() == 0.0;
    let rounded = (!is_exact)
        .then(|| format!("{value:.14e}").parse().ok())
        .flatten();
    rounded.unwrap_or(value).to_string()
}
