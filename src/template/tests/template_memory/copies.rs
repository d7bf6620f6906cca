//! Options of a table that copy a text for each cell or column.

use framelane_composition::{Dialect, ViolationCode};
use framelane_template::{Reading, Row, RowOptions, RowSource, Template, Values};
use serde_json::{Value, json};

use super::bounded;

/// Ends a note in a workbook's annotated CSV.
const END: char = '\u{fdd4}';

fn read(variables: &Value, csv: &str, options: &RowOptions) -> Reading<Vec<Row>> {
    let template = Template::new(json!({"variables": variables}), Dialect::Native).unwrap();
    let source = RowSource::Text(csv.as_bytes(), None);
    let read = || Reading::of(source, &template, &Values::new(), options);
    bounded("reading the table", read).unwrap()
}

#[test]
fn the_urls_of_files_count_against_each_row() {
    const FIELDS: [&str; 5] = ["a", "b", "c", "d", "e"];
    const ITEMS: usize = 10_000;
    let fields = Value::from_iter(FIELDS.map(|name| (name, json!({"type": "url"}))));
    let variables = json!({"l": {"type": "list", "max_items": ITEMS, "fields": fields}});
    let header = (1..=ITEMS).flat_map(|item| FIELDS.map(|name| format!("l.{item}.{name}")));
    let mut csv = Vec::from_iter(header).join(",");
    // A value and a cell of 4 KiB each: 4,096 of them fill the 32 MiB.
    for cells in [50_000, 4096, 4097, 1] {
        csv += &format!("\n{}", vec!["f"; cells].join(","));
    }
    let url = format!("{:x<4096}", "https://a.example/");
    let mut options = RowOptions::default();
    options.files.insert("f".to_owned(), url.clone());
    let reading = read(&variables, &csv, &options);
    let invalid = reading.invalid.by_row();
    assert_eq!(Vec::from_iter(invalid.keys()), [&0, &2]);
    let violation = &invalid[&0][0];
    assert_eq!(violation.path, "rows[0].l");
    assert_eq!(violation.code, ViolationCode::LimitExceeded);
    assert!(violation.message.contains("32 MiB"), "{violation:?}");
    assert_eq!(reading.parsed.rows[1].values["l"][818]["e"], url);
    assert_eq!(reading.parsed.rows[3].values["l"], json!([{"a": url}]));
}

#[test]
fn the_computed_columns_of_a_workbook_take_their_row_one_at_a_time() {
    let names = Vec::from_iter((0..100).map(|index| format!("v{index}")));
    let declared = names.iter().map(|name| (name, json!({"type": "url"})));
    let columns = names
        .iter()
        .map(|name| (name.clone(), "{{ site }}".to_owned()));
    let options = RowOptions::new(None, columns.collect());
    // Annotated CSV, whose first cell has a link.
    let note = "x".repeat(2 << 20);
    let csv = format!("sep=,{END}1\nsite,note\nlhttps://a.example/{END}Shop,{note}\n");
    let reading = read(&Value::from_iter(declared), &csv, &options);
    let rows = reading.all_valid().unwrap().rows;
    assert_eq!(rows[0].values["v99"], "https://a.example/");
}
