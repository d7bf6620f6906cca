//! Log time as clients read it: RFC 3339, UTC, milliseconds.

use cluster::model::{Day, LogTime};

const MILLIS_PER_DAY: u64 = 86_400_000;

/// `time` like `2026-02-28T09:30:00.125Z`.
pub(crate) fn rfc3339(time: LogTime) -> String {
    let (year, month, day) = civil(time.0 / MILLIS_PER_DAY);
    let in_day = time.0 % MILLIS_PER_DAY;
    let (seconds, millis) = (in_day / 1000, in_day % 1000);
    format!(
        "{year:04}-{month:02}-{day:02}T{:02}:{:02}:{:02}.{millis:03}Z",
        seconds / 3600,
        seconds / 60 % 60,
        seconds % 60,
    )
}

/// `None` unless `text` is an RFC 3339 time from 1970 on.
pub(crate) fn parse_rfc3339(text: &str) -> Option<LogTime> {
    let time = chrono::DateTime::parse_from_rfc3339(text).ok()?;
    u64::try_from(time.timestamp_millis()).ok().map(LogTime)
}

/// `day` like `2026-02-28`.
pub(crate) fn date(day: Day) -> String {
    let (year, month, day) = civil(u64::from(day.0));
    format!("{year:04}-{month:02}-{day:02}")
}

/// The inverse of [`date`].
pub(crate) fn parse_date(text: &str) -> Option<Day> {
    parse_rfc3339(&format!("{text}T00:00:00Z")).map(Day::of)
}

/// Start and exclusive end of the calendar month (UTC) that contains `time`.
pub(super) fn calendar_month(time: LogTime) -> (LogTime, LogTime) {
    let first_of_month = |day: u64| day + 1 - civil(day).2;
    let start = first_of_month(time.0 / MILLIS_PER_DAY);
    let end = first_of_month(start + 31);
    (
        LogTime(start * MILLIS_PER_DAY),
        LogTime(end * MILLIS_PER_DAY),
    )
}

/// Year, month and day of a day counted from 1970-01-01, in the proleptic Gregorian calendar.
///
/// Years are counted from 1 March, so that the leap day is the last of its year and month
/// lengths repeat every five months; 400 years are one period of 146,097 days.
fn civil(days: u64) -> (u64, u64, u64) {
    let days = days + 719_468;
    let era = days / 146_097;
    let of_era = days % 146_097;
    let year_of_era = (of_era - of_era / 1460 + of_era / 36_524 - of_era / 146_096) / 365;
    let of_year = of_era - (365 * year_of_era + year_of_era / 4 - year_of_era / 100);
    let shifted_month = (5 * of_year + 2) / 153;
    let day = of_year - (153 * shifted_month + 2) / 5 + 1;
    let month = if shifted_month < 10 {
        shifted_month + 3
    } else {
        shifted_month - 9
    };
    let year = year_of_era + era * 400 + u64::from(month <= 2);
    (year, month, day)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_calendar_month_ends_where_the_next_starts() {
        for (millis, start, end) in [
            (0, "1970-01", "1970-02"),
            (1_709_164_800_001, "2024-02", "2024-03"),
            (1_735_689_599_999, "2024-12", "2025-01"),
            (1_735_689_600_000, "2025-01", "2025-02"),
        ] {
            let month = calendar_month(LogTime(millis));
            assert_eq!(rfc3339(month.0), format!("{start}-01T00:00:00.000Z"));
            assert_eq!(rfc3339(month.1), format!("{end}-01T00:00:00.000Z"));
        }
    }

    #[test]
    fn instants_read_as_their_known_dates() {
        for (millis, text) in [
            (0, "1970-01-01T00:00:00.000Z"),
            (951_782_400_000, "2000-02-29T00:00:00.000Z"),
            (951_868_800_000, "2000-03-01T00:00:00.000Z"),
            (1_709_164_800_001, "2024-02-29T00:00:00.001Z"),
            (1_735_689_599_999, "2024-12-31T23:59:59.999Z"),
            (1_735_689_600_000, "2025-01-01T00:00:00.000Z"),
            (4_107_542_400_000, "2100-03-01T00:00:00.000Z"),
        ] {
            assert_eq!(rfc3339(LogTime(millis)), text);
        }
    }
}
