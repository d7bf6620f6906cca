//! The text of a counter.

use icu_decimal::DecimalFormatter;
use icu_decimal::options::GroupingStrategy;
use icu_properties::CodePointMapData;
use icu_properties::props::GeneralCategory;

use super::locale::{DEFAULT_LOCALE, parse_locale};
use super::{Counter, CounterFormat};

impl Counter {
    /// The text at `progress`, from 0 to 1 before easing.
    pub fn text(&self, progress: f64) -> String {
        self.text_with(progress, |digits| digits)
    }

    /// The text of any `value`.
    pub fn text_of(&self, value: f64) -> String {
        self.formatted(rounded(value, self.decimals), |digits| digits)
    }

    /// As [`Self::text`], with `replace` applied to the number between the affixes, before that is localized.
    pub fn text_with(&self, progress: f64, replace: impl Fn(String) -> String) -> String {
        self.formatted(
            self.value(self.easing.apply(progress).clamp(0.0, 1.0)),
            replace,
        )
    }

    /// `value` is in units of the last decimal place.
    fn formatted(&self, value: i128, replace: impl Fn(String) -> String) -> String {
        let places = usize::from(self.decimals);
        let units = value.unsigned_abs();
        let one = 10_u128.pow(self.decimals.into());
        let whole = units / one;
        let (thousands, point) = if self.localized {
            (None, ".")
        } else {
            (
                self.thousands_separator.as_deref(),
                &*self.decimal_separator,
            )
        };
        let mut number = match self.format {
            CounterFormat::Number => grouped(whole, thousands.unwrap_or_default()),
            CounterFormat::Minutes => format!("{:02}:{:02}", whole / 60, whole % 60),
            CounterFormat::Hours => format!(
                "{:02}:{:02}:{:02}",
                whole / 3600,
                whole / 60 % 60,
                whole % 60
            ),
        };
        if places > 0 {
            number = format!("{number}{point}{:0places$}", units % one);
        }
        number = replace(number);
        if self.localized {
            number = self.localize(&number).unwrap_or(number);
        }
        let sign = if value < 0 { "-" } else { "" };
        let [prefix, suffix] =
            [&self.prefix, &self.suffix].map(|text| text.as_deref().unwrap_or_default());
        let (label, currency) = prefix.split_at(currency_start(prefix));
        format!("{label}{sign}{currency}{number}{suffix}")
    }

    /// A plain decimal, or a time with colons, in the locale's notation.
    fn localize(&self, number: &str) -> Option<String> {
        let locale = self
            .locale
            .as_deref()
            .map_or(Some(DEFAULT_LOCALE), parse_locale)?;
        let grouping = match self.format {
            CounterFormat::Number => GroupingStrategy::Auto,
            CounterFormat::Minutes | CounterFormat::Hours => GroupingStrategy::Never,
        };
        let formatter = DecimalFormatter::try_new((&locale).into(), grouping.into()).ok()?;
        let parts = number
            .split(':')
            .map(|part| Some(formatter.format(&part.parse().ok()?).to_string()));
        Some(parts.collect::<Option<Vec<_>>>()?.join(":"))
    }

    /// The value in units of the last decimal place.
    fn value(&self, eased: f64) -> i128 {
        /// In steps: keeps a frame that starts a step from being rounded into the previous one.
        const SLACK: f64 = 1e-9;
        if !self.stepped {
            let value = self.from_value * (1.0 - eased) + self.to_value * eased;
            return rounded(value, self.decimals);
        }
        let from = rounded(self.from_value, self.decimals);
        let to = rounded(self.to_value, self.decimals);
        if eased >= 1.0 {
            return to;
        }
        let steps = (to - from).abs();
        let step = rounded((eased * (steps + 1) as f64 + SLACK).floor(), 0);
        from + (to - from).signum() * step.clamp(0, steps)
    }
}

/// `value` in units of the last decimal place. Rounds the decimal that was written: 1.005 is below it in binary.
fn rounded(value: f64, places: u8) -> i128 {
    let shortest = value.abs().to_string();
    let (whole, fraction) = shortest.split_once('.').unwrap_or((&shortest, ""));
    let digits = usize::from(places) + 1;
    let tenths = format!("{whole}{fraction:0<digits$.digits$}").parse::<i128>();
    let magnitude = (tenths.unwrap_or(0) + 5) / 10;
    if value < 0.0 { -magnitude } else { magnitude }
}

fn grouped(number: u128, separator: &str) -> String {
    match number / 1000 {
        0 => number.to_string(),
        thousands => format!(
            "{}{separator}{:03}",
            grouped(thousands, separator),
            number % 1000
        ),
    }
}

/// The offset of the currency symbol that ends `prefix`, such as `$` or `US$ `; its length if there is none.
fn currency_start(prefix: &str) -> usize {
    let is_symbol =
        |c| CodePointMapData::<GeneralCategory>::new().get(c) == GeneralCategory::CurrencySymbol;
    let before = prefix.trim_end().strip_suffix(is_symbol);
    before.map_or(prefix.len(), |before| {
        before
            .trim_end_matches(|c: char| c.is_ascii_uppercase())
            .len()
    })
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use crate::{Counter, example};

    #[test]
    fn values_are_rounded_and_formatted() {
        for (counter, text) in [
            (json!({"to_value": 2.5}), "3"),
            (json!({"to_value": -0.5}), "-1"),
            (json!({"to_value": -0.4}), "0"),
            (json!({"to_value": 1.005, "decimals": 2}), "1.01"),
            (
                json!({"to_value": 1e15, "decimals": 10}),
                "1000000000000000.0000000000",
            ),
            (
                json!({"from_value": 1e15, "to_value": -1e15, "decimals": 10, "stepped": true}),
                "-1000000000000000.0000000000",
            ),
            (json!({"to_value": -50, "prefix": "$"}), "-$50"),
            (
                json!({"to_value": -50, "prefix": "Net: R$ "}),
                "Net: -R$ 50",
            ),
            (json!({"to_value": -50, "prefix": "T"}), "T-50"),
            (
                json!({"to_value": 1_002_003.456, "decimals": 2, "thousands_separator": ".", "decimal_separator": ","}),
                "1.002.003,46",
            ),
            (json!({"to_value": 3659.5, "format": "mm:ss"}), "61:00"),
            (
                json!({"to_value": -3725.25, "format": "hh:mm:ss", "decimals": 1}),
                "-01:02:05.3",
            ),
        ] {
            assert_eq!(example::<Counter>(&counter).text(1.0), text);
        }
    }
}
