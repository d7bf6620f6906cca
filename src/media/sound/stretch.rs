//! Sound at another speed with its pitch kept: waveform-similarity overlap-add (WSOLA).
//!
//! ```text
//! source   ──[ frame 0 ]──────[ frame 1 ]──────[ frame 2 ]──►   centres HOP × speed apart, moved by at
//!               │                 │                 │           most SEARCH to where the waves match
//! output   ──[ frame 0 ]                                        centres HOP apart: each lies over half
//!                  [ frame 1 ]                                  of its neighbours, and the slopes add
//!                         [ frame 2 ]──►                        up to 1
//! ```
//! Written here because a frame's centre has to lie where the picture's time is: `SoundTouch` leads
//! by 45 ms at half speed and by over 100 ms at a quarter, and cannot be told where to begin.

use std::collections::VecDeque;

use num_rational::Ratio;

use super::super::MediaError;
use super::transients::{LATENCY, Transients};
use super::{SoundStream, Stereo};
use framelane_composition::time::MediaTime;
use framelane_timeline::SAMPLE_RATE;

/// Samples between the centres of two frames in the output, and half the length of a frame: 15 ms.
const HOP: usize = 720;
/// Samples by which a frame may be moved in the source: 12 ms. Together with as much to the other side
/// it holds a period of 42 Hz.
const SEARCH: i64 = 576;
/// The same for a frame that holds a transient: 5 ms.
const TRANSIENT_SEARCH: i64 = 240;
/// Samples that are one in the first, coarse search.
const COARSE: usize = 4;
/// Part of a match's worth that the farthest frames lose: of equal matches the nearest wins.
const DISTANCE: f32 = 0.1;
/// What silence is worth, and its energy: enough to tell near from far.
const SILENCE: f32 = 1e-6;

/// A stream of sound that goes by faster or slower.
#[derive(Debug)]
pub struct Stretch<S> {
    source: S,
    speed: Ratio<i128>,
    /// Where the source ends, if it does.
    end: Option<i64>,
    /// Source samples that are still needed, the first at `begin`.
    window: VecDeque<Stereo>,
    begin: i64,
    /// Centre of the frame that was laid last, in the source.
    center: i64,
    /// Number of that frame.
    number: i128,
    /// Output samples that were made and not asked for yet.
    ready: VecDeque<Stereo>,
    /// Factors by which a frame rises; it falls by what they leave of 1.
    rise: Vec<f32>,
    /// Only in slow motion, which magnifies timing errors.
    transients: Option<Transients>,
}

impl<S: SoundStream> Stretch<S> {
    /// `source`, of which `speed` seconds go by in one. The speed is over 0. The source is as long as `length`;
    /// `None`: it has no end.
    pub fn new(source: S, speed: Ratio<i128>, length: Option<MediaTime>) -> Self {
        let end = length.and_then(|length| i64::try_from(length.round_to(SAMPLE_RATE)).ok());
        Self {
            source,
            speed,
            end,
            window: VecDeque::new(),
            begin: 0,
            center: 0,
            number: 0,
            ready: VecDeque::new(),
            rise: rise(),
            transients: (speed < Ratio::ONE).then(Transients::new),
        }
    }

    /// Makes the output between the centre of the last frame and that of the next.
    fn lay(&mut self) -> Result<(), MediaError> {
        self.number += 1;
        let gone = Ratio::from_integer(self.number * HOP as i128) * self.speed;
        let ideal = i64::try_from(gone.round().to_integer()).unwrap_or(i64::MAX / 2);
        let hop = HOP as i64;
        // A frame lies within the sound, where that is long enough.
        let farthest = self.end.map_or(i64::MAX, |end| (end - hop).max(hop));
        let reach = 3 * hop + 2 * SEARCH;
        let nominal = ideal.min(farthest);
        self.need(self.center.min(nominal - reach), nominal + reach + LATENCY)?;
        let (first, ideal, last) = self.search_range(nominal);
        let first = first.min(farthest - SEARCH).max(hop);
        let last = last.min(farthest).max(first);
        let ideal = ideal.clamp(first, last);
        let falling = self.part(self.center);
        let around: Vec<Stereo> = self.samples(first - hop, last);
        let chosen = best(
            &falling,
            &around,
            usize::try_from(ideal - first).unwrap_or(0),
        );
        let rising = around.iter().skip(chosen);
        for ((old, new), &rise) in falling.iter().zip(rising).zip(&self.rise) {
            let fall = 1.0 - rise;
            self.ready
                .push_back([0, 1].map(|side| old[side] * fall + new[side] * rise));
        }
        self.center = first + i64::try_from(chosen).unwrap_or(0);
        Ok(())
    }

