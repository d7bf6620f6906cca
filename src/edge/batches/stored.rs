//! Where the parts of a stored input are, so that each can be read and parsed by itself.

use std::collections::BTreeMap;
use std::ops::Range;

use bytes::Bytes;
use cluster::model::{Digest, NewBatch};
use serde::{Deserialize, Serialize};
use serde_json::value::RawValue;

use crate::error::ApiError;
use crate::projects::{decode, encode, lost};
use crate::store::digest;
use crate::template::Row;

/// The unit in which an input is read again, verified and cached.
pub(super) const BLOCK_BYTES: usize = 256 << 10;

/// A stored [`Input`](super::draft::Input) whose parts are not parsed.
#[derive(Serialize, Deserialize)]
struct RawInput<'a> {
    #[serde(borrow)]
    document: &'a RawValue,
    values: &'a RawValue,
    priority: i8,
    base: String,
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    file_names: BTreeMap<u32, &'a RawValue>,
    /// From level 18 on.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    errors: BTreeMap<u32, &'a RawValue>,
    table: RawTable<'a>,
}

#[derive(Serialize, Deserialize)]
struct RawTable<'a> {
    #[serde(borrow)]
    columns: &'a RawValue,
    /// From level 15 on, an erased row is null.
    rows: Vec<Option<&'a RawValue>>,
}

impl<'a> RawInput<'a> {
    fn of(bytes: &'a [u8], batch: &NewBatch) -> Result<Self, ApiError> {
        let input: Self = decode(bytes, &subject(batch))?;
        if input.table.rows.len() != batch.rows as usize {
            return Err(lost(&subject(batch)));
        }
        Ok(input)
    }
}

/// What errors call a batch's input.
pub(super) fn subject(batch: &NewBatch) -> String {
    format!("the template and rows of {}", batch.id)
}

/// An input without the cells and file names of the rows at `indices`, and what messages call those rows.
pub(super) fn without_rows(
    bytes: &[u8],
    batch: &NewBatch,
    indices: &[u32],
) -> Result<(Bytes, Vec<String>), ApiError> {
    let mut input = RawInput::of(bytes, batch)?;
    let mut names = Vec::new();
    for &index in indices {
        input.file_names.remove(&index);
        let text = input.table.rows[index as usize].take();
        let row = text.and_then(|text| serde_json::from_str::<Row>(text.get()).ok());
        names.push(row.unwrap_or_default().name(index as usize));
    }
    Ok((encode(&input)?, names))
}

/// The indices of the rows that a stored input has erased; `None` if it cannot be parsed.
pub fn erased_rows(bytes: &[u8], batch: &NewBatch) -> Option<Vec<u32>> {
    let index = Index::of(bytes, batch).ok()?;
    Some(
        (0..batch.rows)
            .filter(|row| index.is_erased(*row))
            .collect(),
    )
}

/// A JSON value within an input.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Part {
    Document,
    Values,
    Columns,
    Row(u32),
    FileName(u32),
    Errors(u32),
}

/// The layout of an input. It has no cells.
#[derive(Debug)]
pub(super) struct Index {
    pub(super) priority: i8,
    pub(super) base: String,
    /// The size and digest of each block.
    pub(super) blocks: Vec<(usize, Digest)>,
    ranges: BTreeMap<Part, Range<usize>>,
}

impl Index {
    /// About its memory for each row.
    pub(super) const ROW_BYTES: usize = 48;

    pub(super) fn of(bytes: &[u8], batch: &NewBatch) -> Result<Self, ApiError> {
        let input = RawInput::of(bytes, batch)?;
        let mut parts = vec![
            (Part::Document, input.document),
            (Part::Values, input.values),
            (Part::Columns, input.table.columns),
        ];
        for (row, text) in (0..).zip(input.table.rows) {
            parts.extend(text.map(|text| (Part::Row(row), text)));
        }
        for (row, text) in input.file_names {
            parts.push((Part::FileName(row), text));
        }
        for (row, text) in input.errors {
            parts.push((Part::Errors(row), text));
        }
        let ranges = parts.into_iter().map(|(part, text)| {
            let start = text.get().as_ptr().addr() - bytes.as_ptr().addr();
            (part, start..start + text.get().len())
        });
        let blocks = bytes.chunks(BLOCK_BYTES);
        Ok(Self {
            priority: input.priority,
            base: input.base,
            blocks: blocks.map(|block| (block.len(), digest(block))).collect(),
            ranges: ranges.collect(),
        })
    }

    pub(super) fn is_erased(&self, row: u32) -> bool {
        !self.ranges.contains_key(&Part::Row(row))
    }

    /// The bytes of a part, which are none if it does not exist.
    pub(super) fn range(&self, part: Part) -> Range<usize> {
        self.ranges.get(&part).cloned().unwrap_or_default()
    }
}
