//! Sample rate conversion by a Kaiser-windowed sinc: flat to 94 % of the lower Nyquist frequency, and 120 dB down from
//! 101 %. The sums have a fixed order, so every CPU gives the same bits, which resampling libraries do not promise.
//!
//! See <https://ccrma.stanford.edu/~jos/resample/>.

use std::collections::VecDeque;
use std::f64::consts::PI;
use std::sync::{Arc, Mutex, PoisonError};

use framelane_timeline::SAMPLE_RATE;
use num_rational::Ratio;
use shaders::cpu::simd::{lerp, single};
use shaders::simd;

use super::Stereo;

/// Input samples that the filter reaches to each side, at most. Above 192 kHz, its transition band widens instead.
pub(crate) const MAX_REACH: u16 = 512;
/// Samples of the lower rate that it reaches to each side.
const REACH: usize = 128;
/// Of the lower Nyquist frequency.
const CUTOFF: f64 = 0.975;
/// Kaiser's parameter for 120 dB.
const BETA: f64 = 12.27;
/// A ratio that needs more phases interpolates between this many.
const MAX_PHASES: usize = 640;
/// Partial sums for each channel, which hide the latency of an addition.
const LANES: usize = 16;
const CACHED_FILTERS: usize = 4;

struct Filter {
    /// Input samples per output sample.
    step: Ratio<usize>,
    taps: usize,
    phases: usize,
    /// The taps of the phases from 0 to `phases` inclusive.
    weights: Vec<f32>,
}

impl Filter {
    /// A clip with cuts opens a resampler for each of them.
    fn cached(step: Ratio<usize>) -> Arc<Self> {
        static RECENT: Mutex<Vec<Arc<Filter>>> = Mutex::new(Vec::new());
        let mut recent = RECENT.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(filter) = recent.iter().find(|filter| filter.step == step) {
            return Arc::clone(filter);
        }
        recent.truncate(CACHED_FILTERS - 1);
        recent.insert(0, Arc::new(Self::new(step)));
        Arc::clone(&recent[0])
    }

    fn new(step: Ratio<usize>) -> Self {
        let stretch = step.max(Ratio::ONE);
        let reach = (stretch * REACH)
            .to_integer()
            .next_multiple_of(LANES)
            .min(MAX_REACH.into());
        let cutoff = CUTOFF * *stretch.denom() as f64 / *stretch.numer() as f64;
        let phases = MAX_PHASES.min(*step.denom());
        let mut weights = Vec::new();
        for phase in 0..=phases {
            let centre = (reach - 1) as f64 + phase as f64 / phases as f64;
            let weight = |tap: usize| {
                let distance = tap as f64 - centre;
                sinc(cutoff * distance) * kaiser(distance / reach as f64)
            };
            let taps: Vec<f64> = (0..2 * reach).map(weight).collect();
            let gain: f64 = taps.iter().sum();
            weights.extend(taps.iter().map(|tap| single(tap / gain)));
        }
        Self {
            step,
            taps: 2 * reach,
            phases,
            weights,
        }
    }

    /// The sum of `input` from `first` on, weighted by a phase.
    #[inline(always)]
    fn apply(&self, phase: usize, input: &[Vec<f32>; 2], first: usize) -> Stereo {
        let weights = &self.weights[phase * self.taps..][..self.taps];
        let weights = weights.as_chunks::<LANES>().0;
        let left = input[0][first..].as_chunks::<LANES>().0;
        let right = input[1][first..].as_chunks::<LANES>().0;
        let mut sums = [[0.0; LANES]; 2];
        for ((weights, left), right) in weights.iter().zip(left).zip(right) {
            for lane in 0..LANES {
                sums[0][lane] += weights[lane] * left[lane];
            }
            for lane in 0..LANES {
                sums[1][lane] += weights[lane] * right[lane];
            }
        }
        // Without this barrier, LLVM vectorises across the two channels instead of the lanes.
        let sums = std::hint::black_box(sums);
        [sums[0].iter().sum(), sums[1].iter().sum()]
    }
}

fn sinc(x: f64) -> f64 {
    if x == 0.0 {
        1.0
    } else {
        libm::sin(PI * x) / (PI * x)
    }
}

