//! The `sidx` boxes of a DASH file, which state the bytes and the time of the fragments after them. See ISO/IEC 14496-12,
//! §8.16.3.

use super::fields::Fields;
use crate::container::Clock;

/// That of a box with 65,535 references.
pub(super) const MAX_BYTES: u64 = 1 << 20;

/// Times are in nanoseconds.
#[derive(Default)]
pub(super) struct SegmentIndex {
    /// That of the first box.
    start: Option<i64>,
    /// The latest end among the boxes whose fragments exceed the file.
    lost_end: Option<i64>,
}

/// What one box refers to.
struct Indexed {
    start: i64,
    end: i64,
    bytes: u64,
}

impl SegmentIndex {
    /// Adds the `body` of a box, after which the file has `remaining` bytes.
    pub(super) fn add(&mut self, body: &[u8], remaining: u64) {
        if let Some(Indexed { start, end, bytes }) = read(body) {
            self.start.get_or_insert(start);
            self.lost_end = self.lost_end.max((bytes > remaining).then_some(end));
        }
    }

    /// The duration that the file would have, if it lacks indexed fragments.
    pub(super) fn lost_duration(&self) -> Option<i64> {
        self.lost_end?.checked_sub(self.start?)
    }
}

fn read(body: &[u8]) -> Option<Indexed> {
    let mut fields = Fields::new(body);
    let (version, _) = fields.full()?;
    fields.skip(4)?;
    let clock = Clock::hertz(fields.u32().filter(|timescale| *timescale > 0)?);
    let start = i64::try_from(fields.sized(version)?).ok()?;
    let mut bytes = fields.sized(version)?;
    let mut end = start;
    for _ in 0..fields.u32()? & 0xffff {
        bytes = bytes.checked_add((fields.u32()? & 0x7fff_ffff).into())?;
        end = end.checked_add(fields.u32()?.into())?;
        fields.skip(4)?;
    }
    Some(Indexed {
        start: clock.nanos(start),
        end: clock.nanos(end),
        bytes,
    })
}
