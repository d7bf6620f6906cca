//! Tables as shops and data libraries export them.

use framelane_composition::{Dialect, Json, Limits, Violation, validate};
use serde_json::{Value, json};

use super::built_in_tests::{shown, template};
use super::list_tests::expansion;
use super::tests::{assert_violation, expand, read_table};
use super::{Missing, Reading, Row, RowOptions, RowSource, Template, Values};

fn chart(days: &Value) -> Value {
    json!({"title": "T", "days": days})
}

fn warnings(days: &Value) -> String {
    let expanded = expansion(template("market-update"), &chart(days)).unwrap();
    expanded
        .warnings()
        .iter()
        .map(|warning| warning.message.as_str())
        .collect()
}

/// The values of each row, grouped by `Handle`.
fn grouped(request: Value, rows: &str, columns: Value) -> Result<Value, Vec<Violation>> {
    let template = Template::new(request, Dialect::Native)?;
    let options = RowOptions::new(Some("Handle"), serde_json::from_value(columns).unwrap());
    let source = RowSource::Text(rows.as_bytes(), None);
    let parsed =
        Reading::<Vec<Row>>::of(source, &template, &Values::new(), &options)?.all_valid()?;
    Ok(parsed.rows.into_iter().map(|row| row.values).collect())
}

#[test]
fn price_files_give_their_chart() {
    let cases = json!([
        [{"csv": "Date,AAPL.Open,AAPL.Close\n2024,1,2\n2025,1,3", "columns": {"price": "AAPL.Close"}}, ""],
        [{"csv": ",Price,Adj Close\n2024,9,2\n2025,9,3", "columns": {"date": "", "days.price": "adj close"}}, ""],
        [{"csv": "Price,Close\nTicker,AAPL\nDate,\n2024,2\n2025,3"}, ""],
        [{"csv": "Date,Close,Open\n,TSLA,TSLA\n2024,2,1\n2025,3,1"}, ""],
        [{"csv": "Ticker,A,A\nPrice,Open,Close\nDate,,\n2024,1,2\n2025,1,3"}, ""],
        [{"csv": "Price,Close,Close,Low\nTicker,A,B,A\nDate,,,\n2024,1,2,1\n2025,1,3,1", "columns": {"price": "Close.B"}}, ""],
        [{"csv": "Time,Last\n2024,2\n2025,3\n\"Downloaded from example.com as of 01-02-2026\""},
            "file row 4: a footer of 1 row(s) is no item, and was skipped"],
    ]);
    for case in cases.as_array().unwrap() {
        let texts = shown("market-update", &chart(&case[0]));
        assert!(
            texts.starts_with("|T|3.00|+50.0%|2024|2025|"),
            "{case}: {texts}"
        );
        assert_eq!(case[1], warnings(&case[0]));
    }
}

#[test]
fn one_error_lists_the_columns() {
    let cases = json!([
        [{"csv": "Date,AAPL.Close\n2024,2\n2025,3"}, "values.days[0].price", "\"Date\", \"AAPL.Close\""],
        [{"csv": "Month,Price\n2024,2\n2025,3"}, "values.days[0].date", "--column date=COLUMN"],
        [{"csv": "\"Date,Price\"\n\"2024,2\""}, "values.days", "is one cell"],
        [{"csv": "Date,Price\n29/out/21,2\n2025,3"}, "values.days[0].date", "locale"],
        [{"csv": "Month,Sales\n2024,2"}, "values.days", "\"Month\", \"Sales\""],
        [{"csv": "Date,A\n2024,2", "columns": {"price": "B"}}, "values.days.columns.price", "\"Date\", \"A\""],
        [{"csv": "Date,A\n2024,2", "columns": {"prise": "A"}}, "values.days.columns.prise", "did you mean \"price\""],
        [{"csv": "Date,A\n2024,2", "columns": ["A"]}, "values.days.columns", "an object"],
        [{"csv": "Date,Price\n2024,2\nSee the notes\n2025,3"}, "values.days[1].date", "not a date"],
    ]);
    for (days, path, message) in
        serde_json::from_value::<Vec<(Value, String, String)>>(cases).unwrap()
    {
        let outcome = expand(&template("market-update"), &chart(&days));
        assert_eq!(outcome.as_ref().unwrap_err().len(), 1, "{outcome:?}");
        assert_violation(outcome, &path, &message);
    }
}

#[test]
fn repeated_dates_name_the_column_that_separates_them() {
    let item = |symbol| json!({"symbol": symbol, "date": "2024", "price": 1});
    for (days, expected) in [
        (
            json!({"csv": "volume,symbol,date,price\n1,A,2024,2\n2,A,2025,3\n3,B,2024,50\n4,B,2025,60"}),
            "\"symbol\" separates 2 series",
        ),
        (
            json!({"csv": "Date,Time,Close\n2024-01-03,17:00,4\n2024-01-03,09:00,3"}),
            "times in the column \"Time\"",
        ),
        (
            json!([item("A"), item("B")]),
            "\"symbol\" separates 2 series",
        ),
        (
            json!({"csv": "date,price,volume\n2024,2,7\n2024,3,8"}),
            "remove the duplicates",
        ),
    ] {
        assert!(warnings(&days).contains(expected), "{}", warnings(&days));
    }
}

