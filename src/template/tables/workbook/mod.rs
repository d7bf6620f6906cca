//! Converts a sheet of an Excel workbook to CSV, so that all tables are read in one way. [`annotations`] carry what its
//! cells show.

mod annotations;
mod display;
mod formats;
mod grid;
mod layout;
mod links;
mod localiser;
mod package;
mod presenter;
#[cfg(test)]
mod reading_tests;
mod sheet;
#[cfg(test)]
mod tests;
mod uses;

use std::io::Cursor;
use std::str::FromStr;

use calamine::{Reader as _, SheetType, SheetVisible, Xlsx, XlsxError};
use serde::{Deserialize, Serialize};

pub use self::annotations::values_and_links;
pub(super) use self::annotations::{Annotations, is_annotated};
use self::layout::Layout;
use self::package::Package;
pub(super) use self::presenter::{Presenter, keep_presented};
use super::mapping::listed;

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
    /// A filter hides rows, and the options do not say what that means.
    #[error(
        "the sheet's filter hides {count} row(s), the first of them row {first}; set filtered_rows (--filtered-rows in the CLI) to skip or read"
    )]
    Filtered {
        /// Their number.
        count: usize,
        /// The number that the sheet has for the first.
        first: u64,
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

/// What becomes of the rows that a filter hides.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum FilteredRows {
    /// They are left out.
    Skip,
    /// They are read like the others.
    Read,
}

impl FromStr for FilteredRows {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        match text {
            "skip" => Ok(Self::Skip),
            "read" => Ok(Self::Read),
            _ => Err("must be skip or read"),
        }
    }
}

/// What to convert.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub struct SheetOptions {
    /// The sheet's name. Default: the first visible one with data.
    pub sheet: Option<String>,
    /// Without it, such rows are an error.
    pub filtered_rows: Option<FilteredRows>,
    /// Whether the cells also get their texts and links, in a form that only batches and lists read.
    pub annotated: bool,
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

/// Converts one sheet. A cell whose text `is_file` loses its link.
///
/// A file of a few KiB can take any amount of memory and time, so call this only in a child process with limits.
///
/// # Errors
/// See [`WorkbookError`].
pub fn workbook_to_csv(
    bytes: &[u8],
    options: &SheetOptions,
    is_file: &dyn Fn(&str) -> bool,
) -> Result<SheetCsv, WorkbookError> {
    let sheet = options.sheet.as_deref();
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
    let mut package = Package::open(bytes)?;
    for name in candidates {
        let path = package.sheet(name)?;
        let layout = Layout::read(&mut package, &path)?;
        let mut text = if layout.has_odd_dimension {
            let copy = package.without_dimension(&path);
            let copy = copy.map_err(WorkbookError::unreadable)?;
            let mut workbook = Xlsx::new(Cursor::new(&copy[..]))?;
            sheet::convert(&mut workbook, name, &layout, options, is_file)?
        } else {
            sheet::convert(&mut workbook, name, &layout, options, is_file)?
        };
        if !text.is_empty() {
            if options.annotated {
                text.insert_str(0, &annotations::first_line());
            }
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
