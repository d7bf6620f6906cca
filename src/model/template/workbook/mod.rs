//! Converts a sheet of an Excel workbook to CSV, so that all tables are read in one way.

mod formats;
#[cfg(test)]
mod tests;

use std::collections::BTreeMap;
use std::io::Cursor;

use calamine::{DataRef, Reader as _, SheetType, SheetVisible, Xlsx, XlsxError};
use serde::{Deserialize, Serialize};

use self::formats::Format;
use super::csv_records::column_letters;
use super::mapping::listed;

/// The limit of a batch's body.
const MAX_CSV_BYTES: usize = 16 << 20;
const ZIP: &[u8] = b"PK\x03\x04";
/// The container of `.xls` files, and of encrypted workbooks.
const COMPOUND_FILE: &[u8] = b"\xd0\xcf\x11\xe0";

type Workbook<'a> = Xlsx<Cursor<&'a [u8]>>;

/// Why a workbook cannot be converted.
#[derive(Debug, thiserror::Error, Serialize, Deserialize)]
pub enum WorkbookError {
    /// It exceeds a limit.
    #[error("{0}; split the workbook, or export the sheet as CSV")]
    TooLarge(String),
    /// The requested sheet does not exist.
    #[error("the workbook has no sheet \"{name:.64}\"; it has {known}")]
    UnknownSheet {
        /// The requested name.
        name: String,
        /// The names of its sheets.
        known: String,
    },
    /// It is no readable `.xlsx` file, or has no values.
    #[error("{0}")]
    Invalid(String),
    /// The process that converts it failed, through no fault of the file.
    #[error("failed to run the workbook converter: {0}")]
    Process(String),
}

impl WorkbookError {
    /// A file that the parser rejects with `cause`.
    pub fn unreadable(cause: impl std::fmt::Display) -> Self {
        let cause = cause.to_string();
        Self::Invalid(format!(
            "the file is not a readable .xlsx workbook ({cause:.200}); save it as .xlsx or CSV"
        ))
    }
}

impl From<XlsxError> for WorkbookError {
    fn from(error: XlsxError) -> Self {
        Self::unreadable(error)
    }
}

/// One sheet as CSV.
#[derive(Debug, Serialize, Deserialize)]
pub struct SheetCsv {
    /// Each row is on the record that has its number in the sheet.
    pub text: String,
    /// Its name.
    pub name: String,
    /// The names of the other visible sheets.
    pub others: Vec<String>,
}

/// Whether a file starts as workbooks do.
pub fn is_workbook(bytes: &[u8]) -> bool {
    bytes.starts_with(ZIP) || bytes.starts_with(COMPOUND_FILE)
}

/// Converts the sheet named `sheet`, or else the first visible one with data.
///
/// A file of a few KiB can take any amount of memory and time, so call this only in a child process with limits.
///
/// # Errors
/// See [`WorkbookError`].
pub fn workbook_to_csv(bytes: &[u8], sheet: Option<&str>) -> Result<SheetCsv, WorkbookError> {
    if bytes.starts_with(COMPOUND_FILE) {
        return Err(WorkbookError::unreadable(
            "it is an .xls file, or has a password",
        ));
    }
    let mut workbook = Xlsx::new(Cursor::new(bytes))?;
    let sheets = workbook
        .sheets_metadata()
        .iter()
        .filter(|sheet| sheet.typ == SheetType::WorkSheet);
    let all = Vec::from_iter(sheets.clone().map(|sheet| sheet.name.clone()));
    let visible = sheets.filter(|sheet| sheet.visible == SheetVisible::Visible);
    let visible = Vec::from_iter(visible.map(|sheet| sheet.name.clone()));
    let candidates = match sheet {
        Some(name) => {
            let found = all
                .iter()
                .find(|known| known.trim().to_lowercase() == name.trim().to_lowercase());
            std::slice::from_ref(found.ok_or_else(|| WorkbookError::UnknownSheet {
                name: name.to_owned(),
                known: listed(&all),
            })?)
        }
        None => &visible[..],
    };
    for name in candidates {
        let text = convert(&mut workbook, name)?;
        if !text.is_empty() {
            return Ok(SheetCsv {
                text,
                name: name.clone(),
                others: visible
                    .iter()
                    .filter(|other| *other != name)
                    .cloned()
                    .collect(),
            });
        }
    }
    let message = format!(
        "the workbook has no values in {}",
        sheet.map_or("a visible sheet", |_| "that sheet")
    );
    Err(WorkbookError::Invalid(message))
}

