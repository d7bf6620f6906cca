//! What a sheet says besides its values: filters, merged cells, links, and formulas that were never calculated.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::RangeInclusive;
use std::rc::Rc;

use quick_xml::events::{BytesStart, Event};

use super::WorkbookError;
use super::package::{Package, Relationship, attribute, is_set, resolve};
use crate::tables::csv_records::column_letters;

/// The cells that one link may cover.
const MAX_LINKED_CELLS: usize = 250_000;
const CRITERIA: [&str; 6] = [
    "filters",
    "customFilters",
    "top10",
    "dynamicFilter",
    "colorFilter",
    "iconFilter",
];

/// A cell, counted from 0.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Position {
    pub(super) row: u32,
    pub(super) column: u32,
}

impl Position {
    /// Reads `B2` or `$B$2`.
    pub(super) fn parse(reference: &str) -> Option<Self> {
        let (letters, digits) =
            reference.split_at(reference.find(|character: char| character.is_ascii_digit())?);
        let letters = letters.trim_matches('$');
        let mut column = 0;
        for letter in letters.chars() {
            letter.is_ascii_alphabetic().then_some(())?;
            column = u32::checked_mul(column, 26)?.checked_add(letter.to_digit(36)? - 9)?;
        }
        Some(Self {
            row: digits.parse::<u32>().ok()?.checked_sub(1)?,
            column: column.checked_sub(1)?,
        })
    }

    /// Such as `B2`.
    pub(super) fn name(self) -> String {
        column_letters(self.column as usize) + &(u64::from(self.row) + 1).to_string()
    }
}

/// The first and the last cell of an element's `ref`.
fn corners(element: &BytesStart<'_>) -> Option<(Position, Position)> {
    let range = attribute(element, "ref")?;
    let (first, last) = range.split_once(':').unwrap_or((&range, &range));
    Position::parse(first).zip(Position::parse(last))
}

/// Why a formula's stored result cannot be trusted.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Uncalculated {
    /// It has none, as from openpyxl.
    Missing,
    /// All of its column are 0, as from `XlsxWriter`.
    Zero,
}

impl Uncalculated {
    pub(super) fn message(self, cell: &str) -> String {
        let cause = match self {
            Self::Missing => "has no stored result",
            Self::Zero => "was never calculated, and stores 0 like all others of its column",
        };
        format!(
            "the formula in {cell:.16} {cause}; open the workbook in a spreadsheet program, recalculate it and save it"
        )
    }
}

#[derive(Debug, Default)]
pub(super) struct Layout {
    /// The hidden rows within a filter that has a criterion.
    pub(super) filtered: BTreeSet<u32>,
    /// The last row of each merged range, by its first cell.
    pub(super) merged: BTreeMap<Position, u32>,
    pub(super) links: BTreeMap<Position, Rc<str>>,
    pub(super) uncalculated: BTreeMap<Position, Uncalculated>,
    pub(super) has_link_formulas: bool,
    /// Its `dimension` is no range of cells, such as `1:4`.
    pub(super) has_odd_dimension: bool,
}

impl Layout {
    pub(super) fn read(package: &mut Package<'_>, path: &str) -> Result<Self, WorkbookError> {
        let relationships = package.relationships(path)?;
        let mut layout = Self::default();
        let mut cells = Cells::default();
        let mut filters = Filters::default();
        package.scan(path, |event| {
            cells.visit(event);
            filters.visit(event);
            if let Event::Start(element) = event {
                layout.visit(element, &relationships);
            }
        })?;
        for table in relationships.values().filter(|one| one.kind == "table") {
            package.scan(&resolve(path, &table.target), |event| filters.visit(event))?;
        }
        if filters.is_in_filter_mode && !filters.has_auto_filter {
            filters.active.push(0..=u32::MAX);
        }
        layout.filtered = cells.hidden_rows;
        layout
            .filtered
            .retain(|row| filters.active.iter().any(|rows| rows.contains(row)));
        layout.has_link_formulas = cells.has_link_formulas;
        layout.uncalculated = cells.uncalculated;
        layout.uncalculated.retain(|position, cause| {
            *cause == Uncalculated::Missing
                || package.needs_calculation && !cells.calculated_columns.contains(&position.column)
        });
        Ok(layout)
    }

    fn visit(&mut self, element: &BytesStart<'_>, relationships: &BTreeMap<String, Relationship>) {
        match element.local_name().as_ref() {
            "dimension" => self.has_odd_dimension = corners(element).is_none(),
            "mergeCell" => {
                let tall = corners(element).filter(|(first, last)| last.row > first.row);
                self.merged
                    .extend(tall.map(|(first, last)| (first, last.row)));
            }
            "hyperlink" => {
                let link = attribute(element, "id").and_then(|id| relationships.get(&*id));
                let Some((link, (first, last))) = link.zip(corners(element)) else {
                    return;
                };
                let target: Rc<str> = match attribute(element, "location") {
                    Some(fragment) => format!("{}#{fragment}", link.target).into(),
                    None => link.target.as_str().into(),
                };
                let cells = (first.row..=last.row).flat_map(|row| {
                    (first.column..=last.column).map(move |column| Position { row, column })
                });
                for position in cells.take(MAX_LINKED_CELLS) {
                    self.links.insert(position, Rc::clone(&target));
                }
            }
            _ => {}
        }
    }
}

