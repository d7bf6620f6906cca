//! The CSV of a batch's manifest, in which no cell is a formula for a spreadsheet.

use serde_json::Value;

/// A spreadsheet runs a cell that starts with one of these.
const FORMULA_STARTS: [char; 6] = ['=', '+', '-', '@', '\t', '\r'];
/// Where the decimal mark is a comma, a spreadsheet starts a cell or a row after these, even within quotes.
const CELL_ENDS: [char; 3] = [';', '\r', '\n'];

/// Text that looks escaped already is escaped too, so that reading a manifest restores every cell.
fn needs_apostrophe(part: &str) -> bool {
    part.trim_start_matches(['\'', '"'])
        .starts_with(FORMULA_STARTS)
}

fn escaped(text: &str) -> String {
    let parts = text.split_inclusive(CELL_ENDS);
    let is_formula = |part: &str| needs_apostrophe(part) && part != "\r";
    parts
        .flat_map(|part| [if is_formula(part) { "'" } else { "" }, part])
        .collect()
}

/// A manifest's cell without the apostrophes that protect it from spreadsheets.
pub(super) fn unescaped(cell: &str) -> String {
    let parts = cell.split_inclusive(CELL_ENDS).map(|part| {
        let rest = part.strip_prefix('\'');
        rest.filter(|rest| needs_apostrophe(rest)).unwrap_or(part)
    });
    parts.collect()
}

/// One line of RFC 4180 CSV. What a spreadsheet would run as a formula gets a leading apostrophe.
pub fn manifest_line(cells: impl IntoIterator<Item = Value>) -> Vec<u8> {
    let texts = cells.into_iter().map(|cell| match cell {
        Value::Null => String::new(),
        Value::Number(number) => number.to_string(),
        Value::String(text) => escaped(&text),
        other => escaped(&other.to_string()),
    });
    let mut writer = csv::WriterBuilder::new()
        .terminator(csv::Terminator::CRLF)
        .from_writer(Vec::new());
    writer
        .write_record(texts)
        .expect("writing to memory cannot fail");
    writer.into_inner().expect("writing to memory cannot fail")
}

#[cfg(test)]
mod tests {
    use framelane_composition::Dialect;
    use serde_json::json;

    use super::*;
    use crate::tests::read_table;
    use crate::{Row, Table, Template};

    #[test]
    fn a_manifest_keeps_every_column_and_reads_back_as_its_input() {
        let text = json!({"type": "text", "default": ""});
        let variables = json!({"name": text, "render_date": text, "render_id": text, "change": {"type": "number"}});
        let template = Template::new(json!({"variables": variables}), Dialect::Native).unwrap();
        let read = |bytes: &[u8]| read_table(bytes, &template).unwrap().0;
        let manifest = |table: &Table| {
            let names = table
                .cells(&Row::default())
                .into_iter()
                .map(|(name, _)| name.into());
            let mut bytes = manifest_line(names.chain(Table::MANIFEST_COLUMNS.map(Value::from)));
            for row in &table.rows {
                let cells = table.cells(row).into_iter().map(|(_, cell)| cell);
                bytes.extend(manifest_line(cells.chain(vec![json!("result"); 8])));
            }
            String::from_utf8(bytes).unwrap()
        };
        let header = "name,render_date,render_id,change,render_notes";
        let input =
            read(format!("{header},@x\n@bob,,7,-5,urgent,\n'=1,May,8,2,,'tis\n").as_bytes());
        assert_eq!(input.rows[1].values["name"], "'=1");
        let written = manifest(&input);
        assert!(
            written.starts_with(&format!("{header},'@x,render_row,")),
            "{written}"
        );
        assert!(
            written.contains("\n'@bob,,7,'-5,urgent,,result"),
            "{written}"
        );
        let again = read(written.as_bytes());
        for (row, original) in again.rows.iter().zip(&input.rows) {
            assert_eq!(row.values, original.values);
        }
        assert_eq!(manifest(&again), written);
    }

    #[test]
    fn a_formula_after_a_semicolon_or_line_break_is_escaped_and_read_back() {
        for (cell, expected) in [
            ("a;=1+1", "a;'=1+1"),
            ("=a;+b;-c;@d;\te;f", "'=a;'+b;'-c;'@d;'\te;f"),
            ("a;'=1", "a;''=1"),
            ("a;\"=1\"", "a;'\"=1\""),
            ("a\r\n=1\n@b\r+c", "a\r\n'=1\n'@b\r'+c"),
            ("a\r\n\r\nb\n\nc", "a\r\n\r\nb\n\nc"),
            ("\r=1\n'\r", "\r'=1\n''\r"),
            ("a; b;;'c;", "a; b;;'c;"),
            ("a=1;b-2", "a=1;b-2"),
        ] {
            assert_eq!(escaped(cell), expected);
            assert_eq!(unescaped(expected), cell);
        }
        let line = manifest_line([json!("a;=1+1"), json!(["b;=1"]), json!(-1)]);
        assert_eq!(line, b"a;'=1+1,\"[\"\"b;'=1\"\"]\",-1\r\n");
    }
}