    /// The earliest, best and latest centre of the next frame in the source. Frames that overlap a transient's output
    /// time play it at exactly that time; all others stay clear of it, so that it is neither early nor repeated.
    fn search_range(&mut self, nominal: i64) -> (i64, i64, i64) {
        let hop = HOP as i64;
        let around = self
            .transients
            .as_mut()
            .map_or([None; 2], |transients| transients.around(nominal));
        for transient in around.into_iter().flatten() {
            let due = (Ratio::from_integer(i128::from(transient)) / self.speed).to_integer();
            let offset = i64::try_from(self.number * i128::from(hop) - due).unwrap_or(i64::MAX);
            if offset.abs() < hop {
                let center = transient + offset;
                return (center - TRANSIENT_SEARCH, center, center + TRANSIENT_SEARCH);
            }
        }
        let earliest = around[0].map_or(i64::MIN, |previous| previous + hop);
        let latest = around[1].map_or(i64::MAX, |next| next - hop);
        let middle = nominal.max(earliest + SEARCH).min(latest - SEARCH);
        ((middle - SEARCH).max(earliest), nominal, middle + SEARCH)
    }

    /// Reads up to source sample `end`, and forgets what lies before `from`.
    fn need(&mut self, from: i64, end: i64) -> Result<(), MediaError> {
        let old = usize::try_from(from - self.begin).unwrap_or(0);
        let old = old.min(self.window.len());
        self.window.drain(..old);
        self.begin += i64::try_from(old).unwrap_or(0);
        let held = self.begin + i64::try_from(self.window.len()).unwrap_or(0);
        let mut more = vec![[0.0; 2]; usize::try_from(end - held).unwrap_or(0)];
        self.source.read(&mut more)?;
        if let Some(transients) = &mut self.transients {
            transients.push(&more);
        }
        self.window.extend(more);
        Ok(())
    }

    /// Half a frame's length of the source from sample `from` on.
    fn part(&self, from: i64) -> Vec<Stereo> {
        self.samples(from, from + HOP as i64)
    }

    /// Source samples from one to before another; silent before the beginning.
    fn samples(&self, from: i64, to: i64) -> Vec<Stereo> {
        let at = |sample: i64| {
            let index = usize::try_from(sample - self.begin).ok()?;
            self.window.get(index).copied()
        };
        (from..to)
            .map(|sample| at(sample).unwrap_or_default())
            .collect()
    }
}

impl<S: SoundStream> SoundStream for Stretch<S> {
    fn read(&mut self, out: &mut [Stereo]) -> Result<(), MediaError> {
        let wanted = out.len();
        while self.ready.len() < wanted {
            self.lay()?;
        }
        for (slot, sample) in out.iter_mut().zip(self.ready.drain(..wanted)) {
            *slot = sample;
        }
        Ok(())
    }

    fn take_lost(&mut self) -> Vec<(u64, u64)> {
        let on_output = |sample: u64| {
            let sample = Ratio::from_integer(i128::from(sample)) / self.speed;
            u64::try_from(sample.to_integer()).unwrap_or(u64::MAX)
        };
        let lost = self.source.take_lost().into_iter();
        lost.map(|(from, to)| (on_output(from), on_output(to)))
            .collect()
    }
}

