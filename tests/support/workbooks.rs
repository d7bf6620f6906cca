//! Excel workbooks that no spreadsheet program writes: small files, most of which are expensive to read.

use std::io::{Cursor, Write as _};

use ::zip::ZipWriter;
use ::zip::write::SimpleFileOptions;

const RELATIONSHIPS: &str = "http://schemas.openxmlformats.org/officeDocument/2006/relationships";

/// A workbook whose sheets all name one part.
#[derive(Debug, Clone)]
pub struct Workbook {
    /// The file name of the workbook part.
    pub part: &'static str,
    /// The number of sheets.
    pub sheets: usize,
    /// The path by which they name their part.
    pub target: String,
    /// The XML of that part's rows.
    pub rows: String,
    /// The XML after them.
    pub after_rows: &'static str,
    /// The number of cell styles.
    pub styles: usize,
    /// The number format that they share.
    pub format: String,
}

impl Default for Workbook {
    /// One sheet with the number 1.
    fn default() -> Self {
        Self {
            part: "workbook.xml",
            sheets: 1,
            target: "sheet.xml".to_owned(),
            rows: "<row><c><v>1</v></c></row>".to_owned(),
            after_rows: "",
            styles: 1,
            format: "0".to_owned(),
        }
    }
}

impl Workbook {
    /// 5,000 sheets that share a path of 100 kB.
    pub fn with_long_path() -> Self {
        Self {
            sheets: 5_000,
            target: "a".repeat(100_000),
            ..Self::default()
        }
    }

    /// A column `price` that shows $19.99 for 19.992, and $1,250.00 in a row that a filter hides.
    pub fn of_prices() -> Self {
        let header = r#"<row><c t="inlineStr"><is><t>price</t></is></c></row>"#;
        let prices = r#"<row><c><v>19.992</v></c></row><row hidden="1"><c><v>1250</v></c></row>"#;
        Self {
            rows: [header, prices].concat(),
            after_rows: r#"<autoFilter ref="A1:A3"><filterColumn><top10/></filterColumn></autoFilter>"#,
            format: "\\$#,##0.00".to_owned(),
            ..Self::default()
        }
    }

    /// The `.xlsx` file.
    pub fn bytes(&self) -> Vec<u8> {
        let link = |kind: &str, target: &str| {
            format!(
                r#"<Relationships><Relationship Id="a" Type="{RELATIONSHIPS}/{kind}" Target="{target}"/></Relationships>"#
            )
        };
        let part = format!("xl/{}", self.part);
        let sheets = r#"<sheet name="A" r:id="a"/>"#.repeat(self.sheets);
        let styles = r#"<xf numFmtId="200"/>"#.repeat(self.styles);
        let format = format!(r#"<numFmt numFmtId="200" formatCode="{}"/>"#, self.format);
        let parts = [
            ("_rels/.rels", link("officeDocument", &part)),
            (
                &part,
                format!(
                    r#"<workbook xmlns:r="{RELATIONSHIPS}"><sheets>{sheets}</sheets></workbook>"#
                ),
            ),
            (
                &format!("xl/_rels/{}.rels", self.part),
                link("worksheet", &self.target),
            ),
            (
                "xl/styles.xml",
                format!(
                    "<styleSheet><numFmts>{format}</numFmts><cellXfs>{styles}</cellXfs></styleSheet>"
                ),
            ),
            (
                "xl/sheet.xml",
                format!(
                    "<worksheet><sheetData>{}</sheetData>{}</worksheet>",
                    self.rows, self.after_rows
                ),
            ),
        ];
        let mut zip = ZipWriter::new(Cursor::new(Vec::new()));
        let options = SimpleFileOptions::default().compression_level(Some(1));
        for (name, content) in parts {
            zip.start_file(name, options).expect("the names differ");
            zip.write_all(content.as_bytes()).expect("it is in memory");
        }
        zip.finish().expect("it is in memory").into_inner()
    }
}
