//! Lists from tables, grouped rows, long lists and `thin`.

use framelane_composition::{Dialect, Violation};
use proptest::prelude::*;
use serde_json::{Value, json};

use super::built_in_tests::{shown, template};
use super::tests::{assert_violation, expand, read_table};
use super::{Expanded, Missing, Reading, Row, RowOptions, RowSource, Table, Template, Values};

const DAYS: &str = "{{ days|join(' ', 'date') }}: {{ days|join(' ', 'price') }}";

fn request(text: &str) -> Value {
    let price = json!({"type": "number", "default": null});
    let note = json!({"type": "text", "default": ""});
    let gap = json!({"type": "boolean", "default": false});
    json!({
        "variables": {
            "title": note,
            "days": {"type": "list", "max_items": 2000, "fields": {"date": note, "price": price, "gap": gap, "note": note}},
            "events": {"type": "list", "default": [], "fields": {"note": note}},
        },
        "elements": [{"type": "text", "text": text, "duration": 1}],
    })
}

pub(super) fn expansion(request: Value, values: &Value) -> Result<Expanded, Vec<Violation>> {
    let template = Template::new(request, Dialect::Native)?;
    template.expand(
        &[values.as_object().unwrap()],
        Missing::Reject,
        500,
        1 << 20,
    )
}

fn text_of(text: &str, days: &Value) -> Result<String, Vec<Violation>> {
    let composition = expand(&request(text), &json!({"days": days}))?;
    Ok(composition["elements"][0]["text"]
        .as_str()
        .unwrap()
        .to_owned())
}

fn grouped(rows: &str) -> Result<Table, Vec<Violation>> {
    let template = Template::new(request(DAYS), Dialect::Native)?;
    let source = RowSource::Text(rows.as_bytes(), None);
    let options = RowOptions {
        group_by: Some("id".to_owned()),
        ..RowOptions::default()
    };
    let parsed =
        Reading::<Vec<Row>>::of(source, &template, &Values::new(), &options)?.all_valid()?;
    Ok(parsed.into_table().0)
}

#[test]
fn a_list_is_read_as_it_was_downloaded() {
    let cases = json!([
        [{"csv": "\u{feff}Date,Price,Volume\r\na,1.5,9\r\nb,\"$1,200\",9\r\n"}, "a b: 1.5 1200"],
        [{"csv": "Export\n\nDATE;days.price\na;1,5\nb;1.200"}, "a b: 1.5 1200"],
        [{"csv": "date,price\nNA,null\nb,NaN\nc,.\nd,N/A\ne,\\N\nf,-\ng,0"}, "NA b c d e f g: 0"],
        [[{"date": "a", "price": 1, "volume": 9, "lap": 2}], "a: 1"],
    ]);
    for case in cases.as_array().unwrap() {
        assert_eq!(case[1], text_of(DAYS, &case[0]).unwrap());
    }
}

#[test]
fn a_field_takes_its_own_column_or_else_its_first_alias() {
    let mut request = request("{{ days[0].price }}");
    request["variables"]["days"]["fields"]["price"]["aliases"] = json!(["close", "value"]);
    for table in ["Value,Close,Volume\n3,2,9", "Close,Price\n3,2", "VALUE\n2"] {
        let expanded = expansion(request.clone(), &json!({"days": {"csv": table}})).unwrap();
        assert_eq!(expanded.json.value()["elements"][0]["text"], "2", "{table}");
        assert!(expanded.warnings().is_empty(), "{table}");
    }
    request["variables"]["title"]["aliases"] = json!(["name"]);
    assert_violation(
        expand(&request, &json!({})),
        "variables.title.aliases",
        "fields of a list",
    );
}

#[test]
fn a_missing_date_or_duration_is_empty() {
    for (kind, cell) in [("date", "NULL"), ("duration", "--:--:--")] {
        let mut request = request("{{ days[0].price|default('none') }}");
        request["variables"]["days"]["fields"]["price"]["type"] = json!(kind);
        let values = json!({"days": {"csv": format!("date,price\na,{cell}")}});
        assert_eq!(
            expand(&request, &values).unwrap()["elements"][0]["text"],
            "none"
        );
    }
}

