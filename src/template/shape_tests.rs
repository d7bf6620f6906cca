//! Data in the shapes that exports and APIs have.

use framelane_composition::{Dialect, Violation};
use serde_json::{Value, json};

use super::built_in_tests::{shown, template};
use super::list_tests::expansion;
use super::{Reading, Row, RowOptions, RowSource, Template, Values};

fn shop() -> Template {
    let optional = |kind| json!({"type": kind, "default": null});
    let variables = json!({"name": optional("text"), "price": optional("number"), "label": optional("text"),
        "brand_color": optional("color"), "logo": optional("url"),
        "photos": {"type": "list", "default": [], "fields": {"url": {"type": "url"}, "caption": optional("text")}}});
    let text = "{{name}} {{label}} {{ price|currency('USD') if price }}";
    let request = json!({"variables": variables, "elements": [{"type": "text", "text": text, "duration": 1}]});
    Template::new(request, Dialect::Native).unwrap()
}

/// `options` has the entries of `columns`, and may have the other options.
fn read(rows: &str, options: &Value) -> Result<Reading<Vec<Row>>, Vec<Violation>> {
    let mut options = RowOptions::new(None, serde_json::from_value(options.clone()).unwrap());
    options.condition = options.columns.remove("where");
    options.order_by = options.columns.remove("order_by");
    options.limit = options
        .columns
        .remove("limit")
        .map(|count| count.parse().unwrap());
    Reading::of(
        RowSource::Text(rows.as_bytes(), None),
        &shop(),
        &Values::new(),
        &options,
    )
}

/// The code and message of each warning.
fn warnings(rows: &str, options: &Value) -> String {
    let found = read(rows, options).unwrap().parsed.warnings;
    found
        .iter()
        .map(|one| format!("[{}] {}\n", one.code, one.message))
        .collect::<Vec<_>>()
        .concat()
}

#[test]
fn a_computed_column_keeps_the_currency_check() {
    for (cost, columns, warns) in [
        (
            "€1200",
            json!({"label": "{{ (cost * 2)|currency('USD', 0) }}"}),
            true,
        ),
        ("€1200", json!({"label": "${{ row['cost'] * 2 }}"}), true),
        ("€1200", json!({"price": "{{ cost * 0.9 }}"}), true),
        (
            "€1200",
            json!({"label": "{{ cost|currency('EUR') }}"}),
            false,
        ),
        ("€1200", json!({"label": "from {{ cost }}"}), false),
        ("$1200", json!({"price": "{{ cost * 0.9 }}"}), false),
        ("12%", json!({"price": "{{ cost * 0.9 }}"}), false),
    ] {
        for rows in [
            format!("name,cost\nA,{cost}"),
            json!({"name": "A", "cost": cost}).to_string(),
        ] {
            let found = warnings(&rows, &columns);
            let has_own = found.starts_with("[unused_data]") && found.contains("another currency");
            assert_eq!(has_own, warns, "{rows} {columns}: {found}");
        }
    }
}

#[test]
fn where_reports_cells_that_differ_only_in_spaces_or_case() {
    let rows = "name,status\nA,Active\nB,Active \nC,active\nD,Sold";
    for (condition, expected) in [
        ("status == 'Active'", "row 3 and 1 more: a cell differs"),
        (
            "'Active' != row['status']",
            "row 3 and 1 more: a cell differs",
        ),
        ("status in ['Active', 'active']", "row 3: a cell differs"),
        ("status|trim|lower == 'active'", ""),
        ("status == 'Sold'", ""),
    ] {
        let found = warnings(rows, &json!({"where": condition}));
        assert!(
            found.contains(expected) && found.is_empty() == expected.is_empty(),
            "{condition}: {found}"
        );
    }
}

#[test]
fn a_null_operand_names_its_column() {
    let reading = read("name,Net,Tax\nA,5,", &json!({"price": "{{ net + tax }}"}));
    let message = &reading.and_then(Reading::all_valid).unwrap_err()[0].message;
    assert!(message.contains("the column \"Tax\" is empty"), "{message}");
}

#[test]
fn only_cells_that_fit_are_reported_as_unused() {
    for (column, cell, warns) in [
        ("brand", "Acme", false),
        ("brand", "#ff0000", true),
        ("link", "https://a.example/item/7", false),
        ("link", "https://a.example/7.png?w=9", true),
        ("link", "photo (1).jpg", true),
        ("link", "7 (https://a.example/7.png)", true),
        ("old price", "ask us", false),
        ("old price", "12", true),
    ] {
        let found = warnings(&format!("name,{column}\nA,{cell}"), &json!({}));
        assert_eq!(found.contains("unused_data"), warns, "{cell}: {found}");
    }
}

fn names(rows: &str, options: &Value) -> String {
    let rows = read(rows, options)
        .and_then(Reading::all_valid)
        .unwrap()
        .rows;
    rows.iter()
        .map(|row| row.values["name"].as_str().unwrap())
        .collect()
}

#[test]
fn of_two_tables_one_is_read() {
    let none = json!({});
    for (rows, expected, warns) in [
        (
            "Name,Exported\nReport,today\n\nid,Name\n1,A\n2,B",
            "AB",
            false,
        ),
        (
            "Name,Exported,\nReport,today,\n,,\nid,Name,Price\n1,A,5",
            "A",
            false,
        ),
        ("Name,Price\nA,1\nB,2\n\nName,Stock\nX,7", "AB", true),
        ("Name,Price\nA,1\nB,2\n\nRegion,Target\nN,5", "AB", true),
        ("Name,Price\nA,1\n\nB,2\nC,3", "ABC", false),
        ("Name,Option\n\nA,Label\n\nB,Label\n\nC,Label", "ABC", false),
    ] {
        assert_eq!(names(rows, &none), expected);
        assert_eq!(
            warnings(rows, &none).contains("another table"),
            warns,
            "{rows}"
        );
    }
}

