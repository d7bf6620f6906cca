//! Log time as clients read it: RFC 3339, UTC, milliseconds.

use cluster::model::{Day, LogTime};
use jiff::SignedDuration;
use jiff::civil::{Date, DateTime};
use jiff::fmt::temporal::Pieces;

/// Times are civil ones in UTC, because a `Timestamp` ends before `9999-12-31`, which clients send for "never".
const EPOCH: DateTime = DateTime::constant(1970, 1, 1, 0, 0, 0, 0);
const MILLIS_PER_DAY: u64 = 86_400_000;

/// `time` like `2026-02-28T09:30:00.125Z`.
pub(crate) fn rfc3339(time: LogTime) -> String {
    format!("{:.3}Z", instant(time.0))
}

/// `None` unless `text` is an RFC 3339 time from 1970 on.
pub(crate) fn parse_rfc3339(text: &str) -> Option<LogTime> {
    let pieces = Pieces::parse(text).ok()?;
    let local = pieces.date().to_datetime(pieces.time()?);
    let offset = SignedDuration::from_secs(pieces.to_numeric_offset()?.seconds().into());
    let millis = (local.duration_since(EPOCH) - offset).as_millis();
    u64::try_from(millis).ok().map(LogTime)
}

/// `day` like `2026-02-28`.
pub(crate) fn date(day: Day) -> String {
    civil_date(u64::from(day.0)).to_string()
}

/// The inverse of [`date`].
pub(crate) fn parse_date(text: &str) -> Option<Day> {
    parse_rfc3339(&format!("{text}T00:00:00Z")).map(Day::of)
}

/// Start and exclusive end of the calendar month (UTC) that contains `time`.
pub(super) fn calendar_month(time: LogTime) -> (LogTime, LogTime) {
    let first_of_month = |day: u64| day + 1 - u64::from(civil_date(day).day().unsigned_abs());
    let start = first_of_month(time.0 / MILLIS_PER_DAY);
    let end = first_of_month(start + 31);
    (
        LogTime(start * MILLIS_PER_DAY),
        LogTime(end * MILLIS_PER_DAY),
    )
}

fn civil_date(day: u64) -> Date {
    instant(day * MILLIS_PER_DAY).date()
}

/// Saturates at the end of the year 9999.
fn instant(millis: u64) -> DateTime {
    EPOCH.saturating_add(std::time::Duration::from_millis(millis))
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
            (253_402_300_799_000, "9999-12-31T23:59:59.000Z"),
        ] {
            assert_eq!(rfc3339(LogTime(millis)), text);
            assert_eq!(parse_rfc3339(text), Some(LogTime(millis)));
        }
        assert_eq!(
            parse_rfc3339("1970-01-01T01:00:01+01:00"),
            Some(LogTime(1000))
        );
        for text in ["2026-02-28", "2026-02-28T09:30:00", "1969-12-31T23:59:59Z"] {
            assert_eq!(parse_rfc3339(text), None, "{text}");
        }
    }
}
