//! Converts one sheet, a row at a time: a range of calamine's would be dense.

use std::collections::BTreeMap;

use calamine::DataRef;

use super::annotations::{Tag, without_end};
use super::display::Display;
use super::formats::Format;
use super::grid::Grid;
use super::layout::{Layout, Position};
use super::links::{LinkFormulas, as_source};
use super::{FilteredRows, SheetOptions, Workbook, WorkbookError};

#[derive(Clone, Default)]
struct Cell {
    value: String,
    /// The note with what it shows, unless that is its value.
    shown: String,
}

/// The first column of a merged range.
struct Merged {
    last_row: u32,
    notes: String,
    value: String,
}

struct Writer<'a> {
    layout: &'a Layout,
    options: &'a SheetOptions,
    is_file: &'a dyn Fn(&str) -> bool,
    formulas: LinkFormulas,
    /// By column.
    merged: BTreeMap<u32, Merged>,
    grid: Grid,
}

pub(super) fn convert(
    workbook: &mut Workbook<'_>,
    name: &str,
    layout: &Layout,
    options: &SheetOptions,
    is_file: &dyn Fn(&str) -> bool,
) -> Result<String, WorkbookError> {
    let mut writer = Writer {
        layout,
        options,
        is_file,
        formulas: LinkFormulas::default(),
        merged: BTreeMap::new(),
        grid: Grid::default(),
    };
    if layout.has_link_formulas && options.annotated {
        writer.formulas = LinkFormulas::read(workbook, name)?;
    }
    let is_1904 = workbook.has_1904_epoch();
    let mut cells = workbook.worksheet_cells_reader(name)?;
    let mut formats = BTreeMap::new();
    let mut row = BTreeMap::new();
    let mut current = 0;
    while let Some((cell, style)) = cells.next_cell_with_style_id()? {
        let (index, column) = cell.get_position();
        if index != current {
            writer.add_row(current, std::mem::take(&mut row))?;
            current = index;
        }
        let (format, display) = formats
            .entry(style.min(cells.styles().len()))
            .or_insert_with(|| {
                let style = cells.styles().get(style);
                let format = style.and_then(|style| style.number_format.as_ref());
                let code = format.map_or("", |format| &format.format_code);
                let id = format.and_then(|format| format.format_id);
                let display = options.annotated.then(|| Display::parse(id, code, is_1904));
                (Format::parse(code, is_1904), display.flatten())
            });
        let position = Position { row: index, column };
        let value = format.text(cell.get_value()).into_owned();
        let is_uncalculated = layout.uncalculated.contains_key(&position);
        if value.is_empty() && !is_uncalculated {
            continue;
        }
        let mut shown = String::new();
        if options.annotated {
            shown = note(cell.get_value(), &value, display.as_mut(), is_1904).unwrap_or_default();
        }
        if !is_uncalculated {
            writer.formulas.observe(position, cell.get_value(), &value);
        }
        row.insert(column, Cell { value, shown });
    }
    writer.add_row(current, row)?;
    writer.grid.into_csv()
}

/// The note with what a cell shows. A number with a point always has one, which tells it from a text.
fn note(
    data: &DataRef<'_>,
    value: &str,
    display: Option<&mut Display>,
    is_1904: bool,
) -> Option<String> {
    let number = match data {
        DataRef::SharedString(_) | DataRef::String(_) => {
            return Some(Tag::Text.note(&display?.text(value)?));
        }
        DataRef::Float(number) => *number,
        DataRef::DateTime(serial) => serial.as_f64(),
        DataRef::DateTimeIso(text) => serial_of(text, is_1904)?,
        _ => return None,
    };
    let shown = display.and_then(|display| display.number(number));
    let shown = shown.as_deref().unwrap_or(value);
    (shown != value || value.contains('.')).then(|| Tag::Number.note(shown))
}

/// The days since the workbook's epoch. The strict variant of the format stores dates as text.
fn serial_of(text: &str, is_1904: bool) -> Option<f64> {
    let epoch = if is_1904 {
        jiff::civil::date(1904, 1, 1)
    } else {
        jiff::civil::date(1899, 12, 30)
    };
    let text = text.trim_end_matches('Z');
    let time = || Some(epoch.to_datetime(text.parse().ok()?));
    let moment = text.parse::<jiff::civil::DateTime>().ok().or_else(time)?;
    Some(moment.duration_since(epoch.at(0, 0, 0, 0)).as_secs_f64() / 86_400.0)
}

impl Writer<'_> {
    fn add_row(&mut self, row: u32, mut cells: BTreeMap<u32, Cell>) -> Result<(), WorkbookError> {
        self.merged.retain(|_, range| range.last_row >= row);
        // LibreOffice keeps the values that a merge has covered.
        cells.retain(|column, _| !self.merged.contains_key(column));
        if cells.is_empty() {
            return Ok(());
        }
        let is_skipped = self.is_skipped(row)?;
        let covered = self.merged.iter();
        let mut written = BTreeMap::from_iter(
            covered.map(|(column, range)| (*column, (range.notes.clone(), range.value.clone()))),
        );
        for (column, cell) in cells {
            let position = Position { row, column };
            let (notes, value) = match self.layout.uncalculated.get(&position) {
                _ if self.options.annotated => {
                    (self.notes(position, &cell), without_end(&cell.value))
                }
                Some(cause) if !is_skipped => {
                    return Err(WorkbookError::Invalid(cause.message(&position.name())));
                }
                _ => (String::new(), cell.value),
            };
            if let Some(&last_row) = self.layout.merged.get(&position) {
                let range = Merged {
                    last_row,
                    notes: notes.clone(),
                    value: value.clone(),
                };
                self.merged.insert(column, range);
            }
            written.insert(column, (notes, value));
        }
        if is_skipped {
            written.clear();
            if self.options.annotated {
                written.insert(0, (Tag::Skipped.note(""), "-".to_owned()));
            }
        }
        for (column, (notes, value)) in written {
            self.grid.add(Position { row, column }, &notes, &value)?;
        }
        Ok(())
    }

    fn is_skipped(&self, row: u32) -> Result<bool, WorkbookError> {
        match self.options.filtered_rows {
            _ if !self.layout.filtered.contains(&row) => Ok(false),
            Some(choice) => Ok(choice == FilteredRows::Skip),
            None => Err(WorkbookError::Filtered {
                count: self.layout.filtered.len(),
                first: u64::from(row) + 1,
            }),
        }
    }

    fn notes(&self, position: Position, cell: &Cell) -> String {
        let mut notes = cell.shown.clone();
        let stated = self.layout.links.get(&position).map(ToString::to_string);
        let target = self.formulas.target(position).or(stated);
        if let Some(source) = target.as_deref().and_then(as_source)
            && source != cell.value
            && !(self.is_file)(cell.value.trim())
        {
            notes += &Tag::Link.note(&source);
        }
        if let Some(cause) = self.layout.uncalculated.get(&position) {
            notes += &Tag::of(*cause).note(&position.name());
        }
        notes
    }
}
