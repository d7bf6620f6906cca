//! Numbers, currencies, percentages, dates, times and plurals in a locale, by ICU4X.

use fixed_decimal::{Decimal, Sign, SignedRoundingMode, UnsignedRoundingMode};
pub(super) use framelane_composition::locale::{DEFAULT_LOCALE, parse_locale};
use icu_datetime::fieldsets::enums::{
    CalendarPeriodFieldSet, CompositeDateTimeFieldSet, DateFieldSet,
};
use icu_datetime::fieldsets::{E, M, MD, T, Y, YM, YMD, YMDE};
use icu_datetime::input::{Date, DateTime, Time};
use icu_datetime::{FixedCalendarDateTimeFormatter, NoCalendarFormatter};
use icu_decimal::DecimalFormatter;
use icu_experimental::dimension::currency::CurrencyType;
use icu_experimental::dimension::currency::formatter::CurrencyFormatter;
use icu_experimental::dimension::percent::formatter::PercentFormatter;
use icu_locale_core::Locale;
use icu_plurals::{PluralCategory, PluralRules};

use super::notation::denoised;

pub(super) const HALF_EXPAND: SignedRoundingMode =
    SignedRoundingMode::Unsigned(UnsignedRoundingMode::HalfExpand);
/// `maximumFractionDigits` of `Intl.NumberFormat`.
const DEFAULT_DECIMALS: i16 = 3;

pub(super) fn parse_currency(code: &str) -> Result<CurrencyType, String> {
    code.parse().map_err(|_| {
        format!("the currency must be an ISO 4217 code such as 'USD', not '{code:.32}'")
    })
}

/// A length, or a CLDR skeleton.
pub(super) fn parse_date_style(style: &str) -> Result<CompositeDateTimeFieldSet, String> {
    let day = CompositeDateTimeFieldSet::Date;
    let period = CompositeDateTimeFieldSet::CalendarPeriod;
    match style {
        "short" => Ok(day(DateFieldSet::YMD(YMD::short()))),
        "medium" => Ok(day(DateFieldSet::YMD(YMD::medium()))),
        "long" => Ok(day(DateFieldSet::YMD(YMD::long()))),
        "full" => Ok(day(DateFieldSet::YMDE(YMDE::long()))),
        "EEE" => Ok(day(DateFieldSet::E(E::medium()))),
        "EEEE" => Ok(day(DateFieldSet::E(E::long()))),
        "MMM" => Ok(period(CalendarPeriodFieldSet::M(M::medium()))),
        "MMMM" => Ok(period(CalendarPeriodFieldSet::M(M::long()))),
        "y" => Ok(period(CalendarPeriodFieldSet::Y(Y::medium()))),
        "yMMM" => Ok(period(CalendarPeriodFieldSet::YM(YM::medium()))),
        "yMMMM" => Ok(period(CalendarPeriodFieldSet::YM(YM::long()))),
        "MMMd" => Ok(day(DateFieldSet::MD(MD::medium()))),
        _ => Err(format!(
            "the style must be 'short', 'medium', 'long', 'full', 'EEE', 'EEEE', 'MMM', 'MMMM', 'MMMd', 'y', 'yMMM' or 'yMMMM', not '{style:.32}'"
        )),
    }
}

pub(super) fn parse_rounding(method: &str) -> Result<SignedRoundingMode, String> {
    match method {
        "common" => Ok(HALF_EXPAND),
        "ceil" => Ok(SignedRoundingMode::Ceil),
        "floor" => Ok(SignedRoundingMode::Floor),
        _ => Err(format!(
            "the method must be 'common', 'ceil' or 'floor', not '{method:.32}'"
        )),
    }
}

/// The shortest digits of a finite number, so that 1.005 rounds as it is written.
pub(super) fn decimal(number: f64) -> Decimal {
    // Adding zero turns -0 into 0.
    (denoised(number) + 0.0)
        .to_string()
        .parse()
        .unwrap_or_default()
}

/// With exactly `decimals`, or else with as many as it needs, up to three. Zero has no sign.
fn rounded(mut value: Decimal, decimals: Option<i16>) -> Decimal {
    value.round_with_mode(-decimals.unwrap_or(DEFAULT_DECIMALS), HALF_EXPAND);
    if value.absolute.is_zero() {
        value.sign = Sign::None;
    }
    value.absolute.trim_start();
    value.absolute.trim_end();
    value.absolute.pad_end(-decimals.unwrap_or(0));
    value
}

fn no_data(error: impl std::fmt::Display) -> String {
    format!("failed to load the locale's data: {error}")
}

fn digits(locale: &Locale, value: &Decimal) -> Result<String, String> {
    let formatter =
        DecimalFormatter::try_new(locale.into(), Default::default()).map_err(no_data)?;
    Ok(formatter.format(value).to_string())
}

pub(super) fn number(locale: &Locale, value: f64, decimals: Option<i16>) -> Result<String, String> {
    digits(locale, &rounded(decimal(value), decimals))
}

/// With exactly `decimals`, or else with those of the currency.
pub(super) fn currency(
    locale: &Locale,
    value: f64,
    code: &str,
    decimals: Option<i16>,
) -> Result<String, String> {
    let formatter =
        CurrencyFormatter::try_new_symbol(locale.into(), parse_currency(code)?, Default::default())
            .map_err(no_data)?;
    let format = |amount: f64| formatter.format_fixed_decimal(&decimal(amount)).to_string();
    if decimals.is_none() {
        let is_negative_zero = value < 0.0 && format(-value) == format(0.0);
        return Ok(format(if is_negative_zero { 0.0 } else { value }));
    }
    // ICU4X always rounds to the currency's decimals, so the amount replaces the digits of a formatted 1 or -1.
    let amount = rounded(decimal(value), decimals);
    let unit = format(if amount.sign == Sign::Negative {
        -1.0
    } else {
        1.0
    });
    let one_and_zero = digits(locale, &decimal(10.0))?;
    let mut affixes = unit.split(|character| one_and_zero.contains(character));
    let prefix = affixes.next().unwrap_or_default();
    let suffix = affixes.next_back().unwrap_or_default();
    Ok([
        prefix,
        &digits(locale, &amount.with_sign(Sign::None))?,
        suffix,
    ]
    .concat())
}