#[test]
fn an_error_in_a_list_names_its_cause() {
    let cases = json!([
        [{"csv": "date,price\na,1\nb,#N/A"}, "values.days[1].price", "file row 3: \"#N/A\""],
        [{"csv": "date,prise\na,1"}, "values.days", "prise"],
        [{"csv": "price,Price\n1,1"}, "values.days", "the same field"],
        [{"csv": "x,y\n1,1"}, "values.days", "date, price"],
        [{"csv": "price".to_owned() + &"\n1".repeat(2001)}, "values.days", "2000 rows"],
        [vec![json!({}); 2001], "values.days", "max_items"],
        [[{"date": "a", "prise": 1}], "values.days[0].prise", "unknown"],
        [[{"volume": 1}], "values.days[0].volume", "unknown"],
    ]);
    let cases: Vec<(Value, String, String)> = serde_json::from_value(cases).unwrap();
    for (days, path, message) in cases {
        assert_violation(text_of(DAYS, &days), &path, &message);
    }
    let mut request = request(DAYS);
    request["variables"]["days"]["max_items"] = json!(20_001);
    assert_violation(
        expand(&request, &json!({})),
        "variables.days.max_items",
        "20000",
    );
}

#[test]
fn data_that_seems_meant_for_a_field_gets_a_warning() {
    for days in [
        json!({"csv": "date,close\na,7"}),
        json!([{"date": "a", "close": 7}]),
    ] {
        let expanded = expansion(request(DAYS), &json!({"days": days})).unwrap();
        let warning = &expanded.warnings()[0];
        assert_eq!(warning.path, "values.days");
        assert!(warning.message.contains("days.close"), "{warning:?}");
    }
}

#[test]
fn groups_are_in_order_of_first_appearance() {
    let csv = "ID,title,price,events.note,volume\n9,B,1,x,5\n3,A,2,,6\n9,B,3,,7";
    let lines = r#"{"id": 9, "title": "B", "price": 1, "events.note": "x", "volume": 5}
        {"id": 3, "title": "A", "price": 2, "volume": 6}
        {"id": 9, "title": "B", "price": 3, "events.note": null, "volume": 7}"#;
    for rows in [csv, lines] {
        let table = grouped(rows).unwrap();
        let first =
            json!({"title": "B", "days": [{"price": 1}, {"price": 3}], "events": [{"note": "x"}]});
        assert_eq!(table.rows.len(), 2);
        assert_eq!(json!(table.rows[0].values), first);
        assert_eq!(table.rows[1].values["days"], json!([{"price": 2}]));
    }
    assert_eq!(
        json!(grouped(csv).unwrap().rows[0].csv),
        json!([2, ["9", "B", "", "", ""]])
    );
}

#[test]
fn rows_that_cannot_be_grouped_are_errors() {
    for (rows, path, message) in [
        ("id,note\n1,a", "rows", "fits two lists"),
        ("id,title\n1,a", "rows", "no column names a field"),
        ("key,price\n1,1", "group_by", "unknown column"),
        ("id,price\n1,1\n,1", "rows", "file row 3 has no value"),
        (
            "id,price\n1,1\n2,1\n1,x",
            "rows[0].days[1].price",
            "file row 4",
        ),
        (
            "id,title,price\n1,a,1\n2,b,1\n2,c,1",
            "rows[1].title",
            "file row 4: differs",
        ),
        (
            "{\"id\":1,\"Title\":\"a\",\"price\":1}\n{\"id\":1,\"Title\":\"b\"}",
            "rows[0].title",
            "input row 2: differs",
        ),
    ] {
        assert_violation(grouped(rows), path, message);
    }
}

#[test]
fn the_row_limit_counts_groups() {
    let rows = |size: usize| {
        let lines = Vec::from_iter((0..=Table::MAX_ROWS).map(|row| format!("{},1", row / size)));
        grouped(&format!("id,price\n{}", lines.join("\n")))
    };
    assert_eq!(rows(100).unwrap().rows.len(), 101);
    assert_violation(rows(1), "rows", "at most 10000 rows");
}

