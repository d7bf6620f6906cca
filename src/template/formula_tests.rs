//! `columns` and `where` with expressions.

use framelane_composition::{Dialect, Violation};
use serde_json::{Value, json};

use super::built_in_tests::{shown, template};
use super::tests::{assert_violation, expand};
use super::{Reading, Row, RowOptions, RowSource, Template, Values};

/// `options` has the entries of `columns`, and may have `where` and `group_by`.
fn read(rows: &str, options: &Value) -> Result<Reading<Vec<Row>>, Vec<Violation>> {
    let optional = |kind| json!({"type": kind, "default": null});
    let variables = json!({"label": optional("text"), "amount": optional("number"), "wait": optional("duration"),
        "slides": {"type": "list", "default": [], "fields": {"caption": {"type": "text"}}}});
    let request = json!({"variables": variables, "elements": [{"type": "text", "text": "{{label}} {{amount}}", "duration": 1}]});
    let template = Template::new(request, Dialect::Native).unwrap();
    let mut options = RowOptions::new(None, serde_json::from_value(options.clone()).unwrap());
    options.condition = options.columns.remove("where");
    options.group_by = options.columns.remove("group_by");
    Reading::of(
        RowSource::Text(rows.as_bytes(), None),
        &template,
        &Values::new(),
        &options,
    )
}

/// Each case has rows, options, a variable, and its value in each selected row.
fn assert_values(cases: &Value) {
    for case in cases.as_array().unwrap() {
        let parsed = read(case[0].as_str().unwrap(), &case[1]).and_then(Reading::all_valid);
        let parsed = parsed.unwrap_or_else(|found| panic!("{case}: {found:?}"));
        let values = parsed
            .rows
            .iter()
            .map(|row| row.values.get(case[2].as_str().unwrap()).cloned());
        assert_eq!(Value::from_iter(values), case[3], "{case}");
    }
}

#[test]
fn a_cell_is_a_number_only_where_one_is_needed() {
    assert_values(&json!([
        ["Amount\n16586.7\n50", {"amount": "{{ amount / 1000 }}"}, "amount", [16.5867, 0.05]],
        ["BEDS,SQUARE FEET\n03,\"1,200\"", {"label": "{{ beds }} beds · {{ row[\"SQUARE FEET\"] }} sq ft"}, "label", ["03 beds · 1,200 sq ft"]],
        ["Report\n\nm;x\n16.587;a\n2,5;b", {"amount": "{{ -m / 1000 }}"}, "amount", [-16.587, -0.0025]],
        ["m;amount\n1500;1,234", {"wait": "{{ m / 1000 }}"}, "amount", [1.234]],
        ["m\n1234", {"wait": "{{ m / 1000 }}"}, "wait", [1.234]],
        ["a,b\n9,$10", {"amount": "{{ [a, b]|max }}"}, "amount", [10]],
        ["a,b\n,7\n5,7", {"amount": "{{ a or b }}"}, "amount", [7, 5]],
        ["a,b\n,7\nN/A,7\n4,7", {"amount": "{{ a / 2 if a }}"}, "amount", [null, null, 2]],
        ["a\n5 km", {"label": "{{ (a|replace('km', '') * 1000)|number }}"}, "label", ["5,000"]],
        ["AAPL.Close,d,d\n2,3,4", {"amount": "{{ AAPL.Close * d * row[2] }}"}, "amount", [24]],
        ["{{ a }},a\nliteral,other", {"label": "{{ a }}"}, "label", ["literal"]],
        ["a\n{{ 7 * 7 }}", {"label": "<{{ a }}>"}, "label", ["<{{ 7 * 7 }}>"]],
        ["labels,b\nx", {"slides.1.caption": "{{ labels|upper }}"}, "slides", [[{"caption": "X"}]]],
    ]));
}

