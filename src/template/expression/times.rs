//! Times of day, alone or in a timestamp. They are read as written, in no other time zone.

use std::sync::LazyLock;

use icu_datetime::input::Time;
use regex::Regex;

use super::dates;

/// Only known words may follow the time, because another one could mean "in the afternoon".
const PATTERN: &str = r"(?x)
    ^ (?<date> .*? [\x20T] )??
    (?<hour> [0-9]{1,2} ) (?<separator> [:.]? ) (?<minute> [0-9]{2} )
    (?: [:.]? (?<second> [0-5][0-9] | 60 ) (?: [.,] (?<fraction> [0-9]+ ) )? )?
    \x20* (?: (?<period> [AaPp] ) \.? \x20? [Mm] \.? )?
    \x20* (?<zone> [Zzh] | Uhr | UTC | MSK | WIB | MES?Z | [A-Z]{1,4}T | [A-Za-z]+/[A-Za-z_/]+ )?
    \x20* (?: (?<sign> [+-] ) (?<hours> [0-9]{1,2} ) (?: :? (?<minutes> [0-9]{2} ) )? (?: \x20 [A-Z]{3,5} )? )?
    (?<year> \x20 [0-9]{4} )?
    \x20* (?: [(\[] [^()\[\]]{3,} [)\]] )* $";

static TIMESTAMP: LazyLock<Option<Regex>> = LazyLock::new(|| Regex::new(PATTERN).ok());

/// The time of day in a text.
#[derive(Clone, Copy)]
pub(super) struct Clock {
    /// Its hour and minute.
    pub(super) time: Time,
    /// Since the start of the written day, of which `24:00` is the end.
    pub(super) nanoseconds: i128,
    pub(super) has_date: bool,
    /// Seconds east of UTC. A time without a date has none.
    pub(super) offset: Option<i32>,
}

/// The hours east of UTC for the zones of RFC 5322, and those of Central Europe.
pub(super) fn named_offset(zone: &str) -> Option<i32> {
    Some(match zone {
        "Z" | "z" | "UT" | "UTC" | "GMT" => 0,
        "CET" | "MEZ" => 1,
        "CEST" | "MESZ" => 2,
        "EDT" => -4,
        "EST" | "CDT" => -5,
        "CST" | "MDT" => -6,
        "MST" | "PDT" => -7,
        "PST" => -8,
        _ => return None,
    })
}

/// Whether `name` stands for the zone with this `abbreviation`, as `ET` does for `EST` and `EDT`.
pub(super) fn is_name_of(name: &str, abbreviation: &str) -> bool {
    match (name.as_bytes(), abbreviation.as_bytes()) {
        (b"MEZ", b"CET") | (b"MESZ", b"CEST") => true,
        ([region, b'T'], [own, b'S' | b'D', b'T']) => region == own,
        _ => name == abbreviation,
    }
}

/// The zone's name in a time that has no numeric offset.
pub(super) fn zone_name(text: &str) -> Option<String> {
    let text = dates::normalised(text);
    let parts = TIMESTAMP.as_ref()?.captures(text.trim())?;
    let name = parts.name("zone")?.as_str();
    (parts.name("sign").is_none() && !matches!(name, "h" | "Uhr")).then(|| name.to_owned())
}

/// Reads the hour and minute. The date may be ambiguous. `local_months` is that of [`dates::parse`].
pub(super) fn parse(
    text: &str,
    local_months: impl FnOnce() -> Vec<String>,
) -> Result<Time, String> {
    read(text.trim(), local_months)
        .map(|clock| clock.time)
        .ok_or_else(|| {
            format!(
                "'{text:.40}' is not a time such as 14:30, nor a timestamp such as 2026-03-05T14:30"
            )
        })
}

