//! `window`: the output is a range of the composition's frames. The whole timeline is resolved first, so nothing moves.

use std::ops::Range;

use framelane_composition::time::MediaTime;
use framelane_types::FrameRange;

use crate::data::ramp::sample;
use crate::{ResolveError, Timeline};

impl Timeline {
    /// Reduces the output to the composition's `window`.
    pub(crate) fn keep_window(&mut self) -> Result<(), ResolveError> {
        let Some(window) = &self.composition.window else {
            return Ok(());
        };
        let frames = window
            .frames(self.last + 1, self.composition.frame_rate)
            .map_err(|message| ResolveError {
                code: "invalid_source".into(),
                message,
                path: "window.from".into(),
            })?;
        self.first = frames.start;
        self.frames = frames.end - frames.start;
        Ok(())
    }

    /// The times of the composition that the output covers. Output time counts from their start.
    pub fn window(&self) -> Range<MediaTime> {
        self.time_of(self.first)..self.time_of(self.first + self.frames)
    }

    /// The length of the output in samples.
    pub fn output_samples(&self) -> u64 {
        sample(self.time_of(self.frames))
    }

    /// The samples of [`Self::mix`] that the output has. `None`: all of them.
    pub fn audio_window(&self) -> Option<Range<u64>> {
        let whole = sample(self.time_of(self.last + 1));
        let length = self.output_samples();
        // The start and the length may both round up.
        let start = sample(self.time_of(self.first)).min(whole.saturating_sub(length));
        (length < whole).then_some(start..start + length)
    }

    /// The output frames that show these frames of the composition.
    pub(crate) fn in_output(&self, frames: Range<u64>) -> Option<FrameRange> {
        let shift = |frame: u64| frame.saturating_sub(self.first).min(self.frames);
        FrameRange::new(shift(frames.start), shift(frames.end))
    }
}
