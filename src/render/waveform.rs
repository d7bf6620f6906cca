//! The outline of a waveform element. It depends only on the samples around the frame, so any segmentation agrees.

use std::f64::consts::TAU;
use std::sync::LazyLock;

use framelane_composition::{PathData, WaveformStyle};
use framelane_timeline::scene::Wave;
use kurbo::{BezPath, Cap, Join, RoundedRect, Shape as _, Stroke, StrokeOpts};

/// Samples of an analysis window: 43 ms.
const WINDOW: usize = 2048;
const RATE: f64 = 48_000.0;
/// The frequencies of the first bar's lower edge and the last bar's upper edge.
const HERTZ: (f64, f64) = (60.0, 12_000.0);
/// The levels of an empty and a full bar, in dB below a full-scale sine.
const DECIBELS: (f64, f64) = (-60.0, -12.0);
/// Samples between the windows that `smoothing` looks back to: 1/30 s.
const HOP: i64 = 1600;
/// The height of a silent bar in pixels.
const MIN_HEIGHT: f64 = 2.0;

static HANN: LazyLock<Vec<f64>> = LazyLock::new(|| {
    (0..WINDOW)
        .map(|n| 0.5 - 0.5 * libm::cos(TAU * n as f64 / WINDOW as f64))
        .collect()
});

/// The outline in a box of `size`. `read` fills a buffer with the mono samples from a position on.
///
/// # Errors
/// Those of `read`.
pub fn outline<E>(
    wave: &Wave,
    (width, height): (f64, f64),
    mut read: impl FnMut(u64, &mut [f32]) -> Result<(), E>,
) -> Result<Option<PathData>, E> {
    let mut window = |centre: i64| {
        let (mut samples, start) = ([0.0; WINDOW], centre.saturating_sub(WINDOW as i64 / 2));
        let [from, to] = [wave.range.0, wave.range.1].map(|edge| {
            usize::try_from(edge.saturating_sub(start))
                .unwrap_or(0)
                .min(WINDOW)
        });
        if from < to {
            read((start + from as i64).unsigned_abs(), &mut samples[from..to])?;
        }
        Ok(samples)
    };
    let (count, samples) = (usize::from(wave.bars), window(wave.position)?);
    if wave.style == WaveformStyle::Line {
        return Ok(PathData::of(&line(wave, &samples, (width, height))));
    }
    let mut heights = spectrum(samples, wave.gain, count);
    let weights =
        std::iter::successors(Some(wave.smoothing), |weight| Some(weight * wave.smoothing));
    for (age, weight) in (1..).zip(weights.take_while(|weight| *weight > 0.02)) {
        let earlier = spectrum(window(wave.position - age * HOP)?, wave.gain, count);
        heights
            .iter_mut()
            .zip(earlier)
            .for_each(|(now, earlier)| *now = now.max(weight * earlier));
    }
    let pitch = width / count as f64;
    let (thickness, mut path) = ((pitch - wave.gap).max(pitch / 20.0), BezPath::new());
    for (bar, share) in heights.into_iter().enumerate() {
        let (left, length) = (
            bar as f64 * pitch + (pitch - thickness) / 2.0,
            (share * height).max(MIN_HEIGHT.min(height)),
        );
        let top = (height - length)
            / if wave.style == WaveformStyle::Mirror {
                2.0
            } else {
                1.0
            };
        path.extend(
            RoundedRect::new(left, top, left + thickness, top + length, thickness / 2.0)
                .path_elements(0.1),
        );
    }
    Ok(PathData::of(&path))
}

/// The heights of `count` bars, 0 to 1, on a logarithmic frequency axis.
#[expect(
    clippy::cast_possible_truncation,
    clippy::cast_sign_loss,
    reason = "samples, and bins below the Nyquist frequency"
)]
fn spectrum(mut samples: [f32; WINDOW], gain: f64, count: usize) -> Vec<f64> {
    // A full-scale sine has a power of 1 in its bins together.
    let scale = gain * 4.0 / WINDOW as f64 / 1.5_f64.sqrt();
    samples
        .iter_mut()
        .zip(&*HANN)
        .for_each(|(sample, weight)| *sample *= (weight * scale) as f32);
    let bins = microfft::real::rfft_2048(&mut samples);
    // Bin `n` spans `n` to `n + 1` on this axis.
    let edge = |bar: usize| {
        HERTZ.0 * libm::pow(HERTZ.1 / HERTZ.0, bar as f64 / count as f64) * WINDOW as f64 / RATE
            + 0.5
    };
    let height = |bar: usize| {
        let (low, high) = (edge(bar), edge(bar + 1));
        // A bar that is narrower than a bin reads a bin's width around its centre.
        let (low, high) = (
            low.min(low.midpoint(high) - 0.5),
            high.max(low.midpoint(high) + 0.5),
        );
        let share = |bin: usize| high.min(bin as f64 + 1.0) - low.max(bin as f64);
        let power: f64 = (low as usize..=high as usize)
            .map(|bin| f64::from(bins[bin].norm_sqr()) * share(bin))
            .sum();
        let level = (10.0 * libm::log10(power.max(1e-12)) - DECIBELS.0) / (DECIBELS.1 - DECIBELS.0);
        level.clamp(0.0, 1.0).powi(2)
    };
    (0..count).map(height).collect()
}

/// A smooth stroke through the strongest sample of each interval, which tapers to both ends.
fn line(wave: &Wave, samples: &[f32; WINDOW], (width, height): (f64, f64)) -> BezPath {
    let (count, inset) = (usize::from(wave.bars), wave.stroke_width / 2.0);
    let point = |n: usize| {
        let interval = samples[n * WINDOW / count..(n + 1) * WINDOW / count]
            .iter()
            .copied();
        let peak = f64::from(
            interval
                .max_by(|a, b| a.abs().total_cmp(&b.abs()))
                .unwrap_or(0.0),
        );
        let along = n as f64 / (count - 1) as f64;
        let value = libm::tanh(2.5 * wave.gain * peak) * libm::sin(along * TAU / 2.0);
        kurbo::Point::new(
            inset + along * (width - 2.0 * inset),
            height / 2.0 - value * (height / 2.0 - inset),
        )
    };
    let mut path = BezPath::new();
    path.move_to(point(0));
    for (from, to) in (1..count).map(|n| (point(n - 1), point(n))) {
        let middle = from.x.midpoint(to.x);
        path.curve_to((middle, from.y), (middle, to.y), (to.x, to.y));
    }
    let stroke = Stroke::new(wave.stroke_width)
        .with_caps(Cap::Round)
        .with_join(Join::Round);
    kurbo::stroke(path, &stroke, &StrokeOpts::default(), 0.1)
}