/// Where in `around` the half frame begins that goes on best from what `falling` falls off from.
/// `ideal`: where it would begin by time alone.
fn best(falling: &[Stereo], around: &[Stereo], ideal: usize) -> usize {
    let places = around.len().saturating_sub(falling.len());
    let worth = |likeness: f32, place: usize| {
        let distance = single(place.abs_diff(ideal)) / single(places.max(1));
        likeness - (likeness.abs() + SILENCE) * DISTANCE * distance
    };
    let (old, new) = (coarse(falling), coarse(around));
    let roughly = (0..=places / COARSE).map(|step| {
        let place = step * COARSE;
        let there = new.get(step..).unwrap_or_default();
        (place, worth(likeness(&old, there), place))
    });
    let rough = highest(roughly).unwrap_or(ideal);
    let near = rough.saturating_sub(COARSE)..=(rough + COARSE).min(places);
    let exactly = near.map(|place| {
        let there = around.get(place..).unwrap_or_default();
        (place, worth(likeness(falling, there), place))
    });
    highest(exactly).unwrap_or(ideal)
}

/// The place of the highest worth.
fn highest(places: impl Iterator<Item = (usize, f32)>) -> Option<usize> {
    let higher = |best: (usize, f32), next: (usize, f32)| if next.1 > best.1 { next } else { best };
    places.reduce(higher).map(|(place, _)| place)
}

/// How much of `one` is in `other`, which may go on behind its end. Comparable for the same `one`.
fn likeness(one: &[Stereo], other: &[Stereo]) -> f32 {
    let (mut product, mut energy) = (0.0_f32, SILENCE);
    for (a, b) in one.iter().zip(other) {
        product += a[0] * b[0] + a[1] * b[1];
        energy += b[0] * b[0] + b[1] * b[1];
    }
    product / energy.sqrt()
}

/// One value for every [`COARSE`] samples.
fn coarse(samples: &[Stereo]) -> Vec<Stereo> {
    let sum = |part: &[Stereo]| {
        let add = |sum: Stereo, one: &Stereo| [sum[0] + one[0], sum[1] + one[1]];
        part.iter().fold([0.0; 2], add)
    };
    samples.chunks_exact(COARSE).map(sum).collect()
}

/// The left half of a Hann window. With its mirror image it adds up to 1.
fn rise() -> Vec<f32> {
    let factor = |n: usize| {
        let turn = std::f64::consts::PI * f64::from(single(n)) / f64::from(single(HOP));
        #[expect(
            clippy::cast_possible_truncation,
            reason = "samples are single precision"
        )]
        let factor = (0.5 - 0.5 * libm::cos(turn)) as f32;
        factor
    };
    (0..HOP).map(factor).collect()
}

/// A count of at most thousands.
fn single(count: usize) -> f32 {
    u16::try_from(count).map_or(f32::MAX, f32::from)
}

#[cfg(test)]
mod tests {
    use super::super::testing::{Made, heard, tone};
    use super::*;

    fn stretched(samples: Vec<Stereo>, speed: (usize, usize), length: usize) -> Vec<Stereo> {
        let speed = Ratio::new(speed.0 as i128, speed.1 as i128);
        let whole = MediaTime::new(samples.len() as i128, 48_000);
        let source = Made::new(samples);
        heard(&mut Stretch::new(source, speed, Some(whole)), length)
    }

    /// Rising zero crossings, in periods a second.
    fn pitch(samples: &[Stereo]) -> f64 {
        let rises = samples
            .windows(2)
            .filter(|two| two[0][0] < 0.0 && two[1][0] >= 0.0);
        rises.count() as f64 * 48_000.0 / samples.len() as f64
    }

