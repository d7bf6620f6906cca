//! Measures a workbook's parts before calamine loads them. The sizes that a ZIP file declares may be false.

use std::io::{Cursor, Read};

use zip::ZipArchive;

use super::WorkbookError;

const MAX_PARTS: usize = 10_000;
const MAX_BYTES: usize = 64 << 20;
/// For each of the parts that calamine keeps in memory: the shared strings, the styles, and those that list other parts.
const MAX_LOADED_BYTES: usize = 32 << 20;
/// The memory for a tag of those parts, besides its text.
const STRING_TAG_BYTES: usize = 8;
const STYLE_TAG_BYTES: usize = 128;

#[derive(Default)]
struct Size {
    bytes: usize,
    tags: usize,
    /// The most bytes from one tag to the next.
    longest: usize,
}

impl Size {
    /// Stops after `limit` bytes.
    fn of(mut part: impl Read, limit: usize) -> std::io::Result<Self> {
        let mut size = Self::default();
        let mut buffer = vec![0; 64 << 10];
        let mut last_tag = 0;
        while size.bytes <= limit
            && let count @ 1.. = part.read(&mut buffer)?
        {
            for offset in (0..count).filter(|offset| buffer[*offset] == b'<') {
                size.tags += 1;
                size.longest = size.longest.max(size.bytes + offset - last_tag);
                last_tag = size.bytes + offset;
            }
            size.bytes += count;
        }
        Ok(size)
    }

    /// What calamine takes to load the part `name`.
    fn loaded_bytes(&self, name: &str) -> usize {
        match name.rsplit(['/', '\\']).next().unwrap_or_default() {
            "sharedstrings.xml" => self.bytes + self.tags * STRING_TAG_BYTES,
            // Every cell style has a copy of its font and of its number format.
            "styles.xml" => self.tags.saturating_mul(STYLE_TAG_BYTES + self.longest / 4),
            "workbook.xml" | "workbook.xml.rels" => self.bytes + self.tags * STYLE_TAG_BYTES,
            _ => 0,
        }
    }
}

pub(super) fn check(bytes: &[u8]) -> Result<(), WorkbookError> {
    let mut archive = ZipArchive::new(Cursor::new(bytes)).map_err(WorkbookError::unreadable)?;
    let too_large = |message: String| Err(WorkbookError::TooLarge(message));
    if archive.len() > MAX_PARTS {
        return too_large(format!(
            "the workbook exceeds the limit of {MAX_PARTS} parts"
        ));
    }
    let mut total = 0;
    for index in 0..archive.len() {
        let part = archive.by_index(index).map_err(WorkbookError::unreadable)?;
        let name = String::from_utf8_lossy(part.name_raw()).to_lowercase();
        let size = Size::of(part, MAX_BYTES - total).map_err(WorkbookError::unreadable)?;
        total += size.bytes;
        if total > MAX_BYTES {
            return too_large(format!(
                "the workbook exceeds the limit of {} MiB when it is unzipped",
                MAX_BYTES >> 20
            ));
        }
        if size.loaded_bytes(&name) > MAX_LOADED_BYTES {
            return too_large(format!(
                "the workbook's {name:.64} exceeds the limit of {} MiB of memory",
                MAX_LOADED_BYTES >> 20
            ));
        }
    }
    Ok(())
}