#[test]
fn a_group_inherits_blank_variables_and_has_no_null_items() {
    let text = json!({"type": "text"});
    let shop = |other: Value| json!({"variables": {"title": text, "sizes": {"type": "list", "fields": {"size": text, "other": other}}}});
    let optional = json!({"type": "url", "default": null});
    let cases = json!([
        [optional, "Handle,Title,Size\ntop,Top,S\ntop,,M", [{"size": "S"}, {"size": "M"}]],
        [optional, "Handle,Title,Size\ntop,,S\ntop,Top,", [{"size": "S"}]],
        [optional, "{\"Handle\":1,\"title\":\"Top\",\"size\":\"S\"}\n{\"Handle\":1,\"title\":\"\"}", [{"size": "S"}]],
        [optional, "Handle,Title,Size,Other\ntop,Top,NULL,NULL\ntop,Top,S,NULL", [{"size": "S"}]],
        [{"type": "number"}, "Handle,Title,Size,Other\ntop,Top,NULL,NULL", []],
        [{"type": "number"}, "Handle,Title,Size,Other\ntop,Top,NULL,1", [{"size": "NULL", "other": 1}]],
    ]);
    for case in cases.as_array().unwrap() {
        let rows = grouped(shop(case[0].clone()), case[1].as_str().unwrap(), json!({})).unwrap();
        assert_eq!(rows, json!([{"title": "Top", "sizes": case[2]}]), "{case}");
    }
}

#[test]
fn a_group_takes_its_title_from_its_key_and_its_date_order_from_the_file() {
    let csv = "Handle,Date,Cost\nA,3/5/2026 9:30,1\nB,25/5/2026,2";
    let lines = r#"{"Handle": "A", "Date": "3/5/2026 9:30", "Cost": 1}
        {"Handle": "B", "Date": "25/5/2026", "Cost": 2}"#;
    for rows in [csv, lines] {
        for (order, expected) in [
            (json!(null), "2026-05-03 9:30"),
            (json!("dmy"), "3/5/2026 9:30"),
        ] {
            let mut request = template("market-update");
            request["values"] = json!({"date_order": order});
            let groups = grouped(
                request,
                rows,
                json!({"title": "Handle", "note": "Handle", "price": "Cost"}),
            )
            .unwrap();
            assert_eq!(
                groups[0],
                json!({"title": "A", "note": "A", "days": [{"date": expected, "price": 1}]})
            );
            assert_eq!(groups[1]["days"][0]["date"], "25/5/2026");
        }
    }
}

#[test]
fn too_many_elements_name_the_setting() {
    let text = json!({"type": "text", "text": "a", "duration": 1});
    let written = Json::new(json!({"elements": vec![text; 5001]}));
    let bars = vec![json!({"label": "A", "value": 1}); 101];
    for found in [
        validate(&written, &Limits::default()).unwrap_err(),
        expand(&template("chart"), &json!({"title": "T", "bars": bars})).unwrap_err(),
    ] {
        assert!(found[0].message.contains("limits.elements"), "{found:?}");
    }
}

#[test]
fn unused_columns_are_ranked() {
    let others: String = (0..30)
        .map(|number| format!("Attribute {number},"))
        .collect();
    let rows = format!(
        "product,price,{others}Sale price\nHat,20,{}15",
        "1,".repeat(30)
    );
    let template = Template::new(template("product-ad"), Dialect::Native).unwrap();
    let (_, warnings) = read_table(rows.as_bytes(), &template).unwrap();
    assert!(
        warnings[0].message.contains("the data in \"Sale price\", "),
        "{warnings:?}"
    );
}

#[test]
fn html_several_urls_and_a_leading_total_warn() {
    let cases = json!([
        ["launch", "tagline", "Soft<br/>and warm", "striptags"],
        ["launch", "tagline", "Salt &amp; pepper", "striptags"],
        ["launch", "tagline", "R&D; a <b and b> c <3", ""],
        ["product-ad", "photo", "https://a.example/1.jpg, https://a.example/2.jpg", "several URLs"],
        ["product-ad", "photo", "https://a.example/w_1,h_1/https://b.example/2.jpg", ""],
        ["chart", "bars", {"csv": "label,value\nTotal,3\nA,1\nB,2"}, "the total of the other rows"],
    ]);
    for (name, variable, value, expected) in
        serde_json::from_value::<Vec<(String, String, Value, String)>>(cases).unwrap()
    {
        let template = Template::new(template(&name), Dialect::Native).unwrap();
        let values = Values::from_iter([(variable, value)]);
        let expanded = template
            .expand(&[&values], Missing::Example, 500, 1 << 20)
            .unwrap();
        let warnings = expanded.warnings();
        assert_eq!(
            warnings.len(),
            usize::from(!expected.is_empty()),
            "{values:?}: {warnings:?}"
        );
        assert!(
            warnings.iter().all(|one| one.message.contains(&expected)),
            "{warnings:?}"
        );
    }
}
