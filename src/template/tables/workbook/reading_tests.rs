//! From a workbook to the values of a template.

use framelane_composition::{Dialect, Violation};
use serde_json::{Value, json};

use super::tests::{package, text};
use super::*;
use crate::{Reading, Row, RowOptions, RowSource, Template, Values};

const RELATIONSHIPS: &str = "http://schemas.openxmlformats.org/officeDocument/2006/relationships";

/// A workbook with one sheet.
#[derive(Default)]
struct Book {
    /// The ID and code of each style after the first.
    formats: Vec<(usize, String)>,
    rows: String,
    before_rows: &'static str,
    after_rows: &'static str,
    after_sheets: &'static str,
    /// The content of its table's part.
    table: &'static str,
    filtered_rows: Option<FilteredRows>,
}

impl Book {
    /// Cells are separated by `|`. One is XML, a number with an optional `~` and format, or else text. A row that starts
    /// with `-` is hidden.
    fn of(rows: &[&str]) -> Self {
        let mut book = Self::default();
        for row in rows {
            let visible = row.strip_prefix("- ").unwrap_or(row);
            let cells = String::from_iter(visible.split('|').map(|cell| book.cell(cell)));
            book.rows += &format!(r#"<row hidden="{}">{cells}</row>"#, visible != *row);
        }
        book
    }

    fn cell(&mut self, written: &str) -> String {
        let (value, code) = written.split_once('~').unwrap_or((written, "General"));
        let id = code.strip_prefix("id").and_then(|id| id.parse().ok());
        let code = quick_xml::escape::escape(code).into_owned();
        self.formats
            .push((id.unwrap_or(200 + self.formats.len()), code));
        let cell = match value {
            "" => "<c/>".to_owned(),
            _ if value.starts_with('<') => value.to_owned(),
            _ if value.parse::<f64>().is_ok() => format!("<c><v>{value}</v></c>"),
            _ => text(value),
        };
        cell.replacen("<c", &format!(r#"<c s="{}""#, self.formats.len()), 1)
    }

    fn convert(&self, annotated: bool) -> Result<String, String> {
        let link = |id: &str, kind: &str, target: &str| {
            format!(r#"<Relationship Id="{id}" Type="{RELATIONSHIPS}/{kind}" Target="{target}"/>"#)
        };
        let links = |links: &[String]| format!("<Relationships>{}</Relationships>", links.concat());
        let custom = self.formats.iter().filter(|(id, _)| *id >= 200);
        let codes = String::from_iter(
            custom.map(|(id, code)| format!(r#"<numFmt numFmtId="{id}" formatCode="{code}"/>"#)),
        );
        let styles = String::from_iter(
            self.formats
                .iter()
                .map(|(id, _)| format!(r#"<xf numFmtId="{id}"/>"#)),
        );
        let Self {
            rows,
            before_rows,
            after_rows,
            after_sheets,
            ..
        } = self;
        let parts = [
            (
                "_rels/.rels",
                links(&[link("a", "officeDocument", "xl/workbook.xml")]),
            ),
            (
                "xl/workbook.xml",
                format!(
                    r#"<workbook xmlns:r="{RELATIONSHIPS}"><sheets><sheet name="A" r:id="a"/></sheets>{after_sheets}</workbook>"#
                ),
            ),
            (
                "xl/_rels/workbook.xml.rels",
                links(&[link("a", "worksheet", "/xl/worksheets/A.xml")]),
            ),
            (
                "xl/styles.xml",
                format!(
                    r#"<styleSheet><numFmts>{codes}</numFmts><cellXfs><xf numFmtId="0"/>{styles}</cellXfs></styleSheet>"#
                ),
            ),
            (
                "xl/worksheets/A.xml",
                format!(
                    "<worksheet>{before_rows}<sheetData>{rows}</sheetData>{after_rows}</worksheet>"
                ),
            ),
            (
                "xl/worksheets/_rels/A.xml.rels",
                links(&[
                    link("web", "hyperlink", "https://example.com/a.jpg?w=1&amp;h=2"),
                    link("file", "hyperlink", r"photos\my%20dog.jpg"),
                    link("table", "table", "../tables/a.xml"),
                ]),
            ),
            ("xl/tables/a.xml", format!("<table>{}</table>", self.table)),
        ];
        let file = package(
            parts
                .map(|(name, content)| (name.to_owned(), content))
                .into(),
        );
        let options = SheetOptions {
            sheet: None,
            filtered_rows: self.filtered_rows,
            annotated,
        };
        let csv = workbook_to_csv(&file, &options, &|name| name == "local.jpg");
        csv.map(|csv| csv.text).map_err(|error| error.to_string())
    }

    fn read(&self, template: &Template, options: &RowOptions) -> Result<Value, String> {
        read(&self.convert(true)?, template, options)
    }
}

/// The values of each row. A workbook leaves no doubt, so a warning fails the test.
fn read(csv: &str, template: &Template, options: &RowOptions) -> Result<Value, String> {
    let source = RowSource::Text(csv.as_bytes(), None);
    let reading = Reading::<Vec<Row>>::of(source, template, &Values::new(), options);
    let message = |violations: Vec<Violation>| violations[0].message.clone();
    let parsed = reading.and_then(Reading::all_valid).map_err(message)?;
    let doubts = parsed
        .warnings
        .iter()
        .filter(|one| one.message.contains("is read"));
    assert_eq!(doubts.count(), 0, "{:?}", parsed.warnings);
    Ok(parsed
        .rows
        .into_iter()
        .map(|row| Value::Object(row.values))
        .collect())
}

/// It has optional variables of these types, and draws `text`.
fn template(types: &Value, text: &str, locale: &str) -> Template {
    let types = types.as_object().unwrap().iter();
    let variables =
        Value::from_iter(types.map(|(name, kind)| (name, json!({"type": kind, "default": null}))));
    let request = json!({"variables": variables, "locale": locale, "elements": [{"type": "text", "text": text, "duration": 1}]});
    Template::new(request, Dialect::Native).unwrap()
}

fn column(rows: Result<Value, String>, name: &str) -> Value {
    let rows = rows.unwrap();
    rows.as_array()
        .unwrap()
        .iter()
        .map(|row| row[name].clone())
        .collect()
}

fn shown(cell: &str, locale: &str) -> Value {
    let template = template(&json!({"a": "text"}), "{{a}}", locale);
    let rows = Book::of(&["a|b", &format!("{cell}|x")]).read(&template, &RowOptions::default());
    column(rows, "a")[0].take()
}

#[test]
fn a_drawn_text_is_what_libreoffice_shows() {
    let mut differences = Vec::new();
    for line in include_str!("shown.tsv")
        .lines()
        .filter(|line| !line.starts_with('#'))
    {
        let [value, code, english, german] = line.split('\t').collect::<Vec<_>>()[..] else {
            panic!("{line}");
        };
        for (locale, expected) in [("en-US", english), ("de-DE", german)] {
            let found = shown(&format!("{value}~{code}"), locale);
            differences.extend((found != expected && expected != "?").then_some((line, found)));
        }
    }
    assert!(differences.is_empty(), "{differences:#?}");
}

#[test]
fn a_text_keeps_digits_signs_and_iso_dates_that_a_sheet_may_not_show() {
    for (cell, expected) in [
        ("4006381333931", json!("4006381333931")),
        ("0.123456789012345", json!("0.123456789012345")),
        ("0.30000000000000004", json!("0.3")),
        ("46086~id14", json!("2026-03-05")),
        ("46086.8125~id22", json!("2026-03-05T19:30:00")),
        ("46086~id31", json!("2026-03-05")),
        ("46086~id15", json!("5-Mar-26")),
        ("0.0153969907407407~id47", json!("22:10.3")),
        (r#"46086~[$-411]ggge"年"m"月"d"日""#, json!("2026-03-05")),
        (
            r#"<c t="d"><v>2026-03-05T00:00:00</v></c>~d mmm"#,
            json!("5 Mar"),
        ),
        ("-5~0;[Red]0", json!("-5")),
        (r#"-12~[>=1000000]0,,"M";[>=1000]0,"K";0"#, json!("-12")),
        ("-0.001~0.00", json!("0.00")),
        ("17420.499999999996~#,##0", json!("17,421")),
        ("0.285~0%", json!("29%")),
        ("1e20~#,##0", json!("100000000000000000000")),
        ("0~0;-0;;@", Value::Null),
        (
            r#"<c><f>24.99*0.8</f><v>19.992</v></c>~"$"0.00"#,
            json!("$19.99"),
        ),
        ("a\u{fdd4}b\u{fdd0}", json!("a\u{fffd}b\u{fdd0}")),
    ] {
        assert_eq!(shown(cell, "en"), expected, "{cell}");
    }
}

#[test]
fn what_calculates_gets_the_value() {
    let (price, day) = (r#"19.992~"$"0.00"#, "46086~mmmm d");
    for (cell, kind, text, expected) in [
        (price, "number", "{{a}}", json!(19.992)),
        (
            r#"1500000~"$"0.0,,"M""#,
            "number",
            "{{a}}",
            json!(1_500_000),
        ),
        (day, "date", "{{a}}", json!("2026-03-05")),
        (
            "0.0430555555555556~[mm]:ss",
            "duration",
            "{{a}}",
            json!("01:02:00"),
        ),
        (day, "text", "{{ a|date('long') }}", json!("2026-03-05")),
        (
            day,
            "text",
            "{{a}} {{ a|date('EEEE') }}",
            json!("2026-03-05"),
        ),
        (day, "text", "{{ a|split('-')|first }}", json!("2026-03-05")),
        (day, "text", "{{ a|upper if a }}", json!("March 5")),
        (price, "text", "{{ (a or '') ~ ' each' }}", json!("$19.99")),
    ] {
        let template = template(&json!({"a": kind}), text, "en");
        let rows = Book::of(&["a", cell]).read(&template, &RowOptions::default());
        assert_eq!(column(rows, "a")[0], expected, "{cell} in {text}");
    }
}

#[test]
fn options_select_by_values_and_computed_columns_draw_texts() {
    let book = Book::of(&[
        "day|Sale price|n",
        r#"46113~mmmm d|1500000~"$"0.0,,"M"|1"#,
        r#"46086~mmmm d|950~"$"0|2"#,
        r#"46054~mmmm d|19.992~"$"0.00|3"#,
    ]);
    let template = template(&json!({"day": "text", "a": "text"}), "{{day}}{{a}}", "en");
    let options = |order: &str, condition: &str, computed: &str| RowOptions {
        order_by: Some(order.to_owned()),
        condition: Some(condition.to_owned()),
        ..RowOptions::new(None, [("a".to_owned(), computed.to_owned())].into())
    };
    let by_day = options("day", "sale_price > 19.991", "{{ row['Sale price'] }} each");
    assert_eq!(
        column(book.read(&template, &by_day), "a"),
        json!(["$19.99 each", "$950 each", "$1.5M each"])
    );
    let by_price = options(
        "sale_price desc",
        "day >= '2026-03'",
        "{{ sale_price * 2 }} on {{day}}",
    );
    assert_eq!(
        column(book.read(&template, &by_price), "a"),
        json!(["3000000 on April 1", "1900 on March 5"])
    );
}

#[test]
fn a_stored_number_is_never_ambiguous() {
    let book = Book::of(&["a", "1.125", "2,5", "1,250"]);
    let template = template(&json!({"a": "number", "b": "number"}), "{{a}}", "de");
    let options = RowOptions {
        order_by: Some("a".to_owned()),
        ..RowOptions::new(None, [("b".to_owned(), "{{ a * 2 }}".to_owned())].into())
    };
    assert_eq!(
        column(book.read(&template, &options), "a"),
        json!([1.125, 1.25, 2.5])
    );
    assert_eq!(column(book.read(&template, &options), "b")[0], 2.25);
    let alone = Book::of(&["a", "1.125"]).read(&template, &options);
    assert_eq!(column(alone, "a"), json!([1.125]));
}

#[test]
fn a_row_may_choose_the_locale_and_the_manifest_keeps_its_texts() {
    let template = template(
        &json!({"a": "text", "tag": "text", "n": "number"}),
        "{{a}}",
        "{{tag}}",
    );
    let book = Book::of(&[
        "a|tag|n",
        r#"1234.5~#,##0.00|de|19.9~"$"0.00"#,
        "1234.5~#,##0.00|en|19.992~0.00",
    ]);
    let csv = book.convert(true).unwrap();
    let (table, _) = crate::tests::read_table(csv.as_bytes(), &template).unwrap();
    assert_eq!(
        json!(Vec::from_iter(table.rows.iter().map(|row| &row.csv))),
        json!([
            [2, ["1.234,50", "de", "$19.90"]],
            [3, ["1,234.50", "en", "19.992"]]
        ])
    );
}

#[test]
fn a_list_reads_the_first_version_of_annotated_csv() {
    let stored = "sep=,\u{fdd4}1\nlabel,value,photo\n\
        n\u{fdd2}LLLL:Mar\u{fdd2} 2026\u{fdd4}2026-03-05,n1\u{fdd0}1\u{fdd4}1.125,lhttps://example.com/a.jpg\u{fdd4}Photo\n\
        x\u{fdd4}-,,\ntDr. Bo\u{fdd4}Bo,\"2,5\",\n";
    let words = stored.split(',').flat_map(values_and_links);
    assert_eq!(
        words
            .filter(|word| *word == "https://example.com/a.jpg")
            .count(),
        1
    );
    let fields = json!({"label": {"type": "text"}, "value": {"type": "number"}, "photo": {"type": "url", "default": null}});
    let request = json!({"locale": "de", "variables": {"bars": {"type": "list", "fields": fields}}, "elements": [
        {"type": "text", "repeat": {"over": "bars", "as": "bar"}, "let": {"name": "bar.label"}, "text": "{{name}}", "duration": 1}]});
    let template = Template::new(request, Dialect::Native).unwrap();
    let items = |csv: &str| {
        let values = json!({"bars": {"csv": csv}});
        template.read_tables(&[values.as_object().unwrap()], &mut Vec::new())
    };
    assert_eq!(
        items(stored).unwrap()["bars"],
        json!([{"label": "März 2026", "value": 1.125, "photo": "https://example.com/a.jpg"}, {"label": "Dr. Bo", "value": 2.5}])
    );
    assert!(
        items(&stored.replacen('1', "2", 1)).unwrap_err()[0]
            .message
            .contains("another version")
    );
}

#[test]
fn a_merged_cell_fills_the_rows_below_it_that_have_values() {
    let book = Book {
        after_rows: r#"<mergeCells><mergeCell ref="B2:C4"/><mergeCell ref="A6:A9"/></mergeCells>"#,
        ..Book::of(&[
            "a|b|c",
            "Ana|5~0.0|",
            "Bo||",
            "||",
            "Cy||",
            "Di|1|",
            "covered||",
            "|2|",
        ])
    };
    assert_eq!(
        book.convert(false).unwrap(),
        "a,b,c\nAna,5,\nBo,5,\n\nCy,,\nDi,1,\n\nDi,2,\n"
    );
    let template = template(&json!({"a": "text", "b": "text"}), "{{b}}", "en");
    let rows = book.read(&template, &RowOptions::default());
    assert_eq!(column(rows, "b"), json!(["5.0", "5.0", null, "1", "2"]));
    let two_levels = Book {
        after_rows: r#"<mergeCells><mergeCell ref="A1:A2"/><mergeCell ref="B1:C1"/></mergeCells>"#,
        ..Book::of(&["a|Contact||b", "|Phone|Mail|", "Ana|||"])
    };
    assert_eq!(
        column(two_levels.read(&template, &RowOptions::default()), "a"),
        json!(["Ana"])
    );
}

#[test]
fn rows_that_a_filter_hides_need_a_decision() {
    const FILTER: &str = r#"<autoFilter ref="A1:A4"><filterColumn colId="0"><filters><filter val="Ana"/></filters></filterColumn></autoFilter>"#;
    const VIEW: &str = r#"<customSheetViews><customSheetView><autoFilter ref="A1:A4"><filterColumn><top10/></filterColumn></autoFilter></customSheetView></customSheetViews>"#;
    let all = Ok(json!(["Ana", "Bo", "Cy", "Di"]));
    let undecided = Err("the sheet's filter hides 1 row(s), the first of them row 3; set filtered_rows (--filtered-rows in the CLI) to skip or read".to_owned());
    for (after_rows, table, filtered_rows, expected) in [
        (FILTER, "", None, &undecided),
        ("", FILTER, None, &undecided),
        (
            FILTER,
            "",
            Some(FilteredRows::Skip),
            &Ok(json!(["Ana", "Cy", "Di"])),
        ),
        (FILTER, "", Some(FilteredRows::Read), &all),
        (
            r#"<autoFilter ref="A1:A4"><filterColumn colId="0" hiddenButton="1"/></autoFilter>"#,
            "",
            None,
            &all,
        ),
        (VIEW, "", None, &all),
        ("", "", Some(FilteredRows::Skip), &all),
    ] {
        let book = Book {
            after_rows,
            table,
            filtered_rows,
            ..Book::of(&["a", "Ana", "- Bo", "Cy", "- Di"])
        };
        let rows = book.read(
            &template(&json!({"a": "text"}), "{{a}}", "en"),
            &RowOptions::default(),
        );
        assert_eq!(
            &rows.map(|rows| column(Ok(rows), "a")),
            expected,
            "{after_rows}{table}"
        );
    }
}

#[test]
fn an_uncalculated_formula_is_an_error_in_a_column_that_is_read() {
    const ON_LOAD: &str = r#"<calcPr fullCalcOnLoad="1"/>"#;
    let (zero, five) = ("<c><f>1-1</f><v>0</v></c>", "<c><f>2+3</f><v>5</v></c>");
    for (cells, after_sheets, problem) in [
        ([zero, zero], ON_LOAD, Some("B2 was never calculated")),
        (["7", zero], ON_LOAD, Some("B3 was never calculated")),
        (
            [five, "<c><f>2+3</f><v/></c>"],
            "",
            Some("B3 has no stored result"),
        ),
        ([five, r#"<c t="str"><f>""</f><v></v></c>"#], ON_LOAD, None),
        ([zero, five], ON_LOAD, None),
        ([zero, zero], "", None),
        (["0", "0"], ON_LOAD, None),
    ] {
        let book = Book {
            after_sheets,
            ..Book::of(&[
                "a|b",
                &format!("Ana|{}", cells[0]),
                &format!("Bo|{}", cells[1]),
            ])
        };
        let names = template(&json!({"a": "text"}), "{{a}}", "en");
        let prices = template(&json!({"a": "text", "b": "number"}), "{{b}}", "en");
        let selecting = RowOptions {
            condition: Some("a or b".to_owned()),
            ..RowOptions::default()
        };
        book.read(&names, &RowOptions::default()).unwrap();
        for error in [
            book.read(&prices, &RowOptions::default()).err(),
            book.read(&names, &selecting).err(),
            book.convert(false).err(),
        ] {
            assert_eq!(error.is_some(), problem.is_some(), "{cells:?}: {error:?}");
            assert!(
                error
                    .unwrap_or_default()
                    .contains(problem.unwrap_or_default())
            );
        }
    }
}

#[test]
fn a_url_gets_the_target_of_its_link() {
    const WEB: &str = "https://example.com/a.jpg?w=1&h=2";
    let formula =
        |arguments: &str| format!(r#"<c t="str"><f>HYPERLINK({arguments})</f><v>Photo</v></c>"#);
    let uncalculated = r#"<c><f>HYPERLINK("https://example.com/b.jpg")</f><v>0</v></c>"#;
    let web = r#"<hyperlinks><hyperlink ref="A2" r:id="web"/></hyperlinks>"#;
    for (cell, after_rows, expected) in [
        ("Photo", web, WEB),
        ("", web, ""),
        (
            "https://example.com/typed.jpg",
            web,
            "https://example.com/typed.jpg",
        ),
        ("local.jpg", web, "local.jpg"),
        (
            "Photo",
            r#"<hyperlinks><hyperlink ref="A2:A3" r:id="file"/></hyperlinks>"#,
            "photos/my dog.jpg",
        ),
        (
            "Photo",
            r#"<hyperlinks><hyperlink ref="A2" location="B!A1"/></hyperlinks>"#,
            "Photo",
        ),
        (
            &formula(r#""https://example.com/a,b.jpg","Photo""#),
            "",
            "https://example.com/a,b.jpg",
        ),
        (
            &formula(r#""https://example.com/" &amp; $B2&amp;".jpg", "Photo""#),
            "",
            "https://example.com/42.jpg",
        ),
        (&formula(r#"LOWER(B2),"Photo""#), "", "Photo"),
        (uncalculated, "", "https://example.com/b.jpg"),
    ] {
        let book = Book {
            after_rows,
            after_sheets: r#"<calcPr fullCalcOnLoad="1"/>"#,
            ..Book::of(&["a|id", &format!("{cell}|42")])
        };
        let found = column(
            book.read(
                &template(&json!({"a": "url"}), "x", "en"),
                &RowOptions::default(),
            ),
            "a",
        );
        assert_eq!(found[0].as_str().unwrap_or_default(), expected, "{cell}");
    }
    let labelled = Book {
        after_rows: web,
        ..Book::of(&["a", "Photo"])
    };
    let drawn = labelled.read(
        &template(&json!({"a": "text"}), "{{a}}", "en"),
        &RowOptions::default(),
    );
    assert_eq!(column(drawn, "a")[0], "Photo");
}

#[test]
fn a_cover_sheet_is_rejected_with_the_option_for_another() {
    let template = template(&json!({"a": "text"}), "{{a}}", "en");
    let error = Book::of(&["Read me"]).read(&template, &RowOptions::default());
    assert!(
        error
            .unwrap_err()
            .ends_with("--sheet chooses another sheet")
    );
}

#[test]
fn a_dimension_of_whole_rows_is_read() {
    let book = Book {
        before_rows: r#"<dimension ref="1:4"/>"#,
        ..Book::of(&["a", "Ana"])
    };
    assert_eq!(book.convert(false).unwrap(), "a\nAna\n");
}

mod excel;