    #[test]
    fn pitch_and_level_of_a_tone_stay() {
        for speed in [(1, 4), (1, 2), (4, 5), (3, 2), (2, 1), (4, 1)] {
            let length = 96_000 * speed.1 / speed.0;
            let out = stretched(tone(1000.0, 0.5, 96_000), speed, length);
            assert!((pitch(&out) - 1000.0).abs() < 5.0, "{speed:?}");
            for part in out.chunks_exact(96) {
                let high = part.iter().fold(0.0_f32, |high, one| high.max(one[0]));
                assert!((high - 0.5).abs() < 0.01, "{speed:?}: {high}");
            }
        }
    }

    #[test]
    fn what_is_heard_lies_where_its_time_is() {
        // Noise with a gap of a tenth of a second from 1 s on.
        let mut state = 1_u32;
        let mut samples = tone(0.0, 0.0, 96_000);
        for (n, sample) in samples.iter_mut().enumerate() {
            state = state.wrapping_mul(1_664_525).wrapping_add(1_013_904_223);
            if !(48_000..52_800).contains(&n) {
                *sample = [f32::from(state.to_le_bytes()[3]) / 256.0 - 0.5; 2];
            }
        }
        for speed in [(1, 4), (1, 2), (2, 1), (4, 1)] {
            let length = 96_000 * speed.1 / speed.0;
            let out = stretched(samples.clone(), speed, length);
            let silent = out.iter().enumerate().filter(|(_, one)| one[0] == 0.0);
            let places: Vec<usize> = silent.map(|(n, _)| n).collect();
            let middle = places.iter().sum::<usize>() / places.len();
            let expected = length * 504 / 960;
            // What a frame may be moved by, in the output.
            let most = 600 * speed.1 / speed.0;
            assert!(
                middle.abs_diff(expected) <= most,
                "{speed:?}: {middle} {expected}"
            );
        }
    }

    #[test]
    fn attacks_stay_within_15_ms_at_any_speed() {
        // Clicks and beeps, in silence and over a quiet tone.
        for (length, bed) in [(96, 0.0), (960, 0.0), (4800, 0.0), (4800, 0.05)] {
            for (onset, speed) in [
                (6000, (1, 4)),
                (6107, (1, 4)),
                (6333, (1, 2)),
                (6050, (3, 4)),
                (6200, (2, 1)),
            ] {
                if speed.0 > speed.1 && length < 4800 {
                    continue;
                }
                let mut samples = tone(220.0, bed, 14_400);
                samples[onset..][..length].copy_from_slice(&tone(1000.0, 0.8, length));
                let due = |sample: usize| sample * speed.1 / speed.0;
                let out = stretched(samples, speed, due(14_400));
                let is_loud = |sample: &Stereo| sample[0].abs() > 0.1;
                let first = out.iter().position(is_loud).expect("the attack");
                assert!(
                    first.abs_diff(due(onset)) <= 720,
                    "{length} at {speed:?}: {first}"
                );
                if length != 960 {
                    let last = out.iter().rposition(is_loud).expect("the stop");
                    assert!(
                        last.abs_diff(due(onset + length)) <= 720,
                        "{length} at {speed:?}: {last}"
                    );
                }
            }
        }
    }

    #[test]
    fn at_its_own_speed_sound_stays_as_it_is() {
        let samples = tone(440.0, 0.8, 48_000);
        let out = stretched(samples.clone(), (1, 1), 40_000);
        for (one, other) in out.iter().zip(&samples) {
            assert!((one[0] - other[0]).abs() < 1e-6);
        }
    }

    #[test]
    fn how_much_is_asked_for_at_a_time_makes_no_difference() {
        let samples = tone(300.0, 0.8, 48_000);
        let speed = Ratio::new(2, 3);
        let at_once = heard(
            &mut Stretch::new(Made::new(samples.clone()), speed, None),
            60_000,
        );
        let mut stream = Stretch::new(Made::new(samples), speed, None);
        let mut parts = Vec::new();
        for length in [1, 7, 4800, 719, 720, 721].into_iter().cycle() {
            parts.extend(heard(&mut stream, length));
            if parts.len() >= at_once.len() {
                break;
            }
        }
        assert_eq!(parts[..at_once.len()], at_once);
    }
}
