//! Converts audio to 48 kHz.
//!
//! A resampler zero-pads its input, and so rings at a file's edges. The input is therefore
//! extended by point reflection. Output sample positions are exact, wherever reading starts.

use std::collections::VecDeque;
use std::ops::Range;

use num_rational::Ratio;

use super::moov::SOUND_RATE;
use crate::MediaError;
use crate::sound::polyphase::{MAX_REACH, Polyphase};
use crate::sound::{SoundStream, Stereo};

/// Input samples that the filter reaches to each side, at most.
const MARGIN: i64 = MAX_REACH as i64;
/// Input samples that are converted at a time.
const CHUNK: i64 = 4096;
/// Output samples by which rounding may make a clip longer than its source.
const OVERRUN: i64 = 2;

/// A stream of another sample rate, at 48 kHz.
pub(super) struct Resampled<S> {
    source: S,
    converter: Polyphase,
    /// Output samples per input sample.
    ratio: Ratio<i128>,
    /// The input positions that have audio, and the one at which `source` was opened.
    audible: Range<i64>,
    opened_at: i64,
    /// Input from position `window_at` on, and the next position to convert.
    window: Vec<Stereo>,
    window_at: i64,
    converted: i64,
    /// Output from position `ready_at` on; the first position wanted, and the next.
    ready: VecDeque<Stereo>,
    ready_at: i64,
    from: i64,
    at: i64,
}

fn narrow(value: Ratio<i128>) -> i64 {
    i64::try_from(value.round().to_integer()).unwrap_or(i64::MAX)
}

/// Where conversion starts for output position `from`: at an input sample that coincides with an output sample.
fn first_input(ratio: Ratio<i128>, from: i128) -> Ratio<i128> {
    let earliest = ratio.recip() * from - i128::from(MARGIN);
    (earliest / ratio.denom()).floor() * ratio.denom()
}

fn count(samples: i64) -> usize {
    usize::try_from(samples).unwrap_or(0)
}

impl<S: SoundStream> Resampled<S> {
    /// Reads from output position `from` on. `open` opens the source at an input position.
    pub(super) fn new(
        open: impl FnOnce(u64) -> Result<S, MediaError>,
        rate: u32,
        audible: Range<i64>,
        from: u64,
    ) -> Result<Self, MediaError> {
        let ratio = Ratio::new(i128::from(SOUND_RATE), rate.into());
        let start = first_input(ratio, from.into());
        let (converted, from) = (narrow(start), i64::try_from(from).unwrap_or(i64::MAX));
        Ok(Self {
            source: open(converted.max(0).unsigned_abs())?,
            converter: Polyphase::new(rate),
            ratio,
            audible,
            opened_at: converted.max(0),
            window: Vec::new(),
            window_at: converted.max(0),
            converted,
            ready: VecDeque::new(),
            ready_at: narrow(start * ratio),
            from,
            at: from,
        })
    }

    fn on_output(&self, position: i64) -> i64 {
        narrow(self.ratio * i128::from(position))
    }

    fn extended(&self, position: i64) -> Stereo {
        let at = |position: i64| {
            let index = usize::try_from(position - self.window_at).ok();
            index
                .and_then(|index| self.window.get(index).copied())
                .unwrap_or_default()
        };
        let inside = |position: i64| position.min(self.audible.end - 1).max(self.audible.start);
        let edge = inside(position);
        if edge == position {
            at(position)
        } else if (edge - position).abs() <= MARGIN {
            let (pivot, mirrored) = (at(edge), at(inside(2 * edge - position)));
            [0, 1].map(|side| 2.0 * pivot[side] - mirrored[side])
        } else {
            [0.0; 2]
        }
    }

    fn convert_chunk(&mut self) -> Result<(), MediaError> {
        let (end, filled) = (self.converted + CHUNK, self.window.len());
        self.window.resize(
            count(end + 2 * MARGIN - self.window_at).max(filled),
            [0.0; 2],
        );
        self.source.read(&mut self.window[filled..])?;
        if self.converted >= self.audible.start.max(self.window_at) && end <= self.audible.end {
            let chunk = &self.window[count(self.converted - self.window_at)..][..count(CHUNK)];
            self.converter.convert(chunk, &mut self.ready);
        } else {
            let chunk: Vec<Stereo> = (self.converted..end)
                .map(|position| self.extended(position))
                .collect();
            self.converter.convert(&chunk, &mut self.ready);
        }
        self.converted = end;
        let stale = (end - 2 * MARGIN - 1 - self.window_at).max(0);
        self.window.drain(..count(stale));
        self.window_at += stale;
        Ok(())
    }
}

impl<S: SoundStream> SoundStream for Resampled<S> {
    fn read(&mut self, out: &mut [Stereo]) -> Result<(), MediaError> {
        let skipped = count(self.at - self.ready_at);
        while self.ready.len() < skipped + out.len() {
            self.convert_chunk()?;
        }
        let audible = self.on_output(self.audible.start)
            ..self.on_output(self.audible.end).saturating_add(OVERRUN);
        let samples = self.ready.drain(..skipped + out.len()).skip(skipped);
        for (slot, sample) in out.iter_mut().zip(samples) {
            *slot = if audible.contains(&self.at) {
                sample
            } else {
                [0.0; 2]
            };
            self.at += 1;
        }
        self.ready_at = self.at;
        Ok(())
    }

    fn skip(&mut self, samples: u64) -> Result<(), MediaError> {
        self.at = self.at.saturating_add_unsigned(samples);
        let start = first_input(self.ratio, self.at.into());
        self.converted = narrow(start);
        self.ready_at = narrow(start * self.ratio);
        let previous = std::mem::replace(&mut self.window_at, self.converted.max(0));
        self.source.skip(self.window_at.abs_diff(previous))
    }

    fn take_lost(&mut self) -> Vec<(u64, u64)> {
        let lost = self.source.take_lost().into_iter();
        let here = |sample: u64| {
            (self.on_output(self.opened_at.saturating_add_unsigned(sample)) - self.from)
                .max(0)
                .unsigned_abs()
        };
        lost.map(|(from, to)| (here(from), here(to))).collect()
    }
}
