use std::io::Write as _;

use framelane_composition::Dialect;
use proptest::prelude::*;
use serde_json::json;
use zip::write::SimpleFileOptions;

use super::*;
use crate::Template;
use crate::tests::read_table;

/// A cell's style is its index here.
const CODES: [&str; 12] = [
    "General",
    "0.0%",
    "[$€-407]#,##0.00",
    "#,##0.00\\ &quot;zł&quot;",
    "_(&quot;$&quot;* #,##0.00_);_(&quot;$&quot;* \\(#,##0.00\\)",
    "00000",
    "000\\-0000",
    "d/m/yyyy",
    "m/d/yy\\ h:mm",
    "[h]:mm:ss",
    "h:mm",
    "0.0\\ &quot;km&quot;",
];

fn joined(parts: impl Iterator<Item = String>) -> String {
    parts.collect()
}

/// Each sheet has the attributes of its entry in the workbook, and its rows.
fn workbook(sheets: &[(&str, &str)], strings: &str) -> Vec<u8> {
    let relationships = "http://schemas.openxmlformats.org/officeDocument/2006/relationships";
    let link = |id: usize, kind: &str, target: &str| {
        format!(r#"<Relationship Id="r{id}" Type="{relationships}/{kind}" Target="{target}"/>"#)
    };
    let numbered = || sheets.iter().enumerate();
    let entries = joined(
        numbered().map(|(id, (attributes, _))| format!(r#"<sheet {attributes} r:id="r{id}"/>"#)),
    );
    let links =
        joined(numbered().map(|(id, _)| link(id, "worksheet", &format!("worksheets/{id}.xml"))));
    let codes = joined(
        (200..)
            .zip(CODES)
            .map(|(id, code)| format!(r#"<numFmt numFmtId="{id}" formatCode="{code}"/>"#)),
    );
    let styles = joined(
        (200..)
            .zip(CODES)
            .map(|(id, _)| format!(r#"<xf numFmtId="{id}"/>"#)),
    );
    let mut parts = vec![
        (
            "_rels/.rels".to_owned(),
            format!(
                "<Relationships>{}</Relationships>",
                link(0, "officeDocument", "xl/workbook.xml")
            ),
        ),
        (
            "xl/workbook.xml".to_owned(),
            format!(r#"<workbook xmlns:r="{relationships}"><sheets>{entries}</sheets></workbook>"#),
        ),
        (
            "xl/_rels/workbook.xml.rels".to_owned(),
            format!("<Relationships>{links}</Relationships>"),
        ),
        (
            "xl/styles.xml".to_owned(),
            format!(
                "<styleSheet><numFmts>{codes}</numFmts><cellXfs>{styles}</cellXfs></styleSheet>"
            ),
        ),
        (
            "xl/sharedStrings.xml".to_owned(),
            format!("<sst>{strings}</sst>"),
        ),
    ];
    parts.extend(numbered().map(|(id, (_, rows))| {
        (
            format!("xl/worksheets/{id}.xml"),
            format!("<worksheet><sheetData>{rows}</sheetData></worksheet>"),
        )
    }));
    package(parts)
}

/// A file with these paths and contents.
pub(super) fn package(parts: Vec<(String, String)>) -> Vec<u8> {
    let mut zip = zip::ZipWriter::new(Cursor::new(Vec::new()));
    for (name, content) in parts {
        zip.start_file(
            name,
            SimpleFileOptions::default().compression_level(Some(1)),
        )
        .unwrap();
        zip.write_all(content.as_bytes()).unwrap();
    }
    zip.finish().unwrap().into_inner()
}

pub(super) fn text(content: &str) -> String {
    let escaped = content.replace('&', "&amp;").replace('<', "&lt;");
    format!(r#"<c t="inlineStr"><is><t xml:space="preserve">{escaped}</t></is></c>"#)
}

fn number(style: usize, value: impl std::fmt::Display) -> String {
    format!(r#"<c s="{style}"><v>{value}</v></c>"#)
}

/// The CSV, or the error's message.
fn outcome(bytes: &[u8], sheet: Option<&str>) -> String {
    let options = SheetOptions {
        sheet: sheet.map(str::to_owned),
        ..SheetOptions::default()
    };
    workbook_to_csv(bytes, &options, &|_| false)
        .map_or_else(|error| error.to_string(), |csv| csv.text)
}

fn of_rows(rows: &str) -> String {
    outcome(
        &workbook(&[(r#"name="A""#, rows)], "<si><t>a, \"b\"</t></si>"),
        None,
    )
}

#[test]
fn a_cell_keeps_its_value_and_what_its_format_means() {
    for (cell, expected) in [
        (number(0, "0.30000000000000004"), "0.3"),
        (number(0, "4006381333931"), "4006381333931"),
        (number(1, "0.07125"), "7.125%"),
        (number(2, "-1200.5"), "-€1200.5"),
        (number(3, "19.9"), "19.9 zł"),
        (number(4, "5"), "$5"),
        (number(5, "2134"), "02134"),
        (number(6, "600042"), "060-0042"),
        (number(7, "46086"), "2026-03-05"),
        (number(8, "46086.604166666664"), "2026-03-05T14:30:00"),
        (number(9, "1.0625"), "25:30:00"),
        (number(10, "0.375"), "09:00:00"),
        (number(11, "4.25"), "4.25"),
        (r#"<c t="s"><v>0</v></c>"#.to_owned(), r#""a, ""b""""#),
        (r#"<c t="b"><v>1</v></c>"#.to_owned(), "TRUE"),
        (
            r#"<c t="e"><f>1/0</f><v>#DIV/0!</v></c>"#.to_owned(),
            "#DIV/0!",
        ),
        ("<c><f>1+1</f><v>2</v></c>".to_owned(), "2"),
    ] {
        assert_eq!(
            of_rows(&format!("<row>{cell}</row>")),
            format!("{expected}\n")
        );
    }
    assert!(of_rows("<row><c><f>1+1</f><v></v></c></row>").contains("in A1 has no stored result"));
}

#[test]
fn rows_keep_their_numbers_and_get_one_width() {
    let rows = r#"<row r="2"><c r="B2"><v>1</v></c><c r="Z2" s="1"/></row><row r="4"><c r="A4"><v>2</v></c><c r="C4"><v>3</v></c></row>"#;
    assert_eq!(of_rows(rows), "\n,1,\n\n2,,3\n");
}

#[test]
fn the_first_visible_sheet_with_data_is_the_default() {
    let row = |value| format!("<row>{}</row>", number(0, value));
    let sheets = [
        (r#"name="Old" state="hidden""#, &*row(1)),
        (r#"name="Empty""#, ""),
        (r#"name="Data""#, &row(3)),
    ];
    let bytes = workbook(&sheets, "");
    assert_eq!(
        [outcome(&bytes, None), outcome(&bytes, Some("old"))],
        ["3\n", "1\n"]
    );
    assert!(outcome(&bytes, Some("Sales")).ends_with(r#"it has "Old", "Empty", "Data""#));
    assert!(outcome(&bytes[..bytes.len() / 2], None).contains("not a readable"));
    assert!(outcome(COMPOUND_FILE, None).contains(".xls file"));
}

#[test]
fn a_sheet_that_is_too_large_as_csv_is_rejected() {
    let long = format!("<si><t>{}</t></si>", "a".repeat(1 << 20));
    let far = joined(
        (1..2000).map(|row| format!(r#"<row r="{row}"><c r="XFD{row}"><v>1</v></c></row>"#)),
    );
    for (rows, strings) in [
        (r#"<row><c t="s"><v>0</v></c></row>"#.repeat(17), long),
        (far, String::new()),
    ] {
        let found = outcome(&workbook(&[(r#"name="A""#, &rows)], &strings), None);
        assert!(found.contains("16 MiB as CSV"), "{found:.200}");
    }
}

proptest! {
    #[test]
    fn a_workbook_and_a_csv_file_of_the_same_values_give_the_same_rows(
        rows in prop::collection::vec(("[a-zé ,;\"<&\n]{0,8}x", -99_999..99_999_i32, 0..1000_u32, 0..20_000_i32, 0..99_999_u32), 1..8),
    ) {
        let header = ["name", "price", "share", "day", "zip"];
        let mut sheet = format!("<row>{}</row>", joined(header.into_iter().map(text)));
        let mut csv = csv::Writer::from_writer(Vec::new());
        csv.write_record(header).unwrap();
        for (name, cents, permille, days, zip) in rows {
            let (price, share) = (f64::from(cents) / 100.0, f64::from(permille));
            let cells = [text(&name), number(2, price), number(1, share / 1000.0), number(7, 36_526 + days), number(5, zip)];
            sheet.extend(["<row>", &cells.concat(), "</row>"]);
            let day = jiff::civil::date(2000, 1, 1) + jiff::Span::new().days(days);
            csv.write_record([name, format!("{price} EUR"), format!("{}%", share / 10.0), day.to_string(), format!("{zip:05}")]).unwrap();
        }
        let kinds = ["text", "number", "number", "date", "text"].map(|kind| json!({"type": kind}));
        let variables = serde_json::Value::from_iter(header.into_iter().zip(kinds));
        let template = Template::new(json!({"variables": variables}), Dialect::Native).unwrap();
        let values = |bytes: &[u8]| {
            let (table, _) = read_table(bytes, &template).unwrap();
            Vec::from_iter(table.rows.into_iter().map(|row| row.values))
        };
        prop_assert_eq!(values(of_rows(&sheet).as_bytes()), values(&csv.into_inner().unwrap()));
    }
}
