//! `order_by`, `limit` and the list filters, which share one order.

use framelane_composition::{Dialect, Violation};
use serde_json::{Value, json};

use super::tests::{assert_violation, expand};
use super::{Reading, Row, RowOptions, RowSource, Template, Values};

/// A table whose cells are between `|`, as CSV and as JSON Lines.
fn formats(lines: &[&str]) -> [String; 2] {
    let object =
        |line: &&str| Value::from_iter(lines[0].split('|').zip(line.split('|'))).to_string();
    let objects = Vec::from_iter(lines[1..].iter().map(object));
    [format!("sep=|\n{}", lines.join("\n")), objects.join("\n")]
}

/// The values of each row of a batch.
fn read(variables: &Value, rows: &str, options: &RowOptions) -> Result<Vec<Value>, Vec<Violation>> {
    let request = json!({"locale": "de", "variables": variables});
    let template = Template::new(request, Dialect::Native).unwrap();
    let source = RowSource::Text(rows.as_bytes(), None);
    let reading = Reading::<Vec<Row>>::of(source, &template, &Values::new(), options)?;
    let rows = reading.all_valid()?.rows.into_iter();
    Ok(rows.map(|row| row.values.into()).collect())
}

fn ordered(order_by: &str, limit: Option<usize>) -> RowOptions {
    RowOptions {
        order_by: Some(order_by.to_owned()),
        limit,
        ..RowOptions::default()
    }
}

fn names(rows: &[Value]) -> String {
    Vec::from_iter(rows.iter().filter_map(|row| row["name"].as_str())).join(";")
}

/// The result of `source`, in which `all` is the list of `cells`.
fn filtered(cells: &[&str], source: &str) -> Result<Value, Vec<Violation>> {
    let request = json!({"locale": "de", "let": {"all": "rows|map(attribute='name')"},
        "variables": {"rows": {"type": "list", "fields": {"name": {"type": "text"}}}},
        "elements": [{"type": "text", "duration": 1, "text": format!("{{{{ {source} }}}}")}]});
    let rows = Value::from_iter(cells.iter().map(|cell| json!({"name": cell})));
    Ok(expand(&request, &json!({"rows": rows}))?["elements"][0]["text"].take())
}

#[test]
fn cells_of_one_kind_rank_by_value_everywhere() {
    let variables = json!({"name": {"type": "text"}});
    for ascending in [
        "48:05;59:30;1:02:10",
        "58.3;1:02.4;10:00",
        "-5;950;$1,200.50;3400000",
        "9%;10%",
        "January;Feb;March;april;Sept.;DEC",
        "Januar;März;Mai;Okt",
        "Nov 2025;Jan 2026;February 2026",
        "2025;2026-02;2026-10-01",
        "9/30/2026;10/15/2026",
        "1/2/2026;1/10/2026",
        "2026-03-05T23:00+09:00;2026-03-05T15:00Z;2026-03-05 11:00 EST",
        "9:30 AM;11:00 AM;1:00 PM",
        // These are text.
        "12 Angry Men;2001: A Space Odyssey;300;Alien",
        "2025-Q4;2026-Q1;2026-Q2",
        "2010-11;2011-12;2012-13",
        "12A;3B;4C",
        "April;June;May;Zoe",
    ] {
        let mut cells = Vec::from_iter(ascending.split(';'));
        let extremes = format!("{};{}", cells[0], cells[cells.len() - 1]);
        cells.rotate_left(1);
        for rows in formats(&[&["name"], &cells[..]].concat()) {
            let rows = read(&variables, &rows, &ordered("name", None)).expect(ascending);
            assert_eq!(names(&rows), ascending);
        }
        assert_eq!(filtered(&cells, "all|sort|join(';')"), Ok(json!(ascending)));
        assert_eq!(
            filtered(&cells, "all|min ~ ';' ~ all|max"),
            Ok(json!(extremes))
        );
    }
}