#[test]
fn a_market_update_labels_years_months_and_times_and_skips_missing_prices() {
    for (rows, expected) in [
        ("2025,3\n1833,2", "|1833|2025|"),
        ("Jan 2026,3\nNov 2025,2", "|Nov 2025|Jan 2026|"),
        (
            "3/5/2026,2\n3/25/2026,3\n3/26/2026,null",
            "|Mar 5, 2026|Mar 25, 2026|",
        ),
        (
            "2026-03-05 09:30,2\n2026-03-05 16:00,3",
            "|9:30 AM|4:00 PM|",
        ),
    ] {
        let values = json!({"title": "T", "days": {"csv": format!("Date,Price\n{rows}")}});
        let texts = shown("market-update", &values).replace('\u{202f}', " ");
        assert!(
            texts.starts_with(&format!("|T|3.00|+50.0%{expected}")),
            "{texts}"
        );
    }
    let export = "Date,Open,Close,Adj Close,Volume\n2024,1,2,1.9,70\n2025,2,3,2.9,80";
    let texts = shown(
        "market-update",
        &json!({"title": "T", "days": {"csv": export}}),
    );
    assert!(texts.starts_with("|T|3.00|+50.0%"), "{texts}");
    let values = json!({"title": "T", "days": {"csv": "Date,Volume\n2025,3"}});
    assert_violation(
        expand(&template("market-update"), &values),
        "values.days[0].price",
        "require",
    );
}

#[test]
fn the_seconds_of_a_run_may_have_a_thousands_separator() {
    let run = Template::new(template("run"), Dialect::Native).unwrap();
    let (table, _) = read_table(b"title;distance;seconds\nT;10,5;3.127", &run).unwrap();
    for values in [
        json!(table.rows[0].values),
        json!({"title": "T", "distance": 10, "seconds": "3,127"}),
    ] {
        assert!(shown("run", &values).contains("|52:07|"), "{values}");
    }
}

#[test]
fn the_fuel_of_long_series_and_routes_is_linear() {
    let line = |index: usize| {
        let date = format!("{}-{:02}-01", 1000 + index / 12, index % 12 + 1);
        format!("{date},{},45.{index:05},9.5,{}", index % 97, index == 1234)
    };
    for (name, list, mut values) in [
        ("market-update", "days", json!({"title": "T"})),
        (
            "run",
            "gps",
            json!({"title": "T", "distance": 5, "seconds": "22:10"}),
        ),
    ] {
        let [few, many] = [2000, 20_000].map(|count| {
            let rows = Vec::from_iter((0..count).map(line)).join("\n");
            values[list] = json!({"csv": format!("date,price,lat,lon,gap\n{rows}")});
            expansion(template(name), &values).unwrap()
        });
        assert!(many.fuel() <= 10 * few.fuel(), "{name}");
        let composition = many.json.value().to_string();
        let positions = composition.matches(r#""y":""#).count();
        let points = composition.matches(r#""y":"#).count() - positions;
        assert!((1..=4000).contains(&points), "{name}: {points}");
        assert_eq!(composition.contains("\"gap\":true"), name == "run");
    }
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(32))]
    #[test]
    fn thin_keeps_ends_gaps_and_extremes(
        prices in prop::collection::vec(-999..999_i32, 40..200),
        count in 9..40_usize,
        gap in 1..39_usize,
        missing in 1..39_usize,
    ) {
        let price = |index: usize| (index != missing).then_some(prices[index]);
        let day = |index: usize| json!({"date": index, "price": price(index), "gap": index == gap});
        let days = Value::from_iter((0..prices.len()).map(day));
        let text = text_of(&format!("{{{{ days|thin({count}, 'price')|join(' ', 'date') }}}}"), &days).unwrap();
        let kept: Vec<usize> = text.split(' ').map(|index| index.parse().unwrap()).collect();
        prop_assert!(kept.is_sorted() && (count - 1..=count).contains(&kept.len()));
        for index in [0, prices.len() - 1, gap - 1, gap, missing - 1, missing, missing + 1] {
            prop_assert!(kept.contains(&index));
        }
        let all = (0..prices.len()).filter_map(price);
        let thinned = kept.iter().copied().filter_map(price);
        prop_assert_eq!(thinned.clone().min(), all.clone().min());
        prop_assert_eq!(thinned.max(), all.max());
    }
}
