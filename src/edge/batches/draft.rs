//! A batch that is parsed, but not yet stored.

use std::collections::BTreeMap;
use std::sync::Arc;

use bytes::Bytes;
use serde::Serialize;

use super::OVERHEAD_BYTES;
use crate::composition::Violation;
use crate::error::ApiError;
use crate::memory::parsed_size;
use crate::projects::encode;
use crate::template::{Document, Packed, Row, Table, Template, Values};

/// Bytes of a whole batch's rows, when they are parsed and when they are expanded.
pub(super) const MAX_BYTES: usize = 256 << 20;
/// Bytes of a row's violation and of its stored copy. Any row may turn out to be invalid.
const ERROR_BYTES: usize = 1 << 10;

/// What a batch renders. Stored as JSON.
#[derive(Debug, Serialize)]
pub(super) struct Input {
    pub(super) document: Document,
    /// Values for all rows.
    pub(super) values: Arc<Values>,
    pub(super) priority: i8,
    /// The base of its renders' links.
    pub(super) base: String,
    /// The `output_filename` of the rows that `number_duplicates` has renamed, by index.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub(super) file_names: BTreeMap<usize, String>,
    /// The violations of the rows that `skip_invalid` leaves out, by index. They quote cells, so a purge must delete them.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub(super) errors: BTreeMap<usize, Vec<Violation>>,
    /// Without its rows, and last: [`Draft::encode`] inserts them.
    pub(super) table: Table,
}

/// Collects rows, up to the one that exceeds [`MAX_BYTES`].
#[derive(Debug, Default)]
pub(super) struct BoundedRows(pub(super) Packed<Row>);

impl Extend<Row> for BoundedRows {
    fn extend<I: IntoIterator<Item = Row>>(&mut self, rows: I) {
        for row in rows {
            if self.0.bytes() <= MAX_BYTES {
                self.0.push(&row);
            }
        }
    }
}

#[derive(Debug)]
pub(super) struct Draft {
    pub(super) input: Input,
    /// With the values for all rows.
    pub(super) template: Template,
    pub(super) rows: Packed<Row>,
}

impl Draft {
    /// What messages call the row at `index`.
    pub(super) fn row_name(&self, index: usize) -> String {
        self.rows.get(index).name(index)
    }

    /// The bytes to reserve for it, and for a response that has its rows.
    pub(super) fn memory(&self) -> Result<usize, ApiError> {
        let rows = 2 * self.rows.bytes() + self.rows.count() * ERROR_BYTES;
        Ok(rows + parsed_size(encode(&self.input)?.len()) + OVERHEAD_BYTES)
    }

    /// The object to store. It takes over the buffer of the rows.
    pub(super) fn encode(self) -> Result<Bytes, ApiError> {
        const AFTER_ROWS: &[u8] = b"]}}]";
        let without_rows = encode(&self.input)?;
        let before_rows = without_rows
            .strip_suffix(AFTER_ROWS)
            .ok_or_else(ApiError::internal)?;
        let mut text = self.rows.into_text();
        drop(text.splice(..0, before_rows.iter().copied()));
        text.extend_from_slice(AFTER_ROWS);
        Ok(text.into())
    }
}