#[test]
fn where_compares_a_cell_in_the_type_of_the_other_side() {
    let rows =
        "label,a,b,on,day,note\nx,9,10,TRUE,\"Mar 5, 2026\",\ny,010,2,FALSE,\"Apr 1, 2026\",sale";
    for (condition, label) in [
        ("a < b", "x"),
        ("a == 10", "y"),
        ("a == '010'", "y"),
        ("a > '1'", "x"),
        ("a in [9, 11]", "x"),
        ("{{ 9 < a <= 10 }}", "y"),
        ("on", "x"),
        ("not on and a", "y"),
        ("on == false", "y"),
        ("day >= '2026-04'", "y"),
        ("note != ''", "y"),
        ("note is none", "x"),
        ("'al' in note", "y"),
        ("a is odd", "x"),
    ] {
        assert_values(&json!([[rows, {"where": condition}, "label", [label]]]));
    }
    assert_values(&json!([
        ["amount\n1.299\n\"2,5\"", {"where": "amount > 1000"}, "amount", [1299]],
        ["k,label,caption\n1,A,a\n1,B,b\n1,A,c", {"where": "label == 'A'", "group_by": "k"}, "slides", [[{"caption": "a"}, {"caption": "c"}]]],
        [format!("label\n{}y", "x\n".repeat(10_001)), {"where": "label == 'y'"}, "label", ["y"]],
    ]));
}

