//! The time range of a composition that is rendered.

use std::ops::Range;

use crate::fields::numbers::Seconds;
use crate::fields::object::object;
use crate::time::{FrameIndex, FrameRate, MediaTime};

object! {
    /// The time range of a composition that is rendered.
    TimeWindow / TimeWindowGiven = "time_window" {
        /// Start in seconds, rounded to the nearest frame. It must be before the end of the composition.
        from: MediaTime, or "0" = Seconds::MOMENT;
        /// End in seconds, rounded to the nearest frame; must be greater than `from`. Defaults to the end of the
        /// composition, and is clamped to it.
        to: MediaTime, optional = Seconds::MOMENT;
    }
}

impl TimeWindow {
    /// Its frames, at least one, in a composition of `total` frames. The error is a message about `from`.
    pub fn frames(&self, total: u64, rate: FrameRate) -> Result<Range<u64>, String> {
        let end = MediaTime::of_frame(FrameIndex(total), rate);
        if self.from >= end {
            return Err(format!(
                "window.from is {}, but the composition ends at {end}",
                self.from
            ));
        }
        let first = self.from.nearest_frame(rate).min(total - 1);
        let until = self.to.map_or(total, |to| to.nearest_frame(rate));
        Ok(first..until.clamp(first + 1, total))
    }

    /// How much of a composition's `duration` it covers, before rounding.
    pub(crate) fn length_within(&self, duration: MediaTime) -> MediaTime {
        let end = self.to.map_or(duration, |to| to.min(duration));
        end - self.from.min(end)
    }
}