#[test]
fn cells_without_a_known_order_are_an_error_everywhere() {
    let variables = json!({"name": {"type": "text"}});
    for (cells, cause) in [
        ("950;3.4M", "quantities such as \"3.4M\""),
        ("950;1200;3.4M", "but \"3.4M\""),
        ("9 km;10 km", "quantities"),
        ("$3.4M;$950k", "quantities"),
        ("1h 20m;45m", "quantities"),
        ("Jan-26;Feb-26", "quantities"),
        ("59:30;48:05;DNF", "but \"DNF\""),
        ("Jan 2026;Feb 2026;later", "but \"later\""),
        ("9:30 AM;1:00 PM;noon", "but \"noon\""),
        ("Jan;Feb;Mar;Apr;Rest", "but \"Rest\""),
        ("2026-01-02;2026-01-01;TBD", "'TBD'"),
        ("1/2/2026;2/1/2026", "ambiguous"),
        ("2026-07-01 14:30 BST;2026-07-01 14:00 UTC", "several zones"),
    ] {
        let cells = Vec::from_iter(cells.split(';'));
        for rows in formats(&[&["name"], &cells[..]].concat()) {
            assert_violation(
                read(&variables, &rows, &ordered("name", None)),
                "order_by",
                cause,
            );
            let as_text = read(&variables, &rows, &ordered("'#' ~ name", None));
            assert_eq!(as_text.unwrap().len(), cells.len());
        }
        for source in ["all|sort|first", "all|max"] {
            assert_violation(filtered(&cells, source), "elements[0].text", cause);
        }
        filtered(&cells, "all|sort(case_sensitive=true)|first").unwrap();
    }
    let groups = "rows|groupby('name')|map(attribute='grouper')|join(';')";
    assert_eq!(
        filtered(&["9 km", "10 km"], groups),
        Ok(json!("10 km;9 km"))
    );
    assert_violation(
        filtered(&["1/2/2026", "2/1/2026"], "all[0] < all[1]"),
        "elements[0].text",
        "ambiguous",
    );
}

#[test]
fn a_row_ranks_by_its_variables_and_by_several_keys() {
    let variables = json!({"name": {"type": "text"}, "time": {"type": "duration"}, "day": {"type": "date", "order": "dmy"}});
    let lines = [
        "name|time|day|Men's points|City, State",
        "Ana|1:02:10|1/2/2026|9|b",
        "Bo|59:30|2/1/2026|10|b",
        "Cy|48:05|3/1/2026|9|a",
        "Di|50:00|1/3/2026|N/A|c",
    ];
    for rows in formats(&lines) {
        for (order_by, limit, expected) in [
            ("time", Some(1), "Cy"),
            ("day", None, "Bo;Cy;Ana;Di"),
            ("Men's points desc, time", None, "Bo;Cy;Ana;Di"),
            ("Men's points, name desc", Some(3), "Cy;Ana;Bo"),
            ("City, State desc", None, "Di;Ana;Bo;Cy"),
            ("City, State, time asc", None, "Cy;Bo;Ana;Di"),
            (
                "name|truncate(3, true, '')|length desc,name desc",
                None,
                "Ana;Di;Cy;Bo",
            ),
        ] {
            let found = read(&variables, &rows, &ordered(order_by, limit)).expect(order_by);
            assert_eq!(names(&found), expected, "{order_by}");
        }
        for (order_by, cause) in [("name, speed", "speed"), (&["name"; 9].join(","), "8 keys")] {
            assert_violation(
                read(&variables, &rows, &ordered(order_by, None)),
                "order_by",
                cause,
            );
        }
    }
}

#[test]
fn a_limit_counts_groups_whose_keys_may_differ_in_spaces_and_form() {
    let variables = json!({"name": {"type": "text"}, "sales": {"type": "list", "fields": {"n": {"type": "number"}}}});
    let lines = [
        "name|n",
        "Peru|5",
        "Zoé|9",
        "Canada|7",
        "Canada |1",
        "Zoe\u{301}|2",
    ];
    for rows in formats(&lines) {
        let mut options = ordered("n desc", Some(2));
        options.group_by = Some("name".to_owned());
        let groups = read(&variables, &rows, &options).unwrap();
        assert_eq!(names(&groups), "Zoé;Canada");
        assert!(
            groups
                .iter()
                .all(|group| group["sales"].as_array().unwrap().len() == 2)
        );
    }
}

#[test]
fn list_filters_join_keys_that_differ_in_spaces_and_form() {
    let rows = [
        ("Canada ", 1),
        ("Zoé", 2),
        ("Canada", 4),
        (" Zoe\u{301}", 8),
    ];
    let values = json!({"rows": rows.map(|(name, n)| json!({"name": name, "n": n}))});
    for (source, expected) in [
        (
            "rows|groupby('name')|map(attribute='grouper')|join(';')",
            "Canada;Zoé",
        ),
        ("rows|groupby('name', true)|join(';', 'length')", "2;2"),
        ("rows|sum_by('name', 'n')|join(';', 'n')", "5;10"),
        ("rows|unique(attribute='name')|join(';', 'n')", "1;2"),
    ] {
        let fields = json!({"name": {"type": "text"}, "n": {"type": "number"}});
        let request = json!({"variables": {"rows": {"type": "list", "fields": fields}},
            "elements": [{"type": "text", "duration": 1, "text": format!("{{{{ {source} }}}}")}]});
        assert_eq!(
            expand(&request, &values).unwrap()["elements"][0]["text"],
            expected
        );
    }
}
