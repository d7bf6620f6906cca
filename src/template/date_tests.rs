//! The types `date` and `duration`, time zones, and dates in text.

use framelane_composition::{Dialect, Violation};
use proptest::prelude::*;
use serde_json::{Value, json};

use super::tests::assert_violation;
use super::{Expanded, Missing, Template};

/// A template that shows `source`, in which `all` is the list of `cells`, separated by semicolons.
fn request(kind: &str, cells: &str, source: &str) -> Value {
    let rows = Vec::from_iter(cells.split(';').map(|cell| json!({"at": cell})));
    json!({
        "variables": {"rows": {"type": "list", "fields": {"at": {"type": kind, "default": null}}}},
        "values": {"rows": rows},
        "let": {"all": "rows|map(attribute='at')"},
        "elements": [{"type": "text", "text": format!("{{{{ {source} }}}}")}],
    })
}

fn expanded(request: &Value) -> Result<Expanded, Vec<Violation>> {
    Template::new(request.clone(), Dialect::Native)?.expand(&[], Missing::Reject, 500, 1 << 20)
}

fn shown(request: &Value) -> Value {
    expanded(request).unwrap().json.value()["elements"][0]["text"].clone()
}

#[test]
fn dates_and_durations_compare_by_value_also_as_text() {
    let offsets = "2026-03-05T09:00-05:00;2026-03-05T12:00Z";
    for (kind, cells, source, expected) in [
        ("date", "9/30/2026;10/15/2026", "all|max", "10/15/2026"),
        ("date", "9/3/2026;10/15/2026", "all|min", "9/3/2026"),
        ("date", "25.03.2026", "all[0] < '02.04.2026'", "true"),
        (
            "date",
            "25.03.2026;",
            "rows|selectattr('at', '>', '02.04.2026')|length",
            "0",
        ),
        ("date", "Nov 2025;Jan 2026", "all|sort|first", "Nov 2025"),
        ("date", offsets, "(all|sort|first)[11:13]", "12"),
        (
            "duration",
            "1:02:30;22:10",
            "all|sort|first == all[1]",
            "true",
        ),
        ("duration", "1:02:30;22:10", "all[0] > all[1]", "true"),
    ] {
        for kind in ["text", kind] {
            let request = request(kind, cells, source);
            assert_eq!(shown(&request), expected, "{request}");
            assert_eq!(expanded(&request).unwrap().warnings(), [], "{request}");
        }
    }
}

#[test]
fn dates_and_durations_are_read_without_warnings() {
    for (kind, cells, source, expected) in [
        ("text", "2026-03-05;2026-10-01", "all|max", "2026-10-01"),
        (
            "text",
            "3/25/2026;4/1/2026",
            "all|sort(true)|first",
            "4/1/2026",
        ),
        ("date", "3/5/2026;3/25/2026", "all[0]|date", "Mar 5, 2026"),
        ("date", "3/5/2026;25/3/2026", "all[0]|date", "May 3, 2026"),
        (
            "date",
            "2026;;Nov 2025",
            "all|sort|join(';')",
            "Nov 2025;2026",
        ),
        (
            "date",
            "2026-03-25;25.3.26",
            "all|unique|join",
            "2026-03-25",
        ),
        ("date", "25.3.26", "'2026-03-25' == all[0] != 'TBD'", "true"),
        ("date", "25.3.26", "'2026-03-25' in all", "true"),
        (
            "date",
            "25.3.26;25.3.26 9:30",
            "rows|selectattr('at', 'timestamp')|length",
            "1",
        ),
        (
            "duration",
            "90;75:00;0:09.5",
            "all|join(';')",
            "90;4500;9.5",
        ),
    ] {
        let request = request(kind, cells, source);
        assert_eq!(shown(&request), expected, "{request}");
        assert!(
            expanded(&request).unwrap().warnings().is_empty(),
            "{request}"
        );
    }
}

#[test]
fn a_bad_cell_gives_one_error() {
    for (kind, cells, message) in [
        ("date", "3/25/2026;TBD;3/5/2026", "not a date"),
        (
            "date",
            "2026-03-05;3/5/2026;3/6/2026",
            "give the variable an order",
        ),
        ("date", "2026;2026-03-05 25:00", "not a timestamp"),
        ("duration", "22:10;22:70", "not a duration"),
    ] {
        let found = expanded(&request(kind, cells, "all|sort|last")).unwrap_err();
        assert_eq!(found.len(), 1, "{found:?}");
        assert_violation::<()>(Err(found), "values.rows[1].at", message);
    }
}

#[test]
fn an_enum_gives_the_order() {
    let mut request = request("date", "3/5/2026", "all[0]|date");
    request["variables"]["rows"]["fields"]["at"]["order"] = "{{order}}".into();
    assert_violation(expanded(&request), "variables", "must be an enum");
    request["variables"]["order"] =
        json!({"type": "enum", "options": ["mdy", "dmy"], "default": "dmy"});
    assert_eq!(shown(&request), "May 3, 2026");
}