/// Finds the rows of the filters that have a criterion.
#[derive(Default)]
struct Filters {
    active: Vec<RangeInclusive<u32>>,
    /// Those of the filter that is being read.
    current: Option<RangeInclusive<u32>>,
    /// A saved view's filter is not applied.
    is_in_view: bool,
    /// An advanced filter shows only in the sheet's `filterMode`.
    is_in_filter_mode: bool,
    has_auto_filter: bool,
}

impl Filters {
    fn visit(&mut self, event: &Event<'_>) {
        match event {
            Event::Start(element) => match element.local_name().as_ref() {
                "customSheetViews" => self.is_in_view = true,
                "sheetPr" => self.is_in_filter_mode = is_set(element, "filterMode"),
                "autoFilter" if !self.is_in_view => {
                    self.has_auto_filter = true;
                    // Some writers give only the header's cells.
                    self.current = Some(match corners(element) {
                        Some((first, last)) if last.row > first.row => first.row + 1..=last.row,
                        other => other.map_or(0, |(first, _)| first.row + 1)..=u32::MAX,
                    });
                }
                name if self.current.is_some() && CRITERIA.contains(&name) => {
                    self.active.extend(self.current.take());
                }
                _ => {}
            },
            Event::End(element) => match element.local_name().as_ref() {
                "customSheetViews" => self.is_in_view = false,
                "autoFilter" => self.current = None,
                _ => {}
            },
            _ => {}
        }
    }
}

/// Finds hidden rows, and the results of formulas.
#[derive(Default)]
struct Cells {
    hidden_rows: BTreeSet<u32>,
    /// With every formula that stores 0.
    uncalculated: BTreeMap<Position, Uncalculated>,
    /// Those with a formula that stores something else.
    calculated_columns: BTreeSet<u32>,
    has_link_formulas: bool,
    /// That of the current cell, or else of the next.
    position: Position,
    cell: Cell,
}

#[derive(Default)]
struct Cell {
    is_text: bool,
    has_formula: bool,
    is_in_result: bool,
    /// The start of its result, if it has a formula.
    result: Option<String>,
}

impl Cells {
    fn visit(&mut self, event: &Event<'_>) {
        match event {
            Event::Start(element) => self.start(element),
            Event::Text(text) if self.cell.is_in_result => {
                self.cell.result = Some(format!("{:.8}", text.xml10_content().trim()));
            }
            Event::Text(text) if self.cell.has_formula && !self.has_link_formulas => {
                let formula = text.xml10_content().to_ascii_uppercase();
                self.has_link_formulas = formula.contains("HYPERLINK(");
            }
            Event::End(element) => match element.local_name().as_ref() {
                "v" => self.cell.is_in_result = false,
                "c" => self.end_cell(),
                "row" => {
                    self.position = Position {
                        row: self.position.row.saturating_add(1),
                        column: 0,
                    };
                }
                _ => {}
            },
            _ => {}
        }
    }

    fn start(&mut self, element: &BytesStart<'_>) {
        match element.local_name().as_ref() {
            "row" => {
                let number = attribute(element, "r").and_then(|number| number.parse::<u32>().ok());
                self.position.row = number.map_or(self.position.row, |row| row.saturating_sub(1));
                if is_set(element, "hidden") {
                    self.hidden_rows.insert(self.position.row);
                }
            }
            "c" => {
                let position = attribute(element, "r").and_then(|name| Position::parse(&name));
                self.position = position.unwrap_or(self.position);
                self.cell = Cell {
                    is_text: attribute(element, "t").is_some_and(|kind| kind != "n"),
                    ..Cell::default()
                };
            }
            "f" => self.cell.has_formula = true,
            "v" | "is" if self.cell.has_formula => {
                self.cell.is_in_result = true;
                self.cell.result = Some(String::new());
            }
            _ => {}
        }
    }

    fn end_cell(&mut self) {
        let cell = std::mem::take(&mut self.cell);
        let cause = match cell.result.as_deref() {
            None => Some(Uncalculated::Missing),
            Some("") if !cell.is_text => Some(Uncalculated::Missing),
            Some("0") if !cell.is_text => Some(Uncalculated::Zero),
            Some(_) => None,
        };
        match cause {
            _ if !cell.has_formula => {}
            Some(cause) => _ = self.uncalculated.insert(self.position, cause),
            None => _ = self.calculated_columns.insert(self.position.column),
        }
        self.position.column = self.position.column.saturating_add(1);
    }
}