pub(super) fn percent(locale: &Locale, ratio: f64, decimals: i16) -> Result<String, String> {
    let mut value = decimal(ratio);
    value.absolute.multiply_pow10(2);
    let value = rounded(value, Some(decimals));
    let digits = digits(locale, &value)?;
    // ICU4X has only the percent sign that goes with Latin digits. These are CLDR's for `arab` and `arabext`.
    Ok(match digits.chars().next_back() {
        Some('\u{660}'..='\u{669}') => digits + "\u{66a}\u{61c}",
        Some('\u{6f0}'..='\u{6f9}') => digits + "\u{66a}",
        _ => PercentFormatter::try_new(locale.into(), Default::default())
            .map_err(no_data)?
            .format(&value)
            .to_string(),
    })
}

/// The smallest calendar unit that a date names.
#[derive(Debug, Clone, Copy)]
pub(super) enum Precision {
    Year,
    Month,
    Day,
}

impl Precision {
    /// The nearest style that invents no day or month.
    pub(super) fn limit(self, style: &str) -> Result<&str, String> {
        match (self, style) {
            (Self::Year | Self::Month, "EEE" | "EEEE") | (Self::Year, "MMM" | "MMMM") => Err(
                format!("the style '{style}' needs a day or month that the date does not have"),
            ),
            (Self::Year, _) => parse_date_style(style).map(|_| "y"),
            (Self::Month, "short" | "medium" | "MMMd") => Ok("yMMM"),
            (Self::Month, "long" | "full") => Ok("yMMMM"),
            _ => Ok(style),
        }
    }
}

/// A Gregorian date. It is displayed as in ISO 8601.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct CivilDate {
    pub(super) year: i32,
    pub(super) month: u8,
    pub(super) day: u8,
}

impl std::fmt::Display for CivilDate {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(
            formatter,
            "{:04}-{:02}-{:02}",
            self.year, self.month, self.day
        )
    }
}

pub(super) fn date(locale: &Locale, date: CivilDate, style: &str) -> Result<String, String> {
    let date = Date::try_new_gregorian(date.year, date.month, date.day)
        .map_err(|error| format!("{date} is not a date: {error}"))?;
    let formatter =
        FixedCalendarDateTimeFormatter::try_new(locale.into(), parse_date_style(style)?)
            .map_err(no_data)?;
    let time = Time::start_of_day();
    Ok(formatter.format(&DateTime { date, time }).to_string())
}

pub(super) fn time(locale: &Locale, time: Time) -> Result<String, String> {
    let formatter = NoCalendarFormatter::try_new(locale.into(), T::hm()).map_err(no_data)?;
    Ok(formatter.format(&time).to_string())
}

/// `m:ss`, or `h:mm:ss` from one hour, in the locale's digits.
pub(super) fn duration(locale: &Locale, seconds: i64) -> Result<String, String> {
    let total = seconds.unsigned_abs();
    let fields = [total / 3600, total / 60 % 60, total % 60];
    let mut parts = Vec::new();
    for field in fields.into_iter().skip(usize::from(total < 3600)) {
        let mut field = Decimal::from(field);
        if !parts.is_empty() {
            field.absolute.pad_start(2);
        } else if seconds < 0 {
            field.sign = Sign::Negative;
        }
        parts.push(digits(locale, &field)?);
    }
    Ok(parts.join(":"))
}

/// For each month, a text with its names: one of its dates in the medium and long styles, and every weekday.
pub(super) fn month_names(locale: &Locale) -> Vec<String> {
    let weekdays = weekday_names(locale).unwrap_or_default();
    let names = |month| {
        let first = CivilDate {
            year: 2000,
            month,
            day: 1,
        };
        ["medium", "long"]
            .map(|style| date(locale, first, style).unwrap_or_default())
            .join(" ")
            + &weekdays
    };
    (1..=12).map(names).collect()
}

/// In full and abbreviated, each after a space.
fn weekday_names(locale: &Locale) -> Option<String> {
    let mut names = String::new();
    for style in [E::long(), E::medium()] {
        let formatter = FixedCalendarDateTimeFormatter::try_new(locale.into(), style).ok()?;
        for day in 1..=7 {
            let date = Date::try_new_gregorian(2000, 1, day).ok()?;
            names.push(' ');
            names += &formatter.format(&date).to_string();
        }
    }
    Some(names)
}

/// The CLDR category of a count as [`number`] shows it.
pub(super) fn plural_category(locale: &Locale, count: f64) -> Result<&'static str, String> {
    let rules = PluralRules::try_new_cardinal(locale.into()).map_err(no_data)?;
    Ok(category_name(
        rules.category_for(&rounded(decimal(count), None)),
    ))
}

pub(super) fn lacks_plural_category(locale: &Locale, name: &str) -> bool {
    PluralRules::try_new_cardinal(locale.into()).is_ok_and(|rules| {
        rules
            .categories()
            .all(|category| category_name(category) != name)
    })
}

fn category_name(category: PluralCategory) -> &'static str {
    match category {
        PluralCategory::Zero => "zero",
        PluralCategory::One => "one",
        PluralCategory::Two => "two",
        PluralCategory::Few => "few",
        PluralCategory::Many => "many",
        PluralCategory::Other => "other",
    }
}