#[test]
fn a_date_is_escaped_like_text() {
    let mut request = request("date", "3/25/2026", "1");
    request["elements"][0] = json!({"type": "image", "repeat": {"over": "rows", "as": "row"}, "source_url": "https://a.example/{{row.at}}"});
    let json = expanded(&request).unwrap().json;
    assert_eq!(
        json.value()["elements"][0]["source_url"],
        "https://a.example/3%2F25%2F2026"
    );
}

#[test]
fn a_time_zone_converts_times_with_an_offset() {
    for (cell, expected) in [
        ("2026-01-05T23:30:00Z", "06.01.2026 10:30"),
        ("2026-07-05 23:30:00 -0400", "06.07.2026 13:30"),
        ("Mon, 5 Jan 2026 23:30:00 EST", "06.01.2026 15:30"),
        ("5. Januar 2026 23:30", "05.01.2026 23:30"),
    ] {
        for kind in ["text", "date"] {
            let mut request = request(kind, cell, "all[0]|date ~ ' ' ~ all[0]|time");
            request["locale"] = "de_DE".into();
            request["time_zone"] = "Australia/Sydney".into();
            assert_eq!(shown(&request), expected, "{request}");
            request["time_zone"] = "Sydney".into();
            assert_violation(expanded(&request), "time_zone", "IANA");
        }
    }
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(64))]

    #[test]
    fn dates_order_as_their_instants(
        start in -2_000_000_000..4_000_000_000_i64,
        drawn in prop::collection::vec((prop_oneof![0..3_i64, 0..100_000_i64, 0..100_000_000_i64], -48..56_i32, 0..4_usize), 2..8),
    ) {
        let formats = ["%Y-%m-%dT%H:%M:%S%:z", "%a, %d %b %Y %H:%M:%S %z", "%d.%m.%Y %H:%M:%S %z", "%B %d, %Y %I:%M:%S %p GMT%z"];
        let mut dates = Vec::new();
        for (seconds, quarters, format) in drawn {
            let zone = jiff::tz::Offset::from_seconds(quarters * 900).unwrap().to_time_zone();
            let zoned = jiff::Timestamp::from_second(start + seconds).unwrap().to_zoned_datetime(zone);
            dates.push((seconds, jiff::fmt::strtime::format(formats[format], &zoned).unwrap()));
        }
        let joined = |dates: &[(i64, String)]| Vec::from_iter(dates.iter().map(|date| date.1.as_str())).join(";");
        let source = "[all[0] < all[1], all[0] == all[1], all|min, all|sort|join(';')]|join(' ')";
        let request = request("date", &joined(&dates), source);
        let ordering = dates[0].0.cmp(&dates[1].0);
        dates.sort_by_key(|date| date.0);
        let expected = format!("{} {} {} {}", ordering.is_lt(), ordering.is_eq(), dates[0].1, joined(&dates));
        prop_assert_eq!(shown(&request), json!(expected));
    }
}

#[test]
fn a_zone_name_that_is_ignored_or_ambiguous_fails() {
    for (zone, kind, cell, expected) in [
        (
            "Europe/Berlin",
            "date",
            "2026-07-01 14:30 BST",
            Some("is ignored"),
        ),
        (
            "Europe/Berlin",
            "text",
            "2026-07-01 14:30 Asia/Tokyo",
            Some("is ignored"),
        ),
        ("Europe/Berlin", "text", "14:30 UTC", Some("is ignored")),
        (
            "Asia/Shanghai",
            "date",
            "2026-01-05 14:30 CST",
            Some("is read as UTC-6"),
        ),
        (
            "Asia/Manila",
            "text",
            "2026-01-05 14:30 PST",
            Some("is read as UTC-8"),
        ),
        ("America/Chicago", "date", "2026-01-05 14:30 CST", None),
        ("Europe/London", "text", "14:30 BST", None),
        ("America/New_York", "text", "8:00 PM ET", None),
        ("UTC", "text", "14:30 GMT", None),
        ("Europe/Berlin", "date", "2026-07-01 14:30 EDT", None),
        ("Europe/Berlin", "date", "2026-07-01 14:30 +0100 BST", None),
        ("Europe/Berlin", "text", "14:30 Uhr", None),
    ] {
        let mut request = request(kind, cell, "all[0]|time");
        assert_eq!(expanded(&request).unwrap().warnings(), []);
        request["time_zone"] = json!(zone);
        match (expanded(&request).unwrap().warnings(), expected) {
            ([], None) => {}
            ([warning], Some(part)) if warning.message.contains(part) => {
                assert_eq!(warning.code, "time_zone_unknown");
            }
            (found, _) => panic!("{cell} in {zone}: {found:?}"),
        }
    }
}
