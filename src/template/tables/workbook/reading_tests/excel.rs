//! Formats, links and filters as Excel has them.

use super::*;

#[test]
fn a_text_is_what_excel_shows() {
    for (cell, locale, expected) in [
        ("0.8125~[$-F400]h:mm:ss AM/PM", "de", "19:30:00"),
        ("0.8125~[$-F400]h:mm:ss AM/PM", "en", "7:30:00 PM"),
        ("0.8125~h:mm:ss AM/PM", "de", "7:30:00 PM"),
        ("0.8125~h.mm", "de", "19.30"),
        ("0.8125~hh.mm.ss", "fi", "19.30.00"),
        ("0.8125~mm:ss.0", "en", "30:00.0"),
        ("20~0.--", "de-CH", "20.--"),
        ("20~0.##", "en", "20"),
        ("19.9~R$ #,##0.00", "pt-BR", "R$ 19,90"),
        ("46086~[$-241A]d. mmmm yyyy", "en", "5. mart 2026"),
        ("46086~[$-281A]d. mmmm yyyy", "en", "5. март 2026"),
        ("46086~[$-41A]d. mmmm yyyy", "en", "5. ožujka 2026"),
    ] {
        assert_eq!(shown(cell, locale), expected, "{cell}");
    }
}

#[test]
fn a_link_joins_a_number_without_its_format() {
    let link = |row: u8| {
        format!(
            r#"<c t="str"><f>HYPERLINK("https://example.com/"&amp;A{row}&amp;".jpg","Photo")</f><v>Photo</v></c>"#
        )
    };
    let number = format!("501~00000|{}", link(2));
    let code = format!("{}|{}", text("00501"), link(3));
    let rows = Book::of(&["id|a", &number, &code]).read(
        &template(&json!({"a": "url"}), "x", "en"),
        &RowOptions::default(),
    );
    assert_eq!(
        column(rows, "a"),
        json!([
            "https://example.com/501.jpg",
            "https://example.com/00501.jpg"
        ])
    );
}

#[test]
fn an_advanced_filter_needs_a_decision() {
    let convert = |before_rows| {
        Book {
            before_rows,
            ..Book::of(&["a", "Ana", "- Bo"])
        }
        .convert(false)
    };
    let error = convert(r#"<sheetPr filterMode="1"/>"#).unwrap_err();
    assert!(error.contains("filter hides 1 row"), "{error}");
    assert!(
        convert(r#"<sheetPr filterMode="false"/>"#)
            .unwrap()
            .contains("Bo")
    );
}

#[test]
fn a_number_that_its_cell_rounds_gets_a_warning() {
    for (cell, words, expected) in [
        ("24.6~$0", "${{a}}", 1),
        ("24.6~$0", "{{ a|currency('USD') }}", 1),
        ("24.6~$0.00", "${{a}}", 0),
        ("19.992~$0.00", "{{ a|currency('USD') }}", 0),
        ("24.6~0", "{{ a|number(0) }}", 0),
    ] {
        let csv = Book::of(&["a", cell]).convert(true).unwrap();
        let template = template(&json!({"a": "number"}), words, "en");
        let source = RowSource::Text(csv.as_bytes(), None);
        let reading =
            Reading::<Vec<Row>>::of(source, &template, &Values::new(), &RowOptions::default());
        let warnings = reading.unwrap().parsed.warnings;
        let found = warnings
            .iter()
            .filter(|one| one.message.contains("row 2: the cell shows a rounded"));
        assert_eq!(found.count(), expected, "{cell} in {words}");
    }
}