pub(super) fn read(text: &str, local_months: impl FnOnce() -> Vec<String>) -> Option<Clock> {
    if text.len() > dates::MAX_BYTES {
        return None;
    }
    let text = dates::normalised(text);
    let parts = TIMESTAMP.as_ref()?.captures(text.trim())?;
    let part = |name| parts.name(name).map_or("", |found| found.as_str());
    // `05.03.26` is a date, and `2026` a year.
    let is_time = match part("separator") {
        ":" => true,
        "." => !part("date").is_empty(),
        _ => part("date").ends_with('T') && part("hour").len() == 2,
    };
    let date = part("date").strip_suffix([' ', 'T']).unwrap_or_default();
    // `asctime` ends with the year.
    let date = [date, part("year")].concat();
    if !is_time || (!date.is_empty() && !dates::is_date(&date, local_months)) {
        return None;
    }
    let hour: u8 = part("hour").parse().ok()?;
    let minute: u8 = part("minute").parse().ok()?;
    let hour = match (part("period"), hour) {
        ("", 24) if minute == 0 => 24,
        ("", 0..24) => hour,
        ("A" | "a", 1..=12) => hour % 12,
        (_, 1..=12) => hour % 12 + 12,
        _ => return None,
    };
    let number = |name| part(name).parse::<i32>().unwrap_or(0);
    let seconds = i32::from(hour) * 3600 + i32::from(minute) * 60 + number("second");
    let distance = number("hours") * 3600 + number("minutes") * 60;
    let offset = match part("sign") {
        "+" => Some(distance),
        "-" => Some(-distance),
        _ => named_offset(part("zone")).map(|hours| hours * 3600),
    };
    let has_date = !date.is_empty();
    Some(Clock {
        time: Time::try_new(hour % 24, minute, 0, 0).ok()?,
        nanoseconds: format!("{seconds}{:0<9.9}", part("fraction"))
            .parse()
            .ok()?,
        has_date,
        offset: offset.filter(|_| has_date),
    })
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use crate::expression::tests::outcome;

    fn formatted(text: &str) -> Result<Value, String> {
        outcome("de", "text", &format!("{{{{ '{text}'|time }}}}"))
    }

    #[test]
    fn exported_times_are_read() {
        for text in [
            "14:30",
            " 14:30:59 ",
            "2:30 PM",
            "2:30 p. m.",
            "١٤:٣٠",
            "2026-03-25T14:30:00.123Z",
            "2026-03-25 14:30:00 -0400",
            "2026-03-25 14:30:00 +0000 UTC",
            "2026-03-25T14:30:00+01:00[Europe/Paris]",
            "20260325T143000Z",
            "20260325T1430+01:00",
            "3/5/2026, 2:30:00\u{202f}PM",
            "3/25/2026 2:30pm EST",
            "25. März 2026 um 14:30 Uhr",
            "25.3.2026 14.30.00",
            "Wednesday, March 25th, 2026 at 2:30 p.m.",
            "Wed, 25 Mar 2026 14:30:00 GMT",
            "Wed Mar 25 14:30:00 +0000 2026",
            "Wed Mar 25 2026 14:30:00 GMT-0400 (Eastern Daylight Time)",
        ] {
            assert_eq!(formatted(text), Ok(json!("14:30")), "{text}");
        }
        assert_eq!(formatted("12:05 PM"), Ok(json!("12:05")));
        for text in ["12:00 AM", "24:00"] {
            assert_eq!(formatted(text).unwrap(), formatted("0:00").unwrap());
        }
    }

    #[test]
    fn a_time_is_never_guessed() {
        for text in [
            "",
            "1430",
            "05.03.26",
            "2026-03-25",
            "2026-03-25+01:00",
            "25 March 2026",
            "2026-02-30 14:30",
            "24:01",
            "14:60",
            "14:30 AM",
            "2:30 nachm.",
            "2:30 (PM)",
            "2026. 3. 25. 오후 2:30",
            "14:30 to 15:30",
        ] {
            let error = formatted(text).expect_err(text);
            assert!(error.contains("is not a time"), "{error}");
        }
    }
}
