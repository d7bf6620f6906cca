//! The CSV of a sheet, written one cell at a time.

use super::WorkbookError;
use super::annotations::push_cell;
use super::layout::Position;

/// The limit of a batch's body. The notes of annotated CSV may take as much again.
const MAX_CSV_BYTES: usize = 16 << 20;

/// The rows so far. Their width is known only at the end.
#[derive(Default)]
pub(super) struct Grid {
    text: String,
    /// Those that have a value.
    rows: Vec<GridRow>,
    note_bytes: usize,
}

struct GridRow {
    index: usize,
    last_column: usize,
    /// Its end in the text.
    end: usize,
}

impl Grid {
    fn check_size(&self, bytes: usize) -> Result<(), WorkbookError> {
        if bytes > MAX_CSV_BYTES + self.note_bytes.min(MAX_CSV_BYTES) {
            let message = format!(
                "the sheet exceeds the limit of {} MiB as CSV",
                MAX_CSV_BYTES >> 20
            );
            return Err(WorkbookError::TooLarge(message));
        }
        Ok(())
    }

    pub(super) fn add(
        &mut self,
        position: Position,
        notes: &str,
        value: &str,
    ) -> Result<(), WorkbookError> {
        let cell = [notes, value].concat();
        if cell.is_empty() {
            return Ok(());
        }
        let (index, column) = (position.row as usize, position.column as usize);
        let separators = match self.rows.pop_if(|last| last.index >= index) {
            Some(last) if last.index == index && last.last_column < column => {
                column - last.last_column
            }
            Some(_) => return Err(WorkbookError::unreadable("its cells are out of order")),
            None => column,
        };
        self.note_bytes += notes.len();
        // A row also takes a line feed, and its entry here.
        self.check_size(self.text.len() + separators + cell.len() + index + self.rows.len() * 4)?;
        self.text.extend(std::iter::repeat_n(',', separators));
        push_cell(&mut self.text, &cell);
        self.rows.push(GridRow {
            index,
            last_column: column,
            end: self.text.len(),
        });
        Ok(())
    }

    pub(super) fn into_csv(self) -> Result<String, WorkbookError> {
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
            let bytes = (row.index - next_index) + (row.end - start) + padding + 1;
            self.check_size(csv.len() + bytes)?;
            csv.extend(std::iter::repeat_n('\n', row.index - next_index));
            csv.push_str(&self.text[start..row.end]);
            csv.extend(std::iter::repeat_n(',', padding).chain(['\n']));
            start = row.end;
            next_index = row.index + 1;
        }
        Ok(csv)
    }
}
