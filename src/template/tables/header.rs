//! Which row of a table is its header, and what a dry run reports of it.

use serde::Serialize;
use utoipa::ToSchema;

use super::cells::loose_target;
use super::csv_records::{
    Record, SPREADSHEET_COLUMNS, find_header, header_at, likeliest_header, records,
};
use super::csv_rows::{Layout, decode};
use super::item_columns::canonical;
use super::json_rows::json_lines;
use super::reading::TableReader;
use super::workbook::Annotations;
use crate::{RowOptions, Template, Values};

/// The rows that are offered as the header, and the cells of each.
const MAX_FIRST_ROWS: usize = 20;
const MAX_FIRST_CELLS: usize = 12;
const MAX_COLUMNS: usize = 1000;
/// The characters of a cell that is only shown.
const MAX_SHOWN: usize = 200;

/// The header of a CSV file or a sheet.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = BatchHeader)]
pub struct Header {
    /// Its row as a spreadsheet shows it. If no row names a variable, it is a guess.
    file_row: usize,
    /// Its first 1,000 columns, up to the last that has a name.
    columns: Vec<HeaderColumn>,
    /// The first 20 rows of the file that are not blank, from which to choose `header_row`.
    first_rows: Vec<FileRow>,
}

/// A column of a file.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = BatchColumn)]
struct HeaderColumn {
    /// Its cell in the header.
    name: String,
    /// The start of its cell in the next row.
    sample: String,
    /// The variable or field that its name matches, such as `price` or `slides[0].photo`, whatever `columns` says.
    matches: Option<String>,
}

/// The start of a file's row.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = BatchFileRow)]
struct FileRow {
    /// Row number, as a spreadsheet shows it.
    file_row: usize,
    /// The start of its first 12 cells.
    cells: Vec<String>,
}

impl TableReader<'_> {
    /// Whether a cell names a variable, a field, or a column that the options read.
    pub(super) fn with_known<T>(self, read: impl FnOnce(&dyn Fn(&str) -> bool) -> T) -> T {
        let variables = &self.layout.variables(self.template);
        let field_names = self.layout.field_names(variables);
        let sources = self.options.spellings();
        read(&|cell: &str| {
            loose_target(variables, cell).is_some()
                || field_names.contains(cell)
                || !sources.is_empty() && !cell.is_empty() && sources.contains(&canonical(cell))
        })
    }

    /// The text without a `sep=` line, its delimiter and its header. `None`: no column of it could fill a variable.
    pub(super) fn header(self, text: &str) -> Option<(&str, u8, Record)> {
        let is_mapped = !self.options.columns.is_empty();
        let is_list = matches!(self.layout, Layout::List { .. });
        self.with_known(|is_known| match self.options.header_row {
            Some(number) => header_at(text, number, is_known)
                .filter(|(_, _, header)| is_mapped || header.cells.iter().any(is_known)),
            None => find_header(text, is_known, is_list)
                // The widest row serves to report what is wrong with the mapping.
                .or_else(|| is_mapped.then(|| find_header(text, &|_| true, is_list))?),
        })
    }
}

impl Header {
    /// The header that a batch reads, or else the likeliest. `None`: the file is unreadable, blank or JSON Lines.
    pub fn of(
        bytes: &[u8],
        charset: Option<&str>,
        template: &Template,
        options: &RowOptions,
    ) -> Option<Self> {
        let (text, _) = decode(bytes, charset).ok()?;
        if json_lines(&text, 1).is_some() {
            return None;
        }
        let (values, annotations) = Annotations::split(&text).ok()?.unzip();
        let annotations = annotations.unwrap_or_default();
        let text = values.as_deref().unwrap_or(&text);
        let reader = TableReader {
            template,
            shared: &Values::new(),
            layout: Layout::of(options),
            options,
        };
        let (text, delimiter, header) = reader
            .header(text)
            .or_else(|| header_at(text, options.header_row?, &|_| false))
            .or_else(|| likeliest_header(text))?;
        let rows = || {
            records(text, delimiter, SPREADSHEET_COLUMNS)
                .filter(|record| !annotations.is_skipped(record.number))
        };
        let mut names = Vec::from_iter(header.cells.iter().take(MAX_COLUMNS).map(str::to_owned));
        while names.pop_if(|name| name.trim().is_empty()).is_some() {}
        let variables = &reader.layout.variables(template);
        let field_names = reader.layout.field_names(variables);
        let numbered = field_names
            .columns(variables, &names)
            .map_or_else(|_| names.clone(), |items| items.numbered(&names));
        let next = rows().find(|record| record.number > header.number);
        let columns = names.into_iter().enumerate().map(|(index, name)| {
            let sample = next.as_ref().and_then(|next| next.cells.get(index));
            let target = loose_target(variables, &numbered[index]);
            HeaderColumn {
                name,
                sample: shown(sample.unwrap_or_default()),
                matches: target.map(|target| target.path().replacen("values.", "", 1)),
            }
        });
        let first_rows = rows().take(MAX_FIRST_ROWS).map(|record| FileRow {
            file_row: record.number,
            cells: Vec::from_iter(record.cells.iter().take(MAX_FIRST_CELLS).map(shown)),
        });
        Some(Self {
            file_row: header.number,
            columns: columns.collect(),
            first_rows: first_rows.collect(),
        })
    }
}

fn shown(cell: &str) -> String {
    format!("{:.MAX_SHOWN$}", cell.trim_end_matches('\0').trim())
}
