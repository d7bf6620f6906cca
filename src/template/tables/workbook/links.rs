//! The targets of links, among them those of `HYPERLINK` formulas, whose stored result is only the label.

use std::collections::BTreeMap;

use calamine::DataRef;

use super::formats::digits;
use super::layout::Position;
use super::{Workbook, WorkbookError};

/// An operand of `&`.
enum Operand {
    Text(String),
    Cell(Position),
}

/// The formulas whose target joins texts and cells of their sheet.
#[derive(Default)]
pub(super) struct LinkFormulas {
    targets: BTreeMap<Position, Vec<Operand>>,
    /// The values of the cells that they name, as far as the sheet has been read.
    cells: BTreeMap<Position, Option<String>>,
}

impl LinkFormulas {
    pub(super) fn read(workbook: &mut Workbook<'_>, sheet: &str) -> Result<Self, WorkbookError> {
        let mut found = Self::default();
        let mut cells = workbook.worksheet_cells_reader(sheet)?;
        while let Some(cell) = cells.next_cell_with_formula()? {
            let Some(operands) = cell.formula.as_deref().and_then(operands) else {
                continue;
            };
            for operand in &operands {
                if let Operand::Cell(position) = operand {
                    found.cells.insert(*position, None);
                }
            }
            let (row, column) = cell.pos;
            found.targets.insert(Position { row, column }, operands);
        }
        Ok(found)
    }

    /// `&` takes a number without its format.
    pub(super) fn observe(&mut self, position: Position, data: &DataRef<'_>, text: &str) {
        if let Some(slot) = self.cells.get_mut(&position) {
            *slot = Some(match data {
                DataRef::Float(number) => digits(*number),
                DataRef::DateTime(serial) => digits(serial.as_f64()),
                _ => text.to_owned(),
            });
        }
    }

    pub(super) fn target(&self, position: Position) -> Option<String> {
        let operands = self.targets.get(&position)?.iter();
        let texts = operands.map(|operand| match operand {
            Operand::Text(text) => Some(text.as_str()),
            Operand::Cell(position) => self.cells[position].as_deref(),
        });
        texts.collect()
    }
}

/// Those of the first argument in `HYPERLINK("https://example.com/" & A2, "Photo")`.
fn operands(formula: &str) -> Option<Vec<Operand>> {
    let (function, mut rest) = formula.split_once('(')?;
    let function = function.trim_start_matches(['=', ' ']);
    function.eq_ignore_ascii_case("HYPERLINK").then_some(())?;
    let mut operands = Vec::new();
    loop {
        rest = rest.trim_start();
        if let Some(quoted) = rest.strip_prefix('"') {
            let text;
            (text, rest) = quoted.split_once('"')?;
            operands.push(Operand::Text(text.to_owned()));
        } else {
            let reference;
            (reference, rest) = rest.split_at(rest.find(['&', ',', ')'])?);
            operands.push(Operand::Cell(Position::parse(reference.trim_end())?));
        }
        rest = rest.trim_start();
        match rest.strip_prefix('&') {
            Some(next) => rest = next,
            None => return rest.starts_with([',', ')']).then_some(operands),
        }
    }
}

/// A target as a `url` variable takes it. `None`: it is a place in the workbook.
pub(super) fn as_source(target: &str) -> Option<String> {
    if target.is_empty() || target.starts_with('#') {
        return None;
    }
    if target.contains(':') {
        return Some(target.to_owned());
    }
    let path = percent_encoding::percent_decode_str(target).decode_utf8_lossy();
    Some(path.replace('\\', "/"))
}