/// Streams the cells: a range of calamine's would be dense.
fn convert(workbook: &mut Workbook<'_>, name: &str) -> Result<String, WorkbookError> {
    let is_1904 = workbook.has_1904_epoch();
    let mut cells = workbook.worksheet_cells_reader(name)?;
    let mut formats = BTreeMap::new();
    let mut grid = Grid::default();
    let mut has_empty_cell = false;
    while let Some((cell, style)) = cells.next_cell_with_style_id()? {
        let format = formats
            .entry(style.min(cells.styles().len()))
            .or_insert_with(|| {
                let format = cells
                    .styles()
                    .get(style)
                    .and_then(|style| style.number_format.as_ref());
                Format::parse(format.map_or("", |format| &format.format_code), is_1904)
            });
        has_empty_cell |= *cell.get_value() == DataRef::Empty;
        grid.add(cell.get_position(), &format.text(cell.get_value()))?;
    }
    drop(cells);
    if has_empty_cell {
        check_formulas(workbook, name)?;
    }
    grid.into_csv()
}

/// Programs that write workbooks, such as openpyxl, do not calculate formulas.
fn check_formulas(workbook: &mut Workbook<'_>, name: &str) -> Result<(), WorkbookError> {
    let mut cells = workbook.worksheet_cells_reader(name)?;
    while let Some(cell) = cells.next_cell_with_formula_metadata()? {
        if cell.formula.is_some() && cell.value == DataRef::Empty {
            let row = u64::from(cell.pos.0) + 1;
            let column = column_letters(cell.pos.1 as usize);
            return Err(WorkbookError::Invalid(format!(
                "the formula in {column}{row} has no stored result; open and save the workbook in a spreadsheet program"
            )));
        }
    }
    Ok(())
}

/// The rows so far. Their width is known only at the end.
#[derive(Default)]
struct Grid {
    text: String,
    /// Those that have a value.
    rows: Vec<GridRow>,
}

struct GridRow {
    index: usize,
    last_column: usize,
    /// Its end in the text.
    end: usize,
}

fn check_size(bytes: usize) -> Result<(), WorkbookError> {
    if bytes > MAX_CSV_BYTES {
        let message = format!(
            "the sheet exceeds the limit of {} MiB as CSV",
            MAX_CSV_BYTES >> 20
        );
        return Err(WorkbookError::TooLarge(message));
    }
    Ok(())
}

impl Grid {
    fn add(&mut self, (index, column): (u32, u32), cell: &str) -> Result<(), WorkbookError> {
        if cell.is_empty() {
            return Ok(());
        }
        let (index, column) = (index as usize, column as usize);
        let separators = match self.rows.pop_if(|last| last.index >= index) {
            Some(last) if last.index == index && last.last_column < column => {
                column - last.last_column
            }
            Some(_) => return Err(WorkbookError::unreadable("its cells are out of order")),
            None => column,
        };
        // A row also takes a line feed, and its entry here.
        check_size(self.text.len() + separators + cell.len() + index + self.rows.len() * 4)?;
        self.text.extend(std::iter::repeat_n(',', separators));
        if cell.contains([',', '"', '\n', '\r', ';', '\t']) {
            self.text.extend(["\"", &cell.replace('"', "\"\""), "\""]);
        } else {
            self.text.push_str(cell);
        }
        self.rows.push(GridRow {
            index,
            last_column: column,
            end: self.text.len(),
        });
        Ok(())
    }

    fn into_csv(self) -> Result<String, WorkbookError> {
        let last_column = self
            .rows
            .iter()
            .map(|row| row.last_column)
            .max()
            .unwrap_or(0);
        let mut csv = String::new();
        let mut start = 0;
        let mut next_index = 0;
        for row in &self.rows {
            let padding = last_column - row.last_column;
            check_size(csv.len() + (row.index - next_index) + (row.end - start) + padding + 1)?;
            csv.extend(std::iter::repeat_n('\n', row.index - next_index));
            csv.push_str(&self.text[start..row.end]);
            csv.extend(std::iter::repeat_n(',', padding).chain(['\n']));
            start = row.end;
            next_index = row.index + 1;
        }
        Ok(csv)
    }
}
