//! Reads an excerpt: some byte ranges of a file, at their original offsets. [`EXCERPT_MAGIC`] describes the format.

use std::fs::File;
use std::io;
use std::ops::Range;
use std::os::unix::fs::FileExt as _;

use framelane_types::EXCERPT_MAGIC;

use crate::MediaError;

/// No excerpt that a node writes has more ranges.
const MAX_RANGES: usize = 1 << 16;

#[derive(Debug)]
pub(super) struct Excerpt {
    /// The length of the original.
    pub(super) length: u64,
    /// Sorted ranges of the original, each with its offset in the excerpt. None lies within another.
    ranges: Vec<(Range<u64>, u64)>,
}

impl Excerpt {
    /// `None`: `file`, of `size` bytes, is not an excerpt.
    pub(super) fn open(file: &File, size: u64) -> io::Result<Option<Self>> {
        let pair = |offset| {
            let mut bytes = [[0; 8]; 2];
            file.read_exact_at(bytes.as_flattened_mut(), offset)
                .map(|()| bytes.map(u64::from_be_bytes))
        };
        let header = if size >= 16 { pair(0)? } else { [0; 2] };
        if header[0].to_be_bytes() != EXCERPT_MAGIC {
            return Ok(None);
        }
        let (mut ranges, mut offset) = (Vec::new(), 16_u64);
        while size.saturating_sub(offset) >= 16 && ranges.len() < MAX_RANGES {
            let [start, length] = pair(offset)?;
            let length = length.min(size - offset - 16);
            ranges.push((start..start.saturating_add(length), offset + 16));
            offset += 16 + length;
        }
        ranges.sort_by_key(|(range, _)| range.start);
        ranges.dedup_by(|(next, _), (previous, _)| next.end <= previous.end);
        Ok(Some(Self {
            length: header[1],
            ranges,
        }))
    }

    fn range_at(&self, offset: u64) -> Option<&(Range<u64>, u64)> {
        let next = self
            .ranges
            .partition_point(|(range, _)| range.start <= offset);
        self.ranges
            .get(next.checked_sub(1)?)
            .filter(|(range, _)| offset < range.end)
    }

    /// The first offset from `offset` on that the excerpt lacks.
    pub(super) fn available_end(&self, mut offset: u64) -> u64 {
        while let Some((range, _)) = self.range_at(offset) {
            offset = range.end;
        }
        offset
    }

    /// A missing byte is an engine error, so that it is never taken for damage.
    pub(super) fn read(
        &self,
        file: &File,
        mut into: &mut [u8],
        mut offset: u64,
    ) -> Result<(), MediaError> {
        while !into.is_empty() {
            let missing =
                || MediaError::Engine(format!("byte {offset} of the source was not fetched"));
            let (range, stored) = self.range_at(offset).ok_or_else(missing)?;
            let (now, rest) = into.split_at_mut(
                into.len()
                    .min(usize::try_from(range.end - offset).unwrap_or(usize::MAX)),
            );
            file.read_exact_at(now, stored + (offset - range.start))?;
            (offset, into) = (offset + now.len() as u64, rest);
        }
        Ok(())
    }
}