/// The window from −1 to 1, not normalised: the power series of the Bessel function I₀.
fn kaiser(x: f64) -> f64 {
    let quarter_square = BETA * BETA * (1.0 - x * x) / 4.0;
    (1..=24).rev().fold(1.0, |sum, k| {
        1.0 + sum * (quarter_square / f64::from(k * k))
    })
}

/// Converts a stream to 48 kHz without delay. Silence precedes the first sample.
pub(crate) struct Polyphase {
    filter: Arc<Filter>,
    /// The samples of each channel that are still needed.
    input: [Vec<f32>; 2],
    /// The first tap of the next output sample, and its fraction over the step's denominator.
    first: usize,
    fraction: usize,
}

impl Polyphase {
    pub(crate) fn new(rate: u32) -> Self {
        let filter = Filter::cached(Ratio::new(rate.max(1) as usize, SAMPLE_RATE as usize));
        Self {
            input: std::array::from_fn(|_| vec![0.0; filter.taps / 2 - 1]),
            filter,
            first: 0,
            fraction: 0,
        }
    }

    /// Appends the output samples that `samples` complete.
    pub(crate) fn convert(&mut self, samples: &[Stereo], out: &mut VecDeque<Stereo>) {
        let used = self.first.min(self.input[0].len());
        self.first -= used;
        for (side, channel) in self.input.iter_mut().enumerate() {
            channel.drain(..used);
            channel.extend(samples.iter().map(|sample| sample[side]));
        }
        simd!(self.run(out));
    }

    #[inline(always)]
    fn run(&mut self, out: &mut VecDeque<Stereo>) {
        let filter = &*self.filter;
        let denominator = *filter.step.denom();
        let whole_step = filter.step.to_integer();
        let fractional_step = filter.step.numer() % denominator;
        while self.first + filter.taps <= self.input[0].len() {
            out.push_back(if filter.phases == denominator {
                filter.apply(self.fraction, &self.input, self.first)
            } else {
                let scaled = self.fraction * filter.phases;
                let below = filter.apply(scaled / denominator, &self.input, self.first);
                let above = filter.apply(scaled / denominator + 1, &self.input, self.first);
                let between = (scaled % denominator) as f32 / denominator as f32;
                [0, 1].map(|side| lerp(below[side], above[side], between))
            });
            self.first += whole_step;
            self.fraction += fractional_step;
            if self.fraction >= denominator {
                self.fraction -= denominator;
                self.first += 1;
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn tone(hertz: f64, rate: u32, index: u32) -> Stereo {
        let (sine, cosine) = libm::sincos(2.0 * PI * hertz * f64::from(index) / f64::from(rate));
        [single(sine), single(cosine)]
    }

    fn converted(hertz: f64, rate: u32, chunk: usize) -> VecDeque<Stereo> {
        let input: Vec<_> = (0..rate / 4).map(|n| tone(hertz, rate, n)).collect();
        let mut resampler = Polyphase::new(rate);
        let mut output = VecDeque::new();
        for samples in input.chunks(chunk) {
            resampler.convert(samples, &mut output);
        }
        assert!(output.len() > 10_000);
        output
    }

    #[test]
    fn a_tone_equals_its_formula_within_100_db() {
        for rate in [5_512, 8_000, 11_025, 44_100, 47_999, 88_200, 192_000] {
            for share in [0.0, 0.05, 0.5, 0.94] {
                let hertz = share * f64::from(rate.min(SAMPLE_RATE)) / 2.0;
                for (index, found) in (0..).zip(converted(hertz, rate, 4096)).skip(1500) {
                    let expected = tone(hertz, SAMPLE_RATE, index);
                    let error = (found[0] - expected[0])
                        .abs()
                        .max((found[1] - expected[1]).abs());
                    assert!(error < 1e-5, "{hertz} Hz at {rate}: {error}");
                }
            }
        }
    }

    #[test]
    fn nothing_aliases() {
        for (hertz, rate) in [(24_240.0, 88_200), (40_000.0, 96_000), (25_000.0, 384_000)] {
            let output = converted(hertz, rate, 4096);
            assert!(
                output.iter().skip(500).all(|sample| sample[0].abs() < 2e-6),
                "{rate}"
            );
        }
    }

    #[test]
    fn the_bits_depend_neither_on_chunks_nor_on_the_cpu() {
        let baseline = shaders::cpu::simd::with_baseline(|| converted(997.0, 44_100, 7));
        assert!(baseline == converted(997.0, 44_100, 4096));
    }
}
