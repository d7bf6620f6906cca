//! Replaces the markers in a cell's text with a locale's separators and names. Markers are Unicode noncharacters.

use std::collections::BTreeMap;

use icu_datetime::fieldsets::enums::CompositeDateTimeFieldSet;
use icu_datetime::fieldsets::{T, YMDE};
use icu_datetime::input::{Date, DateTime, Time};
use icu_datetime::pattern::{DateTimePattern, FixedCalendarDateTimeNames};
use icu_datetime::{FixedCalendarDateTimeFormatter, NoCalendarFormatter};
use icu_locale_core::Locale;
use writeable::TryWriteable as _;

use crate::format;

pub(super) const DECIMAL: char = '\u{fdd0}';
pub(super) const GROUP: char = '\u{fdd1}';
/// The `/` of a date.
pub(super) const SLASH: char = '\u{fdd5}';
/// It surrounds a CLDR pattern and an English abbreviation, as in `MMMM:Mar`, or [`FULL_DATE`] and an ISO date.
pub(super) const NAME: char = '\u{fdd2}';
pub(super) const FULL_DATE: &str = "full";
/// It precedes an ISO time.
pub(super) const FULL_TIME: &str = "time";

pub(super) struct Localiser {
    locale: Locale,
    decimal: String,
    group: String,
    slash: String,
    /// Those of months and weekdays, by their markers.
    names: BTreeMap<String, String>,
    full_dates: Option<FixedCalendarDateTimeFormatter<icu_calendar::Gregorian, YMDE>>,
}

impl Localiser {
    pub(super) fn new(locale: Locale) -> Self {
        let sample = format::number(&locale, 1_234_567.5, None).unwrap_or_default();
        let mut separators = sample.split(char::is_numeric).filter(|run| !run.is_empty());
        let day = format::CivilDate {
            year: 2000,
            month: 1,
            day: 1,
        };
        let date = format::date(&locale, day, "short").unwrap_or_default();
        Self {
            slash: date
                .matches(['/', '.', '-'])
                .next()
                .unwrap_or("/")
                .to_owned(),
            decimal: separators.next_back().unwrap_or(".").to_owned(),
            group: separators.next().unwrap_or_default().to_owned(),
            names: BTreeMap::new(),
            full_dates: FixedCalendarDateTimeFormatter::try_new((&locale).into(), YMDE::long())
                .ok(),
            locale,
        }
    }

    pub(super) fn locale(&self) -> &Locale {
        &self.locale
    }

    pub(super) fn text(&mut self, marked: &str) -> String {
        self.with_names(marked)
            .replace(DECIMAL, &self.decimal)
            .replace(GROUP, &self.group)
            .replace(SLASH, &self.slash)
    }

    /// It keeps the markers of separators.
    pub(super) fn with_names(&mut self, marked: &str) -> String {
        let mut text = String::new();
        for (index, run) in marked.split(NAME).enumerate() {
            let name = (index % 2 == 1).then(|| self.name(run)).flatten();
            text += name.as_deref().unwrap_or(run);
        }
        text
    }

    fn name(&mut self, marker: &str) -> Option<String> {
        if let Some(known) = self.names.get(marker) {
            return Some(known.clone());
        }
        let (pattern, key) = marker.split_once(':')?;
        let english = ssfmt::Locale::en_us();
        let number = |names: &[&str]| {
            (1..)
                .zip(names)
                .find(|(_, name)| **name == key)
                .map(|(number, _)| number)
        };
        let date = match pattern {
            FULL_DATE => {
                let day: jiff::civil::Date = key.parse().ok()?;
                let [month, day_of_month] = [day.month(), day.day()].map(i8::unsigned_abs);
                let date = Date::try_new_gregorian(day.year().into(), month, day_of_month).ok()?;
                return Some(self.full_dates.as_ref()?.format(&date).to_string());
            }
            FULL_TIME => {
                let time: jiff::civil::Time = key.parse().ok()?;
                let [hour, minute, second] =
                    [time.hour(), time.minute(), time.second()].map(i8::unsigned_abs);
                let time = Time::try_new(hour, minute, second, 0).ok()?;
                let formatter =
                    NoCalendarFormatter::try_new((&self.locale).into(), T::hms()).ok()?;
                return Some(formatter.format(&time).to_string().replace('\u{202f}', " "));
            }
            "MMM" | "MMMM" | "LLL" | "LLLL" => {
                Date::try_new_gregorian(2023, number(&english.month_names_short)?, 1)
            }
            // That year starts on a Sunday.
            "EEE" | "EEEE" => Date::try_new_gregorian(2023, 1, number(&english.day_names_short)?),
            _ => return None,
        };
        let moment = DateTime {
            date: date.ok()?,
            time: Time::start_of_day(),
        };
        let pattern: DateTimePattern = pattern.parse().ok()?;
        let mut names = FixedCalendarDateTimeNames::<_, CompositeDateTimeFieldSet>::try_new(
            (&self.locale).into(),
        )
        .ok()?;
        let formatter = names.include_for_pattern(&pattern).ok()?;
        let name = formatter
            .format(&moment)
            .try_write_to_string()
            .ok()?
            .into_owned();
        self.names.insert(marker.to_owned(), name.clone());
        Some(name)
    }
}