#[test]
fn nested_keys_of_json_are_reached() {
    let rows = r#"{"item": {"Name": "A", "tags": ["x", "y"]}, "cents": "150", "parts": [{"caption": "p", "n": 2}, {"caption": "q", "n": 10}]}
        {"item": {"Name": "B", "tags": "solo"}, "cents": 200, "parts": []}"#;
    assert_values(&json!([
        [r#"{"Slides": [{"caption": "a"}]}"#, {"amount": "{{ slides|length }}"}, "slides", [[{"caption": "a"}]]],
        [rows, {"label": "item.name"}, "label", ["A", "B"]],
        [rows, {"label": "item.tags[0]"}, "label", ["x", "solo"]],
        [rows, {"label": "{{ item.tags|join('+') }}"}, "label", ["x+y", "solo"]],
        [rows, {"amount": "{{ cents / 100 + parts|sum(attribute='n') }}"}, "amount", [13.5, 2]],
        [rows, {"slides.1.caption": "item.tags.1"}, "slides", [[{"caption": "y"}], []]],
        [rows, {"slides": "{{ parts[1:] }}", "where": "'y' in item.tags"}, "slides", [[{"caption": "q"}]]],
    ]));
    let found = read(rows, &json!({"label": "item.nane"})).unwrap_err();
    assert!(
        found[0].message.starts_with("unknown key \"nane\""),
        "{found:?}"
    );
}

#[test]
fn an_unreadable_cell_makes_its_row_invalid_and_never_excludes_it() {
    let rows = "label,a\nw,1\nx,many\ny,#N/A\nz,1,shifted\nv,\nu,9";
    let reading = read(rows, &json!({"where": "a > 5"})).unwrap();
    assert_eq!((reading.excluded, reading.parsed.rows.len()), (1, 5));
    let found = reading.invalid.first_violations();
    let reasons = [
        "file row 3: where: {{ a > 5 }}: \"many\" is not a number",
        "spreadsheet formula",
        "more cells",
        "the column \"a\" is empty",
    ];
    assert_eq!(found.len(), reasons.len());
    for (index, reason) in reasons.into_iter().enumerate() {
        assert!(
            found[index].message.contains(reason) && found[index].path == format!("rows[{index}]"),
            "{found:?}"
        );
    }
    for rows in [
        "k,a\n1,2\n2,2\n1,x\n,2",
        "{\"k\":1,\"a\":2}\n{\"k\":2,\"a\":2}\n{\"k\":1,\"a\":\"x\"}\n{\"a\":2}",
    ] {
        let reading = read(rows, &json!({"group_by": "k", "caption": "{{ a * 2 }}"})).unwrap();
        assert!(reading.invalid.by_row().keys().eq(&[0, 2]), "{reading:?}");
        assert_eq!(
            reading.invalid.by_row()[&0][0].path,
            "rows[0].slides[1].caption"
        );
    }
}

#[test]
fn a_fault_of_the_options_or_the_file_is_one_error() {
    let large = format!("a\n{}", format!("{}\n", "x".repeat(100_000)).repeat(4));
    let cases = json!([
        ["a\n1\n2", {"label": "é {{ a + b }}"}, "columns.label", "at character 10: unknown column \"b\"; the table has \"a\""],
        ["a\n1\n2", {"label": "{{ a * / 2 }}"}, "columns.label", "at character 8: invalid Jinja"],
        ["a\n1\n2", {"label": "{{ a"}, "columns.label", "no closing"],
        ["a\n1\n2", {"label": "a / 2"}, "columns.label", "needs {{ }}"],
        ["a\n1\n2", {"label": "{{ a|split }}"}, "columns.label", "not a list"],
        ["label\n1\n2", {"where": "label = 1"}, "where", "at character 7"],
        ["label\n1\n2", {"where": "label > 2"}, "where", "none of the 2 rows"],
        ["label\n1\n\"2\n3", {"where": "label == '1'"}, "rows[1]", "no closing quote"],
        ["a\n1", {"label": "{{a}}".repeat(501)}, "columns.label", "500 expressions"],
        ["a\n1", {"label": "{{a}}".repeat(4000)}, "columns.label", "16384 bytes"],
        [large, {"label": "{{a}}".repeat(100)}, "columns.label", "32 MiB"],
    ]);
    for (rows, options, path, message) in
        serde_json::from_value::<Vec<(String, Value, String, String)>>(cases).unwrap()
    {
        let found = read(&rows, &options).unwrap_err();
        assert!(
            found.len() == 1 && found[0].path == path && found[0].message.contains(&message),
            "{options}: {found:?}"
        );
    }
}

#[test]
fn gaps_and_doubtful_numbers_warn_and_read_columns_do_not() {
    let cases = json!([
        ["a,b\n,x\n,y", {"label": "{{a}} beds"}, "file row 2 and 1 more: an empty cell"],
        ["a,b\n,x", {"label": "{{ a ~ ' beds' if a }} {{b}}"}, null],
        ["a\n\"1,299\"", {"amount": "{{ a * 2 }}"}, "is ambiguous"],
        ["Total amount\n5", {"label": "{{ total_amount }}"}, null],
        ["{\"total amount\": 5}", {"label": "total amount"}, null],
    ]);
    for case in cases.as_array().unwrap() {
        let warnings = read(case[0].as_str().unwrap(), &case[1])
            .unwrap()
            .parsed
            .warnings;
        assert_eq!(
            warnings.len(),
            usize::from(case[2].is_string()),
            "{case}: {warnings:?}"
        );
        assert!(
            warnings
                .iter()
                .all(|one| one.message.contains(case[2].as_str().unwrap())),
            "{warnings:?}"
        );
    }
}

#[test]
fn a_list_takes_the_same_options() {
    let row = |symbol, year, cents| json!({"symbol": symbol, "Date": year, "cents": cents});
    for mut days in [
        json!({"csv": "symbol,Date,cents\nA,2024,200\nB,2024,900\nA,2025,300\nDownloaded from example.com today"}),
        json!({"rows": [row("A", "2024", 200), row("B", "2024", 900), row("A", "2025", 300)]}),
    ] {
        days["columns"] = json!({"price": "{{ cents / 100 }}"});
        days["where"] = json!("symbol != 'B'");
        let mut values = json!({"title": "T", "days": days});
        assert!(shown("market-update", &values).starts_with("|T|3.00|+50.0%|2024|2025|"));
        values["days"]["where"] = json!("ticker");
        assert_violation(
            expand(&template("market-update"), &values),
            "values.days.where",
            "unknown column",
        );
    }
    let days = json!({"csv": format!("date,price\n{}", "2024,1\n".repeat(2000)), "where": "range(1000)|length"});
    let outcome = expand(
        &template("market-update"),
        &json!({"title": "T", "days": days}),
    );
    assert_violation(outcome, "values.days.where", "1000000 fuel");
}
