//! Excel workbooks that no spreadsheet program writes: small files that are expensive to read.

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
                    "<worksheet><sheetData>{}</sheetData></worksheet>",
                    self.rows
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