#[test]
fn a_chart_warns_of_a_repeated_label_or_adds_it_up() {
    let csv = "label,value\nFrance,1.1\nChile,5\nfrance,2.2";
    let values = |sum| json!({"title": "T", "bars": {"csv": csv}, "sum": sum});
    let warnings = |sum| {
        expansion(template("chart"), &values(sum))
            .unwrap()
            .warnings()
            .to_vec()
    };
    assert!(warnings(false)[0].message.contains("the label France;"));
    assert_eq!(warnings(true), []);
    assert_eq!(shown("chart", &values(true)), "|T|France|3.3|Chile|5|");
}

/// The result is that of Jinja 3.1.
#[test]
fn groups_are_sorted_and_can_be_repeated() {
    let fields = json!({"city": {"type": "text"}, "n": {"type": "number"}});
    let text = json!({"type": "text", "duration": 1, "repeat": {"over": "rows|groupby('city')", "as": "group"},
        "text": "{{group.grouper}} {{ group.list|sum(attribute='n') }}"});
    let request =
        json!({"variables": {"rows": {"type": "list", "fields": fields}}, "elements": [text]});
    let values = json!({"rows": {"csv": "city,n\nRome,1\nOslo,2\nrome,4"}});
    let expanded = expansion(request, &values).unwrap();
    let elements = &expanded.json.value()["elements"];
    assert_eq!(
        [&elements[0]["text"], &elements[1]["text"]],
        ["Oslo 2", "Rome 5"]
    );
}

#[test]
fn rows_are_ordered_and_limited_after_where() {
    let cells = [
        ["A", "$9", "3/25/2026"],
        ["B", "", "12/1/2025"],
        ["C", "$1,200", "4/1/2026"],
        ["D", "$10", ""],
    ];
    let csv = cells.map(|[name, cost, day]| format!("\n{name},\"{cost}\",{day}"));
    let lines = cells
        .map(|[name, cost, day]| json!({"name": name, "Unit cost": cost, "day": day}).to_string());
    for rows in [
        format!("name,Unit cost,day{}", csv.concat()),
        lines.join("\n"),
    ] {
        for (options, expected) in [
            (json!({"order_by": "Unit cost"}), "ADCB"),
            (json!({"order_by": "unit_cost DESC", "limit": "2"}), "CD"),
            (json!({"order_by": "day desc"}), "CABD"),
            (
                json!({"order_by": "name|lower desc", "where": "name != 'D'", "limit": "1"}),
                "C",
            ),
            (json!({"limit": "3"}), "ABC"),
            // The rows beyond the limit cannot be invalid.
            (
                json!({"order_by": "Unit cost", "limit": "3", "price": "{{ unit_cost * 2 }}"}),
                "ADC",
            ),
        ] {
            assert_eq!(names(&rows, &options), expected, "{options}");
        }
    }
    for (rows, expected) in [
        ("name,n\nA,1\nB,2\nC,many", "\"many\""),
        ("name,n\nA,1/2/2026\nB,2/1/2026", "ambiguous"),
    ] {
        let error = &read(rows, &json!({"order_by": "n"})).unwrap_err()[0];
        assert!(
            error.path == "order_by" && error.message.contains(expected),
            "{error:?}"
        );
    }
}

#[test]
fn a_limit_applies_before_that_of_a_list() {
    let rows = Vec::from_iter((0..30_000).map(|n| format!("\nL{n},{n}")));
    let bars = json!({"csv": format!("label,value{}", rows.concat()), "order_by": "value desc", "limit": 2});
    assert_eq!(
        shown("chart", &json!({"title": "T", "bars": bars})),
        "|T|L29999|29,999|L29998|29,998|"
    );
}

#[test]
fn scalars_fill_a_list_with_one_required_field() {
    let expected = json!([{"url": "http://a/1"}, {"url": "http://a/2"}]);
    let split = json!({"photos": "{{ images|split(',') }}"});
    for (rows, options) in [
        ("name,images\nA,\"http://a/1, http://a/2,\"", &split),
        (r#"{"images": "http://a/1,http://a/2"}"#, &split),
        (r#"{"photos": ["http://a/1", "http://a/2"]}"#, &json!({})),
    ] {
        let mut values = read(rows, options)
            .and_then(Reading::all_valid)
            .unwrap()
            .rows
            .remove(0)
            .values;
        assert_eq!(shop().urls(&mut values).len(), 2, "{rows}");
        assert_eq!(values["photos"], expected, "{rows}");
    }
}

#[test]
fn the_table_of_a_list_may_be_an_array_of_scalars() {
    let values = json!({"photos": {"rows": ["http://a/1", "http://a/2"]}});
    let read = shop().read_tables(&[values.as_object().unwrap()], &mut Vec::new());
    let expected = json!([{"url": "http://a/1"}, {"url": "http://a/2"}]);
    assert_eq!(read.unwrap()["photos"], expected);
}

#[test]
fn a_list_takes_a_table_by_column() {
    let bars = json!({"rows": {"label": ["A", "B"], "value": [1, 2]}});
    assert_eq!(
        shown("chart", &json!({"title": "T", "bars": bars})),
        "|T|A|1|B|2|"
    );
}

#[test]
fn a_feed_or_a_workbook_in_place_of_csv_is_named() {
    for (rows, expected) in [
        ("<?xml version=\"1.0\"?><rss>", "convert a feed"),
        ("PK\u{3}\u{4}", "is a workbook"),
    ] {
        let message = &read(rows, &json!({})).unwrap_err()[0].message;
        assert!(message.contains(expected), "{message}");
    }
}
