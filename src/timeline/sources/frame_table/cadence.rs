//! Irregular timestamps: their jitter, and the rate of the motion that they record.

use std::borrow::Cow;
use std::sync::{Arc, OnceLock};

use framelane_composition::time::FrameRate;

use super::{FrameTable, JITTER};

/// Nanoseconds by which rounding to milliseconds changes a step.
const ROUNDING: f64 = 1e6;
/// The share by which rates that agree may differ. Heavy jitter makes a measured rate that uncertain.
const AGREEMENT: f64 = 0.1;
/// The largest factor between the rates of the output and of a source that is evened out.
const MAX_FACTOR: u32 = 6;
/// The steps over which a rate is measured, so that jitter averages out.
const WINDOW: usize = 8;
/// One window in so many may be faster than the motion, as when a stalled recorder catches up.
const OUTLIERS: usize = 20;

/// The first result of [`FrameTable::without_jitter`]. It is no part of the table's value.
#[derive(Debug, Clone, Default)]
pub(super) struct Evened(OnceLock<Arc<(FrameRate, Option<FrameTable>)>>);

impl PartialEq for Evened {
    fn eq(&self, _: &Self) -> bool {
        true
    }
}

impl Eq for Evened {}

impl FrameTable {
    /// The table from which an output at `rate` chooses frames.
    pub(crate) fn without_jitter(&self, rate: FrameRate) -> Cow<'_, Self> {
        let (known_rate, known) = &**self
            .evened
            .0
            .get_or_init(|| Arc::new((rate, self.evened_for(rate))));
        if *known_rate == rate {
            Cow::Borrowed(known.as_ref().unwrap_or(self))
        } else {
            self.evened_for(rate)
                .map_or(Cow::Borrowed(self), Cow::Owned)
        }
    }

    /// Each frame follows the previous one by one period, unless that would move it by over half a period. Rounding to
    /// the output's frames would instead drop many wherever the source is half a frame out of phase with them. The period
    /// is one frame of the output, several, or a whole fraction of one.
    fn evened_for(&self, rate: FrameRate) -> Option<Self> {
        let output = f64::from(rate.numerator()) / f64::from(rate.denominator());
        let per_second = |(source_frames, output_frames): (u32, u32)| {
            output * f64::from(source_frames) / f64::from(output_frames)
        };
        let mut ratios = (1..=MAX_FACTOR).flat_map(|factor| [(1, factor), (factor, 1)]);
        let ratio = ratios.find(|ratio| {
            let agrees = |own: f64| (own / per_second(*ratio) - 1.0).abs() <= AGREEMENT;
            (self.nominal_rate().is_some_and(agrees) || self.average_rate().is_some_and(agrees))
                && (*ratio == (1, 1) || self.is_steady(per_second(*ratio)))
        })?;
        if !self.has_jitter(per_second(ratio)) || !self.packed.blanks.is_empty() {
            return None;
        }
        let (source_frames, output_frames) = ratio;
        // A tick is a nanosecond divided by this numerator of the even rate.
        let numerator = i64::from(rate.numerator()) * i64::from(source_frames);
        let period = i64::from(rate.denominator()) * i64::from(output_frames) * 1_000_000_000;
        let end = self.end().checked_mul(numerator)?;
        let mut times: Vec<i64> = Vec::new();
        for time in self.times() {
            let time = time.checked_mul(numerator)?;
            let regular = times
                .last()
                .map_or(time, |previous| previous.saturating_add(period));
            times.push(
                regular
                    .clamp(time.checked_sub(period / 2)?, time.checked_add(period / 2)?)
                    .min(end),
            );
        }
        let mut evened = Self::new(numerator.unsigned_abs() * 1_000_000_000, 1, &times, end);
        evened.packed.tolerance = self.packed.tolerance;
        Some(evened)
    }

    /// Each run's number of steps, and their nanoseconds.
    fn steps(&self) -> impl Iterator<Item = (u64, f64)> {
        let tick = 1e9 * self.packed.seconds as f64 / self.packed.ticks as f64;
        self.packed
            .runs
            .iter()
            .map(move |&(count, step)| (count, step as f64 * tick))
    }

    /// Whether most steps are near the period of `rate`. A screen recording's average comes from bursts and pauses.
    fn is_steady(&self, rate: f64) -> bool {
        let near = self
            .steps()
            .filter(|(_, step)| (step * rate / 1e9 - 1.0).abs() < 0.5);
        near.map(|(count, _)| count).sum::<u64>() >= self.count / 4 * 3
    }

    /// Whether steps are both too short and too long for `rate`, and not just because of dropped frames or one edit.
    fn has_jitter(&self, rate: f64) -> bool {
        let period = 1e9 / rate;
        let own = self.nominal_rate().map_or(period, |nominal| 1e9 / nominal);
        let mut off_grid = self
            .steps()
            .filter(|(_, step)| (step - own * (step / own).round()).abs() > ROUNDING);
        off_grid.nth(1).is_some()
            && self.steps().any(|(_, step)| step < period - ROUNDING)
            && self.steps().any(|(_, step)| step > period + ROUNDING)
    }

    /// The highest rate that a variable source sustains. `None`: its rate is constant, apart from some dropped frames.
    pub(crate) fn motion_rate(&self) -> Option<f64> {
        let nominal = self.nominal_rate()?;
        let is_odd = |(_, step): &(u64, f64)| (step - 1e9 / nominal).abs() > JITTER as f64;
        let odd_steps: u64 = self.steps().filter(is_odd).map(|(count, _)| count).sum();
        if odd_steps * OUTLIERS as u64 <= self.count.max(OUTLIERS as u64) {
            return None;
        }
        let times = Vec::from_iter(self.times());
        let window = WINDOW.min(times.len() - 1);
        let mut spans = Vec::from_iter(
            times
                .windows(window + 1)
                .map(|times| times[window].saturating_sub(times[0])),
        );
        spans.sort_unstable();
        let fastest = spans[spans.len() / OUTLIERS];
        spans.retain(|span| span.abs_diff(fastest) <= fastest.unsigned_abs() / 5);
        let median = spans[spans.len() / 2];
        (median > 0).then(|| 1e9 * window as f64 / median as f64)
    }
}
